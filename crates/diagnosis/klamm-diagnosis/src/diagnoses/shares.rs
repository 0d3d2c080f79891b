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
    was_released_by_consumer: bool,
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
pub(super) struct Shares(SortedMap<(StrBytes, LogId), SharePartition>);

impl Shares {
    pub(super) fn on_event(&mut self, model: &Model, event: &ShareEvent) {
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
                was_released_by_consumer: (state == State::Released
                    && cause == Some(ShareRecordCause::Acknowledged))
                    || previous.is_some_and(|record| record.was_released_by_consumer),
                has_lock_expired: cause == Some(ShareRecordCause::LockTimedOut)
                    || previous.is_some_and(|record| record.has_lock_expired),
            };
            partition.records.insert(id, record);
        }
    }

    /// Returns `true` if a share group reads a partition.
    pub(super) fn reads(&self, log: LogId) -> bool {
        self.0.keys().any(|(_, of)| *of == log)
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
        for ((group, log), partition) in &self.evidence.shares.0 {
            let found = [
                self.started_after_records(group, *log, partition),
                self.expired_locks(group, *log, partition),
                self.archived(group, *log, partition),
                self.released(group, *log, partition),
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
        let finding = if partition.started_at_end {
            let cause =
                "that was the latest offset, at which share.auto.offset.reset starts a group by default";
            note(FindingKind::RecordsSkipped, partition.started, &message, cause, Some(Fix::ShareEarliest))
        } else {
            let cause = "share.auto.offset.reset or an admin client chose that offset";
            note(FindingKind::RecordsSkipped, partition.started, &message, cause, None)
        };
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
        let (ids, first) = self.shared_records(partition, |record| record.state == State::Archived)?;
        let records = self.describe_entries(log, &ids);
        let (rank, message, cause) = match first.deliveries {
            ..=1 => (
                Rank::Weak,
                format!("share group {group} archived {records} after one delivery"),
                "a consumer rejected them, and an archived record is not delivered again",
            ),
            deliveries => (
                Rank::Likely,
                format!("share group {group} archived {records} after {deliveries} deliveries"),
                "they reached the delivery limit, or a consumer rejected them; an archived record is not delivered again",
            ),
        };
        let finding = note(FindingKind::RecordsArchived, first.changed, &message, cause, None);
        Some((rank, self.with_entries(finding, log, &ids)))
    }

    fn released(&self, group: &StrBytes, log: LogId, partition: &SharePartition) -> Option<Diagnosis> {
        let is_released = |record: &SharedRecord| {
            let is_explained = record.has_lock_expired || record.state == State::Archived;
            !is_explained && (record.state == State::Released || record.deliveries > 1)
        };
        let (ids, first) = self.shared_records(partition, is_released)?;
        let how = if first.was_released_by_consumer {
            "a consumer released"
        } else {
            "a consumer did not acknowledge"
        };
        let finding = note(
            FindingKind::RecordsReleased,
            first.changed,
            &format!("in share group {group}, {how} {}", self.describe_entries(log, &ids)),
            "the group delivers such records again, possibly to another consumer and after later records",
            None,
        );
        Some((Rank::Weak, self.with_entries(finding, log, &ids)))
    }

    /// Returns the progress of each share group in each topic.
    pub(super) fn share_group_facts(&self) -> Vec<String> {
        let (logs, shares) = (&self.model.logs, &self.evidence.shares.0);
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
            let states: Vec<_> = partitions
                .flat_map(|partition| partition.records.values())
                .map(|record| record.state)
                .collect();
            let in_state = |wanted: State| states.iter().filter(|state| **state == wanted).count();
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
            facts.push(fact);
        }
        facts
    }
}
