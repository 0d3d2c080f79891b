//! The time index (`TimeIndex`). An entry is an 8-byte timestamp and a 4-byte relative offset.

use super::sparse::{Entry, SparseIndex};
use crate::disk::{Disk, DiskError};
use crate::names;

/// A time index entry: no record up to `offset` has a timestamp larger than `timestamp`.
#[derive(Debug, Clone, Copy)]
pub(crate) struct TimestampOffset {
    timestamp: i64,
    offset: i64,
}

impl Entry for TimestampOffset {
    const FILE_SUFFIX: &str = names::TIME_INDEX;
    type Bytes = [u8; 12];

    fn read(bytes: &[u8; 12], base_offset: i64) -> Self {
        let (timestamp, relative) = bytes.split_at(8);
        let timestamp = timestamp.try_into().map_or(-1, i64::from_be_bytes);
        let relative = relative.try_into().map_or(0, i32::from_be_bytes);
        Self { timestamp, offset: base_offset.saturating_add(relative.into()) }
    }

    fn write(self, base_offset: i64) -> [u8; 12] {
        let mut bytes = [0; 12];
        bytes[..8].copy_from_slice(&self.timestamp.to_be_bytes());
        bytes[8..].copy_from_slice(&((self.offset - base_offset) as i32).to_be_bytes());
        bytes
    }
}

/// The time index of one segment.
pub(crate) type TimeIndex = SparseIndex<TimestampOffset>;

impl TimeIndex {
    /// Returns whether the index is full. One slot is reserved for the entry added when the segment
    /// is rolled.
    pub(crate) const fn is_full(&self) -> bool {
        self.remaining_entries() <= 1
    }

    /// Returns whether timestamps are strictly increasing and offsets never decrease. Scans every
    /// entry.
    pub(crate) fn is_sane(&self, disk: &dyn Disk) -> Result<bool, DiskError> {
        let base_offset = self.base_offset();
        self.is_ordered(disk, |previous, TimestampOffset { timestamp, offset }| {
            previous.is_none_or(|before| timestamp > before.timestamp && offset >= before.offset)
                && offset >= base_offset
        })
    }

    /// Adds an entry if its timestamp is larger than the last one's.
    pub(crate) fn maybe_append(
        &mut self,
        disk: &mut dyn Disk,
        timestamp: i64,
        offset: i64,
        last_of_segment: bool,
    ) -> Result<(), DiskError> {
        let has_room = if last_of_segment { self.remaining_entries() > 0 } else { !self.is_full() };
        let last = self.last();
        if !has_room || timestamp <= last.0 || offset < last.1 {
            return Ok(());
        }
        self.push(disk, TimestampOffset { timestamp, offset })
    }

    /// Returns all entries as (timestamp, offset).
    pub(crate) fn all(&self, disk: &dyn Disk) -> Result<Vec<(i64, i64)>, DiskError> {
        let entries = self.entries(disk)?;
        Ok(entries.into_iter().map(|entry| (entry.timestamp, entry.offset)).collect())
    }

    /// Returns the last entry as (timestamp, offset), or (-1, base offset) if the index is empty.
    pub(crate) fn last(&self) -> (i64, i64) {
        let none = (-1, self.base_offset());
        self.last_entry().map_or(none, |last| (last.timestamp, last.offset))
    }

    /// Returns the offset of the last entry whose timestamp is `<= timestamp`. No earlier record
    /// can match a search for `timestamp`.
    pub(crate) fn lookup(&self, disk: &dyn Disk, timestamp: i64) -> Result<i64, DiskError> {
        let found = self.last_where(disk, |entry| entry.timestamp <= timestamp)?;
        Ok(found.map_or_else(|| self.base_offset(), |entry| entry.offset))
    }

    /// Removes the entries at offsets `>= offset`.
    pub(crate) fn truncate_to(&mut self, disk: &mut dyn Disk, offset: i64) -> Result<(), DiskError> {
        self.keep_where(disk, |entry| entry.offset < offset)
    }
}
