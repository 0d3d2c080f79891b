//! Adds partitions to existing topics (`ReplicationControlManager.createPartitions`).

use klamm_common::{NodeId, Rejection, Rng};
use klamm_metadata::{AclOperation, Authorizer, MetadataRecord, ResourceType, TopicImage};
use klamm_sorted::SortedSet;
use klamm_wire::messages::create_partitions_request::CreatePartitionsTopic;
use klamm_wire::messages::create_partitions_response::CreatePartitionsTopicResult;
use klamm_wire::messages::{CreatePartitionsRequest, CreatePartitionsResponse};
use klamm_wire::{ErrorCode, StrBytes};

use super::{MAX_PARTITIONS_PER_BATCH, new_partition, usable_brokers, validate_assignment};
use crate::mutation_quota::MutationQuota;
use crate::placement;
use crate::state::ClusterState;

/// Adds the records for the new partitions and the rejections of topics, and returns the response.
/// An error fails the whole request.
pub(crate) fn create_partitions(
    state: &ClusterState,
    rng: &mut Rng,
    authorizer: &Authorizer,
    request: &CreatePartitionsRequest,
    quota: &mut MutationQuota<'_>,
    records: &mut Vec<MetadataRecord>,
    rejections: &mut Vec<Rejection>,
) -> Result<CreatePartitionsResponse, Rejection> {
    let mut seen = SortedSet::new();
    let duplicates: SortedSet<&StrBytes> =
        request.topics.iter().map(|topic| &topic.name.0).filter(|name| !seen.insert(*name)).collect();
    let (authorized, denied): (Vec<&CreatePartitionsTopic>, Vec<&CreatePartitionsTopic>) = request
        .topics
        .iter()
        .filter(|topic| !duplicates.contains(&topic.name.0))
        .partition(|topic| authorizer.allows(AclOperation::Alter, ResourceType::Topic, &topic.name));
    check_total_partitions(state, &authorized)?;
    let mut results = Vec::new();
    let mut add_result = |name: &StrBytes, error: Option<Rejection>| {
        let error =
            error.map(|error| error.in_context(format_args!("no partitions can be added to topic {name}")));
        results.push(result(name, error.as_ref()));
        rejections.extend(error);
    };
    for name in &duplicates {
        add_result(name, Some(Rejection::from_message(ErrorCode::InvalidRequest, "Duplicate topic name.")));
    }
    for topic in denied {
        add_result(
            &topic.name,
            Some(authorizer.rejection(AclOperation::Alter, ResourceType::Topic, &topic.name)),
        );
    }
    for topic in authorized {
        add_result(&topic.name, add_partitions(state, rng, topic, quota, records).err());
    }
    Ok(CreatePartitionsResponse::default().with_results(results))
}

/// Checks the limit on added partitions across all topics of a request
/// (`validateTotalNumberOfPartitions`).
fn check_total_partitions(state: &ClusterState, topics: &[&CreatePartitionsTopic]) -> Result<(), Rejection> {
    let additional = topics.iter().filter_map(|topic| {
        let existing = state.image.topics.by_name(&topic.name.0)?.partitions.len();
        Some((i64::from(topic.count) - existing as i64).max(0))
    });
    let total: i64 = additional.sum();
    if total > MAX_PARTITIONS_PER_BATCH {
        let reason =
            format!("the request adds {total} partitions, and the limit is {MAX_PARTITIONS_PER_BATCH}");
        let message = "Excessively large number of additional partitions per request.";
        return Err(Rejection::new(ErrorCode::PolicyViolation, reason).with_message(message));
    }
    Ok(())
}

fn result(name: &StrBytes, error: Option<&Rejection>) -> CreatePartitionsTopicResult {
    CreatePartitionsTopicResult::default()
        .with_name(name.clone().into())
        .with_error_code(error.map_or(0, |error| error.code.code()))
        .with_error_message(error.and_then(Rejection::message))
}

fn add_partitions(
    state: &ClusterState,
    rng: &mut Rng,
    request: &CreatePartitionsTopic,
    quota: &mut MutationQuota<'_>,
    records: &mut Vec<MetadataRecord>,
) -> Result<(), Rejection> {
    let topic = state
        .image
        .topics
        .by_name(&request.name.0)
        .ok_or_else(|| Rejection::new(ErrorCode::UnknownTopicOrPartition, "the topic does not exist"))?;
    let additional = additional_partitions(topic, request)?;
    quota.record(additional)?;
    let existing = topic.partitions.len();
    let replication_factor = topic.partitions.first().map_or(0, |partition| partition.replicas.len());
    let cluster = &state.image.cluster;
    let assignments = match &request.assignments {
        Some(assignments) => {
            let mut all = Vec::with_capacity(assignments.len());
            for (at, assignment) in assignments.iter().enumerate() {
                let replicas: Vec<NodeId> = assignment.broker_ids.iter().map(|id| NodeId(id.0)).collect();
                validate_assignment(state, &replicas, Some(replication_factor))?;
                if !replicas.iter().any(|id| cluster.is_active(*id)) {
                    return Err(Rejection::from_message(
                        ErrorCode::InvalidReplicaAssignment,
                        format!(
                            "All brokers specified in the manual partition assignment for partition {} are fenced \
                             or in controlled shutdown.",
                            existing + at
                        ),
                    ));
                }
                all.push(replicas);
            }
            all
        }
        None => placement::place(additional, replication_factor as i16, usable_brokers(state), rng)
            .map_err(|reason| Rejection::from_message(ErrorCode::InvalidReplicationFactor, reason))?,
    };
    let mut partitions = Vec::with_capacity(assignments.len());
    for (at, replicas) in assignments.iter().enumerate() {
        let partition = new_partition(cluster, topic.id, (existing + at) as i32, replicas);
        let no_active = || {
            Rejection::from_message(
                ErrorCode::InvalidReplicationFactor,
                format!(
                    "Unable to replicate the partition {replication_factor} time(s): All brokers are currently \
                     fenced or in controlled shutdown."
                ),
            )
        };
        partitions.push(MetadataRecord::Partition(partition.ok_or_else(no_active)?));
    }
    records.extend(partitions);
    Ok(())
}

fn additional_partitions(topic: &TopicImage, request: &CreatePartitionsTopic) -> Result<usize, Rejection> {
    let existing = topic.partitions.len();
    let count = usize::try_from(request.count).unwrap_or(0);
    let invalid = |message| Err(Rejection::from_message(ErrorCode::InvalidPartitions, message));
    if count == existing {
        return invalid(format!("Topic already has {existing} partition(s)."));
    }
    if count < existing {
        return invalid(format!(
            "The topic {} currently has {existing} partition(s); {} would not be an increase.",
            topic.name, request.count
        ));
    }
    let additional = count - existing;
    match &request.assignments {
        Some(assignments) if assignments.len() != additional => Err(Rejection::from_message(
            ErrorCode::InvalidReplicaAssignment,
            format!(
                "Attempted to add {additional} additional partition(s), but only {} assignment(s) were specified.",
                assignments.len()
            ),
        )),
        _ => Ok(additional),
    }
}
