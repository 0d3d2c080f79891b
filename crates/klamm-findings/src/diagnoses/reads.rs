//! Diagnoses about a consumer that had a partition: why it got no records, or the wrong ones.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_common::trace::phrases::seconds;
use klamm_wire::{BatchIter, Request, Response, StrBytes};
use klamm_world::World;

use super::{Case, Diagnosis, Rank, Reader, between, consumer, note};
use crate::connections::Sent;
use crate::consumers::Read;
use crate::finding::{Finding, FindingKind};
use crate::logs::{Entry, EntryId, LogId};
use crate::observer::{Model, Moment, partition_of};
use crate::text::{count, offsets};

/// The timestamp with which ListOffsets requests the end of a log.
const LATEST_TIMESTAMP: i64 = -1;
/// The isolation level `read_committed`.
const READ_COMMITTED: i8 = 1;
/// The time within which a running consumer fetches the records that are available.
const FETCH_TIME: Duration = Duration::from_secs(2);
/// The time within which a running consumer commits. `auto.commit.interval.ms` is 5 s by default.
const COMMIT_TIME: Duration = Duration::from_secs(6);

/// A `read_committed` fetch that an open transaction holds back.
#[derive(Debug)]
struct Blocked {
    last_stable_offset: i64,
    since: Moment,
    released: Option<Moment>,
}

/// The settings and results of each client's Fetch and ListOffsets requests.
#[derive(Debug, Default)]
pub(super) struct Fetches {
    /// `fetch.min.bytes` and the maximum wait in milliseconds, if the client waits for more than
    /// one byte.
    minimums: BTreeMap<StrBytes, (i32, i32)>,
    asked_for_latest: BTreeSet<(StrBytes, TopicPartition)>,
    blocked: BTreeMap<(StrBytes, LogId), Blocked>,
    transactional_ids: BTreeMap<i64, StrBytes>,
}

impl Fetches {
    pub(super) fn on_request(&mut self, sent: &Sent) {
        match &sent.request {
            Request::Fetch(request) if request.min_bytes > 1 => {
                self.minimums.insert(sent.client.clone(), (request.min_bytes, request.max_wait_ms));
            }
            Request::ListOffsets(request) => {
                for topic in &request.topics {
                    let latest = topic.partitions.iter().filter(|data| data.timestamp == LATEST_TIMESTAMP);
                    let partitions =
                        latest.map(|data| TopicPartition::new(topic.name.0.clone(), data.partition_index));
                    self.asked_for_latest
                        .extend(partitions.map(|partition| (sent.client.clone(), partition)));
                }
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
                            .insert(key, Blocked { last_stable_offset, since: model.now, released: None });
                    }
                    Some(blocked) => drop(blocked.released.get_or_insert(model.now)),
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
                .or_else(|| self.stopped_at_record(read))
                .or_else(|| self.leftover_records(read))
                .or_else(|| self.leftover_offset(read))
                .or_else(|| self.not_committed(read))
        };
        current.filter_map(diagnose).collect()
    }

    /// Returns the notes about assigned partitions that are not fetched, for no known reason.
    pub(crate) fn unfetched_partitions(&self) -> Vec<Finding> {
        let (model, mut findings) = (self.model, BTreeMap::new());
        for (group, member) in self.evidence.groups.members() {
            let end = member.end(model);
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
                let finding = note(
                    FindingKind::PartitionNotFetched,
                    at,
                    &format!(
                        "{} has not fetched {}",
                        consumer(&member.client, Some(group)),
                        self.describe(log, &records)
                    ),
                    "the partition is assigned to it, but possibly it is paused, or the consumer has stopped polling",
                    "resume paused partitions, and continue to poll after an error",
                );
                let finding =
                    finding.with_client(&member.client).with_group(Some(group)).with_partition(partition);
                findings.insert((group, log), finding.with_records(&records, &model.schemas));
            }
        }
        findings.into_values().collect()
    }

    /// Returns the time at which a partition's consumer stopped, or the current time.
    fn end_of(&self, read: &Read<'_>) -> Moment {
        let members = read.group.and_then(|group| self.evidence.groups.0.get(group)).into_iter().flatten();
        let owners = members.filter(|member| member.was_assigned(&self.model.logs[read.log].partition));
        owners.map(|member| member.end(self.model)).max().or(read.disconnected).unwrap_or(self.model.now)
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

    /// Creates a diagnosis about these records, unless there are none. `message` has the predicate.
    fn about(
        &self,
        (read, records): (&Read<'_>, &[&Entry]),
        (kind, at): (FindingKind, Moment),
        message: impl FnOnce(String) -> String,
        [cause, fix]: [&str; 2],
    ) -> Option<Finding> {
        records.first()?;
        let message =
            format!("{} {}", consumer(read.client, read.group), message(self.describe(read.log, records)));
        let finding = note(kind, at, &message, cause, fix)
            .with_client(read.client)
            .with_group(read.group.map(|it| &**it));
        Some(
            finding
                .with_partition(&self.model.logs[read.log].partition)
                .with_records(records, &self.model.schemas),
        )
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
        let finding = self.about(
            (read, &records),
            (FindingKind::BlockedByTransaction, blocked.since),
            |records| format!("could not read {records}, because a transaction{owner} was open"),
            [
                &format!(
                    "with read_committed, it waits at the last stable offset, {}",
                    blocked.last_stable_offset
                ),
                "commit the transaction before you wait for its records",
            ],
        )?;
        Some((Rank::Likely, Finding { transactional_id: id.map(ToString::to_string), ..finding }))
    }

    fn held(&self, read: &Read<'_>) -> Option<Diagnosis> {
        let (bytes, wait_ms) = self.evidence.fetches.minimums.get(read.client)?;
        let records = self.unreceived(Reader::of(read), read.log, self.end_of(read));
        let finding = self.about(
            (read, &records),
            (FindingKind::FetchHeld, records.first()?.readable?),
            |records| format!("did not receive {records}, because its fetch.min.bytes is {bytes}"),
            [
                &format!("the broker holds a fetch until it has that many bytes, for up to {wait_ms} ms"),
                "reduce fetch.min.bytes or the maximum wait of a fetch",
            ],
        )?;
        Some((Rank::Likely, finding))
    }

    /// Finds the records of this test that precede the offset at which a new consumer started.
    fn started_at_end(&self, read: &Read<'_>) -> Option<Diagnosis> {
        let (logs, (offset, at)) = (&self.model.logs, read.uncommitted_start?);
        self.evidence
            .fetches
            .asked_for_latest
            .get(&(read.client.clone(), logs[read.log].partition.clone()))?;
        let skipped = logs.surviving(read.log, logs[read.log].start..offset).filter(|id| {
            self.is_in_test(logs[*id].appended)
                && !self.reads_of(Reader::of(read), read.log).any(|it| it.delivered.contains(id))
        });
        let finding = self.about(
            (read, &logs.sorted(skipped)),
            (FindingKind::RecordsSkipped, at),
            |records| format!("skipped {records}, because it started at the latest offset"),
            [
                &format!("it had no committed offset, and the log ended at offset {offset} by then"),
                "set auto.offset.reset=earliest, or write only after the consumer has a position",
            ],
        )?;
        Some((Rank::Likely, finding))
    }

    /// Returns the records that a consumer has received, and its group has not committed.
    fn uncommitted(&self, read: &Read<'_>) -> Vec<&'a Entry> {
        let committed =
            self.reads_of(Reader::of(read), read.log).map(Read::committed_offset).max().unwrap_or(0);
        let logs = &self.model.logs;
        logs.sorted(
            read.delivered.iter().copied().filter(|id| logs[*id].offset >= committed && logs[*id].survives()),
        )
    }

    /// A consumer sends its next fetch as soon as it has returned the records to the application.
    fn stopped_at_record(&self, read: &Read<'_>) -> Option<Diagnosis> {
        let received = read.last_delivery.filter(|at| *at > read.last_fetch && read.group.is_some())?;
        let wait = Some(between(received, self.end_of(read))).filter(|wait| *wait >= FETCH_TIME)?;
        let finding = self.about(
            (read, &self.uncommitted(read)),
            (FindingKind::ConsumerStuck, received),
            |records| format!("received {records}, and then stopped fetching, possibly because it cannot deserialize or handle a record"),
            [
                &format!("it stayed in the group for {} without fetching or committing", seconds(wait)),
                "check the consumer's deserializers and its log, and skip or dead-letter the records that fail",
            ],
        )?;
        Some((Rank::Likely, finding))
    }

    fn not_committed(&self, read: &Read<'_>) -> Option<Diagnosis> {
        let (received, end) = (read.last_delivery.filter(|_| read.group.is_some())?, self.end_of(read));
        // A consumer that has stopped has the finding `lag-left` instead.
        let wait =
            Some(between(received, end)).filter(|wait| *wait >= COMMIT_TIME && end == self.model.now)?;
        let finding = self.about(
            (read, &self.uncommitted(read)),
            (FindingKind::NotCommitted, received),
            |records| format!("received {records} {} ago, and has not committed", seconds(wait)),
            [
                "possibly its handler is blocked or keeps retrying, or it does not commit",
                "check the handler's log, and commit each partition",
            ],
        )?;
        let commits = self.reads.iter().any(|other| other.group == read.group && other.committed.is_some());
        Some((if commits { Rank::Possible } else { Rank::Weak }, finding))
    }

    /// Finds the records that a consumer received although they were meant for an earlier test.
    fn leftover_records(&self, read: &Read<'_>) -> Option<Diagnosis> {
        let logs = &self.model.logs;
        read.last_delivery.filter(|at| self.is_in_test(*at) && self.is_in_test(read.started))?;
        // Fan-out to several groups looks the same, apart from a write after the first has stopped.
        let is_predecessor = |other: &&Read<'a>| {
            let end = self.end_of(other);
            end < read.started && self.written(read.log).any(|record| record.appended > end)
        };
        let others = self.reads.iter().filter(|other| other.log == read.log && other.group != read.group);
        let previous = others.filter(|other| other.group.is_some()).rfind(is_predecessor);
        let is_old = |id: &EntryId| {
            !self.is_in_test(logs[*id].appended)
                || previous.is_some_and(|it| it.committed_offset() > logs[*id].offset)
        };
        let records = logs.sorted(read.delivered.iter().copied().filter(is_old));
        let cause = match previous.and_then(|it| it.group) {
            Some(group) if self.is_in_test(records.first()?.appended) => {
                format!("group {group} had already read them, and stopped")
            }
            _ => "they were written before this test started".to_owned(),
        };
        let finding = self.about(
            (read, &records),
            (FindingKind::LeftoverRecords, read.first_delivery?),
            |records| format!("received {records}, possibly from an earlier test"),
            [&cause, "give each test its own topics, or delete the records between tests"],
        )?;
        Some((Rank::Possible, finding))
    }

    /// Finds a consumer that resumed after all records, at an offset that an earlier one committed.
    fn leftover_offset(&self, read: &Read<'_>) -> Option<Diagnosis> {
        let (logs, (offset, committed)) = (&self.model.logs, read.committed?);
        let newcomer =
            self.evidence.groups.0.get(read.group?)?.last().filter(|member| member.joined > committed)?;
        let has_received =
            |other: &Read<'_>| other.group == read.group && other.last_delivery > Some(newcomer.joined);
        if read.resumed < newcomer.joined || self.reads.iter().any(has_received) {
            return None;
        }
        let finding = self.about(
            (read, &logs.sorted(logs.surviving(read.log, 0..offset))),
            (FindingKind::LeftoverOffsets, read.resumed),
            |records| format!("received nothing, because it resumed after {records}"),
            [
                &format!(
                    "an earlier consumer committed offset {offset}, so auto.offset.reset does not apply"
                ),
                "give each test its own group, or reset the group's offsets",
            ],
        )?;
        Some((Rank::Possible, finding))
    }
}
