//! A backend that drives a served cluster in lockstep. The scenario controls the clock, clients
//! connect over sockets, and the runner replays the cluster's inputs in a local mirror in order to
//! inspect it.
//!
//! The cluster runs in this process (`--live`) or in another one (`--scenario-server`). Nothing
//! depends on real time: the runner waits until the cluster has received each request, and until
//! each response has arrived.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use klamm_node::{ConnectionId, NodeId, Timestamp, WallTime};
use klamm_scenario::RunSetup;
use klamm_scenario::backend::{RequestOutcome, Backend, Ticket, Transport};
use klamm_server::{MirrorMessage, Mirror, Server, ServerSettings, RemoteControlClient};
use klamm_wire::{ApiKey, Request, StrBytes};
use klamm_world::{BrokerSpec, Command, Input, LinkSettings, World, WorldSettings};

use crate::seen::Seen;
use crate::sockets::{Sockets, correlation_id};

/// The real-time limit for anything that depends only on the speed of the machine.
const PATIENCE: Duration = Duration::from_secs(90);
const PAUSE: Duration = Duration::from_micros(50);
/// The initial wall-clock time of a cluster: 2024-01-01.
const WALL_EPOCH: i64 = 1_704_067_200_000;
/// The listener for clients that use SASL.
const LOGINS: &str = "SASL_PLAINTEXT=127.0.0.1:0";
/// The number of trace events to retain.
const TRACE_CAPACITY: usize = 1 << 20;

/// A backend for a served cluster whose clock the scenario controls.
pub struct Served {
    way: Way,
    mirror: Mirror,
    seen: Seen,
    sockets: Sockets,
    /// The addresses of the SASL listener, if there is one.
    logins: Vec<String>,
    /// The clients that use SASL, and each client's connection to each broker.
    users: BTreeSet<u32>,
    open: BTreeMap<(u32, NodeId), ConnectionId>,
    trouble: Vec<String>,
}

/// The channel that controls the cluster.
enum Way {
    Here { server: Box<Server>, told: Receiver<MirrorMessage> },
    Door(RemoteControlClient),
}

/// Returns the world settings for a run.
fn settings(setting: &RunSetup<'_>) -> WorldSettings {
    let cluster = setting.cluster;
    let broker = |id: i32| BrokerSpec {
        node: NodeId(id),
        host: StrBytes::from_static_str("127.0.0.1"),
        port: 0,
        rack: cluster.racks.get(&NodeId(id)).map(|rack| StrBytes::from(rack.clone())),
    };
    WorldSettings {
        seed: setting.seed,
        brokers: (1..=cluster.brokers).map(broker).collect(),
        controllers: (0..cluster.controllers)
            .map(|at| NodeId(WorldSettings::FIRST_CONTROLLER + at))
            .collect(),
        config: cluster.configs.clone(),
        link: LinkSettings {
            latency: cluster.latency + setting.link_delay.latency,
            jitter: cluster.jitter + setting.link_delay.jitter,
        },
        wall_epoch: WallTime(WALL_EPOCH),
        trace_capacity: TRACE_CAPACITY,
        kafka_version: cluster.release,
        eras: cluster.eras,
        ..WorldSettings::default()
    }
}

impl Way {
    /// Returns the next message from the cluster, or `None` if none arrives within `wait`.
    fn next(&self, wait: Duration) -> Result<Option<MirrorMessage>, String> {
        match self {
            Self::Here { told, .. } => match told.recv_timeout(wait) {
                Ok(told) => Ok(Some(told)),
                Err(RecvTimeoutError::Timeout) => Ok(None),
                Err(RecvTimeoutError::Disconnected) => Err("the cluster has shut down".to_owned()),
            },
            Self::Door(visit) => visit.next(wait),
        }
    }
}

impl Served {
    /// Starts a cluster in this process.
    pub fn here(setting: &RunSetup<'_>) -> Result<Self, String> {
        let world = settings(setting);
        let (follow, told) = channel();
        let racks: Vec<_> = world
            .brokers
            .iter()
            .map(|broker| broker.rack.as_deref().unwrap_or_default().to_owned())
            .collect();
        let logins = setting.cluster.sasl_listener.then(|| LOGINS.parse()).transpose()?;
        let eras = world.eras.old().map(|(era, on)| format!("{era}={}", if on { "on" } else { "off" }));
        let server = Server::start(ServerSettings {
            brokers: u16::try_from(world.brokers.len()).map_err(|error| error.to_string())?,
            controllers: u16::try_from(world.controllers.len()).map_err(|error| error.to_string())?,
            config: world.config.clone(),
            kafka_version: Some(world.kafka_version.to_string()),
            legacy_behaviors: eras.collect(),
            racks: if racks.iter().all(String::is_empty) { Vec::new() } else { racks },
            seed: Some(world.seed),
            link: world.link,
            wall_epoch: Some(world.wall_epoch),
            trace_capacity: world.trace_capacity,
            paused: true,
            mirror: Some(follow),
            listeners: logins.into_iter().collect(),
            ..ServerSettings::default()
        });
        let server = Box::new(server.map_err(|error| error.to_string())?);
        Self::begin(Way::Here { server, told })
    }

    /// Resets and connects to the cluster at a `--scenario-port` address.
    pub fn behind(door: &str, setting: &RunSetup<'_>) -> Result<Self, String> {
        Self::begin(Way::Door(RemoteControlClient::start(door, &settings(setting))?))
    }

    fn begin(way: Way) -> Result<Self, String> {
        let Some(MirrorMessage::Inputs(first)) = way.next(PATIENCE)? else {
            return Err("the cluster did not send its settings".to_owned());
        };
        let mirror = Mirror::new(first).map_err(|error| error.to_string())?;
        let (seen, sockets) = (Seen::default(), Sockets::default());
        let (logins, users, open) = (Vec::new(), BTreeSet::new(), BTreeMap::new());
        let mut served = Self { way, mirror, seen, sockets, logins, users, open, trouble: Vec::new() };
        let began = Instant::now();
        while !served.mirror.world().is_ready() {
            if !served.follow(Duration::from_millis(10)) && began.elapsed() > PATIENCE {
                return Err(format!("the cluster did not start:\n{}", served.mirror.world().status()));
            }
        }
        Ok(served)
    }

    /// Applies the next message from the cluster to the mirror. Returns `false` if none arrives
    /// within `wait`.
    fn follow(&mut self, wait: Duration) -> bool {
        match self.way.next(wait) {
            Ok(Some(followed)) => {
                self.take(followed);
                true
            }
            Ok(None) => false,
            Err(why) => {
                self.fail(why);
                false
            }
        }
    }

    /// Applies a message to the mirror. Returns `true` if the cluster has reached the requested
    /// point.
    fn take(&mut self, followed: MirrorMessage) -> bool {
        match followed {
            MirrorMessage::Inputs(bytes) => {
                let seen = &mut self.seen;
                if let Err(error) = self.mirror.feed(bytes, |input, outputs| seen.see(input, outputs)) {
                    self.fail(error.to_string());
                }
                false
            }
            MirrorMessage::SaslAddresses(addresses) => {
                self.logins = addresses;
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

    fn fail(&mut self, why: String) {
        if self.trouble.is_empty() {
            self.trouble.push(why);
        }
    }

    /// Advances the cluster to `at`, applies `input`, and waits for the mirror to catch up.
    fn play(&mut self, at: Timestamp, input: Input) {
        match &mut self.way {
            Way::Here { server, .. } => server.play(at, input),
            Way::Door(visit) => {
                if let Err(error) = visit.play(at, &input) {
                    return self.fail(format!("lost the connection to the scenario server: {error}"));
                }
            }
        }
        let began = Instant::now();
        while self.trouble.is_empty() {
            match self.way.next(PAUSE) {
                Ok(Some(followed)) => {
                    if self.take(followed) {
                        break;
                    }
                }
                Ok(None) if began.elapsed() < PATIENCE => {}
                Ok(None) => self.fail("the cluster did not respond to the scenario runner".to_owned()),
                Err(why) => self.fail(why),
            }
        }
        self.settle();
    }

    /// Brings the mirror up to date without advancing time.
    fn sync(&mut self) {
        let now = self.now();
        self.play(now, Input::Tick);
    }

    /// Waits until all responses and disconnects from the cluster have arrived here.
    fn settle(&mut self) {
        let began = Instant::now();
        while !self.has_arrived() {
            if !self.sockets.pump() {
                std::thread::sleep(PAUSE);
            }
            if began.elapsed() > PATIENCE {
                return self.fail("a broker's response did not arrive".to_owned());
            }
        }
    }

    fn has_arrived(&mut self) -> bool {
        self.sockets.pump();
        let Self { seen, sockets, .. } = self;
        let waits = |id: &i32| ticket(*id).is_some_and(|ticket| sockets.is_waiting(ticket));
        seen.taken.retain(|id, _| waits(id));
        seen.answered.retain(waits);
        // If no request is pending on a closed connection, the next request notices the close.
        seen.closed.retain(|connection| seen.taken.values().any(|taken| taken == connection));
        let arrived = seen.answered.is_empty() && seen.closed.is_empty();
        for correlation_id in std::mem::take(&mut seen.unanswered) {
            if let Some(ticket) = ticket(correlation_id)
                && sockets.is_waiting(ticket)
            {
                sockets.end(ticket, RequestOutcome::NoResponse);
            }
        }
        arrived
    }

    fn address(&self, client: u32, broker: NodeId) -> String {
        if self.users.contains(&client) {
            let place = self.brokers().iter().position(|other| *other == broker);
            return place.and_then(|place| self.logins.get(place)).cloned().unwrap_or_default();
        }
        let mut brokers = self.mirror.world().settings().brokers.iter();
        let found = brokers.find(|spec| spec.node == broker);
        found.map(|spec| klamm_node::host_port(&spec.host, spec.port)).unwrap_or_default()
    }

    /// Sends a request, retrying until the cluster has received it. Returns `false` if the broker
    /// is unreachable.
    fn send(
        &mut self,
        ticket: Ticket,
        client: u32,
        broker: NodeId,
        (key, version): (ApiKey, i16),
        request: &Request,
    ) -> bool {
        let address = self.address(client, broker);
        self.seen.expected = Some(correlation_id(ticket));
        let began = Instant::now();
        while self.trouble.is_empty() {
            let sent = self.sockets.send(ticket, client, broker, &address, (key, version), request);
            while sent && self.sockets.is_waiting(ticket) && self.seen.expected.is_some() {
                self.follow(PAUSE);
                self.sockets.pump();
                if began.elapsed() > PATIENCE {
                    self.fail(format!("broker {broker} did not receive the request"));
                    return false;
                }
            }
            if self.seen.expected.is_none() {
                return true;
            }
            // The connection was rejected or closed: the broker is down, or its listener is not
            // ready yet.
            self.sync();
            if self.seen.expected.is_none() {
                return true;
            }
            if let Some(answer) = self.sockets.answer(ticket)
                && !matches!(answer, RequestOutcome::Disconnected)
            {
                // The server responded without involving the world, which does not support this API
                // version.
                self.sockets.end(ticket, answer);
                return true;
            }
            if !self.mirror.world().is_up(broker) {
                return false;
            }
            if began.elapsed() > PATIENCE {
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

impl Transport for Served {
    fn now(&self) -> Timestamp {
        self.mirror.world().now()
    }

    fn wall_millis(&self) -> i64 {
        self.mirror.world().settings().wall_epoch.millis() + self.now().as_millis()
    }

    fn send(&mut self, client: u32, broker: NodeId, key: ApiKey, version: i16, request: Request) -> Ticket {
        let ticket = self.sockets.ticket();
        if self.send(ticket, client, broker, (key, version), &request) {
            if let Some(connection) = self.seen.came_by.take() {
                self.open.insert((client, broker), connection);
            }
            self.sync();
        } else {
            self.sockets.end(ticket, RequestOutcome::Disconnected);
        }
        ticket
    }

    fn poll_response(&mut self, ticket: Ticket) -> Option<RequestOutcome> {
        self.sockets.answer(ticket)
    }

    fn cancel(&mut self, ticket: Ticket) {
        let connection = self.seen.taken.get(&correlation_id(ticket)).copied();
        let connection = connection.filter(|_| self.sockets.is_waiting(ticket));
        self.sockets.give_up(ticket);
        let began = Instant::now();
        while let Some(connection) = connection
            && !self.seen.gone.contains(&connection)
            && self.trouble.is_empty()
        {
            self.follow(PAUSE);
            if began.elapsed() > PATIENCE {
                self.fail("a broker did not notice that its client disconnected".to_owned());
            }
        }
    }

    fn connection(&mut self, client: u32, broker: NodeId) -> Option<u64> {
        // A close by the cluster may not have arrived here yet.
        if self.open.get(&(client, broker)).is_some_and(|open| self.seen.over.contains(open)) {
            self.sockets.close(client, broker);
        }
        self.sockets.connection(client, broker)
    }

    fn brokers(&self) -> Vec<NodeId> {
        self.mirror.world().settings().brokers.iter().map(|broker| broker.node).collect()
    }
}

impl Backend for Served {
    fn with_world<R>(&self, f: impl FnOnce(&World) -> R) -> Option<R> {
        Some(f(self.mirror.world()))
    }

    fn boot(&mut self) -> Result<(), String> {
        self.sync();
        Ok(())
    }

    fn step(&mut self, end: Timestamp) -> bool {
        let due = self.mirror.world().next_deadline().filter(|at| *at <= end);
        self.play(due.unwrap_or(end), Input::Tick);
        due.is_some() && self.trouble.is_empty()
    }

    fn skip(&mut self, end: Timestamp) {
        let from = self.now();
        let until = self.mirror.world().idle_until(end);
        if until >= from + Duration::from_secs(1) {
            self.play(until, Input::Pass { from });
        }
    }

    fn command(&mut self, command: Command) {
        let now = self.now();
        self.play(now, Input::Command(command));
    }

    fn use_sasl_listener(&mut self, client: u32) -> bool {
        self.users.insert(client);
        !self.logins.is_empty()
    }

    fn set_client_id(&mut self, client: u32, name: &str) {
        self.sockets.name(client, name);
    }

    fn take_problems(&mut self) -> Vec<String> {
        // The backend's own failures are permanent.
        let mut trouble = self.trouble.clone();
        trouble.append(&mut self.seen.trouble);
        trouble
    }

    fn take_rejected_faults(&mut self) -> Vec<String> {
        std::mem::take(&mut self.seen.refusals)
    }
}
