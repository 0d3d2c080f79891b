//! Records in a replica's log.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use klamm_world::StoredRecord;
use schemars::JsonSchema;
use serde::Serialize;

/// A record as stored in a log.
#[derive(Debug, Serialize, JsonSchema)]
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

impl From<StoredRecord> for Record {
    fn from(record: StoredRecord) -> Self {
        let text =
            |bytes: &Option<Bytes>| bytes.as_ref().map(|bytes| String::from_utf8_lossy(bytes).into_owned());
        let base64 = |bytes: &Option<Bytes>| {
            let bytes = bytes.as_ref().filter(|bytes| std::str::from_utf8(bytes).is_err())?;
            Some(STANDARD.encode(bytes))
        };
        Self {
            offset: record.offset,
            leader_epoch: record.leader_epoch,
            key_base64: base64(&record.key),
            value_base64: base64(&record.value),
            key: text(&record.key),
            value: text(&record.value),
            control: record.control,
        }
    }
}
