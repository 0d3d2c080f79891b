//! Error responses for share group requests (KIP-932).

use crate::messages::{
    AlterShareGroupOffsetsResponse, DeleteShareGroupOffsetsResponse, DeleteShareGroupStateResponse,
    DescribeShareGroupOffsetsResponse, InitializeShareGroupStateResponse, ReadShareGroupStateResponse,
    ReadShareGroupStateSummaryResponse, ResponseKind, ShareAcknowledgeResponse, ShareFetchResponse,
    ShareGroupDescribeResponse, ShareGroupHeartbeatResponse, WriteShareGroupStateResponse,
    delete_share_group_state_response, describe_share_group_offsets_response,
    initialize_share_group_state_response, read_share_group_state_response,
    read_share_group_state_summary_response, share_group_describe_response, write_share_group_state_response,
};

use super::response_error::ResponseError;
use crate::Request;

/// Builds the error response for a request from a share consumer, or an admin request about share
/// groups.
pub(super) fn group(request: &Request, error: &ResponseError) -> Option<ResponseKind> {
    Some(match request {
        Request::ShareFetch(_) => {
            ResponseKind::ShareFetch(ShareFetchResponse::default().with_error_code(error.code))
        }
        Request::ShareAcknowledge(_) => {
            ResponseKind::ShareAcknowledge(ShareAcknowledgeResponse::default().with_error_code(error.code))
        }
        Request::ShareGroupHeartbeat(_) => ResponseKind::ShareGroupHeartbeat(
            ShareGroupHeartbeatResponse::default().with_error_code(error.code),
        ),
        Request::ShareGroupDescribe(request) => {
            use share_group_describe_response::DescribedGroup;
            let groups = request.group_ids.iter().map(|group| {
                DescribedGroup::default().with_group_id(group.clone()).with_error_code(error.code)
            });
            let response = ShareGroupDescribeResponse::default().with_groups(groups.collect());
            ResponseKind::ShareGroupDescribe(response)
        }
        Request::DescribeShareGroupOffsets(request) => {
            use describe_share_group_offsets_response::DescribeShareGroupOffsetsResponseGroup;
            let groups = request.groups.iter().map(|group| {
                DescribeShareGroupOffsetsResponseGroup::default()
                    .with_group_id(group.group_id.clone())
                    .with_error_code(error.code)
                    .with_error_message(error.message())
            });
            let response = DescribeShareGroupOffsetsResponse::default().with_groups(groups.collect());
            ResponseKind::DescribeShareGroupOffsets(response)
        }
        Request::AlterShareGroupOffsets(_) => ResponseKind::AlterShareGroupOffsets(
            AlterShareGroupOffsetsResponse::default()
                .with_error_code(error.code)
                .with_error_message(error.default_message()),
        ),
        Request::DeleteShareGroupOffsets(_) => ResponseKind::DeleteShareGroupOffsets(
            DeleteShareGroupOffsetsResponse::default()
                .with_error_code(error.code)
                .with_error_message(error.default_message()),
        ),
        _ => return None,
    })
}

/// Builds the error response for a request to the share coordinator.
pub(super) fn state(request: &Request, error: &ResponseError) -> Option<ResponseKind> {
    Some(match request {
        Request::InitializeShareGroupState(request) => {
            use initialize_share_group_state_response::{InitializeStateResult, PartitionResult};
            let results = request.topics.iter().map(|topic| {
                let partitions = topic.partitions.iter().map(|requested| {
                    PartitionResult::default().with_partition(requested.partition).with_error_code(error.code)
                });
                InitializeStateResult::default()
                    .with_topic_id(topic.topic_id)
                    .with_partitions(partitions.collect())
            });
            let response = InitializeShareGroupStateResponse::default().with_results(results.collect());
            ResponseKind::InitializeShareGroupState(response)
        }
        Request::ReadShareGroupState(request) => {
            use read_share_group_state_response::{PartitionResult, ReadStateResult};
            let results = request.topics.iter().map(|topic| {
                let partitions = topic.partitions.iter().map(|requested| {
                    PartitionResult::default()
                        .with_partition(requested.partition)
                        .with_error_code(error.code)
                        .with_error_message(error.default_message())
                });
                ReadStateResult::default().with_topic_id(topic.topic_id).with_partitions(partitions.collect())
            });
            let response = ReadShareGroupStateResponse::default().with_results(results.collect());
            ResponseKind::ReadShareGroupState(response)
        }
        Request::WriteShareGroupState(request) => {
            use write_share_group_state_response::{PartitionResult, WriteStateResult};
            let results = request.topics.iter().map(|topic| {
                let partitions = topic.partitions.iter().map(|requested| {
                    PartitionResult::default()
                        .with_partition(requested.partition)
                        .with_error_code(error.code)
                        .with_error_message(error.default_message())
                });
                WriteStateResult::default()
                    .with_topic_id(topic.topic_id)
                    .with_partitions(partitions.collect())
            });
            let response = WriteShareGroupStateResponse::default().with_results(results.collect());
            ResponseKind::WriteShareGroupState(response)
        }
        Request::DeleteShareGroupState(request) => {
            use delete_share_group_state_response::{DeleteStateResult, PartitionResult};
            let results = request.topics.iter().map(|topic| {
                let partitions = topic.partitions.iter().map(|requested| {
                    PartitionResult::default().with_partition(requested.partition).with_error_code(error.code)
                });
                DeleteStateResult::default()
                    .with_topic_id(topic.topic_id)
                    .with_partitions(partitions.collect())
            });
            let response = DeleteShareGroupStateResponse::default().with_results(results.collect());
            ResponseKind::DeleteShareGroupState(response)
        }
        Request::ReadShareGroupStateSummary(request) => {
            use read_share_group_state_summary_response::{PartitionResult, ReadStateSummaryResult};
            let results = request.topics.iter().map(|topic| {
                let partitions = topic.partitions.iter().map(|requested| {
                    PartitionResult::default()
                        .with_partition(requested.partition)
                        .with_error_code(error.code)
                        .with_error_message(error.default_message())
                });
                ReadStateSummaryResult::default()
                    .with_topic_id(topic.topic_id)
                    .with_partitions(partitions.collect())
            });
            let response = ReadShareGroupStateSummaryResponse::default().with_results(results.collect());
            ResponseKind::ReadShareGroupStateSummary(response)
        }
        _ => return None,
    })
}
