//! Follows the logs of all partitions. Trace events only indicate where to look: the contents are
//! read from the brokers.

use std::time::Duration;

use klamm_common::{Timestamp, TopicPartition, TraceKind};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::Uuid;
use klamm_world::World;

use super::Instant;
use super::partition::Partition;
use super::requests::Requests;

/// How long after a controller's decision its metadata may still change.
const COMMIT_TIME: Duration = Duration::from_secs(5);

/// The histories of all partitions, including deleted ones.
#[derive(Debug, Default)]
pub(super) struct Logs {
    partitions: Vec<Partition>,
    current: SortedMap<TopicPartition, Current>,
    /// The offset of the metadata that was read last.
    metadata_offset: Option<i64>,
    /// The time until which new metadata is read.
    watch_metadata_until: Timestamp,
    appended: usize,
}

/// A partition that exists.
#[derive(Debug)]
struct Current {
    topic_id: Uuid,
    /// Its position in [`Logs::partitions`].
    index: usize,
    /// Its partition epoch in the metadata that was read last.
    epoch: i32,
}

fn metadata_offset(world: &World) -> Option<i64> {
    world.metadata().map(|metadata| metadata.provenance.last_contained_offset)
}

impl Logs {
    pub(super) fn partitions(&self) -> &[Partition] {
        &self.partitions
    }

    pub(super) fn find(&self, name: &TopicPartition) -> Option<&Partition> {
        self.partitions.get(self.current.get(name)?.index)
    }

    /// Returns the number of records that leaders have appended.
    pub(super) const fn appended(&self) -> usize {
        self.appended
    }

    /// Returns `true` if the partitions or their assignments may have changed.
    pub(super) fn has_new_metadata(&self, world: &World) -> bool {
        world.now() <= self.watch_metadata_until && metadata_offset(world) != self.metadata_offset
    }

    pub(super) fn observe(&mut self, instant: &Instant<'_>, requests: &mut Requests) {
        let Instant { world, moment, .. } = *instant;
        if instant.events.trace.iter().any(|event| changes_metadata(&event.kind)) {
            self.watch_metadata_until = world.now() + COMMIT_TIME;
        }
        let mut changed = SortedSet::new();
        if self.has_new_metadata(world) {
            changed = self.read_topics(world, moment);
            let has_node_event = instant.events.trace.iter().any(|event| event.kind.topic().is_none());
            if has_node_event {
                changed.extend(self.current.values().map(|current| current.index));
            }
        }
        let index = |partition: &TopicPartition| self.current.get(partition).map(|current| current.index);
        for event in &instant.events.trace {
            let at = event.kind.partition().and_then(index);
            changed.extend(at);
            match (&event.kind, event.node, at) {
                (TraceKind::LogTruncated { .. } | TraceKind::LogCompacted { .. }, Some(broker), Some(at)) => {
                    self.partitions[at].rewritten.insert(broker);
                }
                (TraceKind::NodeStarted, Some(broker), _) => {
                    for partition in &mut self.partitions {
                        partition.rewritten.insert(broker);
                    }
                }
                (TraceKind::BecameLeader { epoch, start_offset, .. }, Some(leader), Some(at)) => {
                    self.partitions[at].elect(world, (leader, *epoch), *start_offset, moment);
                }
                _ => {}
            }
        }
        for at in changed {
            let partition = &mut self.partitions[at];
            let before = partition.appended;
            partition.update(instant, requests);
            self.appended += partition.appended - before;
        }
        for event in &instant.events.trace {
            if let (TraceKind::Appended { partition, from, to }, Some(broker)) = (&event.kind, event.node)
                && !world.is_up(broker)
                && let Some(at) = index(partition)
            {
                self.partitions[at].append_while_stopping(broker, *from..*to, moment, requests);
            }
        }
    }

    /// Adds new partitions, and marks those that were deleted. Returns the new and the changed
    /// ones.
    fn read_topics(&mut self, world: &World, moment: u32) -> SortedSet<usize> {
        let mut changed = SortedSet::new();
        let Some(metadata) = world.metadata() else { return changed };
        self.metadata_offset = metadata_offset(world);
        self.current.retain(|_, current| {
            let exists = metadata.topics.by_id(current.topic_id).is_some();
            self.partitions[current.index].deleted = (!exists).then_some(moment);
            exists
        });
        for topic in metadata.topics.iter() {
            for (number, partition) in topic.iter() {
                let name = TopicPartition::new(topic.name.clone(), number);
                let current = self.current.entry(name).or_insert_with(|| {
                    self.partitions
                        .push(Partition::new(TopicPartition::new(topic.name.clone(), number), moment));
                    Current { topic_id: topic.id, index: self.partitions.len() - 1, epoch: -1 }
                });
                if std::mem::replace(&mut current.epoch, partition.partition_epoch)
                    != partition.partition_epoch
                {
                    changed.insert(current.index);
                }
            }
        }
        changed
    }
}

const fn changes_metadata(event: &TraceKind) -> bool {
    matches!(
        event,
        TraceKind::TopicCreated { .. }
            | TraceKind::TopicDeleted { .. }
            | TraceKind::PartitionsAdded { .. }
            | TraceKind::LeaderElected { .. }
            | TraceKind::IsrChanged { .. }
            | TraceKind::ReplicasChanged { .. }
            | TraceKind::BrokerFenced { .. }
            | TraceKind::ControllerElected { .. }
            | TraceKind::BecameLeader { .. }
    )
}
