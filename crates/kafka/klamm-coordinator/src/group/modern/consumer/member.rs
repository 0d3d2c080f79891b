//! A member of a consumer group (Kafka's `ConsumerGroupMember`).

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{StrBytes, Uuid};

use super::super::Partitions;
use crate::group::classic::member::Protocol;

/// Partitions by topic id, each with the epoch at which it was assigned to the member (KIP-1251).
pub(crate) type Assigned = SortedMap<Uuid, SortedMap<i32, i32>>;

/// The reconciliation state of a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MemberState {
    /// The member has its full assignment for its epoch.
    Stable,
    /// The member must revoke partitions before it can move to the next epoch.
    UnrevokedPartitions,
    /// The member is at the target epoch, but is waiting for other members to release partitions.
    UnreleasedPartitions,
    /// A state written by a newer Kafka release.
    Unknown,
}

impl MemberState {
    /// Returns the value stored in records.
    pub(crate) const fn value(self) -> i8 {
        match self {
            Self::Stable => 0,
            Self::UnrevokedPartitions => 1,
            Self::UnreleasedPartitions => 2,
            Self::Unknown => 127,
        }
    }

    /// Converts the value stored in a record.
    pub(crate) const fn from_value(value: i8) -> Self {
        match value {
            0 => Self::Stable,
            1 => Self::UnrevokedPartitions,
            2 => Self::UnreleasedPartitions,
            _ => Self::Unknown,
        }
    }

    /// Returns Kafka's name for the state.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Stable => "STABLE",
            Self::UnrevokedPartitions => "UNREVOKED_PARTITIONS",
            Self::UnreleasedPartitions => "UNRELEASED_PARTITIONS",
            Self::Unknown => "UNKNOWN",
        }
    }
}

/// The metadata of a member that uses the classic protocol.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ClassicMember {
    /// The session timeout, in milliseconds.
    pub(crate) session_timeout_ms: i32,
    /// The supported protocols.
    pub(crate) protocols: Vec<Protocol>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ConsumerMember {
    pub(crate) id: StrBytes,
    /// The member epoch.
    pub(crate) epoch: i32,
    /// The previous member epoch. A heartbeat with this epoch means that a response was lost.
    pub(crate) previous_epoch: i32,
    /// The group instance id.
    pub(crate) instance_id: Option<StrBytes>,
    pub(crate) rack_id: Option<StrBytes>,
    /// The time allowed for revoking partitions, in milliseconds.
    pub(crate) rebalance_timeout_ms: i32,
    /// `client.id` of the member's last request.
    pub(crate) client_id: StrBytes,
    /// Host of the member's last request, with Kafka's leading slash.
    pub(crate) client_host: StrBytes,
    /// The topics subscribed to by name.
    pub(crate) topics: SortedSet<StrBytes>,
    /// The subscribed regular expression; empty for none.
    pub(crate) regex: Option<StrBytes>,
    /// The preferred server-side assignor.
    pub(crate) assignor: Option<StrBytes>,
    pub(crate) state: MemberState,
    /// The assigned partitions.
    pub(crate) assigned: Assigned,
    /// The partitions pending revocation.
    pub(crate) revoking: Assigned,
    /// Set if the member uses the classic protocol.
    pub(crate) classic: Option<ClassicMember>,
}

impl ConsumerMember {
    /// Creates a member with no subscription or assignment.
    pub(crate) fn new(id: StrBytes) -> Self {
        Self {
            id,
            epoch: 0,
            previous_epoch: -1,
            instance_id: None,
            rack_id: None,
            rebalance_timeout_ms: -1,
            client_id: StrBytes::default(),
            client_host: StrBytes::default(),
            topics: SortedSet::new(),
            regex: Some(StrBytes::default()),
            assignor: None,
            state: MemberState::Stable,
            assigned: Assigned::new(),
            revoking: Assigned::new(),
            classic: None,
        }
    }

    /// Returns the subscribed regular expression, unless it is empty.
    pub(crate) fn regex(&self) -> Option<&StrBytes> {
        self.regex.as_ref().filter(|regex| !regex.is_empty())
    }

    /// Whether the member uses the classic protocol.
    pub(crate) const fn is_classic(&self) -> bool {
        self.classic.is_some()
    }

    /// Whether the member is stable at `target_epoch`.
    pub(crate) fn is_reconciled_to(&self, target_epoch: i32) -> bool {
        self.state == MemberState::Stable && self.epoch == target_epoch
    }

    /// Sets the member epoch and saves the previous one.
    pub(crate) const fn update_epoch(&mut self, epoch: i32) {
        self.previous_epoch = self.epoch;
        self.epoch = epoch;
    }

    /// Returns the assignment epoch of a partition that is assigned or pending revocation.
    pub(crate) fn assignment_epoch(&self, topic: &Uuid, partition: i32) -> Option<i32> {
        let of = |assigned: &Assigned| assigned.get(topic).and_then(|p| p.get(&partition)).copied();
        of(&self.assigned).or_else(|| of(&self.revoking))
    }
}

/// Drops the assignment epochs.
pub(crate) fn without_epochs(assigned: &Assigned) -> Partitions {
    assigned.iter().map(|(topic, partitions)| (*topic, partitions.keys().copied().collect())).collect()
}

/// Gives all partitions the same assignment epoch.
pub(crate) fn with_epoch(partitions: &Partitions, epoch: i32) -> Assigned {
    partitions.iter().map(|(topic, p)| (*topic, p.iter().map(|p| (*p, epoch)).collect())).collect()
}
