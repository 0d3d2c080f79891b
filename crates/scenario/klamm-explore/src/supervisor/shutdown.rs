//! The events that shut down a running cluster.

use std::future::pending;
use std::io;
use std::time::Duration;

use tokio::sync::watch;

use crate::supervisor::platform::{Parent, StopSignals};

/// Interval for checking that the parent process is alive, if there is no pidfd. Linux can send a
/// signal instead, but it does so when the parent *thread* exits, which may be earlier.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// A shutdown trigger: a signal or, optionally, the exit of the parent process or the end of
/// standard input.
pub struct ShutdownSignal {
    signals: StopSignals,
    parent: Option<Parent>,
    /// A channel that closes at the end of standard input.
    stdin: Option<watch::Receiver<()>>,
}

impl ShutdownSignal {
    /// Installs the signal handlers. No signal is lost after this call. `parent` is the process to
    /// watch.
    pub fn install(parent: Option<Parent>, watch_stdin: bool) -> io::Result<Self> {
        let stdin = watch_stdin.then(drain_stdin).transpose()?;
        Ok(Self { signals: StopSignals::install()?, parent, stdin })
    }

    /// Waits until the watched parent process has exited. Never completes if there is none.
    pub async fn parent_exited(&self) {
        parent_exited(self.parent.as_ref()).await;
    }

    /// Waits until shutdown is requested.
    pub async fn recv(&mut self) {
        tokio::select! {
            _ = self.signals.recv() => {}
            () = parent_exited(self.parent.as_ref()) => {}
            () = closed(self.stdin.as_mut()) => {}
        }
    }
}

/// Waits until the parent process has exited. Never completes if `parent` is `None`.
async fn parent_exited(parent: Option<&Parent>) {
    let Some(parent) = parent else { return pending().await };
    while !parent.has_exited() {
        parent.wait(POLL_INTERVAL).await;
    }
}

/// Discards standard input on another thread, and returns a channel that closes at its end.
fn drain_stdin() -> io::Result<watch::Receiver<()>> {
    let (sender, receiver) = watch::channel(());
    std::thread::Builder::new().name("stdin".to_owned()).spawn(move || {
        // A read error also ends the input.
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        drop(sender);
    })?;
    Ok(receiver)
}

/// Waits until the channel closes. Never completes if it is `None`.
async fn closed(channel: Option<&mut watch::Receiver<()>>) {
    let Some(channel) = channel else { return pending().await };
    let _ = channel.changed().await;
}
