//! Checks that records were lost, duplicated, skipped or redelivered.

use std::borrow::Cow;

use klamm_common::TopicPartition;
use klamm_diagnosis::{Finding, FindingKind};
use klamm_sorted::SortedSet;
use klamm_world::World;
use klamm_world::scripted::HistoryEvent;

use super::Runner;
use super::acknowledged::leader_records;
use crate::SuppliedRecords;
use crate::backend::Backend;
use crate::expect::Fate;
use crate::report::Failure;

/// The maximum number of records that a failure lists.
const MAX_LISTED: usize = 10;

/// The name of a record that was read without a value.
pub(super) const TOMBSTONE: &str = "(tombstone)";

/// A record at an offset.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct NamedRecord {
    pub(super) offset: i64,
    pub(super) name: String,
    pub(super) is_lost: bool,
}

impl NamedRecord {
    pub(super) fn new(offset: i64, name: &str) -> Self {
        Self { offset, name: name.to_owned(), is_lost: false }
    }
}

impl<T: Backend> Runner<T> {
    pub(super) fn check_fate(
        &self,
        fate: &Fate,
        partition: &TopicPartition,
        expected: &[String],
    ) -> Vec<Failure> {
        let actual = self.backend.with_world(|world| match fate {
            Fate::Lost => self.lost(world, partition),
            Fate::Duplicated => duplicated(world, partition, &self.supplied),
            Fate::Skipped { group } => {
                self.skipped(world, partition, group).into_iter().map(|record| record.name).collect()
            }
            Fate::Redelivered { group } => self.redelivered(world, partition, group),
        });
        let mut actual: Vec<String> = actual.unwrap_or_default();
        let is_met =
            |actual: &[String]| !actual.is_empty() && expected.iter().all(|record| actual.contains(record));
        if is_met(&actual) {
            return Vec::new();
        }
        match self.backend.findings() {
            Ok(findings) => {
                // A failed send of the scenario's own producer is a result, not a loss.
                let is_own = |finding: &Finding| {
                    finding.failed_send().is_some()
                        && finding.client.as_ref().is_some_and(|client| self.producers.get(client).is_some())
                };
                for finding in
                    findings.iter().filter(|finding| fate.is_shown_by(finding, partition) && !is_own(finding))
                {
                    actual.extend(records_of(finding, expected, &actual, &self.supplied));
                }
            }
            Err(reason) => return vec![Failure::new("the application's records", "known", reason)],
        }
        if is_met(&actual) {
            return Vec::new();
        }
        let subject = match fate {
            Fate::Lost => format!("records of {partition} that are known to be lost"),
            Fate::Duplicated => format!("records of {partition} that are known to be duplicated"),
            Fate::Skipped { group } => format!("records of {partition} that group {group} has skipped"),
            Fate::Redelivered { group } => {
                format!("records of {partition} that group {group} has read again")
            }
        };
        vec![Failure::new(subject, list(expected, "at least one"), list(&actual, "none"))]
    }

    fn lost(&self, world: &World, partition: &TopicPartition) -> Vec<String> {
        let acknowledged = self.acknowledged.of_partition(world, partition);
        let mut lost: Vec<_> =
            acknowledged.into_iter().filter(|record| record.is_lost).map(|record| record.name).collect();
        // A record with `acks=0` has no offset, so only a log without deletions shows its loss.
        let Some(log) = leader_records(world, partition) else { return lost };
        let status = world.partition(&partition.topic, partition.partition);
        let log_end = status.and_then(|status| Some(status.logs.get(&status.leader?)?.log_end));
        if i64::try_from(log.len()).ok() != log_end {
            return lost;
        }
        let stored: SortedSet<_> =
            log.iter().filter_map(|record| Some(self.supplied.name_of(record.value.as_deref()?))).collect();
        for producer in self.producers.all().into_values() {
            let sent = producer.sent_without_acks(partition);
            lost.extend(sent.into_iter().filter(|name| !stored.contains(&Cow::Borrowed(name.as_str()))));
        }
        lost
    }

    fn redelivered(&self, world: &World, partition: &TopicPartition, group: &str) -> Vec<String> {
        let mut seen = SortedSet::new();
        let mut redelivered = Vec::new();
        for record in self.reads(world, partition, group) {
            if !seen.insert(record.clone()) {
                redelivered.push(record.name);
            }
        }
        redelivered
    }

    /// Returns the records that the polls of a group's consumers have returned, in order.
    pub(super) fn reads(&self, world: &World, partition: &TopicPartition, group: &str) -> Vec<NamedRecord> {
        let mut reads = Vec::new();
        let Some(clients) = self.members.of_group.get(group) else { return reads };
        for entry in world.client_history().entries().filter(|entry| clients.contains(&entry.client)) {
            if let HistoryEvent::Read { partition: of, offset, value, .. } = &entry.event
                && of == partition
            {
                let name = value.as_deref().map(|value| self.supplied.name_of(value));
                reads.push(NamedRecord::new(*offset, name.as_deref().unwrap_or(TOMBSTONE)));
            }
        }
        reads
    }
}

impl Fate {
    /// Returns whether a finding has records of a partition with this fate.
    pub(super) fn is_shown_by(&self, finding: &Finding, partition: &TopicPartition) -> bool {
        let has_fate = match self {
            Self::Lost => {
                finding.kind == FindingKind::RecordLost
                    || finding.failed_send().is_some_and(|send| send.is_final)
            }
            Self::Duplicated => finding.kind == FindingKind::RecordDuplicated,
            Self::Skipped { group } => {
                finding.kind == FindingKind::RecordsSkipped && finding.group.as_ref() == Some(group)
            }
            Self::Redelivered { group } => {
                finding.kind == FindingKind::RecordsRedelivered && finding.group.as_ref() == Some(group)
            }
        };
        has_fate
            && finding.topic.as_deref() == Some(&partition.topic)
            && finding.partition == Some(partition.partition)
    }
}

/// Returns the records of a finding that are not `known`. A finding has no values, so only the
/// `expected` records get their names.
fn records_of(
    finding: &Finding,
    expected: &[String],
    known: &[String],
    supplied: &SuppliedRecords,
) -> Vec<String> {
    let count = |names: &[String]| supplied.count_in(finding, names);
    let mut records: Vec<String> = expected.to_vec();
    records.retain(|name| !known.contains(name) && count(std::slice::from_ref(name)) > 0);
    let others: u64 = finding.count.saturating_sub(count(&[expected, known].concat()));
    if others > 0 {
        records.push(format!("({others} of {})", finding.client.as_deref().unwrap_or("the application")));
    }
    records
}

fn duplicated(world: &World, partition: &TopicPartition, supplied: &SuppliedRecords) -> Vec<String> {
    let mut seen = SortedSet::new();
    let mut duplicated = Vec::new();
    for record in leader_records(world, partition).unwrap_or_default() {
        let Some(value) = record.value.filter(|_| !record.control) else { continue };
        let name = supplied.name_of(&value).into_owned();
        if !seen.insert(name.clone()) {
            duplicated.push(name);
        }
    }
    duplicated
}

fn list(records: &[String], if_empty: &str) -> String {
    match records.len() {
        0 => if_empty.to_owned(),
        1 if records[0] == "none" => "a record with the name \"none\"".to_owned(),
        1..=MAX_LISTED => records.join(" "),
        len => format!("{} and {} more", records[..MAX_LISTED].join(" "), len - MAX_LISTED),
    }
}
