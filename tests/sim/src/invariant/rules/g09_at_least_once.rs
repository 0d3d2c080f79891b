//! G9: a group that commits after consuming skips no records.

use klamm_common::TopicPartition;
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const G9: Invariant = Invariant {
    id: "G9",
    name: "AtLeastOnce",
    statement: "every record below a group's committed offset was delivered to one of its members, unless it \
         was deleted first",
    when: When::Event,
};

/// The offsets delivered to group members, by group and partition.
#[derive(Debug, Clone, Default)]
pub(crate) struct Deliveries(SortedMap<(StrBytes, TopicPartition), Delivered>);

#[derive(Debug, Clone, Default)]
struct Delivered {
    /// The delivered offsets, as a map from range start to range end.
    ranges: SortedMap<i64, i64>,
    /// Offsets below this are not checked.
    floor: i64,
}

impl Delivered {
    fn add(&mut self, offset: i64) {
        let next = self.ranges.remove(&(offset + 1)).unwrap_or(offset + 1);
        match self.ranges.range_mut(..=offset).next_back() {
            Some((_, end)) if *end >= offset => *end = (*end).max(next),
            _ => _ = self.ranges.insert(offset, next),
        }
    }

    fn has(&self, offset: i64) -> bool {
        self.ranges.range(..=offset).next_back().is_some_and(|(_, end)| offset < *end)
    }
}

impl Deliveries {
    /// Records that a record was delivered to a group member.
    pub(crate) fn read(&mut self, group: &StrBytes, partition: &TopicPartition, offset: i64) {
        self.0.entry((group.clone(), partition.clone())).or_default().add(offset);
    }

    /// Stops checking a partition after an expected loss, because the consumed offsets may now hold
    /// different records.
    pub(crate) fn forget(&mut self, partition: &TopicPartition) {
        for (_, delivered) in self.0.iter_mut().filter(|((_, of), _)| of == partition) {
            delivered.floor = i64::MAX;
            delivered.ranges.clear();
        }
    }

    /// Checks a group member's offset commit.
    pub(crate) fn committed(
        &mut self,
        group: &StrBytes,
        partition: &Partition,
        offset: i64,
        report: &mut Report,
    ) {
        let delivered = self.0.entry((group.clone(), partition.name.clone())).or_default();
        if delivered.floor == i64::MAX || partition.is_compacted() {
            return;
        }
        // A crash may bring deleted records back.
        let log_start = partition.replicas.values().map(|replica| replica.epochs.log_start).max();
        let from = delivered.floor.max(log_start.unwrap_or(0));
        let batches = partition.committed.range(from, offset).iter().filter(|entry| !entry.control);
        let mut offsets = batches.flat_map(|entry| entry.base.max(from)..(entry.last + 1).min(offset));
        if let Some(missed) = offsets.find(|offset| !delivered.has(*offset)) {
            let detail = format!(
                "offset {} of {} was never delivered, but offset {offset} was committed",
                missed, partition.name
            );
            report.violation(G9, group, detail);
        }
        delivered.floor = delivered.floor.max(offset.min(partition.committed.end()));
    }

    /// Returns the first offset below `end` that was not delivered to any member, ignoring offsets
    /// that were deleted or committed earlier.
    pub(crate) fn first_undelivered(&self, group: &StrBytes, partition: &Partition, end: i64) -> Option<i64> {
        let delivered = self.0.get(&(group.clone(), partition.name.clone()))?;
        if delivered.floor == i64::MAX || partition.is_compacted() {
            return None;
        }
        let log_start = partition.replicas.values().map(|replica| replica.epochs.log_start).max();
        let from = delivered.floor.max(log_start.unwrap_or(0));
        let batches = partition.committed.range(from, end).iter().filter(|entry| !entry.control);
        let mut offsets = batches.flat_map(|entry| entry.base.max(from)..(entry.last + 1).min(end));
        offsets.find(|offset| !delivered.has(*offset))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{FOLLOWER, healthy, replica_mut, violations};

    #[test]
    fn detects_committed_record_that_was_never_delivered() {
        let group = StrBytes::from_static_str("g");
        let mut partition = healthy();
        let name = partition.name.clone();
        let mut deliveries = Deliveries::default();
        for offset in [0, 1, 3, 2, 4] {
            deliveries.read(&group, &name, offset);
        }
        assert!(violations(|report| deliveries.committed(&group, &partition, 5, report)).is_empty());
        for offset in [5, 7, 8, 9] {
            deliveries.read(&group, &name, offset);
        }
        assert_eq!(deliveries.first_undelivered(&group, &partition, 10), Some(6));
        let commit = |deliveries: &Deliveries, partition: &Partition| {
            violations(|report| deliveries.clone().committed(&group, partition, 10, report))
        };
        assert_eq!(commit(&deliveries, &partition), ["G9"]);
        replica_mut(&mut partition, FOLLOWER).epochs.log_start = 7;
        assert!(commit(&deliveries, &partition).is_empty(), "the record was deleted");
        replica_mut(&mut partition, FOLLOWER).epochs.log_start = 0;
        deliveries.forget(&name);
        assert!(commit(&deliveries, &partition).is_empty());
    }
}
