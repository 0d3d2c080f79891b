//! Server-side partition assignors (Kafka's `coordinator.group.assignor`).
//!
//! Kafka iterates over members in hash map order. These assignors iterate in member id order, so
//! the same group always gets the same assignment.

mod heterogeneous;
mod homogeneous;
mod range;
#[cfg(test)]
mod tests;

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{StrBytes, Uuid};

use super::Partitions;

/// An assignor's input for one member.
#[derive(Debug, Clone)]
pub(crate) struct MemberSpec {
    pub(crate) id: StrBytes,
    /// The group instance id.
    pub(crate) instance_id: Option<StrBytes>,
    /// The subscribed topics that exist.
    pub(crate) topics: SortedSet<Uuid>,
    /// The member's previous target assignment.
    pub(crate) previous: Partitions,
}

/// An assignor's input for a group.
#[derive(Debug, Clone)]
pub(crate) struct GroupSpec {
    /// The members, ordered by id.
    pub(crate) members: Vec<MemberSpec>,
    /// Whether all members subscribe to the same topics.
    pub(crate) homogeneous: bool,
    /// The partition count of each subscribed topic.
    pub(crate) partitions: SortedMap<Uuid, i32>,
}

impl GroupSpec {
    fn partition_count(&self, topic: &Uuid) -> i32 {
        self.partitions.get(topic).copied().unwrap_or(0)
    }
}

/// The target assignment of each member. A missing member gets no partitions.
pub(crate) type Assignment = SortedMap<StrBytes, Partitions>;

/// Kafka's built-in assignors.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Assignor {
    /// Balances the partition count across members while moving as few partitions as possible
    /// (`UniformAssignor`).
    Uniform,
    /// Gives each member a range of each topic, which co-partitions topics with equal partition
    /// counts (`RangeAssignor`).
    Range,
}

impl Assignor {
    /// Returns Kafka's name for the assignor.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Uniform => "uniform",
            Self::Range => "range",
        }
    }

    /// Looks up an assignor by name.
    pub(crate) fn from_name(name: &str) -> Option<Self> {
        [Self::Uniform, Self::Range].into_iter().find(|assignor| assignor.name() == name)
    }

    pub(crate) fn assign(self, spec: &GroupSpec) -> Assignment {
        match self {
            _ if spec.members.is_empty() => Assignment::new(),
            Self::Uniform if spec.homogeneous => homogeneous::assign(spec),
            Self::Uniform => heterogeneous::assign(spec),
            Self::Range => range::assign(spec),
        }
    }
}
