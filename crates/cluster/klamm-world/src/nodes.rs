//! Read-only access to a world's nodes, for code that changes another part of the world meanwhile.

use klamm_broker::Broker;
use klamm_common::NodeId;
use klamm_controller::Controller;
use klamm_history::Nodes;
use klamm_metadata::MetadataImage;

use crate::node::{Node, Slot};

/// All nodes of a world.
#[derive(Clone, Copy)]
pub(crate) struct Slots<'a>(pub(crate) &'a [Slot]);

impl<'a> Slots<'a> {
    /// Iterates over the running brokers.
    pub(crate) fn brokers(self) -> impl Iterator<Item = (NodeId, &'a Broker)> {
        self.0.iter().filter_map(|slot| match &slot.node {
            Some(Node::Broker(broker)) => Some((slot.id, &**broker)),
            _ => None,
        })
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
}

impl Nodes for Slots<'_> {
    fn broker(&self, node: NodeId) -> Option<&Broker> {
        self.brokers().find(|(id, _)| *id == node).map(|(_, broker)| broker)
    }

    fn last_known_metadata(&self) -> Option<&MetadataImage> {
        Slots::last_known_metadata(*self)
    }
}
