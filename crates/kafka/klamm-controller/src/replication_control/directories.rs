//! Log directory assignment and failure handling (KIP-112, KIP-858).

use klamm_common::{NodeId, Rejection, TopicIdPartition};
use klamm_metadata::MetadataRecord;
use klamm_sorted::SortedSet;
use klamm_wire::messages::assign_replicas_to_dirs_response::{DirectoryData, PartitionData, TopicData};
use klamm_wire::messages::{AssignReplicasToDirsRequest, AssignReplicasToDirsResponse};
use klamm_wire::{ErrorCode, Uuid};

use super::default_dir;
use super::leaders::{self, LeaderUpdate, registration_change, update_leaders};
use crate::partition_change::PartitionChangeBuilder;
use crate::state::ClusterState;

/// Handles a broker's offline log directories: its replicas in them leave their ISRs
/// (`handleDirectoriesOffline`).
pub(crate) fn directories_offline(
    state: &ClusterState,
    id: NodeId,
    offline: &[Uuid],
    records: &mut Vec<MetadataRecord>,
) {
    let Some(broker) = state.image.cluster.broker(id) else { return };
    let newly_offline: Vec<Uuid> =
        broker.log_dirs.iter().copied().filter(|dir| offline.contains(dir)).collect();
    if newly_offline.is_empty() {
        return;
    }
    let update = LeaderUpdate { remove: Some(id), ..LeaderUpdate::default() };
    for dir in &newly_offline {
        update_leaders(state, update, &state.index.in_directory(*dir), records);
    }
    let online = broker.log_dirs.iter().copied().filter(|dir| !newly_offline.contains(dir)).collect();
    records.extend(registration_change(state, id, |record| record.log_dirs = online));
}

/// Handles a broker's cordoned log directories, which get no new replicas
/// (`handleDirectoriesCordoned`). `cordoned` is `None` until the broker knows them. Unlike klamm,
/// Kafka also writes an empty list, once per registration.
pub(crate) fn directories_cordoned(
    state: &ClusterState,
    id: NodeId,
    cordoned: Option<&[Uuid]>,
    records: &mut Vec<MetadataRecord>,
) {
    let (Some(cordoned), Some(broker)) = (cordoned, state.image.cluster.broker(id)) else { return };
    let known = &broker.cordoned_log_dirs;
    let is_known = cordoned.len() == known.len() && cordoned.iter().all(|dir| known.contains(dir));
    if !is_known && state.image.features.supports_cordoned_log_dirs() {
        let cordoned = cordoned.to_vec();
        records.extend(registration_change(state, id, |record| record.cordoned_log_dirs = Some(cordoned)));
    }
}

/// Handles a broker's assignment of replicas to directories (`handleAssignReplicasToDirs`).
/// Replicas assigned to an offline directory leave their ISRs.
pub(crate) fn assign_replicas_to_dirs(
    state: &ClusterState,
    request: &AssignReplicasToDirsRequest,
    records: &mut Vec<MetadataRecord>,
) -> Result<AssignReplicasToDirsResponse, Rejection> {
    let id = NodeId(request.broker_id.0);
    state.check_broker_epoch(id, request.broker_epoch)?;
    let Some(broker) = state.image.cluster.broker(id) else {
        return Err(Rejection::from_message(
            ErrorCode::BrokerIdNotRegistered,
            format!("Broker ID {id} is not currently registered"),
        ));
    };
    let mut lost = SortedSet::new();
    let directories = request.directories.iter().map(|directory| {
        let online = broker.has_online_dir(directory.id);
        let topics = directory.topics.iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|partition| {
                let key = TopicIdPartition { topic_id: topic.topic_id, partition: partition.partition_index };
                let assigned = assign(state, id, directory.id, key);
                let error = match assigned {
                    Ok(record) => {
                        records.extend(record);
                        if !online {
                            lost.insert(key);
                        }
                        ErrorCode::None
                    }
                    Err(error) => error,
                };
                PartitionData::default()
                    .with_partition_index(partition.partition_index)
                    .with_error_code(error.code())
            });
            let partitions = partitions.collect();
            TopicData::default().with_topic_id(topic.topic_id).with_partitions(partitions)
        });
        let topics = topics.collect();
        DirectoryData::default().with_id(directory.id).with_topics(topics)
    });
    let directories = directories.collect();
    let update = LeaderUpdate { remove: Some(id), ..LeaderUpdate::default() };
    update_leaders(state, update, &lost.into_iter().collect::<Vec<_>>(), records);
    Ok(AssignReplicasToDirsResponse::default().with_directories(directories))
}

/// Returns the record that assigns one replica to a directory, or `None` if it is already there.
fn assign(
    state: &ClusterState,
    broker: NodeId,
    directory: Uuid,
    key: TopicIdPartition,
) -> Result<Option<MetadataRecord>, ErrorCode> {
    let topics = &state.image.topics;
    if topics.by_id(key.topic_id).is_none() {
        return Err(ErrorCode::UnknownTopicId);
    }
    let partition =
        topics.partition(key.topic_id, key.partition).ok_or(ErrorCode::UnknownTopicOrPartition)?;
    if !partition.has_replica(broker) {
        return Err(ErrorCode::NotLeaderOrFollower);
    }
    let cluster = &state.image.cluster;
    let acceptable = |id: NodeId| {
        // Kafka judges the replica by its former directory, so a broker with a new disk is not
        // elected here. A release without directory ids would already have elected it.
        let ignores_former = id == broker && !state.image.features.supports_directory_assignment();
        let is_online = leaders::has_online_replica(state, partition.directory(id), id)
            || ignores_former && leaders::has_online_replica(state, Some(directory), id);
        !state.is_leader_removed(key) && cluster.is_active(id) && is_online
    };
    let default_dir = |id: NodeId| default_dir(cluster, id);
    let record = PartitionChangeBuilder::new(
        partition,
        &acceptable,
        &default_dir,
        state.effective_min_isr(key.topic_id),
        state.partition_rules(),
    )
    .directory(broker, directory)
    .build(key.topic_id, key.partition);
    Ok(record.map(MetadataRecord::PartitionChange))
}
