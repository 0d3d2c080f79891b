//! Requests from the transactional load producer to coordinators and to the leaders of its input
//! topic.

use klamm_common::{NodeId, TopicPartition};
use klamm_wire::messages::GroupId;
use klamm_wire::{ApiKey, Request, StrBytes};

use super::{Phase, Transactional};
use crate::ctx::ClientCtx;
use crate::load::Observation;
use crate::rules::fetch::{self, FetchConfig};
use crate::rules::metadata::{self, CoordinatorType};
use crate::rules::offsets;
use crate::rules::transaction::{self, TransactionIdentity};

const OFFSET_FETCH_VERSION: i16 = 8;
/// The size limit of a Fetch response from the input topic.
const FETCH_MAX_BYTES: i32 = 1 << 16;

/// An in-flight request, with the context needed to handle its response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum PendingRequest {
    Coordinator(CoordinatorType),
    Init,
    Positions,
    Read(usize),
    AddPartitions(Vec<i32>),
    AddOffsets,
    Offsets,
    End { commit: bool },
}

impl Transactional {
    /// Returns the group whose offsets are committed in the transactions.
    fn group(&self) -> StrBytes {
        StrBytes::from(format!("of-{}", self.spec.id))
    }

    /// Returns the transaction or group coordinator. If it is unknown, sends FindCoordinator and
    /// returns `None`.
    fn coordinator(&mut self, ctx: &mut ClientCtx<'_>, kind: CoordinatorType) -> Option<NodeId> {
        let (known, key) = match kind {
            CoordinatorType::Transaction => (self.coordinator, self.spec.id.clone()),
            CoordinatorType::Group => (self.group_coordinator, self.group()),
        };
        if known.is_none() {
            let version = metadata::BATCHED_FIND_COORDINATOR_VERSION;
            let request = metadata::find_coordinator(kind, key, version);
            let broker = ctx.random_broker()?;
            let pending = PendingRequest::Coordinator(kind);
            self.send_request(ctx, broker, ApiKey::FindCoordinator, version, request, pending);
        }
        known
    }

    fn identity(&self) -> Option<TransactionIdentity> {
        Some(TransactionIdentity { transactional_id: self.spec.id.clone(), producer: self.id_and_epoch? })
    }

    /// Sends a transactional request, or FindCoordinator if its coordinator is unknown. Returns
    /// `true` if the request was sent.
    fn send_to_coordinator(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        key: ApiKey,
        request: Request,
        pending: PendingRequest,
    ) -> bool {
        let kind = if key == ApiKey::TxnOffsetCommit {
            CoordinatorType::Group
        } else {
            CoordinatorType::Transaction
        };
        let Some(to) = self.coordinator(ctx, kind) else { return false };
        self.send_request(ctx, to, key, transaction::version(key, self.spec.v2), request, pending);
        true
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
        let current = self.id_and_epoch.filter(|_| recover);
        let request = transaction::init_producer_id(Some(self.spec.id.clone()), self.spec.timeout, current);
        self.send_to_coordinator(ctx, ApiKey::InitProducerId, request, PendingRequest::Init);
    }

    fn send_offset_fetch(&mut self, ctx: &mut ClientCtx<'_>) {
        let (Some(topic), Some(from)) = (&self.spec.reads, &self.input_leaders) else { return };
        let indexes = 0..i32::try_from(from.partitions()).unwrap_or(0);
        let partitions: Vec<_> = indexes.map(|index| TopicPartition::new(topic.clone(), index)).collect();
        let Some(to) = self.coordinator(ctx, CoordinatorType::Group) else { return };
        let request = offsets::offset_fetch(GroupId(self.group()), None, &partitions, OFFSET_FETCH_VERSION);
        self.send_request(
            ctx,
            to,
            ApiKey::OffsetFetch,
            OFFSET_FETCH_VERSION,
            request,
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
        let topic = fetch::topic(&topic, vec![fetch::partition(partition, position, FETCH_MAX_BYTES)]);
        let request =
            FetchConfig { max_bytes: FETCH_MAX_BYTES, ..FetchConfig::new(200, true) }.request(vec![topic]);
        let pending = PendingRequest::Read(index);
        self.send_request(ctx, leader, ApiKey::Fetch, fetch::TOPIC_NAME_VERSION, request, pending);
    }

    fn send_add_partitions_to_txn(&mut self, ctx: &mut ClientCtx<'_>) {
        let new = self.transaction.as_ref().map(|open| open.partitions_to_add(ctx.now)).unwrap_or_default();
        let (false, Some(identity)) = (new.is_empty(), self.identity()) else { return };
        let request = identity.add_partitions(&self.spec.topic, new.clone());
        self.send_to_coordinator(
            ctx,
            ApiKey::AddPartitionsToTxn,
            request,
            PendingRequest::AddPartitions(new),
        );
    }

    fn send_txn_offset_commit(&mut self, ctx: &mut ClientCtx<'_>) {
        let (Some(open), Some(identity)) = (&self.transaction, self.identity()) else { return };
        let (Some((partition, next)), Some(topic)) = (open.read, self.spec.reads.clone()) else { return };
        if !self.spec.v2 && !open.added_group {
            let request = identity.add_offsets(self.group());
            self.send_to_coordinator(ctx, ApiKey::AddOffsetsToTxn, request, PendingRequest::AddOffsets);
            return;
        }
        let request = identity.offset_commit(self.group(), &TopicPartition::new(topic, partition), next);
        let request = Request::TxnOffsetCommit(request);
        self.send_to_coordinator(ctx, ApiKey::TxnOffsetCommit, request, PendingRequest::Offsets);
    }

    fn send_end_txn(&mut self, ctx: &mut ClientCtx<'_>, commit: bool) {
        let Some(identity) = self.identity() else { return };
        if !self.transaction.as_ref().is_some_and(|open| open.is_known_to_coordinator(self.spec.v2)) {
            return self.finish(ctx.now, Some(false));
        }
        if self.send_to_coordinator(ctx, ApiKey::EndTxn, identity.end(commit), PendingRequest::End { commit })
            && let Some(open) = &mut self.transaction
            && commit
            && !std::mem::replace(&mut open.commit_requested, true)
        {
            self.observations.add(ctx.now, || Observation::CommitRequested { transaction: open.number });
        }
    }
}
