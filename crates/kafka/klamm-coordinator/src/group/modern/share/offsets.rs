//! DescribeShareGroupOffsets: reads a group's start offsets from the share coordinators and
//! computes the lag
//! (`GroupCoordinatorService.describeShareGroupOffsets`, `describeShareGroupAllOffsets`).

use klamm_common::TopicPartition;
use klamm_sorted::{DynSort as _, SortedMap, SortedSet};
use klamm_wire::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestTopic as RequestedTopic;
use klamm_wire::messages::describe_share_group_offsets_response::{
    DescribeShareGroupOffsetsResponseGroup as GroupOffsets,
    DescribeShareGroupOffsetsResponsePartition as PartitionOffset,
    DescribeShareGroupOffsetsResponseTopic as TopicOffsets,
};
use klamm_wire::messages::{GroupId, TopicName};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use super::pending::{PendingDescribeOffsets, PersisterRequests, PersisterResults};
use crate::group::shard::Shard;
use crate::host::EndOffsets;
use crate::host::Host;
use crate::share_coordinator::key::SharePartitionKey;
use crate::share_coordinator::progress::{has_computable_lag, lag};
use crate::share_coordinator::request::{ShareStateRequest, ShareStateResult};
use crate::share_coordinator::state::UNINITIALIZED_START_OFFSET;

impl PendingDescribeOffsets {
    /// Builds the group's entry in the response.
    pub(crate) fn into_result(
        self,
        host: &dyn Host,
        results: &PersisterResults,
        end_offsets: &EndOffsets,
    ) -> GroupOffsets {
        let mut topics: SortedMap<Uuid, Vec<PartitionOffset>> = SortedMap::new();
        for (key, result) in results {
            let end = partition_name(host, key).and_then(|name| end_offsets.get(&name)).copied();
            topics.entry(key.topic_id).or_default().push(describe(key.partition, result, end));
        }
        let known = topics.into_iter().map(|(id, mut partitions)| {
            partitions.dyn_sort_by_key(|partition| partition.partition_index);
            TopicOffsets::default()
                .with_topic_id(id)
                .with_topic_name(TopicName::from(host.topic_name(id).unwrap_or_default()))
                .with_partitions(partitions)
        });
        GroupOffsets::default()
            .with_group_id(GroupId::from(self.group))
            .with_topics(known.chain(self.unknown).collect())
    }
}

/// Builds a partition's entry in the response. As in Kafka, a share coordinator error is not
/// propagated: the partition is reported without a start offset.
fn describe(
    partition: i32,
    result: &ShareStateResult,
    end: Option<Result<i64, ErrorCode>>,
) -> PartitionOffset {
    let described = PartitionOffset::default().with_partition_index(partition);
    if result.error != ErrorCode::None {
        return described.with_start_offset(UNINITIALIZED_START_OFFSET);
    }
    let known = |described: PartitionOffset| {
        described.with_start_offset(result.start_offset).with_leader_epoch(result.leader_epoch)
    };
    match end {
        None => known(described),
        Some(Ok(end)) => {
            known(described).with_lag(lag(result.start_offset, result.delivery_complete_count, end))
        }
        Some(Err(error)) => {
            let message = format!("Failed to fetch the end offset of the partition: {error}.");
            described.with_error_code(error.code()).with_error_message(Some(StrBytes::from(message)))
        }
    }
}

/// Returns the partitions whose lag can be computed.
pub(crate) fn partitions_with_computable_lag(
    host: &dyn Host,
    results: &PersisterResults,
) -> SortedSet<TopicPartition> {
    let is_known = |result: &ShareStateResult| {
        result.error == ErrorCode::None
            && has_computable_lag(result.start_offset, result.delivery_complete_count)
    };
    let known = results.iter().filter(|(_, result)| is_known(result));
    known.filter_map(|(key, _)| partition_name(host, key)).collect()
}

fn partition_name(host: &dyn Host, key: &SharePartitionKey) -> Option<TopicPartition> {
    Some(TopicPartition::new(host.topic_name(key.topic_id)?, key.partition))
}

/// Returns the summary requests for the requested partitions, and the results for topics that do
/// not exist.
pub(crate) fn summary_requests_for_topics(
    host: &dyn Host,
    group: &StrBytes,
    topics: Vec<RequestedTopic>,
) -> (PersisterRequests, Vec<TopicOffsets>) {
    let (mut requests, mut unknown) = (PersisterRequests::new(), Vec::new());
    for topic in topics {
        match host.topic(&topic.topic_name) {
            Some(found) => requests.extend(summary_requests(group, found.id, topic.partitions)),
            None => {
                let partitions = topic.partitions.into_iter().map(|partition| {
                    PartitionOffset::default()
                        .with_partition_index(partition)
                        .with_start_offset(UNINITIALIZED_START_OFFSET)
                });
                let partitions = partitions.collect();
                unknown.push(
                    TopicOffsets::default().with_topic_name(topic.topic_name).with_partitions(partitions),
                );
            }
        }
    }
    (requests, unknown)
}

impl Shard {
    /// Returns the summary requests for all initialized partitions of a group; empty if the group
    /// does not exist.
    pub(crate) fn summary_requests_for_group(&self, host: &dyn Host, id: &StrBytes) -> PersisterRequests {
        let initialized = self.groups.share(id).into_iter().flat_map(|group| &group.state.initialized);
        initialized
            .filter(|(topic, _)| host.topic_name(**topic).is_some())
            .flat_map(|(topic, state)| summary_requests(id, *topic, state.partitions.iter().copied()))
            .collect()
    }
}

fn summary_requests(
    group: &StrBytes,
    topic_id: Uuid,
    partitions: impl IntoIterator<Item = i32>,
) -> PersisterRequests {
    let key = |partition| SharePartitionKey { group: group.clone(), topic_id, partition };
    partitions.into_iter().map(|partition| (key(partition), ShareStateRequest::Summary)).collect()
}
