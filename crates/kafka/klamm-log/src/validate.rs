//! Validation and rewriting of batches on the leader (`LogValidator`).
//!
//! `klamm_wire::record::inspect` has already parsed the records. They are parsed again only to
//! report the invalid ones.

use std::borrow::Cow;

use klamm_wire::record::batch::RecordBatch;
use klamm_wire::record::inspect::{BatchFacts, DECOMPRESSED_LIMIT, InspectedBatch};
use klamm_wire::record::recompress::recompress;
use klamm_wire::{BatchHeader, ErrorCode};

use crate::config::{LogConfig, TimestampType};
use crate::error::{AppendError, InvalidRecords, RecordError};
use crate::origin::AppendOrigin;
use crate::read::{check_size, timestamp_of};

/// The maximum number of bytes of a batch to scan for invalid records. A batch can decompress to
/// 1,000 times its size, and the scan blocks all other requests.
const MAX_RESCAN_BYTES: usize = 1 << 20;
/// The maximum number of invalid records to report.
const MAX_RECORD_ERRORS: usize = 1_000;

/// Validates a batch for the log at `dir` and returns it as it will be stored, except for the base
/// offset and leader epoch.
pub(crate) fn validate<'a>(
    config: &LogConfig,
    dir: &str,
    inspected: &'a InspectedBatch,
    now_ms: i64,
    origin: AppendOrigin,
) -> Result<Cow<'a, RecordBatch>, AppendError> {
    let InspectedBatch { batch, facts, .. } = inspected;
    if matches!(origin, AppendOrigin::Raft | AppendOrigin::Replication) {
        return Ok(Cow::Borrowed(batch));
    }
    check_batch_size(config, batch, "batch")?;
    if origin == AppendOrigin::Client {
        check_client(&batch.header)?;
    }
    if let Err(error) = check_size(config, &batch.header, facts.largest_record) {
        let message = format!(
            "a record has {} bytes after decompression, and max.decompressed.message.bytes is {}",
            facts.largest_record, config.max_decompressed_message_bytes
        );
        return Err(AppendError::new(error.code(), message));
    }
    check_records(config, dir, batch, facts, now_ms)?;
    let append_time = config.message_timestamp_type == TimestampType::LogAppendTime;
    let batch = maybe_recompress(config, inspected)?;
    let max_timestamp = if append_time { now_ms } else { facts.max_timestamp };
    if (append_time, max_timestamp) == (batch.header.is_log_append_time(), batch.header.max_timestamp) {
        return Ok(batch);
    }
    Ok(Cow::Owned(batch.with_max_timestamp(append_time, max_timestamp)))
}

fn check_batch_size(config: &LogConfig, batch: &RecordBatch, noun: &str) -> Result<(), AppendError> {
    if batch.size() <= config.max_message_bytes as usize {
        return Ok(());
    }
    let count = batch.header.records_count;
    let records = if count == 1 { "record" } else { "records" };
    let message = format!(
        "the {noun} of {count} {records} has {} bytes, and max.message.bytes is {}",
        batch.size(),
        config.max_message_bytes
    );
    Err(AppendError::new(ErrorCode::MessageTooLarge, message))
}

/// Validates the header of a client's batch. Inspection has already done this for batches from the
/// network; the check is for callers that build their own batches.
fn check_client(header: &BatchHeader) -> Result<(), AppendError> {
    if header.is_control() {
        let message = "clients are not allowed to write control records";
        return Err(AppendError::new(ErrorCode::InvalidRecord, message));
    }
    if header.base_offset != 0 {
        let message =
            format!("the base offset of a produced batch should be 0, but it is {}", header.base_offset);
        return Err(AppendError::new(ErrorCode::InvalidRecord, message));
    }
    Ok(())
}

/// The rules for record timestamps.
struct TimestampRules {
    /// Whether the topic uses `LogAppendTime`.
    append_time: bool,
    /// Whether the batch has the `LogAppendTime` attribute.
    claims_append_time: bool,
    now_ms: i64,
    before_max_ms: i64,
    after_max_ms: i64,
}

impl TimestampRules {
    fn new(config: &LogConfig, header: &BatchHeader, now_ms: i64) -> Self {
        Self {
            append_time: config.message_timestamp_type == TimestampType::LogAppendTime,
            claims_append_time: header.is_log_append_time(),
            now_ms,
            before_max_ms: config.message_timestamp_before_max_ms,
            after_max_ms: config.message_timestamp_after_max_ms,
        }
    }

    /// Returns whether a record can have this timestamp. -1 means no timestamp.
    const fn allows(&self, timestamp: i64) -> bool {
        if self.append_time || timestamp == -1 {
            !self.claims_append_time
        } else {
            // The difference overflows for a timestamp in the distant past. It does in Kafka too,
            // which then treats the timestamp as far in the future.
            let age = self.now_ms.wrapping_sub(timestamp);
            age <= self.before_max_ms && age.wrapping_neg() <= self.after_max_ms
        }
    }

    /// Returns the reason why a timestamp is invalid.
    fn reason(&self, timestamp: i64) -> String {
        if self.append_time || timestamp == -1 {
            return "the batch has the timestamp type LogAppendTime, which only a broker may set".to_owned();
        }
        let age = i128::from(self.now_ms) - i128::from(timestamp);
        let (side, limit) =
            if age > 0 { ("before", self.before_max_ms) } else { ("after", self.after_max_ms) };
        format!(
            "a record has the timestamp {timestamp}, which is {} ms {side} the broker's time, and \
             message.timestamp.{side}.max.ms is {limit}",
            age.abs()
        )
    }

    /// Returns Kafka's error message for an invalid timestamp.
    fn error_message(&self, offset: i32, timestamp: i64) -> String {
        if self.append_time || timestamp == -1 {
            return "Producer should not set timestamp type to LogAppendTime.".to_owned();
        }
        let low = self.now_ms.wrapping_sub(self.before_max_ms);
        let high = self.now_ms.wrapping_add(self.after_max_ms);
        format!(
            "Timestamp {timestamp} of message with offset {offset} is out of range. The timestamp should be within [{low}, {high}]"
        )
    }
}

/// Validates each record (`LogValidator.validateRecord`): it needs a key if the log is compacted,
/// and a timestamp within the allowed range. The timestamp of a record with a missing key is not
/// checked.
fn check_records(
    config: &LogConfig,
    dir: &str,
    batch: &RecordBatch,
    facts: &BatchFacts,
    now_ms: i64,
) -> Result<(), AppendError> {
    let times = TimestampRules::new(config, &batch.header, now_ms);
    let largest = if facts.max_timestamp == -1 { facts.min_timestamp } else { facts.max_timestamp };
    let timestamps_valid =
        times.allows(largest) && (facts.min_timestamp == -1 || times.allows(facts.min_timestamp));
    if timestamps_valid && !(config.compact && facts.null_keys > 0) {
        return Ok(());
    }
    // The last component of the directory is the partition name that Kafka prints.
    let partition = dir.rsplit('/').next().unwrap_or_default();
    let (mut errors, mut has_invalid_timestamp, mut read) = (Vec::new(), false, 0);
    for (batch_index, record) in (0..).zip(&batch.first_records(MAX_RESCAN_BYTES)) {
        let Ok(record) = record else { break };
        read += 1;
        let timestamp = timestamp_of(&batch.header, &record);
        let message = if config.compact && record.key.is_none() {
            format!("Compacted topic cannot accept message without key in topic partition {partition}")
        } else if !times.allows(timestamp) {
            has_invalid_timestamp = true;
            times.error_message(batch_index, timestamp)
        } else {
            continue;
        };
        if errors.len() < MAX_RECORD_ERRORS {
            errors.push(RecordError { batch_index, message });
        }
    }
    // If the scan stopped early, the invalid timestamp may be in one of the remaining records.
    let (error, message) = if has_invalid_timestamp
        || (!timestamps_valid && read < batch.header.records_count)
    {
        let invalid = if times.allows(largest) { facts.min_timestamp } else { largest };
        let message = "One or more records have been rejected due to invalid timestamp";
        (AppendError::new(ErrorCode::InvalidTimestamp, times.reason(invalid)), message.to_owned())
    } else {
        let reason = format!(
            "cleanup.policy includes compact, which requires keys, and the batch has no key in {} of its {} records",
            facts.null_keys, batch.header.records_count
        );
        (AppendError::new(ErrorCode::InvalidRecord, reason), missing_keys_message(&errors, facts.null_keys))
    };
    let invalid_records = (!errors.is_empty()).then(|| Box::new(InvalidRecords { message, errors }));
    Err(AppendError { invalid_records, ..error })
}

fn missing_keys_message(errors: &[RecordError], count: i32) -> String {
    let first: Vec<String> = errors
        .iter()
        .take(3)
        .map(|i| format!("RecordError(batchIndex={}, message='{}')", i.batch_index, i.message))
        .collect();
    format!(
        "One or more records have been rejected due to {count} record errors in total, and only showing the first three errors at \
         most: [{}]",
        first.join(", ")
    )
}

fn maybe_recompress<'a>(
    config: &LogConfig,
    inspected: &'a InspectedBatch,
) -> Result<Cow<'a, RecordBatch>, AppendError> {
    let InspectedBatch { batch, recoded: recompressed, .. } = inspected;
    let Some(codec) = config.codec_for(&batch.header) else { return Ok(Cow::Borrowed(batch)) };
    let batch = match recompressed {
        Some(recompressed) if recompressed.codec == codec => recompressed.batch.clone(),
        // The batch has not been recompressed for this topic yet, or the topic's configuration has
        // changed since.
        _ => recompress(batch, codec, DECOMPRESSED_LIMIT),
    };
    let batch = batch.map_err(|e| AppendError::new(e.code, e.message))?;
    check_batch_size(config, &batch, "recompressed batch")?;
    Ok(Cow::Owned(batch))
}
