//! The file system abstraction used by the storage engine.

use std::any::Any;
use std::fmt::Debug;

use bytes::Bytes;

mod blocks;
#[cfg(feature = "file")]
mod file;
mod memory;
mod paths;
mod rope;

#[cfg(feature = "file")]
pub use file::FileDisk;
pub use memory::MemoryDisk;

/// An open file. Valid until the file is closed or deleted, or the disk [crashes](Disk::crash).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FileId(pub u32);

/// Identifies a flush in progress. Unique for the lifetime of a disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FlushId(pub u64);

impl FlushId {
    /// The id of a write-behind job. Such a job is not a flush: it performs the disk's deferred
    /// writes and directory creations. If it fails, the error contains the path.
    pub const WRITE_BEHIND: Self = Self(u64::MAX);
}

/// The access pattern of a file, which determines how a disk stores it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FileKind {
    /// A log segment. Appended slices are retained, and reads return shared slices.
    Log,
    /// A sparse index. It is appended in small entries and read through [`Disk::contents`]. The
    /// file disk memory-maps it once it is [sealed](Disk::seal).
    Index,
    /// Any other append-only file, such as a transaction index.
    Plain,
}

/// A directory entry.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct DirEntry {
    /// The last component of the path.
    pub name: String,
    pub is_dir: bool,
}

/// The result of requesting a flush.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FlushState {
    /// Everything written before the request is durable.
    Done,
    /// The driver must run the job returned by [`Disk::take_flush_jobs`] and pass the outcome to
    /// [`Disk::complete_flush`].
    Pending(FlushId),
}

/// An fsync or other blocking file I/O that must run outside the world's lock.
pub struct FlushJob {
    pub id: FlushId,
    /// The number of record bytes that the job writes, or `None` if it writes no records.
    ///
    /// These records are lost if the process exits before the job completes. All jobs taken so far
    /// must therefore complete before records are acknowledged or returned to a client.
    pub writes: Option<u64>,
    run: Box<dyn FnOnce() -> Result<(), DiskError> + Send>,
}

impl FlushJob {
    /// Creates a job that calls `run`.
    pub fn new(id: FlushId, run: impl FnOnce() -> Result<(), DiskError> + Send + 'static) -> Self {
        Self { id, writes: None, run: Box::new(run) }
    }

    /// Creates a write-behind job that writes appended data, including `bytes` bytes of records. It
    /// has the reserved write-behind id, and only a failure needs to be reported.
    pub fn writing(bytes: u64, run: impl FnOnce() -> Result<(), DiskError> + Send + 'static) -> Self {
        Self { writes: Some(bytes), ..Self::new(FlushId::WRITE_BEHIND, run) }
    }

    /// Runs the job. This blocks, so call it on a blocking thread and without the world's lock.
    pub fn run(self) -> FlushOutcome {
        FlushOutcome { id: self.id, result: (self.run)() }
    }
}

impl Debug for FlushJob {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("FlushJob").field("id", &self.id).finish_non_exhaustive()
    }
}

/// The result of a flush job, to be passed back to the world.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FlushOutcome {
    pub id: FlushId,
    /// `Ok` if the data is durable.
    pub result: Result<(), DiskError>,
}

/// The category of a disk error.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum DiskErrorKind {
    /// No such file or directory.
    NotFound,
    /// The path already exists.
    AlreadyExists,
    /// No space left.
    Full,
    /// The device failed, or the directory is unavailable.
    Io,
}

/// An error from a disk operation.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{path}: {message}")]
pub struct DiskError {
    pub kind: DiskErrorKind,
    /// The affected path, relative to the disk's root.
    pub path: String,
    /// A human-readable description.
    pub message: String,
}

impl DiskError {
    pub fn new(kind: DiskErrorKind, path: impl Into<String>, message: impl Into<String>) -> Self {
        Self { kind, path: path.into(), message: message.into() }
    }
}

/// A node's disk. Files have relative, `/`-separated paths.
///
/// *Written* data is not yet *flushed*: a process [crash](Self::crash) preserves written data,
/// while a [power loss](Self::power_loss) preserves flushed data and possibly a torn prefix of the
/// rest. Directory operations, renames, deletions and truncations are durable immediately, as is
/// [`write_file`](Self::write_file) (Kafka fsyncs its checkpoint files and their directory).
///
/// The file disk serves calls from memory and performs the I/O later, in the same order
/// (write-behind). *Written* data has reached the files once the jobs returned by
/// [`take_flush_jobs`](Self::take_flush_jobs) have completed. Errors are reported in their
/// outcomes.
pub trait Disk: Debug + Send {
    /// Opens a file, creating an empty one if it does not exist. Opening a file that is already
    /// open returns the same id.
    fn open(&mut self, path: &str, kind: FileKind) -> Result<FileId, DiskError>;

    /// Preallocates `bytes` on disk for an empty log file (`FileRecords.open` with `preallocate`).
    /// The logical length stays 0 and the rest is zeros, until the file is trimmed to its length
    /// when it is [sealed](Self::seal), truncated or [closed](Self::close). After a
    /// [crash](Self::crash) the zeros are part of the file, and recovery truncates them. The memory
    /// disk does not preallocate.
    fn preallocate(&mut self, file: FileId, bytes: u64) -> Result<(), DiskError> {
        let _ = (file, bytes);
        Ok(())
    }

    /// Closes a file. A memory-mapped index or a preallocated log file is trimmed to its length.
    fn close(&mut self, file: FileId);

    /// Marks a file as no longer growing. A memory-mapped index or a preallocated log file is
    /// trimmed to its length.
    fn seal(&mut self, file: FileId) -> Result<(), DiskError>;

    /// Returns the paths and ids of the open files, in no particular order.
    fn open_files(&self) -> Vec<(String, FileId)>;

    /// Returns a file's length in bytes.
    fn len(&self, file: FileId) -> u64;

    /// Appends slices to a file. On the memory disk, a [`FileKind::Log`] file retains them without
    /// copying.
    fn append(&mut self, file: FileId, chunks: &[Bytes]) -> Result<(), DiskError>;

    /// Appends a few bytes to an index or plain file.
    fn append_bytes(&mut self, file: FileId, bytes: &[u8]) -> Result<(), DiskError>;

    /// Appends the `len` bytes at `position` to `out` as slices, which are shared on the memory
    /// disk. Reads fewer bytes at the end of the file.
    fn read(&self, file: FileId, position: u64, len: usize, out: &mut Vec<Bytes>) -> Result<(), DiskError>;

    /// Copies the bytes at `position` into `buffer`. Returns the number of bytes read.
    fn read_into(&self, file: FileId, position: u64, buffer: &mut [u8]) -> Result<usize, DiskError>;

    /// Returns the contents of an index or plain file without copying.
    fn contents(&self, file: FileId) -> Result<&[u8], DiskError>;

    /// Truncates a file to `len` bytes. Does nothing if the file is not longer than that.
    fn truncate(&mut self, file: FileId, len: u64) -> Result<(), DiskError>;

    /// Requests an fsync of everything written to the file so far.
    fn request_flush(&mut self, file: FileId) -> Result<FlushState, DiskError>;

    /// Takes the pending jobs, which must run outside the world's lock. Each job performs its own
    /// prerequisites, so jobs can run in any order and concurrently.
    fn take_flush_jobs(&mut self) -> Vec<FlushJob>;

    /// Records the outcome of a flush job.
    fn complete_flush(&mut self, outcome: &FlushOutcome);

    /// Makes everything written to the file durable before any later write reaches any file.
    fn flush(&mut self, file: FileId) -> Result<(), DiskError>;

    /// Returns whether a file or directory exists.
    fn exists(&self, path: &str) -> bool;

    /// Lists a directory's entries, sorted by name. A missing directory has no entries.
    fn list(&self, dir: &str) -> Result<Vec<DirEntry>, DiskError>;

    /// Creates a directory and its parents. Returns `false` if it already existed.
    fn create_dir(&mut self, dir: &str) -> Result<bool, DiskError>;

    /// Removes a directory and everything in it; open files in it are closed.
    fn remove_dir(&mut self, dir: &str) -> Result<(), DiskError>;

    /// Renames a file or directory, replacing any file at `to`. Open files keep their ids.
    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError>;

    /// Closes and deletes a file. A missing file is not an error.
    fn delete(&mut self, path: &str) -> Result<(), DiskError>;

    /// Reads a small file. Returns `None` if it does not exist.
    fn read_file(&self, path: &str) -> Result<Option<Vec<u8>>, DiskError>;

    /// Replaces a small file, atomically and durably.
    fn write_file(&mut self, path: &str, contents: &[u8]) -> Result<(), DiskError>;

    /// Replaces a small file atomically. The new contents are durable once the flush completes, and
    /// the old contents remain visible until then. If the process exits earlier, the file has
    /// either the old or the new contents. The caller must wait for the flush before acting on the
    /// new contents.
    fn replace_file(&mut self, path: &str, contents: &[u8]) -> Result<FlushState, DiskError> {
        self.write_file(path, contents)?;
        Ok(FlushState::Done)
    }

    /// Returns the total size of all files in bytes.
    fn used_bytes(&self) -> u64 {
        self.used_bytes_under("")
    }

    /// Returns the total size of the files whose paths start with `prefix`.
    fn used_bytes_under(&self, prefix: &str) -> u64;

    /// Returns the capacity of a directory's volume in bytes, or `None` if it is not known.
    fn capacity(&self, dir: &str) -> Option<u64> {
        let _ = dir;
        None
    }

    /// Returns the free space for a directory in bytes, or `None` if no limit is known.
    fn free_bytes(&self, dir: &str) -> Option<u64> {
        let _ = dir;
        None
    }

    /// Silently flips bits of a stored byte, to simulate a bad sector or bit rot.
    fn corrupt(&mut self, path: &str, position: u64, mask: u8) -> Result<(), DiskError> {
        let _ = (position, mask);
        Err(DiskError::new(DiskErrorKind::Io, path, "this disk does not support simulated corruption"))
    }

    /// Simulates a process crash: all file ids become invalid, and all written data is preserved.
    fn crash(&mut self);

    /// Simulates a power loss: all file ids become invalid, and unflushed bytes are lost except for
    /// a torn tail. `keep(path, unflushed)` is called once for each file with unflushed bytes, in
    /// path order, and returns how many of them survive.
    fn power_loss(&mut self, keep: &mut dyn FnMut(&str, u64) -> u64);

    /// Returns whether the disk uses real files, whose contents can change outside the world's
    /// control. If so, followers verify the CRC of every batch.
    fn is_real(&self) -> bool {
        false
    }

    /// Returns an independent copy, or `None` if the disk uses real files and cannot be copied.
    fn fork(&self) -> Option<Box<dyn Disk>>;

    /// Allows tests and tools to downcast the disk.
    fn as_any(&mut self) -> &mut dyn Any;
}

/// Clones the disk with [`Disk::fork`].
///
/// # Panics
///
/// Panics if the disk [uses real files](Disk::is_real). The caller must check that first.
impl Clone for Box<dyn Disk> {
    fn clone(&self) -> Self {
        self.fork().expect("only in-memory disks can be cloned")
    }
}
