//! Network addresses. Each client is a node with a negative id, and a connection id encodes the
//! client that owns it.

use klamm_common::{ConnectionId, NodeId};
use klamm_sorted::SortedMap;
pub use klamm_types::ClientId;

/// Set in the connection ids of simulated clients. A driver's connection ids must not have this
/// bit.
const SIMULATED: u64 = 1 << 63;

/// Returns the address for a second connection to a broker. The Java client opens one to its group
/// coordinator.
pub(crate) const fn second_connection(broker: NodeId) -> NodeId {
    NodeId(i32::MAX - broker.0)
}

/// Returns the broker that an address belongs to.
const fn broker_at(address: NodeId) -> NodeId {
    if address.0 > i32::MAX / 2 { second_connection(address) } else { address }
}

/// Returns the simulated client that owns a connection, or `None` for an external connection.
pub fn owner(connection: ConnectionId) -> Option<ClientId> {
    (connection.0 & SIMULATED != 0).then_some(ClientId((connection.0 >> 32 & 0x7fff_ffff) as u32))
}

/// Returns a client's node id on the network.
pub fn node_of(client: ClientId) -> NodeId {
    NodeId(-1 - i32::try_from(client.0).unwrap_or(i32::MAX - 1))
}

/// Returns `true` if the node id belongs to a client.
pub const fn is_client(node: NodeId) -> bool {
    node.0 < 0
}

/// A client's open connections.
#[derive(Debug, Clone)]
pub(crate) struct Connections {
    client: ClientId,
    /// Keyed by broker address.
    open: SortedMap<NodeId, ConnectionId>,
    next: u32,
}

/// The connection to send a request on.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Route {
    pub(crate) connection: ConnectionId,
    /// Whether the request opens the connection.
    pub(crate) opens: bool,
    pub(crate) broker: NodeId,
}

impl Connections {
    pub(crate) const fn new(client: ClientId) -> Self {
        Self { client, open: SortedMap::new(), next: 0 }
    }

    /// Returns the connection to an address, opening one if necessary.
    pub(crate) fn route(&mut self, address: NodeId) -> Route {
        let broker = broker_at(address);
        if let Some(connection) = self.get(address) {
            return Route { connection, opens: false, broker };
        }
        let connection = ConnectionId(SIMULATED | u64::from(self.client.0) << 32 | u64::from(self.next));
        self.next += 1;
        self.open.insert(address, connection);
        Route { connection, opens: true, broker }
    }

    pub(crate) fn get(&self, address: NodeId) -> Option<ConnectionId> {
        self.open.get(&address).copied()
    }

    /// Returns the address of an open connection.
    pub(crate) fn address(&self, connection: ConnectionId) -> Option<NodeId> {
        self.open.iter().find(|(_, open)| **open == connection).map(|(address, _)| *address)
    }

    pub(crate) fn close(&mut self, address: NodeId) -> Option<ConnectionId> {
        self.open.remove(&address)
    }

    /// Closes all connections and returns them, ordered by broker address.
    pub(crate) fn close_all(&mut self) -> Vec<ConnectionId> {
        std::mem::take(&mut self.open).into_values().collect()
    }
}
