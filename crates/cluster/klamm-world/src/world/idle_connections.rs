//! Applies `connections.max.idle.ms` for a driver that has no sockets
//! (`Selector.maybeCloseOldestConnection`).
//!
//! Only connections that wait for a response are closed. A client reopens any other connection
//! without noticing.

use std::time::Duration;

use klamm_common::trace::phrases::seconds;
use klamm_common::{ConnectionId, NodeId, ReplyTo};
use klamm_sim_client::ClientId;
use klamm_wire::ApiKey;

use super::World;
use crate::input::Output;

/// A connection that a broker has closed while a request was waiting for its response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IdleClose {
    pub connection: ConnectionId,
    /// The simulated client, if the connection belongs to one.
    pub client: Option<ClientId>,
    pub broker: NodeId,
    pub api: ApiKey,
    pub max_idle: Duration,
}

impl World {
    /// Records that a connection is about to be closed because it is idle. A driver with sockets
    /// calls this too. It changes nothing but the history.
    pub fn report_idle_close(&mut self, connection: ConnectionId, max_idle: Duration) {
        self.report_close(
            connection,
            format!("it was idle for {} (connections.max.idle.ms)", seconds(max_idle)),
        );
    }

    /// Closes the connections whose request has waited for `connections.max.idle.ms`, and adds them
    /// to `closed`.
    pub fn close_idle_connections(&mut self, closed: &mut Vec<IdleClose>, out: &mut Vec<Output>) {
        for (connection, broker) in Vec::from_iter(self.connections.iter()) {
            let can_step = self.slot(broker).is_some_and(|slot| self.slots[slot].inbox.can_step(self.now));
            let max_idle = self.broker(broker).filter(|_| can_step).and_then(klamm_broker::Broker::max_idle);
            let request = self.connections.get(connection).and_then(|open| open.in_flight);
            if let (Some(max_idle), Some(request)) = (max_idle, request)
                && self.now.since(request.timing.arrived) > max_idle
            {
                self.report_idle_close(connection, max_idle);
                self.disconnect_caller(broker, ReplyTo::Client { connection, ordinal: request.ordinal }, out);
                let client = klamm_sim_client::owner(connection);
                closed.push(IdleClose { connection, client, broker, api: request.api_key, max_idle });
            }
        }
    }
}
