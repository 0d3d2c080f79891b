//! Directories whose creation is deferred.
//!
//! A topic with 1,000 partitions has 3,000 directories with two files each. Creating them takes
//! half a second of system calls, and only a caller that writes to one of them has to wait for it.

use klamm_sorted::SortedMap;

/// The contents of a directory's files, by file name.
pub(super) type Files = SortedMap<String, Vec<u8>>;

/// Directories that have not been created yet, by path, with their files. Any other operation on
/// such a directory must first [take](Self::take) it and create it.
#[derive(Debug, Default)]
pub(super) struct PendingDirs(SortedMap<String, Files>);

/// Splits a path into its directory and file name.
fn split(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or((".", path))
}

impl PendingDirs {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds a directory that does not exist yet.
    pub(super) fn add(&mut self, dir: &str) {
        self.0.entry(dir.to_owned()).or_default();
    }

    /// Adds a file to a pending directory. Returns `false` if the file's directory is not pending.
    pub(super) fn write(&mut self, path: &str, contents: &[u8]) -> bool {
        let (dir, name) = split(path);
        let Some(files) = self.0.get_mut(dir) else { return false };
        files.insert(name.to_owned(), contents.to_vec());
        true
    }

    /// Removes and returns the pending directories that `path` depends on: its parent, itself and
    /// its descendants.
    pub(super) fn take(&mut self, path: &str) -> Vec<(String, Files)> {
        if self.0.is_empty() {
            return Vec::new();
        }
        let under = format!("{path}/");
        let inside: Vec<String> = self
            .0
            .range(under.clone()..)
            .map(|(dir, _)| dir.clone())
            .take_while(|dir| dir.starts_with(&under))
            .collect();
        let wanted = [split(path).0, path].map(str::to_owned).into_iter().chain(inside);
        wanted.filter_map(|dir| self.0.remove_entry(&dir)).collect()
    }

    /// Removes and returns the first pending directory.
    pub(super) fn take_first(&mut self) -> Option<(String, Files)> {
        self.0.pop_first()
    }
}
