//! Diagnoses about a consumer that had a partition: why it got no records, or the wrong ones.

use std::time::Duration;

use klamm_common::trace::phrases::seconds;
use klamm_sorted::SortedMap;
use klamm_wire::{BatchIter, Request, Response, StrBytes};
use klamm_world::World;

use super::{Case, Diagnosis, Rank, Reader, between, consumer, note};
use crate::cause::Cause;
use crate::consumers::{Read, failing_record};
use crate::finding::{Finding, FindingKind, Severity};
use crate::fix::Fix;
use crate::library::Library;
use crate::logs::{Entry, LogId};
use crate::observer::{Model, partition_of};
use crate::text::{count, offsets};
use klamm_history::Moment;
use klamm_history::Sent;

/// The isolation level `read_committed`.
const READ_COMMITTED: i8 = 1;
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

/// The latest Fetch request of a client that waits for more than one byte.
#[derive(Debug)]
struct Minimum {
    bytes: i32,
    max_wait: Duration,
    sent: Moment,
}

/// A `read_committed` fetch that an open transaction holds back.
#[derive(Debug)]
struct Blocked {
    last_stable_offset: i64,
    since: Moment,
    released: Option<Moment>,
}

/// The settings and results of each client's Fetch requests.
#[derive(Debug, Default)]
pub(super) struct Fetches {
    minimums: SortedMap<StrBytes, Minimum>,
    blocked: SortedMap<(StrBytes, LogId), Blocked>,
    transactional_ids: SortedMap<i64, StrBytes>,
}

impl Fetches {
    pub(super) fn on_request(&mut self, sent: &Sent) {
        match &sent.request {
            Request::Fetch(request) if request.min_bytes > 1 => {
                let max_wait = Duration::from_millis(request.max_wait_ms.unsigned_abs().into());
                let minimum = Minimum { bytes: request.min_bytes, max_wait, sent: sent.at };
                self.minimums.insert(sent.client.clone(), minimum);
            }
            Request::Produce(request) => {
                let mut records = request
                    .topic_data
                    .iter()
                    .flat_map(|it| &it.partition_data)
                    .filter_map(|it| it.records.clone());
                if let Some(id) = &request.transactional_id
                    && let Some(Ok(batch)) = records.next().and_then(|records| BatchIter::new(records).next())
                {
                    self.transactional_ids.insert(batch.header.producer_id, id.0.clone());
                }
            }
            _ => {}
        }
    }

    pub(super) fn on_response(&mut self, model: &Model, world: &World, sent: &Sent, response: &Response) {
        let (Request::Fetch(request), Response::Fetch(response)) = (&sent.request, response) else { return };
        for topic in response.topics.iter().filter(|_| request.isolation_level == READ_COMMITTED) {
            for data in topic.partitions.iter().filter(|data| data.last_stable_offset >= 0) {
                let partition = partition_of(world, &topic.topic, topic.topic_id, data.partition);
                let Some(key) = model.logs.find(&partition).map(|log| (sent.client.clone(), log)) else {
                    continue;
                };
                let last_stable_offset = data.last_stable_offset;
                match self.blocked.get_mut(&key) {
                    Some(blocked) if blocked.last_stable_offset == last_stable_offset => {}
                    _ if last_stable_offset < data.high_watermark => {
                        self.blocked
                            .insert(key, Blocked { last_stable_offset, since: model.now(), released: None });
                    }
                    Some(blocked) => drop(blocked.released.get_or_insert_with(|| model.now())),
                    None => {}
                }
            }
        }
    }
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
                .or_else(|| self.commit_too_low(read).filter(|(rank, _)| *rank == Rank::Likely))
                .or_else(|| self.leftover_records(read))
                .or_else(|| self.leftover_offset(read))
                .or_else(|| self.commit_too_low(read))
                .or_else(|| self.closed_early(read))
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
                let may_be_unreachable = model.has_faults();
                let obstacle = self.obstacle(member.client(), Some(group), log, at);
                let fix = (!may_be_unreachable).then_some(Fix::ResumeOrKeepPolling);
                let message = format!(
                    "{} has not fetched {}",
                    consumer(member.client(), Some(group)),
                    self.describe(log, &records)
                );
                let finding =
                    Finding::new(FindingKind::PartitionNotFetched, Severity::Note, at, &message, fix);
                let finding = match obstacle {
                    Some(obstacle) => obstacle.explain(model, finding),
                    None => finding.with_cause(Cause::NotFetched { may_be_unreachable }, None),
                };
                let finding =
                    finding.with_client(member.client()).with_group(Some(group)).with_partition(partition);
                findings.insert((group, log), finding.with_records(&records, &model.schemas));
            }
        }
        findings.into_values().collect()
    }

    /// Returns the time at which a partition's consumer stopped, or the current time.
    pub(super) fn end_of(&self, read: &Read<'_>) -> Moment {
        let members = read.group.into_iter().flat_map(|group| self.members_of(group));
        let owners = members.filter(|member| member.was_assigned(&self.model.logs[read.log].partition));
        owners
            .map(|member| member.end(&self.model.history))
            .max()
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
    pub(super) fn about(&self, read: &Read<'_>, records: &[&Entry], statement: Statement) -> Finding {
        let Statement { kind, at, predicate, cause, fix } = statement;
        let message = format!("{} {predicate}", consumer(read.client, read.group));
        note(kind, at, &message, &cause, fix)
            .with_client(read.client)
            .with_group(read.group.map(|group| &**group))
            .with_partition(&self.model.logs[read.log].partition)
            .with_records(records, &self.model.schemas)
    }

    fn blocked(&self, read: &Read<'_>) -> Option<Diagnosis> {
        let (Fetches { blocked, transactional_ids, .. }, end) = (&self.evidence.fetches, self.end_of(read));
        let blocked = blocked.get(&(read.client.clone(), read.log))?;
        if blocked.released.is_some_and(|at| at < end) {
            return None;
        }
        // The test's teardown may have aborted them.
        let records = self.model.logs.appended(read.log, blocked.last_stable_offset);
        let records = Vec::from_iter(records.filter(|record| record.appended < end));
        let id = transactional_ids.get(&records.first()?.producer_id);
        let owner = id.map(|id| format!(" of {id}")).unwrap_or_default();
        let statement = Statement {
            kind: FindingKind::BlockedByTransaction,
            at: blocked.since,
            predicate: format!(
                "could not read {}, because a transaction{owner} was open",
                self.describe(read.log, &records)
            ),
            cause: format!(
                "with read_committed, it waits at the last stable offset, {}",
                blocked.last_stable_offset
            ),
            // After a fault, the producer may be trying to commit.
            fix: (!self.model.has_faults()).then_some(Fix::CommitTransactionFirst),
        };
        let finding = self.about(read, &records, statement);
        Some((Rank::Likely, Finding { transactional_id: id.map(ToString::to_string), ..finding }))
    }

    fn held(&self, read: &Read<'_>) -> Option<Diagnosis> {
        let Minimum { bytes, max_wait, sent } = self.evidence.fetches.minimums.get(read.client)?;
        let (logs, end) = (&self.model.logs, self.end_of(read));
        let mut records = self.unreceived(Reader::of(read), read.log, end);
        let is_fetching = between(*sent, end) <= *max_wait + FETCH_TIME;
        let mut predicate = format!("did not receive {}", self.describe(read.log, &records));
        if records.is_empty() || !is_fetching {
            // The application can give up while its consumer stays until the fetch returns.
            let mut late = Vec::new();
            let mut longest = Duration::ZERO;
            for (&id, received) in read.delivered {
                let wait = between(logs[id].readable?.max(read.started), received.first);
                let was_held =
                    FETCH_TIME <= wait && wait <= *max_wait + FETCH_TIME && *max_wait >= FETCH_TIME;
                if was_held && logs[id].offset >= read.committed_offset() && self.is_in_test(received.first) {
                    late.push(id);
                    longest = longest.max(wait);
                }
            }
            records = logs.sorted(late);
            predicate = format!("waited {} for {}", seconds(longest), self.describe(read.log, &records));
        }
        let statement = Statement {
            kind: FindingKind::FetchHeld,
            at: records.first()?.readable?,
            predicate: format!("{predicate}, because its fetch.min.bytes is {bytes}"),
            cause: format!(
                "the broker holds a fetch until it has that many bytes, for up to {}",
                seconds(*max_wait)
            ),
            fix: Some(Fix::FetchMinBytes),
        };
        Some((Rank::Likely, self.about(read, &records, statement)))
    }

    /// Finds the records of this test that precede the offset at which a new consumer started.
    fn started_at_end(&self, read: &Read<'_>) -> Option<Diagnosis> {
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
    fn stopped_at_record(&self, read: &Read<'_>) -> Option<Diagnosis> {
        let received = read.last_delivery.filter(|at| *at > read.last_fetch && read.group.is_some())?;
        let wait = Some(between(received, self.end_of(read))).filter(|wait| *wait >= FETCH_TIME)?;
        let records = self.uncommitted(read);
        records.first()?;
        let (codec, fix) = failing_record(read.doubtful_codec);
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
            // Without a codec, the causes are too different for one fix.
            fix: read.doubtful_codec.map(|_| fix),
        };
        let finding = self.about(read, &records, statement);
        if let Some(obstacle) = self.obstacle(read.client, read.group, read.log, received) {
            return Some((Rank::Likely, obstacle.explain(self.model, finding)));
        }
        // The Python clients fetch only when the application wants more records, and it may have
        // all.
        let may_be_done = self.model.library(read.client) == Library::Python
            && read.doubtful_codec.is_none()
            && self.unreceived(Reader::of(read), read.log, self.end_of(read)).is_empty();
        Some((if may_be_done { Rank::Weak } else { Rank::Likely }, finding))
    }
}
