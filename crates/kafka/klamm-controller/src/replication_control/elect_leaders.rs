//! Leader elections requested through ElectLeaders (`ReplicationControlManager.electLeaders`).

use klamm_common::trace::phrases::replicas;
use klamm_common::{Blocker, Rejection, TopicIdPartition, TopicPartition};
use klamm_metadata::MetadataRecord;
use klamm_wire::messages::elect_leaders_response::{PartitionResult, ReplicaElectionResult};
use klamm_wire::messages::{ElectLeadersRequest, ElectLeadersResponse};
use klamm_wire::{ErrorCode, StrBytes};

use super::leaders::elect_leader;
use crate::partition_change::Election;
use crate::state::ClusterState;

/// The requested kind of election (`ElectionType`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ElectionType {
    /// Elect the preferred replica.
    Preferred,
    /// Elect any replica, even one that is missing records.
    Unclean,
}

/// Adds the records for the elections and the rejections of partitions, and returns the response.
/// An error fails the whole request.
pub(crate) fn elect_leaders(
    state: &ClusterState,
    request: &ElectLeadersRequest,
    records: &mut Vec<MetadataRecord>,
    rejections: &mut Vec<Rejection>,
) -> Result<ElectLeadersResponse, Rejection> {
    let election = match request.election_type {
        0 => ElectionType::Preferred,
        1 => ElectionType::Unclean,
        other => {
            let message = format!("Unknown election type {other}");
            return Err(Rejection::from_message(ErrorCode::InvalidRequest, message));
        }
    };
    let results = match &request.topic_partitions {
        Some(topics) => topics
            .iter()
            .map(|topic| {
                let name = &topic.topic.0;
                let elected = topic.partitions.iter().map(|index| {
                    let outcome = elect(state, name, *index, election, records);
                    result(*index, outcome.err(), rejections)
                });
                let elected = elected.collect();
                ReplicaElectionResult::default()
                    .with_topic(topic.topic.clone())
                    .with_partition_result(elected)
            })
            .collect(),
        None => elect_all_partitions(state, election, records, rejections),
    };
    Ok(ElectLeadersResponse::default().with_replica_election_results(results))
}

/// Runs an election for every partition. Partitions that need none are omitted from the results.
fn elect_all_partitions(
    state: &ClusterState,
    election: ElectionType,
    records: &mut Vec<MetadataRecord>,
    rejections: &mut Vec<Rejection>,
) -> Vec<ReplicaElectionResult> {
    let topics = state.image.topics.iter().map(|topic| {
        let results = (0..topic.partitions.len() as i32).filter_map(|index| {
            match elect(state, &topic.name, index, election, records) {
                Err(error) if error.code == ErrorCode::ElectionNotNeeded => None,
                outcome => Some(result(index, outcome.err(), rejections)),
            }
        });
        let results = results.collect();
        ReplicaElectionResult::default().with_topic(topic.name.clone().into()).with_partition_result(results)
    });
    topics.collect()
}

fn result(index: i32, error: Option<Rejection>, rejections: &mut Vec<Rejection>) -> PartitionResult {
    let result = PartitionResult::default()
        .with_partition_id(index)
        .with_error_code(error.as_ref().map_or(0, |error| error.code.code()))
        .with_error_message(error.as_ref().and_then(Rejection::message));
    rejections.extend(error);
    result
}

fn elect(
    state: &ClusterState,
    topic: &StrBytes,
    index: i32,
    election: ElectionType,
    records: &mut Vec<MetadataRecord>,
) -> Result<(), Rejection> {
    let unknown = |message: String| Rejection::from_message(ErrorCode::UnknownTopicOrPartition, message);
    let image =
        state.image.topics.by_name(topic).ok_or_else(|| unknown(format!("No such topic as {topic}")))?;
    let partition =
        image.partition(index).ok_or_else(|| unknown(format!("No such partition as {topic}-{index}")))?;
    let (needed, strategy) = match election {
        ElectionType::Preferred => (partition.leader != partition.preferred_replica(), Election::Preferred),
        ElectionType::Unclean => (!partition.has_leader(), Election::Unclean),
    };
    if !needed {
        let leader = partition.leader;
        let reason = match election {
            ElectionType::Preferred => format!("{topic}-{index} is led by its preferred replica {leader}"),
            ElectionType::Unclean => format!("{topic}-{index} has a leader, broker {leader}"),
        };
        return Err(Rejection::new(ErrorCode::ElectionNotNeeded, reason).with_default_message());
    }
    let key = TopicIdPartition { topic_id: image.id, partition: index };
    if let Some(record) = elect_leader(state, key, strategy) {
        records.push(record);
        return Ok(());
    }
    let rejection = match election {
        ElectionType::Preferred => {
            let reason = format!(
                "the preferred replica {} of {topic}-{index} is not available or not in the ISR ({})",
                partition.preferred_replica(),
                replicas(&partition.isr)
            );
            Rejection::new(ErrorCode::PreferredLeaderNotAvailable, reason)
        }
        ElectionType::Unclean => {
            let reason =
                format!("no replica of {topic}-{index} is available ({})", replicas(&partition.replicas));
            Rejection::new(ErrorCode::EligibleLeadersNotAvailable, reason)
        }
    };
    Err(rejection
        .with_default_message()
        .blocked_by(Blocker::Partition(TopicPartition::new(topic.clone(), index))))
}
