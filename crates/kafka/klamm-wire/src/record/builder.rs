//! The record batch builder (`MemoryRecordsBuilder`).

use bytes::{BufMut, Bytes};

use crate::record::batch::{BatchHeader, HEADER_LEN, LOG_OVERHEAD, RecordBatch};
use crate::record::compress::{Compression, compress};
use crate::record::error::RecordError;
use crate::record::record::Record;
use crate::record::varint::{len_i32, len_i64, write_i32, write_i64};

/// Builds one magic v2 batch, record by record.
///
/// ```
/// use klamm_wire::record::builder::BatchBuilder;
///
/// let mut batch = BatchBuilder::new();
/// batch.push(1_700_000_000_000, Some(b"key"), Some(b"value"), &[]);
/// let batch = batch.build().expect("uncompressed batches always build");
/// assert_eq!(batch.header.records_count, 1);
/// assert!(batch.crc_holds());
/// ```
#[derive(Debug, Clone)]
pub struct BatchBuilder {
    header: BatchHeader,
    compression: Compression,
    level: Option<i32>,
    body: Vec<u8>,
}

/// The initial capacity of a batch's body in bytes, which is enough for most batches of
/// coordinators and simulated clients.
const INITIAL_CAPACITY: usize = 256;

/// A record header to write: a key and a nullable value.
pub type HeaderPair<'a> = (&'a [u8], Option<&'a [u8]>);

impl Default for BatchBuilder {
    fn default() -> Self {
        Self {
            header: BatchHeader {
                base_offset: 0,
                batch_length: 0,
                partition_leader_epoch: -1,
                magic: 2,
                crc: 0,
                attributes: 0,
                last_offset_delta: -1,
                base_timestamp: -1,
                max_timestamp: -1,
                producer_id: -1,
                producer_epoch: -1,
                base_sequence: -1,
                records_count: 0,
            },
            compression: Compression::None,
            level: None,
            body: Vec::new(),
        }
    }
}

impl BatchBuilder {
    /// Creates an empty, uncompressed batch at offset 0 without a producer id.
    pub fn new() -> Self {
        Self::default()
    }

    /// Creates an empty batch with the base offset, leader epoch, producer, timestamp type and
    /// flags of `header`.
    pub fn from_header(header: &BatchHeader) -> Self {
        let empty = Self::default();
        let header = BatchHeader {
            base_offset: header.base_offset,
            partition_leader_epoch: header.partition_leader_epoch,
            attributes: header.attributes,
            producer_id: header.producer_id,
            producer_epoch: header.producer_epoch,
            base_sequence: header.base_sequence,
            max_timestamp: if header.is_log_append_time() { header.max_timestamp } else { -1 },
            base_timestamp: header.delete_horizon_ms().unwrap_or(-1),
            ..empty.header
        };
        let compression = Compression::from_attributes(header.attributes).unwrap_or_default();
        Self { header, compression, ..empty }
    }

    /// Sets the offset of the first record.
    #[must_use]
    pub const fn base_offset(mut self, offset: i64) -> Self {
        self.header.base_offset = offset;
        self
    }

    /// Sets the epoch of the leader that appends the batch.
    #[must_use]
    pub const fn leader_epoch(mut self, epoch: i32) -> Self {
        self.header.partition_leader_epoch = epoch;
        self
    }

    /// Sets the producer id, its epoch, and the sequence of the first record.
    #[must_use]
    pub const fn producer(mut self, id: i64, epoch: i16, base_sequence: i32) -> Self {
        self.header.producer_id = id;
        self.header.producer_epoch = epoch;
        self.header.base_sequence = base_sequence;
        self
    }

    /// Marks the batch as part of a transaction.
    #[must_use]
    pub const fn transactional(mut self) -> Self {
        self.header.attributes |= BatchHeader::TRANSACTIONAL;
        self
    }

    /// Marks the batch as containing control records.
    #[must_use]
    pub const fn control(mut self) -> Self {
        self.header.attributes |= BatchHeader::CONTROL;
        self
    }

    /// Sets the timestamp type to `LogAppendTime`, so that every record has this timestamp.
    #[must_use]
    pub const fn log_append_time(mut self, timestamp: i64) -> Self {
        self.header.attributes |= BatchHeader::LOG_APPEND_TIME;
        self.header.max_timestamp = timestamp;
        self
    }

    /// Sets the time in milliseconds after which the batch's tombstones and markers may be deleted
    /// (KIP-534). Call this before adding records, because the time replaces the base timestamp.
    #[must_use]
    pub const fn delete_horizon(mut self, at_ms: i64) -> Self {
        self.header.attributes |= BatchHeader::DELETE_HORIZON;
        self.header.base_timestamp = at_ms;
        self
    }

    /// Sets the compression codec and level.
    #[must_use]
    pub const fn compression(mut self, codec: Compression, level: Option<i32>) -> Self {
        self.compression = codec;
        self.level = level;
        self
    }

    /// Appends a record at the next offset. The timestamp is in milliseconds.
    pub fn push(
        &mut self,
        timestamp: i64,
        key: Option<&[u8]>,
        value: Option<&[u8]>,
        headers: &[HeaderPair<'_>],
    ) {
        self.push_at(self.header.last_offset_delta + 1, timestamp, key, value, headers);
    }

    /// Appends a record at a given offset delta, because compaction leaves gaps. Deltas must
    /// increase.
    pub fn push_at(
        &mut self,
        offset_delta: i32,
        timestamp: i64,
        key: Option<&[u8]>,
        value: Option<&[u8]>,
        headers: &[HeaderPair<'_>],
    ) {
        let headers_len: usize = headers.iter().map(|(k, v)| len_nullable(Some(k)) + len_nullable(*v)).sum();
        self.put(offset_delta, timestamp, 0, key, value, headers.len() as i32, headers_len, |body| {
            for (key, value) in headers {
                put_nullable(body, Some(key));
                put_nullable(body, *value);
            }
        });
    }

    /// Appends a record at `offset_delta` that was read from a batch with the base timestamp
    /// `base_timestamp`.
    pub fn push_record(&mut self, offset_delta: i32, base_timestamp: i64, record: &Record<'_>) {
        let timestamp = base_timestamp.wrapping_add(record.timestamp_delta);
        let headers = record.headers;
        let bytes = headers.as_bytes();
        self.put(
            offset_delta,
            timestamp,
            record.attributes,
            record.key,
            record.value,
            headers.len() as i32,
            bytes.len(),
            |body| body.put_slice(bytes),
        );
    }

    #[expect(clippy::too_many_arguments, reason = "the fields of one record, in wire order")]
    fn put(
        &mut self,
        offset_delta: i32,
        timestamp: i64,
        attributes: i8,
        key: Option<&[u8]>,
        value: Option<&[u8]>,
        headers_count: i32,
        headers_len: usize,
        put_headers: impl FnOnce(&mut Vec<u8>),
    ) {
        let header = &mut self.header;
        if header.records_count == 0 && header.delete_horizon_ms().is_none() {
            header.base_timestamp = timestamp;
        }
        header.records_count += 1;
        header.last_offset_delta = offset_delta;
        if !header.is_log_append_time() {
            header.max_timestamp = header.max_timestamp.max(timestamp);
        }
        let timestamp_delta = timestamp.wrapping_sub(header.base_timestamp);
        let len = 1
            + len_i64(timestamp_delta)
            + len_i32(offset_delta)
            + len_nullable(key)
            + len_nullable(value)
            + len_i32(headers_count)
            + headers_len;
        let body = &mut self.body;
        body.reserve(if body.is_empty() { (len + 5).max(INITIAL_CAPACITY) } else { len + 5 });
        write_i32(body, len as i32);
        body.put_i8(attributes);
        write_i64(body, timestamp_delta);
        write_i32(body, offset_delta);
        put_nullable(body, key);
        put_nullable(body, value);
        write_i32(body, headers_count);
        put_headers(body);
    }

    /// Returns the number of records.
    pub const fn len(&self) -> usize {
        self.header.records_count as usize
    }

    /// Returns `true` if no record has been added.
    pub const fn is_empty(&self) -> bool {
        self.header.records_count == 0
    }

    /// Returns the size of the batch before compression, in bytes.
    pub fn size(&self) -> usize {
        HEADER_LEN + self.body.len()
    }

    /// Extends the batch's offset range beyond its last record to `last_offset_delta`, because
    /// compaction preserves a batch's range.
    pub const fn extend_to(&mut self, last_offset_delta: i32) {
        self.header.last_offset_delta = last_offset_delta;
    }

    /// Compresses the records and completes the batch. Fails only if the codec fails.
    pub fn build(self) -> Result<RecordBatch, RecordError> {
        let body = compress(self.compression, &self.body.into(), self.level)?;
        let attributes = (self.header.attributes & !BatchHeader::COMPRESSION_MASK) | self.compression.id();
        Ok(RecordBatch::seal(BatchHeader { attributes, ..self.header }, body))
    }
}

impl RecordBatch {
    /// Creates a batch from a header and a body, and computes its length and CRC.
    pub fn seal(header: BatchHeader, body: Bytes) -> Self {
        let batch_length = (HEADER_LEN - LOG_OVERHEAD + body.len()) as i32;
        Self::with_crc(BatchHeader { batch_length, ..header }, body)
    }
}

const fn len_nullable(bytes: Option<&[u8]>) -> usize {
    match bytes {
        Some(bytes) => len_i32(bytes.len() as i32) + bytes.len(),
        None => 1,
    }
}

fn put_nullable(body: &mut Vec<u8>, bytes: Option<&[u8]>) {
    match bytes {
        Some(bytes) => {
            write_i32(body, bytes.len() as i32);
            body.put_slice(bytes);
        }
        None => write_i32(body, -1),
    }
}
