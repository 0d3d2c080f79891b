//! The most likely cause of a failed run, and its fix.
//!
//! The findings have a fix for what the recording shows. The cluster cannot see when a record is
//! processed or stored, so the fixes here follow from the fault and the output instead. A run gets
//! no fix if its evidence also fits an application that already applies the fix.
//! `docs/reference/exploration-rules.md` lists the evidence for each.

use klamm_diagnosis::{Finding, FindingKind};
use klamm_server::plan::{Action, Api, Sighting, Step};

use crate::class::Class;
use crate::explanation::shows;
use crate::run::Run;
use crate::service::Position;

const COMMIT_LAST: &str =
    "commit or store the offset after the last record that is completely processed, including its sends";
const ACCEPT_LAST: &str =
    "accept or commit a record, or mark it as sent, only after its output is acknowledged";
const CHECK_SENDS: &str = "wait for the result of every send, and send a failed record again";
pub(crate) const COMMIT_IN_TRANSACTION: &str =
    "commit the offsets in the transaction (sendOffsetsToTransaction), instead of with the consumer";
const DISCARD_REVOKED: &str =
    "discard the unfinished work of a revoked partition, or make processing idempotent";
const RETRY_DEPENDENCY: &str = "retry every call to the dependency that fails, with a new connection";

const LOST_OR_REPEATED: &str = "Either the commit included a record that was not processed yet, or a record \
                                was processed again after the restart. The recording cannot show which.";
const COUNTED_TWICE: &str = "Probably a record that was fetched again was also applied again.";
const OUTSIDE_TRANSACTION: &str =
    "The output is written in transactions, but the offsets are committed outside them.";

/// The most likely cause of a failed run.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct RootCause<'a> {
    /// The finding or the diagnosis that shows it, if the recording has one.
    pub(crate) evidence: Option<&'a Finding>,
    /// Sentences that state what no finding does.
    pub(crate) remark: Option<&'static str>,
    pub(crate) fix: Option<&'a str>,
}

impl<'a> RootCause<'a> {
    pub(crate) fn of(run: &'a Run, class: Class) -> Self {
        // The service chose to write these, and only its authors know whether it should have.
        if run.ends_with_dead_letters() {
            return Self::default();
        }
        let evidence = evidence(run, class);
        let recorded = evidence.map(|finding| Self::of_finding(run, class, finding)).unwrap_or_default();
        let [step] = &run.journal.fired[..] else { return recorded };

        // The application did not fail without the inserted record, or while its dependency ran.
        if let Some(fix) = fix_for_inserted_record(step) {
            return Self { evidence, remark: None, fix: Some(fix) };
        }
        let is_loss_explained = class == Class::Lost && recorded.fix.is_some();
        if has_given_up_dependency(run, step, class) && !is_loss_explained {
            let evidence = evidence.filter(|_| class != Class::Stuck);
            return Self { evidence, remark: None, fix: Some(RETRY_DEPENDENCY) };
        }
        // A record that is fetched again after a kill may have been processed, or only prefetched.
        // So a test can have failed because of a duplicate, or because of a loss.
        let is_ambiguous = run.result.service.is_none()
            && matches!(class, Class::Duplicate | Class::Error)
            && evidence.is_none_or(is_redelivery);
        if is_ambiguous && has_fault_at_commit(run, Action::CrashAfter) && !has_exited(run) {
            return Self { evidence: None, remark: Some(LOST_OR_REPEATED), fix: None };
        }
        let is_unexplained = evidence.is_none_or(|finding| finding.kind == FindingKind::RecordNotRetried);
        if recorded.fix.is_none() && is_unexplained {
            return Self { fix: fix_without_evidence(run, step, class), ..recorded };
        }
        recorded
    }

    fn of_finding(run: &Run, class: Class, finding: &'a Finding) -> Self {
        let fix = Some(finding.fix.as_str()).filter(|fix| !fix.is_empty() && applies(run, class, finding));
        let cause = Self { evidence: Some(finding), remark: None, fix };
        if !is_redelivery(finding) || fix.is_none() {
            cause
        } else if commits_outside_transaction(run, finding) && !run.symptoms.is_outside_kafka {
            Self { remark: Some(OUTSIDE_TRANSACTION), fix: Some(COMMIT_IN_TRANSACTION), ..cause }
        } else {
            Self { remark: (class == Class::Changed).then_some(COUNTED_TWICE), ..cause }
        }
    }
}

/// Returns the finding or the diagnosis that explains a run's class best.
fn evidence(run: &Run, class: Class) -> Option<&Finding> {
    let has_compared_output = run.evidence.service.as_ref().is_some_and(|service| service.is_compared);
    let explains = |finding: &&Finding| match (class, finding.kind) {
        (Class::Changed, FindingKind::RecordsReordered) => run.symptoms.has_changed_order,
        (Class::Changed, FindingKind::AbortedRecordsRead) => true,
        (Class::Changed, FindingKind::RecordsRedelivered) => run.symptoms.has_changed_values,
        (Class::Duplicate, FindingKind::RecordsReordered) if has_compared_output => false,
        _ => shows(finding, class),
    };
    let mut candidates = run.diagnoses.iter().filter(explains);
    // A thread that is blocked in a transaction also stops polling and committing.
    let has_open_transaction = has_finding(run, FindingKind::TransactionLeftOpen);
    let blocked = candidates.clone().find(|finding| finding.kind == FindingKind::ProducerStopped);
    // The output shows that the records were processed again, and not only prefetched.
    let is_repeated = has_compared_output
        && (class == Class::Duplicate || class == Class::Changed && run.symptoms.has_only_grown);
    let refetch = run.new_findings.iter().find(|finding| is_repeated && is_redelivery(finding));
    blocked.filter(|_| has_open_transaction).or_else(|| candidates.next()).or(refetch)
}

/// Returns whether the rest of the run supports the fix of a finding.
fn applies(run: &Run, class: Class, finding: &Finding) -> bool {
    match finding.kind {
        // Without an error, the application may still be polling a client that hangs.
        FindingKind::ConsumerStopped => has_finding(run, FindingKind::CommitRejected),
        // The time without a poll or a heartbeat was spent waiting for the end of the fault.
        FindingKind::PollIntervalExceeded | FindingKind::MemberEvicted => {
            !run.journal.fired.iter().any(|step| step.action.is_lasting())
        }
        // A total also changes if a record is skipped, or if a restart loses the state.
        FindingKind::RecordsRedelivered if class == Class::Changed => {
            let has_kept_state = has_fault_at_commit(run, Action::Rebalance) && !has_exited(run);
            has_kept_state || (run.symptoms.has_only_grown && !has_fault_at_commit(run, Action::CrashAfter))
        }
        _ => true,
    }
}

fn is_redelivery(finding: &Finding) -> bool {
    finding.kind == FindingKind::RecordsRedelivered
}

fn has_finding(run: &Run, kind: FindingKind) -> bool {
    run.new_findings.iter().any(|finding| finding.kind == kind)
}

const fn has_exited(run: &Run) -> bool {
    !run.result.service_failures.is_empty()
}

fn has_fault_at_commit(run: &Run, action: Action) -> bool {
    matches!(&run.journal.fired[..], [step] if step.action == action && step.point.api == Api::OffsetCommit)
}

/// Returns whether the group of a redelivery commits with OffsetCommit, although its application
/// writes another topic in transactions.
fn commits_outside_transaction(run: &Run, redelivery: &Finding) -> bool {
    let requests = |api: Api| run.journal.sightings.iter().filter(move |seen| seen.point.api == api);
    let is_of_group = |seen: &&Sighting| redelivery.group.as_ref() == Some(&seen.point.group.text);
    let Some(commit) = requests(Api::OffsetCommit).find(is_of_group) else { return false };
    let is_of_application = |seen: &&Sighting| {
        seen.point.service == commit.point.service && seen.traits.from_service == commit.traits.from_service
    };
    let is_transactional_output = |write: &Sighting| {
        let mut transactions = requests(Api::EndTxn).filter(is_of_application);
        (write.traits.from_service || write.traits.follows_read)
            && redelivery.topic.as_ref() != Some(&write.point.topic.text)
            && transactions.any(|end| end.point.client.text == write.point.client.text)
    };
    requests(Api::TxnOffsetCommit).find(is_of_application).is_none()
        && requests(Api::Produce).filter(is_of_application).any(is_transactional_output)
}

const fn fix_for_inserted_record(step: &Step) -> Option<&'static str> {
    match step.action {
        Action::Tombstone => Some("handle a record whose value is null"),
        Action::UndecodableRecord => Some("skip a record that cannot be decoded"),
        Action::AbortedRecord => Some("set isolation.level=read_committed"),
        Action::OffsetGap => Some("do not expect a record at every offset"),
        _ => None,
    }
}

/// Returns whether work stayed undone after a dependency was down. A custom fault may have stopped
/// any dependency. A service that exits has retried with a new connection.
const fn has_given_up_dependency(run: &Run, step: &Step, class: Class) -> bool {
    matches!(step.action.base(), Action::DependencyDown | Action::Custom)
        && matches!(class, Class::Lost | Class::Stuck)
        && !has_exited(run)
}

fn fix_without_evidence(run: &Run, step: &Step, class: Class) -> Option<&'static str> {
    let mut inputs = run.result.service.iter().flat_map(|state| &state.inputs);
    let has_feed_command = inputs.any(|input| input.delivery.is_by_command());
    let commits = run.evidence.service.as_ref().is_some_and(|service| service.commits);
    // An early commit loses a record only if the work on it is interrupted.
    let was_interrupted = step.action.needs_service() || step.action == Action::Rebalance || has_exited(run);
    match class {
        Class::Lost if run.result.service.is_none() || step.action.changes_topic() => None,
        Class::Lost if !was_interrupted => run.evidence.has_unwritten_record.then_some(CHECK_SENDS),
        Class::Lost if has_refetched_missing_records(run) => None,
        Class::Lost if has_feed_command => Some(ACCEPT_LAST),
        Class::Lost if commits => Some(COMMIT_LAST),
        _ if has_exited(run) => None,
        Class::Stuck | Class::Error if run.evidence.lacks_only_output && was_interrupted => Some(COMMIT_LAST),
        Class::Error if step.action == Action::Rebalance && has_rewound(run) => Some(DISCARD_REVOKED),
        _ => None,
    }
}

/// Returns whether the service got the input of every missing record again. It had not committed
/// too early then, but skipped the records, for example as duplicates.
fn has_refetched_missing_records(run: &Run) -> bool {
    let was_refetched = |input: &Position| {
        run.new_findings.iter().filter(|finding| is_redelivery(finding)).any(|finding| {
            finding.topic.as_ref() == Some(&input.topic)
                && finding.partition == Some(input.partition)
                && finding.offsets.contains(&input.offset)
        })
    };
    let inputs = &run.symptoms.missing_inputs;
    !inputs.is_empty() && inputs.iter().all(|input| input.as_ref().is_some_and(was_refetched))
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::runner::ServiceFailure;
    use crate::service::{ServiceEvidence, ServiceState};

    /// Returns the fix for a service that commits, after a fault that has left no finding.
    fn fix(action: &str, class: Class, change: fn(&mut Run)) -> Option<String> {
        let mut run = Run::default();
        run.journal.fired.push(format!("{action}@Produce:app:out:0:1").parse().unwrap());
        run.result.service = Some(ServiceState::default());
        run.evidence.service = Some(ServiceEvidence { commits: true, ..ServiceEvidence::default() });
        change(&mut run);
        RootCause::of(&run, class).fix.map(str::to_owned)
    }

    fn exit(run: &mut Run) {
        run.result.service_failures.push(ServiceFailure { name: String::new(), predicate: String::new() });
    }

    #[test]
    fn commit_is_blamed_only_if_a_service_that_commits_was_interrupted() {
        assert_eq!(fix("crash-before", Class::Lost, |_| {}).unwrap(), COMMIT_LAST);
        assert_eq!(fix("brokers-down", Class::Lost, exit).unwrap(), COMMIT_LAST);
        assert_eq!(fix("brokers-down", Class::Lost, |_| {}), None);
        let never_commit = |run: &mut Run| run.evidence.service = Some(ServiceEvidence::default());
        assert_eq!(fix("crash-before", Class::Lost, never_commit), None);
    }

    #[test]
    fn failed_send_of_a_running_service_was_not_checked() {
        let fail_send = |run: &mut Run| run.evidence.has_unwritten_record = true;
        assert_eq!(fix("not-enough-replicas", Class::Lost, fail_send).unwrap(), CHECK_SENDS);
        assert!(klamm_diagnosis::FIXES.contains(&CHECK_SENDS));
    }

    #[test]
    fn hang_after_an_outage_has_no_fix_because_the_client_may_cause_it() {
        assert_eq!(fix("brokers-down", Class::Stuck, |_| {}), None);
    }

    #[test]
    fn eviction_during_a_lasting_fault_does_not_call_for_a_longer_timeout() {
        let evict = |run: &mut Run| {
            let eviction = serde_json::json!({
                "kind": "member-evicted", "severity": "warning", "offsets": [], "count": 1, "at_ms": 0, "event": 0,
                "message": "app was evicted from group sink", "fix": "increase session.timeout.ms",
            });
            run.diagnoses.push(serde_json::from_value(eviction).unwrap());
        };
        assert_eq!(fix("brokers-unresponsive", Class::Stuck, evict), None);
        assert_eq!(fix("lose-ack", Class::Stuck, evict).unwrap(), "increase session.timeout.ms");
    }

    #[test]
    fn service_that_exits_has_retried_its_dependency() {
        assert_eq!(fix("custom", Class::Stuck, |_| {}).unwrap(), RETRY_DEPENDENCY);
        assert_eq!(fix("custom", Class::Stuck, exit), None);
    }
}
