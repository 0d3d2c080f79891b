//! The records that a service has yet to fetch or commit, in every stage.

use klamm_sorted::SortedMap;

use super::{PartitionState, ServiceState};
use crate::verdict::FailedCommit;

/// How a service reads each topic that has records without faults.
#[derive(Debug, Clone, Default)]
pub(super) struct Reading(SortedMap<String, TopicReading>);

#[derive(Debug, Clone, Copy)]
struct TopicReading {
    /// Whether the service fetches all records.
    is_fetched: bool,
    /// The number of groups that commit all records. Their ids may differ between runs.
    groups: usize,
}

/// A partition with records that the service is not done with.
#[derive(Debug, Clone, Copy)]
pub(super) enum Lag<'a> {
    Unfetched(&'a PartitionState),
    Uncommitted(&'a PartitionState),
}

impl Reading {
    /// Expects only what the service has done in both runs without faults.
    pub(super) fn learn(runs: [&ServiceState; 2]) -> Self {
        let mut topics: SortedMap<String, TopicReading> = SortedMap::new();
        for partition in runs.iter().flat_map(|run| &run.partitions).filter(|partition| partition.end > 0) {
            let topic = topics
                .entry(partition.topic.clone())
                .or_insert(TopicReading { is_fetched: true, groups: usize::MAX });
            topic.is_fetched &= partition.position >= partition.end;
            topic.groups = topic.groups.min(partition.finished_groups());
        }
        Self(topics)
    }

    /// Returns whether the service commits every topic that it reads.
    pub(super) fn commits(&self) -> bool {
        self.0.values().all(|topic| !topic.is_fetched || topic.groups > 0)
    }

    /// Returns whether the service has records left in a partition.
    pub(super) fn lag<'a>(&self, partition: &'a PartitionState, is_output_missing: bool) -> Option<Lag<'a>> {
        // A topic that is empty without faults, such as one for retries, is read if it is assigned.
        let assigned = TopicReading {
            is_fetched: partition.assigned_groups > 0,
            groups: if self.commits() { partition.assigned_groups } else { 0 },
        };
        let topic = self.0.get(&partition.topic).unwrap_or(&assigned);
        if topic.is_fetched && partition.position < partition.end {
            return Some(Lag::Unfetched(partition));
        }
        let has_records_to_commit = partition.end > 0 && !partition.is_skipped;
        let commit = FailedCommit {
            is_by_fault: true,
            has_later_record: partition.has_late_records,
            may_hide_output: is_output_missing,
        };
        let must_commit = has_records_to_commit && !commit.is_excused();
        (must_commit && partition.finished_groups() < topic.groups).then_some(Lag::Uncommitted(partition))
    }
}

impl<'a> Lag<'a> {
    pub(super) const fn partition(self) -> &'a PartitionState {
        match self {
            Self::Unfetched(partition) | Self::Uncommitted(partition) => partition,
        }
    }

    /// Returns a predicate about the service, such as "did not get past in-0 offset 2".
    pub(super) fn describe(self) -> String {
        match self {
            Self::Unfetched(PartitionState { topic, index, position, .. }) => {
                format!("did not fetch {topic}-{index} from offset {position}")
            }
            Self::Uncommitted(PartitionState { topic, index, end, committed, .. }) => {
                let behind = committed.iter().filter(|offset| *offset < end).min();
                format!("did not get past {topic}-{index} offset {}", behind.unwrap_or(&0))
            }
        }
    }
}
