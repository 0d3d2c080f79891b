//! A consumer's Fetch requests, and the records that it may read from their responses
//! (`CompletedFetch`).

use bytes::Bytes;
use klamm_wire::messages::fetch_request::{FetchPartition as RequestedPartition, FetchTopic};
use klamm_wire::messages::{BrokerId, FetchRequest, TopicName};
use klamm_wire::record::inspect::DECOMPRESSED_LIMIT;
use klamm_wire::{BatchIter, FetchPartition, Record, RecordBatch, RecordError, Request, StrBytes};

use super::AbortedTxnFilter;

/// The highest Fetch version that identifies topics by name.
pub const TOPIC_NAME_VERSION: i16 = 12;
/// The default of `max.partition.fetch.bytes`.
pub const MAX_PARTITION_BYTES: i32 = 1 << 20;

/// The consumer settings that a Fetch request carries (`FetchConfig`).
#[derive(Debug, Clone)]
pub struct FetchConfig {
    pub max_wait_ms: i32,
    pub min_bytes: i32,
    pub max_bytes: i32,
    pub read_committed: bool,
    /// `client.rack`, or an empty string.
    pub rack: StrBytes,
}

impl FetchConfig {
    /// Creates settings with Kafka's default sizes and no rack.
    pub fn new(max_wait_ms: i32, read_committed: bool) -> Self {
        Self { max_wait_ms, min_bytes: 1, max_bytes: 50 << 20, read_committed, rack: StrBytes::default() }
    }

    /// Builds a full Fetch request, which uses no fetch session.
    pub fn request(self, topics: Vec<FetchTopic>) -> Request {
        let request = FetchRequest::default()
            .with_replica_id(BrokerId(-1))
            .with_max_wait_ms(self.max_wait_ms)
            .with_min_bytes(self.min_bytes)
            .with_max_bytes(self.max_bytes)
            .with_isolation_level(self.read_committed.into())
            .with_session_id(0)
            .with_session_epoch(-1)
            .with_rack_id(self.rack)
            .with_topics(topics);
        Request::Fetch(request)
    }
}

/// Builds a topic of a Fetch request, identified by name.
pub fn topic(name: &StrBytes, partitions: Vec<RequestedPartition>) -> FetchTopic {
    FetchTopic::default().with_topic(TopicName(name.clone())).with_partitions(partitions)
}

/// Builds a partition of a Fetch request, without leader epochs.
pub fn partition(index: i32, offset: i64, max_bytes: i32) -> RequestedPartition {
    RequestedPartition::default()
        .with_partition(index)
        .with_current_leader_epoch(-1)
        .with_last_fetched_epoch(-1)
        .with_log_start_offset(-1)
        .with_fetch_offset(offset)
        .with_partition_max_bytes(max_bytes)
}

/// A batch of a Fetch response.
#[derive(Debug)]
pub struct FetchedBatch {
    pub batch: RecordBatch,
    /// Whether the application gets the records. Control batches are hidden, and with
    /// `read_committed`, so are the batches of aborted transactions.
    pub is_visible: bool,
}

impl FetchedBatch {
    /// Calls `visit` for each record at or after `from`, with its offset.
    ///
    /// # Errors
    ///
    /// Returns an error at the first record that cannot be decoded.
    pub fn for_each_record(
        &self,
        from: i64,
        mut visit: impl FnMut(i64, Record<'_>),
    ) -> Result<(), RecordError> {
        for record in &self.batch.records(DECOMPRESSED_LIMIT)? {
            let record = record?;
            let offset = self.batch.header.base_offset + i64::from(record.offset_delta);
            if offset >= from {
                visit(offset, record);
            }
        }
        Ok(())
    }
}

/// Returns the batches of a fetched partition, up to and including the first corrupt one. A partial
/// batch at the end is omitted, because the next fetch returns it in full.
pub fn batches(
    partition: &FetchPartition,
    read_committed: bool,
) -> impl Iterator<Item = Result<FetchedBatch, RecordError>> + use<> {
    let bytes: Bytes = match &partition.records[..] {
        [only] => only.clone(),
        slices => slices.concat().into(),
    };
    let aborted = partition.aborted_transactions.as_ref().filter(|_| read_committed);
    let mut filter = AbortedTxnFilter::new(aborted.cloned().unwrap_or_default());
    BatchIter::new(bytes).map(move |batch| {
        let batch = batch?;
        // Only a control batch can fail to decode here, and it is hidden in any case.
        let is_visible = filter.should_skip(&batch) == Ok(false);
        Ok(FetchedBatch { batch, is_visible })
    })
}
