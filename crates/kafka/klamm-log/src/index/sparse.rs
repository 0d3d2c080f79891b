//! The common part of a segment's indexes (`AbstractIndex`): sorted fixed-size entries in a file of
//! bounded size.

use std::sync::Arc;

use crate::disk::{Disk, DiskError, FileId, FileKind};
use crate::names;

/// An index entry. Its offset is stored relative to the segment's base offset.
pub(crate) trait Entry: Copy {
    /// The file name suffix of this index type.
    const FILE_SUFFIX: &str;

    /// The serialized entry.
    type Bytes: AsRef<[u8]> + for<'a> TryFrom<&'a [u8]>;

    /// The entry size in bytes.
    const SIZE: usize = size_of::<Self::Bytes>();

    fn read(bytes: &Self::Bytes, base_offset: i64) -> Self;

    fn write(self, base_offset: i64) -> Self::Bytes;
}

/// An index file and its last entry.
#[derive(Debug, Clone)]
pub(crate) struct SparseIndex<E> {
    location: IndexLocation,
    base_offset: i64,
    entries: usize,
    max_entries: usize,
    last: Option<E>,
}

/// The location of an index.
#[derive(Debug, Clone)]
enum IndexLocation {
    File(FileId),
    /// The index is empty and has no file yet. The first entry creates one in this directory.
    NotCreated(Arc<str>),
}

impl<E: Entry> SparseIndex<E> {
    /// Creates an empty index whose file is created with the first entry or by
    /// [`ensure_file`](Self::ensure_file). Until then, the file must not exist and the directory
    /// must not be renamed.
    pub(crate) const fn new_lazy(dir: Arc<str>, base_offset: i64, max_bytes: u32) -> Self {
        let max_entries = max_bytes as usize / E::SIZE;
        Self { location: IndexLocation::NotCreated(dir), base_offset, entries: 0, max_entries, last: None }
    }

    pub(crate) fn open(
        disk: &mut dyn Disk,
        path: &str,
        base_offset: i64,
        max_bytes: u32,
    ) -> Result<Self, DiskError> {
        let max_entries = max_bytes as usize / E::SIZE;
        let file = disk.open(path, FileKind::Index)?;
        let entries = disk.len(file) as usize / E::SIZE;
        let mut index =
            Self { location: IndexLocation::File(file), base_offset, entries, max_entries, last: None };
        index.refresh(disk)?;
        Ok(index)
    }

    /// Returns the file, creating it if needed.
    pub(crate) fn ensure_file(&mut self, disk: &mut dyn Disk) -> Result<FileId, DiskError> {
        match &self.location {
            IndexLocation::File(file) => Ok(*file),
            IndexLocation::NotCreated(dir) => {
                let path = names::file(dir, self.base_offset, E::FILE_SUFFIX);
                let file = disk.open(&path, FileKind::Index)?;
                self.location = IndexLocation::File(file);
                Ok(file)
            }
        }
    }

    /// Returns the file, if it has been created.
    pub(crate) const fn file(&self) -> Option<FileId> {
        match self.location {
            IndexLocation::File(file) => Some(file),
            IndexLocation::NotCreated(_) => None,
        }
    }

    fn contents<'a>(&self, disk: &'a dyn Disk) -> Result<&'a [u8], DiskError> {
        self.file().map_or(Ok(&[]), |file| disk.contents(file))
    }

    pub(super) const fn base_offset(&self) -> i64 {
        self.base_offset
    }

    pub(crate) const fn size_bytes(&self) -> u64 {
        (self.entries * E::SIZE) as u64
    }

    /// Returns the number of entries that can still be added.
    pub(super) const fn remaining_entries(&self) -> usize {
        self.max_entries.saturating_sub(self.entries)
    }

    pub(crate) const fn set_max_bytes(&mut self, max_bytes: u32) {
        self.max_entries = max_bytes as usize / E::SIZE;
    }

    pub(super) const fn last_entry(&self) -> Option<E> {
        self.last
    }

    pub(super) fn entries(&self, disk: &dyn Disk) -> Result<Vec<E>, DiskError> {
        let bytes = self.contents(disk)?;
        Ok((0..self.entries).filter_map(|n| self.entry(bytes, n)).collect())
    }

    /// Returns whether the file contains only complete entries and `follows` accepts each of them
    /// given its predecessor. Scans every entry.
    pub(super) fn is_ordered(
        &self,
        disk: &dyn Disk,
        follows: impl Fn(Option<E>, E) -> bool,
    ) -> Result<bool, DiskError> {
        let len = self.file().map_or(0, |file| disk.len(file));
        if !len.is_multiple_of(E::SIZE as u64) {
            return Ok(false);
        }
        let bytes = self.contents(disk)?;
        let mut previous = None;
        for n in 0..self.entries {
            let entry = self.entry(bytes, n);
            if !entry.is_some_and(|entry| follows(previous, entry)) {
                return Ok(false);
            }
            previous = entry;
        }
        Ok(true)
    }

    /// Returns the last entry for which `before` is true. The entries must be partitioned by
    /// `before`.
    pub(super) fn last_where(
        &self,
        disk: &dyn Disk,
        before: impl Fn(E) -> bool,
    ) -> Result<Option<E>, DiskError> {
        if self.entries == 0 {
            return Ok(None);
        }
        let bytes = self.contents(disk)?;
        let count = self.count_where(bytes, before);
        Ok(count.checked_sub(1).and_then(|n| self.entry(bytes, n)))
    }

    /// Returns the first entry for which `before` is false. The entries must be partitioned by
    /// `before`.
    pub(super) fn first_not_where(
        &self,
        disk: &dyn Disk,
        before: impl Fn(E) -> bool,
    ) -> Result<Option<E>, DiskError> {
        if self.entries == 0 {
            return Ok(None);
        }
        let bytes = self.contents(disk)?;
        let at = self.count_where(bytes, before);
        Ok(if at < self.entries { self.entry(bytes, at) } else { None })
    }

    /// Adds an entry. The caller must keep the entries sorted.
    pub(super) fn push(&mut self, disk: &mut dyn Disk, entry: E) -> Result<(), DiskError> {
        let file = self.ensure_file(disk)?;
        disk.append_bytes(file, entry.write(self.base_offset).as_ref())?;
        self.entries += 1;
        self.last = Some(entry);
        Ok(())
    }

    /// Retains the entries for which `before` is true. The entries must be partitioned by `before`.
    pub(super) fn keep_where(
        &mut self,
        disk: &mut dyn Disk,
        before: impl Fn(E) -> bool,
    ) -> Result<(), DiskError> {
        let keep = self.count_where(self.contents(disk)?, before);
        self.keep(disk, keep)
    }

    pub(crate) fn reset(&mut self, disk: &mut dyn Disk) -> Result<(), DiskError> {
        self.keep(disk, 0)
    }

    fn keep(&mut self, disk: &mut dyn Disk, entries: usize) -> Result<(), DiskError> {
        if let Some(file) = self.file() {
            disk.truncate(file, (entries * E::SIZE) as u64)?;
        }
        self.entries = entries;
        self.refresh(disk)
    }

    fn refresh(&mut self, disk: &dyn Disk) -> Result<(), DiskError> {
        self.last = match self.entries.checked_sub(1) {
            Some(last) => self.entry(self.contents(disk)?, last),
            None => None,
        };
        Ok(())
    }

    fn count_where(&self, bytes: &[u8], before: impl Fn(E) -> bool) -> usize {
        let (mut low, mut high) = (0, self.entries);
        while low < high {
            let middle = low + (high - low) / 2;
            if self.entry(bytes, middle).is_some_and(&before) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        low
    }

    fn entry(&self, bytes: &[u8], n: usize) -> Option<E> {
        let at = n * E::SIZE;
        let entry = E::Bytes::try_from(bytes.get(at..at + E::SIZE)?).ok()?;
        Some(E::read(&entry, self.base_offset))
    }
}
