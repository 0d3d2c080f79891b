//! The simulated backend: a world in simulated time, and the connections of the scenario's clients
//! to it.

use std::time::Duration;

use klamm_common::{ConnectionId, IN_PROCESS_HOST, NodeId, Timestamp, WallTime};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ApiKey, Request, StrBytes};
use klamm_world::observer::Observer as WorldObserver;
use klamm_world::{
    BrokerSpec, CapturedMessage, Command, IdleClose, Input, LinkSettings, Output, ResponseCorruption, World,
    WorldSettings,
};

use super::direct::DirectConnections;
use super::observer::Observer;
use crate::backend::{Backend, DEFAULT_CLIENT_ID, RequestOutcome, Ticket, Transport};
use crate::plan::{ClusterSpec, SASL_LISTENER};

/// The number of trace events to retain.
const TRACE_CAPACITY: usize = 1 << 20;
/// The delay before the next attempt to skip idle time, after an attempt found none.
const IDLE_CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// The time between two checks for `connections.max.idle.ms`, as in Kafka's network threads.
const CONNECTION_CHECK_INTERVAL: Duration = Duration::from_millis(300);
/// The first connection id for an existing world, higher than any that it has used.
const FIRST_CONNECTION: ConnectionId = ConnectionId(1 << 48);
/// The initial wall-clock time of a world: 2024-01-01.
const WALL_EPOCH: i64 = 1_704_067_200_000;

impl ClusterSpec {
    /// Returns the settings of this cluster's world. `extra` adds to the delay of its links.
    pub fn world_settings(&self, seed: u64, extra: LinkSettings) -> WorldSettings {
        let link = LinkSettings { latency: self.latency + extra.latency, jitter: self.jitter + extra.jitter };
        WorldSettings {
            seed,
            brokers: self
                .brokers
                .iter()
                .map(|&NodeId(id)| BrokerSpec {
                    node: NodeId(id),
                    host: StrBytes::from_static_str("localhost"),
                    port: u16::try_from(id.saturating_add(9091)).unwrap_or(9092),
                    rack: self.racks.get(&NodeId(id)).map(|rack| StrBytes::from(rack.clone())),
                })
                .collect(),
            controllers: self.controllers.clone(),
            combined: self.combined.clone(),
            config: self.configs.clone(),
            link,
            wall_epoch: WallTime(WALL_EPOCH),
            trace_capacity: TRACE_CAPACITY,
            kafka_version: self.release,
            legacy_behaviors: self.legacy,
            ..WorldSettings::default()
        }
    }
}

/// A backend that runs a world in simulated time.
#[derive(Debug)]
pub struct SimulatedBackend {
    world: World,
    /// The `client.id` of each client.
    names: SortedMap<u32, String>,
    /// The clients that use the SASL listener.
    sasl_clients: SortedSet<u32>,
    /// The clients of administrative steps that bypass the authorizer.
    admin_clients: SortedSet<u32>,
    connections: DirectConnections,
    next_ticket: u64,
    /// Unexpected problems, such as a node that failed to start or a world that stalled.
    problems: Vec<String>,
    /// The errors of rejected faults.
    rejected_faults: Vec<String>,
    next_idle_check_at: Timestamp,
    next_connection_check_at: Timestamp,
    /// The idle connections that brokers have closed, with the names of the runner's own clients.
    idle_closes: Vec<(IdleClose, Option<String>)>,
    pub(super) observer: Option<Box<Observer>>,
}

impl SimulatedBackend {
    pub(crate) fn new(cluster: &ClusterSpec, seed: u64, extra: LinkSettings) -> Self {
        let world = World::new(cluster.world_settings(seed, extra), SortedMap::new());
        Self { connections: DirectConnections::default(), ..Self::from_world(world) }
    }

    /// Wraps an existing world. Its external clients stop making progress.
    pub fn from_world(world: World) -> Self {
        Self {
            world,
            names: SortedMap::new(),
            sasl_clients: SortedSet::new(),
            admin_clients: SortedSet::new(),
            connections: DirectConnections::starting_at(FIRST_CONNECTION),
            next_ticket: 0,
            problems: Vec::new(),
            rejected_faults: Vec::new(),
            next_idle_check_at: Timestamp::ZERO,
            next_connection_check_at: Timestamp::ZERO,
            idle_closes: Vec::new(),
            observer: None,
        }
    }

    /// Returns an independent copy without an observer, or `None` if the world's disks are files.
    pub(super) fn fork(&self) -> Option<Self> {
        let mut world = self.world.fork().ok()?;
        world.continue_capture_of(&self.world);
        Some(Self {
            world,
            names: self.names.clone(),
            sasl_clients: self.sasl_clients.clone(),
            admin_clients: self.admin_clients.clone(),
            connections: self.connections.clone(),
            next_ticket: self.next_ticket,
            problems: self.problems.clone(),
            rejected_faults: self.rejected_faults.clone(),
            next_idle_check_at: self.next_idle_check_at,
            next_connection_check_at: self.next_connection_check_at,
            idle_closes: self.idle_closes.clone(),
            observer: None,
        })
    }

    pub(super) const fn world(&self) -> &World {
        &self.world
    }

    /// Starts capturing network messages.
    pub fn capture_messages(&mut self) {
        self.world.watch_network();
    }

    /// Takes the messages captured since the last call, or since
    /// [`IncrementalRunner::open`](crate::IncrementalRunner::open).
    pub fn take_captured_messages(&mut self) -> Vec<CapturedMessage> {
        self.world.take_captured_messages()
    }

    /// See [`World::replace_observer`].
    pub fn replace_world_observer(
        &mut self,
        observer: Option<Box<dyn WorldObserver>>,
    ) -> Option<Box<dyn WorldObserver>> {
        self.world.replace_observer(observer)
    }

    /// Returns the `client.id` of each open connection of a named client.
    pub fn client_ids(&self) -> SortedMap<ConnectionId, String> {
        let mut ids = SortedMap::new();
        for (connection, client) in self.connections.clients() {
            if let Some(name) = self.names.get(&client) {
                ids.insert(connection, name.clone());
            }
        }
        ids
    }

    /// Starts passing all traffic and events to an analysis of findings.
    pub(super) fn observe(&mut self) {
        self.observer = Some(Box::new(Observer::attach(&mut self.world)));
    }

    fn tick(&mut self, at: Timestamp) {
        self.drive(at, Input::Tick);
    }

    fn input(&mut self, input: Input) {
        self.drive(self.world.now(), input);
    }

    fn drive(&mut self, at: Timestamp, input: Input) {
        let observed_input = self.observer.is_some().then(|| input.clone());
        let mut out = Vec::new();
        self.world.handle(at, input, &mut out);
        self.close_idle_connections(&mut out);
        self.flush(&mut out);
        if let Some(observer) = &mut self.observer {
            observer.observe(&mut self.world, observed_input.as_ref());
        }
        self.handle_outputs(out);
    }

    fn close_idle_connections(&mut self, out: &mut Vec<Output>) {
        if self.world.now() < self.next_connection_check_at {
            return;
        }
        self.next_connection_check_at = self.world.now() + CONNECTION_CHECK_INTERVAL;
        let mut closed = Vec::new();
        self.world.close_idle_connections(&mut closed, out);
        for close in closed {
            let owner = self.connections.clients().find(|(open, _)| *open == close.connection);
            let name = owner.and_then(|(_, client)| self.names.get(&client).cloned());
            self.idle_closes.push((close, name));
        }
    }

    /// Completes deferred fsyncs immediately. A world that was recorded on real disks leaves them
    /// to its driver.
    fn flush(&mut self, out: &mut Vec<Output>) {
        if !self.world.settings().deferred_flush {
            return;
        }
        loop {
            let jobs = self.world.take_flush_jobs();
            if jobs.is_empty() {
                return;
            }
            for (node, job) in jobs {
                let outcome = job.run();
                self.world.handle(self.world.now(), Input::Flushed { node, outcome }, out);
            }
        }
    }

    fn handle_outputs(&mut self, out: Vec<Output>) {
        for output in out {
            match output {
                Output::Response { connection, correlation_id, response, .. } => {
                    self.connections.complete(connection, correlation_id, || {
                        RequestOutcome::Response(Box::new(response))
                    });
                }
                Output::NoResponse { connection, correlation_id } => {
                    self.connections.complete(connection, correlation_id, || RequestOutcome::NoResponse);
                }
                Output::Damaged { connection, damage: ResponseCorruption::Truncate { .. }, .. }
                | Output::Close { connection } => self.connections.on_closed(connection),
                Output::NodeFailed { node, message } => {
                    self.problems.push(format!("node {node} failed: {message}"))
                }
                Output::FaultRefused { error, .. } => self.rejected_faults.push(error.to_string()),
                Output::Stalled(stall) => self.problems.push(stall.to_string()),
                _ => {}
            }
        }
    }
}

impl Transport for SimulatedBackend {
    fn now(&self) -> Timestamp {
        self.world.now()
    }

    fn wall_millis(&self) -> i64 {
        self.world.settings().wall_epoch.millis() + self.world.now().as_millis()
    }

    fn send(&mut self, client: u32, broker: NodeId, key: ApiKey, version: i16, request: Request) -> Ticket {
        let ticket = Ticket(self.next_ticket);
        self.next_ticket += 1;
        let host = if self.admin_clients.contains(&client) { IN_PROCESS_HOST } else { "127.0.0.1" };
        let login = self.sasl_clients.contains(&client).then_some(StrBytes::from_static_str(SASL_LISTENER));
        if let Some(input) = self.connections.connect(client, broker, host, login) {
            self.input(input);
        }
        let client_id = self.names.get(&client).map_or(DEFAULT_CLIENT_ID, String::as_str);
        if let Some(input) =
            self.connections.request(ticket, (client, broker), client_id, (key, version, request))
        {
            self.input(input);
        }
        ticket
    }

    fn poll_response(&mut self, ticket: Ticket) -> Option<RequestOutcome> {
        self.connections.take_response(ticket)
    }

    fn cancel(&mut self, ticket: Ticket) {
        if let Some(input) = self.connections.cancel(ticket) {
            self.input(input);
        }
    }

    fn connection(&mut self, client: u32, broker: NodeId) -> Option<u64> {
        self.connections.connection(client, broker).map(|connection| connection.0)
    }

    fn brokers(&self) -> Vec<NodeId> {
        self.world.settings().brokers.iter().map(|broker| broker.node).collect()
    }
}

impl Backend for SimulatedBackend {
    fn with_world<R>(&self, f: impl FnOnce(&World) -> R) -> Option<R> {
        Some(f(&self.world))
    }

    fn use_sasl_listener(&mut self, client: u32) -> bool {
        self.sasl_clients.insert(client);
        true
    }

    fn use_admin_access(&mut self, client: u32, has_connection_limit: bool) -> bool {
        let is_needed = has_connection_limit || self.has_authorizer();
        if is_needed {
            self.admin_clients.insert(client);
        }
        is_needed
    }

    fn set_client_id(&mut self, client: u32, name: &str) {
        self.names.insert(client, name.to_owned());
    }

    fn boot(&mut self) -> Result<(), String> {
        let settings = self.world.settings();
        let brokers = settings.brokers.iter().map(|broker| broker.node);
        let nodes: Vec<_> = settings.controllers.iter().copied().chain(brokers).collect();
        for node in nodes {
            self.command(Command::Start(node));
        }
        let end = self.now() + Duration::from_secs(60);
        while !self.world.is_ready() {
            if !self.problems.is_empty() || !self.step(end) {
                return Err(format!(
                    "the cluster did not start:\n{}\n{}",
                    self.problems.join("\n"),
                    self.world.status()
                ));
            }
        }
        Ok(())
    }

    fn command(&mut self, command: Command) {
        self.input(Input::Command(command));
    }

    fn step(&mut self, end: Timestamp) -> bool {
        match self.world.next_deadline().filter(|at| *at <= end) {
            Some(at) => {
                self.tick(at);
                true
            }
            None => {
                self.tick(end);
                false
            }
        }
    }

    fn skip(&mut self, end: Timestamp) {
        let now = self.world.now();
        if now >= self.next_idle_check_at && !self.world.skip_idle(end) {
            self.next_idle_check_at = now + IDLE_CHECK_INTERVAL;
        }
    }

    fn take_idle_closes(&mut self) -> Vec<(IdleClose, Option<String>)> {
        std::mem::take(&mut self.idle_closes)
    }

    fn take_problems(&mut self) -> Vec<String> {
        std::mem::take(&mut self.problems)
    }

    fn take_rejected_faults(&mut self) -> Vec<String> {
        std::mem::take(&mut self.rejected_faults)
    }
}
