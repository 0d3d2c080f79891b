//! Requests to the active controller's listener (KIP-919), including broker-only APIs.

use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::messages::delete_topics_request::DeleteTopicState;
use klamm_wire::messages::describe_configs_request::DescribeConfigsResource;
use klamm_wire::messages::describe_quorum_request::{PartitionData, TopicData};
use klamm_wire::messages::update_features_request::FeatureUpdateKey;
use klamm_wire::messages::update_raft_voter_request::{KRaftVersionFeature, Listener};
use klamm_wire::messages::{
    ApiVersionsRequest, BrokerId, CreateTopicsRequest, DeleteTopicsRequest, DescribeClientQuotasRequest,
    DescribeClusterRequest, DescribeConfigsRequest, DescribeLogDirsRequest, DescribeQuorumRequest,
    FindCoordinatorRequest, ListConfigResourcesRequest, ListGroupsRequest, ListOffsetsRequest,
    ListPartitionReassignmentsRequest, MetadataRequest, ProduceRequest, UnregisterBrokerRequest,
    UnregisterControllerRequest, UpdateFeaturesRequest, UpdateRaftVoterRequest,
};
use klamm_wire::{Api, Uuid};

use crate::Session;
use crate::session::{text, topic};

const METADATA: &str = "__cluster_metadata";

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    s.create("at-controller", &[&[1, 2, 3]], &[("cleanup.policy", "compact")])?;
    let leader = s.use_controller()?;
    versions(s)?;
    described(s, leader)?;
    topics(s)?;
    registrations(s, leader)?;
    voters(s, leader)?;
    broker_only_apis(s)
}

fn versions(s: &mut Session) -> anyhow::Result<()> {
    for version in 0..=5 {
        let mut request = ApiVersionsRequest::default();
        if version >= 3 {
            request = request.with_client_software_name(text("a")).with_client_software_version(text("1"));
        }
        let mut response = s.call_unrecorded(version, &request)?;
        response
            .api_keys
            .retain(|api| Api::by_number(api.api_key).is_some_and(Api::is_advertised_by_controller));
        s.note(&format!("the APIs that klamm supports, v{version}"), &response);
    }
    Ok(())
}

fn described(s: &mut Session, leader: i32) -> anyhow::Result<()> {
    for version in 0..=2 {
        let request = DescribeClusterRequest::default();
        s.each(&format!("describe the brokers, v{version}"), [version], |_| request.clone())?;
    }
    for version in 1..=2 {
        let request = DescribeClusterRequest::default().with_endpoint_type(2);
        let mut response = s.call_unrecorded(version, &request)?;
        // Kafka's three nodes run in combined mode, whereas klamm has a dedicated controller.
        response.brokers.retain(|controller| controller.broker_id.0 == leader);
        for controller in &mut response.brokers {
            controller.broker_id = BrokerId(1);
        }
        response.controller_id = BrokerId(if response.controller_id.0 == leader { 1 } else { -1 });
        s.note(&format!("describe the controllers, v{version}"), &response);
    }
    s.each("describe an unknown endpoint type", [1, 2], |_| {
        DescribeClusterRequest::default().with_endpoint_type(3)
    })?;

    let requested =
        TopicData::default().with_topic_name(topic(METADATA)).with_partitions(vec![PartitionData::default()]);
    let mut response =
        s.call_unrecorded(2, &DescribeQuorumRequest::default().with_topics(vec![requested]))?;
    response.topics.clear();
    response.nodes.retain(|node| node.node_id.0 == leader);
    for node in &mut response.nodes {
        node.node_id = BrokerId(1);
    }
    s.note("the leader's endpoints", &response);

    let resource = |kind: i8, name: &str, keys: &[&str]| {
        DescribeConfigsResource::default()
            .with_resource_type(kind)
            .with_resource_name(text(name))
            .with_configuration_keys(Some(keys.iter().map(|key| text(key)).collect()))
    };
    let describe = |resource: DescribeConfigsResource| {
        DescribeConfigsRequest::default().with_resources(vec![resource]).with_include_synonyms(true)
    };
    s.all("configs of a topic", |_| describe(resource(2, "at-controller", &["cleanup.policy"])))?;
    s.all("configs of an unknown topic", |_| describe(resource(2, "nowhere", &["cleanup.policy"])))?;
    s.all("configs of every broker", |_| describe(resource(4, "", &["min.insync.replicas"])))?;
    let other = describe(resource(4, "77", &["min.insync.replicas"]));
    s.call_redacted("configs of another node", 4, &other, |response| {
        for message in response.results.iter_mut().filter_map(|result| result.error_message.as_mut()) {
            *message = text(&message.replace(&format!("expected {leader} "), "expected ITS "));
        }
    })?;
    s.all("configs of a non-numeric node id", |_| describe(resource(4, "x", &["min.insync.replicas"])))?;
    s.all("configs of a group", |_| describe(resource(32, "g", &["consumer.session.timeout.ms"])))?;
    let mut response = s.call_unrecorded(
        4,
        &describe(resource(4, &leader.to_string(), &["log.retention.hours", "num.partitions"])),
    )?;
    for result in &mut response.results {
        result.resource_name = text("1");
    }
    s.note("configs of the controller itself", &response);
    Ok(())
}

fn topics(s: &mut Session) -> anyhow::Result<()> {
    let create = |name: &str| {
        let created = CreatableTopic::default()
            .with_name(topic(name))
            .with_num_partitions(2)
            .with_replication_factor(3);
        CreateTopicsRequest::default().with_topics(vec![created]).with_timeout_ms(30_000)
    };
    s.newest("create a topic", create("from-controller"))?;
    s.newest("create it again", create("from-controller"))?;
    s.newest("create a topic without a name", create(""))?;
    let delete = DeleteTopicState::default().with_name(Some(topic("from-controller")));
    s.newest(
        "delete the topic",
        DeleteTopicsRequest::default().with_topics(vec![delete]).with_timeout_ms(30_000),
    )?;
    let update = |feature: &str, level: i16| {
        let update = FeatureUpdateKey::default()
            .with_feature(text(feature))
            .with_max_version_level(level)
            .with_upgrade_type(1);
        UpdateFeaturesRequest::default()
            .with_feature_updates(vec![update])
            .with_validate_only(true)
            .with_timeout_ms(30_000)
    };
    s.each("update a feature to its current level", [1, 2], |_| update("group.version", 1))?;
    s.each("reassignments", [0], |_| {
        ListPartitionReassignmentsRequest::default().with_topics(None).with_timeout_ms(30_000)
    })?;
    Ok(())
}

fn registrations(s: &mut Session, leader: i32) -> anyhow::Result<()> {
    s.all("unregister a broker that does not exist", |_| {
        UnregisterBrokerRequest::default().with_broker_id(BrokerId(77))
    })?;
    let unregister = |id: i32| UnregisterControllerRequest::default().with_controller_id(id);
    s.all("unregister a controller that does not exist", |_| unregister(77))?;
    s.all("unregister an invalid controller id", |_| unregister(-1))?;
    s.all("unregister the active controller", |_| unregister(leader))?;
    s.on(1).all("unregister a controller through a broker", |_| unregister(77))?;
    s.all("unregister the active controller through a broker", |_| unregister(leader))?;
    s.use_controller()?;
    Ok(())
}

/// Tests voter changes on a static quorum (`kraft.version` 0). The requests never name the leader,
/// because Kafka's leader would exit.
fn voters(s: &mut Session, leader: i32) -> anyhow::Result<()> {
    let requested =
        TopicData::default().with_topic_name(topic(METADATA)).with_partitions(vec![PartitionData::default()]);
    let response = s.call_unrecorded(2, &DescribeQuorumRequest::default().with_topics(vec![requested]))?;
    let epoch = response.topics[0].partitions[0].leader_epoch;
    let listener = |name: &str| Listener::default().with_name(text(name)).with_host(text("h")).with_port(9);
    let levels = |min: i16, max: i16| {
        KRaftVersionFeature::default().with_min_supported_version(min).with_max_supported_version(max)
    };
    let update = || {
        UpdateRaftVoterRequest::default()
            .with_cluster_id(None)
            .with_current_leader_epoch(epoch)
            .with_voter_id(77)
            .with_voter_directory_id(Uuid::from_u128(7))
            .with_listeners(vec![listener("CONTROLLER")])
            .with_k_raft_version_feature(levels(0, 1))
    };
    let cases = [
        ("unknown", update()),
        ("of another cluster", update().with_cluster_id(Some(text("other")))),
        ("of an older epoch", update().with_current_leader_epoch(epoch - 1)),
        ("of a later epoch", update().with_current_leader_epoch(epoch + 1)),
        ("without an id", update().with_voter_id(-1)),
        ("without a directory", update().with_voter_directory_id(Uuid::nil())),
        ("without a listener", update().with_listeners(vec![])),
        ("with another listener", update().with_listeners(vec![listener("OTHER")])),
        ("with an invalid kraft.version range", update().with_k_raft_version_feature(levels(1, 0))),
        ("with a negative kraft.version", update().with_k_raft_version_feature(levels(-1, 1))),
        ("with a newer kraft.version range", update().with_k_raft_version_feature(levels(1, 1))),
    ];
    for (label, request) in cases {
        s.call_redacted(&format!("update a voter {label}"), 0, &request, |response| {
            let current = &mut response.current_leader;
            current.leader_id = BrokerId(if current.leader_id.0 == leader { 1 } else { -1 });
            current.leader_epoch -= epoch;
        })?;
    }
    Ok(())
}

/// Tests that a controller closes the connection on broker-only requests.
fn broker_only_apis(s: &mut Session) -> anyhow::Result<()> {
    s.newest("metadata", MetadataRequest::default())?;
    s.newest("produce", ProduceRequest::default().with_acks(1))?;
    s.newest("list offsets", ListOffsetsRequest::default())?;
    s.newest("find a coordinator", FindCoordinatorRequest::default())?;
    s.newest("list groups", ListGroupsRequest::default())?;
    s.newest("describe quotas", DescribeClientQuotasRequest::default())?;
    s.newest("describe log directories", DescribeLogDirsRequest::default())?;
    s.newest("list resources", ListConfigResourcesRequest::default())?;
    s.on(1);
    s.newest("update a voter through a broker", UpdateRaftVoterRequest::default())?;
    Ok(())
}
