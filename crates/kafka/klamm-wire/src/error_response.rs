//! Builds each API's error response for a request that fails as a whole
//! (`AbstractRequest.getErrorResponse`).
//!
//! The response lists the request's topics, partitions or groups, each with the error, as Kafka's
//! clients expect. This module only builds the response. The caller decides whether the request
//! fails.

mod admin;
mod control;
mod groups;
mod quotas;
mod records;
mod response_error;
mod security;
mod share;
mod telemetry;
mod transactions;

use self::response_error::ResponseError;
use crate::fetch_response::{FetchPartition, FetchResponse, FetchTopic};
use crate::messages::FetchRequest;
use crate::{ApiError, ErrorCode, Request, Response};

/// The first Fetch version whose response lists no partitions if it has a top-level error.
const FETCH_TOP_LEVEL_ERROR_VERSION: i16 = 13;

/// Returns the response that fails `request` with `error` in `version`, or `None` if klamm does not
/// implement the API.
pub fn error_response(request: &Request, version: i16, error: impl Into<ApiError>) -> Option<Response> {
    let error = error.into();
    if let Request::Fetch(request) = request {
        return Some(fetch(request, version, error.code).into());
    }
    let response_error = &ResponseError { code: error.code.code(), error };
    records::build(request, version, response_error)
        .or_else(|| groups::build(request, version, response_error))
        .or_else(|| admin::build(request, version, response_error))
        .or_else(|| control::build(request, response_error))
        .or_else(|| quotas::build(request, response_error))
        .or_else(|| security::build(request, version, response_error))
        .or_else(|| transactions::build(request, version, response_error))
        .or_else(|| share::group(request, response_error))
        .or_else(|| share::state(request, response_error))
        .or_else(|| telemetry::build(request, response_error))
        .map(Response::from)
}

/// Returns the error response for a Fetch request, which echoes its session id.
fn fetch(request: &FetchRequest, version: i16, error_code: ErrorCode) -> FetchResponse {
    let listed = request.topics.iter().filter(|_| version < FETCH_TOP_LEVEL_ERROR_VERSION);
    let topics = listed.map(|topic| FetchTopic {
        topic: topic.topic.0.clone(),
        topic_id: topic.topic_id,
        partitions: topic
            .partitions
            .iter()
            .map(|partition| FetchPartition {
                aborted_transactions: Some(Vec::new()),
                ..FetchPartition::error(partition.partition, error_code)
            })
            .collect(),
    });
    let session_id = request.session_id;
    FetchResponse { error_code, session_id, topics: topics.collect(), ..FetchResponse::default() }
}

#[cfg(test)]
mod tests {
    use crate::messages::create_topics_request::CreatableTopic;
    use crate::messages::fetch_request::{
        FetchPartition as FetchPartitionAsked, FetchTopic as FetchTopicAsked,
    };
    use crate::messages::list_partition_reassignments_request::ListPartitionReassignmentsTopics;
    use crate::messages::metadata_request::MetadataRequestTopic;
    use crate::messages::produce_request::{PartitionProduceData, TopicProduceData};
    use crate::messages::{
        CreateTopicsRequest, DescribeQuorumRequest, ListPartitionReassignmentsRequest, MetadataRequest,
        ProduceRequest, ResponseKind, TopicName,
    };
    use bytes::Bytes;

    use super::*;
    use crate::api::{APIS, decode_response, empty_request, encode_response};

    fn error_with_message(code: ErrorCode, message: &'static str) -> ApiError {
        ApiError { code, message: Some(message.into()) }
    }

    #[test]
    fn every_served_api_has_an_error_response_in_every_version() {
        for api in APIS.iter().filter(|api| api.served) {
            for version in api.min..=api.max {
                let request = empty_request(api.key);
                let code = ErrorCode::NotController;
                for error in [ApiError::from(code), error_with_message(code, "why")] {
                    let response = error_response(&request, version, error)
                        .unwrap_or_else(|| panic!("{} v{version} has no error response", api.name));
                    let frame = encode_response(api.key, version, 7, &response).unwrap();
                    let frame: Vec<u8> = frame.iter().flatten().copied().collect();
                    decode_response(api.key, version, Bytes::from(frame).slice(4..)).unwrap();
                }
            }
        }
    }

    #[test]
    fn error_response_lists_requested_topics_and_partitions() {
        let topic = TopicName("t".to_owned().into());
        let produce = ProduceRequest::default().with_topic_data(vec![
            TopicProduceData::default()
                .with_name(topic.clone())
                .with_partition_data(vec![PartitionProduceData::default().with_index(3)]),
        ]);
        let error = ErrorCode::NotLeaderOrFollower;
        let Some(Response::Other(response)) = error_response(&Request::Produce(produce), 9, error) else {
            panic!("no error response");
        };
        let ResponseKind::Produce(response) = *response else { panic!("{response:?}") };
        let partition = &response.responses[0].partition_responses[0];
        assert_eq!((partition.index, partition.error_code, partition.base_offset), (3, error.code(), -1));

        let metadata = MetadataRequest::default()
            .with_topics(Some(vec![MetadataRequestTopic::default().with_name(Some(topic.clone()))]));
        let Some(Response::Other(response)) = error_response(&Request::Metadata(metadata), 9, error) else {
            panic!("no error response");
        };
        let ResponseKind::Metadata(response) = *response else { panic!("{response:?}") };
        assert_eq!(response.topics[0].name, Some(topic));
        assert_eq!(response.topics[0].error_code, error.code());
    }

    fn error_response_kind(
        request: impl Into<Request>,
        version: i16,
        error: impl Into<ApiError>,
    ) -> ResponseKind {
        match error_response(&request.into(), version, error) {
            Some(Response::Other(kind)) => *kind,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn error_message_is_the_given_one_or_none() {
        let name = TopicName("t".to_owned().into());
        let topics = vec![CreatableTopic::default().with_name(name)];
        let request = CreateTopicsRequest::default().with_topics(topics);
        let message_of = |error: ApiError| match error_response_kind(request.clone(), 7, error) {
            ResponseKind::CreateTopics(response) => response.topics[0].error_message.clone(),
            other => panic!("{other:?}"),
        };
        assert_eq!(
            message_of(ErrorCode::RequestTimedOut.into()),
            None,
            "Java clients use their default message"
        );
        let with_message =
            error_with_message(ErrorCode::NotController, "No controller appears to be active.");
        assert_eq!(message_of(with_message.clone()), with_message.message);
    }

    #[test]
    fn some_apis_use_the_default_message_of_the_code() {
        let error = error_with_message(ErrorCode::RequestTimedOut, "said");
        let ResponseKind::DescribeQuorum(response) =
            error_response_kind(DescribeQuorumRequest::default(), 2, error)
        else {
            panic!("unexpected response type");
        };
        assert_eq!(response.error_message.as_deref(), Some("The request timed out."));
    }

    #[test]
    fn list_partition_reassignments_error_lists_requested_partitions() {
        let requested = ListPartitionReassignmentsTopics::default()
            .with_name(TopicName("t".to_owned().into()))
            .with_partition_indexes(vec![4]);
        let request = ListPartitionReassignmentsRequest::default().with_topics(Some(vec![requested]));
        let ResponseKind::ListPartitionReassignments(response) =
            error_response_kind(request, 0, ErrorCode::NotController)
        else {
            panic!("unexpected response type");
        };
        assert_eq!(response.topics[0].partitions[0].partition_index, 4);
    }

    #[test]
    fn fetch_error_lists_partitions_only_before_v13() {
        let topic = FetchTopicAsked::default().with_partitions(vec![FetchPartitionAsked::default()]);
        let request = Request::from(FetchRequest::default().with_session_id(5).with_topics(vec![topic]));
        let response = |version| match error_response(&request, version, ErrorCode::UnknownServerError) {
            Some(Response::Fetch(response)) => response,
            other => panic!("{other:?}"),
        };
        assert_eq!((response(12).session_id, response(12).topics.len()), (5, 1));
        assert_eq!((response(13).session_id, response(13).topics.len()), (5, 0));
    }
}
