//! Trace events of transactions.

use std::fmt;

use klamm_wire::{ErrorCode, StrBytes};

use super::TraceKind;
use super::cause::TransactionCause;
use crate::ids::{NodeId, TopicPartition};

/// An event of the transaction coordinator, or of the leader of a partition in a transaction.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum TransactionEvent {
    /// A leader appended a transaction marker to its log.
    MarkerAppended {
        /// The partition.
        partition: TopicPartition,
        /// The marker's offset.
        offset: i64,
        /// The producer id.
        producer_id: i64,
        /// The marker's producer epoch.
        producer_epoch: i16,
        /// `true` for a commit marker, `false` for an abort marker.
        committed: bool,
        /// The epoch of the coordinator that sent the marker.
        coordinator_epoch: i32,
    },
    /// A leader received the coordinator's response to verifying that a partition is part of a
    /// producer's transaction.
    TransactionVerified {
        /// The partition.
        partition: TopicPartition,
        /// The producer id.
        producer_id: i64,
        /// The producer epoch.
        producer_epoch: i16,
        /// The result of the verification, as interpreted by the leader.
        error: ErrorCode,
    },
    /// A transactional id changed state.
    TransactionState {
        /// The transactional id.
        transactional_id: StrBytes,
        /// The previous state.
        from: &'static str,
        /// The new state.
        to: &'static str,
        /// The producer id after the change.
        producer_id: i64,
        /// The producer epoch after the change.
        producer_epoch: i16,
        /// The reason.
        cause: TransactionCause,
    },
    /// A transaction coordinator sent markers to a broker.
    TransactionMarkersSent {
        /// The transactional id.
        transactional_id: StrBytes,
        /// The broker.
        to: NodeId,
        /// `commit` or `abort`.
        outcome: &'static str,
        /// The partitions.
        partitions: Vec<TopicPartition>,
        /// The coordinator's epoch.
        coordinator_epoch: i32,
    },
    /// A transaction coordinator rejected a request.
    TransactionRefused {
        /// The transactional id.
        transactional_id: StrBytes,
        /// The API name.
        request: &'static str,
        /// The name of the error code.
        error: &'static str,
        /// The current state of the transactional id.
        state: String,
    },
    /// The coordinator stopped retrying a partition's marker, because it cannot be written.
    MarkerGivenUp {
        /// The transactional id.
        transactional_id: StrBytes,
        /// The partition.
        partition: TopicPartition,
        /// The name of the error code from the partition leader.
        error: &'static str,
    },
    /// A coordinator loaded its partition of `__transaction_state`.
    TransactionsLoaded {
        /// The partition.
        partition: TopicPartition,
        /// The leader epoch of the partition.
        epoch: i32,
        /// The number of transactional ids loaded.
        transactional_ids: usize,
    },
}

impl TransactionEvent {
    /// Returns the partition that the event refers to, if any.
    pub const fn partition(&self) -> Option<&TopicPartition> {
        match self {
            Self::MarkerAppended { partition, .. }
            | Self::TransactionVerified { partition, .. }
            | Self::MarkerGivenUp { partition, .. }
            | Self::TransactionsLoaded { partition, .. } => Some(partition),
            _ => None,
        }
    }
}

impl From<TransactionEvent> for TraceKind {
    fn from(event: TransactionEvent) -> Self {
        Self::Transaction(event)
    }
}

impl fmt::Display for TransactionEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::MarkerAppended {
                partition,
                offset,
                producer_id,
                producer_epoch,
                committed,
                coordinator_epoch,
            } => {
                let marker = if *committed { "commit" } else { "abort" };
                write!(
                    f,
                    "{partition} {marker} marker at {offset} of producer {producer_id} in epoch {producer_epoch} by coordinator \
                     epoch {coordinator_epoch}"
                )
            }
            Self::TransactionVerified { partition, producer_id, producer_epoch, error } => {
                let outcome = if *error == ErrorCode::None { "is" } else { "is not" };
                write!(
                    f,
                    "{partition} {outcome} in the transaction of producer {producer_id} in epoch {producer_epoch}"
                )?;
                if *error == ErrorCode::None { Ok(()) } else { write!(f, ": {error}") }
            }
            Self::TransactionState { transactional_id, from, to, producer_id, producer_epoch, cause } => {
                write!(
                    f,
                    "transaction {transactional_id} {from} -> {to} producer {producer_id} epoch {producer_epoch}: {cause}"
                )
            }
            Self::TransactionMarkersSent { transactional_id, to, outcome, partitions, coordinator_epoch } => {
                write!(f, "transaction {transactional_id} {outcome} markers to {to} for ")?;
                for (i, partition) in partitions.iter().enumerate() {
                    write!(f, "{}{partition}", if i > 0 { ", " } else { "" })?;
                }
                write!(f, " by coordinator epoch {coordinator_epoch}")
            }
            Self::TransactionRefused { transactional_id, request, error, state } => {
                write!(f, "transaction {transactional_id} rejected {request}: {error}, it is {state}")
            }
            Self::MarkerGivenUp { transactional_id, partition, error } => {
                write!(f, "transaction {transactional_id}: marker for {partition} abandoned: {error}")
            }
            Self::TransactionsLoaded { partition, epoch, transactional_ids } => {
                write!(f, "{partition} loaded in epoch {epoch}: {transactional_ids} transactional ids")
            }
        }
    }
}
