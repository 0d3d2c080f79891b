//! Remembers the paths that a translation depends on, for the result caches of test runners.

use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use klamm_sorted::SortedSet;

static PATHS: Mutex<SortedSet<PathBuf>> = Mutex::new(SortedSet::new());

/// Returns the paths that this process has read or looked for in translations and their scripts.
pub fn consulted_paths() -> Vec<PathBuf> {
    PATHS.lock().unwrap_or_else(PoisonError::into_inner).iter().cloned().collect()
}

/// Adds a path to [`consulted_paths`], and returns it.
pub(crate) fn consult(path: &Path) -> &Path {
    PATHS.lock().unwrap_or_else(PoisonError::into_inner).insert(path.to_owned());
    path
}
