//! Runs the code under test on its own thread and runtime.

use std::fmt::Debug;
use std::panic::Location;
use std::pin::pin;
use std::sync::{Arc, Condvar, Mutex, OnceLock, PoisonError};
use std::task::Poll;
use std::thread::{self, ThreadId};
use std::time::Instant;

use tokio::sync::Notify;
use tracing::instrument::{Instrument as _, WithSubscriber as _};

use crate::monitor::Monitor;
use crate::runner::{Ending, STOP_TIMEOUT, TestOutcome};
use crate::{lock, panic_hook, warn_about_test};

/// A value that a service can return: `()`, or a `Result` whose error implements `Debug`.
#[diagnostic::on_unimplemented(
    message = "a service cannot return `{Self}`",
    label = "return `()`, or a `Result` whose error implements `Debug`"
)]
pub trait ServiceOutcome {
    /// Returns the error's message, if there is one.
    fn error(&self) -> Option<String>;
}

impl ServiceOutcome for () {
    fn error(&self) -> Option<String> {
        None
    }
}

/// The output of a service that loops forever.
impl ServiceOutcome for ! {
    fn error(&self) -> Option<String> {
        *self
    }
}

impl<T, E: Debug> ServiceOutcome for Result<T, E> {
    fn error(&self) -> Option<String> {
        self.as_ref().err().map(|error| format!("{error:?}"))
    }
}

/// What a service has returned, or `None` if it was stopped.
struct Returned<T>(Option<T>);

impl<T: ServiceOutcome> TestOutcome for Returned<T> {
    fn failure(&self) -> Option<String> {
        self.0.as_ref()?.error()
    }
}

/// What a test expects of a service.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Expectation {
    /// An error or a panic fails the test.
    Success,
    /// The test fails unless the service returns an error or panics.
    Failure,
}

/// A handle to a service that `Cluster::spawn` has started. Dropping it does not stop the service.
#[derive(Debug)]
pub struct Service {
    thread: ServiceThread,
    monitor: Arc<Monitor>,
}

impl Service {
    /// Stops the service by dropping its future and its tasks, which closes its clients.
    ///
    /// This blocks for up to two seconds. If the service is still busy then, its thread is left
    /// behind with a warning.
    pub fn stop(self) {
        ServiceThread::stop_all(&[self.thread]);
    }

    /// Waits until the service ends by itself.
    ///
    /// # Errors
    ///
    /// Returns the message of the service's error or panic.
    pub async fn join(self) -> Result<(), String> {
        self.monitor.call(self.join_name(), self.thread.0.ended.notified()).await;
        self.thread.result()
    }

    /// Like [`Service::join`], for a synchronous test.
    ///
    /// # Errors
    ///
    /// Returns the message of the service's error or panic.
    pub fn join_blocking(self) -> Result<(), String> {
        let _pending = self.monitor.add_pending_call(self.join_name());
        let shared = &self.thread.0;
        drop(shared.changed.wait_while(lock(&shared.result), |result| result.is_none()));
        self.thread.result()
    }

    fn join_name(&self) -> String {
        format!("join() of {}", self.thread.0.name)
    }
}

/// The thread of a service.
#[derive(Debug, Clone)]
pub(crate) struct ServiceThread(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    /// The words that identify the service in a message.
    name: String,
    thread: OnceLock<ThreadId>,
    stop: Notify,
    /// The time at which the thread is abandoned, once the service has been asked to stop.
    stop_deadline: OnceLock<Instant>,
    /// The result, once the service's runtime has been dropped.
    result: Mutex<Option<Result<(), String>>>,
    changed: Condvar,
    ended: Notify,
    /// Records a failure of the service in the test. It is `None` once the thread is abandoned.
    verdict: Mutex<Option<Verdict>>,
}

/// Decides whether a service's ending fails the test.
#[derive(Debug)]
struct Verdict {
    monitor: Arc<Monitor>,
    expectation: Expectation,
}

impl Monitor {
    /// Starts a service. Its output, its span and its subscriber are those of the caller.
    #[track_caller]
    pub fn spawn<T: ServiceOutcome>(
        self: &Arc<Self>,
        expectation: Expectation,
        service: impl Future<Output = T> + Send + 'static,
    ) -> Service {
        panic_hook::install();
        let service_thread = ServiceThread(Arc::new(Shared {
            name: format!("the service spawned at {}", Location::caller()),
            verdict: Mutex::new(Some(Verdict { monitor: Arc::clone(self), expectation })),
            ..Shared::default()
        }));
        lock(&self.services).push(service_thread.clone());

        let service = service.in_current_span().with_current_subscriber();
        let running = service_thread.clone();
        let name = format!("{} (service)", thread::current().name().unwrap_or("test"));
        let spawned = thread::Builder::new().name(name).spawn(move || running.run(service));
        spawned.expect("cannot start the service's thread");
        Service { thread: service_thread, monitor: Arc::clone(self) }
    }
}

impl ServiceThread {
    fn run<T: ServiceOutcome>(&self, service: impl Future<Output = T>) {
        self.0.thread.get_or_init(|| thread::current().id());
        // With a worker, the service can call `block_in_place`, as under `#[tokio::main]`.
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
        let ending = match &runtime {
            Ok(runtime) => Ending::of(|| runtime.block_on(self.until_stopped(service))),
            Err(error) => Ending::Failed(format!("cannot start tokio: {error}")),
        };
        let result = match ending {
            Ending::Passed => Ok(()),
            Ending::Failed(message) | Ending::Panicked { message, .. } => Err(message),
        };
        // The test fails before the tasks are dropped, which can take long.
        self.judge(&result);
        drop(runtime);
        *lock(&self.0.result) = Some(result);
        self.0.changed.notify_all();
        self.0.ended.notify_one();
    }

    async fn until_stopped<T>(&self, service: impl Future<Output = T>) -> Returned<T> {
        let (mut service, mut stop) = (pin!(service), pin!(self.0.stop.notified()));
        // Even a service that is stopped immediately gets to report an invalid configuration. It is
        // not polled again after a stop, because the test may have dropped what it depends on.
        let mut is_first_poll = true;
        let poll = |context: &mut std::task::Context<'_>| {
            let is_stopped = stop.as_mut().poll(context).is_ready();
            let may_run = std::mem::take(&mut is_first_poll) || !is_stopped;
            if may_run && let Poll::Ready(output) = service.as_mut().poll(context) {
                return Poll::Ready(Returned(Some(output)));
            }
            if is_stopped { Poll::Ready(Returned(None)) } else { Poll::Pending }
        };
        std::future::poll_fn(poll).await
    }

    /// Fails the test if the result is not the expected one. Only the first call has an effect.
    fn judge(&self, result: &Result<(), String>) {
        let Some(Verdict { monitor, expectation }) = lock(&self.0.verdict).take() else { return };
        let name = &self.0.name;
        match (expectation, result) {
            (Expectation::Success, Err(message)) => monitor.fail(&format!("{name} failed: {message}")),
            (Expectation::Failure, Ok(())) => monitor.fail(&format!(
                "{name} was expected to fail, but did not; to wait for its failure, call join() on its handle"
            )),
            (Expectation::Success, Ok(())) | (Expectation::Failure, Err(_)) => {}
        }
    }

    fn result(&self) -> Result<(), String> {
        lock(&self.0.result).clone().expect("the service has ended")
    }

    /// Stops services at the same time, and abandons those that do not stop.
    pub(crate) fn stop_all(services: &[Self]) {
        let mut stopping = Vec::new();
        for service in services {
            if service.0.stop_deadline.set(Instant::now() + STOP_TIMEOUT).is_ok() {
                service.0.stop.notify_one();
                stopping.push(service);
            }
        }
        for service in stopping {
            service.wait_for_stop();
        }
    }

    fn wait_for_stop(&self) {
        let shared = &self.0;
        // A service can drop the last reference to its cluster.
        if shared.thread.get() == Some(&thread::current().id()) {
            return;
        }
        let now = Instant::now();
        let remaining = shared.stop_deadline.get().unwrap_or(&now).saturating_duration_since(now);
        let waited = shared.changed.wait_timeout_while(lock(&shared.result), remaining, |it| it.is_none());
        if waited.unwrap_or_else(PoisonError::into_inner).1.timed_out() {
            warn_about_test(&format!(
                "{} has not stopped within {STOP_TIMEOUT:?}, because it is in a blocking call; its thread is \
                 left behind",
                shared.name
            ));
            // A later error may only mean that the cluster has stopped.
            self.judge(&Ok(()));
        }
    }
}
