//! Read-only access to what delays a node, a message or a request.

use std::time::Duration;

use klamm_common::idle::IdleClock;
use klamm_common::{ConnectionId, NodeId, Timestamp};

use super::World;
use crate::connection::InFlight;
use crate::fault::{FaultId, Registry};
use crate::network::Network;

impl World {
    /// Returns the injected faults and their counters.
    pub const fn fault_registry(&self) -> &Registry {
        &self.faults.registry
    }

    /// Returns the links between the nodes.
    pub const fn network(&self) -> &Network {
        &self.network
    }

    /// Returns the fault that has paused a node's process.
    pub fn pausing_fault(&self, node: NodeId) -> Option<FaultId> {
        self.slots[self.slot(node)?].inbox.paused
    }

    /// Returns `true` if a node has events that it has had no time for yet.
    pub fn is_busy(&self, node: NodeId) -> bool {
        self.slot(node).is_some_and(|slot| self.slots[slot].inbox.is_blocked(self.now))
    }

    /// Returns `true` if a node has yet to process a request to shut down.
    pub fn has_queued_stop(&self, node: NodeId) -> bool {
        self.slot(node).is_some_and(|slot| self.slots[slot].inbox.has_queued_stop())
    }

    /// Returns `true` if a connection limit keeps a connection from being accepted.
    pub fn is_waiting_for_admission(&self, connection: ConnectionId) -> bool {
        self.connections.waiting().contains(&connection)
    }

    /// Returns the request of a connection that its node is handling.
    pub fn request_in_flight(&self, connection: ConnectionId) -> Option<&InFlight> {
        self.connections.in_flight(connection)
    }

    /// Returns a node's clock readings.
    pub fn idle_clock(&self, node: NodeId) -> Option<IdleClock> {
        Some(self.slots[self.slot(node)?].idle_clock(self.now))
    }

    /// Returns the world time remaining until a node's monotonic clock reads `at`.
    pub fn time_until(&self, node: NodeId, at: Timestamp) -> Duration {
        self.slot(node).map_or(Duration::ZERO, |slot| self.slots[slot].clocks.to_world(at).since(self.now))
    }
}
