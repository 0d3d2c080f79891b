//! The position of a running scenario, which another thread can read.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

/// The step that a runner is in.
#[derive(Debug, Default)]
pub struct Progress {
    steps: AtomicUsize,
    line: AtomicUsize,
    elapsed_ms: AtomicU64,
}

impl Progress {
    /// Returns the number of steps that have started.
    pub fn steps(&self) -> usize {
        self.steps.load(Ordering::Relaxed)
    }

    /// Returns the line of the current step.
    pub fn line(&self) -> usize {
        self.line.load(Ordering::Relaxed)
    }

    /// Returns the cluster time since the first step.
    pub fn elapsed(&self) -> Duration {
        Duration::from_millis(self.elapsed_ms.load(Ordering::Relaxed))
    }

    pub(super) fn start_step(&self, line: usize) {
        self.line.store(line, Ordering::Relaxed);
        self.steps.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn set_elapsed(&self, elapsed: Duration) {
        self.elapsed_ms.store(u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX), Ordering::Relaxed);
    }
}
