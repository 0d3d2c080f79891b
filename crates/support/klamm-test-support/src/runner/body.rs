//! The thread of a test's body, and the ways in which the body can end.

use std::any::Any;
use std::convert::Infallible;
use std::fmt::Debug;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread;
use std::time::Duration;

use super::panic_text;
use crate::monitor::Monitor;
use crate::panic_hook;
use crate::reporter::RunningTest;

/// The time that a test's tasks and services get to stop. They can block, for example while a
/// consumer closes under a fault that the test has not healed.
pub(crate) const STOP_TIMEOUT: Duration = Duration::from_secs(2);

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

/// The way in which a test's body or a service has ended.
pub(crate) enum Ending {
    Passed,
    Failed(String),
    Panicked {
        payload: Box<dyn Any + Send>,
        /// The panic's text and location.
        message: String,
    },
}

impl Ending {
    /// Runs `body`, and returns how it has ended.
    pub(crate) fn of<T: TestOutcome>(body: impl FnOnce() -> T) -> Self {
        let mut failure = None;
        // Dropping an error can panic, which must not hide the error.
        let result = catch_unwind(AssertUnwindSafe(|| {
            let outcome = body();
            failure = outcome.failure();
        }));
        match (failure, result) {
            (Some(failure), _) => Self::Failed(failure),
            (None, Ok(())) => Self::Passed,
            (None, Err(payload)) => {
                let text = panic_text(&*payload);
                // A panic that was resumed from another thread has not passed this thread's hook.
                let located = panic_hook::last().filter(|message| message.starts_with(text));
                Self::Panicked { message: located.unwrap_or_else(|| text.to_owned()), payload }
            }
        }
    }
}

/// An event that ends the runner's wait.
enum Event {
    Ended(Ending),
    ServiceFailed,
    /// The body's thread has dropped its tasks.
    Stopped,
}

/// The channel on which the body's thread sends its ending.
pub(super) struct EndingSender(Sender<Event>);

impl EndingSender {
    pub(super) fn send(&self, ending: Ending) {
        // An error means that the test has timed out.
        let _ = self.0.send(Event::Ended(ending));
    }
}

impl Drop for EndingSender {
    fn drop(&mut self) {
        let _ = self.0.send(Event::Stopped);
    }
}

/// The reason that the runner has stopped waiting for a body.
pub(super) enum Awaited {
    Ended(Ending),
    ServiceFailed,
    TimedOut,
}

/// A running body.
pub(super) struct Body {
    sender: Sender<Event>,
    events: Receiver<Event>,
}

impl Body {
    /// Runs `body` on a thread with the test's name. The harness captures its output too.
    pub(super) fn spawn(test: RunningTest, body: impl FnOnce(&EndingSender) + Send + 'static) -> Self {
        let (sender, events) = mpsc::channel();
        let for_thread = sender.clone();
        let name = thread::current().name().unwrap_or("test").to_owned();
        let spawned = thread::Builder::new().name(name).spawn(move || {
            test.join();
            body(&EndingSender(for_thread));
        });
        if let Err(error) = spawned {
            let ending = Ending::Failed(format!("cannot start the test's thread: {error}"));
            EndingSender(sender.clone()).send(ending);
        }
        Self { sender, events }
    }

    /// Waits until the body ends, a service fails or `timeout` has passed.
    pub(super) fn wait_for_ending(&self, monitor: &Monitor, timeout: Duration) -> Awaited {
        let sender = self.sender.clone();
        let _listener = monitor.on_failure(move |_| drop(sender.send(Event::ServiceFailed)));
        match self.events.recv_timeout(timeout) {
            Ok(Event::Ended(ending)) => Awaited::Ended(ending),
            Ok(Event::ServiceFailed) => Awaited::ServiceFailed,
            Ok(Event::Stopped) => {
                let _ = self.sender.send(Event::Stopped);
                Awaited::Ended(Ending::Failed("the test's thread ended without a result".to_owned()))
            }
            Err(_) => Awaited::TimedOut,
        }
    }

    /// Waits until the thread has dropped its tasks. A thread that blocks is left behind.
    ///
    /// Returns the error of a body that has ended after the runner stopped waiting for it.
    pub(super) fn wait_for_tasks(&self) -> Option<String> {
        let mut late_error = None;
        loop {
            match self.events.recv_timeout(STOP_TIMEOUT) {
                Ok(Event::Ended(Ending::Failed(error))) => late_error = Some(error),
                Ok(Event::Ended(_) | Event::ServiceFailed) => {}
                Ok(Event::Stopped) => return late_error,
                Err(_) => {
                    eprintln!(
                        "klamm: the test or one of its tasks has not stopped within {STOP_TIMEOUT:?}; stopping \
                         the cluster anyway"
                    );
                    return late_error;
                }
            }
        }
    }
}
