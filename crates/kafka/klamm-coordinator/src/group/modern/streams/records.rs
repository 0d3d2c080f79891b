//! Streams group records and their serialization in `__consumer_offsets` (Kafka's
//! `StreamsCoordinatorRecordHelpers`).

use bytes::Bytes;
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;
use klamm_wire::internal::SchemaError;
use klamm_wire::internal::offsets::{
    GroupRecordKey, StreamsGroupCurrentMemberAssignmentKey, StreamsGroupCurrentMemberAssignmentValue,
    StreamsGroupMemberMetadataKey, StreamsGroupMemberMetadataValue, StreamsGroupMetadataKey,
    StreamsGroupMetadataValue, StreamsGroupTargetAssignmentMemberKey,
    StreamsGroupTargetAssignmentMemberValue, StreamsGroupTargetAssignmentMetadataKey,
    StreamsGroupTargetAssignmentMetadataValue, StreamsGroupTopologyKey, StreamsGroupTopologyValue,
    streams_group_current_member_assignment_value as current,
    streams_group_member_metadata_value as metadata, streams_group_metadata_value as epoch,
    streams_group_target_assignment_member_value as target,
};

use super::member::{StreamsMember, StreamsMemberState};
use super::tasks::{AssignedTasks, TargetTasks, Task, Tasks, by_subtopology};
use crate::owned::{to_owned_bytes, to_owned_str};
use crate::record::{read_value, write_value};

/// A record of a streams group. A value of `None` is a tombstone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum StreamsRecord {
    /// The group epoch and the metadata that it reflects.
    Epoch(Option<StreamsGroupMetadata>),
    /// The application's topology.
    Topology(Option<StreamsGroupTopologyValue>),
    /// A member's metadata.
    Member(StrBytes, Option<Box<StreamsMember>>),
    /// The target assignment's epoch and timestamp.
    Target(Option<(i32, i64)>),
    /// A member's target assignment.
    TargetMember(StrBytes, Option<TargetTasks>),
    /// A member's current assignment.
    Current(StrBytes, Option<Box<CurrentTasks>>),
}

/// A group epoch and the metadata that it reflects.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct StreamsGroupMetadata {
    pub(crate) epoch: i32,
    /// The hash of the required topics' metadata.
    pub(crate) metadata_hash: i64,
    /// The epoch of the topology whose topics all exist; -1 for none.
    pub(crate) validated_topology_epoch: i32,
    /// The settings that affect the assignment.
    pub(crate) configs: SortedMap<StrBytes, StrBytes>,
}

/// A member's current assignment and epoch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CurrentTasks {
    /// The member epoch.
    pub(crate) epoch: i32,
    /// The previous member epoch.
    pub(crate) previous_epoch: i32,
    pub(crate) state: StreamsMemberState,
    /// The assigned tasks.
    pub(crate) assigned: AssignedTasks,
    /// The tasks pending revocation.
    pub(crate) revoking: AssignedTasks,
}

impl StreamsRecord {
    /// Creates a member's metadata record.
    pub(crate) fn member(member: &StreamsMember) -> Self {
        Self::Member(member.id.clone(), Some(Box::new(member.clone())))
    }

    /// Creates a member's current assignment record.
    pub(crate) fn current(member: &StreamsMember) -> Self {
        let current = CurrentTasks {
            epoch: member.epoch,
            previous_epoch: member.previous_epoch,
            state: member.state,
            assigned: member.assigned.clone(),
            revoking: member.revoking.clone(),
        };
        Self::Current(member.id.clone(), Some(Box::new(current)))
    }

    /// Returns the tombstones for a member. Their order matters.
    pub(crate) fn remove_member(id: &StrBytes) -> [Self; 3] {
        [
            Self::Current(id.clone(), None),
            Self::TargetMember(id.clone(), None),
            Self::Member(id.clone(), None),
        ]
    }

    /// Returns `false` for a tombstone.
    pub(crate) const fn has_value(&self) -> bool {
        match self {
            Self::Epoch(value) => value.is_some(),
            Self::Topology(value) => value.is_some(),
            Self::Member(_, value) => value.is_some(),
            Self::Target(value) => value.is_some(),
            Self::TargetMember(_, value) => value.is_some(),
            Self::Current(_, value) => value.is_some(),
        }
    }

    /// Serializes the record's key and value.
    pub(crate) fn encode(&self, group: &StrBytes) -> Result<(Bytes, Option<Bytes>), SchemaError> {
        let group_id = group.clone();
        Ok(match self {
            Self::Epoch(value) => {
                let value = value.as_ref().map(epoch_value);
                (GroupRecordKey::from(StreamsGroupMetadataKey { group_id }).encode()?, write_value(value)?)
            }
            Self::Topology(value) => {
                let key = GroupRecordKey::from(StreamsGroupTopologyKey { group_id });
                (key.encode()?, write_value(value.clone())?)
            }
            Self::Member(id, member) => {
                let key = StreamsGroupMemberMetadataKey { group_id, member_id: id.clone() };
                (GroupRecordKey::from(key).encode()?, write_value(member.as_deref().map(member_value))?)
            }
            Self::Target(value) => {
                let key = StreamsGroupTargetAssignmentMetadataKey { group_id };
                let value = value.map(|(assignment_epoch, assignment_timestamp)| {
                    StreamsGroupTargetAssignmentMetadataValue { assignment_epoch, assignment_timestamp }
                });
                (GroupRecordKey::from(key).encode()?, write_value(value)?)
            }
            Self::TargetMember(id, value) => {
                let key = StreamsGroupTargetAssignmentMemberKey { group_id, member_id: id.clone() };
                let tasks = |tasks: &Tasks| {
                    let tasks = by_subtopology(tasks);
                    tasks
                        .map(|(subtopology_id, partitions)| target::TaskIds { subtopology_id, partitions })
                        .collect()
                };
                let value = value.as_ref().map(|value| StreamsGroupTargetAssignmentMemberValue {
                    active_tasks: tasks(&value.active),
                    standby_tasks: tasks(&value.standby),
                    warmup_tasks: Vec::new(),
                });
                (GroupRecordKey::from(key).encode()?, write_value(value)?)
            }
            Self::Current(id, value) => {
                let key = StreamsGroupCurrentMemberAssignmentKey { group_id, member_id: id.clone() };
                let value = value.as_deref().map(|value| StreamsGroupCurrentMemberAssignmentValue {
                    member_epoch: value.epoch,
                    previous_member_epoch: value.previous_epoch,
                    state: value.state.value(),
                    active_tasks: write_active(&value.assigned.active),
                    standby_tasks: write_standby(&value.assigned.standby),
                    warmup_tasks: Vec::new(),
                    active_tasks_pending_revocation: write_active(&value.revoking.active),
                    standby_tasks_pending_revocation: write_standby(&value.revoking.standby),
                    warmup_tasks_pending_revocation: Vec::new(),
                });
                (GroupRecordKey::from(key).encode()?, write_value(value)?)
            }
        })
    }

    /// Deserializes a record and its group id. Returns `None` for another record type or a
    /// malformed value.
    pub(crate) fn decode(key: GroupRecordKey, value: Option<&Bytes>) -> Option<(StrBytes, Self)> {
        Some(match key {
            GroupRecordKey::StreamsGroupMetadata(key) => {
                let value: Option<StreamsGroupMetadataValue> = read_value(value)?;
                (to_owned_str(&key.group_id), Self::Epoch(value.map(read_epoch)))
            }
            GroupRecordKey::StreamsGroupTopology(key) => {
                // Copy the value once, so that the decoded strings are slices of the copy.
                let value = value.map(to_owned_bytes);
                (to_owned_str(&key.group_id), Self::Topology(read_value(value.as_ref())?))
            }
            GroupRecordKey::StreamsGroupMemberMetadata(key) => {
                let value: Option<StreamsGroupMemberMetadataValue> = read_value(value)?;
                let id = to_owned_str(&key.member_id);
                let member = value.map(|value| Box::new(read_member(id.clone(), value)));
                (to_owned_str(&key.group_id), Self::Member(id, member))
            }
            GroupRecordKey::StreamsGroupTargetAssignmentMetadata(key) => {
                let value: Option<StreamsGroupTargetAssignmentMetadataValue> = read_value(value)?;
                let value = value.map(|v| (v.assignment_epoch, v.assignment_timestamp));
                (to_owned_str(&key.group_id), Self::Target(value))
            }
            GroupRecordKey::StreamsGroupTargetAssignmentMember(key) => {
                let value: Option<StreamsGroupTargetAssignmentMemberValue> = read_value(value)?;
                let read = |tasks: Vec<target::TaskIds>| {
                    tasks.into_iter().flat_map(|t| read_tasks(&t.subtopology_id, t.partitions)).collect()
                };
                let value = value
                    .map(|v| TargetTasks { active: read(v.active_tasks), standby: read(v.standby_tasks) });
                (to_owned_str(&key.group_id), Self::TargetMember(to_owned_str(&key.member_id), value))
            }
            GroupRecordKey::StreamsGroupCurrentMemberAssignment(key) => {
                let value: Option<StreamsGroupCurrentMemberAssignmentValue> = read_value(value)?;
                let current = value.map(|v| {
                    let assigned_tasks = |active, standby| AssignedTasks {
                        active: read_active(active, v.member_epoch),
                        standby: read_standby(standby),
                    };
                    Box::new(CurrentTasks {
                        epoch: v.member_epoch,
                        previous_epoch: v.previous_member_epoch,
                        state: StreamsMemberState::from_value(v.state),
                        assigned: assigned_tasks(v.active_tasks, v.standby_tasks),
                        revoking: assigned_tasks(
                            v.active_tasks_pending_revocation,
                            v.standby_tasks_pending_revocation,
                        ),
                    })
                });
                (to_owned_str(&key.group_id), Self::Current(to_owned_str(&key.member_id), current))
            }
            _ => return None,
        })
    }
}

/// Builds the group metadata value. It never refers to a topology description, which in Kafka
/// requires a plugin.
fn epoch_value(value: &StreamsGroupMetadata) -> StreamsGroupMetadataValue {
    let configs = value
        .configs
        .iter()
        .map(|(key, value)| epoch::LastAssignmentConfig { key: key.clone(), value: value.clone() });
    StreamsGroupMetadataValue {
        epoch: value.epoch,
        metadata_hash: value.metadata_hash,
        validated_topology_epoch: value.validated_topology_epoch,
        last_assignment_configs: Some(configs.collect()),
        ..StreamsGroupMetadataValue::default()
    }
}

fn read_epoch(value: StreamsGroupMetadataValue) -> StreamsGroupMetadata {
    let configs = value.last_assignment_configs.unwrap_or_default();
    StreamsGroupMetadata {
        epoch: value.epoch,
        metadata_hash: value.metadata_hash,
        validated_topology_epoch: value.validated_topology_epoch,
        configs: configs
            .iter()
            .map(|config| (to_owned_str(&config.key), to_owned_str(&config.value)))
            .collect(),
    }
}

fn member_value(member: &StreamsMember) -> StreamsGroupMemberMetadataValue {
    let tags = member.tags.iter();
    StreamsGroupMemberMetadataValue {
        instance_id: member.instance_id.clone(),
        rack_id: member.rack_id.clone(),
        client_id: member.client_id.clone(),
        client_host: member.client_host.clone(),
        rebalance_timeout_ms: member.rebalance_timeout_ms,
        topology_epoch: member.topology_epoch,
        process_id: member.process_id.clone(),
        user_endpoint: member
            .endpoint
            .as_ref()
            .map(|(host, port)| metadata::Endpoint { host: host.clone(), port: *port }),
        client_tags: tags
            .map(|(key, value)| metadata::KeyValue { key: key.clone(), value: value.clone() })
            .collect(),
    }
}

fn read_member(id: StrBytes, value: StreamsGroupMemberMetadataValue) -> StreamsMember {
    StreamsMember {
        instance_id: value.instance_id.as_ref().map(to_owned_str),
        rack_id: value.rack_id.as_ref().map(to_owned_str),
        client_id: to_owned_str(&value.client_id),
        client_host: to_owned_str(&value.client_host),
        rebalance_timeout_ms: value.rebalance_timeout_ms,
        topology_epoch: value.topology_epoch,
        process_id: to_owned_str(&value.process_id),
        endpoint: value.user_endpoint.map(|endpoint| (to_owned_str(&endpoint.host), endpoint.port)),
        tags: value
            .client_tags
            .iter()
            .map(|tag| (to_owned_str(&tag.key), to_owned_str(&tag.value)))
            .collect(),
        ..StreamsMember::new(id)
    }
}

fn write_active(tasks: &SortedMap<Task, i32>) -> Vec<current::TaskIds> {
    let grouped = by_subtopology(tasks.keys()).map(|(subtopology_id, partitions)| {
        let epoch = |partition: &i32| tasks.get(&(subtopology_id.clone(), *partition)).copied().unwrap_or(0);
        let epochs = partitions.iter().map(epoch).collect();
        current::TaskIds { partitions, assignment_epochs: Some(epochs), subtopology_id }
    });
    grouped.collect()
}

fn write_standby(tasks: &Tasks) -> Vec<current::TaskIds> {
    let grouped = by_subtopology(tasks).map(|(subtopology_id, partitions)| current::TaskIds {
        subtopology_id,
        partitions,
        assignment_epochs: None,
    });
    grouped.collect()
}

/// Converts stored active tasks. Records from before 4.3 have no assignment epochs, so the member
/// epoch is used instead.
fn read_active(tasks: Vec<current::TaskIds>, member_epoch: i32) -> SortedMap<Task, i32> {
    let mut read = SortedMap::new();
    for ids in tasks {
        let epochs = ids.assignment_epochs.filter(|epochs| epochs.len() == ids.partitions.len());
        let epochs = epochs.unwrap_or_else(|| vec![member_epoch; ids.partitions.len()]);
        read.extend(read_tasks(&ids.subtopology_id, ids.partitions).zip(epochs));
    }
    read
}

fn read_standby(tasks: Vec<current::TaskIds>) -> Tasks {
    tasks.into_iter().flat_map(|ids| read_tasks(&ids.subtopology_id, ids.partitions)).collect()
}

/// Returns the tasks of a subtopology, with a copy of its id.
pub(super) fn read_tasks(subtopology: &StrBytes, partitions: Vec<i32>) -> impl Iterator<Item = Task> + use<> {
    let subtopology = to_owned_str(subtopology);
    partitions.into_iter().map(move |partition| (subtopology.clone(), partition))
}
