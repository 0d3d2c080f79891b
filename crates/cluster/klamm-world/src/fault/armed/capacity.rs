//! The capacity of a disk, or of one of its log directories.

use std::cell::Cell;

use klamm_log::Disk;

use crate::fault::FaultId;

/// A limit on the stored bytes.
#[derive(Debug, Clone)]
pub struct Capacity {
    pub fault: FaultId,
    pub bytes: u64,
    /// The directory with a trailing slash, or an empty string for the whole disk.
    pub prefix: String,
    /// A lower bound of the free bytes. Counting them visits every file.
    known_free: Cell<u64>,
}

impl Capacity {
    pub(crate) fn new(fault: FaultId, bytes: u64, directory: Option<&str>) -> Self {
        let directory = directory.unwrap_or_default().trim_matches('/');
        let prefix = if directory.is_empty() { String::new() } else { format!("{directory}/") };
        Self { fault, bytes, prefix, known_free: Cell::new(0) }
    }

    pub(crate) fn covers(&self, path: &str) -> bool {
        path.starts_with(&self.prefix) || self.prefix.strip_suffix('/') == Some(path)
    }

    pub(crate) fn used(&self, disk: &dyn Disk) -> u64 {
        disk.used_bytes_under(&self.prefix)
    }

    pub(crate) fn free(&self, disk: &dyn Disk) -> u64 {
        self.bytes.saturating_sub(self.used(disk))
    }

    /// Accounts for a write. Returns `false` if it does not fit.
    pub(crate) fn reserve(&self, disk: &dyn Disk, bytes: u64) -> bool {
        if self.known_free.get() < bytes {
            self.known_free.set(self.free(disk));
        }
        let Some(remaining) = self.known_free.get().checked_sub(bytes) else { return false };
        self.known_free.set(remaining);
        true
    }
}
