//! Topic creation (`ReplicationControlManager.createTopics`, `ControllerApis.createTopics`).

use klamm_common::config::{ConfigEntry, ConfigSource, broker, topic_key};
use klamm_common::{NodeId, Rejection, Rng};
use klamm_metadata::record::TopicRecord;
use klamm_metadata::{
    AclOperation, Authorizer, ConfigResource, METADATA_TOPIC, MetadataRecord, ResourceType,
};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::messages::create_topics_response::{CreatableTopicConfigs, CreatableTopicResult};
use klamm_wire::messages::{CreateTopicsRequest, CreateTopicsResponse};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use super::{MAX_PARTITIONS_PER_BATCH, new_partition, usable_brokers, validate_assignment};
use crate::config_control::{self, ConfigOp};
use crate::mutation_quota::MutationQuota;
use crate::placement;
use crate::state::ClusterState;
use klamm_metadata::topic_name;

/// Adds the records for the topics that can be created and the rejections of the others, and
/// returns the response. An error fails the whole request.
pub(crate) fn create_topics(
    state: &ClusterState,
    rng: &mut Rng,
    authorizer: &Authorizer,
    request: &CreateTopicsRequest,
    quota: &mut MutationQuota<'_>,
    records: &mut Vec<MetadataRecord>,
    rejections: &mut Vec<Rejection>,
) -> Result<CreateTopicsResponse, Rejection> {
    let duplicates = duplicate_names(request);
    let all = authorizer.allows_cluster(AclOperation::Create);

    let (authorized, denied): (Vec<&CreatableTopic>, Vec<&CreatableTopic>) = request
        .topics
        .iter()
        .filter(|topic| !duplicates.contains(&topic.name.0) && &*topic.name.0 != METADATA_TOPIC)
        .partition(|topic| all || authorizer.allows(AclOperation::Create, ResourceType::Topic, &topic.name));
    check_total_partitions(state, &authorized)?;
    let mut outcomes = Vec::new();
    for topic in authorized {
        outcomes.push((&topic.name.0, create_topic(state, rng, topic, quota, records)));
    }
    let invalid = |message: String| Err(Rejection::from_message(ErrorCode::InvalidRequest, message));
    for name in &duplicates {
        outcomes.push((name, invalid("Duplicate topic name.".to_owned())));
    }
    if let Some(topic) = request.topics.iter().find(|topic| &*topic.name.0 == METADATA_TOPIC)
        && !duplicates.contains(METADATA_TOPIC.as_bytes())
    {
        outcomes.push((
            &topic.name.0,
            invalid(format!("Creation of internal topic {METADATA_TOPIC} is prohibited.")),
        ));
    }
    for topic in denied {
        let rejection = authorizer.rejection(AclOperation::Create, ResourceType::Topic, &topic.name);
        outcomes.push((&topic.name.0, Err(rejection.with_message("Authorization failed."))));
    }
    let mut results = Vec::with_capacity(outcomes.len());
    for (name, outcome) in outcomes {
        match outcome {
            Ok(mut result) => {
                if let Err(rejection) =
                    authorizer.check(AclOperation::DescribeConfigs, ResourceType::Topic, name)
                {
                    hide_configs(&mut result, rejection.code);
                    let context = format_args!("topic {name} was created, but its configuration is hidden");
                    rejections.push(rejection.in_context(context));
                }
                results.push(result);
            }
            Err(rejection) => {
                results.push(create_topic_error(name, &rejection));
                rejections.push(rejection.in_context(format_args!("topic {name} cannot be created")));
            }
        }
    }
    Ok(CreateTopicsResponse::default().with_topics(results))
}

/// Removes a new topic's details from the result, for a principal without `DescribeConfigs`
/// permission.
fn hide_configs(result: &mut CreatableTopicResult, error: ErrorCode) {
    result.topic_config_error_code = error.code();
    result.num_partitions = -1;
    result.replication_factor = -1;
    result.configs = Some(Vec::new());
}

fn duplicate_names(request: &CreateTopicsRequest) -> SortedSet<StrBytes> {
    let mut seen = SortedSet::new();
    request.topics.iter().map(|topic| &topic.name.0).filter(|name| !seen.insert(*name)).cloned().collect()
}

fn check_total_partitions(state: &ClusterState, topics: &[&CreatableTopic]) -> Result<(), Rejection> {
    let default = i64::from(state.config.get(broker::NUM_PARTITIONS));
    let partitions = |topic: &&CreatableTopic| match (topic.assignments.len(), topic.num_partitions) {
        (0, -1) => default,
        (0, partitions) => i64::from(partitions.max(0)),
        (assigned, _) => assigned as i64,
    };
    let total: i64 = topics.iter().map(partitions).sum();
    if total > MAX_PARTITIONS_PER_BATCH {
        let reason =
            format!("the request creates {total} partitions, and the limit is {MAX_PARTITIONS_PER_BATCH}");
        let message = "Excessively large number of partitions per request.";
        return Err(Rejection::new(ErrorCode::PolicyViolation, reason).with_message(message));
    }
    Ok(())
}

/// Builds the result for a topic that was not created.
fn create_topic_error(name: &StrBytes, error: &Rejection) -> CreatableTopicResult {
    // -1 and an empty config list are the schema's values for a topic that was not created.
    CreatableTopicResult::default()
        .with_name(name.clone().into())
        .with_error_code(error.code.code())
        .with_error_message(error.message())
        .with_num_partitions(-1)
        .with_replication_factor(-1)
        .with_configs(Some(Vec::new()))
}

fn create_topic(
    state: &ClusterState,
    rng: &mut Rng,
    topic: &CreatableTopic,
    quota: &mut MutationQuota<'_>,
    records: &mut Vec<MetadataRecord>,
) -> Result<CreatableTopicResult, Rejection> {
    let name = &topic.name.0;
    check_name(state, name)?;
    let config_records = config_records(state, topic)?;
    let assignments = if topic.assignments.is_empty() {
        place_replicas(state, rng, topic)?
    } else {
        assigned(state, topic)?
    };
    let topic_id = rng.uuid();
    let mut partitions = Vec::with_capacity(assignments.len());
    for (index, replicas) in assignments.iter().enumerate() {
        let partition = new_partition(&state.image.cluster, topic_id, index as i32, replicas);
        partitions
            .push(MetadataRecord::Partition(partition.ok_or_else(|| no_active(topic, index, replicas))?));
    }
    quota.record(partitions.len())?;
    records.push(MetadataRecord::Topic(TopicRecord { name: name.clone(), topic_id }));
    records.extend(config_records);
    records.extend(partitions);
    Ok(created_topic_result(state, topic, topic_id, &assignments))
}

fn check_name(state: &ClusterState, name: &StrBytes) -> Result<(), Rejection> {
    // An existing topic collides with itself, but Kafka reports that it already exists.
    if state.image.topics.id(name).is_some() {
        let message = format!("Topic '{name}' already exists.");
        return Err(Rejection::from_message(ErrorCode::TopicAlreadyExists, message));
    }
    topic_name::validate(name)
        .map_err(|message| Rejection::from_message(ErrorCode::InvalidTopicException, message))?;
    match state.colliding_topic(name) {
        Some(other) => Err(Rejection::from_message(
            ErrorCode::InvalidTopicException,
            format!("Topic '{name}' collides with existing topic: {other}"),
        )),
        None => Ok(()),
    }
}

fn config_records(state: &ClusterState, topic: &CreatableTopic) -> Result<Vec<MetadataRecord>, Rejection> {
    let nulls: Vec<&str> =
        topic.configs.iter().filter(|config| config.value.is_none()).map(|config| &*config.name).collect();
    if !nulls.is_empty() {
        return Err(Rejection::from_message(
            ErrorCode::InvalidConfig,
            format!("Null value not supported for topic configs: {}", nulls.join(",")),
        ));
    }
    let mut ops = SortedMap::new();
    for config in &topic.configs {
        ops.insert(config.name.clone(), (ConfigOp::Set, config.value.clone()));
    }
    if ops.is_empty() {
        return Ok(Vec::new());
    }
    let resource = ConfigResource::topic(topic.name.0.clone());
    config_control::incremental_alter(state, &resource, &ops, true)
}

/// Validates and returns the request's manual replica assignment.
fn assigned(state: &ClusterState, topic: &CreatableTopic) -> Result<Vec<Vec<NodeId>>, Rejection> {
    if topic.replication_factor != -1 {
        return Err(Rejection::from_message(
            ErrorCode::InvalidRequest,
            "A manual partition assignment was specified, but replication factor was not set to -1.",
        ));
    }
    if topic.num_partitions != -1 {
        return Err(Rejection::from_message(
            ErrorCode::InvalidRequest,
            "A manual partition assignment was specified, but numPartitions was not set to -1.",
        ));
    }
    let mut partitions = SortedMap::new();
    let mut replication_factor = None;
    for assignment in &topic.assignments {
        let index = assignment.partition_index;
        let replicas: Vec<NodeId> = assignment.broker_ids.iter().map(|id| NodeId(id.0)).collect();
        if partitions.contains_key(&index) {
            return Err(Rejection::from_message(
                ErrorCode::InvalidReplicaAssignment,
                format!("Found multiple manual partition assignments for partition {index}"),
            ));
        }
        validate_assignment(state, &replicas, replication_factor)?;
        replication_factor = Some(replicas.len());
        if !replicas.iter().any(|id| state.image.cluster.is_active(*id)) {
            return Err(all_fenced_in_assignment(index));
        }
        partitions.insert(index, replicas);
    }
    if !partitions.keys().copied().eq(0..partitions.len() as i32) {
        return Err(Rejection::from_message(
            ErrorCode::InvalidReplicaAssignment,
            "partitions should be a consecutive 0-based integer sequence",
        ));
    }
    Ok(partitions.into_values().collect())
}

fn all_fenced_in_assignment(index: i32) -> Rejection {
    Rejection::from_message(
        ErrorCode::InvalidReplicaAssignment,
        format!(
            "All brokers specified in the manual partition assignment for partition {index} are fenced or in \
             controlled shutdown."
        ),
    )
}

/// Places the replicas automatically.
fn place_replicas(
    state: &ClusterState,
    rng: &mut Rng,
    topic: &CreatableTopic,
) -> Result<Vec<Vec<NodeId>>, Rejection> {
    if topic.replication_factor < -1 || topic.replication_factor == 0 {
        let reason =
            format!("its replication factor is {}, and must be positive or -1", topic.replication_factor);
        let message = "Replication factor must be larger than 0, or -1 to use the default value.";
        return Err(Rejection::new(ErrorCode::InvalidReplicationFactor, reason).with_message(message));
    }
    if topic.num_partitions < -1 || topic.num_partitions == 0 {
        let reason =
            format!("its number of partitions is {}, and must be positive or -1", topic.num_partitions);
        let message = "Number of partitions was set to an invalid non-positive value.";
        return Err(Rejection::new(ErrorCode::InvalidPartitions, reason).with_message(message));
    }
    let partitions = match topic.num_partitions {
        -1 => state.config.get(broker::NUM_PARTITIONS),
        partitions => partitions,
    };
    let replication_factor = replication_factor(state, topic);
    placement::place(partitions.unsigned_abs() as usize, replication_factor, usable_brokers(state), rng)
        .map_err(|reason| cannot_replicate(replication_factor, &reason))
}

fn replication_factor(state: &ClusterState, topic: &CreatableTopic) -> i16 {
    match topic.replication_factor {
        -1 => i16::try_from(state.config.get(broker::DEFAULT_REPLICATION_FACTOR)).unwrap_or(i16::MAX),
        given => given,
    }
}

fn cannot_replicate(replication_factor: i16, reason: &str) -> Rejection {
    Rejection::from_message(
        ErrorCode::InvalidReplicationFactor,
        format!("Unable to replicate the partition {replication_factor} time(s): {reason}"),
    )
}

fn no_active(topic: &CreatableTopic, index: usize, replicas: &[NodeId]) -> Rejection {
    if topic.assignments.is_empty() {
        cannot_replicate(replicas.len() as i16, "All brokers are currently fenced or in controlled shutdown.")
    } else {
        all_fenced_in_assignment(index as i32)
    }
}

/// Builds the result for a new topic, including its effective configuration (KIP-525).
fn created_topic_result(
    state: &ClusterState,
    topic: &CreatableTopic,
    topic_id: Uuid,
    assignments: &[Vec<NodeId>],
) -> CreatableTopicResult {
    let overrides: SortedMap<String, String> = topic
        .configs
        .iter()
        .filter_map(|config| Some((config.name.to_string(), config.value.as_ref()?.to_string())))
        .collect();
    let configs = state.config.topic(&overrides).describe_all().into_iter().map(|described| {
        // Echo the given values verbatim. A broker would return the parsed value.
        let source = source_of(state, &described);
        let value = overrides.get(&described.name).cloned().or(described.value);
        CreatableTopicConfigs::default()
            .with_name(StrBytes::from_string(described.name))
            .with_value(value.map(StrBytes::from_string))
            .with_read_only(described.read_only)
            .with_config_source(source.id())
            .with_is_sensitive(described.sensitive)
    });
    CreatableTopicResult::default()
        .with_name(topic.name.clone())
        .with_topic_id(topic_id)
        // The schema's default is the empty string.
        .with_error_message(None)
        .with_num_partitions(assignments.len() as i32)
        .with_replication_factor(assignments.first().map_or(-1, |replicas| replicas.len() as i16))
        .with_configs(Some(configs.collect()))
}

/// Returns the source of a new topic's config value. Kafka's controller checks every broker-level
/// synonym of the key (`KafkaConfigSchema.resolveEffectiveTopicConfig`), whereas a broker that
/// describes the topic checks only the first.
fn source_of(state: &ClusterState, described: &ConfigEntry) -> ConfigSource {
    let synonyms = topic_key(&described.name).map_or(&[][..], |key| key.synonyms);
    let set = || {
        let mut sources =
            synonyms.iter().filter_map(|synonym| Some(state.config.describe(synonym.name)?.source));
        sources.find(|source| *source != ConfigSource::Default)
    };
    match described.source {
        ConfigSource::Default => set().unwrap_or(ConfigSource::Default),
        source => source,
    }
}
