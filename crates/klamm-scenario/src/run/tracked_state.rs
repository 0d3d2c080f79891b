//! Keeps a copy of the partitions and their logs, so that a step reads only what it has changed.

use klamm_common::{NodeId, TopicPartition, TraceEvent, TraceKind};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_world::{PartitionStatus, World};

use super::acknowledged::brokers_with_disk_faults;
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
    /// The copies of the logs. A log without a copy is read from its start.
    logs: SortedMap<NodeId, LogCopy>,
    /// The offset below which the logs of the in-sync replicas are known to be equal.
    equal_below: i64,
    difference: Option<LogDifference>,
    /// Whether the latest update may have changed the partition.
    is_changed: bool,
}

#[derive(Debug, Clone)]
struct LogCopy {
    log: IndexedLog,
    /// The log end offset at the latest read.
    end: i64,
    /// Whether the broker's disk had a fault, so that the copy can be wrong.
    is_unreliable: bool,
}

impl TrackedState {
    /// Reads the changes since the last update. `events` are all trace events since then, or `None`
    /// if the trace has dropped some.
    pub(super) fn update(&mut self, world: &World, events: Option<&[TraceEvent]>) {
        match events {
            Some(events) => events.iter().for_each(|event| self.on_event(event)),
            None => self.partitions.values_mut().for_each(|partition| partition.logs.clear()),
        }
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

    /// Drops the copy of each log that may have changed other than at its start or its end.
    fn on_event(&mut self, event: &TraceEvent) {
        let Some(node) = event.node else { return };
        match &event.kind {
            TraceKind::NodeStarted => {
                for partition in self.partitions.values_mut() {
                    partition.logs.remove(&node);
                }
            }
            // A new role can belong to a new topic or replica with the same name.
            TraceKind::LogTruncated { partition, .. }
            | TraceKind::LogCompacted { partition, .. }
            | TraceKind::BecameLeader { partition, .. }
            | TraceKind::BecameFollower { partition, .. } => {
                if let Some(partition) = self.partitions.get_mut(partition) {
                    partition.logs.remove(&node);
                }
            }
            _ => {}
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
            equal_below: 0,
            difference: None,
            is_changed: true,
        }
    }

    fn is_current(&self, status: &PartitionStatus, offline: &[NodeId], faulty: &SortedSet<NodeId>) -> bool {
        let has_copy = |broker: &NodeId| {
            !faulty.contains(broker) && self.logs.get(broker).is_some_and(|copy| !copy.is_unreliable)
        };
        self.status == *status && self.offline == offline && status.logs.keys().all(has_copy)
    }

    /// Brings the copies of the logs up to date.
    fn read(
        &mut self,
        world: &World,
        name: &TopicPartition,
        status: PartitionStatus,
        faulty: &SortedSet<NodeId>,
    ) {
        self.logs.retain(|broker, copy| {
            let has_only_grown: bool = status.logs.get(broker).is_some_and(|log| log.log_end >= copy.end);
            has_only_grown && !copy.is_unreliable && !faulty.contains(broker)
        });
        if self.logs.len() < status.logs.len() || self.status.isr != status.isr {
            self.equal_below = 0;
        }
        for (broker, log) in &status.logs {
            let copy: &mut LogCopy = self.logs.entry(*broker).or_insert_with(|| LogCopy {
                log: IndexedLog::default(),
                end: i64::MIN,
                is_unreliable: faulty.contains(broker),
            });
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
        let (mut from, mut end): (i64, i64) = (self.equal_below, 0);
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
            let logs: [&[Record]; 2] = [first_log.records_from(from), other_log.records_from(from)];
            if let Some(difference) = first_difference([*first, *other], logs, end) {
                end = difference.offset;
                self.difference = Some(difference);
            }
        }
        self.equal_below = end;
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
