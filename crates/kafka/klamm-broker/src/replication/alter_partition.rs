//! Sends ISR change proposals to the controller, one request at a time, with the latest proposal
//! for each partition (`AlterPartitionManager`).

use std::time::Duration;

use klamm_common::trace::EventDetail;
use klamm_common::trace::cause::ProposalCause;
use klamm_common::{CallId, Ctx, NodeId, SendError, TopicIdPartition, TraceKind};
use klamm_metadata::LeaderRecoveryState;
use klamm_sorted::SortedMap;
use klamm_wire::messages::alter_partition_request::{BrokerState, PartitionData, TopicData};
use klamm_wire::messages::alter_partition_response::PartitionData as PartitionResponse;
use klamm_wire::messages::{AlterPartitionRequest, BrokerId, ResponseKind};
use klamm_wire::{ErrorCode, Response};

use super::partition::proposal::IsrProposal;
use super::partition::{LeaderEnv, Partition};
use super::replicas::Replicas;
use crate::services::BrokerServices;

/// The queued and in-flight ISR change proposals.
#[derive(Debug, Clone, Default)]
pub(crate) struct AlterPartitionManager {
    pending: SortedMap<TopicIdPartition, IsrProposal>,
    sent: SortedMap<TopicIdPartition, IsrProposal>,
    in_flight: bool,
    backing_off: bool,
}

impl AlterPartitionManager {
    /// Queues a proposal. It is sent before the step ends, unless a request is in flight.
    pub(super) fn propose(
        &mut self,
        ctx: &mut Ctx<'_>,
        partition: &Partition,
        proposal: IsrProposal,
        cause: ProposalCause,
    ) {
        let key = TopicIdPartition { topic_id: partition.topic_id, partition: partition.name.partition };
        if ctx.tracing() {
            let isr = proposal.isr.iter().map(|(id, _)| *id).collect();
            ctx.trace(TraceKind::IsrProposed { partition: partition.name.clone(), isr, cause });
        }
        self.pending.insert(key, proposal);
    }

    /// Whether any proposal is queued.
    pub(super) fn has_pending(&self) -> bool {
        !self.pending.is_empty()
    }

    /// Sends the queued proposals, unless a request is in flight.
    pub(super) fn send(&mut self, services: &BrokerServices, ctx: &mut Ctx<'_>) -> Option<CallId> {
        let epoch = services.controller_link.epoch();
        if self.in_flight || self.backing_off || self.pending.is_empty() || epoch < 0 {
            return None;
        }
        let mut topics: Vec<TopicData> = Vec::new();
        for (key, proposal) in &self.pending {
            let isr = proposal.isr.iter().map(|(id, epoch)| {
                BrokerState::default().with_broker_id(BrokerId(id.0)).with_broker_epoch(*epoch)
            });
            let data = PartitionData::default()
                .with_partition_index(key.partition)
                .with_leader_epoch(proposal.leader_epoch)
                .with_new_isr_with_epochs(isr.collect())
                .with_leader_recovery_state(proposal.leader_recovery_state.code())
                .with_partition_epoch(proposal.partition_epoch);
            match topics.last_mut() {
                Some(topic) if topic.topic_id == key.topic_id => topic.partitions.push(data),
                _ => {
                    topics.push(TopicData::default().with_topic_id(key.topic_id).with_partitions(vec![data]))
                }
            }
        }
        debug_assert!(self.sent.is_empty(), "sending AlterPartition while earlier proposals are in flight");
        self.sent = std::mem::take(&mut self.pending);
        self.in_flight = true;
        let request = AlterPartitionRequest::default()
            .with_broker_id(BrokerId(services.config.settings.node.0))
            .with_broker_epoch(epoch)
            .with_topics(topics);
        let timeout = services.config.hot.request_timeout_ms;
        Some(services.controller_link.channel.send(ctx, None, 3, request.into(), timeout))
    }

    /// Handles the controller's response. Returns `true` if some proposals must be retried after a
    /// backoff, in which case the caller must later call [`AlterPartitionManager::retry`].
    pub(super) fn on_response(
        &mut self,
        replicas: &mut Replicas,
        services: &BrokerServices,
        ctx: &Ctx<'_>,
        result: Result<Response, SendError>,
    ) -> bool {
        self.in_flight = false;
        let sent = std::mem::take(&mut self.sent);
        let response = match result {
            Ok(Response::Other(kind)) => match *kind {
                ResponseKind::AlterPartition(response) => Some(response),
                _ => None,
            },
            _ => None,
        };
        let Some(response) = response else {
            return self.requeue(sent);
        };
        match ErrorCode::from_code(response.error_code) {
            Some(ErrorCode::None) => {}
            // A top-level error such as NOT_CONTROLLER or STALE_BROKER_EPOCH: retry later with the
            // latest state.
            _ => return self.requeue(sent),
        }
        let mut responses = SortedMap::new();
        for topic in response.topics {
            for partition in topic.partitions {
                let key = TopicIdPartition { topic_id: topic.topic_id, partition: partition.partition_index };
                responses.insert(key, partition);
            }
        }
        for (key, proposal) in sent {
            // Retry a partition that is missing from the response
            // (`AlterPartitionManager.handleAlterPartitionResponse`).
            match responses.get(&key) {
                Some(response) => {
                    self.on_partition_response(replicas, services, ctx, key, proposal, response)
                }
                None => {
                    self.pending.entry(key).or_insert(proposal);
                }
            }
        }
        self.backing_off
    }

    fn on_partition_response(
        &mut self,
        replicas: &mut Replicas,
        services: &BrokerServices,
        ctx: &Ctx<'_>,
        key: TopicIdPartition,
        proposal: IsrProposal,
        response: &PartitionResponse,
    ) {
        let Some(slot) = replicas.slot_by_id(key.topic_id, key.partition) else { return };
        let env = LeaderEnv::new(&services.config, &services.controller_link, ctx);
        let Some(partition) = replicas.get_mut(slot) else { return };
        let error = ErrorCode::from_code(response.error_code).unwrap_or(ErrorCode::UnknownServerError);
        if error == ErrorCode::None {
            partition.on_alter_partition_success(
                &proposal,
                response.leader_epoch,
                response.partition_epoch,
                response.isr.iter().map(|id| NodeId(id.0)).collect(),
                LeaderRecoveryState::from_code(response.leader_recovery_state).unwrap_or_default(),
                env,
            );
        } else if partition.on_alter_partition_error(&proposal, error) {
            self.pending.entry(key).or_insert(proposal);
            self.backing_off = true;
        }
        replicas.enqueue_if_changed(slot);
    }

    fn requeue(&mut self, sent: SortedMap<TopicIdPartition, IsrProposal>) -> bool {
        for (key, proposal) in sent {
            self.pending.entry(key).or_insert(proposal);
        }
        self.backing_off = true;
        true
    }

    /// Ends the backoff.
    pub(super) const fn retry(&mut self) {
        self.backing_off = false;
    }

    /// Discards a queued proposal, because the partition's state has changed.
    pub(super) fn cancel(&mut self, key: &TopicIdPartition) {
        self.pending.remove(key);
    }

    /// Proposes removing lagging followers from the ISR of every partition that this broker leads
    /// (`ReplicaManager.maybeShrinkIsr`).
    pub(super) fn shrink_isrs(
        &mut self,
        replicas: &mut Replicas,
        services: &BrokerServices,
        ctx: &mut Ctx<'_>,
    ) {
        for slot in replicas.slots() {
            let env = LeaderEnv::new(&services.config, &services.controller_link, ctx);
            let Some(partition) = replicas.get_mut(slot) else { continue };
            if let Some(proposal) = partition.maybe_shrink_isr(env) {
                self.propose(ctx, partition, proposal, ProposalCause::ReplicaLags);
                let max_lag_ms = services.config.hot.replica_lag_time_max_ms.unsigned_abs();
                ctx.trace.add_detail(EventDetail::MaxLag(Duration::from_millis(max_lag_ms)));
                replicas.enqueue_if_changed(slot);
            }
        }
    }
}
