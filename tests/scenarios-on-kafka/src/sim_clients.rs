//! Runs klamm's simulated clients against Kafka, over real sockets.

use std::collections::BTreeMap;

use bytes::Bytes;
use klamm_common::{ConnectionId, NodeId, Timestamp, TopicPartition, WallTime};
use klamm_scenario::backend::{RequestOutcome, Ticket};
use klamm_scenario_live::Sockets;
use klamm_world::scripted::{ClientOp, MemberStatus, OpId, OpResult};
use klamm_world::{ClientId, ClientInput, ClientOutput, ClientSpec, StandaloneClient};

/// The first socket client number. Lower numbers belong to the runner's own clients.
const FIRST: u32 = 1 << 20;

/// The simulated clients of a run.
#[derive(Default)]
pub(crate) struct Clients {
    clients: BTreeMap<ClientId, StandaloneClient>,
    /// The socket client number of each connection.
    connections: BTreeMap<ConnectionId, u32>,
    open: BTreeMap<Ticket, InFlight>,
    next_number: u32,
}

/// An in-flight request.
#[derive(Clone, Copy)]
struct InFlight {
    client: ClientId,
    connection: ConnectionId,
    correlation_id: i32,
}

/// The current time, the sockets and the broker addresses.
pub(crate) struct ClientContext<'a> {
    pub(crate) now: Timestamp,
    pub(crate) wall: WallTime,
    pub(crate) sockets: &'a mut Sockets,
    pub(crate) addresses: &'a BTreeMap<NodeId, String>,
    /// The addresses of the SASL listeners.
    pub(crate) sasl_addresses: &'a BTreeMap<NodeId, String>,
}

impl Clients {
    pub(crate) fn add(&mut self, spec: ClientSpec, brokers: Vec<NodeId>) {
        let id = ClientId(u32::try_from(self.clients.len()).unwrap_or(u32::MAX));
        self.clients.insert(id, StandaloneClient::new(id, 0, spec, brokers));
    }

    pub(crate) fn submit(
        &mut self,
        now: &mut ClientContext<'_>,
        client: ClientId,
        op: ClientOp,
    ) -> Option<OpId> {
        let (id, action) = self.clients.get_mut(&client)?.submit(now.now, now.wall, op);
        self.execute(now, client, action);
        Some(id)
    }

    pub(crate) fn end(&mut self, now: &mut ClientContext<'_>, client: ClientId) {
        let Some(ended) = self.clients.get_mut(&client) else { return };
        let left = ended.stop(now.now).into_iter().map(ClientOutput::Close).collect();
        self.execute(now, client, left);
    }

    /// Delivers received responses, and fires due client timers.
    pub(crate) fn poll(&mut self, now: &mut ClientContext<'_>) {
        let completed: Vec<_> = self
            .open
            .iter()
            .filter_map(|(ticket, open)| Some((*ticket, *open, now.sockets.take_response(*ticket)?)))
            .collect();
        for (ticket, open, response) in completed {
            self.open.remove(&ticket);
            let InFlight { client, connection, correlation_id } = open;
            let input = match response {
                RequestOutcome::Response(response) => {
                    ClientInput::Response { connection, correlation_id, response: *response }
                }
                RequestOutcome::NoResponse => continue,
                RequestOutcome::Disconnected => {
                    self.connections.remove(&connection);
                    ClientInput::Disconnected(connection)
                }
            };
            self.deliver(now, client, input);
        }
        let due = self.clients.iter().filter(|(_, client)| client.next_deadline() <= now.now);
        for client in due.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.deliver(now, client, ClientInput::Time);
        }
    }

    fn deliver(&mut self, now: &mut ClientContext<'_>, client: ClientId, input: ClientInput) {
        let Some(receiver) = self.clients.get_mut(&client) else { return };
        let action = receiver.handle(now.now, now.wall, input);
        self.execute(now, client, action);
    }

    fn execute(&mut self, now: &mut ClientContext<'_>, client: ClientId, all: Vec<ClientOutput>) {
        for action in all {
            match action {
                ClientOutput::Send { connection, broker, correlation_id, api_key, api_version, request } => {
                    let number = *self.connections.entry(connection).or_insert_with(|| {
                        self.next_number += 1;
                        FIRST + self.next_number
                    });
                    let Some(sender) = self.clients.get(&client) else { continue };
                    now.sockets.set_client_id(number, &sender.name());
                    let addresses = if sender.uses_sasl() { now.sasl_addresses } else { now.addresses };
                    let address = addresses.get(&broker).cloned().unwrap_or_default();
                    let ticket =
                        now.sockets.send_request(number, broker, &address, (api_key, api_version), &request);
                    self.open.insert(ticket, InFlight { client, connection, correlation_id });
                }
                ClientOutput::Close(connection) => {
                    self.connections.remove(&connection);
                    let over = self.open.iter().filter(|(_, open)| open.connection == connection);
                    for ticket in over.map(|(ticket, _)| *ticket).collect::<Vec<_>>() {
                        now.sockets.cancel(ticket);
                        self.open.remove(&ticket);
                    }
                }
            }
        }
    }

    /// Returns the earliest timer deadline of all clients.
    pub(crate) fn next_deadline(&self) -> Timestamp {
        self.clients.values().map(StandaloneClient::next_deadline).min().unwrap_or(Timestamp::MAX)
    }

    pub(crate) fn op(&self, client: ClientId, id: OpId) -> Option<OpResult> {
        Some(self.clients.get(&client)?.op(id)?.ended.as_ref()?.1.clone())
    }

    pub(crate) fn member(&self, client: ClientId) -> Option<MemberStatus> {
        self.clients.get(&client)?.member()
    }

    pub(crate) fn positions(&self, client: ClientId) -> BTreeMap<TopicPartition, Option<i64>> {
        self.clients.get(&client).map(StandaloneClient::positions).unwrap_or_default()
    }

    pub(crate) fn reads(&self, client: ClientId, partition: &TopicPartition) -> Vec<Option<Bytes>> {
        self.clients.get(&client).map(|of| of.history().reads(client, partition)).unwrap_or_default()
    }
}
