//! Executes queued operations on the real files.

use klamm_sorted::Entry;
use std::fs::{self, File};
use std::io::{self, IoSlice, Seek as _, SeekFrom, Write as _};
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use klamm_sorted::{SortedMap, SortedSet};
use smallvec::SmallVec;

use super::fd_cache::{FdCache, open_write};
use super::os::{self, OPEN_FILES_BLOCK_RENAME, ignore_not_found};
use super::pending_dirs::Files;
use super::reporter::ErrorReporter;

use crate::disk::{DiskError, DiskErrorKind};

/// The maximum number of slices per `writev` call (Linux allows 1,024).
const MAX_WRITE_SLICES: usize = 512;
/// The approximate memory used by an operation in addition to its data, in bytes.
const OVERHEAD: u64 = 256;

/// A slot through which the executor passes a file handle to an fsync job. There is no handle if
/// the executor has done the fsync itself.
pub(super) type HandleSlot = Arc<Mutex<Option<Result<Option<Arc<File>>, DiskError>>>>;

/// A file operation. Its paths are the ones that are current when it executes.
#[derive(Debug)]
pub(super) enum FileOp {
    /// Creates a directory, its parents and its initial files.
    CreateDir { dir: String, files: Files },
    /// Creates an empty file if none exists.
    CreateFile(Arc<str>),
    /// Appends to an open file.
    Append(Append),
    /// Sets the length of an open file.
    SetLen { file: u64, path: Arc<str>, len: u64 },
    /// Fsyncs an open file.
    Sync { file: u64, path: Arc<str> },
    /// Passes a handle to a job that fsyncs the data written so far.
    ShareHandle { file: u64, path: Arc<str>, to: HandleSlot },
    /// Closes an open file.
    Close(u64),
    /// Replaces a small file.
    Replace { path: String, contents: Vec<u8> },
    /// Renames a file or directory.
    Rename { from: String, to: String },
    /// Deletes a file.
    Delete(String),
    /// Removes a directory with everything in it.
    RemoveDir(String),
    /// Marks the exit of the simulated process that queued all earlier operations.
    Restart,
}

/// Bytes to write at position `at`, which is the end of the file.
#[derive(Debug)]
pub(super) struct Append {
    pub(super) file: u64,
    pub(super) path: Arc<str>,
    pub(super) at: u64,
    pub(super) chunks: SmallVec<Bytes, 2>,
}

impl FileOp {
    /// Returns the approximate memory that the operation uses until it completes, in bytes.
    pub(super) fn bytes(&self) -> u64 {
        let data_bytes = match self {
            Self::Append(append) => append.chunks.iter().map(|chunk| chunk.len() as u64).sum(),
            Self::Replace { contents, .. } => contents.len() as u64,
            _ => 0,
        };
        data_bytes + OVERHEAD
    }
}

/// Executes file operations in order.
#[derive(Debug)]
pub(super) struct FileOpExecutor {
    reporter: ErrorReporter,
    handles: FdCache,
    /// Open files with a failed operation. Later writes are skipped, because they would leave a
    /// hole.
    broken: SortedSet<u64>,
    /// The paths of failed operations.
    failed: Vec<String>,
}

impl FileOpExecutor {
    pub(super) fn new(reporter: ErrorReporter) -> Self {
        Self { reporter, handles: FdCache::default(), broken: SortedSet::new(), failed: Vec::new() }
    }

    /// Executes the operations and returns their errors. Consecutive appends are coalesced into one
    /// write per file.
    pub(super) fn execute_all(&mut self, ops: Vec<FileOp>) -> Vec<DiskError> {
        let (mut appends, mut errors) = (SortedMap::new(), Vec::new());
        for op in ops {
            match op {
                FileOp::Append(append) => match appends.entry(append.file) {
                    Entry::Vacant(first) => {
                        first.insert(append);
                    }
                    Entry::Occupied(mut before) => {
                        before.get_mut().chunks.extend(append.chunks);
                    }
                },
                op => {
                    errors.extend(self.append_all(&mut appends));
                    errors.extend(self.execute(op).err());
                }
            }
        }
        errors.extend(self.append_all(&mut appends));
        errors
    }

    fn append_all(&mut self, appends: &mut SortedMap<u64, Append>) -> Vec<DiskError> {
        std::mem::take(appends).into_values().filter_map(|append| self.append(&append).err()).collect()
    }

    fn append(&mut self, append: &Append) -> Result<(), DiskError> {
        let Append { file, path, at, chunks } = append;
        self.with_file(*file, path, |handle| {
            let mut end = handle;
            let written = end.seek(SeekFrom::Start(*at)).and_then(|_| write_slices(handle, chunks));
            if written.is_err() {
                // Roll back, so that no partial batch remains. If this fails too, recovery
                // truncates the file.
                let _ = handle.set_len(*at);
            }
            written
        })
    }

    /// Calls `f` with an open file, unless an earlier operation on that file failed.
    fn with_file(
        &mut self,
        file: u64,
        path: &str,
        f: impl FnOnce(&File) -> io::Result<()>,
    ) -> Result<(), DiskError> {
        if self.broken.contains(&file) {
            return Ok(());
        }
        let result = self.handle(file, path).and_then(|handle| f(&handle));
        result.map_err(|cause| {
            self.broken.insert(file);
            self.fail(path, &cause)
        })
    }

    fn handle(&self, file: u64, path: &str) -> io::Result<Arc<File>> {
        self.handles.get(file, || open_write(&self.reporter.root.join(path)))
    }

    fn share_handle(&self, file: u64, path: &str) -> io::Result<Option<Arc<File>>> {
        let handle = self.handle(file, path)?;
        // The job may not run before a later rename, which its handle would block.
        if OPEN_FILES_BLOCK_RENAME { handle.sync_data().map(|()| None) } else { Ok(Some(handle)) }
    }

    fn fail(&mut self, path: &str, cause: &io::Error) -> DiskError {
        self.failed.push(path.to_owned());
        self.reporter.error(path, cause)
    }

    fn execute(&mut self, op: FileOp) -> Result<(), DiskError> {
        let root = &self.reporter.root;
        let (result, path) = match op {
            FileOp::Append(append) => return self.append(&append),
            FileOp::SetLen { file, path, len } => {
                return self.with_file(file, &path, |handle| handle.set_len(len));
            }
            FileOp::Sync { file, path } => return self.with_file(file, &path, File::sync_data),
            FileOp::ShareHandle { file, path, to } => {
                let handle_result = match self.broken.contains(&file) {
                    true => {
                        Err(DiskError::new(DiskErrorKind::Io, &*path, "an earlier write to this file failed"))
                    }
                    false => {
                        self.share_handle(file, &path).map_err(|cause| self.reporter.error(&path, &cause))
                    }
                };
                *to.lock().unwrap_or_else(PoisonError::into_inner) = Some(handle_result);
                return Ok(());
            }
            FileOp::Close(file) => {
                self.handles.remove(file);
                self.broken.remove(&file);
                return Ok(());
            }
            FileOp::Restart => {
                self.broken.clear();
                self.failed.clear();
                return Ok(());
            }
            // Skip the write if an earlier operation in this directory or below it failed: a
            // checkpoint must not claim data that is not on disk.
            FileOp::Replace { path, .. } if self.has_failure_in_parent_dir(&path) => return Ok(()),
            FileOp::Replace { path, contents } => (write_atomically(&root.join(&path), &contents), path),
            FileOp::CreateDir { dir, files } => (create_dir_with_files(&root.join(&dir), &files), dir),
            FileOp::CreateFile(path) => (create_file(&root.join(&*path)), path.to_string()),
            FileOp::Rename { from, to } => {
                if OPEN_FILES_BLOCK_RENAME && root.join(&from).is_dir() {
                    self.handles.clear();
                }
                (os::rename(&root.join(&from), &root.join(to)), from)
            }
            FileOp::Delete(path) => (ignore_not_found(fs::remove_file(root.join(&path))), path),
            FileOp::RemoveDir(dir) => (ignore_not_found(fs::remove_dir_all(root.join(&dir))), dir),
        };
        result.map_err(|cause| self.fail(&path, &cause))
    }

    /// Returns whether an operation failed in the directory that contains `path`, or below it.
    fn has_failure_in_parent_dir(&self, path: &str) -> bool {
        let dir = path.rsplit_once('/').map_or("", |(dir, _)| dir);
        self.failed.iter().any(|failed| {
            dir.is_empty()
                || failed.strip_prefix(dir).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        })
    }
}

fn write_slices(mut file: &File, chunks: &[Bytes]) -> io::Result<()> {
    for group in chunks.chunks(MAX_WRITE_SLICES) {
        let mut slices: SmallVec<_, 8> = group.iter().map(|c| IoSlice::new(c)).collect();
        let mut rest = &mut slices[..];
        IoSlice::advance_slices(&mut rest, 0);
        while !rest.is_empty() {
            match file.write_vectored(rest) {
                Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
                Ok(n) => IoSlice::advance_slices(&mut rest, n),
                Err(cause) if cause.kind() == io::ErrorKind::Interrupted => {}
                Err(cause) => return Err(cause),
            }
        }
    }
    Ok(())
}

fn create_file(path: &Path) -> io::Result<()> {
    File::options().create(true).append(true).open(path).map(drop)
}

fn create_dir_with_files(dir: &Path, files: &Files) -> io::Result<()> {
    fs::create_dir_all(dir)?;
    files.iter().try_for_each(|(name, contents)| match contents.is_empty() {
        true => create_file(&dir.join(name)),
        false => write_atomically(&dir.join(name), contents),
    })
}

/// Writes a file atomically: writes `FILE.tmp`, then renames it.
fn write_atomically(file: &Path, contents: &[u8]) -> io::Result<()> {
    let mut temp_path = file.as_os_str().to_owned();
    temp_path.push(".tmp");
    fs::write(&temp_path, contents)?;
    os::rename(temp_path.as_ref(), file)
}
