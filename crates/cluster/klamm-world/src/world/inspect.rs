//! Read-only access to a world's nodes.

use std::ops::Range;
use std::time::Duration;

use klamm_broker::{Broker, GroupLookup};
use klamm_common::{NodeId, TopicPartition, WallTime};
use klamm_controller::Controller;
use klamm_history::Nodes as _;
use klamm_log::{LogConfig, OffsetLookup, SegmentInfo};
use klamm_wire::StrBytes;

use super::World;
use crate::node::Node;
use crate::nodes::Slots;

impl World {
    pub(crate) fn all_nodes(&self) -> Slots<'_> {
        Slots(&self.slots)
    }

    /// Iterates over the running brokers.
    pub fn running_brokers(&self) -> impl Iterator<Item = (NodeId, &Broker)> {
        self.all_nodes().brokers()
    }

    /// Returns a controller if it is running.
    pub fn controller(&self, node: NodeId) -> Option<&Controller> {
        match &self.slots[self.slot(node)?].node {
            Some(Node::Controller(controller)) => Some(controller),
            _ => None,
        }
    }

    /// Returns `true` if the controller's registration of a broker belongs to its running process.
    /// Until then, the roles in the metadata are those of its previous incarnation.
    pub fn is_registered(&self, node: NodeId) -> bool {
        let registered = self.metadata().and_then(|image| image.cluster.epoch(node));
        self.broker(node).is_some_and(|broker| Some(broker.epoch()) == registered)
    }

    /// Returns the time since the active controller received a heartbeat from a broker, or `None`
    /// if the broker has no session.
    pub fn since_heartbeat(&self, broker: NodeId) -> Option<Duration> {
        let active = self.active_controller()?;
        let received = self.controller(active)?.last_heartbeat(broker)?;
        Some(self.now.since(self.slots[self.slot(active)?].clocks.to_world(received)))
    }

    /// Returns the `broker.session.timeout.ms` of the active controller.
    pub fn broker_session_timeout(&self) -> Option<Duration> {
        self.controller(self.active_controller()?).map(Controller::session_timeout)
    }

    /// Returns `true` if another broker is fenced or shutting down in a running broker's metadata.
    pub fn regards_as_inactive(&self, node: NodeId, other: NodeId) -> bool {
        self.broker(node).is_some_and(|broker| !broker.image().cluster.is_active(other))
    }

    /// Returns `true` if a running broker's replica is in a failed log directory.
    pub fn is_replica_offline(&self, node: NodeId, partition: &TopicPartition) -> bool {
        self.broker(node).is_some_and(|broker| broker.is_replica_offline(partition))
    }

    /// Returns the offsets of the batches of a running replica that a fault has corrupted.
    pub fn corrupt_batches(&self, node: NodeId, partition: &TopicPartition) -> Vec<Range<i64>> {
        let broker = self.broker(node).filter(|_| self.faults.may_be_corrupt);
        broker.map(|broker| broker.corrupt_batches(partition)).unwrap_or_default()
    }

    /// Returns the segments of a running replica, oldest first.
    pub fn segments(&self, node: NodeId, partition: &TopicPartition) -> Option<Vec<SegmentInfo>> {
        self.broker(node)?.segments(partition)
    }

    /// Shows how a running replica finds an offset, if it has that offset.
    pub fn look_up_offset(
        &self,
        node: NodeId,
        partition: &TopicPartition,
        offset: i64,
    ) -> Option<OffsetLookup> {
        self.broker(node)?.look_up_offset(partition, offset)
    }

    /// Returns the configuration of a partition's log on the first broker that hosts it.
    pub fn log_config(&self, partition: &TopicPartition) -> Option<&LogConfig> {
        self.running_brokers().find_map(|(_, broker)| broker.log_config(partition))
    }

    /// Looks up a group on the leader of its partition of `__consumer_offsets`. Unlike
    /// [`World::group`], this does not visit the other groups.
    pub fn look_up_group(&self, group: &StrBytes) -> GroupLookup {
        self.all_nodes().look_up_group(group)
    }

    /// Returns a node's wall clock time.
    pub fn wall_clock(&self, node: NodeId) -> Option<WallTime> {
        self.slot(node).map(|slot| self.slots[slot].clocks.wall(self.now))
    }
}
