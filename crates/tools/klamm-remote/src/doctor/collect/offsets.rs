//! Fetches the committed offsets of groups and the offsets of logs, and computes the lag.

use klamm_common::lag::partition_lag;
use klamm_common::state::GroupType;
use klamm_net::client::blocking::{Connection, OffsetSpec, check_error};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup;
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::offset_fetch_request::OffsetFetchRequestGroup;
use klamm_wire::messages::{
    BrokerId, DescribeShareGroupOffsetsRequest, ListOffsetsRequest, OffsetFetchRequest, TopicName,
};

use super::groups::apply_to_each;
use super::members::group_id;
use super::{Collector, topic_name};
use crate::doctor::observed::{Group, GroupPosition, LogOffsets, PartitionId, PositionStatus};

const ACTION: &str = "fetch the committed offsets";
const READ_UNCOMMITTED: i8 = 0;
pub(super) const READ_COMMITTED: i8 = 1;

/// A value for each partition, or the reason why it is unknown.
type Results<T> = SortedMap<PartitionId, Result<T, String>>;

impl Collector {
    /// Fetches the offsets of the groups' partitions and computes the lag.
    pub(super) fn compute_lag(&mut self, groups: &mut [Group]) {
        for group in groups.iter_mut().filter(|group| group.group_type() == Some(GroupType::Streams)) {
            // The input topics of a task may have different numbers of partitions.
            group
                .positions
                .retain(|id, position| position.committed.is_some() || self.leaders.contains_key(id));
        }
        let logs = self.log_offsets(groups.iter().flat_map(|group| group.positions.keys()).collect());
        for group in groups {
            // After an error, a missing committed offset may just not have been fetched.
            let has_all_commits = group.error.is_none();
            for (partition, position) in &mut group.positions {
                match logs.get(partition) {
                    Some(Ok(log)) => locate(position, *log, has_all_commits),
                    _ if position.is_unsubscribed || group.error.is_some() => {}
                    Some(Err(reason)) => {
                        group.error = Some(format!("cannot list the offsets of {partition}: {reason}"))
                    }
                    None => {
                        group.error = Some(format!("the leader of {partition} did not report its offsets"))
                    }
                }
            }
        }
    }

    fn log_offsets(&mut self, partitions: SortedSet<&PartitionId>) -> Results<LogOffsets> {
        let (mut logs, mut by_leader) = (Results::new(), SortedMap::<i32, Vec<&PartitionId>>::new());
        for partition in partitions {
            match self.connected_leader(partition) {
                Ok(leader) => by_leader.entry(leader).or_default().push(partition),
                Err(reason) => drop(logs.insert(partition.clone(), Err(reason))),
            }
        }
        let reported = self.on_all_brokers(|node| {
            let partitions = by_leader.get(&node.id)?;
            Some(fetch_logs(&mut node.connection, partitions).unwrap_or_else(|error| {
                partitions.iter().map(|id| ((*id).clone(), Err(format!("{error:#}")))).collect()
            }))
        });
        logs.extend(reported.into_iter().flatten().flatten());
        logs
    }
}

/// Sets a position's status and lag from the offsets of its log.
fn locate(position: &mut GroupPosition, log: LogOffsets, has_all_commits: bool) {
    position.log = Some(log);
    position.status = match position.committed {
        None if !has_all_commits => return,
        None => PositionStatus::NoCommit,
        Some(committed) if committed < log.start => PositionStatus::BeforeStart,
        Some(committed) if committed > log.end => PositionStatus::AfterEnd,
        Some(_) => PositionStatus::InRange,
    };
    // The coordinator reports the lag of a share group.
    position.lag = position.lag.or_else(|| partition_lag(position.committed, log.start..log.end));
}

fn fetch_logs(
    connection: &mut Connection,
    partitions: &[&PartitionId],
) -> anyhow::Result<Results<LogOffsets>> {
    let starts = list_offsets(connection, partitions, OffsetSpec::Earliest, READ_UNCOMMITTED)?;
    let ends = list_offsets(connection, partitions, OffsetSpec::Latest, READ_UNCOMMITTED)?;
    // Fetch this last, so that it is before the end only if a transaction is open. Brokers without
    // version 2 have no transactions.
    let stable = match connection.version::<ListOffsetsRequest>(7)? {
        2.. => list_offsets(connection, partitions, OffsetSpec::Latest, READ_COMMITTED)?,
        _ => ends.clone(),
    };
    let combine = |(id, start): (PartitionId, Result<i64, String>)| {
        let (end, stable) = (ends.get(&id)?.clone(), stable.get(&id)?.clone());
        Some((id, start.and_then(|start| Ok(LogOffsets { start, end: end?, last_stable: stable? }))))
    };
    Ok(starts.into_iter().filter_map(combine).collect())
}

/// Lists one offset of each partition. `partitions` must be sorted.
fn list_offsets(
    connection: &mut Connection,
    partitions: &[&PartitionId],
    spec: OffsetSpec,
    isolation_level: i8,
) -> anyhow::Result<Results<i64>> {
    let partition = |id: &&PartitionId| {
        ListOffsetsPartition::default().with_partition_index(id.index).with_timestamp(spec as i64)
    };
    let topics = partitions.chunk_by(|a, b| a.topic == b.topic).map(|ids| {
        ListOffsetsTopic::default()
            .with_name(topic_name(&ids[0].topic))
            .with_partitions(ids.iter().map(partition).collect())
    });
    let request = ListOffsetsRequest::default()
        .with_replica_id(BrokerId(-1))
        .with_isolation_level(isolation_level)
        .with_topics(topics.collect());
    let mut offsets = Results::new();
    for topic in connection.query(7, &request)?.topics {
        for partition in topic.partitions {
            let id = PartitionId { topic: topic.name.to_string(), index: partition.partition_index };
            let offset =
                check_error(partition.error_code, None).map_err(|error| error.to_string()).and_then(|()| {
                    non_negative(partition.offset).ok_or_else(|| "the leader reported no offset".to_owned())
                });
            offsets.insert(id, offset);
        }
    }
    Ok(offsets)
}

/// Fetches the committed offsets of groups of one type.
pub(super) fn fetch_committed(connection: &mut Connection, groups: &mut [Group]) {
    if !groups.iter().all(Group::commits_offsets) {
        return fetch_share_offsets(connection, groups);
    }
    // Since version 8 (Kafka 3.0), a request may name several groups. Version 10 replaces topic
    // names with ids.
    if !matches!(connection.version::<OffsetFetchRequest>(9), Ok(8..)) {
        return groups.chunks_mut(1).for_each(|group| fetch_one_group(connection, group));
    }
    let group =
        |group: &Group| OffsetFetchRequestGroup::default().with_group_id(group_id(group)).with_topics(None);
    let request = OffsetFetchRequest::default().with_groups(groups.iter().map(group).collect());
    let fetched = connection.query(9, &request).map(|response| response.groups);
    apply_to_each(
        groups,
        ACTION,
        fetched,
        |fetched| fetched.group_id.as_str(),
        |group, fetched| {
            check_error(fetched.error_code, None)?;
            for topic in &fetched.topics {
                for partition in &topic.partitions {
                    check_error(partition.error_code, None)?;
                    commit(group, &topic.name, partition.partition_index, partition.committed_offset, None);
                }
            }
            Ok(())
        },
    );
}

fn fetch_one_group(connection: &mut Connection, group: &mut [Group]) {
    let request = OffsetFetchRequest::default().with_group_id(group_id(&group[0])).with_topics(None);
    let fetched = connection.query(7, &request).map(|response| vec![(request.group_id, response)]);
    apply_to_each(
        group,
        ACTION,
        fetched,
        |(id, _)| id.as_str(),
        |group, (_, fetched)| {
            check_error(fetched.error_code, None)?;
            for topic in &fetched.topics {
                for partition in &topic.partitions {
                    check_error(partition.error_code, None)?;
                    commit(group, &topic.name, partition.partition_index, partition.committed_offset, None);
                }
            }
            Ok(())
        },
    );
}

/// Fetches the start offsets of share groups, whose coordinator also reports the lag.
fn fetch_share_offsets(connection: &mut Connection, groups: &mut [Group]) {
    let group = |group: &Group| {
        DescribeShareGroupOffsetsRequestGroup::default().with_group_id(group_id(group)).with_topics(None)
    };
    let request = DescribeShareGroupOffsetsRequest::default().with_groups(groups.iter().map(group).collect());
    let fetched = connection.query(1, &request).map(|response| response.groups);
    apply_to_each(
        groups,
        ACTION,
        fetched,
        |fetched| fetched.group_id.as_str(),
        |group, fetched| {
            check_error(fetched.error_code, None)?;
            for topic in &fetched.topics {
                for partition in &topic.partitions {
                    check_error(partition.error_code, None)?;
                    let lag = non_negative(partition.lag);
                    commit(group, &topic.topic_name, partition.partition_index, partition.start_offset, lag);
                }
            }
            Ok(())
        },
    );
}

fn commit(group: &mut Group, topic: &TopicName, index: i32, offset: i64, lag: Option<i64>) {
    if let committed @ Some(_) = non_negative(offset) {
        let position = GroupPosition { committed, lag, ..GroupPosition::default() };
        group.positions.insert(PartitionId { topic: topic.to_string(), index }, position);
    }
}

fn non_negative(offset: i64) -> Option<i64> {
    (offset >= 0).then_some(offset)
}
