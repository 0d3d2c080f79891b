//! Read-only accessors for the Raft state.

use klamm_common::NodeId;
use klamm_metadata::SnapshotId;
use klamm_wire::Uuid;

use super::Raft;
use super::quorum_state::State;
use crate::inspect::QuorumView;

impl Raft {
    /// Whether a write of `quorum-state` is not yet durable. Until it is, no effect of the change
    /// may leave this node.
    pub(crate) const fn is_persisting(&self) -> bool {
        self.persisting.is_some()
    }

    /// Returns the name of the controller listener.
    pub(crate) fn listener_name(&self) -> &str {
        &self.config.listener_name
    }

    /// Whether this controller is the quorum leader.
    pub(crate) const fn is_leader(&self) -> bool {
        matches!(self.state, State::Leader(_))
    }

    /// Whether this controller is a follower that has successfully fetched from its leader.
    pub(crate) const fn is_following(&self) -> bool {
        matches!(&self.state, State::Follower(follower) if follower.has_fetched)
    }

    pub(crate) const fn epoch(&self) -> i32 {
        self.epoch
    }

    /// Returns the start offset of the current epoch, if this controller is the leader.
    pub(crate) const fn epoch_start(&self) -> Option<i64> {
        match &self.state {
            State::Leader(leader) => Some(leader.epoch_start),
            _ => None,
        }
    }

    /// Returns the epoch of the last record.
    pub(super) fn last_epoch(&self) -> i32 {
        let snapshot_epoch = || self.snapshots.latest().map_or(0, |latest| latest.epoch);
        self.log.latest_epoch().unwrap_or_else(snapshot_epoch)
    }

    pub(crate) const fn log_start_offset(&self) -> i64 {
        self.log.log_start_offset()
    }

    /// Returns the log end offset.
    pub(crate) const fn next_offset(&self) -> i64 {
        self.log.log_end_offset()
    }

    /// Returns the high watermark, or 0 if it is unknown.
    pub(crate) fn high_watermark(&self) -> i64 {
        self.high_watermark.unwrap_or(0)
    }

    /// Returns the ids of the current voters.
    pub(crate) fn voters(&self) -> &[NodeId] {
        &self.voters
    }

    pub(crate) const fn directory_id(&self) -> Uuid {
        self.directory_id
    }

    pub(crate) fn view(&self) -> QuorumView {
        let snapshot = |id: SnapshotId| (id.end_offset, id.epoch);
        QuorumView {
            state: self.state.kind().name(),
            epoch: self.epoch,
            leader: NodeId(self.leader_or_none()),
            voted_for: self.voted,
            log_start: self.log.log_start_offset(),
            log_end: self.log.log_end_offset(),
            flushed: self.log.recovery_point(),
            high_watermark: self.high_watermark.unwrap_or(-1),
            epoch_start: self.epoch_start(),
            earliest_snapshot: self.snapshots.earliest().map(snapshot),
            latest_snapshot: self.snapshots.latest().map(snapshot),
        }
    }
}
