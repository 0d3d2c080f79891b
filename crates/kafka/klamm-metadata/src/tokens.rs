//! Delegation tokens (KIP-48): expiring credentials for acting on a principal's behalf
//! (`TokenInformation`, `DelegationTokenManager`).

use std::fmt;

use bytes::Bytes;
use hmac::{Hmac, KeyInit as _, Mac as _};
use klamm_common::Principal;
use klamm_common::config::{BrokerConfig, broker};
use klamm_wire::StrBytes;
use sha2::Sha512;

use crate::image::TokensImage;
use crate::record::DelegationTokenRecord;

/// The stored metadata of a token, which excludes its HMAC. All times are wall-clock milliseconds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DelegationToken {
    /// The token id, which a client sends as its SASL username.
    pub id: StrBytes,
    /// The principal that the token authenticates as.
    pub owner: Principal,
    /// The principal that requested the token.
    pub requester: Principal,
    /// The principals that may renew the token, in addition to the owner.
    pub renewers: Vec<Principal>,
    /// The creation time.
    pub issued_ms: i64,
    /// The end of the maximum lifetime, beyond which the token cannot be renewed.
    pub max_ms: i64,
    /// The expiry time.
    pub expires_ms: i64,
}

impl DelegationToken {
    pub const fn is_expired(&self, now_ms: i64) -> bool {
        self.max_ms < now_ms || self.expires_ms < now_ms
    }

    /// Whether a principal may renew or expire the token.
    pub fn can_be_renewed_by(&self, principal: &Principal) -> bool {
        self.owner == *principal || self.renewers.contains(principal)
    }

    /// Whether a principal is the owner, requester or a renewer, and may therefore describe the
    /// token (`TokenInformation.ownerOrRenewer`).
    pub fn is_owner_or_renewer(&self, principal: &Principal) -> bool {
        self.requester == *principal || self.can_be_renewed_by(principal)
    }

    /// Builds a token from its record. Returns `None` if a principal is malformed.
    pub(crate) fn from_record(record: &DelegationTokenRecord) -> Option<Self> {
        Some(Self {
            id: record.token_id.clone(),
            owner: Principal::parse(&record.owner)?,
            requester: Principal::parse(&record.requester)?,
            renewers: record.renewers.iter().map(|name| Principal::parse(name)).collect::<Option<_>>()?,
            issued_ms: record.issue_timestamp,
            max_ms: record.max_timestamp,
            expires_ms: record.expiration_timestamp,
        })
    }

    /// Returns the record that stores the token.
    pub fn record(&self) -> DelegationTokenRecord {
        let name = |principal: &Principal| StrBytes::from(principal.to_string());
        DelegationTokenRecord {
            owner: name(&self.owner),
            requester: name(&self.requester),
            renewers: self.renewers.iter().map(name).collect(),
            issue_timestamp: self.issued_ms,
            max_timestamp: self.max_ms,
            expiration_timestamp: self.expires_ms,
            token_id: self.id.clone(),
        }
    }
}

/// The secret key for token HMACs (`delegation.token.secret.key`).
#[derive(Clone)]
pub struct TokenKey(Hmac<Sha512>);

/// Omits the secret.
impl fmt::Debug for TokenKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("TokenKey").finish_non_exhaustive()
    }
}

impl TokenKey {
    /// Reads the key from a node's configuration. Returns `None` if it is not set, which disables
    /// delegation tokens.
    pub fn read(config: &BrokerConfig) -> Option<Self> {
        Self::new(&config.get(broker::DELEGATION_TOKEN_SECRET_KEY)?.0)
    }

    /// Creates a key. Returns `None` if it is empty.
    pub fn new(key: &str) -> Option<Self> {
        if key.is_empty() {
            return None;
        }
        Hmac::new_from_slice(key.as_bytes()).ok().map(Self)
    }

    /// Returns the HMAC of a token id. Its Base64 encoding is the token's password.
    pub fn hmac(&self, id: &str) -> Bytes {
        self.0.clone().chain_update(id).finalize().into_bytes().to_vec().into()
    }

    /// Finds the token with the given HMAC. Takes the same time regardless of which token matches,
    /// if any.
    pub fn find<'a>(&self, tokens: &'a TokensImage, hmac: &[u8]) -> Option<&'a DelegationToken> {
        tokens.iter().fold(None, |found, token| {
            let is_match = self.0.clone().chain_update(&*token.id).verify_slice(hmac).is_ok();
            if is_match { Some(token) } else { found }
        })
    }
}
