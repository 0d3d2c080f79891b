//! The interface between the coordinators and their broker.
//!
//! The broker implements [`Host`]. Tests implement it with an in-memory log, to run a coordinator
//! without a broker.

use klamm_common::config::BrokerConfig;
use klamm_common::{Ctx, LegacyBehaviors, NodeId, Rejection, Timestamp, TopicPartition};
use klamm_log::AppendOptions;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::WriteTxnMarkersRequest;
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::{ErrorCode, RecordBatch, StrBytes, Uuid};

use crate::group::modern::share::pending::{
    PendingDescribeOffsets, PersisterCallback, PersisterRequests, PersisterResults,
};
use crate::group::timer::GroupTimer;
use crate::marker::{MarkerOutcome, MarkersId};
use crate::share_coordinator::timer::ShareCoordinatorTimer;
use crate::transaction::timer::TransactionTimer;

/// The internal topic that stores group metadata and offsets.
pub const GROUP_METADATA_TOPIC: &str = "__consumer_offsets";
/// The internal topic that stores share group state.
pub const SHARE_GROUP_STATE_TOPIC: &str = "__share_group_state";
/// The internal topic that stores transaction state.
pub const TRANSACTION_STATE_TOPIC: &str = "__transaction_state";

/// Whether a topic is one of Kafka's internal topics (`Topic.isInternal`).
pub fn is_internal(topic: &str) -> bool {
    matches!(topic, GROUP_METADATA_TOPIC | TRANSACTION_STATE_TOPIC | SHARE_GROUP_STATE_TOPIC)
}

/// The broker services that the coordinators use.
pub trait Host {
    /// Returns the broker's current configuration.
    fn config(&self) -> &BrokerConfig;

    /// Returns the rules of older Kafka releases that apply.
    fn legacy(&self) -> LegacyBehaviors;

    /// Appends one batch to a partition that this broker leads. The batch is committed once the
    /// high watermark reaches its end.
    ///
    /// # Errors
    ///
    /// Returns the error with which the log or the partition rejected the batch.
    fn append(
        &mut self,
        ctx: &mut Ctx<'_>,
        partition: &TopicPartition,
        batch: RecordBatch,
        append_as: AppendOptions,
    ) -> Result<InternalAppend, Rejection>;

    /// Whether a breakpoint pauses a newly elected coordinator before it loads the partition.
    fn is_paused_before_loading(&mut self, ctx: &mut Ctx<'_>, partition: &TopicPartition) -> bool;

    /// Reads a partition that this broker leads, from `offset` up to the log end offset. Returns at
    /// least one batch if there is any.
    ///
    /// # Errors
    ///
    /// Returns an error if this broker cannot read the log.
    fn read(
        &mut self,
        ctx: &mut Ctx<'_>,
        partition: &TopicPartition,
        offset: i64,
        max_bytes: usize,
    ) -> Result<LogChunk, ErrorCode>;

    /// Returns the log start offset of the local replica.
    fn log_start(&self, partition: &TopicPartition) -> Option<i64>;

    /// Returns the high watermark of the local replica.
    fn high_watermark(&self, partition: &TopicPartition) -> Option<i64>;

    /// Whether the ISR has at least `min.insync.replicas` members. Returns `true` if this broker
    /// does not host the partition.
    fn has_enough_replicas(&self, partition: &TopicPartition) -> bool;

    /// Advances the log start offset of a partition that this broker leads to `offset`, but not
    /// past the high watermark.
    fn delete_below(&mut self, ctx: &mut Ctx<'_>, partition: &TopicPartition, offset: i64);

    /// Looks up a topic in this broker's metadata.
    fn topic(&self, name: &str) -> Option<Topic>;

    /// Looks up a topic name by id in this broker's metadata.
    fn topic_name(&self, id: Uuid) -> Option<StrBytes>;

    /// Returns the names of all topics that the current request's client is authorized to see.
    fn topic_names(&self) -> Vec<StrBytes>;

    /// Whether the current request's client is authorized to create a topic.
    fn can_create_topic(&self, topic: &str) -> bool;

    /// Returns the known racks of a partition's replicas.
    fn partition_racks(&self, topic: &str, partition: i32) -> Vec<StrBytes>;

    /// Returns the leader of a partition.
    fn leader(&self, partition: &TopicPartition) -> Leader;

    /// Returns the offset up to which this broker has fetched the metadata log.
    fn metadata_offset(&self) -> i64;

    /// Returns the offset of the last metadata record that this broker has applied.
    fn applied_metadata_offset(&self) -> i64;

    /// Returns the metadata offset at which this broker last saw a new topic.
    fn topics_created_at(&self) -> i64;

    /// Returns the cluster's `transaction.version` feature level.
    fn transaction_version(&self) -> i16;

    /// Returns the value of a group-level configuration override.
    fn group_override(&self, group: &str, key: &str) -> Option<StrBytes>;

    /// Sets or reschedules a timer.
    fn set_timer(&mut self, timer: CoordinatorTimer, at: Timestamp);

    /// Whether a timer is set.
    fn has_timer(&self, timer: &CoordinatorTimer) -> bool;

    /// Cancels a timer.
    fn cancel_timer(&mut self, timer: &CoordinatorTimer);

    /// Called after a partition of `__consumer_offsets` has been loaded, and the timers of its
    /// members have been set.
    fn on_groups_loaded(&mut self, _partition: i32) {}

    /// Takes an unused producer id, or returns `None` if none is available.
    fn take_producer_id(&mut self) -> Option<i64>;

    /// Requests producer ids from the controller. Returns `false` if the request cannot be sent
    /// now. Otherwise [`CoordinatorEvent::ProducerIds`] follows when it succeeds or fails.
    fn request_producer_ids(&mut self, ctx: &mut Ctx<'_>) -> bool;

    /// Queues an event, which the coordinators receive before the current step ends.
    fn enqueue_event(&mut self, event: CoordinatorEvent);

    /// Sends transaction markers to the leader of their partitions. The response goes to
    /// `TransactionCoordinator::on_markers_response`.
    fn send_markers(&mut self, ctx: &mut Ctx<'_>, leader: NodeId, request: WriteTxnMarkersRequest);

    /// Reports that a marker of a WriteTxnMarkers request is committed or has failed.
    fn marker_written(&mut self, ctx: &mut Ctx<'_>, id: MarkersId, outcome: MarkerOutcome);

    /// Sends requests to the share coordinator on behalf of a group. The results go to
    /// `GroupCoordinator::on_persister_results`.
    fn call_share_coordinator(
        &mut self,
        ctx: &mut Ctx<'_>,
        requests: PersisterRequests,
        callback: PersisterCallback,
    );

    /// Requests that the controller create the internal topics of a Kafka Streams application,
    /// skipping topics with a request in flight. Returns the topics whose creation failed, with
    /// their errors. An error is cached for `error_ttl_ms` milliseconds, during which the topic is
    /// not retried.
    fn create_streams_topics(
        &mut self,
        ctx: &mut Ctx<'_>,
        topics: Vec<CreatableTopic>,
        error_ttl_ms: i32,
    ) -> SortedMap<StrBytes, String>;

    /// Fetches end offsets from the partition leaders. The results go to
    /// `GroupCoordinator::on_share_end_offsets`.
    fn fetch_end_offsets(
        &mut self,
        ctx: &mut Ctx<'_>,
        partitions: SortedSet<TopicPartition>,
        callback: PendingDescribeOffsets,
        results: PersisterResults,
    );
}

/// The topic metadata that coordinators need.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Topic {
    pub id: Uuid,
    /// The number of partitions.
    pub partitions: i32,
}

/// The leader of a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Leader {
    /// The partition does not exist.
    UnknownPartition,
    /// The partition has no reachable leader.
    Unavailable,
    /// The broker that leads the partition.
    Broker(NodeId),
}

/// The offset after the last committed record of each partition, or the error from fetching it.
pub type EndOffsets = SortedMap<TopicPartition, Result<i64, ErrorCode>>;

/// The result of an append to an internal topic.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct InternalAppend {
    /// Offset of the first record.
    pub base_offset: i64,
    /// The log end offset after the append. The records are committed once the high watermark
    /// reaches it.
    pub next_offset: i64,
}

/// A chunk of a log that a coordinator is loading.
#[derive(Debug, Clone)]
pub struct LogChunk {
    /// Whole batches, in order; empty at the end of the log.
    pub batches: Vec<RecordBatch>,
    /// The offset of the next read.
    pub next_offset: i64,
}

/// A timer key of any coordinator.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum CoordinatorTimer {
    Group(GroupTimer),
    Share(ShareCoordinatorTimer),
    Transaction(TransactionTimer),
}

impl From<GroupTimer> for CoordinatorTimer {
    fn from(timer: GroupTimer) -> Self {
        Self::Group(timer)
    }
}

impl From<ShareCoordinatorTimer> for CoordinatorTimer {
    fn from(timer: ShareCoordinatorTimer) -> Self {
        Self::Share(timer)
    }
}

impl From<TransactionTimer> for CoordinatorTimer {
    fn from(timer: TransactionTimer) -> Self {
        Self::Transaction(timer)
    }
}

/// An event that the broker delivers to its coordinators.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CoordinatorEvent {
    /// This broker became the leader of a partition of an internal topic, or its leader epoch was
    /// bumped. The coordinator loads the partition, and returns `COORDINATOR_LOAD_IN_PROGRESS`
    /// until it is loaded.
    Elected { topic: StrBytes, partition: i32, leader_epoch: i32 },
    /// This broker no longer leads or hosts the partition. The coordinator unloads it and fails
    /// pending requests with `NOT_COORDINATOR`.
    Resigned { topic: StrBytes, partition: i32 },
    /// The high watermark advanced on an internal topic's partition that this broker leads.
    HighWatermark { topic: StrBytes, partition: i32, offset: i64 },
    /// Topics were deleted from the cluster.
    TopicsDeleted {
        /// The names and ids of the topics.
        topics: Vec<(StrBytes, Uuid)>,
    },
    /// The broker's configuration changed.
    ConfigChanged,
    /// A request for producer ids has completed.
    ProducerIds {
        /// Whether the request succeeded.
        arrived: bool,
    },
}
