//! The progress of share groups (KIP-932), and diagnoses about the records that they did not
//! accept.

use klamm_common::ShareEvent;
use klamm_common::state::RecordState;
use klamm_common::trace::cause::ShareRecordCause;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;

use super::{Case, Diagnosis, Rank, note};
use crate::finding::{Finding, FindingKind};
use crate::fix::Fix;
use crate::logs::{EntryId, LogId};
use crate::observer::Model;
use crate::text::count;
use klamm_history::Moment;

/// The state of a record that a share group has acquired at least once.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    Acquired,
    Released,
    Accepted,
    Archived,
}

#[derive(Debug)]
struct SharedRecord {
    state: State,
    deliveries: i16,
    changed: Moment,
    has_lock_expired: bool,
}

/// The progress of one share group in one partition.
#[derive(Debug)]
struct SharePartition {
    started: Moment,
    start_offset: i64,
    /// Whether `start_offset` was the end of the log.
    started_at_end: bool,
    records: SortedMap<EntryId, SharedRecord>,
}

/// The progress of all share groups.
#[derive(Debug, Default)]
pub(crate) struct Shares(SortedMap<(StrBytes, LogId), SharePartition>);

impl Shares {
    pub(crate) fn on_event(&mut self, model: &Model, event: &ShareEvent) {
        let Some(log) = event.partition().and_then(|partition| model.logs.find(partition)) else { return };
        let (group, offsets, state, deliveries, cause) = match event {
            ShareEvent::SharePartitionLoaded { group, start_offset, .. } => {
                let is_readable = |id: EntryId| model.logs[id].readable.is_some();
                self.0.entry((group.clone(), log)).or_insert_with(|| SharePartition {
                    started: model.now(),
                    start_offset: *start_offset,
                    started_at_end: !model.logs.surviving(log, *start_offset..i64::MAX).any(is_readable),
                    records: SortedMap::new(),
                });
                return;
            }
            ShareEvent::ShareRecordsAcquired { group, first, last, deliveries, .. } => {
                (group, *first..last + 1, State::Acquired, *deliveries, None)
            }
            ShareEvent::ShareRecordsChanged { group, first, last, state, deliveries, cause, .. } => {
                let state = match RecordState::from_name(state) {
                    Some(RecordState::Available) => State::Released,
                    Some(RecordState::Acknowledged) => State::Accepted,
                    _ => State::Archived,
                };
                (group, *first..last + 1, state, *deliveries, Some(*cause))
            }
            _ => return,
        };
        let Some(partition) = self.0.get_mut(&(group.clone(), log)) else { return };
        for id in model.logs.surviving(log, offsets) {
            let previous = partition.records.get(&id);
            let record = SharedRecord {
                state,
                deliveries,
                changed: model.now(),
                has_lock_expired: cause == Some(ShareRecordCause::LockTimedOut)
                    || previous.is_some_and(|record| record.has_lock_expired),
            };
            partition.records.insert(id, record);
        }
    }

    /// Returns `true` if a share group has acquired records of a partition.
    pub(super) fn has_acquired(&self, log: LogId) -> bool {
        self.0.iter().any(|((_, of), partition)| *of == log && !partition.records.is_empty())
    }

    /// Returns `true` if a share group has acquired this record.
    pub(super) fn has_delivered(&self, id: EntryId) -> bool {
        self.0.values().any(|partition| partition.records.contains_key(&id))
    }

    pub(super) fn has_delivered_since(&self, since: Moment) -> bool {
        self.0.values().flat_map(|partition| partition.records.values()).any(|record| record.changed >= since)
    }
}

impl Case<'_> {
    pub(super) fn share_diagnoses(&self) -> Vec<Diagnosis> {
        let mut diagnoses = Vec::new();
        for ((group, log), partition) in &self.shares.0 {
            let found = [
                self.started_after_records(group, *log, partition),
                self.expired_locks(group, *log, partition),
                self.archived(group, *log, partition),
            ];
            for (rank, finding) in found.into_iter().flatten() {
                diagnoses.push((rank, finding.with_group(Some(group))));
            }
        }
        diagnoses
    }

    /// Returns the records of this test that satisfy a condition, and the first of them.
    fn shared_records<'p>(
        &self,
        partition: &'p SharePartition,
        is_wanted: impl Fn(&SharedRecord) -> bool,
    ) -> Option<(Vec<EntryId>, &'p SharedRecord)> {
        let records = partition.records.iter();
        let records: Vec<_> =
            records.filter(|(_, record)| self.is_in_test(record.changed) && is_wanted(record)).collect();
        Some((records.iter().map(|(id, _)| **id).collect(), records.first()?.1))
    }

    fn with_entries(&self, finding: Finding, log: LogId, ids: &[EntryId]) -> Finding {
        let records = self.model.logs.sorted(ids.iter().copied());
        finding.with_partition(&self.model.logs[log].partition).with_records(&records, &self.model.schemas)
    }

    fn describe_entries(&self, log: LogId, ids: &[EntryId]) -> String {
        self.describe(log, &self.model.logs.sorted(ids.iter().copied()))
    }

    fn started_after_records(
        &self,
        group: &StrBytes,
        log: LogId,
        partition: &SharePartition,
    ) -> Option<Diagnosis> {
        let (logs, start) = (&self.model.logs, partition.start_offset);
        let is_skipped =
            |id: &EntryId| self.is_in_test(logs[*id].appended) && !partition.records.contains_key(id);
        let ids: Vec<_> = logs.surviving(log, logs[log].start..start).filter(is_skipped).collect();
        ids.first()?;
        let message = format!(
            "share group {group} skipped {}, because it started at offset {start}",
            self.describe_entries(log, &ids)
        );
        let cause =
            "share.auto.offset.reset, which is latest by default, or an admin client chose that offset";
        let fix = partition.started_at_end.then_some(Fix::ShareEarliest);
        let finding = note(FindingKind::RecordsSkipped, partition.started, &message, cause, fix);
        Some((Rank::Likely, self.with_entries(finding, log, &ids)))
    }

    fn expired_locks(&self, group: &StrBytes, log: LogId, partition: &SharePartition) -> Option<Diagnosis> {
        let (ids, first) = self.shared_records(partition, |record| record.has_lock_expired)?;
        let finding = note(
            FindingKind::RecordsReleased,
            first.changed,
            &format!("the lock of share group {group} on {} expired", self.describe_entries(log, &ids)),
            "no acknowledgement arrived in time, so the group delivers the records again, up to its delivery limit",
            (!self.model.has_faults()).then_some(Fix::ShareLockDuration),
        );
        Some((Rank::Likely, self.with_entries(finding, log, &ids)))
    }

    fn archived(&self, group: &StrBytes, log: LogId, partition: &SharePartition) -> Option<Diagnosis> {
        // A consumer that rejects a record at its first delivery means to.
        let is_given_up = |record: &SharedRecord| record.state == State::Archived && record.deliveries > 1;
        let (ids, first) = self.shared_records(partition, is_given_up)?;
        let (records, deliveries) = (self.describe_entries(log, &ids), first.deliveries);
        let finding = note(
            FindingKind::RecordsArchived,
            first.changed,
            &format!("share group {group} archived {records} after {deliveries} deliveries"),
            "they reached the delivery limit, or a consumer rejected them; an archived record is not delivered again",
            None,
        );
        Some((Rank::Likely, self.with_entries(finding, log, &ids)))
    }

    /// Returns the progress of each share group in each topic.
    pub(super) fn share_group_facts(&self) -> Vec<String> {
        let (logs, shares) = (&self.model.logs, &self.shares.0);
        let mut subjects = SortedSet::new();
        for ((group, log), partition) in shares {
            if self.is_in_test(partition.started) || self.shared_records(partition, |_| true).is_some() {
                subjects.insert((group, self.topic_of(*log)));
            }
        }
        let mut facts = Vec::new();
        for (group, topic) in subjects {
            let total = logs.of_topic(topic).map(|log| logs.surviving(log, 0..i64::MAX).count()).sum();
            let partitions = logs.of_topic(topic).filter_map(|log| shares.get(&(group.clone(), log)));
            let records = Vec::from_iter(partitions.flat_map(|partition| partition.records.values()));
            let in_state = |wanted: State| records.iter().filter(|record| record.state == wanted).count();
            let mut fact = format!(
                "share group {group} accepted {} of the {} in {topic}",
                in_state(State::Accepted),
                count(total, "record")
            );
            for (state, verb) in
                [(State::Acquired, "holds"), (State::Released, "released"), (State::Archived, "archived")]
            {
                if in_state(state) > 0 {
                    fact += &format!(", {verb} {}", in_state(state));
                }
            }
            let repeated = records.iter().filter(|record| record.deliveries > 1).count();
            if repeated > 0 {
                fact += &format!(", received {repeated} more than once");
            }
            facts.push(fact);
        }
        facts
    }
}
