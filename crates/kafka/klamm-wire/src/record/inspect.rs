//! Validates batches and collects what a broker needs to append them. This runs once per batch,
//! outside the world's lock.

use crate::messages::ProduceRequest;
use bytes::Bytes;

use crate::ErrorCode;
use crate::record::batch::{BatchHeader, BatchIter, RecordBatch};
use crate::record::builder::BatchBuilder;
use crate::record::compress::{Compression, check_lz4_frame};
pub use crate::record::error::RecordError;
use crate::record::legacy;
use crate::record::recompress::Recompressed;

/// The maximum decompressed size of a batch's records, in bytes.
pub const DECOMPRESSED_LIMIT: usize = 128 << 20;

/// Statistics about a batch's records. All per-record work happens while collecting them, so that
/// an append only works per batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct BatchFacts {
    /// The largest record timestamp in milliseconds, or -1 if there is none.
    pub max_timestamp: i64,
    /// The smallest record timestamp in milliseconds, or -1 if there is none.
    pub min_timestamp: i64,
    /// Offset delta of the first record that has `max_timestamp`.
    pub max_timestamp_delta: i32,
    /// The number of records without a key. Compacted topics reject such records.
    pub null_keys: i32,
    /// The size of the largest record in bytes, without its length prefix.
    /// `max.decompressed.message.bytes` limits it.
    pub largest_record: u32,
}

/// A batch whose CRC and records are valid.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InspectedBatch {
    /// The batch as it was received.
    pub batch: RecordBatch,
    /// The statistics of its records.
    pub facts: BatchFacts,
    /// The batch recompressed with its topic's codec, if that was done in advance.
    pub recoded: Option<Box<Recompressed>>,
}

/// The inspection results of a Produce request, by topic and then by partition, in the request's
/// order.
pub type InspectedProduce = Vec<Vec<Result<Vec<InspectedBatch>, RecordError>>>;

/// Inspects every batch of a Produce request with the given `version`.
///
/// An error affects only its own partition. The checks are those of
/// `ProduceRequest.validateRecords`, `UnifiedLog.analyzeAndValidateRecords` and `LogValidator` that
/// need no broker state.
pub fn inspect_produce(request: &ProduceRequest, version: i16) -> InspectedProduce {
    inspect_each(request, |records| inspect_partition(records, version))
}

/// Like [`inspect_produce`], but returns `None` if the request's compressed records expand to
/// `budget` bytes or more. Decompressing a frame of a few kilobytes can take seconds.
pub fn inspect_small_produce(
    request: &ProduceRequest,
    version: i16,
    mut budget: usize,
) -> Option<InspectedProduce> {
    let inspected = inspect_each(request, |records| {
        // Skip the remaining partitions once the budget is exhausted.
        if budget == 0 {
            return Ok(Vec::new());
        }
        let records = records.ok_or_else(|| no_batch(version))?;
        inspect_within(records, version, &mut budget).map(|batch| vec![batch])
    });
    (budget > 0).then_some(inspected)
}

/// Applies `inspect` to the records of each partition.
pub fn inspect_each(
    request: &ProduceRequest,
    mut inspect: impl FnMut(Option<&Bytes>) -> Result<Vec<InspectedBatch>, RecordError>,
) -> InspectedProduce {
    let topics = request.topic_data.iter();
    topics
        .map(|topic| topic.partition_data.iter().map(|data| inspect(data.records.as_ref())).collect())
        .collect()
}

/// Inspects the records of one partition in a Produce request with this version.
pub fn inspect_partition(records: Option<&Bytes>, version: i16) -> Result<Vec<InspectedBatch>, RecordError> {
    let records = records.ok_or_else(|| no_batch(version))?;
    inspect_produced(records, version).map(|batch| vec![batch])
}

/// Inspects the records that a client produced to one partition.
pub fn inspect_produced(records: &Bytes, version: i16) -> Result<InspectedBatch, RecordError> {
    inspect_within(records, version, &mut { DECOMPRESSED_LIMIT })
}

/// Inspects produced records and subtracts their decompressed size from `budget`, which becomes 0
/// if it is too small. Uncompressed records are free.
fn inspect_within(records: &Bytes, version: i16, budget: &mut usize) -> Result<InspectedBatch, RecordError> {
    if let Some(magic @ (0 | 1)) = legacy::magic_of(records) {
        return Err(RecordError::invalid(format!(
            "Produce requests with version {version} may only hold record batches with magic version 2, not {magic}"
        )));
    }
    let mut batches = BatchIter::new(records.clone());
    let batch = batches.next().ok_or_else(|| no_batch(version))??;
    if version < 7 && batch.header.compression() == Some(Compression::Zstd) {
        return Err(RecordError::new(
            ErrorCode::UnsupportedCompressionType,
            format!("Produce requests with version {version} must not use zstd"),
        ));
    }
    if batches.next().transpose()?.is_some() {
        return Err(RecordError::invalid(format!(
            "Produce requests with version {version} must hold exactly one record batch per partition"
        )));
    }
    if batch.header.base_offset != 0 {
        return Err(RecordError::invalid(format!(
            "the base offset of a produced batch should be 0, but it is {}",
            batch.header.base_offset
        )));
    }
    check_crc(&batch)?;
    check_client_header(&batch.header)?;
    if batch.header.compression() == Some(Compression::Lz4) {
        check_lz4_frame(&batch.body)?;
    }
    inspect_records(batch, budget)
}

/// Inspects batches from a Raft leader, a replica or a tool. Checks the sizes, CRC and records, but
/// not the rules for producers.
pub fn inspect_batches(records: &Bytes) -> Result<Vec<InspectedBatch>, RecordError> {
    let inspect = |batch: Result<RecordBatch, RecordError>| {
        let batch = batch?;
        check_crc(&batch)?;
        let facts = read_facts(&batch, &mut { DECOMPRESSED_LIMIT })?.0;
        Ok(InspectedBatch { batch, facts, recoded: None })
    };
    BatchIter::new(records.clone()).map(inspect).collect()
}

fn no_batch(version: i16) -> RecordError {
    RecordError::invalid(format!(
        "Produce requests with version {version} must have at least one record batch per partition"
    ))
}

fn check_crc(batch: &RecordBatch) -> Result<(), RecordError> {
    if batch.crc_holds() {
        return Ok(());
    }
    Err(RecordError::corrupt(format!("record batch is corrupt (stored crc = {})", batch.header.crc)))
}

/// `LogValidator.validateBatch` for `AppendOrigin.CLIENT`.
fn check_client_header(header: &BatchHeader) -> Result<(), RecordError> {
    let (base, last, count) = (header.base_offset, header.last_offset(), header.records_count);
    if header.last_offset_delta < 0 {
        return Err(RecordError::invalid(format!("batch has an invalid offset range [{base}, {last}]")));
    }
    if count <= 0 {
        return Err(RecordError::invalid(format!("invalid record count {count} in a batch")));
    }
    if i64::from(header.last_offset_delta) + 1 != i64::from(count) {
        return Err(RecordError::invalid(format!(
            "inconsistent batch: offset range [{base}, {last}] and {count} records"
        )));
    }
    if header.is_control() {
        return Err(RecordError::invalid("clients are not allowed to write control records"));
    }
    if header.has_producer_id() && header.base_sequence < 0 {
        return Err(RecordError::invalid(format!(
            "invalid sequence number {} in a batch of producer id {}",
            header.base_sequence, header.producer_id
        )));
    }
    Ok(())
}

/// Reads the records, and rebuilds the batch if their offset deltas are not consecutive from 0.
/// Kafka rewrites such compressed batches, and an uncompressed one could otherwise give a consumer
/// the same offset twice.
fn inspect_records(batch: RecordBatch, budget: &mut usize) -> Result<InspectedBatch, RecordError> {
    let (facts, in_order) = read_facts(&batch, budget)?;
    if in_order {
        return Ok(InspectedBatch { batch, facts, recoded: None });
    }
    let batch = renumber(&batch)?;
    let facts = read_facts(&batch, &mut { DECOMPRESSED_LIMIT })?.0;
    Ok(InspectedBatch { batch, facts, recoded: None })
}

/// Returns the batch's statistics, and whether the offset deltas are consecutive from 0.
fn read_facts(batch: &RecordBatch, budget: &mut usize) -> Result<(BatchFacts, bool), RecordError> {
    let header = &batch.header;
    let records = batch.records(*budget).inspect_err(|_| *budget = 0)?;
    if header.compression() != Some(Compression::None) {
        *budget -= records.bytes().len();
    }
    let mut facts =
        BatchFacts { max_timestamp: -1, min_timestamp: -1, max_timestamp_delta: -1, ..BatchFacts::default() };
    let mut in_order = true;
    for (index, record) in (0..).zip(&records) {
        let record = record?;
        facts.largest_record = facts.largest_record.max(record.size);
        let timestamp = if header.is_log_append_time() {
            header.max_timestamp
        } else {
            header.base_timestamp.wrapping_add(record.timestamp_delta)
        };
        if timestamp > facts.max_timestamp {
            facts.max_timestamp = timestamp;
            facts.max_timestamp_delta = record.offset_delta;
        }
        if timestamp != -1 && (facts.min_timestamp == -1 || timestamp < facts.min_timestamp) {
            facts.min_timestamp = timestamp;
        }
        facts.null_keys += i32::from(record.key.is_none());
        in_order &= record.offset_delta == index;
    }
    Ok((facts, in_order))
}

/// Rebuilds a batch with consecutive offset deltas from 0.
fn renumber(batch: &RecordBatch) -> Result<RecordBatch, RecordError> {
    let mut builder = BatchBuilder::from_header(&batch.header);
    for (index, record) in (0..).zip(&batch.records(DECOMPRESSED_LIMIT)?) {
        builder.push_record(index, batch.header.base_timestamp, &record?);
    }
    builder.build()
}
