//! G1 to G3: partition ownership, generations and commits in groups.

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;

use crate::invariant::model::Incarnation;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const G1: Invariant = Invariant {
    id: "G1",
    name: "OneOwner",
    statement: "within a generation, each partition is assigned to at most one group member; in a consumer \
         group (KIP-848), it has at most one owner at any time",
    when: When::Event,
};

pub(crate) const G2: Invariant = Invariant {
    id: "G2",
    name: "GenerationMonotone",
    statement: "a group's generation or epoch never decreases on one coordinator, and after a failover it is \
         at least the last one that members received with an assignment",
    when: When::Event,
};

pub(crate) const G3: Invariant = Invariant {
    id: "G3",
    name: "CommitByMember",
    statement: "an accepted offset commit came from a member of the generation that was current when the \
         request arrived; in a consumer group, from a member that was in that epoch or has owned the \
         partition since then",
    when: When::Event,
};

/// A member of a classic group, as identified in a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Member {
    pub(crate) group: StrBytes,
    pub(crate) incarnation: Incarnation,
    pub(crate) id: StrBytes,
    /// The `group.instance.id` of a static member, which keeps its partitions when its member id
    /// changes.
    pub(crate) instance: Option<StrBytes>,
}

/// The checker's model of classic groups. A coordinator is identified by the leader epoch of its
/// `__consumer_offsets` partition.
#[derive(Debug, Clone, Default)]
pub(crate) struct Groups {
    groups: SortedMap<(StrBytes, Incarnation), Group>,
    /// Whether the model was ever reset, so that its history is incomplete.
    partial: bool,
}

#[derive(Debug, Clone, Default)]
struct Group {
    /// The owner of each (topic, partition) in each generation.
    owners: SortedMap<i32, SortedMap<(StrBytes, i32), StrBytes>>,
    /// The members that received a successful JoinGroup response, by generation. All are kept,
    /// because a new coordinator returns to the last persisted one, which can be far lower.
    members: SortedMap<i32, SortedSet<StrBytes>>,
    /// Each coordinator's generation, known once it has sent a successful JoinGroup response.
    generations: SortedMap<i32, i32>,
    /// The coordinator and generation of the last assignment that a member received. That
    /// generation is persisted in the log.
    assigned: Option<(i32, i32)>,
    /// The member id of each static member.
    instances: SortedMap<StrBytes, StrBytes>,
    /// The first observed generation, if its start was missed. Unknown members may have joined it.
    partial: Option<i32>,
}

impl Groups {
    /// Resets the model after an expected loss of `__consumer_offsets` records.
    pub(crate) fn reset(&mut self) {
        self.groups.clear();
        self.partial = true;
    }

    fn group(&mut self, name: &StrBytes, incarnation: Incarnation, generation: i32) -> &mut Group {
        let partial = self.partial.then_some(generation);
        self.groups
            .entry((name.clone(), incarnation))
            .or_insert_with(|| Group { partial, ..Group::default() })
    }

    /// Checks the assignment that a coordinator returned to a member.
    pub(crate) fn assigned(
        &mut self,
        coordinator: i32,
        generation: i32,
        member: &Member,
        partitions: impl IntoIterator<Item = (StrBytes, i32)>,
        report: &mut Report,
    ) {
        let group = self.group(&member.group, member.incarnation, generation);
        let owners = group.owners.entry(generation).or_default();
        let claimant = member.instance.as_ref().unwrap_or(&member.id);
        for partition in partitions {
            let owner = owners.entry(partition.clone()).or_insert_with(|| claimant.clone());
            if owner != claimant {
                let detail = format!(
                    "generation {generation} assigned {}-{} to both {owner} and {claimant}",
                    partition.0, partition.1
                );
                report.violation(G1, &member.group, detail);
            }
        }
        if group.assigned.is_none_or(|(sent_by, last)| sent_by <= coordinator && last <= generation) {
            group.assigned = Some((coordinator, generation));
        }
    }

    /// Checks the generation that a coordinator returned in a JoinGroup response.
    pub(crate) fn joined(&mut self, coordinator: i32, generation: i32, member: &Member, report: &mut Report) {
        let group = self.group(&member.group, member.incarnation, generation);
        let own = group.generations.get(&coordinator).copied();
        let loaded = group.assigned.filter(|(sent_by, _)| *sent_by < coordinator).map(|(_, last)| last);
        if let Some(last) = own.max(loaded).filter(|last| generation < *last) {
            let detail = format!("{} joined generation {generation} after generation {last}", member.id);
            report.violation(G2, &member.group, detail);
        }
        let known = group.generations.entry(coordinator).or_insert(generation);
        *known = generation.max(*known);
        group.members.entry(generation).or_default().insert(member.id.clone());
        if let Some(instance) = &member.instance {
            let before = group.instances.insert(instance.clone(), member.id.clone());
            // The coordinator fences the previous member with this instance id.
            if let Some(before) = before.filter(|before| *before != member.id) {
                group.members.values_mut().for_each(|members| _ = members.remove(&before));
            }
        }
    }

    /// Records that a consumer group was downgraded to a classic one. Its members are now in a
    /// generation that they did not join.
    pub(crate) fn downgraded(&mut self, name: &StrBytes, incarnation: Incarnation, generation: i32) {
        let group = self.group(name, incarnation, generation);
        group.partial = group.partial.max(Some(generation));
    }

    /// Returns the violation to report if the coordinator accepts this member's commit. Returns
    /// `None` if the commit is valid, or if no member is known to have joined, in which case the
    /// group uses another protocol or none.
    pub(crate) fn violation_if_accepted(
        &self,
        coordinator: i32,
        generation: i32,
        member: &Member,
    ) -> Option<String> {
        let group =
            self.groups.get(&(member.group.clone(), member.incarnation)).filter(|_| generation >= 0)?;
        let id = &member.id;
        if group.partial.is_some_and(|first| generation <= first) {
            return None;
        }
        if !group.members.get(&generation).is_some_and(|members| members.contains(id)) {
            return Some(format!("{id} committed in generation {generation}, which it has not joined"));
        }
        let own = group.generations.get(&coordinator);
        let loaded = group.assigned.filter(|(sent_by, _)| *sent_by < coordinator).map(|(_, last)| last);
        let is_old = match own {
            Some(own) => generation != *own,
            None => loaded.is_some_and(|last| generation < last),
        };
        is_old.then(|| {
            let now = own.copied().or(loaded).unwrap_or_default();
            format!("{id} committed in generation {generation}, but the current generation is {now}")
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::violations;

    fn name(text: &'static str) -> StrBytes {
        StrBytes::from_static_str(text)
    }

    fn member(id: &'static str) -> Member {
        Member { group: name("g"), incarnation: 0, id: name(id), instance: None }
    }

    #[test]
    fn detects_two_owners_of_one_partition() {
        let mut groups = Groups::default();
        let mut assign = |generation, member: &Member, partition| {
            violations(|report| groups.assigned(0, generation, member, [(name("t"), partition)], report))
        };
        let (a, b) = (member("a"), member("b"));
        assert!(assign(1, &a, 0).is_empty() && assign(1, &a, 0).is_empty());
        assert!(assign(1, &b, 1).is_empty() && assign(2, &b, 0).is_empty());
        assert_eq!(assign(1, &b, 0), ["G1"]);
        let once = Member { instance: Some(name("i")), ..member("c") };
        let again = Member { instance: Some(name("i")), ..member("d") };
        assert!(assign(3, &once, 0).is_empty() && assign(3, &again, 0).is_empty(), "the same static member");
    }

    #[test]
    fn detects_decreasing_generation() {
        let mut groups = Groups::default();
        let a = member("a");
        assert!(violations(|report| groups.joined(0, 2, &a, report)).is_empty());
        assert_eq!(violations(|report| groups.clone().joined(0, 1, &a, report)), ["G2"]);
        assert!(
            violations(|report| groups.joined(1, 1, &a, report)).is_empty(),
            "generation 2 was never persisted"
        );
        assert!(violations(|report| groups.assigned(1, 1, &a, [], report)).is_empty());
        assert!(violations(|report| groups.joined(2, 2, &a, report)).is_empty());
        assert!(violations(|report| groups.assigned(2, 2, &a, [], report)).is_empty());
        assert_eq!(violations(|report| groups.clone().joined(3, 1, &a, report)), ["G2"]);
        assert!(violations(|report| groups.joined(1, 1, &a, report)).is_empty(), "a stale coordinator");
        let mut downgraded = groups.clone();
        downgraded.downgraded(&name("g"), 0, 1);
        assert_eq!(
            violations(|report| downgraded.joined(3, 1, &a, report)),
            ["G2"],
            "the downgraded group keeps its history"
        );
        let of_new_group = Member { incarnation: 1, ..member("b") };
        assert!(
            violations(|report| groups.joined(3, 1, &of_new_group, report)).is_empty(),
            "the group was empty and was replaced"
        );
        groups.reset();
        assert!(violations(|report| groups.joined(3, 1, &a, report)).is_empty());
    }

    #[test]
    fn detects_commit_from_invalid_member_or_generation() {
        let mut groups = Groups::default();
        let (a, b) = (member("a"), member("b"));
        assert!(groups.violation_if_accepted(0, 7, &a).is_none(), "the group uses another protocol");
        violations(|report| groups.joined(0, 2, &a, report));
        assert!(
            groups.violation_if_accepted(0, 2, &a).is_none()
                && groups.violation_if_accepted(0, -1, &a).is_none()
        );
        assert!(
            groups.violation_if_accepted(0, 2, &b).is_some()
                && groups.violation_if_accepted(0, 1, &a).is_some()
        );
        assert!(
            groups.violation_if_accepted(1, 2, &a).is_none(),
            "the next coordinator loads the generation from the log"
        );
        violations(|report| groups.joined(0, 3, &b, report));
        assert!(groups.violation_if_accepted(0, 2, &a).is_some(), "the generation is 3");
        violations(|report| groups.assigned(0, 3, &b, [], report));
        assert!(
            groups.violation_if_accepted(1, 2, &a).is_some()
                && groups.violation_if_accepted(1, 3, &b).is_none()
        );
        let old = Member { instance: Some(name("i")), ..member("old") };
        let new = Member { instance: Some(name("i")), ..member("new") };
        violations(|report| groups.joined(1, 4, &old, report));
        violations(|report| groups.joined(1, 4, &new, report));
        assert!(
            groups.violation_if_accepted(1, 4, &old).is_some()
                && groups.violation_if_accepted(1, 4, &new).is_none()
        );
        let mut downgraded = groups.clone();
        downgraded.downgraded(&name("g"), 0, 6);
        assert!(
            downgraded.violation_if_accepted(1, 6, &b).is_none()
                && downgraded.violation_if_accepted(1, 7, &b).is_some()
        );
        groups.reset();
        violations(|report| groups.joined(2, 4, &a, report));
        assert!(
            groups.violation_if_accepted(2, 4, &b).is_none(),
            "earlier joins are unknown after the reset"
        );
        violations(|report| groups.joined(2, 5, &a, report));
        assert!(groups.violation_if_accepted(2, 5, &b).is_some());
    }
}
