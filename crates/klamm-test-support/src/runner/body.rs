//! The thread of a test's body, and the ways in which the body can end.

use std::any::Any;
use std::convert::Infallible;
use std::fmt::Debug;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread;
use std::time::Duration;

use super::panic_text;
use crate::panic_hook;
use crate::reporter::RunningTest;

/// The time that a test's tasks get to stop. A task can block, for example while its consumer
/// closes under a fault that the test has not healed.
const TASK_TIMEOUT: Duration = Duration::from_secs(2);

/// A value that a test can return.
#[diagnostic::on_unimplemented(
    message = "a test with `#[klamm::test]` cannot return `{Self}`",
    label = "return `()`, or a `Result<(), E>` whose error implements `Debug`"
)]
pub trait TestOutcome {
    /// Returns the message of the failure, or `None` if the test has passed.
    fn failure(&self) -> Option<String>;
}

impl TestOutcome for () {
    fn failure(&self) -> Option<String> {
        None
    }
}

impl TestOutcome for Infallible {
    fn failure(&self) -> Option<String> {
        match *self {}
    }
}

impl TestOutcome for ExitCode {
    fn failure(&self) -> Option<String> {
        (*self != Self::SUCCESS).then(|| format!("the test returned {self:?}"))
    }
}

impl<T: TestOutcome, E: Debug> TestOutcome for Result<T, E> {
    fn failure(&self) -> Option<String> {
        match self {
            Ok(value) => value.failure(),
            Err(error) => Some(format!("{error:?}")),
        }
    }
}

/// The way in which a test's body has ended.
pub(super) enum Ending {
    Passed,
    Failed(String),
    Panicked {
        payload: Box<dyn Any + Send>,
        /// The panic's text and location.
        message: String,
    },
}

/// The channel on which the body's thread sends its ending. It closes when that thread ends.
pub(super) struct EndingSender(Sender<Ending>);

impl EndingSender {
    pub(super) fn send(&self, ending: Ending) {
        // An error means that the test has timed out.
        let _ = self.0.send(ending);
    }

    /// Runs the body, and sends its ending.
    pub(super) fn send_result_of<T: TestOutcome>(&self, body: impl FnOnce() -> T) {
        let mut failure = None;
        // Dropping an error can panic, which must not hide the error.
        let result = catch_unwind(AssertUnwindSafe(|| {
            let outcome = body();
            failure = outcome.failure();
        }));
        self.send(match (failure, result) {
            (Some(failure), _) => Ending::Failed(failure),
            (None, Ok(())) => Ending::Passed,
            (None, Err(payload)) => {
                let text = panic_text(&*payload);
                // A panic that was resumed from another thread has not passed this thread's hook.
                let located = panic_hook::last().filter(|message| message.starts_with(text));
                Ending::Panicked { message: located.unwrap_or_else(|| text.to_owned()), payload }
            }
        });
    }
}

/// A running body.
pub(super) struct Body {
    ending: Receiver<Ending>,
}

impl Body {
    /// Runs `body` on a thread with the test's name. The harness captures its output too.
    pub(super) fn spawn(test: RunningTest, body: impl FnOnce(&EndingSender) + Send + 'static) -> Self {
        let (sender, ending) = mpsc::channel();
        let on_error = EndingSender(sender.clone());
        let name = thread::current().name().unwrap_or("test").to_owned();
        let spawned = thread::Builder::new().name(name).spawn(move || {
            test.join();
            body(&EndingSender(sender));
        });
        if let Err(error) = spawned {
            on_error.send(Ending::Failed(format!("cannot start the test's thread: {error}")));
        }
        Self { ending }
    }

    /// Returns the body's ending, or `None` if it is still running after `timeout`.
    pub(super) fn wait_for_ending(&self, timeout: Duration) -> Option<Ending> {
        match self.ending.recv_timeout(timeout) {
            Ok(ending) => Some(ending),
            Err(RecvTimeoutError::Timeout) => None,
            Err(RecvTimeoutError::Disconnected) => {
                Some(Ending::Failed("the test's thread ended without a result".to_owned()))
            }
        }
    }

    /// Waits until the thread has dropped its tasks. A thread that blocks is left behind.
    pub(super) fn wait_for_tasks(&self) {
        loop {
            match self.ending.recv_timeout(TASK_TIMEOUT) {
                // This is the ending of a body that has timed out.
                Ok(_) => {}
                Err(RecvTimeoutError::Disconnected) => return,
                Err(RecvTimeoutError::Timeout) => {
                    eprintln!(
                        "klamm: the test or one of its tasks has not stopped within {TASK_TIMEOUT:?}; stopping \
                         the cluster anyway"
                    );
                    return;
                }
            }
        }
    }
}
