//! The model of one partition: what was committed, acknowledged and consumed, and whether the
//! faults so far make data loss expected.

use klamm_sorted::SortedSet;
use std::ops::Range;
use std::sync::Arc;

use klamm_common::{NodeId, TopicPartition};
use klamm_metadata::{LeaderRecoveryState, PartitionRegistration};
use klamm_sorted::SortedMap;
use klamm_wire::Uuid;

use super::{Entry, LogModel, NewestByKey, Replica, Txns};
use crate::invariant::exemption::Exemption;

/// A topic's retention settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Retention {
    /// Whether `cleanup.policy` includes `delete`.
    pub(crate) deletes: bool,
    /// `retention.ms`. Negative means unlimited.
    pub(crate) ms: i64,
    /// `retention.bytes`. Negative means unlimited.
    pub(crate) bytes: i64,
}

/// A batch that a broker acknowledged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Ack {
    /// The batch as sent, at the offsets given in the response.
    pub(crate) entry: Entry,
    /// `acks`: 1 or -1.
    pub(crate) level: i16,
    /// The broker that acknowledged it.
    pub(crate) by: NodeId,
}

/// The model of one partition.
#[derive(Debug, Clone)]
pub(crate) struct Partition {
    pub(crate) name: TopicPartition,
    pub(crate) topic_id: Uuid,
    /// The metadata offset after the record that created the partition.
    pub(crate) created_at: i64,
    /// The registration committed by the controller, or `None` once the topic is deleted.
    pub(crate) registration: Option<Arc<PartitionRegistration>>,
    /// The smaller of `min.insync.replicas` and the replica count, according to the controller.
    pub(crate) min_isr: usize,
    /// The value of `min_isr` before it was raised, until the committed records are on as many
    /// replicas as the new value requires.
    pub(crate) earlier_min_isr: Option<usize>,
    /// Whether a leader may be elected from outside the ISR and the ELR.
    pub(crate) unclean_allowed: bool,
    /// Whether eligible leader replicas are enabled (KIP-966).
    pub(crate) elr_enabled: bool,
    /// Whether the durability guarantee of eligible leader replicas is checked.
    pub(crate) elr_guaranteed: bool,
    /// The highest high watermark reached by a leader that the controller considered current.
    pub(crate) committed_end: i64,
    /// The highest high watermark reached by any leader, including stale ones.
    pub(crate) max_leader_hw: i64,
    /// The batches that were below `committed_end` when it was reached.
    pub(crate) committed: LogModel,
    /// The gaps in `committed`: offsets that a stale leader committed and that were deleted before
    /// a current leader had them.
    pub(crate) unobserved: Vec<Range<i64>>,
    /// The broker that appended records in each leader epoch.
    pub(crate) writers: SortedMap<i32, NodeId>,
    /// The acknowledged batches.
    pub(crate) acked: Vec<Ack>,
    /// The batches returned to consumers, by base offset.
    pub(crate) consumed: SortedMap<i64, Entry>,
    /// The largest latest offset returned by ListOffsets in each leader epoch.
    pub(crate) reported_latest_offsets: SortedMap<i32, i64>,
    /// The leader epoch of the last expected loss. Offsets reported by leaders of earlier epochs
    /// belong to a discarded history.
    pub(crate) last_loss_epoch: i32,
    pub(crate) replicas: SortedMap<NodeId, Replica>,
    /// The reason why a leader without all committed records was elected, in a case that Kafka
    /// allows. Reset to `None` once the partition has recovered.
    pub(crate) loss_exemption: Option<Exemption>,
    /// The removed replicas that were down with lost records when the partition recovered, each
    /// with the value of `loss_exemption` at that time.
    pub(crate) absent_with_lost_records: SortedMap<NodeId, Exemption>,
    /// The brokers that lost power since they last had all committed records.
    pub(crate) lost_power: SortedSet<NodeId>,
    /// The log end offset with which a broker lost power, by its id and its leader epoch.
    pub(crate) ends_at_power_loss: SortedMap<(NodeId, i32), i64>,
    /// The leader and leader epoch whose log was last searched for acknowledged and consumed
    /// batches.
    pub(crate) last_checked_leader: Option<(NodeId, i32)>,
    /// For each producer with committed records: its epoch, its last sequence number, and that
    /// record's offset.
    pub(crate) producers: SortedMap<i64, (i16, i32, i64)>,
    pub(crate) retention: Retention,
    /// The highest offset given in a DeleteRecords request.
    pub(crate) delete_requested: i64,
    /// The newest record of each key, if the partition is compacted.
    pub(crate) newest: NewestByKey,
    /// The transactions in the committed part of the log.
    pub(crate) txns: Txns,
}

impl Partition {
    pub(crate) const fn new(name: TopicPartition, topic_id: Uuid) -> Self {
        Self {
            name,
            topic_id,
            created_at: 0,
            registration: None,
            min_isr: 1,
            earlier_min_isr: None,
            unclean_allowed: false,
            elr_enabled: true,
            elr_guaranteed: true,
            committed_end: 0,
            max_leader_hw: 0,
            committed: LogModel::EMPTY,
            unobserved: Vec::new(),
            writers: SortedMap::new(),
            acked: Vec::new(),
            consumed: SortedMap::new(),
            reported_latest_offsets: SortedMap::new(),
            last_loss_epoch: 0,
            replicas: SortedMap::new(),
            loss_exemption: None,
            absent_with_lost_records: SortedMap::new(),
            lost_power: SortedSet::new(),
            ends_at_power_loss: SortedMap::new(),
            last_checked_leader: None,
            producers: SortedMap::new(),
            retention: Retention { deletes: false, ms: -1, bytes: -1 },
            delete_requested: 0,
            newest: NewestByKey::EMPTY,
            txns: Txns::EMPTY,
        }
    }

    /// Returns the leader chosen by the controller, if it is running and knows that it is the
    /// leader.
    pub(crate) fn current_leader(&self) -> Option<(NodeId, &Replica)> {
        let registration = self.registration.as_ref()?;
        let replica = self.replicas.get(&registration.leader)?;
        let current = replica.running
            && replica.view.leading.is_some()
            && replica.view.leader_epoch == registration.leader_epoch;
        current.then_some((registration.leader, replica))
    }

    /// Returns `true` if the partition exists and the controller has chosen no leader.
    pub(crate) fn is_offline(&self) -> bool {
        self.registration.as_ref().is_some_and(|registration| !registration.has_leader())
    }

    /// Returns `true` if compaction may remove records.
    pub(crate) fn is_compacted(&self) -> bool {
        self.replicas.values().any(|replica| replica.view.compacted)
    }

    /// Returns `true` if compaction removed committed batches in `from..to`.
    pub(crate) fn has_compaction_gaps(&self, from: i64, to: i64) -> bool {
        let mut next = from;
        let is_complete = self.committed.range(from, to).iter().all(|entry| {
            let follows = entry.base <= next;
            next = entry.last + 1;
            follows
        });
        self.is_compacted() && !(is_complete && next >= to)
    }

    /// Iterates over the running replicas in the ISR and the ELR.
    pub(crate) fn candidates(&self) -> impl Iterator<Item = (NodeId, &Replica)> {
        let registration = self.registration.as_deref();
        let ids = registration.into_iter().flat_map(|r| r.isr.iter().chain(&r.elr));
        ids.filter_map(|id| Some((*id, self.replicas.get(id)?))).filter(|(_, replica)| replica.running)
    }

    /// Returns the reason why Kafka currently does not guarantee durability, or `None` if it does.
    pub(crate) fn loss_cause(&self) -> Option<Exemption> {
        let lost_power = self.lost_power.len() >= self.durable_min_isr() || self.lost_last_member().is_some();
        self.loss_exemption.or_else(|| lost_power.then_some(Exemption::PowerLosses))
    }

    /// Returns the lowest `min_isr` that a committed record may still rely on. Raising
    /// `min.insync.replicas` does not replicate the records that were acknowledged before.
    pub(crate) fn durable_min_isr(&self) -> usize {
        self.earlier_min_isr.map_or(self.min_isr, |earlier| earlier.min(self.min_isr))
    }

    /// Returns the last ISR member if it lost power and the ELR guarantee does not apply.
    fn lost_last_member(&self) -> Option<NodeId> {
        let [last] = self.registration.as_ref()?.isr[..] else { return None };
        (!self.elr_guaranteed && self.lost_power.contains(&last)).then_some(last)
    }

    /// Truncates the model of a replica's log to `offset`, as the replica did.
    pub(crate) fn truncate_replica(&mut self, node: NodeId, offset: i64) {
        if let Some(replica) = self.replicas.get_mut(&node) {
            let batch = replica.log.at(offset).map_or(offset, |entry| entry.base);
            replica.skipped_marker |= self.committed.range(batch, offset).iter().any(|entry| entry.control);
            replica.log.truncate(offset);
            replica.matches_to = replica.matches_to.min(replica.log.end());
            // A log truncated below its start offset restarts there (`UnifiedLog.truncateTo`), and
            // later batches count again.
            replica.epochs.log_start = replica.epochs.log_start.min(offset);
            replica.prune_tolerated();
        }
    }

    /// Updates the offset up to which each replica's log matches the committed log. Offsets whose
    /// committed records are unknown count as matching.
    pub(crate) fn compare_replicas(&mut self) {
        let sparse = self.is_compacted();
        let leader = self.current_leader().map(|(id, _)| id);
        let (committed, committed_end) = (&self.committed, self.committed_end);
        for (id, replica) in self.replicas.iter_mut().filter(|(_, replica)| replica.running) {
            let mut from = replica.matches_to.max(replica.start_offset());
            let to = committed_end.min(replica.log.end());
            while from < to {
                let differs = match leader == Some(*id) {
                    true => replica.log.first_difference(committed, from, to, sparse),
                    false => replica.differs_from_committed(committed, from, to, sparse),
                };
                replica.matches_to = differs.unwrap_or(to);
                let gap = differs.and_then(|offset| self.unobserved.iter().find(|gap| gap.contains(&offset)));
                let Some(gap) = gap else { break };
                from = gap.end.min(to);
                replica.matches_to = from;
            }
        }
        let is_complete = |replica: &Replica| replica.running && replica.matches_to >= committed_end;
        // Only a current leader shows which of the records that a stale leader committed are lost.
        let may_lack_more = |replica: &Replica| leader.is_none() && replica.end_offset() < self.max_leader_hw;
        let has_recovered = |replica: &Replica| is_complete(replica) && !may_lack_more(replica);
        self.lost_power.retain(|id| !self.replicas.get(id).is_some_and(has_recovered));
        for replica in self.replicas.values_mut().filter(|replica| is_complete(replica)) {
            replica.after_loss = false;
        }
        if self.earlier_min_isr.is_some()
            && self.current_leader().is_some_and(|(_, leader)| leader.view.effective_min_isr >= self.min_isr)
            && self.candidates().filter(|(_, replica)| is_complete(replica)).count() >= self.min_isr
        {
            self.earlier_min_isr = None;
        }
    }

    /// Advances `committed_end` to the current leader's high watermark. Returns `true` if it moved.
    pub(crate) fn advance_high_watermark(&mut self) -> bool {
        let leaders =
            self.replicas.values().filter(|replica| replica.running && replica.view.leading.is_some());
        let max_leader_hw = leaders.map(|leader| leader.view.high_watermark).max();
        self.max_leader_hw = self.max_leader_hw.max(max_leader_hw.unwrap_or(0));
        let Some((id, leader)) = self.current_leader() else { return false };
        let reached = leader.view.high_watermark;
        if reached <= self.committed_end {
            return false;
        }
        let committed: Vec<_> = leader.log.range(self.committed_end, reached).to_vec();
        let deleted = self.committed_end..leader.view.log_start.min(reached);
        if !deleted.is_empty() {
            self.unobserved.push(deleted);
        }
        for entry in committed {
            if entry.base >= self.committed.end() {
                self.committed.push(entry);
            }
        }
        let before = std::mem::replace(&mut self.committed_end, reached);
        if let Some(leader) = self.replicas.get_mut(&id)
            && leader.matches_to >= before
        {
            leader.matches_to = reached;
        }
        true
    }

    /// Adopts the leader's log as the committed log after an expected loss. Returns the lost
    /// offsets.
    pub(crate) fn rebase(&mut self) -> Option<Range<i64>> {
        let (_, leader) = self.current_leader()?;
        if leader.matches_to >= self.committed_end || leader.view.log_start >= self.committed_end {
            return None;
        }
        let (from, to) = (leader.matches_to, self.committed_end);
        self.last_loss_epoch = leader.view.leader_epoch;
        self.committed.truncate(from);
        let from = self.committed.end().min(from);
        (self.committed_end, self.max_leader_hw) = (from, from);
        self.unobserved.iter_mut().for_each(|gap| gap.end = gap.end.min(from));
        self.consumed.retain(|_, entry| entry.last < from);
        self.reported_latest_offsets.clear();
        self.acked.retain(|ack| ack.level != -1 || ack.entry.last < from);
        for replica in self.replicas.values_mut() {
            replica.matches_to = replica.matches_to.min(from);
        }
        self.producers.clear();
        self.newest.reset_to(from);
        self.newest.exempt_epochs_before(self.last_loss_epoch);
        for entry in self.committed.entries() {
            // Markers and a coordinator's transactional offset commits have no sequence number.
            if entry.producer_id >= 0 && entry.sequence >= 0 {
                let last = entry.sequence.wrapping_add((entry.last - entry.base) as i32);
                self.producers.insert(entry.producer_id, (entry.producer_epoch, last, entry.last));
            }
        }
        Some(from..to)
    }

    /// While loss is expected, discards the acknowledged and consumed batches that a new leader
    /// does not have, because a stale leader may have acknowledged them. Returns a description of
    /// what was lost.
    ///
    /// Each new leader's log is searched once, and again when loss stops being expected
    /// (`loss_window_ended`). Offset commits and transactions are acknowledged without a Produce
    /// request, so a stale leader's high watermark is used to determine which of those it
    /// committed.
    pub(crate) fn discard_lost(&mut self, loss_window_ended: bool) -> Option<String> {
        let (id, leader) = self.current_leader()?;
        let now = Some((id, leader.view.leader_epoch));
        if !loss_window_ended && now == self.last_checked_leader {
            return None;
        }
        let (log, start) = (leader.log.clone(), leader.view.log_start);
        // A batch that is missing within a compacted log, or has a new CRC there, was compacted.
        let is_compacted = self.is_compacted();
        let end = leader.view.log_end;
        let was_removed = |entry: &Entry| {
            entry.base < start
                || is_compacted
                    && entry.last < end
                    && log
                        .at(entry.base)
                        .is_none_or(|kept| (kept.base, kept.last) == (entry.base, entry.last))
        };
        self.last_checked_leader = now;
        let (acked, consumed) = (self.acked.len(), self.consumed.len());
        self.acked.retain(|ack| {
            ack.level != -1
                || was_removed(&ack.entry)
                || log.at(ack.entry.base).is_some_and(|entry| entry.is_same_send(&ack.entry))
        });
        self.consumed.retain(|base, fetched| was_removed(fetched) || log.at(*base) == Some(fetched));
        let (acked, consumed) = (acked - self.acked.len(), consumed - self.consumed.len());
        let committed = self.max_leader_hw - log.end().max(start);
        self.max_leader_hw = self.max_leader_hw.min(log.end().max(start));
        (acked > 0 || consumed > 0 || committed > 0).then(|| {
            let committed = committed.max(0);
            format!(
                "lost {acked} acknowledged batches, {consumed} consumed batches, and {committed} \
                 records that a stale leader committed"
            )
        })
    }

    /// Clears the unclean election once every replica is in sync and has all committed records. It
    /// is not cleared while a broker that was removed from the replica set, and does not know it
    /// yet, can still serve the lost records, nor without a leader whose log shows what was lost.
    pub(crate) fn clear_unclean_if_recovered(&mut self) {
        let Some(registration) = self.registration.as_ref().filter(|_| self.loss_exemption.is_some()) else {
            return;
        };
        let is_complete = |id: &NodeId| {
            registration.isr.contains(id)
                && self.replicas.get(id).is_some_and(|replica| {
                    replica.running
                        && replica.view.high_watermark == self.committed_end
                        && replica.matches_to >= self.committed_end
                })
        };
        let agrees = |replica: &Replica| {
            let high_watermark = replica.view.high_watermark;
            !replica.running || high_watermark <= self.committed_end.min(replica.matches_to)
        };
        // Followers can differ from a leader's early writes, which shows once they are committed.
        let is_settled =
            |leader: &Replica| leader.early_writes.iter().all(|entry| entry.last < self.committed_end);
        if registration.leader_recovery_state == LeaderRecoveryState::Recovered
            && self.current_leader().is_some_and(|(_, leader)| is_settled(leader))
            && registration.replicas.iter().all(is_complete)
            && self.replicas.values().all(agrees)
            && let Some(cause) = self.loss_exemption.take()
        {
            let diverged = self.replicas.iter().filter(|(_, it)| it.matches_to < it.view.high_watermark);
            self.absent_with_lost_records.extend(diverged.map(|(id, _)| (*id, cause)));
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::invariant::fixture::{FOLLOWER, LEADER, healthy, registration, replica_mut};

    #[test]
    fn raised_min_isr_protects_records_only_once_they_are_replicated() {
        let survives_power_loss = |isr: &[_], known_to_leader| {
            let mut partition = healthy();
            partition.earlier_min_isr = Some(1);
            registration(&mut partition).isr = isr.to_vec();
            replica_mut(&mut partition, LEADER).view.effective_min_isr = known_to_leader;
            partition.compare_replicas();
            partition.lost_power.insert(LEADER);
            partition.loss_cause().is_none()
        };
        assert!(survives_power_loss(&[LEADER, FOLLOWER], 2));
        assert!(!survives_power_loss(&[LEADER], 2));
        assert!(!survives_power_loss(&[LEADER, FOLLOWER], 1), "the leader still commits alone");
    }

    #[test]
    fn records_committed_by_stale_leader_are_reported_as_lost() {
        let mut partition = healthy();
        registration(&mut partition).leader_epoch = 1;
        let stale = replica_mut(&mut partition, LEADER);
        (stale.view.high_watermark, stale.view.log_end) = (12, 12);
        partition.advance_high_watermark();
        assert_eq!((partition.committed_end, partition.max_leader_hw), (10, 12));
        registration(&mut partition).leader = FOLLOWER;
        let leading = replica_mut(&mut partition, LEADER).view.leading.take();
        let next = replica_mut(&mut partition, FOLLOWER);
        (next.view.leading, next.view.leader_epoch) = (leading, 1);
        assert!(partition.clone().rebase().is_none(), "no record that is known to be committed was lost");
        let lost = partition.discard_lost(false).expect("two records are lost");
        assert!(lost.contains("and 2 records that a stale leader committed"), "{lost}");
        assert_eq!(partition.discard_lost(true), None, "once");
    }
}
