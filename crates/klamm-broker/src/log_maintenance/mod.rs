//! Periodic log tasks: checkpoints, retention, compaction and flushing.
//!
//! [`LogMaintenance`] owns their schedule and tracks which logs are being compacted. It operates on
//! the replicas' logs, so it is layered above the replica manager, which takes a directory offline
//! when a task hits a disk error.

pub(crate) mod cleaner;
mod log_tasks;

use klamm_common::{Ctx, TimerTable, TopicPartition};
use klamm_sorted::SortedSet;

use crate::replication::ReplicaManager;
use crate::replication::partition::Slot;
use crate::services::BrokerServices;

/// The timers of the log tasks.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timer {
    /// Checkpoint the high watermarks.
    CheckpointHighWatermarks,
    /// Checkpoint the recovery points and log start offsets.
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
