//! T9: offsets committed as part of a transaction.

use klamm_common::TopicPartition;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;

use crate::invariant::report::{Invariant, Report, When};

pub(crate) const T9: Invariant = Invariant {
    id: "T9",
    name: "TransactionalOffsets",
    statement: "OffsetFetch returns transactional offsets only once their transaction has committed, and \
         returns no offset while one is pending if stable offsets are required; a transactional \
         producer commits the output of each input record at most once",
    when: When::Event,
};

/// An offset commit in the log. `offset` is `None` for a tombstone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Commit {
    pub(crate) group: StrBytes,
    pub(crate) partition: TopicPartition,
    pub(crate) offset: Option<i64>,
}

/// An OffsetFetch request, with the group's offsets at the time it arrived.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PendingOffsetFetch {
    pub(crate) group: StrBytes,
    stable: bool,
    visible: SortedMap<TopicPartition, i64>,
    pending: SortedSet<TopicPartition>,
}

/// The checker's model of group offsets.
#[derive(Debug, Clone, Default)]
pub(crate) struct Offsets {
    /// Each visible offset and the log offset of its record. The later record wins, even if its
    /// transaction ends first.
    visible: SortedMap<(StrBytes, TopicPartition), (i64, i64)>,
    /// The commits of open transactions, by partition and producer.
    pending: SortedMap<(usize, i64), Vec<(i64, Commit)>>,
    /// The groups that have committed offsets in a transaction. Other groups are not checked.
    groups: SortedSet<StrBytes>,
    /// The groups whose partition of `__consumer_offsets` lost records. They are not checked.
    pub(crate) lost: SortedSet<StrBytes>,
    /// The input records processed by the committed transactions of each transactional id.
    processed: SortedSet<(StrBytes, i32, u64)>,
}

impl Offsets {
    /// Applies offset commits that were committed to the log. `producer` is set if they are part of
    /// a transaction.
    pub(crate) fn written(&mut self, index: usize, producer: Option<i64>, at: i64, commits: &[Commit]) {
        for commit in commits {
            match producer {
                Some(producer) => {
                    self.groups.insert(commit.group.clone());
                    self.pending.entry((index, producer)).or_default().push((at, commit.clone()));
                }
                None => self.apply(at, commit),
            }
        }
    }

    fn apply(&mut self, at: i64, commit: &Commit) {
        let key = (commit.group.clone(), commit.partition.clone());
        match commit.offset {
            None => drop(self.visible.remove(&key)),
            Some(offset) => {
                let now = self.visible.entry(key).or_insert((offset, at));
                if now.1 <= at {
                    *now = (offset, at);
                }
            }
        }
    }

    /// Applies the end of a producer's transaction in a partition of `__consumer_offsets`.
    pub(crate) fn ended(&mut self, index: usize, producer: i64, commit: bool) {
        let pending = self.pending.remove(&(index, producer)).unwrap_or_default();
        if commit {
            pending.iter().for_each(|(at, offset)| self.apply(*at, offset));
        }
    }

    /// Records the input records of a committed transaction, and checks that none was processed
    /// before.
    pub(crate) fn processed(
        &mut self,
        id: &StrBytes,
        partition: &TopicPartition,
        read: &[(i32, u64)],
        report: &mut Report,
    ) {
        for (from, offset) in read {
            if !self.processed.insert((id.clone(), *from, *offset)) {
                let detail =
                    format!("{id} committed the output for offset {offset} of input partition {from} twice");
                report.violation(T9, partition, detail);
            }
        }
    }

    /// Captures the group's offsets when an OffsetFetch request reaches the coordinator.
    pub(crate) fn on_offset_fetch(&self, group: &StrBytes, stable: bool) -> PendingOffsetFetch {
        let of_group = |(key, (offset, _)): (&(StrBytes, TopicPartition), &(i64, i64))| {
            (key.0 == *group).then(|| (key.1.clone(), *offset))
        };
        let visible = self.visible.iter().filter_map(of_group).collect();
        let pending = self.pending.values().flatten().filter(|(_, commit)| commit.group == *group);
        let pending = pending.map(|(_, commit)| commit.partition.clone()).collect();
        PendingOffsetFetch { group: group.clone(), stable, visible, pending }
    }

    /// Checks an offset in an OffsetFetch response. -1 means no offset.
    pub(crate) fn check_fetched(
        &self,
        request: &PendingOffsetFetch,
        partition: &TopicPartition,
        offset: i64,
        report: &mut Report,
    ) {
        if !self.groups.contains(&request.group) || self.lost.contains(&request.group) {
            return;
        }
        let now = self.on_offset_fetch(&request.group, request.stable);
        let visible = |request: &PendingOffsetFetch| request.visible.get(partition).copied().unwrap_or(-1);
        if offset != visible(&now) && offset != visible(request) {
            let detail = format!(
                "OffsetFetch returned offset {offset} for {partition}, but the committed offset is {}",
                visible(&now)
            );
            report.violation(T9, &request.group, detail);
        }
        if request.stable && request.pending.contains(partition) && now.pending.contains(partition) {
            let detail = format!(
                "OffsetFetch returned offset {offset} for {partition} as stable while an open \
                 transaction changes it"
            );
            report.violation(T9, &request.group, detail);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::violations;

    fn here() -> TopicPartition {
        TopicPartition::new("t", 0)
    }

    fn group() -> StrBytes {
        StrBytes::from_static_str("g")
    }

    fn commit(offset: i64) -> Commit {
        Commit { group: group(), partition: here(), offset: Some(offset) }
    }

    #[test]
    fn detects_offsets_from_open_or_aborted_transactions() {
        let mut offsets = Offsets::default();
        let check_fetched = |offsets: &Offsets, offset, stable| {
            let request = offsets.on_offset_fetch(&group(), stable);
            violations(|report| offsets.check_fetched(&request, &here(), offset, report))
        };
        offsets.written(0, None, 0, &[commit(3)]);
        assert!(check_fetched(&offsets, 3, true).is_empty());
        offsets.written(0, Some(7), 1, &[commit(5)]);
        assert!(check_fetched(&offsets, 3, false).is_empty());
        assert_eq!(check_fetched(&offsets, 3, true), ["T9"], "a transaction is open");
        assert_eq!(check_fetched(&offsets, 5, false), ["T9"]);
        let mut aborted = offsets.clone();
        aborted.ended(0, 7, false);
        assert!(check_fetched(&aborted, 3, true).is_empty());
        assert_eq!(check_fetched(&aborted, 5, true), ["T9"]);
        offsets.ended(0, 7, true);
        assert!(check_fetched(&offsets, 5, true).is_empty());
        assert_eq!(check_fetched(&offsets, 3, true), ["T9"]);
        offsets.written(0, Some(7), 2, &[commit(6)]);
        offsets.written(0, None, 3, &[commit(4)]);
        offsets.ended(0, 7, true);
        assert!(check_fetched(&offsets, 4, true).is_empty(), "the later record wins");
    }

    #[test]
    fn detects_input_processed_twice() {
        let mut offsets = Offsets::default();
        let mut process =
            |read: &[(i32, u64)]| violations(|report| offsets.processed(&group(), &here(), read, report));
        assert!(process(&[(0, 1), (0, 2)]).is_empty() && process(&[(1, 1)]).is_empty());
        assert_eq!(process(&[(0, 2)]), ["T9"]);
    }
}
