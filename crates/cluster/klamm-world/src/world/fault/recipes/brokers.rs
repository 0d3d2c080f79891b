//! Faults that start a broker at an address that clients do not know yet.

use klamm_common::trace::cause::StopCause;
use klamm_common::{Address, NodeId};
use klamm_wire::StrBytes;

use super::cannot;
use crate::fault::{Fault, FaultError, FaultId, NodeFault};
use crate::input::Output;
use crate::settings::BrokerSpec;
use crate::world::World;

impl World {
    /// Checks that a broker can be restarted at a new address, which includes fencing it.
    pub(super) fn check_new_address(&self, node: NodeId) -> Result<(), FaultError> {
        if self.settings.controllers.contains(&node) {
            return Err(FaultError::NotABroker(node, "restarted at a new address"));
        }
        self.check_fault(&Fault::Node { node, fault: NodeFault::ExpireSession })
    }

    /// Crashes and fences a broker, and starts it with its first listener at another address.
    pub(super) fn restart_at_new_address(
        &mut self,
        id: FaultId,
        node: NodeId,
        address: Option<Address>,
        out: &mut Vec<Output>,
    ) {
        let address = address.unwrap_or_else(|| self.unused_address(node));
        self.fire_once(id, node, || format!("restarted broker {node} at {address}"));
        if let Some(silence) = self.silencing_fault(node) {
            self.end_fault(silence, out);
        }
        self.end(node, StopCause::Crash, out);
        // Otherwise the new incarnation could not register until the old session has timed out.
        self.expire_session(node, out);
        if let Some(listeners) = self.settings.listeners.get_mut(&node) {
            *listeners = with_first_address(listeners, &address);
        }
        if let Some(broker) = self.settings.brokers.iter_mut().find(|broker| broker.node == node) {
            (broker.host, broker.port) = (address.host, address.port);
        }
        self.start(node, out);
    }

    /// Checks that a broker with this id can be added.
    pub(super) fn check_new_broker(&self, spec: &Fault, node: NodeId) -> Result<(), FaultError> {
        let reason = if node.0 < 0 {
            "a node id must not be negative"
        } else if self.slot(node).is_some() {
            "a node with this id exists; choose an unused id"
        } else if self.has_data_dir() {
            "the cluster has a data directory; use an in-memory cluster, or start with more brokers"
        } else if self.settings.listeners.values().any(|listeners| listeners.contains(',')) {
            "the brokers have more than one listener; start with more brokers instead"
        } else {
            return Ok(());
        };
        Err(cannot(spec, reason))
    }

    /// Starts a new broker with an empty disk.
    pub(super) fn add_broker(
        &mut self,
        id: FaultId,
        node: NodeId,
        rack: Option<StrBytes>,
        address: Option<Address>,
        out: &mut Vec<Output>,
    ) {
        let address = address.unwrap_or_else(|| self.unused_address(node));
        self.add_slot(node);
        self.fire_once(id, node, || format!("added broker {node} at {address}"));
        let listeners = self.settings.listeners.values().next();
        if let Some(listeners) = listeners.map(|other| with_first_address(other, &address)) {
            self.settings.listeners.insert(node, listeners);
        }
        let at = self.settings.brokers.partition_point(|broker| broker.node < node);
        self.settings.brokers.insert(at, BrokerSpec { node, host: address.host, port: address.port, rack });
        self.start(node, out);
    }

    /// Returns an address that no broker advertises, for a world without real listeners.
    fn unused_address(&self, node: NodeId) -> Address {
        let brokers = &self.settings.brokers;
        let same_host = brokers.iter().find(|broker| broker.node == node).or_else(|| brokers.first());
        let highest_port = brokers.iter().map(|broker| broker.port).max().unwrap_or_default();
        Address {
            host: same_host.map(|broker| broker.host.clone()).unwrap_or_default(),
            port: highest_port.saturating_add(1),
        }
    }
}

/// Replaces the address of the first listener in a `listeners` value.
fn with_first_address(listeners: &str, address: &Address) -> StrBytes {
    let name = listeners.split_once("://").map_or(listeners, |(name, _)| name);
    let others = listeners.find(',').map_or("", |at| &listeners[at..]);
    format!("{name}://{address}{others}").into()
}
