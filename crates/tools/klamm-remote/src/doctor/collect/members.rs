//! Describes the members of groups: their assignments and subscriptions.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use klamm_common::lag::reveals_unsubscribed_topics;
use klamm_common::state::GroupType;
use klamm_net::client::blocking::{
    CONSUMER_PROTOCOL_TYPE, Connection, assigned_partitions, check_error, subscribed_topics,
};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;
use klamm_wire::messages::{
    ConsumerGroupDescribeRequest, DescribeGroupsRequest, GroupId, ShareGroupDescribeRequest,
    StreamsGroupDescribeRequest, describe_groups_response, streams_group_describe_response,
};

use super::groups::apply_to_each;
use crate::doctor::observed::{Group, PartitionId};

const ACTION: &str = "describe the members";

/// A member of a group of any type.
struct Member {
    id: String,
    /// The client id and host.
    client: String,
    assignment: Vec<(String, Vec<i32>)>,
    /// The subscribed topics, or `None` if they are unknown.
    subscription: Option<Vec<String>>,
}

impl Member {
    fn new(id: &StrBytes, client_id: &StrBytes, host: &StrBytes) -> Self {
        let client = format!("{client_id} {host}");
        Self { id: id.to_string(), client, assignment: Vec::new(), subscription: None }
    }
}

pub(super) fn group_id(group: &Group) -> GroupId {
    GroupId(StrBytes::from_string(group.name.clone()))
}

/// Describes consumer groups or share groups, whose responses have the same shape.
macro_rules! describe_subscribers {
    ($connection:ident, $groups:ident, $request:expr) => {
        apply_to_each(
            $groups,
            ACTION,
            $connection.query(1, &$request).map(|response| response.groups),
            |described| described.group_id.as_str(),
            |group, described| {
                check_error(described.error_code, None)?;
                let members = described.members.iter().map(|member| {
                    let topics = member.assignment.topic_partitions.iter();
                    Member {
                        assignment: topics
                            .map(|topic| (topic.topic_name.to_string(), topic.partitions.clone()))
                            .collect(),
                        subscription: Some(
                            member.subscribed_topic_names.iter().map(|name| name.to_string()).collect(),
                        ),
                        ..Member::new(&member.member_id, &member.client_id, &member.client_host)
                    }
                });
                record(group, &described.group_state, described.group_epoch.unsigned_abs().into(), members);
                Ok(())
            },
        )
    };
}

/// Describes groups of one type. Their committed offsets must have been fetched.
pub(super) fn describe(connection: &mut Connection, groups: &mut [Group]) {
    let Some(kind) = groups.first().map(Group::group_type) else { return };
    let ids = groups.iter().map(group_id).collect();
    match kind {
        Some(GroupType::Consumer) => describe_subscribers!(
            connection,
            groups,
            ConsumerGroupDescribeRequest::default().with_group_ids(ids)
        ),
        Some(GroupType::Share) => describe_subscribers!(
            connection,
            groups,
            ShareGroupDescribeRequest::default().with_group_ids(ids)
        ),
        Some(GroupType::Streams) => {
            let response = connection.query(0, &StreamsGroupDescribeRequest::default().with_group_ids(ids));
            let described = response.map(|response| response.groups);
            apply_to_each(groups, ACTION, described, |group| group.group_id.as_str(), record_streams);
        }
        Some(GroupType::Classic) | None => {
            let response = connection.query(6, &DescribeGroupsRequest::default().with_groups(ids));
            let described = response.map(|response| response.groups);
            apply_to_each(groups, ACTION, described, |group| group.group_id.as_str(), record_classic);
        }
    }
}

fn record_classic(
    group: &mut Group,
    described: &describe_groups_response::DescribedGroup,
) -> anyhow::Result<()> {
    check_error(described.error_code, None)?;
    // DescribeGroups does not report the generation id, so use a hash of the assignments to detect
    // rebalances.
    let mut generation = DefaultHasher::new();
    let mut members = Vec::new();
    for reported in &described.members {
        (&reported.member_id[..], &reported.member_assignment[..]).hash(&mut generation);
        let mut member = Member::new(&reported.member_id, &reported.client_id, &reported.client_host);
        if described.protocol_type.as_str() == CONSUMER_PROTOCOL_TYPE {
            member.subscription = subscribed_topics(&reported.member_metadata);
            member.assignment = assigned_partitions(&reported.member_assignment)
                .ok_or_else(|| anyhow::anyhow!("the assignment of member {} is malformed", member.id))?;
        }
        members.push(member);
    }
    record(group, &described.group_state, generation.finish(), members.into_iter());
    Ok(())
}

fn record_streams(
    group: &mut Group,
    described: &streams_group_describe_response::DescribedGroup,
) -> anyhow::Result<()> {
    check_error(described.error_code, None)?;
    let subtopologies = described.topology.as_ref().and_then(|topology| topology.subtopologies.as_deref());
    let members = described.members.iter().map(|reported| {
        let mut member = Member::new(&reported.member_id, &reported.client_id, &reported.client_host);
        // A task reads the partition with its own index from each input topic of its subtopology.
        for tasks in &reported.assignment.active_tasks {
            let mut all = subtopologies.unwrap_or_default().iter();
            let Some(inputs) = all.find(|candidate| candidate.subtopology_id == tasks.subtopology_id) else {
                continue;
            };
            let repartition_topics = inputs.repartition_source_topics.iter().map(|topic| &topic.name);
            let topics = inputs.source_topics.iter().chain(repartition_topics);
            member.assignment.extend(topics.map(|topic| (topic.to_string(), tasks.partitions.clone())));
        }
        member
    });
    record(group, &described.group_state, described.group_epoch.unsigned_abs().into(), members);
    Ok(())
}

/// Records a group's members and their partitions, and marks the topics that it has left.
fn record(group: &mut Group, state: &str, generation: u64, members: impl Iterator<Item = Member>) {
    (group.state, group.generation) = (state.to_owned(), generation);
    let (mut clients, mut topics) = (SortedMap::new(), SortedSet::new());
    let mut knows_topics = true;
    for member in members {
        knows_topics &= member.subscription.is_some();
        topics.extend(member.subscription.into_iter().flatten());
        for (topic, partitions) in member.assignment {
            for index in partitions {
                let position =
                    group.positions.entry(PartitionId { topic: topic.clone(), index }).or_default();
                position.member = Some(member.client.clone());
            }
            topics.insert(topic);
        }
        clients.insert(member.id, member.client);
    }
    if knows_topics && reveals_unsubscribed_topics(group.group_state(), clients.len()) {
        for (partition, position) in &mut group.positions {
            position.is_unsubscribed = !topics.contains(&partition.topic);
        }
    }
    group.members = Some(clients);
}
