//! The inputs to a broker's decisions about retention and compaction, for explanations.

use std::sync::Arc;
use std::time::Duration;

use klamm_common::config::broker;
use klamm_common::idle::next_occurrence;
use klamm_common::{Timestamp, TopicPartition, WallTime};
use klamm_log::{LogConfig, LogOffsets, SegmentInfo, SegmentOutlook};

use crate::broker::Broker;
use crate::log_maintenance::Timer;
use crate::log_maintenance::cleaner::cleaner_backoff;

/// The inputs to the decisions about one segment of a replica.
#[derive(Debug, Clone)]
pub struct RetentionReasons {
    pub config: Arc<LogConfig>,
    pub offsets: LogOffsets,
    /// The segment with the requested offset, or `None` if the log does not have that offset.
    pub segment: Option<SegmentOutlook>,
    /// The task that applies retention to logs that are not compacted.
    pub retention: Option<PeriodicTask>,
    /// The task that compacts logs and applies retention to them, if it is enabled.
    pub cleaner: Option<PeriodicTask>,
    /// Whether `log.cleaner.threads` allows any compaction.
    pub has_cleaner_threads: bool,
    /// Whether the cleaner skips the log after an error.
    pub is_uncleanable: bool,
}

/// The schedule of a task, on the broker's monotonic clock.
#[derive(Debug, Clone, Copy)]
pub struct PeriodicTask {
    next: Timestamp,
    /// An additional run after the broker's start.
    initial: Option<Timestamp>,
    pub interval: Duration,
}

impl PeriodicTask {
    /// Returns the first run at or after a time.
    pub fn first_run_from(self, time: Timestamp) -> Timestamp {
        let regular = next_occurrence(self.next, self.interval, time);
        self.initial.filter(|initial| *initial >= time).map_or(regular, |initial| initial.min(regular))
    }
}

impl Broker {
    /// Returns the segments of this broker's replica of a partition, oldest first.
    pub fn segments(&self, name: &TopicPartition) -> Option<Vec<SegmentInfo>> {
        Some(self.components.replica_manager.replicas.by_name(name)?.log.segments())
    }

    /// Returns the inputs to the decisions about the segment with an offset, or about the oldest
    /// segment. Returns `None` if this broker has no such replica.
    pub fn retention_reasons(
        &self,
        name: &TopicPartition,
        offset: Option<i64>,
        now: WallTime,
    ) -> Option<RetentionReasons> {
        let log = &self.components.replica_manager.replicas.by_name(name)?.log;
        let config = &self.components.services.config;
        let timers = &self.log_maintenance.timers;
        let offset = offset.unwrap_or_else(|| log.log_start_offset());
        Some(RetentionReasons {
            config: Arc::clone(log.config()),
            offsets: log.offsets(),
            segment: log.outlook(offset, now.millis()).filter(|_| offset >= log.log_start_offset()),
            retention: timers.deadline(&Timer::Retention).map(|next| PeriodicTask {
                next,
                initial: timers.deadline(&Timer::InitialRetention),
                interval: config.hot.retention_check_interval,
            }),
            cleaner: timers.deadline(&Timer::Clean).map(|next| PeriodicTask {
                next,
                initial: None,
                interval: cleaner_backoff(config),
            }),
            has_cleaner_threads: config.get(broker::LOG_CLEANER_THREADS) > 0,
            is_uncleanable: self.log_maintenance.uncleanable.contains(name),
        })
    }
}
