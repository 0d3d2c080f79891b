//! The rule that no wait or read of committed records succeeds while an acknowledged record is in
//! the leader's log, but above the high watermark.
//!
//! That happens to a record without `acks=all` until it is replicated. It also happens after an
//! election, because a follower learns the high watermark one fetch later than its leader.

use klamm_common::TopicPartition;
use klamm_sorted::SortedMap;
use klamm_wire::Uuid;

use super::blocker::Blocker;
use super::visible_log::LeaderLog;
use crate::Cluster;

/// The records that were acknowledged when a wait first checked their partition. Later records do
/// not count, because a steady producer always has unreplicated ones.
#[derive(Debug, Clone, Default)]
pub struct AcknowledgedRecords(SortedMap<TopicPartition, Position>);

/// The end of a partition's acknowledged records.
#[derive(Debug, Clone, Copy)]
struct Position {
    topic_id: Uuid,
    /// A record of a later epoch can have the offset of a lost record.
    leader_epoch: i32,
    offset: i64,
}

impl Position {
    fn of(cluster: &dyn Cluster, log: &LeaderLog) -> Self {
        let end = cluster.broker(log.leader).and_then(|leader| leader.acknowledged_end(&log.partition));
        let offset = end.unwrap_or(log.status.log_end);
        Self { topic_id: log.topic_id, leader_epoch: log.status.leader_epoch, offset }
    }
}

impl AcknowledgedRecords {
    /// Checks that the high watermark has passed those of the records that are still in the log.
    pub fn check(&mut self, cluster: &dyn Cluster, log: &LeaderLog) -> Result<(), Blocker> {
        let known = self.0.get(&log.partition).copied().filter(|end| end.topic_id == log.topic_id);
        let end = known.unwrap_or_else(|| Position::of(cluster, log));
        self.0.insert(log.partition.clone(), end);
        check_replicated(cluster, log, end)
    }

    /// Like [`AcknowledgedRecords::check`], for a read that itself reports a partition without a
    /// running leader.
    pub fn check_read(&mut self, cluster: &dyn Cluster, partition: &TopicPartition) -> Result<(), Blocker> {
        if let Ok(log) = LeaderLog::of(cluster, partition) {
            return self.check(cluster, &log);
        }
        // A leader that has not applied its election still has a follower's high watermark.
        match cluster.last_known_partition(partition) {
            Some(status) if status.high_watermark() < status.log_end() => {
                Err(Blocker::StaleHighWatermark(partition.clone()))
            }
            _ => Ok(()),
        }
    }
}

/// Like [`AcknowledgedRecords::check`], for the records before `offset` that are acknowledged now.
pub(super) fn check_before(cluster: &dyn Cluster, log: &LeaderLog, offset: i64) -> Result<(), Blocker> {
    let end = Position::of(cluster, log);
    check_replicated(cluster, log, Position { offset: end.offset.min(offset), ..end })
}

fn check_replicated(cluster: &dyn Cluster, log: &LeaderLog, end: Position) -> Result<(), Blocker> {
    let hidden = log.status.high_watermark.max(log.status.log_start)..end.offset.min(log.status.log_end);
    if hidden.is_empty() {
        return Ok(());
    }
    let partition = log.partition.clone();
    let batches = cluster.broker(log.leader).and_then(|leader| leader.unaborted_batches(&partition, hidden));
    let Some(batches) = batches else { return Err(Blocker::Unreadable(partition)) };
    let mut records = 0;
    for batch in batches.iter().filter(|batch| batch.partition_leader_epoch <= end.leader_epoch) {
        // This includes a commit marker, without which the transaction's records stay invisible.
        if batch.partition_leader_epoch < log.status.leader_epoch {
            return Err(Blocker::StaleHighWatermark(partition));
        }
        if !batch.is_control() {
            records += usize::try_from(batch.records_count).unwrap_or(0);
        }
    }
    if records == 0 { Ok(()) } else { Err(Blocker::Unreplicated { partition, records }) }
}
