//! Read-only views of groups, for inspecting a cluster.

use std::collections::BTreeMap;

use klamm_common::TopicPartition;
use klamm_common::state::{GroupState, GroupType};
use klamm_sorted::{DynSort as _, SortedSet};
pub use klamm_types::state::GroupView;
use klamm_wire::{StrBytes, Uuid};

use super::GroupCoordinator;
use super::classic::assignment::{assigned_partitions, subscription_topics};
use super::groups::Group;
use super::offsets::store::View;
use super::shard::Shard;

/// The result of looking up one group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum GroupLookup {
    /// No broker has loaded the group's partition of `__consumer_offsets`.
    NoCoordinator,
    /// The group does not exist.
    NotFound,
    /// The group exists.
    Found(GroupDetails),
}

/// A group's state, with its subscription.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupDetails {
    /// The group's members, assignment and offsets.
    pub view: GroupView,
    /// The type that `view.kind` names.
    pub kind: GroupType,
    /// The state that `view.state` names.
    pub state: GroupState,
    /// The topics that the members of a classic or consumer group subscribe to.
    pub subscribed_topics: SortedSet<StrBytes>,
    /// Whether the group only stores offsets, and has never had a member (`isSimpleGroup`).
    pub is_simple: bool,
}

impl GroupCoordinator {
    /// Looks up a group in the given partition of `__consumer_offsets`. `name` resolves topic ids
    /// to names.
    pub fn look_up(
        &self,
        partition: i32,
        id: &StrBytes,
        name: impl Fn(Uuid) -> Option<StrBytes>,
    ) -> GroupLookup {
        let Ok(owned) = self.shards.serving(partition) else { return GroupLookup::NoCoordinator };
        let view = owned.state.view(owned.log.epoch(), id, name);
        let group = owned.state.groups.group(id);
        if group.is_none() && view.offsets.is_empty() {
            return GroupLookup::NotFound;
        }
        GroupLookup::Found(GroupDetails {
            view,
            kind: kind(group),
            state: state(group),
            subscribed_topics: group.map(subscribed_topics).unwrap_or_default(),
            is_simple: group.is_none_or(|group| group.protocol_type().is_empty()),
        })
    }

    /// Returns the topics that a group's members subscribe to, or `None` if the group is not on
    /// this broker or its protocol has no subscriptions.
    pub fn subscription(&self, id: &StrBytes) -> Option<SortedSet<StrBytes>> {
        match self.shards.iter().find_map(|owned| owned.state.groups.group(id))? {
            Group::Classic(group) if !group.uses_consumer_protocol() => None,
            Group::Streams(_) => None,
            Group::Share(group) => Some(group.members().flat_map(|member| &member.topics).cloned().collect()),
            group @ (Group::Classic(_) | Group::Consumer(_)) => Some(subscribed_topics(group)),
        }
    }

    /// Returns one of [`Self::views`], without visiting the other groups.
    pub fn view(&self, id: &StrBytes, name: impl Fn(Uuid) -> Option<StrBytes>) -> Option<GroupView> {
        let mut shards = self.shards.iter();
        let owned = shards
            .find(|owned| owned.state.groups.group(id).is_some() || owned.state.offsets.has_group(id))?;
        Some(owned.state.view(owned.log.epoch(), id, name))
    }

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
            let view = self.view(coordinator_epoch, &id, name);
            (id, view)
        })
    }

    fn view(
        &self,
        coordinator_epoch: i32,
        id: &StrBytes,
        name: impl Fn(Uuid) -> Option<StrBytes>,
    ) -> GroupView {
        let offsets = self
            .offsets
            .of_group(View::Committed, id)
            .map(|(topic, partition, value)| (TopicPartition::new(topic.clone(), partition), value.offset))
            .collect();
        let group = self.groups.group(id);
        GroupView {
            coordinator_epoch,
            kind: kind(group).name(),
            state: state(group).name(),
            generation: group.map_or(0, Group::generation),
            protocol: group.and_then(protocol),
            members: group.map(members).unwrap_or_default(),
            assigned: group.map(|group| assigned(group, name)).unwrap_or_default(),
            offsets,
        }
    }
}

/// Returns the type of a group. `None` is a group that only has offsets.
fn kind(group: Option<&Group>) -> GroupType {
    group.map_or(GroupType::Classic, Group::kind)
}

/// Returns the state of a group. `None` is a group that only has offsets.
fn state(group: Option<&Group>) -> GroupState {
    group.map_or(GroupState::Empty, Group::state)
}

fn subscribed_topics(group: &Group) -> SortedSet<StrBytes> {
    let mut topics = SortedSet::new();
    match group {
        Group::Classic(group) if group.uses_consumer_protocol() => {
            // The group's own set lacks the members that have joined since the last rebalance.
            for protocol in group.members().filter_map(|member| member.protocols.first()) {
                topics.extend(subscription_topics(&mut protocol.metadata.clone()).unwrap_or_default());
            }
        }
        Group::Consumer(group) => {
            for member in group.members() {
                topics.extend(group.subscribed_topics_of(member));
            }
        }
        Group::Classic(_) | Group::Share(_) | Group::Streams(_) => {}
    }
    topics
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
