//! The one function that turns the facts about a fault into a class and a verdict.
//!
//! `docs/reference/exploration-rules.md` has the rules as a table, and `tests.rs` checks each row.
//! No name and no message reaches this module. The only guess that does is
//! [`Evidence::looks_like_own_client`], which cannot excuse a severe class.

#[cfg(test)]
mod tests;

use std::time::Duration;

use klamm_diagnosis::Guarantee;

use crate::class::{Allowance, Class};
use crate::evidence::Evidence;
use crate::options::Options;
use crate::service::ServiceEvidence;

/// The time within which a client that handles a fault has usually recovered.
pub(crate) const NORMAL_RECOVERY: Duration = Duration::from_secs(5);
/// The time by which a pause exceeds the test's wait, so that the test does not just survive it.
const PAUSE_MARGIN: Duration = Duration::from_millis(500);
/// The silence after a service's complete output, in which duplicates may still arrive.
const LINGER: Duration = Duration::from_secs(1);
/// The number of runs with the fault that decide about a failure that does not always repeat.
pub(crate) const MAX_RUNS: usize = 6;
/// The same for a hang, which usually needs a race.
pub(crate) const MAX_RUNS_FOR_HANG: usize = 15;

/// The conclusion about a fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verdict {
    /// The fault broke the application.
    Failed,
    /// A client that looks like the test's lost a record or hung.
    MaybeOwnClient,
    /// A record may be lost: it may explain a failure that would not count, or a killed service
    /// never wrote it.
    MaybeLost,
    /// A field has another value, which may come from the offset of an input that has moved.
    MaybeOffset,
    /// The test also fails if the cluster only pauses, so it does not show a recovery.
    ShortWait,
    /// A record was dropped or stuck, but not again or not because of the fault.
    Unrepeated,
    /// The exploration ended before the failure could be confirmed.
    Unconfirmed,
    /// The user has accepted the failure, or it is a duplicate of a service without a test.
    Accepted,
    /// As [`Self::ShortWait`], with `--allow short-wait`.
    AcceptedShortWait,
    /// A duplicate or an error of a client that looks like the test's.
    OwnClient,
    /// A duplicate or an error that did not repeat, or that the fault did not cause.
    Flaky,
    /// The test passed without reaching the fault's point, or a scenario's end.
    NeverFired,
    Passed,
}

impl Verdict {
    /// Returns 1 for a failure, 2 if only the user can decide, and otherwise 0.
    pub const fn exit_code(self) -> u8 {
        match self {
            Self::Failed => 1,
            Self::MaybeOwnClient
            | Self::MaybeLost
            | Self::MaybeOffset
            | Self::ShortWait
            | Self::Unrepeated
            | Self::Unconfirmed => 2,
            Self::Accepted
            | Self::AcceptedShortWait
            | Self::OwnClient
            | Self::Flaky
            | Self::NeverFired
            | Self::Passed => 0,
        }
    }

    /// Returns whether the fault fails the exploration.
    pub const fn is_failed(self) -> bool {
        self.exit_code() == 1
    }

    /// Returns whether only the user can decide about the failure.
    pub const fn is_undecided(self) -> bool {
        self.exit_code() == 2
    }

    /// Returns whether the user has accepted the failure.
    pub const fn is_accepted(self) -> bool {
        matches!(self, Self::Accepted | Self::AcceptedShortWait)
    }
}

/// What is known about one fault in one test.
#[derive(Debug, Clone, Default)]
pub(crate) struct Facts {
    /// The runs with the fault, in order.
    pub(crate) runs: Vec<Evidence>,
    /// Whether the last run is still in progress.
    pub(crate) is_running: bool,
    /// Whether the exploration has ended, so that no further run is possible.
    pub(crate) is_cancelled: bool,
    /// The number of runs that must pass.
    pub(crate) required_passes: usize,
    /// The number of runs that the user has asked for, whatever their results.
    pub(crate) required_runs: usize,
    /// Whether the fault only inserts a record, so that no client needs time to recover.
    pub(crate) only_inserts: bool,
    /// Whether the test failed with a pause instead of the fault, once that has been tried.
    pub(crate) fails_with_pause: Option<bool>,
    /// Whether the test's failure changed with the broker's error, once that has been tried.
    pub(crate) reports_broker_error: Option<bool>,
    /// The number of further runs of the test that passed without faults.
    pub(crate) passes_without_faults: usize,
    /// Whether such a run has failed.
    pub(crate) fails_without_faults: bool,
    /// The classes that the same fault has repeatedly caused at another offset.
    pub(crate) confirmed_classes: Vec<Class>,
}

/// What the user has declared.
#[derive(Debug, Clone, Default)]
pub(crate) struct Declarations {
    pub(crate) allowed: Vec<Allowance>,
    pub(crate) guarantee: Option<Guarantee>,
    /// The classes that the baseline file lists for this fault and this test.
    pub(crate) baseline: Vec<Class>,
}

impl Declarations {
    /// Returns the declarations that apply to every fault.
    pub(crate) fn of(options: &Options) -> Self {
        Self { allowed: options.allowed.clone(), guarantee: options.guarantee, baseline: Vec::new() }
    }

    fn allows(&self, class: Class) -> bool {
        self.allowed.contains(&Allowance::Class(class))
    }
}

/// The result of [`decide`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Decision {
    /// The run in progress must continue. It can end after this much further silence.
    Wait(Duration),
    /// The verdict needs another run.
    Rerun(Rerun),
    Done(Conclusion),
}

/// A further run of the test.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Rerun {
    WithFault,
    /// With the fault, and with no other run at the same time. A busy machine can look like a hang.
    WithFaultAlone,
    WithoutFaults,
    /// With a pause of the cluster instead of the fault.
    WithPause(Duration),
    /// With a Produce error that no fault returns, instead of the fault.
    WithOtherError,
}

/// A verdict and its class.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Conclusion {
    pub(crate) verdict: Verdict,
    /// `None` if no run failed.
    pub(crate) class: Option<Class>,
    /// The index of the run that shows the verdict best.
    pub(crate) run: usize,
}

/// A commit that the coordinator does not have, because it has failed or was replaced.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FailedCommit {
    /// Whether a fault or a step is why, and not the application.
    pub(crate) is_by_fault: bool,
    /// Whether a record has followed it in its partition.
    pub(crate) has_later_record: bool,
    /// Whether output can be missing without it, as for the commit of a transaction.
    pub(crate) may_hide_output: bool,
}

impl FailedCommit {
    /// Returns whether the application need not commit these records. Clients repeat a failed
    /// commit only with a later record.
    pub(crate) const fn is_excused(self) -> bool {
        self.is_by_fault && !self.has_later_record && !self.may_hide_output
    }
}

/// A run that failed.
#[derive(Debug, Clone, Copy)]
struct FailedRun<'a> {
    index: usize,
    evidence: &'a Evidence,
    class: Class,
    /// Whether the recording or the output shows the damage, so that it need not repeat.
    is_proven: bool,
}

/// Returns the verdict for a fault, or what is needed to reach one.
pub(crate) fn decide(facts: &Facts, declared: &Declarations) -> Decision {
    let Some(last) = facts.runs.last() else { return Decision::Rerun(Rerun::WithFault) };
    if facts.is_running
        && let Some(wait) = last.service.as_ref().and_then(remaining_wait)
    {
        return Decision::Wait(wait);
    }
    if facts.runs.len() < facts.required_runs && last.has_fired && !facts.is_cancelled {
        return Decision::Rerun(Rerun::WithFault);
    }
    let failures = failed_runs(facts, declared);
    let Some(worst) = failures.iter().rev().min_by_key(|run| (run.class, !run.is_proven)) else {
        return decide_without_failure(facts, last);
    };
    let verdict = match judge(facts, declared, worst, &failures) {
        Ok(verdict) => verdict,
        Err(_) if facts.is_cancelled => Verdict::Unconfirmed,
        Err(rerun) => return Decision::Rerun(rerun),
    };
    Decision::Done(Conclusion { verdict, class: Some(worst.class), run: worst.index })
}

/// Returns the further silence after which a service is taken to be done.
fn remaining_wait(service: &ServiceEvidence) -> Option<Duration> {
    let is_incomplete = service.has_missing_record || service.has_changed_record;
    let limit = if service.has_input_left {
        service.timeout
    } else if !is_incomplete {
        LINGER
    } else if service.is_overtaken {
        // Later records have arrived, so only the backoff of a retry can delay the missing ones.
        service.backoff
    } else {
        service.timeout
    };
    let limit = if service.has_missing_record { limit.max(service.max_delay) } else { limit };
    let is_over = service.is_overdue || service.silence >= limit;
    (!is_over).then(|| limit.saturating_sub(service.silence))
}

fn decide_without_failure(facts: &Facts, last: &Evidence) -> Decision {
    if let Some(run) = facts.runs.iter().position(|run| run.is_unfinished) {
        return Decision::Done(Conclusion { verdict: Verdict::NeverFired, class: None, run });
    }
    let Some(run) = facts.runs.iter().rposition(|run| run.has_fired) else {
        return Decision::Done(Conclusion { verdict: Verdict::NeverFired, class: None, run: 0 });
    };
    if last.has_fired && facts.runs.len() < facts.required_passes && !facts.is_cancelled {
        return Decision::Rerun(Rerun::WithFault);
    }
    Decision::Done(Conclusion { verdict: Verdict::Passed, class: None, run })
}

fn failed_runs<'a>(facts: &'a Facts, declared: &Declarations) -> Vec<FailedRun<'a>> {
    let mut failures = Vec::new();
    for (index, evidence) in facts.runs.iter().enumerate() {
        let class = match &evidence.service {
            Some(service) => classify_service(evidence, service, facts, declared),
            None => classify_test(evidence, facts, declared),
        };
        let Some(class) = class else { continue };
        let is_proven = match evidence.service {
            Some(_) => class != Class::Stuck,
            None => evidence.has_lost_record,
        };
        let is_proven = is_proven || class_of_violation(evidence, facts, declared).is_some();
        failures.push(FailedRun { index, evidence, class, is_proven });
    }
    failures
}

/// Returns the class of a test's run, or `None` if it passed.
fn classify_test(run: &Evidence, facts: &Facts, declared: &Declarations) -> Option<Class> {
    if run.has_lost_record {
        return Some(Class::Lost);
    }
    if !run.has_failed {
        return class_of_violation(run, facts, declared);
    }
    // A test that fails when it gets a duplicate leaves its remaining steps undone.
    let is_ended_by_duplicate = run.has_duplicate && run.idle < NORMAL_RECOVERY;
    let is_stalled = run.stall.is_some_and(|stall| stall >= NORMAL_RECOVERY) && !is_ended_by_duplicate;
    Some(if run.has_dropped_record && !is_error_reported(run, facts) {
        Class::Lost
    } else if run.has_timed_out || is_stalled || run.has_looping_consumer {
        Class::Stuck
    } else if run.has_duplicate || (run.has_refetch && !has_waited_in_vain(run)) {
        Class::Duplicate
    } else {
        Class::Error
    })
}

/// Returns the class of a run of a service without a test, or `None` if it passed.
fn classify_service(
    run: &Evidence,
    service: &ServiceEvidence,
    facts: &Facts,
    declared: &Declarations,
) -> Option<Class> {
    // If the service has written a lost record again, its output is complete.
    let may_be_made_up = service.is_compared && !service.has_missing_record && !run.has_skipped_record;
    let is_loss_recorded =
        (run.has_lost_record && !may_be_made_up) || (run.has_jump && service.has_missing_record);
    let is_past_input =
        !service.has_input_left && !service.is_overdue && (service.commits || service.is_overtaken);
    if is_loss_recorded || (service.has_missing_record && is_past_input) {
        Some(Class::Lost)
    } else if service.has_missing_record || service.has_input_left {
        Some(Class::Stuck)
    } else if service.has_changed_record {
        Some(Class::Changed)
    } else if service.has_duplicate {
        Some(Class::Duplicate)
    } else {
        class_of_violation(run, facts, declared).or_else(|| run.has_failed.then_some(Class::Error))
    }
}

/// Returns the class of what breaks the declared guarantee in a run.
fn class_of_violation(run: &Evidence, facts: &Facts, declared: &Declarations) -> Option<Class> {
    let guarantee = declared.guarantee?;
    let (is_lost, is_duplicated) = match &run.service {
        Some(service) if service.is_compared => (run.has_skipped_record, service.has_duplicate),
        _ => {
            // A test that fails may have ended the producer's backoff, so it must have given up.
            let is_dropped =
                run.has_unnoticed_drop() || (run.has_dropped_record && !is_error_reported(run, facts));
            (run.has_lost_record || is_dropped, run.has_duplicate)
        }
    };
    if is_lost {
        Some(Class::Lost)
    } else if is_duplicated && guarantee == Guarantee::ExactlyOnce {
        Some(Class::Duplicate)
    } else {
        None
    }
}

/// Returns whether the test failed with the error of its unwritten records. Until the control run,
/// the message alone counts.
fn is_error_reported(run: &Evidence, facts: &Facts) -> bool {
    run.names_broker_error && facts.reports_broker_error != Some(false)
}

/// Returns whether the test kept waiting for something, which an error or a duplicate does not
/// explain.
fn has_waited_in_vain(run: &Evidence) -> bool {
    run.extra_wait >= NORMAL_RECOVERY
}

/// Returns the verdict for the worst of the failed runs, or the further run that it needs.
fn judge(
    facts: &Facts,
    declared: &Declarations,
    worst: &FailedRun<'_>,
    failures: &[FailedRun<'_>],
) -> Result<Verdict, Rerun> {
    let FailedRun { evidence: run, class, is_proven, .. } = *worst;
    if run.names_broker_error && !run.has_lost_record && facts.reports_broker_error.is_none() {
        return Err(Rerun::WithOtherError);
    }
    if declared.baseline.contains(&class) || (class.is_severe() && declared.allows(class)) {
        return Ok(Verdict::Accepted);
    }
    let verdict = if declared.allows(class) && run.has_fired {
        Verdict::Accepted
    } else if class_of_violation(run, facts, declared) == Some(Class::Duplicate) {
        return Ok(Verdict::Failed);
    } else if class == Class::Duplicate && run.service.is_some() {
        Verdict::Accepted
    } else if run.looks_like_own_client && class.is_severe() {
        return Ok(Verdict::MaybeOwnClient);
    } else if class == Class::Lost && run.was_killed && run.has_unnoticed_drop() {
        return Ok(Verdict::MaybeLost);
    } else if class == Class::Changed && run.service.as_ref().is_some_and(|it| it.may_show_offsets) {
        return Ok(Verdict::MaybeOffset);
    } else if is_proven {
        return Ok(Verdict::Failed);
    } else if run.looks_like_own_client && run.has_fired {
        Verdict::OwnClient
    } else if is_repeatable(facts, worst, failures)? {
        Verdict::Failed
    } else if class.is_severe() {
        Verdict::Unrepeated
    } else {
        Verdict::Flaky
    };
    if may_be_short_wait(facts, worst, verdict) {
        let Some(fails_with_pause) = facts.fails_with_pause else {
            return Err(Rerun::WithPause(pause_length(run)));
        };
        if fails_with_pause {
            let is_allowed = declared.allowed.contains(&Allowance::ShortWait);
            return Ok(if is_allowed { Verdict::AcceptedShortWait } else { Verdict::ShortWait });
        }
    }
    let may_hide_loss = failures.iter().any(|failure| may_be_loss(facts, failure.evidence));
    if verdict.exit_code() == 0 && may_hide_loss && !declared.allows(Class::Lost) {
        return Ok(Verdict::MaybeLost);
    }
    Ok(verdict)
}

/// Returns whether the test fails again with the fault and passes without it, or the further run
/// that is needed to know.
fn is_repeatable(facts: &Facts, worst: &FailedRun<'_>, failures: &[FailedRun<'_>]) -> Result<bool, Rerun> {
    let Some(first) = failures.iter().find(|failure| failure.evidence.has_fired) else { return Ok(false) };
    if facts.confirmed_classes.contains(&worst.class) {
        return Ok(true);
    }
    let attempts = facts.runs.len() - first.index;
    let fired = facts.runs.iter().filter(|run| run.has_fired).count();
    let failed = failures.iter().filter(|failure| failure.evidence.has_fired).count();
    let is_hang = worst.class == Class::Stuck;
    let required_attempts = match failed {
        1 if is_hang => MAX_RUNS_FOR_HANG,
        2.. if failed == fired => 0,
        _ => MAX_RUNS,
    };
    if attempts < required_attempts {
        // A service without a test is timed by its silence, which does not depend on the machine.
        let is_alone = is_hang && attempts == 1 && worst.evidence.service.is_none();
        return Err(if is_alone { Rerun::WithFaultAlone } else { Rerun::WithFault });
    }
    if failed == 1 || facts.fails_without_faults {
        return Ok(false);
    }
    let required_controls = if failed == fired { 1 } else { fired };
    if facts.passes_without_faults < required_controls { Err(Rerun::WithoutFaults) } else { Ok(true) }
}

/// Returns whether it matters to this verdict if the test only ran out of time.
fn may_be_short_wait(facts: &Facts, worst: &FailedRun<'_>, verdict: Verdict) -> bool {
    let run = worst.evidence;
    if !run.has_failed || run.has_timed_out || !run.has_fired {
        return false;
    }
    let is_failed = verdict.is_failed();
    match worst.class {
        Class::Lost | Class::Changed => false,
        Class::Stuck | Class::Error => !(is_failed && facts.only_inserts),
        // A duplicate must not excuse the work that the application left undone.
        Class::Duplicate => !is_failed && (run.stall.is_some() || !run.has_duplicate),
    }
}

/// Returns the time that the test waited after the fault. If it waited for a whole normal recovery,
/// it only needs to survive that.
fn pause_length(run: &Evidence) -> Duration {
    let waited = run.stall.unwrap_or_default().max(run.extra_wait);
    if waited >= NORMAL_RECOVERY { NORMAL_RECOVERY } else { run.since_fault + PAUSE_MARGIN }
}

/// Returns whether a duplicate or an error may be the symptom of a lost record.
fn may_be_loss(facts: &Facts, run: &Evidence) -> bool {
    let is_send_unexplained = run.has_unwritten_record && !is_error_reported(run, facts);
    run.has_failed && run.has_fired && (is_send_unexplained || has_waited_in_vain(run))
}

/// Returns the conclusion about a run that cannot be repeated.
pub(crate) fn decide_alone(run: &Evidence, declared: &Declarations) -> Conclusion {
    let facts = Facts { runs: vec![run.clone()], is_cancelled: true, ..Facts::default() };
    match decide(&facts, declared) {
        Decision::Done(conclusion) => conclusion,
        other => unreachable!("a cancelled exploration got {other:?}"),
    }
}
