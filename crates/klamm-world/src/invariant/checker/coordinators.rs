//! The checker's model of group coordinators.

use klamm_common::TopicPartition;
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use crate::invariant::rules::g04_consumer_groups::Epochs;
use crate::invariant::rules::g06_commits::Commits;
use crate::invariant::rules::g08_sessions::Sessions;
use crate::invariant::rules::g09_at_least_once::Deliveries;

/// The checker's model of groups, other than their generations.
#[derive(Debug, Clone, Default)]
pub(super) struct Coordinators {
    pub(super) epochs: SortedMap<StrBytes, Epochs>,
    /// Each group's type when it was last observed.
    pub(super) kinds: SortedMap<StrBytes, &'static str>,
    /// The same for each group and leader epoch of a stale coordinator.
    pub(super) stale_kinds: SortedMap<(StrBytes, i32), &'static str>,
    pub(super) commits: Commits,
    pub(super) sessions: Sessions,
    pub(super) deliveries: Deliveries,
    /// The number of entries of the scripted clients' history that have been processed.
    pub(super) read: u64,
}

impl Coordinators {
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
