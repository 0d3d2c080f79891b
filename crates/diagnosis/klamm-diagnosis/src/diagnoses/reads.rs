//! Diagnoses about a consumer that had a partition: why it got no records, or the wrong ones.

use std::time::Duration;

use klamm_common::WaitReason;
use klamm_common::trace::phrases::seconds;
use klamm_sorted::SortedMap;
use klamm_wire::{ApiKey, Compression};

use super::{Case, Diagnosis, Rank, Reader, between, consumer, note};
use crate::cause::{Cause, codec_clause};
use crate::consumers::Read;
use crate::finding::{Finding, FindingKind, Severity};
use crate::fix::Fix;
use crate::library::Library;
use crate::logs::{Entry, EntryId, LogId};
use crate::text::{count, offsets};
use klamm_history::Moment;

/// The time within which a running consumer fetches the records that are available.
pub(super) const FETCH_TIME: Duration = Duration::from_secs(2);

/// What a diagnosis states about a consumer.
pub(super) struct Statement {
    pub(super) kind: FindingKind,
    pub(super) at: Moment,
    /// The message after the consumer's name.
    pub(super) predicate: String,
    pub(super) cause: String,
    pub(super) fix: Option<Fix>,
}

impl<'a> Case<'a> {
    pub(super) fn read_diagnoses(&self) -> Vec<Diagnosis> {
        let current = self.reads.iter().filter(|read| self.is_in_test(self.end_of(read)));
        let diagnose = |read: &Read<'a>| {
            self.blocked(read)
                .or_else(|| self.held(read))
                .or_else(|| self.started_at_end(read))
                .or_else(|| self.consumer_stopped(read))
                .or_else(|| self.stopped_at_record(read))
                .or_else(|| self.commit_moved_back(read))
                .or_else(|| self.commit_too_low(read))
                .or_else(|| self.leftover_records(read))
                .or_else(|| self.leftover_offset(read))
                .or_else(|| self.not_committed(read))
        };
        current.filter_map(diagnose).collect()
    }

    /// Returns the notes about assigned partitions that are not fetched, for no known reason.
    pub(crate) fn unfetched_partitions(&self) -> Vec<Finding> {
        let (model, mut findings) = (self.model, SortedMap::new());
        for (group, member) in self.members() {
            let end = member.end(&model.history);
            let Some((assigned, partitions)) = member.assignment_at(end) else { continue };
            for (log, partition) in partitions
                .iter()
                .filter_map(|partition| Some((model.logs.find_latest(partition)?, partition)))
            {
                let end = model.logs[log].deleted.map_or(end, |at| at.min(end));
                let mut records = self.unreceived(Reader::Group(group), log, end);
                records.retain(|record| {
                    record.readable.is_some_and(|at| between(at.max(*assigned), end) >= FETCH_TIME)
                });
                let is_explained = |read: &Read<'a>| {
                    self.blocked(read)
                        .or_else(|| self.held(read))
                        .or_else(|| self.stopped_at_record(read))
                        .is_some()
                };
                let Some(at) = records.first().and_then(|record| record.readable) else { continue };
                if self.reads_of(Reader::Group(group), log).any(is_explained) {
                    continue;
                }
                let message = format!(
                    "{} has not fetched {}",
                    consumer(member.client(), Some(group)),
                    self.describe(log, &records)
                );
                let finding =
                    Finding::new(FindingKind::PartitionNotFetched, Severity::Note, at, &message, None)
                        .with_cause(Cause::NotFetched { may_be_unreachable: model.has_faults() }, None)
                        .with_client(member.client())
                        .with_group(Some(group))
                        .with_partition(partition);
                findings.insert((group, log), finding.with_records(&records, &model.schemas));
            }
        }
        findings.into_values().collect()
    }

    /// Returns the time at which a partition's consumer stopped, or the current time.
    pub(super) fn end_of(&self, read: &Read<'a>) -> Moment {
        read.group
            .and_then(|group| self.index.end_of_owners(group, &self.model.logs[read.log].partition))
            .or(read.disconnected)
            .unwrap_or_else(|| self.model.now())
    }

    /// Formats records as `2 records of orders-0 at offsets 1 and 2`.
    pub(super) fn describe(&self, log: LogId, records: &[&Entry]) -> String {
        format!(
            "{} of {} at {}",
            count(records.len(), "record"),
            self.model.logs[log].partition,
            offsets(records)
        )
    }

    /// Creates a diagnosis about a consumer and some records of its partition.
    pub(super) fn about(&self, read: &Read<'a>, records: &[&Entry], statement: Statement) -> Finding {
        let Statement { kind, at, predicate, cause, fix } = statement;
        let message = format!("{} {predicate}", consumer(read.client, read.group));
        note(kind, at, &message, &cause, fix)
            .with_client(read.client)
            .with_group(read.group.map(|group| &**group))
            .with_partition(&self.model.logs[read.log].partition)
            .with_records(records, &self.model.schemas)
    }

    /// Like [`Case::about`], for a cause in any one of the records. An excerpt would blame the
    /// first.
    pub(super) fn about_one_of(&self, read: &Read<'a>, records: &[&Entry], statement: Statement) -> Finding {
        let finding = self.about(read, records, statement);
        Finding { record: finding.record.clone().filter(|_| records.len() == 1), ..finding }
    }

    /// Finds a `read_committed` consumer whose partition had an open transaction when it stopped.
    fn blocked(&self, read: &Read<'a>) -> Option<Diagnosis> {
        let mut connections = read.connections.iter().filter_map(|id| self.model.history.connection(*id));
        connections.find(|connection| connection.reads_committed)?;
        // The test's teardown may have ended the transaction since.
        let end = self.end_of(read);
        let is_open = |record: &&Entry| {
            self.producers.transactional_id(record.producer_id).is_some()
                && record.decided.is_none_or(|at| at > end)
        };
        let records = self.model.logs.appended(read.log, read.committed_offset());
        let records = records.filter(|record| record.readable.is_some_and(|at| at < end));
        let records = Vec::from_iter(records.skip_while(|record| !is_open(record)));
        let first = records.first()?;
        let id = self.producers.transactional_id(first.producer_id)?;
        let described = self.describe(read.log, &records);
        let statement = Statement {
            kind: FindingKind::BlockedByTransaction,
            at: first.readable?.max(read.started),
            predicate: format!("could not read {described}, because a transaction of {id} was open"),
            cause: format!("with read_committed, it waits at the last stable offset, {}", first.offset),
            // After a fault, the producer may be trying to commit.
            fix: (!self.model.has_faults()).then_some(Fix::CommitTransactionFirst),
        };
        let finding = self.about(read, &records, statement);
        Some((Rank::Likely, Finding { transactional_id: Some(id.to_string()), ..finding }))
    }

    /// Finds the uncommitted records for which a broker has held a fetch because of
    /// `fetch.min.bytes`.
    fn held(&self, read: &Read<'a>) -> Option<Diagnosis> {
        let (logs, end) = (&self.model.logs, self.end_of(read));
        let connection = self.model.history.connection(*read.connections.last()?)?;
        let WaitReason::Records { min_bytes: min_bytes @ 2.. } = connection.wait.as_ref()?.reason else {
            return None;
        };
        let requests = connection.finished().chain(connection.pending());
        let max_wait = requests.filter(|request| request.api == ApiKey::Fetch).last()?.max_wait;
        // The application can give up while its consumer stays until the fetch returns.
        let is_held = |id: &EntryId| {
            let received = read.delivered.get(id).map(|received| received.first);
            let wait = logs[*id].readable.map(|at| between(at.max(read.started), received.unwrap_or(end)));
            let shortest = if received.is_some() { FETCH_TIME } else { Duration::ZERO };
            wait.is_some_and(|wait| shortest < wait && wait <= max_wait + FETCH_TIME)
        };
        let start = read.committed_offset().max(read.uncommitted_start.map_or(0, |(offset, _)| offset));
        let records = logs.sorted(logs.surviving(read.log, start..i64::MAX).filter(is_held));
        let described = self.describe(read.log, &records);
        let statement = Statement {
            kind: FindingKind::FetchHeld,
            at: records.first().filter(|_| max_wait >= FETCH_TIME)?.readable?,
            predicate: format!("waited for {described}, because its fetch.min.bytes is {min_bytes}"),
            cause: format!(
                "the broker holds a fetch until it has that many bytes, for up to {}",
                seconds(max_wait)
            ),
            fix: Some(Fix::FetchMinBytes),
        };
        Some((Rank::Likely, self.about(read, &records, statement)))
    }

    /// Finds the records of this test that precede the offset at which a new consumer started.
    fn started_at_end(&self, read: &Read<'a>) -> Option<Diagnosis> {
        let (logs, (offset, at)) = (&self.model.logs, read.uncommitted_start?);
        if !self.consumers.is_latest_offset(read.client, read.log, offset) {
            return None;
        }
        let skipped = logs.surviving(read.log, logs[read.log].start..offset).filter(|id| {
            self.is_in_test(logs[*id].appended)
                && !self.reads_of(Reader::of(read), read.log).any(|it| it.delivered.contains_key(id))
        });
        let records = logs.sorted(skipped);
        records.first()?;
        let statement = Statement {
            kind: FindingKind::RecordsSkipped,
            at,
            predicate: format!(
                "skipped {}, because it started at the latest offset",
                self.describe(read.log, &records)
            ),
            cause: format!(
                "it used no committed offset, and the log ended at offset {offset} when it reset its position or sought to the end"
            ),
            fix: Some(self.model.library(read.client).start_at_earliest()),
        };
        Some((Rank::Likely, self.about(read, &records, statement)))
    }

    /// A consumer sends its next fetch as soon as it has returned the records to the application.
    fn stopped_at_record(&self, read: &Read<'a>) -> Option<Diagnosis> {
        let received = read.last_delivery.filter(|at| *at > read.last_fetch && read.group.is_some())?;
        let wait = Some(between(received, self.end_of(read))).filter(|wait| *wait >= FETCH_TIME)?;
        let records = self.uncommitted(read);
        records.first()?;
        let codec = codec_clause(read.doubtful_codec.map(Compression::name));
        let has_sent_commit =
            read.ineffective_commit.is_some() || read.committed.is_some_and(|(_, at)| at > received);
        let omission = if has_sent_commit { "did not fetch" } else { "neither fetched nor committed" };
        let statement = Statement {
            kind: FindingKind::ConsumerStuck,
            at: received,
            predicate: format!(
                "received {}, and then {omission} for {}",
                self.describe(read.log, &records),
                seconds(wait)
            ),
            cause: format!(
                "possibly it cannot deserialize or handle a record, its handler is slow, or it has stopped polling{codec}"
            ),
            fix: None,
        };
        let finding = self.about_one_of(read, &records, statement);
        // The Python clients fetch only when the application wants more records, and it may have
        // all.
        let may_be_done = self.model.library(read.client) == Library::Python
            && read.doubtful_codec.is_none()
            && self.unreceived(Reader::of(read), read.log, self.end_of(read)).is_empty();
        (!may_be_done).then_some((Rank::Likely, finding))
    }
}
