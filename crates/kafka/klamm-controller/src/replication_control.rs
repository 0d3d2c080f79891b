//! Computes the records that change topics, ISRs and leaders (`ReplicationControlManager`).

mod alter_partition;
mod balance;
mod create_partitions;
mod create_topics;
mod delete_topics;
mod directories;
mod elect_leaders;
mod leaders;
mod reassignments;

pub(crate) use alter_partition::alter_partition;
pub(crate) use balance::balance_leaders;
pub(crate) use create_partitions::create_partitions;
pub(crate) use create_topics::create_topics;
pub(crate) use delete_topics::delete_topics;
pub(crate) use directories::{assign_replicas_to_dirs, directories_cordoned, directories_offline};
pub(crate) use elect_leaders::elect_leaders;
pub(crate) use leaders::{
    apply_leader_removals, broker_fenced, broker_in_controlled_shutdown, broker_shutdown, broker_unfenced,
    broker_unregistered, candidates, elect_unclean_leaders,
};
pub(crate) use reassignments::{alter_reassignments, list_reassignments};

use klamm_common::{NodeId, Rejection};
use klamm_metadata::record::PartitionRecord;
use klamm_metadata::{ClusterImage, DIRECTORY_UNASSIGNED};
use klamm_wire::{ErrorCode, KafkaVersion, Uuid};

use crate::placement::UsableBroker;
use crate::state::ClusterState;

/// The maximum number of partitions that one CreateTopics or CreatePartitions request may create
/// (`MAX_PARTITIONS_PER_BATCH`).
const MAX_PARTITIONS_PER_BATCH: i64 = 10_000;

/// Returns the brokers that can be assigned replicas: those that are not shutting down and have an
/// uncordoned log directory.
fn usable_brokers(state: &ClusterState) -> impl Iterator<Item = UsableBroker> {
    state
        .image
        .cluster
        .brokers()
        .filter(|broker| !state.heartbeats.is_shutting_down(broker.id) && broker.has_uncordoned_dirs())
        .map(|broker| UsableBroker { id: broker.id, rack: broker.rack.clone(), fenced: broker.fenced })
}

/// Returns the directory for a new replica on a broker.
fn default_dir(cluster: &ClusterImage, broker: NodeId) -> Uuid {
    cluster.broker(broker).map_or(DIRECTORY_UNASSIGNED, |broker| broker.default_dir())
}

/// Returns the record for a new partition, led by the first ISR member, or `None` if no replica is
/// active.
fn new_partition(
    cluster: &ClusterImage,
    topic_id: Uuid,
    partition_id: i32,
    replicas: &[NodeId],
) -> Option<PartitionRecord> {
    let isr: Vec<i32> = replicas.iter().filter(|id| cluster.is_active(**id)).map(|id| id.0).collect();
    Some(PartitionRecord {
        partition_id,
        topic_id,
        leader: *isr.first()?,
        replicas: replicas.iter().map(|id| id.0).collect(),
        isr,
        leader_epoch: 0,
        partition_epoch: 0,
        directories: replicas.iter().map(|id| default_dir(cluster, *id)).collect(),
        ..PartitionRecord::default()
    })
}

/// Validates a manual replica assignment (`validateManualPartitionAssignment`). Kafka 4.3 allowed
/// brokers whose log directories are all cordoned.
fn validate_assignment(
    state: &ClusterState,
    replicas: &[NodeId],
    replication_factor: Option<usize>,
) -> Result<(), Rejection> {
    let reject = |message: String| Err(Rejection::from_message(ErrorCode::InvalidReplicaAssignment, message));
    if replicas.is_empty() {
        return reject("The manual partition assignment includes an empty replica list.".to_owned());
    }
    let mut sorted = replicas.to_vec();
    sorted.sort_unstable();
    for (at, id) in sorted.iter().enumerate() {
        let Some(broker) = state.image.cluster.broker(*id) else {
            return reject(format!(
                "The manual partition assignment includes broker {id}, but no such broker is registered."
            ));
        };
        if !broker.has_uncordoned_dirs() && state.config.release() >= KafkaVersion::V4_4 {
            return reject(format!(
                "The manual partition assignment includes broker {id}, but all its log directories are cordoned."
            ));
        }
        if at > 0 && sorted[at - 1] == *id {
            return reject(format!(
                "The manual partition assignment includes the broker {id} more than once."
            ));
        }
    }
    match replication_factor {
        Some(expected) if expected != replicas.len() => reject(format!(
            "The manual partition assignment includes a partition with {} replica(s), but this is not consistent \
             with previous partitions, which have {expected} replica(s).",
            replicas.len()
        )),
        _ => Ok(()),
    }
}
