//! The broker's coordinators and their interface to the broker.
//!
//! [`BrokerHost`] implements [`Host`]. It borrows the components that the coordinators use and
//! delegates each call to the appropriate one.

use std::time::Duration;

use klamm_coordinator::group::{Answers, Asks, GroupCoordinator, OffsetsAsked, ShareAsked};
use klamm_coordinator::host::{CoordinatorTimer, InternalAppend, Leader, LogPiece, Topic};
use klamm_coordinator::marker::{MarkerOutcome, MarkersId};
use klamm_coordinator::share_coordinator::ShareCoordinator;
use klamm_coordinator::transaction::TransactionCoordinator;
use klamm_coordinator::{CoordinatorEvent, Host};
use klamm_log::AppendAs;
use klamm_metadata::features::TRANSACTION_VERSION;
use klamm_metadata::{AclOperation, Authorizer, ConfigResource};
use klamm_node::config::BrokerConfig;
use klamm_node::pause::PausePoint;
use klamm_node::{CallId, Ctx, NodeId, TimerTable, Timestamp, TopicPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::WriteTxnMarkersRequest;
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::{Api, ApiKey, ErrorCode, RecordBatch, StrBytes, Uuid};
use rustc_hash::FxHashMap;

use crate::base::Base;
use crate::replication::Replication;
use crate::rights::{allows_topic, sees_topic};
use crate::share::manager::SharePartitionManager;

#[derive(Debug, Clone)]
pub(crate) struct Coordinators {
    pub(crate) groups: GroupCoordinator,
    pub(crate) share_coordinator: ShareCoordinator,
    pub(crate) transactions: TransactionCoordinator,
}

/// The coordinators' pending timers and in-flight requests to other brokers.
#[derive(Debug, Clone, Default)]
pub(crate) struct Errands {
    pub(crate) timers: TimerTable<CoordinatorTimer>,
    /// The in-flight WriteTxnMarkers requests and their target brokers.
    pub(crate) markers: FxHashMap<CallId, NodeId>,
}

/// The broker components that the coordinators use.
#[derive(Debug)]
pub(crate) struct BrokerHost<'a> {
    pub(crate) base: &'a mut Base,
    pub(crate) replication: &'a mut Replication,
    pub(crate) share: &'a mut SharePartitionManager,
    pub(crate) errands: &'a mut Errands,
    /// The authorizer for the current request's principal. Set only for requests where the
    /// coordinator needs it.
    pub(crate) rights: Authorizer,
}

impl Host for BrokerHost<'_> {
    fn config(&self) -> &BrokerConfig {
        self.base.config.layers()
    }

    fn append(
        &mut self,
        ctx: &mut Ctx<'_>,
        partition: &TopicPartition,
        batch: RecordBatch,
    ) -> Result<InternalAppend, ErrorCode> {
        self.replication.append_internal(self.base, ctx, partition, batch)
    }

    fn append_as(
        &mut self,
        ctx: &mut Ctx<'_>,
        partition: &TopicPartition,
        batch: RecordBatch,
        how: AppendAs,
    ) -> Result<InternalAppend, ErrorCode> {
        self.replication.append_internal_as(self.base, ctx, partition, batch, how)
    }

    fn is_held_before_loading(&mut self, ctx: &mut Ctx<'_>, partition: &TopicPartition) -> bool {
        self.replication.pauses.tell(ctx, PausePoint::CoordinatorLoading, partition)
    }

    fn read(
        &mut self,
        ctx: &mut Ctx<'_>,
        partition: &TopicPartition,
        offset: i64,
        max_bytes: usize,
    ) -> Result<LogPiece, ErrorCode> {
        self.replication.read_log(self.base, ctx, partition, offset, max_bytes)
    }

    fn log_start(&self, partition: &TopicPartition) -> Option<i64> {
        Some(self.replication.replicas.by_name(partition)?.log.log_start_offset())
    }

    fn high_watermark(&self, partition: &TopicPartition) -> Option<i64> {
        Some(self.replication.replicas.by_name(partition)?.log.high_watermark())
    }

    fn has_enough_replicas(&self, partition: &TopicPartition) -> bool {
        let replica = self.replication.replicas.by_name(partition);
        replica.is_none_or(|p| p.effective_min_isr() <= p.maximal_isr_len())
    }

    fn delete_below(&mut self, ctx: &mut Ctx<'_>, partition: &TopicPartition, offset: i64) {
        self.replication.delete_below(self.base, ctx, partition, offset);
    }

    fn topic(&self, name: &str) -> Option<Topic> {
        let topic = self.base.image().topics.by_name(name)?;
        Some(Topic { id: topic.id, partitions: i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX) })
    }

    fn topic_name(&self, id: Uuid) -> Option<StrBytes> {
        self.base.metadata().topic_name(id)
    }

    fn topic_names(&self) -> Vec<StrBytes> {
        let topics = self.base.image().topics.iter().map(|topic| &topic.name);
        topics.filter(|topic| sees_topic(&self.rights, topic)).cloned().collect()
    }

    fn may_create(&self, topic: &str) -> bool {
        self.rights.allows_cluster(AclOperation::Create)
            || allows_topic(&self.rights, AclOperation::Create, topic)
    }

    fn partition_racks(&self, topic: &str, partition: i32) -> Vec<StrBytes> {
        let image = self.base.image();
        let Some(partition) = image.topics.partition_by_name(topic, partition) else { return Vec::new() };
        let rack = |id: &NodeId| image.cluster.broker(*id)?.rack.clone();
        partition.replicas.iter().filter_map(rack).collect()
    }

    fn leader(&self, partition: &TopicPartition) -> Leader {
        let topics = &self.base.image().topics;
        match topics.partition_by_name(&partition.topic, partition.partition) {
            None => Leader::Gone,
            Some(registration) if self.base.metadata().address(registration.leader).is_none() => {
                Leader::Nobody
            }
            Some(registration) => Leader::At(registration.leader),
        }
    }

    fn metadata_offset(&self) -> i64 {
        self.base.metadata().offset()
    }

    fn applied_metadata_offset(&self) -> i64 {
        self.base.image().provenance.last_contained_offset
    }

    fn topics_created_at(&self) -> i64 {
        self.base.metadata().topics_created_at
    }

    fn transaction_version(&self) -> i16 {
        self.base.image().features.level(TRANSACTION_VERSION)
    }

    fn group_override(&self, group: &str, key: &str) -> Option<StrBytes> {
        let resource = ConfigResource::group(StrBytes::from(group.to_owned()));
        self.base.image().configs.value(&resource, key).cloned()
    }

    fn set_timer(&mut self, timer: CoordinatorTimer, at: Timestamp) {
        self.errands.timers.set(timer, at);
    }

    fn has_timer(&self, timer: &CoordinatorTimer) -> bool {
        self.errands.timers.deadline(timer).is_some()
    }

    fn cancel_timer(&mut self, timer: &CoordinatorTimer) {
        self.errands.timers.cancel(timer);
    }

    fn take_producer_id(&mut self) -> Option<i64> {
        self.base.control.take_producer_id()
    }

    fn request_producer_ids(&mut self, ctx: &mut Ctx<'_>) -> bool {
        self.base.control.request_producer_ids(&self.base.config, ctx)
    }

    fn tell(&mut self, event: CoordinatorEvent) {
        self.replication.coordinator_events.push_back(event);
    }

    fn send_markers(&mut self, ctx: &mut Ctx<'_>, leader: NodeId, request: WriteTxnMarkersRequest) {
        // All brokers of a cluster run the same release. Before 4.2, markers did not carry the
        // transaction version (KIP-1228).
        let served = Api::of(ApiKey::WriteTxnMarkers).versions_in(self.base.config.settings.kafka_version);
        let version = served.map_or(1, |(_, max)| max);
        let call = ctx.send(leader, version, request.into(), self.base.config.hot.request_timeout_ms);
        self.errands.markers.insert(call, leader);
    }

    fn marker_written(&mut self, ctx: &mut Ctx<'_>, id: MarkersId, outcome: MarkerOutcome) {
        self.replication.markers.written(ctx, id, [outcome]);
    }

    fn ask_share_coordinator(&mut self, ctx: &mut Ctx<'_>, asks: Asks, asked: ShareAsked) {
        self.share.persister.ask_for_group(self.base, ctx, asks, asked);
    }

    fn create_streams_topics(
        &mut self,
        ctx: &mut Ctx<'_>,
        topics: Vec<CreatableTopic>,
        errors_last_ms: i32,
    ) -> SortedMap<StrBytes, String> {
        let errors_last = Duration::from_millis(u64::try_from(errors_last_ms).unwrap_or(0));
        self.base.control.create_streams_topics(&self.base.config, ctx, topics, errors_last)
    }

    fn ask_for_ends(
        &mut self,
        ctx: &mut Ctx<'_>,
        partitions: SortedSet<TopicPartition>,
        asked: OffsetsAsked,
        answers: Answers,
    ) {
        self.share.ends.ask(self.base, ctx, partitions, asked, answers);
    }
}
