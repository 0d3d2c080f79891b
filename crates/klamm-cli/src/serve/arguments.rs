//! The arguments of `klamm serve`, and their conversion to server settings.

use std::path::PathBuf;

use clap::{Arg, Args};
use klamm_common::Accepted;
use klamm_import::compose::ContainerAccess;
use klamm_import::logs::Topology;
use klamm_scenario_live::application::{GivenTopology, apply_header};
use klamm_server::records::file::RecordsOption;
use klamm_server::{
    ListenerSpec, Properties, Roles, SecurityProtocol, ServerSettings, StartError, TopologyOverrides, User,
};
use klamm_sorted::SortedSet;

use super::clients::ClientConfigs;
use super::compose::ContainerConfig;
use super::scenario::ScenarioOptions;
use super::schema_registry::{self, SchemaRegistryOptions};
use super::{set_default_replication, topic};
use crate::errors::UsageError;
use crate::help::{Group, HelpLayout as _};

/// The headings of `--help`.
pub(crate) const OPTION_GROUPS: &[Group] = &[
    Group {
        heading: "Cluster",
        members: &[
            "brokers",
            "controllers",
            "cluster_id",
            "kafka_version",
            "legacy_behavior",
            "config",
            "properties",
            "compose",
            "from_env",
            "accept",
            "fast",
        ],
    },
    Group {
        heading: "Topology",
        members: &["first_broker_id", "broker_ids", "racks", "combined", "dedicated_controllers"],
    },
    Group {
        heading: "Listeners",
        members: &[
            "port",
            "controller_port",
            "host",
            "advertise",
            "listener",
            #[cfg(feature = "http")]
            "http",
            "control",
            "allow_host",
        ],
    },
    Group {
        heading: "Topics and storage",
        members: &[
            "topic",
            "records",
            "expire_by_timestamp",
            "start_offset",
            "data_dir",
            "in_memory",
            "max_memory",
        ],
    },
    Group {
        heading: "Import",
        members: &["import", "import_frozen", "import_topics", "import_without_security"],
    },
    Group { heading: "Scenario", members: &["scenario", "variant", "rename_topic", "rename_group"] },
    Group { heading: "Schema Registry", members: &["schema_registry", "schemas", "exclude_schemas"] },
    Group { heading: "Security", members: &["user", "secure", "secure_dir"] },
    Group {
        heading: "Recording",
        members: &[
            "record",
            "trace",
            "trace_file",
            #[cfg(feature = "http")]
            "report",
        ],
    },
];

/// The options that `-h` shows.
const MAIN_OPTIONS: &[&str] = &[
    "brokers",
    "config",
    "compose",
    "port",
    #[cfg(feature = "http")]
    "http",
    "topic",
    "data_dir",
];

/// Start a cluster and run it until Ctrl-C or SIGTERM
#[derive(Args)]
#[command(option_groups = OPTION_GROUPS)]
#[command(main_options = MAIN_OPTIONS)]
#[command(examples = &[
    "klamm serve --topic orders:6:3            # 6 partitions with 3 replicas each",
    "klamm serve --compose docker-compose.yml  # its Kafka services, without Docker",
])]
pub(crate) struct Arguments {
    /// Number of brokers [default: 3]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=1000))]
    #[arg(default_value_if("from_env", "true", "1"))]
    brokers: Option<u16>,
    /// Number of controllers: 1, or 3 for a quorum that tolerates one failure [default: 1]
    ///
    /// With --combined, this is the number of brokers that are voters, from 1 to 5.
    #[arg(long)]
    controllers: Option<u16>,
    /// Make up to five brokers the controllers too, so that a broker's crash also ends its
    /// controller
    #[arg(long)]
    pub(super) combined: bool,
    /// Run the controllers as nodes of their own, even if a properties file, a compose file or an
    /// imported cluster has combined nodes
    #[arg(long, conflicts_with_all = ["combined", "scenario"])]
    pub(super) dedicated_controllers: bool,
    /// Comma-separated ids of the brokers, such as 11,25,27
    #[arg(long, value_name = "ID,…", value_delimiter = ',', value_parser = broker_id)]
    #[arg(conflicts_with_all = ["first_broker_id", "compose", "from_env"])]
    broker_ids: Vec<i32>,
    /// Id of the first broker; further brokers get consecutive ids [default: 1]
    #[arg(long, value_name = "ID", value_parser = clap::value_parser!(i32).range(0..))]
    pub(super) first_broker_id: Option<i32>,
    /// Cluster id to report to clients [default: random]
    #[arg(long, value_name = "ID", conflicts_with_all = ["data_dir", "control"])]
    #[arg(value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub(super) cluster_id: Option<String>,
    /// Comma-separated rack ids, assigned to the brokers in order
    #[arg(long, value_name = "RACK,…", value_delimiter = ',')]
    pub(super) racks: Vec<String>,
    /// Port of the first broker [default: 9092]
    ///
    /// Further brokers use consecutive ports. With 0, each uses a free port.
    #[arg(long)]
    pub(super) port: Option<u16>,
    /// Port of the first controller; further controllers use consecutive ports. With 0, each uses a
    /// free port [default: 0]
    ///
    /// The controllers accept clients without TLS or SASL. If the first listener is secured, their
    /// ports are closed by default.
    #[arg(long, value_name = "PORT")]
    pub(super) controller_port: Option<u16>,
    /// Address to listen on [default: 127.0.0.1]
    #[arg(long)]
    pub(super) host: Option<String>,
    /// Host name advertised to clients [default: the listen address]
    #[arg(long, value_name = "HOST")]
    pub(super) advertise: Option<String>,
    /// Add a listener to every broker. PORT is the first broker's; further brokers use consecutive
    /// ports. Append @HOST or @HOST:PORT to advertise a different address. Can be repeated
    #[arg(long, value_name = "NAME=HOST:PORT[@HOST[:PORT]]", conflicts_with = "control")]
    pub(super) listener: Vec<ListenerSpec>,
    /// Add a SASL user; can be repeated. If no listener is configured for SASL, this enables it on
    /// the brokers' first listener
    #[arg(long, value_name = "NAME:PASSWORD", conflicts_with = "control")]
    pub(super) user: Vec<User>,
    /// Security protocol of the brokers' first listener: ssl, sasl_plaintext or sasl_ssl. klamm
    /// generates the certificates and a directory of client configuration files [default:
    /// plaintext, or sasl_plaintext with --user]
    #[arg(long, value_name = "PROTOCOL", conflicts_with = "control")]
    pub(super) secure: Option<SecurityProtocol>,
    /// Directory for the generated CA and client configuration files [default: `secure` in the data
    /// directory, or a temporary directory that is deleted on exit]
    #[arg(long, value_name = "DIR")]
    pub(super) secure_dir: Option<PathBuf>,
    /// Create a topic: NAME, NAME:PARTITIONS or NAME:PARTITIONS:REPLICATION
    ///
    /// REPLICATION defaults to default.replication.factor if that is set, or else to 3, and to at
    /// most the number of brokers. Append :KEY=VALUE,… for its configuration. Can be repeated.
    #[arg(long, value_name = "SPEC")]
    pub(super) topic: Vec<String>,
    /// Load a file's records into a topic
    ///
    /// They are loaded at the start and after a reset. The file has plain lines, or the JSON of
    /// `klamm consume --json` or `kcat -J`. TOPIC:values=FILE and TOPIC:dump=FILE state which.
    /// TOPIC:offsets=FILE keeps a dump's offsets and gaps. Can be repeated.
    #[arg(long, value_name = "TOPIC=FILE")]
    pub(crate) records: Vec<RecordsOption>,
    /// Count the age of loaded and imported records and commits from their timestamps
    ///
    /// Old ones then expire soon after the start, as on Kafka. By default, their age counts from
    /// the first start.
    #[arg(long)]
    expire_by_timestamp: bool,
    /// Start the empty partitions of a topic at this offset; can be repeated
    #[arg(long, value_name = "TOPIC=OFFSET", value_parser = start_offset)]
    start_offset: Vec<(String, i64)>,
    #[command(flatten)]
    pub(super) import: super::import::ImportOptions,
    /// Whether the caller writes the records, so that only their topics are created.
    #[arg(skip)]
    pub(crate) feeds_records: bool,
    /// Called after each entry of an explored run's journal.
    #[arg(skip)]
    pub(crate) on_journal_entry: Option<fn()>,
    #[command(flatten)]
    pub(super) schema_registry: SchemaRegistryOptions,
    #[command(flatten)]
    pub(crate) scenario: ScenarioOptions,
    /// Kafka `server.properties` file to load; other options override it
    #[arg(long, value_name = "FILE")]
    pub(super) properties: Option<PathBuf>,
    /// Start the Kafka services of a Docker Compose file, without Docker
    ///
    /// The file provides the brokers, settings, topics and published ports. Can be repeated to
    /// merge files, or name a project's directory.
    #[arg(long, value_name = "FILE")]
    #[arg(conflicts_with_all = ["brokers", "controllers", "racks", "properties", "control"])]
    pub(super) compose: Vec<PathBuf>,
    /// Configure one broker from the KAFKA_* and KAFKA_CFG_* environment variables, as Kafka's
    /// container images do
    #[arg(long, conflicts_with_all = ["compose", "properties"])]
    pub(super) from_env: bool,
    /// Start despite a difference from the configuration; can be repeated
    ///
    /// The error of the start has the name: the property of a plugin, the service of an init script
    /// that is not applied, or kafka-version for another release than the image's.
    #[arg(long, value_name = "NAME")]
    pub(super) accept: Vec<String>,
    /// The environment variable that these options come from.
    #[arg(skip)]
    pub(super) variable: Option<&'static str>,
    /// Set a server property; can be repeated
    #[arg(long, value_name = "KEY=VALUE")]
    pub(super) config: Vec<String>,
    /// Kafka release to emulate, such as 3.6, including its APIs, features, defaults and behavior
    /// [default: the latest, 4.4]
    #[arg(long, value_name = "VERSION")]
    pub(super) kafka_version: Option<String>,
    /// Turn one behavior of an older Kafka release on or off: NAME, NAME=on or NAME=off; can be
    /// repeated
    #[arg(long, value_name = "NAME")]
    pub(super) legacy_behavior: Vec<String>,
    /// Shorten the clients' waits
    ///
    /// These are the waits for pending fetches, heartbeats and members that were never closed.
    /// KLAMM_FAST=1 or KLAMM_FAST=0 overrides this.
    #[arg(long, conflicts_with = "control")]
    pub(super) fast: bool,
    /// Store the logs in this directory, in Kafka's layout [default: in memory]
    #[arg(long, value_name = "DIR")]
    pub(super) data_dir: Option<PathBuf>,
    /// Keep the logs in memory, even if the compose file has them on a volume
    #[arg(long, conflicts_with = "data_dir")]
    pub(super) in_memory: bool,
    /// Limit the memory of the process, such as 512M or 2G. At the limit, the brokers' in-memory
    /// disks are full, and each broker stops at its next write [default: no limit]
    #[arg(long, value_name = "SIZE", value_parser = super::size::size, conflicts_with = "data_dir")]
    pub(super) max_memory: Option<u64>,
    /// Record the run to this file, for `klamm replay`
    #[arg(long, value_name = "FILE")]
    pub(super) record: Option<PathBuf>,
    /// Print trace events to stderr as they occur
    #[arg(long)]
    pub(super) trace: bool,
    /// Write trace events to this file, for `klamm trace`
    #[arg(long, value_name = "FILE")]
    pub(super) trace_file: Option<PathBuf>,
    /// Let `klamm scenario run --scenario-server` reset and control the cluster through this
    /// loopback port, or HOST:PORT; 0 picks a free port
    #[arg(long = "scenario-port", value_name = "PORT")]
    #[arg(conflicts_with_all = ["data_dir", "record", "trace", "trace_file"])]
    pub(super) control: Option<String>,
    /// Serve the web UI and the HTTP control API on this loopback port
    ///
    /// HOST:PORT selects another address. 0 picks a free port.
    #[cfg(feature = "http")]
    #[arg(long, value_name = "PORT", conflicts_with = "control")]
    pub(super) http: Option<String>,
    /// Whether a free port may replace that of `http`, because the user has not chosen it.
    #[cfg(feature = "http")]
    #[arg(skip)]
    pub(super) is_default_http: bool,
    #[command(flatten)]
    pub(super) allowed_hosts: super::AllowedHosts,
    /// Keep a recording of up to 32 MiB in memory, for `GET /v1/findings` and for the HTML report
    /// of `POST /v1/report`
    #[cfg(feature = "http")]
    #[arg(long, requires = "http")]
    pub(super) report: bool,
    /// Exit when the parent process exits, so that a crashed test does not leave the cluster
    /// running. A test's cluster keeps no data for the volume of a compose file
    #[arg(long)]
    pub(super) exit_with_parent: bool,
    /// Shut down gracefully when standard input is closed; replaces SIGTERM on Windows
    #[arg(long)]
    pub(crate) exit_with_stdin: bool,
    /// Print the startup information as one line of JSON
    #[arg(long)]
    pub(crate) json: bool,
    /// A note on where the data of a compose file's volume is.
    #[arg(skip)]
    pub(super) storage_note: Option<String>,
    /// The configuration of the container that klamm runs in, or of compose files that have been
    /// read.
    #[arg(skip)]
    pub(super) container: Option<ContainerConfig>,
}

impl Arguments {
    /// Returns the number of brokers, unless a compose file has its own.
    pub(crate) fn brokers(&self) -> u16 {
        let of_scenario = self
            .scenario
            .loaded
            .as_ref()
            .and_then(|scenario| scenario.cluster().brokers.len().try_into().ok());
        let listed = self.broker_ids.len().try_into().ok().filter(|count| *count > 0);
        self.brokers.or(listed).or(of_scenario).unwrap_or(3)
    }

    /// Returns the differences that `--accept` names.
    pub(super) fn accepted(&self) -> Accepted {
        Accepted { names: self.accept.clone(), variable: self.variable }
    }

    const fn roles(&self) -> Roles {
        match (self.combined, self.dedicated_controllers) {
            (true, _) => Roles::Combined,
            (_, true) => Roles::Dedicated,
            _ => Roles::AsConfigured,
        }
    }

    fn check_node_counts(&self) -> Result<(), UsageError> {
        let (listed, brokers) = (self.broker_ids.len(), self.brokers());
        if listed > 0 && listed != usize::from(brokers) {
            let option = if self.import.import.is_empty() { "--broker-ids" } else { "--import" };
            return Err(UsageError(format!(
                "the number of brokers is {listed} by {option}, but --brokers is {brokers}"
            )));
        }
        match self.controllers {
            Some(count) if !self.combined && !matches!(count, 1 | 3) => Err(UsageError(format!(
                "invalid --controllers {count}: must be 1 or 3, unless --combined is set"
            ))),
            _ => Ok(()),
        }
    }

    /// Returns the topology that an import has stored in the data directory, unless the options
    /// select other brokers.
    fn resumed_topology(&self) -> Result<Option<Topology>, UsageError> {
        let Some(dir) = &self.data_dir else { return Ok(None) };
        let stored = Topology::read(dir).map_err(|error| UsageError(format!("--data-dir: {error:#}")))?;
        Ok(stored.filter(|stored| {
            let has_same_count =
                self.brokers.is_none_or(|count| usize::from(count) == stored.broker_ids().len());
            let has_same_first = self.first_broker_id.is_none();
            self.scenario.loaded.is_none()
                && (!self.broker_ids.is_empty() || (has_same_count && has_same_first))
        }))
    }

    /// Reads the configuration that `--compose` or `--from-env` selects.
    pub(super) fn container_config(&mut self) -> Result<Option<ContainerConfig>, UsageError> {
        if self.container.is_some() {
            return Ok(self.container.take());
        }
        if self.compose.is_empty() && !self.from_env {
            return Ok(None);
        }
        let access = self.advertise.clone().map_or(ContainerAccess::None, ContainerAccess::Host);
        ContainerConfig::read(self, access).map(Some)
    }

    /// Reads the compose files now instead of when the cluster starts.
    pub(crate) fn read_container_config(&mut self) -> Result<(), UsageError> {
        self.container = self.container_config()?;
        Ok(())
    }

    /// Builds the server settings. Also returns the warnings about the configuration.
    pub(super) fn settings(
        mut self,
        default_port: u16,
        containers: Option<&ContainerConfig>,
    ) -> Result<(ServerSettings, Option<ClientConfigs>, Vec<String>), UsageError> {
        let usage_error = |error: StartError| UsageError(error.to_string());
        let mut properties = match &self.properties {
            Some(file) => Properties::read(file).map_err(usage_error)?,
            None => Properties::default(),
        };
        for pair in &self.config {
            set(&mut properties, pair)?;
        }
        let mut import = self.import.scan(self.data_dir.as_deref())?;
        let (roles, accepted) = (self.roles(), self.accepted());
        let keeps_quorum = roles == Roles::AsConfigured && self.controllers.is_none();
        let stored: Option<Topology> = match &mut import {
            Some(import) => Some(import.topology(keeps_quorum)),
            None if containers.is_none() => self.resumed_topology()?,
            None => None,
        };
        if let Some(stored) = &stored {
            if self.broker_ids.is_empty() {
                self.broker_ids = stored.broker_ids();
            }
            if self.racks.is_empty() {
                self.racks = stored.racks(&self.broker_ids);
            }
        }
        self.check_node_counts()?;
        if self.racks.len() > usize::from(self.brokers()) {
            let (racks, brokers) = (self.racks.len(), self.brokers());
            return Err(UsageError(format!("--racks lists {racks} racks, but --brokers is {brokers}")));
        }
        let brokers = containers.and_then(ContainerConfig::brokers).unwrap_or_else(|| self.brokers());
        let topics = self.topic.iter().map(|spec| topic(spec, brokers)).collect::<Result<_, _>>()?;
        let has_http = self.has_http();
        let has_broker_count = self.brokers.is_some() || !self.broker_ids.is_empty();
        let mut settings = ServerSettings {
            brokers,
            controllers: self.controllers.unwrap_or(1),
            broker_ids: self.broker_ids,
            start_offsets: self.start_offset.into_iter().collect(),
            port: default_port,
            controller_port: self.controller_port.unwrap_or(0),
            requests_controller_listener: self.controller_port.is_some(),
            listeners: self.listener,
            users: self.user,
            topics,
            accepted,
            kafka_version: self.kafka_version,
            fast: self.fast,
            legacy_behaviors: self.legacy_behavior,
            data_dir: self.data_dir,
            cluster_id: self.cluster_id,
            record: self.record,
            trace_from_start: self.trace || self.trace_file.is_some(),
            // The control API queries these events.
            trace_capacity: if has_http { 1 << 16 } else { 0 },
            ..ServerSettings::default()
        };
        #[cfg(feature = "http")]
        {
            settings.keep_recording = self.report;
        }
        let topology = TopologyOverrides {
            host: self.host,
            advertise: self.advertise,
            port: self.port,
            first_broker_id: self.first_broker_id,
            racks: self.racks.iter().map(|rack| rack.trim().to_owned()).collect(),
            brokers: has_broker_count.then_some(brokers),
            controllers: self.controllers,
            roles,
        };
        let mut warnings = match containers {
            // Its properties include those of `--config`.
            Some(containers) => containers.apply(&mut settings, &topology)?,
            None => {
                let notes = settings.apply_properties(properties, &topology).map_err(usage_error)?;
                Vec::from_iter(notes.map(|notes| format!("server properties: {notes}")))
            }
        };
        warnings.extend(self.storage_note);
        settings.check_data_dir().map_err(usage_error)?;
        if self.combined && settings.combined.is_empty() {
            settings.combine_roles(self.controllers).map_err(usage_error)?;
        }
        if let Some(stored) = &stored {
            stored.apply(&mut settings, keeps_quorum);
        }
        let mut scenario_topics: Vec<&str> = Vec::new();
        if let Some(scenario) = &self.scenario.loaded {
            let given = GivenTopology {
                brokers: self.brokers,
                controllers: self.controllers,
                first_broker_id: self.first_broker_id,
                is_secured: self.secure.is_some(),
            };
            apply_header(scenario, given, &mut settings).map_err(UsageError)?;
            scenario_topics = scenario.topics();
        }
        let unspecified = self
            .records
            .iter()
            .map(|option| &option.topic)
            .filter(|name| !scenario_topics.contains(&name.as_str()))
            .filter(|name| settings.topics.iter().all(|topic| topic.name != **name));
        let unspecified =
            SortedSet::from_iter(unspecified).into_iter().map(|name| topic(name, settings.brokers));
        let mut unspecified = unspecified.collect::<Result<Vec<_>, _>>()?;
        let factor = settings.declared_replication_factor();
        set_default_replication(&mut unspecified, factor);
        // The topics of a compose file come after those of `--topic`, and have Kafka's defaults.
        set_default_replication(&mut settings.topics[..self.topic.len()], factor);
        match containers.filter(|containers| containers.has_scripts()) {
            Some(containers) => {
                settings.setup = Some(containers.setup(unspecified, settings.accepted.clone()))
            }
            None => settings.topics.extend(unspecified),
        }
        settings.on_journal_entry = self.on_journal_entry;
        if self.feeds_records
            && let Some(option) = self.records.iter().find(|option| option.keeps_offsets())
        {
            return Err(UsageError(format!(
                "--records: records that are fed to a service cannot keep their offsets; use {0}:dump with --start-offset {0}=OFFSET",
                option.topic
            )));
        }
        settings.loaded_topics = self.records.iter().map(|option| option.topic.clone()).collect();
        settings.expire_by_timestamp = self.expire_by_timestamp;
        if !self.records.is_empty() && !self.feeds_records {
            let files = self
                .records
                .iter()
                .map(klamm_explore::supervisor::application::read_records)
                .collect::<Result<_, _>>()?;
            settings.records = Some(klamm_server::records::file::initial(files));
        }
        // `--user` implies SASL if no listener is configured for it.
        let implies_sasl = !settings.users.is_empty() && settings.is_unauthenticated();
        let secure = self.secure.or_else(|| implies_sasl.then_some(SecurityProtocol::SaslPlaintext));
        let keystore_config = self.config.iter().find(|pair| pair.contains("ssl.keystore."));
        if let (Some(protocol), Some(keystore_config)) =
            (secure.filter(|protocol| protocol.has_tls()), keystore_config)
        {
            let (key, name) = (keystore_config.split('=').next().unwrap_or_default(), protocol.name());
            return Err(UsageError(format!(
                "--secure generates certificates, which conflicts with {key}; to use your own, \
                 replace --secure with --config listeners={name}://:9092"
            )));
        }
        let has_allowed_hosts = !self.allowed_hosts.allow_host.is_empty();
        let context = schema_registry::Context {
            allowed_hosts: self.allowed_hosts.allow_host,
            has_free_ports: self.port == Some(0),
            is_secured_by_options: secure.is_some(),
        };
        warnings.extend(self.schema_registry.apply(&mut settings, containers, context)?);
        if has_allowed_hosts && !has_http && settings.schema_registry.is_none() {
            return Err(UsageError("--allow-host requires --http or a Schema Registry".to_owned()));
        }
        let secured = match secure {
            Some(protocol) => Some(ClientConfigs::create(&mut settings, protocol, self.secure_dir)?),
            None if self.secure_dir.is_some() => {
                let message =
                    "--secure-dir is set, but no files are generated; remove it, or add --secure PROTOCOL";
                return Err(UsageError(message.to_owned()));
            }
            None => None,
        };
        if let Some(import) = import {
            warnings.extend(super::import::load(import, &mut settings)?);
        }
        Ok((settings, secured, warnings))
    }
}

impl Arguments {
    /// Rejects the options that `klamm studio` cannot honor, and enables the console's findings.
    #[cfg(feature = "http")]
    pub(crate) fn for_studio(self) -> Result<Self, UsageError> {
        let conflict = "--scenario-port cannot be used with the web UI; use klamm serve instead";
        if self.control.is_some() {
            Err(UsageError(conflict.to_owned()))
        } else {
            // A browser keeps the course's progress for one port, which links include too.
            let is_default_http = self.http.is_none();
            let http = self.http.or_else(|| Some("8192".to_owned()));
            Ok(Self { report: true, http, is_default_http, ..self })
        }
    }

    /// Returns whether the control API is served.
    const fn has_http(&self) -> bool {
        cfg_select! {
            feature = "http" => self.http.is_some(),
            _ => false,
        }
    }
}

/// Changes the help of `--port` for a command that uses free ports by default.
pub(crate) fn with_free_ports(port: Arg) -> Arg {
    let summary = "Port of the first broker [default: free ports]";
    port.help(summary).long_help(format!("{summary}\n\nFurther brokers use consecutive ports."))
}

fn broker_id(text: &str) -> Result<i32, &'static str> {
    text.trim().parse().ok().filter(|id| *id >= 0).ok_or("expected a broker id, which is a number from 0")
}

fn start_offset(text: &str) -> Result<(String, i64), &'static str> {
    let parsed =
        text.split_once('=').and_then(|(topic, offset)| Some((topic.to_owned(), offset.parse().ok()?)));
    parsed.filter(|(_, offset)| *offset >= 0).ok_or("expected TOPIC=OFFSET, such as orders=3000000000")
}

/// Parses `key=value` and sets the property.
fn set(properties: &mut Properties, pair: &str) -> Result<(), UsageError> {
    let Some((key, value)) = pair.split_once('=') else {
        return Err(UsageError(format!("invalid --config {pair:?}: expected KEY=VALUE")));
    };
    properties.set(key.trim(), value.trim()).map_err(|error| UsageError(error.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_and_validates_a_config_argument() {
        let mut expected = Properties::default();
        expected.set("min.insync.replicas", "2").unwrap();
        let mut properties = Properties::default();
        set(&mut properties, " min.insync.replicas = 2 ").unwrap();
        assert_eq!(properties, expected);
        let error = |pair| set(&mut Properties::default(), pair).unwrap_err().0;
        assert_eq!(error("nonsense"), "invalid --config \"nonsense\": expected KEY=VALUE");
        assert_eq!(
            error("min.insync.replica=2"),
            "unknown config key min.insync.replica; did you mean min.insync.replicas?"
        );
        assert_eq!(
            error("min.insync.replicas=0"),
            "Invalid value 0 for configuration min.insync.replicas: Value must be at least 1"
        );
    }
}
