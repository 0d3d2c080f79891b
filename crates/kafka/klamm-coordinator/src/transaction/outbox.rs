//! Queues of transaction markers for the partition leaders.

use klamm_common::{NodeId, TopicPartition};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;
use klamm_wire::messages::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use klamm_wire::messages::{ProducerId, TopicName};

use super::change::Completion;
use super::version::TransactionVersion;

/// The markers of one transaction for a set of partitions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Marker {
    /// The partition of `__transaction_state` that the transaction belongs to.
    pub(super) partition: i32,
    pub(super) transactional_id: StrBytes,
    pub(super) coordinator_epoch: i32,
    pub(super) producer_id: i64,
    pub(super) producer_epoch: i16,
    pub(super) commit: bool,
    /// The transaction version of the client.
    pub(super) version: TransactionVersion,
    /// The destination partitions.
    pub(super) partitions: Vec<TopicPartition>,
}

/// All markers that have not been acknowledged yet.
#[derive(Debug, Clone, Default)]
pub(crate) struct MarkerQueues {
    /// Prepared transactions that are waiting for their markers to be written.
    pub(super) completions: SortedMap<StrBytes, Completion>,
    /// Markers to send, by partition leader.
    pub(super) queues: SortedMap<NodeId, Vec<Marker>>,
    /// Markers for partitions without a leader, as of the metadata offset in
    /// `checked_metadata_offset`.
    pub(super) leaderless: Vec<Marker>,
    pub(super) checked_metadata_offset: i64,
    /// Markers that are waiting for a response, by destination broker.
    pub(super) in_flight: SortedMap<NodeId, Vec<Marker>>,
    /// Markers to resend after the backoff.
    pub(super) retries: Vec<Marker>,
    /// Completion records to rewrite after the backoff.
    pub(super) write_retries: Vec<Completion>,
}

impl MarkerQueues {
    /// Drops the markers of a `__transaction_state` partition that this broker no longer leads,
    /// including those in flight.
    pub(super) fn remove_partition(&mut self, partition: i32) {
        let queues = self.queues.values_mut().chain([&mut self.leaderless, &mut self.retries]);
        let mut dropped_ids: Vec<StrBytes> = Vec::new();
        for queue in queues.chain(self.in_flight.values_mut()) {
            let removed = queue.extract_if(.., |marker| marker.partition == partition);
            dropped_ids.extend(removed.map(|marker| marker.transactional_id));
        }
        for id in dropped_ids {
            self.completions.remove(&id);
        }
    }
}

impl Marker {
    /// Converts the markers to an entry of a WriteTxnMarkers request.
    pub(super) fn to_request(&self) -> WritableTxnMarker {
        let mut topics: SortedMap<&StrBytes, Vec<i32>> = SortedMap::new();
        for partition in &self.partitions {
            topics.entry(&partition.topic).or_default().push(partition.partition);
        }
        let topics = topics.into_iter().map(|(topic, indexes)| {
            WritableTxnMarkerTopic::default()
                .with_name(TopicName(topic.clone()))
                .with_partition_indexes(indexes)
        });
        WritableTxnMarker::default()
            .with_producer_id(ProducerId(self.producer_id))
            .with_producer_epoch(self.producer_epoch)
            .with_transaction_result(self.commit)
            .with_coordinator_epoch(self.coordinator_epoch)
            .with_topics(topics.collect())
            .with_transaction_version(i8::try_from(self.version.level()).unwrap_or(i8::MAX))
    }
}
