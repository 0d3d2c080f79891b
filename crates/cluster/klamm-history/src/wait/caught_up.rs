//! The condition that a group's committed offsets have passed every committed record.

use klamm_common::TopicPartition;
use klamm_common::state::TransactionState;
use klamm_sorted::SortedSet;
use klamm_wire::StrBytes;

use super::acknowledged::AcknowledgedRecords;
use super::blocker::Blocker;
use super::progress::{LogEnds, PartitionProgress, RecordsLeft, group_progress};
use super::visible_log::{RecordCounter, partitions_of};
use super::{NotYet, consumer_group};
use crate::Cluster;
use crate::Reader;
use klamm_broker::GroupDetails;

/// Checks a group's offsets against the records before `ends`, which must include the
/// `acknowledged` ones. `assigned_topics` count once its members have left.
pub fn check_caught_up(
    cluster: &dyn Cluster,
    assigned_topics: &[StrBytes],
    id: &StrBytes,
    ends: &LogEnds,
    acknowledged: &mut AcknowledgedRecords,
    counter: &mut RecordCounter,
) -> Result<(), NotYet> {
    let group = consumer_group(cluster, id)?;
    let partitions = partitions_to_consume(cluster, assigned_topics, &group);
    let progress = group_progress(cluster, &Reader::Group(id.clone()), partitions, ends, counter);
    let mut blockers = Vec::new();
    if progress.partitions.is_empty() {
        blockers.push(Blocker::NoPartitions { subscribed: group.subscribed_topics });
    }
    for PartitionProgress { committed, records, .. } in progress.partitions {
        let checked = records.and_then(|left| {
            let replicated = acknowledged.check(cluster, &left.log);
            check_partition(cluster, committed, left).and(replicated)
        });
        blockers.extend(checked.err());
    }
    if blockers.is_empty() {
        return Ok(());
    }
    if group.view.members.is_empty() {
        blockers.insert(0, Blocker::NoMembers(id.clone()));
    } else if progress.is_rebalancing {
        blockers.insert(0, Blocker::Rebalancing(id.clone()));
    }
    Err(NotYet::Blocked(blockers))
}

/// Returns the existing partitions that a group subscribes to, is assigned, or has offsets for.
fn partitions_to_consume(
    cluster: &dyn Cluster,
    assigned_topics: &[StrBytes],
    group: &GroupDetails,
) -> SortedSet<TopicPartition> {
    let mut topics = group.subscribed_topics.clone();
    // The members may have left before they committed anything for a partition.
    if group.view.members.is_empty() && !group.is_simple {
        topics.extend(assigned_topics.iter().cloned());
        topics.extend(group.view.offsets.keys().map(|partition| partition.topic.clone()));
    }
    let mut partitions = SortedSet::new();
    for topic in &topics {
        partitions.extend(partitions_of(cluster, topic).unwrap_or_default());
    }
    let metadata = cluster.last_known_metadata();
    for partition in group.view.assigned.values().flatten().chain(group.view.offsets.keys()) {
        if metadata.is_some_and(|image| {
            image.topics.partition_by_name(&partition.topic, partition.partition).is_some()
        }) {
            partitions.insert(partition.clone());
        }
    }
    partitions
}

/// Checks that a group has committed the records that it can read in a partition.
fn check_partition(cluster: &dyn Cluster, committed: Option<i64>, left: RecordsLeft) -> Result<(), Blocker> {
    let (partition, log_end) = (left.log.partition, left.log.status.log_end);
    if let Some(committed) = committed.filter(|committed| *committed > log_end) {
        return Err(Blocker::CommittedPastEnd { partition, committed, log_end });
    }
    if left.uncommitted > 0 {
        return Err(Blocker::Lag { partition, committed, records: left.uncommitted });
    }
    // A producer's commit returns before the markers make its records visible.
    if left.log.status.last_stable_offset < log_end
        && let Some(transactional_id) = committing_transaction(cluster, &partition)
    {
        return Err(Blocker::Committing { partition, transactional_id });
    }
    Ok(())
}

/// Returns the id of a transaction that has committed, but whose marker has not been replicated in
/// `partition` yet.
fn committing_transaction(cluster: &dyn Cluster, partition: &TopicPartition) -> Option<StrBytes> {
    let mut transactions = cluster.running_brokers().into_iter().flat_map(|broker| broker.transactions());
    let (id, _) = transactions.find(|(_, view)| {
        view.state == TransactionState::PrepareCommit && view.partitions.contains(partition)
    })?;
    Some(id)
}
