//! Partition reassignment (`ReplicationControlManager.alterPartitionReassignments`, KIP-455,
//! KIP-860).
//!
//! A reassignment first adds the new replicas, and records the adding and removing replicas. The
//! ISR change that brings the last adding replica in sync also drops the removing replicas, in the
//! same record (`PartitionChangeBuilder`).

use klamm_common::{NodeId, Rejection, TopicIdPartition};
use klamm_metadata::{MetadataRecord, PartitionRegistration, TopicImage};
use klamm_sorted::SortedSet;
use klamm_wire::ErrorCode;
use klamm_wire::messages::alter_partition_reassignments_request::ReassignablePartition;
use klamm_wire::messages::alter_partition_reassignments_response::{
    ReassignablePartitionResponse, ReassignableTopicResponse,
};
use klamm_wire::messages::list_partition_reassignments_response::{
    OngoingPartitionReassignment, OngoingTopicReassignment,
};
use klamm_wire::messages::{
    AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse, BrokerId,
    ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse, TopicName,
};

use super::leaders::change_partition;
use super::validate_assignment;
use crate::partition_change::Election;
use crate::state::ClusterState;

/// Adds the records that start, complete or cancel reassignments and the rejections of partitions,
/// and returns the response.
pub(crate) fn alter_reassignments(
    state: &ClusterState,
    request: &AlterPartitionReassignmentsRequest,
    records: &mut Vec<MetadataRecord>,
    rejections: &mut Vec<Rejection>,
) -> AlterPartitionReassignmentsResponse {
    let allow_rf_change = request.allow_replication_factor_change;
    let topics = request.topics.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|target| {
            let outcome = alter(state, &topic.name, target, allow_rf_change);
            let error = match outcome {
                Ok(record) => {
                    records.extend(record);
                    None
                }
                Err(error) => {
                    let (name, index) = (&topic.name.0, target.partition_index);
                    let context = format_args!("the assignment of {name}-{index} cannot be changed");
                    Some(&*rejections.push_mut(error.in_context(context)))
                }
            };
            ReassignablePartitionResponse::default()
                .with_partition_index(target.partition_index)
                .with_error_code(error.map_or(0, |error| error.code.code()))
                .with_error_message(error.and_then(Rejection::message))
        });
        let partitions = partitions.collect();
        ReassignableTopicResponse::default().with_name(topic.name.clone()).with_partitions(partitions)
    });
    let topics = topics.collect();
    AlterPartitionReassignmentsResponse::default()
        .with_allow_replication_factor_change(allow_rf_change)
        .with_error_message(None)
        .with_responses(topics)
}

fn alter(
    state: &ClusterState,
    name: &TopicName,
    target: &ReassignablePartition,
    allow_rf_change: bool,
) -> Result<Option<MetadataRecord>, Rejection> {
    let index = target.partition_index;
    let unknown = |message: String| Rejection::from_message(ErrorCode::UnknownTopicOrPartition, message);
    let topic = state
        .image
        .topics
        .by_name(&name.0)
        .ok_or_else(|| unknown(format!("Unable to find a topic named {}.", name.0)))?;
    let partition = topic
        .partition(index)
        .ok_or_else(|| unknown(format!("Unable to find partition {}:{index}.", name.0)))?;
    let key = TopicIdPartition { topic_id: topic.id, partition: index };
    match &target.replicas {
        None => cancel(state, topic, key, partition),
        Some(replicas) => {
            let replicas: Vec<NodeId> = replicas.iter().map(|id| NodeId(id.0)).collect();
            reassign(state, key, partition, &replicas, allow_rf_change)
        }
    }
}

/// Cancels a reassignment: drops the adding replicas and keeps the removing replicas
/// (`PartitionReassignmentRevert`).
fn cancel(
    state: &ClusterState,
    topic: &TopicImage,
    key: TopicIdPartition,
    partition: &PartitionRegistration,
) -> Result<Option<MetadataRecord>, Rejection> {
    if !partition.is_reassigning() {
        let reason = "the request cancels a reassignment, and the partition has none";
        return Err(Rejection::new(ErrorCode::NoReassignmentInProgress, reason));
    }
    let invalid = |message: String| Rejection::from_message(ErrorCode::InvalidReplicaAssignment, message);
    let replicas = without(&partition.replicas, &partition.adding_replicas);
    let mut isr = without(&partition.isr, &partition.adding_replicas);
    let unclean_enabled = state.unclean_election_enabled(&topic.name);
    if isr.is_empty() {
        // Only adding replicas are in sync, so the remaining replicas may be missing records.
        let Some(first) = replicas.first() else {
            return Err(invalid(
                "Invalid replica assignment: addingReplicas contains all replicas.".to_owned(),
            ));
        };
        isr.push(*first);
        if !unclean_enabled {
            return Err(invalid(format!(
                "Unable to revert partition assignment for {}:{} because it would require an unclean leader \
                 election.",
                topic.name, key.partition
            )));
        }
    }
    let election = if unclean_enabled { Election::Unclean } else { Election::Online };
    Ok(change_partition(state, key, |change| {
        change.election(election).isr(isr).replicas(replicas).removing(Vec::new()).adding(Vec::new())
    }))
}

/// Starts a reassignment, replacing any that is in progress (`changePartitionReassignment`).
fn reassign(
    state: &ClusterState,
    key: TopicIdPartition,
    partition: &PartitionRegistration,
    target: &[NodeId],
    allow_rf_change: bool,
) -> Result<Option<MetadataRecord>, Rejection> {
    validate_assignment(state, target, None)?;
    if !allow_rf_change {
        check_replication_factor(partition, target.len())?;
    }
    let sorted =
        |ids: Vec<NodeId>| -> Vec<NodeId> { ids.into_iter().collect::<SortedSet<_>>().into_iter().collect() };
    let removing = sorted(without(&partition.replicas, target));
    let adding = sorted(without(target, &partition.replicas));
    let replicas: Vec<NodeId> = target.iter().chain(&removing).copied().collect();
    Ok(change_partition(state, key, |mut change| {
        change = change.replicas(replicas);
        // As in Kafka, an empty list does not overwrite the list of a reassignment in progress.
        if !removing.is_empty() {
            change = change.removing(removing);
        }
        if !adding.is_empty() {
            change = change.adding(adding);
        }
        change
    }))
}

/// Checks that the target has as many replicas as the partition will have once the reassignment in
/// progress completes (KIP-860).
fn check_replication_factor(partition: &PartitionRegistration, target: usize) -> Result<(), Rejection> {
    let mut staying: SortedSet<NodeId> = partition.replicas.iter().copied().collect();
    staying.extend(&partition.adding_replicas);
    for id in &partition.removing_replicas {
        staying.remove(id);
    }
    let current = staying.len();
    if current == target {
        return Ok(());
    }
    Err(Rejection::from_message(
        ErrorCode::InvalidReplicationFactor,
        format!("The replication factor is changed from {current} to {target}"),
    ))
}

fn without(from: &[NodeId], these: &[NodeId]) -> Vec<NodeId> {
    from.iter().copied().filter(|id| !these.contains(id)).collect()
}

/// Lists the reassignments in progress, for the requested topics or for all.
pub(crate) fn list_reassignments(
    state: &ClusterState,
    request: &ListPartitionReassignmentsRequest,
) -> ListPartitionReassignmentsResponse {
    let topics: Vec<OngoingTopicReassignment> = match &request.topics {
        Some(topics) => topics
            .iter()
            .filter_map(|requested| {
                let topic = state.image.topics.by_name(&requested.name.0)?;
                ongoing(topic, requested.partition_indexes.iter().copied())
            })
            .collect(),
        None => {
            let mut topics = Vec::new();
            let mut reassigning = state.index.reassigning().peekable();
            while let Some(first) = reassigning.next() {
                let mut indexes = vec![first.partition];
                while let Some(next) = reassigning.next_if(|next| next.topic_id == first.topic_id) {
                    indexes.push(next.partition);
                }
                let topic = state.image.topics.by_id(first.topic_id);
                topics.extend(topic.and_then(|topic| ongoing(topic, indexes.into_iter())));
            }
            topics
        }
    };
    ListPartitionReassignmentsResponse::default().with_error_message(None).with_topics(topics)
}

fn ongoing(topic: &TopicImage, indexes: impl Iterator<Item = i32>) -> Option<OngoingTopicReassignment> {
    let ids = |list: &[NodeId]| list.iter().map(|id| BrokerId(id.0)).collect();
    let partitions: Vec<_> = indexes
        .filter_map(|index| {
            let partition = topic.partition(index).filter(|partition| partition.is_reassigning())?;
            Some(
                OngoingPartitionReassignment::default()
                    .with_partition_index(index)
                    .with_replicas(ids(&partition.replicas))
                    .with_adding_replicas(ids(&partition.adding_replicas))
                    .with_removing_replicas(ids(&partition.removing_replicas)),
            )
        })
        .collect();
    if partitions.is_empty() {
        return None;
    }
    Some(OngoingTopicReassignment::default().with_name(topic.name.clone().into()).with_partitions(partitions))
}
