//! What the kernel says of the time of threads.

use std::iter::Sum;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result};

/// Time of threads, added up.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Spent {
    /// On a processor.
    pub running: Duration,
    /// Ready to run, while others had the processors.
    pub queued: Duration,
}

impl Spent {
    /// By the threads that a process has now.
    pub(crate) fn by_process(pid: u32) -> Result<Self> {
        let threads = std::fs::read_dir(format!("/proc/{pid}/task"))?.flatten();
        // One may have ended meanwhile.
        Ok(threads.filter_map(|thread| Self::by_thread(&thread.path()).ok()).sum())
    }

    /// By the thread that asks.
    pub(crate) fn by_this_thread() -> Result<Self> {
        Self::by_thread(Path::new("/proc/thread-self"))
    }

    fn by_thread(folder: &Path) -> Result<Self> {
        let text = std::fs::read_to_string(folder.join("schedstat"))?;
        let mut numbers = text.split_whitespace().map(str::parse);
        let mut next = || anyhow::Ok(Duration::from_nanos(numbers.next().context("a short schedstat")??));
        Ok(Self { running: next()?, queued: next()? })
    }

    /// What was added since `before`.
    pub(crate) const fn since(self, before: Self) -> Self {
        Self {
            running: self.running.saturating_sub(before.running),
            queued: self.queued.saturating_sub(before.queued),
        }
    }
}

impl Sum for Spent {
    fn sum<I: Iterator<Item = Self>>(all: I) -> Self {
        all.fold(Self::default(), |sum, one| Self {
            running: sum.running + one.running,
            queued: sum.queued + one.queued,
        })
    }
}
