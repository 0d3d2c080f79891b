//! The broker's coordinators and their interface to the broker.
//!
//! [`BrokerHost`] implements [`Host`]. It borrows the components that the coordinators use and
//! delegates each call to the appropriate one.

use std::time::Duration;

use klamm_common::breakpoint::BreakpointKind;
use klamm_common::config::BrokerConfig;
use klamm_common::{
    CallId, Ctx, LegacyBehaviors, NodeId, Rejection, TimerTable, Timestamp, TopicPartition, WaitReason,
};
use klamm_coordinator::group::{
    GroupCoordinator, PendingDescribeOffsets, PersisterCallback, PersisterRequests, PersisterResults,
};
use klamm_coordinator::host::{CoordinatorTimer, InternalAppend, Leader, LogChunk, Topic};
use klamm_coordinator::marker::{MarkerOutcome, MarkersId};
use klamm_coordinator::share_coordinator::ShareCoordinator;
use klamm_coordinator::transaction::TransactionCoordinator;
use klamm_coordinator::{CoordinatorEvent, Host};
use klamm_log::AppendOptions;
use klamm_metadata::features::TRANSACTION_VERSION;
use klamm_metadata::{AclOperation, Authorizer, ConfigResource};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::WriteTxnMarkersRequest;
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::{Api, ApiKey, ErrorCode, RecordBatch, StrBytes, Uuid};
use rustc_hash::FxHashMap;

use crate::auth_helper::{allows_topic, can_describe_topic};
use crate::replication::ReplicaManager;
use crate::services::BrokerServices;
use crate::share::manager::SharePartitionManager;

#[derive(Debug, Clone)]
pub(crate) struct Coordinators {
    pub(crate) groups: GroupCoordinator,
    pub(crate) share_coordinator: ShareCoordinator,
    pub(crate) transactions: TransactionCoordinator,
}

/// The coordinators' pending timers and in-flight requests to other brokers.
#[derive(Debug, Clone, Default)]
pub(crate) struct PendingCoordinatorWork {
    pub(crate) timers: TimerTable<CoordinatorTimer>,
    /// The in-flight WriteTxnMarkers requests and their target brokers.
    pub(crate) markers: FxHashMap<CallId, NodeId>,
}

/// The broker components that the coordinators use.
#[derive(Debug)]
pub(crate) struct BrokerHost<'a> {
    pub(crate) services: &'a mut BrokerServices,
    pub(crate) replica_manager: &'a mut ReplicaManager,
    pub(crate) share: &'a mut SharePartitionManager,
    pub(crate) coordinator_work: &'a mut PendingCoordinatorWork,
    /// The authorizer for the current request's principal. Set only for requests where the
    /// coordinator needs it.
    pub(crate) authorizer: Authorizer,
}

impl Host for BrokerHost<'_> {
    fn config(&self) -> &BrokerConfig {
        self.services.config.layers()
    }

    fn legacy(&self) -> LegacyBehaviors {
        self.services.config.settings.legacy
    }

    fn append(
        &mut self,
        ctx: &mut Ctx<'_>,
        partition: &TopicPartition,
        batch: RecordBatch,
        append_as: AppendOptions,
    ) -> Result<InternalAppend, Rejection> {
        self.replica_manager.append_internal(self.services, ctx, partition, batch, append_as)
    }

    fn is_paused_before_loading(&mut self, ctx: &mut Ctx<'_>, partition: &TopicPartition) -> bool {
        self.replica_manager.breakpoints.check_and_report(ctx, BreakpointKind::CoordinatorLoading, partition)
    }

    fn read(
        &mut self,
        ctx: &mut Ctx<'_>,
        partition: &TopicPartition,
        offset: i64,
        max_bytes: usize,
    ) -> Result<LogChunk, ErrorCode> {
        self.replica_manager.read_log(self.services, ctx, partition, offset, max_bytes)
    }

    fn log_start(&self, partition: &TopicPartition) -> Option<i64> {
        Some(self.replica_manager.replicas.by_name(partition)?.log.log_start_offset())
    }

    fn high_watermark(&self, partition: &TopicPartition) -> Option<i64> {
        Some(self.replica_manager.replicas.by_name(partition)?.log.high_watermark())
    }

    fn has_enough_replicas(&self, partition: &TopicPartition) -> bool {
        let replica = self.replica_manager.replicas.by_name(partition);
        replica.is_none_or(|p| p.effective_min_isr() <= p.maximal_isr_len())
    }

    fn delete_below(&mut self, ctx: &mut Ctx<'_>, partition: &TopicPartition, offset: i64) {
        self.replica_manager.delete_below(self.services, ctx, partition, offset);
    }

    fn topic(&self, name: &str) -> Option<Topic> {
        let topic = self.services.image().topics.by_name(name)?;
        Some(Topic { id: topic.id, partitions: i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX) })
    }

    fn topic_name(&self, id: Uuid) -> Option<StrBytes> {
        self.services.metadata().topic_name(id)
    }

    fn topic_names(&self) -> Vec<StrBytes> {
        let topics = self.services.image().topics.iter().map(|topic| &topic.name);
        topics.filter(|topic| can_describe_topic(&self.authorizer, topic)).cloned().collect()
    }

    fn can_create_topic(&self, topic: &str) -> bool {
        self.authorizer.allows_cluster(AclOperation::Create)
            || allows_topic(&self.authorizer, AclOperation::Create, topic)
    }

    fn partition_racks(&self, topic: &str, partition: i32) -> Vec<StrBytes> {
        let image = self.services.image();
        let Some(partition) = image.topics.partition_by_name(topic, partition) else { return Vec::new() };
        let rack = |id: &NodeId| image.cluster.broker(*id)?.rack.clone();
        partition.replicas.iter().filter_map(rack).collect()
    }

    fn leader(&self, partition: &TopicPartition) -> Leader {
        let topics = &self.services.image().topics;
        match topics.partition_by_name(&partition.topic, partition.partition) {
            None => Leader::UnknownPartition,
            Some(registration) if self.services.metadata().address(registration.leader).is_none() => {
                Leader::Unavailable
            }
            Some(registration) => Leader::Broker(registration.leader),
        }
    }

    fn metadata_offset(&self) -> i64 {
        self.services.metadata().offset()
    }

    fn applied_metadata_offset(&self) -> i64 {
        self.services.image().provenance.last_contained_offset
    }

    fn topics_created_at(&self) -> i64 {
        self.services.metadata().topics_created_at
    }

    fn transaction_version(&self) -> i16 {
        self.services.image().features.level(TRANSACTION_VERSION)
    }

    fn group_override(&self, group: &str, key: &str) -> Option<StrBytes> {
        let resource = ConfigResource::group(StrBytes::from(group.to_owned()));
        self.services.image().configs.value(&resource, key).cloned()
    }

    fn set_timer(&mut self, timer: CoordinatorTimer, at: Timestamp) {
        self.coordinator_work.timers.set(timer, at);
    }

    fn has_timer(&self, timer: &CoordinatorTimer) -> bool {
        self.coordinator_work.timers.deadline(timer).is_some()
    }

    fn cancel_timer(&mut self, timer: &CoordinatorTimer) {
        self.coordinator_work.timers.cancel(timer);
    }

    fn on_groups_loaded(&mut self, partition: i32) {
        self.coordinator_work.timers.hold_until_set(
            &|timer| matches!(timer, CoordinatorTimer::Group(timer) if timer.expires_member_in(partition)),
        );
    }

    fn take_producer_id(&mut self) -> Option<i64> {
        self.services.controller_link.take_producer_id()
    }

    fn request_producer_ids(&mut self, ctx: &mut Ctx<'_>) -> bool {
        ctx.wait(WaitReason::Controller(ApiKey::AllocateProducerIds));
        self.services.controller_link.request_producer_ids(&self.services.config, ctx)
    }

    fn enqueue_event(&mut self, event: CoordinatorEvent) {
        self.replica_manager.coordinator_events.push_back(event);
    }

    fn send_markers(&mut self, ctx: &mut Ctx<'_>, leader: NodeId, request: WriteTxnMarkersRequest) {
        // All brokers of a cluster run the same release. Before 4.2, markers did not carry the
        // transaction version (KIP-1228).
        let versions =
            Api::of(ApiKey::WriteTxnMarkers).versions_in(self.services.config.settings.kafka_version);
        let version = versions.map_or(1, |(_, max)| max);
        let call = ctx.send(leader, version, request.into(), self.services.config.hot.request_timeout_ms);
        self.coordinator_work.markers.insert(call, leader);
    }

    fn marker_written(&mut self, ctx: &mut Ctx<'_>, id: MarkersId, outcome: MarkerOutcome) {
        self.replica_manager.markers.on_written(ctx, id, [outcome]);
    }

    fn call_share_coordinator(
        &mut self,
        ctx: &mut Ctx<'_>,
        requests: PersisterRequests,
        pending: PersisterCallback,
    ) {
        ctx.wait(WaitReason::ShareState);
        self.share.persister.enqueue_batch(self.services, ctx, requests, pending);
    }

    fn create_streams_topics(
        &mut self,
        ctx: &mut Ctx<'_>,
        topics: Vec<CreatableTopic>,
        error_ttl_ms: i32,
    ) -> SortedMap<StrBytes, String> {
        let error_ttl = Duration::from_millis(u64::try_from(error_ttl_ms).unwrap_or(0));
        self.services.controller_link.create_streams_topics(&self.services.config, ctx, topics, error_ttl)
    }

    fn fetch_end_offsets(
        &mut self,
        ctx: &mut Ctx<'_>,
        partitions: SortedSet<TopicPartition>,
        pending: PendingDescribeOffsets,
        responses: PersisterResults,
    ) {
        self.share.end_offsets.list_latest_offsets(self.services, ctx, partitions, pending, responses);
    }
}
