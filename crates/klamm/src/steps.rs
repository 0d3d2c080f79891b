//! Runs steps and expectations of the scenario language on a running cluster, and scenario files.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use klamm_scenario::report::{Failure, TimelineEntry, text};
use klamm_scenario::{ApplicationScenario, Experiments, Options, ScenarioErrors, Session, StateDetail};
use klamm_scenario_live::application::{STARTUP_TIMEOUT, play_in_test};
use klamm_scenario_live::{AttachedBackend, StepQueue};
use klamm_server::Server;
use klamm_test_support::Monitor;
use parking_lot::Mutex;

use crate::error::{failed_expectation, invalid_input};
use crate::{Cluster, Error, ErrorKind};

/// The clients and faults that a test's steps have declared.
#[derive(Default)]
pub(crate) struct StepSession {
    /// `None` until the test's first step.
    queue: Mutex<Option<Arc<StepQueue<AttachedBackend>>>>,
    /// The scenario whose header describes the cluster.
    pub(crate) scenario: Option<Arc<ApplicationScenario>>,
}

impl std::fmt::Debug for StepSession {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("StepSession").finish_non_exhaustive()
    }
}

impl StepSession {
    async fn run(&self, server: &Arc<Server>, monitor: &Monitor, steps: String) -> Result<(), Error> {
        self.execute(server, monitor, move |session| {
            session.run_steps("steps", &steps).map_err(|errors| invalid(&errors))
        })
        .await
    }

    pub(crate) async fn play(&self, server: &Arc<Server>, monitor: &Monitor) -> Result<(), Error> {
        let Some(scenario) = self.scenario.clone() else {
            return Err(invalid_input("the cluster has no scenario to play; call Builder::scenario"));
        };
        let watched = Arc::clone(server);
        let play = move |session: &mut Session<AttachedBackend>| {
            play_in_test(&watched, session, &scenario)
                .map_err(|state| Error::Timeout { after: STARTUP_TIMEOUT, state })
        };
        self.execute(server, monitor, play).await
    }

    async fn execute(
        &self,
        server: &Arc<Server>,
        monitor: &Monitor,
        steps: impl FnOnce(&mut Session<AttachedBackend>) -> Result<Vec<TimelineEntry>, Error> + Send + 'static,
    ) -> Result<(), Error> {
        let queue = self.queue.lock().get_or_insert_with(|| Arc::new(StepQueue::attach(server))).clone();
        let is_cancelled = Arc::new(AtomicBool::new(false));
        let for_listener = Arc::clone(&is_cancelled);
        let _listener = monitor.on_failure(move |_| for_listener.store(true, Ordering::Relaxed));
        let run = move || queue.run(&is_cancelled, || false, steps);
        let result = server.run_blocking(run).await;
        if let Some(failure) = monitor.failure() {
            return Err(failed_expectation(failure));
        }
        let Some(entries) = result else {
            let reason = server.stop_reason().unwrap_or_default();
            return Err(Error::new(ErrorKind::Stopped, format!("cannot run steps: {reason}")));
        };
        match entries?.last() {
            Some(last) if !last.failures.is_empty() => {
                Err(failed_expectation(text::entries(std::slice::from_ref(last)).trim().to_owned()))
            }
            _ => Ok(()),
        }
    }

    /// Heals the steps' faults and closes their clients. Describes each fault that had to fire and
    /// did not.
    pub(crate) fn end(&self) -> Vec<String> {
        let Some(queue) = self.queue.lock().take() else { return Vec::new() };
        let failures = queue.run(&Arc::default(), || false, Session::end).unwrap_or_default();
        let describe = |failure: Failure| match failure.unfired.and_then(|fault| fault.reason) {
            Some(reason) => format!("{}; {reason}", failure.subject),
            None => failure.subject,
        };
        failures.into_iter().map(describe).collect()
    }
}

fn invalid(errors: &ScenarioErrors) -> Error {
    invalid_input(format!("invalid steps:\n{}", errors.render(false).trim()))
}

/// Runs a scenario file in simulated time, on a cluster of its own, as `klamm scenario run` does.
/// Requires the `scenarios` feature.
///
/// ```no_run
/// # fn main() -> klamm::TestResult {
/// klamm::run_scenario("tests/failover.kdl")?;
/// # Ok(())
/// # }
/// ```
///
/// # Errors
///
/// Returns an error if the file is unreadable or invalid, or with the run's output if an
/// expectation fails.
pub fn run_scenario(file: impl AsRef<Path>) -> Result<(), Error> {
    let name = file.as_ref().display().to_string();
    let source = std::fs::read_to_string(&file)
        .map_err(|error| invalid_input(format!("cannot read the scenario {name}: {error}")))?;
    let options =
        Options { states: StateDetail::Abbreviated, experiments: Experiments::Always, ..Options::default() };
    for report in klamm_scenario::run(&name, &source, options).map_err(|errors| invalid(&errors))? {
        let output = text::render(&report, text::Style::default());
        if !report.passed() {
            return Err(failed_expectation(output.trim_end().to_owned()));
        }
        eprint!("{output}");
    }
    Ok(())
}

/// # Steps
///
/// Steps of the scenario language. These methods require the `scenarios` feature.
impl Cluster {
    /// Runs steps, such as `crash 1`, one per line, and stops at the first failure. Their clients
    /// keep running between calls, until the cluster is reset or restored.
    ///
    /// ```
    /// # fn main() -> klamm::TestResult {
    /// let cluster = klamm::Cluster::builder().topic("orders", 1, 3).start_blocking()?;
    /// cluster.run("producer shop\nproduce shop book")?;
    /// cluster.expect("log 1 2 3 book")?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Returns an error if a step fails, or if a line is invalid, in which case no step is
    /// run.
    #[track_caller]
    pub fn run(&self, steps: &str) -> impl Future<Output = Result<(), Error>> + use<'_> {
        let handle = self.handle();
        handle
            .history
            .act_async(steps.to_owned(), handle.steps.run(&handle.server, handle.monitor(), steps.to_owned()))
    }

    /// Checks expectations against the current state. Give one per line, such as
    /// `partition orders-0 leader=2`.
    ///
    /// # Errors
    ///
    /// Returns an error, with the actual state, if an expectation is not met.
    #[track_caller]
    pub fn expect(&self, expectations: &str) -> impl Future<Output = Result<(), Error>> + use<'_> {
        self.run(&format!("expect {{\n{expectations}\n}}"))
    }

    /// Waits until all expectations are met at the same time, for at most `within` of cluster time.
    ///
    /// # Errors
    ///
    /// See [`Cluster::expect`].
    #[track_caller]
    pub fn expect_within(
        &self,
        within: Duration,
        expectations: &str,
    ) -> impl Future<Output = Result<(), Error>> + use<'_> {
        self.run(&format!("expect-eventually within={}ms {{\n{expectations}\n}}", within.as_millis()))
    }
}
