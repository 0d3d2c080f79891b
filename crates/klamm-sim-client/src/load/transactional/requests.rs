//! Requests from the transactional load producer to coordinators and to the leaders of its input
//! topic.

use klamm_common::NodeId;
use klamm_wire::messages::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
use klamm_wire::messages::fetch_request::{FetchPartition, FetchTopic};
use klamm_wire::messages::offset_fetch_request::{OffsetFetchRequestGroup, OffsetFetchRequestTopics};
use klamm_wire::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use klamm_wire::messages::{
    AddOffsetsToTxnRequest, AddPartitionsToTxnRequest, BrokerId, EndTxnRequest, FetchRequest,
    FindCoordinatorRequest, GroupId, InitProducerIdRequest, OffsetFetchRequest, ProducerId, TopicName,
    TransactionalId, TxnOffsetCommitRequest,
};
use klamm_wire::{ApiKey, Request, StrBytes};

use super::{Phase, Transactional};
use crate::ctx::ClientCtx;

/// An in-flight request, with the context needed to handle its response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum PendingRequest {
    /// FindCoordinator for the transactional id (`true`) or the group (`false`).
    Coordinator(bool),
    Init,
    Positions,
    Read(usize),
    AddPartitions(Vec<i32>),
    AddOffsets,
    Offsets,
    End {
        commit: bool,
    },
}

impl Transactional {
    /// Returns the group whose offsets are committed in the transactions.
    fn group(&self) -> StrBytes {
        StrBytes::from(format!("of-{}", self.spec.id))
    }

    /// Returns the transaction or group coordinator. If it is unknown, sends FindCoordinator and
    /// returns `None`.
    fn coordinator(&mut self, ctx: &mut ClientCtx<'_>, for_transaction: bool) -> Option<NodeId> {
        let known = if for_transaction { self.coordinator } else { self.group_coordinator };
        if known.is_none() {
            let (kind, key) = if for_transaction { (1, self.spec.id.clone()) } else { (0, self.group()) };
            let request =
                FindCoordinatorRequest::default().with_key_type(kind).with_coordinator_keys(vec![key]);
            let broker = ctx.random_broker()?;
            let request = Request::FindCoordinator(request);
            self.send_request(
                ctx,
                broker,
                ApiKey::FindCoordinator,
                4,
                request,
                PendingRequest::Coordinator(for_transaction),
            );
        }
        known
    }

    fn send_request(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        to: NodeId,
        key: ApiKey,
        version: i16,
        request: Request,
        pending: PendingRequest,
    ) {
        self.in_flight = Some((ctx.send_request(to, key, version, request), pending));
    }

    /// Sends the next request of the current phase.
    pub(super) fn send_next_request(&mut self, ctx: &mut ClientCtx<'_>) {
        match self.phase {
            Phase::Init { recover } => self.send_init_producer_id(ctx, recover),
            Phase::Idle => {}
            Phase::FetchOffsets => self.send_offset_fetch(ctx),
            Phase::Read => self.send_fetch(ctx),
            Phase::Send if self.spec.v2 => {}
            Phase::Send => self.send_add_partitions_to_txn(ctx),
            Phase::CommitOffsets => self.send_txn_offset_commit(ctx),
            Phase::End { commit } => self.send_end_txn(ctx, commit),
        }
    }

    fn send_init_producer_id(&mut self, ctx: &mut ClientCtx<'_>, recover: bool) {
        let Some(to) = self.coordinator(ctx, true) else { return };
        let (id, epoch) = self.id_and_epoch.filter(|_| recover).unwrap_or((-1, -1));
        let request = InitProducerIdRequest::default()
            .with_transactional_id(Some(TransactionalId(self.spec.id.clone())))
            .with_transaction_timeout_ms(i32::try_from(self.spec.timeout.as_millis()).unwrap_or(i32::MAX))
            .with_producer_id(ProducerId(id))
            .with_producer_epoch(epoch);
        let version = if self.spec.v2 { 5 } else { 4 };
        self.send_request(
            ctx,
            to,
            ApiKey::InitProducerId,
            version,
            Request::InitProducerId(request),
            PendingRequest::Init,
        );
    }

    fn send_offset_fetch(&mut self, ctx: &mut ClientCtx<'_>) {
        let (Some(topic), Some(from)) = (self.spec.reads.clone(), &self.input_leaders) else { return };
        let partitions = (0..i32::try_from(from.partitions()).unwrap_or(0)).collect();
        let Some(to) = self.coordinator(ctx, false) else { return };
        let topic = OffsetFetchRequestTopics::default()
            .with_name(TopicName(topic))
            .with_partition_indexes(partitions);
        let group = OffsetFetchRequestGroup::default()
            .with_group_id(GroupId(self.group()))
            .with_member_epoch(-1)
            .with_topics(Some(vec![topic]));
        let request = OffsetFetchRequest::default().with_groups(vec![group]).with_require_stable(true);
        self.send_request(
            ctx,
            to,
            ApiKey::OffsetFetch,
            8,
            Request::OffsetFetch(request),
            PendingRequest::Positions,
        );
    }

    fn send_fetch(&mut self, ctx: &mut ClientCtx<'_>) {
        let (Some(topic), Some(from)) = (self.spec.reads.clone(), &mut self.input_leaders) else { return };
        let index = self.input_partition % from.partitions().max(1);
        let Some(leader) = from.of(index) else {
            from.refresh(ctx.now);
            return self.schedule_retry(ctx.now);
        };
        let partition = i32::try_from(index).unwrap_or(i32::MAX);
        let position = self.positions.get(&partition).copied().unwrap_or(0);
        let pending = FetchPartition::default()
            .with_partition(partition)
            .with_current_leader_epoch(-1)
            .with_last_fetched_epoch(-1)
            .with_log_start_offset(-1)
            .with_fetch_offset(position)
            .with_partition_max_bytes(1 << 16);
        let topic = FetchTopic::default().with_topic(TopicName(topic)).with_partitions(vec![pending]);
        let request = FetchRequest::default()
            .with_replica_id(BrokerId(-1))
            .with_max_wait_ms(200)
            .with_min_bytes(1)
            .with_max_bytes(1 << 16)
            .with_isolation_level(1)
            .with_session_id(0)
            .with_session_epoch(-1)
            .with_topics(vec![topic]);
        self.send_request(
            ctx,
            leader,
            ApiKey::Fetch,
            12,
            Request::Fetch(request),
            PendingRequest::Read(index),
        );
    }

    fn send_add_partitions_to_txn(&mut self, ctx: &mut ClientCtx<'_>) {
        let new = self.transaction.as_ref().map(|open| open.partitions_to_add(ctx.now)).unwrap_or_default();
        let (false, Some(identity)) = (new.is_empty(), self.id_and_epoch) else { return };
        let Some(to) = self.coordinator(ctx, true) else { return };
        let topic = AddPartitionsToTxnTopic::default()
            .with_name(TopicName(self.spec.topic.clone()))
            .with_partitions(new.clone());
        let request = AddPartitionsToTxnRequest::default()
            .with_v3_and_below_transactional_id(TransactionalId(self.spec.id.clone()))
            .with_v3_and_below_producer_id(ProducerId(identity.0))
            .with_v3_and_below_producer_epoch(identity.1)
            .with_v3_and_below_topics(vec![topic]);
        let request = Request::AddPartitionsToTxn(request);
        self.send_request(
            ctx,
            to,
            ApiKey::AddPartitionsToTxn,
            3,
            request,
            PendingRequest::AddPartitions(new),
        );
    }

    fn send_txn_offset_commit(&mut self, ctx: &mut ClientCtx<'_>) {
        let (Some(open), Some(identity)) = (&self.transaction, self.id_and_epoch) else { return };
        let (Some((partition, next)), Some(topic)) = (open.read, self.spec.reads.clone()) else { return };
        if !self.spec.v2 && !open.added_group {
            let Some(to) = self.coordinator(ctx, true) else { return };
            let request = AddOffsetsToTxnRequest::default()
                .with_transactional_id(TransactionalId(self.spec.id.clone()))
                .with_producer_id(ProducerId(identity.0))
                .with_producer_epoch(identity.1)
                .with_group_id(GroupId(self.group()));
            let request = Request::AddOffsetsToTxn(request);
            return self.send_request(
                ctx,
                to,
                ApiKey::AddOffsetsToTxn,
                4,
                request,
                PendingRequest::AddOffsets,
            );
        }
        let Some(to) = self.coordinator(ctx, false) else { return };
        let position = TxnOffsetCommitRequestPartition::default()
            .with_partition_index(partition)
            .with_committed_offset(next)
            .with_committed_leader_epoch(-1)
            .with_committed_metadata(Some(StrBytes::default()));
        let topic = TxnOffsetCommitRequestTopic::default()
            .with_name(TopicName(topic))
            .with_partitions(vec![position]);
        let request = TxnOffsetCommitRequest::default()
            .with_transactional_id(TransactionalId(self.spec.id.clone()))
            .with_producer_id(ProducerId(identity.0))
            .with_producer_epoch(identity.1)
            .with_group_id(GroupId(self.group()))
            .with_generation_id_or_member_epoch(-1)
            .with_topics(vec![topic]);
        // Since version 5, the group's offsets partition is added to the transaction implicitly.
        let version = if self.spec.v2 { 5 } else { 4 };
        self.send_request(
            ctx,
            to,
            ApiKey::TxnOffsetCommit,
            version,
            Request::TxnOffsetCommit(request),
            PendingRequest::Offsets,
        );
    }

    fn send_end_txn(&mut self, ctx: &mut ClientCtx<'_>, commit: bool) {
        let Some(identity) = self.id_and_epoch else { return };
        if !self.transaction.as_ref().is_some_and(|open| open.is_known_to_coordinator(self.spec.v2)) {
            return self.finish(ctx.now, Some(false));
        }
        let Some(to) = self.coordinator(ctx, true) else { return };
        if let Some(open) = &mut self.transaction {
            open.commit_requested |= commit;
        }
        let request = EndTxnRequest::default()
            .with_transactional_id(TransactionalId(self.spec.id.clone()))
            .with_producer_id(ProducerId(identity.0))
            .with_producer_epoch(identity.1)
            .with_committed(commit);
        // Since version 5, the response carries the epoch for the next transaction.
        let version = if self.spec.v2 { 5 } else { 4 };
        self.send_request(
            ctx,
            to,
            ApiKey::EndTxn,
            version,
            Request::EndTxn(request),
            PendingRequest::End { commit },
        );
    }
}
