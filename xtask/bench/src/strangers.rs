//! Background processes that create CPU contention, as on a machine running many tests in parallel.

use std::process::{Child, Command, Stdio};
use std::thread::available_parallelism;

use anyhow::{Context, Result};

/// CPU-bound processes, killed on drop.
pub(crate) struct Strangers(Vec<Child>);

impl Strangers {
    /// Starts two processes per CPU.
    pub(crate) fn start() -> Result<Self> {
        let mut strangers = Self(Vec::new());
        for _ in 0..2 * available_parallelism()?.get() {
            let stranger = Command::new("yes").stdout(Stdio::null()).spawn().context("yes")?;
            strangers.0.push(stranger);
        }
        Ok(strangers)
    }
}

impl Drop for Strangers {
    fn drop(&mut self) {
        for stranger in &mut self.0 {
            let _ = stranger.kill();
            let _ = stranger.wait();
        }
    }
}
