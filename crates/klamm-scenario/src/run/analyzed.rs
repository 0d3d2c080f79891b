//! Runs a scenario for its findings, as if its clients were an application.

use klamm_common::EventId;
use klamm_findings::{Analyzer, Finding};
use klamm_sim_client::ClientEvent;
use klamm_sorted::SortedMap;
use klamm_world::{ClientMessage, Input, LinkSettings, Output, World};

use super::{LineIndex, OpenError, Runner, SimulatedBackend};
use crate::report::Failure;

/// The result of [`run_analyzed`].
#[derive(Debug, Default)]
pub struct AnalyzedRun {
    pub findings: Vec<Finding>,
    pub failed_steps: Vec<FailedStep>,
    /// The line number of the step that injected each fault id.
    pub fault_lines: SortedMap<u32, usize>,
    /// The number of inputs and timers that the world has handled.
    pub instants: u64,
}

/// A step that failed.
#[derive(Debug)]
pub struct FailedStep {
    /// The 1-based line number.
    pub line: usize,
    pub failure: Failure,
}

/// Runs every step of a scenario's first run, also after a failure, and returns its findings.
///
/// # Errors
///
/// Returns an error if the scenario is invalid or its cluster does not start.
pub fn run_analyzed(name: &str, text: &str) -> Result<AnalyzedRun, OpenError> {
    let plan = crate::plan::plan(name, text, &crate::parse(name, text)?)?;
    let run = plan.runs.first().ok_or(OpenError::NoSuchRun { requested: 0, available: 0 })?;
    let mut backend = SimulatedBackend::new(&run.cluster, run.cluster.seed, LinkSettings::default());
    backend.observe();
    let mut runner = Runner::new(backend);
    runner.set_up(run).map_err(OpenError::SetupFailed)?;
    let mut result = AnalyzedRun::default();
    let lines = LineIndex::new(text);
    for planned in &run.steps {
        runner.line = lines.line_of(planned);
        if let Some(failure) = runner.step(&planned.step).pop() {
            result.failed_steps.push(FailedStep { line: runner.line, failure });
        }
    }
    result.fault_lines = runner.faults.iter().map(|fault| (fault.id.0, fault.line)).collect();
    if let Some(observer) = runner.backend.observer.take() {
        result.instants = observer.instants;
        result.findings = observer.analyzer.finish(None).findings;
    }
    Ok(result)
}

/// An analysis that includes the world's simulated clients.
#[derive(Debug)]
pub(super) struct Observer {
    analyzer: Analyzer,
    instants: u64,
}

impl Observer {
    pub(super) fn attach(world: &mut World) -> Self {
        world.listen_to_trace(true);
        world.take_client_traffic();
        Self { analyzer: Analyzer::new(EventId(0)), instants: 0 }
    }

    /// Observes an instant, with each message of a simulated client in its place among the events.
    pub(super) fn observe(&mut self, world: &mut World, mut input: Option<Input>, outputs: &[Output]) {
        self.instants += 1;
        let events = world.take_buffered_events();
        let mut later = &events[..];
        for traffic in world.take_client_traffic() {
            let earlier;
            (earlier, later) =
                later.split_at(later.partition_point(|event| event.id.0 <= traffic.events_before));
            match traffic.message {
                ClientMessage::Sent(sent) => {
                    self.analyzer.observe(world, input.take(), earlier, &[]);
                    self.analyzer.observe(world, Some(*sent), &[], &[]);
                }
                ClientMessage::Received(event) => {
                    let close = match *event {
                        ClientEvent::Disconnected(connection) => Some(Output::Close { connection }),
                        _ => None,
                    };
                    self.analyzer.observe(world, input.take(), earlier, close.as_slice());
                    if let ClientEvent::Response { connection, correlation_id, response } = *event {
                        self.analyzer.observe_response(world, connection, correlation_id, &response);
                    }
                }
            }
        }
        self.analyzer.observe(world, input, later, outputs);
    }
}
