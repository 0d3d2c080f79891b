//! The scenario backend for an external cluster. Steps connect through the proxy's listeners,
//! alongside real clients.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant, SystemTime};

use klamm_node::{NodeId, Timestamp};
use klamm_proxy::Proxy;
use klamm_scenario::theatre::{Answer, Sight, Theatre, Ticket, Wire};
use klamm_theatre::{Remote, Sockets};
use klamm_wire::{ApiKey, Request, StrBytes};
use klamm_world::{Command, Fault, FaultId, FaultStatus, PartitionStatus, World};

use crate::turns::Place;

/// The interval at which the sockets are polled.
const PAUSE: Duration = Duration::from_millis(1);
/// The time by which an expectation may be late.
const LEEWAY: Duration = Duration::from_secs(1);

/// A backend that runs steps through a proxy.
pub(super) struct Before {
    proxy: Arc<Proxy>,
    began: Instant,
    /// The connections of the steps' clients. Faults affect them like any other client.
    sockets: Sockets,
    /// A client that inspects the cluster directly, so that no fault affects it.
    onlooker: Remote,
    refusals: Vec<String>,
    /// Whether the request that submitted the steps was cancelled.
    gone: Arc<AtomicBool>,
    /// The waiting time that cancelled steps skipped.
    skipped: Duration,
}

impl Before {
    /// Connects to the proxy's upstream cluster.
    ///
    /// # Errors
    ///
    /// Returns an error if the cluster does not respond.
    pub(super) fn new(proxy: Arc<Proxy>) -> Result<Self, String> {
        let onlooker = Remote::open(proxy.upstream(), proxy.access())?;
        Ok(Self {
            sockets: Sockets::entering(proxy.access().without_tls()),
            proxy,
            began: Instant::now(),
            onlooker,
            refusals: Vec::new(),
            gone: Arc::default(),
            skipped: Duration::ZERO,
        })
    }
}

impl Place for Before {
    fn ask_for(&mut self, gone: Arc<AtomicBool>) {
        self.gone = gone;
    }
}

impl Wire for Before {
    fn now(&self) -> Timestamp {
        Timestamp::ZERO + self.began.elapsed() + self.skipped
    }

    fn wall_millis(&self) -> i64 {
        let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        i64::try_from(since.as_millis()).unwrap_or(i64::MAX)
    }

    fn ask(&mut self, client: u32, broker: NodeId, key: ApiKey, version: i16, request: Request) -> Ticket {
        self.sockets.ask_one_of(&self.proxy.brokers(), client, broker, (key, version), &request)
    }

    fn answer(&mut self, ticket: Ticket) -> Option<Answer> {
        self.sockets.pump();
        self.sockets.answer(ticket)
    }

    fn give_up(&mut self, ticket: Ticket) {
        self.sockets.give_up(ticket);
    }

    fn connection(&mut self, client: u32, broker: NodeId) -> Option<u64> {
        self.sockets.connection(client, broker)
    }

    fn brokers(&self) -> Vec<NodeId> {
        self.proxy.brokers().iter().map(|endpoint| NodeId(endpoint.id)).collect()
    }
}

impl Theatre for Before {
    fn look<R>(&self, _: impl FnOnce(&World) -> R) -> Option<R> {
        None
    }

    fn boot(&mut self) -> Result<(), String> {
        Ok(())
    }

    fn step(&mut self, end: Timestamp) -> bool {
        if self.sockets.pump() {
            return true;
        }
        std::thread::sleep(end.since(self.now()).min(PAUSE));
        self.sockets.pump();
        self.now() < end
    }

    fn is_over(&mut self, until: Timestamp) -> bool {
        let over = self.gone.load(Ordering::Relaxed);
        if over {
            self.skipped += until.since(self.now());
        }
        over
    }

    fn hang_up(&mut self) {
        self.sockets = Sockets::entering(self.proxy.access().without_tls());
        self.skipped = Duration::ZERO;
    }

    fn command(&mut self, command: Command) {
        match command {
            Command::Inject { fault, .. } => {
                if let Err(error) = self.proxy.inject(*fault) {
                    self.refusals.push(error.to_string());
                }
            }
            Command::Heal(id) => {
                // The only possible errors mean that there is nothing to heal.
                let _ = self.proxy.heal(id);
            }
            Command::HealAll => self.proxy.heal_all(),
            // Steps that produce any other command were rejected during validation.
            _ => self.refusals.push("this step is not supported through a proxy".to_owned()),
        }
    }

    fn name_client(&mut self, client: u32, name: &str) {
        self.sockets.name(client, name);
    }

    fn take_trouble(&mut self) -> Vec<String> {
        Vec::new()
    }

    fn take_refusals(&mut self) -> Vec<String> {
        std::mem::take(&mut self.refusals)
    }

    fn is_proxied(&self) -> bool {
        true
    }

    fn sees(&self, _: Sight) -> bool {
        false
    }

    fn leeway(&self) -> Duration {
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
        self.onlooker.partition(topic, partition)
    }

    fn topics(&self) -> BTreeMap<StrBytes, i32> {
        self.onlooker.topics()
    }

    fn is_topic_ready(&self, topic: &str) -> bool {
        self.onlooker.is_topic_ready(topic)
    }
}
