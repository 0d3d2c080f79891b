//! Background processes that create CPU contention, as on a machine running many tests in parallel.

use std::process::{Child, Command, Stdio};
use std::thread::available_parallelism;

use anyhow::{Context, Result};

/// CPU-bound processes, killed on drop.
pub(crate) struct CpuNoise(Vec<Child>);

impl CpuNoise {
    /// Starts two processes per CPU.
    pub(crate) fn start() -> Result<Self> {
        let mut cpu_noise = Self(Vec::new());
        for _ in 0..2 * available_parallelism()?.get() {
            let child = Command::new("yes").stdout(Stdio::null()).spawn().context("yes")?;
            cpu_noise.0.push(child);
        }
        Ok(cpu_noise)
    }
}

impl Drop for CpuNoise {
    fn drop(&mut self) {
        for child in &mut self.0 {
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}
