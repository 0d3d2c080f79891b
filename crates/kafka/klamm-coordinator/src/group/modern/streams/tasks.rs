//! Task sets (Kafka's `TasksTuple` and `TasksTupleWithEpochs`).
//!
//! Warm-up tasks are never assigned. Kafka 4.4 has fields for them in records and requests, but
//! assigns none either (`AssignmentRefiner`).

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;

/// A subtopology id and a partition number.
pub(crate) type Task = (StrBytes, i32);

/// A sorted set of tasks.
pub(crate) type Tasks = SortedSet<Task>;

/// A member's target assignment.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct TargetTasks {
    pub(crate) active: Tasks,
    pub(crate) standby: Tasks,
}

/// The tasks assigned to a member, or pending revocation.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct AssignedTasks {
    /// The active tasks, each with its assignment epoch.
    pub(crate) active: SortedMap<Task, i32>,
    pub(crate) standby: Tasks,
}

impl AssignedTasks {
    pub(crate) fn is_empty(&self) -> bool {
        self.active.is_empty() && self.standby.is_empty()
    }
}

/// The tasks that a member reports as owned.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct OwnedTasks {
    pub(crate) active: Tasks,
    pub(crate) standby: Tasks,
    pub(crate) warmup: Tasks,
}

impl OwnedTasks {
    pub(crate) fn is_empty(&self) -> bool {
        self.active.is_empty() && self.standby.is_empty() && self.warmup.is_empty()
    }

    /// Whether the member still owns any of these tasks.
    pub(crate) fn contains_any(&self, assigned: &AssignedTasks) -> bool {
        assigned.active.keys().any(|task| self.active.contains(task))
            || !self.standby.is_disjoint(&assigned.standby)
    }

    /// Whether the member owns only tasks from this set.
    pub(crate) fn is_subset_of(&self, assigned: &AssignedTasks) -> bool {
        self.active.iter().all(|task| assigned.active.contains_key(task))
            && self.standby.is_subset(&assigned.standby)
            && self.warmup.is_empty()
    }

    /// Returns all active, standby and warm-up tasks.
    pub(crate) fn all(&self) -> impl Iterator<Item = &Task> {
        self.active.iter().chain(&self.standby).chain(&self.warmup)
    }
}

/// Groups tasks by subtopology, as requests and records do.
pub(crate) fn by_subtopology<'t>(
    tasks: impl IntoIterator<Item = &'t Task>,
) -> impl Iterator<Item = (StrBytes, Vec<i32>)> {
    let mut grouped: SortedMap<StrBytes, Vec<i32>> = SortedMap::new();
    for (subtopology, partition) in tasks {
        grouped.entry(subtopology.clone()).or_default().push(*partition);
    }
    grouped.into_iter()
}
