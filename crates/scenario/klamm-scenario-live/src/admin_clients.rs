//! The in-process connections on which administrative steps bypass authentication and ACLs.

use std::collections::VecDeque;

use klamm_common::NodeId;
use klamm_scenario::backend::{RequestOutcome, Ticket};
use klamm_server::{AdminConnection, Server};
use klamm_sorted::{Entry, SortedMap};
use klamm_wire::{ApiKey, Request};

/// The admin clients, their connections and their in-flight requests.
#[derive(Debug, Default)]
pub(crate) struct AdminClients {
    /// Each client's `client.id`, if it has its own.
    clients: SortedMap<u32, Option<String>>,
    connections: SortedMap<(u32, NodeId), Connection>,
    outcomes: SortedMap<Ticket, RequestOutcome>,
}

#[derive(Debug)]
struct Connection {
    connection: AdminConnection,
    /// The ticket of the first request, which is unique to this connection.
    number: u64,
    in_flight: VecDeque<Ticket>,
}

impl AdminClients {
    pub(crate) fn insert(&mut self, client: u32, client_id: Option<&str>) {
        self.clients.insert(client, client_id.map(str::to_owned));
    }

    pub(crate) fn contains(&self, client: u32) -> bool {
        self.clients.contains_key(&client)
    }

    /// Sends a request. If the broker is not ready, the request completes as disconnected.
    pub(crate) fn send(
        &mut self,
        server: &Server,
        ticket: Ticket,
        (client, broker): (u32, NodeId),
        (key, version, request): (ApiKey, i16, Request),
    ) {
        self.poll();
        let open = match self.connections.entry((client, broker)) {
            Entry::Occupied(open) => open.into_mut(),
            Entry::Vacant(vacant) => {
                let Some(connection) = server.admin_connection(broker.0) else {
                    self.outcomes.insert(ticket, RequestOutcome::Disconnected);
                    return;
                };
                vacant.insert(Connection { connection, number: ticket.0, in_flight: VecDeque::new() })
            }
        };
        open.in_flight.push_back(ticket);
        open.connection.send(self.clients.get(&client).and_then(Option::as_deref), key, version, request);
    }

    /// Collects responses, and drops broken connections. Returns `true` if a request completed.
    pub(crate) fn poll(&mut self) -> bool {
        let before = self.outcomes.len();
        self.connections.retain(|_, open| {
            let mut responses = Vec::new();
            let is_open = open.connection.receive(&mut responses);
            for response in responses {
                let outcome =
                    response.map(Box::new).map_or(RequestOutcome::NoResponse, RequestOutcome::Response);
                self.outcomes.extend(open.in_flight.pop_front().map(|ticket| (ticket, outcome)));
            }
            if !is_open {
                self.outcomes.extend(open.disconnected());
            }
            is_open
        });
        self.outcomes.len() > before
    }

    /// Takes the outcome of a request, if it has completed.
    pub(crate) fn take_response(&mut self, ticket: Ticket) -> Option<RequestOutcome> {
        self.outcomes.remove(&ticket)
    }

    /// Cancels a request by closing its connection.
    pub(crate) fn cancel(&mut self, ticket: Ticket) {
        for (_, open) in self.connections.take_if(|_, open| open.in_flight.contains(&ticket)) {
            self.outcomes.extend(open.disconnected());
        }
        self.outcomes.remove(&ticket);
    }

    /// Returns the number of a client's connection to a broker.
    pub(crate) fn connection(&mut self, client: u32, broker: NodeId) -> Option<u64> {
        self.poll();
        self.connections.get(&(client, broker)).map(|open| open.number)
    }
}

impl Connection {
    fn disconnected(&self) -> impl Iterator<Item = (Ticket, RequestOutcome)> {
        self.in_flight.iter().map(|ticket| (*ticket, RequestOutcome::Disconnected))
    }
}
