//! G4, G5 and G7, and G1 to G3 for the consumer protocol. These rules inspect a group's state at
//! its coordinator.

use klamm_broker::{GroupInspection, GroupMemberInspection};
use klamm_common::TopicPartition;
use klamm_common::state::{GroupState, GroupType};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{KafkaVersion, StrBytes, Uuid};

use super::g01_groups::{G1, G2};
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const G4: Invariant = Invariant {
    id: "G4",
    name: "MemberEpochs",
    statement: "in a consumer group, member epoch <= target assignment epoch <= group epoch, and a member's \
         epoch never decreases except to 0, -1 or -2",
    when: When::Event,
};

pub(crate) const G5: Invariant = Invariant {
    id: "G5",
    name: "AssignmentBySubscription",
    statement: "in a consumer group, a member's target assignment contains only partitions of topics that it \
         subscribes to; every such partition known in the group's epoch is in some member's target; \
         and in a stable group, every member is in the group's epoch and owns exactly its target",
    when: When::Event,
};

pub(crate) const G7: Invariant = Invariant {
    id: "G7",
    name: "OneInstance",
    statement: "a group has at most one member per group.instance.id",
    when: When::Event,
};

/// The epochs observed in a consumer group across coordinators. A coordinator is identified by the
/// leader epoch of its `__consumer_offsets` partition.
#[derive(Debug, Clone, Default)]
pub(crate) struct Epochs {
    /// The last inspected coordinator, with the group epoch and the member epochs there.
    last_inspected: Option<(i32, i32, SortedMap<StrBytes, i32>)>,
    /// The coordinator that returned the highest epoch to a member, and that epoch. It is persisted
    /// in the log.
    returned_epoch: Option<(i32, i32)>,
}

impl Epochs {
    /// Records the epoch that a coordinator returned to a member.
    pub(crate) fn returned_epoch(&mut self, coordinator: i32, epoch: i32) {
        if self.returned_epoch.is_none_or(|(_, last)| last <= epoch) {
            self.returned_epoch = Some((coordinator, epoch));
        }
    }

    /// Checks a group's state at a coordinator. `topic_name` resolves a topic id, and `partitions`
    /// returns the partitions of a topic that existed below a metadata offset.
    pub(crate) fn check(
        &mut self,
        name: &StrBytes,
        coordinator: i32,
        group: &GroupInspection,
        (topic_name, partitions): (
            impl Fn(Uuid) -> Option<StrBytes>,
            impl Fn(&StrBytes, i64) -> Vec<(Uuid, i32)>,
        ),
        report: &mut Report,
    ) {
        check_unique_instances(name, group, report);
        if group.kind != Some(GroupType::Consumer) {
            *self = Self::default();
            return;
        }
        check_unique_owners(name, group, report);
        check_assignments(name, group, topic_name, report);
        unassigned_partitions(name, group, partitions, report);
        for member in &group.members {
            if member.epoch > group.target_epoch || group.target_epoch > group.epoch {
                let detail = format!(
                    "{} has member epoch {}, the target assignment epoch is {}, and the group epoch \
                     is {}",
                    member.id, member.epoch, group.target_epoch, group.epoch
                );
                report.violation(G4, name, detail);
            }
        }
        if let Some((by, before, members)) = &self.last_inspected
            && *by == coordinator
        {
            if group.epoch < *before {
                report.violation(
                    G2,
                    name,
                    format!("the group epoch decreased from {before} to {}", group.epoch),
                );
            }
            for member in group.members.iter().filter(|member| member.epoch > 0) {
                if let Some(before) = members.get(&member.id).filter(|before| member.epoch < **before) {
                    let detail =
                        format!("the epoch of {} decreased from {before} to {}", member.id, member.epoch);
                    report.violation(G4, name, detail);
                }
            }
        }
        if let Some((by, returned)) =
            self.returned_epoch.filter(|(by, returned)| *by < coordinator && group.epoch < *returned)
        {
            let detail = format!(
                "the group epoch is {}, but the coordinator of leader epoch {by} returned epoch {returned}",
                group.epoch
            );
            report.violation(G2, name, detail);
        }
        let members = group.members.iter().map(|member| (member.id.clone(), member.epoch)).collect();
        self.last_inspected = Some((coordinator, group.epoch, members));
    }
}

fn check_unique_instances(name: &StrBytes, group: &GroupInspection, report: &mut Report) {
    let mut instances = SortedSet::new();
    for instance in group.members.iter().filter_map(|member| member.instance.as_ref()) {
        if !instances.insert(instance) {
            report.violation(G7, name, format!("two members have group.instance.id {instance}"));
        }
    }
}

fn check_unique_owners(name: &StrBytes, group: &GroupInspection, report: &mut Report) {
    let mut owners: SortedMap<(Uuid, i32), &StrBytes> = SortedMap::new();
    for GroupMemberInspection { id, assigned, revoking, .. } in &group.members {
        for partition in assigned.keys().chain(revoking.keys()) {
            let owner = *owners.entry(*partition).or_insert(id);
            if owner != id {
                let detail = format!("{owner} and {id} both own {}-{}", partition.0, partition.1);
                report.violation(G1, name, detail);
            }
        }
    }
}

fn check_assignments(
    name: &StrBytes,
    group: &GroupInspection,
    topic_name: impl Fn(Uuid) -> Option<StrBytes>,
    report: &mut Report,
) {
    let is_current = group.target_epoch == group.epoch;
    for member in &group.members {
        let foreign = member
            .target
            .iter()
            .find(|(topic, _)| topic_name(*topic).is_some_and(|name| !member.topics.contains(&name)));
        if let Some((topic, partition)) = foreign.filter(|_| is_current) {
            let detail = format!(
                "the target assignment of {} contains {topic}-{partition}, but it subscribes to {:?}",
                member.id, member.topics
            );
            report.violation(G5, name, detail);
        }
        if group.state != Some(GroupState::Stable) {
            continue;
        }
        let has: SortedSet<_> = member.assigned.keys().copied().collect();
        if !is_current || !member.is_reconciled || member.epoch != group.epoch || has != member.target {
            let detail = format!(
                "the group is stable in epoch {}, but {} is in epoch {} and owns {has:?} with target \
                 {:?}",
                group.epoch, member.id, member.epoch, member.target
            );
            report.violation(G5, name, detail);
        }
    }
}

/// Checks that every subscribed partition is in some member's target assignment.
///
/// The group epoch increases when a member joins, leaves or changes its subscription, and when the
/// coordinator sees a topic change. Each epoch therefore has exactly one target.
fn unassigned_partitions(
    name: &StrBytes,
    group: &GroupInspection,
    partitions: impl Fn(&StrBytes, i64) -> Vec<(Uuid, i32)>,
    report: &mut Report,
) {
    let Some(known) = group.checked_metadata_offset.filter(|_| group.target_epoch == group.epoch) else {
        return;
    };
    let topics: SortedSet<_> = group.members.iter().flat_map(|member| &member.topics).collect();
    let mut due = topics.into_iter().flat_map(|topic| partitions(topic, known));
    let is_unassigned = |key: &(Uuid, i32)| !group.members.iter().any(|member| member.target.contains(key));
    if let Some((topic, partition)) = due.find(is_unassigned) {
        let detail =
            format!("{topic}-{partition} is in no member's target assignment in epoch {}", group.epoch);
        report.violation(G5, name, detail);
    }
}

/// Returns the violation to report if a consumer group's coordinator accepts a commit, or `None` if
/// the commit is valid.
pub(crate) fn violation_if_accepted(
    group: &GroupInspection,
    (member, epoch): (&StrBytes, i32),
    release: KafkaVersion,
    partitions: &[(TopicPartition, Option<Uuid>)],
) -> Option<String> {
    if epoch < 0 && group.members.is_empty() {
        return None;
    }
    let Some(known) = group.member(member) else {
        return Some(format!("{member} committed in epoch {epoch}, but is not a member"));
    };
    if epoch == known.epoch {
        return None;
    }
    let violation =
        Some(format!("{member} committed in epoch {epoch}, but its member epoch is {}", known.epoch));
    if epoch > known.epoch || release < KafkaVersion::V4_3 {
        return violation;
    }
    // Before it learns the newer epoch, a member may commit for partitions that it has owned since
    // the older one (KIP-1251).
    let has_owned = |(name, id): &(TopicPartition, Option<Uuid>)| {
        let key = id.map(|id| (id, name.partition));
        let since = key.and_then(|key| known.assigned.get(&key).or_else(|| known.revoking.get(&key)));
        since.is_some_and(|since| *since <= epoch)
    };
    violation.filter(|_| !partitions.iter().all(has_owned))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::violations;

    const TOPIC: Uuid = Uuid::from_u128(7);

    fn name(text: &'static str) -> StrBytes {
        StrBytes::from_static_str(text)
    }

    fn member(id: &'static str, partition: i32) -> GroupMemberInspection {
        GroupMemberInspection {
            id: name(id),
            epoch: 4,
            is_reconciled: true,
            topics: [name("t")].into(),
            assigned: [((TOPIC, partition), 3)].into(),
            target: [(TOPIC, partition)].into(),
            ..GroupMemberInspection::default()
        }
    }

    fn stable() -> GroupInspection {
        GroupInspection {
            kind: Some(GroupType::Consumer),
            state: Some(GroupState::Stable),
            epoch: 4,
            target_epoch: 4,
            checked_metadata_offset: Some(20),
            members: vec![member("a", 0), member("b", 1)],
            ..GroupInspection::default()
        }
    }

    fn run_check(epochs: &mut Epochs, coordinator: i32, group: &GroupInspection) -> Vec<&'static str> {
        let topic = |_| Some(name("t"));
        // The record at offset 29 added the third partition.
        let partitions = |topic: &StrBytes, known| {
            let count = if *topic != name("t") { 0 } else { 2 + i32::from(known >= 30) };
            (0..count).map(|partition| (TOPIC, partition)).collect()
        };
        let mut ids =
            violations(|report| epochs.check(&name("g"), coordinator, group, (topic, partitions), report));
        ids.dedup();
        ids
    }

    #[test]
    fn detects_inconsistent_group_state() {
        type Case = (fn(&mut GroupInspection), &'static [&'static str]);
        let breaks: [Case; 8] = [
            (|_| {}, &[]),
            (|g| g.members[1].revoking = [((TOPIC, 0), 2)].into(), &["G1"]),
            (|g| g.members[0].epoch = 5, &["G5", "G4"]),
            (|g| g.target_epoch = 5, &["G5", "G4"]),
            (|g| g.members[0].topics = [name("u")].into(), &["G5"]),
            (|g| g.members[0].assigned.clear(), &["G5"]),
            (|g| g.members[0].is_reconciled = false, &["G5"]),
            (|g| g.members.iter_mut().for_each(|m| m.instance = Some(name("i"))), &["G7"]),
        ];
        for (break_it, expected) in breaks {
            let mut group = stable();
            break_it(&mut group);
            assert_eq!(run_check(&mut Epochs::default(), 0, &group), expected);
        }
        let mut moving = stable();
        (moving.state, moving.epoch) = (Some(GroupState::Assigning), 5);
        moving.members[0].assigned.clear();
        assert!(run_check(&mut Epochs::default(), 0, &moving).is_empty());
    }

    #[test]
    fn detects_partition_missing_from_target_assignment() {
        let run_check = |group: &GroupInspection| run_check(&mut Epochs::default(), 0, group);
        let mut unassigned_partitions = stable();
        unassigned_partitions.members.pop();
        assert_eq!(run_check(&unassigned_partitions), ["G5"]);
        let raised =
            GroupInspection { epoch: 5, state: Some(GroupState::Assigning), ..unassigned_partitions.clone() };
        assert!(run_check(&raised).is_empty(), "the target assignment is from an older epoch");
        let unknown = GroupInspection { checked_metadata_offset: None, ..unassigned_partitions };
        assert!(run_check(&unknown).is_empty(), "a new coordinator has not compared the topics yet");
        let mut grown = stable();
        grown.checked_metadata_offset = Some(29);
        assert!(run_check(&grown).is_empty(), "the third partition is not known yet");
        grown.checked_metadata_offset = Some(30);
        assert_eq!(run_check(&grown), ["G5"]);
        let mut revoking = stable();
        (revoking.state, revoking.members[0].is_reconciled) = (Some(GroupState::Reconciling), false);
        revoking.members[1].assigned.clear();
        revoking.members[0].revoking = [((TOPIC, 1), 3)].into();
        assert!(run_check(&revoking).is_empty(), "the partition is moving to the other member");
    }

    #[test]
    fn detects_decreasing_epoch() {
        let mut epochs = Epochs::default();
        assert!(run_check(&mut epochs, 1, &stable()).is_empty());
        let mut back = stable();
        (back.state, back.target_epoch) = (Some(GroupState::Reconciling), 4);
        back.members[0].epoch = 3;
        assert_eq!(run_check(&mut epochs.clone(), 1, &back), ["G4"]);
        back.members[0].epoch = -2;
        assert!(run_check(&mut epochs.clone(), 1, &back).is_empty(), "a static member that left temporarily");
        let mut old = stable();
        (old.epoch, old.target_epoch) = (3, 3);
        old.members.iter_mut().for_each(|member| member.epoch = 3);
        assert_eq!(run_check(&mut epochs.clone(), 1, &old), ["G2", "G4"]);
        assert!(run_check(&mut epochs.clone(), 2, &old).is_empty(), "epoch 4 was never persisted");
        epochs.returned_epoch(1, 4);
        assert_eq!(run_check(&mut epochs, 2, &old), ["G2"]);
    }

    #[test]
    fn detects_commit_from_invalid_member_or_epoch() {
        let group = stable();
        let of = |partition| [(TopicPartition::new("t", partition), Some(TOPIC))];
        let is_invalid = |id, epoch, release, partition| {
            violation_if_accepted(&group, (&name(id), epoch), release, &of(partition)).is_some()
        };
        let (old, new) = (KafkaVersion::V4_0, KafkaVersion::NEWEST);
        assert!(!is_invalid("a", 4, old, 0) && !is_invalid("a", 4, new, 1));
        assert!(is_invalid("c", 4, new, 0) && is_invalid("a", 5, new, 0) && is_invalid("c", -1, new, 0));
        assert!(!is_invalid("a", 3, new, 0) && is_invalid("a", 3, old, 0), "since KIP-1251");
        assert!(
            is_invalid("a", 2, new, 0) && is_invalid("a", 3, new, 1),
            "the member did not own the partition in that epoch"
        );
        let empty = GroupInspection { kind: Some(GroupType::Consumer), ..GroupInspection::default() };
        assert!(violation_if_accepted(&empty, (&name(""), -1), new, &of(0)).is_none());
    }
}
