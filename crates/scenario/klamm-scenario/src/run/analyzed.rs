//! Runs a scenario for its findings, as if its clients were an application.

use klamm_diagnosis::Finding;
use klamm_sorted::SortedMap;
use klamm_world::LinkSettings;

use super::{Experiments, LineIndex, OpenError, Runner, SimulatedBackend};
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
    let mut runner = Runner { experiments: Experiments::Never, ..Runner::new(backend) };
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
        result.findings = observer.into_findings();
    }
    Ok(result)
}
