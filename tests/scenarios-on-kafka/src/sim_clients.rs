//! Runs klamm's simulated clients against Kafka, over real sockets.

use std::collections::BTreeMap;

use bytes::Bytes;
use klamm_common::{ConnectionId, NodeId, Timestamp, TopicPartition, WallTime};
use klamm_scenario::backend::{RequestOutcome, Ticket};
use klamm_scenario_live::Sockets;
use klamm_sim_client::scripted::{ClientOp, History, MemberStatus, OpId, OpResult};
use klamm_sim_client::{Actions, Client, ClientEvent, ClientId, ClientSpec, OutgoingRequest};

/// The first socket client number. Lower numbers belong to the runner's own clients.
const FIRST: u32 = 1 << 20;
/// The number of operations and of history entries that a client retains.
const HISTORY_CAPACITY: usize = 1 << 16;

struct RunningClient {
    client: Client,
    /// The bootstrap servers.
    brokers: Vec<NodeId>,
    history: History,
}

/// The simulated clients of a run.
#[derive(Default)]
pub(crate) struct Clients {
    clients: BTreeMap<ClientId, RunningClient>,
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
        let (client, history) = (Client::new(id, 0, spec), History::new(HISTORY_CAPACITY));
        self.clients.insert(id, RunningClient { client, brokers, history });
    }

    pub(crate) fn submit(
        &mut self,
        now: &mut ClientContext<'_>,
        client: ClientId,
        op: ClientOp,
    ) -> Option<OpId> {
        let id = self.clients.get_mut(&client)?.client.begin_op(now.now, HISTORY_CAPACITY);
        self.step(now, client, ClientEvent::Op(id, Box::new(op)));
        Some(id)
    }

    pub(crate) fn end(&mut self, now: &mut ClientContext<'_>, client: ClientId) {
        let Some(ended) = self.clients.get_mut(&client) else { return };
        for connection in ended.client.stop(now.now) {
            self.close(now, connection);
        }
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
            let event = match response {
                RequestOutcome::Response(response) => {
                    ClientEvent::Response { connection, correlation_id, response: *response }
                }
                RequestOutcome::NoResponse => continue,
                RequestOutcome::Disconnected => {
                    self.connections.remove(&connection);
                    ClientEvent::Disconnected(connection)
                }
            };
            self.step(now, client, event);
        }
        let due = self.clients.iter().filter(|(_, running)| running.client.deadline() <= now.now);
        for client in due.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.step(now, client, ClientEvent::Time);
        }
    }

    /// Runs one step of a client, then sends its requests and closes the connections that it
    /// released.
    fn step(&mut self, now: &mut ClientContext<'_>, id: ClientId, event: ClientEvent) {
        let Some(RunningClient { client, brokers, history }) = self.clients.get_mut(&id) else { return };
        let mut actions = Actions::default();
        client.step((now.now, now.wall), brokers, event, |_| true, &mut actions);
        for entry in actions.history {
            history.record(entry);
        }
        for OutgoingRequest { connection, broker, correlation_id, api_key, api_version, request, .. } in
            actions.sent
        {
            let number = *self.connections.entry(connection).or_insert_with(|| {
                self.next_number += 1;
                FIRST + self.next_number
            });
            now.sockets.set_client_id(number, &client.name());
            let addresses = if client.uses_sasl() { now.sasl_addresses } else { now.addresses };
            let address = addresses.get(&broker).cloned().unwrap_or_default();
            let ticket = now.sockets.send_request(number, broker, &address, (api_key, api_version), &request);
            self.open.insert(ticket, InFlight { client: id, connection, correlation_id });
        }
        for connection in actions.closed {
            self.close(now, connection);
        }
    }

    fn close(&mut self, now: &mut ClientContext<'_>, connection: ConnectionId) {
        self.connections.remove(&connection);
        let over = self.open.iter().filter(|(_, open)| open.connection == connection);
        for ticket in over.map(|(ticket, _)| *ticket).collect::<Vec<_>>() {
            now.sockets.cancel(ticket);
            self.open.remove(&ticket);
        }
    }

    /// Returns the earliest timer deadline of all clients.
    pub(crate) fn next_deadline(&self) -> Timestamp {
        self.clients.values().map(|running| running.client.deadline()).min().unwrap_or(Timestamp::MAX)
    }

    pub(crate) fn op(&self, client: ClientId, id: OpId) -> Option<OpResult> {
        Some(self.clients.get(&client)?.client.op(id)?.ended.as_ref()?.1.clone())
    }

    pub(crate) fn member(&self, client: ClientId) -> Option<MemberStatus> {
        self.clients.get(&client)?.client.member()
    }

    pub(crate) fn positions(&self, client: ClientId) -> BTreeMap<TopicPartition, Option<i64>> {
        self.clients.get(&client).map(|running| running.client.positions()).unwrap_or_default()
    }

    pub(crate) fn reads(&self, client: ClientId, partition: &TopicPartition) -> Vec<Option<Bytes>> {
        self.clients.get(&client).map(|running| running.history.reads(client, partition)).unwrap_or_default()
    }
}
