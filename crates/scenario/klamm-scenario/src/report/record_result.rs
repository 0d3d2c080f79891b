//! The status of sent records, as their producers know it.

use klamm_common::TopicPartition;

/// Consecutive records of one producer and partition that have the same new status after a step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordResult {
    /// The producer's name.
    pub producer: String,
    pub partition: TopicPartition,
    /// The number of records that the producer had queued before the first of these.
    pub index: usize,
    /// The records' names. There is at least one.
    pub names: Vec<String>,
    pub status: SendStatus,
}

/// The status of a send. Only `Waiting` can change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SendStatus {
    /// The producer has no result yet. `error` is that of the latest failed attempt.
    Waiting { reason: String, error: Option<String> },
    /// A broker has acknowledged the records at consecutive offsets from `offset`.
    Acknowledged { offset: i64 },
    /// The records were sent with `acks=0`.
    Unacknowledged,
    /// The producer has given up. With `may_be_written`, the records can be in the log anyway.
    Failed { error: String, may_be_written: bool },
}

impl RecordResult {
    /// Returns `true` if `next` has the same status, and its records directly follow these.
    pub(crate) fn is_continued_by(&self, next: &Self) -> bool {
        let has_same_status = match (&self.status, &next.status) {
            (SendStatus::Acknowledged { offset }, SendStatus::Acknowledged { offset: next_offset }) => {
                usize::try_from(next_offset - offset) == Ok(self.names.len())
            }
            (status, next_status) => status == next_status,
        };
        has_same_status && self.partition == next.partition && self.index + self.names.len() == next.index
    }
}
