//! Creation, renewal and expiry of delegation tokens (`DelegationTokenControlManager`).

use std::time::Duration;

use klamm_common::config::broker;
use klamm_common::trace::phrases::seconds;
use klamm_common::{Principal, Rejection, Rng, uuid_text};
use klamm_metadata::handlers::delegation_tokens::token_key;
use klamm_metadata::record::RemoveDelegationTokenRecord;
use klamm_metadata::tokens::{DelegationToken, TokenKey};
use klamm_metadata::{MetadataRecord, TokensImage};
use klamm_wire::{ErrorCode, StrBytes};

use crate::state::ClusterState;

/// The maximum number of tokens removed in one sweep (`MAX_RECORDS_PER_EXPIRATION`).
const MAX_RECORDS_PER_EXPIRATION: usize = 1000;
/// The maximum total size of a token's principal names, in bytes. It equals the maximum size of a
/// metadata log batch (`KafkaRaftClient.MAX_BATCH_SIZE_BYTES`).
const MAX_PRINCIPAL_BYTES: usize = 8 << 20;

/// The parameters of a token to create.
#[derive(Debug)]
pub(crate) struct TokenSpec {
    pub(crate) owner: Principal,
    pub(crate) requester: Principal,
    pub(crate) renewers: Vec<Principal>,
    /// The requested maximum lifetime. Zero or less selects the cluster's limit.
    pub(crate) lifetime_ms: i64,
}

/// Returns the secret key for token HMACs.
///
/// # Errors
///
/// Returns an error if no key is configured, or `metadata.version` does not support delegation
/// tokens.
pub(crate) fn key(state: &ClusterState) -> Result<TokenKey, Rejection> {
    let key = token_key(&state.config)?;
    if !state.image.features.supports_delegation_tokens() {
        let reason = "the cluster's metadata.version is too old for delegation tokens";
        return Err(Rejection::new(ErrorCode::UnsupportedVersion, reason));
    }
    Ok(key)
}

/// Creates a token.
///
/// # Errors
///
/// Returns an error if the principal names are too large.
pub(crate) fn create(
    state: &ClusterState,
    rng: &mut Rng,
    now_ms: i64,
    requested: TokenSpec,
) -> Result<DelegationToken, Rejection> {
    let TokenSpec { owner, requester, renewers, lifetime_ms } = requested;
    let principals = renewers.iter().chain([&owner, &requester]);
    let bytes: usize = principals.map(|principal| principal.kind.len() + principal.name.len() + 2).sum();
    if bytes > MAX_PRINCIPAL_BYTES {
        let reason =
            format!("the token's principals have {bytes} bytes, and the limit is {MAX_PRINCIPAL_BYTES}");
        return Err(Rejection::new(ErrorCode::RecordListTooLarge, reason));
    }
    let max = state.config.get(broker::DELEGATION_TOKEN_MAX_LIFETIME_MS);
    let max_ms = now_ms.saturating_add(at_most(max, lifetime_ms));
    let expires_ms =
        max_ms.min(now_ms.saturating_add(state.config.get(broker::DELEGATION_TOKEN_EXPIRY_TIME_MS)));
    let id = new_id(&state.image.tokens, rng);
    Ok(DelegationToken { id, owner, requester, renewers, issued_ms: now_ms, max_ms, expires_ms })
}

/// Returns a token's expiry time after `principal` renews it for `period_ms`. A period of zero or
/// less selects the cluster's default.
///
/// # Errors
///
/// Returns an error if the token has expired, or `principal` is neither its owner nor a renewer.
pub(crate) fn renew(
    state: &ClusterState,
    token: &DelegationToken,
    principal: &Principal,
    now_ms: i64,
    period_ms: i64,
) -> Result<i64, Rejection> {
    check_not_expired(token, now_ms)?;
    check_renewer(token, principal)?;
    let period = at_most(state.config.get(broker::DELEGATION_TOKEN_EXPIRY_TIME_MS), period_ms);
    Ok(token.max_ms.min(now_ms.saturating_add(period)))
}

/// Returns a token's expiry time after `principal` sets it to expire in `period_ms`. Returns `None`
/// for a negative period, which removes the token immediately.
///
/// # Errors
///
/// Returns an error if the token has expired, or `principal` is neither its owner nor a renewer.
pub(crate) fn expire(
    token: &DelegationToken,
    principal: &Principal,
    now_ms: i64,
    period_ms: i64,
) -> Result<Option<i64>, Rejection> {
    check_renewer(token, principal)?;
    if period_ms < 0 {
        return Ok(None);
    }
    check_not_expired(token, now_ms)?;
    Ok(Some(token.max_ms.min(now_ms.saturating_add(period_ms))))
}

fn check_not_expired(token: &DelegationToken, now_ms: i64) -> Result<(), Rejection> {
    if !token.is_expired(now_ms) {
        return Ok(());
    }
    let ago = Duration::from_millis(now_ms.abs_diff(token.expires_ms.min(token.max_ms)));
    let reason = format!("the token of {} expired {} ago", token.owner, seconds(ago));
    Err(Rejection::new(ErrorCode::DelegationTokenExpired, reason))
}

fn check_renewer(token: &DelegationToken, principal: &Principal) -> Result<(), Rejection> {
    if token.can_be_renewed_by(principal) {
        return Ok(());
    }
    let reason = format!("the token belongs to {}, and {principal} is not one of its renewers", token.owner);
    Err(Rejection::new(ErrorCode::DelegationTokenOwnerMismatch, reason))
}

/// Adds records that remove expired tokens. Returns `true` if there may be more.
pub(crate) fn sweep_expired(tokens: &TokensImage, now_ms: i64, records: &mut Vec<MetadataRecord>) -> bool {
    let expired = tokens.iter().filter(|token| token.is_expired(now_ms)).take(MAX_RECORDS_PER_EXPIRATION);
    records.extend(expired.map(|token| removal_record(token.id.clone())));
    records.len() >= MAX_RECORDS_PER_EXPIRATION
}

/// Returns the record that removes a token.
pub(crate) fn removal_record(token_id: StrBytes) -> MetadataRecord {
    RemoveDelegationTokenRecord { token_id }.into()
}

/// Returns `requested` capped at `limit`, or `limit` if `requested` is not positive.
fn at_most(limit: i64, requested: i64) -> i64 {
    if requested > 0 { limit.min(requested) } else { limit }
}

fn new_id(tokens: &TokensImage, rng: &mut Rng) -> StrBytes {
    loop {
        let id = uuid_text(rng.uuid());
        if tokens.get(&id).is_none() {
            return id;
        }
    }
}
