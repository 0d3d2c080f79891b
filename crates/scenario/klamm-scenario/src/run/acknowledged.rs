//! Compares acknowledged records with the leaders' logs, to find losses and duplicates.
//!
//! A record's status changes only on evidence. There is none while its partition has no running
//! leader, or once retention, compaction or the deletion of its topic has removed it.

use std::collections::BTreeMap;

use klamm_common::{NodeId, TopicPartition};
use klamm_history::{Fate, Presence};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::Uuid;
use klamm_world::fault::DiskFault;
use klamm_world::{Fault, LogRecord, PartitionStatus, ReplicaStatus, World};

use super::fates::NamedRecord;
use super::rewrites::Rewrites;
use super::touched::Touched;
use crate::backend::Backend;
use crate::report::{AffectedRecords, ChangedRecord, RecordChange, RecordStatus};

/// A record that a producer has sent.
#[derive(Debug, Clone)]
pub(super) struct SentRecord {
    pub(super) producer: String,
    pub(super) name: String,
    pub(super) partition: TopicPartition,
    /// The topic's id when the step queued the record, if it had one.
    pub(super) topic_id: Option<Uuid>,
    pub(super) content: Content,
    /// The record's timestamp in each Produce request that carried it.
    pub(super) attempts: Vec<i64>,
}

/// The key and value of a record.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Content {
    pub(super) key: Option<Vec<u8>>,
    pub(super) value: Option<Vec<u8>>,
}

/// A step in a record's life, as its producer reports it.
#[derive(Debug, Clone)]
pub(super) enum RecordEvent {
    /// The record was sent for the first time.
    Sent(SentRecord),
    /// A broker acknowledged the record at this offset, and its transaction, if any, has committed.
    Acknowledged { record: SentRecord, offset: i64 },
}

/// The acknowledged records of a run, by partition.
#[derive(Debug, Clone, Default)]
pub(super) struct AcknowledgedRecords {
    partitions: SortedMap<TopicPartition, TrackedPartition>,
    /// The partitions whose records have not been compared with their current logs.
    due: Touched,
}

#[derive(Debug, Clone, Default)]
struct TrackedPartition {
    records: Vec<TrackedRecord>,
    sends: BTreeMap<Content, Sends>,
    /// The index in `records` of the latest retried record with each content.
    retried: BTreeMap<Content, usize>,
    /// The number of records that have been checked for a missing topic id.
    identified: usize,
    /// The latest comparison with each broker that has been the leader.
    compared: SortedMap<NodeId, Comparison>,
    /// The number of [`Comparison::log_id`]s that have been assigned.
    log_ids: u64,
}

/// The records that were sent with one content.
#[derive(Debug, Clone)]
struct Sends {
    count: u32,
    /// The end offsets before the first send, by [`Comparison::log_id`]. No copy is below them.
    log_ends: SortedMap<u64, i64>,
}

/// A comparison of a partition's records with a leader's log.
#[derive(Debug, Clone, Copy)]
struct Comparison {
    version: LogVersion,
    /// An id that stays the same while the log only grows.
    log_id: u64,
    /// The number of records at that time.
    records: usize,
    log_end: i64,
    /// The offset below which the log had all these records, or `None` if it lacked one. As long as
    /// that part is unchanged, the comparison also holds when the broker leads again.
    has_all_below: Option<i64>,
}

#[derive(Debug, Clone)]
struct TrackedRecord {
    sent: SentRecord,
    offset: i64,
    /// The highest leader epoch at the acknowledgement. A batch with a higher one is another write.
    max_leader_epoch: Option<i32>,
    /// Whether the topic's id is unknown only because no controller has been active since.
    awaits_topic_id: bool,
    fate: Fate<()>,
    /// The offsets of the record's copies, if it is duplicated.
    copies: Vec<i64>,
}

/// What identifies the records of a leader's log, apart from deletions and appends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct LogVersion {
    leader: NodeId,
    leader_epoch: i32,
    incarnation: u32,
    topic_id: Option<Uuid>,
}

/// The part of a leader's log that can contain the tracked records.
struct LeaderLog {
    status: ReplicaStatus,
    /// The records in offset order, or `None` if the disk has a fault.
    records: Option<Vec<LogRecord>>,
}

/// Returns the current id of a topic.
pub(super) fn topic_id(world: &World, partition: &TopicPartition) -> Option<Uuid> {
    world.metadata()?.topics.id(&partition.topic)
}

impl AcknowledgedRecords {
    /// Tracks events. An acknowledgement must be passed as soon as its producer has received it.
    pub(super) fn on_events(&mut self, backend: &impl Backend, events: Vec<RecordEvent>) {
        for event in events {
            backend.with_world(|world| self.on_event(world, event));
        }
    }

    /// Drops the comparisons with the parts of logs that a step has rewritten.
    pub(super) fn forget(&mut self, rewrites: &Rewrites, touched: &Touched) {
        touched.visit(&mut self.partitions, |partition, tracked| {
            tracked.compared.retain(|broker, compared| {
                let unchanged: i64 = rewrites.unchanged_below(partition, *broker);
                if unchanged >= compared.log_end {
                    return true;
                }
                tracked.log_ids += 1;
                compared.log_id = tracked.log_ids;
                compared.log_end = unchanged;
                compared.has_all_below.is_some_and(|end| end <= unchanged)
            });
        });
    }

    /// Makes the next [`Self::take_changes`] compare the records of these partitions.
    pub(super) fn compare_again(&mut self, touched: Touched) {
        self.due.append(touched);
    }

    fn on_event(&mut self, world: &World, event: RecordEvent) {
        let (RecordEvent::Sent(record) | RecordEvent::Acknowledged { record, .. }) = &event;
        self.due.insert(&record.partition);
        match event {
            RecordEvent::Sent(record) => {
                let tracked = self.partitions.entry(record.partition).or_default();
                let log_ends = tracked.compared.values().map(|log| (log.log_id, log.log_end)).collect();
                tracked.sends.entry(record.content).or_insert(Sends { count: 0, log_ends }).count += 1;
            }
            RecordEvent::Acknowledged { record: mut sent, offset } => {
                sent.topic_id = sent.topic_id.or_else(|| topic_id(world, &sent.partition));
                let status = world.partition(&sent.partition.topic, sent.partition.partition);
                let max_leader_epoch = status.as_ref().map(max_leader_epoch);
                let tracked = self.partitions.entry(sent.partition.clone()).or_default();
                if sent.attempts.len() > 1 {
                    tracked.retried.insert(sent.content.clone(), tracked.records.len());
                }
                tracked.records.push(TrackedRecord {
                    awaits_topic_id: sent.topic_id.is_none() && world.active_controller().is_none(),
                    sent,
                    offset,
                    max_leader_epoch,
                    fate: Fate::Kept,
                    copies: Vec::new(),
                });
            }
        }
    }

    /// Iterates over the partitions to which a record was sent.
    pub(super) fn partitions(&self) -> impl Iterator<Item = &TopicPartition> {
        self.partitions.keys()
    }

    /// Returns the acknowledged records of a partition, and whether its leader lacks them.
    pub(super) fn of_partition(&self, world: &World, partition: &TopicPartition) -> Vec<NamedRecord> {
        let mut named = Vec::new();
        let Some(tracked) = self.partitions.get(partition) else { return named };
        let log = current_leader(world, partition).map(|(version, status)| LeaderLog {
            status,
            records: tracked.read_log(world, partition, version.leader, 0, None),
        });
        let topic_id = topic_id(world, partition);
        for record in tracked.records.iter().filter(|record| record.sent.topic_id == topic_id) {
            let is_lost = log.as_ref().is_some_and(|log| record.presence(log) == Presence::Missing);
            named.push(NamedRecord { name: record.sent.name.clone(), offset: record.offset, is_lost });
        }
        named
    }

    /// Returns the records that were lost at the latest comparison, and the duplicated ones.
    pub(super) fn affected(&self) -> Vec<AffectedRecords> {
        let mut all: Vec<AffectedRecords> = Vec::new();
        for (partition, tracked) in &self.partitions {
            let mut of_partition: Vec<AffectedRecords> = Vec::new();
            for record in
                tracked.records.iter().filter(|record| record.fate.is_lost() || !record.copies.is_empty())
            {
                let (status, copies) = match record.fate.is_lost() {
                    true => (RecordStatus::Lost, Vec::new()),
                    false => (RecordStatus::Duplicated, record.copies.clone()),
                };
                let SentRecord { producer, name, .. } = &record.sent;
                let changed = ChangedRecord { name: name.clone(), offset: record.offset, copies };
                match of_partition
                    .iter_mut()
                    .find(|other| other.status == status && other.producer == *producer)
                {
                    Some(affected) => affected.records.push(changed),
                    None => of_partition.push(AffectedRecords {
                        status,
                        producer: producer.clone(),
                        partition: partition.clone(),
                        records: vec![changed],
                    }),
                }
            }
            all.append(&mut of_partition);
        }
        all
    }

    /// Returns the changes since the last call.
    pub(super) fn take_changes(&mut self, world: &World) -> Vec<RecordChange> {
        let mut changes = Vec::new();
        std::mem::replace(&mut self.due, Touched::NONE).visit(&mut self.partitions, |partition, tracked| {
            if !tracked.compare(world, partition, &mut changes) {
                self.due.insert(partition);
            }
        });
        changes
    }
}

impl TrackedPartition {
    /// Compares the records with the leader's log, and adds their changes to `all`. Returns `false`
    /// if that must be repeated although the log does not change.
    fn compare(&mut self, world: &World, partition: &TopicPartition, all: &mut Vec<RecordChange>) -> bool {
        let mut changes: Vec<RecordChange> = Vec::new();
        if world.active_controller().is_some() {
            for record in self.records[self.identified..].iter_mut().filter(|record| record.awaits_topic_id) {
                record.sent.topic_id = topic_id(world, partition);
            }
            self.identified = self.records.len();
        }
        let Some((version, status)) = current_leader(world, partition) else { return false };
        let leader = version.leader;
        let previous: Option<Comparison> =
            self.compared.remove(&leader).filter(|compared| compared.holds_for(version, status.log_end));
        let first: usize =
            previous.map_or(0, |previous| self.first_to_compare(world, partition, previous, status.log_end));
        self.log_ids += 1;
        let mut comparison = Comparison {
            version,
            log_id: previous.map_or(self.log_ids, |previous| previous.log_id),
            records: self.records.len(),
            log_end: status.log_end,
            has_all_below: previous.map_or(Some(0), |previous| previous.has_all_below),
        };
        if first == self.records.len() {
            self.compared.insert(leader, comparison);
            return true;
        }
        let mut log = LeaderLog {
            status,
            records: self.read_log(world, partition, leader, first, Some(comparison.log_id)),
        };
        let lacks = |record: &TrackedRecord| record.presence_at_offset(&log) == Presence::Missing;
        if self.records[first..].iter().any(|record| record.was_retried() && lacks(record)) {
            log.records = self.read_log(world, partition, leader, first, None);
        }
        let mut is_final: bool = log.records.is_some();
        for record in
            self.records[first..].iter_mut().filter(|record| record.sent.topic_id == version.topic_id)
        {
            // The copies of records with the same content cannot be attributed.
            let is_unique = self.sends.get(&record.sent.content).is_some_and(|sends| sends.count == 1);
            let is_missing: bool = record.presence_at_offset(&log) == Presence::Missing;
            let is_settled: bool = !is_missing && !record.is_newer_than(&log);
            comparison.has_all_below =
                comparison.has_all_below.filter(|_| is_settled).map(|end| end.max(record.offset + 1));
            let Some((status, changed)) = record.update(&log, is_unique) else { continue };
            if status != RecordStatus::Duplicated {
                // The comparisons with other brokers have assumed the former status.
                self.compared.clear();
            }
            // The next comparison looks for the copies of a restored record.
            is_final &= status != RecordStatus::Restored;
            let producer = &record.sent.producer;
            match changes.iter_mut().find(|change| change.status == status && change.producer == *producer) {
                Some(change) => change.records.push(changed),
                None => changes.push(RecordChange {
                    status,
                    producer: producer.clone(),
                    partition: partition.clone(),
                    leader,
                    records: vec![changed],
                }),
            }
        }
        if is_final {
            self.compared.insert(leader, comparison);
        }
        all.append(&mut changes);
        is_final
    }

    /// Returns the index of the first record whose status can have changed since the latest
    /// comparison. If the leader has only appended, an earlier record can only have gained a copy.
    fn first_to_compare(
        &self,
        world: &World,
        partition: &TopicPartition,
        compared: Comparison,
        log_end: i64,
    ) -> usize {
        let version: LogVersion = compared.version;
        let mut first: usize = compared.records;
        if self.retried.is_empty() || compared.log_end == log_end {
            return first;
        }
        if has_disk_fault(world, version.leader) {
            return 0;
        }
        let appended = world.records(
            version.leader,
            &partition.topic,
            partition.partition,
            compared.log_end,
            usize::MAX,
        );
        for stored in appended.unwrap_or_default() {
            let content = Content {
                key: stored.key.as_deref().map(<[u8]>::to_vec),
                value: stored.value.as_deref().map(<[u8]>::to_vec),
            };
            first = self.retried.get(&content).map_or(first, |index| first.min(*index));
        }
        first
    }

    /// Reads the part of a leader's log that can contain the records from index `first` on. With
    /// a `log_id`, it leaves out what that log already had when the records were sent.
    fn read_log(
        &self,
        world: &World,
        partition: &TopicPartition,
        leader: NodeId,
        first: usize,
        log_id: Option<u64>,
    ) -> Option<Vec<LogRecord>> {
        if has_disk_fault(world, leader) {
            return None;
        }
        let TopicPartition { topic, partition } = partition;
        let records: &[TrackedRecord] = &self.records[first..];
        let offsets = || records.iter().map(|record| record.offset);
        let (first, last) = (offsets().min()?, offsets().max()?);
        // The copies of a retried record can be at any offset written after its first send.
        let first_copy = |record: &TrackedRecord| -> Option<i64> {
            self.sends.get(&record.sent.content)?.log_ends.get(&log_id?).copied()
        };
        let retried = records.iter().filter(|record| record.was_retried());
        if let Some(from) = retried.map(|record| first_copy(record).unwrap_or(0)).min() {
            return world.records(leader, topic, *partition, from.min(first), usize::MAX);
        }
        world.records(leader, topic, *partition, first, usize::try_from(last - first + 1).ok()?)
    }
}

impl Comparison {
    /// Returns whether the compared records have the same status in a later version of the log.
    fn holds_for(&self, version: LogVersion, log_end: i64) -> bool {
        let is_complete: bool = self.has_all_below.is_some() && self.version.topic_id == version.topic_id;
        (is_complete || self.version == version) && self.log_end <= log_end
    }
}

impl TrackedRecord {
    /// Returns whether a deposed controller has named a leader from before the acknowledgement.
    fn is_newer_than(&self, log: &LeaderLog) -> bool {
        Some(log.status.leader_epoch) < self.max_leader_epoch
    }

    const fn was_retried(&self) -> bool {
        self.sent.attempts.len() > 1
    }

    /// Updates the record's status from a leader's log, and returns it if it has changed.
    fn update(&mut self, log: &LeaderLog, is_unique: bool) -> Option<(RecordStatus, ChangedRecord)> {
        let mut copies = Vec::new();
        let status = if self.fate.update(self.presence(log), ()) {
            if self.fate.is_lost() { RecordStatus::Lost } else { RecordStatus::Restored }
        } else if is_unique && self.was_retried() && self.copies.is_empty() {
            copies = Some(self.find_copies(log)).filter(|copies| copies.len() > 1)?;
            self.copies.clone_from(&copies);
            RecordStatus::Duplicated
        } else {
            return None;
        };
        Some((status, ChangedRecord { name: self.sent.name.clone(), offset: self.offset, copies }))
    }

    fn presence(&self, log: &LeaderLog) -> Presence {
        let presence = self.presence_at_offset(log);
        if presence != Presence::Missing || !self.was_retried() {
            return presence;
        }
        // Another attempt may have survived at another offset, or have been deleted there.
        let Some(records) = &log.records else { return Presence::Unknown };
        let is_complete = i64::try_from(records.len()) == Ok(log.status.log_end);
        let has_content = records.iter().any(|stored| self.sent.content.matches(stored));
        if is_complete && !has_content { Presence::Missing } else { Presence::Unknown }
    }

    fn presence_at_offset(&self, log: &LeaderLog) -> Presence {
        if self.is_newer_than(log) {
            return Presence::Unknown;
        }
        if self.offset >= log.status.log_end {
            return Presence::Missing;
        }
        let records = log.records.as_deref().unwrap_or_default();
        // Retention and compaction leave no record at the offset.
        let Ok(index) = records.binary_search_by_key(&self.offset, |stored| stored.offset) else {
            return Presence::Unknown;
        };
        let stored = &records[index];
        if self.max_leader_epoch.is_none_or(|max| stored.leader_epoch <= max)
            && self.sent.content.matches(stored)
        {
            Presence::Present
        } else {
            Presence::Missing
        }
    }

    /// Returns the offsets that the record's Produce requests have written.
    fn find_copies(&self, log: &LeaderLog) -> Vec<i64> {
        let attempts = &self.sent.attempts;
        let is_from_attempt = |stored: &LogRecord| match stored.is_log_append_time {
            true => attempts.first().is_some_and(|first| stored.timestamp >= *first),
            false => attempts.contains(&stored.timestamp),
        };
        let mut copies = Vec::new();
        for stored in log.records.iter().flatten() {
            if self.sent.content.matches(stored) && is_from_attempt(stored) {
                copies.push(stored.offset);
            }
        }
        copies
    }
}

impl Content {
    fn matches(&self, stored: &LogRecord) -> bool {
        !stored.control
            && self.key.as_deref() == stored.key.as_deref()
            && self.value.as_deref() == stored.value.as_deref()
    }
}

/// Returns all records of a partition's current leader, unless its disk has a fault.
pub(super) fn leader_records(world: &World, partition: &TopicPartition) -> Option<Vec<LogRecord>> {
    let (version, _) =
        current_leader(world, partition).filter(|(version, _)| !has_disk_fault(world, version.leader))?;
    world.records(version.leader, &partition.topic, partition.partition, 0, usize::MAX)
}

/// Returns the highest leader epoch that the controller or a running replica knows.
fn max_leader_epoch(status: &PartitionStatus) -> i32 {
    status.logs.values().map(|log| log.leader_epoch).fold(status.leader_epoch, i32::max)
}

/// Returns the log of a partition's leader, once that broker has applied its election.
fn current_leader(world: &World, partition: &TopicPartition) -> Option<(LogVersion, ReplicaStatus)> {
    // The metadata of any other controller may name a former leader.
    world.active_controller()?;
    let status = world.partition(&partition.topic, partition.partition)?;
    // A restarted leader loses its leadership when it registers, so its log is no evidence.
    let leader = status.leader.filter(|leader| world.is_registered(*leader))?;
    let log = *status.logs.get(&leader)?;
    let incarnation = world.nodes().into_iter().find(|node| node.node == leader)?.incarnation;
    let is_current = log.leader_epoch == status.leader_epoch && log.leader_epoch == max_leader_epoch(&status);
    let version = LogVersion {
        leader,
        leader_epoch: log.leader_epoch,
        incarnation,
        topic_id: topic_id(world, partition),
    };
    is_current.then_some((version, log))
}

fn has_disk_fault(world: &World, broker: NodeId) -> bool {
    brokers_with_disk_faults(world).contains(&broker)
}

/// Returns the brokers on which reading the disk could fire a fault, or return corrupt records.
pub(super) fn brokers_with_disk_faults(world: &World) -> SortedSet<NodeId> {
    let mut brokers: SortedSet<NodeId> = world.corrupted_nodes().collect();
    for (_, spec) in world.armed_faults() {
        if let Fault::Disk { node, fault } = spec
            && !matches!(fault, DiskFault::AtPowerLoss { .. } | DiskFault::Full { .. })
        {
            brokers.insert(*node);
        }
    }
    brokers
}
