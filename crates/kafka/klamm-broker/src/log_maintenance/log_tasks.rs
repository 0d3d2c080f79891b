//! Checkpoints, retention, flushing and file removal (the scheduled tasks of `LogManager` and
//! `ReplicaManager`).

use std::time::Duration;

use klamm_common::config::broker;
use klamm_common::trace::cause::DeletionCause;
use klamm_common::{Ctx, Removed, TraceKind};
use klamm_log::disk::{FlushId, FlushOutcome};
use klamm_log::{Checkpoints, DeletedSegments, ExpiredProducer, LogError};
use klamm_sorted::SortedMap;

use super::{LogMaintenance, Timer};
use crate::config::BrokerConfig;
use crate::replication::ReplicaManager;
use crate::replication::partition::{Changes, Partition, Slot};
use crate::replication::replicas::Replicas;
use crate::services::BrokerServices;
use crate::storage::log_dirs::Dir;
use crate::storage::logs_in;

impl LogMaintenance {
    /// Schedules the first run of each periodic task.
    pub(crate) fn start(&mut self, config: &BrokerConfig, ctx: &Ctx<'_>) {
        self.timers.set(Timer::CheckpointLogs, ctx.now + config.hot.flush_checkpoint_interval);
        self.timers.set(Timer::Retention, ctx.now + config.hot.retention_check_interval);
        // The periodic checks keep their schedule, so that advancing the clock by one interval from
        // the start includes a check at its end.
        let initial_delay =
            Duration::from_millis(config.get(broker::LOG_INITIAL_TASK_DELAY_MS).unsigned_abs());
        if initial_delay < config.hot.retention_check_interval {
            self.timers.set(Timer::InitialRetention, ctx.now + initial_delay);
        }
        self.timers
            .set(Timer::CheckpointHighWatermarks, ctx.now + config.hot.high_watermark_checkpoint_interval);
        self.schedule_cleaning(config, ctx);
        self.schedule_flush(config, ctx);
        self.schedule_log_start_checkpoint(config, ctx);
        self.schedule_producer_expiry(config, ctx);
    }

    pub(super) fn schedule_log_start_checkpoint(&mut self, config: &BrokerConfig, ctx: &Ctx<'_>) {
        if let Some(interval) = config.time_if_set(broker::LOG_FLUSH_START_OFFSET_CHECKPOINT_INTERVAL_MS) {
            self.timers.set(Timer::CheckpointLogStarts, ctx.now + interval);
        }
    }

    pub(super) fn schedule_producer_expiry(&mut self, config: &BrokerConfig, ctx: &Ctx<'_>) {
        if let Some(interval) = config.time_if_set(broker::PRODUCER_ID_EXPIRATION_CHECK_INTERVAL_MS) {
            self.timers.set(Timer::ExpireProducers, ctx.now + interval);
        }
    }

    /// Writes `replication-offset-checkpoint` if any high watermark has changed.
    pub(super) fn checkpoint_high_watermarks(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
    ) {
        if std::mem::take(&mut replica_manager.replicas.checkpoint_due) {
            for_each_online_dir(replica_manager, services, ctx, write_high_watermarks);
        }
        self.timers.set(
            Timer::CheckpointHighWatermarks,
            ctx.now + services.config.hot.high_watermark_checkpoint_interval,
        );
    }

    /// Checkpoints the recovery points, and the log start offsets unless they have their own timer.
    pub(super) fn checkpoint_logs(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
    ) {
        let files = match self.timers.deadline(&Timer::CheckpointLogStarts) {
            Some(_) => Checkpoints::RecoveryPoints,
            None => Checkpoints::Both,
        };
        write_checkpoints(replica_manager, services, ctx, files);
        for_each_online_dir(replica_manager, services, ctx, |replicas, services, dir| {
            replicas.checkpoint_cleaner(&mut services.storage, dir)
        });
        self.timers.set(Timer::CheckpointLogs, ctx.now + services.config.hot.flush_checkpoint_interval);
    }

    /// Applies retention to the logs that are not compacted. The cleaner, if enabled, handles the
    /// compacted ones.
    pub(super) fn apply_retention(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
    ) {
        let now = ctx.wall.millis();
        for slot in replica_manager.replicas.slots() {
            let Some(partition) = replica_manager.replicas.get_mut(slot) else { continue };
            let (dir, compacted) = (partition.dir, partition.log.config().compact);
            match partition.log.on_time(&mut *services.storage.disk, now) {
                Ok(expired) => {
                    report_expired_producers(ctx, partition, expired);
                    if !compacted {
                        self.delete_old_segments(replica_manager, services, ctx, slot);
                    }
                }
                Err(error) => replica_manager.on_log_failure(services, ctx, dir, &error),
            }
        }
    }

    /// Schedules the removal of deleted segments' files.
    pub(super) fn schedule_segment_removal(&mut self, replica_manager: &mut ReplicaManager, ctx: &Ctx<'_>) {
        let next = replica_manager.replicas.iter().filter_map(|(_, p)| p.log.next_deletion_ms()).min();
        if let Some(next) = next {
            let delay = Duration::from_millis(u64::try_from(next - ctx.wall.millis()).unwrap_or(0).max(1));
            self.timers.set(Timer::RemoveDeletedSegments, ctx.now + delay);
        }
    }

    /// Removes the files of segments that were deleted `file.delete.delay.ms` ago.
    pub(super) fn remove_deleted_segments(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
    ) {
        let now = ctx.wall.millis();
        for_each_online_dir(replica_manager, services, ctx, |replicas, services, dir| {
            for partition in replicas.iter_mut().filter(|p| p.dir == dir) {
                partition.log.remove_deleted_segments(&mut *services.storage.disk, now)?;
            }
            Ok(())
        });
        self.schedule_segment_removal(replica_manager, ctx);
    }

    /// Schedules the next flush. By default Kafka never flushes, and relies on replication for
    /// durability.
    fn schedule_flush(&mut self, config: &BrokerConfig, ctx: &Ctx<'_>) {
        let interval = config.get(broker::LOG_FLUSH_SCHEDULER_INTERVAL_MS);
        if interval < i64::MAX {
            let interval = u64::try_from(interval).unwrap_or(0).max(1);
            self.timers.set(Timer::Flush, ctx.now + Duration::from_millis(interval));
        }
    }

    /// Flushes the logs whose `flush.ms` has elapsed (`LogManager.flushDirtyLogs`).
    pub(super) fn flush_logs(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
    ) {
        let now = ctx.wall.millis();
        for_each_online_dir(replica_manager, services, ctx, |replicas, services, dir| {
            for partition in replicas.iter_mut().filter(|p| p.dir == dir) {
                let log = &mut partition.log;
                if now.saturating_sub(log.last_flush_ms()) >= log.config().flush_ms {
                    log.flush(&mut *services.storage.disk, now)?;
                }
            }
            Ok(())
        });
        self.schedule_flush(&services.config, ctx);
    }

    /// Handles the completion of an fsync, or of creating new logs' directories. On failure the log
    /// directory goes offline, because durability is unknown or a log has no directory.
    pub(crate) fn on_flush_complete(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        outcome: &FlushOutcome,
    ) {
        services.storage.disk.complete_flush(outcome);
        let now = ctx.wall.millis();
        let flushed_dir = if outcome.id == FlushId::WRITE_BEHIND {
            outcome.result.as_ref().err().and_then(|error| services.storage.dirs.dir_of_path(&error.path))
        } else if services.controller_link.metadata.log_mut().on_flushed(outcome, now) {
            Some(Dir::METADATA)
        } else {
            replica_manager.replicas.iter_mut().find_map(|p| {
                let future = p.future.as_mut();
                if let Some(future) = future
                    && future.log.on_flushed(outcome, now)
                {
                    return Some(future.dir);
                }
                p.log.on_flushed(outcome, now).then_some(p.dir)
            })
        };
        if let (Some(dir), Err(error)) = (flushed_dir, &outcome.result) {
            replica_manager.on_directory_failure(services, ctx, dir, &error.to_string());
        }
    }

    /// Closes the logs cleanly: flushes them, and writes snapshots, checkpoints and the clean
    /// shutdown marker.
    pub(crate) fn close_logs(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
    ) {
        let epoch = Some(services.controller_link.epoch()).filter(|epoch| *epoch >= 0);
        let now = ctx.wall.millis();
        for_each_online_dir(replica_manager, services, ctx, |replicas, services, dir| {
            write_high_watermarks(replicas, services, dir)?;
            let metadata = (dir == Dir::METADATA).then(|| services.controller_link.metadata.log_mut());
            let logs = replicas.iter_mut().flat_map(|partition| {
                let own = (partition.dir == dir).then_some(&mut partition.log);
                let future = partition.future.as_mut().filter(|future| future.dir == dir);
                own.into_iter().chain(future.map(|future| &mut future.log))
            });
            // The marker also covers the logs of a broker that never received its metadata.
            let storage = &mut services.storage;
            let unclaimed = storage.unclaimed.values_mut().chain(storage.unclaimed_futures.values_mut());
            let unclaimed = unclaimed.filter(|(at, _)| *at == dir).map(|(_, loaded)| &mut loaded.log);
            let mut logs: Vec<_> = metadata.into_iter().chain(logs).chain(unclaimed).collect();
            match storage.dirs.manager_mut(dir) {
                Some(manager) => manager.close(&mut *storage.disk, &mut logs, epoch, now),
                None => Ok(()),
            }
        });
    }

    /// Applies retention to one log.
    pub(crate) fn delete_old_segments(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        slot: Slot,
    ) {
        let now = ctx.wall.millis();
        let Some(partition) = replica_manager.replicas.get_mut(slot) else { return };
        let (dir, start) = (partition.dir, partition.log.log_start_offset());
        let result = partition.log.delete_old_segments(&mut *services.storage.disk, now);
        let log_start = partition.log.log_start_offset();
        if log_start != start {
            partition.changes.add(Changes::LOG_START);
        }
        if let Ok(DeletedSegments { by_log_start, by_size, by_time }) = result {
            let causes = [
                (by_log_start, DeletionCause::BelowLogStart),
                (by_size, DeletionCause::RetentionBytes),
                (by_time, DeletionCause::RetentionMs),
            ];
            let name = partition.name.clone();
            for (segments, cause) in causes.into_iter().filter(|(segments, _)| *segments > 0) {
                ctx.trace(TraceKind::SegmentsDeleted { partition: name.clone(), segments, log_start, cause });
            }
            if log_start != start && partition.is_leader() {
                report_retention(ctx, partition, by_size > 0, by_time > 0);
            }
        }
        replica_manager.replicas.enqueue_if_changed(slot);
        match result {
            Ok(deleted) if deleted.total() > 0 => self.schedule_segment_removal(replica_manager, ctx),
            Ok(_) => {}
            Err(error) => replica_manager.on_log_failure(services, ctx, dir, &error),
        }
    }
}

/// States why retention has advanced a leader's log start offset.
#[cold]
fn report_retention(ctx: &mut Ctx<'_>, partition: &Partition, by_size: bool, by_time: bool) {
    let config = partition.log.config();
    let mut limits = Vec::new();
    if by_size {
        limits.push(format!("retention.bytes is {}", config.retention_bytes));
    }
    if by_time {
        limits.push(format!("retention.ms is {}", config.retention_ms));
    }
    if limits.is_empty() {
        return;
    }
    let start = partition.log.log_start_offset();
    let reason =
        format!("retention advanced the log start offset to {start}, because {}", limits.join(" and "));
    ctx.report_removal(Removed::Records(partition.name.clone()), reason);
}

/// States why a leader has removed the state of these producers. Its followers do the same.
pub(super) fn report_expired_producers(
    ctx: &mut Ctx<'_>,
    partition: &Partition,
    expired: Vec<ExpiredProducer>,
) {
    if !partition.is_leader() {
        return;
    }
    for ExpiredProducer { producer_id, idle_ms, expiration_ms } in expired {
        let reason = format!(
            "the timestamp of its last batch was {idle_ms} ms old, and producer.id.expiration.ms is {expiration_ms}"
        );
        ctx.report_removal(Removed::Producer { partition: partition.name.clone(), producer_id }, reason);
    }
}

/// Runs a task for each online directory. A directory where it fails goes offline.
fn for_each_online_dir(
    replica_manager: &mut ReplicaManager,
    services: &mut BrokerServices,
    ctx: &mut Ctx<'_>,
    mut task: impl FnMut(&mut Replicas, &mut BrokerServices, Dir) -> Result<(), LogError>,
) {
    for dir in services.storage.dirs.online() {
        if let Err(error) = task(&mut replica_manager.replicas, services, dir) {
            replica_manager.on_log_failure(services, ctx, dir, &error);
        }
    }
}

fn write_high_watermarks(
    replicas: &mut Replicas,
    services: &mut BrokerServices,
    dir: Dir,
) -> Result<(), LogError> {
    let claimed = replicas.iter().filter(|(_, p)| p.dir == dir).map(|(_, p)| (&p.name, &p.log));
    let unclaimed = services.storage.unclaimed.iter().filter(|(_, (at, _))| *at == dir);
    let offsets: SortedMap<(String, i32), i64> = claimed
        .chain(unclaimed.map(|(name, (_, loaded))| (name, &loaded.log)))
        .map(|(name, log)| ((name.topic.to_string(), name.partition), log.high_watermark()))
        .collect();
    match services.storage.dirs.manager_mut(dir) {
        Some(manager) => manager.checkpoint_high_watermarks(&mut *services.storage.disk, &offsets),
        None => Ok(()),
    }
}

/// Writes checkpoint files in each online log directory.
pub(super) fn write_checkpoints(
    replica_manager: &mut ReplicaManager,
    services: &mut BrokerServices,
    ctx: &mut Ctx<'_>,
    files: Checkpoints,
) {
    for_each_online_dir(replica_manager, services, ctx, |replicas, services, dir| {
        let metadata = (dir == Dir::METADATA).then(|| services.controller_link.metadata.log());
        let logs = replicas.iter().filter(|(_, p)| p.dir == dir).map(|(_, partition)| &partition.log);
        let logs = logs.chain(logs_in(&services.storage.unclaimed, dir));
        match services.storage.dirs.manager_mut(dir) {
            Some(manager) => {
                manager.checkpoint(&mut *services.storage.disk, &mut metadata.into_iter().chain(logs), files)
            }
            None => Ok(()),
        }
    });
}
