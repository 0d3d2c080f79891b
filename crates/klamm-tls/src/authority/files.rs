//! Writes files atomically, with permissions suitable for secrets.

use std::fs;
use std::io::Write as _;
use std::path::Path;

use super::AuthorityError;

/// The read permissions of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Readers {
    /// Only the user that runs klamm.
    Owner,
    /// Any user with access to the directory.
    Everybody,
}

/// Replaces a file atomically. A secret is never readable by others, even while it is being
/// written.
///
/// # Errors
///
/// Returns an error if the file cannot be written.
pub fn write(path: &Path, bytes: &[u8], readers: Readers) -> Result<(), AuthorityError> {
    let folder = path.parent().unwrap_or_else(|| Path::new("."));
    let mut new = tempfile::Builder::new();
    #[cfg(unix)]
    if readers == Readers::Everybody {
        use std::os::unix::fs::PermissionsExt as _;
        new.permissions(fs::Permissions::from_mode(0o644));
    }
    #[cfg(not(unix))]
    let _ = readers;
    let written = fs::create_dir_all(folder).and_then(|()| new.tempfile_in(folder)).and_then(|mut file| {
        file.write_all(bytes)?;
        Ok(file.persist(path)?)
    });
    written.map(drop).map_err(|source| AuthorityError::File { path: path.to_owned(), source })
}
