//! A backend that attaches to a running cluster in this process, so that steps run alongside real
//! clients.
//!
//! The cluster keeps its own clock. A waiting step lets real time pass so that real clients can
//! make progress; if the clock is paused, the step advances it at the speed of real time. Only
//! `advance` and `at` jump the clock.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use klamm_access::ClientSecurityConfig;
use klamm_node::{NodeId, Timestamp};
use klamm_scenario::backend::{RequestOutcome, Backend, Ticket, Transport};
use klamm_server::{BrokerEndpoint, ClientCertificates, Server, block_on};
use klamm_wire::{ApiKey, Request};
use klamm_world::login::{Credentials, Mechanism};
use klamm_world::{Command, FaultId, FaultStatus, World};

use crate::sockets::{Sockets, address_of};

/// The interval between polls while a step waits.
const PAUSE: Duration = Duration::from_micros(500);
/// The real time that the cluster's clients get to observe a change.
const LEEWAY: Duration = Duration::from_secs(1);

/// A backend for a running cluster in this process.
pub struct Beside {
    server: Arc<Server>,
    sockets: Sockets,
    /// The cluster's fault ids, keyed by the ids that the runner expected. They differ if others
    /// injected faults in between.
    faults: BTreeMap<FaultId, FaultId>,
    /// The clients that use SASL.
    users: BTreeSet<u32>,
    trouble: Vec<String>,
    refusals: Vec<String>,
    /// Whether the caller has cancelled the steps.
    gone: Arc<AtomicBool>,
    /// The waiting time that cancelled steps have skipped.
    skipped: Duration,
}

/// Returns the brokers' addresses at a listener that does or does not require SASL.
fn endpoints(server: &Server, login: bool) -> Option<&[BrokerEndpoint]> {
    if server.users().is_some() == login {
        return Some(server.brokers());
    }
    let listener = server.listeners().iter().find(|listener| listener.requires_sasl == login);
    listener.map(|listener| listener.brokers.as_slice())
}

/// Creates the sockets. They use TLS, with the first user's certificate, if the brokers do.
fn sockets(server: &Server) -> Sockets {
    let Some(ClientCertificates { ca_certificate: authority, certificate, key }) = server.certificates() else {
        return Sockets::default();
    };
    let tls = [
        ("security.protocol", "SSL"),
        ("ssl.ca.pem", authority),
        ("ssl.certificate.pem", certificate),
        ("ssl.key.pem", key),
    ];
    let tls = tls.map(|(key, value)| (key.to_owned(), value.to_owned()));
    // This fails only in a build without TLS support: the cluster generated these certificates
    // itself.
    let access = ClientSecurityConfig::from_properties(&tls.into_iter().collect()).unwrap_or_default();
    let further = server.listeners().iter().filter(|listener| !listener.protocol.ends_with("SSL"));
    let open = further.flat_map(|listener| &listener.brokers).map(address_of);
    Sockets::entering(access).but_open(open.collect())
}

impl Beside {
    /// Attaches to a running cluster.
    pub fn new(server: Arc<Server>) -> Self {
        Self {
            sockets: sockets(&server),
            server,
            faults: BTreeMap::new(),
            users: BTreeSet::new(),
            trouble: Vec::new(),
            refusals: Vec::new(),
            gone: Arc::default(),
            skipped: Duration::ZERO,
        }
    }

    /// Sets the cancellation flag for the next steps. They are abandoned once it is set.
    pub fn ask_for(&mut self, gone: Arc<AtomicBool>) {
        self.gone = gone;
    }

    /// Returns `true` if the steps were cancelled or the cluster has terminated.
    fn is_given_up(&self) -> bool {
        self.gone.load(Ordering::Relaxed) || self.server.stop_reason().is_some()
    }

    /// Converts real time to cluster time.
    fn scaled(&self, time: Duration) -> Duration {
        time.mul_f64(self.server.clock_scale().clamp(1.0, 1e6))
    }

    fn named(&self, id: FaultId) -> FaultId {
        self.faults.get(&id).copied().unwrap_or(id)
    }
}

impl Transport for Beside {
    fn now(&self) -> Timestamp {
        Timestamp::ZERO + self.server.elapsed() + self.skipped
    }

    fn wall_millis(&self) -> i64 {
        let now = Timestamp::ZERO + self.server.elapsed();
        self.server.inspect(|world| world.settings().wall_epoch.millis()) + now.as_millis()
    }

    fn send(&mut self, client: u32, broker: NodeId, key: ApiKey, version: i16, request: Request) -> Ticket {
        let server = &self.server;
        let endpoints = endpoints(server, self.users.contains(&client)).unwrap_or_else(|| server.brokers());
        self.sockets.ask_one_of(endpoints, client, broker, (key, version), &request)
    }

    fn poll_response(&mut self, ticket: Ticket) -> Option<RequestOutcome> {
        self.sockets.pump();
        self.sockets.answer(ticket)
    }

    fn cancel(&mut self, ticket: Ticket) {
        self.sockets.give_up(ticket);
    }

    fn connection(&mut self, client: u32, broker: NodeId) -> Option<u64> {
        self.sockets.connection(client, broker)
    }

    fn brokers(&self) -> Vec<NodeId> {
        self.server.brokers().iter().map(|endpoint| NodeId(endpoint.id)).collect()
    }
}

impl Backend for Beside {
    fn with_world<R>(&self, f: impl FnOnce(&World) -> R) -> Option<R> {
        Some(self.server.inspect(f))
    }

    fn boot(&mut self) -> Result<(), String> {
        Ok(())
    }

    fn step(&mut self, end: Timestamp) -> bool {
        if self.sockets.pump() {
            return true;
        }
        let left = end.since(self.now());
        if left.is_zero() {
            return false;
        }
        let began = Instant::now();
        std::thread::sleep(PAUSE.min(left));
        if self.server.is_clock_paused() {
            self.server.advance_clock(began.elapsed().min(left));
        }
        self.sockets.pump();
        true
    }

    fn jump_to(&mut self, to: Timestamp) -> bool {
        let gone = &self.gone;
        self.server.advance_clock_while(to.since(self.now()), || !gone.load(Ordering::Relaxed));
        self.sockets.pump();
        !self.is_given_up()
    }

    fn is_cancelled(&mut self, until: Timestamp) -> bool {
        let over = self.is_given_up();
        if over {
            self.skipped += until.since(self.now());
        }
        over
    }

    fn disconnect_all(&mut self) {
        self.sockets = sockets(&self.server);
        self.faults.clear();
        self.users.clear();
        self.skipped = Duration::ZERO;
    }

    fn command(&mut self, command: Command) {
        let done = match command {
            Command::Inject { id, fault } => {
                match self.server.inject(*fault) {
                    Ok(named) => drop(self.faults.insert(id, named)),
                    Err(error) => self.refusals.push(error.to_string()),
                }
                return;
            }
            Command::Heal(id) => {
                // The only possible errors mean that there is nothing to heal.
                let _ = self.server.heal(self.named(id));
                return;
            }
            Command::Start(node) => block_on(self.server.start_node(node.0)),
            Command::Crash(node) => block_on(self.server.crash_node(node.0)),
            Command::PowerLoss(node) => block_on(self.server.power_loss(node.0)),
            other => {
                self.server.command(other);
                return;
            }
        };
        if let Err(error) = done {
            self.trouble.push(error.to_string());
        }
    }

    fn use_sasl_listener(&mut self, client: u32) -> bool {
        self.users.insert(client);
        endpoints(&self.server, true).is_some()
    }

    fn default_credentials(&self) -> Option<Credentials> {
        let user = self.server.users()?.first().filter(|_| endpoints(&self.server, false).is_none())?;
        let (name, password) = (user.name.clone().into(), user.password.clone().into());
        let mechanism = Mechanism::of(self.server.mechanism(None)).unwrap_or(Mechanism::Plain);
        Some(Credentials { mechanism, user: name, password, renews: true })
    }

    fn set_client_id(&mut self, client: u32, name: &str) {
        self.sockets.name(client, name);
    }

    fn take_problems(&mut self) -> Vec<String> {
        let mut trouble = std::mem::take(&mut self.trouble);
        trouble.extend(self.server.stop_reason().map(|why| format!("the cluster has terminated: {why}")));
        trouble
    }

    fn take_rejected_faults(&mut self) -> Vec<String> {
        std::mem::take(&mut self.refusals)
    }

    fn tolerance(&self) -> Duration {
        self.scaled(LEEWAY)
    }

    fn fault(&self, id: FaultId) -> Option<FaultStatus> {
        self.server.inspect(|world| world.fault(self.named(id)))
    }

    fn propagation_delay(&self) -> Duration {
        self.scaled(Duration::from_millis(5))
    }
}
