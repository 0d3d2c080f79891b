//! Reads a partition for a fetch, and applies the checks and limits (`ReplicaManager.readFromLog`).

use klamm_common::trace::EventDetail;
use klamm_common::trace::cause::ProposalCause;
use klamm_common::{Blocker, Ctx, NodeId, Rejection, TopicPartition, uuid_text};
use klamm_coordinator::host::LogChunk;
use klamm_log::{FetchData, FetchIsolation, ReadError};
use klamm_metadata::{AclOperation, ResourceType};
use klamm_wire::messages::BrokerId;
use klamm_wire::messages::fetch_response::{AbortedTransaction, EpochEndOffset};
use klamm_wire::record::batch::{BatchIter, concat_slices};
use klamm_wire::{ErrorCode, FetchPartition, StrBytes, Uuid};

use super::ReplicaManager;
use super::partition::fetch::{FetchParams, PartitionFetch, TopicRef};
use super::partition::fetch_error::ReadFailure;
use super::partition::replica::Replica;
use super::partition::{LeaderEnv, Partition, Slot};
use super::purgatory::fetch::{FetchItem, FetchRequester, ReadAccess};
use super::rejections::{MissingReplica, replica_removed, unknown_partition, unknown_topic_id};
use super::replicas::Replicas;
use crate::services::{BrokerServices, is_denied};

/// The result of reading one partition.
pub(super) struct PartitionRead {
    /// The partition's entry in the response.
    pub(super) data: FetchPartition,
    /// Whether the fetch must complete immediately: an error on a partition that this broker should
    /// have, or a diverging epoch.
    complete_now: bool,
    /// Whether the partition did not exist when the fetch arrived. That alone does not complete the
    /// fetch.
    pub(super) unknown: bool,
    /// Whether repeating the fetch would have something to read.
    more: bool,
}

impl PartitionRead {
    /// Creates an error result that completes the fetch immediately.
    const fn error(partition: i32, error: ErrorCode) -> Self {
        let data = FetchPartition::error(partition, error);
        Self { data, complete_now: true, unknown: false, more: true }
    }

    /// Creates an error result of the kind that Kafka builds before reading, with an empty list of
    /// aborted transactions.
    fn unknown(partition: i32, error: ErrorCode) -> Self {
        let data = FetchPartition {
            aborted_transactions: Some(Vec::new()),
            ..FetchPartition::error(partition, error)
        };
        Self { data, complete_now: false, unknown: true, more: true }
    }

    /// Returns the partition's sort key in the response. Partitions that were read come first.
    /// Unknown partitions follow in request order for a follower, and with unknown topic IDs first
    /// for a consumer (`KafkaApis.handleFetchRequest`).
    pub(super) const fn sort_key(&self, params: &FetchParams) -> u8 {
        match self.data.error_code {
            _ if !self.unknown => 0,
            ErrorCode::UnknownTopicId => 1,
            _ if params.is_from_follower() => 1,
            _ => 2,
        }
    }

    /// Whether the next fetch must read the partition again even if it does not change.
    pub(super) fn is_pending(&self, replicas: &Replicas, params: &FetchParams, item: &FetchItem) -> bool {
        let is_stable =
            |slot| replicas.get(slot).is_some_and(|partition| partition.is_follower_stable(params.replica));
        self.more
            || self.complete_now
            || self.unknown
            || params.is_from_follower() && !item.slot.is_some_and(is_stable)
    }
}

/// The context of one attempt to complete a fetch.
#[derive(Debug, Clone, Copy)]
pub(super) struct FetchAttempt {
    /// Whether the fetch has just arrived. The first attempt updates the follower's state and
    /// identifies unknown partitions.
    pub(super) is_first: bool,
    /// Whether the fetch must complete with whatever is available.
    pub(super) is_last: bool,
}

/// One pass over the partitions of a fetch: the remaining limits, and the totals so far.
pub(super) struct ReadPass<'a> {
    requester: &'a FetchRequester,
    session_id: i32,
    attempt: FetchAttempt,
    max_bytes: usize,
    /// Whether the next batch may exceed the remaining limit, because nothing has been read yet.
    min_one_batch: bool,
    read: usize,
    complete_now: bool,
    unknown: usize,
}

impl<'a> ReadPass<'a> {
    pub(super) fn new(requester: &'a FetchRequester, session_id: i32, attempt: FetchAttempt) -> Self {
        Self {
            requester,
            session_id,
            attempt,
            max_bytes: usize::try_from(requester.params.max_bytes).unwrap_or(0),
            min_one_batch: true,
            read: 0,
            complete_now: false,
            unknown: 0,
        }
    }

    /// Whether the fetch can complete, given its total number of `partitions`.
    pub(super) fn can_complete(&self, partitions: usize) -> bool {
        self.attempt.is_last
            || self.complete_now
            || self.unknown == partitions
            || self.read >= usize::try_from(self.requester.params.min_bytes).unwrap_or(0)
    }
}

impl ReplicaManager {
    /// Reads one partition. On the first attempt of a follower's fetch, also updates the follower's
    /// state.
    pub(super) fn read_item(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        pass: &mut ReadPass<'_>,
        item: &mut FetchItem,
    ) -> PartitionRead {
        let read = self.read_partition(services, ctx, pass, item);
        pass.complete_now |= read.complete_now;
        pass.unknown += usize::from(read.unknown);
        read
    }

    fn read_partition(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        pass: &mut ReadPass<'_>,
        item: &mut FetchItem,
    ) -> PartitionRead {
        let index = item.target.partition;
        // The slot may have been reused for another partition.
        let found = item.slot.filter(|slot| self.replicas.get(*slot).is_some_and(|p| item.target.matches(p)));
        let slot = match pass.requester.read_access.as_ref() {
            Some(read_access) if !may_read(services, ctx, pass.requester, read_access, item) => {
                Err((ErrorCode::TopicAuthorizationFailed, true))
            }
            _ => found.map_or_else(|| self.resolve(services, ctx, pass.requester, item), Ok),
        };
        let slot = match slot {
            Ok(slot) => slot,
            Err((error, unknown)) => {
                item.slot = None;
                // A partition that disappears while the fetch is waiting completes the fetch.
                item.unknown = unknown && (pass.attempt.is_first || item.unknown);
                return match item.unknown {
                    true => PartitionRead::unknown(index, error),
                    false => PartitionRead::error(index, error),
                };
            }
        };
        (item.slot, item.unknown) = (Some(slot), false);
        if let Some(rack) = &pass.requester.rack
            && let Some(partition) = self.replicas.get(slot)
            && let Some(preferred) =
                self.preferred_read_replica(services, ctx, partition, rack, item.fetch.fetch_offset)
        {
            return match partition.check_epoch(item.fetch.current_leader_epoch) {
                Err(error) => PartitionRead::error(
                    index,
                    pass.requester.reject(ctx, error.code(), || error.rejection(partition)),
                ),
                Ok(()) => PartitionRead {
                    data: redirect_to_replica(partition, index, preferred),
                    complete_now: true,
                    unknown: false,
                    more: true,
                },
            };
        }
        match self.read_slot(services, ctx, pass, slot, &item.fetch) {
            Ok((data, more)) => {
                let complete_now = data.diverging_epoch.is_some();
                let data = FetchPartition { partition: index, ..data };
                PartitionRead { data, complete_now, unknown: false, more }
            }
            Err(error) => {
                self.replicas.metrics_mut(Some(slot)).record_failed_fetch(error);
                PartitionRead::error(index, error)
            }
        }
    }

    /// Selects a preferred read replica for a consumer in `rack`, if this broker is the leader
    /// (`RackAwareReplicaSelector`): the most caught-up in-sync replica in that rack that has the
    /// offset. Returns `None` if the leader itself is in that rack.
    fn preferred_read_replica(
        &self,
        services: &BrokerServices,
        ctx: &Ctx<'_>,
        partition: &Partition,
        rack: &StrBytes,
        offset: i64,
    ) -> Option<NodeId> {
        let leading = partition.leader_state.as_ref()?;
        let is_in_rack = |broker| {
            services.metadata().address(broker).is_some_and(|address| address.rack.as_ref() == Some(rack))
        };
        if is_in_rack(services.config.settings.node) {
            return None;
        }
        let (log_end, now) = (partition.log.log_end_offset(), ctx.wall.millis());
        let candidates = leading.remotes.iter().filter(|replica| {
            partition.isr.contains(&replica.id)
                && (replica.log_start_offset..=replica.log_end_offset).contains(&offset)
                && is_in_rack(replica.id)
        });
        let lag_ms = |replica: &Replica| match replica.log_end_offset >= log_end {
            // The follower's session keeps fetching, but that is recorded only when the log grows.
            true => 0,
            false => now - replica.last_caught_up_time_ms,
        };
        candidates.max_by_key(|r| (r.log_end_offset, -lag_ms(r), r.id)).map(|replica| replica.id)
    }

    fn read_slot(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        pass: &mut ReadPass<'_>,
        slot: Slot,
        fetch: &PartitionFetch,
    ) -> Result<(FetchPartition, bool), ErrorCode> {
        let (requester, params) = (pass.requester, &pass.requester.params);
        let env = LeaderEnv::new(&services.config, &services.controller_link, ctx);
        let Some(partition) = self.replicas.get_mut(slot) else {
            return Err(requester.reject(ctx, ErrorCode::NotLeaderOrFollower, replica_removed));
        };
        let limit = pass.max_bytes.min(usize::try_from(fetch.max_bytes).unwrap_or(0));
        let dir = partition.dir;
        let mut info = match partition.read(&*services.storage.disk, params, fetch, limit, pass.min_one_batch)
        {
            Ok(info) => info,
            Err(failure) => {
                let code = requester.reject(ctx, failure.code(), || failure.rejection(partition));
                if let ReadFailure::Log(ReadError::Log(error)) = &failure {
                    self.on_log_failure(services, ctx, dir, error);
                }
                return Err(code);
            }
        };
        // Throttle only out-of-sync replicas, so that throttling never shrinks the ISR.
        if params.is_from_follower()
            && partition.throttled.as_leader
            && !partition.isr.contains(&params.replica)
            && services.quotas.replication.leader.is_exceeded(ctx.wall.millis())
        {
            if info.data.size > 0 {
                let (quota, lag) =
                    (&services.quotas.replication.leader, info.log_end_offset - fetch.fetch_offset);
                partition.throttle_delays.record(params.replica, quota, Some(lag), ctx.now);
            }
            info.data = FetchData::default();
        }
        if pass.attempt.is_first && params.is_from_follower() && info.diverging.is_none() {
            let (log_end, session_id) = (info.log_end_offset, pass.session_id);
            let updated = partition.update_follower_fetch_state(params, fetch, log_end, session_id, env);
            let proposal = updated
                .map_err(|error| requester.reject(ctx, error.code(), || error.rejection(partition)))?;
            if let Some(proposal) = proposal {
                self.alter_partition.propose(ctx, partition, proposal, ProposalCause::FollowerCaughtUp);
                if partition.is_high_watermark_stalled() && fetch.fetch_offset < log_end {
                    let (records, high_watermark) = (log_end - fetch.fetch_offset, info.high_watermark);
                    ctx.trace.add_detail(EventDetail::JoinsBehind { records, high_watermark });
                }
            }
            self.replicas.enqueue_if_changed(slot);
        }
        if info.data.size > 0 {
            pass.min_one_batch = false;
            pass.max_bytes = pass.max_bytes.saturating_sub(info.data.size);
            pass.read += info.data.size;
        }
        // Kafka omits the aborted transactions if the batch is too large for the response.
        let includes_aborted =
            params.isolation == FetchIsolation::TxnCommitted && !info.data.first_entry_incomplete;
        let aborted = includes_aborted.then(|| {
            let aborted = info.data.aborted_transactions.iter();
            aborted
                .map(|txn| {
                    AbortedTransaction::default()
                        .with_producer_id(txn.producer_id.into())
                        .with_first_offset(txn.first_offset)
                })
                .collect()
        });
        let data = FetchPartition {
            high_watermark: info.high_watermark,
            last_stable_offset: info.last_stable_offset,
            log_start_offset: info.log_start_offset,
            diverging_epoch: info
                .diverging
                .map(|end| EpochEndOffset::default().with_epoch(end.epoch).with_end_offset(end.end_offset)),
            aborted_transactions: aborted,
            records: info.data.records,
            ..FetchPartition::error(0, ErrorCode::None)
        };
        Ok((data, info.more))
    }

    /// Resolves a fetched partition to its local slot. On failure, returns the error and whether
    /// the partition is unknown to the cluster.
    ///
    /// As in Kafka, a topic requested by ID is tracked by name once resolved. If it is deleted or
    /// recreated, the errors refer to that name.
    fn resolve(
        &self,
        services: &BrokerServices,
        ctx: &mut Ctx<'_>,
        requester: &FetchRequester,
        item: &mut FetchItem,
    ) -> Result<Slot, (ErrorCode, bool)> {
        let partition = item.target.partition;
        let id = match &item.target.topic {
            TopicRef::Id(id) => Some(*id),
            TopicRef::Name(_) => None,
        };
        if let Some(id) = id {
            let found = self.replicas.slot_by_id(id, partition);
            if let Some((slot, replica)) = found.and_then(|slot| Some((slot, self.replicas.get(slot)?))) {
                item.topic_name = Some(replica.name.topic.clone());
                return Ok(slot);
            }
            if item.topic_name.is_none() {
                item.topic_name = services.metadata().topic_name(id);
            }
        }
        let Some(topic) = item.name().cloned() else {
            let rejection = || unknown_topic_id(id.unwrap_or_default());
            return Err((requester.reject(ctx, ErrorCode::UnknownTopicId, rejection), true));
        };
        let (name, metadata) = (TopicPartition { topic, partition }, services.metadata());
        if !metadata.has_partition(&name) {
            let rejection = || unknown_partition(metadata, &name);
            return Err((requester.reject(ctx, ErrorCode::UnknownTopicOrPartition, rejection), true));
        }
        let slot = self.find_replica(services, &name).map_err(|missing| {
            (requester.reject(ctx, missing.code(), || missing.rejection(metadata, &name)), false)
        })?;
        let own_id = self.replicas.get(slot).map(|replica| replica.topic_id);
        if let Some(id) = id
            && own_id != Some(id)
        {
            let rejection = || inconsistent_topic_id(&name, id, own_id.unwrap_or_default());
            return Err((requester.reject(ctx, ErrorCode::InconsistentTopicId, rejection), false));
        }
        Ok(slot)
    }

    /// Reads a partition that this broker leads from `offset` up to its log end offset, ignoring
    /// the high watermark. Returns at least one batch if there is one. To load a whole log, start
    /// at `log_start(...)` and repeat until `batches` is empty.
    pub(crate) fn read_log(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        partition: &TopicPartition,
        offset: i64,
        max_bytes: usize,
    ) -> Result<LogChunk, ErrorCode> {
        let slot = self.find_replica(services, partition).map_err(MissingReplica::code)?;
        let partition = self.replicas.get(slot).ok_or(ErrorCode::NotLeaderOrFollower)?;
        if offset >= partition.log.log_end_offset() {
            return Ok(LogChunk { batches: Vec::new(), next_offset: offset });
        }
        let dir = partition.dir;
        let data = match partition.log.read(
            &*services.storage.disk,
            offset,
            max_bytes,
            FetchIsolation::LogEnd,
            true,
        ) {
            Ok(data) => data,
            Err(error) => {
                let code = error.code();
                if let ReadError::Log(error) = error {
                    self.on_log_failure(services, ctx, dir, &error);
                }
                return Err(code);
            }
        };
        let mut batches = Vec::new();
        for batch in BatchIter::new(concat_slices(&data.records)) {
            batches.push(batch.map_err(|error| error.code)?);
        }
        let next_offset = batches.last().map_or(offset, |batch| batch.header.next_offset());
        Ok(LogChunk { batches, next_offset })
    }
}

#[cold]
fn inconsistent_topic_id(name: &TopicPartition, requested: Uuid, own: Uuid) -> Rejection {
    let (requested, own) = (uuid_text(requested), uuid_text(own));
    let reason =
        format!("the request has the topic id {requested} for {name}, and the broker's replica has {own}");
    Rejection::new(ErrorCode::InconsistentTopicId, reason).blocked_by(Blocker::Partition(name.clone()))
}

/// Returns whether the fetcher may read a partition, and otherwise states why not. An unknown topic
/// ID passes, so that it is reported as unknown.
fn may_read(
    services: &BrokerServices,
    ctx: &mut Ctx<'_>,
    requester: &FetchRequester,
    read_access: &ReadAccess,
    item: &mut FetchItem,
) -> bool {
    if let TopicRef::Id(id) = item.target.topic
        && item.topic_name.is_none()
    {
        item.topic_name = services.metadata().topic_name(id);
    }
    let authorized = match read_access {
        ReadAccess::Denied(rejection) => Err(rejection.clone()),
        ReadAccess::Allowed(authorizer) => {
            item.name().map_or(Ok(()), |name| authorizer.check(AclOperation::Read, ResourceType::Topic, name))
        }
        ReadAccess::Except(except) => {
            // The world replaces this error with the injected one, and gives the fault as its
            // reason.
            let (denied, own) = &**except;
            return !item.name().is_some_and(|name| is_denied(denied, name, item.target.partition))
                && own.as_ref().is_none_or(|own| may_read(services, ctx, requester, own, item));
        }
    };
    authorized
        .map_err(|rejection| requester.reject(ctx, ErrorCode::TopicAuthorizationFailed, || rejection))
        .is_ok()
}

/// Builds the result that redirects a consumer to a preferred read replica, without records.
fn redirect_to_replica(partition: &Partition, index: i32, replica: NodeId) -> FetchPartition {
    let offsets = partition.log.offsets();
    FetchPartition {
        high_watermark: offsets.high_watermark,
        last_stable_offset: offsets.last_stable_offset,
        log_start_offset: offsets.log_start_offset,
        preferred_read_replica: BrokerId(replica.0),
        ..FetchPartition::error(index, ErrorCode::None)
    }
}
