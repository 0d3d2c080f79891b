//! The index of aborted transactions (`TransactionIndex`). An entry has a version, producer id,
//! first offset, last offset and last stable offset.

use bytes::Buf;

use crate::disk::{Disk, DiskError, FileId, FileKind};

/// An entry of the transaction index (`AbortedTxn`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AbortedTxn {
    pub producer_id: i64,
    /// The offset of the transaction's first record.
    pub first_offset: i64,
    /// The offset of the abort marker.
    pub last_offset: i64,
    /// The last stable offset at the time of the abort.
    pub last_stable_offset: i64,
}

/// The entry size in bytes.
const ENTRY_SIZE: usize = 34;

/// The transaction index of one segment: the transactions whose abort marker is in that segment.
/// Most segments have none, and then have no index file.
#[derive(Debug, Clone, Default)]
pub(crate) struct TransactionIndex {
    file: Option<FileId>,
}

impl TransactionIndex {
    /// Opens the index file if it exists.
    pub(crate) fn open(disk: &mut dyn Disk, path: &str) -> Result<Self, DiskError> {
        let file = if disk.exists(path) { Some(disk.open(path, FileKind::Plain)?) } else { None };
        Ok(Self { file })
    }

    pub(crate) const fn file(&self) -> Option<FileId> {
        self.file
    }

    pub(crate) fn append(
        &mut self,
        disk: &mut dyn Disk,
        path: &str,
        txn: &AbortedTxn,
    ) -> Result<(), DiskError> {
        let file = match self.file {
            Some(file) => file,
            None => *self.file.insert(disk.open(path, FileKind::Plain)?),
        };
        let mut entry = [0; ENTRY_SIZE];
        let fields = [txn.producer_id, txn.first_offset, txn.last_offset, txn.last_stable_offset];
        for (slot, field) in entry[2..].as_chunks_mut::<8>().0.iter_mut().zip(fields) {
            *slot = field.to_be_bytes();
        }
        disk.append_bytes(file, &entry)
    }

    /// Returns all aborted transactions in marker order.
    pub(crate) fn all<'a>(
        &self,
        disk: &'a dyn Disk,
    ) -> Result<impl Iterator<Item = AbortedTxn> + use<'a>, DiskError> {
        let bytes = match self.file {
            Some(file) => disk.contents(file)?,
            None => &[],
        };
        Ok(bytes.as_chunks::<ENTRY_SIZE>().0.iter().map(|entry| {
            let mut entry = &entry[2..];
            AbortedTxn {
                producer_id: entry.get_i64(),
                first_offset: entry.get_i64(),
                last_offset: entry.get_i64(),
                last_stable_offset: entry.get_i64(),
            }
        }))
    }

    /// Appends the transactions that overlap `start..upper` to `out`. Returns `true` if later
    /// segments cannot contain any more.
    pub(crate) fn collect(
        &self,
        disk: &dyn Disk,
        start: i64,
        upper: i64,
        out: &mut Vec<AbortedTxn>,
    ) -> Result<bool, DiskError> {
        for txn in self.all(disk)? {
            if txn.last_offset >= start && txn.first_offset < upper {
                out.push(txn);
            }
            if txn.last_stable_offset >= upper {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Removes the transactions whose marker is at an offset `>= offset`.
    pub(crate) fn truncate_to(&mut self, disk: &mut dyn Disk, offset: i64) -> Result<(), DiskError> {
        let Some(file) = self.file else { return Ok(()) };
        let keep = self.all(disk)?.take_while(|txn| txn.last_offset < offset).count();
        disk.truncate(file, (keep * ENTRY_SIZE) as u64)
    }

    pub(crate) fn reset(&mut self, disk: &mut dyn Disk) -> Result<(), DiskError> {
        self.truncate_to(disk, i64::MIN)
    }

    /// Returns whether all entries are complete and no marker is below the segment's base offset.
    pub(crate) fn is_sane(&self, disk: &dyn Disk, base_offset: i64) -> Result<bool, DiskError> {
        let whole = self.file.is_none_or(|file| disk.len(file) % ENTRY_SIZE as u64 == 0);
        Ok(whole && self.all(disk)?.all(|txn| txn.last_offset >= base_offset))
    }
}
