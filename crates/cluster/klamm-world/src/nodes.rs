//! Read-only access to a world's nodes, for code that changes another part of the world meanwhile.

use klamm_broker::{Broker, GROUP_METADATA_TOPIC, GroupLookup, partition_for_group};
use klamm_common::NodeId;
use klamm_controller::Controller;
use klamm_metadata::MetadataImage;
use klamm_wire::StrBytes;

use crate::node::{Node, Slot};

/// All nodes of a world.
#[derive(Clone, Copy)]
pub(crate) struct Nodes<'a>(pub(crate) &'a [Slot]);

impl<'a> Nodes<'a> {
    /// Iterates over the running brokers.
    pub(crate) fn brokers(self) -> impl Iterator<Item = (NodeId, &'a Broker)> {
        self.0.iter().filter_map(|slot| match &slot.node {
            Some(Node::Broker(broker)) => Some((slot.id, &**broker)),
            _ => None,
        })
    }

    /// Returns a broker if it is running.
    pub(crate) fn broker(self, node: NodeId) -> Option<&'a Broker> {
        self.brokers().find(|(id, _)| *id == node).map(|(_, broker)| broker)
    }

    /// Iterates over the running controllers.
    pub(crate) fn controllers(self) -> impl Iterator<Item = (NodeId, &'a Controller)> {
        self.0.iter().filter_map(|slot| match &slot.node {
            Some(Node::Controller(controller)) => Some((slot.id, &**controller)),
            _ => None,
        })
    }

    /// See [`World::metadata`](crate::World::metadata).
    pub(crate) fn metadata(self) -> Option<&'a MetadataImage> {
        let recency = |controller: &Controller| {
            let epoch = if controller.is_active() { controller.epoch() } else { -1 };
            (epoch, controller.image().provenance.last_contained_offset)
        };
        let most = self.controllers().max_by_key(|(_, controller)| recency(controller));
        most.map(|(_, controller)| controller.image())
    }

    /// See [`World::last_known_metadata`](crate::World::last_known_metadata).
    pub(crate) fn last_known_metadata(self) -> Option<&'a MetadataImage> {
        if self.controllers().any(|(_, controller)| controller.is_active()) {
            return self.metadata();
        }
        // A controller that has restarted without a quorum has not replayed its log yet.
        let images = self.brokers().map(|(_, broker)| broker.image()).chain(self.metadata());
        images.max_by_key(|image| image.provenance.last_contained_offset)
    }

    /// See [`World::look_up_group`](crate::World::look_up_group).
    pub(crate) fn look_up_group(self, group: &StrBytes) -> GroupLookup {
        let Some(metadata) = self.last_known_metadata() else { return GroupLookup::NoCoordinator };
        let Some(offsets) = metadata.topics.by_name(GROUP_METADATA_TOPIC) else {
            return GroupLookup::NotFound;
        };
        let index = partition_for_group(group, i32::try_from(offsets.iter().len()).unwrap_or(i32::MAX));
        let coordinator = offsets.partition(index).and_then(|partition| self.broker(partition.leader));
        coordinator.map_or(GroupLookup::NoCoordinator, |broker| broker.look_up_group(index, group))
    }
}
