//! Findings about the progress of consumers.

use klamm_history::is_membership_error;
use klamm_sorted::SortedMap;
use klamm_wire::{ErrorCode, StrBytes};

use super::commits::failure;
use super::members::Removal;
use super::progress::{Gap, GapCause, Progress, Redelivery, RedeliveryCause};
use super::{Consumers, Owner};
use crate::cause::{Cause, Departure};
use crate::finding::{Finding, FindingKind, Severity};
use crate::fix::Fix;
use crate::logs::{Entry, EntryId, LogId};
use crate::observer::Model;
use crate::text::{count, offsets};
use klamm_history::Commit;
use klamm_history::FaultRef;
use klamm_history::Moment;

/// The number of times that a record must be fetched again for its consumer to count as stuck.
const STUCK_REPETITIONS: usize = 4;

/// The progress of one owner in one partition, with its context.
struct Subject<'a> {
    consumers: &'a Consumers,
    model: &'a Model,
    owner: &'a Owner,
    log: LogId,
    progress: &'a Progress,
}

/// Occurrences that are reported as one finding.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Explanation<'a> {
    client: &'a StrBytes,
    severity: Severity,
    cause: Cause,
    fault: Option<FaultRef>,
    fix: Option<Fix>,
}

impl Consumers {
    pub(crate) fn findings(&self, model: &Model) -> Vec<Finding> {
        let mut findings = self.members.findings(model);
        for ((owner, log), progress) in &self.progress {
            let subject = Subject { consumers: self, model, owner, log: *log, progress };
            if let Some(group) = owner.group() {
                findings.extend(subject.rejected_commits(group));
                findings.extend(subject.redelivered(group));
                findings.extend(subject.skipped(group));
                findings.extend(subject.lag_left(group));
            }
            findings.extend(subject.stuck());
            findings.extend(subject.aborted_reads());
        }
        findings
    }
}

/// Returns `severity` if the evidence is conclusive, and otherwise a note.
const fn severity_if(is_conclusive: bool, severity: Severity) -> Severity {
    if is_conclusive { severity } else { Severity::Note }
}

impl<'a> Subject<'a> {
    fn committed(&self) -> Option<i64> {
        self.progress.committed_offset()
    }

    /// Formats records as `2 records of orders-0 at offsets 1 and 2`.
    fn describe(&self, records: &[&Entry]) -> String {
        format!(
            "{} of {} at {}",
            count(records.len(), "record"),
            self.model.logs[self.log].partition,
            offsets(records)
        )
    }

    fn finding(
        &self,
        kind: FindingKind,
        at: Moment,
        message: &str,
        explanation: &Explanation<'_>,
    ) -> Finding {
        let Explanation { client, severity, cause, fault, fix } = explanation;
        Finding::new(kind, *severity, at, message, *fix)
            .with_client(client)
            .with_group(self.owner.group().map(|group| &**group))
            .with_partition(&self.model.logs[self.log].partition)
            .with_cause(cause.clone(), self.model.faults.get(*fault))
    }

    /// Returns one finding for the records of each distinct explanation.
    fn merge(
        &self,
        kind: FindingKind,
        records: Vec<(Explanation<'a>, Moment, Vec<EntryId>)>,
        message: impl Fn(&str, String) -> String,
    ) -> Vec<Finding> {
        let mut merged = SortedMap::new();
        for (explanation, at, entries) in records.into_iter().filter(|(_, _, entries)| !entries.is_empty()) {
            merged.entry(explanation).or_insert((at, Vec::new())).1.extend(entries);
        }
        let finding = |(explanation, (at, entries)): (Explanation<'_>, (Moment, Vec<EntryId>))| {
            let records = self.model.logs.sorted(entries);
            let message = message(explanation.client, self.describe(&records));
            self.finding(kind, at, &message, &explanation).with_records(&records, &self.model.schemas)
        };
        merged.into_iter().map(finding).collect()
    }

    fn rejected_commits(&self, group: &StrBytes) -> Vec<Finding> {
        let mut merged: SortedMap<(&StrBytes, ErrorCode, bool), Vec<&Commit>> = SortedMap::new();
        let before_rewind = self.progress.rewind.as_ref().map(|rewind| rewind.from);
        let in_transaction = self.progress.uncommitted_transaction.as_ref().map(|commit| commit.offset);
        // A rejection has no effect if the coordinator has accepted the offset in another request.
        let accepted = self.committed().max(before_rewind).max(in_transaction).unwrap_or(0);
        for commit in &self.progress.rejected {
            let Some(error) = commit.outcome.error() else { continue };
            let is_covered = accepted >= commit.offset;
            // Clients find the coordinator by trial and error.
            if !(is_covered && error.is_retriable() && commit.fault.is_none()) {
                merged.entry((&commit.client, error, is_covered)).or_default().push(commit);
            }
        }
        let finding = |((client, error, is_covered), same): ((&StrBytes, ErrorCode, bool), Vec<&Commit>)| {
            let Commit { offset, sent: at, fault, .. } = same[0];
            let keep_polling =
                (self.progress.resumed < *at && self.has_stopped(group)).then_some(Fix::KeepPolling);
            let (cause, fix) = match error {
                ErrorCode::RebalanceInProgress if same[0].is_by_member() => {
                    (Cause::CommitDuringRebalance { is_covered }, keep_polling)
                }
                _ if is_membership_error(error) && same[0].is_by_member() => {
                    (Cause::CommitAfterMembershipChange { is_covered }, keep_polling)
                }
                ErrorCode::UnknownMemberId if fault.is_none() => {
                    (Cause::CommitByNonMember { is_covered }, None)
                }
                _ => {
                    let is_temporary = error.is_retriable() || fault.is_some();
                    (
                        Cause::CommitRejected { is_covered },
                        (is_temporary && same.len() == 1).then_some(Fix::RetryCommit),
                    )
                }
            };
            let fix = fix.filter(|_| !is_covered);
            let severity =
                severity_if(!is_covered && (same[0].is_by_member() || fault.is_some()), Severity::Warning);
            let explanation = Explanation { client, severity, cause, fault: *fault, fix };
            let partition = &self.model.logs[self.log].partition;
            let message = format!(
                "{client} failed to commit offset {offset} of {partition} for group {group}: {}",
                error.name()
            );
            let finding = self.finding(FindingKind::CommitRejected, *at, &message, &explanation);
            Finding { offsets: vec![*offset], ..finding.with_count(same.len()) }
        };
        merged.into_iter().map(finding).collect()
    }

    fn redelivered(&self, group: &StrBytes) -> Vec<Finding> {
        let is_transactional = self.consumers.transactional.contains(group);
        let mut records = Vec::new();
        for redelivery in &self.progress.redeliveries {
            let cause = self.redelivery_cause(redelivery);
            // `end` excludes the records that the previous consumer may only have prefetched.
            let (is_conclusive, fault, end) = match &redelivery.cause {
                RedeliveryCause::CommitFailed(commit) => (true, commit.fault, commit.offset),
                RedeliveryCause::CommitLost(commit) | RedeliveryCause::TransactionNotCommitted(commit) => {
                    (false, None, commit.offset)
                }
                RedeliveryCause::Rewound(rewind) => (false, rewind.fault, i64::MAX),
                RedeliveryCause::Injected(fault) => (true, Some(*fault), i64::MAX),
                RedeliveryCause::Evicted(_, fault) => (true, *fault, i64::MAX),
                RedeliveryCause::Uncommitted(fault) => (false, *fault, i64::MAX),
                RedeliveryCause::Seek(committed) => (false, None, *committed),
            };
            let explanation = Explanation {
                client: &redelivery.client,
                // The results of a transactional consumer are discarded together with its offsets.
                severity: severity_if(is_conclusive && !is_transactional, Severity::Warning),
                cause,
                fault,
                fix: (!is_transactional && !matches!(redelivery.cause, RedeliveryCause::Seek(_)))
                    .then_some(Fix::IdempotentProcessing),
            };
            let logs = &self.model.logs;
            let entries =
                redelivery.entries.iter().copied().filter(|id| logs[*id].offset < end && !logs[*id].aborted);
            records.push((explanation, redelivery.at, entries.collect()));
        }
        let message = |client: &str, records| format!("{client} in group {group} fetched {records} again");
        self.merge(FindingKind::RecordsRedelivered, records, message)
    }

    fn redelivery_cause(&self, redelivery: &Redelivery) -> Cause {
        let departure =
            redelivery.handover.map_or(Departure::Unknown, |handover| handover.departure(self.model));
        match &redelivery.cause {
            RedeliveryCause::CommitFailed(commit) => {
                let is_too_late = commit.outcome.error().is_some_and(is_membership_error)
                    && redelivery.handover.is_some_and(|handover| handover.at < commit.ended);
                failure(commit, is_too_late.then_some(departure))
            }
            RedeliveryCause::TransactionNotCommitted(commit) => {
                Cause::TransactionNotCommitted { offset: commit.offset }
            }
            RedeliveryCause::CommitLost(commit) => Cause::CommitLost { offset: commit.offset },
            RedeliveryCause::Rewound(rewind) => rewind.cause(),
            RedeliveryCause::Injected(_) => Cause::RewoundByFault,
            RedeliveryCause::Evicted(client, _) => {
                Cause::EvictedBeforeCommit { client: client.to_string(), departure }
            }
            RedeliveryCause::Uncommitted(_) => Cause::NotCommitted { departure },
            RedeliveryCause::Seek(committed) => Cause::SeekBack { committed: *committed },
        }
    }

    /// Returns the time at which the group first fetched from any partition of the topic.
    fn subscribed(&self) -> Option<Moment> {
        let topic = |log: LogId| &self.model.logs[log].partition.topic;
        let own = self
            .consumers
            .progress
            .iter()
            .filter(|((owner, log), _)| owner == self.owner && topic(*log) == topic(self.log));
        own.filter_map(|(_, progress)| progress.started).min()
    }

    /// Returns the fix for a consumer that had no valid position, and started after some records.
    fn reset_fix(&self, gap: &Gap) -> Option<Fix> {
        if gap.log_start == Some(gap.offsets.end) {
            return self.model.logs[self.log].expiry.map(|_| Fix::Retention);
        }
        // Otherwise, the application chose the offset.
        let is_latest = self.consumers.is_latest_offset(&gap.client, self.log, gap.offsets.end);
        is_latest.then(|| self.model.library(&gap.client).start_at_earliest())
    }

    /// Returns `true` if the group had received records before a gap, while a group without members
    /// got commits for the partition. The consumer may then commit for the wrong group.
    fn has_stray_commits(&self, gap: &Gap) -> bool {
        let has_received = self.progress.delivered.values().any(|received| received.first < gap.at);
        has_received
            && self.consumers.progress.iter().any(|((owner, log), other)| {
                let has_no_members =
                    matches!(owner, Owner::Group(id) if self.model.history.group(id).is_none());
                *log == self.log && has_no_members && other.delivered.is_empty() && other.committed.is_some()
            })
    }

    fn skipped(&self, group: &StrBytes) -> Vec<Finding> {
        let mut records = Vec::new();
        for gap in &self.progress.gaps {
            // The group of a fetch can be unknown, for example after a seek on assignment.
            let unattributed = self.consumers.progress.get(&(Owner::Client(gap.client.clone()), self.log));
            let was_fetched = |id: &EntryId| {
                [Some(self.progress), unattributed].iter().flatten().any(|it| it.delivered.contains_key(id))
            };
            let was_cleared = |id: &EntryId| self.model.logs[*id].cleared.is_some_and(|at| at <= gap.at);
            let mut entries: Vec<_> = self
                .model
                .logs
                .surviving(self.log, gap.offsets.clone())
                .filter(|id| !was_fetched(id) && !was_cleared(id))
                .collect();
            if entries.is_empty() {
                continue;
            }
            let explain = |severity, cause, fault, fix| Explanation {
                client: &gap.client,
                severity,
                cause,
                fault,
                fix,
            };
            let offset = gap.offsets.end;
            let explanation = match gap.cause {
                GapCause::NoCommit { had_committed } => {
                    let cause = Cause::NoCommittedOffset { offset, had_committed };
                    let fix = self.reset_fix(gap).filter(|_| had_committed || !self.has_stray_commits(gap));
                    // A new group is not expected to read the records from before its time.
                    let subscribed = self.subscribed();
                    let older = entries
                        .extract_if(.., |id| Some(self.model.logs[*id].appended) < subscribed)
                        .collect();
                    records.push((explain(Severity::Note, cause.clone(), None, fix), gap.at, older));
                    explain(Severity::Error, cause, None, fix)
                }
                GapCause::Commit { by_consumer } => explain(
                    severity_if(by_consumer, Severity::Error),
                    Cause::CommittedAhead { offset },
                    None,
                    by_consumer.then_some(Fix::CommitNextOffset),
                ),
                GapCause::Deleted => explain(
                    // Without a position in the log, the group started after the deletion.
                    severity_if(
                        self.progress.committed.is_some() || !self.progress.delivered.is_empty(),
                        Severity::Error,
                    ),
                    Cause::PositionDeleted {
                        offset,
                        by_retention: self.model.logs[self.log].expiry.is_some(),
                    },
                    None,
                    self.reset_fix(gap),
                ),
                GapCause::Injected(fault) => explain(
                    Severity::Error,
                    Cause::OutOfRangeByFault { offset },
                    Some(fault),
                    self.reset_fix(gap),
                ),
                GapCause::Truncated(fault) => explain(
                    Severity::Error,
                    Cause::LogTruncated,
                    fault,
                    self.model.logs[self.log].election.remedy,
                ),
                GapCause::Seek => explain(Severity::Note, Cause::SeekForward { offset }, None, None),
            };
            records.push((explanation, gap.at, entries));
        }
        let message = |client: &str, records| format!("{client} in group {group} skipped {records}");
        self.merge(FindingKind::RecordsSkipped, records, message)
    }

    /// Returns `true` if all consumers of the group have left or disconnected.
    fn has_stopped(&self, group: &StrBytes) -> bool {
        match self.consumers.members.group(self.model, group) {
            Some(members) => members.has_stopped(self.model),
            None => self.consumers.readers.stopped(self.model, self.owner, self.log).is_some(),
        }
    }

    fn lag_left(&self, group: &StrBytes) -> Option<Finding> {
        let (client, stopped) = self.progress.last_fetch.as_ref()?;
        let members = self.consumers.members.group(self.model, group);
        let failed = self.progress.unconfirmed.as_ref().filter(|commit| commit.outcome.error().is_some());
        let logs = &self.model.logs;
        // A group that commits other partitions has forgotten this one.
        let commits = || {
            self.consumers.progress.iter().any(|((owner, _), it)| {
                owner == self.owner && it.committed.as_ref().is_some_and(|commit| commit.is_by_member())
            })
        };
        let transaction = self.progress.uncommitted_transaction.as_ref();
        let transaction = transaction.filter(|commit| Some(commit.offset) > self.committed());
        let is_committing = failed.is_some() || transaction.is_some() || commits();
        let first = self.progress.delivered.keys().next().filter(|_| is_committing);
        let start = self.committed().or_else(|| Some(logs[*first?].offset))?;
        // A fetch can still get a response after its consumer has left.
        let emptied = members.and_then(|members| members.history.emptied).unwrap_or_else(|| self.model.now());
        let records = logs.sorted(logs.surviving(self.log, start..i64::MAX).filter(|id| {
            logs[*id].appended <= emptied
                && (logs[*id].appended < *stopped || self.progress.delivered.contains_key(id))
        }));
        let rewind = self.progress.rewind.as_ref();
        let was_reset = rewind.is_some_and(|rewind| !rewind.by_application)
            && self.progress.committed.as_ref().is_some_and(|commit| !commit.is_by_member());
        if !self.has_stopped(group) || records.is_empty() || (was_reset && failed.is_none()) {
            return None;
        }
        let (severity, cause, fault, fix) = match (failed, self.progress.eviction(members)) {
            (Some(commit), _) => {
                let is_last = records.last().is_some_and(|record| record.offset < commit.offset);
                let fix = match commit.outcome.error() {
                    // A consumer that started on the partition again did continue to poll.
                    _ if self.progress.resumed > commit.sent => None,
                    Some(error) if is_membership_error(error) => Some(Fix::KeepPolling),
                    Some(error) if !error.is_retriable() && commit.fault.is_none() => None,
                    _ if is_last => Some(Fix::RetryCommit),
                    _ => Some(Fix::KeepPolling),
                };
                (Severity::Warning, failure(commit, None), commit.fault, fix)
            }
            (None, None) if let Some(commit) = transaction => {
                (Severity::Note, Cause::TransactionNotCommitted { offset: commit.offset }, None, None)
            }
            (None, _) if self.committed().is_none() && transaction.is_none() => {
                (Severity::Note, Cause::PartitionNeverCommitted, None, None)
            }
            (None, Some(eviction)) => (
                Severity::Warning,
                Cause::StoppedAfterEviction { client: client.to_string() },
                eviction.fault,
                eviction.is_eviction_while_running().then_some(Fix::KeepPolling),
            ),
            (None, None) => (Severity::Note, Cause::StoppedAfterCommit { offset: start }, None, None),
        };
        let described = self.describe(&records);
        let (message, explanation) = match rewind.filter(|rewind| rewind.by_application) {
            Some(rewind) => (
                format!(
                    "group {group} stopped with {described} left, although it had committed offset {}",
                    rewind.from
                ),
                Explanation { client, severity, cause: rewind.cause(), fault: rewind.fault, fix: None },
            ),
            None => (
                format!("group {group} stopped without committing {described}"),
                Explanation { client, severity, cause, fault, fix },
            ),
        };
        Some(
            self.finding(FindingKind::LagLeft, *stopped, &message, &explanation)
                .with_records(&records, &self.model.schemas),
        )
    }

    fn stuck(&self) -> Option<Finding> {
        let logs = &self.model.logs;
        let (id, repetition) = self.progress.repetitions.iter().rfind(|(id, repetition)| {
            repetition.count >= STUCK_REPETITIONS && self.committed() <= Some(logs[**id].offset)
        })?;
        let (client, record) = (&repetition.client, &logs[*id]);
        // A consumer that never commits, and that shuts down normally, may have used seek on
        // purpose.
        let is_conclusive = self.owner.group().is_some_and(|group| {
            let was_evicted = self.consumers.members.group(self.model, group).is_some_and(|members| {
                members.removals.iter().any(|removal| removal.departure.is_eviction())
            });
            self.committed().is_some() || was_evicted || !self.has_stopped(group)
        });
        let codec = self.progress.doubtful_codec();
        let fix = if codec.is_some() { Fix::CodecOrSkipFailingRecord } else { Fix::SkipFailingRecord };
        let members = self.owner.group().and_then(|group| self.consumers.members.group(self.model, group));
        let has_lost_partition = !self.progress.rejected.is_empty()
            || members.is_some_and(|members| members.removals.iter().any(Removal::is_eviction_while_running));
        let explanation = Explanation {
            client,
            severity: severity_if(is_conclusive, Severity::Warning),
            cause: Cause::RecordRepeated { codec: codec.map(|codec| codec.name().to_owned()) },
            fault: None,
            // A consumer whose commits fail may handle the record each time.
            fix: (!has_lost_partition).then_some(fix),
        };
        let times = repetition.count + 1;
        let message = format!(
            "{client} fetched offset {} of {} {times} times",
            record.offset, logs[self.log].partition
        );
        let finding = self.finding(FindingKind::ConsumerStuck, repetition.since, &message, &explanation);
        Some(finding.with_records(&[record], &self.model.schemas).with_count(times))
    }

    fn aborted_reads(&self) -> Vec<Finding> {
        let Some((client, _)) = &self.progress.last_fetch else { return Vec::new() };
        let aborted = self.progress.read_uncommitted.iter().filter(|(id, _)| self.model.logs[**id].aborted);
        let records = aborted.map(|(id, at)| {
            let explanation = Explanation {
                client,
                // A commit past the record shows that it was processed, and not only inspected.
                severity: severity_if(
                    self.committed() > Some(self.model.logs[*id].offset),
                    Severity::Warning,
                ),
                cause: Cause::ReadUncommitted,
                fault: None,
                fix: Some(Fix::ReadCommitted),
            };
            (explanation, *at, vec![*id])
        });
        let message =
            |client: &str, records| format!("{client} fetched {records} from an aborted transaction");
        self.merge(FindingKind::AbortedRecordsRead, records.collect(), message)
    }
}
