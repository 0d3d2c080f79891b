//! The events that clients record.

use std::collections::BTreeMap;

/// The events recorded by clients. An operation is logged before it starts, and a result after it
/// is observed. Events are ordered per client, and per program if clients share one.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct History {
    /// The events, in order.
    pub events: Vec<Event>,
}

/// One history line. `client` identifies a producer or consumer instance.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// A producer was created.
    Producer {
        client: String,
        /// Whether it uses `acks=all`.
        acks_all: bool,
        /// Whether it is idempotent.
        idempotent: bool,
    },
    /// A consumer was created.
    Consumer {
        client: String,
        /// Whether its isolation level is `read_committed`.
        read_committed: bool,
    },
    /// Compaction may remove records from a partition before a consumer reads them.
    Compacted { partition: String },
    /// A producer is about to send a value.
    Send {
        /// The producer.
        client: String,
        /// The value, unique across all sends.
        value: u64,
        /// The partition, as `topic-0`.
        to: String,
        /// The globally unique name of the transaction, if any.
        transaction: Option<String>,
    },
    /// A producer received the result of a send.
    Sent { value: u64, outcome: Outcome },
    /// An idempotent producer bumped its epoch, so pending retries are no longer deduplicated.
    Bumped {
        /// The producer.
        client: String,
    },
    /// A producer is about to commit or abort a transaction.
    EndRequested {
        transaction: String,
        /// `true` for a commit, `false` for an abort.
        commit: bool,
    },
    /// A producer received the result of a transaction.
    Ended { transaction: String, end: End },
    /// A consumer's position in these partitions was reset by an assignment, a revocation or an
    /// upcoming seek.
    PositionReset {
        /// The consumer.
        client: String,
        partitions: Vec<String>,
    },
    /// A consumer polled records.
    Polled {
        /// The consumer.
        client: String,
        /// For each partition, its records in order.
        records: BTreeMap<String, Vec<Record>>,
    },
    /// A consumer read these partitions from start to end, after all producers finished.
    ReadAll {
        /// The consumer.
        client: String,
        /// The end offset of each partition.
        ends: BTreeMap<String, i64>,
    },
}

/// A record as a consumer saw it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Record {
    pub offset: i64,
    pub value: u64,
}

/// The result of a send.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    /// It was acknowledged.
    Acked {
        /// The offset, if the client received it.
        offset: Option<i64>,
    },
    /// The record is definitely not in the log, and never will be.
    Failed,
    /// The record may be in the log, now or later, as after a timeout or disconnect.
    Unknown,
}

/// The result of a transaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum End {
    /// It was committed.
    Committed,
    /// It was aborted, so its records never become visible.
    Aborted,
    /// It may have been committed or aborted.
    Unknown,
}
