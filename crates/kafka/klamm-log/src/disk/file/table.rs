//! The table of a disk's open files, indexed by file id.

use super::open::{FileData, OpenFile};
use crate::disk::{DiskError, DiskErrorKind, FileId};

/// A slab of open files. The slot of a closed file is reused.
#[derive(Debug, Default)]
pub(super) struct OpenFiles {
    slots: Vec<Option<OpenFile>>,
    free: Vec<u32>,
    next_number: u64,
}

fn closed(file: FileId) -> DiskError {
    DiskError::new(DiskErrorKind::Io, format!("file {}", file.0), "file was closed or deleted")
}

impl OpenFiles {
    pub(super) fn get(&self, id: FileId) -> Result<&OpenFile, DiskError> {
        self.slots.get(id.0 as usize).and_then(Option::as_ref).ok_or_else(|| closed(id))
    }

    pub(super) fn get_mut(&mut self, id: FileId) -> Result<&mut OpenFile, DiskError> {
        self.slots.get_mut(id.0 as usize).and_then(Option::as_mut).ok_or_else(|| closed(id))
    }

    /// Adds a newly opened file and assigns it a unique number.
    pub(super) fn add(&mut self, path: &str, flushed: u64, data: FileData) -> FileId {
        let number = self.next_number;
        self.next_number += 1;
        let file = OpenFile { path: path.into(), number, rename_op: 0, flushed, data };
        let slot = self.free.pop().unwrap_or(self.slots.len() as u32);
        if slot as usize == self.slots.len() {
            self.slots.push(Some(file));
        } else {
            self.slots[slot as usize] = Some(file);
        }
        FileId(slot)
    }

    /// Removes a file from the table. Returns `None` if it is already closed.
    pub(super) fn remove(&mut self, id: FileId) -> Option<OpenFile> {
        let file = self.slots.get_mut(id.0 as usize).and_then(Option::take)?;
        self.free.push(id.0);
        Some(file)
    }

    /// Iterates over the open files in slot order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (FileId, &OpenFile)> {
        self.slots.iter().zip(0..).filter_map(|(file, slot)| Some((FileId(slot), file.as_ref()?)))
    }
}
