//! The signals that shut down a running cluster.

use std::os::unix::process::parent_id;
use std::time::Duration;

use tokio::signal::unix::{Signal, SignalKind, signal};

/// Interval for checking that the parent process is alive. Linux can send a signal instead, but it
/// does so when the parent *thread* exits, which may be earlier.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// A shutdown trigger: SIGINT, SIGTERM or, optionally, the exit of the parent process.
pub(crate) struct ShutdownSignal {
    interrupt: Signal,
    terminate: Signal,
    parent: Option<u32>,
}

impl ShutdownSignal {
    /// Installs the signal handlers. No signal is lost after this call. `parent` is the process to
    /// watch.
    pub(crate) fn install(parent: Option<u32>) -> std::io::Result<Self> {
        // By default, exceeding the file size limit kills the process without a message. With a
        // handler, which stays installed, the write fails instead.
        drop(signal(SignalKind::from_raw(libc::SIGXFSZ))?);
        Ok(Self {
            interrupt: signal(SignalKind::interrupt())?,
            terminate: signal(SignalKind::terminate())?,
            parent,
        })
    }

    /// Waits until the watched parent process has exited. Never completes if there is none.
    pub(crate) async fn parent_exited(&self) {
        parent_exited(self.parent).await;
    }

    /// Waits until shutdown is requested.
    pub(crate) async fn recv(&mut self) {
        tokio::select! {
            _ = self.interrupt.recv() => {}
            _ = self.terminate.recv() => {}
            () = parent_exited(self.parent) => {}
        }
    }
}

/// Waits until the parent process has exited. Never completes if `parent` is `None`.
async fn parent_exited(parent: Option<u32>) {
    let Some(parent) = parent else { return std::future::pending().await };
    while parent_id() == parent {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
