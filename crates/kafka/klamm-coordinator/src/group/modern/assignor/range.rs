//! The range assignor (Kafka's `RangeAssignor`).

use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::Uuid;

use super::{Assignment, GroupSpec, MemberSpec};
use crate::group::modern::Partitions;

/// The assignment progress of a topic.
struct Topic {
    /// The number of partitions.
    count: i32,
    /// The number of subscribers.
    members: i32,
    /// The first unassigned partition.
    next: i32,
    /// The number of members that have received an extra partition.
    extra_given: i32,
}

impl Topic {
    /// Returns the next member's range. If the partitions do not divide evenly, the first members
    /// get one extra.
    fn take(&mut self) -> std::ops::Range<i32> {
        let extra = self.count % self.members;
        let mut quota = self.count / self.members;
        if self.extra_given < extra {
            self.extra_given += 1;
            quota += 1;
        }
        let start = self.next;
        self.next = (start + quota).min(self.count);
        start..self.next
    }
}

/// Assigns each member a range of each subscribed topic.
pub(super) fn assign(spec: &GroupSpec) -> Assignment {
    let members = sorted_members(spec);
    let mut topics: SortedMap<Uuid, Topic> = SortedMap::new();
    for topic in members.iter().flat_map(|member| &member.topics) {
        let new = || Topic { count: spec.partition_count(topic), members: 0, next: 0, extra_given: 0 };
        topics.entry(*topic).or_insert_with(new).members += 1;
    }
    let mut assign_one = |member: &MemberSpec| {
        let mut assignment = Partitions::new();
        for topic in &member.topics {
            let range = topics.get_mut(topic).map_or(0..0, Topic::take);
            if !range.is_empty() {
                assignment.insert(*topic, range.collect());
            }
        }
        (member.id.clone(), assignment)
    };
    members.into_iter().map(&mut assign_one).collect()
}

/// Sorts static members first, by instance id, so that their ranges stay the same across restarts.
fn sorted_members(spec: &GroupSpec) -> Vec<&MemberSpec> {
    let mut members: Vec<&MemberSpec> = spec.members.iter().collect();
    members.dyn_sort_by_key(|member| match &member.instance_id {
        Some(instance) => (false, instance.clone()),
        None => (true, member.id.clone()),
    });
    members
}
