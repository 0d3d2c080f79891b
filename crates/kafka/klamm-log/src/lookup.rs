//! Shows how a read finds an offset: through the segment's name, its sparse index and its batches
//! (`LogSegment.translateOffset`).

use crate::disk::{Disk, DiskError};
use crate::log::Log;
use crate::segment::SegmentInfo;

/// The way from an offset to its batch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OffsetLookup {
    /// The last segment whose base offset is not above the offset.
    pub segment: SegmentInfo,
    /// All entries of the segment's offset index.
    pub index: Vec<OffsetIndexEntry>,
    /// The byte position that the index gives for the offset.
    pub position: u64,
    /// The batches from that position up to the first one that reaches the offset.
    pub batches: Vec<BatchLocation>,
}

/// An entry of an offset index.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OffsetIndexEntry {
    /// The last offset of the batch at `position`.
    pub offset: i64,
    pub position: u64,
}

/// A batch's offsets, and its byte position in the segment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BatchLocation {
    pub first_offset: i64,
    pub last_offset: i64,
    pub position: u64,
}

impl Log {
    /// Looks up an offset. Returns `None` if it is outside the log.
    pub fn look_up(&self, disk: &dyn Disk, offset: i64) -> Result<Option<OffsetLookup>, DiskError> {
        let is_in_log = (self.log_start_offset..self.log_end_offset).contains(&offset);
        let Some(at) = self.floor_segment(offset).filter(|_| is_in_log) else { return Ok(None) };
        let segment = &self.segments[at];
        let mut index = Vec::new();
        for (offset, position) in segment.offset_index.all(disk)? {
            index.push(OffsetIndexEntry { offset, position: position.into() });
        }
        let position: u64 = segment.offset_index.lookup(disk, offset)?.into();
        let mut batches = Vec::new();
        segment.scan(disk, position, |position, header| {
            let last_offset = header.last_offset();
            batches.push(BatchLocation { first_offset: header.base_offset, last_offset, position });
            last_offset < offset
        })?;
        Ok(Some(OffsetLookup { segment: segment.info(), index, position, batches }))
    }
}
