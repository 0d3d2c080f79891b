//! Creates a simulated cluster from a scenario, for a session that then runs further steps
//! interactively.

use super::{Options, Runner, Session, Stage};
use crate::error::Mistakes;
use crate::line::Line;
use crate::plan;
use crate::report::Row;
use crate::syntax::parse;

/// The point in a scenario at which a session starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Opening {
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
pub enum Unopened {
    /// The scenario is invalid.
    #[error(transparent)]
    Wrong(#[from] Mistakes),
    /// The run index is out of range.
    #[error("run {asked} does not exist: the scenario has {there}, numbered from 0")]
    NoRun {
        /// The requested index.
        asked: usize,
        /// The number of runs.
        there: usize,
    },
    /// The cluster did not start, or its topics could not be created.
    #[error("{0}")]
    Down(String),
}

impl Session<Stage> {
    /// Creates the cluster defined in a scenario's header and runs its first steps. Returns a
    /// timeline entry for each step, ending with the failed one if any fails. The `scenario` line
    /// is optional.
    ///
    /// # Errors
    ///
    /// Returns an error if the scenario is invalid, the run does not exist or the cluster does not
    /// start.
    pub fn open(name: &str, text: &str, opening: Opening) -> Result<(Self, Vec<Row>), Unopened> {
        let mut scenario = parse(name, text)?;
        if scenario.lines.iter().find(|line| line.word != "note").is_none_or(|line| line.word != "scenario") {
            scenario.lines.insert(0, Line::new("scenario").arg("play"));
        }
        let plan = plan::plan(name, text, &scenario)?;
        let there = plan.runs.len();
        let run = plan.runs.get(opening.run).ok_or(Unopened::NoRun { asked: opening.run, there })?;
        let (seed, slower) = opening.options.draw(run);
        let mut stage = Stage::new(&run.cluster, seed, slower);
        stage.watch_network();
        let mut runner = Runner::new(stage);
        runner.set_up(run).map_err(Unopened::Down)?;
        runner.stage.take_flights();
        let mut rows = Vec::new();
        for at in 0..opening.steps {
            if opening.last_messages {
                runner.stage.take_flights();
            }
            let Some(step) = run.steps.get(at) else { break };
            if !runner.steps(text, std::slice::from_ref(step), &mut rows) {
                break;
            }
        }
        // Stop at a failed step: the names that later steps declare do not exist.
        let (_, mut known) = plan::plan_until(name, text, &scenario, Some(rows.len()))?;
        Ok((Self { runner, names: known.swap_remove(opening.run) }, rows))
    }
}
