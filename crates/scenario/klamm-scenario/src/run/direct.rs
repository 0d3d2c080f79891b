//! Connections without sockets: their requests are inputs of a world, and their responses are read
//! from its outputs.

use klamm_common::{ConnectionId, NodeId};
use klamm_sorted::SortedMap;
use klamm_wire::{ApiKey, Request, StrBytes};
use klamm_world::{ClientRequest, Input};

use crate::backend::{RequestOutcome, Ticket};

/// The connections of clients to a world's brokers, and their in-flight requests.
#[derive(Debug, Clone, Default)]
pub struct DirectConnections {
    connections: SortedMap<(u32, NodeId), ConnectionId>,
    next_connection: u64,
    in_flight: SortedMap<(ConnectionId, i32), Ticket>,
    outcomes: SortedMap<Ticket, RequestOutcome>,
}

impl DirectConnections {
    /// Creates a set of connections whose ids start at `first`.
    pub fn starting_at(first: ConnectionId) -> Self {
        Self { next_connection: first.0, ..Self::default() }
    }

    /// Returns each open connection with its client.
    pub(super) fn clients(&self) -> impl Iterator<Item = (ConnectionId, u32)> {
        self.connections.iter().map(|((client, _), connection)| (*connection, *client))
    }

    /// Returns a client's connection to a broker, if it is open.
    pub fn connection(&self, client: u32, broker: NodeId) -> Option<ConnectionId> {
        self.connections.get(&(client, broker)).copied()
    }

    /// Returns the input that connects a client to a broker, unless it is connected.
    pub fn connect(
        &mut self,
        client: u32,
        broker: NodeId,
        host: &'static str,
        login: Option<StrBytes>,
    ) -> Option<Input> {
        if self.connections.contains_key(&(client, broker)) {
            return None;
        }
        let connection = ConnectionId(self.next_connection);
        self.next_connection += 1;
        self.connections.insert((client, broker), connection);
        Some(Input::Connect { connection, broker, host: host.into(), login })
    }

    /// Returns the input that sends a request. If the client is not connected, the request
    /// completes as disconnected instead.
    pub fn request(
        &mut self,
        ticket: Ticket,
        (client, broker): (u32, NodeId),
        client_id: &str,
        (api_key, api_version, request): (ApiKey, i16, Request),
    ) -> Option<Input> {
        let Some(connection) = self.connection(client, broker) else {
            self.outcomes.insert(ticket, RequestOutcome::Disconnected);
            return None;
        };
        let correlation_id = ticket.correlation_id();
        self.in_flight.insert((connection, correlation_id), ticket);
        Some(Input::Request(ClientRequest {
            connection,
            correlation_id,
            api_key,
            api_version,
            client_id: Some(StrBytes::from(client_id.to_owned())),
            request,
            inspected: None,
        }))
    }

    /// Cancels a request. Returns the input that closes its connection, if it is in flight.
    pub fn cancel(&mut self, ticket: Ticket) -> Option<Input> {
        let (&(connection, _), _) = self.in_flight.iter().find(|(_, other)| **other == ticket)?;
        self.on_closed(connection);
        self.outcomes.remove(&ticket);
        Some(Input::Disconnect { connection })
    }

    /// Takes the outcome of a request, if it has completed.
    pub fn take_response(&mut self, ticket: Ticket) -> Option<RequestOutcome> {
        self.outcomes.remove(&ticket)
    }

    /// Completes a request, if it is in flight on one of these connections.
    pub fn complete(
        &mut self,
        connection: ConnectionId,
        correlation_id: i32,
        outcome: impl FnOnce() -> RequestOutcome,
    ) {
        if let Some(ticket) = self.in_flight.remove(&(connection, correlation_id)) {
            self.outcomes.insert(ticket, outcome());
        }
    }

    /// Forgets a connection, and completes its requests as disconnected.
    pub fn on_closed(&mut self, connection: ConnectionId) {
        self.connections.retain(|_, open| *open != connection);
        let failed = self.in_flight.take_if(|(used, _), _| *used == connection);
        self.outcomes.extend(failed.map(|(_, ticket)| (ticket, RequestOutcome::Disconnected)));
    }
}
