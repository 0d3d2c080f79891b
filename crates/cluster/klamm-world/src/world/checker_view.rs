//! The parts of a world that only the invariant checker uses.

use klamm_common::{ConnectionId, NodeId};
use klamm_sim_client::Client;

use super::World;

impl World {
    /// Makes new clients keep what they send and receive, for the history check.
    pub const fn keep_observations(&mut self) {
        self.keeps_observations = true;
    }

    /// Iterates over all nodes with their incarnation and whether they are running.
    pub fn incarnations(&self) -> impl Iterator<Item = (NodeId, u32, bool)> {
        self.slots.iter().map(|slot| (slot.id, slot.incarnation, slot.node.is_some()))
    }

    /// Returns the total number of process starts and exits.
    pub fn lifecycle_changes(&self) -> u64 {
        let lifecycle_changes =
            |(_, starts, runs): (NodeId, u32, bool)| 2 * u64::from(starts) - u64::from(runs);
        self.incarnations().map(lifecycle_changes).sum()
    }

    pub fn clients(&self) -> &[Client] {
        &self.clients
    }

    /// Returns `true` if a client connection is open.
    pub fn is_connected(&self, id: ConnectionId) -> bool {
        self.connections.is_open(id)
    }
}
