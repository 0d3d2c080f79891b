//! Keeps a copy of the partitions and their logs, so that a step reads only what it has changed.

use std::ops::Range;

use klamm_common::{NodeId, TopicPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_world::{PartitionStatus, ReplicaStatus, World};

use super::acknowledged::brokers_with_disk_faults;
use super::rewrites::Rewrites;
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
    /// Whether the latest update may have changed the partition.
    is_changed: bool,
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
    pub(super) fn forget(&mut self, rewrites: &Rewrites) {
        for (name, partition) in &mut self.partitions {
            for broker in Vec::from_iter(partition.logs.keys().copied()) {
                partition.truncate(broker, rewrites.unchanged_below(name, broker));
            }
        }
    }

    /// Reads the changes since the last update.
    pub(super) fn update(&mut self, world: &World) {
        let faulty: SortedSet<NodeId> = brokers_with_disk_faults(world);
        let mut existing: Vec<TopicPartition> = Vec::new();
        for name in PartitionSelection::default().partitions(world) {
            let Some(status) = world.last_known_partition(&name) else { continue };
            let offline: Vec<NodeId> = offline_replicas(world, &name, &status);
            let is_new: bool = !self.partitions.contains_key(&name);
            let tracked =
                self.partitions.entry(name.clone()).or_insert_with(|| TrackedPartition::new(status.clone()));
            tracked.is_changed = is_new || !tracked.is_current(&status, &offline, &faulty);
            if tracked.is_changed {
                tracked.offline = offline;
                tracked.read(world, &name, status, &faulty);
            }
            existing.push(name);
        }
        self.has_lost_partition = existing.len() < self.partitions.len();
        if self.has_lost_partition {
            self.partitions.retain(|name, _| existing.binary_search(name).is_ok());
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
        for (name, tracked) in &self.partitions {
            if tracked.is_changed || !state.omits_unchanged {
                state.partitions.insert(name.clone(), tracked.without_records());
            }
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
            is_changed: true,
        }
    }

    fn is_current(&self, status: &PartitionStatus, offline: &[NodeId], faulty: &SortedSet<NodeId>) -> bool {
        let has_copy = |(broker, log): (&NodeId, &ReplicaStatus)| {
            let is_complete = |copy: &LogCopy| !copy.is_unreliable && copy.end == log.log_end;
            !faulty.contains(broker) && self.logs.get(broker).is_some_and(is_complete)
        };
        self.status == *status && self.offline == offline && status.logs.iter().all(has_copy)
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
