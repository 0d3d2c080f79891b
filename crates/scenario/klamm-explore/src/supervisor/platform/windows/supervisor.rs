//! Runs a command in a job object, which contains all of its processes.
//!
//! The command shares klamm's console, so it receives Ctrl-C directly.

use std::io;
use std::pin::pin;
use std::process::Command;
use std::time::Duration;

use tokio::time::{sleep, timeout};

use super::{ProcessTree, SIGTERM, StopSignals};
use crate::supervisor::Exit;

/// Time that the processes which outlive the command have to exit after Ctrl-C.
const GRACE_PERIOD: Duration = Duration::from_secs(5);
/// Interval for checking whether processes have exited.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// `STATUS_CONTROL_C_EXIT`, the exit code of a process that does not handle a console event.
const INTERRUPTED: i32 = 0xC000_013A_u32.cast_signed();

/// Runs a command, and ends the processes that it leaves behind.
pub struct Supervisor {
    signals: StopSignals,
}

impl Supervisor {
    /// Installs the handlers of console events.
    pub fn install() -> io::Result<Self> {
        Ok(Self { signals: StopSignals::install()? })
    }

    /// Returns the exit for an interrupted startup. The exit of the parent counts as SIGTERM.
    pub async fn interruption(&mut self) -> Exit {
        Exit::Signal(timeout(Duration::ZERO, self.signals.recv()).await.unwrap_or(SIGTERM))
    }

    /// Runs the command until all of its processes have exited. Terminates them when `cancelled`
    /// completes, or at the second console event.
    pub async fn run(
        &mut self,
        mut command: Command,
        cancelled: impl Future<Output = ()>,
        _service_shutdown: Option<Duration>,
        on_start: impl FnOnce(u32),
    ) -> io::Result<Exit> {
        let tree = match ProcessTree::spawn(&mut command) {
            Ok(tree) => tree,
            Err(error) => return Ok(Exit::NotStarted(error)),
        };
        on_start(tree.leader().id());
        let mut cancelled = pin!(cancelled);
        let mut received = None;
        let exit = loop {
            match (tree.exit()?, received) {
                (Some(Exit::Code(INTERRUPTED)), Some(signal)) => break Exit::Signal(signal),
                (Some(exit), _) => break exit,
                (None, _) => {}
            }
            tokio::select! {
                () = sleep(POLL_INTERVAL) => {}
                () = &mut cancelled => break Exit::Signal(SIGTERM),
                signal = self.signals.recv() => {
                    if received.take().is_some() {
                        break Exit::Signal(signal);
                    }
                    received = Some(signal);
                }
            }
        };
        if received.is_some() {
            // The other processes received the event too, and may be shutting down.
            self.wait_until_empty(&tree).await;
        }
        tree.terminate();
        self.wait_until_empty(&tree).await;
        Ok(exit)
    }

    /// Waits until the job is empty, the grace period ends, or a console event arrives.
    async fn wait_until_empty(&mut self, tree: &ProcessTree) {
        let emptied = async {
            while matches!(tree.is_empty(), Ok(false)) {
                sleep(POLL_INTERVAL).await;
            }
        };
        tokio::select! {
            _ = timeout(GRACE_PERIOD, emptied) => {}
            _ = self.signals.recv() => {}
        }
    }
}
