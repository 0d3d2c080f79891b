//! Records in a replica's log.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use klamm_world::{LogRecord, RecordHeader, StoredRecord};
use schemars::JsonSchema;
use serde::Serialize;

/// A record as stored in a log.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(inline)]
pub struct Record {
    offset: i64,
    /// The leader epoch of the record's batch.
    leader_epoch: i32,
    /// The key as a string. Invalid UTF-8 is shown as the replacement character.
    key: Option<String>,
    /// The value as a string, or null for a tombstone.
    value: Option<String>,
    /// The key in base64, if it is not valid UTF-8.
    key_base64: Option<String>,
    /// The value in base64, if it is not valid UTF-8.
    value_base64: Option<String>,
    /// Whether this is a control record, which marks the end of a transaction.
    control: bool,
}

impl Record {
    fn new(offset: i64, leader_epoch: i32, key: Option<Bytes>, value: Option<Bytes>, control: bool) -> Self {
        Self {
            offset,
            leader_epoch,
            key: key.as_deref().map(text),
            value: value.as_deref().map(text),
            key_base64: key.as_deref().and_then(base64),
            value_base64: value.as_deref().and_then(base64),
            control,
        }
    }
}

impl From<StoredRecord> for Record {
    fn from(record: StoredRecord) -> Self {
        Self::new(record.offset, record.leader_epoch, record.key, record.value, record.control)
    }
}

/// A record as stored in a log, with its timestamp and headers.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Record")]
pub struct FullRecord {
    /// The index of the record's partition.
    partition: i32,
    #[serde(flatten)]
    record: Record,
    /// The timestamp in milliseconds since the Unix epoch, or -1 if the record has none.
    timestamp: i64,
    /// `CreateTime` if the producer set the timestamp, or `LogAppendTime` if the broker did.
    timestamp_type: &'static str,
    /// The headers, in order, including duplicates.
    headers: Vec<Header>,
    /// The key as JSON text, if it has a schema id.
    #[serde(skip_serializing_if = "Option::is_none")]
    decoded_key: Option<String>,
    /// The reason that a key with a schema id cannot be decoded.
    #[serde(skip_serializing_if = "Option::is_none")]
    key_error: Option<String>,
    /// The value as JSON text, if it has a schema id.
    #[serde(skip_serializing_if = "Option::is_none")]
    decoded_value: Option<String>,
    /// The reason that a value with a schema id cannot be decoded.
    #[serde(skip_serializing_if = "Option::is_none")]
    value_error: Option<String>,
}

impl FullRecord {
    /// Omits the strings of the binary fields, which their base64 makes redundant.
    #[must_use]
    pub fn without_lossy_text(mut self) -> Self {
        let Record { key, value, key_base64, value_base64, .. } = &mut self.record;
        key.take_if(|_| key_base64.is_some());
        value.take_if(|_| value_base64.is_some());
        for Header { value, value_base64, .. } in &mut self.headers {
            value.take_if(|_| value_base64.is_some());
        }
        self
    }
}

impl From<LogRecord> for FullRecord {
    fn from(record: LogRecord) -> Self {
        let split = |decoded: Option<Result<String, String>>| match decoded {
            Some(Ok(json)) => (Some(json), None),
            Some(Err(error)) => (None, Some(error)),
            None => (None, None),
        };
        let (key, value) = record.decoded.map_or((None, None), |decoded| (decoded.key, decoded.value));
        let ((decoded_key, key_error), (decoded_value, value_error)) = (split(key), split(value));
        Self {
            decoded_key,
            key_error,
            decoded_value,
            value_error,
            partition: record.partition,
            record: Record::new(record.offset, record.leader_epoch, record.key, record.value, record.control),
            timestamp: record.timestamp,
            timestamp_type: if record.is_log_append_time { "LogAppendTime" } else { "CreateTime" },
            headers: record.headers.into_iter().map(Header::from).collect(),
        }
    }
}

/// A header of a record.
#[derive(Debug, Serialize, JsonSchema)]
struct Header {
    key: String,
    /// The value as a string. Invalid UTF-8 is shown as the replacement character.
    value: Option<String>,
    /// The value in base64, if it is not valid UTF-8.
    value_base64: Option<String>,
}

impl From<RecordHeader> for Header {
    fn from(header: RecordHeader) -> Self {
        let value = header.value.as_deref();
        Self { key: header.key, value: value.map(text), value_base64: value.and_then(base64) }
    }
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// Encodes bytes that are not valid UTF-8.
fn base64(bytes: &[u8]) -> Option<String> {
    std::str::from_utf8(bytes).is_err().then(|| STANDARD.encode(bytes))
}
