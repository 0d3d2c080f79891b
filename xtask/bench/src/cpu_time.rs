//! Reads thread CPU time from `/proc`.

use std::iter::Sum;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result};

/// The summed scheduler times of threads.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct CpuTime {
    /// Time spent on a CPU.
    pub running: Duration,
    /// Time spent waiting in the run queue.
    pub queued: Duration,
}

impl CpuTime {
    /// Returns the sum over a process's current threads.
    pub(crate) fn by_process(pid: u32) -> Result<Self> {
        let threads = std::fs::read_dir(format!("/proc/{pid}/task"))?.flatten();
        // A thread may have exited in the meantime.
        Ok(threads.filter_map(|thread| Self::by_thread(&thread.path()).ok()).sum())
    }

    /// Returns the time that a process has spent on a CPU.
    #[cfg(target_os = "linux")]
    pub(crate) fn including_exited_threads(pid: u32) -> Result<Duration> {
        let process = nix::unistd::Pid::from_raw(pid.try_into()?);
        Ok(nix::time::ClockId::pid_cpu_clock_id(process)?.now()?.into())
    }

    #[cfg(not(target_os = "linux"))]
    pub(crate) fn including_exited_threads(_: u32) -> Result<Duration> {
        anyhow::bail!("measuring CPU time needs Linux")
    }

    /// Returns the times of the calling thread.
    pub(crate) fn by_this_thread() -> Result<Self> {
        Self::by_thread(Path::new("/proc/thread-self"))
    }

    fn by_thread(directory: &Path) -> Result<Self> {
        let text = std::fs::read_to_string(directory.join("schedstat"))?;
        let mut numbers = text.split_whitespace().map(str::parse);
        let mut next = || anyhow::Ok(Duration::from_nanos(numbers.next().context("a short schedstat")??));
        Ok(Self { running: next()?, queued: next()? })
    }

    /// Returns the difference from `before`.
    pub(crate) const fn since(self, before: Self) -> Self {
        Self {
            running: self.running.saturating_sub(before.running),
            queued: self.queued.saturating_sub(before.queued),
        }
    }
}

impl Sum for CpuTime {
    fn sum<I: Iterator<Item = Self>>(all: I) -> Self {
        all.fold(Self::default(), |sum, one| Self {
            running: sum.running + one.running,
            queued: sum.queued + one.queued,
        })
    }
}
