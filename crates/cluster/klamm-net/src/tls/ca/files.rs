//! Writes files atomically, with permissions suitable for secrets.

use std::fs;
use std::io::Write as _;
use std::path::Path;

use super::CaError;

/// The read permissions of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Readers {
    /// Only the user that runs klamm.
    Owner,
    /// Any user with access to the directory.
    All,
}

/// Replaces a file atomically. A secret is never readable by others, even while it is being
/// written.
///
/// # Errors
///
/// Returns an error if the file cannot be written.
pub fn write(path: &Path, bytes: &[u8], readers: Readers) -> Result<(), CaError> {
    let dir = path.parent().unwrap_or_else(|| Path::new("."));
    let mut builder = tempfile::Builder::new();
    if readers == Readers::All {
        crate::tls::platform::make_readable_by_all(&mut builder);
    }
    let written = fs::create_dir_all(dir).and_then(|()| builder.tempfile_in(dir)).and_then(|mut file| {
        file.write_all(bytes)?;
        Ok(file.persist(path)?)
    });
    written.map(drop).map_err(|source| CaError::File { path: path.to_owned(), source })
}
