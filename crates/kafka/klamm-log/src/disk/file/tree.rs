//! The file disk's in-memory view of its directory tree.

use std::fs;
use std::io;
use std::path::Path;

use klamm_sorted::SortedMap;

use super::reporter::ErrorReporter;
use crate::disk::paths::Paths;
use crate::disk::{DirEntry, DiskError};

/// The name of the disk's lock file.
pub(super) const LOCK_FILE: &str = ".lock";

/// The cached metadata of a file.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct FileEntry {
    /// The slot in the open file table, if the file is open.
    pub(super) slot: Option<u32>,
    /// The length of a closed file, if known.
    pub(super) len: Option<u64>,
    /// The number of the last operation on the file.
    pub(super) last_op: u64,
}

/// The files and directories of a disk, as they will be once all queued operations have completed.
#[derive(Debug, Default)]
pub(super) struct FileTree {
    pub(super) paths: Paths<FileEntry>,
    /// Directories that could not be read.
    unreadable: SortedMap<String, DiskError>,
}

impl FileTree {
    /// Scans the disk's root directory recursively.
    pub(super) fn scan(reporter: &ErrorReporter) -> Self {
        let (mut names, mut pending) = (Self::default(), vec![String::new()]);
        while let Some(dir) = pending.pop() {
            if let Err(cause) = names.scan_one(&reporter.root, &dir, &mut pending) {
                names.unreadable.insert(dir.clone(), reporter.error(&dir, &cause));
            }
        }
        names
    }

    fn scan_one(&mut self, root: &Path, dir: &str, pending: &mut Vec<String>) -> io::Result<()> {
        for entry in fs::read_dir(root.join(dir))? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            let path = if dir.is_empty() { name } else { format!("{dir}/{name}") };
            let kind = entry.file_type()?;
            // A dangling symlink is not treated as a directory.
            let is_dir =
                kind.is_dir() || kind.is_symlink() && fs::metadata(entry.path()).is_ok_and(|it| it.is_dir());
            if is_dir {
                self.paths.create_dir(&path);
                pending.push(path);
            } else if path != LOCK_FILE {
                self.paths.insert(&path, FileEntry::default());
            }
        }
        Ok(())
    }

    pub(super) fn get(&self, path: &str) -> Option<FileEntry> {
        self.paths.get(path).copied()
    }

    pub(super) fn exists(&self, path: &str) -> bool {
        self.paths.get(path).is_some() || self.paths.has_dir(path)
    }

    pub(super) fn list(&self, dir: &str) -> Result<Vec<DirEntry>, DiskError> {
        self.unreadable.get(dir).map_or_else(|| Ok(self.paths.list(dir)), |error| Err(error.clone()))
    }

    /// Returns the files under a directory, recursively, with their paths.
    pub(super) fn files_under(&self, dir: &str) -> Vec<(String, FileEntry)> {
        let mut found = Vec::new();
        for entry in self.paths.list(dir) {
            let path = format!("{dir}/{}", entry.name);
            match self.get(&path) {
                Some(file) if !entry.is_dir => found.push((path, file)),
                _ => found.extend(self.files_under(&path)),
            }
        }
        found
    }
}
