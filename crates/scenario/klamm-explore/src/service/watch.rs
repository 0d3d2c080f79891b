//! Follows the states of a run, and asks for the verdict to end the wait.

use std::time::Duration;

use klamm_server::plan::application::Application;

use super::{Expectation, Output, ServiceState};
use crate::evidence::Evidence;
use crate::output::Difference;
use crate::verdict::{Decision, Facts, decide};

/// The wait for a service to catch up.
#[derive(Debug)]
pub struct Watch<'a> {
    expectation: &'a Expectation,
    application: Application,
    best: Milestones,
    /// The last output and its difference, because most updates have the same output.
    compared: Option<(Output, Difference)>,
    missing_earlier: Option<usize>,
}

/// What counts as progress. Each value only grows, so a service that handles the same records
/// forever makes none.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
struct Milestones {
    has_connected: bool,
    fed_records: usize,
    /// The sum of the fetched and committed offsets of the input.
    offsets: i64,
    /// The number of expected records that have arrived.
    arrived_records: usize,
}

impl<'a> Watch<'a> {
    /// Starts a wait at the time of this state.
    pub fn new(expectation: &'a Expectation, state: &ServiceState) -> Self {
        let application = Application::new(state.observation());
        Self { expectation, application, best: Milestones::default(), compared: None, missing_earlier: None }
    }

    /// Sets the silence of the run's latest state. Returns the time for which to wait unless the
    /// state changes, or `None` if the run has its verdict.
    pub fn update(&mut self, state: &mut ServiceState) -> Option<Duration> {
        let difference = self.compare(&state.output);
        let reached = self.milestones(state, &difference);
        let has_progressed = std::mem::replace(&mut self.best, reached) != reached;
        state.silence = self.application.silence(state.observation(), has_progressed);

        let missing_earlier = *self
            .missing_earlier
            .get_or_insert_with(|| self.expectation.count_missing(state.earlier_output.as_ref()));
        let service = self.expectation.assess_with(state, difference, missing_earlier).evidence;
        let run = Evidence { service: Some(service), ..Evidence::default() };
        let facts = Facts { runs: vec![run], is_running: true, ..Facts::default() };
        match decide(&facts, &self.expectation.declarations) {
            Decision::Wait(time) => Some(time),
            Decision::Rerun(_) | Decision::Done(_) => None,
        }
    }

    fn compare(&mut self, output: &Output) -> Difference {
        self.compared.take_if(|(known, _)| known != output);
        let (_, difference) =
            self.compared.get_or_insert_with(|| (output.clone(), self.expectation.output.compare(output)));
        difference.clone()
    }

    fn milestones(&self, state: &ServiceState, difference: &Difference) -> Milestones {
        let mut offsets = 0;
        for partition in state.partitions.iter().filter(|partition| partition.is_input) {
            offsets += partition.position + partition.committed.iter().max().unwrap_or(&0);
        }
        Milestones {
            has_connected: state.has_connected,
            fed_records: state.inputs.len(),
            offsets: offsets.max(self.best.offsets),
            arrived_records: difference.arrived_count.max(self.best.arrived_records),
        }
    }
}
