//! ISR changes requested by partition leaders (`ReplicationControlManager.alterPartition`).

use klamm_common::{LegacyBehavior, NodeId, Rejection};
use klamm_metadata::{
    LeaderRecoveryState, MetadataRecord, NO_LEADER_CHANGE, PartitionRegistration, TopicImage,
};
use klamm_wire::ErrorCode;
use klamm_wire::messages::alter_partition_request::PartitionData as RequestPartition;
use klamm_wire::messages::alter_partition_response::{PartitionData, TopicData};
use klamm_wire::messages::{AlterPartitionRequest, AlterPartitionResponse, BrokerId};

use super::{default_dir, leaders};
use crate::partition_change::{Election, PartitionChangeBuilder};
use crate::state::ClusterState;

/// A proposed ISR: each member with its broker epoch. An epoch of -1 is not checked.
type ProposedIsr = Vec<(NodeId, i64)>;

/// Adds the records for the accepted changes, and returns the response. A stale broker epoch fails
/// the whole request.
pub(crate) fn alter_partition(
    state: &ClusterState,
    version: i16,
    request: &AlterPartitionRequest,
    records: &mut Vec<MetadataRecord>,
) -> Result<AlterPartitionResponse, Rejection> {
    let sender = NodeId(request.broker_id.0);
    state.check_broker_epoch(sender, request.broker_epoch)?;
    let topics = request.topics.iter().map(|topic| {
        let mut topic_response = TopicData::default().with_topic_id(topic.topic_id);
        let image = state.image.topics.by_id(topic.topic_id);
        for partition in &topic.partitions {
            let result = match image {
                None => Err(ErrorCode::UnknownTopicId),
                Some(image) => alter(state, version, sender, image, partition, records),
            };
            topic_response.partitions.push(match result {
                Ok(now) => committed(partition.partition_index, &now),
                Err(code) => PartitionData::default()
                    .with_partition_index(partition.partition_index)
                    .with_error_code(code.code()),
            });
        }
        topic_response
    });
    let topics = topics.collect();
    Ok(AlterPartitionResponse::default().with_topics(topics))
}

fn committed(index: i32, partition: &PartitionRegistration) -> PartitionData {
    PartitionData::default()
        .with_partition_index(index)
        .with_leader_id(BrokerId(partition.leader.0))
        .with_isr(partition.isr.iter().map(|id| BrokerId(id.0)).collect())
        .with_leader_recovery_state(partition.leader_recovery_state.code())
        .with_leader_epoch(partition.leader_epoch)
        .with_partition_epoch(partition.partition_epoch)
}

/// Alters one partition, and returns its new state.
fn alter(
    state: &ClusterState,
    version: i16,
    sender: NodeId,
    topic: &TopicImage,
    request: &RequestPartition,
    records: &mut Vec<MetadataRecord>,
) -> Result<PartitionRegistration, ErrorCode> {
    let partition = topic.partition(request.partition_index).ok_or(ErrorCode::UnknownTopicOrPartition)?;
    let isr: ProposedIsr = if version < 3 {
        request.new_isr.iter().map(|id| (NodeId(id.0), -1)).collect()
    } else {
        request.new_isr_with_epochs.iter().map(|m| (NodeId(m.broker_id.0), m.broker_epoch)).collect()
    };
    let recovery_state = validate(state, sender, partition, request, &isr)?;
    let cluster = &state.image.cluster;
    let acceptable =
        |id: NodeId| cluster.is_active(id) && leaders::has_online_replica(state, partition.directory(id), id);
    let default_dir = |id: NodeId| default_dir(cluster, id);
    let election =
        if state.unclean_election_enabled(&topic.name) { Election::Unclean } else { Election::Online };
    let change = PartitionChangeBuilder::new(
        partition,
        &acceptable,
        &default_dir,
        state.effective_min_isr(topic.id),
        state.partition_rules(),
    )
    .election(election)
    .isr(isr.into_iter().map(|(id, _)| id).collect())
    .recovery_state(recovery_state)
    .build(topic.id, request.partition_index);
    let Some(record) = change else { return Ok((**partition).clone()) };
    let after = partition.merge(&record).map_err(|_| ErrorCode::UnknownServerError)?;
    let new_leader = record.leader != NO_LEADER_CHANGE && record.leader != sender.0;
    records.push(MetadataRecord::PartitionChange(record));
    // Completing a reassignment can move leadership away from the sender. The change is still
    // applied, and the error makes the sender wait for new metadata.
    if new_leader { Err(ErrorCode::NewLeaderElected) } else { Ok(after) }
}

/// Runs Kafka's checks in the same order (`validateAlterPartitionData`), and returns the requested
/// leader recovery state.
fn validate(
    state: &ClusterState,
    sender: NodeId,
    partition: &PartitionRegistration,
    request: &RequestPartition,
    isr: &ProposedIsr,
) -> Result<LeaderRecoveryState, ErrorCode> {
    // A leader with a higher epoch than this controller's has probably seen a newer controller.
    if request.leader_epoch > partition.leader_epoch || request.partition_epoch > partition.partition_epoch {
        return Err(ErrorCode::NotController);
    }
    if request.leader_epoch < partition.leader_epoch {
        return Err(ErrorCode::FencedLeaderEpoch);
    }
    if sender != partition.leader {
        return Err(ErrorCode::InvalidRequest);
    }
    if request.partition_epoch < partition.partition_epoch {
        return Err(ErrorCode::InvalidUpdateVersion);
    }
    let is_unique = |at: usize| isr[..at].iter().all(|(id, _)| *id != isr[at].0);
    let valid = (0..isr.len()).all(|at| partition.has_replica(isr[at].0) && is_unique(at));
    if !valid || isr.iter().all(|(id, _)| *id != partition.leader) {
        return Err(ErrorCode::InvalidRequest);
    }
    let requested_state =
        LeaderRecoveryState::from_code(request.leader_recovery_state).ok_or(ErrorCode::InvalidRequest)?;
    let recovering = requested_state == LeaderRecoveryState::Recovering;
    if recovering && (isr.len() > 1 || partition.leader_recovery_state == LeaderRecoveryState::Recovered) {
        return Err(ErrorCode::InvalidRequest);
    }
    if isr.iter().any(|(id, epoch)| !is_eligible(state, *id, *epoch)) {
        return Err(ErrorCode::IneligibleReplica);
    }
    Ok(requested_state)
}

/// Whether a broker may be in an ISR: it is active, and its epoch matches the one that the leader
/// saw in its fetches (KIP-841, KIP-903).
fn is_eligible(state: &ClusterState, id: NodeId, epoch: i64) -> bool {
    (state.image.cluster.is_active(id) || state.legacy.on(LegacyBehavior::NoIsrFencing))
        && (epoch == -1 || state.image.cluster.epoch(id) == Some(epoch))
}
