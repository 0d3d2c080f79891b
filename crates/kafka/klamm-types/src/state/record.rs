//! The records in a log.

use bytes::Bytes;

/// A record in a log, with its timestamp and headers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogRecord {
    /// The index of the record's partition.
    pub partition: i32,
    /// The record's offset.
    pub offset: i64,
    /// The leader epoch of the record's batch.
    pub leader_epoch: i32,
    /// Whether this is a control record (a transaction marker).
    pub control: bool,
    /// The key, if there is one.
    pub key: Option<Bytes>,
    /// The value, or `None` for a tombstone.
    pub value: Option<Bytes>,
    /// The timestamp that a consumer sees, in milliseconds since the Unix epoch, or -1.
    pub timestamp: i64,
    /// Whether the broker set the timestamp (`LogAppendTime`) rather than the producer.
    pub is_log_append_time: bool,
    /// The headers, in order, including duplicates.
    pub headers: Vec<RecordHeader>,
}

impl LogRecord {
    /// Returns the key as a string, or `None` if it is null or not valid UTF-8.
    pub fn key_str(&self) -> Option<&str> {
        str::from_utf8(self.key.as_deref()?).ok()
    }

    /// Returns the value as a string, or `None` if it is null or not valid UTF-8.
    pub fn value_str(&self) -> Option<&str> {
        str::from_utf8(self.value.as_deref()?).ok()
    }

    /// Returns the value of the last header with this key, as Java's `Headers.lastHeader` does, or
    /// `None` if there is no such header or its value is null.
    pub fn header(&self, key: &str) -> Option<&[u8]> {
        self.headers.iter().rfind(|header| header.key == key)?.value.as_deref()
    }

    /// Like [`Self::header`], but also returns `None` if the value is not valid UTF-8.
    pub fn header_str(&self, key: &str) -> Option<&str> {
        str::from_utf8(self.header(key)?).ok()
    }
}

/// A header of a record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordHeader {
    /// The key. Invalid UTF-8 is replaced, as in the Java client.
    pub key: String,
    /// The value, if there is one.
    pub value: Option<Bytes>,
}
