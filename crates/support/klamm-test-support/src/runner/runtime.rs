//! Lets the runner probe and cancel an async test from outside of its runtime.

use std::sync::mpsc;

use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

use super::{BodyRuntime, TestOutcome};
use crate::blocked_runtime::BLOCKED_AFTER;

/// A request to show that the runtime runs its tasks.
type Probe = mpsc::Sender<()>;

/// The runner's end. Dropping it cancels the test.
pub(super) struct Control(UnboundedSender<Probe>);

/// The runtime's end.
pub(super) struct Commands(UnboundedReceiver<Probe>);

/// The result of a test, or `None` if the runner has cancelled it.
pub(super) struct UnlessCancelled<T>(Option<T>);

impl<T: TestOutcome> TestOutcome for UnlessCancelled<T> {
    fn failure(&self) -> Option<String> {
        self.0.as_ref()?.failure()
    }
}

pub(super) fn channel() -> (Control, Commands) {
    let (sender, receiver) = unbounded_channel();
    (Control(sender), Commands(receiver))
}

impl BodyRuntime for Control {
    fn is_blocked(&mut self) -> bool {
        let (probe, response) = mpsc::channel();
        let is_running = self.0.send(probe).is_ok();
        is_running && response.recv_timeout(BLOCKED_AFTER) == Err(mpsc::RecvTimeoutError::Timeout)
    }

    fn cancel(self: Box<Self>) {}
}

impl Commands {
    /// Runs a test until it ends or is cancelled.
    pub(super) async fn run<T>(mut self, test: impl Future<Output = T>) -> UnlessCancelled<T> {
        let respond_until_cancelled = async {
            while let Some(probe) = self.0.recv().await {
                // On a multi-threaded runtime, the tasks can be blocked while the test is not.
                tokio::spawn(async move { probe.send(()) });
            }
        };
        tokio::select! {
            biased;
            result = test => UnlessCancelled(Some(result)),
            () = respond_until_cancelled => UnlessCancelled(None),
        }
    }
}
