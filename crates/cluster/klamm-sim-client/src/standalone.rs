//! Scripted clients that run outside a world. The caller sends their requests to any broker and
//! passes in the responses.

use std::collections::BTreeMap;

use klamm_common::{ConnectionId, NodeId, Timestamp, TopicPartition, WallTime};
use klamm_wire::{ApiKey, Request, Response, StrBytes};

use crate::address::ClientId;
use crate::client::{Client, ClientEvent, ClientSpec};
use crate::ctx::{Actions, OutgoingRequest};
use crate::scripted::{ClientOp, History, MemberStatus, OpId, OpRecord};

/// The number of history entries that a client retains.
const HISTORY_CAPACITY: usize = 1 << 16;

/// A scripted client that runs outside a world.
#[derive(Debug)]
pub struct StandaloneClient {
    client: Client,
    brokers: Vec<NodeId>,
    history: History,
}

/// An input to a standalone client.
#[derive(Debug, Clone)]
pub enum ClientInput {
    /// Time has passed.
    Time,
    /// A response has arrived.
    Response {
        /// The connection that the response arrived on.
        connection: ConnectionId,
        /// The request's correlation id.
        correlation_id: i32,
        /// The response body.
        response: Response,
    },
    /// A connection was lost or could not be established.
    Disconnected(ConnectionId),
}

/// An output of a standalone client.
#[derive(Debug, Clone)]
pub enum ClientOutput {
    /// Send a request.
    Send {
        /// The connection to use. The caller opens it when its id first appears.
        connection: ConnectionId,
        /// The destination broker.
        broker: NodeId,
        /// The correlation id, which the response must echo.
        correlation_id: i32,
        /// The request's API key.
        api_key: ApiKey,
        /// The request's API version.
        api_version: i16,
        /// The request body.
        request: Box<Request>,
    },
    /// Close a connection. No more responses are expected on it.
    Close(ConnectionId),
}

impl StandaloneClient {
    /// Creates a client. `brokers` are its `bootstrap.servers`, and `seed` seeds its random number
    /// generator.
    pub fn new(id: ClientId, seed: u64, spec: ClientSpec, brokers: Vec<NodeId>) -> Self {
        Self { client: Client::new(id, seed, spec), brokers, history: History::new(HISTORY_CAPACITY) }
    }

    /// Returns the `client.id`.
    pub fn name(&self) -> StrBytes {
        self.client.name()
    }

    /// Returns `true` if the client authenticates, and therefore needs a SASL listener.
    pub fn uses_sasl(&self) -> bool {
        self.client.uses_sasl()
    }

    /// Returns the time of the next timer event, or [`Timestamp::MAX`] if there is none.
    pub const fn next_deadline(&self) -> Timestamp {
        self.client.deadline()
    }

    /// Submits an operation. [`StandaloneClient::op`] returns its status.
    pub fn submit(&mut self, now: Timestamp, wall: WallTime, op: ClientOp) -> (OpId, Vec<ClientOutput>) {
        let id = self.client.begin_op(now, HISTORY_CAPACITY);
        (id, self.step(now, wall, ClientEvent::Op(id, Box::new(op))))
    }

    /// Handles an input and returns the resulting outputs.
    pub fn handle(&mut self, now: Timestamp, wall: WallTime, input: ClientInput) -> Vec<ClientOutput> {
        let event = match input {
            ClientInput::Time => ClientEvent::Time,
            ClientInput::Response { connection, correlation_id, response } => {
                ClientEvent::Response { connection, correlation_id, response }
            }
            ClientInput::Disconnected(connection) => ClientEvent::Disconnected(connection),
        };
        self.step(now, wall, event)
    }

    fn step(&mut self, now: Timestamp, wall: WallTime, event: ClientEvent) -> Vec<ClientOutput> {
        let mut actions = Actions::default();
        // The caller either establishes the connection or reports it as lost.
        self.client.step((now, wall), &self.brokers, event, |_| true, &mut actions);
        let Actions { sent, closed, history } = actions;
        history.into_iter().for_each(|entry| self.history.record(entry));
        let send = |sent: OutgoingRequest| ClientOutput::Send {
            connection: sent.connection,
            broker: sent.broker,
            correlation_id: sent.correlation_id,
            api_key: sent.api_key,
            api_version: sent.api_version,
            request: Box::new(sent.request),
        };
        sent.into_iter().map(send).chain(closed.into_iter().map(ClientOutput::Close)).collect()
    }

    /// Stops the client and fails its pending operations. Returns the connections to close.
    pub fn stop(&mut self, now: Timestamp) -> Vec<ConnectionId> {
        self.client.stop(now)
    }

    /// Returns an operation by id.
    pub fn op(&self, id: OpId) -> Option<&OpRecord> {
        self.client.op(id)
    }

    /// Returns the id that the next operation will get.
    pub const fn next_op(&self) -> OpId {
        self.client.next_op()
    }

    /// Returns the client's history.
    pub const fn history(&self) -> &History {
        &self.history
    }

    /// Returns a consumer's own view of its group membership.
    pub fn member(&self) -> Option<MemberStatus> {
        self.client.member()
    }

    /// Returns a consumer's assigned partitions with their positions, where known.
    pub fn positions(&self) -> BTreeMap<TopicPartition, Option<i64>> {
        self.client.positions()
    }
}
