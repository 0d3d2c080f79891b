//! The partitions that a step may have changed. The runner reads no others after that step.

use klamm_common::{TopicPartition, TraceEvent, TraceKind};
use klamm_sorted::{SortedMap, SortedSet};

use crate::step::{AdminOp, Step};

#[derive(Debug, Clone, Default)]
pub(super) enum Touched {
    #[default]
    All,
    Only(SortedSet<TopicPartition>),
}

impl Touched {
    pub(super) const NONE: Self = Self::Only(SortedSet::new());

    /// Reads the trace events of a step, which are `None` if the trace has dropped some.
    pub(super) fn by(step: Option<&Step>, events: Option<&[TraceEvent]>) -> Self {
        // Any other step can change a partition without an event about it.
        let is_traced = matches!(
            step,
            Some(
                Step::Producer(_)
                    | Step::Consumer(_)
                    | Step::Send { .. }
                    | Step::Await { .. }
                    | Step::Consume(_)
                    | Step::Expect { .. }
                    | Step::Admin { op: AdminOp::CreateTopic(_), .. }
            )
        );
        let Some(events) = events.filter(|_| is_traced) else { return Self::All };
        let mut partitions = SortedSet::new();
        for event in events {
            match event.kind.partition() {
                Some(partition) => _ = partitions.insert(partition.clone()),
                // Each of its partitions has its own events.
                None if matches!(event.kind, TraceKind::TopicCreated { .. }) => {}
                None => return Self::All,
            }
        }
        Self::Only(partitions)
    }

    pub(super) fn insert(&mut self, partition: &TopicPartition) {
        if let Self::Only(partitions) = self {
            partitions.insert(partition.clone());
        }
    }

    pub(super) fn append(&mut self, other: Self) {
        match other {
            Self::All => *self = Self::All,
            Self::Only(partitions) => partitions.iter().for_each(|partition| self.insert(partition)),
        }
    }

    /// Calls `visit` for the entries of these partitions, in their order.
    pub(super) fn visit<V>(
        &self,
        entries: &mut SortedMap<TopicPartition, V>,
        mut visit: impl FnMut(&TopicPartition, &mut V),
    ) {
        match self {
            Self::All => entries.iter_mut().for_each(|(partition, entry)| visit(partition, entry)),
            Self::Only(partitions) => {
                for partition in partitions {
                    if let Some(entry) = entries.get_mut(partition) {
                        visit(partition, entry);
                    }
                }
            }
        }
    }
}
