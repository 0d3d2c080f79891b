//! The target assignment of a consumer or share group.

use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use super::Partitions;

/// The target partitions of each member, with the group epoch that they were computed for (Kafka's
/// `targetAssignment` and `TargetAssignmentMetadata`).
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct TargetAssignment {
    /// The group epoch of the assignment. It starts as the group's initial epoch, and is -1 once
    /// its record is deleted.
    pub(crate) epoch: i32,
    /// The wall-clock time of the computation, in milliseconds; 0 if unknown or irrelevant.
    pub(crate) timestamp_ms: i64,
    members: SortedMap<StrBytes, Partitions>,
}

impl TargetAssignment {
    /// Creates an empty assignment at `epoch`.
    pub(crate) fn new(epoch: i32) -> Self {
        Self { epoch, ..Self::default() }
    }

    /// Returns a member's target partitions, or `None` if it has no entry.
    pub(crate) fn get(&self, member: &StrBytes) -> Option<&Partitions> {
        self.members.get(member)
    }

    /// Returns a copy of a member's target partitions; empty if it has no entry.
    pub(crate) fn for_member(&self, member: &StrBytes) -> Partitions {
        self.members.get(member).cloned().unwrap_or_default()
    }

    /// Sets a member's entry; `None` removes it.
    pub(crate) fn set(&mut self, member: StrBytes, partitions: Option<Partitions>) {
        match partitions {
            Some(partitions) => {
                self.members.insert(member, partitions);
            }
            None => {
                self.members.remove(&member);
            }
        }
    }

    /// Whether the next assignment can be computed (KIP-1263): immediately if there is none yet or
    /// its timestamp is unknown, otherwise once the interval has elapsed. An interval of 0 never
    /// delays it, even if the clock went backwards.
    pub(crate) const fn can_recompute(&self, interval_ms: i32, wall_ms: i64) -> bool {
        self.timestamp_ms == 0
            || interval_ms == 0
            || wall_ms >= self.timestamp_ms.saturating_add(interval_ms as i64)
    }
}
