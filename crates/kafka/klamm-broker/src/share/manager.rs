//! The share-partitions that this broker leads, their members' sessions, and the delayed share
//! fetches (`SharePartitionManager`).

use klamm_common::state::RecordState;
use klamm_common::trace::cause::ShareRecordCause;
use klamm_common::{
    ConnectionId, Ctx, Rejection, Removed, ShareEvent, TimerTable, TopicPartition, WaitReason,
};
use klamm_log::{ReadError, special_timestamp};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ErrorCode, StrBytes};

use super::acquire::OffsetRange;
use super::config::{OffsetReset, ShareConfig, offset_reset};
use super::dlq_state_manager::DlqStateManager;
use super::partition::SharePartition;
use super::partition_metadata_client::PartitionMetadataClient;
use super::persister::{Callback, Persister};
use super::purgatory::{DelayedOperation, Pending, PendingId, WatchKey};
use super::reasons::{report_delivery_limit, report_expired_locks, state_failure};
use super::session::{SessionKey, ShareSessionCache, TopicPartitionId, session_not_found};
use crate::config::BrokerConfig;
use crate::replication::ReplicaManager;
use crate::replication::partition::Partition;
use crate::replication::purgatory::{OpId, Purgatory};
use crate::replication::rejections::{MissingReplica, read_failure, replica_removed, unknown_topic_id};
use crate::services::BrokerServices;
use klamm_coordinator::share_coordinator::key::SharePartitionKey;
use klamm_coordinator::share_coordinator::request::{ShareStateRequest, ShareStateResult};
use klamm_coordinator::share_coordinator::state::{StateBatch, UNINITIALIZED_START_OFFSET};

/// A cached share-partition, with an instance ID that is never reused.
#[derive(Debug, Clone)]
pub(super) struct CachedSharePartition {
    pub(super) instance: u64,
    pub(super) partition: SharePartition,
    /// The fetch that triggered loading. It gets the error if loading fails.
    pub(super) loading_for: Option<OpId>,
}

/// The share-partitions that this broker leads.
#[derive(Debug, Clone)]
pub(crate) struct SharePartitionManager {
    pub(super) config: ShareConfig,
    pub(super) sessions: ShareSessionCache,
    pub(super) partitions: SortedMap<SharePartitionKey, CachedSharePartition>,
    pub(super) pending_count: Purgatory<WatchKey, DelayedOperation>,
    pub(super) parked: SortedMap<ConnectionId, OpId>,
    pub(super) pending: SortedMap<PendingId, Pending>,
    pub(super) next_id: u64,
    /// Delayed fetches to recheck before the step ends.
    pub(super) checks: SortedSet<OpId>,
    /// Requests to share coordinators.
    pub(crate) persister: Persister,
    /// Pending writes to dead-letter queues.
    pub(crate) dlq: DlqStateManager,
    /// Share-partitions that were dropped with dead-letter writes still pending, by instance ID.
    pub(super) draining: SortedMap<u64, CachedSharePartition>,
    /// End offset lookups, used to compute a group's lag.
    pub(crate) end_offsets: PartitionMetadataClient,
    /// The next acquisition lock expiry of each share-partition.
    pub(crate) locks: TimerTable<SharePartitionKey>,
}

impl SharePartitionManager {
    pub(crate) fn new(config: &BrokerConfig) -> Self {
        Self {
            config: ShareConfig::new(config),
            sessions: ShareSessionCache::default(),
            partitions: SortedMap::new(),
            pending_count: Purgatory::default(),
            parked: SortedMap::new(),
            pending: SortedMap::new(),
            next_id: 0,
            checks: SortedSet::new(),
            persister: Persister::default(),
            dlq: DlqStateManager::default(),
            draining: SortedMap::new(),
            end_offsets: PartitionMetadataClient::default(),
            locks: TimerTable::default(),
        }
    }

    /// Returns the number of delayed fetches and the total number of keys that they watch.
    pub(crate) fn delayed_fetches(&self) -> (usize, usize) {
        let fetches =
            self.pending_count.iter().filter(|(_, wait, _)| matches!(wait, DelayedOperation::Fetch(_)));
        (fetches.count(), self.pending_count.watched())
    }

    /// Creates a member's session with these partitions, and returns the partitions to read.
    ///
    /// # Errors
    ///
    /// Returns `SHARE_SESSION_LIMIT_REACHED` if there are too many sessions.
    pub(crate) fn create_session(
        &mut self,
        key: &SessionKey,
        partitions: &[TopicPartitionId],
        connection: Option<ConnectionId>,
    ) -> Result<Vec<TopicPartitionId>, Rejection> {
        self.sessions.create(key.clone(), partitions, connection, self.config.max_sessions)?;
        Ok(self.sessions.get_mut(key).map(|session| session.partitions()).unwrap_or_default())
    }

    /// Advances and updates a member's session, and returns the partitions to read.
    ///
    /// # Errors
    ///
    /// Returns `SHARE_SESSION_NOT_FOUND` or `INVALID_SHARE_SESSION_EPOCH`.
    pub(crate) fn update_session(
        &mut self,
        key: &SessionKey,
        epoch: i32,
        added: &[TopicPartitionId],
        forgotten: &SortedSet<TopicPartitionId>,
    ) -> Result<Vec<TopicPartitionId>, Rejection> {
        let session = self.sessions.advance_epoch(key, epoch)?;
        session.update(added, forgotten);
        Ok(session.partitions())
    }

    /// Returns the partitions of a member's session.
    pub(crate) fn session_partitions(&self, key: &SessionKey) -> Vec<TopicPartitionId> {
        self.sessions.partitions(key)
    }

    /// Checks that a member has a session.
    pub(crate) fn check_session(&self, key: &SessionKey) -> Result<(), Rejection> {
        if self.sessions.contains(key) { Ok(()) } else { Err(session_not_found(key)) }
    }

    /// Returns the number of pending requests.
    pub(crate) fn pending_count(&self) -> usize {
        self.pending.len()
    }

    /// Runs one pending action of the current step. Returns `false` if there is none.
    pub(crate) fn run_next_action(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
    ) -> bool {
        if let Some((callback, response)) = self.persister.completed.pop_front() {
            self.on_response(replica_manager, services, ctx, callback, response);
            return true;
        }
        if let Some(write) = self.dlq.completed.pop_front() {
            self.archive_dead_lettered(services, ctx, &write);
            return true;
        }
        if let Some((partition, lost)) = replica_manager.share_notifications.pop_first() {
            self.on_log_changed(replica_manager, services, ctx, partition, lost);
            return true;
        }
        if let Some(id) = self.checks.pop_first() {
            self.check(replica_manager, services, ctx, id, false);
            return true;
        }
        self.persister.send_awaiting_topic(services, ctx)
    }

    /// Releases the records whose acquisition lock has expired.
    pub(crate) fn expire_locks(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        key: &SharePartitionKey,
    ) {
        let limits = self.config.limits(services.image(), &key.group);
        let Some(cached) = self.partitions.get_mut(key) else { return };
        let changes = cached.partition.expire(limits, ctx.now);
        let instance = cached.instance;
        self.schedule_lock_expiry(key);
        if changes.is_empty() {
            return;
        }
        trace_changes(services, ctx, key, &changes, ShareRecordCause::LockTimedOut);
        report_expired_locks(services, ctx, key, &changes, limits.lock_ms);
        report_delivery_limit(services, ctx, &self.config, key, &changes);
        self.persist(services, ctx, key, changes, |changes| {
            Callback::Applied(key.clone(), instance, changes)
        });
        self.wake(key);
    }

    /// Writes a share-partition's state changes to the share coordinator.
    pub(super) fn persist(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        key: &SharePartitionKey,
        changes: Vec<StateBatch>,
        callback: impl FnOnce(Vec<StateBatch>) -> Callback,
    ) {
        let Some(CachedSharePartition { partition, .. }) = self.partitions.get(key) else { return };
        let operation = partition.write_operation(&changes);
        ctx.wait(WaitReason::ShareState);
        self.persister.enqueue(services, ctx, key.clone(), operation, callback(changes));
    }

    /// Schedules the timer for the next acquisition lock expiry.
    pub(super) fn schedule_lock_expiry(&mut self, key: &SharePartitionKey) {
        match self.partitions.get(key).and_then(|cached| cached.partition.first_lock_expiry()) {
            Some(at) => self.locks.set(key.clone(), at),
            None => drop(self.locks.cancel(key)),
        }
    }

    /// Schedules a recheck of the fetches waiting on a share-partition.
    pub(super) fn wake(&mut self, key: &SharePartitionKey) {
        let watch = WatchKey::Group(key.clone());
        self.checks.extend(self.pending_count.watchers(watch.clone()..=watch).into_iter().map(|(_, id)| id));
    }

    fn on_log_changed(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        (topic, partition): TopicPartitionId,
        lost: bool,
    ) {
        if lost {
            let keys =
                self.partitions.keys().filter(|key| key.topic_id == topic && key.partition == partition);
            for key in keys.cloned().collect::<Vec<_>>() {
                self.drop_partition(replica_manager, services, ctx, &key, "no longer the partition leader");
            }
        }
        let watch = WatchKey::Log(topic, partition);
        self.checks.extend(self.pending_count.watchers(watch.clone()..=watch).into_iter().map(|(_, id)| id));
    }

    /// Drops a share-partition from the cache. The next fetch reloads its state.
    pub(super) fn drop_partition(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        key: &SharePartitionKey,
        cause: &'static str,
    ) {
        let Some(cached) = self.partitions.remove(key) else { return };
        if cached.partition.has_dead_letters() {
            self.draining.insert(cached.instance, cached);
        }
        self.locks.cancel(key);
        replica_manager.has_share_listeners = !self.partitions.is_empty();
        if ctx.tracing() {
            let (group, partition) = (key.group.clone(), trace_name(services, key));
            ctx.trace(ShareEvent::SharePartitionDropped { group, partition, cause });
        }
        self.wake(key);
    }

    /// Returns the share-partition for a fetch, and starts loading it if it is not cached.
    pub(super) fn partition(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        key: &SharePartitionKey,
    ) -> Result<&mut CachedSharePartition, Rejection> {
        if !self.partitions.contains_key(key) {
            let topic =
                services.metadata().topic_name(key.topic_id).ok_or_else(|| unknown_topic_id(key.topic_id))?;
            let partition =
                replica_manager.replica(services, &TopicPartition { topic, partition: key.partition })?;
            partition.check_leader()?;
            let leader_epoch = partition.leader_epoch;
            let instance = self.next_id;
            self.next_id += 1;
            let cached = CachedSharePartition {
                instance,
                partition: SharePartition::new(leader_epoch),
                loading_for: None,
            };
            self.partitions.insert(key.clone(), cached);
            replica_manager.has_share_listeners = true;
            let callback = Callback::Load(key.clone(), instance);
            self.persister.enqueue(
                services,
                ctx,
                key.clone(),
                ShareStateRequest::Read { leader_epoch },
                callback,
            );
        }
        self.partitions.get_mut(key).ok_or_else(replica_removed)
    }

    fn on_response(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        callback: Callback,
        response: ShareStateResult,
    ) {
        self.draining.retain(|_, cached| cached.partition.has_dead_letters());
        match callback {
            Callback::Load(key, instance) => {
                self.on_loaded(replica_manager, services, ctx, &key, instance, &response)
            }
            Callback::Changes(key, instance, changes, response_slot) => {
                let failure = state_failure(services, &key, "written", &response);
                let written = failure.is_none();
                let mut moved = false;
                if let Some(cached) = self.get_instance(&key, instance) {
                    moved = cached.partition.complete_transitions(&changes, written, ctx.now);
                    self.schedule_lock_expiry(&key);
                }
                if written {
                    report_delivery_limit(services, ctx, &self.config, &key, &changes);
                    self.send_dead_letters(replica_manager, services, ctx, &key, instance, &changes);
                }
                let error = failure.as_ref().map_or(ErrorCode::None, |rejection| rejection.code);
                if !written {
                    self.fence(replica_manager, services, ctx, &key, error);
                }
                if moved || !written {
                    self.wake(&key);
                }
                if let Some((pending, slot)) = response_slot {
                    if let Some(rejection) = &failure {
                        self.reject(ctx, pending, rejection);
                    }
                    self.on_acknowledgements_persisted(
                        services,
                        ctx,
                        pending,
                        slot,
                        error,
                        response.message.filter(|_| !written),
                    );
                }
            }
            // The persister aggregates these itself.
            Callback::Group(_) => {}
            Callback::Applied(key, instance, changes) => {
                if let Some(cached) = self.get_instance(&key, instance)
                    && cached.partition.on_expiry_persisted()
                {
                    self.wake(&key);
                }
                self.send_dead_letters(replica_manager, services, ctx, &key, instance, &changes);
            }
        }
    }

    pub(super) fn get_instance(
        &mut self,
        key: &SharePartitionKey,
        instance: u64,
    ) -> Option<&mut CachedSharePartition> {
        let current = self.partitions.get_mut(key).filter(|cached| cached.instance == instance);
        current.or_else(|| self.draining.get_mut(&instance))
    }

    /// Drops a share-partition if the error means that it has been fenced
    /// (`fencedSharePartitionHandler`).
    pub(super) fn fence(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        key: &SharePartitionKey,
        error: ErrorCode,
    ) {
        if matches!(
            error,
            ErrorCode::NotLeaderOrFollower
                | ErrorCode::FencedStateEpoch
                | ErrorCode::GroupIdNotFound
                | ErrorCode::UnknownTopicOrPartition
        ) {
            self.drop_partition(replica_manager, services, ctx, key, "fenced by the share coordinator");
        }
    }

    fn on_loaded(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        key: &SharePartitionKey,
        instance: u64,
        response: &ShareStateResult,
    ) {
        let max_deliveries = self.config.limits(services.image(), &key.group).max_deliveries;
        let Some(cached) = self.get_instance(key, instance) else { return };
        let leader_epoch = cached.partition.leader_epoch;
        let loaded = match state_failure(services, key, "read", response) {
            Some(rejection) => Err(rejection),
            None => start_offset(replica_manager, services, ctx, key, leader_epoch, response.start_offset),
        };
        let loaded = loaded.and_then(|start| {
            if cached.partition.load(response.state_epoch, start, &response.batches, max_deliveries) {
                return Ok(start);
            }
            let (group, name) = (&key.group, trace_name(services, key));
            let reason =
                format!("the stored state of group {group} for {name} has invalid batches for the start offset {start}");
            Err(Rejection::new(ErrorCode::UnknownServerError, reason))
        });
        let loading_for = cached.loading_for.take();
        match loaded {
            Ok(start_offset) => {
                if ctx.tracing() {
                    let (group, partition) = (key.group.clone(), trace_name(services, key));
                    ctx.trace(ShareEvent::SharePartitionLoaded { group, partition, start_offset });
                }
                self.wake(key);
                // Records that were being dead-lettered when the state was written may or may not
                // have reached the queue, so send them again.
                self.send_dead_letters(replica_manager, services, ctx, key, instance, &response.batches);
            }
            Err(rejection) => {
                if let Some(DelayedOperation::Fetch(op)) =
                    loading_for.and_then(|id| self.pending_count.get_mut(id))
                {
                    op.failed.insert((key.topic_id, key.partition), rejection.code);
                    let pending = op.pending;
                    self.reject(ctx, pending, &rejection);
                }
                self.drop_partition(
                    replica_manager,
                    services,
                    ctx,
                    key,
                    "the share-partition state could not be read",
                );
            }
        }
    }

    /// Ends the session of a closed connection and releases its records.
    pub(crate) fn on_disconnect(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        connection: ConnectionId,
    ) {
        if let Some(id) = self.parked.remove(&connection)
            && let Some(DelayedOperation::Fetch(op)) = self.pending_count.take(id)
        {
            self.pending.remove(&op.pending);
        }
        let Some((key, live)) = self.sessions.disconnect(connection) else { return };
        if live {
            let session = Removed::ShareSession { group: key.0.clone(), member: key.1.clone() };
            ctx.report_removal(session, "the connection that had opened it closed");
            self.release_session(services, ctx, &key, "connection closed".into());
        }
        let group = key.0;
        if !self.sessions.has_group(&group) {
            let from = SharePartitionKey {
                group: group.clone(),
                topic_id: klamm_wire::Uuid::nil(),
                partition: i32::MIN,
            };
            let group_partitions = self.partitions.range(from..).take_while(|(key, _)| key.group == group);
            for key in group_partitions.map(|(key, _)| key.clone()).collect::<Vec<_>>() {
                self.drop_partition(replica_manager, services, ctx, &key, "the group has no session left");
            }
        }
    }

    /// Ends a member's session and releases its records.
    pub(super) fn release_session(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        (group, member): &SessionKey,
        cause: ShareRecordCause,
    ) {
        let Some(session) = self.sessions.remove(&(group.clone(), member.clone())) else { return };
        let limits = self.config.limits(services.image(), group);
        for (topic_id, partition) in session.partitions() {
            let key = SharePartitionKey { group: group.clone(), topic_id, partition };
            let Some(cached) = self.partitions.get_mut(&key) else { continue };
            let changes = cached.partition.release(member, limits);
            let instance = cached.instance;
            if changes.is_empty() {
                continue;
            }
            trace_changes(services, ctx, &key, &changes, cause);
            self.persist(services, ctx, &key, changes, |changes| {
                Callback::Changes(key.clone(), instance, changes, None)
            });
            self.wake(&key);
        }
    }
}

/// Returns this broker's replica of a share-partition.
pub(super) fn local_replica<'a>(
    replica_manager: &'a ReplicaManager,
    services: &BrokerServices,
    (topic_id, partition): TopicPartitionId,
) -> Result<&'a Partition, Rejection> {
    let replicas = &replica_manager.replicas;
    replicas.slot_by_id(topic_id, partition).and_then(|slot| replicas.get(slot)).ok_or_else(|| {
        let metadata = services.metadata();
        let rejection = match metadata.topic_name(topic_id).map(|topic| TopicPartition { topic, partition }) {
            Some(name) => {
                let missing = replica_manager.find_replica(services, &name).err();
                missing.unwrap_or(MissingReplica::NotHosted).rejection(metadata, &name)
            }
            None => unknown_topic_id(topic_id),
        };
        rejection.with_code(ErrorCode::NotLeaderOrFollower)
    })
}

/// Returns a share-partition's start offset: the stored one, or else the one that the group's
/// offset reset strategy selects.
fn start_offset(
    replica_manager: &mut ReplicaManager,
    services: &mut BrokerServices,
    ctx: &mut Ctx<'_>,
    key: &SharePartitionKey,
    leader_epoch: i32,
    stored: i64,
) -> Result<i64, Rejection> {
    if stored != UNINITIALIZED_START_OFFSET {
        return Ok(stored);
    }
    let reset = offset_reset(&services.image().configs, &key.group);
    let partition = local_replica(replica_manager, services, (key.topic_id, key.partition))?;
    partition.check_leader()?;
    partition.check_epoch(Some(leader_epoch)).map_err(|error| error.rejection(partition))?;
    let timestamp = match reset {
        OffsetReset::Latest => return Ok(partition.log.high_watermark()),
        OffsetReset::Earliest => special_timestamp::EARLIEST,
        OffsetReset::ByDuration(millis) => ctx.wall.millis().saturating_sub(millis).max(0),
    };
    let dir = partition.dir;
    match partition.log.fetch_offset_by_timestamp(&*services.storage.disk, timestamp) {
        Ok(Some(found)) if found.offset >= 0 => Ok(found.offset),
        Ok(_) => {
            let reason = format!(
                "share.auto.offset.reset of group {} selects the timestamp {timestamp}, and {} has no record at or after it",
                key.group, partition.name
            );
            Err(Rejection::new(ErrorCode::OffsetNotAvailable, reason))
        }
        Err(error) => {
            let rejection = read_failure(&partition.name, &error);
            if let ReadError::Log(error) = error {
                replica_manager.on_log_failure(services, ctx, dir, &error);
            }
            Err(rejection)
        }
    }
}

/// Returns the topic partition of a share-partition, for trace events and reasons.
pub(super) fn trace_name(services: &BrokerServices, key: &SharePartitionKey) -> TopicPartition {
    let topic =
        services.metadata().topic_name(key.topic_id).unwrap_or_else(|| StrBytes::from_static_str("?"));
    TopicPartition { topic, partition: key.partition }
}

/// Emits trace events for record state changes.
pub(super) fn trace_changes(
    services: &BrokerServices,
    ctx: &mut Ctx<'_>,
    key: &SharePartitionKey,
    changes: &[StateBatch],
    cause: ShareRecordCause,
) {
    if !ctx.tracing() {
        return;
    }
    for change in changes {
        let state = RecordState::from_id(change.state).map_or("?", RecordState::name);
        ctx.trace(ShareEvent::ShareRecordsChanged {
            group: key.group.clone(),
            partition: trace_name(services, key),
            first: change.first,
            last: change.last,
            state,
            deliveries: change.count,
            cause,
        });
    }
}

/// Emits trace events for renewed acquisition locks.
pub(super) fn trace_renewed(
    services: &BrokerServices,
    ctx: &mut Ctx<'_>,
    key: &SharePartitionKey,
    member: &StrBytes,
    renewed: &[OffsetRange],
) {
    if !ctx.tracing() {
        return;
    }
    for (first, last) in renewed {
        ctx.trace(ShareEvent::ShareRecordsRenewed {
            group: key.group.clone(),
            member: member.clone(),
            partition: trace_name(services, key),
            first: *first,
            last: *last,
        });
    }
}
