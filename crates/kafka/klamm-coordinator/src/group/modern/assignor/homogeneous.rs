//! The uniform assignor for members that all subscribe to the same topics (Kafka's
//! `UniformHomogeneousAssignmentBuilder`).

use klamm_wire::Uuid;

use super::{Assignment, GroupSpec, MemberSpec};
use crate::group::modern::Partitions;

/// Retains each member's partitions up to its quota, then assigns the rest to the members below
/// their quota.
pub(super) fn assign(spec: &GroupSpec) -> Assignment {
    let Some(first) = spec.members.first() else { return Assignment::new() };
    let subscribed = &first.topics;
    if subscribed.is_empty() {
        return Assignment::new();
    }
    let members = spec.members.len();
    let total: usize =
        subscribed.iter().map(|topic| usize::try_from(spec.partition_count(topic)).unwrap_or(0)).sum();
    let mut quotas = Quotas { minimum: total / members, extra: total % members, remaining_members: members };
    let mut free = unassigned(spec);
    let mut assignment = Assignment::new();
    let mut unfilled: Vec<(&MemberSpec, usize)> = Vec::new();
    for member in &spec.members {
        let mut quota = quotas.next_quota();
        let mut kept = Partitions::new();
        for (topic, partitions) in member.previous.iter().filter(|(topic, _)| subscribed.contains(*topic)) {
            for partition in partitions.iter().filter(|p| (0..spec.partition_count(topic)).contains(p)) {
                if quota > 0 {
                    quota -= 1;
                    kept.entry(*topic).or_default().insert(*partition);
                } else {
                    free.push((*topic, *partition));
                }
            }
        }
        let quota = quotas.remaining_quota(quota);
        if quota > 0 {
            unfilled.push((member, quota));
        }
        assignment.insert(member.id.clone(), kept);
    }
    let mut free = free.into_iter();
    for (member, quota) in unfilled {
        let Some(partitions) = assignment.get_mut(&member.id) else { continue };
        for (topic, partition) in free.by_ref().take(quota) {
            partitions.entry(topic).or_default().insert(partition);
        }
    }
    assignment
}

/// The per-member partition quotas.
struct Quotas {
    /// The number of partitions that every member gets.
    minimum: usize,
    /// The number of members that get one extra partition.
    extra: usize,
    /// The number of members not yet processed, including the current one.
    remaining_members: usize,
}

impl Quotas {
    /// Returns the maximum number of partitions that the next member may retain.
    const fn next_quota(&self) -> usize {
        if self.extra > 0 { self.minimum + 1 } else { self.minimum }
    }

    /// Returns the number of partitions that a member still needs, given the unused part of its
    /// `quota`. A member below its quota leaves the extra partition to another member, unless every
    /// remaining member has to take one.
    const fn remaining_quota(&mut self, quota: usize) -> usize {
        let has_extra = self.extra > 0;
        let gives_up = quota > 0 && has_extra && self.remaining_members > self.extra;
        self.remaining_members -= 1;
        if gives_up {
            return quota - 1;
        }
        if has_extra {
            self.extra -= 1;
        }
        quota
    }
}

/// Returns the subscribed partitions that had no previous owner.
fn unassigned(spec: &GroupSpec) -> Vec<(Uuid, i32)> {
    let Some(first) = spec.members.first() else { return Vec::new() };
    let mut owned = Partitions::new();
    for (topic, partitions) in spec.members.iter().flat_map(|member| &member.previous) {
        owned.entry(*topic).or_default().extend(partitions);
    }
    let all = first.topics.iter().flat_map(|topic| (0..spec.partition_count(topic)).map(|p| (*topic, p)));
    all.filter(|(topic, p)| owned.get(topic).is_none_or(|owned| !owned.contains(p))).collect()
}
