//! Runs a test with `#[klamm::test]`.
//!
//! The harness's thread owns the cluster, and the test's body runs on another thread. The runner
//! therefore sees every way in which the body ends, even if it hangs.

mod body;
#[cfg(feature = "virtual-time")]
mod virtual_time;

use std::any::Any;
use std::panic::resume_unwind;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

pub use self::body::TestOutcome;
use self::body::{Body, Ending, EndingSender};
use crate::reporter::RunningTest;

const DEFAULT_TIMEOUT: Duration = Duration::from_mins(2);
/// The default timeout in virtual time, which outlasts the clients' own timeouts.
#[cfg(feature = "virtual-time")]
const DEFAULT_VIRTUAL_TIMEOUT: Duration = Duration::from_mins(30);

/// What the runner needs from a cluster.
pub trait TestedCluster {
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
        self.run_body(Box::new(|cluster, ending| ending.send_result_of(|| test(cluster))), Box::new(|| {}))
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
        let (cancel, cancelled) = tokio::sync::oneshot::channel::<()>();
        let body = move |cluster, ending: &EndingSender| {
            let runtime = match builder.enable_all().build() {
                Ok(runtime) => runtime,
                Err(error) => return ending.send(Ending::Failed(format!("cannot start tokio: {error}"))),
            };
            let until_cancelled = async {
                tokio::select! {
                    biased;
                    result = test(cluster) => Ok(result),
                    // The runner has already failed the test.
                    reason = cancelled => Err(reason),
                }
            };
            ending.send_result_of(|| runtime.block_on(until_cancelled));
        };
        self.run_body(Box::new(body), Box::new(|| drop(cancel)))
    }

    fn run_body(self, body: BodyFn<C>, cancel: Box<dyn FnOnce()>) -> ExitCode {
        #[cfg(feature = "virtual-time")]
        if self.is_in_virtual_time {
            return virtual_time::run(|| self.run_in_this_process(body, cancel)).into_exit_code();
        }
        self.run_in_this_process(body, cancel).into_exit_code()
    }

    fn run_in_this_process(self, body: BodyFn<C>, cancel: Box<dyn FnOnce()>) -> Verdict {
        let test = RunningTest::current();
        let owned = match (self.start)() {
            Ok(cluster) => Arc::new(cluster),
            Err(error) => return Verdict::fail(&format!("cannot start the test's cluster: {error}")),
        };
        let (cluster, for_body) = ((self.control)(&owned), Arc::clone(&owned));
        let body = Body::spawn(test.clone(), move |ending| body(for_body, ending));

        let timeout = self.timeout.unwrap_or(DEFAULT_TIMEOUT);
        let Some(ending) = body.wait_for_ending(timeout) else {
            let message = format!(
                "the test timed out after {timeout:?}; if it needs longer, set the attribute's timeout option"
            );
            if cluster.stays_locked() {
                // Dropping the cluster would block too, so the body's thread keeps it.
                return Verdict::fail(&format!(
                    "{message}\nThere are no findings, because the closure of wait_until or inspect has not \
                     returned, and the cluster is locked while it runs."
                ));
            }
            // The clients are still connected, so the findings show what they are waiting for.
            let message = with_unfired_faults(message, cluster.unfired_faults_message());
            test.report_failure(&message);
            cancel();
            body.wait_for_tasks();
            cluster.close();
            return Verdict::fail(&message);
        };

        // Once the clients have closed, the findings include what they left unfinished.
        body.wait_for_tasks();
        let unfired = cluster.unfired_faults_message();
        let fail = |message: String| {
            test.report_failure(&message);
            Verdict::fail(&message)
        };
        let verdict = match ending {
            Ending::Passed => unfired.map_or(Verdict::Passed, fail),
            Ending::Failed(error) => fail(with_unfired_faults(error, unfired)),
            Ending::Panicked { payload, message } => {
                if self.expected_panic.is_some_and(|expected| panic_text(&*payload).contains(expected)) {
                    unfired.map_or(Verdict::Panicked(payload), fail)
                } else {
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

fn with_unfired_faults(failure: String, unfired: Option<String>) -> String {
    match unfired {
        Some(unfired) => format!("{failure}\nalso, {unfired}"),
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
