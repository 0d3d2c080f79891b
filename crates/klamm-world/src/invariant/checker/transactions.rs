//! The checker's model of transactions, built batch by batch from what the current leaders have
//! committed in data partitions, `__transaction_state` and `__consumer_offsets`.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use klamm_broker::ReplicaInspection;
use klamm_common::{Timestamp, TopicPartition};
use klamm_sim_client::read_key;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::internal::Schema as _;
use klamm_wire::internal::offsets::{GroupRecordKey, OffsetCommitValue};
use klamm_wire::internal::txn::{TransactionLogValue, TransactionRecordKey};
use klamm_wire::record::batch::BatchIter;
use klamm_wire::record::control::EndTxnMarker;
use klamm_wire::record::record::Record;
use klamm_wire::{RecordBatch, StrBytes};

use super::loaded_states::LoadedStates;
use crate::invariant::model::{
    CompletedTxn, Entry, OFFSETS_TOPIC, OpenTxn, Partition, Replica, STATE_TOPIC, Tag,
};
use crate::invariant::report::Report;
use crate::invariant::rules::t06_states::{DecisionId, State};
use crate::invariant::rules::{t04_atomic, t05_no_hanging, t06_states, t08_zombies, t09_offsets};

/// The maximum decompressed size of a batch.
const MAX_DECOMPRESSED_BYTES: usize = 64 << 20;

/// The decoded content of a batch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Content {
    /// A transaction marker.
    Marker(EndTxnMarker),
    /// Records of a simulated client's transaction. `read` is the partition that they were consumed
    /// from, or -1, and `numbers` identify the records.
    Data { tag: Tag, read: i32, numbers: Vec<u64> },
    /// State changes of transactional ids. `None` is a tombstone.
    States(Vec<(StrBytes, Option<State>)>),
    /// Offset commits of groups.
    Offsets(Vec<t09_offsets::Commit>),
}

/// A batch as first observed in a log.
#[derive(Debug, Clone)]
struct ObservedBatch {
    content: Content,
    at: Timestamp,
    producer_id: i64,
    /// The latest epoch that had been issued to its producer at that time.
    fence: Option<i16>,
    /// Whether the batch is committed and has been applied to the model.
    applied: bool,
}

/// The transaction state that is not specific to one partition.
#[derive(Debug, Clone, Default)]
pub(super) struct Transactions {
    /// Batch contents, by `content_key`.
    contents: SortedMap<(usize, i64, u32), ObservedBatch>,
    pub(super) states: t06_states::States,
    loaded: LoadedStates,
    pub(super) tags: t04_atomic::Tags,
    /// The decisions that were not committed when their markers were, with their transactions.
    in_doubt: Vec<(Tag, DecisionId)>,
    pub(super) offsets: t09_offsets::Offsets,
    /// The latest epoch issued to each producer.
    pub(super) fences: SortedMap<i64, i16>,
    /// The transactional ids whose current transaction a stale coordinator took for the previous
    /// one, and to which it added a partition without a write.
    pub(super) added_by_stale: SortedSet<StrBytes>,
    /// The transactions that wrote records after such a response.
    started_by_stale: SortedSet<Tag>,
    /// The partitions in which each producer has an open transaction.
    pub(super) open_in: SortedMap<i64, SortedSet<usize>>,
    /// The markers of this step: the partition's index, the batch, and whether it is a commit.
    markers: Vec<(usize, Entry, bool)>,
    /// The producers whose transactions changed in this step.
    changed: SortedSet<i64>,
    /// The partitions that had an expected loss. After the first one, transactions can no longer be
    /// checked.
    lost: SortedSet<TopicPartition>,
}

impl Transactions {
    /// Stops checking transactions after an expected loss in `partition`.
    pub(super) fn disable_after_loss(&mut self, partition: &TopicPartition) {
        let mut lost = std::mem::take(&mut self.lost);
        lost.insert(partition.clone());
        *self = Self { lost, ..Self::default() };
    }

    /// Returns `true` if transactions are no longer checked because records were lost.
    pub(super) fn is_disabled(&self) -> bool {
        !self.lost.is_empty()
    }

    /// Returns `true` if `partition` lost records.
    pub(super) fn has_lost(&self, partition: &TopicPartition) -> bool {
        self.lost.contains(partition)
    }

    /// Returns `true` if a transaction may stay open in `partition`, because its marker or its
    /// coordinator's state was lost, or because its coordinator has given up on the markers.
    pub(super) fn may_stay_open(&self, partition: &Partition, partitions: &[Partition]) -> bool {
        let mut open = partition.txns.open.keys().filter_map(|pid| self.states.id_of(*pid));
        self.has_lost(&partition.name)
            || self.lost.iter().any(|lost| &*lost.topic == STATE_TOPIC)
            || open.any(|id| self.states.is_fenced_by_lost_abort(id, partitions))
    }

    /// Iterates over the transactions that have a marker whose decision is still not committed.
    fn in_doubt(&self) -> impl Iterator<Item = Tag> {
        self.in_doubt.iter().filter(|(_, decision)| !self.states.is_committed(*decision)).map(|(tag, _)| *tag)
    }

    /// Decodes the new batches of a log that concern transactions.
    pub(super) fn observe_batches(
        &mut self,
        index: usize,
        inspection: &ReplicaInspection<'_>,
        entries: &[Entry],
        at: Timestamp,
    ) {
        if self.is_disabled() {
            return;
        }
        let name = inspection.name();
        let topic = name.topic.as_str();
        let is_relevant = |entry: &&Entry| {
            let internal = !entry.control && (topic == STATE_TOPIC || topic == OFFSETS_TOPIC);
            let new = || !self.contents.contains_key(&content_key(index, entry));
            (internal || entry.transactional) && new()
        };
        let (Some(first), Some(last)) = (entries.iter().find(is_relevant), entries.iter().rfind(is_relevant))
        else {
            return;
        };
        let mut from = first.base;
        while from <= last.base {
            let batches = inspection.batches(from);
            let before = from;
            for batch in BatchIter::new(batches.concat().into()).flatten() {
                from = from.max(batch.header.next_offset());
                let key = content_key(index, &Entry::from(&batch.header));
                if let Some(content) = read(topic, &batch).filter(|_| !self.contents.contains_key(&key)) {
                    if let Content::States(states) = &content {
                        self.states.appended(states);
                    }
                    let producer_id = batch.header.producer_id;
                    if let Content::Data { tag, .. } = content
                        && self.states.id_of(producer_id).is_some_and(|id| self.added_by_stale.contains(id))
                    {
                        self.started_by_stale.insert(tag);
                    }
                    let observed = ObservedBatch {
                        content,
                        at,
                        producer_id,
                        fence: self.fences.get(&producer_id).copied(),
                        applied: false,
                    };
                    self.contents.insert(key, observed);
                }
            }
            if from == before {
                return;
            }
        }
    }

    /// Reports an expected loss if an `Ongoing` state that a coordinator had loaded is lost.
    pub(super) fn detect_lost_state(&mut self, index: usize, partition: &Partition, report: &mut Report) {
        if self.is_disabled() || &*partition.name.topic != STATE_TOPIC {
            return;
        }
        let is_ongoing = |entry: &Entry| {
            let content = self.contents.get(&(index, entry.base, entry.crc)).map(|batch| &batch.content);
            let Some(Content::States(states)) = content else { return false };
            states
                .iter()
                .filter_map(|(_, state)| state.as_ref())
                .any(|state| state.status == t06_states::ONGOING)
        };
        if let Some(offset) = self.loaded.update(index, partition, is_ongoing) {
            let detail = format!("the transaction state at offset {offset} was lost");
            report.loss(
                &partition.name,
                detail,
                "a coordinator loaded it before it was committed".to_owned(),
            );
            self.disable_after_loss(&partition.name);
        }
    }

    /// Applies the batches that the partition's leader has committed since the last call.
    pub(super) fn apply_committed(&mut self, index: usize, partition: &mut Partition, report: &mut Report) {
        if self.is_disabled() {
            return;
        }
        let Some((_, leader)) = partition.current_leader() else { return };
        let (from, to) = (partition.txns.applied, leader.view.high_watermark);
        if from >= to {
            return;
        }
        let (log_start, leader_compacts) = (leader.view.log_start, leader.view.compacted);
        let new: Vec<Entry> =
            leader.log.range(from, to).iter().filter(|entry| entry.base >= from).copied().collect();
        if log_start > from {
            self.skip(index, partition, log_start);
        }
        if leader_compacts {
            self.skip_compacted(index, from..to, &new);
        }
        partition.txns.applied = to;
        for entry in &new {
            if let Some(detail) = self.joins_previous_transaction(index, partition, entry) {
                let cause = "a stale coordinator accepted AddPartitionsToTxn".to_owned();
                report.loss(&partition.name, detail, cause);
                return self.disable_after_loss(&partition.name);
            }
            self.apply_entry(index, partition, entry, report);
        }
    }

    /// Describes a batch that is in its producer's previous transaction because of a stale
    /// coordinator.
    ///
    /// A coordinator responds without a write if its ongoing transaction has the partition
    /// (`TransactionCoordinator.handleAddPartitionsToTransaction`). If its successor has ended that
    /// transaction in the same producer epoch, the next one's records can precede the marker.
    fn joins_previous_transaction(
        &self,
        index: usize,
        partition: &Partition,
        entry: &Entry,
    ) -> Option<String> {
        if self.started_by_stale.is_empty() {
            return None;
        }
        let Content::Data { tag, .. } = self.contents.get(&content_key(index, entry))?.content else {
            return None;
        };
        let open = partition.txns.open.get(&entry.producer_id)?;
        let previous = open.tag.filter(|previous| *previous != tag && open.epoch == entry.producer_epoch)?;
        self.started_by_stale.contains(&tag).then(|| {
            let (client, number) = tag;
            format!(
                "offset {} of transaction {number} of client {client} is in transaction {}",
                entry.base, previous.1
            )
        })
    }

    /// Excludes transactions from the record counts if compaction removed one of their batches in
    /// `offsets` before it was observed as committed. `kept` are the leader's batches there.
    fn skip_compacted(&mut self, index: usize, offsets: Range<i64>, kept: &[Entry]) {
        let range = (index, offsets.start, 0)..(index, offsets.end, 0);
        for ((_, base, _), observed) in self.contents.range(range) {
            let next = kept.get(kept.partition_point(|entry| entry.last < *base));
            if let Content::Data { tag, .. } = observed.content
                && next.is_none_or(|entry| entry.base > *base)
            {
                self.tags.uncounted(tag);
            }
        }
    }

    /// Skips the records below `log_start`, which a leader deleted before they were observed as
    /// committed (it may have been a stale leader until then). Their transactions are excluded from
    /// the record counts. A transaction whose marker was also deleted is treated as complete.
    fn skip(&mut self, index: usize, partition: &mut Partition, log_start: i64) {
        let deleted =
            self.contents.range_mut((index, 0, 0)..(index, log_start, 0)).map(|(_, observed)| observed);
        for observed in deleted.filter(|observed| !observed.applied) {
            observed.applied = true;
            match observed.content {
                Content::Data { tag, .. } => self.tags.uncounted(tag),
                Content::Marker(_) => {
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

    fn apply_entry(&mut self, index: usize, partition: &mut Partition, entry: &Entry, report: &mut Report) {
        let observed = self.contents.get_mut(&content_key(index, entry));
        let (at, fence) =
            observed.as_ref().map_or((report.at, None), |observed| (observed.at, observed.fence));
        let content = observed.map(|observed| {
            observed.applied = true;
            observed.content.clone()
        });
        match &content {
            Some(Content::States(states)) => {
                let waited = report.at.since(at);
                for (id, state) in states {
                    self.changed.extend(self.states.on_state_committed(id, state.as_ref(), waited, report));
                }
                return;
            }
            Some(Content::Offsets(commits)) => {
                let producer = entry.transactional.then_some(entry.producer_id);
                self.offsets.written(index, producer, entry.base, commits);
            }
            _ => {}
        }
        if !entry.transactional {
            return;
        }
        let pid = entry.producer_id;
        match content {
            Some(Content::Marker(marker)) => {
                t08_zombies::marker(partition, entry, marker.coordinator_epoch, report);
                self.markers.push((index, *entry, marker.committed));
                self.offsets.ended(index, pid, marker.committed);
                if let Some(open) = partition.txns.open.remove(&pid) {
                    let done = CompletedTxn {
                        producer_id: pid,
                        first: open.first,
                        marker: entry.base,
                        commit: marker.committed,
                    };
                    partition.txns.completed.push(done);
                    let decision =
                        self.states.uncommitted_decision(pid, entry.producer_epoch, marker.committed);
                    self.in_doubt.extend(open.tag.zip(decision));
                    let in_doubt = self.in_doubt().any(|tag| Some(tag) == open.tag);
                    self.tags.ended(&partition.name, &open, marker.committed, in_doubt, report);
                    if marker.committed {
                        let id = self.states.id_of(pid).cloned().unwrap_or_default();
                        self.offsets.processed(&id, &partition.name, &open.read, report);
                    }
                    if let Some(indexes) = self.open_in.get_mut(&pid) {
                        indexes.remove(&index);
                    }
                }
            }
            content => {
                t08_zombies::written(partition, entry, fence, report);
                let new = OpenTxn {
                    first: entry.base,
                    epoch: entry.producer_epoch,
                    tag: None,
                    records: 0,
                    read: Vec::new(),
                };
                let open = partition.txns.open.entry(pid).or_insert(new);
                if let Some(Content::Data { tag, read, numbers }) = content {
                    self.tags.written(&partition.name, open, entry, tag, report);
                    open.records += numbers.len() as u64;
                    if read >= 0 {
                        open.read.extend(numbers.iter().map(|number| (read, *number)));
                    }
                }
                self.open_in.entry(pid).or_default().insert(index);
                self.changed.insert(pid);
            }
        }
    }

    /// Excludes transactions that are still open at the end from the record counts. A partition
    /// without a leader waits for its markers, and L6 checks for how long.
    ///
    /// Also excludes transactions with records that a stale leader committed in a partition that
    /// has had no leader since. The model applies such records only when the next leader has them.
    /// A transaction with a marker whose decision was never committed may have either outcome.
    pub(super) fn exclude_unresolved(&mut self, partitions: &[Partition]) {
        for tag in self.in_doubt().collect::<Vec<_>>() {
            self.tags.torn(tag);
        }
        for open in partitions.iter().flat_map(|partition| partition.txns.open.values()) {
            if let Some(tag) = open.tag {
                self.tags.uncounted(tag);
            }
        }
        for ((index, base, _), observed) in self.contents.iter().filter(|(_, observed)| !observed.applied) {
            let partition = &partitions[*index];
            if let Content::Data { tag, .. } = observed.content
                && partition.current_leader().is_none()
                && (partition.txns.applied..partition.led_hw).contains(base)
            {
                self.tags.uncounted(tag);
            }
        }
    }

    /// Runs the cross-partition checks, after all batches of this step have been applied.
    pub(super) fn check_across_partitions(&mut self, partitions: &[Partition], report: &mut Report) {
        if self.markers.is_empty() && self.changed.is_empty() {
            return;
        }
        for (index, entry, committed) in std::mem::take(&mut self.markers) {
            t06_states::marker(&self.states, &partitions[index].name, &entry, committed, report);
        }
        for pid in std::mem::take(&mut self.changed) {
            let indexes = self.open_in.get(&pid).into_iter().flatten();
            for partition in indexes.filter_map(|index| partitions.get(*index)) {
                if partition.registration.is_none() {
                    continue;
                }
                // A transaction ended by a stale leader appears complete only when the next leader
                // commits its marker.
                let ended_before = |leader: &Replica| {
                    let led_from = leader.view.leading.as_ref().map_or(0, |leading| leading.epoch_start);
                    let old = leader.log.range(partition.txns.applied, led_from);
                    old.iter().any(|entry| entry.control && entry.producer_id == pid)
                };
                if partition.current_leader().is_some_and(|(_, leader)| !ended_before(leader)) {
                    t05_no_hanging::check(&self.states, partition, pid, report);
                } else {
                    self.changed.insert(pid);
                }
            }
        }
    }
}

/// Returns the key of a batch's content: its partition, its offset, and a value that distinguishes
/// it from divergent batches at that offset.
///
/// Compaction changes the CRC of a producer's batch, so its leader epoch is used. Coordinators can
/// write different batches at one offset in the same leader epoch, so theirs need the CRC.
const fn content_key(index: usize, entry: &Entry) -> (usize, i64, u32) {
    let is_from_producer = entry.sequence >= 0;
    (index, entry.base, if is_from_producer { entry.epoch.cast_unsigned() } else { entry.crc })
}

/// Decodes the transactional content of a batch.
fn read(topic: &str, batch: &RecordBatch) -> Option<Content> {
    let header = &batch.header;
    let records = batch.records(MAX_DECOMPRESSED_BYTES).ok()?;
    if header.is_control() {
        let marker = records.iter().flatten().next();
        return marker.and_then(|record| EndTxnMarker::read(record.key?, record.value?)).map(Content::Marker);
    }
    let owned = |bytes: &[u8]| Bytes::copy_from_slice(bytes);
    match topic {
        STATE_TOPIC => {
            let state = |record: Record<'_>| {
                let TransactionRecordKey::TransactionLog(key) =
                    TransactionRecordKey::decode(&owned(record.key?)).ok()?
                else {
                    return None;
                };
                let state = match record.value {
                    Some(value) => Some(state(&owned(value))?),
                    None => None,
                };
                Some((key.transactional_id, state))
            };
            Some(Content::States(records.iter().flatten().filter_map(state).collect()))
        }
        OFFSETS_TOPIC => {
            let commit = |record: Record<'_>| {
                let GroupRecordKey::OffsetCommit(key) = GroupRecordKey::decode(&owned(record.key?)).ok()?
                else {
                    return None;
                };
                let offset = match record.value {
                    Some(value) => {
                        Some(OffsetCommitValue::from_versioned_bytes(&owned(value)).ok()?.0.offset)
                    }
                    None => None,
                };
                let partition = TopicPartition::new(key.topic, key.partition);
                Some(t09_offsets::Commit { group: key.group, partition, offset })
            };
            Some(Content::Offsets(records.iter().flatten().filter_map(commit).collect()))
        }
        _ if header.is_transactional() => {
            let first = records.iter().flatten().next()?;
            let (client, number, read) = read_key(first.key?)?;
            let value = |record: Record<'_>| Some(u64::from_be_bytes(record.value?.try_into().ok()?));
            let numbers = records.iter().flatten().filter_map(value).collect();
            Some(Content::Data { tag: (client, number), read, numbers })
        }
        _ => None,
    }
}

fn state(bytes: &Bytes) -> Option<State> {
    let (value, _) = TransactionLogValue::from_versioned_bytes(bytes).ok()?;
    let topics = value.transaction_partitions.into_iter().flatten();
    let partitions = topics.flat_map(|topic| {
        let name = topic.topic;
        topic.partition_ids.into_iter().map(move |id| TopicPartition::new(name.clone(), id))
    });
    Some(State {
        status: value.transaction_status,
        producer_id: value.producer_id,
        producer_epoch: value.producer_epoch,
        timeout: Duration::from_millis(u64::try_from(value.transaction_timeout_ms).unwrap_or(0)),
        partitions: partitions.collect(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{LEADER, entry, healthy, log, registration, replica_mut, violations};
    use klamm_sim_client::{TransactionOutcome, TransactionalReport};

    /// Turns the fixture's first batch into part of transaction 4 of client 1, with producer id 7
    /// and epoch 3.
    fn transactional(partition: &mut Partition) -> Transactions {
        let first = Entry { producer_id: 7, producer_epoch: 3, transactional: true, ..entry(0, 4, 0) };
        let leader = replica_mut(partition, LEADER);
        leader.log = log(&[]);
        leader.log.push(first);
        leader.log.push(entry(5, 9, 0));
        let content = Content::Data { tag: (1, 4), read: -1, numbers: vec![0, 1, 2, 3, 4] };
        let observed =
            ObservedBatch { content, at: Timestamp(0), producer_id: 7, fence: None, applied: false };
        let mut all = Transactions::default();
        all.contents.insert((0, 0, first.crc), observed);
        all
    }

    #[test]
    fn stale_leader_does_not_advance_committed_transactions() {
        let mut partition = healthy();
        registration(&mut partition).leader_epoch = 1;
        Transactions::default().apply_committed(0, &mut partition, &mut Report::default());
        assert_eq!(partition.txns.applied, 0);
        registration(&mut partition).leader_epoch = 0;
        Transactions::default().apply_committed(0, &mut partition, &mut Report::default());
        assert_eq!(partition.txns.applied, 10);
    }

    #[test]
    fn transaction_ended_by_stale_leader_is_not_reported_as_hanging() {
        let mut partition = healthy();
        let mut all = transactional(&mut partition);
        assert!(violations(|report| all.apply_committed(0, &mut partition, report)).is_empty());
        registration(&mut partition).leader_epoch = 1;
        assert!(
            violations(|report| all.check_across_partitions(std::slice::from_ref(&partition), report))
                .is_empty()
        );
        registration(&mut partition).leader_epoch = 0;
        assert_eq!(
            violations(|report| all.check_across_partitions(std::slice::from_ref(&partition), report)),
            ["T5"]
        );
        assert!(
            violations(|report| all.check_across_partitions(std::slice::from_ref(&partition), report))
                .is_empty(),
            "the violation is reported only once"
        );
        // The next leader has the marker, but has not committed it yet.
        all.changed.insert(7);
        let marker = Entry { producer_id: 7, transactional: true, control: true, ..entry(10, 10, 0) };
        replica_mut(&mut partition, LEADER).log.push(marker);
        assert_eq!(
            violations(|report| all.check_across_partitions(std::slice::from_ref(&partition), report)),
            ["T5"],
            "the marker is from the leader's own epoch"
        );
        all.changed.insert(7);
        let leading = replica_mut(&mut partition, LEADER).view.leading.as_mut();
        leading.expect("the fixture's replica is the leader").epoch_start = 11;
        assert!(violations(|report| all.check_across_partitions(&[partition], report)).is_empty());
        assert!(all.changed.contains(&7), "the producer is checked again later");
    }

    #[test]
    fn only_records_written_after_fencing_are_zombie_writes() {
        let mut partition = healthy();
        let mut all = transactional(&mut partition);
        all.fences.insert(7, 4);
        assert!(
            violations(|report| all.apply_committed(0, &mut partition, report)).is_empty(),
            "the batch was written before the producer was fenced"
        );
        let mut partition = healthy();
        let mut all = transactional(&mut partition);
        all.contents.values_mut().for_each(|observed| observed.fence = Some(4));
        assert_eq!(violations(|report| all.apply_committed(0, &mut partition, report)), ["T8"]);
    }

    #[test]
    fn compacted_batch_keeps_the_content_that_was_first_observed() {
        let sent = Entry { sequence: 0, ..entry(0, 4, 0) };
        assert_eq!(content_key(0, &sent), content_key(0, &Entry { crc: sent.crc + 1, ..sent }));
        assert_ne!(content_key(0, &sent), content_key(0, &Entry { epoch: 1, ..sent }));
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
    fn record_may_join_previous_transaction_only_through_stale_coordinator() {
        for (started_by_stale, open_epoch, expected) in
            [((1, 4), 3, vec![]), ((1, 2), 3, vec!["T10"]), ((1, 4), 2, vec!["T10"])]
        {
            let mut partition = healthy();
            let mut all = transactional(&mut partition);
            all.started_by_stale.insert(started_by_stale);
            let open =
                OpenTxn { first: 0, epoch: open_epoch, tag: Some((1, 3)), records: 1, read: Vec::new() };
            partition.txns.open.insert(7, open);
            assert_eq!(violations(|report| all.apply_committed(0, &mut partition, report)), expected);
            assert_eq!(all.is_disabled(), expected.is_empty());
        }
    }

    #[test]
    fn batches_with_equal_crc_are_distinguished() {
        let mut partition = healthy();
        let mut all = transactional(&mut partition);
        let leader = replica_mut(&mut partition, LEADER);
        let [first, second] = [0, 1].map(|at| leader.log.entries()[at]);
        leader.log = log(&[]);
        leader.log.push(first);
        leader.log.push(Entry { base: second.base, last: second.last, ..first });
        all.apply_committed(0, &mut partition, &mut Report::default());
        assert_eq!(partition.txns.open[&7].records, 5, "the second batch has no known content");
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
        all.exclude_unresolved(&[partition]);
        assert!(check_outcomes(&all).is_empty());
    }

    #[test]
    fn records_committed_by_last_stale_leader_are_not_counted() {
        let check_outcomes = |leader_epoch, led_hw| {
            let mut partition = healthy();
            let mut all = transactional(&mut partition);
            registration(&mut partition).leader_epoch = leader_epoch;
            partition.led_hw = led_hw;
            all.exclude_unresolved(&[partition]);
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
    fn expected_loss_allows_transactions_to_stay_open() {
        let named = |index| Partition { name: TopicPartition::new("t", index), ..healthy() };
        let (data, other) = (named(0), named(1));
        let mut all = Transactions::default();
        assert!(!all.is_disabled() && !all.may_stay_open(&data, &[]));
        all.disable_after_loss(&data.name);
        assert!(all.is_disabled() && all.may_stay_open(&data, &[]) && !all.may_stay_open(&other, &[]));
        all.disable_after_loss(&TopicPartition::new(STATE_TOPIC, 1));
        assert!(all.may_stay_open(&data, &[]) && all.may_stay_open(&other, &[]));
    }
}
