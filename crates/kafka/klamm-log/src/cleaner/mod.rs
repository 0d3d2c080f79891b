//! Log compaction (`LogCleaner`, `Cleaner`). It retains the latest record of each key, and retains
//! tombstones and transaction markers for a limited time.
//!
//! Nothing runs in the background: the caller starts a compaction and then advances it
//! incrementally ([`Log::continue_cleaning`](crate::Log::continue_cleaning)). `cleanable` decides
//! when to compact, `run` does the work, and `job` holds the state between increments.

mod cleanable;
mod filter;
mod hash;
pub(crate) mod job;
mod offset_map;
mod run;
mod transactions;

/// Log cleaner settings.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct CleanerSettings {
    /// This cleaner's share of `log.cleaner.dedupe.buffer.size`, in bytes. Each key takes 24 bytes.
    /// Keys that do not fit are left for the next compaction.
    pub dedupe_buffer_bytes: u64,
    /// `log.cleaner.io.buffer.load.factor`: the maximum load factor of the dedupe buffer.
    pub load_factor: f64,
    /// `klamm.repair.compacted.epoch`: whether to retain the header of each leader epoch's first
    /// batch.
    pub retains_epoch_starts: bool,
}

impl Default for CleanerSettings {
    fn default() -> Self {
        Self { dedupe_buffer_bytes: 128 * 1024 * 1024, load_factor: 0.9, retains_epoch_starts: false }
    }
}

/// The range of a log that can be compacted.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Cleanable {
    /// First offset that has not been compacted yet.
    pub first_dirty_offset: i64,
    /// First offset that must not be compacted yet.
    pub first_uncleanable_offset: i64,
    /// The dirty ratio: uncompacted bytes divided by all cleanable bytes.
    pub ratio: f64,
    /// Whether the ratio is above `min.cleanable.dirty.ratio`, or a record has waited
    /// `max.compaction.lag.ms`.
    pub is_due: bool,
}

/// The reason that not even the first segment of a log can be compacted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CleaningObstacle {
    /// It is the active segment.
    ActiveSegment,
    /// It has records at or above the last stable offset.
    LastStableOffset,
    /// It has records that are newer than `min.compaction.lag.ms`.
    MinCompactionLag,
}

/// Statistics of a completed compaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct CleanReport {
    /// First dirty offset when the compaction started.
    pub start_offset: i64,
    /// Size of the segments before compaction.
    pub bytes_before: u64,
    /// Size of the segments after compaction.
    pub bytes_after: u64,
    /// Offset up to which the log is clean.
    pub end_offset: i64,
}
