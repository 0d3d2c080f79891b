//! Judges an application that has run once, next to a scenario, by the rules for a service.

use klamm_diagnosis::{Finding, Guarantee};

use crate::class::Class;
use crate::evidence::Evidence;
use crate::service::ServiceEvidence;
use crate::verdict::{Declarations, Verdict, decide_alone};

/// The facts about a run whose output is not compared.
#[derive(Debug, Clone, Copy, Default)]
pub struct ApplicationRun<'a> {
    pub findings: &'a [Finding],
    /// Whether it has records left to fetch, write or commit.
    pub has_work_left: bool,
    /// Whether its command or a step has failed.
    pub has_failed: bool,
    /// Whether something could not be checked.
    pub has_gap: bool,
}

/// The verdict on an [`ApplicationRun`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Judgement {
    Passed,
    /// This is the worst that has happened.
    Failed(Class),
    Incomplete,
}

/// Returns the verdict on a run that cannot be repeated, so that a failure needs no confirmation.
pub fn judge_application(run: ApplicationRun<'_>, guarantee: Guarantee) -> Judgement {
    let service = ServiceEvidence { has_input_left: run.has_work_left, ..ServiceEvidence::default() };
    let mut evidence = Evidence {
        has_fired: true,
        has_failed: run.has_failed,
        is_unfinished: run.has_gap,
        service: Some(service),
        ..Evidence::default()
    };
    for finding in run.findings {
        evidence.add(finding);
    }
    let conclusion =
        decide_alone(&evidence, &Declarations { guarantee: Some(guarantee), ..Declarations::default() });
    match conclusion.class {
        Some(class) if conclusion.verdict.exit_code() != 0 => Judgement::Failed(class),
        _ if conclusion.verdict == Verdict::NeverFired => Judgement::Incomplete,
        _ => Judgement::Passed,
    }
}
