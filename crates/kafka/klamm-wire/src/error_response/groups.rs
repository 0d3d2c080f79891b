//! Error responses for group and offset requests.

use super::response_error::ResponseError;
use crate::Request;
use crate::messages::{
    ConsumerGroupDescribeResponse, ConsumerGroupHeartbeatResponse, DeleteGroupsResponse,
    DescribeGroupsResponse, FindCoordinatorResponse, HeartbeatResponse, JoinGroupResponse,
    LeaveGroupResponse, ListGroupsResponse, OffsetCommitResponse, OffsetDeleteResponse, OffsetFetchResponse,
    ResponseKind, StreamsGroupDescribeResponse, StreamsGroupHeartbeatResponse,
    StreamsGroupTopologyDescriptionUpdateResponse, SyncGroupResponse,
};
use crate::messages::{
    consumer_group_describe_response, delete_groups_response, describe_groups_response,
    find_coordinator_response, offset_commit_response, offset_fetch_response,
    streams_group_describe_response,
};

pub(super) fn build(request: &Request, version: i16, error: &ResponseError) -> Option<ResponseKind> {
    Some(match request {
        Request::OffsetCommit(request) => {
            use offset_commit_response::{OffsetCommitResponsePartition, OffsetCommitResponseTopic};
            let topics = request.topics.iter().map(|topic| {
                let partitions = topic.partitions.iter().map(|partition| {
                    OffsetCommitResponsePartition::default()
                        .with_partition_index(partition.partition_index)
                        .with_error_code(error.code)
                });
                OffsetCommitResponseTopic::default()
                    .with_name(topic.name.clone())
                    .with_topic_id(topic.topic_id)
                    .with_partitions(partitions.collect())
            });
            ResponseKind::OffsetCommit(OffsetCommitResponse::default().with_topics(topics.collect()))
        }
        Request::OffsetFetch(request) if version >= 8 => {
            use offset_fetch_response::OffsetFetchResponseGroup;
            let groups = request.groups.iter().map(|group| {
                OffsetFetchResponseGroup::default()
                    .with_group_id(group.group_id.clone())
                    .with_error_code(error.code)
            });
            ResponseKind::OffsetFetch(OffsetFetchResponse::default().with_groups(groups.collect()))
        }
        Request::OffsetFetch(request) => {
            use offset_fetch_response::{OffsetFetchResponsePartition, OffsetFetchResponseTopic};
            // Versions before 2 have only per-partition errors.
            let topics = request.topics.iter().flatten().map(|topic| {
                let partitions = topic.partition_indexes.iter().map(|partition| {
                    OffsetFetchResponsePartition::default()
                        .with_partition_index(*partition)
                        .with_committed_offset(-1)
                        .with_metadata(Some(crate::StrBytes::default()))
                        .with_error_code(error.code)
                });
                OffsetFetchResponseTopic::default()
                    .with_name(topic.name.clone())
                    .with_partitions(partitions.collect())
            });
            let response = OffsetFetchResponse::default();
            ResponseKind::OffsetFetch(if version >= 2 {
                response.with_error_code(error.code)
            } else {
                response.with_topics(topics.collect())
            })
        }
        Request::FindCoordinator(request) => {
            use find_coordinator_response::Coordinator;
            let none = crate::messages::BrokerId(-1);
            let response = FindCoordinatorResponse::default();
            ResponseKind::FindCoordinator(if version >= 4 {
                let coordinators = request.coordinator_keys.iter().map(|key| {
                    Coordinator::default()
                        .with_key(key.clone())
                        .with_node_id(none)
                        .with_port(-1)
                        .with_error_code(error.code)
                        .with_error_message(error.default_message())
                });
                response.with_coordinators(coordinators.collect())
            } else {
                response
                    .with_error_code(error.code)
                    .with_error_message(error.default_message())
                    .with_node_id(none)
                    .with_port(-1)
            })
        }
        Request::JoinGroup(_) => {
            let response = JoinGroupResponse::default().with_error_code(error.code).with_generation_id(-1);
            // The protocol name is nullable since version 7.
            let name = (version < 7).then(crate::StrBytes::default);
            ResponseKind::JoinGroup(response.with_protocol_name(name))
        }
        Request::SyncGroup(_) => {
            ResponseKind::SyncGroup(SyncGroupResponse::default().with_error_code(error.code))
        }
        Request::Heartbeat(_) => {
            ResponseKind::Heartbeat(HeartbeatResponse::default().with_error_code(error.code))
        }
        Request::LeaveGroup(_) => {
            ResponseKind::LeaveGroup(LeaveGroupResponse::default().with_error_code(error.code))
        }
        Request::DescribeGroups(request) => {
            use describe_groups_response::DescribedGroup;
            let groups = request.groups.iter().map(|group| {
                DescribedGroup::default().with_group_id(group.clone()).with_error_code(error.code)
            });
            ResponseKind::DescribeGroups(DescribeGroupsResponse::default().with_groups(groups.collect()))
        }
        Request::ListGroups(_) => {
            ResponseKind::ListGroups(ListGroupsResponse::default().with_error_code(error.code))
        }
        Request::DeleteGroups(request) => {
            use delete_groups_response::DeletableGroupResult;
            let results = request.groups_names.iter().map(|group| {
                DeletableGroupResult::default().with_group_id(group.clone()).with_error_code(error.code)
            });
            ResponseKind::DeleteGroups(DeleteGroupsResponse::default().with_results(results.collect()))
        }
        Request::OffsetDelete(_) => {
            ResponseKind::OffsetDelete(OffsetDeleteResponse::default().with_error_code(error.code))
        }
        Request::ConsumerGroupHeartbeat(_) => ResponseKind::ConsumerGroupHeartbeat(
            ConsumerGroupHeartbeatResponse::default().with_error_code(error.code),
        ),
        Request::ConsumerGroupDescribe(request) => {
            use consumer_group_describe_response::DescribedGroup;
            let groups = request.group_ids.iter().map(|group| {
                DescribedGroup::default().with_group_id(group.clone()).with_error_code(error.code)
            });
            let response = ConsumerGroupDescribeResponse::default().with_groups(groups.collect());
            ResponseKind::ConsumerGroupDescribe(response)
        }
        Request::StreamsGroupHeartbeat(_) => ResponseKind::StreamsGroupHeartbeat(
            StreamsGroupHeartbeatResponse::default().with_error_code(error.code),
        ),
        Request::StreamsGroupDescribe(request) => {
            use streams_group_describe_response::DescribedGroup;
            let groups = request.group_ids.iter().map(|group| {
                DescribedGroup::default().with_group_id(group.clone()).with_error_code(error.code)
            });
            let response = StreamsGroupDescribeResponse::default().with_groups(groups.collect());
            ResponseKind::StreamsGroupDescribe(response)
        }
        Request::StreamsGroupTopologyDescriptionUpdate(_) => {
            ResponseKind::StreamsGroupTopologyDescriptionUpdate(
                StreamsGroupTopologyDescriptionUpdateResponse::default()
                    .with_error_code(error.code)
                    .with_error_message(error.message()),
            )
        }
        _ => return None,
    })
}
