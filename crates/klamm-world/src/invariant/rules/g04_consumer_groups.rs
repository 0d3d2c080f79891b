//! G4, G5 and G7, and G1 to G3 for the consumer protocol. These rules inspect a group's state at
//! its coordinator.

use klamm_broker::{GroupInspection, GroupMemberInspection};
use klamm_node::TopicPartition;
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
    seen: Option<(i32, i32, SortedMap<StrBytes, i32>)>,
    /// The coordinator that returned the highest epoch to a member, and that epoch. It is persisted
    /// in the log.
    told: Option<(i32, i32)>,
}

impl Epochs {
    /// Records the epoch that a coordinator returned to a member.
    pub(crate) fn told(&mut self, coordinator: i32, epoch: i32) {
        if self.told.is_none_or(|(_, last)| last <= epoch) {
            self.told = Some((coordinator, epoch));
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
        one_instance(name, group, report);
        if group.kind != "consumer" {
            *self = Self::default();
            return;
        }
        one_owner(name, group, report);
        assignments(name, group, topic_name, report);
        forgotten(name, group, partitions, report);
        for member in &group.members {
            if member.epoch > group.target_epoch || group.target_epoch > group.epoch {
                let what = format!(
                    "{} has member epoch {}, the target assignment epoch is {}, and the group epoch \
                     is {}",
                    member.id, member.epoch, group.target_epoch, group.epoch
                );
                report.violation(G4, name, what);
            }
        }
        if let Some((by, before, members)) = &self.seen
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
                    let what =
                        format!("the epoch of {} decreased from {before} to {}", member.id, member.epoch);
                    report.violation(G4, name, what);
                }
            }
        }
        if let Some((by, told)) = self.told.filter(|(by, told)| *by < coordinator && group.epoch < *told) {
            let what = format!(
                "the group epoch is {}, but the coordinator of leader epoch {by} returned epoch {told}",
                group.epoch
            );
            report.violation(G2, name, what);
        }
        let members = group.members.iter().map(|member| (member.id.clone(), member.epoch)).collect();
        self.seen = Some((coordinator, group.epoch, members));
    }
}

fn one_instance(name: &StrBytes, group: &GroupInspection, report: &mut Report) {
    let mut instances = SortedSet::new();
    for instance in group.members.iter().filter_map(|member| member.instance.as_ref()) {
        if !instances.insert(instance) {
            report.violation(G7, name, format!("two members have group.instance.id {instance}"));
        }
    }
}

fn one_owner(name: &StrBytes, group: &GroupInspection, report: &mut Report) {
    let mut owners: SortedMap<(Uuid, i32), &StrBytes> = SortedMap::new();
    for GroupMemberInspection { id, assigned, revoking, .. } in &group.members {
        for partition in assigned.keys().chain(revoking.keys()) {
            let owner = *owners.entry(*partition).or_insert(id);
            if owner != id {
                let what = format!("{owner} and {id} both own {}-{}", partition.0, partition.1);
                report.violation(G1, name, what);
            }
        }
    }
}

fn assignments(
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
            let what = format!(
                "the target assignment of {} contains {topic}-{partition}, but it subscribes to {:?}",
                member.id, member.topics
            );
            report.violation(G5, name, what);
        }
        if group.state != "Stable" {
            continue;
        }
        let has: SortedSet<_> = member.assigned.keys().copied().collect();
        if !is_current || !member.is_reconciled || member.epoch != group.epoch || has != member.target {
            let what = format!(
                "the group is stable in epoch {}, but {} is in epoch {} and owns {has:?} with target \
                 {:?}",
                group.epoch, member.id, member.epoch, member.target
            );
            report.violation(G5, name, what);
        }
    }
}

/// Checks that every subscribed partition is in some member's target assignment.
///
/// The group epoch increases when a member joins, leaves or changes its subscription, and when the
/// coordinator sees a topic change. Each epoch therefore has exactly one target.
fn forgotten(
    name: &StrBytes,
    group: &GroupInspection,
    partitions: impl Fn(&StrBytes, i64) -> Vec<(Uuid, i32)>,
    report: &mut Report,
) {
    let Some(known) = group.checked_metadata_offset.filter(|_| group.target_epoch == group.epoch) else { return };
    let topics: SortedSet<_> = group.members.iter().flat_map(|member| &member.topics).collect();
    let mut due = topics.into_iter().flat_map(|topic| partitions(topic, known));
    let is_nobodys = |key: &(Uuid, i32)| !group.members.iter().any(|member| member.target.contains(key));
    if let Some((topic, partition)) = due.find(is_nobodys) {
        let what =
            format!("{topic}-{partition} is in no member's target assignment in epoch {}", group.epoch);
        report.violation(G5, name, what);
    }
}

/// Returns the violation to report if a consumer group's coordinator accepts a commit, or `None` if
/// the commit is valid.
pub(crate) fn objection(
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
    let wrong = Some(format!("{member} committed in epoch {epoch}, but its member epoch is {}", known.epoch));
    if epoch > known.epoch || release < KafkaVersion::V4_3 {
        return wrong;
    }
    // Before it learns the newer epoch, a member may commit for partitions that it has owned since
    // the older one (KIP-1251).
    let has_had = |(name, id): &(TopicPartition, Option<Uuid>)| {
        let key = id.map(|id| (id, name.partition));
        let since = key.and_then(|key| known.assigned.get(&key).or_else(|| known.revoking.get(&key)));
        since.is_some_and(|since| *since <= epoch)
    };
    wrong.filter(|_| !partitions.iter().all(has_had))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::found;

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
            kind: "consumer",
            state: "Stable",
            epoch: 4,
            target_epoch: 4,
            checked_metadata_offset: Some(20),
            members: vec![member("a", 0), member("b", 1)],
            ..GroupInspection::default()
        }
    }

    fn look(epochs: &mut Epochs, coordinator: i32, group: &GroupInspection) -> Vec<&'static str> {
        let topic = |_| Some(name("t"));
        // The record at offset 29 added the third partition.
        let partitions = |topic: &StrBytes, known| {
            let count = if *topic != name("t") { 0 } else { 2 + i32::from(known >= 30) };
            (0..count).map(|partition| (TOPIC, partition)).collect()
        };
        let mut ids =
            found(|report| epochs.check(&name("g"), coordinator, group, (topic, partitions), report));
        ids.dedup();
        ids
    }

    #[test]
    fn a_group_that_contradicts_itself_is_found() {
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
            assert_eq!(look(&mut Epochs::default(), 0, &group), expected);
        }
        let mut moving = stable();
        (moving.state, moving.epoch) = ("Assigning", 5);
        moving.members[0].assigned.clear();
        assert!(look(&mut Epochs::default(), 0, &moving).is_empty());
    }

    #[test]
    fn a_partition_that_nobody_is_to_have_is_found() {
        let look = |group: &GroupInspection| look(&mut Epochs::default(), 0, group);
        let mut forgotten = stable();
        forgotten.members.pop();
        assert_eq!(look(&forgotten), ["G5"]);
        let raised = GroupInspection { epoch: 5, state: "Assigning", ..forgotten.clone() };
        assert!(look(&raised).is_empty(), "the target assignment is from an older epoch");
        let unknown = GroupInspection { checked_metadata_offset: None, ..forgotten };
        assert!(look(&unknown).is_empty(), "a new coordinator has not compared the topics yet");
        let mut grown = stable();
        grown.checked_metadata_offset = Some(29);
        assert!(look(&grown).is_empty(), "the third partition is not known yet");
        grown.checked_metadata_offset = Some(30);
        assert_eq!(look(&grown), ["G5"]);
        let mut revoking = stable();
        (revoking.state, revoking.members[0].is_reconciled) = ("Reconciling", false);
        revoking.members[1].assigned.clear();
        revoking.members[0].revoking = [((TOPIC, 1), 3)].into();
        assert!(look(&revoking).is_empty(), "the partition is moving to the other member");
    }

    #[test]
    fn an_epoch_that_goes_back_is_found() {
        let mut epochs = Epochs::default();
        assert!(look(&mut epochs, 1, &stable()).is_empty());
        let mut back = stable();
        (back.state, back.target_epoch) = ("Reconciling", 4);
        back.members[0].epoch = 3;
        assert_eq!(look(&mut epochs.clone(), 1, &back), ["G4"]);
        back.members[0].epoch = -2;
        assert!(look(&mut epochs.clone(), 1, &back).is_empty(), "a static member that left temporarily");
        let mut old = stable();
        (old.epoch, old.target_epoch) = (3, 3);
        old.members.iter_mut().for_each(|member| member.epoch = 3);
        assert_eq!(look(&mut epochs.clone(), 1, &old), ["G2", "G4"]);
        assert!(look(&mut epochs.clone(), 2, &old).is_empty(), "epoch 4 was never persisted");
        epochs.told(1, 4);
        assert_eq!(look(&mut epochs, 2, &old), ["G2"]);
    }

    #[test]
    fn a_commit_of_who_may_not_is_objected_to() {
        let group = stable();
        let of = |partition| [(TopicPartition::new("t", partition), Some(TOPIC))];
        let says = |id, epoch, release, partition| {
            objection(&group, (&name(id), epoch), release, &of(partition)).is_some()
        };
        let (old, new) = (KafkaVersion::V4_0, KafkaVersion::NEWEST);
        assert!(!says("a", 4, old, 0) && !says("a", 4, new, 1));
        assert!(says("c", 4, new, 0) && says("a", 5, new, 0) && says("c", -1, new, 0));
        assert!(!says("a", 3, new, 0) && says("a", 3, old, 0), "since KIP-1251");
        assert!(
            says("a", 2, new, 0) && says("a", 3, new, 1),
            "the member did not own the partition in that epoch"
        );
        let empty = GroupInspection { kind: "consumer", ..GroupInspection::default() };
        assert!(objection(&empty, (&name(""), -1), new, &of(0)).is_none());
    }
}
