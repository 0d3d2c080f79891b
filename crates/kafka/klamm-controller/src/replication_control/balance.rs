//! Automatic leader rebalancing: moves leadership back to preferred replicas
//! (`maybeBalancePartitionLeaders`).

use klamm_common::config::broker;
use klamm_common::{NodeId, TopicIdPartition};
use klamm_metadata::MetadataRecord;
use klamm_sorted::{SortedMap, SortedSet};

use super::leaders::elect_all;
use crate::partition_change::Election;
use crate::state::ClusterState;

/// Elects preferred replicas where possible. Returns `true` if there may be more work.
pub(crate) fn balance_leaders(state: &ClusterState, records: &mut Vec<MetadataRecord>) -> bool {
    let Some(percentage) = state.config.get(broker::LEADER_IMBALANCE_PER_BROKER_PERCENTAGE) else {
        let imbalanced: Vec<_> = state.index.imbalanced().collect();
        return elect_all(state, &imbalanced, Election::Preferred, records);
    };
    // Before KRaft, a reassignment in progress suspended rebalancing
    // (`KafkaController.checkAndTriggerAutoLeaderRebalance`).
    if state.index.reassigning().next().is_some() {
        return false;
    }
    let brokers_over_threshold = imbalanced_brokers(state, percentage);
    let preferred = |key: &TopicIdPartition| {
        let partition = state.image.topics.partition(key.topic_id, key.partition);
        partition.map(|partition| partition.preferred_replica())
    };
    let imbalanced: Vec<_> = state
        .index
        .imbalanced()
        .filter(|key| preferred(key).is_some_and(|broker| brokers_over_threshold.contains(&broker)))
        .collect();
    elect_all(state, &imbalanced, Election::Preferred, records)
}

/// Returns the brokers for which more than `percentage` percent of their preferred partitions are
/// led by other brokers, as ZooKeeper-based Kafka computed it up to 3.9.
fn imbalanced_brokers(state: &ClusterState, percentage: i32) -> SortedSet<NodeId> {
    let mut counts: SortedMap<NodeId, (u64, u64)> = SortedMap::new();
    for (_, partition) in state.image.topics.iter().flat_map(|topic| topic.iter()) {
        let preferred = partition.preferred_replica();
        let (all, elsewhere) = counts.entry(preferred).or_default();
        *all += 1;
        *elsewhere += u64::from(partition.leader != preferred);
    }
    let percentage = i128::from(percentage);
    counts
        .into_iter()
        .filter(|(_, (all, elsewhere))| i128::from(*elsewhere) * 100 > percentage * i128::from(*all))
        .map(|(broker, _)| broker)
        .collect()
}
