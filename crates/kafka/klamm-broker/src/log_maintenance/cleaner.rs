//! Schedules log compaction (`LogCleaner`, `LogCleanerManager`).
//!
//! As in Kafka, `log.cleaner.io.buffer.size` is divided among the cleaners and halved to give the
//! size of each read. The broker serves requests between two such chunks.

use std::time::Duration;

use klamm_common::config::{broker, repair};
use klamm_common::{Ctx, TopicPartition, TraceKind};
use klamm_log::{CleanReport, CleanerSettings, Log, LogError};

use super::{LogMaintenance, Timer};
use crate::config::BrokerConfig;
use crate::replication::ReplicaManager;
use crate::replication::partition::Slot;
use crate::services::BrokerServices;
use crate::storage::log_dirs::Dir;

/// The minimum delay between two chunks of a compaction. `log.cleaner.io.max.bytes.per.second` may
/// make it longer.
const CHUNK_INTERVAL: Duration = Duration::from_millis(1);
/// The minimum chunk size in bytes.
const MIN_CHUNK_BYTES: u64 = 4096;

impl LogMaintenance {
    /// Schedules the cleaners' next check for work.
    pub(super) fn schedule_cleaning(&mut self, config: &BrokerConfig, ctx: &Ctx<'_>) {
        if config.get(broker::LOG_CLEANER_ENABLE) {
            self.timers.set(Timer::Clean, ctx.now + cleaner_backoff(config));
        }
    }

    /// Starts compacting the dirtiest logs, and continues the compactions in progress.
    pub(super) fn clean_logs(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
    ) {
        let (threads, settings) = cleaner_settings(&services.config);
        let mut running = std::mem::take(&mut self.cleaning);
        running.retain(|(slot, name)| {
            replica_manager.replicas.get(*slot).is_some_and(|p| p.name == *name && p.log.is_cleaning())
        });
        while running.len() < threads {
            let Some(next) = self.start_filthiest(replica_manager, ctx, &settings) else { break };
            running.push(next);
        }
        if running.is_empty() {
            self.apply_compacted_retention(replica_manager, services, ctx);
            return self.schedule_cleaning(&services.config, ctx);
        }
        let io_buffer = u64::try_from(services.config.get(broker::LOG_CLEANER_IO_BUFFER_SIZE)).unwrap_or(0);
        let chunk_bytes = (io_buffer / threads.max(1) as u64 / 2).max(MIN_CHUNK_BYTES);
        let read = chunk_bytes.saturating_mul(running.len() as u64);
        let mut finished = false;
        running.retain(|(slot, _)| {
            let in_progress = self.clean_chunk(replica_manager, services, ctx, *slot, chunk_bytes);
            finished |= !in_progress;
            in_progress
        });
        self.cleaning = running;
        if finished {
            // Kafka's cleaner applies retention to compacted logs after each log that it compacts.
            self.apply_compacted_retention(replica_manager, services, ctx);
        }
        let rate = services.config.get(broker::LOG_CLEANER_IO_MAX_BYTES_PER_SECOND);
        let pause =
            Duration::try_from_secs_f64(read as f64 / rate).unwrap_or(CHUNK_INTERVAL).max(CHUNK_INTERVAL);
        self.timers.set(Timer::Clean, ctx.now + pause);
    }

    /// Starts compacting the eligible log with the highest dirty ratio
    /// (`grabFilthiestCompactedLog`).
    fn start_filthiest(
        &mut self,
        replica_manager: &mut ReplicaManager,
        ctx: &Ctx<'_>,
        settings: &CleanerSettings,
    ) -> Option<(Slot, TopicPartition)> {
        let now = ctx.wall.millis();
        let mut filthiest: Option<(f64, Slot)> = None;
        for (slot, partition) in replica_manager.replicas.iter() {
            if partition.log.config().compact
                && partition.future.is_none()
                && !self.uncleanable.contains(&partition.name)
                && let Some(cleanable) = partition.log.cleanable(now)
                && cleanable.is_due
                && cleanable.first_uncleanable_offset > cleanable.first_dirty_offset
                && filthiest.as_ref().is_none_or(|(ratio, _)| cleanable.ratio > *ratio)
            {
                filthiest = Some((cleanable.ratio, slot));
            }
        }
        let (_, slot) = filthiest?;
        let partition = replica_manager.replicas.get_mut(slot)?;
        partition.log.start_cleaning(settings, now).then(|| (slot, partition.name.clone()))
    }

    /// Compacts the next chunk of a log. Returns `false` if the compaction has ended.
    fn clean_chunk(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        max_bytes: u64,
    ) -> bool {
        let now = ctx.wall.millis();
        let Some(partition) = replica_manager.replicas.get_mut(slot) else { return false };
        let dir = partition.dir;
        match partition.log.continue_cleaning(&mut *services.storage.disk, max_bytes, now) {
            Ok(None) => partition.log.is_cleaning(),
            Ok(Some(report)) => {
                self.on_compacted(replica_manager, services, ctx, slot, dir, &report);
                false
            }
            Err(LogError::Disk(error)) => {
                replica_manager.on_log_failure(services, ctx, dir, &LogError::Disk(error));
                false
            }
            Err(error) => {
                let (partition, cause) = (partition.name.clone(), error.to_string());
                self.uncleanable.insert(partition.clone());
                ctx.trace(TraceKind::LogUncleanable { partition, cause });
                false
            }
        }
    }

    fn on_compacted(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        dir: Dir,
        report: &CleanReport,
    ) {
        let Some(partition) = replica_manager.replicas.get(slot) else { return };
        ctx.trace(TraceKind::LogCompacted {
            partition: partition.name.clone(),
            from: report.start_offset,
            to: report.end_offset,
            bytes_before: report.bytes_before,
            bytes_after: report.bytes_after,
        });
        self.schedule_segment_removal(replica_manager, ctx);
        if let Err(error) = replica_manager.replicas.checkpoint_cleaner(&mut services.storage, dir) {
            replica_manager.on_log_failure(services, ctx, dir, &error);
        }
    }

    /// Compacts a replica's log immediately, whether or not it is due. If a compaction is in
    /// progress, it is completed instead. Otherwise `start` starts one.
    pub(crate) fn compact_now(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        name: &TopicPartition,
        start: fn(&mut Log, &CleanerSettings, i64) -> bool,
    ) {
        let Some(slot) = replica_manager.replicas.slot_by_name(name) else { return };
        let (_, settings) = cleaner_settings(&services.config);
        let now = ctx.wall.millis();
        let Some(partition) = replica_manager.replicas.get_mut(slot) else { return };
        if partition.future.is_some() {
            return;
        }
        if partition.log.is_cleaning() || start(&mut partition.log, &settings, now) {
            while self.clean_chunk(replica_manager, services, ctx, slot, u64::MAX) {
                let partition = replica_manager.replicas.get(slot);
                if !partition.is_some_and(|partition| partition.log.is_cleaning_flushed()) {
                    // The compaction continues once its output has been flushed.
                    self.cleaning.retain(|(cleaning, _)| *cleaning != slot);
                    self.cleaning.push((slot, name.clone()));
                    self.timers.set(Timer::Clean, ctx.now + CHUNK_INTERVAL);
                    return;
                }
            }
        }
    }

    /// Applies retention to compacted logs. This is the cleaner's job, if it is enabled.
    fn apply_compacted_retention(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
    ) {
        let known = &self.uncleanable;
        let compacted = replica_manager.replicas.iter().filter(|(_, p)| p.log.config().compact);
        let slots: Vec<_> =
            compacted.filter(|(_, p)| !known.contains(&p.name)).map(|(slot, _)| slot).collect();
        for slot in slots {
            self.delete_old_segments(replica_manager, services, ctx, slot);
        }
        self.uncleanable.retain(|name| replica_manager.replicas.slot_by_name(name).is_some());
    }
}

/// Returns `log.cleaner.backoff.ms`.
pub(crate) fn cleaner_backoff(config: &BrokerConfig) -> Duration {
    let backoff = u64::try_from(config.get(broker::LOG_CLEANER_BACKOFF_MS)).unwrap_or(0);
    Duration::from_millis(backoff.max(1))
}

/// Returns the number of concurrent compactions and the settings for each.
fn cleaner_settings(config: &BrokerConfig) -> (usize, CleanerSettings) {
    let threads = usize::try_from(config.get(broker::LOG_CLEANER_THREADS)).unwrap_or(0);
    let share = u64::try_from(config.get(broker::LOG_CLEANER_DEDUPE_BUFFER_SIZE)).unwrap_or(0)
        / threads.max(1) as u64;
    let load_factor = config.get(broker::LOG_CLEANER_IO_BUFFER_LOAD_FACTOR);
    let retains_epoch_starts = config.get(repair::COMPACTED_EPOCH);
    (
        threads,
        CleanerSettings {
            dedupe_buffer_bytes: share.min(i32::MAX as u64),
            load_factor,
            retains_epoch_starts,
        },
    )
}
