//! Simulated clients in a world: their steps, the operations of scripted clients, and their
//! reports.

use std::borrow::Cow;

use std::collections::BTreeMap;

use klamm_common::{ClientTraceEvent, ConnectionId, NodeId, TopicPartition, WallTime};
use klamm_history::{self as history, ClosedBy, Host};
use klamm_sim_client::scripted::{ClientOp, History, HistoryEvent, MemberStatus, OpId, OpRecord};
use klamm_sim_client::{
    Client, ClientEvent, ClientId, ClientSpec, ConsumerReport, OutgoingRequest, ProducerReport,
    TransactionalReport,
};

use klamm_wire::StrBytes;

use super::World;
use crate::event::Event;
use crate::fault::MessageFilter;
use crate::input::ClientRequest;

/// The number of stopped scripted clients whose state and results a world keeps. A long-lived
/// cluster gets a new one for every consumer of a step.
const STOPPED_CLIENTS_KEPT: usize = 32;

impl World {
    /// Adds a client. Ids are assigned in order, starting at 0.
    pub(super) fn add_client(&mut self, spec: ClientSpec) {
        let id = self.next_client;
        self.next_client = ClientId(id.0.saturating_add(1));
        let mut client = Client::new(id, self.settings.seed, spec);
        if self.keeps_observations {
            client.keep_observations();
        }
        self.clients.push(client);
    }

    /// Starts an operation on a client.
    pub(super) fn start_client_op(&mut self, client: ClientId, op: Box<ClientOp>) {
        let Some(index) = self.client_index(client) else { return };
        let id = self.clients[index].begin_op(self.now, self.settings.client_history);
        self.client_step(index, ClientEvent::Op(id, op));
    }

    /// Stops a client and closes its connections.
    pub(super) fn stop_client(&mut self, id: ClientId) {
        let Some(index) = self.client_index(id) else { return };
        for connection in self.clients[index].stop(self.now) {
            self.close_from_client(id, connection);
        }
        // The checker reads the reports of all load clients at the end of a run.
        if self.clients[index].is_scripted() && !self.stopped_clients.contains(&id) {
            self.stopped_clients.push_back(id);
        }
        if self.stopped_clients.len() > STOPPED_CLIENTS_KEPT {
            let oldest = self.stopped_clients.pop_front();
            self.clients.retain(|client| Some(client.id()) != oldest);
        }
    }

    /// Runs one step of a client, then sends its requests and closes the connections that it
    /// released.
    pub(super) fn client_step(&mut self, index: usize, event: ClientEvent) {
        self.observe_client_event(&event, None);
        match &event {
            ClientEvent::Response { connection, correlation_id, response } => {
                let (correlation_id, response) = (*correlation_id, Cow::Borrowed(response));
                self.emit(
                    *connection,
                    history::ClientEvent::Response { correlation_id, response, is_damaged: false },
                );
            }
            ClientEvent::Disconnected(connection) => {
                self.emit(*connection, history::ClientEvent::Closed(ClosedBy::Broker));
            }
            ClientEvent::Time | ClientEvent::Op(..) => {}
        }
        let wall = WallTime(self.settings.wall_epoch.millis() + self.now.as_millis());
        let mut actions = std::mem::take(&mut self.client_actions);
        let client = &mut self.clients[index];
        let is_connected = |connection| self.connections.is_open(connection);
        client.step((self.now, wall), &self.brokers, event, is_connected, &mut actions);
        let (id, from) = (client.id(), client.node());
        for entry in actions.history.drain(..) {
            self.trace_client_event(index, &entry.event);
            self.client_history.record(entry);
        }
        self.schedule.set_cause(self.trace.effect());
        if self.trace.is_enabled() {
            self.clients[index].stamp_timers(self.trace.effect());
        }
        for OutgoingRequest { connection, opens, broker, correlation_id, api_key, api_version, request } in
            actions.sent.drain(..)
        {
            let request = Box::new(ClientRequest {
                connection,
                correlation_id,
                api_key,
                api_version,
                client_id: Some(self.clients[index].name()),
                request,
                inspected: None,
            });
            if opens {
                self.emit(connection, history::ClientEvent::Connected { broker, host: Host::Simulated });
            }
            self.emit(connection, history::ClientEvent::Request(Cow::Borrowed(&request)));
            self.transmit(
                from,
                broker,
                MessageFilter::Requests,
                Event::FromClient { broker, opens, request },
            );
        }
        for connection in actions.closed.drain(..) {
            self.close_from_client(id, connection);
        }
        self.client_actions = actions;
    }

    fn close_from_client(&mut self, client: ClientId, connection: ConnectionId) {
        self.emit(connection, history::ClientEvent::Closed(ClosedBy::Client));
        let broker = self.connections.get(connection).map(|open| open.broker);
        if let (Some(broker), Some(from)) = (broker, self.client_node(client)) {
            self.transmit(from, broker, MessageFilter::Requests, Event::ClosedByClient(connection));
        }
    }

    fn trace_client_event(&mut self, index: usize, event: &HistoryEvent) {
        if !self.trace.is_enabled() {
            return;
        }
        let client = self.clients[index].name();
        let kind = match event {
            HistoryEvent::Sent { partition, to, records, attempt, .. } => ClientTraceEvent::ClientSent {
                client,
                partition: partition.clone(),
                to: *to,
                records: *records,
                attempt: *attempt,
            },
            HistoryEvent::Acked { partition, base_offset, records, .. } => ClientTraceEvent::ClientAcked {
                client,
                partition: partition.clone(),
                offset: base_offset.unwrap_or(-1),
                records: *records,
            },
            HistoryEvent::SendFailed { partition, error, .. } => ClientTraceEvent::ClientFailed {
                client,
                what: partition.to_string(),
                error: error.to_string(),
            },
            HistoryEvent::Ended { error: Some(error), .. } => ClientTraceEvent::ClientFailed {
                client,
                what: "operation".to_owned(),
                error: error.to_string(),
            },
            HistoryEvent::Read { partition, offset, leader_epoch, .. } => ClientTraceEvent::ClientConsumed {
                client,
                partition: partition.clone(),
                offset: *offset,
                leader_epoch: *leader_epoch,
            },
            HistoryEvent::SendAsked { .. }
            | HistoryEvent::Positioned { .. }
            | HistoryEvent::Assigned { .. }
            | HistoryEvent::Revoked { .. }
            | HistoryEvent::Committed { .. }
            | HistoryEvent::Ended { error: None } => return,
        };
        self.trace.record(self.now, None, kind.into());
    }

    pub(super) fn client_index(&self, id: ClientId) -> Option<usize> {
        self.clients.binary_search_by_key(&id.0, |client| client.id().0).ok()
    }

    pub fn client(&self, id: ClientId) -> Option<&Client> {
        Some(&self.clients[self.client_index(id)?])
    }

    /// Returns `true` if a client was ever added.
    pub(crate) const fn has_client(&self, id: ClientId) -> bool {
        id.0 < self.next_client.0
    }
}

/// Reports of the clients that generate load.
impl World {
    /// Returns a simulated producer's report.
    pub fn producer(&self, id: ClientId) -> Option<&ProducerReport> {
        self.client(id)?.producer()
    }

    /// Returns a simulated transactional producer's report.
    pub fn transactional(&self, id: ClientId) -> Option<&TransactionalReport> {
        self.client(id)?.transactional()
    }

    /// Returns a simulated consumer's report.
    pub fn consumer(&self, id: ClientId) -> Option<&ConsumerReport> {
        self.client(id)?.consumer()
    }
}

/// History and state of scripted clients.
impl World {
    /// Returns the id that the next simulated client gets.
    pub const fn next_client_id(&self) -> ClientId {
        self.next_client
    }

    /// Returns the history of all scripted clients in chronological order, limited to
    /// [`WorldSettings::client_history`](crate::WorldSettings::client_history) entries.
    pub const fn client_history(&self) -> &History {
        &self.client_history
    }

    /// Returns an operation of a scripted client, or `None` if it was never started or is too old
    /// to be kept. A world keeps the 32 scripted clients that were stopped last.
    pub fn client_op(&self, client: ClientId, op: OpId) -> Option<&OpRecord> {
        self.client(client)?.op(op)
    }

    /// Returns the id of a client's next operation, which is the number of operations started so
    /// far.
    pub fn next_client_op(&self, client: ClientId) -> Option<OpId> {
        self.client(client).map(Client::next_op)
    }

    /// Returns the `client.id` of each running simulated client.
    pub fn client_names(&self) -> BTreeMap<ClientId, StrBytes> {
        self.clients.iter().map(|client| (client.id(), client.name())).collect()
    }

    /// Returns a scripted consumer's assigned partitions, each with its position if it has one.
    pub fn client_positions(&self, client: ClientId) -> BTreeMap<TopicPartition, Option<i64>> {
        self.client(client).map(Client::positions).unwrap_or_default()
    }

    /// Returns a scripted consumer's own view of its group membership.
    pub fn client_member(&self, client: ClientId) -> Option<MemberStatus> {
        self.client(client)?.member()
    }

    /// Returns the running scripted consumer that has this member id.
    pub fn client_of_member(&self, member_id: &str) -> Option<ClientId> {
        let mut running = self.clients.iter().filter(|client| !self.stopped_clients.contains(&client.id()));
        running
            .find(|client| client.member().is_some_and(|member| *member.member_id == *member_id))
            .map(Client::id)
    }

    /// Returns the node id that represents a client in the network, for use with links. These ids
    /// are negative.
    pub fn client_node(&self, client: ClientId) -> Option<NodeId> {
        self.has_client(client).then(|| klamm_sim_client::node_of(client))
    }
}
