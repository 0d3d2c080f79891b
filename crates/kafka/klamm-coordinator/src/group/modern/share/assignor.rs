//! The share group assignor (Kafka's `SimpleAssignor`). It may assign a partition to several
//! members to balance the load, and moves as few partitions as possible.

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{StrBytes, Uuid};

use super::super::Partitions;
use super::super::assignor::{Assignment, GroupSpec};

/// Kafka's name for the assignor.
pub(crate) const NAME: &str = "simple";

type TopicPartitionId = (Uuid, i32);

/// Assigns the `assignable` partitions. If members have different subscriptions, each topic is
/// assigned separately.
pub(crate) fn assign(spec: &GroupSpec, assignable: &Partitions) -> Assignment {
    let mut assignment: Assignment =
        spec.members.iter().map(|member| (member.id.clone(), Partitions::new())).collect();
    let topics: SortedSet<Uuid> =
        spec.members.iter().flat_map(|member| member.topics.iter().copied()).collect();
    let of_topic = |topic: &Uuid| {
        let partition_count = spec.partitions.get(topic).copied().unwrap_or(0);
        let partitions = assignable.get(topic).into_iter().flatten().copied();
        let topic = *topic;
        partitions.filter(move |p| *p < partition_count).map(move |p| (topic, p))
    };
    if spec.homogeneous {
        let members: Vec<&StrBytes> = spec.members.iter().map(|member| &member.id).collect();
        let partitions: Vec<TopicPartitionId> = topics.iter().flat_map(of_topic).collect();
        assign_partitions(spec, &members, &partitions, &mut assignment);
        return assignment;
    }
    for topic in &topics {
        let subscribed = spec.members.iter().filter(|member| member.topics.contains(topic));
        let members: Vec<&StrBytes> = subscribed.map(|member| &member.id).collect();
        let partitions: Vec<TopicPartitionId> = of_topic(topic).collect();
        assign_partitions(spec, &members, &partitions, &mut assignment);
    }
    assignment
}

fn assign_partitions(
    spec: &GroupSpec,
    members: &[&StrBytes],
    partitions: &[TopicPartitionId],
    assignment: &mut Assignment,
) {
    if members.is_empty() || partitions.is_empty() {
        return;
    }
    // Compute the number of members per partition and of partitions per member.
    let members_per_partition = members.len().div_ceil(partitions.len());
    let total = members_per_partition * partitions.len();
    let quota = |member: usize| {
        (total * (member + 1)).div_ceil(members.len()) - (total * member).div_ceil(members.len())
    };
    let mut readers: SortedMap<TopicPartitionId, SortedSet<usize>> =
        partitions.iter().map(|partition| (*partition, SortedSet::new())).collect();
    let mut member_partitions: Vec<SortedSet<TopicPartitionId>> = vec![SortedSet::new(); members.len()];
    for (index, id) in members.iter().enumerate() {
        let Some(before) = spec.members.iter().find(|member| member.id == **id) else { continue };
        let kept = before.previous.iter().flat_map(|(topic, p)| p.iter().map(|p| (*topic, *p)));
        for partition in kept {
            if let Some(readers) = readers.get_mut(&partition) {
                readers.insert(index);
                member_partitions[index].insert(partition);
            }
        }
        while member_partitions[index].len() > quota(index) {
            if let Some(partition) = member_partitions[index].pop_first()
                && let Some(readers) = readers.get_mut(&partition)
            {
                readers.remove(&index);
            }
        }
    }
    for (partition, readers) in &mut readers {
        while readers.len() > members_per_partition {
            if let Some(index) = readers.pop_first() {
                member_partitions[index].remove(partition);
            }
        }
    }
    let mut unfilled: Vec<usize> =
        (0..members.len()).filter(|index| member_partitions[*index].len() < quota(*index)).collect();
    let mut next = 0;
    for (partition, readers) in &mut readers {
        let mut tried = 0;
        // A partition gets fewer members if all members below their quota already have it.
        while readers.len() < members_per_partition && tried < unfilled.len() {
            next %= unfilled.len();
            let index = unfilled[next];
            if !readers.insert(index) {
                tried += 1;
                next += 1;
                continue;
            }
            tried = 0;
            member_partitions[index].insert(*partition);
            if member_partitions[index].len() >= quota(index) {
                unfilled.remove(next);
            } else {
                next += 1;
            }
        }
    }
    for (index, partitions) in member_partitions.into_iter().enumerate() {
        let Some(assigned) = assignment.get_mut(members[index]) else { continue };
        for (topic, partition) in partitions {
            assigned.entry(topic).or_default().insert(partition);
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::super::assignor::MemberSpec;
    use super::*;

    fn member(n: usize, topics: &[u128], previous: Partitions) -> MemberSpec {
        MemberSpec {
            id: StrBytes::from_string(format!("m{n:02}")),
            instance_id: None,
            topics: topics.iter().map(|t| Uuid::from_u128(*t)).collect(),
            previous,
        }
    }

    fn spec(members: Vec<MemberSpec>, partitions: &[(u128, i32)]) -> (GroupSpec, Partitions) {
        let partitions: SortedMap<Uuid, i32> =
            partitions.iter().map(|(t, p)| (Uuid::from_u128(*t), *p)).collect();
        let homogeneous = members.windows(2).all(|pair| pair[0].topics == pair[1].topics);
        let assignable = partitions.iter().map(|(t, p)| (*t, (0..*p).collect())).collect();
        (GroupSpec { members, homogeneous, partitions }, assignable)
    }

    fn sizes(assignment: &Assignment) -> Vec<usize> {
        assignment.values().map(|p| p.values().map(SortedSet::len).sum()).collect()
    }

    #[test]
    fn members_share_partitions_when_they_outnumber_them() {
        let (spec, assignable) =
            spec((0..5).map(|n| member(n, &[1], Partitions::new())).collect(), &[(1, 2)]);
        let assignment = assign(&spec, &assignable);
        assert_eq!(sizes(&assignment).iter().sum::<usize>(), 6, "each partition has three members");
        assert!(sizes(&assignment).iter().all(|size| (1..=2).contains(size)));
        assert_eq!(sizes(&assign(&spec, &Partitions::new())), [0; 5], "no partition is assignable yet");
    }

    proptest! {
        #[test]
        fn every_partition_is_assigned_only_to_subscribers(
            members in 1_usize..8, topics in prop::collection::vec(1_i32..6, 1..4), heterogeneous in any::<bool>(), joining in 0_usize..3,
        ) {
            let topics: Vec<(u128, i32)> = topics.into_iter().enumerate().map(|(i, p)| (i as u128 + 1, p)).collect();
            let all: Vec<u128> = topics.iter().map(|(t, _)| *t).collect();
            let subscription = |n: usize| if heterogeneous && n == 0 { &all[..1] } else { &all[..] };
            let (first, assignable) =
                spec((0..members).map(|n| member(n, subscription(n), Partitions::new())).collect(), &topics);
            let before = assign(&first, &assignable);
            let next_members = (0..members + joining).map(|n| {
                let id = StrBytes::from_string(format!("m{n:02}"));
                member(n, subscription(n), before.get(&id).cloned().unwrap_or_default())
            });
            let (second, _) = spec(next_members.collect(), &topics);
            for (spec, assignment) in [(&first, &before), (&second, &assign(&second, &assignable))] {
                let subscribed: SortedSet<Uuid> = spec.members.iter().flat_map(|m| m.topics.iter().copied()).collect();
                for (topic, partitions) in &assignable {
                    for partition in partitions {
                        let readers: Vec<_> = spec.members.iter().filter(|m| {
                            assignment[&m.id].get(topic).is_some_and(|p| p.contains(partition))
                        }).collect();
                        prop_assert!(!readers.is_empty() || !subscribed.contains(topic), "{topic}-{partition}");
                        prop_assert!(readers.iter().all(|m| m.topics.contains(topic)));
                    }
                }
            }
            prop_assert_eq!(assign(&first, &assignable), before.clone(), "the assignment is deterministic");
            if !heterogeneous && joining == 0 {
                prop_assert_eq!(assign(&second, &assignable), before, "an unchanged group keeps its assignment");
            }
        }
    }
}
