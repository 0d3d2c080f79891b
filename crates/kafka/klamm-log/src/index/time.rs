//! The time index (`TimeIndex`). An entry is an 8-byte timestamp and a 4-byte relative offset.

use std::sync::Arc;

use super::sparse::{Entry, SparseIndex};
use crate::disk::{Disk, DiskError, FileId};
use crate::names;

/// A time index entry: no record up to `offset` has a timestamp larger than `timestamp`.
#[derive(Debug, Clone, Copy)]
struct TimestampOffset {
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
#[derive(Debug, Clone)]
pub(crate) struct TimeIndex {
    entries: SparseIndex<TimestampOffset>,
}

impl TimeIndex {
    pub(crate) fn open(
        disk: &mut dyn Disk,
        path: &str,
        base: i64,
        max_bytes: u32,
    ) -> Result<Self, DiskError> {
        Ok(Self { entries: SparseIndex::open(disk, path, base, max_bytes)? })
    }

    /// Creates an empty index whose file is created with the first entry. The file must not already
    /// exist in `dir`.
    pub(crate) const fn new_lazy(dir: Arc<str>, base: i64, max_bytes: u32) -> Self {
        Self { entries: SparseIndex::new_lazy(dir, base, max_bytes) }
    }

    /// Returns the file, creating it if needed.
    pub(crate) fn ensure_file(&mut self, disk: &mut dyn Disk) -> Result<FileId, DiskError> {
        self.entries.ensure_file(disk)
    }

    /// Returns the file, if it has been created.
    pub(crate) const fn file(&self) -> Option<FileId> {
        self.entries.file()
    }

    pub(crate) const fn size_bytes(&self) -> u64 {
        self.entries.size_bytes()
    }

    /// Returns whether the index is full. One slot is reserved for the entry added when the segment
    /// is rolled.
    pub(crate) const fn is_full(&self) -> bool {
        self.entries.remaining_entries() <= 1
    }

    pub(crate) const fn set_max_bytes(&mut self, max_bytes: u32) {
        self.entries.set_max_bytes(max_bytes);
    }

    /// Returns whether timestamps are strictly increasing and offsets never decrease. Scans every
    /// entry.
    pub(crate) fn is_sane(&self, disk: &dyn Disk) -> Result<bool, DiskError> {
        let base_offset = self.entries.base_offset();
        self.entries.is_sane(disk, |previous, TimestampOffset { timestamp, offset }| {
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
        let has_room = if last_of_segment { self.entries.remaining_entries() > 0 } else { !self.is_full() };
        let last = self.last();
        if !has_room || timestamp <= last.0 || offset < last.1 {
            return Ok(());
        }
        self.entries.append(disk, TimestampOffset { timestamp, offset })
    }

    /// Returns all entries as (timestamp, offset).
    pub(crate) fn all(&self, disk: &dyn Disk) -> Result<Vec<(i64, i64)>, DiskError> {
        let entries = self.entries.all(disk)?;
        Ok(entries.into_iter().map(|entry| (entry.timestamp, entry.offset)).collect())
    }

    /// Returns the last entry as (timestamp, offset), or (-1, base offset) if the index is empty.
    pub(crate) fn last(&self) -> (i64, i64) {
        let none = (-1, self.entries.base_offset());
        self.entries.last().map_or(none, |last| (last.timestamp, last.offset))
    }

    /// Returns the offset of the last entry whose timestamp is `<= timestamp`. No earlier record
    /// can match a search for `timestamp`.
    pub(crate) fn lookup(&self, disk: &dyn Disk, timestamp: i64) -> Result<i64, DiskError> {
        let found = self.entries.last_where(disk, |entry| entry.timestamp <= timestamp)?;
        Ok(found.map_or_else(|| self.entries.base_offset(), |entry| entry.offset))
    }

    /// Removes the entries at offsets `>= offset`.
    pub(crate) fn truncate_to(&mut self, disk: &mut dyn Disk, offset: i64) -> Result<(), DiskError> {
        self.entries.keep_where(disk, |entry| entry.offset < offset)
    }

    pub(crate) fn reset(&mut self, disk: &mut dyn Disk) -> Result<(), DiskError> {
        self.entries.reset(disk)
    }
}
