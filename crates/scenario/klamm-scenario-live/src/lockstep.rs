//! A backend that drives a served cluster in lockstep. The scenario controls the clock, clients
//! connect over sockets, and the runner replays the cluster's inputs in a local mirror in order to
//! inspect it.
//!
//! The cluster runs in this process (`--live`) or in another one (`--scenario-server`). Nothing
//! depends on real time: the runner waits until the cluster has received each request, and until
//! each response has arrived.

use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use klamm_common::{ConnectionId, IN_PROCESS_HOST, NodeId, Timestamp};
use klamm_scenario::backend::{Backend, RequestOutcome, Ticket, Transport};
use klamm_scenario::{DirectConnections, RunSetup};
use klamm_server::{Mirror, MirrorMessage, RemoteControlClient, Server, ServerSettings};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ApiKey, Request, StrBytes};
use klamm_world::{Command, Input, Output, World, WorldSettings};

use crate::observed::Observed;
use crate::sockets::Sockets;

/// The real-time limit for anything that depends only on the speed of the machine.
const TIMEOUT: Duration = Duration::from_secs(90);
const POLL_INTERVAL: Duration = Duration::from_micros(50);
/// The listener for clients that use SASL.
pub(crate) const SASL_LISTENER: &str = "SASL_PLAINTEXT=127.0.0.1:0";

/// A backend for a served cluster whose clock the scenario controls.
pub struct LockstepBackend {
    control: ClusterControl,
    mirror: Mirror,
    observed: Observed,
    sockets: Sockets,
    /// The clients of administrative steps. They bypass ACLs, on connections without sockets.
    admin_clients: SortedSet<u32>,
    admin: DirectConnections,
    /// The addresses of the SASL listener, if there is one.
    sasl_addresses: Vec<String>,
    /// The clients that use SASL, and each client's connection to each broker.
    sasl_clients: SortedSet<u32>,
    open: SortedMap<(u32, NodeId), ConnectionId>,
    problems: Vec<String>,
}

/// The channel that controls the cluster.
enum ClusterControl {
    InProcess { server: Box<Server>, messages: Receiver<MirrorMessage> },
    Remote(RemoteControlClient),
}

/// Returns the world settings for a run.
fn settings(setup: &RunSetup<'_>) -> WorldSettings {
    let mut settings = setup.cluster.world_settings(setup.seed, setup.link_delay);
    for broker in &mut settings.brokers {
        broker.host = StrBytes::from_static_str("127.0.0.1");
        broker.port = 0;
    }
    settings
}

impl ClusterControl {
    /// Returns the next message from the cluster, or `None` if none arrives within `wait`.
    fn next(&self, wait: Duration) -> Result<Option<MirrorMessage>, String> {
        match self {
            Self::InProcess { messages, .. } => match messages.recv_timeout(wait) {
                Ok(messages) => Ok(Some(messages)),
                Err(RecvTimeoutError::Timeout) => Ok(None),
                Err(RecvTimeoutError::Disconnected) => Err("the cluster has shut down".to_owned()),
            },
            Self::Remote(client) => client.next(wait),
        }
    }
}

impl LockstepBackend {
    /// Starts a cluster in this process.
    pub fn in_process(setup: &RunSetup<'_>) -> Result<Self, String> {
        let world = settings(setup);
        let (follow, messages) = channel();
        let racks: Vec<_> = world
            .brokers
            .iter()
            .map(|broker| broker.rack.as_deref().unwrap_or_default().to_owned())
            .collect();
        let sasl_addresses = setup.cluster.sasl_listener.then(|| SASL_LISTENER.parse()).transpose()?;
        let legacy = world
            .legacy_behaviors
            .old()
            .map(|(behavior, on)| format!("{behavior}={}", if on { "on" } else { "off" }));
        let server = Server::start(ServerSettings {
            brokers: u16::try_from(world.brokers.len()).map_err(|error| error.to_string())?,
            controllers: u16::try_from(world.controllers.len()).map_err(|error| error.to_string())?,
            broker_ids: setup.cluster.brokers.iter().map(|id| id.0).collect(),
            combined: world.combined.brokers(),
            config: world.config.clone(),
            kafka_version: Some(world.kafka_version.to_string()),
            legacy_behaviors: legacy.collect(),
            racks: if racks.iter().all(String::is_empty) { Vec::new() } else { racks },
            seed: Some(world.seed),
            link: world.link,
            wall_epoch: Some(world.wall_epoch),
            trace_capacity: world.trace_capacity,
            paused: true,
            mirror: Some(follow),
            listeners: sasl_addresses.into_iter().collect(),
            ..ServerSettings::default()
        });
        let server = Box::new(server.map_err(|error| error.to_string())?);
        Self::start(ClusterControl::InProcess { server, messages })
    }

    /// Resets and connects to the cluster at a `--scenario-port` address.
    pub fn connect(address: &str, setup: &RunSetup<'_>) -> Result<Self, String> {
        Self::start(ClusterControl::Remote(RemoteControlClient::start(address, &settings(setup))?))
    }

    fn start(control: ClusterControl) -> Result<Self, String> {
        let Some(MirrorMessage::Inputs(first)) = control.next(TIMEOUT)? else {
            return Err("the cluster did not send its settings".to_owned());
        };
        let mirror = Mirror::new(first).map_err(|error| error.to_string())?;
        let (observed, sockets) = (Observed::default(), Sockets::default());
        let (sasl_addresses, sasl_clients, open) = (Vec::new(), SortedSet::new(), SortedMap::new());
        let mut backend = Self {
            control,
            mirror,
            observed,
            sockets,
            admin_clients: SortedSet::new(),
            admin: DirectConnections::starting_at(RemoteControlClient::FIRST_ADMIN_CONNECTION),
            sasl_addresses,
            sasl_clients,
            open,
            problems: Vec::new(),
        };
        let started_at = Instant::now();
        while !backend.mirror.world().is_ready() {
            if !backend.apply_next(Duration::from_millis(10)) && started_at.elapsed() > TIMEOUT {
                return Err(format!("the cluster did not start:\n{}", backend.mirror.world().status()));
            }
        }
        Ok(backend)
    }

    /// Applies the next message from the cluster to the mirror. Returns `false` if none arrives
    /// within `wait`.
    fn apply_next(&mut self, wait: Duration) -> bool {
        match self.control.next(wait) {
            Ok(Some(message)) => {
                self.apply(message);
                true
            }
            Ok(None) => false,
            Err(reason) => {
                self.fail(reason);
                false
            }
        }
    }

    /// Applies a message to the mirror. Returns `true` if the cluster has reached the requested
    /// point.
    fn apply(&mut self, message: MirrorMessage) -> bool {
        match message {
            MirrorMessage::Inputs(bytes) => {
                let fed = self.mirror.feed(bytes, |input, outputs| {
                    self.observed.observe(input, outputs);
                    complete_requests(&mut self.admin, outputs);
                });
                if let Err(error) = fed {
                    self.fail(error.to_string());
                }
                false
            }
            MirrorMessage::SaslAddresses(addresses) => {
                self.sasl_addresses = addresses;
                false
            }
            MirrorMessage::Checkpoint { events, hash } => {
                if !self.mirror.matches_checkpoint(events, hash) {
                    self.fail(format!(
                        "the mirror diverged from the cluster (the cluster has {events} trace events, \
                         the mirror has {}, or their hashes differ); this is a bug in klamm",
                        self.mirror.world().trace().recorded()
                    ));
                }
                true
            }
        }
    }

    fn fail(&mut self, reason: String) {
        if self.problems.is_empty() {
            self.problems.push(reason);
        }
    }

    /// Advances the cluster to `at`, applies `input`, and waits for the mirror to catch up.
    fn advance_to(&mut self, at: Timestamp, input: Input) {
        match &mut self.control {
            ClusterControl::InProcess { server, .. } => server.play(at, input),
            ClusterControl::Remote(client) => {
                if let Err(error) = client.play(at, &input) {
                    return self.fail(format!("lost the connection to the scenario server: {error}"));
                }
            }
        }
        let started_at = Instant::now();
        while self.problems.is_empty() {
            match self.control.next(POLL_INTERVAL) {
                Ok(Some(message)) => {
                    if self.apply(message) {
                        break;
                    }
                }
                Ok(None) if started_at.elapsed() < TIMEOUT => {}
                Ok(None) => self.fail("the cluster did not respond to the scenario runner".to_owned()),
                Err(reason) => self.fail(reason),
            }
        }
        self.await_outputs();
    }

    /// Brings the mirror up to date without advancing time.
    fn sync(&mut self) {
        let now = self.now();
        self.advance_to(now, Input::Tick);
    }

    /// Waits until all responses and disconnects from the cluster have arrived here.
    fn await_outputs(&mut self) {
        let started_at = Instant::now();
        while !self.has_arrived() {
            if !self.sockets.poll() {
                std::thread::sleep(POLL_INTERVAL);
            }
            if started_at.elapsed() > TIMEOUT {
                return self.fail("a broker's response did not arrive".to_owned());
            }
        }
    }

    fn has_arrived(&mut self) -> bool {
        self.sockets.poll();
        let Self { observed, sockets, .. } = self;
        let waits = |id: &i32| ticket(*id).is_some_and(|ticket| sockets.is_waiting(ticket));
        observed.received.retain(|id, _| waits(id));
        observed.responded.retain(waits);
        // If no request is pending on a closed connection, the next request notices the close.
        observed
            .closed
            .retain(|connection| observed.received.values().any(|received| received == connection));
        let arrived = observed.responded.is_empty() && observed.closed.is_empty();
        for correlation_id in std::mem::take(&mut observed.without_response) {
            if let Some(ticket) = ticket(correlation_id)
                && sockets.is_waiting(ticket)
            {
                sockets.complete(ticket, RequestOutcome::NoResponse);
            }
        }
        arrived
    }

    fn address(&self, client: u32, broker: NodeId) -> String {
        if self.sasl_clients.contains(&client) {
            let index = self.brokers().iter().position(|other| *other == broker);
            return index.and_then(|index| self.sasl_addresses.get(index)).cloned().unwrap_or_default();
        }
        let mut brokers = self.mirror.world().settings().brokers.iter();
        let found = brokers.find(|spec| spec.node == broker);
        found.map(|spec| klamm_common::host_port(&spec.host, spec.port)).unwrap_or_default()
    }

    /// Sends the request of an administrative step without a socket.
    fn send_as_admin(
        &mut self,
        ticket: Ticket,
        client: u32,
        broker: NodeId,
        request: (ApiKey, i16, Request),
    ) {
        if let Some(input) = self.admin.connect(client, broker, IN_PROCESS_HOST, None) {
            self.advance_to(self.now(), input);
        }
        let client_id = self.sockets.client_id(client).unwrap_or("klamm");
        if let Some(input) = self.admin.request(ticket, (client, broker), client_id, request) {
            self.advance_to(self.now(), input);
        }
    }

    /// Sends a request, retrying until the cluster has received it. Returns `false` if the broker
    /// is unreachable.
    fn send_until_received(
        &mut self,
        ticket: Ticket,
        client: u32,
        broker: NodeId,
        (key, version): (ApiKey, i16),
        request: &Request,
    ) -> bool {
        let address = self.address(client, broker);
        self.observed.expected = Some(ticket.correlation_id());
        let started_at = Instant::now();
        while self.problems.is_empty() {
            let sent =
                self.sockets.send_with_ticket(ticket, client, broker, &address, (key, version), request);
            while sent && self.sockets.is_waiting(ticket) && self.observed.expected.is_some() {
                self.apply_next(POLL_INTERVAL);
                self.sockets.poll();
                if started_at.elapsed() > TIMEOUT {
                    self.fail(format!("broker {broker} did not receive the request"));
                    return false;
                }
            }
            if self.observed.expected.is_none() {
                return true;
            }
            // The connection was rejected or closed: the broker is down, or its listener is not
            // ready yet.
            self.sync();
            if self.observed.expected.is_none() {
                return true;
            }
            if let Some(outcome) = self.sockets.take_response(ticket)
                && !matches!(outcome, RequestOutcome::Disconnected)
            {
                // The server responded without involving the world, which does not support this API
                // version.
                self.sockets.complete(ticket, outcome);
                return true;
            }
            if !self.mirror.world().is_up(broker) {
                return false;
            }
            if started_at.elapsed() > TIMEOUT {
                self.fail(format!("broker {broker} is running, but {address} is unreachable"));
            }
            std::thread::sleep(Duration::from_millis(1));
        }
        false
    }
}

/// Returns the ticket for a correlation id.
fn ticket(correlation_id: i32) -> Option<Ticket> {
    u64::try_from(correlation_id).ok().map(Ticket)
}

/// Completes the requests of `connections` from the mirror's outputs.
fn complete_requests(connections: &mut DirectConnections, outputs: &[Output]) {
    for output in outputs {
        match output {
            Output::Response { connection, correlation_id, response, .. } => {
                let outcome = || RequestOutcome::Response(Box::new(response.clone()));
                connections.complete(*connection, *correlation_id, outcome);
            }
            Output::NoResponse { connection, correlation_id } => {
                connections.complete(*connection, *correlation_id, || RequestOutcome::NoResponse);
            }
            Output::Close { connection } | Output::Damaged { connection, .. } => {
                connections.on_closed(*connection)
            }
            _ => {}
        }
    }
}

impl Transport for LockstepBackend {
    fn now(&self) -> Timestamp {
        self.mirror.world().now()
    }

    fn wall_millis(&self) -> i64 {
        self.mirror.world().settings().wall_epoch.millis() + self.now().as_millis()
    }

    fn send(&mut self, client: u32, broker: NodeId, key: ApiKey, version: i16, request: Request) -> Ticket {
        let ticket = self.sockets.ticket();
        if self.admin_clients.contains(&client) {
            self.send_as_admin(ticket, client, broker, (key, version, request));
        } else if self.send_until_received(ticket, client, broker, (key, version), &request) {
            if let Some(connection) = self.observed.last_connection.take() {
                self.open.insert((client, broker), connection);
            }
            self.sync();
        } else {
            self.sockets.complete(ticket, RequestOutcome::Disconnected);
        }
        ticket
    }

    fn poll_response(&mut self, ticket: Ticket) -> Option<RequestOutcome> {
        self.sockets.take_response(ticket).or_else(|| self.admin.take_response(ticket))
    }

    fn cancel(&mut self, ticket: Ticket) {
        if let Some(input) = self.admin.cancel(ticket) {
            return self.advance_to(self.now(), input);
        }
        let connection = self.observed.received.get(&ticket.correlation_id()).copied();
        let connection = connection.filter(|_| self.sockets.is_waiting(ticket));
        self.sockets.cancel(ticket);
        let started_at = Instant::now();
        while let Some(connection) = connection
            && !self.observed.disconnected.contains(&connection)
            && self.problems.is_empty()
        {
            self.apply_next(POLL_INTERVAL);
            if started_at.elapsed() > TIMEOUT {
                self.fail("a broker did not notice that its client disconnected".to_owned());
            }
        }
    }

    fn connection(&mut self, client: u32, broker: NodeId) -> Option<u64> {
        if let Some(connection) = self.admin.connection(client, broker) {
            return Some(connection.0);
        }
        // A close by the cluster may not have arrived here yet.
        if self.open.get(&(client, broker)).is_some_and(|open| self.observed.ever_closed.contains(open)) {
            self.sockets.close(client, broker);
        }
        self.sockets.connection(client, broker)
    }

    fn brokers(&self) -> Vec<NodeId> {
        self.mirror.world().settings().brokers.iter().map(|broker| broker.node).collect()
    }
}

impl Backend for LockstepBackend {
    fn with_world<R>(&self, f: impl FnOnce(&World) -> R) -> Option<R> {
        Some(f(self.mirror.world()))
    }

    fn boot(&mut self) -> Result<(), String> {
        self.sync();
        Ok(())
    }

    fn step(&mut self, end: Timestamp) -> bool {
        let due = self.mirror.world().next_deadline().filter(|at| *at <= end);
        self.advance_to(due.unwrap_or(end), Input::Tick);
        due.is_some() && self.problems.is_empty()
    }

    fn skip(&mut self, end: Timestamp) {
        let from = self.now();
        let until = self.mirror.world().idle_until(end);
        if until >= from + Duration::from_secs(1) {
            self.advance_to(until, Input::Pass { from });
        }
    }

    fn command(&mut self, command: Command) {
        let now = self.now();
        self.advance_to(now, Input::Command(command));
    }

    fn use_sasl_listener(&mut self, client: u32) -> bool {
        self.sasl_clients.insert(client);
        !self.sasl_addresses.is_empty()
    }

    fn use_admin_access(&mut self, client: u32, has_connection_limit: bool) -> bool {
        let is_needed = has_connection_limit || self.has_authorizer();
        if is_needed {
            self.admin_clients.insert(client);
        }
        is_needed
    }

    fn set_client_id(&mut self, client: u32, name: &str) {
        self.sockets.set_client_id(client, name);
    }

    fn take_problems(&mut self) -> Vec<String> {
        // The backend's own failures are permanent.
        let mut problems = self.problems.clone();
        problems.append(&mut self.observed.problems);
        problems
    }

    fn take_rejected_faults(&mut self) -> Vec<String> {
        std::mem::take(&mut self.observed.rejected_faults)
    }
}
