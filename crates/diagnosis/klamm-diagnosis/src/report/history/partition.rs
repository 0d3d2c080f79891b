//! The history of one partition: its leaders, its records, and which replica had them when.

use std::ops::Range;

use klamm_common::{NodeId, TopicPartition};
use klamm_history::{ElectedLog, Fate};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_world::{ReplicaStatus, World};
use serde::Serialize;
use serde_json::{Value, json};

use super::decoded::DecodedPayloads;
use super::export::{Details, Point};
use super::groups::Changes;
use super::record::{Content, Preview, Record, Stored};
use super::requests::Requests;
use super::{Instant, set_value};

/// The maximum number of records to keep. The oldest ones are dropped.
const MAX_RECORDS: usize = 200_000;

/// A partition's state according to the controller.
#[derive(Debug, PartialEq, Serialize)]
struct Assignment {
    leader: Option<i32>,
    leader_epoch: i32,
    replicas: Vec<i32>,
    isr: Vec<i32>,
}

/// The log start offset, log end offset, high watermark and last stable offset of a replica.
type Offsets = [i64; 4];

/// A partition's history as the report reads it. A list of changes has the moment of each value.
#[derive(Serialize)]
pub(super) struct ExportedLog<'a> {
    assignments: &'a [(u32, Assignment)],
    replicas: SortedMap<i32, Vec<(u32, Offsets)>>,
    committed: Vec<(&'a str, &'a Changes)>,
    /// The records, ordered by offset and leader epoch.
    records: Vec<Preview>,
}

/// The latest known log of a replica.
#[derive(Debug)]
pub struct LastLog {
    /// The replica's offsets.
    pub status: ReplicaStatus,
    /// The offset, the leader epoch and the start of the value of the last records.
    pub records: Vec<(i64, i32, String)>,
}

/// The history of a partition.
#[derive(Debug)]
pub(super) struct Partition {
    pub(super) name: TopicPartition,
    created: u32,
    pub(super) deleted: Option<u32>,
    assignments: Vec<(u32, Assignment)>,
    replicas: SortedMap<NodeId, Vec<(u32, ReplicaStatus)>>,
    /// The records by offset and leader epoch.
    records: SortedMap<(i64, i32), Record>,
    /// The number of records that were appended, including those that are no longer kept.
    pub(super) appended: usize,
    /// The epoch of the latest broker that became the leader.
    epoch: i32,
    /// The brokers whose log may have changed other than by an append.
    pub(super) rewritten: SortedSet<NodeId>,
}

fn keys(offsets: Range<i64>) -> Range<(i64, i32)> {
    (offsets.start, i32::MIN)..(offsets.end.max(offsets.start), i32::MIN)
}

impl Partition {
    pub(super) fn new(name: TopicPartition, created: u32) -> Self {
        let (assignments, replicas, records, rewritten) = Default::default();
        Self {
            name,
            created,
            deleted: None,
            assignments,
            replicas,
            records,
            appended: 0,
            epoch: -1,
            rewritten,
        }
    }

    fn latest(&self, broker: NodeId) -> Option<ReplicaStatus> {
        self.replicas.get(&broker)?.last().map(|(_, status)| *status)
    }

    /// Reads the changes of the assignment and of the running replicas from the world.
    pub(super) fn update(&mut self, instant: &Instant<'_>, requests: &mut Requests) {
        let Instant { world, moment, .. } = *instant;
        let Some(status) = world.partition(&self.name.topic, self.name.partition) else { return };
        for (&broker, log) in &status.logs {
            let known_end = self.latest(broker).map_or(0, |known| known.log_end);
            let is_rewritten = self.rewritten.remove(&broker) || log.log_end < known_end;
            if is_rewritten || log.log_end > known_end {
                let first = if is_rewritten { 0 } else { known_end };
                let found = world.records(broker, &self.name.topic, self.name.partition, first, usize::MAX);
                let found = found.unwrap_or_default().into_iter();
                let found: Vec<_> =
                    found.map(|it| ((it.offset, it.leader_epoch), Content::from(it))).collect();
                if is_rewritten {
                    self.remove_missing(broker, &found, moment);
                }
                self.store(broker, found, moment, requests);
                self.attribute_to_transactions(world, broker, first, requests);
            }
            set_value(self.replicas.entry(broker).or_default(), moment, *log);
        }
        let ids = |brokers: &[NodeId]| brokers.iter().map(|broker| broker.0).collect();
        let assignment = Assignment {
            leader: status.leader.map(|leader| leader.0),
            leader_epoch: status.leader_epoch,
            replicas: ids(&status.replicas),
            isr: ids(&status.isr),
        };
        set_value(&mut self.assignments, moment, assignment);
    }

    /// Sets the transactional id of a broker's records from the offset `first` onwards.
    fn attribute_to_transactions(&mut self, world: &World, broker: NodeId, first: i64, requests: &Requests) {
        let ids = requests.transactional_ids();
        if ids.is_empty() {
            return;
        }
        let log = world.stored_log_from(broker, &self.name.topic, self.name.partition, first);
        for stored in log.into_iter().flat_map(|log| log.records) {
            if let Some(record) = self.records.get_mut(&(stored.offset, stored.leader_epoch)) {
                record.transaction = ids.get(&stored.producer_id).cloned();
            }
        }
    }

    /// Finds the first transaction of `id` that holds the leader's last stable offset below its
    /// high watermark, and does not end before the moment `since`. Returns the last moment at which
    /// it blocks, or `u32::MAX` if it never ends, and the offsets of its records.
    pub(super) fn blocked_by(&self, id: &str, since: u32) -> Option<(u32, Vec<i64>)> {
        let own = |broker: NodeId, offsets: Range<i64>, moment: u32| {
            let records = self.records.range(keys(offsets)).filter(move |(_, record)| {
                record.transaction.as_deref() == Some(id)
                    && !record.content.control
                    && record.brokers(moment).any(|other| other == broker)
            });
            records.map(|(&(offset, _), _)| offset)
        };
        let leader_at = |moment: u32| {
            let known = self.assignments.partition_point(|(from, _)| *from <= moment);
            self.assignments[..known].last()?.1.leader
        };
        // Each period in which the leader is blocked: its last moment, the leader and its offsets.
        let mut periods = Vec::new();
        for (&broker, changes) in &self.replicas {
            for (index, (_, log)) in changes.iter().enumerate() {
                let last = changes.get(index + 1).map_or(u32::MAX, |(next, _)| next - 1);
                let stable = log.last_stable_offset;
                if last >= since.saturating_sub(1)
                    && stable < log.high_watermark
                    && leader_at(last) == Some(broker.0)
                    && own(broker, stable..stable + 1, last).next().is_some()
                {
                    periods.push((last, broker, stable..log.log_end));
                }
            }
        }
        let first = periods.iter().map(|(.., offsets)| offsets.start).min()?;
        let of_first = periods.into_iter().filter(|(.., offsets)| offsets.start == first);
        let (last, leader, offsets) = of_first.max_by_key(|(last, ..)| *last)?;
        Some((last, own(leader, offsets, last).collect()))
    }

    /// Removes a broker's copies of all records that are not in `log`.
    fn remove_missing(&mut self, broker: NodeId, log: &[((i64, i32), Content)], moment: u32) {
        let is_missing = |key: &(i64, i32)| log.binary_search_by_key(key, |(key, _)| *key).is_err();
        for (_, record) in self.records.iter_mut().filter(|(key, _)| is_missing(key)) {
            for stored in record.stored.iter_mut().filter(|stored| stored.broker == broker) {
                stored.removed.get_or_insert(moment);
            }
        }
    }

    /// Adds records to a broker's log, unless it has them already.
    fn store(
        &mut self,
        broker: NodeId,
        found: Vec<((i64, i32), Content)>,
        moment: u32,
        requests: &mut Requests,
    ) {
        let oldest_kept = self.records.keys().next().copied().filter(|_| self.records.len() == MAX_RECORDS);
        // The request that carried the current record, and the end offset of its records.
        let mut carrier: Option<(u32, i64)> = None;
        for (key, content) in found.into_iter().filter(|(key, _)| Some(*key) >= oldest_kept) {
            let record = self.records.entry(key).or_insert_with(|| {
                self.appended += 1;
                let fate = Fate::of_append(key.1 < self.epoch, moment);
                Record { content, stored: Vec::new(), fate, request: None, transaction: None }
            });
            if !record.brokers(moment).any(|other| other == broker) {
                record.stored.push(Stored { broker, added: moment, removed: None });
                if record.request.is_none() {
                    let claim = || requests.claim(broker, &self.name, key, &record.content);
                    carrier = carrier.filter(|(_, end)| key.0 < *end).or_else(claim);
                    record.request = carrier.map(|(id, _)| id);
                }
            }
            if self.records.len() > MAX_RECORDS {
                self.records.pop_first();
            }
        }
    }

    /// Adds the records that a broker appended in the instant in which it stopped. Its log cannot
    /// be read anymore, so they come from the Produce request or from the other replicas.
    pub(super) fn append_while_stopping(
        &mut self,
        broker: NodeId,
        offsets: Range<i64>,
        moment: u32,
        requests: &mut Requests,
    ) {
        let Some(latest) = self.latest(broker) else { return };
        let sent = Content::decode(&requests.unappended(broker, &self.name).unwrap_or_default(), usize::MAX);
        if i64::try_from(sent.len()) == Ok(offsets.end - offsets.start) {
            let keys = offsets.clone().map(|offset| (offset, latest.leader_epoch));
            self.store(broker, keys.zip(sent).collect(), moment, requests);
        } else {
            for (_, record) in
                self.records.range_mut(keys(offsets.clone())).filter(|(_, it)| !it.fate.is_lost())
            {
                record.stored.push(Stored { broker, added: moment, removed: None });
            }
        }
        let status = ReplicaStatus { log_end: offsets.end, ..latest };
        set_value(self.replicas.entry(broker).or_default(), moment, status);
    }

    /// Marks the records that a new leader does not have. Its log ends at `end`.
    pub(super) fn elect(&mut self, world: &World, (leader, epoch): (NodeId, i32), end: i64, moment: u32) {
        let log = ElectedLog::read(world, leader, &self.name, end);
        let Some(log) = log.filter(|_| epoch >= self.epoch) else { return };
        self.epoch = epoch;
        for (&(offset, of), record) in self.records.iter_mut().filter(|((_, of), _)| *of < epoch) {
            record.fate.update(log.presence(offset, of), moment);
        }
    }

    /// Returns the latest known log of a replica, with its last `limit` records.
    pub(super) fn last_log(&self, broker: NodeId, limit: usize) -> Option<LastLog> {
        let log = self.latest(broker)?;
        let first = log.log_end.saturating_sub(limit.try_into().ok()?).max(log.log_start);
        let records = self.records.range(keys(first..log.log_end));
        let records = records.filter(|(_, record)| record.brokers(u32::MAX).any(|other| other == broker));
        let records = records.map(|(&(offset, epoch), record)| (offset, epoch, record.label())).collect();
        Some(LastLog { status: log, records })
    }

    /// Returns what does not depend on the moment.
    pub(super) fn overview(&self) -> Value {
        json!({
            "topic": &*self.name.topic,
            "partition": self.name.partition,
            "created": self.created,
            "deleted": self.deleted,
            "records": self.appended,
            "omitted_records": self.appended - self.records.len(),
        })
    }

    /// Returns everything that depends on the moment, and adds the whole records to `details`.
    pub(super) fn export<'a>(
        &'a self,
        committed: Vec<(&'a str, &'a Changes)>,
        decoded: &DecodedPayloads,
        details: &mut Details<'_>,
        point: &dyn Fn(u32) -> Point,
    ) -> ExportedLog<'a> {
        let replicas = self.replicas.iter().map(|(broker, changes)| {
            let offsets = |log: &ReplicaStatus| {
                [log.log_start, log.log_end, log.high_watermark, log.last_stable_offset]
            };
            (broker.0, changes.iter().map(|(moment, log)| (*moment, offsets(log))).collect())
        });
        let records = self.records.iter().map(|(&(offset, epoch), record)| {
            record.preview(offset, epoch, decoded, details.push(&record.details(decoded, point)))
        });
        ExportedLog {
            assignments: &self.assignments,
            replicas: replicas.collect(),
            committed,
            records: records.collect(),
        }
    }
}
