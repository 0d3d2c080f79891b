//! Consumer group records and their serialization in `__consumer_offsets` (the consumer group
//! methods of Kafka's `GroupCoordinatorRecordHelpers`).

use bytes::Bytes;
use klamm_sorted::SortedSet;
use klamm_wire::StrBytes;
use klamm_wire::internal::SchemaError;
use klamm_wire::internal::offsets::consumer_group_current_member_assignment_value::TopicPartitions;
use klamm_wire::internal::offsets::consumer_group_target_assignment_member_value::TopicPartition;
use klamm_wire::internal::offsets::{
    ClassicMemberMetadata, ClassicProtocol, ConsumerGroupCurrentMemberAssignmentKey,
    ConsumerGroupCurrentMemberAssignmentValue, ConsumerGroupMemberMetadataKey,
    ConsumerGroupMemberMetadataValue, ConsumerGroupMetadataKey, ConsumerGroupMetadataValue,
    ConsumerGroupPartitionMetadataKey, ConsumerGroupPartitionMetadataValue,
    ConsumerGroupRegularExpressionKey, ConsumerGroupRegularExpressionValue,
    ConsumerGroupTargetAssignmentMemberKey, ConsumerGroupTargetAssignmentMemberValue,
    ConsumerGroupTargetAssignmentMetadataKey, ConsumerGroupTargetAssignmentMetadataValue, GroupRecordKey,
};

use super::super::{Partitions, partitions};
use super::member::{Assigned, ClassicMember, ConsumerMember, MemberState};
use crate::group::classic::member::Protocol;
use crate::owned::{to_owned_bytes, to_owned_str};
use crate::record::{read_value, write_value};

/// A record of a consumer group. A value of `None` is a tombstone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ConsumerRecord {
    /// The group epoch and metadata hash.
    Epoch(Option<(i32, i64)>),
    /// The topic metadata written before 4.1. Only its presence matters.
    PartitionMetadata(Option<()>),
    /// A member's metadata and subscription.
    Member(StrBytes, Option<Box<ConsumerMember>>),
    /// The target assignment's epoch and timestamp.
    Target(Option<(i32, i64)>),
    /// A member's target assignment.
    TargetMember(StrBytes, Option<Partitions>),
    /// A member's current assignment.
    Current(StrBytes, Option<Box<CurrentAssignment>>),
    /// A resolved regular expression.
    Regex(StrBytes, Option<ResolvedRegex>),
}

/// The topics that a regular expression matches.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ResolvedRegex {
    pub(crate) topics: SortedSet<StrBytes>,
    /// The metadata offset at which the expression was resolved.
    pub(crate) version: i64,
    /// The wall-clock time at which the expression was resolved, in milliseconds.
    pub(crate) timestamp_ms: i64,
}

/// A member's current assignment and epoch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CurrentAssignment {
    /// The member epoch.
    pub(crate) epoch: i32,
    /// The previous member epoch.
    pub(crate) previous_epoch: i32,
    pub(crate) state: MemberState,
    /// The assigned partitions.
    pub(crate) assigned: Assigned,
    /// The partitions pending revocation.
    pub(crate) revoking: Assigned,
}

impl ConsumerRecord {
    /// Creates a member's metadata record.
    pub(crate) fn member(member: &ConsumerMember) -> Self {
        Self::Member(member.id.clone(), Some(Box::new(member.clone())))
    }

    /// Creates a member's current assignment record.
    pub(crate) fn current(member: &ConsumerMember) -> Self {
        let current = CurrentAssignment {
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

    /// Serializes the record's key and value.
    pub(crate) fn encode(&self, group: &StrBytes) -> Result<(Bytes, Option<Bytes>), SchemaError> {
        let group_id = group.clone();
        Ok(match self {
            Self::Epoch(value) => {
                let value =
                    value.map(|(epoch, metadata_hash)| ConsumerGroupMetadataValue { epoch, metadata_hash });
                (GroupRecordKey::from(ConsumerGroupMetadataKey { group_id }).encode()?, write_value(value)?)
            }
            Self::PartitionMetadata(value) => {
                let value = value.map(|()| ConsumerGroupPartitionMetadataValue::default());
                (
                    GroupRecordKey::from(ConsumerGroupPartitionMetadataKey { group_id }).encode()?,
                    write_value(value)?,
                )
            }
            Self::Member(id, member) => {
                let key = ConsumerGroupMemberMetadataKey { group_id, member_id: id.clone() };
                (GroupRecordKey::from(key).encode()?, write_value(member.as_deref().map(member_value))?)
            }
            Self::Target(value) => {
                let value = value.map(|(assignment_epoch, assignment_timestamp)| {
                    ConsumerGroupTargetAssignmentMetadataValue { assignment_epoch, assignment_timestamp }
                });
                let key = ConsumerGroupTargetAssignmentMetadataKey { group_id };
                (GroupRecordKey::from(key).encode()?, write_value(value)?)
            }
            Self::TargetMember(id, target) => {
                let key = ConsumerGroupTargetAssignmentMemberKey { group_id, member_id: id.clone() };
                let value = target.as_ref().map(|target| ConsumerGroupTargetAssignmentMemberValue {
                    topic_partitions: target
                        .iter()
                        .map(|(topic, p)| TopicPartition {
                            topic_id: *topic,
                            partitions: p.iter().copied().collect(),
                        })
                        .collect(),
                });
                (GroupRecordKey::from(key).encode()?, write_value(value)?)
            }
            Self::Current(id, current) => {
                let key = ConsumerGroupCurrentMemberAssignmentKey { group_id, member_id: id.clone() };
                let value = current.as_deref().map(|current| ConsumerGroupCurrentMemberAssignmentValue {
                    member_epoch: current.epoch,
                    previous_member_epoch: current.previous_epoch,
                    state: current.state.value(),
                    assigned_partitions: write_assigned(&current.assigned),
                    partitions_pending_revocation: write_assigned(&current.revoking),
                });
                (GroupRecordKey::from(key).encode()?, write_value(value)?)
            }
            Self::Regex(regex, resolved) => {
                let key = ConsumerGroupRegularExpressionKey { group_id, regular_expression: regex.clone() };
                let value = resolved.as_ref().map(|resolved| ConsumerGroupRegularExpressionValue {
                    topics: resolved.topics.iter().cloned().collect(),
                    version: resolved.version,
                    timestamp: resolved.timestamp_ms,
                });
                (GroupRecordKey::from(key).encode()?, write_value(value)?)
            }
        })
    }

    /// Deserializes a record and its group id. Returns `None` for another record type or a
    /// malformed value.
    pub(crate) fn decode(key: GroupRecordKey, value: Option<&Bytes>) -> Option<(StrBytes, Self)> {
        Some(match key {
            GroupRecordKey::ConsumerGroupMetadata(key) => {
                let value: Option<ConsumerGroupMetadataValue> = read_value(value)?;
                (to_owned_str(&key.group_id), Self::Epoch(value.map(|v| (v.epoch, v.metadata_hash))))
            }
            GroupRecordKey::ConsumerGroupPartitionMetadata(key) => {
                (to_owned_str(&key.group_id), Self::PartitionMetadata(value.map(|_| ())))
            }
            GroupRecordKey::ConsumerGroupMemberMetadata(key) => {
                let value: Option<ConsumerGroupMemberMetadataValue> = read_value(value)?;
                let id = to_owned_str(&key.member_id);
                let member = value.map(|value| Box::new(read_member(id.clone(), value)));
                (to_owned_str(&key.group_id), Self::Member(id, member))
            }
            GroupRecordKey::ConsumerGroupTargetAssignmentMetadata(key) => {
                let value: Option<ConsumerGroupTargetAssignmentMetadataValue> = read_value(value)?;
                (
                    to_owned_str(&key.group_id),
                    Self::Target(value.map(|v| (v.assignment_epoch, v.assignment_timestamp))),
                )
            }
            GroupRecordKey::ConsumerGroupTargetAssignmentMember(key) => {
                let value: Option<ConsumerGroupTargetAssignmentMemberValue> = read_value(value)?;
                let target = value
                    .map(|v| partitions(v.topic_partitions.into_iter().map(|t| (t.topic_id, t.partitions))));
                (to_owned_str(&key.group_id), Self::TargetMember(to_owned_str(&key.member_id), target))
            }
            GroupRecordKey::ConsumerGroupCurrentMemberAssignment(key) => {
                let value: Option<ConsumerGroupCurrentMemberAssignmentValue> = read_value(value)?;
                let current = value.map(|v| {
                    Box::new(CurrentAssignment {
                        epoch: v.member_epoch,
                        previous_epoch: v.previous_member_epoch,
                        state: MemberState::from_value(v.state),
                        assigned: read_assigned(v.assigned_partitions, v.member_epoch),
                        revoking: read_assigned(v.partitions_pending_revocation, v.member_epoch),
                    })
                });
                (to_owned_str(&key.group_id), Self::Current(to_owned_str(&key.member_id), current))
            }
            GroupRecordKey::ConsumerGroupRegularExpression(key) => {
                let value: Option<ConsumerGroupRegularExpressionValue> = read_value(value)?;
                let resolved = value.map(|v| ResolvedRegex {
                    topics: v.topics.iter().map(to_owned_str).collect::<SortedSet<_>>(),
                    version: v.version,
                    timestamp_ms: v.timestamp,
                });
                (to_owned_str(&key.group_id), Self::Regex(to_owned_str(&key.regular_expression), resolved))
            }
            _ => return None,
        })
    }
}

fn member_value(member: &ConsumerMember) -> ConsumerGroupMemberMetadataValue {
    ConsumerGroupMemberMetadataValue {
        instance_id: member.instance_id.clone(),
        rack_id: member.rack_id.clone(),
        client_id: member.client_id.clone(),
        client_host: member.client_host.clone(),
        subscribed_topic_names: member.topics.iter().cloned().collect(),
        subscribed_topic_regex: member.regex.clone(),
        rebalance_timeout_ms: member.rebalance_timeout_ms,
        server_assignor: member.assignor.clone(),
        classic_member_metadata: member.classic.as_ref().map(|classic| ClassicMemberMetadata {
            session_timeout_ms: classic.session_timeout_ms,
            supported_protocols: classic
                .protocols
                .iter()
                .map(|p| ClassicProtocol { name: p.name.clone(), metadata: p.metadata.clone() })
                .collect(),
        }),
    }
}

fn read_member(id: StrBytes, value: ConsumerGroupMemberMetadataValue) -> ConsumerMember {
    ConsumerMember {
        instance_id: value.instance_id.as_ref().map(to_owned_str),
        rack_id: value.rack_id.as_ref().map(to_owned_str),
        client_id: to_owned_str(&value.client_id),
        client_host: to_owned_str(&value.client_host),
        topics: value.subscribed_topic_names.iter().map(to_owned_str).collect(),
        regex: value.subscribed_topic_regex.as_ref().map(to_owned_str),
        rebalance_timeout_ms: value.rebalance_timeout_ms,
        assignor: value.server_assignor.as_ref().map(to_owned_str),
        classic: value.classic_member_metadata.map(|classic| ClassicMember {
            session_timeout_ms: classic.session_timeout_ms,
            protocols: classic
                .supported_protocols
                .iter()
                .map(|p| Protocol { name: to_owned_str(&p.name), metadata: to_owned_bytes(&p.metadata) })
                .collect(),
        }),
        ..ConsumerMember::new(id)
    }
}

fn write_assigned(assigned: &Assigned) -> Vec<TopicPartitions> {
    let topics = assigned.iter().map(|(topic, partitions)| TopicPartitions {
        topic_id: *topic,
        partitions: partitions.keys().copied().collect(),
        assignment_epochs: Some(partitions.values().copied().collect()),
    });
    topics.collect()
}

/// Converts stored partitions. Records from before 4.3 have no assignment epochs, so the member
/// epoch is used instead.
fn read_assigned(topics: Vec<TopicPartitions>, member_epoch: i32) -> Assigned {
    let read_topic = |topic: TopicPartitions| {
        let count = topic.partitions.len();
        let epochs = topic.assignment_epochs.filter(|epochs| epochs.len() == count);
        let epochs = epochs.unwrap_or_else(|| vec![member_epoch.max(0); count]);
        (topic.topic_id, topic.partitions.into_iter().zip(epochs).collect())
    };
    topics.into_iter().map(read_topic).collect()
}
