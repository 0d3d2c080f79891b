//! Collects the groups of every coordinator, and their lag.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::time::Duration;

use bytes::{Buf as _, Bytes};
use kafka_protocol::protocol::{Decodable as _, StrBytes};
use klamm_net_client::client::{Connection, OffsetSpec, check_error};
use klamm_wire::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup;
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::offset_fetch_request::OffsetFetchRequestGroup;
use klamm_wire::messages::{
    BrokerId, ConsumerGroupDescribeRequest, ConsumerProtocolAssignment, DescribeGroupsRequest,
    DescribeShareGroupOffsetsRequest, GroupId, ListGroupsRequest, ListOffsetsRequest, OffsetFetchRequest,
    ShareGroupDescribeRequest, TopicName,
};

use super::{Collector, Node};
use crate::observed::{Gap, Group, GroupsSample, PartitionId};

/// Maximum number of groups per request.
const BATCH_SIZE: usize = 200;

impl Collector {
    /// Takes one sample of the groups in `only`, or of all groups if it is empty.
    pub(super) fn sample_groups(&mut self, elapsed: Duration, only: &BTreeSet<String>) {
        let reported = self.on_all_brokers(|node| coordinated_groups(node, only));
        let mut groups = Vec::new();
        for (broker_groups, gaps) in reported {
            groups.extend(broker_groups);
            self.observed.gaps.extend(gaps);
        }
        groups.sort_by(|a: &Group, b| a.name.cmp(&b.name));
        // A group that is moving between coordinators may be reported by both.
        groups.dedup_by(|a, b| a.name == b.name);
        self.compute_lag(&mut groups);
        self.observed.groups.push(GroupsSample { elapsed, groups });
    }

    /// Fetches the end offsets of the groups' partitions and computes the lag.
    fn compute_lag(&mut self, groups: &mut [Group]) {
        let leaders = self.leaders();
        let mut wanted: BTreeMap<i32, BTreeMap<String, BTreeSet<i32>>> = BTreeMap::new();
        let unmeasured = groups.iter().flat_map(|group| &group.positions).filter(|(_, position)| {
            // The coordinator reports the lag of a share group.
            position.lag.is_none()
        });
        for (partition, _) in unmeasured {
            let Some(leader) = leaders.get(partition) else { continue };
            let topics = wanted.entry(*leader).or_default();
            topics.entry(partition.topic.clone()).or_default().insert(partition.index);
        }
        let reported = self.on_all_brokers(|node| {
            let Some(wanted) = wanted.get(&node.id) else { return Ok(Vec::new()) };
            ends(&mut node.connection, wanted).map_err(|error| node.gap("end offsets", &error))
        });
        let mut ends = BTreeMap::new();
        for reported in reported {
            match reported {
                Ok(reported) => ends.extend(reported),
                Err(gap) => self.observed.gaps.push(gap),
            }
        }
        for (partition, position) in groups.iter_mut().flat_map(|group| &mut group.positions) {
            position.end = position.end.or_else(|| ends.get(partition).copied());
            let lag = position.end.zip(position.committed).map(|(end, committed)| (end - committed).max(0));
            position.lag = position.lag.or(lag);
        }
    }
}

/// Returns the groups that a broker coordinates.
fn coordinated_groups(node: &mut Node, only: &BTreeSet<String>) -> (Vec<Group>, Vec<Gap>) {
    let mut groups = match listed(node) {
        Ok(groups) => groups,
        Err(error) => return (Vec::new(), vec![node.gap("groups", &error)]),
    };
    groups.retain(|name, _| only.is_empty() || only.contains(name));
    let mut gaps = Vec::new();
    for (kind, describe) in [
        ("classic", describe_classic as fn(&mut Connection, &[GroupId], &mut Groups) -> anyhow::Result<()>),
        ("consumer", consumer),
        ("share", describe_share),
    ] {
        let ids = |group: &&Group| group.kind == kind;
        let ids: Vec<_> = groups.values().filter(ids).map(|group| id(&group.name)).collect();
        let described =
            ids.chunks(BATCH_SIZE).try_for_each(|ids| describe(&mut node.connection, ids, &mut groups));
        if let Err(error) = described {
            gaps.push(node.gap(&format!("members of {kind} groups"), &error));
        }
    }
    let commits = |group: &&Group| group.kind != "share";
    let ids: Vec<_> = groups.values().filter(commits).map(|group| id(&group.name)).collect();
    if let Err(error) = committed(&mut node.connection, &ids, &mut groups) {
        gaps.push(node.gap("committed offsets", &error));
    }
    (groups.into_values().collect(), gaps)
}

type Groups = BTreeMap<String, Group>;

fn id(name: &str) -> GroupId {
    GroupId(StrBytes::from_string(name.to_owned()))
}

fn listed(node: &mut Node) -> anyhow::Result<Groups> {
    // Version 4 added the state, and version 5 the type. With older versions, every group is a
    // classic group.
    let response = node.connection.send(5, &ListGroupsRequest::default())?;
    check_error(response.error_code, None)?;
    let groups = response.groups.into_iter().map(|listed| {
        let kind = if listed.group_type.is_empty() { "classic" } else { listed.group_type.as_str() };
        let group = Group {
            name: listed.group_id.to_string(),
            kind: kind.to_ascii_lowercase(),
            state: listed.group_state.to_string(),
            coordinator: node.id,
            ..Group::default()
        };
        (group.name.clone(), group)
    });
    Ok(groups.collect())
}

/// Records that `partitions` are assigned to a member.
fn assign(group: &mut Group, partitions: impl IntoIterator<Item = PartitionId>, client: &str) {
    for partition in partitions {
        group.positions.entry(partition).or_default().member = Some(client.to_owned());
    }
}

fn describe_classic(connection: &mut Connection, ids: &[GroupId], groups: &mut Groups) -> anyhow::Result<()> {
    let response = connection.send(6, &DescribeGroupsRequest::default().with_groups(ids.to_vec()))?;
    for reported in response.groups.into_iter().filter(|reported| reported.error_code == 0) {
        let Some(group) = groups.get_mut(reported.group_id.as_str()) else { continue };
        group.state = reported.group_state.to_string();
        // DescribeGroups does not report the generation id, so use a hash of the assignments to
        // detect rebalances.
        let mut generation = DefaultHasher::new();
        for member in reported.members {
            let client = format!("{} {}", member.client_id, member.client_host);
            (&member.member_id[..], &member.member_assignment[..]).hash(&mut generation);
            assign(group, assigned_partitions(&member.member_assignment), &client);
            group.members.insert(member.member_id.to_string(), client);
        }
        group.generation = generation.finish();
    }
    Ok(())
}

/// Decodes the partitions of a classic-protocol assignment. Returns none if it is not in the
/// consumer protocol's format.
pub fn assigned_partitions(assignment: &Bytes) -> Vec<PartitionId> {
    let mut bytes = assignment.clone();
    if bytes.remaining() < 2 {
        return Vec::new();
    }
    let version = bytes.get_i16().clamp(0, 3);
    let Ok(assignment) = ConsumerProtocolAssignment::decode(&mut bytes, version) else { return Vec::new() };
    let topics = assignment.assigned_partitions.into_iter();
    let partitions = topics.flat_map(|topic| {
        let name = topic.topic.to_string();
        topic.partitions.into_iter().map(move |index| PartitionId { topic: name.clone(), index })
    });
    partitions.collect()
}

/// Defines the describe function for consumer groups and share groups, whose responses have the
/// same shape.
macro_rules! described {
    ($name:ident, $request:ident) => {
        fn $name(connection: &mut Connection, ids: &[GroupId], groups: &mut Groups) -> anyhow::Result<()> {
            let answer = connection.send(1, &$request::default().with_group_ids(ids.to_vec()))?;
            for told in answer.groups.into_iter().filter(|told| told.error_code == 0) {
                let Some(group) = groups.get_mut(told.group_id.as_str()) else { continue };
                group.state = told.group_state.to_string();
                group.generation = u64::try_from(told.group_epoch).unwrap_or(0);
                for member in told.members {
                    let who = format!("{} {}", member.client_id, member.client_host);
                    for topic in member.assignment.topic_partitions {
                        let name = topic.topic_name.to_string();
                        let id = |index: i32| PartitionId { topic: name.clone(), index };
                        assign(group, topic.partitions.into_iter().map(id), &who);
                    }
                    group.members.insert(member.member_id.to_string(), who);
                }
            }
            Ok(())
        }
    };
}

described!(consumer, ConsumerGroupDescribeRequest);
described!(share_members, ShareGroupDescribeRequest);

/// Describes share groups. They have their own offsets API, which also reports the lag.
fn describe_share(connection: &mut Connection, ids: &[GroupId], groups: &mut Groups) -> anyhow::Result<()> {
    share_members(connection, ids, groups)?;
    let group = |id: &GroupId| {
        DescribeShareGroupOffsetsRequestGroup::default().with_group_id(id.clone()).with_topics(None)
    };
    let request = DescribeShareGroupOffsetsRequest::default().with_groups(ids.iter().map(group).collect());
    for reported in connection.send(1, &request)?.groups {
        let Some(group) = groups.get_mut(reported.group_id.as_str()) else { continue };
        for topic in reported.topics {
            for partition in topic.partitions.iter().filter(|partition| partition.error_code == 0) {
                let id =
                    PartitionId { topic: topic.topic_name.to_string(), index: partition.partition_index };
                let position = group.positions.entry(id).or_default();
                position.committed = non_negative(partition.start_offset);
                position.lag = non_negative(partition.lag);
            }
        }
    }
    Ok(())
}

fn non_negative(offset: i64) -> Option<i64> {
    (offset >= 0).then_some(offset)
}

/// Fetches the committed offsets, for several groups per request if the broker supports that (Kafka
/// 3.0 and later).
fn committed(connection: &mut Connection, ids: &[GroupId], groups: &mut Groups) -> anyhow::Result<()> {
    let mut commit = |group: &str, topic: &TopicName, index: i32, offset: i64| {
        let Some(group) = groups.get_mut(group) else { return };
        let Some(offset) = non_negative(offset) else { return };
        let partition = PartitionId { topic: topic.to_string(), index };
        group.positions.entry(partition).or_default().committed = Some(offset);
    };
    // Use at most version 9, because version 10 replaces topic names with ids.
    if connection.version::<OffsetFetchRequest>(9)? < 8 {
        for id in ids {
            let request = OffsetFetchRequest::default().with_group_id(id.clone()).with_topics(None);
            for topic in connection.send(7, &request)?.topics {
                for partition in topic.partitions {
                    commit(id.as_str(), &topic.name, partition.partition_index, partition.committed_offset);
                }
            }
        }
        return Ok(());
    }
    for ids in ids.chunks(BATCH_SIZE) {
        let group =
            |id: &GroupId| OffsetFetchRequestGroup::default().with_group_id(id.clone()).with_topics(None);
        let request = OffsetFetchRequest::default().with_groups(ids.iter().map(group).collect());
        for group in connection.send(9, &request)?.groups {
            for topic in group.topics {
                for partition in topic.partitions {
                    let (index, offset) = (partition.partition_index, partition.committed_offset);
                    commit(group.group_id.as_str(), &topic.name, index, offset);
                }
            }
        }
    }
    Ok(())
}

fn ends(
    connection: &mut Connection,
    wanted: &BTreeMap<String, BTreeSet<i32>>,
) -> anyhow::Result<Vec<(PartitionId, i64)>> {
    let topic = |(name, partitions): (&String, &BTreeSet<i32>)| {
        let partition = |index: &i32| {
            ListOffsetsPartition::default()
                .with_partition_index(*index)
                .with_timestamp(OffsetSpec::Latest as i64)
        };
        ListOffsetsTopic::default()
            .with_name(TopicName(StrBytes::from_string(name.clone())))
            .with_partitions(partitions.iter().map(partition).collect())
    };
    let request = ListOffsetsRequest::default()
        .with_replica_id(BrokerId(-1))
        .with_topics(wanted.iter().map(topic).collect());
    let response = connection.send(7, &request)?;
    let mut ends = Vec::new();
    for topic in response.topics {
        for partition in topic.partitions.iter().filter(|partition| partition.error_code == 0) {
            let id = PartitionId { topic: topic.name.to_string(), index: partition.partition_index };
            ends.push((id, partition.offset));
        }
    }
    Ok(ends)
}
