//! Builds a response in which each of a request's resources has an error, but the request itself
//! has none.

use crate::error_response::error_response;
use crate::messages::{
    AlterShareGroupOffsetsResponse, DeleteShareGroupOffsetsResponse, FetchRequest, OffsetDeleteResponse,
    ResponseKind, ShareAcknowledgeResponse, alter_share_group_offsets_response,
    delete_share_group_offsets_response, offset_delete_response, share_acknowledge_response,
};
use crate::{ErrorCode, FetchPartition, FetchResponse, FetchTopic, Request, Response};

/// Returns `true` if Kafka finds this Fetch error before it reads any log.
pub(super) const fn precedes_read(code: ErrorCode) -> bool {
    matches!(
        code,
        ErrorCode::TopicAuthorizationFailed | ErrorCode::UnknownTopicOrPartition | ErrorCode::UnknownTopicId
    )
}

/// Returns the response, or `None` for an API whose results `edit.rs` changes instead.
pub(super) fn build(request: &Request, version: i16, error: ErrorCode) -> Option<Response> {
    let code = error.code();
    macro_rules! partitions {
        ($topic:ident, $result:ident) => {{
            let result = $result::default().with_error_code(code);
            $topic.partitions.iter().map(|p| result.clone().with_partition_index(p.partition_index)).collect()
        }};
    }
    let kind: ResponseKind = match request {
        Request::Fetch(request) => return Some(fetch(request, error).into()),
        Request::DescribeTopicPartitions(_)
        | Request::OffsetFetch(_)
        | Request::DescribeShareGroupOffsets(_)
        | Request::ShareFetch(_) => return None,
        Request::OffsetDelete(request) => {
            use offset_delete_response::{OffsetDeleteResponsePartition, OffsetDeleteResponseTopic};
            let topics = request.topics.iter().map(|topic| {
                OffsetDeleteResponseTopic::default()
                    .with_name(topic.name.clone())
                    .with_partitions(partitions!(topic, OffsetDeleteResponsePartition))
            });
            OffsetDeleteResponse::default().with_topics(topics.collect()).into()
        }
        Request::ShareAcknowledge(request) => {
            use share_acknowledge_response::{PartitionData, ShareAcknowledgeTopicResponse};
            let topics = request.topics.iter().map(|topic| {
                ShareAcknowledgeTopicResponse::default()
                    .with_topic_id(topic.topic_id)
                    .with_partitions(partitions!(topic, PartitionData))
            });
            ShareAcknowledgeResponse::default().with_responses(topics.collect()).into()
        }
        Request::AlterShareGroupOffsets(request) => {
            use alter_share_group_offsets_response::{
                AlterShareGroupOffsetsResponsePartition, AlterShareGroupOffsetsResponseTopic,
            };
            let topics = request.topics.iter().map(|topic| {
                AlterShareGroupOffsetsResponseTopic::default()
                    .with_topic_name(topic.topic_name.clone())
                    .with_partitions(partitions!(topic, AlterShareGroupOffsetsResponsePartition))
            });
            AlterShareGroupOffsetsResponse::default().with_responses(topics.collect()).into()
        }
        Request::DeleteShareGroupOffsets(request) => {
            use delete_share_group_offsets_response::DeleteShareGroupOffsetsResponseTopic;
            let topics = request.topics.iter().map(|topic| {
                DeleteShareGroupOffsetsResponseTopic::default()
                    .with_topic_name(topic.topic_name.clone())
                    .with_error_code(code)
            });
            DeleteShareGroupOffsetsResponse::default().with_responses(topics.collect()).into()
        }
        _ => {
            let Response::Other(mut kind) = error_response(request, version, error)? else { return None };
            match &mut *kind {
                ResponseKind::ElectLeaders(response) => response.error_code = 0,
                ResponseKind::AlterPartitionReassignments(response) => response.error_code = 0,
                // A topic that was requested by id has no name.
                ResponseKind::Metadata(response) => {
                    for topic in response.topics.iter_mut().filter(|topic| !topic.topic_id.is_nil()) {
                        topic.name.take_if(|name| name.is_empty());
                    }
                }
                _ => {}
            }
            *kind
        }
    };
    Some(kind.into())
}

fn fetch(request: &FetchRequest, error: ErrorCode) -> FetchResponse {
    let mut response = FetchResponse::default();
    for topic in &request.topics {
        let partitions = topic.partitions.iter().map(|requested| FetchPartition {
            aborted_transactions: precedes_read(error).then(Vec::new),
            ..FetchPartition::error(requested.partition, error)
        });
        let (name, topic_id) = (topic.topic.0.clone(), topic.topic_id);
        response.topics.push(FetchTopic { topic: name, topic_id, partitions: partitions.collect() });
    }
    response
}
