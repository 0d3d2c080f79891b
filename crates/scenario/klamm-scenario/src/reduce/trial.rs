//! Runs drafts, and compares their findings with the recording's.

use crate::{AnalyzedRun, FailedStep, Line, OpenError, run_analyzed};
use klamm_diagnosis::{Departure, Finding, FindingKind};

use crate::reduce::clients::SETTLE_TIME;
use crate::reduce::draft::{Draft, Step};

/// The number of instants that all runs may simulate. Unlike a timeout, it is repeatable.
const MAX_INSTANTS: u64 = 1_000_000;
/// The maximum number of lines of a draft.
const MAX_LINES: usize = 5_000;

/// A draft that has the finding.
#[derive(Debug)]
pub(crate) struct Repeated {
    pub(crate) draft: Draft,
    /// The finding of the draft's run.
    pub(crate) finding: Finding,
    pub(crate) failed_steps: Vec<FailedStep>,
}

/// The runs for one finding.
#[derive(Debug)]
pub(crate) struct Trials<'a> {
    wanted: &'a Finding,
    instants: u64,
    /// What the first run that came close had instead of the finding.
    difference: Option<String>,
}

impl<'a> Trials<'a> {
    pub(crate) const fn new(wanted: &'a Finding) -> Self {
        Self { wanted, instants: 0, difference: None }
    }

    pub(crate) const fn is_exhausted(&self) -> bool {
        self.instants > MAX_INSTANTS
    }

    pub(crate) fn wanted_departure(&self) -> Option<Departure> {
        self.wanted.cause_detail.as_ref()?.departure()
    }

    /// Describes why no draft had the finding.
    pub(crate) fn mismatch(&self) -> String {
        let keyword = crate::reduce::keyword_of(self.wanted.kind).unwrap_or_default();
        self.difference
            .clone()
            .unwrap_or_else(|| format!("no record is {keyword} when klamm's clients repeat the operations"))
    }

    /// Runs a draft, and returns it if it has the finding and its expectation passes.
    pub(crate) fn run(&mut self, mut draft: Draft) -> Option<Repeated> {
        let run = match run_valid_steps(&mut draft) {
            Ok(run) => run,
            Err(reason) => {
                self.difference.get_or_insert(reason);
                return None;
            }
        };
        self.instants += run.instants;
        let is_confirmed = run.failed_steps.iter().all(|failed| failed.line < draft.steps.len());
        for finding in run.findings.iter().filter(|finding| finding.kind == self.wanted.kind) {
            let (Some(cause), Some(wanted)) = (&finding.cause_detail, &self.wanted.cause_detail) else {
                continue;
            };
            // Only the severity shows whether the group had started before the skipped records.
            let is_as_severe =
                finding.kind != FindingKind::RecordsSkipped || finding.severity == self.wanted.severity;
            let difference = if !cause.is_same_type(wanted) {
                format!("in the scenario, it has another cause: {}", cause.title())
            } else if !is_as_severe {
                format!("in the scenario, it has another severity: {}", finding.severity)
            } else if !self.has_same_fault(finding, &draft, &run) {
                "in the scenario, it does not follow from the same fault".to_owned()
            } else if !is_confirmed {
                "in the scenario, the requests show it, but the results of the clients do not".to_owned()
            } else {
                return Some(Repeated { draft, finding: finding.clone(), failed_steps: run.failed_steps });
            };
            self.difference.get_or_insert(difference);
        }
        None
    }

    fn has_same_fault(&self, finding: &Finding, draft: &Draft, run: &AnalyzedRun) -> bool {
        let Some(wanted) = &self.wanted.fault else { return true };
        let Some(actual) = &finding.fault else { return false };
        match actual.id.and_then(|id| run.fault_lines.get(&id)) {
            Some(line) => wanted.id.is_some() && draft.steps[line - 1].fault == wanted.id,
            None => actual.is_same_stop(wanted),
        }
    }
}

/// Runs a draft without the steps that depend on a missing one, as `start` does on `crash`.
fn run_valid_steps(draft: &mut Draft) -> Result<AnalyzedRun, String> {
    if draft.steps.len() > MAX_LINES {
        return Err(format!("the recording needs {} steps, and the limit is {MAX_LINES}", draft.steps.len()));
    }
    loop {
        draft.normalize();
        let errors = match run_analyzed("scenario", &(draft.render() + &epilogue(draft))) {
            Ok(run) => return Ok(run),
            Err(OpenError::Invalid(errors)) => errors,
            Err(error) => return Err(error.to_string()),
        };
        let mut invalid = Vec::new();
        for (line, _, error) in errors.with_locations() {
            if line >= draft.steps.len() && !invalid.is_empty() {
                break;
            }
            if line >= draft.steps.len() || draft.steps[line - 1].is_header() {
                return Err(format!("a scenario cannot have this cluster: {error}"));
            }
            invalid.push(line - 1);
        }
        invalid.dedup();
        for index in invalid.into_iter().rev() {
            draft.steps.remove(index);
        }
    }
}

/// Returns the steps which check that acknowledged records succeed again, and that a loss lasts.
fn epilogue(draft: &Draft) -> String {
    let mut text = String::new();
    for Step { line, .. } in draft.steps.iter().filter(|step| step.must_succeed) {
        let mut wait = Line::new("await").prop("within", SETTLE_TIME);
        wait.args.clone_from(&line.args);
        text.extend([wait.head(), "\n".to_owned()]);
    }
    if draft.steps.iter().flat_map(|step| &step.line.block).any(|line| line.keyword == "lost") {
        text.extend([&Step::advance(SETTLE_TIME).line.head(), "\nexpect { lost; }\n"]);
    }
    text
}
