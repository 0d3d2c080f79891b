//! Changes in the status of acknowledged records: losses, duplicates and restorations.

use std::fmt;

use klamm_common::{NodeId, TopicPartition};

/// Acknowledged records of one producer and partition that got the same status in one step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordChange {
    pub status: RecordStatus,
    /// The producer's name.
    pub producer: String,
    pub partition: TopicPartition,
    /// The leader whose log was read.
    pub leader: NodeId,
    /// The records, in the order of their acknowledgement. There is at least one.
    pub records: Vec<ChangedRecord>,
}

/// The new status of an acknowledged record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RecordStatus {
    /// The leader's log does not have the record, although nothing has deleted it.
    Lost,
    /// The leader's log has several copies of the record.
    Duplicated,
    /// The record was lost, and a later leader has it.
    Restored,
}

impl RecordStatus {
    /// Returns the name that reports use.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Lost => "lost",
            Self::Duplicated => "duplicated",
            Self::Restored => "restored",
        }
    }
}

/// A record whose status has changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChangedRecord {
    /// The record's name in the scenario.
    pub name: String,
    /// The offset that was acknowledged.
    pub offset: i64,
    /// The offsets of all copies of a duplicated record. Empty for any other status.
    pub copies: Vec<i64>,
}

/// Formats the record as `"a" (offset 0)` or `"a" (offsets 0, 1)`.
impl fmt::Display for ChangedRecord {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, offset, copies } = self;
        if copies.is_empty() {
            return write!(f, "\"{name}\" (offset {offset})");
        }
        let copies: Vec<_> = copies.iter().map(ToString::to_string).collect();
        write!(f, "\"{name}\" (offsets {})", copies.join(", "))
    }
}

/// Describes one or two records, or the first and the last of more.
pub(super) fn describe_records(records: &[ChangedRecord]) -> String {
    match records {
        [] => String::new(),
        [record] => record.to_string(),
        [first, second] => format!("{first} and {second}"),
        [first, .., last] => format!("{} records from {first} to {last}", records.len()),
    }
}

/// Formats the change as a line of a report.
impl fmt::Display for RecordChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { status, producer, partition, leader, records } = self;
        write!(f, "{}: {}", status.name(), describe_records(records))?;
        let (was, is) = if records.len() == 1 { ("was", "is") } else { ("were", "are") };
        let log = format!("the log of {partition} on leader {leader}");
        match status {
            RecordStatus::Lost => write!(f, " {was} acknowledged to {producer}, but {is} not in {log}"),
            RecordStatus::Duplicated => {
                write!(f, " {was} acknowledged to {producer}, and {is} in {log} more than once")
            }
            RecordStatus::Restored => write!(f, " of {producer} {is} in {log}"),
        }
    }
}
