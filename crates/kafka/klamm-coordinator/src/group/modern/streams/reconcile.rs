//! Reconciles a member with its target assignment, one step at a time (Kafka's streams
//! `CurrentAssignmentBuilder`).
//!
//! The member first revokes the tasks that are not in its target, at its old epoch
//! (`UNREVOKED_TASKS`). It then moves to the target epoch and receives the tasks that have no
//! owner. It waits for those that other members have not yet released (`UNRELEASED_TASKS`). A
//! standby task that will be promoted to active stays assigned until then, which preserves its
//! local state.

use klamm_common::Rejection;
use klamm_sorted::SortedMap;
use klamm_wire::{ErrorCode, StrBytes};

use super::group::TaskOwners;
use super::member::{StreamsMember, StreamsMemberState};
use super::tasks::{AssignedTasks, OwnedTasks, TargetTasks, Task, Tasks};

/// The inputs of a reconciliation step.
pub(super) struct Reconciliation<'a> {
    /// The target assignment epoch.
    pub(super) target_epoch: i32,
    /// The member's target assignment.
    pub(super) target: &'a TargetTasks,
    /// The tasks that the member reports as owned; `None` if the request omits them.
    pub(super) owned: Option<&'a OwnedTasks>,
    /// The processes that own each task.
    pub(super) owners: &'a TaskOwners,
}

impl Reconciliation<'_> {
    /// Returns the member after one step, or unchanged if it cannot make progress.
    pub(super) fn apply(&self, member: &StreamsMember) -> Result<StreamsMember, Rejection> {
        match member.state {
            StreamsMemberState::Stable if member.epoch == self.target_epoch => Ok(member.clone()),
            StreamsMemberState::UnrevokedTasks if self.still_owns(&member.revoking) => Ok(member.clone()),
            StreamsMemberState::UnrevokedTasks => {
                Ok(self.compute_next_assignment(member, member.epoch.saturating_add(1)))
            }
            StreamsMemberState::Stable | StreamsMemberState::UnreleasedTasks => {
                Ok(self.compute_next_assignment(member, member.epoch))
            }
            StreamsMemberState::Unknown if self.owned.is_none_or(|owned| !owned.is_empty()) => {
                Err(Rejection::from_message(
                    ErrorCode::FencedMemberEpoch,
                    "The streams group member is in a unknown state. The member must abandon all its tasks and rejoin.",
                ))
            }
            StreamsMemberState::Unknown => Ok(self.compute_next_assignment(member, self.target_epoch)),
        }
    }

    /// Whether the member still owns any of these tasks. They count as revoked once a heartbeat
    /// reports the owned tasks without them.
    fn still_owns(&self, revoking: &AssignedTasks) -> bool {
        self.owned.is_none_or(|owned| owned.contains_any(revoking))
    }

    /// Computes the member's next state towards the target assignment, starting from `epoch`.
    fn compute_next_assignment(&self, member: &StreamsMember, epoch: i32) -> StreamsMember {
        let TargetTasks { active, standby } = self.target;
        let (kept_active, revoked_active): (SortedMap<Task, i32>, SortedMap<Task, i32>) = member
            .assigned
            .active
            .iter()
            .map(|(task, epoch)| (task.clone(), *epoch))
            .partition(|(task, _)| active.contains(task));
        let (free_active, taken_active): (Tasks, Tasks) = active
            .iter()
            .filter(|task| !kept_active.contains_key(*task))
            .cloned()
            .partition(|task| !self.is_active_taken(member, task));
        let (mut kept_standby, mut revoked_standby): (Tasks, Tasks) =
            member.assigned.standby.iter().cloned().partition(|task| standby.contains(task));
        let (mut free_standby, taken_standby): (Tasks, Tasks) = standby
            .iter()
            .filter(|task| !kept_standby.contains(*task))
            .cloned()
            .partition(|task| !self.is_standby_taken(member, task));
        // Assign an active task that is demoted to standby immediately: the client converts it in
        // place.
        for task in member.assigned.active.keys() {
            if let Some(task) = free_standby.take(task) {
                kept_standby.insert(task);
            }
        }
        // Do not revoke a standby task that is promoted to active.
        revoked_standby.retain(|task| !active.contains(task));
        let revoking = AssignedTasks { active: revoked_active, standby: revoked_standby };
        let must_revoke = !revoking.is_empty() && self.still_owns(&revoking);
        for task in member.assigned.standby.iter().filter(|task| active.contains(*task)) {
            if must_revoke || !free_active.contains(task) {
                kept_standby.insert(task.clone());
            }
        }
        let mut updated = member.clone();
        updated.assigned = AssignedTasks { active: kept_active, standby: kept_standby };
        if must_revoke {
            updated.state = StreamsMemberState::UnrevokedTasks;
            updated.update_epoch(epoch);
            updated.revoking = revoking;
            return updated;
        }
        let has_unreleased = !taken_active.is_empty() || !taken_standby.is_empty();
        updated.state =
            if has_unreleased { StreamsMemberState::UnreleasedTasks } else { StreamsMemberState::Stable };
        updated.update_epoch(self.target_epoch);
        updated.assigned.active.extend(free_active.into_iter().map(|task| (task, self.target_epoch)));
        updated.assigned.standby.extend(free_standby);
        updated.revoking = AssignedTasks::default();
        updated
    }

    fn is_active_taken(&self, member: &StreamsMember, task: &Task) -> bool {
        self.owners.active.contains_key(task)
            || self.process_has_standby(&member.process_id, task) && !member.assigned.standby.contains(task)
    }

    fn is_standby_taken(&self, member: &StreamsMember, task: &Task) -> bool {
        self.owners.active.get(task) == Some(&member.process_id) && !member.assigned.active.contains_key(task)
            || self.process_has_standby(&member.process_id, task)
    }

    /// Whether any member of a process has the task as a standby.
    fn process_has_standby(&self, process: &StrBytes, task: &Task) -> bool {
        self.owners.standby.get(task).is_some_and(|processes| processes.contains(process))
    }
}
