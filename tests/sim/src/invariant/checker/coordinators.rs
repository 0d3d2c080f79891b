//! The checker's model of group coordinators.

use klamm_common::TopicPartition;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{RecordBatch, StrBytes};

use crate::invariant::model::{Entry, GroupChange, GroupDeletions, Incarnation};
use crate::invariant::rules::g04_consumer_groups::Epochs;
use crate::invariant::rules::g06_commits::Commits;
use crate::invariant::rules::g08_sessions::Sessions;
use crate::invariant::rules::g09_at_least_once::Deliveries;

/// The checker's model of groups, other than their generations.
#[derive(Debug, Clone, Default)]
pub(super) struct Coordinators {
    pub(super) epochs: SortedMap<(StrBytes, Incarnation), Epochs>,
    /// The ids of the groups that were inspected.
    pub(super) known: SortedSet<StrBytes>,
    pub(super) deletions: GroupDeletions,
    /// The changes that were appended in this step.
    pub(super) changes: Vec<(StrBytes, GroupChange, Entry)>,
    pub(super) commits: Commits,
    pub(super) sessions: Sessions,
    pub(super) deliveries: Deliveries,
    /// The number of entries of the scripted clients' history that have been processed.
    pub(super) read: u64,
}

impl Coordinators {
    /// Records a batch of `__consumer_offsets` when it is first observed.
    pub(super) fn observe_batch(&mut self, batch: &RecordBatch) {
        if let Some((group, change)) = GroupChange::read(batch) {
            self.changes.push((group, change, Entry::from(&batch.header)));
        }
    }

    /// Resets the model after an expected loss of `__consumer_offsets` records.
    pub(super) fn forget(&mut self) {
        self.epochs.clear();
        self.commits.reset();
    }

    /// Resets the model of a partition after an expected loss of its records.
    pub(super) fn forget_partition(&mut self, partition: &TopicPartition) {
        self.deliveries.forget(partition);
    }
}
