//! Creates a simulated cluster from a scenario, for a session that then runs further steps
//! interactively.

use super::checkpoints::ScriptRun;
use super::incremental::Progress;
use super::{IncrementalRunner, Options, Session, SimulatedBackend};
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
    /// The number of first steps whose entries and messages the caller does not need.
    pub skip: usize,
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

impl IncrementalRunner {
    /// Creates the cluster defined in a scenario's header and runs its first steps. Returns a
    /// timeline entry for each step, ending with the failed one if any fails. The `scenario` line
    /// is optional.
    ///
    /// # Errors
    ///
    /// Returns an error if the scenario is invalid, the run does not exist or the cluster does not
    /// start.
    pub fn open(
        &mut self,
        name: &str,
        text: &str,
        opening: OpenOptions,
    ) -> Result<(Session<SimulatedBackend>, Vec<TimelineEntry>), OpenError> {
        self.open_with(name, text, opening, &mut |_| {})
    }

    /// Like [`Self::open`], and calls `prepare` before the first step that is not skipped.
    ///
    /// # Errors
    ///
    /// See [`Self::open`].
    pub fn open_with(
        &mut self,
        name: &str,
        text: &str,
        opening: OpenOptions,
        prepare: &mut dyn FnMut(&mut SimulatedBackend),
    ) -> Result<(Session<SimulatedBackend>, Vec<TimelineEntry>), OpenError> {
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
        let run = plan.runs.into_iter().nth(opening.run);
        let run = run.ok_or(OpenError::NoSuchRun { requested: opening.run, available })?;
        let script = ScriptRun::new(text, run, opening.options);
        let wanted = opening.skip.min(opening.steps)..opening.steps;
        let Progress { paused, entries, setup_error } = self.resume(text, script, wanted, prepare);
        if let Some(message) = setup_error {
            return Err(OpenError::SetupFailed(message));
        }
        // Stop at a failed step: the names that later steps declare do not exist.
        let (_, mut known) = plan::plan_until(name, text, &scenario, Some(paused.steps))?;
        Ok((Session { runner: paused.runner, names: known.swap_remove(opening.run) }, entries))
    }
}
