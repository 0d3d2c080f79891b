//! Reads the records of a page, and determines the outcome of their transactions.

use std::ops::ControlFlow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use klamm_schema_registry::view::DecodedPayload;
use klamm_wire::record::control::ControlType;
use klamm_wire::{BatchHeader, Record};
use schemars::JsonSchema;
use serde::Serialize;

use super::Search;
use super::reader::{TopicReader, decompress, offset_and_timestamp};
use crate::error::ApiError;
use crate::leader_log::LeaderLog;

/// A record that matches a search.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct FoundRecord {
    partition: i32,
    pub(super) offset: i64,
    /// The timestamp in milliseconds since the Unix epoch, or -1 if the record has none.
    timestamp: i64,
    /// `CreateTime` if the producer set the timestamp, or `LogAppendTime` if the broker did.
    timestamp_type: &'static str,
    /// The key as a string. Invalid UTF-8 is shown as the replacement character.
    key: Option<String>,
    /// The key in base64, if it is not valid UTF-8.
    key_base64: Option<String>,
    /// The value as a string, or null for a tombstone.
    value: Option<String>,
    /// The value in base64, if it is not valid UTF-8.
    value_base64: Option<String>,
    /// The key decoded with the Schema Registry, if it has a schema id.
    key_decoded: Option<DecodedPayload>,
    /// The value decoded with the Schema Registry, if it has a schema id.
    value_decoded: Option<DecodedPayload>,
    /// The headers, in order, including duplicates.
    headers: Vec<FoundHeader>,
    /// The size of the whole value in bytes, or null for a tombstone.
    value_size: Option<usize>,
    /// Whether `truncate` has shortened a part of the record.
    truncated: bool,
    /// The state of the record's transaction, or null if it is not part of one.
    transaction: Option<TransactionState>,
    /// The producer id, or null if the producer is not idempotent.
    producer_id: Option<i64>,
    /// The leader epoch of the record's batch.
    leader_epoch: i32,
    /// The compression type of the record's batch.
    compression: Option<&'static str>,
}

/// A header of a record.
#[derive(Debug, Serialize, JsonSchema)]
struct FoundHeader {
    key: String,
    /// The value as a string. Invalid UTF-8 is shown as the replacement character.
    value: Option<String>,
    /// The value in base64, if it is not valid UTF-8.
    value_base64: Option<String>,
}

/// The state of a transaction in one partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum TransactionState {
    Open,
    Committed,
    Aborted,
}

impl FoundRecord {
    fn new(partition: i32, header: &BatchHeader, record: &Record<'_>, search: &Search<'_>) -> Self {
        let (offset, timestamp) = offset_and_timestamp(header, record);
        let (decoder, max_bytes) = (search.filter.decoder, search.max_bytes);
        let headers = record.headers.iter().map(|header| {
            let value = header.value.map(|value| prefix(value, max_bytes));
            FoundHeader {
                key: text(header.key),
                value: value.map(text),
                value_base64: value.and_then(base64),
            }
        });
        let [key, value] = [record.key, record.value].map(|bytes| Some(prefix(bytes?, max_bytes)));
        let mut key_decoded = decoder.and_then(|decoder| decoder.key(record));
        let mut value_decoded = decoder.and_then(|decoder| decoder.value(record));
        let mut truncated = truncated_bytes(record, max_bytes) > 0;
        let decoded = key_decoded.iter_mut().chain(&mut value_decoded);
        for json in decoded.filter_map(|decoded| decoded.json.as_mut()) {
            truncated |= json.len() > max_bytes;
            json.truncate(json.floor_char_boundary(max_bytes));
        }
        Self {
            partition,
            offset,
            timestamp,
            timestamp_type: if header.is_log_append_time() { "LogAppendTime" } else { "CreateTime" },
            key: key.map(text),
            key_base64: key.and_then(base64),
            value: value.map(text),
            value_base64: value.and_then(base64),
            key_decoded,
            value_decoded,
            headers: headers.collect(),
            value_size: record.value.map(<[u8]>::len),
            truncated,
            transaction: header.is_transactional().then_some(TransactionState::Open),
            producer_id: header.has_producer_id().then_some(header.producer_id),
            leader_epoch: header.partition_leader_epoch,
            compression: header.compression().map(|codec| codec.name()),
        }
    }
}

/// Returns the number of bytes by which a record's key, value and header values exceed `max_bytes`.
pub(super) fn truncated_bytes(record: &Record<'_>, max_bytes: usize) -> usize {
    if record.size as usize <= max_bytes {
        return 0;
    }
    let parts =
        [record.key, record.value].into_iter().chain(record.headers.iter().map(|header| header.value));
    parts.flatten().map(|bytes| bytes.len().saturating_sub(max_bytes)).sum()
}

/// Returns at most `max_bytes` bytes. It does not split a character, so that text remains text.
fn prefix(bytes: &[u8], max_bytes: usize) -> &[u8] {
    if bytes.len() <= max_bytes {
        return bytes;
    }
    match std::str::from_utf8(&bytes[..max_bytes]) {
        Err(error) if error.error_len().is_none() => &bytes[..error.valid_up_to()],
        _ => &bytes[..max_bytes],
    }
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// Encodes bytes that are not valid UTF-8.
fn base64(bytes: &[u8]) -> Option<String> {
    std::str::from_utf8(bytes).is_err().then(|| STANDARD.encode(bytes))
}

/// Reads the records at the given ascending offsets. Omits those that compaction has removed since
/// the scan.
pub(super) fn read_records(
    reader: &mut TopicReader<'_>,
    partition: i32,
    log: &LeaderLog,
    offsets: &[i64],
    search: &Search<'_>,
) -> Result<Vec<FoundRecord>, ApiError> {
    let (mut found, mut read_until) = (Vec::new(), i64::MIN);
    for &offset in offsets {
        if offset < read_until {
            continue;
        }
        reader.visit((log.leader, partition), offset..offset + 1, |batch| {
            read_until = batch.header.next_offset();
            for record in &decompress(batch)? {
                let record = record?;
                if offsets.binary_search(&offset_and_timestamp(&batch.header, &record).0).is_ok() {
                    found.push(FoundRecord::new(partition, &batch.header, &record, search));
                }
            }
            Ok(ControlFlow::Break(()))
        })?;
    }
    resolve_transactions(reader, partition, log, &mut found)?;
    Ok(found)
}

/// Sets the state of each transactional record from the next marker of its producer. A record
/// without one below the high watermark remains open.
fn resolve_transactions(
    reader: &mut TopicReader<'_>,
    partition: i32,
    log: &LeaderLog,
    records: &mut [FoundRecord],
) -> Result<(), ApiError> {
    let mut open: Vec<_> = records.iter_mut().filter(|record| record.transaction.is_some()).collect();
    let Some(first) = open.first().map(|record| record.offset) else { return Ok(()) };
    reader.visit((log.leader, partition), first..log.offsets.end, |batch| {
        let header = &batch.header;
        if !header.is_control() {
            return Ok(ControlFlow::Continue(()));
        }
        let marker = decompress(batch)?;
        let state = match marker.iter().next().transpose()?.and_then(|it| ControlType::from_key(it.key?)) {
            Some(ControlType::Commit) => TransactionState::Committed,
            Some(ControlType::Abort) => TransactionState::Aborted,
            _ => return Ok(ControlFlow::Continue(())),
        };
        open.retain_mut(|record| {
            let is_ended =
                record.producer_id == Some(header.producer_id) && record.offset < header.base_offset;
            if is_ended {
                record.transaction = Some(state);
            }
            !is_ended
        });
        Ok(if open.is_empty() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
    })
}
