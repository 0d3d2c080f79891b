//! The temporary directory that contains the directory of each run.

use std::fs::{self, DirBuilder};
use std::hash::{BuildHasher as _, RandomState};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};

/// The temporary directory of an exploration. Dropping it deletes the runs' recordings.
///
/// It does not use `tempfile`, which every user of the `klamm` crate would have to compile.
#[derive(Debug)]
pub struct Workspace {
    path: PathBuf,
    runs: AtomicUsize,
}

impl Workspace {
    /// Creates a directory that only this user can read.
    ///
    /// # Errors
    ///
    /// Returns an error with the path if the directory cannot be created.
    pub fn new() -> io::Result<Self> {
        let name = format!("klamm-explore-{:x}", RandomState::new().hash_one(std::process::id()));
        let path = std::path::absolute(std::env::temp_dir())?.join(name);
        let builder = &mut DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(builder, 0o700);
        builder.create(&path).map_err(|error| {
            io::Error::new(error.kind(), format!("cannot create {}: {error}", path.display()))
        })?;
        Ok(Self { path, runs: AtomicUsize::new(0) })
    }

    /// Returns the directory's absolute path.
    pub fn path(&self) -> &Path {
        &self.path
    }

    pub(crate) fn create_run_dir(&self) -> io::Result<PathBuf> {
        let dir = self.path.join(format!("run-{}", self.runs.fetch_add(1, Ordering::Relaxed)));
        fs::create_dir(&dir).map(|()| dir)
    }
}

impl Drop for Workspace {
    fn drop(&mut self) {
        // What remains is in the system's temporary directory.
        let _ = fs::remove_dir_all(&self.path);
    }
}
