//! The status of groups, as seen by their coordinators.

use std::collections::BTreeMap;

use tinyjson::JsonValue;

use super::{offset, place};
use crate::ids::{NodeId, TopicPartition};
use crate::json::{Json as _, sorted};

/// A group and its coordinator.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct GroupStatus {
    /// The id of the group's coordinator.
    pub coordinator: NodeId,
    /// The group's state on its coordinator.
    pub group: GroupView,
}

/// The state of a group on its coordinator.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct GroupView {
    /// The group type: `classic`, `consumer`, `share` or `streams`.
    pub kind: String,
    /// The group state, using Kafka's name for it. A group that only has offsets is `Empty`.
    pub state: String,
    /// The generation id or group epoch.
    pub generation: i32,
    /// The selected protocol (assignor).
    pub protocol: Option<String>,
    /// The `client.id` of each member, by member id.
    pub members: BTreeMap<String, String>,
    /// The partitions assigned to each member, by member id.
    pub assigned: BTreeMap<String, Vec<TopicPartition>>,
    /// The committed offsets.
    pub offsets: BTreeMap<TopicPartition, i64>,
}

impl GroupStatus {
    pub(crate) fn read(value: &JsonValue) -> Self {
        let members = || value.at("members").each().iter().map(|member| (member.at("id").words(), member));
        let assigned =
            |member: &JsonValue| member.at("assigned").each().iter().map(place).collect::<Vec<_>>();
        let offsets = value.at("offsets").each().iter();
        Self {
            coordinator: NodeId(value.at("coordinator").id()),
            group: GroupView {
                kind: value.at("kind").words(),
                state: value.at("state").words(),
                generation: value.at("generation").id(),
                protocol: value.at("protocol").text().map(str::to_owned),
                members: sorted(members().map(|(id, member)| (id, member.at("client_id").words()))),
                assigned: sorted(members().map(|(id, member)| (id, assigned(member)))),
                offsets: sorted(offsets.map(|at| (place(at), offset(at.at("offset"))))),
            },
        }
    }
}
