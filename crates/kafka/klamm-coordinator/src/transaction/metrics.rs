//! Transaction coordinator metrics (`TransactionMarkerChannelManager`, `TransactionStateManager`).

use klamm_common::Sensor;
use klamm_sorted::SortedMap;

use super::TransactionCoordinator;

/// The load times of `__transaction_state` partitions, in milliseconds.
#[derive(Debug, Clone, Default)]
pub(super) struct LoadTimes {
    /// The start time of each load in progress.
    started_ms: SortedMap<i32, i64>,
    durations: Sensor,
}

impl LoadTimes {
    /// Records the start of a partition's load.
    pub(super) fn start(&mut self, partition: i32, now_ms: i64) {
        self.started_ms.insert(partition, now_ms);
    }

    /// Records the end of a partition's load.
    pub(super) fn end(&mut self, partition: i32, now_ms: i64) {
        if let Some(started_ms) = self.started_ms.remove(&partition) {
            self.durations.record(now_ms, (now_ms - started_ms).max(0) as f64);
        }
    }

    /// Discards a partition's load after a leadership change.
    pub(super) fn cancel(&mut self, partition: i32) {
        self.started_ms.remove(&partition);
    }
}

/// A transaction coordinator's queue sizes and load times.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct TransactionMetrics {
    /// The number of markers that are waiting for a partition leader.
    pub markers_without_leader: usize,
    /// The number of transactions whose completion record must be retried.
    pub completions_to_retry: usize,
    /// The average and maximum partition load time, in milliseconds; `None` if no partition was
    /// loaded recently.
    pub load_times: Option<(f64, f64)>,
}

impl TransactionCoordinator {
    /// Returns the metrics at wall-clock time `now_ms`.
    pub fn metrics(&self, now_ms: i64) -> TransactionMetrics {
        let durations = &self.load_times.durations;
        TransactionMetrics {
            markers_without_leader: self.markers.leaderless.len(),
            completions_to_retry: self.markers.write_retries.len(),
            load_times: durations.average(now_ms).zip(durations.max(now_ms)),
        }
    }
}
