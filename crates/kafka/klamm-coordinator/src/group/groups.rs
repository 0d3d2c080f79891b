//! The groups of a shard, of all types (Kafka's `Group`, `Group.GroupType` and
//! `GroupMetadataManager.groups`).

use klamm_common::Rejection;
use klamm_common::state::{GroupState, GroupType};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use super::classic::group::{CONSUMER_PROTOCOL, ClassicGroup};
use super::classic::state::ClassicState;
use super::modern::consumer::group::ConsumerGroup;
use super::modern::share::group::ShareGroup;
use super::modern::streams::group::StreamsGroup;
use super::records::Record;
use super::rejections;

/// A group of any type.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Group {
    /// A classic group, or a group that only stores offsets.
    Classic(Box<ClassicGroup>),
    /// A consumer group (KIP-848).
    Consumer(Box<ConsumerGroup>),
    /// A share group (KIP-932).
    Share(Box<ShareGroup>),
    /// A streams group (KIP-1071).
    Streams(Box<StreamsGroup>),
}

impl Group {
    pub(crate) const fn id(&self) -> &StrBytes {
        match self {
            Self::Classic(group) => group.id(),
            Self::Consumer(group) => group.id(),
            Self::Share(group) => group.id(),
            Self::Streams(group) => group.id(),
        }
    }

    pub(crate) const fn kind(&self) -> GroupType {
        match self {
            Self::Classic(_) => GroupType::Classic,
            Self::Consumer(_) => GroupType::Consumer,
            Self::Share(_) => GroupType::Share,
            Self::Streams(_) => GroupType::Streams,
        }
    }

    pub(crate) fn state(&self) -> GroupState {
        match self {
            Self::Classic(group) => group.state().group_state(),
            Self::Consumer(group) => group.state(),
            Self::Share(group) => group.state(),
            Self::Streams(group) => group.state(),
        }
    }

    /// Returns the protocol type, which is empty for a group that only stores offsets.
    pub(crate) fn protocol_type(&self) -> StrBytes {
        match self {
            Self::Classic(group) => group.protocol_type().cloned().unwrap_or_default(),
            Self::Consumer(_) => StrBytes::from_static_str(CONSUMER_PROTOCOL),
            Self::Share(_) => StrBytes::from_static_str("share"),
            Self::Streams(_) => StrBytes::from_static_str("streams"),
        }
    }

    /// Returns the generation or group epoch.
    pub(crate) fn generation(&self) -> i32 {
        match self {
            Self::Classic(group) => group.generation(),
            Self::Consumer(group) => group.base.epoch,
            Self::Share(group) => group.base.epoch,
            Self::Streams(group) => group.metadata.epoch,
        }
    }

    /// Whether the group has no members.
    pub(crate) fn is_empty(&self) -> bool {
        match self {
            Self::Classic(group) => group.is(ClassicState::Empty),
            Self::Consumer(group) => group.is_empty(),
            Self::Share(group) => group.is_empty(),
            Self::Streams(group) => group.is_empty(),
        }
    }

    /// Whether a JoinGroup request is valid for this group.
    pub(crate) fn accepts_classic_members(&self) -> bool {
        match self {
            Self::Classic(_) | Self::Consumer(_) => true,
            // An empty streams group is replaced by a classic group.
            Self::Streams(group) => group.is_empty(),
            Self::Share(_) => false,
        }
    }

    /// Whether the group is subscribed to a topic, as far as the coordinator can determine.
    pub(crate) fn is_subscribed_to(&self, topic: &StrBytes) -> bool {
        match self {
            Self::Classic(group) => group.is_subscribed_to(topic),
            Self::Consumer(group) => group.is_subscribed_to(topic),
            Self::Share(group) => group.is_subscribed_to(topic),
            Self::Streams(group) => group.is_subscribed_to(topic),
        }
    }

    /// Returns the tombstones that delete the group, excluding its offsets.
    pub(crate) fn tombstones(&self) -> Vec<Record> {
        match self {
            Self::Classic(group) => vec![Record::Group { group: group.id().clone(), value: None }],
            Self::Consumer(group) => group.tombstones(),
            Self::Share(group) => group.tombstones(),
            Self::Streams(group) => group.tombstones(),
        }
    }

    /// Checks that the group can be deleted.
    pub(crate) fn validate_delete(&self) -> Result<(), Rejection> {
        let members = match self {
            Self::Classic(group) => return group.validate_delete(),
            Self::Consumer(group) => group.members().len(),
            Self::Share(group) => group.members().len(),
            Self::Streams(group) => group.members().len(),
        };
        if self.is_empty() { Ok(()) } else { Err(rejections::non_empty_group(self.id(), members)) }
    }

    /// Checks that individual offsets of the group can be deleted.
    pub(crate) fn validate_offset_delete(&self) -> Result<(), Rejection> {
        match self {
            Self::Classic(group) => group.validate_offset_delete(),
            Self::Consumer(_) | Self::Streams(_) => Ok(()),
            Self::Share(group) => Err(rejections::share_group_has_no_commits(group.id())),
        }
    }
}

/// Groups by id.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Groups {
    all: SortedMap<StrBytes, Group>,
    /// The epoch of a consumer group that has no epoch record yet.
    pub(crate) initial_epoch: i32,
}

impl Groups {
    pub(crate) const fn new(initial_epoch: i32) -> Self {
        Self { all: SortedMap::new(), initial_epoch }
    }

    pub(crate) fn group(&self, id: &StrBytes) -> Option<&Group> {
        self.all.get(id)
    }

    pub(crate) fn group_mut(&mut self, id: &StrBytes) -> Option<&mut Group> {
        self.all.get_mut(id)
    }

    /// Returns a classic group, or `None` if the group is missing or has another type.
    pub(crate) fn classic(&self, id: &StrBytes) -> Option<&ClassicGroup> {
        match self.all.get(id) {
            Some(Group::Classic(group)) => Some(group),
            _ => None,
        }
    }

    pub(crate) fn classic_mut(&mut self, id: &StrBytes) -> Option<&mut ClassicGroup> {
        match self.all.get_mut(id) {
            Some(Group::Classic(group)) => Some(group),
            _ => None,
        }
    }

    /// Returns a consumer group, or `None` if the group is missing or has another type.
    pub(crate) fn consumer(&self, id: &StrBytes) -> Option<&ConsumerGroup> {
        match self.all.get(id) {
            Some(Group::Consumer(group)) => Some(group),
            _ => None,
        }
    }

    pub(crate) fn consumer_mut(&mut self, id: &StrBytes) -> Option<&mut ConsumerGroup> {
        match self.all.get_mut(id) {
            Some(Group::Consumer(group)) => Some(group),
            _ => None,
        }
    }

    /// Adds a group, replacing any group with the same id.
    pub(crate) fn insert(&mut self, group: Group) {
        self.all.insert(group.id().clone(), group);
    }

    pub(crate) fn remove(&mut self, id: &StrBytes) -> Option<Group> {
        self.all.remove(id)
    }

    /// Whether a group of any type has this id.
    pub(crate) fn contains(&self, id: &StrBytes) -> bool {
        self.all.contains_key(id)
    }

    /// Returns all groups, ordered by id.
    pub(crate) fn iter(&self) -> impl ExactSizeIterator<Item = (&StrBytes, &Group)> {
        self.all.iter()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Removes and returns all groups.
    pub(crate) fn take(&mut self) -> impl Iterator<Item = (StrBytes, Group)> + use<> {
        std::mem::take(&mut self.all).into_iter()
    }
}
