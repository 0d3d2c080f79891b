//! A fake broker for coordinator tests, with one in-memory log, a timer table and topic metadata.

use klamm_common::config::BrokerConfig;
use klamm_common::{Ctx, NodeId, Rejection, TimerTable, Timestamp, TopicPartition};
use klamm_log::AppendOptions;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::WriteTxnMarkersRequest;
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::{ErrorCode, RecordBatch, StrBytes, Uuid};

use crate::group::{PendingDescribeOffsets, PersisterCallback, PersisterRequests, PersisterResults};
use crate::host::{CoordinatorEvent, CoordinatorTimer, Host, InternalAppend, Leader, LogChunk, Topic};
use crate::marker::{MarkerOutcome, MarkersId};

/// A `Host` with a single log, which stands for partition 0 of the internal topic under test.
#[derive(Debug)]
pub(crate) struct FakeBroker {
    pub(crate) log: Vec<RecordBatch>,
    pub(crate) log_end: i64,
    pub(crate) high_watermark: i64,
    /// Whether appends are committed immediately.
    pub(crate) auto_commit: bool,
    /// Whether the ISR meets `min.insync.replicas`.
    pub(crate) has_enough_replicas: bool,
    /// The error that reads return, if any.
    pub(crate) read_error: Option<ErrorCode>,
    /// Whether a breakpoint pauses a newly elected coordinator.
    pub(crate) pauses_loading: bool,
    /// The error that appends return, if any.
    pub(crate) append_error: Option<ErrorCode>,
    /// The maximum number of batches per read.
    pub(crate) batches_per_read: usize,
    pub(crate) timers: TimerTable<CoordinatorTimer>,
    /// The existing topics, by name.
    pub(crate) topics: SortedMap<String, Topic>,
    /// The number of topic changes so far.
    pub(crate) metadata_offset: i64,
    pub(crate) topics_created_at: i64,
    /// Group configuration overrides, by group id and key.
    pub(crate) group_configs: SortedMap<(String, String), StrBytes>,
    /// The results of marker writes.
    pub(crate) markers: Vec<MarkerOutcome>,
    pub(crate) config: BrokerConfig,
    /// The WriteTxnMarkers requests sent, with their destinations.
    pub(crate) sent_markers: Vec<(NodeId, WriteTxnMarkersRequest)>,
    /// The last allocated producer id.
    pub(crate) last_producer_id: i64,
    /// Whether producer ids are available.
    pub(crate) has_producer_ids: bool,
    /// The leaders of partitions that this broker does not lead.
    pub(crate) leaders: SortedMap<TopicPartition, Leader>,
    /// The events that the coordinator has queued.
    pub(crate) queued_events: Vec<CoordinatorEvent>,
    /// The internal topics requested for streams groups.
    pub(crate) requested_topics: Vec<CreatableTopic>,
    /// The topics whose creation fails, with the error message.
    pub(crate) topic_creation_errors: SortedMap<StrBytes, String>,
}

impl FakeBroker {
    /// Creates a broker with an empty log.
    pub(crate) fn new(config: BrokerConfig) -> Self {
        Self {
            log: Vec::new(),
            log_end: 0,
            high_watermark: 0,
            auto_commit: true,
            has_enough_replicas: true,
            read_error: None,
            pauses_loading: false,
            append_error: None,
            batches_per_read: usize::MAX,
            timers: TimerTable::default(),
            topics: SortedMap::new(),
            metadata_offset: 0,
            topics_created_at: 0,
            group_configs: SortedMap::new(),
            markers: Vec::new(),
            config,
            sent_markers: Vec::new(),
            last_producer_id: 1000,
            has_producer_ids: true,
            leaders: SortedMap::new(),
            queued_events: Vec::new(),
            requested_topics: Vec::new(),
            topic_creation_errors: SortedMap::new(),
        }
    }

    /// Creates a broker with an existing, fully committed log.
    pub(crate) fn with_log(config: BrokerConfig, log: Vec<RecordBatch>) -> Self {
        let log_end = log.last().map_or(0, |batch| batch.header.next_offset());
        Self { log, log_end, high_watermark: log_end, ..Self::new(config) }
    }

    /// Creates a topic or changes its partition count.
    pub(crate) fn set_topic(&mut self, name: &str, partitions: i32) {
        self.metadata_offset += 1;
        if !self.topics.contains_key(name) {
            self.topics_created_at = self.metadata_offset;
        }
        self.topics.insert(name.to_owned(), Topic { id: topic_id(name), partitions });
    }

    pub(crate) fn remove_topic(&mut self, name: &str) {
        self.metadata_offset += 1;
        self.topics.remove(name);
    }
}

/// Derives a topic id from the first 16 bytes of the name.
pub(crate) fn topic_id(name: &str) -> Uuid {
    let mut bytes = [1; 16];
    for (byte, letter) in bytes.iter_mut().zip(name.bytes()) {
        *byte = letter;
    }
    Uuid::from_bytes(bytes)
}

impl Host for FakeBroker {
    fn config(&self) -> &BrokerConfig {
        &self.config
    }

    fn legacy(&self) -> klamm_common::LegacyBehaviors {
        klamm_common::LegacyBehaviors::NEWEST
    }

    fn has_enough_replicas(&self, _: &TopicPartition) -> bool {
        self.has_enough_replicas
    }

    fn delete_below(&mut self, _: &mut Ctx<'_>, _: &TopicPartition, offset: i64) {
        self.log.retain(|batch| batch.header.next_offset() > offset);
    }

    fn leader(&self, partition: &TopicPartition) -> Leader {
        if let Some(leader) = self.leaders.get(partition) {
            return *leader;
        }
        match self.topics.get(partition.topic.as_str()) {
            Some(topic) if partition.partition < topic.partitions => Leader::Broker(NodeId(1)),
            _ => Leader::UnknownPartition,
        }
    }

    fn applied_metadata_offset(&self) -> i64 {
        self.metadata_offset
    }

    fn transaction_version(&self) -> i16 {
        2
    }

    fn take_producer_id(&mut self) -> Option<i64> {
        if !self.has_producer_ids {
            return None;
        }
        self.last_producer_id += 1;
        Some(self.last_producer_id)
    }

    fn request_producer_ids(&mut self, _: &mut Ctx<'_>) -> bool {
        true
    }

    fn enqueue_event(&mut self, event: CoordinatorEvent) {
        self.queued_events.push(event);
    }

    fn send_markers(&mut self, _: &mut Ctx<'_>, leader: NodeId, request: WriteTxnMarkersRequest) {
        self.sent_markers.push((leader, request));
    }

    fn create_streams_topics(
        &mut self,
        _: &mut Ctx<'_>,
        topics: Vec<CreatableTopic>,
        _: i32,
    ) -> SortedMap<StrBytes, String> {
        self.requested_topics.extend(topics);
        self.topic_creation_errors.clone()
    }

    fn fetch_end_offsets(
        &mut self,
        _: &mut Ctx<'_>,
        _: SortedSet<TopicPartition>,
        _: PendingDescribeOffsets,
        _: PersisterResults,
    ) {
        panic!("FakeBroker cannot fetch end offsets");
    }

    fn append(
        &mut self,
        _: &mut Ctx<'_>,
        partition: &TopicPartition,
        batch: RecordBatch,
        _: AppendOptions,
    ) -> Result<InternalAppend, Rejection> {
        assert_eq!(partition.partition, 0);
        if let Some(error) = self.append_error {
            return Err(Rejection::new(error, "the test fails every append"));
        }
        let base_offset = self.log_end;
        let batch = batch.stamped(base_offset, 0);
        self.log_end = batch.header.next_offset();
        self.log.push(batch);
        if self.auto_commit {
            self.high_watermark = self.log_end;
        }
        Ok(InternalAppend { base_offset, next_offset: self.log_end })
    }

    fn marker_written(&mut self, _: &mut Ctx<'_>, _: MarkersId, outcome: MarkerOutcome) {
        self.markers.push(outcome);
    }

    fn is_paused_before_loading(&mut self, _: &mut Ctx<'_>, _: &TopicPartition) -> bool {
        self.pauses_loading
    }

    fn read(
        &mut self,
        _: &mut Ctx<'_>,
        _: &TopicPartition,
        offset: i64,
        _: usize,
    ) -> Result<LogChunk, ErrorCode> {
        if let Some(error) = self.read_error {
            return Err(error);
        }
        let batches: Vec<RecordBatch> = self
            .log
            .iter()
            .filter(|b| b.header.base_offset >= offset)
            .take(self.batches_per_read.max(1))
            .cloned()
            .collect();
        let next_offset = batches.last().map_or(offset, |b| b.header.next_offset());
        Ok(LogChunk { batches, next_offset })
    }

    fn call_share_coordinator(&mut self, _: &mut Ctx<'_>, _: PersisterRequests, _: PersisterCallback) {
        panic!("FakeBroker has no share coordinator");
    }

    fn log_start(&self, _: &TopicPartition) -> Option<i64> {
        self.log.first().map(|batch| batch.header.base_offset)
    }

    fn high_watermark(&self, _: &TopicPartition) -> Option<i64> {
        Some(self.high_watermark)
    }

    fn topic(&self, name: &str) -> Option<Topic> {
        self.topics.get(name).copied()
    }

    fn topic_name(&self, id: Uuid) -> Option<StrBytes> {
        self.topics
            .iter()
            .find(|(_, topic)| topic.id == id)
            .map(|(name, _)| StrBytes::from_string(name.clone()))
    }

    fn topic_names(&self) -> Vec<StrBytes> {
        self.topics.keys().map(|name| StrBytes::from_string(name.clone())).collect()
    }

    fn can_create_topic(&self, _: &str) -> bool {
        true
    }

    fn partition_racks(&self, _: &str, _: i32) -> Vec<StrBytes> {
        Vec::new()
    }

    fn metadata_offset(&self) -> i64 {
        self.metadata_offset
    }

    fn topics_created_at(&self) -> i64 {
        self.topics_created_at
    }

    fn group_override(&self, group: &str, key: &str) -> Option<StrBytes> {
        self.group_configs.get(&(group.to_owned(), key.to_owned())).cloned()
    }

    fn has_timer(&self, timer: &CoordinatorTimer) -> bool {
        self.timers.deadline(timer).is_some()
    }

    fn set_timer(&mut self, timer: CoordinatorTimer, at: Timestamp) {
        self.timers.set(timer, at);
    }

    fn cancel_timer(&mut self, timer: &CoordinatorTimer) {
        self.timers.cancel(timer);
    }
}
