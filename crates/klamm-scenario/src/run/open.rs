//! Creates a simulated cluster from a scenario, for a session that then runs further steps
//! interactively.

use super::{Options, Runner, Session, SimulatedBackend};
use crate::error::ScenarioErrors;
use crate::line::Line;
use crate::plan;
use crate::report::TimelineEntry;
use crate::syntax::parse;

/// The point in a scenario at which a session starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct OpenOptions {
    /// The options for running the scenario.
    pub options: Options,
    /// The 0-based index of the run, in the order of the scenario's reports.
    pub run: usize,
    /// The number of steps to run first.
    pub steps: usize,
    /// Whether to keep only the captured messages of the last of those steps.
    pub last_messages: bool,
}

/// An error from opening a session.
#[derive(Debug, Clone, thiserror::Error)]
pub enum OpenError {
    /// The scenario is invalid.
    #[error(transparent)]
    Invalid(#[from] ScenarioErrors),
    /// The run index is out of range.
    #[error("run {requested} does not exist: the scenario has {available}, numbered from 0")]
    NoSuchRun {
        /// The requested index.
        requested: usize,
        /// The number of runs.
        available: usize,
    },
    /// The cluster did not start, or its topics could not be created.
    #[error("{0}")]
    SetupFailed(String),
}

impl Session<SimulatedBackend> {
    /// Creates the cluster defined in a scenario's header and runs its first steps. Returns a
    /// timeline entry for each step, ending with the failed one if any fails. The `scenario` line
    /// is optional.
    ///
    /// # Errors
    ///
    /// Returns an error if the scenario is invalid, the run does not exist or the cluster does not
    /// start.
    pub fn open(
        name: &str,
        text: &str,
        opening: OpenOptions,
    ) -> Result<(Self, Vec<TimelineEntry>), OpenError> {
        let mut scenario = parse(name, text)?;
        if scenario
            .lines
            .iter()
            .find(|line| line.keyword != "note")
            .is_none_or(|line| line.keyword != "scenario")
        {
            scenario.lines.insert(0, Line::new("scenario").arg("play"));
        }
        let plan = plan::plan(name, text, &scenario)?;
        let available = plan.runs.len();
        let run =
            plan.runs.get(opening.run).ok_or(OpenError::NoSuchRun { requested: opening.run, available })?;
        let (seed, link_delay) = opening.options.seed_and_link_delay(run);
        let mut backend = SimulatedBackend::new(&run.cluster, seed, link_delay);
        backend.capture_messages();
        let mut runner = Runner::new(backend);
        runner.set_up(run).map_err(OpenError::SetupFailed)?;
        runner.backend.take_captured_messages();
        let mut entries = Vec::new();
        for at in 0..opening.steps {
            if opening.last_messages {
                runner.backend.take_captured_messages();
            }
            let Some(step) = run.steps.get(at) else { break };
            if !runner.steps(text, std::slice::from_ref(step), &mut entries) {
                break;
            }
        }
        // Stop at a failed step: the names that later steps declare do not exist.
        let (_, mut known) = plan::plan_until(name, text, &scenario, Some(entries.len()))?;
        Ok((Self { runner, names: known.swap_remove(opening.run) }, entries))
    }
}
