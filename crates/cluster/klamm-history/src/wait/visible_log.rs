//! The part of a partition's log that `read_committed` consumers can read.

use klamm_common::{NodeId, TopicPartition};
use klamm_sorted::SortedMap;
use klamm_wire::Uuid;

use super::blocker::Blocker;
use crate::Cluster;
use klamm_types::state::ReplicaStatus;

/// A partition's log on its leader.
pub struct LeaderLog {
    pub partition: TopicPartition,
    pub topic_id: Uuid,
    pub leader: NodeId,
    pub status: ReplicaStatus,
}

/// Returns the partitions of a topic, or `None` if it does not exist.
pub fn partitions_of(cluster: &dyn Cluster, topic: &str) -> Option<Vec<TopicPartition>> {
    let topic = cluster.last_known_metadata()?.topics.by_name(topic)?;
    Some(topic.iter().map(|(index, _)| TopicPartition::new(topic.name.clone(), index)).collect())
}

impl LeaderLog {
    /// Returns the log of a leader that is running and has applied its election.
    pub fn of(cluster: &dyn Cluster, partition: &TopicPartition) -> Result<Self, Blocker> {
        let find = || {
            let topic_id = cluster.last_known_metadata()?.topics.id(&partition.topic)?;
            let registration = cluster.last_known_partition(partition)?;
            let leader = registration.leader?;
            let status = *registration.logs.get(&leader)?;
            let log = Self { partition: partition.clone(), topic_id, leader, status };
            (status.leader_epoch == registration.leader_epoch).then_some(log)
        };
        find().ok_or_else(|| Blocker::NoLeader(partition.clone()))
    }

    /// Returns the number of committed records from `offset` on, without decoding them.
    pub(super) fn committed_from(&self, cluster: &dyn Cluster, offset: i64) -> Result<usize, Blocker> {
        let TopicPartition { topic, partition } = &self.partition;
        let leader = cluster.broker(self.leader);
        let count = leader.and_then(|leader| leader.count_committed_records(topic, *partition, offset));
        count.ok_or_else(|| Blocker::Unreadable(self.partition.clone()))
    }
}

/// Counts committed records, and visits only the batches that are new since its last count.
#[derive(Default)]
pub struct RecordCounter(SortedMap<TopicPartition, Count>);

/// What a count is valid for. Only an election truncates a leader's log.
#[derive(PartialEq, Eq)]
struct Scope {
    topic_id: Uuid,
    leader_epoch: i32,
    start: i64,
}

struct Count {
    scope: Scope,
    end: i64,
    records: usize,
}

impl RecordCounter {
    /// Returns the number of committed records from offset `first` on. It includes the records that
    /// compaction has removed since they were counted.
    pub fn count(&mut self, cluster: &dyn Cluster, log: &LeaderLog, first: i64) -> Result<usize, Blocker> {
        let start = first.max(log.status.log_start);
        let scope = Scope { topic_id: log.topic_id, leader_epoch: log.status.leader_epoch, start };
        let previous = self.0.remove(&log.partition).filter(|count| count.scope == scope);
        let mut count = previous.unwrap_or(Count { scope, end: start, records: 0 });
        if count.end < log.status.last_stable_offset {
            count.records += log.committed_from(cluster, count.end)?;
            count.end = log.status.last_stable_offset;
        }
        let records = count.records;
        self.0.insert(log.partition.clone(), count);
        Ok(records)
    }
}
