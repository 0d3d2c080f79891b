//! One replica's log (`UnifiedLog`): its state and the accessors for it.
//!
//! The operations that modify a log are in separate modules, which depend on this one. This module
//! does not depend on them.

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::Bytes;

use crate::arena::BatchArena;
use crate::cleaner::job::CleaningJob;
use crate::config::LogConfig;
use crate::disk::{Disk, FlushId};
use crate::error::LogError;
use crate::index::AbortedTxn;
use crate::leader_epoch_cache::{EpochEndOffset, LeaderEpochCache};
use crate::producer_state::{ActiveProducer, ProducerState};
use crate::segment::{Segment, SegmentInfo};

/// The upper bound of a read (`FetchIsolation`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FetchIsolation {
    /// Up to the log end offset. Used for followers.
    LogEnd,
    /// Up to the high watermark. Used for consumers.
    HighWatermark,
    /// Up to the last stable offset. Used for consumers with `isolation.level=read_committed`.
    TxnCommitted,
}

/// The result of an append.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogAppendInfo {
    /// Offset of the first record.
    pub first_offset: i64,
    /// Offset of the last record.
    pub last_offset: i64,
    /// The timestamp assigned to the records with `LogAppendTime`, in milliseconds, or -1 with
    /// `CreateTime`.
    pub log_append_time: i64,
    pub log_start_offset: i64,
    /// The largest appended timestamp in milliseconds, or -1 if there is none.
    pub max_timestamp: i64,
    /// Bytes appended.
    pub bytes: usize,
    /// The number of offsets appended.
    pub records: i64,
    /// Whether the batch is a duplicate from an idempotent producer. If so, nothing was appended
    /// and the offsets are those of the original batch.
    pub duplicate: bool,
}

/// The result of a read.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct FetchData {
    /// The batches, as consecutive slices. The first batch can start before the requested offset.
    /// [`Log::fetch`] can return a partial last batch.
    pub records: Vec<Bytes>,
    /// The total size of the slices in bytes.
    pub size: usize,
    /// Aborted transactions that overlap the batches. Set only for
    /// [`FetchIsolation::TxnCommitted`].
    pub aborted_transactions: Vec<AbortedTxn>,
    /// Whether nothing was read because the first batch exceeds the requested size
    /// (`FetchDataInfo.firstEntryIncomplete`).
    pub first_entry_incomplete: bool,
}

/// A snapshot of a log's offsets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LogOffsets {
    /// First offset of the log.
    pub log_start_offset: i64,
    /// Offset after the last record.
    pub log_end_offset: i64,
    /// First offset not known to be on every in-sync replica.
    pub high_watermark: i64,
    /// First offset of an open transaction, or the high watermark.
    pub last_stable_offset: i64,
}

/// Settings shared by all logs of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LogLimits {
    /// `producer.id.expiration.ms`
    pub producer_id_expiration_ms: i64,
    /// `transaction.max.timeout.ms`. A transaction that is open for this long plus five minutes is
    /// late.
    pub max_transaction_timeout_ms: i64,
    /// `transaction.partition.verification.enable`: whether a transaction's first records on a
    /// partition need a verification guard.
    pub transaction_verification: bool,
    /// The random seed for `segment.jitter.ms`.
    pub seed: u64,
}

impl Default for LogLimits {
    fn default() -> Self {
        Self {
            producer_id_expiration_ms: 86_400_000,
            max_transaction_timeout_ms: 900_000,
            transaction_verification: false,
            seed: 0,
        }
    }
}

/// One replica of one partition. Times are the node's wall clock in milliseconds.
#[derive(Debug, Clone)]
pub struct Log {
    pub(crate) dir: Arc<str>,
    pub(crate) config: Arc<LogConfig>,
    pub(crate) limits: LogLimits,
    /// Sorted by base offset and never empty. The last one is the active segment.
    pub(crate) segments: Vec<Segment>,
    pub(crate) leader_epochs: LeaderEpochCache,
    pub(crate) producers: ProducerState,
    pub(crate) log_start_offset: i64,
    pub(crate) log_end_offset: i64,
    pub(crate) high_watermark: i64,
    pub(crate) first_unstable_offset: Option<i64>,
    pub(crate) recovery_point: i64,
    pub(crate) last_flush_ms: i64,
    pub(crate) flushes: Vec<PendingFlush>,
    /// Offsets of the producer snapshots on disk, ascending.
    pub(crate) snapshots: Vec<i64>,
    /// Files scheduled for deletion: the deletion time and the paths.
    pub(crate) deletions: VecDeque<(i64, Vec<String>)>,
    /// The first dirty offset.
    pub(crate) cleaner_checkpoint: Option<i64>,
    /// The compaction in progress.
    pub(crate) cleaning: Option<Box<CleaningJob>>,
    pub(crate) verify_crcs: bool,
    pub(crate) recovery_warning: Option<Box<str>>,
    /// The lowest offset that the next append as a leader may assign. See [`Log::skip_to`].
    pub(crate) gap_end: i64,
    /// The arena for batches appended as leader.
    pub(crate) arena: BatchArena,
}

/// Fsyncs in progress, and the offset up to which the log is durable once they complete.
#[derive(Debug, Clone)]
pub(crate) struct PendingFlush {
    pub(crate) waiting: Vec<FlushId>,
    pub(crate) offset: i64,
}

impl Log {
    /// Returns the log's directory relative to the disk's root, such as `logs/topic-0`.
    pub fn dir(&self) -> &str {
        &self.dir
    }

    /// Parses the topic and partition from the directory name.
    pub(crate) fn topic_partition(&self) -> Option<(String, i32)> {
        crate::names::topic_partition_of(self.dir.rsplit('/').next().unwrap_or_default())
    }

    /// Returns the first dirty offset, or `None` before the first compaction.
    pub const fn cleaner_checkpoint(&self) -> Option<i64> {
        self.cleaner_checkpoint
    }

    pub const fn config(&self) -> &Arc<LogConfig> {
        &self.config
    }

    /// Applies a new configuration.
    pub fn update_config(&mut self, config: Arc<LogConfig>) {
        if config.segment_index_bytes != self.config.segment_index_bytes {
            let active = self.active_mut();
            active.offset_index.set_max_bytes(config.segment_index_bytes);
            active.time_index.set_max_bytes(config.segment_index_bytes);
        }
        self.config = config;
    }

    /// Updates the settings shared by all logs of the node.
    pub const fn set_limits(&mut self, limits: LogLimits) {
        self.limits = limits;
    }

    /// Copies the state that is not derived from records from `other`, which this log is about to
    /// replace.
    pub fn copy_state_from(&mut self, other: &Self) {
        self.cleaner_checkpoint = other.cleaner_checkpoint;
        self.limits = other.limits;
        self.verify_crcs = other.verify_crcs;
        self.update_high_watermark(other.high_watermark);
    }

    /// Closes the log's files without flushing. The log must not be used afterwards.
    pub fn close_without_flush(&mut self, disk: &mut dyn Disk) {
        let _ = self.abort_cleaning(disk);
        for segment in &self.segments {
            segment.close(disk);
        }
    }

    /// Sets whether a follower verifies the CRCs of fetched batches. Off by default, because within
    /// one world only an injected fault can corrupt data between nodes.
    pub const fn set_verify_crcs(&mut self, verify: bool) {
        self.verify_crcs = verify;
    }

    /// Returns the first offset of the log.
    pub const fn log_start_offset(&self) -> i64 {
        self.log_start_offset
    }

    /// Returns the offset after the last record.
    pub const fn log_end_offset(&self) -> i64 {
        self.log_end_offset
    }

    /// Returns whether the log contains no records.
    pub const fn is_empty(&self) -> bool {
        self.log_start_offset == self.log_end_offset
    }

    /// Returns the first offset that is not known to be committed.
    pub const fn high_watermark(&self) -> i64 {
        self.high_watermark
    }

    /// Returns the first offset of the earliest open transaction or the high watermark, whichever
    /// is smaller.
    pub const fn last_stable_offset(&self) -> i64 {
        match self.first_unstable_offset {
            Some(offset) if offset < self.high_watermark => offset,
            _ => self.high_watermark,
        }
    }

    /// Returns the first offset of the earliest transaction that is open or whose marker is not
    /// below the high watermark.
    pub const fn first_unstable_offset(&self) -> Option<i64> {
        self.first_unstable_offset
    }

    /// Returns a snapshot of the log's offsets.
    pub const fn offsets(&self) -> LogOffsets {
        LogOffsets {
            log_start_offset: self.log_start_offset,
            log_end_offset: self.log_end_offset,
            high_watermark: self.high_watermark,
            last_stable_offset: self.last_stable_offset(),
        }
    }

    /// Sets the high watermark to `offset`, clamped to the log's range, and returns it. The high
    /// watermark can decrease, because a follower adopts its leader's.
    pub fn update_high_watermark(&mut self, offset: i64) -> i64 {
        self.high_watermark =
            offset.clamp(self.log_start_offset, self.log_end_offset.max(self.log_start_offset));
        self.producers.remove_unreplicated_transactions(self.high_watermark);
        self.refresh_first_unstable_offset();
        self.assert_invariants();
        self.high_watermark
    }

    /// Raises the high watermark to `offset`, but not above the log end offset. Returns the old
    /// high watermark if it moved.
    pub fn maybe_increment_high_watermark(&mut self, offset: i64) -> Option<i64> {
        let old = self.high_watermark;
        if offset.min(self.log_end_offset) <= old {
            return None;
        }
        self.update_high_watermark(offset);
        Some(old)
    }

    pub(crate) fn refresh_first_unstable_offset(&mut self) {
        let first = self.producers.first_unstable_offset();
        self.first_unstable_offset = first.map(|offset| offset.max(self.log_start_offset));
    }

    pub const fn leader_epochs(&self) -> &LeaderEpochCache {
        &self.leader_epochs
    }

    /// Returns the latest leader epoch that has records or was assigned.
    pub fn latest_epoch(&self) -> Option<i32> {
        self.leader_epochs.latest_epoch()
    }

    /// Returns the end offset of a leader epoch in this log.
    pub fn end_offset_for_epoch(&self, epoch: i32) -> Option<EpochEndOffset> {
        self.leader_epochs.end_offset_for(epoch, self.log_end_offset)
    }

    /// Records that `epoch` starts at `start_offset`. A new leader calls this before its first
    /// append.
    pub fn assign_epoch_start_offset(
        &mut self,
        disk: &mut dyn Disk,
        epoch: i32,
        start_offset: i64,
    ) -> Result<(), LogError> {
        if self.leader_epochs.assign(epoch, start_offset) {
            self.write_epochs(disk)?;
        }
        Ok(())
    }

    pub(crate) fn write_epochs(&self, disk: &mut dyn Disk) -> Result<(), LogError> {
        crate::checkpoint::write_epochs(disk, &self.dir, &self.leader_epochs)
    }

    /// Returns the producers known to the log, sorted by id.
    pub fn active_producers(&self) -> Vec<ActiveProducer> {
        self.producers.active()
    }

    /// Returns whether a transaction has been open for longer than the maximum transaction timeout
    /// plus five minutes (`hasLateTransaction`).
    pub fn has_late_transaction(&self, now_ms: i64) -> bool {
        const BUFFER_MS: i64 = 5 * 60 * 1000;
        let late = self.limits.max_transaction_timeout_ms.saturating_add(BUFFER_MS);
        self.producers.oldest_txn_timestamp().is_some_and(|t| t > 0 && now_ms.saturating_sub(t) > late)
    }

    /// Returns the total size of the segments in bytes.
    pub fn size(&self) -> u64 {
        self.segments.iter().map(Segment::size).sum()
    }

    /// Returns the segments, oldest first.
    pub fn segments(&self) -> Vec<SegmentInfo> {
        self.segments.iter().map(Segment::info).collect()
    }

    pub(crate) fn active(&self) -> &Segment {
        self.segments.last().expect("a log always has at least one segment")
    }

    pub(crate) fn active_mut(&mut self) -> &mut Segment {
        self.segments.last_mut().expect("a log always has at least one segment")
    }

    /// Returns the index of the last segment whose base offset is `<= offset`.
    pub(crate) fn floor_segment(&self, offset: i64) -> Option<usize> {
        self.segments.partition_point(|s| s.base_offset <= offset).checked_sub(1)
    }

    /// Returns a segment's roll jitter, which is the same each time the segment is opened.
    pub(crate) fn roll_jitter_ms(&self, base_offset: i64) -> i64 {
        roll_jitter_ms(&self.config, self.limits.seed, &self.dir, base_offset)
    }
}

pub(crate) fn roll_jitter_ms(config: &LogConfig, seed: u64, dir: &str, base_offset: i64) -> i64 {
    let max_jitter = config.segment_jitter_ms.min(config.segment_ms);
    if max_jitter <= 0 {
        return 0;
    }
    // Hash the directory, offset and seed with FNV-1a, so that the jitter differs between segments
    // but is deterministic.
    let bytes = dir.bytes().chain(base_offset.to_be_bytes()).chain(seed.to_be_bytes());
    let hash =
        bytes.fold(0xcbf2_9ce4_8422_2325_u64, |h, b| (h ^ u64::from(b)).wrapping_mul(0x0000_0100_0000_01b3));
    (hash % max_jitter as u64) as i64
}
