//! The inputs to the decisions of retention and compaction about one segment, for explanations.

use crate::cleaner::Cleanable;
use crate::log::Log;
use crate::segment::Segment;

/// A segment's place in its log. Times are wall-clock milliseconds.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct SegmentOutlook {
    pub base_offset: i64,
    /// The base offset of the next segment, or the log end offset.
    pub end_offset: i64,
    pub is_active: bool,
    /// The number of segments in the log.
    pub segments: usize,
    /// The size of the log in bytes.
    pub log_size: u64,
    /// The size of the later segments in bytes.
    pub later_size: u64,
    /// The largest timestamp in this segment and the older ones, which are deleted first.
    pub largest_timestamp: i64,
    /// The base offset of the segment that has this timestamp.
    pub largest_timestamp_segment: i64,
    /// The time after which a record starts a new segment, if this one is active.
    pub rolls_at: Option<i64>,
    /// The range that the cleaner can compact, or `None` if it has none or is compacting it.
    pub cleanable: Option<Cleanable>,
    pub is_cleaning: bool,
}

impl Log {
    /// Describes the segment that contains an offset, or returns `None` if the log does not have
    /// it.
    pub fn outlook(&self, offset: i64, now_ms: i64) -> Option<SegmentOutlook> {
        let index = self.floor_segment(offset).filter(|_| offset < self.log_end_offset)?;
        let (older_and_own, later) = self.segments.split_at(index + 1);
        let segment = &self.segments[index];
        let newest = older_and_own.iter().max_by_key(|segment| segment.largest_timestamp())?;
        Some(SegmentOutlook {
            base_offset: segment.base_offset,
            end_offset: later.first().map_or(self.log_end_offset, |next| next.base_offset),
            is_active: later.is_empty(),
            segments: self.segments.len(),
            log_size: self.size(),
            later_size: later.iter().map(Segment::size).sum(),
            largest_timestamp: newest.largest_timestamp(),
            largest_timestamp_segment: newest.base_offset,
            rolls_at: later.is_empty().then(|| segment.rolls_at(&self.config)),
            cleanable: self.cleanable(now_ms),
            is_cleaning: self.is_cleaning(),
        })
    }
}
