//! The status of groups, as seen by their coordinators.

use std::collections::BTreeMap;
use std::fmt;

use crate::{NodeId, StrBytes, TopicPartition};

/// The status of a group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupStatus {
    /// The group's coordinator.
    pub coordinator: NodeId,
    /// The group's state at its coordinator.
    pub group: GroupView,
}

impl GroupStatus {
    /// Returns the offset that the group has committed for a partition, if there is one.
    pub fn committed(&self, topic: &str, partition: i32) -> Option<i64> {
        self.group.offsets.get(&TopicPartition::new(topic.to_owned(), partition)).copied()
    }
}

impl fmt::Display for GroupStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let GroupView { state, generation, protocol, members, offsets, .. } = &self.group;
        write!(f, "{state} generation {generation} coordinator {}", self.coordinator)?;
        if let Some(protocol) = protocol {
            write!(f, " protocol {protocol}")?;
        }
        for (member, client) in members {
            write!(f, "; {client} as {member}")?;
        }
        for (partition, offset) in offsets {
            write!(f, "; {partition} at {offset}")?;
        }
        Ok(())
    }
}

/// The state of a group at its coordinator.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupView {
    /// The leader epoch of the group's partition of `__consumer_offsets`.
    pub coordinator_epoch: i32,
    /// Kafka's name for the group type: `classic`, `consumer`, `share` or `streams`.
    pub kind: &'static str,
    /// Kafka's name for the group state; `Empty` if the group only has offsets.
    pub state: &'static str,
    /// The generation or group epoch.
    pub generation: i32,
    /// The selected protocol (assignor).
    pub protocol: Option<StrBytes>,
    /// The `client.id` of each member, by member id.
    pub members: BTreeMap<StrBytes, StrBytes>,
    /// The assigned partitions by member id. Members without partitions are omitted, as are members
    /// of `streams` groups, which have tasks instead.
    pub assigned: BTreeMap<StrBytes, Vec<TopicPartition>>,
    /// The committed offsets that are replicated, and so survive a failover.
    pub offsets: BTreeMap<TopicPartition, i64>,
}
