//! Admin requests that the simulator sends to a broker without waiting for the response.

use klamm_common::{ConnectionId, NodeId};
use klamm_wire::messages::add_raft_voter_request::{AddRaftVoterRequest, Listener};
use klamm_wire::messages::alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
use klamm_wire::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use klamm_wire::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use klamm_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use klamm_wire::messages::update_features_request::FeatureUpdateKey;
use klamm_wire::messages::{
    AlterPartitionReassignmentsRequest, BrokerId, CreateTopicsRequest, DeleteRecordsRequest,
    DeleteTopicsRequest, ElectLeadersRequest, IncrementalAlterConfigsRequest, RemoveRaftVoterRequest,
    TopicName, UpdateFeaturesRequest,
};
use klamm_wire::{ApiKey, Request, Uuid};
use klamm_world::{ClientRequest, Input, Output, World};

use crate::options::Topic;

const TIMEOUT_MS: i32 = 10_000;

/// An admin client that opens a new connection for each request.
#[derive(Debug, Default)]
pub(crate) struct Admin {
    next: u64,
}

impl Admin {
    /// Sends a request to a broker.
    pub(crate) fn send(
        &mut self,
        world: &mut World,
        broker: NodeId,
        api: (ApiKey, i16),
        request: Request,
        out: &mut Vec<Output>,
    ) {
        self.next += 1;
        let connection = ConnectionId(self.next);
        world.input(Input::Connect { connection, broker, host: "admin".into(), login: None }, out);
        let (api_key, api_version) = api;
        let request = ClientRequest {
            connection,
            correlation_id: 1,
            api_key,
            api_version,
            client_id: None,
            request,
            inspected: None,
        };
        world.input(Input::Request(request), out);
    }
}

/// Sends a CreateTopics request to a broker, without waiting for the response.
pub fn create_topic(world: &mut World, broker: NodeId, topic: &Topic) {
    let (api, request) = create(topic);
    Admin::default().send(world, broker, api, request, &mut Vec::new());
}

/// Builds a CreateTopics request.
pub(crate) fn create(topic: &Topic) -> ((ApiKey, i16), Request) {
    let config = |name: &'static str, value: String| {
        CreatableTopicConfig::default().with_name(name.into()).with_value(Some(value.into()))
    };
    let mut configs = vec![
        config("min.insync.replicas", topic.min_isr.to_string()),
        config("unclean.leader.election.enable", topic.unclean.to_string()),
    ];
    configs.extend(topic.segment_bytes.map(|bytes| config("internal.segment.bytes", bytes.to_string())));
    let topic = CreatableTopic::default()
        .with_name(TopicName(topic.name.clone().into()))
        .with_num_partitions(topic.partitions)
        .with_replication_factor(topic.replicas)
        .with_configs(configs);
    let request = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(TIMEOUT_MS);
    ((ApiKey::CreateTopics, 7), Request::CreateTopics(request))
}

/// Builds a DeleteTopics request.
pub(crate) fn delete(name: &str) -> ((ApiKey, i16), Request) {
    let names = vec![TopicName(name.to_owned().into())];
    let request = DeleteTopicsRequest::default().with_topic_names(names).with_timeout_ms(TIMEOUT_MS);
    ((ApiKey::DeleteTopics, 5), Request::DeleteTopics(request))
}

/// Builds an IncrementalAlterConfigs request that sets `min.insync.replicas`.
pub(crate) fn min_isr(topic: &str, value: i32) -> ((ApiKey, i16), Request) {
    configure(topic, &[("min.insync.replicas", value.to_string())])
}

/// Builds an IncrementalAlterConfigs request for a topic.
pub(crate) fn configure(topic: &str, values: &[(&'static str, String)]) -> ((ApiKey, i16), Request) {
    let config = |(name, value): &(&'static str, String)| {
        AlterableConfig::default()
            .with_name((*name).into())
            .with_config_operation(0)
            .with_value(Some(value.clone().into()))
    };
    let resource = AlterConfigsResource::default()
        .with_resource_type(2)
        .with_resource_name(topic.to_owned().into())
        .with_configs(values.iter().map(config).collect());
    let request = IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
    ((ApiKey::IncrementalAlterConfigs, 1), Request::IncrementalAlterConfigs(request))
}

/// Builds an ElectLeaders request for the preferred leaders of all partitions.
pub(crate) fn elect() -> ((ApiKey, i16), Request) {
    let request = ElectLeadersRequest::default()
        .with_election_type(0)
        .with_topic_partitions(None)
        .with_timeout_ms(TIMEOUT_MS);
    ((ApiKey::ElectLeaders, 2), Request::ElectLeaders(request))
}

/// Builds an AlterPartitionReassignments request.
pub(crate) fn reassign(topic: &str, partition: i32, replicas: &[i32]) -> ((ApiKey, i16), Request) {
    let partition = ReassignablePartition::default()
        .with_partition_index(partition)
        .with_replicas(Some(replicas.iter().copied().map(BrokerId).collect()));
    let topic = ReassignableTopic::default()
        .with_name(TopicName(topic.to_owned().into()))
        .with_partitions(vec![partition]);
    let request =
        AlterPartitionReassignmentsRequest::default().with_topics(vec![topic]).with_timeout_ms(TIMEOUT_MS);
    ((ApiKey::AlterPartitionReassignments, 0), Request::AlterPartitionReassignments(request))
}

/// Builds a DeleteRecords request, up to the high watermark.
pub(crate) fn delete_records(topic: &str, partition: i32) -> ((ApiKey, i16), Request) {
    let partition = DeleteRecordsPartition::default().with_partition_index(partition).with_offset(-1);
    let topic = DeleteRecordsTopic::default()
        .with_name(TopicName(topic.to_owned().into()))
        .with_partitions(vec![partition]);
    let request = DeleteRecordsRequest::default().with_topics(vec![topic]).with_timeout_ms(TIMEOUT_MS);
    ((ApiKey::DeleteRecords, 2), Request::DeleteRecords(request))
}

/// Builds an UpdateFeatures request that upgrades `kraft.version`, so that the voters can change.
pub(crate) fn enable_dynamic_quorum() -> ((ApiKey, i16), Request) {
    /// `FeatureUpdate.UpgradeType.UPGRADE`
    const UPGRADE: i8 = 1;
    let update = FeatureUpdateKey::default()
        .with_feature("kraft.version".into())
        .with_max_version_level(1)
        .with_upgrade_type(UPGRADE);
    let request =
        UpdateFeaturesRequest::default().with_feature_updates(vec![update]).with_timeout_ms(TIMEOUT_MS);
    ((ApiKey::UpdateFeatures, 2), Request::UpdateFeatures(request))
}

/// Builds an AddRaftVoter request for the controller with the given directory id.
pub(crate) fn add_voter(node: NodeId, directory: Uuid) -> ((ApiKey, i16), Request) {
    let listener =
        Listener::default().with_name("CONTROLLER".into()).with_host("localhost".into()).with_port(9093);
    let request = AddRaftVoterRequest::default()
        .with_cluster_id(None)
        .with_voter_id(node.0)
        .with_voter_directory_id(directory)
        .with_listeners(vec![listener])
        .with_timeout_ms(TIMEOUT_MS);
    ((ApiKey::AddRaftVoter, 1), Request::AddRaftVoter(request))
}

/// Builds a RemoveRaftVoter request.
pub(crate) fn remove_voter(node: NodeId, directory: Uuid) -> ((ApiKey, i16), Request) {
    let request = RemoveRaftVoterRequest::default()
        .with_cluster_id(None)
        .with_voter_id(node.0)
        .with_voter_directory_id(directory);
    ((ApiKey::RemoveRaftVoter, 0), Request::RemoveRaftVoter(request))
}
