//! Groups, as seen by their coordinators.

use klamm_wire::StrBytes;
use klamm_world::{GroupStatus, World};
use schemars::JsonSchema;
use serde::Serialize;

/// A group, as seen by its coordinator.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Group {
    /// The `group.id`.
    pub id: String,
    /// The group type: `classic`, `consumer` or `share`.
    kind: &'static str,
    /// The group state, by Kafka's name.
    state: &'static str,
    /// The generation id or group epoch.
    generation: i32,
    /// The selected assignor.
    protocol: Option<String>,
    /// The node id of the group's coordinator.
    coordinator: i32,
    /// The leader epoch of the group's partition of `__consumer_offsets`.
    coordinator_epoch: i32,
    members: Vec<Member>,
    /// The committed offsets.
    offsets: Vec<Offset>,
}

/// A member of a group.
#[derive(Debug, Serialize, JsonSchema)]
struct Member {
    id: String,
    client_id: String,
    /// The partitions assigned to the member.
    assigned: Vec<AssignedPartition>,
}

/// A partition assigned to a group member.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "AssignedPartition")]
struct AssignedPartition {
    topic: String,
    partition: i32,
}

/// A committed offset of a group.
#[derive(Debug, Serialize, JsonSchema)]
struct Offset {
    topic: String,
    partition: i32,
    offset: i64,
}

/// A group with its lag, for the studio.
#[derive(Debug, Serialize)]
pub struct GroupWithLag {
    #[serde(flatten)]
    group: Group,
    lags: Vec<Lag>,
}

/// A group's lag in a partition, as `klamm lag` reports it.
#[derive(Debug, Serialize)]
struct Lag {
    topic: String,
    partition: i32,
    remaining: Option<i64>,
}

/// Returns all groups.
pub fn groups(world: &World) -> Vec<Group> {
    world.groups().into_iter().map(|(id, status)| group(&id, status)).collect()
}

/// Returns all groups with their lag.
pub fn groups_with_lag(world: &World) -> Vec<GroupWithLag> {
    let mut groups = Vec::new();
    for (id, status) in world.groups() {
        let mut lags = Vec::new();
        for (at, partition) in klamm_history::group_lag(world, &id, &status).partitions {
            lags.push(Lag { topic: at.topic.to_string(), partition: at.partition, remaining: partition.lag });
        }
        groups.push(GroupWithLag { group: group(&id, status), lags });
    }
    groups
}

fn group(id: &StrBytes, status: GroupStatus) -> Group {
    Group {
        id: id.to_string(),
        kind: status.group.kind,
        state: status.group.state,
        generation: status.group.generation,
        protocol: status.group.protocol.map(|protocol| protocol.to_string()),
        coordinator: status.coordinator.0,
        coordinator_epoch: status.group.coordinator_epoch,
        members: (status.group.members.iter())
            .map(|(id, client)| Member {
                id: id.to_string(),
                client_id: client.to_string(),
                assigned: (status.group.assigned.get(id).into_iter().flatten())
                    .map(|at| AssignedPartition { topic: at.topic.to_string(), partition: at.partition })
                    .collect(),
            })
            .collect(),
        offsets: (status.group.offsets.iter())
            .map(|(at, offset)| Offset {
                topic: at.topic.to_string(),
                partition: at.partition,
                offset: *offset,
            })
            .collect(),
    }
}
