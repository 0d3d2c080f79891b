//! The ordered history of scripted client events, used by invariant checks and reports.

use std::collections::VecDeque;
use std::fmt;

use bytes::Bytes;
use klamm_common::{NodeId, Timestamp, TopicPartition};
use klamm_sorted::SortedMap;

use super::error::ClientError;
use super::op::{CommittedOffset, NewRecord, OpId};
use crate::address::ClientId;

/// One event of one client.
#[derive(Debug, Clone, PartialEq)]
pub struct HistoryEntry {
    /// The time on the world's clock.
    pub at: Timestamp,
    /// The client that the event belongs to.
    pub client: ClientId,
    /// The operation that the event belongs to, or `None` for background activity.
    pub op: Option<OpId>,
    /// The event.
    pub event: HistoryEvent,
}

/// An event in a client's history.
#[derive(Debug, Clone, PartialEq)]
pub enum HistoryEvent {
    /// A batch was submitted to a producer.
    SendAsked {
        /// The destination partition.
        partition: TopicPartition,
        /// `acks`.
        acks: i16,
        /// Whether the producer is idempotent.
        idempotent: bool,
        /// The records of the batch.
        records: std::sync::Arc<[NewRecord]>,
    },
    /// A batch was sent to a broker.
    Sent {
        /// The destination partition.
        partition: TopicPartition,
        /// The destination broker.
        to: NodeId,
        /// The number of records.
        records: usize,
        /// The attempt number, starting at 1.
        attempt: u32,
        /// The producer id, epoch and base sequence, if the producer is idempotent.
        producer: Option<(i64, i16, i32)>,
    },
    /// A batch was acknowledged.
    Acked {
        /// The partition that the batch was written to.
        partition: TopicPartition,
        /// `acks`.
        acks: i16,
        /// The offset of the first record, if the broker returned one.
        base_offset: Option<i64>,
        /// The number of records.
        records: usize,
        /// The log append time, or else the first record's timestamp, in milliseconds.
        timestamp: i64,
    },
    /// A batch failed and will not be retried.
    SendFailed {
        /// The destination partition.
        partition: TopicPartition,
        /// The reason for the failure.
        error: ClientError,
        /// Whether the batch may be in the log anyway: an attempt got no response, or an error that
        /// can follow an append.
        maybe_appended: bool,
    },
    /// An operation other than a send completed.
    Ended {
        /// The error, if the operation failed.
        error: Option<ClientError>,
    },
    /// A group member applied a new assignment.
    Assigned {
        /// The group's generation.
        generation: i32,
        /// The member's complete assignment.
        partitions: Vec<TopicPartition>,
    },
    /// A group member revoked or lost partitions.
    Revoked {
        /// The partitions that it no longer owns.
        partitions: Vec<TopicPartition>,
        /// Whether the partitions were lost: other members may have owned them before this one
        /// noticed.
        lost: bool,
    },
    /// Offsets were committed.
    Committed {
        /// The member's generation, or -1 for a non-member.
        generation: i32,
        /// The committed offsets.
        offsets: SortedMap<TopicPartition, CommittedOffset>,
    },
    /// A consumer's position was set.
    Positioned {
        /// The affected partition.
        partition: TopicPartition,
        /// The previous position, if any.
        from: Option<i64>,
        /// The new position.
        to: i64,
        /// The reason: `seek`, `reset to earliest`, `reset to latest`, `committed` or
        /// `the log was truncated`.
        cause: &'static str,
    },
    /// A poll returned a record.
    Read {
        /// The record's partition.
        partition: TopicPartition,
        /// The record's offset.
        offset: i64,
        /// The epoch of the leader that appended the record.
        leader_epoch: i32,
        /// The record's key.
        key: Option<Bytes>,
        /// The record's value.
        value: Option<Bytes>,
        /// The broker that the record was fetched from.
        from: NodeId,
        /// The first offset that was not visible: the broker's high watermark, or its last stable
        /// offset for `read_committed`.
        visible_end: i64,
        /// Whether the consumer uses `read_committed`.
        read_committed: bool,
    },
}

impl HistoryEvent {
    /// The cause of a position that `auto.offset.reset=latest` has chosen.
    pub const RESET_TO_LATEST: &'static str = "reset to latest";
}

/// A bounded buffer of the latest entries, with a count of all entries ever recorded.
#[derive(Debug, Clone)]
pub struct History {
    entries: VecDeque<HistoryEntry>,
    capacity: usize,
    recorded: u64,
}

impl History {
    /// Creates a history that retains the latest `capacity` entries.
    pub const fn new(capacity: usize) -> Self {
        Self { entries: VecDeque::new(), capacity, recorded: 0 }
    }

    /// Appends an entry, evicting the oldest if the history is full.
    pub fn record(&mut self, entry: HistoryEntry) {
        self.recorded += 1;
        if self.capacity == 0 {
            return;
        }
        if self.entries.len() == self.capacity {
            self.entries.pop_front();
        }
        self.entries.push_back(entry);
    }

    /// Returns the number of entries ever recorded.
    pub const fn recorded(&self) -> u64 {
        self.recorded
    }

    /// Returns the values of the records that a client read from a partition, in order. Covers only
    /// the retained entries.
    pub fn reads(&self, client: ClientId, partition: &TopicPartition) -> Vec<Option<Bytes>> {
        let of_client = self.entries().filter(|entry| entry.client == client);
        let values = of_client.filter_map(|entry| match &entry.event {
            HistoryEvent::Read { partition: of, value, .. } if of == partition => Some(value.clone()),
            _ => None,
        });
        values.collect()
    }

    /// Returns the retained entries, oldest first.
    pub fn entries(&self) -> impl ExactSizeIterator<Item = &HistoryEntry> {
        self.entries.iter()
    }

    /// Returns the retained entries from index `recorded` on, counting from 0. Use it to get the
    /// entries added since an earlier read.
    pub fn since(&self, recorded: u64) -> impl ExactSizeIterator<Item = &HistoryEntry> {
        let first = self.recorded - self.entries.len() as u64;
        let skip = usize::try_from(recorded.saturating_sub(first)).unwrap_or(usize::MAX);
        self.entries.range(skip.min(self.entries.len())..)
    }
}

impl fmt::Display for HistoryEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} client {}", self.at, self.client.0)?;
        if let Some(op) = self.op {
            write!(f, " op {}", op.0)?;
        }
        write!(f, " {:?}", self.event)
    }
}
