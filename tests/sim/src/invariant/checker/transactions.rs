//! The checker's model of transactions, built batch by batch from what the current leaders have
//! committed in data partitions, `__transaction_state` and `__consumer_offsets`.

mod exemptions;
mod loaded_states;
mod repeated_markers;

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

use self::exemptions::Exemptions;
use super::coordinators::Coordinators;
use crate::invariant::exemption::Exemption;
use crate::invariant::model::{
    CompletedTxn, Entry, OFFSETS_TOPIC, OpenTxn, Partition, Replica, STATE_TOPIC, Tag,
};
use crate::invariant::report::Report;
use crate::invariant::rules::t06_states::State;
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
    pub(super) tags: t04_atomic::Tags,
    pub(super) offsets: t09_offsets::Offsets,
    /// The latest epoch issued to each producer.
    pub(super) fences: SortedMap<i64, i16>,
    /// The partitions in which each producer has an open transaction.
    pub(super) open_in: SortedMap<i64, SortedSet<usize>>,
    /// The markers of this step: the partition's index, the batch, and whether it is a commit.
    markers: Vec<(usize, Entry, bool)>,
    /// The producers whose transactions changed in this step.
    changed: SortedSet<i64>,
    pub(super) exemptions: Exemptions,
}

impl Transactions {
    /// Decodes the new batches of a log that concern transactions, and passes those of
    /// `__consumer_offsets` to `coordinators`.
    pub(super) fn observe_batches(
        &mut self,
        index: usize,
        inspection: &ReplicaInspection<'_>,
        entries: &[Entry],
        coordinators: &mut Coordinators,
        report: &mut Report,
    ) {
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
                    match &content {
                        Content::States(states) => self.states.appended(states),
                        Content::Offsets(_) => coordinators.observe_batch(&batch),
                        _ => {}
                    }
                    let producer_id = batch.header.producer_id;
                    if let Content::Data { tag, .. } = content
                        && let Some(id) = self.states.id_of(producer_id)
                    {
                        self.exemptions.on_records_written(id, tag);
                    }
                    let observed = ObservedBatch {
                        content,
                        at: report.at,
                        producer_id,
                        fence: self.fences.get(&producer_id).copied(),
                        applied: false,
                    };
                    if self.exemptions.lost.contains(&index) {
                        self.exempt_after_loss(name, &observed, report);
                    }
                    self.contents.insert(key, observed);
                }
            }
            if from == before {
                return;
            }
        }
    }

    /// Applies the batches that the partition's leader has committed since the last call.
    pub(super) fn apply_committed(&mut self, index: usize, partition: &mut Partition, report: &mut Report) {
        if partition.txns.is_lost {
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
        if leader_compacts && self.skip_compacted(index, from..to, &new) {
            report.exempt(Exemption::RemovedByStaleLeader, &partition.name);
        }
        partition.txns.applied = to;
        for entry in &new {
            self.apply_entry(index, partition, entry, report);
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
        if let Some(Content::Marker(marker)) = content {
            self.detect_repeated_marker(partition, entry, marker, report);
        }
        let pid = entry.producer_id;
        let has_lost_state = self.has_lost_state(pid);
        match content {
            Some(Content::Marker(marker)) => {
                t08_zombies::marker(partition, entry, marker.coordinator_epoch, report);
                self.markers.push((index, *entry, marker.committed));
                self.offsets.ended(index, pid, marker.committed);
                partition.txns.deleted_open.remove(&pid);
                if let Some(open) = partition.txns.open.remove(&pid) {
                    let done = CompletedTxn {
                        producer_id: pid,
                        first: open.first,
                        marker: entry.base,
                        commit: marker.committed,
                    };
                    partition.txns.completed.push(done);
                    let in_doubt = self.is_outcome_in_doubt(open.tag, entry, marker.committed);
                    self.tags.ended(&partition.name, &open, marker.committed, in_doubt, report);
                    let id = self.states.id_of(pid).cloned().unwrap_or_default();
                    if marker.committed && !has_lost_state && !self.exemptions.lost_offsets.contains(&id) {
                        self.offsets.processed(&id, &partition.name, &open.read, report);
                    }
                    if let Some(indexes) = self.open_in.get_mut(&pid) {
                        indexes.remove(&index);
                    }
                }
            }
            content => {
                // Fencing relies on a marker, which a partition in a lost state never receives.
                t08_zombies::written(partition, entry, fence.filter(|_| !has_lost_state), report);
                let content = content.filter(|content| !self.exempt_batch(partition, entry, content, report));
                let is_duplicate = exemptions::is_accepted_retry(partition, entry);
                if is_duplicate {
                    report.exempt(Exemption::NoProducerState, &partition.name);
                }
                let content = content.filter(|_| !is_duplicate);
                partition.txns.last_batches.insert(pid, *entry);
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

    /// Runs the cross-partition checks, after all batches of this step have been applied.
    pub(super) fn check_across_partitions(&mut self, partitions: &[Partition], report: &mut Report) {
        if self.markers.is_empty() && self.changed.is_empty() {
            return;
        }
        for (index, entry, committed) in std::mem::take(&mut self.markers) {
            t06_states::marker(&self.states, &partitions[index].name, &entry, committed, report);
        }
        for pid in std::mem::take(&mut self.changed) {
            if self.has_lost_state(pid) {
                continue;
            }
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

    /// Turns the fixture's first batch into part of transaction 4 of client 1, with producer id 7
    /// and epoch 3.
    pub(super) fn transactional(partition: &mut Partition) -> Transactions {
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
}
