//! Everything that depends on the operating system, and the conversion of I/O errors.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::Path;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use crate::disk::{DiskError, DiskErrorKind};

/// Whether a directory cannot be renamed while a file in it is open or memory-mapped.
pub(super) const OPEN_FILES_BLOCK_RENAME: bool = cfg!(windows);

/// The contents of a file that no longer changes.
#[cfg(not(windows))]
pub(super) type Mapping = memmap2::Mmap;
/// A copy of the file, because a mapping would block the renaming of its directory.
#[cfg(windows)]
pub(super) type Mapping = Vec<u8>;

#[cfg(not(windows))]
pub(super) fn map(path: &Path) -> io::Result<Mapping> {
    let file = File::open(path)?;
    // SAFETY: the mapping is sound as long as the file is not truncated or modified. The file is in
    // a directory that this disk has locked, every access goes through this disk, and the disk
    // drops the mapping before it queues a change to the file.
    unsafe { Mapping::map(&file) }
}

#[cfg(windows)]
pub(super) fn map(path: &Path) -> io::Result<Mapping> {
    fs::read(path)
}

/// Renames a file or directory. On Windows, it retries for two seconds while a file is in use by
/// another thread's job or by a virus scanner.
pub(super) fn rename(from: &Path, to: &Path) -> io::Result<()> {
    const ERROR_ACCESS_DENIED: i32 = 5;
    const ERROR_SHARING_VIOLATION: i32 = 32;
    let mut retries = if OPEN_FILES_BLOCK_RENAME { 0..200 } else { 0..0 };
    loop {
        let result = fs::rename(from, to);
        let code = result.as_ref().err().and_then(io::Error::raw_os_error);
        if !matches!(code, Some(ERROR_ACCESS_DENIED | ERROR_SHARING_VIOLATION)) || retries.next().is_none() {
            return result;
        }
        std::thread::sleep(Duration::from_millis(10));
    }
}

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
        rename(temp_path, real)?;
    }
    // On other platforms a directory cannot be opened and needs no fsync.
    #[cfg(unix)]
    if let Some(dir) = real.parent() {
        File::open(dir)?.sync_all()?;
    }
    Ok(())
}
