//! The committed offsets of consumer groups over time.

use klamm_common::{TopicPartition, TraceKind};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use super::{Instant, set_value};

/// The changes of a committed offset. It is `None` after it has been deleted.
pub(super) type Changes = Vec<(u32, Option<i64>)>;

/// The committed offsets of each partition, by group.
#[derive(Debug, Default)]
pub(super) struct CommittedOffsets(SortedMap<TopicPartition, SortedMap<StrBytes, Changes>>);

impl CommittedOffsets {
    pub(super) fn observe(&mut self, instant: &Instant<'_>) {
        let may_have_changed = instant.events.iter().any(|event| match &event.kind {
            TraceKind::HighWatermarkMoved { partition, .. } => &*partition.topic == "__consumer_offsets",
            kind => matches!(kind, TraceKind::Group(_)),
        });
        if !may_have_changed {
            return;
        }
        // A group whose coordinator is down is not listed, and keeps its last known offsets.
        for (group, status) in instant.world.groups() {
            let mut current = SortedMap::new();
            for (partition, offset) in &status.group.offsets {
                self.0.entry(partition.clone()).or_default().entry(group.clone()).or_default();
                current.insert(partition, *offset);
            }
            for (partition, groups) in &mut self.0 {
                if let Some(changes) = groups.get_mut(&group) {
                    set_value(changes, instant.moment, current.get(partition).copied());
                }
            }
        }
    }

    /// Returns the groups that have committed an offset of a partition, with its changes.
    pub(super) fn of(&self, partition: &TopicPartition) -> Vec<(&str, &Changes)> {
        self.0.get(partition).into_iter().flatten().map(|(group, changes)| (&**group, changes)).collect()
    }
}
