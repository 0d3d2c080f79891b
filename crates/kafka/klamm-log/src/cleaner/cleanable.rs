//! Computes the cleanable range of a log and whether compaction is due (`LogCleanerManager`,
//! `LogToClean`).

use super::{Cleanable, CleaningObstacle};
use crate::log::Log;
use crate::segment::Segment;

impl Log {
    /// Returns the range of this log that can be compacted now, or `None` if compaction is disabled
    /// or there is no such range.
    pub fn cleanable(&self, now_ms: i64) -> Option<Cleanable> {
        if !self.config.compact || self.is_cleaning() {
            return None;
        }
        let start = self.log_start_offset;
        let checkpoint = self.cleaner_checkpoint.unwrap_or(start);
        let dirty = if (start..=self.log_end_offset).contains(&checkpoint) { checkpoint } else { start };
        let active = self.active().base_offset;
        let closed = &self.segments[..self.segments.len() - 1];
        let dirty_closed = &closed[self.floor_segment(dirty).unwrap_or(0).min(closed.len())..];
        let lag = self.config.min_compaction_lag_ms;
        let too_new = |s: &&Segment| {
            lag > 0 && self.config.age_origin(s.largest_timestamp()) > now_ms.saturating_sub(lag)
        };
        let too_new = dirty_closed.iter().find(too_new).map_or(i64::MAX, |s| s.base_offset);
        let limit = self.last_stable_offset().min(active).min(too_new).max(dirty);
        // Only whole segments are compacted, so exclude the segment that contains the limit.
        let limit_segment_base = self.floor_segment(limit).map_or(active, |at| self.segments[at].base_offset);
        let uncleanable = limit_segment_base.min(active);
        let size = |from: i64, to: i64| -> u64 {
            let within = self.segments.iter().filter(|s| s.base_offset >= from && s.base_offset < to);
            within.map(Segment::size).sum()
        };
        let first = self.floor_segment(dirty).map_or(dirty, |at| self.segments[at].base_offset);
        // After DeleteRecords the dirty range can start in the middle of a segment. That segment
        // counts as both clean and dirty, as in `LogToClean`.
        let (clean, dirty_bytes) = (size(i64::MIN, dirty), size(first, uncleanable));
        if clean + dirty_bytes == 0 {
            return None;
        }
        let ratio = dirty_bytes as f64 / (clean + dirty_bytes) as f64;
        let oldest = dirty_closed.iter().filter_map(Segment::first_batch_timestamp).filter(|t| *t > 0).min();
        let oldest = oldest.map(|timestamp| self.config.age_origin(timestamp));
        let overdue =
            oldest.is_some_and(|t| t < now_ms.saturating_sub(self.config.max_compaction_lag_ms.max(0)));
        let is_due = (overdue && dirty_bytes > 0) || ratio > self.config.min_cleanable_dirty_ratio;
        Some(Cleanable { first_dirty_offset: dirty, first_uncleanable_offset: uncleanable, ratio, is_due })
    }

    /// Returns the reason that [`Log::start_full_cleaning`] would find nothing to compact.
    pub fn cleaning_obstacle(&self, now_ms: i64) -> Option<CleaningObstacle> {
        let [first, second, ..] = &self.segments[..] else { return Some(CleaningObstacle::ActiveSegment) };
        let limit = self.cleanable(now_ms).map(|cleanable| cleanable.first_uncleanable_offset);
        if !self.config.compact || self.is_cleaning() || limit.is_some_and(|limit| limit > first.base_offset)
        {
            None
        } else if self.last_stable_offset() < second.base_offset {
            Some(CleaningObstacle::LastStableOffset)
        } else {
            (first.size() > 0).then_some(CleaningObstacle::MinCompactionLag)
        }
    }
}
