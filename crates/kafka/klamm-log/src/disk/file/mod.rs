//! A disk backed by real files under one directory.
//!
//! Callers do not wait for writes. The disk queues its operations ([`WriteBehindQueue`]) and serves
//! reads from memory until a job has executed them.
//!
//! This is the only code below the drivers that does real I/O, and the only code that uses `unsafe`
//! (to memory-map indexes). It does not interpret the files' contents.
#![expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "this disk uses real files")]

use std::cell::{RefCell, RefMut};
use std::collections::VecDeque;
use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use klamm_sorted::SortedMap;

use self::executor::{Append, FileOp};
use self::fd_cache::FdCache;
use self::open::{FileData, OpenFile};
use self::os::error;
use self::reporter::ErrorReporter;
use self::table::OpenFiles;
use self::tree::{FileEntry, FileTree, LOCK_FILE};
use self::write_behind::WriteBehindQueue;
use super::{DiskError, DiskErrorKind, FileId, FlushId, FlushJob};

mod disk_impl;
mod executor;
mod fd_cache;
mod open;
mod os;
mod pending_dirs;
mod reporter;
mod table;
mod tail;
mod tree;
mod write_behind;

/// The number of directories that one background job creates. An fsync may be queued after the job.
const DIRS_PER_JOB: usize = 32;
/// The maximum number of bytes waiting to be written. An append that exceeds it drains the queue
/// synchronously.
const MAX_QUEUED_BYTES: u64 = 256 << 20;

/// A disk backed by real files. It locks its directory so that two nodes cannot share it.
#[derive(Debug)]
pub struct FileDisk {
    write_behind: Arc<WriteBehindQueue>,
    /// The cached directory tree, loaded on the first lookup. It is `None` while no process uses
    /// the disk, because the files may then be changed externally.
    names: RefCell<Option<FileTree>>,
    files: OpenFiles,
    readers: FdCache,
    /// Files that can release memory once an operation completes: (operation number, file slot,
    /// file number).
    buffered_files: VecDeque<(u64, u32, u64)>,
    /// The flushed length of each closed file with unflushed data, which a simulated power loss
    /// truncates.
    unflushed: SortedMap<String, u64>,
    /// The number of the last rename operation.
    last_rename_op: u64,
    /// The last operation covered by a job, and the number of bytes appended since.
    last_dispatched_op: u64,
    undispatched_bytes: u64,
    jobs: Vec<FlushJob>,
    next_flush: u64,
    /// The flushes in progress, and the data that each makes durable.
    flushing: SortedMap<FlushId, PendingFlush>,
    /// Set to `false` when the simulated process that created the running jobs exits.
    alive: Arc<Mutex<bool>>,
    _lock: File,
}

#[derive(Debug)]
enum PendingFlush {
    File(FileId, u64),
    Replacement { path: String, len: u64 },
}

/// Returns how many of the `len` bytes at `position` exist in the file.
fn readable_len(file: &OpenFile, position: u64, len: usize) -> usize {
    len.min(usize::try_from(file.len().saturating_sub(position)).unwrap_or(usize::MAX))
}

impl FileDisk {
    /// Opens the disk at `root`, creating the directory if needed. Fails if another process or disk
    /// has locked it.
    pub fn open(root: impl AsRef<Path>) -> Result<Self, DiskError> {
        Self::open_observed(root, |_, _| {})
    }

    /// Like [`FileDisk::open`], and calls `on_error` with the real path whenever the operating
    /// system fails a later operation. It may be called on any thread, and must not use the disk.
    pub fn open_observed(
        root: impl AsRef<Path>,
        on_error: impl Fn(&Path, &io::Error) + Send + Sync + 'static,
    ) -> Result<Self, DiskError> {
        let root = root.as_ref().to_owned();
        let shown = root.display().to_string();
        fs::create_dir_all(&root).map_err(|e| error(&shown, &e))?;
        let lock = File::create(root.join(LOCK_FILE)).map_err(|e| error(&shown, &e))?;
        lock.try_lock().map_err(|e| {
            let message = match e {
                fs::TryLockError::WouldBlock => "the directory is in use by another node".to_owned(),
                fs::TryLockError::Error(cause) => cause.to_string(),
            };
            DiskError::new(DiskErrorKind::Io, shown, message)
        })?;
        Ok(Self {
            write_behind: Arc::new(WriteBehindQueue::new(ErrorReporter {
                root,
                observer: Arc::new(on_error),
            })),
            names: RefCell::new(None),
            files: OpenFiles::default(),
            readers: FdCache::default(),
            buffered_files: VecDeque::new(),
            unflushed: SortedMap::new(),
            last_rename_op: 0,
            last_dispatched_op: 0,
            undispatched_bytes: 0,
            jobs: Vec::new(),
            next_flush: 0,
            flushing: SortedMap::new(),
            alive: Arc::new(Mutex::new(true)),
            _lock: lock,
        })
    }

    fn names(&self) -> RefMut<'_, FileTree> {
        RefMut::map(self.names.borrow_mut(), |names| {
            names.get_or_insert_with(|| {
                self.write_behind.finish();
                FileTree::scan(&self.write_behind.reporter)
            })
        })
    }

    /// Queues an operation on the file or directory at `path`.
    fn push(&self, path: &str, op: FileOp) -> u64 {
        self.write_behind.push(path, op)
    }

    /// Executes the pending operations of a closed file, so that the real file is up to date.
    fn complete_pending_ops(&self, path: &str, entry: FileEntry) {
        self.write_behind.complete_pending_ops(path, entry.last_op.max(self.last_rename_op));
    }

    /// Queues a write of the buffered contents of an index or plain file.
    fn write_buffered(&mut self, id: FileId) -> Result<(), DiskError> {
        let file = self.files.get_mut(id)?;
        let FileData::Buffered { bytes, written, .. } = &mut file.data else { return Ok(()) };
        if *written < bytes.len() {
            let (at, chunk) = (*written as u64, Bytes::copy_from_slice(&bytes[*written..]));
            *written = bytes.len();
            let append = Append {
                file: file.number,
                path: file.path.clone(),
                at,
                chunks: [chunk].into_iter().collect(),
            };
            self.write_behind.push(&file.path, FileOp::Append(append));
        }
        Ok(())
    }

    fn set_len(&self, id: FileId, len: u64) -> Result<(), DiskError> {
        let file = self.files.get(id)?;
        self.push(&file.path, FileOp::SetLen { file: file.number, path: file.path.clone(), len });
        Ok(())
    }

    /// Trims a preallocated log file to `len`.
    fn trim(&mut self, id: FileId, len: u64) -> Result<(), DiskError> {
        if let FileData::Log { preallocated, .. } = &mut self.files.get_mut(id)?.data
            && std::mem::take(preallocated)
        {
            self.set_len(id, len)?;
        }
        Ok(())
    }

    /// Closes an open file without writing its buffered contents.
    fn close_slot(&mut self, slot: u32) {
        let Some(file) = self.files.remove(FileId(slot)) else { return };
        self.readers.remove(file.number);
        let op = self.write_behind.push_without_path(FileOp::Close(file.number));
        if file.flushed < file.len() {
            self.unflushed.insert(file.path.to_string(), file.flushed);
        }
        self.names().paths.insert(&file.path, FileEntry { slot: None, len: Some(file.len()), last_op: op });
    }

    /// Removes the file at `path` from the in-memory state.
    fn drop_file(&mut self, path: &str) -> Option<FileEntry> {
        let entry = self.names().get(path)?;
        if let Some(slot) = entry.slot {
            self.close_slot(slot);
        }
        self.unflushed.remove(path);
        self.names().paths.remove(path)
    }

    /// Returns a handle for reading the part of a log file that has reached the real file.
    fn reader(&self, file: &OpenFile) -> Result<Arc<File>, DiskError> {
        self.readers.get(file.number, || {
            self.write_behind.execute_through(file.rename_op);
            File::open(self.write_behind.root().join(&*file.path))
                .map(Arc::new)
                .map_err(|e| self.write_behind.reporter.error(&file.path, &e))
        })
    }

    /// Releases buffers whose contents have reached the files.
    fn release_written_buffers(&mut self) {
        let done = self.write_behind.done();
        while let Some((_, slot, number)) = self.buffered_files.pop_front_if(|(op, ..)| *op <= done) {
            if let Ok(file) = self.files.get_mut(FileId(slot))
                && file.number == number
                && !file.release_written_buffers(done, self.write_behind.root())
            {
                self.buffered_files.push_back((file.rename_op, slot, number));
            }
        }
    }

    /// Closes all files, preserving everything written to them.
    fn close_all(&mut self) {
        let open: Vec<FileId> = self.files.iter().map(|(id, _)| id).collect();
        for id in open {
            // This fails only for closed files.
            let _ = self.write_buffered(id);
            self.close_slot(id.0);
        }
    }

    fn flush_id(&mut self, flushing: PendingFlush) -> FlushId {
        let flush = FlushId(self.next_flush);
        self.next_flush += 1;
        self.flushing.insert(flush, flushing);
        flush
    }
}

impl Drop for FileDisk {
    fn drop(&mut self) {
        self.close_all();
        // There is no caller left to report a failure to.
        self.write_behind.finish();
    }
}
