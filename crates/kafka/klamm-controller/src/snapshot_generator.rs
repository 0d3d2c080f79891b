//! Decides when a metadata snapshot is due (`SnapshotGenerator`).

use std::time::Duration;

use klamm_common::Timestamp;
use klamm_common::config::{BrokerConfig, broker};

/// The bytes written and the time elapsed since the last snapshot.
#[derive(Debug, Clone)]
pub(crate) struct SnapshotGenerator {
    max_bytes: u64,
    /// `None` if time-based snapshots are disabled.
    max_interval: Option<Duration>,
    bytes: u64,
    last: Timestamp,
    last_record_ms: i64,
}

impl SnapshotGenerator {
    pub(crate) fn new(config: &BrokerConfig, now: Timestamp) -> Self {
        let interval = config.get(broker::METADATA_LOG_MAX_SNAPSHOT_INTERVAL_MS).unsigned_abs();
        Self {
            max_bytes: config.get(broker::METADATA_LOG_MAX_RECORD_BYTES_BETWEEN_SNAPSHOTS).unsigned_abs(),
            max_interval: (interval > 0).then(|| Duration::from_millis(interval)),
            bytes: 0,
            last: now,
            last_record_ms: 0,
        }
    }

    /// Counts applied records, given their size and the timestamp of the last one.
    pub(crate) const fn count_records(&mut self, bytes: u64, timestamp_ms: i64) {
        self.bytes += bytes;
        self.last_record_ms = timestamp_ms;
    }

    pub(crate) fn is_due(&self, now: Timestamp) -> bool {
        self.bytes >= self.max_bytes
            || (self.bytes > 0 && self.max_interval.is_some_and(|interval| self.last + interval <= now))
    }

    /// Returns when a time-based snapshot is due, or `None` if nothing was written since the last
    /// snapshot.
    pub(crate) fn due_at(&self) -> Option<Timestamp> {
        self.max_interval.filter(|_| self.bytes > 0).map(|interval| self.last + interval)
    }

    pub(crate) const fn last_record_ms(&self) -> i64 {
        self.last_record_ms
    }

    pub(crate) const fn reset(&mut self, now: Timestamp) {
        self.bytes = 0;
        self.last = now;
    }
}
