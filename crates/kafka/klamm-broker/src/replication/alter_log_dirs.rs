//! Moves a replica between log directories (`ReplicaAlterLogDirsThread`, KIP-113, KIP-858).
//!
//! The replica's records are copied in chunks into a future log in the target directory. When the
//! future log has caught up, the broker reports the new directory to the controller. Once the
//! metadata confirms it and the future log is still caught up, it replaces the current log.

use std::time::Duration;

use klamm_common::{Ctx, Rejection, TopicIdPartition, TraceKind};
use klamm_log::{Disk, FetchIsolation, Log, LogError, ReadError};
use klamm_wire::ErrorCode;

use super::ReplicaManager;
use super::partition::future::{FutureReplica, Promotion};
use super::partition::{Changes, Slot};
use super::rejections::{log_failure, offline_directory, replica_removed};
use super::timers::Timer;
use crate::services::BrokerServices;
use crate::storage::log_dirs::Dir;

/// The delay between two chunks of a copy.
const COPY_INTERVAL: Duration = Duration::from_millis(1);
/// The delay before retrying a throttled copy.
const THROTTLE_BACKOFF: Duration = Duration::from_millis(100);

impl ReplicaManager {
    /// Starts moving a replica to another directory, or changes the target of a move
    /// (`ReplicaManager.alterReplicaLogDirs`).
    pub(crate) fn alter_log_dir(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        to: Dir,
    ) -> Result<(), Rejection> {
        let now = ctx.wall.millis();
        let Some(partition) = self.replicas.get(slot) else {
            return Err(replica_removed().with_code(ErrorCode::ReplicaNotAvailable));
        };
        let (from, name, topic_id) = (partition.dir, partition.name.clone(), partition.topic_id);
        let current_target = partition.future.as_ref().map(|future| future.dir);
        if current_target.is_some_and(|current_target| current_target != to) {
            self.drop_future(services, ctx, slot, true);
        }
        if from == to || current_target == Some(to) {
            return Ok(());
        }
        // The future log may already exist in an offline directory.
        if services.storage.dirs.any_offline() {
            let reason =
                format!("a log directory of the broker is offline, and may have a future log of {name}");
            return Err(Rejection::new(ErrorCode::KafkaStorageError, reason));
        }
        let config = self.replicas.get(slot).map(|partition| partition.log.config().clone());
        let (Some(config), Some(manager)) = (config, services.storage.dirs.manager_mut(to)) else {
            return Err(offline_directory(&services.storage.dirs.path(to)));
        };
        let disk = &mut *services.storage.disk;
        let created =
            manager.create_future_log(disk, &name.topic, name.partition, Some(topic_id), config, now);
        let log = match created {
            Ok(log) => log,
            Err(error) => {
                self.on_log_failure(services, ctx, to, &error);
                return Err(log_failure(&name, &error));
            }
        };
        let directory = services.storage.dirs.path(to);
        ctx.trace(TraceKind::ReplicaMoveBegan { partition: name, directory });
        self.start_copy(services, ctx, slot, to, log)
    }

    /// Starts filling a future log. Aborts any compaction, since the current log is about to be
    /// replaced.
    pub(crate) fn start_copy(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        dir: Dir,
        log: Log,
    ) -> Result<(), Rejection> {
        let Some(partition) = self.replicas.get_mut(slot) else {
            return Err(replica_removed().with_code(ErrorCode::ReplicaNotAvailable));
        };
        let from = partition.dir;
        let ended = partition.log.abort_cleaning(&mut *services.storage.disk);
        partition.future = Some(Box::new(FutureReplica { dir, log, promotion: Promotion::Copying }));
        self.timers.set(Timer::MoveReplicas, ctx.now + COPY_INTERVAL);
        if let Err(error) = ended {
            let rejection = log_failure(&partition.name, &error).with_code(ErrorCode::KafkaStorageError);
            self.on_log_failure(services, ctx, from, &error);
            return Err(rejection);
        }
        Ok(())
    }

    /// Resumes a move that a restart interrupted. If the metadata already has the future log's
    /// directory, that log replaces the current one once it has caught up
    /// (`LogManager.recoverAbandonedFutureLogs`).
    pub(crate) fn resume_move(&mut self, services: &mut BrokerServices, ctx: &mut Ctx<'_>, slot: Slot) {
        let Some(partition) = self.replicas.get(slot) else { return };
        let (from, topic_id) = (partition.dir, partition.topic_id);
        let (config, name) = (partition.log.config().clone(), partition.name.clone());
        let Some((dir, mut loaded)) = services.storage.unclaimed_futures.remove(&name) else { return };
        if dir == from || loaded.topic_id != Some(topic_id) {
            return self.delete_log(services, ctx, dir, loaded.log);
        }
        loaded.log.update_config(config);
        // A directory failure here has already been traced, and ends the move.
        let _ = self.start_copy(services, ctx, slot, dir, loaded.log);
    }

    /// Cancels a move. If the new directory was reported to the controller, the old one is reported
    /// again.
    pub(crate) fn drop_future(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        delete: bool,
    ) {
        let Some(partition) = self.replicas.get_mut(slot) else { return };
        let Some(mut future) = partition.future.take() else { return };
        let (name, dir) = (partition.name.clone(), partition.dir);
        let key = TopicIdPartition { topic_id: partition.topic_id, partition: name.partition };
        if future.promotion == Promotion::Queued
            && let Some(id) = services.storage.dirs.id(dir)
        {
            services.controller_link.assignments.enqueue(key, id);
        }
        let directory = services.storage.dirs.path(future.dir);
        ctx.trace(TraceKind::ReplicaMoveEnded { partition: name, directory, moved: false });
        if delete {
            self.delete_log(services, ctx, future.dir, future.log);
        } else {
            future.log.close_without_flush(&mut *services.storage.disk);
        }
    }

    /// Copies one chunk of each moving replica, and finishes the moves that are complete.
    pub(crate) fn move_replicas(&mut self, services: &mut BrokerServices, ctx: &mut Ctx<'_>) {
        let moving: Vec<Slot> = self.replicas.moving().collect();
        let mut next_delay: Option<Duration> = None;
        for slot in moving {
            let now = ctx.wall.millis();
            let copy_start = self.copy_start(slot);
            let pause = if services.quotas.replication.alter_log_dirs.is_exceeded(now) {
                Some(THROTTLE_BACKOFF)
            } else {
                match self.copy_chunk(services, ctx, slot) {
                    Ok(true) => Some(COPY_INTERVAL),
                    Ok(false) => None,
                    Err((dir, error)) => {
                        self.on_log_failure(services, ctx, dir, &error);
                        None
                    }
                }
            };
            if self.copy_start(slot) != copy_start {
                // DeleteRecords also waits for the future log.
                if let Some(partition) = self.replicas.get_mut(slot) {
                    partition.changes.add(Changes::LOG_START);
                }
                self.replicas.enqueue_if_changed(slot);
            }
            next_delay = next_delay.into_iter().chain(pause).min();
        }
        if let Some(pause) = next_delay {
            self.timers.set(Timer::MoveReplicas, ctx.now + pause);
        }
    }

    /// Returns the log start offset of a replica's future log.
    fn copy_start(&self, slot: Slot) -> Option<i64> {
        Some(self.replicas.get(slot)?.future.as_ref()?.log.log_start_offset())
    }

    /// Schedules work on the future logs, after a replica's log or metadata has changed.
    pub(crate) fn schedule_moves(&mut self, ctx: &Ctx<'_>) {
        if self.timers.deadline(&Timer::MoveReplicas).is_none() {
            self.timers.set(Timer::MoveReplicas, ctx.now);
        }
    }

    /// Advances one move. Returns `true` if there is more to copy, or the failed directory on
    /// error.
    fn copy_chunk(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        slot: Slot,
    ) -> Result<bool, (Dir, LogError)> {
        let now = ctx.wall.millis();
        let max_bytes = usize::try_from(services.config.hot.replica_fetch_max_bytes).unwrap_or(0);
        let Some(partition) = self.replicas.get_mut(slot) else { return Ok(false) };
        let Some(future) = &mut partition.future else { return Ok(false) };
        let (from, to) = (partition.dir, future.dir);
        let disk = &mut *services.storage.disk;
        truncate_to_match(&partition.log, &mut future.log, disk, now).map_err(|error| (to, error))?;
        let (source, copy) = (&partition.log, &mut future.log);
        let offset = copy.log_end_offset();
        if offset < source.log_end_offset() {
            let read = source.read(disk, offset, max_bytes, FetchIsolation::LogEnd, true);
            let read = match read {
                Ok(read) => read,
                Err(ReadError::Log(error)) => return Err((from, error)),
                // The log start offset has advanced, so the next chunk starts there.
                Err(_) => return Ok(true),
            };
            let appended = copy.append_as_follower(disk, &read.records, partition.leader_epoch, now);
            if let Err(error) = appended {
                let error = error.storage.map_or_else(|| LogError::Invalid(error.message), |error| *error);
                return Err((to, error));
            }
            services.quotas.replication.alter_log_dirs.record(read.size, now);
        }
        copy.update_high_watermark(source.high_watermark());
        let behind = copy.log_end_offset() < source.log_end_offset();
        if behind {
            return Ok(true);
        }
        let key = TopicIdPartition { topic_id: partition.topic_id, partition: partition.name.partition };
        let promotion = future.promotion;
        let registered = services.image().topics.partition(key.topic_id, key.partition);
        let registered =
            registered.and_then(|registration| registration.directory(services.config.settings.node));
        let target = services.storage.dirs.id(to);
        if target.is_some() && registered == target {
            return self.promote(services, ctx, slot).map(|()| false);
        }
        if promotion == Promotion::Copying
            && let Some(target) = target
        {
            services.controller_link.assignments.enqueue(key, target);
            if let Some(future) = self.replicas.get_mut(slot).and_then(|p| p.future.as_mut()) {
                future.promotion = Promotion::Queued;
            }
        }
        // The move resumes on the next append, or when the metadata confirms the new directory.
        Ok(false)
    }

    /// Replaces the current log with the future log (`LogManager.replaceCurrentWithFutureLog`).
    fn promote(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        slot: Slot,
    ) -> Result<(), (Dir, LogError)> {
        let Some(partition) = self.replicas.get_mut(slot) else { return Ok(()) };
        let Some(future) = partition.future.take() else { return Ok(()) };
        let FutureReplica { dir: to, mut log, .. } = *future;
        let name = partition.name.clone();
        // Epochs without records do not appear in any batch, so copy them explicitly.
        for entry in partition.log.leader_epochs().entries().to_vec() {
            log.assign_epoch_start_offset(&mut *services.storage.disk, entry.epoch, entry.start_offset)
                .map_err(|error| (to, error))?;
        }
        let Some(manager) = services.storage.dirs.manager_mut(to) else { return Ok(()) };
        manager
            .promote_log(&mut *services.storage.disk, &mut log, &name.topic, name.partition)
            .map_err(|error| (to, error))?;
        let Some(partition) = self.replicas.get_mut(slot) else { return Ok(()) };
        log.copy_state_from(&partition.log);
        let old = std::mem::replace(&mut partition.log, log);
        let from = std::mem::replace(&mut partition.dir, to);
        self.replicas.checkpoint_due = true;
        self.delete_log(services, ctx, from, old);
        let directory = services.storage.dirs.path(to);
        ctx.trace(TraceKind::ReplicaMoveEnded { partition: name, directory, moved: true });
        for dir in [from, to] {
            self.replicas.checkpoint_cleaner(&mut services.storage, dir).map_err(|error| (dir, error))?;
        }
        Ok(())
    }
}

/// Truncates the future log to match a source log that has been truncated at either end.
fn truncate_to_match(source: &Log, copy: &mut Log, disk: &mut dyn Disk, now_ms: i64) -> Result<(), LogError> {
    let start = source.log_start_offset();
    if copy.log_end_offset() < start {
        return copy.truncate_fully_and_start_at(disk, start, None, now_ms);
    }
    if let Some(epoch) = copy.latest_epoch() {
        let source_end = source.end_offset_for_epoch(epoch);
        let common = match source_end {
            Some(end) if end.epoch == epoch => end.end_offset,
            Some(end) => {
                copy.end_offset_for_epoch(end.epoch).map_or(start, |own| own.end_offset.min(end.end_offset))
            }
            None => start,
        };
        if common < copy.log_end_offset() {
            copy.truncate_to(disk, common.max(start), now_ms)?;
        }
    }
    if copy.log_end_offset() > source.log_end_offset() {
        copy.truncate_to(disk, source.log_end_offset(), now_ms)?;
    }
    if copy.log_start_offset() < start {
        copy.update_high_watermark(source.high_watermark().min(copy.log_end_offset()));
        // If the start offset is beyond the copy's end, the rest is applied later.
        let moved = copy.maybe_increment_log_start_offset(disk, start.min(copy.high_watermark()));
        if let Err(ReadError::Log(error)) = moved {
            return Err(error);
        }
    }
    Ok(())
}
