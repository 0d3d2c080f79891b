//! The part of the history that is kept for each partition and client.

use klamm_broker::ReplicaView;
use klamm_common::TopicPartition;
use klamm_metadata::{MetadataImage, TopicImage};
use klamm_sorted::SortedMap;
use klamm_wire::{StrBytes, Uuid};

use crate::nodes::Nodes;
use crate::offsets::{Listing, Lookup};
use crate::{Fetch, Identity, Sequence};

/// Identifies a partition. A topic that is created again has new partitions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct PartitionId {
    /// The topic id as a number, which compares faster.
    topic: u128,
    index: i32,
}

impl PartitionId {
    pub const fn new(topic_id: Uuid, index: i32) -> Self {
        Self { topic: topic_id.as_u128(), index }
    }

    /// Returns the id of a partition, if it exists. Invalid requests therefore use no memory.
    pub(crate) fn of(topic: &TopicImage, index: i32) -> Option<Self> {
        topic.partition(index).map(|_| Self::new(topic.id, index))
    }

    /// Returns the leader's replica, if the leader is running.
    pub(crate) fn leader_log(self, nodes: &dyn Nodes) -> Option<ReplicaView> {
        let topic = nodes.last_known_metadata()?.topics.by_id(Uuid::from_u128(self.topic))?;
        let leader = nodes.broker(topic.partition(self.index)?.leader)?;
        leader.replica_view(&TopicPartition::new(topic.name.clone(), self.index))
    }

    /// Returns the partition's name, unless its topic has been deleted.
    pub fn name(self, nodes: &dyn Nodes) -> Option<TopicPartition> {
        Topics::of(nodes).name(self)
    }
}

/// The topics that exist.
#[derive(Clone, Copy)]
pub(crate) struct Topics<'a>(Option<&'a MetadataImage>);

impl<'a> Topics<'a> {
    pub(crate) fn of(nodes: &'a dyn Nodes) -> Self {
        Self(nodes.last_known_metadata())
    }

    /// Looks up a topic that a message identifies by its id, or else by its name.
    pub(crate) fn find(self, name: &StrBytes, id: Uuid) -> Option<&'a TopicImage> {
        let topics = &self.0?.topics;
        Some(if id.is_nil() { topics.by_name(name) } else { topics.by_id(id) }?)
    }

    pub(crate) fn id(self, partition: &TopicPartition) -> Option<PartitionId> {
        PartitionId::of(self.find(&partition.topic, Uuid::nil())?, partition.partition)
    }

    pub(crate) fn name(self, partition: PartitionId) -> Option<TopicPartition> {
        let topic = self.0?.topics.by_id(Uuid::from_u128(partition.topic))?;
        Some(TopicPartition::new(topic.name.clone(), partition.index))
    }

    /// Returns whether any node with metadata is running.
    pub(crate) const fn is_known(self) -> bool {
        self.0.is_some()
    }

    /// Returns whether a partition is known to have been deleted.
    pub(crate) fn is_deleted(self, partition: PartitionId) -> bool {
        self.is_known() && self.name(partition).is_none()
    }
}

/// What the consumers with one identity have done in one partition.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Activity {
    /// The latest fetch on each connection.
    pub fetches: Vec<Fetch>,
    /// The latest OffsetFetch for each connection and group.
    pub(crate) lookups: Vec<Lookup>,
    /// The latest ListOffsets on each connection, until it succeeds.
    pub(crate) listings: Vec<Listing>,
    /// The offsets that ListOffsets has last returned as the start and the end of the log.
    pub(crate) earliest_offset: Option<i64>,
    pub(crate) latest_offset: Option<i64>,
    pub(crate) last_request: Sequence,
}

/// The activities of all clients.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Partitions {
    pub(crate) by_id: SortedMap<PartitionId, SortedMap<Identity, Activity>>,
    /// The number of entries that have been added since the history was pruned.
    pub(crate) added: usize,
}

impl Partitions {
    pub(crate) fn ids(&self) -> impl Iterator<Item = PartitionId> {
        self.by_id.keys().copied()
    }

    pub(crate) fn clients(&self, partition: PartitionId) -> impl Iterator<Item = (&Identity, &Activity)> {
        self.by_id.get(&partition).into_iter().flatten()
    }

    pub(crate) fn get(&self, partition: PartitionId, client: &Identity) -> Option<&Activity> {
        self.by_id.get(&partition)?.get(client)
    }

    pub(crate) fn get_mut(&mut self, partition: PartitionId, client: &Identity) -> Option<&mut Activity> {
        self.by_id.get_mut(&partition)?.get_mut(client)
    }

    /// Applies a request to an activity, which is created if it is new.
    pub(crate) fn update<T>(
        &mut self,
        (partition, client): (PartitionId, &Identity),
        request: Sequence,
        change: impl FnOnce(&mut Activity) -> T,
    ) -> T {
        let activity = match self.get_mut(partition, client) {
            Some(activity) => activity,
            None => {
                self.added += 1;
                self.by_id.entry(partition).or_default().entry(client.clone()).or_default()
            }
        };
        let entries = activity.entries();
        activity.last_request = request;
        let result = change(activity);
        self.added += activity.entries().saturating_sub(entries);
        result
    }
}

impl Activity {
    pub(crate) const fn entries(&self) -> usize {
        self.fetches.len() + self.lookups.len() + self.listings.len()
    }
}
