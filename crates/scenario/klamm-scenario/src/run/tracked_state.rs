//! Keeps a copy of the partitions and their logs, so that a step reads only what it has changed.

use std::ops::Range;

use klamm_common::{NodeId, TopicPartition, is_internal_topic};
use klamm_metadata::Provenance;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_world::{PartitionStatus, ReplicaStatus, World};

use super::acknowledged::brokers_with_disk_faults;
use super::rewrites::Rewrites;
use super::touched::Touched;
use crate::report::indexed_log::IndexedLog;
use crate::report::state::{offline_replicas, records_from};
use crate::report::{
    LogDifference, LogState, PartitionSelection, PartitionState, Record, ReplicaRecord, State,
};

/// The non-internal partitions, as of the latest update.
#[derive(Debug, Clone, Default)]
pub(super) struct TrackedState {
    partitions: SortedMap<TopicPartition, TrackedPartition>,
    /// Whether the latest update has removed a partition.
    has_lost_partition: bool,
    /// The partitions that the latest update may have changed.
    changed: Vec<TopicPartition>,
    /// The partitions that can change without an event, because a replica is behind or unreliable.
    unsettled: Vec<TopicPartition>,
    /// The version of the metadata at the latest update, if there has been one.
    metadata: Option<Provenance>,
}

#[derive(Debug, Clone)]
struct TrackedPartition {
    status: PartitionStatus,
    offline: Vec<NodeId>,
    /// The copies of the logs, also of stopped brokers. Any other log is read from its start.
    logs: SortedMap<NodeId, LogCopy>,
    /// The offsets at which the copies of two logs are known to be equal.
    equal: SortedMap<[NodeId; 2], Range<i64>>,
    difference: Option<LogDifference>,
}

#[derive(Debug, Clone)]
struct LogCopy {
    log: IndexedLog,
    /// The log start offset at the latest read.
    start: i64,
    /// The offset at which the next read continues.
    end: i64,
    /// Whether the broker's disk had a fault, so that the copy can be wrong.
    is_unreliable: bool,
}

impl TrackedState {
    /// Drops the parts of the copies that a step has rewritten.
    pub(super) fn forget(&mut self, rewrites: &Rewrites, touched: &Touched) {
        touched.visit(&mut self.partitions, |name, partition| {
            for broker in Vec::from_iter(partition.logs.keys().copied()) {
                partition.truncate(broker, rewrites.unchanged_below(name, broker));
            }
        });
    }

    /// Reads the changes since the last update.
    pub(super) fn update(&mut self, world: &World, touched: &mut Touched) {
        self.add_untraced(world, touched);
        let names: Vec<TopicPartition> = match touched {
            Touched::All => PartitionSelection::default().partitions(world),
            Touched::Only(names) => {
                names.iter().filter(|name| !is_internal_topic(&name.topic)).cloned().collect()
            }
        };
        let faulty: SortedSet<NodeId> = brokers_with_disk_faults(world);
        self.changed.clear();
        for name in &names {
            let Some(status) = world.last_known_partition(name) else { continue };
            let offline: Vec<NodeId> = offline_replicas(world, name, &status);
            let is_new: bool = !self.partitions.contains_key(name);
            let tracked =
                self.partitions.entry(name.clone()).or_insert_with(|| TrackedPartition::new(status.clone()));
            if is_new || !tracked.is_current(&status, &offline, &faulty) {
                tracked.offline = offline;
                tracked.read(world, name, status, &faulty);
                self.changed.push(name.clone());
            }
            if !tracked.is_settled() {
                self.unsettled.push(name.clone());
            }
        }
        self.has_lost_partition = matches!(touched, Touched::All) && names.len() < self.partitions.len();
        if self.has_lost_partition {
            self.partitions.retain(|name, _| names.binary_search(name).is_ok());
        }
    }

    /// Adds the partitions that may have changed without an event.
    fn add_untraced(&mut self, world: &World, touched: &mut Touched) {
        for name in self.unsettled.drain(..) {
            touched.insert(&name);
        }
        let image = world.last_known_metadata();
        let earlier = std::mem::replace(&mut self.metadata, image.map(|image| image.provenance));
        let Some(image) = image.filter(|_| earlier.is_some()) else { return *touched = Touched::All };
        if earlier == self.metadata {
            return;
        }
        for (name, tracked) in &self.partitions {
            match image.topics.partition_by_name(&name.topic, name.partition) {
                None => return *touched = Touched::All,
                Some(current) if current.partition_epoch == tracked.status.partition_epoch => {}
                Some(_) => touched.insert(name),
            }
        }
    }

    /// Returns the state with every partition and record.
    pub(super) fn full(&self, world: &World) -> State {
        let mut state: State = State::of_nodes(world);
        for (name, tracked) in &self.partitions {
            let mut partition: PartitionState = tracked.without_records();
            for (broker, log) in &mut partition.replicas {
                if let (Some(log), Some(copy)) = (log, tracked.logs.get(broker)) {
                    log.records = copy.log.records().to_vec();
                }
            }
            state.add_partition(world, name.clone(), partition);
        }
        state
    }

    /// Returns what the text report needs: the outlines of the logs of the changed partitions, or
    /// with `all`, of every partition.
    pub(super) fn abbreviated(&self, world: &World, all: bool) -> State {
        let mut state: State = State::of_nodes(world);
        state.omits_unchanged = !all && !self.has_lost_partition;
        let names = match state.omits_unchanged {
            true => Vec::from_iter(&self.changed),
            false => Vec::from_iter(self.partitions.keys()),
        };
        for name in names {
            state.partitions.insert(name.clone(), self.partitions[name].without_records());
        }
        state
    }

    /// Returns the partitions whose in-sync replicas have different logs.
    pub(super) fn log_differences(&self) -> SortedMap<TopicPartition, LogDifference> {
        let mut differences: SortedMap<TopicPartition, LogDifference> = SortedMap::new();
        for (name, tracked) in &self.partitions {
            if let Some(difference) = &tracked.difference {
                differences.insert(name.clone(), difference.clone());
            }
        }
        differences
    }
}

impl TrackedPartition {
    const fn new(status: PartitionStatus) -> Self {
        Self {
            status,
            offline: Vec::new(),
            logs: SortedMap::new(),
            equal: SortedMap::new(),
            difference: None,
        }
    }

    fn is_current(&self, status: &PartitionStatus, offline: &[NodeId], faulty: &SortedSet<NodeId>) -> bool {
        let has_copy = |(broker, log): (&NodeId, &ReplicaStatus)| {
            let is_complete = |copy: &LogCopy| !copy.is_unreliable && copy.end == log.log_end;
            !faulty.contains(broker) && self.logs.get(broker).is_some_and(is_complete)
        };
        self.status == *status && self.offline == offline && status.logs.iter().all(has_copy)
    }

    /// Returns `true` if all replicas have the same offsets, and their copies are reliable.
    fn is_settled(&self) -> bool {
        let PartitionStatus { logs, replicas, .. } = &self.status;
        logs.len() == replicas.len()
            && logs.values().all(|log| Some(log) == logs.values().next())
            && self.logs.values().all(|copy| !copy.is_unreliable)
    }

    /// Drops the records of a copy from an offset on.
    fn truncate(&mut self, broker: NodeId, offset: i64) {
        let Some(copy) = self.logs.get_mut(&broker).filter(|copy| offset < copy.end) else { return };
        copy.log.truncate(offset);
        copy.end = offset;
        for (brokers, equal) in &mut self.equal {
            if brokers.contains(&broker) {
                equal.end = equal.end.min(offset);
            }
        }
    }

    /// Brings the copies of the logs up to date.
    fn read(
        &mut self,
        world: &World,
        name: &TopicPartition,
        status: PartitionStatus,
        faulty: &SortedSet<NodeId>,
    ) {
        for (broker, log) in &status.logs {
            let Some(copy) = self.logs.get(broker) else { continue };
            // A crash can restore deleted records.
            let is_valid: bool =
                log.log_start >= copy.start && !copy.is_unreliable && !faulty.contains(broker);
            self.truncate(*broker, if is_valid { log.log_end } else { i64::MIN });
        }
        for (broker, log) in &status.logs {
            let copy: &mut LogCopy = self.logs.entry(*broker).or_insert_with(|| LogCopy {
                log: IndexedLog::default(),
                start: log.log_start,
                end: i64::MIN,
                is_unreliable: false,
            });
            copy.is_unreliable = faulty.contains(broker);
            copy.start = log.log_start;
            copy.log.delete_before(log.log_start);
            if copy.end < log.log_end {
                copy.log.extend(records_from(world, *broker, name, copy.end));
                copy.end = log.log_end;
            }
        }
        self.status = status;
        self.compare_logs();
    }

    /// Finds the first committed offset at which the logs of two in-sync replicas differ.
    fn compare_logs(&mut self) {
        let mut in_sync: Vec<(NodeId, &IndexedLog)> = Vec::new();
        let (mut from, mut end): (i64, i64) = (0, 0);
        for (broker, copy) in &self.logs {
            if let Some(log) = self.status.logs.get(broker)
                && self.status.isr.contains(broker)
                && !copy.is_unreliable
            {
                in_sync.push((*broker, &copy.log));
                from = from.max(log.log_start);
                end = end.max(log.high_watermark);
            }
        }
        self.difference = None;
        let Some(((first, first_log), others)) = in_sync.split_first() else { return };
        for (other, other_log) in others {
            let equal: &mut Range<i64> = self.equal.entry([*first, *other]).or_insert(from..from);
            if from < equal.start || from > equal.end {
                *equal = from..from;
            }
            let logs: [&[Record]; 2] = [first_log.records_from(equal.end), other_log.records_from(equal.end)];
            if let Some(difference) = first_difference([*first, *other], logs, end) {
                end = difference.offset;
                self.difference = Some(difference);
            }
            equal.end = equal.end.max(end);
        }
    }

    fn without_records(&self) -> PartitionState {
        let mut state = PartitionState::new(&self.status, |broker, status| {
            Some(LogState::without_records(status, &self.logs.get(&broker)?.log))
        });
        state.offline.clone_from(&self.offline);
        state.log_difference.clone_from(&self.difference);
        state
    }
}

/// Returns the first difference below the offset `end` between the logs of two brokers.
fn first_difference(brokers: [NodeId; 2], logs: [&[Record]; 2], end: i64) -> Option<LogDifference> {
    let equal: usize =
        logs[0].iter().zip(logs[1]).take_while(|(one, other)| one == other && one.offset < end).count();
    let records: [Option<&Record>; 2] = logs.map(|log| log.get(equal));
    let offset: i64 =
        records.iter().flatten().map(|record| record.offset).min().filter(|offset| *offset < end)?;
    let replicas: [ReplicaRecord; 2] = [0, 1].map(|side| ReplicaRecord {
        broker: brokers[side],
        record: records[side].filter(|record| record.offset == offset).cloned(),
    });
    Some(LogDifference { offset, replicas })
}
