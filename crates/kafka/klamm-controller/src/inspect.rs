//! Read-only views of a controller, for the invariant checker and other inspection.

use std::time::Duration;

use bytes::Bytes;
use klamm_common::idle::next_occurrence;
use klamm_common::{NodeId, Timestamp, TopicIdPartition};
use klamm_metadata::MetadataRecord;
use klamm_wire::Uuid;
use klamm_wire::record::batch::BatchHeader;

use crate::controller::{Controller, Timer};
use crate::replication_control;

/// A controller's state in the metadata quorum. End offsets are exclusive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct QuorumView {
    /// Kafka's name for the state: `Unattached`, `Prospective`, `Candidate`, `Leader`, `Follower`
    /// or `Resigned`.
    pub state: &'static str,
    /// The current epoch, as known to this controller.
    pub epoch: i32,
    /// The known leader, or -1 if there is none. A resigned leader still reports itself.
    pub leader: NodeId,
    /// The candidate that this controller voted for in this epoch.
    pub voted_for: Option<NodeId>,
    /// The log start offset.
    pub log_start: i64,
    /// The log end offset.
    pub log_end: i64,
    /// The offset up to which the log is flushed.
    pub flushed: i64,
    /// The high watermark, or -1 if it is unknown, such as on a leader that has not yet committed a
    /// record in its epoch.
    pub high_watermark: i64,
    /// The start offset of the current epoch, if this controller is the leader.
    pub epoch_start: Option<i64>,
    /// The end offset and epoch of the oldest snapshot on disk.
    pub earliest_snapshot: Option<(i64, i32)>,
    /// The end offset and epoch of the newest snapshot on disk.
    pub latest_snapshot: Option<(i64, i32)>,
}

/// A replica as a candidate in a partition leader election.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Candidate {
    pub id: NodeId,
    /// Whether the replica has all committed records: it is in the ISR, or in the ELR while the ISR
    /// is empty.
    pub has_all_committed_records: bool,
    /// Whether the broker can lead: it is neither fenced nor shutting down, and the replica's
    /// directory is online.
    pub is_acceptable_leader: bool,
}

impl Controller {
    /// Returns a partition's leader candidates in assignment order, and whether
    /// `unclean.leader.election.enable` is set. Returns `None` if the partition does not exist.
    pub fn candidates(&self, topic: &str, partition: i32) -> Option<(Vec<Candidate>, bool)> {
        let topic_id = self.image().topics.by_name(topic)?.id;
        replication_control::candidates(&self.state, TopicIdPartition { topic_id, partition })
    }

    /// Returns `broker.session.timeout.ms`.
    pub const fn session_timeout(&self) -> Duration {
        self.state.heartbeats.session_timeout()
    }

    /// Returns the monotonic time of a broker's latest heartbeat, or `None` if it has no session.
    pub fn last_heartbeat(&self, broker: NodeId) -> Option<Timestamp> {
        self.state.heartbeats.last_contact(broker, self.image().cluster.epoch(broker)?)
    }

    /// Returns the monotonic time at which this controller will fence a broker that stops sending
    /// heartbeats, or `None` if the broker has no session.
    pub fn fences_at(&self, broker: NodeId) -> Option<Timestamp> {
        let epoch = self.image().cluster.epoch(broker)?;
        let expiry = self.state.heartbeats.next_expiry(|session| *session != (broker, epoch))?;
        let check = self.timers.deadline(&Timer::FenceStaleBroker)?;
        // A session expires strictly after its deadline.
        Some(next_occurrence(check, self.fence_interval(), expiry + Duration::from_nanos(1)))
    }

    /// Returns the monotonic time of the next automatic rebalance of leaders, or `None` if
    /// `auto.leader.rebalance.enable` is false.
    pub fn next_leader_rebalance(&self) -> Option<Timestamp> {
        self.timers.deadline(&Timer::BalanceLeaders)
    }

    /// Returns the partitions that a rebalance of leaders would move now.
    pub fn rebalanced_partitions(&self) -> Vec<TopicIdPartition> {
        let mut records = Vec::new();
        replication_control::balance_leaders(&self.state, &mut records);
        let mut partitions = Vec::new();
        for record in records {
            if let MetadataRecord::PartitionChange(change) = record {
                partitions
                    .push(TopicIdPartition { topic_id: change.topic_id, partition: change.partition_id });
            }
        }
        partitions
    }

    /// Returns the monotonic time of the next periodic unclean election, if this release has one.
    pub fn next_unclean_election(&self) -> Option<Timestamp> {
        self.timers.deadline(&Timer::ElectUncleanLeaders)
    }

    /// Returns this controller's state in the metadata quorum.
    pub fn quorum_view(&self) -> QuorumView {
        self.raft.view()
    }

    /// Returns the quorum's voters, as known to this controller.
    pub fn voters(&self) -> &[NodeId] {
        self.raft.voters()
    }

    /// Returns the log directory id, which is part of a voter's identity.
    pub fn directory_id(&self) -> Uuid {
        self.raft.directory_id()
    }

    /// Returns the metadata log's batch headers, starting with the batch that contains `from`.
    pub fn metadata_headers(&self, from: i64) -> Vec<BatchHeader> {
        self.raft.log().headers(self.raft.disk(), from).unwrap_or_default()
    }

    /// Returns metadata log batches, committed or not, starting with the batch that contains
    /// `from`. The result is empty at the log end.
    pub fn metadata_batches(&self, from: i64) -> Vec<Bytes> {
        let isolation = klamm_log::FetchIsolation::LogEnd;
        let read = self.raft.log().read(self.raft.disk(), from, 1 << 20, isolation, true);
        read.map(|data| data.records).unwrap_or_default()
    }
}
