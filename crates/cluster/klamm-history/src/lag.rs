//! The lag that the web UI shows for a group. `klamm_common::lag` defines it.

use std::ops::Range;

use klamm_broker::ShareProgress;
use klamm_common::TopicPartition;
use klamm_common::lag::{TotalLag, partition_lag, reveals_unsubscribed_topics};
use klamm_common::state::{GroupState, GroupType};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;

use klamm_types::state::GroupStatus;

use crate::Cluster;

/// A group's lag in all partitions of the topics in which it has an assignment or an offset.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct GroupLag {
    /// The lag in each partition.
    pub partitions: SortedMap<TopicPartition, PartitionLag>,
    /// The sum over the partitions that are assigned or have an offset.
    pub total: TotalLag,
}

/// A group's lag in one partition.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PartitionLag {
    /// The number of offsets that the group has yet to read, or `None` if it is unknown.
    pub lag: Option<i64>,
    /// `lag`, or else the number of offsets in the log. `None` if there is no running leader.
    pub upper_bound: Option<i64>,
    /// Whether the group has members, of which none subscribes to the topic.
    pub is_unsubscribed: bool,
}

impl GroupLag {
    /// Returns the sum of the upper bounds in the subscribed topics, or `None` if there is no
    /// partition or one is offline.
    pub fn upper_bound(&self) -> Option<i64> {
        if self.partitions.is_empty() {
            return None;
        }
        let consumed = self.partitions.values().filter(|partition| !partition.is_unsubscribed);
        consumed.map(|partition| partition.upper_bound).sum()
    }
}

/// Returns the lag of a group of any type.
pub fn group_lag(cluster: &dyn Cluster, id: &StrBytes, status: &GroupStatus) -> GroupLag {
    let group = &status.group;
    let is_share_group = GroupType::from_name(group.kind) == Some(GroupType::Share);
    let shares = if is_share_group { share_progress(cluster, id) } else { SortedMap::new() };
    let assigned = group.assigned.values().flatten();
    let used: SortedSet<_> = group.offsets.keys().chain(shares.keys()).chain(assigned).collect();
    let consumed_topics = consumed_topics(cluster, id, status);

    let mut result = GroupLag::default();
    for at in with_sibling_partitions(cluster, &used) {
        let is_unsubscribed = consumed_topics.as_ref().is_some_and(|topics| !topics.contains(&at.topic));
        let mut partition = PartitionLag { is_unsubscribed, ..PartitionLag::default() };
        if let Some(log) = readable_offsets(cluster, &at) {
            partition.lag = match shares.get(&at) {
                Some(share) => share_lag(share, log.clone()),
                None => {
                    partition_lag(group.offsets.get(&at).copied().filter(|offset| *offset >= 0), log.clone())
                }
            };
            partition.upper_bound = partition.lag.or_else(|| partition_lag(Some(log.start), log));
        }
        if used.contains(&at) {
            result.total.add_partition(partition.lag, is_unsubscribed);
        }
        result.partitions.insert(at, partition);
    }
    result
}

/// Returns the given partitions and all others of their topics.
fn with_sibling_partitions(
    cluster: &dyn Cluster,
    partitions: &SortedSet<&TopicPartition>,
) -> SortedSet<TopicPartition> {
    let mut all: SortedSet<TopicPartition> = partitions.iter().map(|at| (*at).clone()).collect();
    let names: SortedSet<&StrBytes> = partitions.iter().map(|at| &at.topic).collect();
    for name in names {
        if let Some(topic) = cluster.last_known_metadata().and_then(|image| image.topics.by_name(name)) {
            all.extend(topic.iter().map(|(index, _)| TopicPartition::new(name.clone(), index)));
        }
    }
    all
}

/// Returns the leader's offsets from the log start offset to the high watermark.
fn readable_offsets(cluster: &dyn Cluster, at: &TopicPartition) -> Option<Range<i64>> {
    let status = cluster.last_known_partition(at)?;
    let log = status.logs.get(&status.leader?)?;
    Some(log.log_start..log.high_watermark)
}

/// Returns the topics that a group's members subscribe to or are assigned, or `None` if any
/// topic may be among them.
fn consumed_topics(
    cluster: &dyn Cluster,
    id: &StrBytes,
    status: &GroupStatus,
) -> Option<SortedSet<StrBytes>> {
    let group = &status.group;
    if !reveals_unsubscribed_topics(GroupState::from_name(group.state), group.members.len()) {
        return None;
    }
    let mut topics = cluster.broker(status.coordinator)?.group_subscription(id)?;
    topics.extend(group.assigned.values().flatten().map(|at| at.topic.clone()));
    Some(topics)
}

/// Returns a share group's progress in each partition, from its most recent share coordinator.
fn share_progress(cluster: &dyn Cluster, id: &StrBytes) -> SortedMap<TopicPartition, ShareProgress> {
    let mut latest: SortedMap<TopicPartition, ShareProgress> = SortedMap::new();
    for broker in cluster.running_brokers() {
        for (at, progress) in broker.share_progress(id) {
            if latest.get(&at).is_none_or(|other| other.coordinator_epoch < progress.coordinator_epoch) {
                latest.insert(at, progress);
            }
        }
    }
    latest
}

/// Returns the lag that the group coordinator reports. If it reports none, the start offset takes
/// the place of a committed offset.
fn share_lag(share: &ShareProgress, log: Range<i64>) -> Option<i64> {
    let reported = share.lag(log.end).filter(|lag| *lag >= 0);
    reported.or_else(|| partition_lag(Some(share.start_offset), log))
}
