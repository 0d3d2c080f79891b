//! The settings of an exploration.

use std::time::{Duration, Instant};

use klamm_common::secrets::Redactor;
use klamm_diagnosis::Guarantee;
use klamm_server::plan::run_dir::DEFAULT_FAULT_DURATION;

use crate::baseline::Baseline;
use crate::class::{Allowance, Class};
use crate::output::Comparison;
use crate::runner::Error;
use crate::selection::Selection;

/// The guarantee that an exploration checks, or `None` if the application may drop records.
pub type CheckedGuarantee = Option<Guarantee>;

/// Parses the value of `--guarantee`.
///
/// # Errors
///
/// Returns an error that lists the valid values.
pub fn parse_guarantee(name: &str) -> Result<CheckedGuarantee, Error> {
    if name == "none" {
        return Ok(None);
    }
    name.parse().map(Some).map_err(|error| Error::new(format!("{error}, none")))
}

/// The settings of an exploration.
#[derive(Debug, Clone)]
pub struct Options {
    /// Removes secrets from the output and the messages of each run.
    pub secrets: Redactor,
    pub selection: Selection,
    /// The maximum number of faults in one run.
    pub depth: usize,
    /// The number of runs of each scenario.
    pub scenario_runs: usize,
    /// The maximum number of simultaneous runs.
    pub jobs: usize,
    /// The time at which the exploration ends with the results so far.
    pub deadline: Option<Instant>,
    /// The time limit of one run, instead of one derived from the test's duration.
    pub timeout: Option<Duration>,
    /// The duration of a lasting fault.
    pub fault_duration: Duration,
    /// The longest time for which a service without a test may keep a record before it sends it.
    pub max_delay: Duration,
    /// The shard to explore, from 0, and the number of shards.
    pub shard: (u16, u16),
    /// The guarantee that a run must not break, even if the test passes.
    pub guarantee: CheckedGuarantee,
    /// Whether clusters keep their configured numbers of brokers and replicas.
    pub as_configured: bool,
    /// Whether each test gets a verdict of its own: it shares no faults with other tests, and does
    /// not need them to pass.
    pub each_test: bool,
    /// The kinds of failures that do not fail the exploration.
    pub allowed: Vec<Allowance>,
    pub baseline: Baseline,
    /// How to compare the output of a service without a test.
    pub comparison: Comparison,
    pub style: OptionStyle,
}

/// How the user sets the options, and therefore how advice names them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OptionStyle {
    /// The flags of `klamm explore`.
    Flags,
    /// The methods of `klamm::Exploration`.
    Methods,
}

impl OptionStyle {
    /// Returns the name of an option, such as `--ignore-client` or `.ignore_client()`.
    pub(crate) fn name(self, flag: &str) -> String {
        match self {
            Self::Flags => flag.to_owned(),
            Self::Methods => format!(".{}()", method(flag)),
        }
    }

    /// Returns an option with its value, such as `--allow error` or `.allow("error")`.
    pub(crate) fn with_value(self, flag: &str, value: &str) -> String {
        match self {
            Self::Flags => format!("{flag} {}", klamm_common::shell::quote(value)),
            Self::Methods => format!(".{}({value:?})", method(flag)),
        }
    }

    /// Returns the instruction to accept a class of failures.
    pub(crate) fn allow(self, class: Class) -> String {
        let verb = if self == Self::Flags { "pass" } else { "call" };
        format!("{verb} {}", self.with_value("--allow", &class.to_string()))
    }
}

fn method(flag: &str) -> String {
    flag.trim_start_matches('-').replace('-', "_")
}

impl Default for Options {
    fn default() -> Self {
        Self {
            secrets: Redactor::new(),
            selection: Selection::default(),
            depth: 1,
            scenario_runs: 1,
            jobs: 1,
            deadline: None,
            timeout: None,
            fault_duration: DEFAULT_FAULT_DURATION,
            max_delay: Duration::ZERO,
            shard: (0, 1),
            guarantee: Some(Guarantee::AtLeastOnce),
            as_configured: false,
            each_test: false,
            allowed: Vec::new(),
            baseline: Baseline::default(),
            comparison: Comparison::default(),
            style: OptionStyle::Flags,
        }
    }
}
