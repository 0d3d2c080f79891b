//! The condition that a group will receive the next record of every partition of a topic.

use klamm_common::state::GroupState;
use klamm_history::wait::{Blocker, LeaderLog, NotYet, consumer_group, partitions_of};
use klamm_history::{Attribution, MemberKey, PartitionFacts};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;
use klamm_world::{ClientId, World};

use crate::driver::State;

pub(super) fn check(state: &State, id: &StrBytes, topic: &str) -> Result<(), NotYet> {
    let world = &state.world;
    let group = consumer_group(world, id)?;
    let partitions = partitions_of(world, topic).ok_or_else(|| Blocker::NoTopic(topic.to_owned()))?;
    if group.view.members.is_empty() {
        return Err(Blocker::NoMembers(id.clone()).into());
    }
    // A rebalance discards the positions of the partitions that it revokes.
    if group.state != GroupState::Stable {
        return Err(Blocker::Rebalancing(id.clone()).into());
    }
    let mut owners = SortedMap::new();
    for (member, assigned) in &group.view.assigned {
        owners.extend(
            assigned
                .iter()
                .filter(|partition| *partition.topic == *topic)
                .map(|partition| (partition, member)),
        );
    }
    if owners.is_empty() && !group.subscribed_topics.contains(topic.as_bytes()) {
        return Err(Blocker::NotSubscribed { subscribed: group.subscribed_topics }.into());
    }

    let mut blockers = Vec::new();
    for partition in &partitions {
        let Some(&member) = owners.get(&partition) else {
            blockers.push(Blocker::Unassigned(partition.clone()));
            continue;
        };
        let log = match LeaderLog::of(world, partition) {
            Ok(log) => log,
            Err(blocker) => {
                blockers.push(blocker);
                continue;
            }
        };
        let facts = PartitionFacts {
            name: partition,
            topic_id: log.topic_id,
            leader: log.leader,
            valid_offsets: log.status.log_start..=log.status.log_end,
            committed: group.view.offsets.get(partition).copied(),
        };
        let attribution = match world.client_of_member(member) {
            Some(client) => scripted_attribution(world, client, &facts),
            None => {
                let key = MemberKey { group: id.clone(), id: member.clone() };
                world.history().attribute(&key, &facts, &state.ended_connections)
            }
        };
        if attribution != Attribution::Consuming {
            let client_id = group.view.members.get(member).cloned().unwrap_or_default();
            blockers.push(Blocker::NotConsuming {
                partition: partition.clone(),
                member: member.clone(),
                client_id,
                attribution,
            });
        }
    }
    if blockers.is_empty() { Ok(()) } else { Err(NotYet::Blocked(blockers)) }
}

/// Checks the position of a consumer of a step, which runs inside the world.
fn scripted_attribution(world: &World, client: ClientId, partition: &PartitionFacts<'_>) -> Attribution {
    match world.client_positions(client).get(partition.name).copied().flatten() {
        Some(position) if partition.valid_offsets.contains(&position) => Attribution::Consuming,
        Some(position) => Attribution::OutOfRange(position),
        None => Attribution::NotFetching,
    }
}
