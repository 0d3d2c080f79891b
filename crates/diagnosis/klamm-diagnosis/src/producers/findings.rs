//! Findings about producers: lost, duplicated, reordered and abandoned records, and weak settings.

use klamm_common::TopicPartition;
use klamm_sorted::SortedMap;
use klamm_wire::{ErrorCode, StrBytes};

use super::inputs::CommittedInput;
use super::retries::{Try, link};
use super::{Attempt, Outcome, Producers};
use crate::cause::{Cause, FailedAttempt};
use crate::consumers::Read;
use crate::finding::{FailedSend, Finding, FindingKind, Severity};
use crate::fix::Fix;
use crate::library::KLAMM_CLIENT;
use crate::library::is_managed_by_streams;
use crate::logs::{Content, Election, EntryId};
use crate::observer::Model;
use crate::text::{count, offsets};
use klamm_history::FaultRef;
use klamm_history::Moment;

/// A problem with one record.
struct Incident<'a> {
    kind: FindingKind,
    severity: Severity,
    /// The attempt that explains the problem.
    attempt: &'a Attempt,
    content: &'a Content,
    entries: Vec<EntryId>,
    at: Moment,
    cause: Cause,
    fault: Option<FaultRef>,
    fix: Option<Fix>,
    failed_send: Option<FailedSend>,
    /// For a record that was never written, the end of the message.
    ending: String,
}

impl<'a> Incident<'a> {
    /// Creates a warning that is explained by the outcome of `tried`.
    fn new(kind: FindingKind, tried: Try<'a>, cause: Cause, fix: Option<Fix>) -> Self {
        let Try { attempt, content, .. } = tried;
        Self {
            kind,
            severity: Severity::Warning,
            attempt,
            content,
            entries: Vec::new(),
            at: attempt.ended,
            cause,
            fault: attempt.fault,
            fix,
            failed_send: None,
            ending: String::new(),
        }
    }
}

/// A record whose last attempt failed, and that is not in the log.
#[derive(Debug)]
pub(super) struct Unwritten<'a> {
    pub(super) last: Try<'a>,
    pub(super) first_sent: Moment,
    tries: usize,
    /// Whether a producer with the same `client.id` has written a later record to the partition.
    has_moved_on: bool,
    /// Whether the client has closed all its connections.
    has_exited: bool,
    /// Whether the client closed the connection without writing a later record on it.
    has_disconnected: bool,
}

impl Unwritten<'_> {
    fn is_retriable(&self) -> bool {
        self.last.attempt.error().is_none_or(ErrorCode::is_retriable)
    }

    /// Returns `true` if the send has failed for good, even if the producer keeps running.
    pub(super) fn is_final(&self) -> bool {
        !self.is_retriable() || self.has_moved_on
    }

    /// Returns `true` unless the producer may be about to retry.
    pub(super) fn is_abandoned(&self) -> bool {
        self.is_final() || self.has_exited || self.has_disconnected
    }

    /// Returns what the producer did after its first attempt, as the end of a sentence.
    pub(super) fn ending(&self) -> String {
        let attempts = count(self.tries, "attempt");
        match self.tries {
            _ if self.has_disconnected && self.is_retriable() => format!(" in {attempts}, and disconnected"),
            1 => ", and no retry arrived".to_owned(),
            _ if self.has_moved_on => format!(" in {attempts}, and continued with later records"),
            _ => format!(" in {attempts}"),
        }
    }

    /// Returns the fix if the application may have ignored a temporary error. A producer that
    /// disconnected during its retries may have been killed instead.
    pub(super) fn fix(&self) -> Option<Fix> {
        let attempt = self.last.attempt;
        let was_ignored = match attempt.error() {
            _ if attempt.is_transactional() || is_managed_by_streams(&attempt.client) => false,
            Some(ErrorCode::OutOfOrderSequenceNumber) => false,
            // The broker would reject the same record again.
            Some(
                ErrorCode::InvalidRecord
                | ErrorCode::InvalidTimestamp
                | ErrorCode::MessageTooLarge
                | ErrorCode::RecordListTooLarge,
            ) => return attempt.fault.is_some().then_some(Fix::HandleRejection),
            Some(error) if !error.is_retriable() => attempt.fault.is_some(),
            Some(_) if self.has_disconnected => self.tries == 1,
            _ => self.has_moved_on && !self.has_disconnected,
        };
        was_ignored.then_some(Fix::CheckSends)
    }
}

impl Producers {
    pub(crate) fn findings(&self, model: &Model, reads: &[Read<'_>]) -> Vec<Finding> {
        let records = link(&self.attempts);
        let mut incidents = reordered(model, &records);
        for tries in &records {
            let Some(&last) = tries.last() else { continue };
            let copies: Vec<_> = surviving(model, tries).collect();
            if copies.len() > 1 {
                incidents.push(duplicated(model, &copies));
            } else if copies.is_empty() && last.attempt.has_succeeded() {
                incidents.extend(lost(model, tries, last));
            }
        }
        for record in self.unwritten(model, &records) {
            incidents.push(match self.overtaken(record.last) {
                Some(incident) => Incident { ending: record.ending(), ..incident },
                None => not_retried(&record, self.committed_input(model, reads, &record)),
            });
        }
        let mut merged: SortedMap<_, Vec<&Incident<'_>>> = SortedMap::new();
        for it in &incidents {
            let key = (it.kind, it.severity, &it.attempt.client, &it.attempt.partition, &it.cause, it.fault);
            merged.entry(key).or_default().push(it);
        }
        merged.values().map(|same| finding(model, same)).chain(self.settings(model)).collect()
    }

    /// Returns the records whose last attempt failed, and that are not in the log.
    pub(super) fn unwritten<'a>(&self, model: &Model, records: &[Vec<Try<'a>>]) -> Vec<Unwritten<'a>> {
        // The time at which a new record that was acknowledged was last sent.
        let (mut by_client, mut by_connection) = (SortedMap::new(), SortedMap::new());
        for tries in records {
            if let [Try { attempt: first, .. }, ..] = tries[..]
                && tries.iter().any(|tried| tried.attempt.outcome == Outcome::Acknowledged)
            {
                by_client.insert((&first.client, &first.partition), first.sent);
                by_connection.insert(first.connection, first.sent);
            }
        }
        let exited = model.history.exited_clients();
        let mut unwritten = Vec::new();
        for tries in records {
            let Some(&last) = tries.last() else { continue };
            let Attempt { client, connection, partition, ended, outcome, .. } = last.attempt;
            if last.attempt.has_succeeded()
                || *outcome == Outcome::Pending
                || surviving(model, tries).next().is_some()
            {
                continue;
            }
            unwritten.push(Unwritten {
                last,
                first_sent: tries[0].attempt.sent,
                tries: tries.len(),
                has_moved_on: by_client.get(&(client, partition)).is_some_and(|sent| sent > ended),
                has_exited: model.history.closed_by(*connection).is_some() && exited.contains(client),
                has_disconnected: model.history.closed_by_client(*connection).is_some()
                    && by_connection.get(connection).is_none_or(|sent| sent < ended),
            });
        }
        unwritten
    }

    /// Returns the incident for a record of an idempotent producer's first batch, if that failed
    /// and the batch after it was written. A broker accepts any sequence number from a producer id
    /// that the partition has not seen (`ProducerAppendInfo.checkSequence`).
    fn overtaken<'a>(&self, last: Try<'a>) -> Option<Incident<'a>> {
        let first = last.attempt;
        let header = first.header.as_ref().filter(|it| it.has_producer_id() && !it.is_transactional())?;
        if header.base_sequence != 0 || !matches!(first.outcome, Outcome::Rejected(it) if it.is_retriable()) {
            return None;
        }
        let later = &self.attempts[self.attempts.partition_point(|it| it.sent <= first.sent)..];
        let next = later.iter().find(|it| {
            it.partition == first.partition
                && it.producer_id() == header.producer_id
                && it.outcome == Outcome::Acknowledged
        })?;
        let next = next.header.as_ref()?;
        (next.producer_epoch == header.producer_epoch && next.base_sequence > 0).then(|| {
            let cause = Cause::FirstBatchOvertaken { attempt: failure(first) };
            let fix = Some(Fix::OneRequestInFlight);
            let failed_send = Some(FailedSend { error: first.error(), is_final: true });
            Incident { failed_send, ..Incident::new(FindingKind::RecordNotRetried, last, cause, fix) }
        })
    }

    /// Returns one note for each client and weak setting. klamm's own client has no settings.
    fn settings(&self, model: &Model) -> impl Iterator<Item = Finding> {
        let mut first: SortedMap<(FindingKind, &StrBytes), &Attempt> = SortedMap::new();
        for attempt in self.attempts.iter().filter(|attempt| &*attempt.client != KLAMM_CLIENT) {
            if matches!(attempt.acks, 0 | 1) {
                first.entry((FindingKind::WeakAcks, &attempt.client)).or_insert(attempt);
            }
            if attempt.header.as_ref().is_some_and(|header| !header.has_producer_id()) {
                first.entry((FindingKind::NoIdempotence, &attempt.client)).or_insert(attempt);
            }
        }
        first.into_iter().map(|((kind, client), Attempt { acks, sent, partition, .. })| {
            let library = model.library(client);
            let (message, fix) = match kind {
                FindingKind::WeakAcks => (
                    format!("{client} uses acks={acks}, so a leader failure can lose its records"),
                    library.acks_all(),
                ),
                _ => (
                    format!("{client} is not idempotent, so a retry can duplicate or reorder its records"),
                    library.enable_idempotence(),
                ),
            };
            Finding::new(kind, Severity::Note, *sent, &message, Some(fix))
                .with_client(client)
                .with_partition(partition)
        })
    }
}

/// Iterates over the tries of a record that left a copy in the log.
fn surviving<'a>(model: &Model, tries: &[Try<'a>]) -> impl Iterator<Item = (Try<'a>, EntryId)> {
    tries.iter().filter_map(|tried| Some((*tried, tried.entry.filter(|id| model.logs[*id].survives())?)))
}

fn failure(attempt: &Attempt) -> FailedAttempt {
    FailedAttempt {
        broker: attempt.broker.0,
        error: attempt.other_error.or_else(|| attempt.error()).map(|error| error.name().to_owned()),
        is_for_other_partition: attempt.other_error.is_some(),
    }
}

/// Returns `true` if the application sent a record again, as opposed to its client library.
pub(super) fn is_resend(model: &Model, failed: Try<'_>, retry: Try<'_>) -> bool {
    let has_new_timestamp = model.library(&retry.attempt.client).keeps_timestamps()
        && failed.content.timestamp != retry.content.timestamp;
    has_new_timestamp
        || failed.attempt.error().or(failed.attempt.other_error).is_some_and(|error| !error.is_retriable())
}

/// Returns `true` if the producer stopped waiting for a response on an intact connection.
pub(super) fn has_timed_out(model: &Model, failed: &Attempt, retry: &Attempt) -> bool {
    match failed.outcome {
        Outcome::Pending => true,
        Outcome::NoResponse => {
            failed.ended > retry.sent
                || model.history.closed_by_client(failed.connection) == Some(failed.ended)
        }
        Outcome::Acknowledged | Outcome::Rejected(_) => false,
    }
}

fn duplicated<'a>(model: &Model, copies: &[(Try<'a>, EntryId)]) -> Incident<'a> {
    let ((first, _), (retry, entry)) = (copies[0], copies[1]);
    let library = model.library(&retry.attempt.client);
    let is_idempotent = retry.attempt.producer_id() >= 0;
    let by_application = is_resend(model, first, retry);
    let fix = if is_idempotent || by_application {
        Fix::IdempotentProcessing
    } else {
        library.enable_idempotence()
    };
    let timed_out = has_timed_out(model, first.attempt, retry.attempt);
    let cause =
        Cause::SentAgain { attempt: failure(first.attempt), timed_out, is_idempotent, by_application };
    let entries = copies.iter().map(|(_, entry)| *entry).collect();
    let at = model.logs[entry].appended;
    Incident { entries, at, ..Incident::new(FindingKind::RecordDuplicated, first, cause, Some(fix)) }
}

/// Returns the incident for a record that the producer considers written and that has no copy.
fn lost<'a>(model: &Model, tries: &[Try<'a>], last: Try<'a>) -> Option<Incident<'a>> {
    let Attempt { acks, broker, client, outcome, .. } = last.attempt;
    let acks_all = model.library(client).acks_all();
    let incident = |cause, fix| Incident {
        severity: Severity::Error,
        ..Incident::new(FindingKind::RecordLost, last, cause, fix)
    };
    let Some(id) = tries.iter().rev().find_map(|tried| tried.entry) else {
        let cause = Cause::NotWritten { broker: broker.0 };
        // Without a fault, the record may be invalid.
        let fix = model.has_faults().then_some(acks_all);
        return (*acks == 0 && *outcome != Outcome::Pending).then(|| incident(cause, fix));
    };
    let record = &model.logs[id];
    let Election { at, leader, leader_was_in_isr, fault, remedy, .. } =
        record.fate.loss().filter(|_| !record.aborted)?;
    let (acks, leader) = (*acks, leader.0);
    let incident = match acks {
        0 | 1 if record.readable.is_none() => incident(Cause::NotReplicated { acks, leader }, Some(acks_all)),
        _ => incident(Cause::LeaderWithoutRecord { acks, leader, leader_was_in_isr }, remedy),
    };
    Some(Incident { entries: vec![id], at, fault, ..incident })
}

fn not_retried<'a>(record: &Unwritten<'a>, input: Option<CommittedInput<'_>>) -> Incident<'a> {
    let attempt = record.last.attempt;
    // A transaction cannot commit, so the application receives an error. Without a fault, a record
    // that is not retriable is invalid.
    let is_expected = attempt.is_transactional() || (!record.is_retriable() && attempt.fault.is_none());
    let is_final = record.is_final();
    let failed_send = (!is_expected).then_some(FailedSend { error: attempt.error(), is_final });
    // Otherwise, the producer may be about to retry.
    let is_serious = !is_expected && (is_final || record.has_exited);
    let (cause, fix) = match input {
        Some(input) => (input.cause(failure(attempt)), input.fix),
        None => (Cause::SendFailed { attempt: failure(attempt) }, record.fix()),
    };
    Incident {
        severity: if is_serious { Severity::Warning } else { Severity::Note },
        failed_send,
        ending: record.ending(),
        ..Incident::new(FindingKind::RecordNotRetried, record.last, cause, fix)
    }
}

/// Returns the retried records that were written after a record that was sent later.
fn reordered<'a>(model: &Model, records: &[Vec<Try<'a>>]) -> Vec<Incident<'a>> {
    // Producers can share a client id, so only records on the same connection are compared. This
    // has the first log entry among the later records of each connection.
    let mut earliest: SortedMap<(_, &TopicPartition), EntryId> = SortedMap::new();
    let mut incidents = Vec::new();
    for tries in records.iter().rev() {
        let Some((written, entry)) = surviving(model, tries).min_by_key(|(_, id)| *id) else { continue };
        let partition = &written.attempt.partition;
        let keys = tries.iter().map(|tried| (tried.attempt.connection, partition));
        if tries.len() > 1
            && let Some(later) =
                keys.clone().filter_map(|key| earliest.get(&key)).min().filter(|it| **it < entry)
        {
            let (attempt, offset) = (failure(tries[0].attempt), model.logs[*later].offset);
            let by_application = is_resend(model, tries[0], written);
            let fix = if by_application {
                Some(Fix::ResendInOrder)
            } else {
                let fix = model.library(&written.attempt.client).enable_idempotence();
                (written.attempt.producer_id() < 0).then_some(fix)
            };
            let cause = Cause::Overtaken { attempt, offset, by_application };
            let incident = Incident::new(FindingKind::RecordsReordered, tries[0], cause, fix);
            incidents.push(Incident { entries: vec![entry], at: model.logs[entry].appended, ..incident });
        }
        for key in keys {
            earliest.entry(key).and_modify(|other| *other = entry.min(*other)).or_insert(entry);
        }
    }
    incidents.reverse();
    incidents
}

/// Merges incidents that differ only in their record.
fn finding(model: &Model, same: &[&Incident<'_>]) -> Finding {
    let Incident { kind, severity, attempt, content, at, cause, fault, fix, ending, .. } = same[0];
    let Attempt { client, partition, acks, .. } = attempt;
    let entries = model.logs.sorted(same.iter().flat_map(|incident| incident.entries.iter().copied()));
    let records = count(same.len(), "record");
    let place = if entries.is_empty() {
        partition.to_string()
    } else {
        format!("{partition} at {}", offsets(&entries))
    };
    let message = match kind {
        FindingKind::RecordLost if *acks == 0 => format!("{client} lost {records} sent to {place}"),
        FindingKind::RecordLost => {
            format!("{client} lost {} in {place}", count(same.len(), "acknowledged record"))
        }
        FindingKind::RecordDuplicated if entries.len() == 2 * same.len() => {
            format!("{client} wrote {records} twice to {place}")
        }
        FindingKind::RecordDuplicated => format!("{client} wrote {records} more than once to {place}"),
        FindingKind::RecordsReordered => format!("{client} wrote {records} out of order to {place}"),
        _ => format!("{client} failed to write {records} to {place}{ending}"),
    };
    let finding = Finding::new(*kind, *severity, *at, &message, *fix)
        .with_client(client)
        .with_partition(partition)
        .with_records(&entries, &model.schemas)
        .with_count(same.len())
        .with_cause(cause.clone(), model.faults.get(*fault));
    let failed_send =
        same.iter().filter_map(|incident| incident.failed_send).max_by_key(|send| send.is_final);
    let values = same.iter().map(|incident| incident.content.value).collect();
    Finding {
        record: Some(content.excerpt(&model.schemas, &partition.topic)),
        failed_send,
        values,
        ..finding
    }
}
