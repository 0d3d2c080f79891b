//! The parts of the logs that a step has changed, other than by appends and by deleting a start.

use klamm_common::trace::EventDetail;
use klamm_common::trace::cause::StopCause;
use klamm_common::{NodeId, TopicPartition, TraceEvent, TraceKind};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_world::World;

#[derive(Debug, Default)]
pub(super) struct Rewrites {
    /// Whether the trace has dropped events, so that any log may have changed.
    is_unknown: bool,
    /// The brokers that have lost power. Their files can return to any earlier content.
    reverted: SortedSet<NodeId>,
    /// The lowest offset that may have changed.
    first_offsets: SortedMap<(TopicPartition, NodeId), i64>,
}

impl Rewrites {
    /// Reads the trace events of a step, which are `None` if the trace has dropped some.
    pub(super) fn of(world: &World, events: Option<&[TraceEvent]>) -> Self {
        let mut rewrites = Self { is_unknown: events.is_none(), ..Self::default() };
        for event in events.unwrap_or_default() {
            let Some(node) = event.node else { continue };
            let (partition, offset): (&TopicPartition, i64) = match &event.kind {
                TraceKind::NodeStopped { cause } if *cause == StopCause::PowerLoss => {
                    rewrites.reverted.insert(node);
                    continue;
                }
                TraceKind::LogTruncated { partition, to, .. } => (partition, *to),
                TraceKind::LogCompacted { partition, .. } => (partition, i64::MIN),
                // A new replica with the same name, and one that a restart has shortened, get a
                // role before they append.
                TraceKind::BecameLeader { partition, .. } | TraceKind::BecameFollower { partition, .. } => {
                    match world.trace().detail(event.id) {
                        Some(EventDetail::LogEnd(end)) => (partition, end),
                        _ => (partition, i64::MIN),
                    }
                }
                _ => continue,
            };
            let first: &mut i64 = rewrites.first_offsets.entry((partition.clone(), node)).or_insert(offset);
            *first = offset.min(*first);
        }
        rewrites
    }

    pub(super) fn is_empty(&self) -> bool {
        !self.is_unknown && self.reverted.is_empty() && self.first_offsets.is_empty()
    }

    /// Returns the offset below which a replica has the same records as before the step.
    pub(super) fn unchanged_below(&self, partition: &TopicPartition, broker: NodeId) -> i64 {
        if self.is_unknown || self.reverted.contains(&broker) {
            return i64::MIN;
        }
        self.first_offsets.get(&(partition.clone(), broker)).copied().unwrap_or(i64::MAX)
    }
}
