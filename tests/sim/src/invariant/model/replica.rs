//! The model of one replica: its log, its reported state, and its tolerated divergence.

use klamm_broker::ReplicaView;
use klamm_common::NodeId;
use klamm_log::EpochEntry;
use klamm_sorted::SortedSet;

use super::{Entry, LogModel};

/// The model of one replica, including its entire log.
#[derive(Debug, Clone)]
pub(crate) struct Replica {
    /// Whether the broker is running and has registered in this incarnation.
    pub(crate) running: bool,
    /// The state that the replica reports.
    pub(crate) view: ReplicaView,
    pub(crate) log: LogModel,
    /// The offset below which the log is known to match the committed log.
    pub(crate) matches_to: i64,
    /// The highest high watermark that the replica had for records that it still has, across all
    /// incarnations of the broker.
    pub(crate) highest_watermark: i64,
    /// Whether the broker lost power and the replica has not caught up since.
    pub(crate) after_loss: bool,
    /// The history of the leader epoch cache, across all incarnations of the broker.
    pub(crate) epochs: EpochHistory,
    /// The log end offset when the replica last loaded its producer state from a snapshot, at
    /// broker startup or on truncation. `None` until the replica is observed in the broker's new
    /// incarnation.
    pub(crate) reloaded: Option<i64>,
    /// The producers that the log knew when it last loaded a snapshot (see `reloaded`).
    pub(crate) known: SortedSet<i64>,
    /// Batches that the broker wrote as leader according to stale metadata, before it registered.
    pub(crate) early_writes: Vec<Entry>,
    /// Batches that the replica kept in a gap of its leader's compacted log.
    pub(crate) kept_in_gap: Vec<Entry>,
    /// Divergent batches that the replica kept below its leader's log start offset.
    pub(crate) kept_below_start: Vec<Entry>,
    /// Whether the replica ever truncated into a batch, and so skipped a committed marker.
    pub(crate) skipped_marker: bool,
    /// Brokers that the replica proposed for the ISR and no longer waits for, because it discarded
    /// the proposal.
    pub(crate) forgotten_members: Vec<NodeId>,
}

impl Replica {
    /// Builds the model of a replica from scratch. Used when the replica is first observed, and for
    /// as long as its broker is not registered.
    ///
    /// `old` is the previous model, from this or an earlier incarnation. `lost_power` is set if the
    /// last incarnation ended in a power loss. `known` are the producers that the log knows.
    pub(crate) fn rebuild(
        old: Option<&Self>,
        running: bool,
        lost_power: bool,
        view: ReplicaView,
        log: LogModel,
        known: SortedSet<i64>,
    ) -> Self {
        let old_end = old.map_or(0, |old| old.log.end());
        let is_new_incarnation = old.is_none_or(|old| old.reloaded.is_none());
        // Restarting again or being observed again does not count as catching up after a loss.
        let after_loss =
            old.is_some_and(|old| old.after_loss) || is_new_incarnation && lost_power && log.end() < old_end;
        let mut epochs = old.map(|old| old.epochs.clone()).unwrap_or_default();
        epochs.update(&view);
        let since = old.filter(|_| log.end() >= old_end);
        let since = since.and_then(|old| Some((old.reloaded?, old.known.clone())));
        let (reloaded, known) = since.unwrap_or_else(|| (log.end(), known));
        let highest_watermark =
            old.map_or(0, |old| old.highest_watermark).min(view.log_end).max(view.high_watermark);
        let mut replica = Self {
            running,
            view,
            log,
            matches_to: 0,
            highest_watermark,
            after_loss,
            epochs,
            reloaded: Some(reloaded),
            known,
            early_writes: old.map(|old| old.early_writes.clone()).unwrap_or_default(),
            kept_in_gap: old.map(|old| old.kept_in_gap.clone()).unwrap_or_default(),
            kept_below_start: old.map(|old| old.kept_below_start.clone()).unwrap_or_default(),
            skipped_marker: old.is_some_and(|old| old.skipped_marker),
            forgotten_members: Vec::new(),
        };
        replica.prune_tolerated();
        if !running
            && replica.view.leading.is_some()
            && let Some(old) = old.filter(|old| old.reloaded.is_some())
        {
            let new = replica.log.range(old.log.end(), i64::MAX).iter();
            replica.early_writes.extend(new.filter(|entry| entry.epoch == replica.view.leader_epoch));
        }
        replica
    }

    /// Continues to track discarded ISR proposals if `old` is from the same incarnation. A replica
    /// is also rebuilt when another one is added to its broker or removed from it.
    pub(crate) fn inherit_forgotten_members(&mut self, old: Self, applied_metadata: bool) {
        if old.reloaded.is_some() {
            self.forgotten_members = old.forgotten_members;
            self.track_discarded_proposal(&old.view, applied_metadata);
        }
    }

    /// Removes tolerated batches that are no longer in the log.
    pub(crate) fn prune_tolerated(&mut self) {
        let log = &self.log;
        let is_there = |entry: &Entry| log.at(entry.base) == Some(entry);
        self.early_writes.retain(is_there);
        self.kept_in_gap
            .retain(|kept| log.at(kept.base).is_some_and(|entry| entry.may_be_compacted_form_of(kept)));
        self.kept_below_start.retain(is_there);
    }

    /// Returns the first offset in `from..to` at which the log differs from another replica's,
    /// ignoring the tolerated batches of both.
    pub(crate) fn differs_from(&self, other: &Self, from: i64, to: i64, sparse: bool) -> Option<i64> {
        self.first_difference(&other.log, Some(other), from, to, sparse)
    }

    /// Returns the first offset in `from..to` at which the log differs from the committed log,
    /// ignoring tolerated batches.
    pub(crate) fn differs_from_committed(
        &self,
        committed: &LogModel,
        from: i64,
        to: i64,
        sparse: bool,
    ) -> Option<i64> {
        self.first_difference(committed, None, from, to, sparse)
    }

    fn first_difference(
        &self,
        log: &LogModel,
        other: Option<&Self>,
        mut from: i64,
        to: i64,
        sparse: bool,
    ) -> Option<i64> {
        loop {
            let offset = self.log.first_difference(log, from, to, sparse)?;
            let tolerated = |replica: &Self| replica.tolerated_batch_end(offset, sparse);
            match tolerated(self).or_else(|| other.and_then(tolerated)) {
                Some(last) => from = last + 1,
                None => return Some(offset),
            }
        }
    }

    /// Returns the last offset of the tolerated batch that contains `offset`, if any. Only a
    /// compacted (`sparse`) log has gaps.
    fn tolerated_batch_end(&self, offset: i64, sparse: bool) -> Option<i64> {
        let kept = self.kept_in_gap.iter().filter(|_| sparse);
        let mut tolerated = self.early_writes.iter().chain(&self.kept_below_start).chain(kept);
        tolerated.find(|entry| (entry.base..=entry.last).contains(&offset)).map(|entry| entry.last)
    }

    /// Stores the replica's state after a step and returns the previous one. `applied_metadata` is
    /// set if the broker applied metadata in the step.
    pub(crate) fn update(&mut self, view: ReplicaView, applied_metadata: bool) -> ReplicaView {
        self.epochs.update(&view);
        self.highest_watermark = self.highest_watermark.min(view.log_end).max(view.high_watermark);
        let before = std::mem::replace(&mut self.view, view);
        self.track_discarded_proposal(&before, applied_metadata);
        before
    }

    /// Records the brokers that a leader stops waiting for because it discards its pending ISR
    /// proposal.
    ///
    /// A leader discards the in-flight proposal when it receives metadata for a partition epoch
    /// that it already knows from an earlier response (`TopicDelta.localChanges`,
    /// `Partition.makeLeader`, `Partition.updateAssignmentAndIsr`). The response to the discarded
    /// proposal then finds a different state and is ignored (`Partition.submitAlterPartition`). The
    /// leader therefore does not wait for the proposed brokers until it receives metadata with a
    /// later epoch.
    ///
    /// `before` is the replica's state before this step. `applied_metadata` is set if the broker
    /// applied metadata in it.
    fn track_discarded_proposal(&mut self, before: &ReplicaView, applied_metadata: bool) {
        let now = &self.view;
        let epochs = |view: &ReplicaView| (view.leader_epoch, view.partition_epoch);
        let (Some(led), Some(leads)) = (&before.leading, &now.leading) else {
            self.forgotten_members.clear();
            return;
        };
        if epochs(before) != epochs(now) {
            self.forgotten_members.clear();
        } else if applied_metadata {
            let gone = led.maximal_isr.iter().filter(|id| !leads.maximal_isr.contains(id));
            self.forgotten_members.extend(gone);
        }
    }

    /// Returns `true` if the log knew a batch's producer when the batch was appended, either from
    /// the snapshot or from a later batch. Compaction removes a producer from the state only when
    /// the state is reloaded.
    pub(crate) fn knew_producer(&self, entry: &Entry) -> bool {
        let since = self.log.range(self.reloaded.unwrap_or(0), entry.base);
        self.known.contains(&entry.producer_id)
            || since.iter().any(|other| other.producer_id == entry.producer_id && other.base < entry.base)
    }

    /// Returns the highest log start offset that the replica ever had. A crash can bring deleted
    /// records back, because the log start offset is checkpointed only once a minute. The checker
    /// ignores those records.
    pub(crate) fn start_offset(&self) -> i64 {
        self.view.log_start.max(self.epochs.log_start)
    }

    /// Returns `true` if `offset` was deleted and a crash restored it, either on this replica or on
    /// a leader from which it diverges there (`Partition::track_restored_offsets`).
    pub(crate) fn is_restored(&self, offset: i64) -> bool {
        (self.view.log_start..self.start_offset()).contains(&offset)
    }

    /// Returns the log end offset. For an empty log, this is the log start offset.
    pub(crate) fn end_offset(&self) -> i64 {
        self.log.end().max(self.view.log_start)
    }

    /// Returns `true` if the replica treats the producer's transaction that starts at `first` as
    /// stable, regardless of its high watermark.
    ///
    /// A producer state snapshot contains open transactions, but not completed ones
    /// (`ProducerStateManager.loadFromSnapshot`), and one is written at every offset up to which a
    /// log is recovered or rebuilt (`LogLoader.recoverSegment`, `UnifiedLog.rebuildProducerState`).
    /// A transaction completed below the replica's own high watermark is also stable there, even on
    /// a stale leader, and stays so if that is lowered (`removeUnreplicatedTransactions`).
    pub(crate) fn treats_as_stable(&self, producer_id: i64, first: i64) -> bool {
        let marks = |entry: &Entry| entry.control && entry.transactional && entry.producer_id == producer_id;
        let end = self.reloaded.unwrap_or(0).max(self.view.high_watermark).max(self.highest_watermark);
        self.log.range(first, end).iter().any(marks)
    }
}

/// The history that explains why a replica's leader epoch cache has less information than its
/// batches.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct EpochHistory {
    /// The highest log start offset that the replica ever had.
    pub(crate) log_start: i64,
    /// All leader epochs that were added at what was then the log end offset.
    pub(crate) empty: Vec<EpochEntry>,
    /// The entries that replaced one of those with an earlier epoch, and so may start too late.
    pub(crate) replacements: Vec<EpochEntry>,
}

impl EpochHistory {
    /// Updates the history from the replica's current state.
    pub(crate) fn update(&mut self, view: &ReplicaView) {
        self.log_start = self.log_start.max(view.log_start);
        let last = view.epochs.last().filter(|last| last.start_offset == view.log_end);
        if let Some(last) = last
            && !self.empty.contains(last)
        {
            self.empty.push(*last);
        }
        if let Some(last) = view.epochs.last()
            && self.empty.iter().any(|led| led.epoch > last.epoch && led.start_offset == last.start_offset)
            && !self.replacements.contains(last)
        {
            self.replacements.push(*last);
        }
    }
}
