//! Finds the transactional ids that a client's request refers to.

use crate::messages::TransactionalId;
use crate::{ApiKey, Request, StrBytes};

/// The key type of a transactional id in a FindCoordinator request (`CoordinatorType.TRANSACTION`).
const TRANSACTION_KEY: i8 = 1;

/// The APIs whose requests name a transactional id.
pub const TRANSACTION_APIS: [ApiKey; 8] = [
    ApiKey::AddOffsetsToTxn,
    ApiKey::AddPartitionsToTxn,
    ApiKey::DescribeTransactions,
    ApiKey::EndTxn,
    ApiKey::FindCoordinator,
    ApiKey::InitProducerId,
    ApiKey::Produce,
    ApiKey::TxnOffsetCommit,
];

/// Returns `true` if `is_match` accepts any transactional id in the request. A field that the
/// request's version does not have is an empty id.
pub fn any_transactional_id_matches(request: &Request, is_match: &mut dyn FnMut(&StrBytes) -> bool) -> bool {
    let mut is_id = |id: &TransactionalId| is_match(&id.0);
    match request {
        Request::AddOffsetsToTxn(request) => is_id(&request.transactional_id),
        Request::AddPartitionsToTxn(request) => {
            is_id(&request.v3_and_below_transactional_id)
                || request.transactions.iter().any(|entry| is_id(&entry.transactional_id))
        }
        Request::DescribeTransactions(request) => request.transactional_ids.iter().any(is_id),
        Request::EndTxn(request) => is_id(&request.transactional_id),
        Request::FindCoordinator(request) => {
            let mut keys = std::iter::once(&request.key).chain(&request.coordinator_keys);
            request.key_type == TRANSACTION_KEY && keys.any(is_match)
        }
        Request::InitProducerId(request) => request.transactional_id.as_ref().is_some_and(is_id),
        Request::Produce(request) => request.transactional_id.as_ref().is_some_and(is_id),
        Request::TxnOffsetCommit(request) => is_id(&request.transactional_id),
        _ => false,
    }
}
