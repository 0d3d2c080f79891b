//! The sticky task assignor (Kafka's `StickyTaskAssignor` and `ProcessState`). A task goes to its
//! previous owner if possible, then to a member that has its state, then to the least loaded
//! member.
//!
//! Ties go to the first member by id, whereas Kafka uses hash map order.

use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::StrBytes;

use super::tasks::{TargetTasks, Task, Tasks};

/// Kafka's name for the assignor.
pub(crate) const NAME: &str = "sticky";

/// The assignor's input for one member.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct MemberSpec {
    /// The process id.
    pub(super) process: StrBytes,
    /// The current active tasks.
    pub(super) active: Tasks,
    /// The current standby tasks.
    pub(super) standby: Tasks,
    /// The changelog offsets of the tasks for which the member has local state.
    pub(super) offsets: SortedMap<Task, i64>,
}

/// The assignor's input for one subtopology.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct SubtopologySpec {
    /// The number of tasks.
    pub(super) tasks: i32,
    /// Whether the subtopology has state stores.
    pub(super) stateful: bool,
}

/// Computes each member's target assignment. The result is empty if there are no members.
pub(super) fn assign(
    members: &SortedMap<StrBytes, MemberSpec>,
    subtopologies: &SortedMap<StrBytes, SubtopologySpec>,
    standby_replicas: i32,
) -> SortedMap<StrBytes, TargetTasks> {
    let mut assignment = Assignment::new(members, subtopologies, standby_replicas);
    let tasks = |stateful: bool| {
        let wanted = subtopologies.iter().filter(move |(_, spec)| !stateful || spec.stateful);
        wanted.flat_map(|(id, spec)| (0..spec.tasks).map(move |number| (id.clone(), number)))
    };
    if members.is_empty() {
        return SortedMap::new();
    }
    assignment.assign_active(tasks(false).collect());
    if standby_replicas > 0 {
        assignment.assign_standby(tasks(true).collect(), standby_replicas);
    }
    assignment.targets
}

/// The task quota of the members that are not yet full.
#[derive(Debug, Clone, Copy)]
struct Quota {
    tasks: i64,
    members: i64,
    per_member: i64,
}

impl Quota {
    const fn new(tasks: i64, members: i64) -> Self {
        let per_member = if members == 0 { 0 } else { tasks / members + (tasks % members > 0) as i64 };
        Self { tasks, members, per_member }
    }

    /// Updates the quota for a member's new task count. Once the member is full, the remaining
    /// tasks are divided among the others.
    const fn update(&mut self, task_count: i64) {
        if task_count == self.per_member {
            *self = Self::new(self.tasks - task_count, self.members - 1);
        }
    }
}

#[derive(Debug, Default)]
struct Process {
    /// The task count of each member.
    members: SortedMap<StrBytes, i64>,
    tasks: Tasks,
    count: i64,
}

impl Process {
    fn size(&self) -> i64 {
        i64::try_from(self.members.len()).unwrap_or(i64::MAX)
    }

    /// Returns the average number of tasks per member.
    fn load(&self) -> f64 {
        self.count as f64 / self.size() as f64
    }
}

/// A process id and a member id.
type MemberKey = (StrBytes, StrBytes);

struct Assignment {
    processes: SortedMap<StrBytes, Process>,
    targets: SortedMap<StrBytes, TargetTasks>,
    /// The previous owner of each active task.
    previous_active: SortedMap<Task, MemberKey>,
    /// The members that have state for each task, best candidate first.
    previous_standby: SortedMap<Task, Vec<MemberKey>>,
    active_quota: Quota,
    total_quota: Quota,
}

impl Assignment {
    fn new(
        members: &SortedMap<StrBytes, MemberSpec>,
        subtopologies: &SortedMap<StrBytes, SubtopologySpec>,
        standby_replicas: i32,
    ) -> Self {
        let count = |stateful: bool| -> i64 {
            let wanted = subtopologies.values().filter(|spec| !stateful || spec.stateful);
            wanted.map(|spec| i64::from(spec.tasks)).sum()
        };
        let size = i64::try_from(members.len()).unwrap_or(i64::MAX);
        let mut processes: SortedMap<StrBytes, Process> = SortedMap::new();
        let mut previous_active = SortedMap::new();
        let mut candidates: SortedMap<Task, Vec<(bool, i64, MemberKey)>> = SortedMap::new();
        for (id, spec) in members {
            let member_key = || (spec.process.clone(), id.clone());
            processes.entry(spec.process.clone()).or_default().members.insert(id.clone(), 0);
            previous_active.extend(spec.active.iter().map(|task| (task.clone(), member_key())));
            for task in &spec.standby {
                let offset = spec.offsets.get(task).copied().unwrap_or(0);
                candidates.entry(task.clone()).or_default().push((true, offset, member_key()));
            }
            // A restarted member has local state but no tasks yet.
            for (task, offset) in spec.offsets.iter().filter(|(task, _)| !spec.standby.contains(*task)) {
                candidates.entry(task.clone()).or_default().push((false, *offset, member_key()));
            }
        }
        let previous_standby = candidates.into_iter().map(|(task, mut member_keys)| {
            member_keys.dyn_sort_by_key(|(is_standby, offset, _)| (!is_standby, std::cmp::Reverse(*offset)));
            (task, member_keys.into_iter().map(|(.., member_key)| member_key).collect())
        });
        Self {
            processes,
            targets: members.keys().map(|id| (id.clone(), TargetTasks::default())).collect(),
            previous_active,
            previous_standby: previous_standby.collect(),
            active_quota: Quota::new(count(false), size),
            total_quota: Quota::new(
                count(false) + count(true).saturating_mul(i64::from(standby_replicas)),
                size,
            ),
        }
    }

    fn assign_active(&mut self, mut tasks: Vec<Task>) {
        // Sort by partition number first, because tasks with the same number were assigned
        // together.
        tasks.dyn_sort_by(|(a, i), (b, j)| (i, a).cmp(&(j, b)));
        tasks.retain(|task| {
            let member_key = self.previous_active.get(task).cloned();
            !member_key.is_some_and(|member_key| self.try_assign_active(&member_key, task))
        });
        tasks.retain(|task| {
            let member_key = self.least_loaded_previous_member(self.previous_standby.get(task), None);
            !member_key.is_some_and(|member_key| self.try_assign_active(&member_key, task))
        });
        tasks.dyn_sort();
        for task in tasks {
            let Some(member_key) = self.least_loaded_member(None) else { return };
            let task_count = self.add(&member_key, task, true);
            self.active_quota.update(task_count);
            self.total_quota.update(task_count);
        }
    }

    /// Assigns an active task to a member if it is below its quota.
    fn try_assign_active(&mut self, member_key: &MemberKey, task: &Task) -> bool {
        if self.member_task_count(member_key) >= self.active_quota.per_member {
            return false;
        }
        let task_count = self.add(member_key, task.clone(), true);
        self.active_quota.update(task_count);
        self.total_quota.update(task_count);
        true
    }

    fn assign_standby(&mut self, mut tasks: Vec<Task>, replicas: i32) {
        tasks.dyn_sort_by(|(a, i), (b, j)| (j, b).cmp(&(i, a)));
        let mut rest = Vec::new();
        for task in tasks {
            for replica in 0..replicas {
                let before = self
                    .previous_active
                    .get(&task)
                    .filter(|member_key| !self.process_has_task(member_key, &task))
                    .cloned();
                if before.is_some_and(|member_key| self.try_assign_standby(&member_key, &task)) {
                    continue;
                }
                let before = self.least_loaded_previous_member(self.previous_standby.get(&task), Some(&task));
                if before.is_some_and(|member_key| self.try_assign_standby(&member_key, &task)) {
                    continue;
                }
                rest.push((task, replicas - replica));
                break;
            }
        }
        rest.dyn_sort_by(|(a, _), (b, _)| b.cmp(a));
        for (task, replicas) in rest {
            for _ in 0..replicas {
                // A process gets at most one replica of a task.
                let Some(member_key) = self.least_loaded_member(Some(&task)) else { break };
                let task_count = self.add(&member_key, task.clone(), false);
                self.total_quota.update(task_count);
            }
        }
    }

    fn try_assign_standby(&mut self, member_key: &MemberKey, task: &Task) -> bool {
        if self.member_task_count(member_key) >= self.total_quota.per_member {
            return false;
        }
        let task_count = self.add(member_key, task.clone(), false);
        self.total_quota.update(task_count);
        true
    }

    fn member_task_count(&self, (process, member): &MemberKey) -> i64 {
        self.processes.get(process).and_then(|process| process.members.get(member)).copied().unwrap_or(0)
    }

    fn process_has_task(&self, (process, _): &MemberKey, task: &Task) -> bool {
        self.processes.get(process).is_some_and(|process| process.tasks.contains(task))
    }

    /// Returns a lightly loaded member among those with state for a task
    /// (`findPrevMemberWithLeastLoad`). A standby task cannot go to a process that already has the
    /// task.
    fn least_loaded_previous_member(
        &self,
        member_keys: Option<&Vec<MemberKey>>,
        standby: Option<&Task>,
    ) -> Option<MemberKey> {
        let mut best: Option<(f64, i64, &MemberKey)> = None;
        for member_key in member_keys.into_iter().flatten() {
            if standby.is_some_and(|task| self.process_has_task(member_key, task)) {
                continue;
            }
            let Some(process) = self.processes.get(&member_key.0) else { continue };
            let (load, task_count) = (process.load(), self.member_task_count(member_key));
            if best.is_none_or(|(best_load, best_task_count, _)| {
                load < best_load && task_count < best_task_count
            }) {
                best = Some((load, task_count, member_key));
            }
        }
        best.map(|(.., member_key)| member_key.clone())
    }

    /// Returns the least loaded member of the least loaded process, skipping processes that have
    /// the task `without`.
    fn least_loaded_member(&self, without: Option<&Task>) -> Option<MemberKey> {
        let free = self.processes.iter().filter(|(_, p)| without.is_none_or(|task| !p.tasks.contains(task)));
        let (id, process) = free.min_by(|(_, a), (_, b)| a.load().total_cmp(&b.load()))?;
        let (member, _) = process.members.iter().min_by_key(|(_, task_count)| **task_count)?;
        Some((id.clone(), member.clone()))
    }

    /// Assigns a task to a member and returns the member's new task count.
    fn add(&mut self, (process, member): &MemberKey, task: Task, is_active: bool) -> i64 {
        let target = self.targets.entry(member.clone()).or_default();
        let tasks = if is_active { &mut target.active } else { &mut target.standby };
        tasks.insert(task.clone());
        let process = self.processes.entry(process.clone()).or_default();
        process.tasks.insert(task);
        process.count += 1;
        let task_count = process.members.entry(member.clone()).or_default();
        *task_count += 1;
        *task_count
    }
}

#[cfg(test)]
mod tests {
    use klamm_sorted::SortedSet;

    use super::*;

    fn id(name: &str) -> StrBytes {
        StrBytes::from(name.to_owned())
    }

    fn member(process: &str) -> MemberSpec {
        MemberSpec { process: id(process), ..MemberSpec::default() }
    }

    fn subtopologies(all: &[(&str, i32, bool)]) -> SortedMap<StrBytes, SubtopologySpec> {
        all.iter()
            .map(|(name, tasks, stateful)| (id(name), SubtopologySpec { tasks: *tasks, stateful: *stateful }))
            .collect()
    }

    fn names(tasks: &Tasks) -> Vec<String> {
        tasks.iter().map(|(subtopology, number)| format!("{subtopology}_{number}")).collect()
    }

    #[test]
    fn tasks_are_balanced_across_processes_and_sticky() {
        let topology = subtopologies(&[("0", 4, false), ("1", 4, true)]);
        let mut members = SortedMap::from([(id("a1"), member("a")), (id("b1"), member("b"))]);
        let first = assign(&members, &topology, 0);
        let counts: Vec<usize> = first.values().map(|target| target.active.len()).collect();
        assert_eq!(counts, [4, 4]);
        for (id, target) in &first {
            members.get_mut(id).unwrap().active = target.active.clone();
        }
        assert_eq!(assign(&members, &topology, 0), first);
        members.insert(id("c1"), member("c"));
        let third = assign(&members, &topology, 0);
        let moved: usize =
            first.iter().map(|(id, target)| target.active.difference(&third[id].active).count()).sum();
        assert_eq!((moved, third[&id("c1")].active.len()), (2, 2), "{third:?}");
    }

    #[test]
    fn standby_is_placed_in_another_process_and_takes_over() {
        let topology = subtopologies(&[("0", 2, false), ("1", 2, true)]);
        let mut members =
            SortedMap::from([(id("a1"), member("a")), (id("a2"), member("a")), (id("b1"), member("b"))]);
        let first = assign(&members, &topology, 1);
        for task in [(id("1"), 0), (id("1"), 1)] {
            let process = |task_count: fn(&TargetTasks) -> &Tasks| {
                let holders: SortedSet<&StrBytes> = first
                    .iter()
                    .filter(|(_, t)| task_count(t).contains(&task))
                    .map(|(id, _)| &members[id].process)
                    .collect();
                assert_eq!(holders.len(), 1, "{first:?}");
                holders.first().copied().cloned()
            };
            assert_ne!(process(|t| &t.active), process(|t| &t.standby), "{first:?}");
        }
        for (id, target) in &first {
            let spec = members.get_mut(id).unwrap();
            (spec.active, spec.standby) = (target.active.clone(), target.standby.clone());
        }
        let standbys = first[&id("b1")].standby.clone();
        members.retain(|_, spec| spec.process == id("b"));
        let alone = assign(&members, &topology, 1);
        assert_eq!(names(&alone[&id("b1")].active), ["0_0", "0_1", "1_0", "1_1"], "{standbys:?}");
        assert_eq!(names(&alone[&id("b1")].standby), [""; 0]);
    }
}
