//! ISR expansion and shrinking, and the handling of AlterPartition results (KIP-497, KIP-841,
//! KIP-903).

use klamm_common::{LegacyBehavior, LegacyBehaviors, NodeId};
use klamm_metadata::{ClusterImage, LeaderRecoveryState};
use klamm_wire::ErrorCode;

use crate::replication::partition::proposal::{IsrProposal, IsrState};
use crate::replication::partition::replica::Replica;
use crate::replication::partition::{Changes, LeaderEnv, LeaderState, Partition};

/// Whether a replica may join the ISR: not fenced, not shutting down, and fetching with its
/// registered broker epoch.
pub(crate) fn is_eligible(cluster: &ClusterImage, replica: &Replica, legacy: LegacyBehaviors) -> bool {
    let Some(stored) = replica.broker_epoch else { return false };
    (cluster.is_active(replica.id) || legacy.on(LegacyBehavior::NoIsrFencing))
        && (stored == -1 || cluster.epoch(replica.id) == Some(stored))
}

impl Partition {
    /// Whether a replica is in the maximal ISR: committed, or proposed to join.
    pub(crate) fn in_maximal_isr(&self, id: NodeId) -> bool {
        let state = self.leader_state.as_ref().map(|l| &l.isr_state);
        if self.legacy.on(LegacyBehavior::NoMaximalIsr) {
            let kept =
                state.and_then(IsrState::sent).is_none_or(|sent| sent.isr.iter().any(|(m, _)| *m == id));
            return kept && self.isr.contains(&id);
        }
        self.isr.contains(&id)
            || matches!(state, Some(IsrState::PendingExpand { replica, .. }) if *replica == id)
    }

    /// Returns the size of the maximal ISR.
    pub(crate) fn maximal_isr_len(&self) -> usize {
        let Some(state) = &self.leader_state else { return self.isr.len() };
        match &state.isr_state {
            IsrState::PendingExpand { .. } if !self.legacy.on(LegacyBehavior::NoMaximalIsr) => {
                self.isr.len() + 1
            }
            IsrState::PendingShrink { sent } if self.legacy.on(LegacyBehavior::NoMaximalIsr) => {
                sent.isr.len()
            }
            _ => self.isr.len(),
        }
    }

    /// Returns `min.insync.replicas`, capped at the number of replicas.
    pub(crate) fn effective_min_isr(&self) -> usize {
        let configured = usize::try_from(self.log.config().min_insync_replicas).unwrap_or(1);
        if self.legacy.on(LegacyBehavior::StrictMinIsr) {
            configured.min(self.replicas.len())
        } else {
            configured
        }
    }

    /// Whether the committed ISR is smaller than `min.insync.replicas`.
    pub(crate) fn is_under_min_isr(&self) -> bool {
        self.isr.len() < self.effective_min_isr()
    }

    /// Proposes adding `follower` to the ISR after its fetch, if it is in sync and eligible
    /// (`Partition.maybeExpandIsr`).
    pub(crate) fn maybe_expand_isr(&mut self, follower: NodeId, env: LeaderEnv<'_>) -> Option<IsrProposal> {
        let state = self.leader_state.as_ref()?;
        if state.isr_state.is_inflight() || self.isr.contains(&follower) {
            return None;
        }
        let replica = state.remote(follower)?;
        if replica.log_end_offset < self.needed_to_join(state)
            || !is_eligible(env.cluster, replica, self.legacy)
        {
            return None;
        }
        let mut isr = self.isr.clone();
        isr.push(follower);
        let sent = self.proposal(&isr, env);
        self.leader_state.as_mut()?.isr_state =
            IsrState::PendingExpand { replica: follower, sent: sent.clone() };
        Some(sent)
    }

    /// Returns the log end offset that a follower needs to join the ISR: at least the high
    /// watermark and the start offset of the leader epoch.
    pub(crate) fn needed_to_join(&self, state: &LeaderState) -> i64 {
        let high_watermark = self.log.high_watermark();
        match self.legacy.on(LegacyBehavior::IsrExpandHwOnly) {
            true => high_watermark,
            false => high_watermark.max(state.epoch_start_offset),
        }
    }

    /// Proposes removing lagging members from the ISR (`Partition.maybeShrinkIsr`), unless another
    /// proposal is in flight.
    pub(crate) fn maybe_shrink_isr(&mut self, env: LeaderEnv<'_>) -> Option<IsrProposal> {
        let state = self.leader_state.as_ref()?;
        if state.isr_state.is_inflight() {
            return None;
        }
        let log_end = self.log.log_end_offset();
        let stays = |id: &NodeId| {
            *id == env.me
                || state.remote(*id).is_some_and(|r| r.is_caught_up(log_end, env.now_ms, env.max_lag_ms))
        };
        let isr: Vec<NodeId> = self.isr.iter().copied().filter(stays).collect();
        if isr.len() == self.isr.len() {
            return None;
        }
        let sent = self.proposal(&isr, env);
        self.leader_state.as_mut()?.isr_state = IsrState::PendingShrink { sent: sent.clone() };
        if self.legacy.on(LegacyBehavior::NoMaximalIsr) {
            self.maybe_increment_high_watermark(env);
        }
        Some(sent)
    }

    fn proposal(&self, isr: &[NodeId], env: LeaderEnv<'_>) -> IsrProposal {
        let epoch = |id: NodeId| {
            if id == env.me {
                env.my_epoch
            } else {
                let remote = self.leader_state.as_ref().and_then(|l| l.remote(id));
                remote.and_then(|r| r.broker_epoch).unwrap_or(-1)
            }
        };
        IsrProposal {
            leader_epoch: self.leader_epoch,
            partition_epoch: self.partition_epoch,
            leader_recovery_state: self.leader_recovery_state,
            isr: isr.iter().map(|id| (*id, epoch(*id))).collect(),
        }
    }

    /// Handles the controller's rejection of a proposal. Returns `true` if it should be retried.
    pub(crate) fn on_alter_partition_error(&mut self, sent: &IsrProposal, error: ErrorCode) -> bool {
        let Some(state) = self.leader_state.as_mut().filter(|l| l.isr_state.sent() == Some(sent)) else {
            return false;
        };
        self.metrics.failed_isr_updates += 1;
        match error {
            // These errors mean that the epochs are current and nothing was applied.
            ErrorCode::OperationNotAttempted | ErrorCode::IneligibleReplica => {
                state.isr_state = IsrState::Committed;
                self.changes.add(Changes::ISR);
                false
            }
            // The local state is stale. The proposal stays pending until new metadata arrives.
            ErrorCode::UnknownTopicOrPartition
            | ErrorCode::UnknownTopicId
            | ErrorCode::FencedLeaderEpoch
            | ErrorCode::InvalidUpdateVersion
            | ErrorCode::InvalidRequest
            | ErrorCode::NewLeaderElected => false,
            _ => true,
        }
    }

    /// Handles a proposal that the controller committed, or that already matched its state.
    pub(crate) fn on_alter_partition_success(
        &mut self,
        sent: &IsrProposal,
        leader_epoch: i32,
        partition_epoch: i32,
        isr: Vec<NodeId>,
        recovery: LeaderRecoveryState,
        env: LeaderEnv<'_>,
    ) {
        let Some(state) = self.leader_state.as_mut().filter(|l| l.isr_state.sent() == Some(sent)) else {
            return;
        };
        if leader_epoch != self.leader_epoch || partition_epoch < self.partition_epoch {
            self.metrics.failed_isr_updates += 1;
            return;
        }
        let previous = std::mem::replace(&mut state.isr_state, IsrState::Committed);
        self.metrics.record_isr_change(&previous, &isr);
        self.changes.add(Changes::ISR);
        self.isr = isr.into();
        self.leader_recovery_state = recovery;
        self.partition_epoch = partition_epoch;
        // The ISR may have shrunk to just the leader.
        self.maybe_increment_high_watermark(env);
    }
}
