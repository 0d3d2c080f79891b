//! A backend that attaches to a running cluster in this process, so that steps run alongside real
//! clients.
//!
//! The cluster keeps its own clock. A waiting step lets real time pass so that real clients can
//! make progress; if the clock is paused, the step advances it at the speed of real time. Only
//! `advance` and `at` jump the clock, unless the steps are played next to an application.

use std::cell::RefCell;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use klamm_common::{NodeId, Timestamp};
use klamm_diagnosis::Finding;
use klamm_net::client::ClientSecurityConfig;
use klamm_scenario::backend::{Backend, DEFAULT_CLIENT_ID, RequestOutcome, Ticket, Transport};
use klamm_server::{BrokerEndpoint, Changes, ClientCertificates, Server, block_on};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ApiKey, Request};
use klamm_world::sasl::{Credentials, Mechanism};
use klamm_world::{Command, FaultId, FaultStatus, World};

use crate::admin_clients::AdminClients;
use crate::own_requests::OwnRequests;
use crate::sockets::{Sockets, address_of};

/// The least time between two polls while a step waits.
const POLL_INTERVAL: Duration = Duration::from_micros(500);
/// The same while a step waits only for an application, whose every request is a change.
const APPLICATION_POLL_INTERVAL: Duration = Duration::from_millis(20);
/// The time between two polls while a jump of the clock waits for a response.
const RESPONSE_POLL_INTERVAL: Duration = Duration::from_micros(50);
/// The longest time for which a step waits without checking whether it was cancelled.
const MAX_PAUSE: Duration = Duration::from_millis(250);
/// The precision of the timeout of a wait for a change.
const TIMER_PRECISION: Duration = Duration::from_millis(2);
/// The time for which findings are reused, because they need a replay of the whole run.
const FINDINGS_MAX_AGE: Duration = Duration::from_millis(900);
/// The real time that the cluster's clients get to observe a change.
const TOLERANCE: Duration = Duration::from_secs(1);

/// A backend for a running cluster in this process.
pub struct AttachedBackend {
    server: Arc<Server>,
    sockets: Sockets,
    admin_clients: AdminClients,
    /// The incarnation of each broker at the time when `sockets` last used it.
    incarnations: SortedMap<NodeId, u32>,
    /// The cluster's fault ids, keyed by the ids that the runner expected. They differ if others
    /// injected faults in between.
    faults: SortedMap<FaultId, FaultId>,
    /// The clients that use SASL.
    sasl_clients: SortedSet<u32>,
    problems: Vec<String>,
    rejected_faults: Vec<String>,
    /// Whether the caller has cancelled the steps.
    cancelled: Arc<AtomicBool>,
    /// The waiting time that cancelled steps have skipped.
    skipped: Duration,
    /// `None` while no step runs, because a subscription slows down the cluster's requests.
    changes: Option<Changes>,
    /// The last time at which a step sent a request or noticed a change.
    last_activity: Instant,
    attached_at: Instant,
    pub(crate) has_application: bool,
    own_requests: OwnRequests,
    /// The brokers' addresses for clients without a user, if they are not the usual ones.
    own_listener: Option<Vec<BrokerEndpoint>>,
    findings: RefCell<Option<RecentFindings>>,
}

struct RecentFindings {
    at: Instant,
    findings: Vec<Finding>,
}

/// Returns the brokers' addresses at a listener that does or does not require SASL.
fn endpoints(server: &Server, sasl: bool) -> Option<&[BrokerEndpoint]> {
    if server.users().is_some() == sasl {
        return Some(server.brokers());
    }
    let listener = server.listeners().iter().find(|listener| listener.requires_sasl == sasl);
    listener.map(|listener| listener.brokers.as_slice())
}

/// Creates the sockets. They use TLS, with the first user's certificate, if the brokers do.
fn sockets(server: &Server) -> Sockets {
    let Some(ClientCertificates { ca_certificate, certificate, key }) = server.certificates() else {
        return Sockets::default();
    };
    let tls = [
        ("security.protocol", "SSL"),
        ("ssl.ca.pem", ca_certificate),
        ("ssl.certificate.pem", certificate),
        ("ssl.key.pem", key),
    ];
    let tls = tls.map(|(key, value)| (key.to_owned(), value.to_owned()));
    // This fails only in a build without TLS support: the cluster generated these certificates
    // itself.
    let access = ClientSecurityConfig::from_properties(&tls.into_iter().collect()).unwrap_or_default();
    let plaintext_listeners =
        server.listeners().iter().filter(|listener| !listener.protocol.ends_with("SSL"));
    let open = plaintext_listeners.flat_map(|listener| &listener.brokers).map(address_of);
    Sockets::with_security(access).with_plaintext(open.collect())
}

impl AttachedBackend {
    /// Attaches to a running cluster.
    pub fn new(server: Arc<Server>) -> Self {
        Self {
            sockets: sockets(&server),
            admin_clients: AdminClients::default(),
            incarnations: SortedMap::new(),
            server,
            faults: SortedMap::new(),
            sasl_clients: SortedSet::new(),
            problems: Vec::new(),
            rejected_faults: Vec::new(),
            cancelled: Arc::default(),
            skipped: Duration::ZERO,
            changes: None,
            last_activity: Instant::now(),
            attached_at: Instant::now(),
            has_application: false,
            own_requests: OwnRequests::default(),
            own_listener: None,
            findings: RefCell::default(),
        }
    }

    /// Makes the steps' clients connect to the listener with this name, if the cluster has it.
    pub fn use_listener(&mut self, name: &str) {
        let listener = self.server.listeners().iter().find(|listener| listener.name == name);
        self.own_listener = listener.map(|listener| listener.brokers.clone());
    }

    /// Sets the cancellation flag for the next steps. They are abandoned once it is set.
    pub fn set_cancel_flag(&mut self, cancelled: Arc<AtomicBool>) {
        self.cancelled = cancelled;
        self.changes = None;
    }

    /// Returns the numbers of requests that the steps have sent.
    pub const fn own_requests(&self) -> &OwnRequests {
        &self.own_requests
    }

    /// Returns the time for which the clients need no poll, unless the cluster changes. A response
    /// reaches its socket shortly after the change that causes it.
    pub(crate) fn max_pause(&self) -> Duration {
        if self.server.is_clock_paused() || self.server.clock_scale() > 1.0 {
            Duration::ZERO
        } else if self.sockets.has_requests_in_flight() {
            (self.last_activity.elapsed() * 2).min(MAX_PAUSE)
        } else {
            MAX_PAUSE
        }
    }

    fn poll_interval(&self) -> Duration {
        let is_idle = !self.max_pause().is_zero() && !self.sockets.has_requests_in_flight();
        if self.has_application && is_idle { APPLICATION_POLL_INTERVAL } else { POLL_INTERVAL }
    }

    /// Waits for a change instead of polling, because each poll would end a skip of virtual time.
    fn await_change(&mut self, limit: Duration) {
        let timeout = self.max_pause().min(limit).saturating_sub(TIMER_PRECISION);
        match &mut self.changes {
            // The caller must check for the changes before the subscription.
            None => self.changes = Some(self.server.changes()),
            Some(changes) => {
                if !timeout.is_zero() && changes.wait(timeout) {
                    self.last_activity = Instant::now();
                }
            }
        }
    }

    /// Returns `true` if the steps were cancelled or the cluster has terminated.
    pub(crate) fn is_abandoned(&self) -> bool {
        self.cancelled.load(Ordering::Relaxed) || self.server.stop_reason().is_some()
    }

    /// Converts real time to cluster time.
    fn scaled(&self, time: Duration) -> Duration {
        time.mul_f64(self.server.clock_scale().clamp(1.0, 1e6))
    }

    /// Collects the responses of all clients. Returns `true` if anything arrived.
    fn poll(&mut self) -> bool {
        self.sockets.poll() | self.admin_clients.poll()
    }

    /// Closes the connections to a broker that has restarted. The server closes them too, but a
    /// restart can be complete before it has done so.
    fn close_stale_connections(&mut self, broker: NodeId) {
        let Some(current) = self.server.inspect(|world| world.incarnation(broker)) else {
            // A connection that is opened now can only reach the next incarnation.
            self.incarnations.remove(&broker);
            return;
        };
        if self.incarnations.insert(broker, current).is_some_and(|last| last != current) {
            self.sockets.close_all(broker);
        }
    }

    fn actual_id(&self, id: FaultId) -> FaultId {
        self.faults.get(&id).copied().unwrap_or(id)
    }
}

impl Transport for AttachedBackend {
    fn now(&self) -> Timestamp {
        Timestamp::ZERO + self.server.elapsed() + self.skipped
    }

    fn wall_millis(&self) -> i64 {
        let now = Timestamp::ZERO + self.server.elapsed();
        self.server.inspect(|world| world.settings().wall_epoch.millis()) + now.as_millis()
    }

    fn send(&mut self, client: u32, broker: NodeId, key: ApiKey, version: i16, request: Request) -> Ticket {
        self.close_stale_connections(broker);
        let server = &self.server;
        if self.admin_clients.contains(client) {
            let ticket = self.sockets.ticket();
            self.admin_clients.send(server, ticket, (client, broker), (key, version, request));
            return ticket;
        }
        self.last_activity = Instant::now();
        self.own_requests.add(self.sockets.client_id(client).unwrap_or(DEFAULT_CLIENT_ID), key);
        let has_user = self.sasl_clients.contains(&client);
        let own = self.own_listener.as_deref().filter(|_| has_user == server.users().is_some());
        let endpoints = own.or_else(|| endpoints(server, has_user)).unwrap_or_else(|| server.brokers());
        self.sockets.send_to_endpoint(endpoints, client, broker, (key, version), &request)
    }

    fn poll_response(&mut self, ticket: Ticket) -> Option<RequestOutcome> {
        self.poll();
        self.sockets.take_response(ticket).or_else(|| self.admin_clients.take_response(ticket))
    }

    fn cancel(&mut self, ticket: Ticket) {
        self.sockets.cancel(ticket);
        self.admin_clients.cancel(ticket);
    }

    fn connection(&mut self, client: u32, broker: NodeId) -> Option<u64> {
        self.close_stale_connections(broker);
        self.sockets.connection(client, broker).or_else(|| self.admin_clients.connection(client, broker))
    }

    fn brokers(&self) -> Vec<NodeId> {
        self.server.brokers().iter().map(|endpoint| NodeId(endpoint.id)).collect()
    }
}

impl Backend for AttachedBackend {
    fn with_world<R>(&self, f: impl FnOnce(&World) -> R) -> Option<R> {
        Some(self.server.inspect(f))
    }

    fn boot(&mut self) -> Result<(), String> {
        Ok(())
    }

    fn step(&mut self, end: Timestamp) -> bool {
        if self.poll() {
            return true;
        }
        let left = end.since(self.now());
        if left.is_zero() {
            return false;
        }
        self.await_change(left);
        let left = end.since(self.now());
        let started_at = Instant::now();
        std::thread::sleep(self.poll_interval().min(left));
        if self.server.is_clock_paused() {
            self.server.advance_clock(started_at.elapsed().min(left));
        }
        self.poll();
        true
    }

    fn real_time(&self) -> Option<Duration> {
        (!self.has_application).then(|| self.attached_at.elapsed())
    }

    fn await_response(&mut self, timeout: Duration) -> bool {
        let started_at = Instant::now();
        loop {
            self.poll();
            if self.sockets.take_has_received() {
                return true;
            }
            if started_at.elapsed() >= timeout {
                return false;
            }
            std::thread::sleep(RESPONSE_POLL_INTERVAL);
        }
    }

    fn jump_to(&mut self, to: Timestamp) -> bool {
        let cancelled = &self.cancelled;
        self.server.advance_clock_while(to.since(self.now()), || !cancelled.load(Ordering::Relaxed));
        self.poll();
        !self.is_abandoned()
    }

    fn is_cancelled(&mut self, until: Timestamp) -> bool {
        let abandoned = self.is_abandoned();
        if abandoned {
            self.skipped += until.since(self.now());
        }
        abandoned
    }

    fn disconnect_all(&mut self) {
        self.sockets = sockets(&self.server);
        self.admin_clients = AdminClients::default();
        self.incarnations.clear();
        self.faults.clear();
        self.sasl_clients.clear();
        self.skipped = Duration::ZERO;
    }

    fn command(&mut self, command: Command) {
        let done = match command {
            Command::Inject { id, fault } => {
                match self.server.inject(*fault) {
                    Ok(actual_id) => drop(self.faults.insert(id, actual_id)),
                    Err(error) => self.rejected_faults.push(error.to_string()),
                }
                return;
            }
            Command::Heal(id) => {
                // The only possible errors mean that there is nothing to heal.
                let _ = self.server.heal(self.actual_id(id));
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
            self.problems.push(error.to_string());
        }
    }

    fn use_sasl_listener(&mut self, client: u32) -> bool {
        self.sasl_clients.insert(client);
        endpoints(&self.server, true).is_some()
    }

    fn use_admin_access(&mut self, client: u32, has_connection_limit: bool) -> bool {
        let is_needed =
            has_connection_limit || self.server.protocol() != "PLAINTEXT" || self.has_authorizer();
        if is_needed {
            self.admin_clients.insert(client, self.sockets.client_id(client));
        }
        is_needed
    }

    fn default_credentials(&self) -> Option<Credentials> {
        let user = self.server.users()?.first().filter(|_| endpoints(&self.server, false).is_none())?;
        let (name, password) = (user.name.clone().into(), user.password.clone().into());
        let mechanism = Mechanism::of(self.server.mechanism(None)).unwrap_or(Mechanism::Plain);
        Some(Credentials { mechanism, user: name, password, renews: true })
    }

    fn set_client_id(&mut self, client: u32, name: &str) {
        self.own_requests.add_client(name);
        self.sockets.set_client_id(client, name);
    }

    fn take_problems(&mut self) -> Vec<String> {
        let mut problems = std::mem::take(&mut self.problems);
        problems
            .extend(self.server.stop_reason().map(|reason| format!("the cluster has terminated: {reason}")));
        problems
    }

    fn take_rejected_faults(&mut self) -> Vec<String> {
        std::mem::take(&mut self.rejected_faults)
    }

    fn has_application(&self) -> bool {
        self.has_application
    }

    fn findings(&self) -> Result<Vec<Finding>, String> {
        if !self.has_application {
            return Ok(Vec::new());
        }
        let mut recent = self.findings.borrow_mut();
        if let Some(recent) = recent.as_ref().filter(|recent| recent.at.elapsed() < FINDINGS_MAX_AGE) {
            return Ok(recent.findings.clone());
        }
        let recording = self.server.recording().map_err(|reason| reason.to_string())?;
        let analysis = klamm_diagnosis::analyze(&*recording).map_err(|error| error.to_string())?;
        *recent = Some(RecentFindings { at: Instant::now(), findings: analysis.findings.clone() });
        Ok(analysis.findings)
    }

    fn tolerance(&self) -> Duration {
        self.scaled(TOLERANCE)
    }

    fn fault(&self, id: FaultId) -> Option<FaultStatus> {
        self.server.inspect(|world| world.fault(self.actual_id(id)))
    }

    fn propagation_delay(&self) -> Duration {
        self.scaled(Duration::from_millis(5))
    }
}
