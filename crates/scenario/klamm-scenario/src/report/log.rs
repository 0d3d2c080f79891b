//! Snapshots of a replica's log and its records.

use std::fmt::{self, Write as _};
use std::sync::Arc;

use klamm_common::NodeId;
use klamm_wire::record::control::EndTxnMarker;
use klamm_world::{ReplicaStatus, StoredRecord};

use super::indexed_log::IndexedLog;

/// A snapshot of a replica's log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogState {
    /// The log start offset.
    pub start: i64,
    /// The log end offset.
    pub end: i64,
    pub high_watermark: i64,
    /// The last stable offset. All transactions below it are complete.
    pub last_stable_offset: i64,
    pub records: Vec<Record>,
    /// The records as the text report shows them, abbreviated to one line.
    pub(crate) outline: String,
}

impl LogState {
    /// Creates a snapshot from a replica's offsets and records.
    pub fn new(status: &ReplicaStatus, records: impl IntoIterator<Item = impl Into<Record>>) -> Self {
        let mut log = IndexedLog::default();
        log.extend(records.into_iter().map(Into::into));
        Self { records: log.records().to_vec(), ..Self::without_records(status, &log) }
    }

    /// Creates a snapshot that has only the outline of the records.
    pub(crate) fn without_records(status: &ReplicaStatus, log: &IndexedLog) -> Self {
        Self {
            start: status.log_start,
            end: status.log_end,
            high_watermark: status.high_watermark,
            last_stable_offset: status.last_stable_offset,
            records: Vec::new(),
            outline: log.outline(status.high_watermark),
        }
    }
}

/// A record in a log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    pub offset: i64,
    /// The leader epoch of the record's batch.
    pub epoch: i32,
    /// The escaped value, `(null)` for a tombstone, or `(marker)` for a control record.
    pub value: Arc<str>,
    /// The type of a transaction marker.
    pub marker: Option<Marker>,
}

/// The type of a transaction marker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Marker {
    Commit,
    Abort,
}

impl Marker {
    /// Returns the name that JSON reports use.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Commit => "commit",
            Self::Abort => "abort",
        }
    }
}

impl Record {
    /// Returns the value, or the type of a transaction marker.
    pub fn label(&self) -> &str {
        match self.marker {
            Some(Marker::Commit) => "(commit)",
            Some(Marker::Abort) => "(abort)",
            None => &self.value,
        }
    }
}

/// Converts an offset, a leader epoch and a value.
impl From<(i64, i32, String)> for Record {
    fn from((offset, epoch, value): (i64, i32, String)) -> Self {
        Self { offset, epoch, value: value.into(), marker: None }
    }
}

impl From<StoredRecord> for Record {
    fn from(stored: StoredRecord) -> Self {
        let StoredRecord { offset, leader_epoch: epoch, control, key, value, .. } = stored;
        if !control {
            let value: Arc<str> = value.map_or_else(|| "(null)".into(), |value| escape(&value).into());
            return Self { offset, epoch, value, marker: None };
        }
        let marker: Option<Marker> = EndTxnMarker::read(&key.unwrap_or_default(), &value.unwrap_or_default())
            .map(|marker| if marker.committed { Marker::Commit } else { Marker::Abort });
        Self { offset, epoch, value: "(marker)".into(), marker }
    }
}

/// Converts bytes to a string. Invalid UTF-8 and control characters are escaped as `\x00`.
fn escape(bytes: &[u8]) -> String {
    let mut text = String::new();
    for chunk in bytes.utf8_chunks() {
        for character in chunk.valid().chars() {
            if character.is_control() && !matches!(character, '\t' | '\n' | '\r') {
                let _ = write!(text, "\\x{:02x}", u32::from(character));
            } else {
                text.push(character);
            }
        }
        for byte in chunk.invalid() {
            let _ = write!(text, "\\x{byte:02x}");
        }
    }
    text
}

/// The first committed offset at which the logs of two in-sync replicas differ.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogDifference {
    pub offset: i64,
    pub replicas: [ReplicaRecord; 2],
}

/// What one replica has at an offset.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReplicaRecord {
    pub broker: NodeId,
    /// The record, or `None` if the log ends earlier or has a gap, as after compaction.
    pub record: Option<Record>,
}

impl fmt::Display for LogDifference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { offset, replicas: [first, second] } = self;
        write!(f, "in-sync logs differ at offset {offset}: {first}, but {second}")
    }
}

impl fmt::Display for ReplicaRecord {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let broker: NodeId = self.broker;
        match &self.record {
            Some(record) => write!(f, "broker {broker} has \"{}\" (epoch {})", record.label(), record.epoch),
            None => write!(f, "broker {broker} has no record"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_escaped_for_display() {
        assert_eq!(escape("grüße\n".as_bytes()), "grüße\n");
        assert_eq!(escape(b"\0\0\0\x07\x0eorder-1\xff"), r"\x00\x00\x00\x07\x0eorder-1\xff");
    }
}
