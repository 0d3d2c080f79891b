//! A record in the history of a partition, and its JSON forms.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use klamm_common::NodeId;
use klamm_history::Fate;
use klamm_wire::record::inspect::DECOMPRESSED_LIMIT;
use klamm_wire::{BatchIter, Record as WireRecord, StrBytes};
use klamm_world::LogRecord;
use serde::Serialize;
use serde_json::Value;

use super::decoded::{DecodedPayloads, Part};
use super::export::{Location, Point};

/// The maximum number of bytes of a key or value in a preview.
const PREVIEW_BYTES: usize = 200;

/// The contents of a record.
#[derive(Debug)]
pub(super) struct Content {
    pub(super) key: Option<Bytes>,
    pub(super) value: Option<Bytes>,
    pub(super) headers: Vec<(String, Option<Bytes>)>,
    timestamp: i64,
    is_log_append_time: bool,
    pub(super) control: bool,
}

impl From<LogRecord> for Content {
    fn from(record: LogRecord) -> Self {
        let LogRecord { key, value, headers, timestamp, is_log_append_time, control, .. } = record;
        let headers = headers.into_iter().map(|header| (header.key, header.value)).collect();
        Self { key, value, headers, timestamp, is_log_append_time, control }
    }
}

impl Content {
    /// Decodes the first `limit` records of a Produce request's batches.
    pub(super) fn decode(batches: &Bytes, limit: usize) -> Vec<Self> {
        let mut all = Vec::new();
        for batch in BatchIter::new(batches.clone()).map_while(Result::ok) {
            let Ok(records) = batch.records(DECOMPRESSED_LIMIT) else { break };
            let copy = |bytes: Option<&[u8]>| bytes.map(Bytes::copy_from_slice);
            let content = |record: WireRecord<'_>| Self {
                key: copy(record.key),
                value: copy(record.value),
                headers: (record.headers.iter())
                    .map(|header| (String::from_utf8_lossy(header.key).into_owned(), copy(header.value)))
                    .collect(),
                timestamp: batch.header.base_timestamp.wrapping_add(record.timestamp_delta),
                is_log_append_time: false,
                control: false,
            };
            let remaining = limit - all.len();
            all.extend(records.iter().map_while(Result::ok).take(remaining).map(content));
        }
        all
    }
}

/// The period in which a replica had a record.
#[derive(Debug)]
pub(super) struct Stored {
    pub(super) broker: NodeId,
    pub(super) added: u32,
    /// The moment at which truncation, compaction or a restart removed the record.
    pub(super) removed: Option<u32>,
}

/// A record that a leader appended.
#[derive(Debug)]
pub(super) struct Record {
    pub(super) content: Content,
    pub(super) stored: Vec<Stored>,
    /// A loss has the moment at which a broker that does not have the record became the leader.
    pub(super) fate: Fate<u32>,
    /// The id of the Produce request.
    pub(super) request: Option<u32>,
    /// The transactional id, for a record or a marker of an external client's transaction.
    pub(super) transaction: Option<StrBytes>,
}

/// What the logs of a report show of a record.
#[derive(Serialize)]
pub(super) struct Preview {
    offset: i64,
    leader_epoch: i32,
    key: Option<String>,
    value: Option<String>,
    marker: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    transaction: Option<String>,
    lost: Option<u32>,
    /// Each broker that had the record, and the moments at which it added and removed it.
    stored: Vec<(i32, u32, Option<u32>)>,
    details: Location,
}

/// A whole record, and what happened to it.
#[derive(Serialize)]
pub(super) struct RecordDetails<'a> {
    key: Option<Payload<'a>>,
    value: Option<Payload<'a>>,
    key_decoded: Option<&'a Value>,
    value_decoded: Option<&'a Value>,
    headers: Vec<(&'a str, Option<Payload<'a>>)>,
    timestamp: i64,
    timestamp_type: &'static str,
    stored: Vec<(i32, Point, Option<Point>)>,
    lost: Option<Point>,
    request: Option<u32>,
}

/// The bytes of a key, value or header value.
#[derive(Serialize)]
#[serde(untagged)]
enum Payload<'a> {
    Text(&'a str),
    Binary { base64: String },
}

fn payload(bytes: &Option<Bytes>) -> Option<Payload<'_>> {
    let bytes = bytes.as_deref()?;
    Some(
        str::from_utf8(bytes)
            .map_or_else(|_| Payload::Binary { base64: STANDARD.encode(bytes) }, Payload::Text),
    )
}

impl Record {
    /// Iterates over the brokers that have the record at a moment.
    pub(super) fn brokers(&self, moment: u32) -> impl Iterator<Item = NodeId> {
        let has_it =
            move |it: &&Stored| it.added <= moment && it.removed.is_none_or(|removed| moment < removed);
        self.stored.iter().filter(has_it).map(|stored| stored.broker)
    }

    /// Returns the value as a timeline entry shows it.
    pub(super) fn label(&self) -> String {
        match &self.content.value {
            _ if self.content.control => "(marker)".to_owned(),
            Some(value) => preview(value),
            None => "(null)".to_owned(),
        }
    }

    /// Returns the start of the key and of the value, as one line of text each.
    pub(super) fn preview(
        &self,
        offset: i64,
        leader_epoch: i32,
        decoded: &DecodedPayloads,
        details: Location,
    ) -> Preview {
        let Content { key, control, .. } = &self.content;
        let marker = control.then(|| match key.as_deref() {
            Some([0, 0, 0, 0]) => "abort",
            Some([0, 0, 0, 1]) => "commit",
            _ => "control",
        });
        Preview {
            offset,
            leader_epoch,
            key: decoded.preview(&self.content, Part::Key),
            value: decoded.preview(&self.content, Part::Value),
            marker,
            transaction: self.transaction.as_ref().map(StrBytes::to_string),
            lost: self.fate.loss(),
            stored: self
                .stored
                .iter()
                .map(|stored| (stored.broker.0, stored.added, stored.removed))
                .collect(),
            details,
        }
    }

    /// Returns the whole record and its history. `point` adds the time to a moment.
    pub(super) fn details<'a>(
        &'a self,
        decoded: &'a DecodedPayloads,
        point: &dyn Fn(u32) -> Point,
    ) -> RecordDetails<'a> {
        let Content { key, value, headers, timestamp, is_log_append_time, .. } = &self.content;
        let period = |stored: &Stored| (stored.broker.0, point(stored.added), stored.removed.map(point));
        RecordDetails {
            key: payload(key),
            value: payload(value),
            key_decoded: decoded.get(&self.content, Part::Key),
            value_decoded: decoded.get(&self.content, Part::Value),
            headers: headers.iter().map(|(name, value)| (name.as_str(), payload(value))).collect(),
            timestamp: *timestamp,
            timestamp_type: if *is_log_append_time { "LogAppendTime" } else { "CreateTime" },
            stored: self.stored.iter().map(period).collect(),
            lost: self.fate.loss().map(point),
            request: self.request,
        }
    }
}

/// Formats the start of a key or value as text, or as hexadecimal digits if it is binary.
pub(super) fn preview(bytes: &[u8]) -> String {
    match str::from_utf8(bytes).ok().filter(|text| !text.contains('\0')) {
        Some(text) if text.len() <= PREVIEW_BYTES => text.to_owned(),
        Some(text) => format!("{}…", &text[..text.floor_char_boundary(PREVIEW_BYTES)]),
        None => {
            let digits: Vec<_> = bytes.iter().take(8).map(|byte| format!("{byte:02x}")).collect();
            format!("0x{}{} ({} bytes)", digits.concat(), if bytes.len() > 8 { "…" } else { "" }, bytes.len())
        }
    }
}
