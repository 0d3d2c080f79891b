//! The rejections that several requests to the transaction coordinator have in common.

use klamm_common::{Blocker, Ctx, Rejection, Removed, ReplyTo};
use klamm_wire::legacy_errors::error_for_version;
use klamm_wire::{ApiKey, ErrorCode, StrBytes};

use super::metadata::{TransactionMetadata, TxnTransitMetadata};
use crate::owned::to_owned_str;

#[cold]
pub fn empty_transactional_id() -> Rejection {
    Rejection::new(ErrorCode::InvalidRequest, "the request has an empty transactional id")
}

/// Returns the blocker for an error of the transaction coordinator: the expiry of the transactional
/// id, the fencing of the producer's epoch, or else the transaction.
pub fn blocker_for(
    error: ErrorCode,
    transactional_id: &StrBytes,
    (producer_id, epoch): (i64, i16),
) -> Blocker {
    let transactional_id = to_owned_str(transactional_id);
    match error {
        ErrorCode::InvalidProducerIdMapping => Blocker::Removal(Removed::TransactionalId(transactional_id)),
        ErrorCode::ProducerFenced | ErrorCode::InvalidProducerEpoch => {
            Blocker::Removal(Removed::ProducerEpoch { transactional_id, producer_id, epoch })
        }
        _ => Blocker::Transaction(transactional_id),
    }
}

#[cold]
pub(super) fn unknown_id(id: &StrBytes) -> Rejection {
    let reason = format!("the coordinator has no transactional id {id}");
    Rejection::new(ErrorCode::InvalidProducerIdMapping, reason)
        .blocked_by(Blocker::Removal(Removed::TransactionalId(to_owned_str(id))))
}

#[cold]
pub(super) fn other_producer_id(
    id: &StrBytes,
    current: &TxnTransitMetadata,
    requested: (i64, i16),
) -> Rejection {
    let reason = format!(
        "the request has producer id {}, and transactional id {id} belongs to producer id {}",
        requested.0, current.producer_id
    );
    let error = ErrorCode::InvalidProducerIdMapping;
    Rejection::new(error, reason).blocked_by(blocker_for(error, id, requested))
}

#[cold]
pub(super) fn fenced(id: &StrBytes, current: &TxnTransitMetadata, requested: (i64, i16)) -> Rejection {
    let reason = format!(
        "the request has producer epoch {}, and transactional id {id} has epoch {}",
        requested.1, current.producer_epoch
    );
    let error = ErrorCode::ProducerFenced;
    Rejection::new(error, reason).blocked_by(blocker_for(error, id, requested))
}

/// Returns `CONCURRENT_TRANSACTIONS` for a transaction that has a pending transition, or is waiting
/// for its markers.
#[cold]
pub(super) fn concurrent(id: &StrBytes, metadata: &TransactionMetadata) -> Rejection {
    let state = metadata.current.state.name();
    let reason = match metadata.pending {
        Some(pending) => {
            format!("transactional id {id} is still changing from {state} to {}", pending.name())
        }
        None => format!("the transaction of {id} is in the state {state}, and has not completed yet"),
    };
    Rejection::new(ErrorCode::ConcurrentTransactions, reason)
        .blocked_by(Blocker::Transaction(to_owned_str(id)))
}

/// Returns the rejection for a request that the state of its transaction does not allow. `action`
/// is a participle, such as `committed`.
#[cold]
pub(super) fn invalid_state(
    error: ErrorCode,
    id: &StrBytes,
    current: &TxnTransitMetadata,
    action: &str,
) -> Rejection {
    let state = current.state.name();
    let reason = format!("the transaction of {id} is in the state {state}, and cannot be {action}");
    Rejection::new(error, reason).blocked_by(Blocker::Transaction(to_owned_str(id)))
}

/// Returns the rejection for a change to a transactional id that has been unloaded since.
#[cold]
pub(super) fn reloaded(id: &StrBytes) -> Rejection {
    let reason = format!("the broker unloaded transactional id {id} while it handled the request");
    Rejection::new(ErrorCode::NotCoordinator, reason)
}

/// Returns the rejection for a request that needs a new producer id. `detail` completes the reason.
#[cold]
pub(super) fn no_producer_id(id: &StrBytes, detail: &str) -> Rejection {
    let reason = format!("the broker has no unused producer id for transactional id {id}, and {detail}");
    Rejection::new(ErrorCode::CoordinatorLoadInProgress, reason)
        .blocked_by(Blocker::Controller(ApiKey::AllocateProducerIds))
}

/// States the rejection with the code that this version of an API has for it, and returns that
/// code.
pub(super) fn reject_for_version(
    ctx: &mut Ctx<'_>,
    to: ReplyTo,
    (api, version): (ApiKey, i16),
    rejection: Rejection,
) -> ErrorCode {
    let code = error_for_version(rejection.code, api, version);
    ctx.reject(to, &rejection.with_code(code))
}
