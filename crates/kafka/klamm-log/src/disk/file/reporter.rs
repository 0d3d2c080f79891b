//! Reports the operating system's errors to the owner of a file disk.

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::os;
use crate::disk::DiskError;

/// A callback that receives the real path and the error of each failed operation.
type Observer = Arc<dyn Fn(&Path, &io::Error) + Send + Sync>;

/// A disk's root directory and the observer of its errors.
#[derive(Clone)]
pub(super) struct ErrorReporter {
    pub(super) root: PathBuf,
    pub(super) observer: Observer,
}

impl ErrorReporter {
    /// Reports an I/O error on `path`, which is relative to the root, and converts it to a disk
    /// error.
    pub(super) fn error(&self, path: &str, cause: &io::Error) -> DiskError {
        if cause.raw_os_error().is_some() {
            (self.observer)(&self.root.join(path), cause);
        }
        os::error(path, cause)
    }
}

impl fmt::Debug for ErrorReporter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ErrorReporter").field("root", &self.root).finish_non_exhaustive()
    }
}
