//! Read-only views of groups, for inspecting a cluster.

use std::collections::BTreeMap;

use klamm_common::TopicPartition;
use klamm_sorted::DynSort as _;
use klamm_wire::{StrBytes, Uuid};

use super::GroupCoordinator;
use super::classic::assignment::assigned_partitions;
use super::groups::Group;
use super::offsets::store::View;
use super::shard::Shard;

/// The state of a group at its coordinator.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupView {
    /// The leader epoch of the group's partition of `__consumer_offsets`.
    pub coordinator_epoch: i32,
    /// Kafka's name for the group type: `classic`, `consumer`, `share` or `streams`.
    pub kind: &'static str,
    /// Kafka's name for the group state; `Empty` if the group only has offsets.
    pub state: &'static str,
    /// The generation or group epoch.
    pub generation: i32,
    /// The selected protocol (assignor).
    pub protocol: Option<StrBytes>,
    /// The `client.id` of each member, by member id.
    pub members: BTreeMap<StrBytes, StrBytes>,
    /// The assigned partitions by member id. Members without partitions are omitted, as are members
    /// of `streams` groups, which have tasks instead.
    pub assigned: BTreeMap<StrBytes, Vec<TopicPartition>>,
    /// The committed offsets that are replicated, and so survive a failover.
    pub offsets: BTreeMap<TopicPartition, i64>,
}

impl GroupCoordinator {
    /// Returns a view of every group on this broker, by group id. `name` resolves topic ids to
    /// names.
    pub fn views(&self, name: impl Fn(Uuid) -> Option<StrBytes>) -> BTreeMap<StrBytes, GroupView> {
        self.shards.iter().flat_map(|owned| owned.state.views(owned.log.epoch(), &name)).collect()
    }
}

impl Shard {
    fn views(
        &self,
        coordinator_epoch: i32,
        name: &impl Fn(Uuid) -> Option<StrBytes>,
    ) -> impl Iterator<Item = (StrBytes, GroupView)> {
        let mut ids: Vec<_> =
            self.groups.iter().map(|(id, _)| id).chain(self.offsets.groups()).cloned().collect();
        ids.dyn_sort();
        ids.dedup();
        ids.into_iter().map(move |id| {
            let offsets = self
                .offsets
                .of_group(View::Committed, &id)
                .map(|(topic, partition, value)| {
                    (TopicPartition::new(topic.clone(), partition), value.offset)
                })
                .collect();
            let group = self.groups.group(&id);
            let view = GroupView {
                coordinator_epoch,
                kind: group.map_or("classic", Group::type_name),
                state: group.map_or("Empty", Group::state_name),
                generation: group.map_or(0, Group::generation),
                protocol: group.and_then(protocol),
                members: group.map(members).unwrap_or_default(),
                assigned: group.map(|group| assigned(group, name)).unwrap_or_default(),
                offsets,
            };
            (id, view)
        })
    }
}

fn protocol(group: &Group) -> Option<StrBytes> {
    match group {
        Group::Classic(group) => group.protocol_name().cloned(),
        Group::Consumer(group) => group.preferred_assignor().cloned(),
        Group::Share(_) => Some(StrBytes::from_static_str(super::modern::share::assignor::NAME)),
        Group::Streams(_) => Some(StrBytes::from_static_str(super::modern::streams::ASSIGNOR)),
    }
}

fn members(group: &Group) -> BTreeMap<StrBytes, StrBytes> {
    match group {
        Group::Classic(group) => group.members().map(|m| (m.id.clone(), m.client_id.clone())).collect(),
        Group::Consumer(group) => group.members().map(|m| (m.id.clone(), m.client_id.clone())).collect(),
        Group::Share(group) => group.members().map(|m| (m.id.clone(), m.client_id.clone())).collect(),
        Group::Streams(group) => group.members().map(|m| (m.id.clone(), m.client_id.clone())).collect(),
    }
}

fn assigned(
    group: &Group,
    name: impl Fn(Uuid) -> Option<StrBytes>,
) -> BTreeMap<StrBytes, Vec<TopicPartition>> {
    // Deleted topics have no name, so their partitions are omitted.
    let named = |topic: Uuid, partitions: &mut dyn Iterator<Item = i32>| -> Vec<TopicPartition> {
        let topic = name(topic);
        partitions.filter_map(|partition| Some(TopicPartition::new(topic.clone()?, partition))).collect()
    };
    let all: Vec<(StrBytes, Vec<TopicPartition>)> = match group {
        Group::Classic(group) => {
            group.members().map(|m| (m.id.clone(), assigned_partitions(&m.assignment))).collect()
        }
        Group::Consumer(group) => group
            .members()
            .map(|m| {
                let topics = m.assigned.iter();
                let partitions = topics
                    .flat_map(|(id, assigned_indexes)| named(*id, &mut assigned_indexes.keys().copied()));
                (m.id.clone(), partitions.collect())
            })
            .collect(),
        Group::Share(group) => group
            .members()
            .map(|m| {
                let topics = m.assigned.iter();
                let partitions = topics
                    .flat_map(|(id, assigned_indexes)| named(*id, &mut assigned_indexes.iter().copied()));
                (m.id.clone(), partitions.collect())
            })
            .collect(),
        Group::Streams(_) => Vec::new(),
    };
    all.into_iter().filter(|(_, partitions)| !partitions.is_empty()).collect()
}
