//! The share-partitions that this broker leads, their members' sessions, and the delayed share
//! fetches (`SharePartitionManager`).

use klamm_log::{ReadError, special_timestamp};
use klamm_node::{ConnectionId, Ctx, ShareEvent, TimerTable, TopicPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ErrorCode, StrBytes};

use super::acquire::Span;
use super::config::{OffsetReset, ShareConfig, offset_reset};
use super::dead_letters::DeadLetters;
use super::partition::SharePartition;
use super::partition_ends::PartitionEnds;
use super::persister::{Done, Persister};
use super::session::{SessionKey, ShareSessions, TopicPartitionId};
use super::waiting::{Pending, PendingId, Wait, Watch};
use crate::base::Base;
use crate::config::BrokerConfig;
use crate::replication::Replication;
use crate::replication::purgatory::{OpId, Purgatory};
use klamm_coordinator::share_coordinator::ask::{Answer, Ask};
use klamm_coordinator::share_coordinator::key::SharePartitionKey;
use klamm_coordinator::share_coordinator::state::{StateBatch, UNINITIALIZED_START_OFFSET};

/// A cached share-partition, with an instance ID that is never reused.
#[derive(Debug, Clone)]
pub(super) struct Held {
    pub(super) instance: u64,
    pub(super) partition: SharePartition,
    /// The fetch that triggered loading. It gets the error if loading fails.
    pub(super) loading_for: Option<OpId>,
}

/// The share-partitions that this broker leads.
#[derive(Debug, Clone)]
pub(crate) struct SharePartitionManager {
    pub(super) config: ShareConfig,
    pub(super) sessions: ShareSessions,
    pub(super) partitions: SortedMap<SharePartitionKey, Held>,
    pub(super) waiting: Purgatory<Watch, Wait>,
    pub(super) parked: SortedMap<ConnectionId, OpId>,
    pub(super) pending: SortedMap<PendingId, Pending>,
    pub(super) next_id: u64,
    /// Delayed fetches to recheck before the step ends.
    pub(super) checks: SortedSet<OpId>,
    /// Requests to share coordinators.
    pub(crate) persister: Persister,
    /// Pending writes to dead-letter queues.
    pub(crate) dead_letters: DeadLetters,
    /// Share-partitions that were dropped with dead-letter writes still pending, by instance ID.
    pub(super) forgotten: SortedMap<u64, Held>,
    /// End offset lookups, used to compute a group's lag.
    pub(crate) ends: PartitionEnds,
    /// The next acquisition lock expiry of each share-partition.
    pub(crate) locks: TimerTable<SharePartitionKey>,
}

impl SharePartitionManager {
    pub(crate) fn new(config: &BrokerConfig) -> Self {
        Self {
            config: ShareConfig::new(config),
            sessions: ShareSessions::default(),
            partitions: SortedMap::new(),
            waiting: Purgatory::default(),
            parked: SortedMap::new(),
            pending: SortedMap::new(),
            next_id: 0,
            checks: SortedSet::new(),
            persister: Persister::default(),
            dead_letters: DeadLetters::default(),
            forgotten: SortedMap::new(),
            ends: PartitionEnds::default(),
            locks: TimerTable::default(),
        }
    }

    /// Returns the number of delayed fetches and the total number of keys that they watch.
    pub(crate) fn delayed_fetches(&self) -> (usize, usize) {
        let fetches = self.waiting.iter().filter(|(_, wait, _)| matches!(wait, Wait::Fetch(_)));
        (fetches.count(), self.waiting.watched())
    }

    /// Creates a member's session with these partitions, and returns the partitions to read.
    ///
    /// # Errors
    ///
    /// Returns `SHARE_SESSION_LIMIT_REACHED` if there are too many sessions.
    pub(crate) fn begin_session(
        &mut self,
        key: &SessionKey,
        partitions: &[TopicPartitionId],
        connection: Option<ConnectionId>,
    ) -> Result<Vec<TopicPartitionId>, ErrorCode> {
        self.sessions.create(key.clone(), partitions, connection, self.config.max_sessions)?;
        Ok(self.sessions.get_mut(key).map(|session| session.partitions()).unwrap_or_default())
    }

    /// Advances and updates a member's session, and returns the partitions to read.
    ///
    /// # Errors
    ///
    /// Returns `SHARE_SESSION_NOT_FOUND` or `INVALID_SHARE_SESSION_EPOCH`.
    pub(crate) fn go_on(
        &mut self,
        key: &SessionKey,
        epoch: i32,
        added: &[TopicPartitionId],
        forgotten: &SortedSet<TopicPartitionId>,
    ) -> Result<Vec<TopicPartitionId>, ErrorCode> {
        let session = self.sessions.go_on(key, epoch)?;
        session.update(added, forgotten);
        Ok(session.partitions())
    }

    /// Whether a member has a session.
    pub(crate) fn has_session(&self, key: &SessionKey) -> bool {
        self.sessions.contains(key)
    }

    /// Returns the number of pending requests.
    pub(crate) fn waiting(&self) -> usize {
        self.pending.len()
    }

    /// Returns the number of open sessions.
    pub(crate) fn sessions(&self) -> usize {
        self.sessions.len()
    }

    /// Runs one pending action of the current step. Returns `false` if there is none.
    pub(crate) fn settle_one(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
    ) -> bool {
        if let Some((done, answer)) = self.persister.answered.pop_front() {
            self.on_answer(replication, base, ctx, done, answer);
            return true;
        }
        if let Some(told) = self.dead_letters.told.pop_front() {
            self.archive_told(base, ctx, &told);
            return true;
        }
        if let Some((partition, lost)) = replication.watched_changes.pop_first() {
            self.on_log_changed(replication, base, ctx, partition, lost);
            return true;
        }
        if let Some(id) = self.checks.pop_first() {
            self.check(replication, base, ctx, id, false);
            return true;
        }
        self.persister.ask_with_topic(base, ctx)
    }

    /// Releases the records whose acquisition lock has expired.
    pub(crate) fn expire_locks(&mut self, base: &mut Base, ctx: &mut Ctx<'_>, key: &SharePartitionKey) {
        let limits = self.config.limits(base.image(), &key.group);
        let Some(held) = self.partitions.get_mut(key) else { return };
        let changes = held.partition.expire(limits, ctx.now);
        let instance = held.instance;
        self.watch_locks(key);
        if changes.is_empty() {
            return;
        }
        trace_changes(base, ctx, key, &changes, "acquisition lock timed out");
        self.persist(base, ctx, key, changes, |changes| Done::Settled(key.clone(), instance, changes));
        self.wake(key);
    }

    /// Writes a share-partition's state changes to the share coordinator.
    pub(super) fn persist(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        key: &SharePartitionKey,
        changes: Vec<StateBatch>,
        done: impl FnOnce(Vec<StateBatch>) -> Done,
    ) {
        let Some(Held { partition, .. }) = self.partitions.get(key) else { return };
        let ask = partition.to_keep(&changes);
        self.persister.ask(base, ctx, key.clone(), ask, done(changes));
    }

    /// Schedules the timer for the next acquisition lock expiry.
    pub(super) fn watch_locks(&mut self, key: &SharePartitionKey) {
        match self.partitions.get(key).and_then(|held| held.partition.first_lock()) {
            Some(at) => self.locks.set(key.clone(), at),
            None => drop(self.locks.cancel(key)),
        }
    }

    /// Schedules a recheck of the fetches waiting on a share-partition.
    pub(super) fn wake(&mut self, key: &SharePartitionKey) {
        let watch = Watch::Group(key.clone());
        self.checks.extend(self.waiting.watchers(watch.clone()..=watch).into_iter().map(|(_, id)| id));
    }

    fn on_log_changed(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        (topic, partition): TopicPartitionId,
        lost: bool,
    ) {
        if lost {
            let keys =
                self.partitions.keys().filter(|key| key.topic_id == topic && key.partition == partition);
            for key in keys.cloned().collect::<Vec<_>>() {
                self.drop_partition(replication, base, ctx, &key, "not the partition's leader any more");
            }
        }
        let watch = Watch::Log(topic, partition);
        self.checks.extend(self.waiting.watchers(watch.clone()..=watch).into_iter().map(|(_, id)| id));
    }

    /// Drops a share-partition from the cache. The next fetch reloads its state.
    pub(super) fn drop_partition(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        key: &SharePartitionKey,
        cause: &'static str,
    ) {
        let Some(held) = self.partitions.remove(key) else { return };
        if held.partition.has_dead_letters() {
            self.forgotten.insert(held.instance, held);
        }
        self.locks.cancel(key);
        replication.is_watched = !self.partitions.is_empty();
        if ctx.tracing() {
            let (group, partition) = (key.group.clone(), trace_name(base, key));
            ctx.trace(ShareEvent::SharePartitionDropped { group, partition, cause });
        }
        self.wake(key);
    }

    /// Returns the share-partition for a fetch, and starts loading it if it is not cached.
    pub(super) fn partition(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        key: &SharePartitionKey,
    ) -> Result<&mut Held, ErrorCode> {
        if !self.partitions.contains_key(key) {
            let name = TopicPartition {
                topic: base.metadata().topic_name(key.topic_id).ok_or(ErrorCode::UnknownTopicId)?,
                partition: key.partition,
            };
            let slot = replication.local_partition(base, &name)?;
            let partition = replication.replicas.get(slot).ok_or(ErrorCode::NotLeaderOrFollower)?;
            if !partition.is_leader() {
                return Err(ErrorCode::NotLeaderOrFollower);
            }
            let leader_epoch = partition.leader_epoch;
            let instance = self.next_id;
            self.next_id += 1;
            let held = Held { instance, partition: SharePartition::new(leader_epoch), loading_for: None };
            self.partitions.insert(key.clone(), held);
            replication.is_watched = true;
            let done = Done::Load(key.clone(), instance);
            self.persister.ask(base, ctx, key.clone(), Ask::Read { leader_epoch }, done);
        }
        self.partitions.get_mut(key).ok_or(ErrorCode::NotLeaderOrFollower)
    }

    fn on_answer(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        done: Done,
        answer: Answer,
    ) {
        self.forgotten.retain(|_, held| held.partition.has_dead_letters());
        match done {
            Done::Load(key, instance) => self.on_loaded(replication, base, ctx, &key, instance, &answer),
            Done::Changes(key, instance, changes, place) => {
                let written = answer.error == ErrorCode::None;
                let mut moved = false;
                if let Some(held) = self.held(&key, instance) {
                    moved = held.partition.end_changes(&changes, written, ctx.now);
                    self.watch_locks(&key);
                }
                if written {
                    self.send_dead_letters(replication, base, ctx, &key, instance, &changes);
                }
                let error = persister_error(answer.error);
                if !written {
                    self.fence(replication, base, ctx, &key, error);
                }
                if moved || !written {
                    self.wake(&key);
                }
                if let Some((pending, slot)) = place {
                    self.acknowledged(base, ctx, pending, slot, error, answer.message.filter(|_| !written));
                }
            }
            // The persister aggregates these itself.
            Done::Group(_) => {}
            Done::Settled(key, instance, changes) => {
                if let Some(held) = self.held(&key, instance)
                    && held.partition.expiry_written()
                {
                    self.wake(&key);
                }
                self.send_dead_letters(replication, base, ctx, &key, instance, &changes);
            }
        }
    }

    pub(super) fn held(&mut self, key: &SharePartitionKey, instance: u64) -> Option<&mut Held> {
        let current = self.partitions.get_mut(key).filter(|held| held.instance == instance);
        current.or_else(|| self.forgotten.get_mut(&instance))
    }

    /// Drops a share-partition if the error means that it has been fenced
    /// (`fencedSharePartitionHandler`).
    pub(super) fn fence(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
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
            self.drop_partition(replication, base, ctx, key, "fenced by the share coordinator");
        }
    }

    fn on_loaded(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        key: &SharePartitionKey,
        instance: u64,
        answer: &Answer,
    ) {
        let max_deliveries = self.config.limits(base.image(), &key.group).max_deliveries;
        let Some(held) = self.held(key, instance) else { return };
        let leader_epoch = held.partition.leader_epoch;
        let loaded = match answer.error {
            ErrorCode::None => start_offset(replication, base, ctx, key, leader_epoch, answer.start_offset)
                .and_then(|start| {
                    let loaded =
                        held.partition.load(answer.state_epoch, start, &answer.batches, max_deliveries);
                    if loaded { Ok(start) } else { Err(ErrorCode::UnknownServerError) }
                }),
            error => Err(persister_error(error)),
        };
        let loading_for = held.loading_for.take();
        match loaded {
            Ok(start_offset) => {
                if ctx.tracing() {
                    let (group, partition) = (key.group.clone(), trace_name(base, key));
                    ctx.trace(ShareEvent::SharePartitionLoaded { group, partition, start_offset });
                }
                self.wake(key);
                // Records that were being dead-lettered when the state was written may or may not
                // have reached the queue, so send them again.
                self.send_dead_letters(replication, base, ctx, key, instance, &answer.batches);
            }
            Err(error) => {
                if let Some(Wait::Fetch(op)) = loading_for.and_then(|id| self.waiting.get_mut(id)) {
                    op.failed.insert((key.topic_id, key.partition), error);
                }
                self.drop_partition(replication, base, ctx, key, "its state could not be read");
            }
        }
    }

    /// Ends the session of a closed connection and releases its records.
    pub(crate) fn on_disconnect(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        connection: ConnectionId,
    ) {
        if let Some(id) = self.parked.remove(&connection)
            && let Some(Wait::Fetch(op)) = self.waiting.take(id)
        {
            self.pending.remove(&op.pending);
        }
        let Some((key, live)) = self.sessions.disconnect(connection) else { return };
        if live {
            self.release_session(base, ctx, &key, "connection closed");
        }
        let group = key.0;
        if !self.sessions.has_group(&group) {
            let from = SharePartitionKey {
                group: group.clone(),
                topic_id: klamm_wire::Uuid::nil(),
                partition: i32::MIN,
            };
            let of_group = self.partitions.range(from..).take_while(|(key, _)| key.group == group);
            for key in of_group.map(|(key, _)| key.clone()).collect::<Vec<_>>() {
                self.drop_partition(replication, base, ctx, &key, "the group has no session left");
            }
        }
    }

    /// Ends a member's session and releases its records.
    pub(super) fn release_session(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        (group, member): &SessionKey,
        cause: &'static str,
    ) {
        let Some(session) = self.sessions.remove(&(group.clone(), member.clone())) else { return };
        let limits = self.config.limits(base.image(), group);
        for (topic_id, partition) in session.partitions() {
            let key = SharePartitionKey { group: group.clone(), topic_id, partition };
            let Some(held) = self.partitions.get_mut(&key) else { continue };
            let changes = held.partition.release(member, limits);
            let instance = held.instance;
            if changes.is_empty() {
                continue;
            }
            trace_changes(base, ctx, &key, &changes, cause);
            self.persist(base, ctx, &key, changes, |changes| {
                Done::Changes(key.clone(), instance, changes, None)
            });
            self.wake(&key);
        }
    }
}

/// Returns a share-partition's start offset: the stored one, or else the one that the group's
/// offset reset strategy selects.
fn start_offset(
    replication: &mut Replication,
    base: &mut Base,
    ctx: &mut Ctx<'_>,
    key: &SharePartitionKey,
    leader_epoch: i32,
    stored: i64,
) -> Result<i64, ErrorCode> {
    if stored != UNINITIALIZED_START_OFFSET {
        return Ok(stored);
    }
    let reset = offset_reset(&base.image().configs, &key.group);
    let slot =
        replication.replicas.slot_by_id(key.topic_id, key.partition).ok_or(ErrorCode::NotLeaderOrFollower)?;
    let partition = replication.replicas.get(slot).ok_or(ErrorCode::NotLeaderOrFollower)?;
    if !partition.is_leader() {
        return Err(ErrorCode::NotLeaderOrFollower);
    }
    partition.check_epoch(Some(leader_epoch))?;
    let timestamp = match reset {
        OffsetReset::Latest => return Ok(partition.log.high_watermark()),
        OffsetReset::Earliest => special_timestamp::EARLIEST,
        OffsetReset::ByDuration(millis) => ctx.wall.millis().saturating_sub(millis).max(0),
    };
    let dir = partition.dir;
    match partition.log.fetch_offset_by_timestamp(&*base.storage.disk, timestamp) {
        Ok(Some(found)) if found.offset >= 0 => Ok(found.offset),
        Ok(_) => Err(ErrorCode::OffsetNotAvailable),
        Err(error) => {
            let code = error.code();
            if let ReadError::Log(error) = error {
                replication.on_log_failure(base, ctx, dir, &error);
            }
            Err(code)
        }
    }
}

/// Maps a share coordinator error to the error returned to the member
/// (`SharePartition.fetchPersisterError`).
const fn persister_error(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::NotCoordinator
        | ErrorCode::CoordinatorNotAvailable
        | ErrorCode::CoordinatorLoadInProgress => ErrorCode::CoordinatorNotAvailable,
        ErrorCode::FencedLeaderEpoch | ErrorCode::FencedStateEpoch => ErrorCode::NotLeaderOrFollower,
        ErrorCode::None | ErrorCode::GroupIdNotFound | ErrorCode::UnknownTopicOrPartition => error,
        _ => ErrorCode::UnknownServerError,
    }
}

/// Returns the topic partition of a share-partition, for trace events.
pub(super) fn trace_name(base: &Base, key: &SharePartitionKey) -> TopicPartition {
    let topic = base.metadata().topic_name(key.topic_id).unwrap_or_else(|| StrBytes::from_static_str("?"));
    TopicPartition { topic, partition: key.partition }
}

/// Emits trace events for record state changes.
pub(super) fn trace_changes(
    base: &Base,
    ctx: &mut Ctx<'_>,
    key: &SharePartitionKey,
    changes: &[StateBatch],
    cause: &'static str,
) {
    if !ctx.tracing() {
        return;
    }
    for change in changes {
        let state = super::record_state::RecordState::from_id(change.state).map_or("?", |state| state.name());
        ctx.trace(ShareEvent::ShareRecordsChanged {
            group: key.group.clone(),
            partition: trace_name(base, key),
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
    base: &Base,
    ctx: &mut Ctx<'_>,
    key: &SharePartitionKey,
    member: &StrBytes,
    renewed: &[Span],
) {
    if !ctx.tracing() {
        return;
    }
    for (first, last) in renewed {
        ctx.trace(ShareEvent::ShareRecordsRenewed {
            group: key.group.clone(),
            member: member.clone(),
            partition: trace_name(base, key),
            first: *first,
            last: *last,
        });
    }
}
