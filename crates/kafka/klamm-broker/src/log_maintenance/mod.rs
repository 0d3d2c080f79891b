//! Periodic log tasks: checkpoints, retention, compaction and flushing.
//!
//! [`LogMaintenance`] owns their schedule and tracks which logs are being compacted. It operates on
//! the replicas' logs, so it is layered above the replica manager, which takes a directory offline
//! when a task hits a disk error.

pub(crate) mod cleaner;
mod log_tasks;

use klamm_common::{Ctx, TimerTable, TopicPartition};
use klamm_log::Checkpoints;
use klamm_sorted::SortedSet;

use crate::replication::ReplicaManager;
use crate::replication::partition::Slot;
use crate::services::BrokerServices;

/// The timers of the log tasks.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timer {
    /// Checkpoint the high watermarks.
    CheckpointHighWatermarks,
    /// Checkpoint the recovery points, and the log start offsets unless they have their own timer.
    CheckpointLogs,
    /// Delete segments that are past retention.
    Retention,
    /// Compact logs.
    Clean,
    /// Remove the files of deleted segments.
    RemoveDeletedSegments,
    /// Flush logs to disk.
    Flush,
    /// Like `Retention`, once after the start (`LogManager.initialTaskDelayMs`).
    InitialRetention,
    /// Checkpoint the log start offsets, if their interval is set.
    CheckpointLogStarts,
    /// Remove the state of expired producers, if that interval is set.
    ExpireProducers,
}

/// The state of the periodic log tasks.
#[derive(Debug, Clone, Default)]
pub(crate) struct LogMaintenance {
    pub(crate) timers: TimerTable<Timer>,
    /// The logs that are being compacted.
    pub(crate) cleaning: Vec<(Slot, TopicPartition)>,
    /// Logs that could not be read, which the cleaner skips from then on.
    pub(crate) uncleanable: SortedSet<TopicPartition>,
}

impl LogMaintenance {
    /// Runs the task for an expired timer.
    pub(crate) fn on_timer(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        timer: &Timer,
    ) {
        match timer {
            Timer::CheckpointHighWatermarks => {
                self.checkpoint_high_watermarks(replica_manager, services, ctx)
            }
            Timer::CheckpointLogs => self.checkpoint_logs(replica_manager, services, ctx),
            Timer::CheckpointLogStarts => {
                log_tasks::write_checkpoints(replica_manager, services, ctx, Checkpoints::LogStartOffsets);
                self.schedule_log_start_checkpoint(&services.config, ctx);
            }
            Timer::ExpireProducers => {
                for partition in replica_manager.replicas.iter_mut() {
                    let expired = partition.log.expire_producers(ctx.wall.millis());
                    log_tasks::report_expired_producers(ctx, partition, expired);
                }
                self.schedule_producer_expiry(&services.config, ctx);
            }
            Timer::Retention => {
                self.apply_retention(replica_manager, services, ctx);
                self.timers.set(Timer::Retention, ctx.now + services.config.hot.retention_check_interval);
            }
            Timer::InitialRetention => self.apply_retention(replica_manager, services, ctx),
            Timer::Clean => self.clean_logs(replica_manager, services, ctx),
            Timer::RemoveDeletedSegments => self.remove_deleted_segments(replica_manager, services, ctx),
            Timer::Flush => self.flush_logs(replica_manager, services, ctx),
        }
    }
}
