//! Describes transaction events.

use klamm_wire::ErrorCode;

use super::super::TransactionEvent;
use super::phrases::{List, count};
use crate::state::TransactionState;

/// `broker` is the transaction coordinator or the partition leader.
pub(super) fn clause(broker: &str, event: &TransactionEvent) -> String {
    match event {
        TransactionEvent::MarkerAppended { partition, offset, producer_id, committed, .. } => {
            let marker = if *committed { "a commit" } else { "an abort" };
            format!(
                "{broker} appended {marker} marker for producer {producer_id} to {partition} at offset \
                 {offset}"
            )
        }
        TransactionEvent::TransactionVerified { partition, producer_id, error, .. } => {
            let result = match error {
                ErrorCode::None => "verified".to_owned(),
                error => format!("verification failed with {error}"),
            };
            format!(
                "{broker} checked with the coordinator that {partition} is part of the transaction of \
                 producer {producer_id}: {result}"
            )
        }
        TransactionEvent::TransactionState { transactional_id, to, cause, .. } => {
            let became = match TransactionState::from_name(to) {
                Some(TransactionState::Ongoing) => "started a transaction",
                Some(TransactionState::PrepareCommit) => "started committing its transaction",
                Some(TransactionState::PrepareAbort) => "started aborting its transaction",
                Some(TransactionState::CompleteCommit) => "committed its transaction",
                Some(TransactionState::CompleteAbort) => "aborted its transaction",
                Some(TransactionState::Empty) => "is ready for its next transaction",
                Some(TransactionState::Dead) => "was removed",
                Some(TransactionState::PrepareEpochFence) | None => "changed state",
            };
            format!("transactional id {transactional_id} {became} ({to}): {cause}")
        }
        TransactionEvent::TransactionMarkersSent { transactional_id, to, outcome, partitions, .. } => {
            format!(
                "{broker} sent {outcome} markers of {transactional_id} to broker {to} for {}",
                List(partitions)
            )
        }
        TransactionEvent::TransactionRefused { transactional_id, request, error, state } => {
            format!(
                "{broker} rejected the {request} request from {transactional_id} with {error}: its \
                 transaction is {state}"
            )
        }
        TransactionEvent::MarkerGivenUp { transactional_id, partition, error } => format!(
            "{broker} stopped retrying the transaction marker of {transactional_id} for {partition}: \
             {error}"
        ),
        TransactionEvent::TransactionsLoaded { partition, transactional_ids, .. } => format!(
            "{broker} became the transaction coordinator for {partition} and loaded {}",
            count(*transactional_ids, "transactional id")
        ),
    }
}
