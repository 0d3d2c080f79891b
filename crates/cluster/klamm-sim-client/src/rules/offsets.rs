//! Requests for offsets: ListOffsets, OffsetFetch and OffsetCommit.

use klamm_common::TopicPartition;
use klamm_sorted::SortedMap;
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::list_offsets_response::ListOffsetsPartitionResponse;
use klamm_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use klamm_wire::messages::offset_fetch_request::{
    OffsetFetchRequestGroup, OffsetFetchRequestTopic, OffsetFetchRequestTopics,
};
use klamm_wire::messages::{
    BrokerId, GroupId, ListOffsetsRequest, OffsetFetchRequest, ResponseKind, TopicName,
};
use klamm_wire::{ErrorCode, Request, Response, StrBytes};

use super::{errors, response_kind};

/// The ListOffsets timestamp for the latest offset.
pub const LATEST: i64 = -1;
/// The ListOffsets timestamp for the earliest offset.
pub const EARLIEST: i64 = -2;
/// The ListOffsets timestamp for the record with the largest timestamp (KIP-734).
pub const MAX_TIMESTAMP: i64 = -3;

/// Builds a consumer's ListOffsets request. Each partition index comes with its current leader
/// epoch, or -1.
pub fn list_offsets(
    topic: &StrBytes,
    partitions: impl IntoIterator<Item = (i32, i32)>,
    timestamp: i64,
    read_committed: bool,
) -> ListOffsetsRequest {
    let partition = |(index, leader_epoch)| {
        ListOffsetsPartition::default()
            .with_partition_index(index)
            .with_current_leader_epoch(leader_epoch)
            .with_timestamp(timestamp)
    };
    let topic = ListOffsetsTopic::default()
        .with_name(TopicName(topic.clone()))
        .with_partitions(partitions.into_iter().map(partition).collect());
    ListOffsetsRequest::default()
        .with_replica_id(BrokerId(-1))
        .with_isolation_level(read_committed.into())
        .with_topics(vec![topic])
}

/// Returns the only partition of a ListOffsets response.
///
/// # Errors
///
/// Returns the error that the response reports.
pub fn listed_offset(response: &Response) -> Result<&ListOffsetsPartitionResponse, ErrorCode> {
    errors::first_error(response).into_result()?;
    let partition = match response_kind(response) {
        Some(ResponseKind::ListOffsets(body)) => body.topics.first().and_then(|it| it.partitions.first()),
        _ => None,
    };
    partition.ok_or(ErrorCode::UnknownServerError)
}

/// Builds an OffsetFetch request for stable offsets (KIP-447). A member of a KIP-848 group passes
/// its member id and epoch.
pub fn offset_fetch(
    group: GroupId,
    member: Option<(StrBytes, i32)>,
    partitions: &[TopicPartition],
    version: i16,
) -> Request {
    let topics = by_topic(partitions.iter().map(|name| (name, name.partition)));
    let request = OffsetFetchRequest::default().with_require_stable(version >= 7);
    if version < 8 {
        let topic = |(name, indexes)| {
            OffsetFetchRequestTopic::default().with_name(name).with_partition_indexes(indexes)
        };
        return Request::OffsetFetch(
            request.with_group_id(group).with_topics(Some(topics.map(topic).collect())),
        );
    }
    let topic =
        |(name, indexes)| OffsetFetchRequestTopics::default().with_name(name).with_partition_indexes(indexes);
    let group = OffsetFetchRequestGroup::default()
        .with_group_id(group)
        .with_topics(Some(topics.map(topic).collect()));
    let group = match member.filter(|_| version >= 9) {
        Some((id, epoch)) => group.with_member_id(Some(id)).with_member_epoch(epoch),
        None => group,
    };
    Request::OffsetFetch(request.with_groups(vec![group]))
}

/// Builds the topics of an OffsetCommit request from partitions, offsets and leader epochs.
pub fn offset_commit_topics<'a>(
    offsets: impl IntoIterator<Item = (&'a TopicPartition, i64, i32)>,
) -> Vec<OffsetCommitRequestTopic> {
    let partitions = offsets.into_iter().map(|(name, offset, leader_epoch)| {
        let partition = OffsetCommitRequestPartition::default()
            .with_partition_index(name.partition)
            .with_committed_offset(offset)
            .with_committed_metadata(Some(StrBytes::default()))
            .with_committed_leader_epoch(leader_epoch);
        (name, partition)
    });
    let topic =
        |(name, partitions)| OffsetCommitRequestTopic::default().with_name(name).with_partitions(partitions);
    by_topic(partitions).map(topic).collect()
}

/// Groups the entries of partitions by topic, in the order of the topic names.
fn by_topic<'a, T>(
    entries: impl Iterator<Item = (&'a TopicPartition, T)>,
) -> impl Iterator<Item = (TopicName, Vec<T>)> {
    let mut topics: SortedMap<StrBytes, Vec<T>> = SortedMap::new();
    for (name, entry) in entries {
        topics.entry(name.topic.clone()).or_default().push(entry);
    }
    topics.into_iter().map(|(name, entries)| (TopicName(name), entries))
}
