//! A running cluster with TCP listeners: its state, addresses and inspection. The submodules add
//! the other methods of [`Server`].

mod admin;
mod clear;
mod clock;
mod explore;
pub(crate) mod fail_over;
mod faults;
pub(crate) mod maintenance;
mod new_address;
mod nodes;
pub(crate) mod produce;
mod recording;
pub(crate) mod records;
pub(crate) mod restore;
mod scopes;
pub(crate) mod setup;
mod shutdown;
mod start;
pub(crate) mod tasks;
pub(crate) mod waits;

use std::fs::File;
use std::sync::Arc;
use std::time::{Duration, Instant};

use klamm_common::NodeId;
use klamm_world::{PartitionStatus, World};
use parking_lot::Mutex;
use socket2::Socket;
use tokio::sync::{mpsc, watch};
use tokio::time::{sleep, timeout};

use self::new_address::Endpoints;
pub use self::nodes::NodeError;
#[cfg(doc)]
use crate::ServerSettings;
use crate::config::sasl_config::{self, User};
use crate::config::secure_mode::ClientCertificates;
use crate::driver::Driver;
use crate::net::added_controller::ControllerListenerFactory;
use crate::net::endpoint::{BrokerEndpoint, Listener, to_bootstrap_servers};
use crate::net::listener::ListenerConfig;
use crate::recording::trace::TraceStream;
use crate::runtime::{self, enter};
use crate::schema_registry::HostedRegistry;

/// The longest time between two evaluations of a caller's condition.
const RECHECK_INTERVAL: Duration = Duration::from_millis(10);

/// A running cluster. Dropping it closes every listener and connection, and waits until its ports
/// and files are released.
#[derive(Debug)]
pub struct Server {
    core: Core,
    /// Closes when the server's last task has finished.
    tasks_done: Mutex<mpsc::Receiver<()>>,
    /// A trace subscription from startup, kept until `trace` is first called.
    startup_trace: Mutex<Option<TraceStream>>,
}

/// State shared by a server's tasks and handles.
#[derive(Debug)]
struct Core {
    driver: Arc<Driver>,
    endpoints: Endpoints,
    /// The settings of the brokers' first listener.
    first_listener: ListenerConfig,
    listeners: Vec<Listener>,
    /// The security protocol of the first listener.
    protocol: &'static str,
    /// The users of the first listener, or `None` if it does not require SASL.
    users: Option<Vec<User>>,
    /// The SASL mechanism for the first listener.
    mechanism: &'static str,
    /// The first user's certificates, if the brokers use a generated CA.
    certificates: Option<ClientCertificates>,
    /// For each listener, its node and whether it is accepting connections.
    is_listening: Mutex<Vec<(NodeId, watch::Receiver<bool>)>>,
    /// Opens the listeners of nodes that are added later, or get a new address.
    controller_listeners: ControllerListenerFactory,
    schema_registry: Option<Arc<HostedRegistry>>,
    /// Stops the background tasks.
    stop: watch::Sender<bool>,
    on_disk: bool,
    /// The lock that keeps other clusters out of the data directory.
    data_dir_lock: Mutex<Option<File>>,
    /// Reservations that hold the nodes' ports until the server is dropped.
    ports: Mutex<Vec<Arc<Socket>>>,
}

impl Server {
    /// Returns the brokers' endpoints, sorted by id.
    pub fn brokers(&self) -> &[BrokerEndpoint] {
        self.core.endpoints.current()
    }

    /// Returns the brokers' endpoints as a `bootstrap.servers` value.
    pub fn bootstrap_servers(&self) -> String {
        to_bootstrap_servers(self.brokers())
    }

    /// Returns the `security.protocol` of the brokers' first listener, such as `SASL_PLAINTEXT`.
    pub fn protocol(&self) -> &'static str {
        self.core.protocol
    }

    /// Returns the [`ServerSettings::users`] of the brokers' first listener, or `None` if it does
    /// not require SASL.
    pub fn users(&self) -> Option<&[User]> {
        self.core.users.as_deref()
    }

    /// Returns the `sasl.mechanism` for an additional listener, or for the first listener if
    /// `listener` is `None`. Prefers `PLAIN` if it is enabled.
    pub fn mechanism(&self, listener: Option<&Listener>) -> &'static str {
        listener.map_or(self.core.mechanism, |listener| {
            self.inspect(|world| sasl_config::mechanism(&world.settings().config, &listener.name))
        })
    }

    /// Returns the certificates of the first of [`ServerSettings::users`], if
    /// [`ServerSettings::secure`] generated the brokers' certificates.
    pub fn certificates(&self) -> Option<&ClientCertificates> {
        self.core.certificates.as_ref()
    }

    /// Returns the controllers' endpoints as a `bootstrap.controllers` value. It is empty if their
    /// listener is closed.
    pub fn bootstrap_controllers(&self) -> String {
        if !self.core.controller_listeners.is_enabled {
            return String::new();
        }
        self.inspect(|world| world.settings().bootstrap_controllers())
    }

    /// Returns the additional listeners ([`ServerSettings::listeners`]).
    pub fn listeners(&self) -> &[Listener] {
        &self.core.listeners
    }

    /// Returns the Schema Registry, if the cluster has one.
    #[cfg(feature = "schema-registry")]
    pub fn schema_registry(&self) -> Option<&HostedRegistry> {
        self.core.schema_registry.as_deref()
    }

    /// Returns the URL of the Schema Registry, if the cluster has one.
    pub fn schema_registry_url(&self) -> Option<&str> {
        self.core.schema_registry.as_deref().map(HostedRegistry::url)
    }

    pub(crate) fn schema_registry_port(&self) -> Option<u16> {
        self.core.schema_registry.as_deref().map(HostedRegistry::port)
    }

    /// Calls `f` with the world. The cluster is blocked meanwhile, so `f` should be quick. It may
    /// call the methods that only read; the others panic.
    pub fn inspect<T>(&self, f: impl FnOnce(&World) -> T) -> T {
        self.core.driver.read(|state| f(&state.world))
    }

    /// Returns whether the current thread has locked the cluster, as in [`Server::inspect`].
    pub fn is_locked_by_this_thread(&self) -> bool {
        self.core.driver.is_locked_by_this_thread()
    }

    /// Returns `true` if another thread locks the cluster for all of `timeout`, as a closure that
    /// hangs in [`Server::inspect`] does.
    pub fn stays_locked(&self, timeout: Duration) -> bool {
        self.core.driver.stays_locked(timeout)
    }

    /// Returns the seed of the cluster's random choices.
    pub fn seed(&self) -> u64 {
        self.inspect(|world| world.settings().seed)
    }

    /// Runs `work`, which may call this server, on a thread that may block.
    pub async fn run_blocking<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> T {
        self.core.driver.assert_unlocked();
        runtime::run_blocking(work).await
    }

    /// Returns a partition's state according to the controller and to each replica.
    pub fn partition(&self, topic: &str, partition: i32) -> Option<PartitionStatus> {
        self.inspect(|world| world.partition(topic, partition))
    }

    /// Waits until `condition`, which is called as by [`Server::inspect`], returns `Some`. It is
    /// evaluated immediately, after every change, and periodically in case it depends on something
    /// else. Returns `None` if `deadline` of real time passes first.
    pub async fn wait_for<T>(
        &self,
        deadline: Duration,
        mut condition: impl FnMut(&World) -> Option<T>,
    ) -> Option<T> {
        let started = Instant::now();
        let mut changes = self.core.driver.changes();
        let result = async {
            loop {
                changes.mark_unchanged();
                let (checked_at, result) = (Instant::now(), self.inspect(&mut condition));
                let remaining = deadline.saturating_sub(started.elapsed());
                if result.is_some() || remaining.is_zero() {
                    return result;
                }
                // A slow condition has blocked the cluster, which needs time to catch up.
                if checked_at.elapsed() > RECHECK_INTERVAL {
                    sleep(RECHECK_INTERVAL.min(remaining)).await;
                } else {
                    let _ = timeout(RECHECK_INTERVAL.min(remaining), changes.changed()).await;
                }
            }
        };
        enter(result).await
    }

    /// Returns the reason that the cluster has stopped, if it has.
    pub fn stop_reason(&self) -> Option<String> {
        self.core.driver.read(|state| state.dead().map(str::to_owned))
    }

    /// Returns the controllers' node ids.
    pub fn controllers(&self) -> Vec<i32> {
        self.core.controllers().iter().map(|id| id.0).collect()
    }
}
