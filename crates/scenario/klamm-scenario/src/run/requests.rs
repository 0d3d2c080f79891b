//! Builds the runner's requests and parses their responses.

use klamm_common::NodeId;
use klamm_metadata::Acl;
use klamm_sim_client::rules::{metadata, produce, response_kind};
use klamm_wire::messages::alter_client_quotas_request::{EntityData, EntryData, OpData};
use klamm_wire::messages::alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
use klamm_wire::messages::create_partitions_request::CreatePartitionsTopic;
use klamm_wire::messages::create_topics_request::{
    CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig,
};
use klamm_wire::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use klamm_wire::messages::elect_leaders_request::TopicPartitions;
use klamm_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use klamm_wire::messages::update_features_request::FeatureUpdateKey;
use klamm_wire::messages::{
    AlterClientQuotasRequest, AlterPartitionReassignmentsRequest, AlterUserScramCredentialsRequest,
    CreateAclsRequest, CreatePartitionsRequest, DeleteAclsRequest, DeleteRecordsRequest, ElectLeadersRequest,
    UnregisterBrokerRequest, UpdateFeaturesRequest,
};
use klamm_wire::messages::{
    BrokerId, CreateTopicsRequest, DeleteTopicsRequest, IncrementalAlterConfigsRequest, ResponseKind,
    TopicName,
};
use klamm_wire::{ApiKey, ErrorCode, Request, Response, StrBytes};

use super::step_error::{AdminResult, StepError};
use crate::backend::RequestOutcome;
use crate::step::{AdminOp, Placement, Resource, TopicSpec};

/// The `timeout_ms` of admin requests.
const ADMIN_TIMEOUT_MS: i32 = 30_000;

fn topic_name(topic: &str) -> TopicName {
    TopicName(StrBytes::from(topic.to_owned()))
}

pub(crate) const METADATA: (ApiKey, i16) = (ApiKey::Metadata, 12);
pub(crate) const INIT_PRODUCER_ID: (ApiKey, i16) = (ApiKey::InitProducerId, 4);
pub(crate) const PRODUCE: (ApiKey, i16) = (ApiKey::Produce, 9);

pub(crate) fn metadata(topic: &str, create: bool) -> Request {
    metadata::request([&topic_name(topic).0], create)
}

/// Returns a partition's leader from a Metadata response.
pub(crate) fn leader(response: &Response, partition: i32) -> Result<NodeId, StepError> {
    let Some(ResponseKind::Metadata(response)) = response_kind(response) else {
        return Err(authentication_error(response).map_or(StepError::Disconnected, StepError::Kafka));
    };
    let Some(topic) = response.topics.first() else {
        return Err(ErrorCode::UnknownTopicOrPartition.into());
    };
    StepError::check(topic.error_code)?;
    let Some(found) = topic.partitions.iter().find(|found| found.partition_index == partition) else {
        return Err(ErrorCode::UnknownTopicOrPartition.into());
    };
    match (metadata::leader(found.leader_id), found.error_code) {
        (Some(leader), _) => Ok(leader),
        (None, 0) => Err(ErrorCode::LeaderNotAvailable.into()),
        (None, code) => Err(StepError::from_code(code)),
    }
}

/// Returns the topic id and a partition's leader epoch from a Metadata response.
pub(crate) fn topic_id_and_leader_epoch(
    response: &Response,
    partition: i32,
) -> Option<(klamm_wire::Uuid, i32)> {
    let Some(ResponseKind::Metadata(response)) = response_kind(response) else { return None };
    let topic = response.topics.first()?;
    let found = topic.partitions.iter().find(|found| found.partition_index == partition)?;
    Some((topic.topic_id, found.leader_epoch))
}

/// Returns the authentication error, if the request failed before it was sent because SASL
/// authentication failed.
pub(crate) fn authentication_error(response: &Response) -> Option<ErrorCode> {
    match response_kind(response) {
        Some(ResponseKind::SaslAuthenticate(response)) => ErrorCode::from_code(response.error_code),
        _ => None,
    }
}

/// Returns the error code and base offset of the only partition in a Produce response, and the
/// throttle time in milliseconds.
pub(crate) fn produced(response: &Response) -> (i16, i64, i32) {
    let Some(ResponseKind::Produce(body)) = response_kind(response) else {
        return (authentication_error(response).map_or(-1, ErrorCode::code), -1, 0);
    };
    let partition = produce::partition_response(response);
    let (code, offset) =
        partition.map_or((-1, -1), |partition| (partition.error_code, partition.base_offset));
    (code, offset, body.throttle_time_ms)
}

pub(crate) fn create_topic(spec: &TopicSpec) -> Request {
    let mut topic = CreatableTopic::default().with_name(topic_name(&spec.name));
    topic = match &spec.placement {
        Placement::Manual(partitions) => {
            let assignments = partitions.iter().enumerate().map(|(at, replicas)| {
                CreatableReplicaAssignment::default()
                    .with_partition_index(i32::try_from(at).unwrap_or(i32::MAX))
                    .with_broker_ids(replicas.iter().map(|node| BrokerId(node.0)).collect())
            });
            topic.with_num_partitions(-1).with_replication_factor(-1).with_assignments(assignments.collect())
        }
        Placement::Controller { partitions, replication_factor } => {
            topic.with_num_partitions(*partitions).with_replication_factor(*replication_factor)
        }
    };
    let configs = spec.configs.iter().map(|(key, value)| {
        CreatableTopicConfig::default()
            .with_name(StrBytes::from(key.clone()))
            .with_value(Some(StrBytes::from(value.clone())))
    });
    Request::CreateTopics(
        CreateTopicsRequest::default()
            .with_topics(vec![topic.with_configs(configs.collect())])
            .with_timeout_ms(ADMIN_TIMEOUT_MS),
    )
}

/// Returns the API key, version and request for an admin operation.
pub(crate) fn admin(op: &AdminOp) -> (ApiKey, i16, Request) {
    match op {
        AdminOp::CreateTopic(topic) => {
            (ApiKey::CreateTopics, topic.api_version.unwrap_or(7), create_topic(topic))
        }
        AdminOp::DeleteTopic(topic) => {
            let request = DeleteTopicsRequest::default()
                .with_topic_names(vec![topic_name(topic)])
                .with_timeout_ms(ADMIN_TIMEOUT_MS);
            (ApiKey::DeleteTopics, 5, Request::DeleteTopics(request))
        }
        AdminOp::AddPartitions { topic, count } => {
            let topic = CreatePartitionsTopic::default()
                .with_name(topic_name(topic))
                .with_count(*count)
                .with_assignments(None);
            let request =
                CreatePartitionsRequest::default().with_topics(vec![topic]).with_timeout_ms(ADMIN_TIMEOUT_MS);
            (ApiKey::CreatePartitions, 3, Request::CreatePartitions(request))
        }
        AdminOp::DeleteRecords { partition, before } => {
            let records = DeleteRecordsPartition::default()
                .with_partition_index(partition.partition)
                .with_offset(*before);
            let topic = DeleteRecordsTopic::default()
                .with_name(TopicName(partition.topic.clone()))
                .with_partitions(vec![records]);
            let request =
                DeleteRecordsRequest::default().with_topics(vec![topic]).with_timeout_ms(ADMIN_TIMEOUT_MS);
            (ApiKey::DeleteRecords, 2, Request::DeleteRecords(request))
        }
        AdminOp::Elect { unclean, partition } => {
            let topic = TopicPartitions::default()
                .with_topic(TopicName(partition.topic.clone()))
                .with_partitions(vec![partition.partition]);
            let request = ElectLeadersRequest::default()
                .with_election_type((*unclean).into())
                .with_topic_partitions(Some(vec![topic]))
                .with_timeout_ms(ADMIN_TIMEOUT_MS);
            (ApiKey::ElectLeaders, 2, Request::ElectLeaders(request))
        }
        AdminOp::Reassign { partition, to } => {
            let replicas = to.as_ref().map(|to| to.iter().map(|node| BrokerId(node.0)).collect());
            let reassignment = ReassignablePartition::default()
                .with_partition_index(partition.partition)
                .with_replicas(replicas);
            let topic = ReassignableTopic::default()
                .with_name(TopicName(partition.topic.clone()))
                .with_partitions(vec![reassignment]);
            let request = AlterPartitionReassignmentsRequest::default()
                .with_topics(vec![topic])
                .with_timeout_ms(ADMIN_TIMEOUT_MS);
            (ApiKey::AlterPartitionReassignments, 0, Request::AlterPartitionReassignments(request))
        }
        AdminOp::Metadata { topic, create, .. } => (METADATA.0, METADATA.1, metadata(topic, *create)),
        AdminOp::Unregister(broker) => {
            let request = UnregisterBrokerRequest::default().with_broker_id(BrokerId(broker.0));
            (ApiKey::UnregisterBroker, 0, Request::UnregisterBroker(request))
        }
        AdminOp::UpgradeFeature { feature, level } => {
            let update = FeatureUpdateKey::default()
                .with_feature(StrBytes::from(feature.clone()))
                .with_max_version_level(*level);
            let request = UpdateFeaturesRequest::default()
                .with_feature_updates(vec![update])
                .with_timeout_ms(ADMIN_TIMEOUT_MS);
            (ApiKey::UpdateFeatures, 1, Request::UpdateFeatures(request))
        }
        AdminOp::AlterQuota { entity, values } => {
            let parts = entity.iter().map(|(kind, name)| {
                EntityData::default()
                    .with_entity_type(StrBytes::from_static_str(kind))
                    .with_entity_name(name.clone().map(StrBytes::from))
            });
            let ops = values.iter().map(|(key, value)| {
                OpData::default()
                    .with_key(StrBytes::from_static_str(key))
                    .with_value(*value as f64)
                    .with_remove(*value == 0)
            });
            let entry = EntryData::default().with_entity(parts.collect()).with_ops(ops.collect());
            let request = AlterClientQuotasRequest::default().with_entries(vec![entry]);
            (ApiKey::AlterClientQuotas, 1, Request::AlterClientQuotas(request))
        }
        // The runner sends one request per mechanism instead.
        AdminOp::AlterUser { .. } => {
            let request = AlterUserScramCredentialsRequest::default();
            (ApiKey::AlterUserScramCredentials, 0, Request::AlterUserScramCredentials(request))
        }
        AdminOp::CreateAcls(acls) => {
            let request =
                CreateAclsRequest::default().with_creations(acls.iter().map(Acl::creation).collect());
            (ApiKey::CreateAcls, 3, Request::CreateAcls(request))
        }
        AdminOp::DeleteAcls(acls) => {
            let request = DeleteAclsRequest::default().with_filters(acls.iter().map(Acl::deletion).collect());
            (ApiKey::DeleteAcls, 3, Request::DeleteAcls(request))
        }
        AdminOp::AlterConfig { resource, configs } => {
            let (kind, name) = match resource {
                Resource::Topic(topic) => (2, topic.clone()),
                Resource::Broker(node) => (4, node.map(|node| node.to_string()).unwrap_or_default()),
                Resource::Group(group) => (32, group.clone()),
            };
            let configs = configs.iter().map(|(key, value)| {
                AlterableConfig::default()
                    .with_name(StrBytes::from(key.clone()))
                    .with_config_operation(0)
                    .with_value(Some(StrBytes::from(value.clone())))
            });
            let resource = AlterConfigsResource::default()
                .with_resource_type(kind)
                .with_resource_name(StrBytes::from(name))
                .with_configs(configs.collect());
            let request = IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
            (ApiKey::IncrementalAlterConfigs, 1, Request::IncrementalAlterConfigs(request))
        }
    }
}

/// Returns the result of an admin request.
pub(crate) fn admin_result(response: &RequestOutcome) -> AdminResult {
    let RequestOutcome::Response(response) = response else {
        return AdminResult::without_message(StepError::Disconnected);
    };
    let text = |message: &Option<StrBytes>| message.as_ref().map(ToString::to_string);
    let (code, message) = match response_kind(response) {
        Some(ResponseKind::CreateTopics(response)) => {
            response.topics.first().map_or((0, None), |topic| (topic.error_code, text(&topic.error_message)))
        }
        Some(ResponseKind::DeleteTopics(response)) => response
            .responses
            .first()
            .map_or((0, None), |topic| (topic.error_code, text(&topic.error_message))),
        Some(ResponseKind::IncrementalAlterConfigs(response)) => response
            .responses
            .first()
            .map_or((0, None), |resource| (resource.error_code, text(&resource.error_message))),
        Some(ResponseKind::CreatePartitions(response)) => {
            response.results.first().map_or((0, None), |topic| (topic.error_code, text(&topic.error_message)))
        }
        Some(ResponseKind::DeleteRecords(response)) => {
            let partition = response.topics.first().and_then(|topic| topic.partitions.first());
            partition.map_or((0, None), |partition| (partition.error_code, None))
        }
        Some(ResponseKind::ElectLeaders(response)) => {
            let topic = response.replica_election_results.first();
            let partition = topic.and_then(|topic| topic.partition_result.first());
            match (response.error_code, partition) {
                (0, Some(partition)) => (partition.error_code, text(&partition.error_message)),
                (code, _) => (code, None),
            }
        }
        Some(ResponseKind::AlterPartitionReassignments(response)) => {
            let partition = response.responses.first().and_then(|topic| topic.partitions.first());
            match (response.error_code, partition) {
                (0, Some(partition)) => (partition.error_code, text(&partition.error_message)),
                (code, _) => (code, text(&response.error_message)),
            }
        }
        Some(ResponseKind::Metadata(response)) => {
            let errors = response.topics.iter().flat_map(|topic| {
                let partitions = topic.partitions.iter().map(|partition| partition.error_code);
                std::iter::once(topic.error_code).chain(partitions)
            });
            (errors.into_iter().find(|code| *code != 0).unwrap_or(0), None)
        }
        Some(ResponseKind::AlterClientQuotas(response)) => {
            response.entries.first().map_or((0, None), |entry| (entry.error_code, text(&entry.error_message)))
        }
        Some(ResponseKind::AlterUserScramCredentials(response)) => {
            response.results.first().map_or((0, None), |user| (user.error_code, text(&user.error_message)))
        }
        Some(ResponseKind::CreateAcls(response)) => {
            let failed = response.results.iter().find(|acl| acl.error_code != 0);
            failed.map_or((0, None), |acl| (acl.error_code, text(&acl.error_message)))
        }
        Some(ResponseKind::DeleteAcls(response)) => {
            let failed = response.filter_results.iter().find(|acl| acl.error_code != 0);
            match failed {
                Some(acl) => (acl.error_code, text(&acl.error_message)),
                // Kafka returns no error if nothing matches, but the step refers to an ACL that
                // should exist.
                None if response.filter_results.iter().any(|acl| acl.matching_acls.is_empty()) => {
                    return AdminResult::without_message(ErrorCode::ResourceNotFound);
                }
                None => (0, None),
            }
        }
        Some(ResponseKind::UnregisterBroker(response)) => {
            (response.error_code, text(&response.error_message))
        }
        Some(ResponseKind::UpdateFeatures(response)) => {
            match (response.error_code, response.results.first()) {
                (0, Some(feature)) => (feature.error_code, text(&feature.error_message)),
                (code, _) => (code, text(&response.error_message)),
            }
        }
        Some(ResponseKind::RemoveRaftVoter(response)) => (response.error_code, text(&response.error_message)),
        _ => (-1, None),
    };
    AdminResult { error: StepError::from_code(code), message }
}
