//! Client-side partition assignors, run by the group leader.

use klamm_common::TopicPartition;
use klamm_sorted::{DynSort as _, SortedMap, SortedSet};
use klamm_wire::StrBytes;

use super::protocol::Subscription;

/// `partition.assignment.strategy`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Assignor {
    /// Assigns each topic's partitions in consecutive ranges (`RangeAssignor`, without rack
    /// awareness). Members revoke all partitions before they join.
    #[default]
    Range,
    /// Balances the partitions while moving as few as possible. A partition that moves is first
    /// revoked by its owner and then assigned in the next rebalance (KIP-429). It uses the protocol
    /// of Kafka's `CooperativeStickyAssignor` and is equally balanced, but may break ties
    /// differently.
    CooperativeSticky,
}

impl Assignor {
    /// Returns Kafka's name for the assignor, which members use to select a protocol.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Range => "range",
            Self::CooperativeSticky => "cooperative-sticky",
        }
    }

    pub(super) const fn is_cooperative(self) -> bool {
        matches!(self, Self::CooperativeSticky)
    }

    pub(super) fn from_name(name: &str) -> Option<Self> {
        [Self::Range, Self::CooperativeSticky].into_iter().find(|assignor| assignor.name() == name)
    }

    pub(super) fn assign(self, members: &[Member], partitions: &SortedMap<StrBytes, i32>) -> Assignment {
        match self {
            Self::Range => range(members, partitions),
            Self::CooperativeSticky => sticky(members, partitions),
        }
    }
}

/// A member's metadata, as the leader receives it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Member {
    pub(super) id: StrBytes,
    pub(super) instance: Option<StrBytes>,
    pub(super) subscription: Subscription,
}

/// The assigned partitions, by member id.
pub(super) type Assignment = SortedMap<StrBytes, SortedSet<TopicPartition>>;

fn empty_assignment(members: &[Member]) -> Assignment {
    members.iter().map(|member| (member.id.clone(), SortedSet::new())).collect()
}

fn range(members: &[Member], partitions: &SortedMap<StrBytes, i32>) -> Assignment {
    let mut assignment = empty_assignment(members);
    for (topic, count) in partitions {
        let mut subscribers: Vec<_> =
            members.iter().filter(|member| member.subscription.topics.contains(topic)).collect();
        // Static members first, by their instance ids (`MemberInfo.compareTo`).
        subscribers.dyn_sort_by(|a, b| match (&a.instance, &b.instance) {
            (Some(a), Some(b)) => a.as_str().cmp(b.as_str()),
            (Some(_), None) => std::cmp::Ordering::Less,
            (None, Some(_)) => std::cmp::Ordering::Greater,
            (None, None) => a.id.as_str().cmp(b.id.as_str()),
        });
        let Ok(member_count) = i32::try_from(subscribers.len()) else { continue };
        let mut next = 0;
        for (i, member) in (0..).zip(subscribers) {
            let quota = count / member_count + i32::from(i < count % member_count);
            let Some(assigned) = assignment.get_mut(&member.id) else { continue };
            assigned.extend(
                (next..next + quota).map(|partition| TopicPartition { topic: topic.clone(), partition }),
            );
            next += quota;
        }
    }
    assignment
}

fn sticky(members: &[Member], partitions: &SortedMap<StrBytes, i32>) -> Assignment {
    let mut assignment = empty_assignment(members);
    let owners = owners(members);
    let is_subscribed = |id: &StrBytes, topic: &StrBytes| {
        members.iter().any(|member| member.id == *id && member.subscription.topics.contains(topic))
    };
    let all = partitions.iter().flat_map(|(topic, count)| {
        (0..*count).map(move |partition| TopicPartition { topic: topic.clone(), partition })
    });
    let (mut unassigned, mut total) = (Vec::new(), 0);
    for partition in all {
        match owners.get(&partition).filter(|owner| is_subscribed(owner, &partition.topic)) {
            Some(owner) => {
                assignment.entry(owner.clone()).or_default().insert(partition);
                total += 1;
            }
            None if members.iter().any(|member| member.subscription.topics.contains(&partition.topic)) => {
                unassigned.push(partition);
                total += 1;
            }
            None => {}
        }
    }
    // Members above their quota give up their last partitions.
    let min_quota = total / members.len().max(1);
    let mut extra = total % members.len().max(1);
    for assigned in assignment.values_mut() {
        let quota = if assigned.len() > min_quota && extra > 0 { min_quota + 1 } else { min_quota };
        extra -= usize::from(assigned.len() > min_quota && quota > min_quota);
        while assigned.len() > quota {
            unassigned.extend(assigned.pop_last());
        }
    }
    unassigned.dyn_sort();
    for partition in unassigned {
        let least_loaded = assignment.iter().filter(|(id, _)| is_subscribed(id, &partition.topic));
        let least_loaded = least_loaded.min_by_key(|(_, assigned)| assigned.len()).map(|(id, _)| id.clone());
        // A partition that another member still owns is assigned only after it is revoked.
        let taken = owners.get(&partition).filter(|owner| Some(*owner) != least_loaded.as_ref());
        if let (Some(least_loaded), None) = (least_loaded, taken) {
            assignment.entry(least_loaded).or_default().insert(partition);
        }
    }
    assignment
}

/// Returns the owner of each partition. If two members claim a partition, the one with the higher
/// generation owns it; with equal generations, neither does.
fn owners(members: &[Member]) -> SortedMap<TopicPartition, StrBytes> {
    let mut claims: SortedMap<TopicPartition, (i32, Option<StrBytes>)> = SortedMap::new();
    for Member { id, subscription, .. } in members {
        for partition in &subscription.owned {
            let claim = claims.entry(partition.clone()).or_insert((i32::MIN, None));
            match subscription.generation.cmp(&claim.0) {
                std::cmp::Ordering::Greater => *claim = (subscription.generation, Some(id.clone())),
                std::cmp::Ordering::Equal => claim.1 = None,
                std::cmp::Ordering::Less => {}
            }
        }
    }
    claims.into_iter().filter_map(|(partition, (_, owner))| Some((partition, owner?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member(id: &str, topics: &[&str], owned: &[(&str, i32)], generation: i32) -> Member {
        let owned = owned.iter().map(|(topic, p)| TopicPartition::new((*topic).to_owned(), *p)).collect();
        let topics = topics.iter().map(|topic| StrBytes::from((*topic).to_owned())).collect();
        let subscription = Subscription { topics, owned, generation };
        Member { id: id.to_owned().into(), instance: None, subscription }
    }

    fn assignment_lines(assignor: Assignor, members: &[Member], partitions: &[(&str, i32)]) -> Vec<String> {
        let partitions =
            partitions.iter().map(|(topic, count)| ((*topic).to_owned().into(), *count)).collect();
        let assignment_lines = assignor.assign(members, &partitions);
        let text = |assigned: &SortedSet<TopicPartition>| {
            assigned.iter().map(ToString::to_string).collect::<Vec<_>>()
        };
        assignment_lines.iter().map(|(id, assigned)| format!("{id}: {}", text(assigned).join(" "))).collect()
    }

    #[test]
    fn range_assigns_consecutive_partitions_and_remainder_to_first_members() {
        let members = [member("b", &["t", "u"], &[], -1), member("a", &["t"], &[], -1)];
        let lines = assignment_lines(Assignor::Range, &members, &[("t", 3), ("u", 2)]);
        assert_eq!(lines, ["a: t-0 t-1", "b: t-2 u-0 u-1"]);
    }

    #[test]
    fn range_orders_static_members_first_by_instance_id() {
        let mut members = [member("a", &["t"], &[], -1), member("z", &["t"], &[], -1)];
        members[1].instance = Some("1".into());
        assert_eq!(assignment_lines(Assignor::Range, &members, &[("t", 3)]), ["a: t-2", "z: t-0 t-1"]);
    }

    #[test]
    fn new_member_gets_partitions_only_after_they_are_revoked() {
        let has_all = member("a", &["t"], &[("t", 0), ("t", 1), ("t", 2), ("t", 3)], 1);
        let members = [has_all, member("b", &["t"], &[], -1)];
        assert_eq!(
            assignment_lines(Assignor::CooperativeSticky, &members, &[("t", 4)]),
            ["a: t-0 t-1", "b: "]
        );
        let members = [member("a", &["t"], &[("t", 0), ("t", 1)], 2), member("b", &["t"], &[], 2)];
        assert_eq!(
            assignment_lines(Assignor::CooperativeSticky, &members, &[("t", 4)]),
            ["a: t-0 t-1", "b: t-2 t-3"]
        );
    }

    #[test]
    fn owned_partitions_from_older_generation_are_ignored() {
        let members =
            [member("a", &["t"], &[("t", 0), ("t", 1)], 3), member("b", &["t"], &[("t", 0), ("t", 1)], 1)];
        let lines = assignment_lines(Assignor::CooperativeSticky, &members, &[("t", 2)]);
        assert_eq!(lines, ["a: t-0", "b: "]);
    }

    #[test]
    fn balanced_assignment_is_unchanged() {
        let members = [
            member("a", &["t"], &[("t", 3), ("t", 1)], 1),
            member("b", &["t"], &[("t", 0), ("t", 2), ("t", 4)], 1),
        ];
        let lines = assignment_lines(Assignor::CooperativeSticky, &members, &[("t", 5)]);
        assert_eq!(lines, ["a: t-1 t-3", "b: t-0 t-2 t-4"]);
    }
}
