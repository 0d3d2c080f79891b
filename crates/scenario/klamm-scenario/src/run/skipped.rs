//! Finds the acknowledged records that a group has passed without reading them.

use klamm_common::TopicPartition;
use klamm_sorted::{DynSort as _, SortedSet};
use klamm_world::World;
use klamm_world::scripted::HistoryEvent;

use super::Runner;
use super::acknowledged::leader_records;
use super::fates::{NamedRecord, TOMBSTONE};
use crate::backend::Backend;
use crate::report::{ChangedRecord, SkippedRecords};

impl<T: Backend> Runner<T> {
    /// Returns the records below a group's position that none of its polls has returned.
    pub(super) fn skipped(&self, world: &World, partition: &TopicPartition, group: &str) -> Vec<NamedRecord> {
        let read: SortedSet<_> = self.reads(world, partition, group).into_iter().collect();
        let mut position = read.iter().map(|record| record.offset).max();
        for client in self.members.of_group.get(group).into_iter().flatten() {
            position = position.max(world.client_positions(*client).get(partition).copied().flatten());
        }
        let Some(position) = position.filter(|position| *position > 0) else { return Vec::new() };
        let mut skipped = self.acknowledged.of_partition(world, partition);
        skipped.retain(|record| {
            let was_read =
                read.contains(record) || read.contains(&NamedRecord::new(record.offset, TOMBSTONE));
            !record.is_lost && record.offset < position && !was_read
        });
        skipped
    }

    /// Returns the skipped records of all groups, for the summary.
    pub(super) fn skipped_records(&self) -> Vec<SkippedRecords> {
        let mut all = Vec::new();
        for group in self.members.of_group.keys() {
            for partition in self.acknowledged.partitions() {
                all.extend(
                    self.backend.with_world(|world| self.describe_skipped(world, partition, group)).flatten(),
                );
            }
        }
        all
    }

    fn describe_skipped(
        &self,
        world: &World,
        partition: &TopicPartition,
        group: &str,
    ) -> Option<SkippedRecords> {
        let mut skipped = self.skipped(world, partition, group);
        skipped.first()?;
        let history = world.client_history();
        if history.recorded() > history.entries().len() as u64 {
            // The reads of earlier records may have left the clients' history.
            let first_known = self.reads(world, partition, group).first()?.offset;
            skipped.retain(|record| record.offset > first_known);
        }
        let mut still_in_log = None;
        if let Some(log) = leader_records(world, partition) {
            let status = world.last_known_partition(partition)?;
            let log_start = status.logs.get(&status.leader?)?.log_start;
            let is_stored =
                |record: &NamedRecord| log.binary_search_by_key(&record.offset, |it| it.offset).is_ok();
            // No consumer is meant to read a record that compaction has replaced.
            skipped.retain(|record| record.offset < log_start || is_stored(record));
            still_in_log = Some(skipped.iter().filter(|record| is_stored(record)).count());
        }
        skipped.dyn_sort();
        let cause = self.jump_over(world, partition, group, skipped.last()?.offset);
        let records = skipped.into_iter().map(|NamedRecord { name, offset, .. }| ChangedRecord {
            name,
            offset,
            copies: Vec::new(),
        });
        Some(SkippedRecords {
            group: group.to_owned(),
            partition: partition.clone(),
            records: records.collect(),
            still_in_log,
            cause,
        })
    }

    /// Returns the cause of the first change of position with which a group has passed an offset.
    fn jump_over(
        &self,
        world: &World,
        at: &TopicPartition,
        group: &str,
        offset: i64,
    ) -> Option<&'static str> {
        let clients = self.members.of_group.get(group)?;
        let mut own = world.client_history().entries().filter(|entry| clients.contains(&entry.client));
        own.find_map(|entry| match &entry.event {
            HistoryEvent::Positioned { partition, to, cause, .. } if partition == at && *to > offset => {
                Some(*cause)
            }
            _ => None,
        })
    }
}
