//! The scenario backend for an external cluster. Steps connect through the proxy's listeners,
//! alongside real clients.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant, SystemTime};

use klamm_common::{NodeId, Timestamp};
use klamm_remote::proxy::Proxy;
use klamm_scenario::backend::{Backend, Capability, RequestOutcome, Ticket, Transport};
use klamm_scenario_live::{CancellableBackend, RemoteBackend, Sockets};
use klamm_wire::{ApiKey, Request, StrBytes};
use klamm_world::{Command, Fault, FaultId, FaultStatus, PartitionStatus, World};

/// The interval at which the sockets are polled.
const POLL_INTERVAL: Duration = Duration::from_millis(1);
/// The time by which an expectation may be late.
const LEEWAY: Duration = Duration::from_secs(1);

/// A backend that runs steps through a proxy.
pub(super) struct ProxyBackend {
    proxy: Arc<Proxy>,
    started_at: Instant,
    /// The connections of the steps' clients. Faults affect them like any other client.
    sockets: Sockets,
    /// A client that inspects the cluster directly, so that no fault affects it.
    inspector: RemoteBackend,
    errors: Vec<String>,
    /// Whether the request that submitted the steps was cancelled.
    cancelled: Arc<AtomicBool>,
    /// The waiting time that cancelled steps skipped.
    skipped: Duration,
}

impl ProxyBackend {
    /// Connects to the proxy's upstream cluster.
    ///
    /// # Errors
    ///
    /// Returns an error if the cluster does not respond.
    pub(super) fn new(proxy: Arc<Proxy>) -> Result<Self, String> {
        let inspector = RemoteBackend::open(proxy.upstream(), proxy.security())?;
        Ok(Self {
            sockets: Sockets::with_security(proxy.security().without_tls()),
            proxy,
            started_at: Instant::now(),
            inspector,
            errors: Vec::new(),
            cancelled: Arc::default(),
            skipped: Duration::ZERO,
        })
    }
}

impl CancellableBackend for ProxyBackend {
    fn set_cancel_flag(&mut self, cancelled: Arc<AtomicBool>) {
        self.cancelled = cancelled;
    }
}

impl Transport for ProxyBackend {
    fn now(&self) -> Timestamp {
        Timestamp::ZERO + self.started_at.elapsed() + self.skipped
    }

    fn wall_millis(&self) -> i64 {
        let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        i64::try_from(since.as_millis()).unwrap_or(i64::MAX)
    }

    fn send(&mut self, client: u32, broker: NodeId, key: ApiKey, version: i16, request: Request) -> Ticket {
        self.sockets.send_to_endpoint(&self.proxy.brokers(), client, broker, (key, version), &request)
    }

    fn poll_response(&mut self, ticket: Ticket) -> Option<RequestOutcome> {
        self.sockets.poll();
        self.sockets.take_response(ticket)
    }

    fn cancel(&mut self, ticket: Ticket) {
        self.sockets.cancel(ticket);
    }

    fn connection(&mut self, client: u32, broker: NodeId) -> Option<u64> {
        self.sockets.connection(client, broker)
    }

    fn brokers(&self) -> Vec<NodeId> {
        self.proxy.brokers().iter().map(|endpoint| NodeId(endpoint.id)).collect()
    }
}

impl Backend for ProxyBackend {
    fn with_world<R>(&self, _: impl FnOnce(&World) -> R) -> Option<R> {
        None
    }

    fn boot(&mut self) -> Result<(), String> {
        Ok(())
    }

    fn step(&mut self, end: Timestamp) -> bool {
        if self.sockets.poll() {
            return true;
        }
        std::thread::sleep(end.since(self.now()).min(POLL_INTERVAL));
        self.sockets.poll();
        self.now() < end
    }

    fn is_cancelled(&mut self, until: Timestamp) -> bool {
        let is_cancelled = self.cancelled.load(Ordering::Relaxed);
        if is_cancelled {
            self.skipped += until.since(self.now());
        }
        is_cancelled
    }

    fn disconnect_all(&mut self) {
        self.sockets = Sockets::with_security(self.proxy.security().without_tls());
        self.skipped = Duration::ZERO;
    }

    fn command(&mut self, command: Command) {
        match command {
            Command::Inject { fault, .. } => {
                if let Err(error) = self.proxy.inject(*fault) {
                    self.errors.push(error.to_string());
                }
            }
            Command::Heal(id) => {
                // The only possible errors mean that there is nothing to heal.
                let _ = self.proxy.heal(id);
            }
            Command::HealAll => self.proxy.heal_all(),
            // Steps that produce any other command were rejected during validation.
            _ => self.errors.push("this step is not supported through a proxy".to_owned()),
        }
    }

    fn set_client_id(&mut self, client: u32, name: &str) {
        self.sockets.set_client_id(client, name);
    }

    fn take_problems(&mut self) -> Vec<String> {
        Vec::new()
    }

    fn take_rejected_faults(&mut self) -> Vec<String> {
        std::mem::take(&mut self.errors)
    }

    fn is_proxied(&self) -> bool {
        true
    }

    fn can_observe(&self, _: Capability) -> bool {
        false
    }

    fn tolerance(&self) -> Duration {
        LEEWAY
    }

    fn next_fault_id(&self) -> Option<FaultId> {
        Some(self.proxy.next_fault_id())
    }

    fn check_fault(&self, fault: &Fault) -> Result<(), String> {
        self.proxy.check_fault(fault).map_err(|error| error.to_string())
    }

    fn fault(&self, id: FaultId) -> Option<FaultStatus> {
        self.proxy.fault(id)
    }

    fn partition(&self, topic: &str, partition: i32) -> Option<PartitionStatus> {
        self.inspector.partition(topic, partition)
    }

    fn topics(&self) -> BTreeMap<StrBytes, i32> {
        self.inspector.topics()
    }

    fn is_topic_ready(&self, topic: &str) -> bool {
        self.inspector.is_topic_ready(topic)
    }
}
