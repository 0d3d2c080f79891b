//! The interface between the exploration and whatever runs a test.
//!
//! A runner returns facts, and decides nothing.

use std::path::Path;
use std::time::{Duration, Instant};

use klamm_common::secrets::Redactor;
use klamm_server::plan::describe_service;
use serde::{Deserialize, Serialize};

use klamm_server::plan::Plan;

use crate::discovery::Test;
use crate::scenario::Scenarios;
use crate::service::{Expectation, ServiceState};
use crate::trial::Trial;

/// The reason that an exploration cannot continue.
#[derive(Debug, Clone, thiserror::Error, Serialize, Deserialize)]
#[error("{message}")]
pub struct Error {
    pub message: String,
    /// The output of the run that shows the problem.
    pub output: String,
}

impl Error {
    /// Creates an error without output.
    pub fn new(message: impl Into<String>) -> Self {
        Self { message: message.into(), output: String::new() }
    }

    pub(crate) fn redact(self, secrets: &Redactor) -> Self {
        Self { message: secrets.text(&self.message), output: secrets.text(&self.output) }
    }
}

/// A request to run a test once.
#[derive(Debug, Clone, Copy)]
pub struct Job<'a> {
    /// The id of the test or of a group of tests, or `None` for everything.
    pub test: Option<&'a str>,
    /// The directory that every cluster of the run must get; see [`klamm_server::plan::run_dir`].
    pub dir: &'a Path,
    /// The time after which the run is [`Ending::TimedOut`], if the runner can end it.
    pub limit: Duration,
    /// The [real time](Runner::real_time) at which the run is [`Ending::Cancelled`], if the runner
    /// can end it.
    pub deadline: Option<Instant>,
    /// A number below [`Options::jobs`](crate::Options::jobs) that no simultaneous job has.
    pub worker: usize,
    /// Whether the test may run in a fork of a process that serves several runs.
    pub may_fork: bool,
    /// How a service without a test behaves without faults, once two runs have shown that.
    pub expectation: Option<&'a Expectation>,
}

/// How a test ended.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Ending {
    #[default]
    Passed,
    /// The test failed with this message.
    Failed(String),
    TimedOut,
    /// The deadline or an interrupt ended the test, so it has no result.
    Cancelled,
}

/// One of the tests in a run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TestCase {
    pub id: String,
    /// The ids of the groups and tests that contain the test, from the innermost.
    pub parents: Vec<String>,
    /// The start in milliseconds since the Unix epoch. It may be earlier than the exact time.
    pub started_ms: u64,
    /// The end, which may be later than the exact time.
    pub ended_ms: u64,
    pub failure: Option<String>,
    /// The time of the failure, if it is known to be earlier than the end.
    pub failed_ms: Option<u64>,
    pub is_skipped: bool,
}

/// How a service has failed by itself.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ServiceFailure {
    /// The service's name, which may be empty.
    pub name: String,
    /// A predicate such as "exited with code 1: MESSAGE".
    pub predicate: String,
}

impl ServiceFailure {
    /// Returns the clause for a failure in a run without faults.
    pub fn without_faults(&self) -> String {
        format!(
            "{} must keep running without faults, but it {}",
            describe_service(&self.name),
            self.predicate
        )
    }
}

/// What a runner knows about a run.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct TestResult {
    pub ending: Ending,
    pub duration: Duration,
    /// The end in milliseconds since the Unix epoch, if the runner did not return immediately.
    pub ended_ms: Option<u64>,
    pub output: String,
    /// The tests that ran or were skipped, if the runner can run them one at a time.
    pub tests: Vec<TestCase>,
    /// The services that have failed by themselves.
    pub service_failures: Vec<ServiceFailure>,
    /// The number of clusters that the runner started before the test.
    pub hosted_clusters: usize,
    /// Whether the test ran in a fork; see [`Job::may_fork`].
    pub is_forked: bool,
    /// The last state of a service without a test.
    pub service: Option<ServiceState>,
}

impl TestResult {
    /// Removes the secrets from everything that the test and the services have printed.
    pub(crate) fn redact(&mut self, secrets: &Redactor) {
        let mut texts = vec![&mut self.output];
        if let Ending::Failed(message) = &mut self.ending {
            texts.push(message);
        }
        texts.extend(self.tests.iter_mut().filter_map(|test| test.failure.as_mut()));
        texts.extend(self.service_failures.iter_mut().map(|failure| &mut failure.predicate));
        for text in texts {
            *text = secrets.text(text);
        }
    }
}

/// The progress of an exploration.
#[derive(Debug, Clone, Copy)]
pub enum Event<'a> {
    /// A new phase, described by a clause.
    Phase(&'a str),
    /// This many further faults will be tried.
    Planned(usize),
    /// A planned fault gets no run, for example because an equivalent one was harmless in another
    /// test.
    Dropped,
    /// The first run of a planned fault starts.
    Trying(&'a Test, &'a Plan),
    /// A planned fault has broken a test, and is about to be repeated. The clause describes both.
    Confirming(&'a Test, &'a Plan, &'a str),
    /// A planned fault has its verdict. The trial's plan can have another position.
    Tried(&'a Test, &'a Plan, &'a Trial),
}

/// Runs tests.
pub trait Runner: Sync {
    /// Runs a test once, and stops its clusters.
    ///
    /// # Errors
    ///
    /// An error ends the exploration. A failing test is not an error.
    fn run(&self, job: &Job<'_>) -> Result<TestResult, Error>;

    /// Returns the scenarios that the user has selected, for a service that behaves like this.
    ///
    /// # Errors
    ///
    /// An error ends the exploration.
    fn scenarios(&self, _service: &Expectation) -> Result<Scenarios, Error> {
        Ok(Scenarios::default())
    }

    /// Returns whether the user has asked for the results so far.
    fn is_interrupted(&self) -> bool {
        false
    }

    /// Returns whether runs are in virtual time. Their limits and durations are then virtual too.
    fn is_virtual(&self) -> bool {
        false
    }

    /// Returns the time on the user's clock, even if this process is in virtual time.
    fn real_time(&self) -> Instant {
        Instant::now()
    }

    /// Returns the number of simultaneous runs that is useful at most.
    fn max_jobs(&self) -> usize {
        usize::MAX
    }

    /// Returns a clause for each thing that will slow down the runs, with the option that helps.
    fn speed_limits(&self) -> Vec<String> {
        Vec::new()
    }

    /// Returns sentences about what the runner has noticed.
    fn notes(&self) -> Vec<String> {
        Vec::new()
    }

    /// Shows the progress.
    fn report(&self, _event: Event<'_>) {}
}
