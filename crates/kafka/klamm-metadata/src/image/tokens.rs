//! The delegation tokens of a cluster (`DelegationTokenImage`).

use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use crate::record::{DelegationTokenRecord, MetadataError, RemoveDelegationTokenRecord};
use crate::tokens::DelegationToken;

/// All tokens that were created and not yet removed, including expired ones.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TokensImage {
    tokens: SortedMap<StrBytes, DelegationToken>,
}

impl TokensImage {
    pub fn get(&self, id: &str) -> Option<&DelegationToken> {
        self.tokens.get(id.as_bytes())
    }

    /// Returns every token, sorted by id.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = &DelegationToken> {
        self.tokens.values()
    }

    pub(crate) fn apply(&mut self, record: &DelegationTokenRecord) -> Result<(), MetadataError> {
        let invalid_principal = MetadataError::replay("DelegationTokenRecord", "a malformed principal");
        let token = DelegationToken::from_record(record).ok_or(invalid_principal)?;
        self.tokens.insert(token.id.clone(), token);
        Ok(())
    }

    /// Removes a token. A missing token is not an error, because its owner and the controller can
    /// remove it concurrently.
    pub(crate) fn remove(&mut self, record: &RemoveDelegationTokenRecord) {
        self.tokens.remove(&record.token_id);
    }
}
