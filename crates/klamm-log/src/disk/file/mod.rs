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
use std::path::Path;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use klamm_sorted::SortedMap;

use self::behind::Behind;
use self::handles::Handles;
use self::hands::{Append, Step};
use self::names::{Known, LOCK, Names};
use self::open::{Data, OpenFile};
use self::os::error;
use self::table::OpenFiles;
use super::{DiskError, DiskErrorKind, FileId, FlushId, FlushJob};

mod behind;
mod calls;
mod handles;
mod hands;
mod names;
mod open;
mod os;
mod table;
mod tail;
mod unmade;

/// The number of directories that one background job creates. An fsync may be queued after the job.
const MADE_AT_ONCE: usize = 32;
/// The maximum number of bytes waiting to be written. An append that exceeds it drains the queue
/// synchronously.
const MOST_WAITING: u64 = 256 << 20;

/// A disk backed by real files. It locks its directory so that two nodes cannot share it.
#[derive(Debug)]
pub struct FileDisk {
    behind: Arc<Behind>,
    /// The cached directory tree, loaded on the first lookup. It is `None` while no process uses
    /// the disk, because the files may then be changed externally.
    names: RefCell<Option<Names>>,
    files: OpenFiles,
    readers: Handles,
    /// Files that can release memory once an operation completes: (operation number, file slot,
    /// file number).
    held: VecDeque<(u64, u32, u64)>,
    /// The flushed length of each closed file with unflushed data, which a simulated power loss
    /// truncates.
    unflushed: SortedMap<String, u64>,
    /// The number of the last rename operation.
    renamed: u64,
    /// The last operation covered by a job, and the number of bytes appended since.
    handed_out: u64,
    added: u64,
    jobs: Vec<FlushJob>,
    next_flush: u64,
    /// The flushes in progress, and the data that each makes durable.
    flushing: SortedMap<FlushId, Flushing>,
    /// Set to `false` when the simulated process that created the running jobs exits.
    alive: Arc<Mutex<bool>>,
    _lock: File,
}

#[derive(Debug)]
enum Flushing {
    File(FileId, u64),
    Replacement { path: String, len: u64 },
}

/// Returns how many of the `len` bytes at `position` exist in the file.
fn there(file: &OpenFile, position: u64, len: usize) -> usize {
    len.min(usize::try_from(file.len().saturating_sub(position)).unwrap_or(usize::MAX))
}

impl FileDisk {
    /// Opens the disk at `root`, creating the directory if needed. Fails if another process or disk
    /// has locked it.
    pub fn open(root: impl AsRef<Path>) -> Result<Self, DiskError> {
        let root = root.as_ref().to_owned();
        let shown = root.display().to_string();
        fs::create_dir_all(&root).map_err(|e| error(&shown, &e))?;
        let lock = File::create(root.join(LOCK)).map_err(|e| error(&shown, &e))?;
        lock.try_lock().map_err(|e| {
            let message = match e {
                fs::TryLockError::WouldBlock => "the directory is in use by another node".to_owned(),
                fs::TryLockError::Error(cause) => cause.to_string(),
            };
            DiskError::new(DiskErrorKind::Io, shown, message)
        })?;
        Ok(Self {
            behind: Arc::new(Behind::new(root)),
            names: RefCell::new(None),
            files: OpenFiles::default(),
            readers: Handles::default(),
            held: VecDeque::new(),
            unflushed: SortedMap::new(),
            renamed: 0,
            handed_out: 0,
            added: 0,
            jobs: Vec::new(),
            next_flush: 0,
            flushing: SortedMap::new(),
            alive: Arc::new(Mutex::new(true)),
            _lock: lock,
        })
    }

    fn names(&self) -> RefMut<'_, Names> {
        RefMut::map(self.names.borrow_mut(), |names| {
            names.get_or_insert_with(|| {
                self.behind.finish();
                Names::scan(self.behind.root())
            })
        })
    }

    /// Queues an operation on the file or directory at `path`.
    fn push(&self, path: &str, step: Step) -> u64 {
        self.behind.push(path, step)
    }

    /// Executes the pending operations of a closed file, so that the real file is up to date.
    fn settle(&self, path: &str, known: Known) {
        self.behind.settle(path, known.step.max(self.renamed));
    }

    /// Queues a write of the buffered contents of an index or plain file.
    fn write_held(&mut self, id: FileId) -> Result<(), DiskError> {
        let file = self.files.get_mut(id)?;
        let Data::Held { bytes, written, .. } = &mut file.data else { return Ok(()) };
        if *written < bytes.len() {
            let (at, chunk) = (*written as u64, Bytes::copy_from_slice(&bytes[*written..]));
            *written = bytes.len();
            let append = Append {
                file: file.number,
                path: file.path.clone(),
                at,
                chunks: [chunk].into_iter().collect(),
            };
            self.behind.push(&file.path, Step::Append(append));
        }
        Ok(())
    }

    fn set_len(&self, id: FileId, len: u64) -> Result<(), DiskError> {
        let file = self.files.get(id)?;
        self.push(&file.path, Step::SetLen { file: file.number, path: file.path.clone(), len });
        Ok(())
    }

    /// Trims a preallocated log file to `len`.
    fn trim(&mut self, id: FileId, len: u64) -> Result<(), DiskError> {
        if let Data::Log { preallocated, .. } = &mut self.files.get_mut(id)?.data
            && std::mem::take(preallocated)
        {
            self.set_len(id, len)?;
        }
        Ok(())
    }

    /// Closes an open file without writing its buffered contents.
    fn forget(&mut self, slot: u32) {
        let Some(file) = self.files.remove(FileId(slot)) else { return };
        self.readers.forget(file.number);
        let step = self.behind.push_alone(Step::Close(file.number));
        if file.flushed < file.len() {
            self.unflushed.insert(file.path.to_string(), file.flushed);
        }
        self.names().paths.insert(&file.path, Known { slot: None, len: Some(file.len()), step });
    }

    /// Removes the file at `path` from the in-memory state.
    fn drop_file(&mut self, path: &str) -> Option<Known> {
        let known = self.names().get(path)?;
        if let Some(slot) = known.slot {
            self.forget(slot);
        }
        self.unflushed.remove(path);
        self.names().paths.remove(path)
    }

    /// Returns a handle for reading the part of a log file that has reached the real file.
    fn reader(&self, file: &OpenFile) -> Result<Arc<File>, DiskError> {
        self.readers.get(file.number, || {
            self.behind.perform(file.named);
            File::open(self.behind.root().join(&*file.path)).map(Arc::new).map_err(|e| error(&file.path, &e))
        })
    }

    /// Releases buffers whose contents have reached the files.
    fn note_done(&mut self) {
        let done = self.behind.done();
        while let Some((_, slot, number)) = self.held.pop_front_if(|(step, ..)| *step <= done) {
            if let Ok(file) = self.files.get_mut(FileId(slot))
                && file.number == number
                && !file.note_done(done, self.behind.root())
            {
                self.held.push_back((file.named, slot, number));
            }
        }
    }

    /// Closes all files, preserving everything written to them.
    fn close_all(&mut self) {
        let open: Vec<FileId> = self.files.iter().map(|(id, _)| id).collect();
        for id in open {
            // This fails only for closed files.
            let _ = self.write_held(id);
            self.forget(id.0);
        }
    }

    fn flush_id(&mut self, flushing: Flushing) -> FlushId {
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
        self.behind.finish();
    }
}
