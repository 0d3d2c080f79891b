//! DescribeShareGroupOffsets: reads a group's start offsets from the share coordinators and
//! computes the lag
//! (`GroupCoordinatorService.describeShareGroupOffsets`, `describeShareGroupAllOffsets`).

use klamm_node::TopicPartition;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestTopic as AskedTopic;
use klamm_wire::messages::describe_share_group_offsets_response::{
    DescribeShareGroupOffsetsResponseGroup as GroupOffsets,
    DescribeShareGroupOffsetsResponsePartition as PartitionOffset,
    DescribeShareGroupOffsetsResponseTopic as TopicOffsets,
};
use klamm_wire::messages::{GroupId, TopicName};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use super::asked::{Answers, Asks, OffsetsAsked};
use crate::group::shard::Shard;
use crate::host::Ends;
use crate::host::Host;
use crate::share_coordinator::ask::{Answer, Ask};
use crate::share_coordinator::key::SharePartitionKey;
use crate::share_coordinator::state::UNINITIALIZED_START_OFFSET;

impl OffsetsAsked {
    /// Builds the group's entry in the response.
    pub(crate) fn answer(self, host: &dyn Host, answers: &Answers, ends: &Ends) -> GroupOffsets {
        let mut topics: SortedMap<Uuid, Vec<PartitionOffset>> = SortedMap::new();
        for (key, answer) in answers {
            let end = partition_name(host, key).and_then(|name| ends.get(&name)).copied();
            topics.entry(key.topic_id).or_default().push(describe(key.partition, answer, end));
        }
        let known = topics.into_iter().map(|(id, mut partitions)| {
            partitions.sort_by_key(|partition| partition.partition_index);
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
fn describe(partition: i32, answer: &Answer, end: Option<Result<i64, ErrorCode>>) -> PartitionOffset {
    let described = PartitionOffset::default().with_partition_index(partition);
    if answer.error != ErrorCode::None {
        return described.with_start_offset(UNINITIALIZED_START_OFFSET);
    }
    let known = |described: PartitionOffset| {
        described.with_start_offset(answer.start_offset).with_leader_epoch(answer.leader_epoch)
    };
    match end {
        None => known(described),
        Some(Ok(end)) => {
            let behind = end.wrapping_sub(answer.start_offset);
            known(described).with_lag(behind.wrapping_sub(answer.delivery_complete_count.into()))
        }
        Some(Err(error)) => {
            let message = format!("Failed to fetch the end offset of the partition: {error}.");
            described.with_error_code(error.code()).with_error_message(Some(StrBytes::from(message)))
        }
    }
}

/// Returns the partitions whose lag can be computed, which requires a known start offset and
/// delivery complete count (`shouldComputeSharePartitionLag`).
pub(crate) fn with_lag(host: &dyn Host, answers: &Answers) -> SortedSet<TopicPartition> {
    let is_known = |answer: &Answer| {
        answer.error == ErrorCode::None
            && answer.start_offset != UNINITIALIZED_START_OFFSET
            && answer.delivery_complete_count != -1
    };
    let known = answers.iter().filter(|(_, answer)| is_known(answer));
    known.filter_map(|(key, _)| partition_name(host, key)).collect()
}

fn partition_name(host: &dyn Host, key: &SharePartitionKey) -> Option<TopicPartition> {
    Some(TopicPartition::new(host.topic_name(key.topic_id)?, key.partition))
}

/// Returns the summary requests for the requested partitions, and the results for topics that do
/// not exist.
pub(crate) fn ask_about_topics(
    host: &dyn Host,
    group: &StrBytes,
    topics: Vec<AskedTopic>,
) -> (Asks, Vec<TopicOffsets>) {
    let (mut asks, mut unknown) = (Asks::new(), Vec::new());
    for topic in topics {
        match host.topic(&topic.topic_name) {
            Some(found) => asks.extend(summaries(group, found.id, topic.partitions)),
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
    (asks, unknown)
}

impl Shard {
    /// Returns the summary requests for all initialized partitions of a group; empty if the group
    /// does not exist.
    pub(crate) fn ask_about_share_offsets(&self, host: &dyn Host, id: &StrBytes) -> Asks {
        let initialized = self.groups.share(id).into_iter().flat_map(|group| &group.state.initialized);
        initialized
            .filter(|(topic, _)| host.topic_name(**topic).is_some())
            .flat_map(|(topic, state)| summaries(id, *topic, state.partitions.iter().copied()))
            .collect()
    }
}

fn summaries(group: &StrBytes, topic_id: Uuid, partitions: impl IntoIterator<Item = i32>) -> Asks {
    let key = |partition| SharePartitionKey { group: group.clone(), topic_id, partition };
    partitions.into_iter().map(|partition| (key(partition), Ask::Summary)).collect()
}
