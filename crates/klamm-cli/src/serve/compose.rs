//! Applies a Docker Compose file (`--compose`) or the variables of Kafka's images (`--from-env`) to
//! the server settings.

use klamm_common::Accepted;
use klamm_common::config::read_properties;
use klamm_import::compose::{
    Cluster, ContainerAccess, Listener, LogVolume, Options, SchemaRegistry, StringMap,
};
use klamm_server::{
    ListenerSpec, Properties, Server, ServerSettings, Setup, StartError, TopicSpec, TopologyOverrides, User,
};
use klamm_wire::KafkaVersion;

use super::Arguments;
use crate::errors::UsageError;

const LOOPBACK: &str = "127.0.0.1";

/// The configuration of Kafka containers.
pub(super) struct ContainerConfig {
    /// The compose file or the environment, as named in messages.
    source: String,
    cluster: Cluster,
}

impl ContainerConfig {
    /// Reads the compose files of `arguments`, or else the environment. Adds the options that a
    /// service gives to klamm's own image to `arguments`.
    pub(super) fn read(arguments: &mut Arguments, access: ContainerAccess) -> Result<Self, UsageError> {
        let mut options = options(&arguments.config);
        options.container_access = access;
        let (source, cluster) = match &arguments.compose[..] {
            files @ [first, ..] => {
                (first.display().to_string(), klamm_import::compose::from_compose_files(files, &options))
            }
            [] => ("environment".to_owned(), klamm_import::compose::from_environment(&options)),
        };
        let mut cluster = cluster.map_err(|error| UsageError(error.to_string()))?;
        for (name, value) in std::mem::take(&mut cluster.klamm_options) {
            let invalid = |reason: &dyn std::fmt::Display| {
                UsageError(format!("{source}: KLAMM_OPTS: {name}: {reason}"))
            };
            match name.as_str() {
                "--accept" => arguments.accept.push(value),
                "--in-memory" => arguments.in_memory = true,
                "--topic" => arguments.topic.push(value),
                "--user" => arguments.user.push(value.parse().map_err(|error| invalid(&error))?),
                "--secure" => {
                    _ = arguments.secure.get_or_insert(value.parse().map_err(|error| invalid(&error))?)
                }
                "--kafka-version" => _ = arguments.kafka_version.get_or_insert(value),
                "--legacy-behavior" => arguments.legacy_behavior.push(value),
                _ => cluster.warnings.push(format!("KLAMM_OPTS: {name} is ignored; pass it to klamm itself")),
            }
        }
        Self::new(source, cluster, arguments)
    }

    /// Fails if the cluster has a difference that `arguments` do not accept.
    pub(super) fn new(
        source: String,
        mut cluster: Cluster,
        arguments: &Arguments,
    ) -> Result<Self, UsageError> {
        let checked = arguments.accepted().check(&cluster.differences);
        checked.map_err(|reason| UsageError(format!("{source}: {reason}")))?;
        cluster.warnings.extend(cluster.differences.iter().map(|difference| difference.message.clone()));
        Ok(Self { source, cluster })
    }

    /// Returns whether the brokers' image has an older release than klamm can emulate.
    pub(super) fn has_unsupported_release(&self) -> bool {
        self.cluster.kafka_version.is_some_and(|version| version < (3, 3))
    }

    pub(super) const fn log_volume(&self) -> Option<&LogVolume> {
        self.cluster.log_volume.as_ref()
    }

    /// Returns the release that is closest to the one in the brokers' image, unless that is the
    /// newest.
    pub(super) fn kafka_version(&self) -> Option<KafkaVersion> {
        let (major, minor) = self.cluster.kafka_version?;
        let is_older = self.has_unsupported_release();
        let version =
            if is_older { Some(KafkaVersion::V3_3) } else { format!("{major}.{minor}").parse().ok() };
        version.filter(|version| *version != KafkaVersion::NEWEST)
    }

    /// Returns whether a listener keeps its address in the containers' network.
    pub(super) fn serves_containers(&self) -> bool {
        self.listeners().iter().any(|listener| listener.is_for_containers)
    }

    fn listeners(&self) -> &[Listener] {
        self.cluster.topology.as_ref().map_or(&[], |topology| &topology.listeners)
    }

    /// Returns the port on this machine of each port in the first broker's container.
    pub(super) fn container_ports(&self, server: &Server) -> serde_json::Map<String, serde_json::Value> {
        let ports = self.listeners().iter().filter_map(|Listener { name, container_port, .. }| {
            // The first listener is not among the additional ones.
            let additional =
                server.listeners().iter().find(|listener| listener.name.eq_ignore_ascii_case(name));
            let broker = additional.map_or_else(|| server.brokers(), |listener| &listener.brokers).first()?;
            Some((container_port.to_string(), broker.port.into()))
        });
        ports.collect()
    }

    pub(super) fn has_scripts(&self) -> bool {
        !self.cluster.scripts.is_empty()
    }

    /// Returns the setting that runs the scripts, and then creates those of `topics` that are
    /// missing.
    pub(super) fn setup(&self, topics: Vec<TopicSpec>, accepted: Accepted) -> Setup {
        super::setup::from_scripts(self.source.clone(), self.cluster.scripts.clone(), topics, accepted)
    }

    /// Returns the number of brokers, if the configuration determines it.
    pub(super) fn brokers(&self) -> Option<u16> {
        let topology = self.cluster.topology.as_ref()?;
        Some(u16::try_from(topology.services.len()).unwrap_or(u16::MAX))
    }

    /// Returns the Schema Registry of the compose file, or the reason why it cannot be served.
    pub(super) fn schema_registry(&self) -> Option<Result<&SchemaRegistry, String>> {
        let registry = self.cluster.schema_registry.as_ref()?;
        Some(registry.as_ref().map_err(|reason| format!("{}: {reason}", self.source)))
    }

    /// Applies the configuration to `settings`, and returns the warnings. The topics, users and
    /// listeners that are already in `settings` take precedence, and so does `given`.
    pub(super) fn apply(
        &self,
        settings: &mut ServerSettings,
        given: &TopologyOverrides,
    ) -> Result<Vec<String>, UsageError> {
        let cluster = &self.cluster;
        let mut warnings = cluster.warnings.clone();
        let notes = self.apply_properties(settings, given);
        let notes = notes.map_err(|reason| UsageError(format!("{}: {reason}", self.source)))?;
        warnings.extend(notes);
        if cluster.topology.is_some() && given.first_broker_id.is_none() && settings.broker_ids.is_empty() {
            warnings
                .push("the brokers keep the consecutive ids that they have in the data directory".to_owned());
        }
        // A container writes the id to its data directory itself.
        if settings.cluster_id.is_none() && cluster.container.is_none() {
            settings.cluster_id.clone_from(&cluster.cluster_id);
        }
        for (name, password) in &cluster.users {
            if !settings.users.iter().any(|user| user.name == *name) {
                settings.users.push(User { name: name.clone(), password: password.clone() });
            }
        }
        for topic in &cluster.topics {
            if !settings.topics.iter().any(|given| given.name == topic.name) {
                let (partitions, factor) =
                    (topic.partitions.unwrap_or(-1), topic.replication_factor.unwrap_or(-1));
                let spec = TopicSpec::new(&topic.name, partitions, factor);
                settings
                    .topics
                    .push(TopicSpec { config: topic.config.clone().into_iter().collect(), ..spec });
            }
        }
        Ok(warnings.iter().map(|warning| format!("{}: {warning}", self.source)).collect())
    }

    fn apply_properties(
        &self,
        settings: &mut ServerSettings,
        given: &TopologyOverrides,
    ) -> Result<Vec<String>, String> {
        let mut properties = known_properties(&self.cluster.properties)?;
        if let Some(container) = &self.cluster.container {
            let values = &self.cluster.properties;
            return super::container_listeners::apply(container, values, properties, settings, given)
                .map(Vec::from_iter);
        }
        let Some(topology) = &self.cluster.topology else {
            return settings
                .apply_properties(properties, given)
                .map(Vec::from_iter)
                .map_err(|error| error.to_string());
        };
        // The server validates the listeners' names and security. Their addresses are set below.
        let listeners = topology.listeners.iter().map(|listener| format!("{}://{LOOPBACK}:0", listener.name));
        properties
            .set("listeners", Vec::from_iter(listeners).join(","))
            .map_err(|error| error.to_string())?;
        let from_options = settings.listeners.clone();
        let free_ports = TopologyOverrides { port: Some(0), ..TopologyOverrides::default() };
        let notes = settings.apply_properties(properties, &free_ports).map_err(|error| error.to_string())?;

        settings.first_broker_id = given.first_broker_id.unwrap_or(topology.broker_ids[0]);
        if given.first_broker_id.is_none() && !has_renumbered_data(settings, &topology.broker_ids) {
            settings.broker_ids.clone_from(&topology.broker_ids);
        }
        let quorum_note = settings.apply_quorum(topology.voters, &topology.combined, given.roles);
        settings.racks.clone_from(&topology.racks);
        settings.listeners = from_options;
        let mut bound = Vec::new();
        for (at, listener) in topology.listeners.iter().enumerate() {
            let spec = listener_spec(listener, at == 0, self.serves_containers(), given);
            if let Some(port) =
                spec.ports.iter().find(|port| **port != 0 && bound.contains(&(spec.host.clone(), **port)))
            {
                return Err(format!(
                    "listener {} needs port {port} for containers, but this machine's clients use it too; publish \
                     another port, or give --host only the address that the containers use",
                    spec.name
                ));
            }
            bound.extend(spec.ports.iter().map(|port| (spec.host.clone(), *port)));
            if at == 0 {
                (settings.listener_name, settings.host, settings.advertise) =
                    (spec.name, spec.host, spec.advertise);
                (settings.port, settings.ports) = (spec.port, spec.ports);
            } else if !settings.listeners.iter().any(|given| given.name.eq_ignore_ascii_case(&spec.name)) {
                settings.listeners.push(spec);
            }
        }
        Ok(quorum_note.into_iter().chain(notes).collect())
    }

    /// Explains an error that this configuration caused during startup.
    pub(super) fn explain(&self, error: &StartError) -> Option<UsageError> {
        let reason = match error {
            StartError::Bind { address, source } if source.kind() == std::io::ErrorKind::AddrInUse => {
                let (topology, port) = (self.cluster.topology.as_ref()?, address.port());
                let brokers = topology
                    .listeners
                    .iter()
                    .flat_map(|listener| listener.ports.iter().zip(&topology.services));
                let registry =
                    self.cluster.schema_registry.iter().flatten().map(|it| (&it.port, &it.service));
                let (_, service) = brokers.chain(registry).find(|(published, _)| **published == port)?;
                format!(
                    "port {port} of service {service} is already in use; stop what uses it, such as the \
                     container (`docker compose stop {service}`), or use --port 0 to pick free ports"
                )
            }
            StartError::Settings(_) | StartError::Setup(_) => error.to_string(),
            _ => return None,
        };
        Some(UsageError(format!("{}: {reason}", self.source)))
    }
}

/// Returns whether the data directory is from a release that gave the brokers consecutive ids
/// instead of those in the compose file.
fn has_renumbered_data(settings: &ServerSettings, in_file: &[i32]) -> bool {
    let Some(dir) = &settings.data_dir else { return false };
    let has_data = |id: i32| dir.join(format!("{}{id}", klamm_server::NODE_DIR_PREFIX)).exists();
    settings.broker_nodes().iter().all(|id| has_data(id.0)) && !in_file.iter().all(|id| has_data(*id))
}

/// Returns the environment of the process, and the values of `--config`.
pub(super) fn options(overrides: &[String]) -> Options {
    let variables = std::env::vars_os()
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value.to_string_lossy().into_owned())));
    let mut options = Options::new(variables.collect(), parse_properties);
    let overrides = overrides.iter().filter_map(|pair| pair.split_once('='));
    options.overrides =
        overrides.map(|(key, value)| (key.trim().to_owned(), value.trim().to_owned())).collect();
    options
}

/// Returns the addresses of a listener. Unlike Docker, klamm binds other addresses than loopback
/// only if `--host` is given, and then only for the first listener, the published ones and those
/// for containers. If the cluster `serves_containers`, the others keep their advertised host.
fn listener_spec(
    listener: &Listener,
    is_first: bool,
    serves_containers: bool,
    given: &TopologyOverrides,
) -> ListenerSpec {
    let is_one_address = |host: &&str| !host.parse().is_ok_and(|ip: std::net::IpAddr| ip.is_unspecified());
    let host = given.host.as_deref().filter(|_| is_first || listener.is_published);
    let (host, advertise) = match serves_containers {
        true if listener.is_for_containers => (given.host.as_deref(), None),
        true => (host.filter(|host| !is_one_address(host)), None),
        // A listener that is bound to one address cannot be reached at another.
        false => (
            host,
            given
                .advertise
                .as_deref()
                .filter(|_| is_first || listener.is_published)
                .or_else(|| host.filter(is_one_address)),
        ),
    };
    let port = given.port.filter(|port| is_first || *port == 0);
    ListenerSpec {
        name: listener.name.clone(),
        host: host.unwrap_or(LOOPBACK).to_owned(),
        port: port.unwrap_or(0),
        ports: if port.is_some() { Vec::new() } else { listener.ports.clone() },
        advertise: Some(advertise.unwrap_or(&listener.advertised_host).to_owned()),
        advertised_port: None,
    }
}

/// Validates the properties. Unknown keys only cause a warning, because Kafka ignores them.
fn known_properties(values: &StringMap) -> Result<Properties, String> {
    let mut properties = Properties::default();
    for (key, value) in values {
        properties
            .set_if_known(key, value)
            .map_err(|error| format!("{error}; correct it, or override it with --config {key}=VALUE"))?;
    }
    Ok(properties)
}

fn parse_properties(bytes: &[u8]) -> Result<StringMap, String> {
    let entries = read_properties(bytes).map_err(|error| error.to_string())?;
    Ok(entries.into_iter().map(|entry| (entry.name, entry.value.trim().to_owned())).collect())
}
