//! Server settings and startup errors.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::str::FromStr;
use std::sync::mpsc::Sender;
use std::time::Duration;

use klamm_common::config::{broker, declared_replication_factor};
use klamm_common::{Accepted, NodeId, WallTime};
use klamm_sorted::SortedMap;
pub use klamm_types::TopicSpec;
use klamm_types::{Error, ErrorKind};
use klamm_world::LinkSettings;

use crate::config::initial_state::InitialState;
use crate::config::sasl_config::{PLAINTEXT, User};
use crate::config::schema_registry::SchemaRegistrySettings;
use crate::net::endpoint::BrokerEndpoint;
use crate::recording::mirror::MirrorMessage;
use crate::server::Server;
use crate::server::records::InitialRecords;
use crate::server::setup::Setup;
use crate::storage::initial_disks::InitialDisks;

/// The settings for starting a [`Server`].
#[derive(Debug, Clone)]
pub struct ServerSettings {
    /// The number of brokers.
    pub brokers: u16,
    /// The first broker's node id, which must not be negative. Further brokers get consecutive ids.
    pub first_broker_id: i32,
    /// The ids of the first brokers, which replace `first_broker_id`. Further brokers continue
    /// after the highest.
    pub broker_ids: Vec<i32>,
    /// The number of controllers, which is 1 or 3 without combined nodes. Their node ids start at
    /// 100, or after the brokers' ids if the two would overlap.
    pub controllers: u16,
    /// The brokers in whose processes the first controllers run.
    pub combined: Vec<NodeId>,
    /// The address that listeners bind to.
    pub host: String,
    /// The host advertised to clients. Defaults to `host`.
    pub advertise: Option<String>,
    /// The first broker's port. Further brokers use consecutive ports. With 0, each uses a free
    /// port.
    pub port: u16,
    /// Explicit broker ports, in order. Brokers beyond the end of the list use `port`.
    pub ports: Vec<u16>,
    /// The first controller's port. Further controllers use consecutive ports. With 0, each uses a
    /// free port.
    pub controller_port: u16,
    /// Whether the user has asked for the controllers' plaintext listener. Otherwise it stays
    /// closed if the first listener is secured.
    pub requests_controller_listener: bool,
    /// Explicit controller ports, in order. Controllers beyond the end of the list use
    /// `controller_port`.
    pub controller_ports: Vec<u16>,
    /// The name of the listener at `host`. A listener requires SASL if it is named
    /// `SASL_PLAINTEXT`, or `listener.security.protocol.map` maps it to that.
    pub listener_name: String,
    /// The users of the SASL listeners. If there are users but no SASL listener, the listener at
    /// `host` becomes one.
    pub users: Vec<User>,
    /// The CA that issued the brokers' certificates, set by [`ServerSettings::secure`].
    #[cfg(feature = "authority")]
    pub generated_ca: Option<std::sync::Arc<crate::config::certificates::GeneratedCa>>,
    /// Listeners of each broker in addition to the one at `host`.
    pub listeners: Vec<ListenerSpec>,
    /// Topics to create during startup.
    pub topics: Vec<TopicSpec>,
    /// Requests to send once the topics exist.
    pub setup: Option<Setup>,
    /// The offset at which the partitions of a topic start, unless they have records.
    pub start_offsets: SortedMap<String, i64>,
    /// Records to append after that.
    pub records: Option<InitialRecords>,
    /// The topics that get records from a file or from [`Self::initial_disks`]. The age of those
    /// records counts from the start, unless the data directory already has records of the topic.
    pub loaded_topics: Vec<String>,
    /// Whether the age of loaded and imported records and commits counts from their timestamps
    /// instead.
    pub expire_by_timestamp: bool,
    /// The Schema Registry to serve, if any. It requires the `schema-registry` feature.
    pub schema_registry: Option<SchemaRegistrySettings>,
    /// Server properties, the same for every node.
    pub config: SortedMap<String, String>,
    /// The differences from the user's configuration with which the cluster may start.
    pub accepted: Accepted,
    /// The Kafka release to emulate, such as `3.6`. Defaults to the latest.
    pub kafka_version: Option<String>,
    /// Whether to shorten the waits of clients that the broker controls. `KLAMM_FAST` overrides it.
    pub fast: bool,
    /// Overrides of that release's behavior: `NAME=on`, `NAME=off`, or `NAME` for the legacy
    /// behavior.
    pub legacy_behaviors: Vec<String>,
    /// The brokers' racks, in order. An empty string means no rack, and brokers beyond the end of
    /// the list have none.
    pub racks: Vec<String>,
    /// The directory for the logs, with one subdirectory per node. If `None`, logs are kept in
    /// memory.
    ///
    /// A directory that was written with different settings is reused. A warning is logged for each
    /// setting that has no effect on it, and an incompatible start is rejected.
    pub data_dir: Option<PathBuf>,
    /// The in-memory disks with which the nodes start, instead of empty ones.
    pub initial_disks: Option<InitialDisks>,
    /// The state that belongs to those disks, or to the data directory.
    pub initial_state: InitialState,
    /// The cluster id, unless the data directory already has one. Defaults to one derived from
    /// [`Self::seed`], or else to a random one.
    pub cluster_id: Option<String>,
    /// A file to record every input to.
    pub record: Option<PathBuf>,
    /// The directory of the explored run that this cluster belongs to. Defaults to the one that
    /// `KLAMM_EXPLORE_DIR` names.
    pub explore_dir: Option<PathBuf>,
    /// Called after each entry of that run's journal has been written. It must not block.
    pub on_journal_entry: Option<fn()>,
    /// Whether to keep a size-limited recording in memory, for [`Server::recording`]. Not available
    /// if the run starts with existing data.
    pub keep_recording: bool,
    /// The seed of all random streams. Defaults to `KLAMM_SEED`, or else to a random seed.
    pub seed: Option<u64>,
    /// The settings of the network links between nodes.
    pub link: LinkSettings,
    /// The number of trace events to buffer. 0 disables the buffer.
    pub trace_capacity: usize,
    /// Whether the first call to [`Server::trace`](crate::Server::trace) receives all events since
    /// startup.
    pub trace_from_start: bool,
    /// The wall-clock time at cluster time zero. Defaults to the real time.
    pub wall_epoch: Option<WallTime>,
    /// Whether the cluster clock starts paused. Startup advances it only as far as needed, so the
    /// same settings always produce the same start.
    pub paused: bool,
    /// A channel that receives every input as it happens; see [`Mirror`](crate::Mirror). Only for
    /// in-memory clusters.
    pub mirror: Option<Sender<MirrorMessage>>,
    /// Timeout for the cluster to become ready.
    pub start_timeout: Duration,
}

impl Default for ServerSettings {
    fn default() -> Self {
        Self {
            brokers: 3,
            first_broker_id: 1,
            controllers: 1,
            broker_ids: Vec::new(),
            combined: Vec::new(),
            initial_disks: None,
            initial_state: InitialState::default(),
            start_offsets: SortedMap::new(),
            host: "127.0.0.1".to_owned(),
            advertise: None,
            port: 0,
            ports: Vec::new(),
            controller_port: 0,
            requests_controller_listener: false,
            controller_ports: Vec::new(),
            listener_name: PLAINTEXT.to_owned(),
            users: Vec::new(),
            #[cfg(feature = "authority")]
            generated_ca: None,
            listeners: Vec::new(),
            topics: Vec::new(),
            setup: None,
            records: None,
            loaded_topics: Vec::new(),
            expire_by_timestamp: false,
            schema_registry: None,
            config: SortedMap::new(),
            accepted: Accepted::default(),
            kafka_version: None,
            fast: false,
            legacy_behaviors: Vec::new(),
            racks: Vec::new(),
            data_dir: None,
            cluster_id: None,
            record: None,
            explore_dir: None,
            on_journal_entry: None,
            keep_recording: false,
            seed: None,
            link: LinkSettings::default(),
            trace_capacity: 0,
            trace_from_start: false,
            wall_epoch: None,
            paused: false,
            mirror: None,
            start_timeout: Duration::from_secs(30),
        }
    }
}

impl ServerSettings {
    /// Returns the replication factor for a topic that is declared without one. Call this after the
    /// server properties have been applied.
    pub fn declared_replication_factor(&self) -> i16 {
        let configured = self.config.get(broker::DEFAULT_REPLICATION_FACTOR.name());
        declared_replication_factor(configured.map(String::as_str), self.brokers.into())
    }

    /// Returns these settings with the ports that `server` is using.
    #[must_use]
    pub fn with_ports_of(mut self, server: &Server) -> Self {
        let ports = |brokers: &[BrokerEndpoint]| brokers.iter().map(|endpoint| endpoint.port).collect();
        self.ports = ports(server.brokers());
        self.controller_ports = server.inspect(|world| {
            let port_of = |controller| Some(world.settings().controller_addresses.get(controller)?.port);
            world.settings().controllers.iter().filter_map(port_of).collect()
        });
        if let (Some(registry), Some(port)) = (&mut self.schema_registry, server.schema_registry_port()) {
            registry.port = port;
        }
        for (spec, listener) in self.listeners.iter_mut().zip(server.listeners()) {
            // Otherwise the advertised ports differ from the bound ones.
            if spec.advertised_port.is_none() {
                spec.ports = ports(&listener.brokers);
            }
        }
        self
    }

    /// Returns the reason why a cluster with these settings cannot be reset, if there is one.
    pub fn reset_blocker(&self) -> Option<String> {
        let files = |path: &PathBuf| format!("its logs are stored in the data directory {}", path.display());
        let record =
            || Some(format!("its whole run is being recorded to {}", self.record.as_ref()?.display()));
        let trace = || self.trace_from_start.then(|| "its whole trace is being written out".to_owned());
        self.data_dir.as_ref().map(files).or_else(record).or_else(trace)
    }
}

/// An additional listener on every broker. Clients that connect to it receive the brokers'
/// addresses for that listener.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListenerSpec {
    pub name: String,
    /// The address to bind.
    pub host: String,
    /// The first broker's port. Further brokers use consecutive ports. With 0, each uses a free
    /// port.
    pub port: u16,
    /// Explicit broker ports, in order. Brokers beyond the end of the list use `port`.
    pub ports: Vec<u16>,
    /// The host advertised to clients. Defaults to `host`.
    pub advertise: Option<String>,
    /// The first broker's advertised port. Further brokers use consecutive ports. Defaults to the
    /// bound ports.
    pub advertised_port: Option<u16>,
}

impl FromStr for ListenerSpec {
    type Err = String;

    /// Parses `NAME=HOST:PORT` or `NAME=HOST:PORT@ADVERTISED`, where `ADVERTISED` is `HOST` or
    /// `HOST:PORT`.
    fn from_str(text: &str) -> Result<Self, String> {
        let invalid = || {
            "expected NAME=HOST:PORT, optionally followed by @HOST or @HOST:PORT to advertise another \
             address, such as outside=0.0.0.0:19092@localhost"
                .to_owned()
        };
        let strip_brackets = |host: &str| host.trim_start_matches('[').trim_end_matches(']').to_owned();
        let address = |text: &str| {
            let (host, port) = text.rsplit_once(':')?;
            let is_valid_host = !host.is_empty() && (!host.contains(':') || host.ends_with(']'));
            Some((strip_brackets(host), port.parse().ok().filter(|_| is_valid_host)?))
        };
        let (name, rest) = text.split_once('=').filter(|(name, _)| !name.is_empty()).ok_or_else(invalid)?;
        let (at, advertised) =
            rest.split_once('@').map_or((rest, None), |(at, advertised)| (at, Some(advertised)));
        let (host, port) = address(at).ok_or_else(invalid)?;
        let (advertise, advertised_port) = match advertised {
            None => (None, None),
            Some(advertised) => match address(advertised) {
                Some((host, port)) => (Some(host), Some(port)),
                None => (Some(strip_brackets(advertised)), None),
            },
        };
        if advertised_port == Some(0) {
            return Err("the advertised port must not be 0".to_owned());
        }
        Ok(Self { name: name.to_owned(), host, port, ports: Vec::new(), advertise, advertised_port })
    }
}

/// An error that prevented a cluster from starting. The user can fix each of them.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The settings are inconsistent, or invalid by Kafka's rules.
    #[error("{0}")]
    Settings(String),
    /// A listener's host name does not resolve.
    #[error("cannot listen on {host}: {source}")]
    Host {
        /// The configured host.
        host: String,
        /// The underlying error.
        source: io::Error,
    },
    /// A listener's address is in use, or does not belong to this machine.
    #[error("cannot listen on {address}: {source}")]
    Bind {
        /// The address that could not be bound.
        address: SocketAddr,
        /// The underlying error.
        source: io::Error,
    },
    /// The data directory cannot be used.
    #[error("cannot use the data directory {}: {source}", path.display())]
    DataDir {
        /// The data directory.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The recording cannot be written.
    #[error("cannot record to {}: {source}", path.display())]
    Record {
        /// The recording file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// A node failed to start.
    #[error("node {node} did not start: {message}")]
    Node {
        /// The node id.
        node: i32,
        /// The node's error message.
        message: String,
    },
    /// An initial topic or record was not accepted.
    #[error(transparent)]
    Setup(#[from] Error),
    /// The cluster did not become ready in time.
    #[error("the cluster was not ready after {after:?}: {state}")]
    NotReady {
        /// The timeout that expired.
        after: Duration,
        /// The cluster's state at that time.
        state: String,
    },
}

impl From<StartError> for Error {
    fn from(error: StartError) -> Self {
        match error {
            StartError::Setup(error) => error,
            StartError::NotReady { after, .. } => Self::Timeout { after, state: error.to_string() },
            _ => Self::new(ErrorKind::StartFailed, error),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_listener_specs() {
        let read = |text: &str| {
            let spec: ListenerSpec = text.parse().ok()?;
            Some((spec.name, spec.host, spec.port, spec.advertise, spec.advertised_port))
        };
        let listener = |host: &str, port, advertised: Option<&str>, advertised_port| {
            Some(("a".to_owned(), host.to_owned(), port, advertised.map(str::to_owned), advertised_port))
        };
        for (text, expected) in [
            ("a=0.0.0.0:1", listener("0.0.0.0", 1, None, None)),
            ("a=0.0.0.0:1@b", listener("0.0.0.0", 1, Some("b"), None)),
            ("a=[::]:0@b:2", listener("::", 0, Some("b"), Some(2))),
            ("a=[::]:0@[::1]:2", listener("::", 0, Some("::1"), Some(2))),
            ("a=[::]:0@[::1]", listener("::", 0, Some("::1"), None)),
        ] {
            assert_eq!(read(text), expected, "{text}");
        }
        for text in ["", "a", "a=", "a=b", "=b:1", "a=:1", "a=b:x", "a=b:70000", "a=::1:5", "a=b:1@c:0"] {
            assert_eq!(read(text), None, "{text}");
        }
    }
}
