//! Operating system calls, and the conversion of their errors to disk errors.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use crate::disk::{DiskError, DiskErrorKind};

/// Converts an I/O error on `path` to a disk error.
pub(super) fn error(path: &str, cause: &io::Error) -> DiskError {
    let kind = match cause.kind() {
        io::ErrorKind::NotFound => DiskErrorKind::NotFound,
        io::ErrorKind::AlreadyExists => DiskErrorKind::AlreadyExists,
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => DiskErrorKind::Full,
        _ => DiskErrorKind::Io,
    };
    DiskError::new(kind, path, cause.to_string())
}

/// Treats a `NotFound` error as success.
pub(super) fn ignore_not_found(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(cause) if cause.kind() == io::ErrorKind::NotFound => Ok(()),
        other => other,
    }
}

#[cfg(unix)]
fn read_at(file: &File, position: u64, buffer: &mut [u8]) -> io::Result<usize> {
    std::os::unix::fs::FileExt::read_at(file, buffer, position)
}

#[cfg(windows)]
fn read_at(file: &File, position: u64, buffer: &mut [u8]) -> io::Result<usize> {
    std::os::windows::fs::FileExt::seek_read(file, buffer, position)
}

pub(super) fn read_full(file: &File, mut position: u64, buffer: &mut [u8]) -> io::Result<usize> {
    let mut filled = 0;
    while filled < buffer.len() {
        match read_at(file, position, &mut buffer[filled..]) {
            Ok(0) => break,
            Ok(n) => {
                filled += n;
                position += n as u64;
            }
            Err(cause) if cause.kind() == io::ErrorKind::Interrupted => {}
            Err(cause) => return Err(cause),
        }
    }
    Ok(filled)
}

/// Replaces a file atomically and durably. Leaves the file unchanged if the simulated process that
/// requested it has exited, because the restarted process may have written the file since.
pub(super) fn replace(real: &Path, temp_path: &Path, contents: &[u8], alive: &Mutex<bool>) -> io::Result<()> {
    let mut file = File::create(temp_path)?;
    file.write_all(contents)?;
    file.sync_all()?;
    drop(file);
    {
        let alive = alive.lock().unwrap_or_else(PoisonError::into_inner);
        if !*alive {
            fs::remove_file(temp_path)?;
            return Err(io::Error::other("the process ended before the file was replaced"));
        }
        fs::rename(temp_path, real)?;
    }
    // On other platforms a directory cannot be opened and needs no fsync.
    #[cfg(unix)]
    if let Some(dir) = real.parent() {
        File::open(dir)?.sync_all()?;
    }
    Ok(())
}
