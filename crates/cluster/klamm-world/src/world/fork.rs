//! Forking: an independent copy of a world at the current instant.

use klamm_common::NodeId;
use klamm_log::Disk;
use klamm_sim_client::Actions;

use super::World;
use super::replication_fast_path::FastPath;
use crate::node::{Node, Slot};

/// The error returned when a world cannot be forked because a node stores its log in files, which
/// cannot be copied while it writes them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "cannot fork the cluster: node {node} stores its log in files; use an in-memory cluster, or \
     replay a recording"
)]
pub struct ForkError {
    /// The node that uses files.
    pub node: NodeId,
}

impl World {
    /// Returns an independent copy of this world. The same inputs at the same times produce the
    /// same history in both.
    ///
    /// Records are shared, not copied. The copy has no trace listeners, and its outputs do not
    /// reach the original's external clients. Drive it with [`World::handle`] or
    /// [`World::run_until`].
    ///
    /// # Errors
    ///
    /// Returns an error if a node's disk is backed by files.
    // Inlined so that the code that clones each part of a world is compiled only by crates that
    // fork one.
    #[inline]
    pub fn fork(&self) -> Result<Self, ForkError> {
        let real = |slot: &&Slot| slot.disk_ref().is_some_and(|disk| disk.is_real());
        if let Some(slot) = self.slots.iter().find(real) {
            return Err(ForkError { node: slot.id });
        }
        // Destructure exhaustively, so that adding a field forces a decision about how it is
        // forked.
        let Self {
            settings,
            cluster_id,
            now,
            slots,
            network,
            schedule,
            connections,
            history,
            clients,
            next_client,
            stopped_clients,
            client_history,
            trace,
            faults,
            budget,
            stall,
            effects: _,
            client_actions: _,
            brokers,
            first_voters,
            current_client_request: _,
            keys,
            schema_registry,
            failed_handshakes,
            previous_metadata_end,
            tap: _,
            subscription: _,
            keeps_observations,
            capture: _,
            observer: _,
            stepped,
            handling: _,
            fast_path: _,
        } = self;
        let mut trace = trace.clone();
        trace.listen(false);
        Ok(Self {
            settings: settings.clone(),
            cluster_id: cluster_id.clone(),
            now: *now,
            slots: slots.clone(),
            network: network.clone(),
            schedule: schedule.clone(),
            connections: connections.clone(),
            history: history.clone(),
            clients: clients.clone(),
            next_client: *next_client,
            stopped_clients: stopped_clients.clone(),
            client_history: client_history.clone(),
            trace,
            faults: faults.clone(),
            budget: budget.clone(),
            stall: stall.clone(),
            effects: Vec::new(),
            client_actions: Actions::default(),
            brokers: brokers.clone(),
            first_voters: first_voters.clone(),
            current_client_request: None,
            keys: keys.clone(),
            schema_registry: schema_registry.clone(),
            failed_handshakes: failed_handshakes.clone(),
            previous_metadata_end: *previous_metadata_end,
            tap: None,
            subscription: None,
            keeps_observations: *keeps_observations,
            capture: None,
            observer: None,
            stepped: *stepped,
            handling: None,
            fast_path: FastPath::default(),
        })
    }
}

impl Slot {
    pub(crate) fn disk_ref(&self) -> Option<&dyn Disk> {
        match &self.node {
            Some(Node::Broker(broker)) => Some(broker.disk()),
            Some(Node::Controller(controller)) => Some(controller.disk()),
            #[cfg(test)]
            Some(Node::Probe(_)) => None,
            None => self.disk.as_deref(),
        }
    }
}
