//! The rule for replacing a file that the user has named, or that is in a directory of the user.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::Path;

/// The number of bytes by which a file is recognized. An HTML report's data follows its viewer.
const MAX_START_BYTES: u64 = 16 << 20;

/// Checks that writing to `path` destroys none of the user's data. That is so if the file is
/// missing, empty or not a regular file, or if `is_own` recognizes its start as klamm's output.
/// `kind` names that output, as in "a recording".
///
/// # Errors
///
/// Returns an error for any other file, and for one that cannot be read. The error omits the path.
pub fn check_replaceable(path: &Path, kind: &str, is_own: impl FnOnce(&[u8]) -> bool) -> io::Result<()> {
    // Writing reports a path that is inaccessible.
    if !fs::metadata(path).is_ok_and(|file| file.is_file() && file.len() > 0) {
        return Ok(());
    }
    let mut start = Vec::new();
    File::open(path)?.take(MAX_START_BYTES).read_to_end(&mut start)?;
    if is_own(&start) {
        return Ok(());
    }
    let reason =
        format!("the file exists, and is not {kind} that klamm wrote; remove it, or choose another path");
    Err(io::Error::new(io::ErrorKind::AlreadyExists, reason))
}
