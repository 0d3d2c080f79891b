//! Creates and deletes topics, at startup and while the cluster runs.

use std::sync::Arc;
use std::time::Duration;

use klamm_common::NodeId;
use klamm_common::config::{suggest_key, topic_key};
use klamm_metadata::PartitionRegistration;
use klamm_types::{Error, ErrorKind};
use klamm_wire::messages::create_partitions_request::CreatePartitionsTopic;
use klamm_wire::messages::create_topics_request::{
    CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig,
};
use klamm_wire::messages::create_topics_response::CreatableTopicResult;
use klamm_wire::messages::delete_topics_request::DeleteTopicState;
use klamm_wire::messages::{
    BrokerId, CreatePartitionsRequest, CreateTopicsRequest, DeleteTopicsRequest, ResponseKind, TopicName,
};
use klamm_wire::{ApiKey, ErrorCode, Request, Response, StrBytes};
use klamm_world::recipe::{RecreationStage, TopicDefinition};
use klamm_world::{NodeRole, NodeState, World};
use tokio::time::timeout;

use crate::admin::check_response;
use crate::change::{Change, error_code};
use crate::config::settings::TopicSpec;
use crate::driver::Driver;
use crate::net::local_request::send_request;

/// The CreateTopics version to use: the first whose response describes the created topics.
const CREATE_VERSION: i16 = 7;

/// The DeleteTopics version to use.
const DELETE_VERSION: i16 = 6;

/// The CreatePartitions version to use.
const CREATE_PARTITIONS_VERSION: i16 = 3;

/// The `timeout_ms` of the requests.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// Creates topics through the admin API, and waits until every broker has them and each partition
/// has a leader. A topic that already exists in the data directory is left unchanged.
pub(crate) async fn create(driver: &Arc<Driver>, topics: &[TopicSpec]) -> Result<(), Error> {
    if topics.is_empty() {
        return Ok(());
    }
    let broker = driver.inspect("topics", |state| state.world.settings().brokers[0].node);
    for result in send_create_topics(driver, broker, topics.iter().map(creatable).collect()).await? {
        if result.error_code != ErrorCode::TopicAlreadyExists.code() {
            check_created(topics, &result)?;
        }
    }
    driver
        .wait_for("topics", |state| {
            topics.iter().all(|topic| is_ready(&state.world, &topic.name)).then_some(())
        })
        .await;
    Ok(())
}

/// Creates a topic through the admin API, and waits until each partition has a leader.
pub(crate) async fn add(driver: &Arc<Driver>, topic: &TopicSpec, deadline: Duration) -> Result<(), Error> {
    let created = async {
        for result in send_to_live_broker(driver, creatable(topic)).await? {
            check_created(std::slice::from_ref(topic), &result)?;
        }
        Ok(())
    };
    wait_until_ready(driver, topic, created, deadline).await
}

/// Runs the [stages](RecreationStage) that follow the deletion of a topic that is being recreated.
pub(crate) async fn restore(
    driver: &Arc<Driver>,
    layout: &TopicLayout,
    deadline: Duration,
) -> Result<(), Error> {
    let topic = &layout.spec;
    let created = async {
        let mut stage = RecreationStage::Create;
        loop {
            let mut results = Vec::new();
            match stage {
                RecreationStage::Delete => delete(driver, &topic.name, deadline).await?,
                RecreationStage::Create => results = send_to_live_broker(driver, layout.creatable()).await?,
                RecreationStage::AwaitReady => return Ok(()),
            }
            match stage.after(results.first().map_or(ErrorCode::None, error_of)) {
                Some(next) => stage = next,
                None => {
                    return results
                        .iter()
                        .try_for_each(|result| check_created(std::slice::from_ref(topic), result));
                }
            }
        }
    };
    wait_until_ready(driver, topic, created, deadline).await
}

/// Awaits the creation of a topic, and then a leader for each partition.
async fn wait_until_ready(
    driver: &Arc<Driver>,
    topic: &TopicSpec,
    created: impl Future<Output = Result<(), Error>>,
    deadline: Duration,
) -> Result<(), Error> {
    let change = creation(&topic.name, deadline);
    let ready = async {
        created.await?;
        driver.wait_for("topics", |state| state.world.is_topic_ready(&topic.name).then_some(())).await;
        Ok(())
    };
    timeout(deadline, unless_cluster_stops(driver, &change, ready)).await.unwrap_or_else(|_| {
        let mut status = driver.inspect("topics", |state| state.world.status());
        status.partitions.retain(|partition, _| *partition.topic == *topic.name);
        status.groups.clear();
        Err(change.timeout(format!("not ready after {deadline:?}; cluster state:\n{status}")))
    })
}

/// Deletes a topic through the admin API, and waits until it is gone from the metadata.
pub(crate) async fn delete(driver: &Arc<Driver>, topic: &str, deadline: Duration) -> Result<(), Error> {
    let change = Change::new(format!("cannot delete topic {topic}"), deadline);
    let gone = async {
        let broker = driver.wait_for("topics", |state| live_broker(&state.world)).await;
        let name = TopicName(StrBytes::from(topic.to_owned()));
        let state = DeleteTopicState::default().with_name(Some(name));
        let request = DeleteTopicsRequest::default().with_topics(vec![state]).with_timeout_ms(30_000);
        let request = Request::DeleteTopics(request);
        let response = send_request(driver, broker, ApiKey::DeleteTopics, DELETE_VERSION, request).await;
        check_response(&change, response)?;
        let is_gone = |world: &World| world.topics().keys().all(|known| **known != *topic);
        driver.wait_for("topics", |state| is_gone(&state.world).then_some(())).await;
        Ok(())
    };
    let timed_out = |_| Err(change.timeout(format!("the topic still exists after {deadline:?}")));
    timeout(deadline, unless_cluster_stops(driver, &change, gone)).await.unwrap_or_else(timed_out)
}

/// Adds a partition to a topic, and waits until it has a leader.
pub(crate) async fn add_partition(
    driver: &Arc<Driver>,
    topic: &str,
    deadline: Duration,
) -> Result<(), Error> {
    let change = Change::new(format!("cannot add a partition to {topic}"), deadline);
    let added = async {
        let broker = driver.wait_for("topics", |state| live_broker(&state.world)).await;
        let index = driver
            .inspect("topics", |state| describe(&state.world, topic))
            .map_or(0, |layout| layout.spec.partitions);
        let name = TopicName(StrBytes::from(topic.to_owned()));
        let new =
            CreatePartitionsTopic::default().with_name(name).with_count(index + 1).with_assignments(None);
        let request = CreatePartitionsRequest::default().with_topics(vec![new]).with_timeout_ms(30_000);
        let request = Request::CreatePartitions(request);
        let response =
            send_request(driver, broker, ApiKey::CreatePartitions, CREATE_PARTITIONS_VERSION, request).await;
        check_response(&change, response)?;
        let is_ready = |world: &World| world.partition(topic, index).is_some() && world.is_topic_ready(topic);
        driver.wait_for("topics", |state| is_ready(&state.world).then_some(())).await;
        Ok(())
    };
    timeout(deadline, added)
        .await
        .unwrap_or_else(|_| Err(change.timeout(format!("not ready after {deadline:?}"))))
}

/// A [`TopicDefinition`] in the terms of a CreateTopics request.
#[derive(Debug)]
pub(crate) struct TopicLayout {
    pub(crate) spec: TopicSpec,
    assignments: Vec<CreatableReplicaAssignment>,
}

impl TopicLayout {
    fn creatable(&self) -> CreatableTopic {
        // Kafka rejects counts alongside an assignment.
        let topic = creatable(&self.spec).with_num_partitions(-1).with_replication_factor(-1);
        topic.with_assignments(self.assignments.clone())
    }
}

/// Returns the layout and the configuration of an existing topic.
pub(crate) fn describe(world: &World, name: &str) -> Option<TopicLayout> {
    let definition = TopicDefinition::of(world.metadata()?, name)?;
    let mut assignments = Vec::new();
    for (index, replicas) in (0..).zip(&definition.replicas) {
        let brokers = replicas.iter().map(|replica| BrokerId(replica.0)).collect();
        assignments
            .push(CreatableReplicaAssignment::default().with_partition_index(index).with_broker_ids(brokers));
    }
    let replicas = assignments.first()?.broker_ids.len();
    let mut spec = TopicSpec::new(name, assignments.len().try_into().ok()?, replicas.try_into().ok()?);
    spec.config.extend(definition.configs);
    Some(TopicLayout { spec, assignments })
}

/// Awaits `request`, or fails if the cluster stops first.
async fn unless_cluster_stops(
    driver: &Arc<Driver>,
    change: &Change,
    request: impl Future<Output = Result<(), Error>>,
) -> Result<(), Error> {
    let died = driver.wait_for("topics", |state| state.dead().map(str::to_owned));
    tokio::select! {
        biased;
        result = request => result,
        reason = died => {
            Err(change.error(ErrorKind::Stopped, format!("the cluster is no longer running: {reason}")))
        }
    }
}

/// Returns any broker that is up.
pub(crate) fn live_broker(world: &World) -> Option<NodeId> {
    let mut nodes = world.nodes().into_iter();
    let up = nodes.find(|node| node.role == NodeRole::Broker && node.state == NodeState::Up);
    up.map(|node| node.node)
}

/// Sends CreateTopics for one topic, as soon as a broker is up.
async fn send_to_live_broker(
    driver: &Arc<Driver>,
    topic: CreatableTopic,
) -> Result<Vec<CreatableTopicResult>, Error> {
    let broker = driver.wait_for("topics", |state| live_broker(&state.world)).await;
    send_create_topics(driver, broker, vec![topic]).await
}

/// Sends CreateTopics to a broker and returns the result for each topic.
async fn send_create_topics(
    driver: &Arc<Driver>,
    broker: NodeId,
    topics: Vec<CreatableTopic>,
) -> Result<Vec<CreatableTopicResult>, Error> {
    let change = creation(&topics[0].name, REQUEST_TIMEOUT);
    let request = CreateTopicsRequest::default().with_topics(topics).with_timeout_ms(30_000);
    let response =
        send_request(driver, broker, ApiKey::CreateTopics, CREATE_VERSION, Request::CreateTopics(request))
            .await;
    let Some(Response::Other(response)) = response else { return Err(change.no_response()) };
    match *response {
        ResponseKind::CreateTopics(response) => Ok(response.topics),
        _ => Err(change.no_response()),
    }
}

fn error_of(result: &CreatableTopicResult) -> ErrorCode {
    error_code(result.error_code)
}

fn creation(topic: &str, deadline: Duration) -> Change {
    Change::new(format!("cannot create topic {topic}"), deadline)
}

/// Converts one topic's result to an error with Kafka's message and a hint, unless it was created.
fn check_created(topics: &[TopicSpec], result: &CreatableTopicResult) -> Result<(), Error> {
    let error = error_of(result);
    if error == ErrorCode::None {
        return Ok(());
    }
    let mut message = match &result.error_message {
        Some(message) => format!("{message} ({error})"),
        None => error.to_string(),
    };
    let name = result.name.to_string();
    let topic = topics.iter().find(|topic| topic.name == name);
    if let Some(hint) = topic.and_then(|topic| hint(topic, error)) {
        message = format!("{message}; {hint}");
    }
    Err(creation(&name, REQUEST_TIMEOUT).rejected(error, message))
}

/// Returns a hint for errors whose Kafka message does not include the fix.
fn hint(topic: &TopicSpec, error: ErrorCode) -> Option<String> {
    match error {
        ErrorCode::TopicAlreadyExists => Some("use the existing topic, or choose another name".to_owned()),
        ErrorCode::InvalidReplicationFactor => {
            Some("the replication factor must not exceed the number of brokers".to_owned())
        }
        ErrorCode::InvalidPartitions => Some("request at least one partition".to_owned()),
        ErrorCode::InvalidConfig => {
            let unknown = topic.config.keys().find(|key| topic_key(key).is_none())?;
            Some(format!("did you mean {}?", nearest_topic_key(unknown)?))
        }
        _ => None,
    }
}

/// Returns the topic config closest to a misspelled one. Searches the broker configs, because most
/// topic configs have one of the same name with the prefix `log.`.
fn nearest_topic_key(name: &str) -> Option<&'static str> {
    let topic_key_name = name.strip_prefix("log.").unwrap_or(name);
    let broker_key = suggest_key(&format!("log.{topic_key_name}")).or_else(|| suggest_key(name))?;
    let topic_key_name = broker_key.strip_prefix("log.").unwrap_or(broker_key);
    topic_key(topic_key_name).map(|key| key.name)
}

/// Returns whether a topic is ready. Partitions without any live eligible leader are ignored,
/// because the data directory may come from a larger cluster.
fn is_ready(world: &World, topic: &str) -> bool {
    let is_ready = |partition: &PartitionRegistration| {
        let mut can_lead = partition.isr.iter().chain(&partition.elr).chain(&partition.last_known_elr);
        partition.has_leader() || !can_lead.any(|broker| world.is_up(*broker))
    };
    world.is_topic_ready(topic)
        || world.metadata().and_then(|metadata| metadata.topics.by_name(topic)).is_some_and(|topic| {
            topic.iter().any(|(_, partition)| !partition.has_leader())
                && topic.iter().all(|(_, partition)| is_ready(partition))
        })
}

fn creatable(topic: &TopicSpec) -> CreatableTopic {
    let configs = topic
        .config
        .iter()
        .map(|(name, value)| {
            CreatableTopicConfig::default()
                .with_name(StrBytes::from(name.clone()))
                .with_value(Some(StrBytes::from(value.clone())))
        })
        .collect();
    CreatableTopic::default()
        .with_name(TopicName(StrBytes::from(topic.name.clone())))
        .with_num_partitions(topic.partitions)
        .with_replication_factor(topic.replication)
        .with_configs(configs)
}
