//! Detects the [exemptions](Exemption) that concern transactions, and relaxes the model for the
//! affected batches, transactions and transactional ids.

use std::ops::Range;

use klamm_common::TopicPartition;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;
use klamm_wire::record::control::EndTxnMarker;

use super::loaded_states::LoadedStates;
use super::repeated_markers::RepeatedMarkers;
use super::{Content, ObservedBatch, Transactions, content_key};
use crate::invariant::exemption::Exemption;
use crate::invariant::model::{Entry, Partition, STATE_TOPIC, Tag, Txns};
use crate::invariant::report::Report;
use crate::invariant::rules::p01_idempotence;
use crate::invariant::rules::t06_states::{DecisionId, ONGOING};

/// The exemptions that apply so far.
#[derive(Debug, Clone, Default)]
pub(crate) struct Exemptions {
    /// The indexes of the partitions that had an expected loss.
    pub(super) lost: SortedSet<usize>,
    /// The transactional ids whose partition of `__transaction_state` lost records.
    pub(crate) lost_logs: SortedSet<StrBytes>,
    /// The transactional ids that commit offsets in a partition that lost records.
    pub(super) lost_offsets: SortedSet<StrBytes>,
    /// The transactional ids that write to a partition that lost records.
    lost_writes: SortedSet<StrBytes>,
    /// Whether `klamm.repair.transaction.load` is set, so that coordinators load only committed
    /// states.
    pub(crate) is_load_repaired: bool,
    loaded: LoadedStates,
    repeated: RepeatedMarkers,
    /// The transactional ids that lost an `Ongoing` state which a coordinator had loaded, or whose
    /// coordinator ended a transaction on the basis of an incomplete log.
    lost_states: SortedMap<StrBytes, Exemption>,
    /// The transactional ids whose current transaction a stale coordinator took for the previous
    /// one, and to which it added a partition without a write.
    pub(crate) added_by_stale: SortedSet<StrBytes>,
    /// The transactions that wrote records after such a response.
    started_by_stale: SortedSet<Tag>,
    /// The transactions that have a batch in their producer's previous transaction.
    joined_previous: SortedSet<Tag>,
    /// The decisions that were not committed when their markers were, with their transactions.
    in_doubt: Vec<(Tag, DecisionId)>,
}

impl Exemptions {
    /// Records that a log has new records of a transactional id.
    pub(super) fn on_records_written(&mut self, id: &StrBytes, tag: Tag) {
        if self.added_by_stale.contains(id) {
            self.started_by_stale.insert(tag);
        }
    }
}

/// Returns `true` if a batch repeats the previous one of its open transaction, and the leader could
/// not detect that because it had lost the producer's state.
pub(super) fn is_accepted_retry(partition: &Partition, entry: &Entry) -> bool {
    let previous = partition.txns.last_batches.get(&entry.producer_id);
    entry.sequence >= 0
        && partition.txns.open.contains_key(&entry.producer_id)
        && previous.is_some_and(|previous| {
            (previous.producer_epoch, previous.sequence) == (entry.producer_epoch, entry.sequence)
                && !p01_idempotence::may_know(partition, entry, previous.last)
        })
}

impl Transactions {
    /// Stops checking the transactions in a partition that lost records. Other partitions are
    /// still checked.
    pub(crate) fn on_loss(&mut self, index: usize, partition: &mut Partition, report: &mut Report) {
        if !self.exemptions.lost.insert(index) {
            return;
        }
        partition.txns = Txns { is_lost: true, ..Txns::EMPTY };
        self.open_in.values_mut().for_each(|indexes| _ = indexes.remove(&index));
        let contents = std::mem::take(&mut self.contents);
        for (_, observed) in contents.range((index, 0, 0)..(index + 1, 0, 0)) {
            self.exempt_after_loss(&partition.name, observed, report);
        }
        self.contents = contents;
    }

    /// Relaxes the checks that depend on a batch of a partition that lost records.
    pub(super) fn exempt_after_loss(
        &mut self,
        partition: &TopicPartition,
        batch: &ObservedBatch,
        report: &mut Report,
    ) {
        let id = self.states.id_of(batch.producer_id).cloned();
        match &batch.content {
            Content::Data { tag, .. } => self.tags.uncounted(*tag),
            Content::States(states) => {
                self.exemptions.lost_logs.extend(states.iter().map(|(id, _)| id.clone()))
            }
            Content::Offsets(commits) => {
                self.offsets.lost.extend(commits.iter().map(|commit| commit.group.clone()));
                if id.is_none() {
                    return;
                }
                self.exemptions.lost_offsets.extend(id.clone());
            }
            Content::Marker(_) => {}
        }
        self.exemptions.lost_writes.extend(id);
        report.exempt(Exemption::TransactionsAfterLoss, partition);
    }

    /// Returns `true` if a producer's transactional id lost a state that a coordinator had loaded.
    pub(super) fn has_lost_state(&self, producer_id: i64) -> bool {
        self.states.id_of(producer_id).is_some_and(|id| self.lost_state(id).is_some())
    }

    /// Returns the reason why no coordinator may know the transactions of `id`, if any.
    fn lost_state(&self, id: &StrBytes) -> Option<Exemption> {
        let lost_log = self.exemptions.lost_logs.contains(id).then_some(Exemption::TransactionsAfterLoss);
        self.exemptions.lost_states.get(id).copied().or(lost_log)
    }

    /// Returns the reason why a transaction of `id` may never end, if any: no coordinator knows all
    /// of its partitions, or its coordinator has given up on the markers.
    pub(crate) fn may_hang(&self, id: &StrBytes, partitions: &[Partition]) -> Option<Exemption> {
        let lost_write = self.exemptions.lost_writes.contains(id).then_some(Exemption::TransactionsAfterLoss);
        let is_fenced = self.states.is_fenced_by_lost_abort(id, partitions);
        self.lost_state(id).or_else(|| is_fenced.then_some(Exemption::UncommittedDecision)).or(lost_write)
    }

    /// Returns the reason why a transaction may stay open in `partition`, if any.
    pub(crate) fn may_stay_open(&self, partition: &Partition, partitions: &[Partition]) -> Option<Exemption> {
        if partition.txns.is_lost {
            return Some(Exemption::TransactionsAfterLoss);
        }
        let open = partition.txns.open.keys().chain(partition.txns.deleted_open.keys());
        open.filter_map(|pid| self.states.id_of(*pid)).find_map(|id| self.may_hang(id, partitions))
    }

    /// Iterates over the transactions that have a marker whose decision is still not committed.
    fn in_doubt(&self) -> impl Iterator<Item = Tag> {
        let all = self.exemptions.in_doubt.iter();
        all.filter(|(_, decision)| !self.states.is_committed(*decision)).map(|(tag, _)| *tag)
    }

    /// Records the marker that ends a transaction in one partition. Returns `true` if the
    /// transaction may have a different outcome in another.
    pub(super) fn is_outcome_in_doubt(&mut self, tag: Option<Tag>, marker: &Entry, commit: bool) -> bool {
        let Some(tag) = tag else { return false };
        if self.has_lost_state(marker.producer_id) {
            self.tags.torn(tag);
            return false;
        }
        let decision = self.states.uncommitted_decision(marker.producer_id, marker.producer_epoch, commit);
        self.exemptions.in_doubt.extend(decision.map(|decision| (tag, decision)));
        self.in_doubt().any(|other| other == tag)
    }

    /// Exempts the transactional ids that lost an `Ongoing` state which a coordinator had loaded,
    /// and reports an expected loss for each.
    pub(crate) fn detect_lost_state(&mut self, index: usize, partition: &Partition, report: &mut Report) {
        if partition.txns.is_lost || &*partition.name.topic != STATE_TOPIC {
            return;
        }
        let states =
            |entry: &Entry| match self.contents.get(&content_key(index, entry)).map(|batch| &batch.content) {
                Some(Content::States(states)) => &states[..],
                _ => &[],
            };
        self.exemptions.repeated.update(partition, states);
        let ongoing_ids = |entry: &Entry| {
            let ongoing = states(entry)
                .iter()
                .filter(|(_, state)| state.as_ref().is_some_and(|it| it.status == ONGOING));
            ongoing.map(|(id, _)| id)
        };
        let is_ongoing = |entry: &Entry| ongoing_ids(entry).next().is_some();
        if self.exemptions.is_load_repaired {
            return;
        }
        for entry in self.exemptions.loaded.take_lost(index, partition, is_ongoing) {
            for id in ongoing_ids(&entry) {
                if self.exemptions.lost_states.insert(id.clone(), Exemption::UncommittedPartition).is_none() {
                    let detail = format!("the state of {id} at offset {} was lost", entry.base);
                    report.loss(Exemption::UncommittedPartition, &partition.name, detail);
                }
            }
        }
    }

    /// Exempts a producer's transactional id if a repeated marker of its previous transaction ends
    /// the one that is open in `partition`, and reports an expected loss.
    pub(super) fn detect_repeated_marker(
        &mut self,
        partition: &Partition,
        entry: &Entry,
        marker: EndTxnMarker,
        report: &mut Report,
    ) {
        if partition.txns.open.contains_key(&entry.producer_id)
            && self.exemptions.repeated.contains(entry, marker)
            && let Some(id) = self.states.id_of(entry.producer_id)
            && self.exemptions.lost_states.insert(id.clone(), Exemption::RepeatedMarkers).is_none()
        {
            let detail = format!("the marker at offset {} ends a transaction of {id} early", entry.base);
            report.loss(Exemption::RepeatedMarkers, &partition.name, detail);
        }
    }

    /// Returns `true` if a committed batch need not belong to the transaction in which it was sent,
    /// and relaxes the checks of that transaction accordingly.
    pub(super) fn exempt_batch(
        &mut self,
        partition: &Partition,
        entry: &Entry,
        content: &Content,
        report: &mut Report,
    ) -> bool {
        let Content::Data { tag, .. } = *content else { return false };
        if self.has_lost_state(entry.producer_id) {
            self.tags.torn(tag);
            return true;
        }
        let Some(previous) = self.previous_transaction(partition, entry, tag) else { return false };
        self.tags.uncounted(tag);
        if self.exemptions.joined_previous.insert(tag) {
            let ((client, number), offset) = (tag, entry.base);
            let detail = format!(
                "offset {offset} of transaction {number} of client {client} is in transaction {}",
                previous.1
            );
            report.loss(Exemption::StaleCoordinatorAddsPartition, &partition.name, detail);
        }
        true
    }

    /// Returns the producer's previous transaction, if a stale coordinator let a batch of `tag`
    /// join it.
    ///
    /// A coordinator responds without a write if its ongoing transaction has the partition
    /// (`TransactionCoordinator.handleAddPartitionsToTransaction`). If its successor has ended that
    /// transaction in the same producer epoch, the next one's records can precede the marker.
    fn previous_transaction(&self, partition: &Partition, entry: &Entry, tag: Tag) -> Option<Tag> {
        let open = partition.txns.open.get(&entry.producer_id)?;
        let previous = open.tag.filter(|previous| *previous != tag && open.epoch == entry.producer_epoch)?;
        self.exemptions.started_by_stale.contains(&tag).then_some(previous)
    }

    /// Excludes transactions from the record counts if compaction removed one of their batches in
    /// `offsets` before it was observed as committed. `kept` are the leader's batches there.
    /// Returns `true` if there was such a batch.
    pub(super) fn skip_compacted(&mut self, index: usize, offsets: Range<i64>, kept: &[Entry]) -> bool {
        let mut is_skipped = false;
        let range = (index, offsets.start, 0)..(index, offsets.end, 0);
        for ((_, base, _), observed) in self.contents.range(range) {
            let next = kept.get(kept.partition_point(|entry| entry.last < *base));
            if let Content::Data { tag, .. } = observed.content
                && next.is_none_or(|entry| entry.base > *base)
            {
                self.tags.uncounted(tag);
                is_skipped = true;
            }
        }
        is_skipped
    }

    /// Skips the records below `log_start`, which a leader deleted before they were observed as
    /// committed (it may have been a stale leader until then). Their transactions are excluded from
    /// the record counts. A transaction whose marker was also deleted is treated as complete.
    pub(super) fn skip(&mut self, index: usize, partition: &mut Partition, log_start: i64) {
        let deleted = self.contents.range_mut((index, 0, 0)..(index, log_start, 0));
        for ((_, base, _), observed) in deleted.filter(|(_, observed)| !observed.applied) {
            observed.applied = true;
            match observed.content {
                Content::Data { tag, .. } => {
                    self.tags.uncounted(tag);
                    partition.txns.deleted_open.entry(observed.producer_id).or_insert(*base);
                }
                // The committed log has another batch at this offset.
                Content::Marker(_) if *base < partition.txns.applied => {}
                Content::Marker(_) => {
                    partition.txns.deleted_open.remove(&observed.producer_id);
                    if let Some(tag) =
                        partition.txns.open.remove(&observed.producer_id).and_then(|open| open.tag)
                    {
                        self.tags.uncounted(tag);
                    }
                    if let Some(indexes) = self.open_in.get_mut(&observed.producer_id) {
                        indexes.remove(&index);
                    }
                }
                Content::States(_) | Content::Offsets(_) => {}
            }
        }
    }

    /// Excludes transactions that are still open at the end from the record counts. A partition
    /// without a leader waits for its markers, and L6 checks for how long.
    ///
    /// Also excludes transactions with records that a stale leader committed in a partition that
    /// has had no leader since. The model applies such records only when the next leader has them.
    /// A transaction with a marker whose decision was never committed may have either outcome.
    pub(crate) fn exclude_unresolved(&mut self, partitions: &[Partition], report: &mut Report) {
        self.tags.in_doubt = self.in_doubt().collect();
        for open in partitions.iter().flat_map(|partition| partition.txns.open.values()) {
            if let Some(tag) = open.tag {
                self.tags.uncounted(tag);
            }
        }
        for ((index, base, _), observed) in self.contents.iter().filter(|(_, observed)| !observed.applied) {
            let partition = &partitions[*index];
            if let Content::Data { tag, .. } = observed.content
                && partition.current_leader().is_none()
                && (partition.txns.applied..partition.max_leader_hw).contains(base)
            {
                report.exempt(Exemption::RemovedByStaleLeader, &partition.name);
                self.tags.uncounted(tag);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use klamm_common::Timestamp;
    use klamm_sim_client::{TransactionOutcome, TransactionalReport};

    use super::super::ObservedBatch;
    use super::super::tests::transactional;
    use super::*;
    use crate::invariant::fixture::{LEADER, entry, healthy, log, registration, replica_mut, violations};
    use crate::invariant::model::OpenTxn;
    use crate::invariant::rules::t06_states::State;

    /// Lets producer 7 have transaction 3 of client 1 open in a partition.
    fn open_previous_transaction(partition: &mut Partition, epoch: i16) {
        let open = OpenTxn { first: 0, epoch, tag: Some((1, 3)), records: 1, read: Vec::new() };
        partition.txns.open.insert(7, open);
    }

    /// Lets a coordinator load an `Ongoing` state of `id` and lose it. Returns the report.
    fn lose_state(all: &mut Transactions, id: &'static str, producer_id: i64) -> Report {
        let (timeout, partitions) = (Duration::from_secs(1), SortedSet::new());
        let state = State { status: ONGOING, producer_id, producer_epoch: 3, timeout, partitions };
        let states = vec![(StrBytes::from_static_str(id), Some(state))];
        all.states.appended(&states);
        let (batch, content) = (entry(10, 10, 0), Content::States(states));
        let observed =
            ObservedBatch { content, at: Timestamp(0), producer_id: -1, fence: None, applied: false };
        all.contents.insert(content_key(1, &batch), observed);
        let mut partition = Partition { name: TopicPartition::new(STATE_TOPIC, 0), ..healthy() };
        let leader = replica_mut(&mut partition, LEADER);
        leader.log.push(batch);
        leader.view.leading.as_mut().unwrap().epoch_start = 11;
        let mut report = Report::default();
        all.detect_lost_state(1, &partition, &mut report);
        replica_mut(&mut partition, LEADER).log.truncate(10);
        all.detect_lost_state(1, &partition, &mut report);
        report
    }

    #[test]
    fn lost_state_exempts_only_its_transactional_id() {
        for (producer_id, expected) in [(7, vec![]), (8, vec!["T10", "T5"])] {
            let mut partition = healthy();
            let mut all = transactional(&mut partition);
            assert_eq!(lose_state(&mut all, "id", producer_id).losses.len(), 1);
            open_previous_transaction(&mut partition, 3);
            let found = violations(|report| {
                all.apply_committed(0, &mut partition, report);
                all.check_across_partitions(std::slice::from_ref(&partition), report);
            });
            assert_eq!(found, expected, "producer {producer_id} lost its state");
            assert_eq!(all.may_stay_open(&partition, &[]).is_some(), expected.is_empty());
        }
    }

    #[test]
    fn record_may_join_previous_transaction_only_through_stale_coordinator() {
        for (started_by_stale, open_epoch, expected) in
            [((1, 4), 3, vec![]), ((1, 2), 3, vec!["T10"]), ((1, 4), 2, vec!["T10"])]
        {
            let mut partition = healthy();
            let mut all = transactional(&mut partition);
            all.exemptions.started_by_stale.insert(started_by_stale);
            open_previous_transaction(&mut partition, open_epoch);
            assert_eq!(violations(|report| all.apply_committed(0, &mut partition, report)), expected);
            assert_eq!(all.exemptions.joined_previous.len(), usize::from(expected.is_empty()));
        }
    }

    #[test]
    fn previous_transaction_is_still_checked_after_a_record_joined_it() {
        let mut partition = healthy();
        let mut all = transactional(&mut partition);
        all.exemptions.started_by_stale.insert((1, 4));
        open_previous_transaction(&mut partition, 3);
        all.apply_committed(0, &mut partition, &mut Report::default());
        all.tags.ended(&partition.name, &partition.txns.open[&7], true, false, &mut Report::default());
        for (number, records, expected) in [(3, 1, vec![]), (3, 2, vec!["T10"]), (4, 5, vec![])] {
            let outcomes = [(number, TransactionOutcome::Committed { records })].into();
            let observed = TransactionalReport { outcomes, fenced: 0, expired: 0 };
            assert_eq!(violations(|report| all.tags.check_outcomes(1, &observed, report)), expected);
        }
    }

    #[test]
    fn records_compacted_before_being_observed_are_not_counted() {
        for (compacted, expected) in [(true, vec![]), (false, vec!["T4"])] {
            let mut partition = healthy();
            let mut all = transactional(&mut partition);
            let leader = replica_mut(&mut partition, LEADER);
            (leader.log, leader.view.compacted) = (log(&[(5, 9, 0)]), compacted);
            all.apply_committed(0, &mut partition, &mut Report::default());
            let outcomes = [(4, TransactionOutcome::Committed { records: 5 })].into();
            let observed = TransactionalReport { outcomes, fenced: 0, expired: 0 };
            assert_eq!(violations(|report| all.tags.check_outcomes(1, &observed, report)), expected);
        }
    }

    #[test]
    fn records_deleted_before_being_observed_are_not_counted() {
        let check_outcomes = |all: &Transactions| {
            let outcome = TransactionOutcome::Committed { records: 5 };
            let outcomes = [(4, outcome)].into();
            violations(|report| {
                all.tags.check_outcomes(1, &TransactionalReport { outcomes, fenced: 0, expired: 0 }, report)
            })
        };
        let mut partition = healthy();
        let mut all = transactional(&mut partition);
        assert_eq!(check_outcomes(&all), ["T4"]);
        replica_mut(&mut partition, LEADER).view.log_start = 5;
        replica_mut(&mut partition, LEADER).log = log(&[(5, 9, 0)]);
        all.apply_committed(0, &mut partition, &mut Report::default());
        assert!(check_outcomes(&all).is_empty());

        // A transaction that was open is complete if its marker was also deleted.
        let mut partition = healthy();
        let mut all = transactional(&mut partition);
        all.apply_committed(0, &mut partition, &mut Report::default());
        let leader = replica_mut(&mut partition, LEADER);
        (leader.view.log_start, leader.view.log_end, leader.view.high_watermark) = (11, 11, 11);
        let marker = EndTxnMarker { committed: true, coordinator_epoch: 0 };
        let content = Content::Marker(marker);
        let observed =
            ObservedBatch { content, at: Timestamp(0), producer_id: 7, fence: None, applied: false };
        all.contents.insert((0, 10, 1), observed);
        all.apply_committed(0, &mut partition, &mut Report::default());
        assert!(partition.txns.open.is_empty() && check_outcomes(&all).is_empty());
        assert!(violations(|report| all.check_across_partitions(&[partition], report)).is_empty());
    }

    #[test]
    fn transaction_waiting_for_marker_is_not_counted() {
        let mut partition = healthy();
        let mut all = transactional(&mut partition);
        all.apply_committed(0, &mut partition, &mut Report::default());
        let check_outcomes = |all: &Transactions| {
            let outcomes = [(4, TransactionOutcome::Committed { records: 5 })].into();
            violations(|report| {
                all.tags.check_outcomes(1, &TransactionalReport { outcomes, fenced: 0, expired: 0 }, report)
            })
        };
        assert_eq!(check_outcomes(&all), ["T4"]);
        all.exclude_unresolved(&[partition], &mut Report::default());
        assert!(check_outcomes(&all).is_empty());
    }

    #[test]
    fn records_committed_by_last_stale_leader_are_not_counted() {
        let check_outcomes = |leader_epoch, max_leader_hw| {
            let mut partition = healthy();
            let mut all = transactional(&mut partition);
            registration(&mut partition).leader_epoch = leader_epoch;
            partition.max_leader_hw = max_leader_hw;
            all.exclude_unresolved(&[partition], &mut Report::default());
            let outcomes = [(4, TransactionOutcome::Committed { records: 5 })].into();
            violations(|report| {
                all.tags.check_outcomes(1, &TransactionalReport { outcomes, fenced: 0, expired: 0 }, report)
            })
        };
        assert!(check_outcomes(1, 10).is_empty());
        assert_eq!(check_outcomes(1, 0), ["T4"], "no leader committed the records");
        assert_eq!(check_outcomes(0, 10), ["T4"], "the partition has a current leader");
    }

    #[test]
    fn loss_affects_only_its_partition_and_the_transactions_that_wrote_to_it() {
        for (lost_index, expected) in [(0, vec![]), (1, vec!["T5", "T4"])] {
            let mut partitions = [healthy(), Partition { name: TopicPartition::new("t", 1), ..healthy() }];
            let mut all = transactional(&mut partitions[0]);
            let mut report = Report::default();
            all.on_loss(lost_index, &mut partitions[lost_index], &mut report);
            assert_eq!(report.exemptions.contains(&Exemption::TransactionsAfterLoss), expected.is_empty());
            assert_eq!(all.may_stay_open(&partitions[0], &[]).is_some(), expected.is_empty());
            // The acknowledged transaction has no marker, and no coordinator knows it.
            let found = violations(|report| {
                all.apply_committed(0, &mut partitions[0], report);
                all.check_across_partitions(&partitions, report);
                let outcomes = [(4, TransactionOutcome::Committed { records: 5 })].into();
                all.tags.check_outcomes(1, &TransactionalReport { outcomes, fenced: 0, expired: 0 }, report);
            });
            assert_eq!(found, expected, "partition {lost_index} lost records");
        }
    }
}
