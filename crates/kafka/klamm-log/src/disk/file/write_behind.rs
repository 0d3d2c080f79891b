//! The write-behind queue: file operations that have not been applied to the real files yet.

use std::collections::VecDeque;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::executor::{FileOp, FileOpExecutor};
use super::pending_dirs::PendingDirs;
use super::reporter::ErrorReporter;
use crate::disk::DiskError;

/// The number of bytes written in one batch before their buffers are released.
const WRITE_BATCH_BYTES: u64 = 4 << 20;

/// A FIFO queue of file operations. Any thread can [execute](Self::execute_through) them. They run
/// one at a time, so the files always reflect a state that the disk was in at some point.
#[derive(Debug)]
pub(super) struct WriteBehindQueue {
    pub(super) reporter: ErrorReporter,
    queue: Mutex<Queue>,
    executor: Mutex<FileOpExecutor>,
    /// The number of completed operations.
    done: AtomicU64,
}

#[derive(Debug, Default)]
struct Queue {
    ops: VecDeque<FileOp>,
    /// The number of operations ever queued, which is also the number of the last one.
    pushed: u64,
    /// The memory used by queued and running operations, in bytes.
    bytes: u64,
    pending_dirs: PendingDirs,
    /// The number of the last operation that creates a directory. Files added to a pending
    /// directory exist once it completes.
    last_mkdir_op: u64,
    /// Whether a job is creating the pending directories.
    creating_dirs: bool,
    /// Errors that have not been reported yet.
    errors: VecDeque<DiskError>,
}

/// A snapshot of the queue, used to decide which jobs to create.
#[derive(Debug, Clone, Copy)]
pub(super) struct QueueStatus {
    /// The number of the last queued operation.
    pub(super) pushed: u64,
    /// Whether there are pending directories that no job is creating.
    pub(super) needs_dir_job: bool,
    /// Whether there is an unreported error.
    pub(super) failed: bool,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Queue {
    fn push(&mut self, op: FileOp) -> u64 {
        self.bytes += op.bytes();
        self.pushed += 1;
        if matches!(op, FileOp::CreateDir { .. }) {
            self.last_mkdir_op = self.pushed;
        }
        self.ops.push_back(op);
        self.pushed
    }

    /// Queues the creation of the pending directories that an operation on `path` needs.
    fn queue_required_dirs(&mut self, path: &str) {
        for (dir, files) in self.pending_dirs.take(path) {
            self.push(FileOp::CreateDir { dir, files });
        }
    }

    /// Removes the next batch of operations: about [`WRITE_BATCH_BYTES`], and none after number
    /// `through`.
    fn next_batch(&mut self, done: u64, through: u64) -> Vec<FileOp> {
        let limit = usize::try_from(through.saturating_sub(done)).unwrap_or(usize::MAX).min(self.ops.len());
        let mut bytes = 0;
        let full = self.ops.iter().take(limit).position(|op| {
            bytes += op.bytes();
            bytes >= WRITE_BATCH_BYTES
        });
        self.ops.drain(..full.map_or(limit, |last| last + 1)).collect()
    }
}

impl WriteBehindQueue {
    pub(super) fn new(reporter: ErrorReporter) -> Self {
        Self {
            executor: Mutex::new(FileOpExecutor::new(reporter.clone())),
            reporter,
            queue: Mutex::default(),
            done: AtomicU64::new(0),
        }
    }

    pub(super) fn root(&self) -> &Path {
        &self.reporter.root
    }

    /// Queues an operation on `path` and returns its number.
    pub(super) fn push(&self, path: &str, op: FileOp) -> u64 {
        let mut queue = lock(&self.queue);
        queue.queue_required_dirs(path);
        queue.push(op)
    }

    /// Queues an operation that has no path.
    pub(super) fn push_without_path(&self, op: FileOp) -> u64 {
        lock(&self.queue).push(op)
    }

    /// Queues the creation of the pending directories that must exist before `path` is created.
    pub(super) fn queue_required_dirs(&self, path: &str) {
        lock(&self.queue).queue_required_dirs(path);
    }

    /// Adds a pending directory. It is created when an operation needs it, or else in the
    /// background.
    pub(super) fn add_dir(&self, dir: &str) {
        lock(&self.queue).pending_dirs.add(dir);
    }

    /// Adds a file to a pending directory. Returns `false` if the file's directory is not pending.
    pub(super) fn write_in_pending_dir(&self, path: &str, contents: &[u8]) -> bool {
        lock(&self.queue).pending_dirs.write(path, contents)
    }

    pub(super) fn status(&self) -> QueueStatus {
        let queue = lock(&self.queue);
        let needs_dir_job = !queue.creating_dirs && !queue.pending_dirs.is_empty();
        QueueStatus { pushed: queue.pushed, needs_dir_job, failed: !queue.errors.is_empty() }
    }

    /// Returns the number of the last completed operation.
    pub(super) fn done(&self) -> u64 {
        self.done.load(Ordering::Acquire)
    }

    /// Returns the approximate memory used by queued operations, in bytes.
    pub(super) fn queued_bytes(&self) -> u64 {
        lock(&self.queue).bytes
    }

    /// Executes the operations up to number `through`, or waits until another thread has.
    pub(super) fn execute_through(&self, through: u64) {
        if self.done() >= through {
            return;
        }
        let mut executor = lock(&self.executor);
        while self.done() < through {
            let ops = lock(&self.queue).next_batch(self.done(), through);
            if ops.is_empty() {
                // Another thread panicked while executing them.
                return;
            }
            let (count, bytes) = (ops.len() as u64, ops.iter().map(FileOp::bytes).sum::<u64>());
            let errors = executor.execute_all(ops);
            let mut queue = lock(&self.queue);
            queue.bytes -= bytes;
            queue.errors.extend(errors);
            self.done.fetch_add(count, Ordering::Release);
        }
    }

    /// Like [`WriteBehindQueue::execute_through`], but also returns the oldest unreported error.
    pub(super) fn execute_and_take_error(&self, through: u64) -> Result<(), DiskError> {
        self.execute_through(through);
        lock(&self.queue).errors.pop_front().map_or(Ok(()), Err)
    }

    /// Sets whether a job is going to [create](Self::create_pending_dirs) the pending directories.
    pub(super) fn set_creating_dirs(&self, creating_dirs: bool) {
        lock(&self.queue).creating_dirs = creating_dirs;
    }

    /// Creates up to `count` pending directories in the background.
    pub(super) fn create_pending_dirs(&self, count: usize) -> Result<(), DiskError> {
        for _ in 0..count {
            let mut queue = lock(&self.queue);
            let Some((dir, files)) = queue.pending_dirs.take_first() else { break };
            let last_mkdir_op = queue.push(FileOp::CreateDir { dir, files });
            drop(queue);
            self.execute_through(last_mkdir_op);
        }
        self.set_creating_dirs(false);
        self.execute_and_take_error(0)
    }

    /// Executes the operations that affect `path`, so that the real file matches the disk's view of
    /// it.
    pub(super) fn complete_pending_ops(&self, path: &str, through: u64) {
        let mut queue = lock(&self.queue);
        queue.queue_required_dirs(path);
        let last_mkdir_op = queue.last_mkdir_op;
        drop(queue);
        self.execute_through(through.max(last_mkdir_op));
    }

    /// Executes all operations and creates all pending directories.
    pub(super) fn finish(&self) {
        let mut queue = lock(&self.queue);
        while let Some((dir, files)) = queue.pending_dirs.take_first() {
            queue.push(FileOp::CreateDir { dir, files });
        }
        let pushed = queue.pushed;
        drop(queue);
        self.execute_through(pushed);
    }
}
