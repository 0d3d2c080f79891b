//! The proxy's public handle: startup, fault injection and shutdown.

use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use klamm_common::NodeId;
use klamm_net::client::{Channel, ClientSecurityConfig, Timeouts};
use klamm_server::BrokerEndpoint;
use klamm_world::fault::{Fault, FaultError, FaultId, FaultStatus, NetworkFault};
use tokio::sync::watch;

use crate::proxy::faults::{Faults, validate_fault};
use crate::proxy::listeners::{Listeners, Role};
use crate::proxy::sessions::FetchSessions;
use crate::proxy::settings::{ProxyError, ProxySettings};
use crate::proxy::topic_names::TopicNames;
use crate::proxy::upstream;

/// Timeouts for diagnosing why a broker rejected the proxy's connection.
const DIAGNOSIS_TIMEOUTS: Timeouts =
    Timeouts { connect: Duration::from_secs(2), request: Duration::from_secs(2) };

/// A proxy in front of a cluster. Dropping it closes its listeners and all connections.
#[derive(Debug)]
pub struct Proxy {
    shared: Arc<Shared>,
    upstream: String,
    stop: watch::Sender<bool>,
    thread: Option<JoinHandle<()>>,
}

/// State shared by all connections.
#[derive(Debug)]
pub(crate) struct Shared {
    /// The security settings for the upstream cluster.
    pub(crate) security: ClientSecurityConfig,
    pub(crate) listeners: Listeners,
    pub(crate) faults: Faults,
    pub(crate) sessions: FetchSessions,
    pub(crate) topics: TopicNames,
}

impl Proxy {
    /// Fetches the cluster's brokers and opens a listener for each.
    ///
    /// # Errors
    ///
    /// Returns an error if no Kafka broker is reachable, or a listener cannot be opened.
    pub fn start(settings: &ProxySettings) -> Result<Self, ProxyError> {
        let addresses: Vec<&str> = settings.upstream.split(',').map(str::trim).collect();
        let is_address = |address: &&str| {
            address
                .rsplit_once(':')
                .is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok())
        };
        if let Some(invalid) = addresses.iter().find(|address| !is_address(address)) {
            return Err(ProxyError::Address((*invalid).to_owned()));
        }
        // Each client connection needs two file descriptors.
        klamm_server::raise_file_limit();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let listeners = Listeners::new(settings, runtime.handle().clone())?;
        let brokers = runtime.block_on(async {
            let mut reason = String::new();
            for address in &addresses {
                match upstream::brokers(address, &settings.security).await {
                    Ok(brokers) => return Ok(brokers),
                    Err(error) => reason = error,
                }
            }
            Err(reason)
        });
        let brokers = brokers.map_err(|reason| {
            // A broker closes unauthenticated connections without an error, so probe it for the
            // reason.
            let diagnosis =
                Channel::diagnose_no_response(addresses[0], &settings.security, DIAGNOSIS_TIMEOUTS);
            let reason = diagnosis.map_or(reason, |failure| failure.to_string());
            ProxyError::Upstream { at: settings.upstream.clone(), reason }
        })?;
        let shared = Arc::new(Shared {
            security: settings.security.clone(),
            listeners,
            faults: Faults::new(settings.seed),
            sessions: FetchSessions::default(),
            topics: TopicNames::default(),
        });
        for broker in &brokers {
            shared.listeners.advertised_address(&shared, Role::Broker, broker)?;
        }
        let (stop, mut stopped) = watch::channel(false);
        let thread = std::thread::Builder::new().name("klamm proxy".to_owned()).spawn(move || {
            // An error means that the `Proxy` was dropped, so stop in that case too.
            let _ = runtime.block_on(stopped.wait_for(|stopped| *stopped));
            runtime.shutdown_background();
        })?;
        Ok(Self { shared, upstream: settings.upstream.clone(), stop, thread: Some(thread) })
    }

    /// Returns the upstream addresses, as configured.
    pub fn upstream(&self) -> &str {
        &self.upstream
    }

    /// Returns the security settings for the upstream cluster.
    pub fn security(&self) -> &ClientSecurityConfig {
        &self.shared.security
    }

    /// Returns the advertised endpoint of each broker, sorted by id.
    pub fn brokers(&self) -> Vec<BrokerEndpoint> {
        self.shared.listeners.brokers()
    }

    /// Returns the advertised endpoints as a `bootstrap.servers` value.
    pub fn bootstrap_servers(&self) -> String {
        let address = |broker: BrokerEndpoint| klamm_common::host_port(&broker.host, i32::from(broker.port));
        self.brokers().into_iter().map(address).collect::<Vec<_>>().join(",")
    }

    /// Returns the number of open client connections.
    pub fn connections(&self) -> usize {
        self.shared.listeners.connections()
    }

    /// Validates a fault without injecting it.
    ///
    /// # Errors
    ///
    /// Returns an error if the fault is invalid or not supported by a proxy.
    pub fn check_fault(&self, fault: &Fault) -> Result<(), FaultError> {
        let brokers: Vec<_> = self.brokers().iter().map(|broker| NodeId(broker.id)).collect();
        validate_fault(fault, &brokers)
    }

    /// Injects a fault.
    ///
    /// # Errors
    ///
    /// Returns an error if the fault is invalid or not supported by a proxy.
    pub fn inject(&self, fault: impl Into<Fault>) -> Result<FaultId, FaultError> {
        let fault = fault.into();
        self.check_fault(&fault)?;
        if let Fault::Network(NetworkFault::Reset { link }) = fault {
            self.shared.listeners.reset(link);
            return Ok(self.shared.faults.arm(fault, true));
        }
        Ok(self.shared.faults.arm(fault, false))
    }

    /// Returns the id that the next fault will get.
    pub fn next_fault_id(&self) -> FaultId {
        self.shared.faults.next_id()
    }

    /// Heals a fault and releases the messages that it holds.
    ///
    /// # Errors
    ///
    /// Returns an error if the fault does not exist or has already ended.
    pub fn heal(&self, id: FaultId) -> Result<(), FaultError> {
        self.shared.faults.heal(id)
    }

    /// Heals all faults.
    pub fn heal_all(&self) {
        for status in self.faults().iter().filter(|status| status.armed) {
            // The fault may have been exhausted in the meantime.
            let _ = self.heal(status.id);
        }
    }

    /// Returns all injected faults sorted by id, including those that have ended.
    pub fn faults(&self) -> Vec<FaultStatus> {
        self.shared.faults.statuses()
    }

    /// Returns the status of one fault.
    pub fn fault(&self, id: FaultId) -> Option<FaultStatus> {
        self.faults().into_iter().find(|status| status.id == id)
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.stop.send_replace(true);
        if let Some(thread) = self.thread.take() {
            // An error means that the thread panicked, which has already been reported.
            let _ = thread.join();
        }
    }
}
