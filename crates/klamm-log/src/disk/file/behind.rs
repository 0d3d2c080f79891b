//! The write-behind queue: file operations that have not been applied to the real files yet.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::hands::{Hands, Step};
use super::unmade::Unmade;
use crate::disk::DiskError;

/// The number of bytes written in one batch before their buffers are released.
const PIECE: u64 = 4 << 20;

/// A FIFO queue of file operations. Any thread can [execute](Self::execute_through) them. They run
/// one at a time, so the files always reflect a state that the disk was in at some point.
#[derive(Debug)]
pub(super) struct Behind {
    root: PathBuf,
    queue: Mutex<Queue>,
    hands: Mutex<Hands>,
    /// The number of completed operations.
    done: AtomicU64,
}

#[derive(Debug, Default)]
struct Queue {
    steps: VecDeque<Step>,
    /// The number of operations ever queued, which is also the number of the last one.
    pushed: u64,
    /// The memory used by queued and running operations, in bytes.
    bytes: u64,
    unmade: Unmade,
    /// The number of the last operation that creates a directory. Files added to a pending
    /// directory exist once it completes.
    made: u64,
    /// Whether a job is creating the pending directories.
    making: bool,
    /// Errors that have not been reported yet.
    errors: VecDeque<DiskError>,
}

/// A snapshot of the queue, used to decide which jobs to create.
#[derive(Debug, Clone, Copy)]
pub(super) struct Ahead {
    /// The number of the last queued operation.
    pub(super) pushed: u64,
    /// Whether there are pending directories that no job is creating.
    pub(super) unmade: bool,
    /// Whether there is an unreported error.
    pub(super) failed: bool,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Queue {
    fn push(&mut self, step: Step) -> u64 {
        self.bytes += step.bytes();
        self.pushed += 1;
        if matches!(step, Step::MakeDir { .. }) {
            self.made = self.pushed;
        }
        self.steps.push_back(step);
        self.pushed
    }

    /// Queues the creation of the pending directories that an operation on `path` needs.
    fn reach(&mut self, path: &str) {
        for (dir, files) in self.unmade.take(path) {
            self.push(Step::MakeDir { dir, files });
        }
    }

    /// Removes the next batch of operations: about [`WRITE_BATCH_BYTES`], and none after number
    /// `through`.
    fn next(&mut self, done: u64, through: u64) -> Vec<Step> {
        let most = usize::try_from(through.saturating_sub(done)).unwrap_or(usize::MAX).min(self.steps.len());
        let mut bytes = 0;
        let full = self.steps.iter().take(most).position(|step| {
            bytes += step.bytes();
            bytes >= PIECE
        });
        self.steps.drain(..full.map_or(most, |last| last + 1)).collect()
    }
}

impl Behind {
    pub(super) fn new(root: PathBuf) -> Self {
        Self {
            hands: Mutex::new(Hands::new(root.clone())),
            root,
            queue: Mutex::default(),
            done: AtomicU64::new(0),
        }
    }

    pub(super) fn root(&self) -> &Path {
        &self.root
    }

    /// Queues an operation on `path` and returns its number.
    pub(super) fn push(&self, path: &str, step: Step) -> u64 {
        let mut queue = lock(&self.queue);
        queue.reach(path);
        queue.push(step)
    }

    /// Queues an operation that has no path.
    pub(super) fn push_alone(&self, step: Step) -> u64 {
        lock(&self.queue).push(step)
    }

    /// Queues the creation of the pending directories that must exist before `path` is created.
    pub(super) fn reach(&self, path: &str) {
        lock(&self.queue).reach(path);
    }

    /// Adds a pending directory. It is created when an operation needs it, or else in the
    /// background.
    pub(super) fn add_dir(&self, dir: &str) {
        lock(&self.queue).unmade.add(dir);
    }

    /// Adds a file to a pending directory. Returns `false` if the file's directory is not pending.
    pub(super) fn write_unmade(&self, path: &str, contents: &[u8]) -> bool {
        lock(&self.queue).unmade.write(path, contents)
    }

    pub(super) fn ahead(&self) -> Ahead {
        let queue = lock(&self.queue);
        let unmade = !queue.making && !queue.unmade.is_empty();
        Ahead { pushed: queue.pushed, unmade, failed: !queue.errors.is_empty() }
    }

    /// Returns the number of the last completed operation.
    pub(super) fn done(&self) -> u64 {
        self.done.load(Ordering::Acquire)
    }

    /// Returns the approximate memory used by queued operations, in bytes.
    pub(super) fn waiting(&self) -> u64 {
        lock(&self.queue).bytes
    }

    /// Executes the operations up to number `through`, or waits until another thread has.
    pub(super) fn perform(&self, through: u64) {
        if self.done() >= through {
            return;
        }
        let mut hands = lock(&self.hands);
        while self.done() < through {
            let steps = lock(&self.queue).next(self.done(), through);
            if steps.is_empty() {
                // Another thread panicked while executing them.
                return;
            }
            let (count, bytes) = (steps.len() as u64, steps.iter().map(Step::bytes).sum::<u64>());
            let errors = hands.take(steps);
            let mut queue = lock(&self.queue);
            queue.bytes -= bytes;
            queue.errors.extend(errors);
            self.done.fetch_add(count, Ordering::Release);
        }
    }

    /// Like [`WriteBehindQueue::execute_through`], but also returns the oldest unreported error.
    pub(super) fn work(&self, through: u64) -> Result<(), DiskError> {
        self.perform(through);
        lock(&self.queue).errors.pop_front().map_or(Ok(()), Err)
    }

    /// Sets whether a job is going to [create](Self::create_pending_dirs) the pending directories.
    pub(super) fn set_making(&self, making: bool) {
        lock(&self.queue).making = making;
    }

    /// Creates up to `count` pending directories in the background.
    pub(super) fn make_some(&self, count: usize) -> Result<(), DiskError> {
        for _ in 0..count {
            let mut queue = lock(&self.queue);
            let Some((dir, files)) = queue.unmade.take_first() else { break };
            let made = queue.push(Step::MakeDir { dir, files });
            drop(queue);
            self.perform(made);
        }
        self.set_making(false);
        self.work(0)
    }

    /// Executes the operations that affect `path`, so that the real file matches the disk's view of
    /// it.
    pub(super) fn settle(&self, path: &str, through: u64) {
        let mut queue = lock(&self.queue);
        queue.reach(path);
        let made = queue.made;
        drop(queue);
        self.perform(through.max(made));
    }

    /// Executes all operations and creates all pending directories.
    pub(super) fn finish(&self) {
        let mut queue = lock(&self.queue);
        while let Some((dir, files)) = queue.unmade.take_first() {
            queue.push(Step::MakeDir { dir, files });
        }
        let pushed = queue.pushed;
        drop(queue);
        self.perform(pushed);
    }
}
