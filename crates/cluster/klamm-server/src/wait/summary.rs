//! Describes a cluster's state for the timeout of an arbitrary condition.

use klamm_common::TopicPartition;
use klamm_common::trace::phrases::count;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;
use klamm_world::{GroupStatus, World, is_internal_topic};

/// The unhealthy partitions of an internal topic.
#[derive(Default)]
struct Unhealthy {
    leaderless: usize,
    under_replicated: usize,
}

/// Returns the state of the nodes, the partitions and the groups. An internal topic has one line
/// if it is unhealthy, and none otherwise.
pub fn summarize_state(world: &World) -> String {
    let mut status = world.status();
    let mut internal_topics = SortedMap::<StrBytes, Unhealthy>::new();
    for (name, partition) in status.partitions.iter().filter(|(name, _)| is_internal_topic(&name.topic)) {
        if partition.log_end().is_none() {
            internal_topics.entry(name.topic.clone()).or_default().leaderless += 1;
        } else if partition.is_under_replicated() {
            internal_topics.entry(name.topic.clone()).or_default().under_replicated += 1;
        }
    }
    status.partitions.retain(|name, _| !is_internal_topic(&name.topic));
    let groups = std::mem::take(&mut status.groups);

    let mut summary = status.to_string();
    for (topic, Unhealthy { leaderless, under_replicated }) in internal_topics {
        let leaderless = count(leaderless, "partition");
        summary +=
            &format!("{topic}: {leaderless} without a running leader, {under_replicated} under-replicated\n");
    }
    for (id, group) in &groups {
        summary += &describe_group(id, group);
    }
    summary
}

fn describe_group(id: &StrBytes, GroupStatus { coordinator, group }: &GroupStatus) -> String {
    let members = count(group.members.len(), "member");
    let mut lines = format!(
        "group {id}: {}, generation {}, coordinator {coordinator}, {members}\n",
        group.state, group.generation
    );
    let mut owners = SortedMap::<&TopicPartition, &StrBytes>::new();
    for (member, assigned) in &group.assigned {
        owners.extend(assigned.iter().map(|partition| (partition, member)));
    }
    for partition in SortedSet::from_iter(owners.keys().copied().chain(group.offsets.keys())) {
        let committed = match group.offsets.get(partition) {
            Some(offset) => format!("committed offset {offset}"),
            None => "no committed offset".to_owned(),
        };
        let owner =
            owners.get(&partition).map(|member| format!(", assigned to {member}")).unwrap_or_default();
        lines += &format!("  {partition}: {committed}{owner}\n");
    }
    lines
}
