//! The state of a log's compaction between increments.

use super::CleanReport;
use super::offset_map::OffsetMap;
use super::transactions::CleanedTransactions;
use crate::disk::FlushId;
use crate::segment::Segment;

/// A compaction in progress.
#[derive(Debug, Clone)]
pub(crate) struct CleaningJob {
    /// First dirty offset when the compaction started.
    pub(super) start: i64,
    /// First uncleanable offset.
    pub(super) limit: i64,
    /// Start time of the compaction. Delete horizons are compared with it.
    pub(super) now_ms: i64,
    /// The base offsets of the batches that are retained because they start a leader epoch.
    pub(super) epoch_starts: Vec<i64>,
    pub(super) map: OffsetMap,
    pub(super) transactions: CleanedTransactions,
    pub(super) phase: CleaningPhase,
    pub(super) report: CleanReport,
    /// Scratch buffer for the record filter.
    pub(super) kept: Vec<bool>,
}

#[derive(Debug, Clone)]
pub(super) enum CleaningPhase {
    /// Building the offset map. The next batch is in the segment with this index, at this position.
    BuildOffsetMap {
        segment_index: usize,
        position: u64,
    },
    /// Between two groups of segments. The next group starts at the segment with index `first`.
    NextGroup {
        first: usize,
    },
    /// Rewriting a group of `count` segments starting at index `first`. The next batch is in the
    /// segment at `segment_index`, at `position`.
    CleanGroup {
        first: usize,
        count: usize,
        segment_index: usize,
        position: u64,
        cleaned: Box<Segment>,
    },
    /// Waiting for the cleaned segment's fsyncs. Once it is durable, it replaces its source
    /// segments.
    Flush {
        first: usize,
        count: usize,
        cleaned: Box<Segment>,
        waiting: Vec<FlushId>,
    },
    Done,
}

/// The number of bytes left to read in the current increment.
pub(super) struct Budget(pub(super) u64);

impl Budget {
    pub(super) fn spend(&mut self, bytes: usize) {
        self.0 = self.0.saturating_sub(bytes as u64);
    }

    pub(super) const fn is_spent(&self) -> bool {
        self.0 == 0
    }
}

impl CleaningJob {
    /// Returns whether the job is waiting for fsyncs.
    pub(super) fn is_flushing(&self) -> bool {
        matches!(&self.phase, CleaningPhase::Flush { waiting, .. } if !waiting.is_empty())
    }

    /// Records a completed fsync. Returns `false` if it does not belong to this job.
    pub(super) fn on_flushed(&mut self, id: FlushId) -> bool {
        let CleaningPhase::Flush { waiting, .. } = &mut self.phase else { return false };
        let before = waiting.len();
        waiting.retain(|pending| *pending != id);
        waiting.len() < before
    }
}
