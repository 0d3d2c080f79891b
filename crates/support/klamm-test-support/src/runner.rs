//! Runs a test with `#[klamm::test]`.
//!
//! The harness's thread owns the cluster, and the test's body runs on another thread. The runner
//! therefore sees every way in which the body ends, even if it hangs.

mod body;
#[cfg(feature = "tokio")]
mod runtime;
#[cfg(feature = "virtual-time")]
mod virtual_time;

use std::any::Any;
use std::panic::resume_unwind;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

pub(crate) use self::body::Ending;
#[cfg(feature = "tokio")]
pub(crate) use self::body::STOP_TIMEOUT;
pub use self::body::TestOutcome;
use self::body::{Awaited, Body, EndingSender};
#[cfg(feature = "virtual-time")]
pub(crate) use self::virtual_time::send_warning_to_parent;
use crate::blocked_runtime::ADVICE;
use crate::monitor::Monitor;
use crate::reporter::RunningTest;

const DEFAULT_TIMEOUT: Duration = Duration::from_mins(2);
/// The default timeout in virtual time, which outlasts the clients' own timeouts.
#[cfg(feature = "virtual-time")]
const DEFAULT_VIRTUAL_TIMEOUT: Duration = Duration::from_mins(30);

/// What the runner needs from a cluster.
pub trait TestedCluster {
    /// Returns the test's services and pending calls.
    fn monitor(&self) -> &Monitor;

    /// Returns the failure message for the faults that had to fire and did not.
    fn unfired_faults_message(&self) -> Option<String>;

    /// Returns `true` if the test hangs while it locks the cluster, so that nothing can read it.
    fn stays_locked(&self) -> bool {
        false
    }

    /// Stops the cluster. Dropping it afterwards neither checks nor reports anything.
    fn close(&self);
}

/// The result of a test, which has been printed and reported.
enum Verdict {
    Passed,
    Failed,
    /// The harness decides whether the panic was expected.
    Panicked(Box<dyn Any + Send>),
}

/// The runner's control over the runtime of a test's body.
trait BodyRuntime {
    /// Returns `true` if the runtime does not run a task that is ready.
    fn is_blocked(&mut self) -> bool;

    /// Makes the runtime drop the body.
    fn cancel(self: Box<Self>);
}

/// A synchronous test has no runtime.
impl BodyRuntime for () {
    fn is_blocked(&mut self) -> bool {
        false
    }

    fn cancel(self: Box<Self>) {}
}

/// The runner of one test with a cluster of type `C`. Only the code that `#[klamm::test]` generates
/// uses it.
#[must_use]
pub struct TestRunner<C> {
    start: Box<dyn FnOnce() -> Result<C, String>>,
    control: fn(&C) -> &dyn TestedCluster,
    timeout: Option<Duration>,
    /// The text that the panic of a test with `#[should_panic]` must contain.
    expected_panic: Option<&'static str>,
    #[cfg(feature = "virtual-time")]
    is_in_virtual_time: bool,
    #[cfg(feature = "tokio")]
    runtime: tokio::runtime::Builder,
}

impl<C: Send + Sync + 'static> TestRunner<C> {
    /// Creates a runner that calls `start` for the test's cluster.
    pub fn new(
        start: impl FnOnce() -> Result<C, String> + 'static,
        control: fn(&C) -> &dyn TestedCluster,
    ) -> Self {
        Self {
            start: Box::new(start),
            control,
            timeout: None,
            expected_panic: None,
            #[cfg(feature = "virtual-time")]
            is_in_virtual_time: false,
            #[cfg(feature = "tokio")]
            runtime: tokio::runtime::Builder::new_current_thread(),
        }
    }

    /// Sets the time after which the test fails, on the test's own clock.
    pub const fn timeout_millis(mut self, millis: u64) -> Self {
        self.timeout = Some(Duration::from_millis(millis));
        self
    }

    /// Expects a panic with this text, which then gets no report.
    pub const fn should_panic(mut self, expected: &'static str) -> Self {
        self.expected_panic = Some(expected);
        self
    }

    /// Runs the test in virtual time, if that is available.
    #[cfg(feature = "virtual-time")]
    pub fn virtual_time(mut self) -> Self {
        self.is_in_virtual_time = true;
        self.timeout.get_or_insert(DEFAULT_VIRTUAL_TIMEOUT);
        self
    }

    /// Returns `true` if this process runs the test in virtual time for its parent.
    #[cfg(feature = "virtual-time")]
    pub fn is_in_child_process(&self) -> bool {
        virtual_time::is_child()
    }

    /// Selects tokio's multi-threaded runtime. By default, it has one worker for each CPU.
    #[cfg(feature = "tokio")]
    pub fn multi_thread(mut self, worker_threads: Option<usize>) -> Self {
        self.runtime = tokio::runtime::Builder::new_multi_thread();
        if let Some(worker_threads) = worker_threads {
            self.runtime.worker_threads(worker_threads);
        }
        self
    }

    /// Runs a synchronous test.
    ///
    /// # Panics
    ///
    /// Panics only if the test does. Other failures are returned, so that they also fail a test
    /// with `#[should_panic]`.
    pub fn run<T: TestOutcome>(self, test: impl FnOnce(Arc<C>) -> T + Send + 'static) -> ExitCode {
        self.run_body(Box::new(|cluster, ending| ending.send(Ending::of(|| test(cluster)))), Box::new(()))
    }

    /// Runs an async test on a new runtime, and drops its tasks before the cluster.
    ///
    /// # Panics
    ///
    /// See [`TestRunner::run`].
    #[cfg(feature = "tokio")]
    pub fn run_async<T: TestOutcome>(
        mut self,
        test: impl AsyncFnOnce(Arc<C>) -> T + Send + 'static,
    ) -> ExitCode {
        let mut builder = std::mem::replace(&mut self.runtime, tokio::runtime::Builder::new_current_thread());
        let (control, commands) = runtime::channel();
        let body = move |cluster, ending: &EndingSender| match builder.enable_all().build() {
            Ok(runtime) => ending.send(Ending::of(|| runtime.block_on(commands.run(test(cluster))))),
            Err(error) => ending.send(Ending::Failed(format!("cannot start tokio: {error}"))),
        };
        self.run_body(Box::new(body), Box::new(control))
    }

    fn run_body(self, body: BodyFn<C>, runtime: Box<dyn BodyRuntime>) -> ExitCode {
        #[cfg(feature = "virtual-time")]
        if self.is_in_virtual_time {
            return virtual_time::run(|| self.run_in_this_process(body, runtime)).into_exit_code();
        }
        self.run_in_this_process(body, runtime).into_exit_code()
    }

    fn run_in_this_process(self, body: BodyFn<C>, mut runtime: Box<dyn BodyRuntime>) -> Verdict {
        let test = RunningTest::current();
        let owned = match (self.start)() {
            Ok(cluster) => Arc::new(cluster),
            Err(error) => return Verdict::fail(&format!("cannot start the test's cluster: {error}")),
        };
        let (cluster, for_body) = ((self.control)(&owned), Arc::clone(&owned));
        let body = Body::spawn(test.clone(), move |ending| body(for_body, ending));

        let (monitor, timeout) = (cluster.monitor(), self.timeout.unwrap_or(DEFAULT_TIMEOUT));
        let ending = match body.wait_for_ending(monitor, timeout) {
            Awaited::Ended(ending) => ending,
            Awaited::ServiceFailed => {
                runtime.cancel();
                Ending::Passed
            }
            Awaited::TimedOut => {
                let pending_calls = monitor.pending_calls();
                if cluster.stays_locked() {
                    // Dropping the cluster would block too, so the body's thread keeps it.
                    return Verdict::fail(&format!(
                        "{}\nThere are no findings, because the closure of wait_until or inspect has not \
                         returned, and the cluster is locked while it runs.",
                        timeout_message(timeout, &pending_calls, false)
                    ));
                }
                let message = timeout_message(timeout, &pending_calls, runtime.is_blocked());
                // The clients are still connected, so the findings show what they are waiting for.
                let message = with_further_failure(message, cluster.unfired_faults_message());
                test.report_failure(&message);
                runtime.cancel();
                monitor.stop_services();
                body.wait_for_tasks();
                cluster.close();
                return Verdict::fail(&message);
            }
        };

        // Once the clients have closed, the findings include what they left unfinished.
        monitor.stop_services();
        let ending = body.wait_for_tasks().map_or(ending, Ending::Failed);
        let fail = |message: String| {
            test.report_failure(&message);
            Verdict::fail(&message)
        };
        let first_failure = monitor.failure();
        let service_failures = monitor.take_failures();
        let ending = match (ending, first_failure) {
            // The body has only passed on the error of a wait that the service's failure ended.
            (Ending::Failed(error), Some(failure)) if error.contains(&failure) => Ending::Passed,
            (ending, _) => ending,
        };
        // A service's failure explains any fault that has not fired.
        let further_failure = service_failures.clone().or_else(|| cluster.unfired_faults_message());
        let verdict = match ending {
            Ending::Passed => further_failure.map_or(Verdict::Passed, fail),
            Ending::Failed(error) => fail(with_further_failure(error, further_failure)),
            Ending::Panicked { payload, message } => {
                if self.expected_panic.is_some_and(|expected| panic_text(&*payload).contains(expected)) {
                    further_failure.map_or(Verdict::Panicked(payload), fail)
                } else {
                    if let Some(failures) = service_failures {
                        eprintln!("Error: {failures}");
                    }
                    test.report_failure(&message);
                    Verdict::Panicked(payload)
                }
            }
        };
        cluster.close();
        verdict
    }
}

/// A test's body, which sends its ending and then drops its tasks.
type BodyFn<C> = Box<dyn FnOnce(Arc<C>, &EndingSender) + Send>;

impl Verdict {
    /// Prints a failure as the harness prints a test's error.
    fn fail(message: &str) -> Self {
        eprintln!("Error: {message}");
        Self::Failed
    }

    fn into_exit_code(self) -> ExitCode {
        match self {
            Self::Passed => ExitCode::SUCCESS,
            Self::Failed => ExitCode::FAILURE,
            Self::Panicked(payload) => resume_unwind(payload),
        }
    }
}

fn timeout_message(timeout: Duration, pending_calls: &[String], is_blocked: bool) -> String {
    let mut message = format!("the test timed out after {timeout:?}");
    if !pending_calls.is_empty() {
        message += &format!(" in {}", pending_calls.join(" and "));
    }
    if is_blocked {
        format!(
            "{message}\nIts runtime is blocked, for example by a synchronous commit, by a call of \
             blocking::Cluster or by a loop that never yields. {ADVICE}"
        )
    } else {
        format!("{message}; if it needs longer, set the attribute's timeout option")
    }
}

fn with_further_failure(failure: String, further: Option<String>) -> String {
    match further {
        Some(further) => format!("{failure}\nalso, {further}"),
        None => failure,
    }
}

/// Returns a panic's message, which is empty if the payload is not a string.
fn panic_text(payload: &(dyn Any + Send)) -> &str {
    match payload.downcast_ref::<String>() {
        Some(text) => text,
        None => payload.downcast_ref::<&str>().copied().unwrap_or_default(),
    }
}
