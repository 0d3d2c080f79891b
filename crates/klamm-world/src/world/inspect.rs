//! Read-only access to a world's nodes for the rest of the crate.

use klamm_broker::Broker;
use klamm_common::{NodeId, WallTime};
use klamm_controller::Controller;

use super::World;
use crate::node::Node;

impl World {
    /// Iterates over the running brokers.
    pub(crate) fn brokers(&self) -> impl Iterator<Item = (NodeId, &Broker)> {
        self.slots.iter().filter_map(|slot| match &slot.node {
            Some(Node::Broker(broker)) => Some((slot.id, &**broker)),
            _ => None,
        })
    }

    /// Returns a controller if it is running.
    pub(crate) fn controller(&self, node: NodeId) -> Option<&Controller> {
        match &self.slots[self.slot(node)?].node {
            Some(Node::Controller(controller)) => Some(controller),
            _ => None,
        }
    }

    /// Returns a node's wall clock time.
    pub(crate) fn wall_clock(&self, node: NodeId) -> Option<WallTime> {
        self.slot(node).map(|slot| self.slots[slot].clocks.wall(self.now))
    }
}
