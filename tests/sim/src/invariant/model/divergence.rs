//! Detects the cases in which Kafka lets replicas diverge, which the [parent module](super) lists.

use klamm_common::NodeId;

use super::{Entry, Partition, Replica};
use crate::invariant::exemption::Exemption;

impl Partition {
    /// Iterates over the exemptions under which replicas currently differ from the committed log.
    pub(crate) fn tolerated_divergence(&self) -> impl Iterator<Item = Exemption> {
        let of_replica = |replica: &Replica| {
            [
                (!replica.early_writes.is_empty(), Exemption::UnregisteredLeaderWrite),
                (!replica.kept_in_gap.is_empty(), Exemption::DivergenceInCompactedGap),
                (!replica.kept_below_start.is_empty(), Exemption::DivergenceBelowLogStart),
                (replica.start_offset() > replica.view.log_start, Exemption::RestoredRecords),
            ]
        };
        let unobserved = (!self.unobserved.is_empty(), Exemption::RemovedByStaleLeader);
        let all = self.replicas.values().flat_map(of_replica).chain([unobserved]);
        all.filter_map(|(applies, exemption)| applies.then_some(exemption))
    }

    /// Records the batches that a follower keeps in a gap of its leader's log. The follower's log
    /// ended at `end`, and it continues fetching from there.
    ///
    /// A leader that replicated a compacted log knows an epoch only from its first remaining batch
    /// (`UnifiedLog.appendAsFollower`). It assumes that the previous epoch lasted until that
    /// offset, so the follower's log does not appear to diverge
    /// (`LeaderEpochFileCache.endOffsetFor`).
    pub(crate) fn track_kept_in_gap(&mut self, node: NodeId, end: i64) {
        if !self.is_compacted() {
            return;
        }
        let Some((leader_id, leader)) = self.current_leader() else { return };
        let Some(replica) = self.replicas.get(&node).filter(|_| node != leader_id) else { return };
        let is_gap = |entry: &&Entry| leader.log.range(entry.base, entry.last + 1).is_empty();
        let lasted = |entry: &&Entry| {
            let epochs = &leader.view.epochs;
            let (earlier, later) =
                epochs.split_at(epochs.partition_point(|cached| cached.epoch <= entry.epoch));
            // An epoch before all cached ones lasts until the first, and the last one never ends.
            earlier.last().is_none_or(|cached| cached.epoch == entry.epoch)
                && later.first().is_none_or(|next| entry.last < next.start_offset)
        };
        let own = replica.log.range(replica.matches_to.max(replica.start_offset()), end).iter();
        let own = own.filter(|entry| entry.last < leader.log.end());
        let new = own.filter(|entry| !replica.kept_in_gap.contains(entry));
        let new: Vec<_> = new.filter(is_gap).filter(lasted).copied().collect();
        if let Some(replica) = self.replicas.get_mut(&node) {
            replica.kept_in_gap.extend(new);
        }
    }

    /// Treats a follower's records as deleted if they diverge at offsets that its leader had
    /// deleted before a crash restored them.
    ///
    /// The leader can have divergent records or a gap there (`LocalLog.truncateTo`), which the
    /// follower copies (`UnifiedLog.appendAsFollower`). Its epoch cache no longer covers those
    /// offsets, so it also does not make the follower truncate them
    /// (`LeaderEpochFileCache.endOffsetFor`).
    pub(crate) fn track_restored_offsets(&mut self, node: NodeId) {
        let Some(replica) = self.replicas.get(&node) else { return };
        let Some(leader) = self.replicas.get(&replica.view.leader) else { return };
        let from = replica.matches_to.max(replica.start_offset()).max(leader.view.log_start);
        let to = leader.start_offset().min(replica.log.end());
        if from < to
            && replica.log.first_difference(&self.committed, from, to, replica.view.compacted).is_some()
            && let Some(replica) = self.replicas.get_mut(&node)
        {
            replica.epochs.log_start = to;
        }
    }

    /// Records the divergent batches that followers keep below their leader's log start offset.
    ///
    /// For an epoch that is older than any in its cache, a leader returns the start of its cache as
    /// the end offset (`LeaderEpochFileCache.endOffsetFor`), so the follower truncates no further.
    /// It can join the ISR (`Partition.isFollowerInSync`) before a fetch response advances its log
    /// start offset.
    pub(crate) fn track_kept_below_start(&mut self) {
        let Some((leader_id, leader)) = self.current_leader() else { return };
        let Some(oldest) = leader.view.epochs.first().map(|cached| cached.epoch) else { return };
        let (leader_epoch, start) = (leader.view.leader_epoch, leader.view.log_start);
        for (id, replica) in self.replicas.iter_mut() {
            let from = replica.matches_to.max(replica.start_offset());
            if from >= start || *id == leader_id || replica.view.leader_epoch != leader_epoch {
                continue;
            }
            for entry in replica.log.range(from, start) {
                if entry.last < start
                    && entry.epoch < oldest
                    && self.committed.at(entry.base).is_none_or(|committed| committed.epoch != entry.epoch)
                    && !replica.kept_below_start.contains(entry)
                {
                    replica.kept_below_start.push(*entry);
                }
            }
        }
    }

    /// Detects a new leader whose log differs from the committed one in batches that were tolerated
    /// while it was a follower. The records committed at those offsets are lost.
    pub(crate) fn detect_divergent_leader(&mut self) {
        let Some((id, leader)) = self.current_leader() else { return };
        let differs = |entry: &&Entry| {
            let end = self.committed_end.min(entry.last + 1);
            leader.log.first_difference(&self.committed, entry.base, end, self.is_compacted()).is_some()
        };
        let early = leader.early_writes.iter().find(differs).map(|entry| entry.base);
        let kept = leader.kept_in_gap.iter().find(differs).map(|entry| entry.base);
        let remaining = leader.kept_below_start.iter().filter(|entry| entry.last >= leader.start_offset());
        let below_start = remaining.filter(differs).map(|entry| entry.base).min();
        let Some(first) = early.into_iter().chain(kept).chain(below_start).min() else { return };
        self.loss_exemption = Some(match (early, below_start) {
            (Some(_), _) => Exemption::UnregisteredLeaderWrite,
            (None, Some(_)) => Exemption::DivergenceBelowLogStart,
            (None, None) => Exemption::DivergenceInCompactedGap,
        });
        if let Some(leader) = self.replicas.get_mut(&id) {
            leader.matches_to = leader.matches_to.min(first);
        }
    }

    /// Returns `true` if the leader's last stable offset is stuck at its log start offset because
    /// of a transaction that is open only in its own deleted records. As a follower, it never
    /// received the marker, or kept a divergent batch of the transaction.
    pub(crate) fn has_divergent_open_transaction(&self) -> bool {
        let Some((_, leader)) = self.current_leader() else { return false };
        let start = leader.view.log_start;
        if leader.view.last_stable != start
            || leader.view.high_watermark <= start
            || self.txns.first_open().is_some_and(|first| first <= start)
        {
            return false;
        }
        leader.skipped_marker
            || leader.kept_below_start.iter().any(|kept| {
                let replaced = self.committed.range(kept.base, kept.last + 1);
                kept.transactional || replaced.iter().any(|entry| entry.control)
            })
    }

    /// Detects a leader candidate that lacks committed records, because the leader discarded the
    /// proposal that added it to the ISR. Electing that candidate loses the records.
    pub(crate) fn detect_forgotten_candidate(&mut self) {
        let Some(registration) = &self.registration else { return };
        let committed_without_candidate = |leader: &Replica| {
            let forgotten = leader.forgotten_members.iter();
            forgotten
                .filter(|id| registration.isr.contains(id) || registration.elr.contains(id))
                .filter_map(|id| self.replicas.get(id))
                .any(|candidate| candidate.end_offset() < leader.view.high_watermark)
        };
        if self.replicas.values().any(committed_without_candidate) {
            self.loss_exemption = Some(Exemption::DiscardedIsrProposal);
        }
    }

    /// Detects an ELR member that lacks committed records, because the leader does not know yet
    /// that `min.insync.replicas` was raised above the size of its ISR.
    pub(crate) fn detect_outdated_min_isr(&mut self) {
        let (Some(registration), Some((_, leader))) = (&self.registration, self.current_leader()) else {
            return;
        };
        let mut eligible = registration.elr.iter().filter_map(|id| self.replicas.get(id));
        if (leader.view.effective_min_isr..self.min_isr).contains(&leader.view.isr.len())
            && eligible.any(|candidate| candidate.end_offset() < leader.view.high_watermark)
        {
            self.loss_exemption = Some(Exemption::LateMinIsrChange);
        }
    }

    /// Detects a stale leader that has committed records which the current leader lacks, because
    /// that and enough other followers lost power after they had replicated them.
    pub(crate) fn detect_fetch_before_power_loss(&mut self) {
        if self.ends_at_power_loss.is_empty() || self.loss_cause().is_some() {
            return;
        }
        let Some((current_id, current)) = self.current_leader() else { return };
        let has_committed_lost_records = |stale: &Replica| {
            let view = &stale.view;
            let is_stale_leader =
                stale.running && view.leading.is_some() && view.leader_epoch < current.view.leader_epoch;
            let lost_power_with_them = |id: NodeId| {
                let end = self.ends_at_power_loss.get(&(id, view.leader_epoch));
                end.is_some_and(|end| *end >= view.high_watermark)
            };
            let from = view.log_start.max(current.view.log_start);
            is_stale_leader
                && lost_power_with_them(current_id)
                && view.isr.iter().filter(|id| lost_power_with_them(**id)).count() >= self.durable_min_isr()
                && from < view.high_watermark
                && stale.differs_from(current, from, view.high_watermark, view.compacted).is_some()
        };
        if self.replicas.values().any(has_committed_lost_records) {
            self.loss_exemption = Some(Exemption::FetchBeforePowerLoss);
        }
    }

    /// Detects a removed replica that was assigned again while it was down, and returns with
    /// records that an earlier election lost.
    pub(crate) fn detect_returned_replica(&mut self) {
        self.absent_with_lost_records.retain(|id, cause| {
            let has_returned = self.replicas.get(id).is_some_and(|replica| replica.running);
            if has_returned {
                self.loss_exemption = Some(*cause);
            }
            !has_returned
        });
    }
}
