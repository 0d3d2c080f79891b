//! The offset index (`OffsetIndex`). An entry is a 4-byte relative offset and a 4-byte position in
//! the log file.

use super::sparse::{Entry, SparseIndex};
use crate::disk::{Disk, DiskError};
use crate::names;

/// The last offset of a batch and the batch's position in the log file.
#[derive(Debug, Clone, Copy)]
pub(crate) struct OffsetPosition {
    offset: i64,
    position: u32,
}

impl Entry for OffsetPosition {
    const FILE_SUFFIX: &str = names::INDEX;
    type Bytes = [u8; 8];

    fn read(bytes: &[u8; 8], base_offset: i64) -> Self {
        let word = u64::from_be_bytes(*bytes);
        let relative = (word >> 32) as i32;
        Self { offset: base_offset.saturating_add(relative.into()), position: word as u32 }
    }

    fn write(self, base_offset: i64) -> [u8; 8] {
        let relative = (self.offset - base_offset) as u32;
        (u64::from(relative) << 32 | u64::from(self.position)).to_be_bytes()
    }
}

/// The offset index of one segment.
pub(crate) type OffsetIndex = SparseIndex<OffsetPosition>;

impl OffsetIndex {
    pub(crate) const fn is_full(&self) -> bool {
        self.remaining_entries() == 0
    }

    /// Returns all entries as (offset, position).
    pub(crate) fn all(&self, disk: &dyn Disk) -> Result<Vec<(i64, u32)>, DiskError> {
        let entries = self.entries(disk)?;
        Ok(entries.into_iter().map(|entry| (entry.offset, entry.position)).collect())
    }

    /// Returns whether offsets and positions are strictly increasing and fit a log of `log_size`
    /// bytes. Scans every entry.
    pub(crate) fn is_sane(&self, disk: &dyn Disk, log_size: u64) -> Result<bool, DiskError> {
        let base_offset = self.base_offset();
        self.is_ordered(disk, |previous, OffsetPosition { offset, position }| {
            previous.is_none_or(|before| offset > before.offset && position > before.position)
                && offset >= base_offset
                && u64::from(position) < log_size
        })
    }

    /// Adds an entry, unless the index is full or `offset` is not above the last entry's.
    pub(crate) fn append(
        &mut self,
        disk: &mut dyn Disk,
        offset: i64,
        position: u32,
    ) -> Result<(), DiskError> {
        if self.is_full() || self.last_entry().is_some_and(|last| offset <= last.offset) {
            return Ok(());
        }
        self.push(disk, OffsetPosition { offset, position })
    }

    /// Returns a position at or before the first batch whose last offset is `>= offset`.
    pub(crate) fn lookup(&self, disk: &dyn Disk, offset: i64) -> Result<u32, DiskError> {
        let found = self.last_where(disk, |entry| entry.offset <= offset)?;
        Ok(found.map_or(0, |entry| entry.position))
    }

    /// Returns the largest indexed position that is `<= position`.
    pub(crate) fn lookup_position(&self, disk: &dyn Disk, position: u64) -> Result<u32, DiskError> {
        let found = self.last_where(disk, |entry| u64::from(entry.position) <= position)?;
        Ok(found.map_or(0, |entry| entry.position))
    }

    /// Returns the first indexed offset whose batch starts at or after `position`
    /// (`OffsetIndex.fetchUpperBoundOffset`).
    pub(crate) fn fetch_upper_bound_offset(
        &self,
        disk: &dyn Disk,
        position: u64,
    ) -> Result<Option<i64>, DiskError> {
        let found = self.first_not_where(disk, |entry| u64::from(entry.position) < position)?;
        Ok(found.map(|entry| entry.offset))
    }

    /// Returns the last indexed offset, or the base offset if the index is empty.
    pub(crate) fn last_offset(&self) -> i64 {
        self.last_entry().map_or_else(|| self.base_offset(), |last| last.offset)
    }

    /// Removes the entries at offsets `>= offset`.
    pub(crate) fn truncate_to(&mut self, disk: &mut dyn Disk, offset: i64) -> Result<(), DiskError> {
        self.keep_where(disk, |entry| entry.offset < offset)
    }
}
