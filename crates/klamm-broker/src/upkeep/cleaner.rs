//! Schedules log compaction (`LogCleaner`, `LogCleanerManager`).
//!
//! As in Kafka, `log.cleaner.io.buffer.size` is divided among the cleaners and halved to give the
//! size of each read. The broker serves requests between two such chunks.

use std::time::Duration;

use klamm_log::{CleanReport, CleanerSettings, LogError};
use klamm_node::config::broker;
use klamm_node::{Ctx, TopicPartition, TraceKind};

use super::{Timer, Upkeep};
use crate::base::Base;
use crate::config::BrokerConfig;
use crate::replication::Replication;
use crate::replication::partition::Slot;
use crate::storage::log_dirs::Dir;

/// The minimum delay between two chunks of a compaction. `log.cleaner.io.max.bytes.per.second` may
/// make it longer.
const PAUSE: Duration = Duration::from_millis(1);
/// The minimum chunk size in bytes.
const LEAST_PIECE: u64 = 4096;

impl Upkeep {
    /// Schedules the cleaners' next check for work.
    pub(super) fn schedule_cleaning(&mut self, config: &BrokerConfig, ctx: &Ctx<'_>) {
        if config.get(broker::LOG_CLEANER_ENABLE) {
            self.timers.set(Timer::Clean, ctx.now + cleaner_backoff(config));
        }
    }

    /// Starts compacting the dirtiest logs, and continues the compactions in progress.
    pub(super) fn clean_logs(&mut self, replication: &mut Replication, base: &mut Base, ctx: &mut Ctx<'_>) {
        let (threads, settings) = cleaner_settings(&base.config);
        let mut running = std::mem::take(&mut self.cleaning);
        running.retain(|(slot, name)| {
            replication.replicas.get(*slot).is_some_and(|p| p.name == *name && p.log.is_cleaning())
        });
        while running.len() < threads {
            let Some(next) = self.begin_filthiest(replication, ctx, &settings) else { break };
            running.push(next);
        }
        if running.is_empty() {
            self.apply_compacted_retention(replication, base, ctx);
            return self.schedule_cleaning(&base.config, ctx);
        }
        let io_buffer = u64::try_from(base.config.get(broker::LOG_CLEANER_IO_BUFFER_SIZE)).unwrap_or(0);
        let piece = (io_buffer / threads.max(1) as u64 / 2).max(LEAST_PIECE);
        let read = piece.saturating_mul(running.len() as u64);
        let mut finished = false;
        running.retain(|(slot, _)| {
            let goes_on = self.clean_piece(replication, base, ctx, *slot, piece);
            finished |= !goes_on;
            goes_on
        });
        self.cleaning = running;
        if finished {
            // Kafka's cleaner applies retention to compacted logs after each log that it compacts.
            self.apply_compacted_retention(replication, base, ctx);
        }
        let rate = base.config.get(broker::LOG_CLEANER_IO_MAX_BYTES_PER_SECOND);
        let pause = Duration::try_from_secs_f64(read as f64 / rate).unwrap_or(PAUSE).max(PAUSE);
        self.timers.set(Timer::Clean, ctx.now + pause);
    }

    /// Starts compacting the eligible log with the highest dirty ratio
    /// (`grabFilthiestCompactedLog`).
    fn begin_filthiest(
        &mut self,
        replication: &mut Replication,
        ctx: &Ctx<'_>,
        settings: &CleanerSettings,
    ) -> Option<(Slot, TopicPartition)> {
        let now = ctx.wall.millis();
        let mut filthiest: Option<(f64, Slot)> = None;
        for (slot, partition) in replication.replicas.iter() {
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
        let partition = replication.replicas.get_mut(slot)?;
        partition.log.begin_cleaning(settings, now).then(|| (slot, partition.name.clone()))
    }

    /// Compacts the next chunk of a log. Returns `false` if the compaction has ended.
    fn clean_piece(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        max_bytes: u64,
    ) -> bool {
        let now = ctx.wall.millis();
        let Some(partition) = replication.replicas.get_mut(slot) else { return false };
        let dir = partition.dir;
        match partition.log.continue_cleaning(&mut *base.storage.disk, max_bytes, now) {
            Ok(None) => partition.log.is_cleaning(),
            Ok(Some(report)) => {
                self.on_compacted(replication, base, ctx, slot, dir, &report);
                false
            }
            Err(LogError::Disk(error)) => {
                replication.on_log_failure(base, ctx, dir, &LogError::Disk(error));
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
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        dir: Dir,
        report: &CleanReport,
    ) {
        let Some(partition) = replication.replicas.get(slot) else { return };
        ctx.trace(TraceKind::LogCompacted {
            partition: partition.name.clone(),
            from: report.start_offset,
            to: report.end_offset,
            bytes_before: report.bytes_before,
            bytes_after: report.bytes_after,
        });
        self.schedule_segment_removal(replication, ctx);
        if let Err(error) = replication.replicas.checkpoint_cleaner(&mut base.storage, dir) {
            replication.on_log_failure(base, ctx, dir, &error);
        }
    }

    /// Compacts a replica's log immediately, whether or not it is due, if there is anything to
    /// compact.
    pub(crate) fn compact_now(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        name: &TopicPartition,
    ) {
        let Some(slot) = replication.replicas.slot_by_name(name) else { return };
        let (_, settings) = cleaner_settings(&base.config);
        let now = ctx.wall.millis();
        let Some(partition) = replication.replicas.get_mut(slot) else { return };
        if partition.future.is_some() {
            return;
        }
        if partition.log.is_cleaning() || partition.log.begin_cleaning(&settings, now) {
            while self.clean_piece(replication, base, ctx, slot, u64::MAX) {
                let partition = replication.replicas.get(slot);
                if !partition.is_some_and(|partition| partition.log.is_cleaning_flushed()) {
                    // The compaction continues once its output has been flushed.
                    self.cleaning.retain(|(cleaning, _)| *cleaning != slot);
                    self.cleaning.push((slot, name.clone()));
                    self.timers.set(Timer::Clean, ctx.now + PAUSE);
                    return;
                }
            }
        }
    }

    /// Applies retention to compacted logs. This is the cleaner's job, if it is enabled.
    fn apply_compacted_retention(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
    ) {
        let known = &self.uncleanable;
        let compacted = replication.replicas.iter().filter(|(_, p)| p.log.config().compact);
        let slots: Vec<_> =
            compacted.filter(|(_, p)| !known.contains(&p.name)).map(|(slot, _)| slot).collect();
        for slot in slots {
            self.delete_old_segments(replication, base, ctx, slot);
        }
        self.uncleanable.retain(|name| replication.replicas.slot_by_name(name).is_some());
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
    (threads, CleanerSettings { dedupe_buffer_bytes: share.min(i32::MAX as u64), load_factor })
}
