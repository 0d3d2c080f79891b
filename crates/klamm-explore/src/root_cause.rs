//! The most likely cause of a failed run, and its fix.
//!
//! The findings have a fix for what the recording shows. The cluster cannot see when a record is
//! processed or stored, so the fixes here follow from the fault and the class instead.
//! `examples/check.py` checks each with a service that fails without it.

use klamm_explore_plan::{Action, Api, Step};
use klamm_findings::{Finding, FindingKind};

use crate::class::Class;
use crate::explanation::shows;
use crate::run::Run;
use crate::service::Delivery;

const COMMIT_LAST: &str =
    "commit or store the offset after the last record that is completely processed, including its sends";
const COMMIT_LAST_AND_IDEMPOTENT: &str = "commit or store the offset after the last record that is completely processed, and make processing idempotent";
const ACCEPT_LAST: &str =
    "accept or commit a record, or mark it as sent, only after its output is acknowledged";
const CONTINUE_OR_EXIT: &str = "continue after an error, or exit so that the service is restarted";
const DISCARD_REVOKED: &str =
    "discard the unfinished work of a revoked partition, or make processing idempotent";
const RETRY_DEPENDENCY: &str = "retry every call to the dependency that fails, with a new connection";

/// The most likely cause of a failed run.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct RootCause<'a> {
    /// The finding or the diagnosis that shows it, if the recording has one.
    pub(crate) evidence: Option<&'a Finding>,
    pub(crate) fix: Option<&'a str>,
}

impl<'a> RootCause<'a> {
    pub(crate) fn of(run: &'a Run, class: Class) -> Self {
        let evidence = run.diagnoses.iter().find(|diagnosis| shows(diagnosis, class));
        let of_evidence = evidence.map(|finding| finding.fix.as_str()).filter(|fix| !fix.is_empty());
        let [step] = &run.journal.fired[..] else { return Self { evidence, fix: of_evidence } };
        let is_redelivery = evidence.is_none_or(|finding| finding.kind == FindingKind::RecordsRedelivered);

        // The application did not fail without the inserted record, or while its dependency ran.
        if let Some(fix) = fix_for_inserted_record(step) {
            return Self { evidence, fix: Some(fix) };
        }
        if let Some(fix) = fix_for_dependency(step, class) {
            return Self { evidence: evidence.filter(|_| class != Class::Stuck), fix: Some(fix) };
        }
        // A record that is fetched again after a kill may have been processed, or only prefetched.
        // So a test can have failed because of a duplicate, or because of a loss.
        let was_killed_after_commit =
            step.action == Action::CrashAfter && step.point.api == Api::OffsetCommit;
        let is_ambiguous = run.result.service.is_none() && matches!(class, Class::Duplicate | Class::Error);
        if was_killed_after_commit && is_ambiguous && is_redelivery && run.result.service_failures.is_empty()
        {
            return Self { evidence: None, fix: Some(COMMIT_LAST_AND_IDEMPOTENT) };
        }
        let is_unexplained = evidence.is_none_or(|finding| finding.kind == FindingKind::RecordNotRetried);
        let fix = of_evidence.or_else(|| fix_without_evidence(run, step, class).filter(|_| is_unexplained));
        Self { evidence, fix }
    }
}

const fn fix_for_inserted_record(step: &Step) -> Option<&'static str> {
    match step.action {
        Action::Tombstone => Some("handle a record whose value is null"),
        Action::UndecodableRecord => Some("skip a record that cannot be decoded"),
        Action::OffsetGap => Some("do not expect a record at every offset"),
        _ => None,
    }
}

/// klamm does not know what a custom fault does, so it may have stopped any dependency.
const fn fix_for_dependency(step: &Step, class: Class) -> Option<&'static str> {
    match (step.action.base(), class) {
        (Action::DependencyDown | Action::Custom, Class::Lost | Class::Stuck) => Some(RETRY_DEPENDENCY),
        _ => None,
    }
}

fn fix_without_evidence<'a>(run: &'a Run, step: &Step, class: Class) -> Option<&'a str> {
    let mut inputs = run.result.service.iter().flat_map(|state| &state.inputs);
    let has_feed_command = inputs.any(|input| input.delivery != Delivery::Written);
    let has_kept_running = run.result.service_failures.is_empty();
    let is_outage = matches!(
        step.action.base(),
        Action::BrokersDown
            | Action::BrokersUnresponsive
            | Action::NotEnoughReplicas
            | Action::RollingRestart
    );
    match class {
        // The service had accepted or committed the input of an output that is missing.
        Class::Lost if has_feed_command => Some(ACCEPT_LAST),
        Class::Lost if run.result.service.is_some() => Some(COMMIT_LAST),
        Class::Duplicate => {
            let redelivery =
                run.new_findings.iter().find(|finding| finding.kind == FindingKind::RecordsRedelivered)?;
            Some(redelivery.fix.as_str()).filter(|fix| !fix.is_empty())
        }
        Class::Stuck if run.result.service.is_some() && is_outage && has_kept_running => {
            Some(CONTINUE_OR_EXIT)
        }
        Class::Stuck | Class::Error if run.evidence.lacks_only_output && has_kept_running => {
            Some(COMMIT_LAST)
        }
        Class::Error if step.action == Action::Rebalance && has_rewound(run) && has_kept_running => {
            Some(DISCARD_REVOKED)
        }
        _ => None,
    }
}

/// Returns whether a consumer went back to an earlier offset after the fault.
fn has_rewound(run: &Run) -> bool {
    // The journal has only the time of a request for an offset that was reached since the fault.
    if run.journal.activity.iter().any(|at_ms| *at_ms > run.journal.fired_at_ms) {
        return true;
    }
    let (all, later) = (&run.journal.sightings, run.journal.since_fault());
    let earlier = &all[..all.len() - later.len()];
    later.iter().filter(|fetch| fetch.point.api == Api::Fetch).any(|fetch| {
        earlier
            .iter()
            .any(|other| other.point.stream() == fetch.point.stream() && other.last > fetch.point.position)
    })
}
