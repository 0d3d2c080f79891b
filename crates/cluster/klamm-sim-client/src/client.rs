//! A simulated client: its connections, in-flight requests and operations, plus its role.
//!
//! The driver delivers the messages of a [`Client`]. [`Client::step`] takes an event and returns
//! the requests to send; [`Client::deadline`] returns the time of the next timer event.

use std::collections::BTreeMap;

use klamm_common::{ConnectionId, EventId, NodeId, Rng, Timestamp, TopicPartition, WallTime};
use klamm_wire::{Response, StrBytes};

use crate::address::{ClientId, Connections, node_of};
use crate::ctx::{Actions, ClientCtx, ClientResponse, InFlightRequests};
use crate::load::{
    Consumer, ConsumerReport, ConsumerSpec, OffsetPoller, Producer, ProducerReport, ProducerSpec,
    Transactional, TransactionalReport, TransactionalSpec, WatcherSpec,
};
use crate::scripted::{
    AdminSpec, ClientError, ClientOp, ClientSettings, MemberStatus, OpId, OpRecord, Ops, ScriptedClient,
    ScriptedConsumerSpec, ScriptedProducerSpec,
};

/// The kind and configuration of a simulated client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ClientSpec {
    /// A load client that produces records.
    Producer(ProducerSpec),
    /// A load client that produces records in transactions.
    Transactional(TransactionalSpec),
    /// A load client that consumes a topic.
    Consumer(ConsumerSpec),
    /// A load client that polls the end offsets of a topic.
    Watcher(WatcherSpec),
    /// A producer that sends records on demand.
    ScriptedProducer(ScriptedProducerSpec),
    /// A consumer that polls on demand.
    ScriptedConsumer(ScriptedConsumerSpec),
    /// An admin client that sends requests on demand.
    Admin(AdminSpec),
}

impl ClientSpec {
    /// Returns the settings of a scripted client, or `None` for a load client.
    pub const fn settings(&self) -> Option<&ClientSettings> {
        match self {
            Self::ScriptedProducer(spec) => Some(&spec.client),
            Self::ScriptedConsumer(spec) => Some(&spec.client),
            Self::Admin(spec) => Some(&spec.client),
            Self::Producer(_) | Self::Transactional(_) | Self::Consumer(_) | Self::Watcher(_) => None,
        }
    }

    /// Mutable version of [`ClientSpec::settings`].
    pub const fn settings_mut(&mut self) -> Option<&mut ClientSettings> {
        match self {
            Self::ScriptedProducer(spec) => Some(&mut spec.client),
            Self::ScriptedConsumer(spec) => Some(&mut spec.client),
            Self::Admin(spec) => Some(&mut spec.client),
            Self::Producer(_) | Self::Transactional(_) | Self::Consumer(_) | Self::Watcher(_) => None,
        }
    }
}

/// An input to a client.
#[derive(Debug, Clone)]
pub enum ClientEvent {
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
    /// A connection was lost.
    Disconnected(ConnectionId),
    /// An operation was submitted.
    Op(OpId, Box<ClientOp>),
}

/// A simulated client.
#[derive(Debug, Clone)]
pub struct Client {
    id: ClientId,
    /// `client.id`.
    name: StrBytes,
    role: Role,
    is_running: bool,
    rng: Rng,
    calls: InFlightRequests,
    connections: Connections,
    ops: Ops,
    /// The time of the next timer event.
    deadline: Timestamp,
    /// The pending timers as of the last step.
    timers: Vec<Timestamp>,
    /// The cause of each timer: the last trace event of the step that set it.
    timer_causes: Vec<(Timestamp, Option<EventId>)>,
    /// The causes of the previous step. The next step reuses the allocation.
    previous_causes: Vec<(Timestamp, Option<EventId>)>,
}

#[derive(Debug, Clone)]
enum Role {
    Producer(Producer),
    Transactional(Box<Transactional>),
    Consumer(Consumer),
    Watcher(OffsetPoller),
    Scripted(Box<ScriptedClient>),
}

impl Role {
    fn submit(&mut self, ctx: &mut ClientCtx<'_>, id: OpId, op: ClientOp) {
        match self {
            Self::Producer(_) | Self::Transactional(_) | Self::Consumer(_) | Self::Watcher(_) => {
                ctx.reject(id, "a load client does not accept operations; use a scripted client");
            }
            Self::Scripted(client) => client.submit(ctx, id, op),
        }
    }

    fn on_disconnect(&mut self, ctx: &mut ClientCtx<'_>, broker: NodeId) {
        if let Self::Scripted(client) = self {
            client.on_disconnect(ctx, broker);
        }
    }

    fn on_response(&mut self, ctx: &mut ClientCtx<'_>, correlation_id: i32, outcome: ClientResponse) {
        let response =
            |outcome| if let ClientResponse::Response(response) = outcome { Some(response) } else { None };
        match self {
            Self::Producer(client) => client.on_response(ctx, correlation_id, response(outcome)),
            Self::Transactional(client) => client.on_response(ctx, correlation_id, outcome),
            Self::Consumer(client) => client.on_response(ctx, correlation_id, response(outcome)),
            Self::Watcher(client) => client.on_response(ctx, correlation_id, response(outcome)),
            Self::Scripted(client) => client.on_response(ctx, correlation_id, outcome),
        }
    }

    /// Makes as much progress as is possible now.
    fn poll(&mut self, ctx: &mut ClientCtx<'_>) {
        match self {
            Self::Producer(client) => client.poll(ctx),
            Self::Transactional(client) => client.poll(ctx),
            Self::Consumer(client) => client.poll(ctx),
            Self::Watcher(client) => client.poll(ctx),
            Self::Scripted(client) => client.poll(ctx),
        }
    }

    /// Appends the time of every pending timer.
    fn add_deadlines(&self, to: &mut Vec<Timestamp>) {
        match self {
            Self::Producer(client) => to.extend(client.next_deadlines()),
            Self::Transactional(client) => to.extend(client.next_deadlines()),
            Self::Consumer(client) => to.extend(client.next_deadlines()),
            Self::Watcher(client) => to.extend(client.next_deadlines()),
            Self::Scripted(client) => client.add_deadlines(to),
        }
    }
}

impl Client {
    /// Creates a client. `seed` seeds its random number generator.
    pub fn new(id: ClientId, seed: u64, spec: ClientSpec) -> Self {
        let role = match spec {
            ClientSpec::Producer(spec) => Role::Producer(Producer::new(id, spec)),
            ClientSpec::Transactional(spec) => Role::Transactional(Box::new(Transactional::new(id, spec))),
            ClientSpec::Consumer(spec) => Role::Consumer(Consumer::new(spec)),
            ClientSpec::Watcher(spec) => Role::Watcher(OffsetPoller::new(spec)),
            ClientSpec::ScriptedProducer(spec) => Role::Scripted(Box::new(ScriptedClient::producer(spec))),
            ClientSpec::ScriptedConsumer(spec) => Role::Scripted(Box::new(ScriptedClient::consumer(spec))),
            ClientSpec::Admin(spec) => Role::Scripted(Box::new(ScriptedClient::admin(spec))),
        };
        let name = match &role {
            Role::Producer(_) | Role::Transactional(_) | Role::Consumer(_) | Role::Watcher(_) => {
                StrBytes::from(format!("client-{}", id.0))
            }
            Role::Scripted(client) => client.settings().client_id.clone(),
        };
        Self {
            id,
            name,
            role,
            is_running: true,
            rng: Rng::stream(seed, &format!("client {}", id.0)),
            calls: InFlightRequests::default(),
            connections: Connections::new(id),
            ops: Ops::default(),
            deadline: Timestamp::ZERO,
            timers: Vec::new(),
            timer_causes: Vec::new(),
            previous_causes: Vec::new(),
        }
    }

    /// Returns the client's id.
    pub const fn id(&self) -> ClientId {
        self.id
    }

    /// Returns the client's node id on the network.
    pub fn node(&self) -> NodeId {
        node_of(self.id)
    }

    /// Returns the `client.id`.
    pub fn name(&self) -> StrBytes {
        self.name.clone()
    }

    /// Returns `true` if the client authenticates, and therefore needs a SASL listener.
    pub fn uses_sasl(&self) -> bool {
        self.scripted().is_some_and(|client| client.settings().login.is_some())
    }

    /// Returns the time of the next timer event, or [`Timestamp::MAX`] if there is none.
    pub const fn deadline(&self) -> Timestamp {
        self.deadline
    }

    /// Registers an operation that is about to be submitted with [`ClientEvent::Op`]. The client
    /// retains `capacity` operations.
    pub fn begin_op(&mut self, now: Timestamp, capacity: usize) -> OpId {
        self.ops.register(now, capacity)
    }

    /// Runs one step and appends its outputs to `actions`. `is_connected` reports whether a
    /// connection has reached its broker.
    pub fn step(
        &mut self,
        (now, wall): (Timestamp, WallTime),
        brokers: &[NodeId],
        event: ClientEvent,
        is_connected: impl Fn(ConnectionId) -> bool,
        actions: &mut Actions,
    ) {
        if !self.is_running {
            if let ClientEvent::Op(id, _) = event {
                self.ops.complete(now, id, Err(ClientError::Stopped));
            }
            return;
        }
        let mut lost = Vec::new();
        let mut failed = Vec::new();
        let mut received = None;
        let mut submitted = None;
        match event {
            ClientEvent::Time => {}
            ClientEvent::Response { connection, correlation_id, response } => {
                if self.connections.address(connection).is_some() && self.calls.remove(correlation_id) {
                    received = Some((correlation_id, response));
                }
            }
            ClientEvent::Disconnected(connection) => {
                if let Some(broker) = self.connections.address(connection) {
                    self.connections.close(broker);
                    lost.push(broker);
                    failed.extend(
                        self.calls.fail(broker).into_iter().map(|id| (id, ClientResponse::Disconnected)),
                    );
                }
            }
            ClientEvent::Op(id, op) => submitted = Some((id, op)),
        }
        while let Some(broker) =
            self.calls.timed_out(now, |address| self.connections.get(address).is_some_and(&is_connected))
        {
            actions.closed.extend(self.connections.close(broker));
            lost.push(broker);
            failed.extend(self.calls.fail(broker).into_iter().map(|id| (id, ClientResponse::TimedOut)));
        }
        let mut ctx = ClientCtx {
            now,
            wall,
            rng: &mut self.rng,
            brokers,
            client: self.id,
            calls: &mut self.calls,
            connections: &mut self.connections,
            ops: &mut self.ops,
            actions,
        };
        for broker in lost {
            self.role.on_disconnect(&mut ctx, broker);
        }
        for (correlation_id, outcome) in failed {
            self.role.on_response(&mut ctx, correlation_id, outcome);
        }
        if let Some((correlation_id, response)) = received {
            self.role.on_response(&mut ctx, correlation_id, ClientResponse::Response(response));
        }
        if let Some((id, op)) = submitted {
            self.role.submit(&mut ctx, id, *op);
        }
        self.role.poll(&mut ctx);
        // Work that is already due but was not done is waiting for something other than a timer.
        self.timers.clear();
        self.role.add_deadlines(&mut self.timers);
        self.timers.extend(self.calls.deadlines());
        self.timers.retain(|at| *at > now);
        self.deadline = self.timers.iter().copied().min().unwrap_or(Timestamp::MAX);
    }

    /// Records `cause` as the trace cause of the timers that the last step set.
    pub fn stamp_timers(&mut self, cause: Option<EventId>) {
        std::mem::swap(&mut self.timer_causes, &mut self.previous_causes);
        let known = |at| self.previous_causes.iter().find(|(known, _)| *known == at).map(|(_, cause)| *cause);
        self.timer_causes.clear();
        self.timer_causes.extend(self.timers.iter().map(|at| (*at, known(*at).unwrap_or(cause))));
    }

    /// Returns the trace cause of the next timer.
    pub fn timer_cause(&self) -> Option<EventId> {
        self.timer_causes.iter().find(|(at, _)| *at == self.deadline).and_then(|(_, cause)| *cause)
    }

    /// Stops the client and fails its pending operations. Returns the connections that were open.
    pub fn stop(&mut self, now: Timestamp) -> Vec<ConnectionId> {
        self.ops.fail_all(now, &ClientError::Stopped);
        self.is_running = false;
        self.deadline = Timestamp::MAX;
        self.connections.close_all()
    }

    /// Returns the report of a load producer, or `None` for other clients.
    pub const fn producer(&self) -> Option<&ProducerReport> {
        if let Role::Producer(client) = &self.role { Some(client.report()) } else { None }
    }

    /// Returns the report of a transactional load producer, or `None` for other clients.
    pub const fn transactional(&self) -> Option<&TransactionalReport> {
        if let Role::Transactional(client) = &self.role { Some(client.report()) } else { None }
    }

    /// Returns the `transactional.id` of a transactional load producer, or `None` for other
    /// clients.
    pub const fn transactional_id(&self) -> Option<&StrBytes> {
        if let Role::Transactional(client) = &self.role { Some(client.transactional_id()) } else { None }
    }

    /// Returns the report of a load consumer, or `None` for other clients.
    pub const fn consumer(&self) -> Option<&ConsumerReport> {
        if let Role::Consumer(client) = &self.role { Some(client.report()) } else { None }
    }

    /// Makes a load producer or consumer keep its [observations](Self::observations) from now on.
    pub fn keep_observations(&mut self) {
        match &mut self.role {
            Role::Producer(client) => client.keep_observations(),
            Role::Transactional(client) => client.keep_observations(),
            Role::Consumer(client) => client.keep_observations(),
            Role::Watcher(_) | Role::Scripted(_) => {}
        }
    }

    /// Returns what a load producer or consumer sent and received, with the times.
    pub fn observations(&self) -> &[(Timestamp, crate::Observation)] {
        match &self.role {
            Role::Producer(client) => client.observations.all(),
            Role::Transactional(client) => client.observations.all(),
            Role::Consumer(client) => client.observations.all(),
            Role::Watcher(_) | Role::Scripted(_) => &[],
        }
    }

    /// Returns the number of a producer's records, created before `at`, whose outcome is still
    /// undecided.
    pub fn undecided_since(&self, at: Timestamp) -> u64 {
        match &self.role {
            Role::Producer(client) => client.undecided_since(at),
            Role::Transactional(client) => client.undecided_since(at),
            Role::Consumer(_) | Role::Watcher(_) | Role::Scripted(_) => 0,
        }
    }
}

/// State accessors for scripted clients. They return empty values for load clients.
impl Client {
    const fn scripted(&self) -> Option<&ScriptedClient> {
        if let Role::Scripted(client) = &self.role { Some(client) } else { None }
    }

    /// Returns `true` unless this is a load client.
    pub const fn is_scripted(&self) -> bool {
        self.scripted().is_some()
    }

    /// Returns an operation, or `None` if it was never submitted or has been evicted.
    pub fn op(&self, id: OpId) -> Option<&OpRecord> {
        self.ops.get(id)
    }

    /// Returns the id that the next operation will get.
    pub const fn next_op(&self) -> OpId {
        OpId(self.ops.submitted())
    }

    /// Returns a consumer's assigned partitions with their positions, where known.
    pub fn positions(&self) -> BTreeMap<TopicPartition, Option<i64>> {
        self.scripted().map(ScriptedClient::positions).unwrap_or_default()
    }

    /// Returns a consumer's own view of its group membership.
    pub fn member(&self) -> Option<MemberStatus> {
        self.scripted()?.member()
    }

    /// Returns a consumer's group id.
    pub fn group(&self) -> Option<&StrBytes> {
        self.scripted()?.group()
    }

    /// Returns the membership and subscribed topics of a running consumer that subscribes in
    /// `group`.
    pub fn member_of(&self, group: &StrBytes) -> Option<(MemberStatus, Vec<StrBytes>)> {
        let client = self.scripted().filter(|client| self.is_running && client.group() == Some(group))?;
        let topics = client.subscribed().to_vec();
        Some((client.member()?, topics)).filter(|(_, topics)| !topics.is_empty())
    }
}
