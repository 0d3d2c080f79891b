//! Distinguishes an application that is starting slowly from one that only waits.

use std::time::{Duration, Instant};

use klamm_server::plan::application::Limits;

/// The CPU time of the processes of one start.
#[derive(Debug, Clone, Copy)]
pub(crate) struct CpuMeter {
    started: Instant,
    /// The CPU time that they had used at `sampled`.
    cpu_time: Duration,
    sampled: Instant,
}

impl CpuMeter {
    /// Creates a meter for processes that start now.
    pub(crate) fn start() -> Self {
        let now = Instant::now();
        Self { started: now, cpu_time: Duration::ZERO, sampled: now }
    }

    /// Returns the time since the last sample.
    pub(crate) fn interval(&self) -> Duration {
        self.sampled.elapsed()
    }

    /// Takes a sample of the total CPU time. Returns whether the processes have kept a CPU busy
    /// since the last one, and can still be starting.
    pub(crate) fn is_busy_starting(&mut self, cpu_time: Duration, limits: &Limits) -> bool {
        let used = cpu_time.saturating_sub(std::mem::replace(&mut self.cpu_time, cpu_time));
        let interval = std::mem::replace(&mut self.sampled, Instant::now()).elapsed();
        limits.is_busy_starting(self.started.elapsed(), used, interval)
    }
}
