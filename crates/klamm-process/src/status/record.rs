//! The records in a replica's log.

use tinyjson::JsonValue;

use super::offset;
use crate::base64;
use crate::json::Json as _;

/// A record as stored in a log.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct StoredRecord {
    /// The index of the record's partition.
    pub partition: i32,
    /// The record's offset.
    pub offset: i64,
    /// The leader epoch of the record's batch.
    pub leader_epoch: i32,
    /// Whether it is a control record, such as a transaction marker.
    pub control: bool,
    /// The key, if there is one.
    pub key: Option<Vec<u8>>,
    /// The value, or `None` for a tombstone.
    pub value: Option<Vec<u8>>,
    /// The timestamp that a consumer sees, in milliseconds since the Unix epoch, or -1.
    pub timestamp: i64,
    /// Whether the broker set the timestamp (`LogAppendTime`) rather than the producer.
    pub is_log_append_time: bool,
    /// The headers, in order, including duplicates.
    pub headers: Vec<RecordHeader>,
}

/// A header of a record.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct RecordHeader {
    /// The key.
    pub key: String,
    /// The value, if there is one.
    pub value: Option<Vec<u8>>,
}

impl RecordHeader {
    fn read(value: &JsonValue) -> Self {
        Self {
            key: value.at("key").string_or_empty(),
            value: bytes(value.at("value"), value.at("value_base64")),
        }
    }
}

impl StoredRecord {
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

    pub(crate) fn read(value: &JsonValue) -> Self {
        Self {
            partition: value.at("partition").int_or_minus_one(),
            offset: offset(value.at("offset")),
            leader_epoch: value.at("leader_epoch").int_or_minus_one(),
            control: value.at("control").is_true(),
            key: bytes(value.at("key"), value.at("key_base64")),
            value: bytes(value.at("value"), value.at("value_base64")),
            timestamp: value.at("timestamp").number().unwrap_or(-1),
            is_log_append_time: value.at("timestamp_type").as_text() == Some("LogAppendTime"),
            headers: value.at("headers").elements().iter().map(RecordHeader::read).collect(),
        }
    }
}

/// Returns the bytes of a key or value. The API sends them as a string, and also as base64 if they
/// are not valid UTF-8.
fn bytes(text: &JsonValue, encoded: &JsonValue) -> Option<Vec<u8>> {
    encoded.as_text().and_then(base64::decode).or_else(|| Some(text.as_text()?.as_bytes().to_vec()))
}

#[cfg(test)]
mod tests {
    use super::StoredRecord;

    #[test]
    fn value_is_read_from_string_base64_or_null() {
        let read = |text: &str| StoredRecord::read(&text.parse().unwrap()).value;
        assert_eq!(read(r#"{ "value": "a book" }"#).as_deref(), Some(&b"a book"[..]));
        assert_eq!(read(r#"{ "value": "\ufffd", "value_base64": "/wA=" }"#), Some(vec![255, 0]));
        assert_eq!(read(r#"{ "value": null }"#), None);
    }
}
