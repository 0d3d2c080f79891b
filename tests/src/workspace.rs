//! Paths in the repository.

use std::path::{Path, PathBuf};

/// Returns the repository root.
pub fn root() -> PathBuf {
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    here.parent().unwrap_or(here).to_path_buf()
}

/// Returns `tests/clients`, which has one directory per language.
pub fn clients() -> PathBuf {
    root().join("tests/clients")
}

/// `tests/clients/.cache`: everything that is fetched or built for the client programs; git ignores
/// it.
pub fn cache() -> PathBuf {
    clients().join(".cache")
}
