//! The connections on which the administrative steps of a lockstep run bypass ACLs. They have no
//! sockets: requests are inputs of the cluster, and responses are read from the mirror.

use klamm_common::{ConnectionId, IN_PROCESS_HOST, NodeId};
use klamm_scenario::backend::{RequestOutcome, Ticket};
use klamm_server::RemoteControlClient;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ApiKey, Request, StrBytes};
use klamm_world::{ClientRequest, Input, Output};

use crate::sockets::correlation_id;

/// The admin clients, their connections and their in-flight requests.
#[derive(Debug, Default)]
pub(crate) struct LockstepAdmin {
    pub(crate) clients: SortedSet<u32>,
    connections: SortedMap<(u32, NodeId), ConnectionId>,
    /// The number of connections that have been opened.
    opened: u64,
    in_flight: SortedMap<(ConnectionId, i32), Ticket>,
    outcomes: SortedMap<Ticket, RequestOutcome>,
}

impl LockstepAdmin {
    /// Returns a client's connection to a broker, if it is open.
    pub(crate) fn connection(&self, client: u32, broker: NodeId) -> Option<ConnectionId> {
        self.connections.get(&(client, broker)).copied()
    }

    /// Returns the input that connects a client to a broker, unless it is connected.
    pub(crate) fn connect(&mut self, client: u32, broker: NodeId) -> Option<Input> {
        if self.connections.contains_key(&(client, broker)) {
            return None;
        }
        let connection = ConnectionId(RemoteControlClient::FIRST_ADMIN_CONNECTION.0 + self.opened);
        self.opened += 1;
        self.connections.insert((client, broker), connection);
        Some(Input::Connect { connection, broker, host: IN_PROCESS_HOST.into(), login: None })
    }

    /// Returns the input that sends a request. If the client is not connected, the request
    /// completes as disconnected instead.
    pub(crate) fn request(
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
        let correlation_id = correlation_id(ticket);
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
    pub(crate) fn cancel(&mut self, ticket: Ticket) -> Option<Input> {
        let (&(connection, _), _) = self.in_flight.iter().find(|(_, other)| **other == ticket)?;
        self.on_closed(connection);
        self.outcomes.remove(&ticket);
        Some(Input::Disconnect { connection })
    }

    /// Takes the outcome of a request, if it has completed.
    pub(crate) fn take_response(&mut self, ticket: Ticket) -> Option<RequestOutcome> {
        self.outcomes.remove(&ticket)
    }

    /// Completes requests from the mirror's outputs.
    pub(crate) fn observe(&mut self, outputs: &[Output]) {
        for output in outputs {
            match output {
                Output::Response { connection, correlation_id, response, .. } => {
                    if let Some(ticket) = self.in_flight.remove(&(*connection, *correlation_id)) {
                        self.outcomes.insert(ticket, RequestOutcome::Response(Box::new(response.clone())));
                    }
                }
                Output::NoResponse { connection, correlation_id } => {
                    let ticket = self.in_flight.remove(&(*connection, *correlation_id));
                    self.outcomes.extend(ticket.map(|ticket| (ticket, RequestOutcome::NoResponse)));
                }
                Output::Close { connection } | Output::Damaged { connection, .. } => {
                    self.on_closed(*connection)
                }
                _ => {}
            }
        }
    }

    fn on_closed(&mut self, connection: ConnectionId) {
        self.connections.retain(|_, open| *open != connection);
        let failed = self.in_flight.take_if(|(used, _), _| *used == connection);
        self.outcomes.extend(failed.map(|(_, ticket)| (ticket, RequestOutcome::Disconnected)));
    }
}
