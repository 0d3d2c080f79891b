//! Applies `max.connections` (`ConnectionQuotas` and `Processor.closeExcessConnections`).
//!
//! At the limit of a node or a listener, a new connection stays open, but none of its requests
//! starts. Above the limit of a node, its least recently used connections are closed.

use klamm_common::config::broker;
use klamm_common::{ClientAddress, ConnectionId, IN_PROCESS_HOST};
use klamm_metadata::ListenerLimits;
use klamm_wire::StrBytes;

use super::World;
use crate::connection::Connection;
use crate::event::Event;
use crate::input::Output;
use crate::node::Node;

impl World {
    /// Returns the listener whose limits apply to a new connection. None applies to klamm's own
    /// connections. A client that names no listener uses the node's first one.
    pub(super) fn limited_listener(
        &self,
        slot: usize,
        source: &ClientAddress,
        sasl_listener: Option<&StrBytes>,
    ) -> Option<StrBytes> {
        if self.settings.ignores_keys_of_0_6 || &*source.host == IN_PROCESS_HOST {
            return None;
        }
        if let Some(name) = source.listener.as_ref().or(sasl_listener) {
            return Some(name.clone());
        }
        let node = self.slots[slot].node.as_ref()?;
        let config = node.layered_config()?;
        let name = if let Node::Controller(_) = node {
            let names = config.get(broker::CONTROLLER_LISTENER_NAMES).unwrap_or_default();
            names.into_iter().next().unwrap_or_else(|| "CONTROLLER".to_owned())
        } else {
            config.get(broker::LISTENERS).first()?.split(':').next()?.to_owned()
        };
        Some(name.into())
    }

    pub(super) fn listener_limits(&self, slot: usize, listener: &StrBytes) -> Option<ListenerLimits> {
        Some(ListenerLimits::new(self.slots[slot].node.as_ref()?.layered_config()?, listener))
    }

    /// Returns whether a node can accept another connection on a listener.
    pub(super) fn has_room(&self, slot: usize, listener: &StrBytes) -> bool {
        let Some(limits) = self.listener_limits(slot, listener) else { return true };
        let max_of_node = if limits.is_protected { usize::MAX } else { self.max_connections(slot) };
        // With many connections, counting them for each new one would be slow.
        if self.connections.len() < max_of_node.min(limits.max_connections) {
            return true;
        }
        let on_listener = self.accepted(slot).filter(|(_, open)| open.listener.as_ref() == Some(listener));
        on_listener.count() < limits.max_connections && self.accepted(slot).count() < max_of_node
    }

    /// Closes a broker's excess connections, and accepts the waiting connections that fit. Any step
    /// of a node can change its limits, and a step follows each closed connection.
    #[inline]
    pub(super) fn apply_connection_limits(&mut self, slot: usize, out: &mut Vec<Output>) {
        if let Some(Node::Broker(broker)) = &self.slots[slot].node
            && broker.max_connections() < self.connections.len()
        {
            self.close_excess_connections(slot, out);
        }
        if !self.connections.waiting().is_empty() {
            self.accept_waiting_connections(slot);
        }
    }

    fn close_excess_connections(&mut self, slot: usize, out: &mut Vec<Output>) {
        let broker = self.slots[slot].id;
        while self.accepted(slot).count() > self.max_connections(slot) {
            let unprotected = self.accepted(slot).filter(|(_, open)| {
                let limits = open.listener.as_ref().and_then(|name| self.listener_limits(slot, name));
                limits.is_some_and(|limits| !limits.is_protected)
            });
            let oldest = unprotected.min_by_key(|(_, open)| open.last_used).map(|(id, _)| id);
            let Some(connection) = oldest else { return };
            let reason = format!(
                "it was the least recently used of {} connections, and max.connections is {}",
                self.accepted(slot).count(),
                self.max_connections(slot)
            );
            self.report_close(connection, reason);
            self.close_from_broker(broker, connection);
            self.send_to_client(broker, Output::Close { connection }, out);
        }
    }

    fn accept_waiting_connections(&mut self, slot: usize) {
        let node = self.slots[slot].id;
        let mut full_listeners = Vec::new();
        let waiting = self.connections.waiting().to_vec();
        for id in waiting {
            let connection = self.connections.get(id).filter(|connection| connection.broker == node);
            let Some(listener) = connection.and_then(|connection| connection.listener.clone()) else {
                continue;
            };
            if full_listeners.contains(&listener) {
                continue;
            }
            if !self.has_room(slot, &listener) {
                full_listeners.push(listener);
                continue;
            }
            self.connections.set_waiting(id, false);
            let Some(connection) = self.connections.get(id) else { continue };
            connection.last_used = self.now;
            if !connection.queue.is_empty() {
                self.schedule.push(self.now, connection.muted_until, Event::NextRequest(id));
            }
        }
    }

    /// Iterates over the connections that count towards a node's limits.
    fn accepted(&self, slot: usize) -> impl Iterator<Item = (ConnectionId, &Connection)> {
        let all = self.connections.to(self.slots[slot].id);
        all.filter(|(_, connection)| connection.listener.is_some() && !connection.is_waiting)
    }

    fn max_connections(&self, slot: usize) -> usize {
        let config = self.slots[slot].node.as_ref().and_then(Node::layered_config);
        config.map_or(usize::MAX, |config| config.get(broker::MAX_CONNECTIONS).unsigned_abs() as usize)
    }
}
