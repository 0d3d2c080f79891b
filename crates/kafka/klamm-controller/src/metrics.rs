//! Controller metrics, counted since startup (`ControllerMetadataMetrics`, `KafkaRaftMetrics`).

use std::collections::VecDeque;

use klamm_common::{NodeId, Sensor};
use klamm_metadata::{LeaderRecoveryState, MetadataImage, MetadataRecord};

use crate::controller::Controller;

/// Partition leader elections in the metadata log, by record offset. Standby controllers count them
/// too.
#[derive(Debug, Clone, Default)]
pub(crate) struct ElectionMetrics {
    /// Records below this offset are already counted, or predate this controller's start.
    counted: i64,
    unclean: Vec<i64>,
    from_elr: Vec<i64>,
}

impl ElectionMetrics {
    /// Creates empty metrics that ignore records below `offset`.
    pub(crate) fn since(offset: i64) -> Self {
        Self { counted: offset, ..Self::default() }
    }

    /// Counts the election in a record, if any. Call this before applying the record to the image
    /// (`TopicDelta.updateElectionStats`).
    pub(crate) fn update(&mut self, image: &MetadataImage, record: &MetadataRecord, offset: i64) {
        if offset < self.counted {
            return;
        }
        self.counted = offset + 1;
        let MetadataRecord::PartitionChange(change) = record else { return };
        if change.leader_recovery_state == LeaderRecoveryState::Recovering.code() {
            self.unclean.push(offset);
        }
        let before =
            image.topics.by_id(change.topic_id).and_then(|topic| topic.partition(change.partition_id));
        if before.is_some_and(|before| before.elr.contains(&NodeId(change.leader))) {
            self.from_elr.push(offset);
        }
    }

    /// Removes the elections at offsets `>= end`, which were never committed.
    pub(crate) fn revert(&mut self, end: i64) {
        self.counted = self.counted.min(end);
        self.unclean.retain(|offset| *offset < end);
        self.from_elr.retain(|offset| *offset < end);
    }
}

/// Append, fetch and commit metrics of the metadata log.
#[derive(Debug, Clone, Default)]
pub(crate) struct RaftMetrics {
    appended: Sensor,
    fetched: Sensor,
    commit_latency: Sensor,
    /// The uncommitted batches that this controller appended: end offset, record count and append
    /// time.
    uncommitted: VecDeque<(i64, i64, i64)>,
}

impl RaftMetrics {
    /// Records that this controller, as leader, appended `records` records ending at offset `end`.
    pub(crate) fn record_append(&mut self, now_ms: i64, end: i64, records: i64) {
        self.appended.record(now_ms, records as f64);
        self.uncommitted.push_back((end, records, now_ms));
    }

    /// Records that this controller fetched `records` records from the leader.
    pub(crate) fn record_fetch(&mut self, now_ms: i64, records: i64) {
        self.fetched.record(now_ms, records as f64);
    }

    /// Records the commit latency of the batches that end at or before `committed`.
    pub(crate) fn record_commit(&mut self, now_ms: i64, committed: i64) {
        while let Some((_, records, since)) = self.uncommitted.pop_front_if(|(end, ..)| *end <= committed) {
            self.commit_latency.record(now_ms, (now_ms - since).max(0) as f64 / records.max(1) as f64);
        }
    }

    /// Drops the uncommitted batches when this controller loses leadership.
    pub(crate) fn resign(&mut self) {
        self.uncommitted.clear();
    }
}

/// A snapshot of a controller's metrics.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct ControllerMetrics {
    /// Unclean leader elections since startup.
    pub unclean_elections: u64,
    /// Elections from the ELR since startup.
    pub elections_from_elr: u64,
    /// Records appended per second, as leader.
    pub append_rate: f64,
    /// Records fetched per second, as follower.
    pub fetch_rate: f64,
    /// The average and maximum commit latency, in milliseconds.
    pub commit_latency: Option<(f64, f64)>,
    /// The offset after the last applied record.
    pub applied: i64,
    /// Partitions without a leader.
    pub offline_partitions: usize,
    /// Partitions that are not led by their preferred replica.
    pub imbalanced_partitions: usize,
}

impl Controller {
    /// Returns this controller's metrics at the wall-clock time `now_ms`.
    pub fn metrics(&self, now_ms: i64) -> ControllerMetrics {
        let (elections, log) = (&self.state.elections, &self.raft.metrics);
        let latency = &log.commit_latency;
        ControllerMetrics {
            unclean_elections: elections.unclean.len() as u64,
            elections_from_elr: elections.from_elr.len() as u64,
            append_rate: log.appended.rate(now_ms),
            fetch_rate: log.fetched.rate(now_ms),
            commit_latency: latency.average(now_ms).zip(latency.max(now_ms)),
            applied: self.applied.max(self.state.image.provenance.last_contained_offset + 1),
            offline_partitions: self.state.index.leaderless().len(),
            imbalanced_partitions: self.state.index.imbalanced().count(),
        }
    }
}
