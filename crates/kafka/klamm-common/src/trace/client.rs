//! Trace events of simulated clients.

use std::fmt;

use klamm_wire::StrBytes;

use super::TraceKind;
use crate::ids::{NodeId, TopicPartition};

/// An action of a simulated client.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ClientTraceEvent {
    /// A simulated client sent a batch.
    ClientSent {
        /// The `client.id`.
        client: StrBytes,
        /// The destination partition.
        partition: TopicPartition,
        /// The destination broker.
        to: NodeId,
        /// The number of records.
        records: usize,
        /// The attempt number, starting at 1.
        attempt: u32,
    },
    /// A simulated client received the acknowledgement of a batch.
    ClientAcked {
        /// The `client.id`.
        client: StrBytes,
        /// The partition that the batch was written to.
        partition: TopicPartition,
        /// The offset of the first record, or -1 if the broker did not report it.
        offset: i64,
        /// The number of records.
        records: usize,
    },
    /// An operation of a simulated client failed.
    ClientFailed {
        /// The `client.id`.
        client: StrBytes,
        /// The failed operation. For a batch, this is its partition.
        what: String,
        /// The error name and any details.
        error: String,
    },
    /// A simulated client consumed a record.
    ClientConsumed {
        /// The `client.id`.
        client: StrBytes,
        /// The record's partition.
        partition: TopicPartition,
        /// The record's offset.
        offset: i64,
        /// The record's leader epoch.
        leader_epoch: i32,
    },
}

impl ClientTraceEvent {
    /// Returns the partition that the event refers to, if any.
    pub const fn partition(&self) -> Option<&TopicPartition> {
        match self {
            Self::ClientSent { partition, .. }
            | Self::ClientAcked { partition, .. }
            | Self::ClientConsumed { partition, .. } => Some(partition),
            Self::ClientFailed { .. } => None,
        }
    }
}

impl From<ClientTraceEvent> for TraceKind {
    fn from(event: ClientTraceEvent) -> Self {
        Self::Client(event)
    }
}

impl fmt::Display for ClientTraceEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ClientSent { client, partition, to, records, attempt } => {
                write!(f, "{client} sends {records} records of {partition} to {to}, attempt {attempt}")
            }
            Self::ClientAcked { client, partition, offset, records } => {
                write!(f, "{client} has {records} records of {partition} acknowledged at {offset}")
            }
            Self::ClientFailed { client, what, error } => write!(f, "{client} failed: {what}: {error}"),
            Self::ClientConsumed { client, partition, offset, leader_epoch } => {
                write!(f, "{client} reads {partition} offset {offset} of epoch {leader_epoch}")
            }
        }
    }
}
