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
mod refusal;
mod security;
mod share;
mod telemetry;
mod transactions;

use self::refusal::Refusal;
use crate::fetch_response::{FetchPartition, FetchResponse, FetchTopic};
use crate::messages::FetchRequest;
use crate::{ApiError, ErrorCode, Request, Response};

/// The first Fetch version whose response lists no partitions if it has a top-level error.
const FETCH_ERROR_ALONE: i16 = 13;

/// Returns the response that fails `request` with `error` in `version`, or `None` if klamm does not
/// implement the API.
pub fn error_response(request: &Request, version: i16, error: impl Into<ApiError>) -> Option<Response> {
    let error = error.into();
    if let Request::Fetch(request) = request {
        return Some(fetch(request, version, error.code).into());
    }
    let refusal = &Refusal { code: error.code.code(), error };
    records::answer(request, version, refusal)
        .or_else(|| groups::answer(request, version, refusal))
        .or_else(|| admin::answer(request, version, refusal))
        .or_else(|| control::answer(request, refusal))
        .or_else(|| quotas::answer(request, refusal))
        .or_else(|| security::answer(request, version, refusal))
        .or_else(|| transactions::answer(request, version, refusal))
        .or_else(|| share::group(request, refusal))
        .or_else(|| share::state(request, refusal))
        .or_else(|| telemetry::answer(request, refusal))
        .map(Response::from)
}

/// Returns the error response for a Fetch request, which echoes its session id.
fn fetch(request: &FetchRequest, version: i16, error_code: ErrorCode) -> FetchResponse {
    let named = request.topics.iter().filter(|_| version < FETCH_ERROR_ALONE);
    let topics = named.map(|topic| FetchTopic {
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

    #[test]
    fn every_served_api_can_be_answered_with_an_error_in_every_version() {
        for api in APIS.iter().filter(|api| api.served) {
            for version in api.min..=api.max {
                let request = empty_request(api.key);
                let code = ErrorCode::NotController;
                for error in [ApiError::from(code), ApiError::new(code, "why")] {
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
    fn what_a_request_names_is_named_in_the_answer() {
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

    fn refused(request: impl Into<Request>, version: i16, error: impl Into<ApiError>) -> ResponseKind {
        match error_response(&request.into(), version, error) {
            Some(Response::Other(kind)) => *kind,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn words_are_those_that_were_said_or_none() {
        let name = TopicName("t".to_owned().into());
        let topics = vec![CreatableTopic::default().with_name(name)];
        let request = CreateTopicsRequest::default().with_topics(topics);
        let words = |error: ApiError| match refused(request.clone(), 7, error) {
            ResponseKind::CreateTopics(answer) => answer.topics[0].error_message.clone(),
            other => panic!("{other:?}"),
        };
        assert_eq!(words(ErrorCode::RequestTimedOut.into()), None, "Java clients use their default message");
        let said = ApiError::new(ErrorCode::NotController, "No controller appears to be active.");
        assert_eq!(words(said.clone()), said.message);
    }

    #[test]
    fn some_apis_tell_what_the_code_means_instead() {
        let error = ApiError::new(ErrorCode::RequestTimedOut, "said");
        let ResponseKind::DescribeQuorum(answer) = refused(DescribeQuorumRequest::default(), 2, error) else {
            panic!("unexpected response type");
        };
        assert_eq!(answer.error_message.as_deref(), Some("The request timed out."));
    }

    #[test]
    fn a_refused_list_of_reassignments_names_what_was_asked_about() {
        let asked = ListPartitionReassignmentsTopics::default()
            .with_name(TopicName("t".to_owned().into()))
            .with_partition_indexes(vec![4]);
        let request = ListPartitionReassignmentsRequest::default().with_topics(Some(vec![asked]));
        let ResponseKind::ListPartitionReassignments(answer) = refused(request, 0, ErrorCode::NotController)
        else {
            panic!("unexpected response type");
        };
        assert_eq!(answer.topics[0].partitions[0].partition_index, 4);
    }

    #[test]
    fn a_refused_fetch_names_partitions_only_to_old_clients() {
        let topic = FetchTopicAsked::default().with_partitions(vec![FetchPartitionAsked::default()]);
        let request = Request::from(FetchRequest::default().with_session_id(5).with_topics(vec![topic]));
        let answer = |version| match error_response(&request, version, ErrorCode::UnknownServerError) {
            Some(Response::Fetch(answer)) => answer,
            other => panic!("{other:?}"),
        };
        assert_eq!((answer(12).session_id, answer(12).topics.len()), (5, 1));
        assert_eq!((answer(13).session_id, answer(13).topics.len()), (5, 0));
    }
}
