//! Reads the record batches of a topic from the leaders' logs. It sends no requests, so
//! faults, quotas and metrics are not affected.

use std::ops::{ControlFlow, Range};

use bytes::Bytes;
use klamm_common::NodeId;
use klamm_server::Server;
use klamm_wire::record::inspect::DECOMPRESSED_LIMIT;
use klamm_wire::{BatchHeader, BatchIter, Record, RecordBatch, RecordError, Records};

use crate::error::ApiError;
use crate::request::ApiRequest;

/// The maximum size of one read, which limits how long the cluster is locked.
const MAX_READ_BYTES: i64 = 1 << 20;
/// The assumed size of a record, which keeps the read of a few records small.
const BYTES_PER_RECORD: i64 = 512;

/// A reader for the partitions of one topic.
pub(crate) struct TopicReader<'a> {
    server: &'a Server,
    topic: String,
    request: &'a ApiRequest,
}

impl<'a> TopicReader<'a> {
    /// Creates a reader that stops when the client of `request` disconnects.
    pub(crate) fn new(server: &'a Server, topic: &str, request: &'a ApiRequest) -> Self {
        Self { server, topic: topic.to_owned(), request }
    }

    /// Calls `visit` with each batch that has offsets in `offsets`, in order.
    pub(super) fn visit(
        &mut self,
        (leader, partition): (i32, i32),
        offsets: Range<i64>,
        mut visit: impl FnMut(&RecordBatch) -> Result<ControlFlow<()>, RecordError>,
    ) -> Result<(), ApiError> {
        let mut next = offsets.start;
        while next < offsets.end {
            let first = next;
            let max_bytes = (offsets.end - first).saturating_mul(BYTES_PER_RECORD).min(MAX_READ_BYTES);
            let bytes = self.read(leader, partition, first, max_bytes as usize)?;
            let corrupt = |offset, error: RecordError| {
                let message = format!("cannot read {}-{partition} at offset {offset}: {error}", self.topic);
                ApiError::conflict("CORRUPT_MESSAGE", message)
            };
            for batch in BatchIter::new(bytes) {
                let batch = batch.map_err(|error| corrupt(next, error))?;
                if batch.header.base_offset >= offsets.end
                    || visit(&batch).map_err(|error| corrupt(next, error))?.is_break()
                {
                    return Ok(());
                }
                next = batch.header.next_offset();
            }
            // Compaction has removed the remaining records.
            if next <= first {
                break;
            }
        }
        Ok(())
    }

    /// Returns at least one whole batch, unless there is none at or after `offset`.
    fn read(&self, leader: i32, partition: i32, offset: i64, max_bytes: usize) -> Result<Bytes, ApiError> {
        if self.request.is_cancelled() {
            return Err(ApiError::invalid("the search was cancelled because the client disconnected"));
        }
        let topic = self.topic.as_str();
        let read =
            self.server.inspect(|world| world.batches(NodeId(leader), (topic, partition), offset, max_bytes));
        let unavailable = || format!("broker {leader} no longer serves {topic}-{partition}");
        let slices = read.ok_or_else(|| ApiError::conflict("LEADER_NOT_AVAILABLE", unavailable()))?.map_err(
            |error| {
                ApiError::conflict("KAFKA_STORAGE_ERROR", format!("cannot read {topic}-{partition}: {error}"))
            },
        )?;
        Ok(match &slices[..] {
            [only] => only.clone(),
            slices => slices.concat().into(),
        })
    }
}

/// Returns the decompressed records of a batch.
pub(super) fn decompress(batch: &RecordBatch) -> Result<Records, RecordError> {
    batch.records(DECOMPRESSED_LIMIT)
}

/// Returns a record's offset, and the timestamp that a consumer sees.
pub(super) fn offset_and_timestamp(header: &BatchHeader, record: &Record<'_>) -> (i64, i64) {
    let timestamp = match header.is_log_append_time() {
        true => header.max_timestamp,
        false => header.base_timestamp.wrapping_add(record.timestamp_delta),
    };
    (header.base_offset + i64::from(record.offset_delta), timestamp)
}
