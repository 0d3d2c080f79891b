//! ISR change proposals sent to the controller.

use klamm_common::NodeId;
use klamm_metadata::LeaderRecoveryState;

/// A proposed ISR, with each member's broker epoch (-1 if the leader does not know it).
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct IsrProposal {
    /// The leader epoch at the time of the proposal.
    pub(crate) leader_epoch: i32,
    /// The partition epoch at the time of the proposal.
    pub(crate) partition_epoch: i32,
    /// The recovery state to commit.
    pub(crate) leader_recovery_state: LeaderRecoveryState,
    pub(crate) isr: Vec<(NodeId, i64)>,
}

/// The state of the leader's ISR change, if any (`PartitionState`).
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum IsrState {
    /// No proposal is in flight.
    Committed,
    /// A follower is being added. It already counts as a member, which is only stricter.
    PendingExpand { replica: NodeId, sent: IsrProposal },
    /// Followers are being removed. They count as members until the controller commits the change.
    PendingShrink { sent: IsrProposal },
}

impl IsrState {
    /// Whether a proposal is in flight.
    pub(crate) const fn is_inflight(&self) -> bool {
        !matches!(self, Self::Committed)
    }

    /// Returns the in-flight proposal.
    pub(crate) const fn sent(&self) -> Option<&IsrProposal> {
        match self {
            Self::Committed => None,
            Self::PendingExpand { sent, .. } | Self::PendingShrink { sent } => Some(sent),
        }
    }
}
