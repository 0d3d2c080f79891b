//! Error responses for admin requests about topics, configs, log directories and the cluster.

use super::response_error::ResponseError;
use crate::api::table::Api;
use crate::messages::{
    AddRaftVoterResponse, AlterConfigsResponse, AlterPartitionReassignmentsResponse,
    AlterReplicaLogDirsResponse, ApiVersionsResponse, CreatePartitionsResponse, CreateTopicsResponse,
    DeleteTopicsResponse, DescribeClusterResponse, DescribeConfigsResponse, DescribeLogDirsResponse,
    DescribeQuorumResponse, ElectLeadersResponse, IncrementalAlterConfigsResponse,
    ListConfigResourcesResponse, ListPartitionReassignmentsResponse, RemoveRaftVoterResponse, ResponseKind,
    UnregisterBrokerResponse, UnregisterControllerResponse, UpdateFeaturesResponse,
};
use crate::messages::{
    alter_configs_response, alter_partition_reassignments_response, alter_replica_log_dirs_response,
    create_partitions_response, create_topics_response, delete_topics_response, describe_configs_response,
    elect_leaders_response, incremental_alter_configs_response, list_partition_reassignments_response,
};
use crate::{ApiKey, ErrorCode, Request};

pub(super) fn build(request: &Request, version: i16, error: &ResponseError) -> Option<ResponseKind> {
    Some(match request {
        Request::ApiVersions(_) => {
            // A client that uses an unsupported version is sent the supported ones (KIP-511).
            let unsupported = error.code == ErrorCode::UnsupportedVersion.code();
            let known = unsupported.then(|| Api::of(ApiKey::ApiVersions).entry());
            let response = ApiVersionsResponse::default().with_error_code(error.code);
            response.with_api_keys(known.into_iter().collect()).into()
        }
        Request::CreateTopics(request) => {
            use create_topics_response::CreatableTopicResult;
            let topics = request.topics.iter().map(|topic| {
                CreatableTopicResult::default()
                    .with_name(topic.name.clone())
                    .with_error_code(error.code)
                    .with_error_message(error.message())
            });
            ResponseKind::CreateTopics(CreateTopicsResponse::default().with_topics(topics.collect()))
        }
        Request::DeleteTopics(request) => {
            use delete_topics_response::DeletableTopicResult;
            // Kafka sends no error message here.
            let result = || DeletableTopicResult::default().with_error_code(error.code);
            let named = request.topic_names.iter().map(|name| result().with_name(Some(name.clone())));
            let by_id = request
                .topics
                .iter()
                .map(|topic| result().with_name(topic.name.clone()).with_topic_id(topic.topic_id));
            let responses = named.chain(by_id).collect();
            ResponseKind::DeleteTopics(DeleteTopicsResponse::default().with_responses(responses))
        }
        Request::CreatePartitions(request) => {
            use create_partitions_response::CreatePartitionsTopicResult;
            let results = request.topics.iter().map(|topic| {
                CreatePartitionsTopicResult::default()
                    .with_name(topic.name.clone())
                    .with_error_code(error.code)
                    .with_error_message(error.message())
            });
            ResponseKind::CreatePartitions(
                CreatePartitionsResponse::default().with_results(results.collect()),
            )
        }
        Request::DescribeConfigs(request) => {
            use describe_configs_response::DescribeConfigsResult;
            let results = request.resources.iter().map(|resource| {
                DescribeConfigsResult::default()
                    .with_resource_type(resource.resource_type)
                    .with_resource_name(resource.resource_name.clone())
                    .with_error_code(error.code)
                    .with_error_message(error.default_message())
            });
            ResponseKind::DescribeConfigs(DescribeConfigsResponse::default().with_results(results.collect()))
        }
        Request::AlterConfigs(request) => {
            use alter_configs_response::AlterConfigsResourceResponse;
            let responses = request.resources.iter().map(|resource| {
                AlterConfigsResourceResponse::default()
                    .with_resource_type(resource.resource_type)
                    .with_resource_name(resource.resource_name.clone())
                    .with_error_code(error.code)
                    .with_error_message(error.message())
            });
            ResponseKind::AlterConfigs(AlterConfigsResponse::default().with_responses(responses.collect()))
        }
        Request::IncrementalAlterConfigs(request) => {
            use incremental_alter_configs_response::AlterConfigsResourceResponse;
            let responses = request.resources.iter().map(|resource| {
                AlterConfigsResourceResponse::default()
                    .with_resource_type(resource.resource_type)
                    .with_resource_name(resource.resource_name.clone())
                    .with_error_code(error.code)
                    .with_error_message(error.message())
            });
            let response = IncrementalAlterConfigsResponse::default().with_responses(responses.collect());
            ResponseKind::IncrementalAlterConfigs(response)
        }
        // Versions before 3 have no top-level error field, so the response just lists no
        // directories.
        Request::DescribeLogDirs(_) => {
            ResponseKind::DescribeLogDirs(DescribeLogDirsResponse::default().with_error_code(error.code))
        }
        Request::AlterReplicaLogDirs(request) => {
            use alter_replica_log_dirs_response::{
                AlterReplicaLogDirPartitionResult, AlterReplicaLogDirTopicResult,
            };
            let results = request.dirs.iter().flat_map(|dir| &dir.topics).map(|topic| {
                let partitions = topic.partitions.iter().map(|partition| {
                    AlterReplicaLogDirPartitionResult::default()
                        .with_partition_index(*partition)
                        .with_error_code(error.code)
                });
                AlterReplicaLogDirTopicResult::default()
                    .with_topic_name(topic.name.clone())
                    .with_partitions(partitions.collect())
            });
            let response = AlterReplicaLogDirsResponse::default().with_results(results.collect());
            ResponseKind::AlterReplicaLogDirs(response)
        }
        Request::ElectLeaders(request) => {
            use elect_leaders_response::{PartitionResult, ReplicaElectionResult};
            let results = request.topic_partitions.iter().flatten().map(|topic| {
                let partitions = topic.partitions.iter().map(|partition| {
                    PartitionResult::default()
                        .with_partition_id(*partition)
                        .with_error_code(error.code)
                        .with_error_message(error.message())
                });
                ReplicaElectionResult::default()
                    .with_topic(topic.topic.clone())
                    .with_partition_result(partitions.collect())
            });
            // The top-level error code was added in version 1.
            let response =
                ElectLeadersResponse::default().with_error_code(if version >= 1 { error.code } else { 0 });
            ResponseKind::ElectLeaders(response.with_replica_election_results(results.collect()))
        }
        Request::AlterPartitionReassignments(request) => {
            use alter_partition_reassignments_response::{
                ReassignablePartitionResponse, ReassignableTopicResponse,
            };
            let topics = request.topics.iter().map(|topic| {
                let partitions = topic.partitions.iter().map(|partition| {
                    ReassignablePartitionResponse::default()
                        .with_partition_index(partition.partition_index)
                        .with_error_code(error.code)
                        .with_error_message(error.message())
                });
                ReassignableTopicResponse::default()
                    .with_name(topic.name.clone())
                    .with_partitions(partitions.collect())
            });
            let response = AlterPartitionReassignmentsResponse::default()
                .with_error_code(error.code)
                .with_error_message(error.message());
            ResponseKind::AlterPartitionReassignments(response.with_responses(topics.collect()))
        }
        Request::ListPartitionReassignments(request) => {
            use list_partition_reassignments_response::{
                OngoingPartitionReassignment, OngoingTopicReassignment,
            };
            let topics = request.topics.iter().flatten().map(|topic| {
                let partitions = topic.partition_indexes.iter().map(|partition| {
                    OngoingPartitionReassignment::default().with_partition_index(*partition)
                });
                OngoingTopicReassignment::default()
                    .with_name(topic.name.clone())
                    .with_partitions(partitions.collect())
            });
            let response = ListPartitionReassignmentsResponse::default()
                .with_error_code(error.code)
                .with_error_message(error.message());
            response.with_topics(topics.collect()).into()
        }
        Request::ListConfigResources(_) => ResponseKind::ListConfigResources(
            ListConfigResourcesResponse::default().with_error_code(error.code),
        ),
        Request::DescribeCluster(_) => ResponseKind::DescribeCluster(
            DescribeClusterResponse::default()
                .with_error_code(error.code)
                .with_error_message(error.message()),
        ),
        Request::DescribeQuorum(_) => ResponseKind::DescribeQuorum(
            DescribeQuorumResponse::default()
                .with_error_code(error.code)
                .with_error_message(error.default_message()),
        ),
        Request::AddRaftVoter(_) => ResponseKind::AddRaftVoter(
            AddRaftVoterResponse::default()
                .with_error_code(error.code)
                .with_error_message(error.default_message()),
        ),
        Request::RemoveRaftVoter(_) => ResponseKind::RemoveRaftVoter(
            RemoveRaftVoterResponse::default()
                .with_error_code(error.code)
                .with_error_message(error.default_message()),
        ),
        Request::UnregisterBroker(_) => ResponseKind::UnregisterBroker(
            UnregisterBrokerResponse::default()
                .with_error_code(error.code)
                .with_error_message(error.message()),
        ),
        Request::UnregisterController(_) => ResponseKind::UnregisterController(
            UnregisterControllerResponse::default()
                .with_error_code(error.code)
                .with_error_message(error.message()),
        ),
        Request::UpdateFeatures(_) => ResponseKind::UpdateFeatures(
            UpdateFeaturesResponse::default().with_error_code(error.code).with_error_message(error.message()),
        ),
        _ => return None,
    })
}
