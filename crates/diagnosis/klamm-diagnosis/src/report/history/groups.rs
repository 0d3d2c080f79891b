//! The committed offsets of consumer groups over time. The records of `__consumer_offsets` only
//! indicate which groups to look up: the offsets are read from the coordinators.

use std::ops::Range;

use klamm_common::{GroupEvent, NodeId, TopicPartition, TraceKind};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;
use klamm_wire::internal::offsets::GroupRecordKey;
use klamm_world::{GroupLookup, World};

use super::{Instant, set_value};

const OFFSETS_TOPIC: &str = "__consumer_offsets";

/// The changes of a committed offset. It is `None` after it has been deleted.
pub(super) type Changes = Vec<(u32, Option<i64>)>;

/// The committed offsets of all groups.
#[derive(Debug, Default)]
pub(super) struct CommittedOffsets {
    /// The offsets of each partition, by group.
    offsets: SortedMap<TopicPartition, SortedMap<StrBytes, Changes>>,
    /// The partitions for which each group has ever had an offset.
    partitions: SortedMap<StrBytes, SortedSet<TopicPartition>>,
    /// The groups in each partition of `__consumer_offsets`.
    groups: SortedMap<i32, SortedSet<StrBytes>>,
    /// The groups with offsets in an open transaction, by partition of `__consumer_offsets` and
    /// producer id.
    pending: SortedMap<(i32, i64), SortedSet<StrBytes>>,
}

impl CommittedOffsets {
    pub(super) fn observe(&mut self, instant: &Instant<'_>) {
        let mut changed = SortedSet::new();
        for event in &instant.events.trace {
            let Some(broker) = event.node else { continue };
            match &event.kind {
                TraceKind::HighWatermarkMoved { partition, from, to }
                    if &*partition.topic == OFFSETS_TOPIC =>
                {
                    self.read_log(instant.world, broker, partition.partition, *from..*to, &mut changed);
                }
                // A new coordinator can have more or fewer records than the previous one.
                TraceKind::Group(GroupEvent::GroupsLoaded { partition, .. }) => {
                    self.read_log(instant.world, broker, partition.partition, 0..i64::MAX, &mut changed);
                    changed.extend(self.groups.get(&partition.partition).into_iter().flatten().cloned());
                }
                _ => {}
            }
        }
        for group in changed {
            self.update(instant, &group);
        }
    }

    /// Adds the groups whose offsets a range of a replica of `__consumer_offsets` can change.
    fn read_log(
        &mut self,
        world: &World,
        broker: NodeId,
        partition: i32,
        offsets: Range<i64>,
        changed: &mut SortedSet<StrBytes>,
    ) {
        let Some(log) = world.stored_log_from(broker, OFFSETS_TOPIC, partition, offsets.start) else {
            return;
        };
        for record in log.records.into_iter().filter(|record| offsets.contains(&record.offset)) {
            let transaction = (partition, record.producer_id);
            if record.control {
                changed.extend(self.pending.remove(&transaction).into_iter().flatten());
                continue;
            }
            let group = match record.key.as_ref().map(GroupRecordKey::decode) {
                Some(Ok(GroupRecordKey::OffsetCommit(key))) => key.group,
                Some(Ok(GroupRecordKey::LegacyOffsetCommit(key))) => key.group,
                _ => continue,
            };
            if record.producer_id >= 0 {
                self.pending.entry(transaction).or_default().insert(group.clone());
            }
            self.groups.entry(partition).or_default().insert(group.clone());
            changed.insert(group);
        }
    }

    /// Reads a group's offsets from its coordinator.
    fn update(&mut self, instant: &Instant<'_>, group: &StrBytes) {
        let current = match instant.world.look_up_group(group) {
            GroupLookup::Found(found) => Some(found.view.offsets),
            GroupLookup::NotFound => None,
            // The group keeps its last known offsets until a coordinator loads it.
            GroupLookup::NoCoordinator => return,
        };
        let current = current.unwrap_or_default();
        let partitions = self.partitions.entry(group.clone()).or_default();
        partitions.extend(current.keys().cloned());
        for partition in partitions.iter() {
            let changes =
                self.offsets.entry(partition.clone()).or_default().entry(group.clone()).or_default();
            set_value(changes, instant.moment, current.get(partition).copied());
        }
    }

    /// Returns the groups that have committed an offset of a partition, with its changes.
    pub(super) fn of(&self, partition: &TopicPartition) -> Vec<(&str, &Changes)> {
        let groups = self.offsets.get(partition).into_iter().flatten();
        groups.map(|(group, changes)| (&**group, changes)).collect()
    }
}
