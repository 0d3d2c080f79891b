//! An LRU cache of open files. A process can have only a few thousand file descriptors.

use std::cell::RefCell;
use std::fs::{File, OpenOptions};
use std::io;
use std::path::Path;
use std::sync::Arc;

use klamm_sorted::{DynSort as _, SortedMap};

/// The maximum number of open files per cache. A disk has two caches, one for reading and one for
/// writing.
const MAX_OPEN_FILES: usize = 500;

/// Open files by file number. The least recently used are closed when the cache is full, and
/// reopened on demand.
#[derive(Debug, Default)]
pub(super) struct FdCache(RefCell<FdCacheState>);

#[derive(Debug, Default)]
struct FdCacheState {
    files: SortedMap<u64, (Arc<File>, u64)>,
    uses: u64,
}

impl FdCache {
    /// Returns the file with this number, calling `open_file` if it is not cached.
    pub(super) fn get<E>(
        &self,
        number: u64,
        open_file: impl FnOnce() -> Result<Arc<File>, E>,
    ) -> Result<Arc<File>, E> {
        let mut open = self.0.borrow_mut();
        open.uses += 1;
        let now = open.uses;
        if let Some((file, used)) = open.files.get_mut(&number) {
            *used = now;
            return Ok(file.clone());
        }
        if open.files.len() >= MAX_OPEN_FILES {
            open.close_oldest();
        }
        let file = open_file()?;
        open.files.insert(number, (file.clone(), now));
        Ok(file)
    }

    pub(super) fn clear(&self) {
        self.0.borrow_mut().files.clear();
    }

    pub(super) fn remove(&self, number: u64) {
        self.0.borrow_mut().files.remove(&number);
    }
}

impl FdCacheState {
    /// Closes the least recently used half of the files.
    fn close_oldest(&mut self) {
        let mut uses: Vec<u64> = self.files.values().map(|(_, used)| *used).collect();
        uses.dyn_sort();
        let middle = uses[uses.len() / 2];
        self.files.retain(|_, (_, used)| *used >= middle);
    }
}

/// Opens an existing file for writing at any position.
pub(super) fn open_write(path: &Path) -> io::Result<Arc<File>> {
    Ok(Arc::new(OpenOptions::new().write(true).open(path)?))
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    #[test]
    #[expect(clippy::disallowed_methods, reason = "the test reads the real files")]
    fn evicted_files_are_reopened() {
        let dir = tempfile::tempdir().unwrap();
        let handles = FdCache::default();
        let path = |n: u64| dir.path().join(n.to_string());
        let open = |n| OpenOptions::new().create(true).append(true).open(path(n)).map(Arc::new);
        for round in 0..2 {
            for n in 0..MAX_OPEN_FILES as u64 * 3 / 2 {
                let file = handles.get(n, || open(n)).unwrap();
                (&*file).write_all(&[round]).unwrap();
                assert!(handles.0.borrow().files.len() <= MAX_OPEN_FILES);
            }
        }
        assert!((0..MAX_OPEN_FILES as u64 * 3 / 2).all(|n| std::fs::read(path(n)).unwrap() == [0, 1]));
    }
}
