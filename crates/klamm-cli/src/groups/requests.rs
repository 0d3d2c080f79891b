//! The requests that list, describe and change consumer groups.

use kafka_protocol::protocol::StrBytes;
use klamm_common::state::GroupState;
use klamm_net::client::blocking::{CONSUMER_PROTOCOL_TYPE, assigned_partitions};
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::ErrorCode;
use klamm_wire::messages::consumer_group_describe_response::DescribedGroup as ConsumerGroup;
use klamm_wire::messages::describe_groups_response::DescribedGroup;
use klamm_wire::messages::list_groups_response::ListedGroup;
use klamm_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use klamm_wire::messages::{
    ConsumerGroupDescribeRequest, DeleteGroupsRequest, DescribeGroupsRequest, GroupId, ListGroupsRequest,
    OffsetCommitRequest, OffsetFetchRequest, TopicName,
};

use crate::client::{Cluster, Connection, check_error};
use crate::output;

/// A value for each topic and partition.
pub(crate) type ByPartition<T> = SortedMap<(String, i32), T>;

/// A group as its coordinator describes it.
pub(crate) struct Description {
    pub(crate) coordinator: i32,
    pub(crate) state: StrBytes,
    pub(crate) members: usize,
    pub(crate) owners: ByPartition<Owner>,
    /// The details of a group that uses the consumer protocol.
    pub(crate) consumer: Option<ConsumerGroup>,
    pub(crate) committed: ByPartition<i64>,
}

/// The member that a partition is assigned to.
#[derive(Clone)]
pub(crate) struct Owner {
    pub(crate) member_id: StrBytes,
    pub(crate) client_id: StrBytes,
    pub(crate) host: StrBytes,
    /// The member epoch, in a group that uses the consumer protocol.
    pub(crate) epoch: Option<i32>,
}

/// Returns all groups by id, each with its coordinator.
pub(crate) fn list(cluster: &mut Cluster) -> anyhow::Result<Vec<(ListedGroup, i32)>> {
    let mut groups = Vec::new();
    for broker in cluster.broker_ids()? {
        // Version 5 added the group type. With older versions, every group is a classic group.
        let response = cluster.broker(broker)?.send(5, &ListGroupsRequest::default())?;
        check_error(response.error_code, None)?;
        groups.extend(response.groups.into_iter().map(|group| (group, broker)));
    }
    groups.dyn_sort_by(|(a, _), (b, _)| a.group_id.cmp(&b.group_id));
    Ok(groups)
}

/// Describes a group, or returns `None` if it does not exist.
pub(crate) fn describe(cluster: &mut Cluster, name: &str) -> anyhow::Result<Option<Description>> {
    let coordinator = cluster.coordinator(name)?;
    let id = GroupId(StrBytes::from_string(name.to_owned()));
    let request = DescribeGroupsRequest::default().with_groups(vec![id.clone()]);
    let described = cluster.broker(coordinator)?.send(5, &request)?.groups.into_iter().next();
    let Some(group) = described else {
        anyhow::bail!("the coordinator's response does not contain group {name}")
    };
    check_error(group.error_code, group.error_message.as_deref())?;
    // DescribeGroups reports a non-classic group as `Dead`.
    let is_dead = GroupState::from_name(&group.group_state) == Some(GroupState::Dead);
    let consumer = if is_dead { describe_consumer(cluster.broker(coordinator)?, &id)? } else { None };
    let (state, members, owners) = match &consumer {
        None if is_dead => return Ok(None),
        None => (group.group_state.clone(), group.members.len(), owners(&group)),
        Some(group) => (group.group_state.clone(), group.members.len(), consumer_owners(group)),
    };
    let request = OffsetFetchRequest::default().with_group_id(id).with_topics(None);
    let response = cluster.broker(coordinator)?.send(7, &request)?;
    check_error(response.error_code, None)?;
    let mut committed = SortedMap::new();
    for topic in response.topics {
        for partition in topic.partitions {
            check_error(partition.error_code, None)?;
            if partition.committed_offset >= 0 {
                committed
                    .insert((topic.name.to_string(), partition.partition_index), partition.committed_offset);
            }
        }
    }
    Ok(Some(Description { coordinator, state, members, owners, consumer, committed }))
}

/// Describes a group that uses the consumer protocol. Returns `None` if there is no such group or
/// the broker does not support ConsumerGroupDescribe.
fn describe_consumer(broker: &mut Connection, id: &GroupId) -> anyhow::Result<Option<ConsumerGroup>> {
    if broker.version::<ConsumerGroupDescribeRequest>(0).is_err() {
        return Ok(None);
    }
    let request = ConsumerGroupDescribeRequest::default().with_group_ids(vec![id.clone()]);
    let mut described = broker.send(0, &request)?.groups.into_iter();
    let group = described.find(|group| group.error_code != ErrorCode::GroupIdNotFound.code());
    group
        .map(|group| check_error(group.error_code, group.error_message.as_deref()).map(|()| group))
        .transpose()
}

/// Maps each partition to its member in a consumer-protocol group.
fn consumer_owners(group: &ConsumerGroup) -> ByPartition<Owner> {
    let mut owners = SortedMap::new();
    for member in &group.members {
        let owner = Owner {
            member_id: member.member_id.clone(),
            client_id: member.client_id.clone(),
            host: member.client_host.clone(),
            epoch: Some(member.member_epoch),
        };
        for topic in &member.assignment.topic_partitions {
            for partition in &topic.partitions {
                owners.insert((topic.topic_name.to_string(), *partition), owner.clone());
            }
        }
    }
    owners
}

/// Maps each partition to its member in a classic group.
fn owners(group: &DescribedGroup) -> ByPartition<Owner> {
    let mut owners = SortedMap::new();
    if group.protocol_type.as_str() != CONSUMER_PROTOCOL_TYPE {
        return owners;
    }
    for member in &group.members {
        let owner = Owner {
            member_id: member.member_id.clone(),
            client_id: member.client_id.clone(),
            host: member.client_host.clone(),
            epoch: None,
        };
        let Some(assignment) = assigned_partitions(&member.member_assignment) else {
            output::warn(&format!("the assignment of member {} is malformed", member.member_id));
            continue;
        };
        for (topic, partitions) in assignment {
            owners.extend(partitions.into_iter().map(|index| ((topic.clone(), index), owner.clone())));
        }
    }
    owners
}

pub(crate) fn delete(cluster: &mut Cluster, group: &str) -> anyhow::Result<()> {
    let coordinator = cluster.coordinator(group)?;
    let id = GroupId(StrBytes::from_string(group.to_owned()));
    let request = DeleteGroupsRequest::default().with_groups_names(vec![id]);
    let results = cluster.broker(coordinator)?.send(2, &request)?.results;
    results.iter().try_for_each(|result| check_error(result.error_code, None))
}

/// Commits the offsets of one topic from outside the group, which must have no members.
pub(crate) fn commit(
    cluster: &mut Cluster,
    group: &str,
    topic: &str,
    offsets: &SortedMap<i32, i64>,
) -> anyhow::Result<()> {
    let partitions = offsets.iter().map(|(index, offset)| {
        OffsetCommitRequestPartition::default().with_partition_index(*index).with_committed_offset(*offset)
    });
    let topic = OffsetCommitRequestTopic::default()
        .with_name(TopicName(StrBytes::from_string(topic.to_owned())))
        .with_partitions(partitions.collect());
    let request = OffsetCommitRequest::default()
        .with_group_id(GroupId(StrBytes::from_string(group.to_owned())))
        .with_topics(vec![topic]);
    let coordinator = cluster.coordinator(group)?;
    let topics = cluster.broker(coordinator)?.send(8, &request)?.topics;
    topics
        .iter()
        .flat_map(|topic| &topic.partitions)
        .try_for_each(|partition| check_error(partition.error_code, None))
}
