//! Cluster configuration and startup.

use std::path::PathBuf;
use std::time::Duration;

use klamm_server::records::file::{self, RecordsFile, RecordsOption};
use klamm_server::{
    ClientSettings, Properties, Roles, SecurityProtocol, Server, ServerSettings, StartError, TopicSpec,
    TopologyOverrides, User,
};
use klamm_test_support::ReportMode;
use klamm_world::LinkSettings;

use crate::cluster::Cluster;
#[cfg(feature = "scenarios")]
use crate::scenario::ScenarioOptions;
use crate::server_handle::ServerHandle;
use crate::{Error, blocking};

/// A builder that configures and starts a cluster.
///
/// ```
/// use klamm::{Cluster, TopicSpec};
///
/// # fn main() -> Result<(), klamm::Error> {
/// let cluster = Cluster::builder()
///     .brokers(3)
///     .topic("orders", 6, 3)
///     .topic_spec(TopicSpec::new("accounts", 1, 3).config("cleanup.policy", "compact"))
///     .config("min.insync.replicas", "2")
///     .start_blocking()?; // or `.start().await?`
/// assert_eq!(cluster.bootstrap_servers().split(',').count(), 3);
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone, Default)]
#[must_use]
pub struct Builder {
    settings: ServerSettings,
    /// Topology settings, which override the server properties.
    topology: TopologyOverrides,
    /// The path of a `server.properties` file.
    properties: Option<PathBuf>,
    /// The additional listeners, which are parsed at startup.
    listeners: Vec<String>,
    /// The files of initial records, which are read at startup.
    records: Vec<RecordsOption>,
    secure: Option<SecurityProtocol>,
    report: Option<bool>,
    faults_may_not_fire: bool,
    #[cfg(feature = "scenarios")]
    pub(crate) scenario: ScenarioOptions,
}

impl Builder {
    /// Sets the number of brokers. The default is 3.
    ///
    /// Broker ids count up from 1, or from [`Builder::first_broker_id`].
    pub const fn brokers(mut self, brokers: u16) -> Self {
        self.settings.brokers = brokers;
        self.topology.brokers = Some(brokers);
        #[cfg(feature = "scenarios")]
        {
            self.scenario.given.brokers = Some(brokers);
        }
        self
    }

    /// Sets the id of the first broker, which must be at least 0. The other brokers get consecutive
    /// ids. The default is 1.
    pub const fn first_broker_id(mut self, id: i32) -> Self {
        self.topology.first_broker_id = Some(id);
        self
    }

    /// Sets the brokers' ids, such as `[11, 25, 27]`, and with them the number of brokers.
    pub fn broker_ids(mut self, ids: impl IntoIterator<Item = i32>) -> Self {
        self.settings.broker_ids = ids.into_iter().collect();
        let count = u16::try_from(self.settings.broker_ids.len()).unwrap_or(u16::MAX);
        self.brokers(count)
    }

    /// Makes the first brokers the controllers too, so that a broker's crash also ends its
    /// controller. Up to five brokers are voters, unless [`Builder::controllers`] sets their
    /// number.
    pub const fn combined(mut self) -> Self {
        self.topology.roles = Roles::Combined;
        self
    }

    /// Sets the number of controllers, which must be 1 or 3. The default is 1.
    ///
    /// Controller ids are 100, 101 and 102. If a broker has one of these ids, the controllers get
    /// the first ids after the brokers'.
    pub const fn controllers(mut self, controllers: u16) -> Self {
        self.settings.controllers = controllers;
        self.topology.controllers = Some(controllers);
        #[cfg(feature = "scenarios")]
        {
            self.scenario.given.controllers = Some(controllers);
        }
        self
    }

    /// Adds a topic to create at startup, with the given number of partitions and replication
    /// factor.
    pub fn topic(self, name: impl Into<String>, partitions: i32, replication: i16) -> Self {
        self.topic_spec(TopicSpec::new(name, partitions, replication))
    }

    /// Adds a topic with configs to create at startup.
    pub fn topic_spec(mut self, topic: TopicSpec) -> Self {
        self.settings.topics.push(topic);
        self
    }

    /// Sets a config of the topic that was added last, for `#[klamm::test]`.
    #[doc(hidden)]
    pub fn __last_topic_config(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        if let Some(topic) = self.settings.topics.last_mut() {
            topic.config.insert(key.into(), value.into());
        }
        self
    }

    /// Sets each broker's log directories (`log.dirs`). The paths are within the broker's own
    /// disk, for example `/disk1`.
    pub fn log_dirs<D: AsRef<str>>(self, dirs: impl IntoIterator<Item = D>) -> Self {
        let dirs: Vec<String> = dirs.into_iter().map(|dir| dir.as_ref().to_owned()).collect();
        self.config("log.dirs", dirs.join(","))
    }

    /// Loads an unmodified Kafka `server.properties` file.
    ///
    /// Other builder settings override the file. Its `node.id` and `listeners` apply to the first
    /// broker, and several combined voters give combined nodes. Properties that have no effect are
    /// logged as a `tracing` warning. A plugin that would reject or change requests fails the
    /// start, unless you [accept](Builder::accept) it.
    pub fn properties(mut self, file: impl Into<PathBuf>) -> Self {
        self.properties = Some(file.into());
        self
    }

    /// Starts the cluster without the plugin that a server property selects, such as
    /// `replica.selector.class`. klamm cannot load Java classes, so the start fails otherwise.
    pub fn accept(mut self, name: impl Into<String>) -> Self {
        self.settings.accepted.names.push(name.into());
        self
    }

    /// Sets a server property on every broker, using Kafka's name for it.
    ///
    /// If Kafka has no such property, startup fails with an error that suggests the closest name.
    pub fn config(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        self.settings.config.insert(key.into(), value.into());
        self
    }

    /// Sets the security protocol between clients and brokers.
    ///
    /// For TLS, the cluster generates its own certificate authority, which is persisted if
    /// [`Builder::data_dir`] is set. [`Cluster::client_config`] returns the matching client
    /// configuration.
    ///
    /// ```
    /// use klamm::Cluster;
    /// use klamm::security::SecurityProtocol;
    ///
    /// # fn main() -> Result<(), klamm::Error> {
    /// # #[cfg(feature = "tls")]
    /// # {
    /// let secured = Cluster::builder().secure(SecurityProtocol::SaslSsl);
    /// let cluster = secured.user("alice", "secret").start_blocking()?;
    /// let config = cluster.client_config("alice")?;
    /// assert!(config["ssl.ca.pem"].starts_with("-----BEGIN CERTIFICATE-----"));
    /// # }
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// With [`SecurityProtocol::Ssl`], users authenticate with client certificates (mutual TLS) and
    /// have principals such as `User:CN=alice`. If no user is configured, there is a single user
    /// named `client`, and brokers do not request a client certificate.
    ///
    /// TLS requires the `tls` feature. Without it, startup fails.
    pub const fn secure(mut self, protocol: SecurityProtocol) -> Self {
        self.secure = Some(protocol);
        self
    }

    /// Adds a user and requires clients to authenticate.
    ///
    /// The security protocol is `SASL_PLAINTEXT` unless [`Builder::secure`] sets another.
    /// [`Cluster::client_config`] returns the user's client configuration.
    ///
    /// ```
    /// # fn main() -> Result<(), klamm::Error> {
    /// let cluster = klamm::Cluster::builder().user("alice", "secret").start_blocking()?;
    /// let config = cluster.client_config("alice")?;
    /// assert_eq!(config["security.protocol"], "SASL_PLAINTEXT");
    /// # Ok(())
    /// # }
    /// ```
    pub fn user(mut self, name: impl Into<String>, password: impl Into<String>) -> Self {
        self.settings.users.push(User { name: name.into(), password: password.into() });
        self
    }

    /// Shortens the clients' waits for pending fetches, heartbeats and members that were never
    /// closed, which can hide bugs that depend on them. `KLAMM_FAST` overrides this, and
    /// explorations ignore it.
    pub const fn fast(mut self) -> Self {
        self.settings.fast = true;
        self
    }

    /// Sets the Kafka release to emulate, such as `3.6`, including its APIs, features, defaults and
    /// behavior. The default is the latest release.
    ///
    /// If klamm has no profile for the release, startup fails with an error that suggests the
    /// closest supported one.
    pub fn kafka_version(mut self, version: impl Into<String>) -> Self {
        self.settings.kafka_version = Some(version.into());
        self
    }

    /// Turns one legacy replication or controller behavior on or off, regardless of the Kafka
    /// release. For example, `elr=off` disables eligible leader replicas, and `truncate_to_hw`
    /// enables the old truncation to the high watermark.
    ///
    /// If the name is unknown, startup fails with an error that suggests the closest name.
    pub fn legacy_behavior(mut self, switch: impl Into<String>) -> Self {
        self.settings.legacy_behaviors.push(switch.into());
        self
    }

    /// Sets the brokers' racks, in order of broker id.
    pub fn racks<R: Into<String>>(mut self, racks: impl IntoIterator<Item = R>) -> Self {
        self.topology.racks = racks.into_iter().map(Into::into).collect();
        self
    }

    /// Stores the logs in a directory, in Kafka's file layout. By default, logs are kept in memory.
    pub fn data_dir(mut self, path: impl Into<PathBuf>) -> Self {
        self.settings.data_dir = Some(path.into());
        self
    }

    /// Starts a Schema Registry on a free port. [`Cluster::schema_registry_url`] returns its
    /// address.
    ///
    /// This requires the `schema-registry` feature. Without it, startup fails.
    pub fn schema_registry(mut self) -> Self {
        self.settings.schema_registry.get_or_insert_default();
        self
    }

    /// Like [`Builder::schema_registry`], and registers the `.avsc`, `.proto` and `.json` files in
    /// a directory at startup and after each reset.
    pub fn schemas(mut self, directory: impl Into<PathBuf>) -> Self {
        self.settings.schema_registry.get_or_insert_default().schemas = Some(directory.into());
        self
    }

    /// Loads a file's records into a topic at startup and after each reset. The file has plain
    /// lines, or the JSON of `klamm consume --json` or `kcat -J`. A topic that is not declared is
    /// created with `default.replication.factor` replicas if you set that, or else with up to
    /// three.
    ///
    /// `"orders:values"` or `"orders:dump"` as the topic states the format, instead of guessing it.
    pub fn records(mut self, topic: &str, file: impl Into<PathBuf>) -> Self {
        self.records.push(RecordsOption::new(topic, file.into()));
        self
    }

    /// Counts the age of [loaded records](Builder::records) from their timestamps, as Kafka does,
    /// so that retention deletes old ones. By default, their age counts from the first start.
    pub const fn expire_by_timestamp(mut self) -> Self {
        self.settings.expire_by_timestamp = true;
        self
    }

    /// Records the run to a file, which [`klamm_server::replay_world`] can replay.
    pub fn record(mut self, path: impl Into<PathBuf>) -> Self {
        self.settings.record = Some(path.into());
        self
    }

    /// Enables or disables the failure report.
    ///
    /// If the test panics or returns a [`TestError`](crate::TestError) while it owns this cluster,
    /// klamm writes the cluster's history to `klamm-report/NAME.html`, where `NAME` is the test's
    /// name.
    ///
    /// For the report and for [`Cluster::findings`], the cluster keeps up to 32 MiB of client
    /// requests in memory. `report(false)` and `KLAMM_REPORT=0` disable that too.
    ///
    /// If this method is not called, the environment variable `KLAMM_REPORT` (`1` or `0`) decides.
    /// If that is unset, reports are enabled when `CI` is set. `KLAMM_REPORT_DIR` changes the
    /// output directory.
    pub const fn report(mut self, report: bool) -> Self {
        self.report = Some(report);
        self
    }

    /// Sets the first broker's port. The other brokers use the following ports. By default, each
    /// broker binds any free port.
    pub const fn port(mut self, port: u16) -> Self {
        self.topology.port = Some(port);
        self
    }

    /// Sets the first controller's port. The other controllers use the following ports. By default,
    /// each controller binds any free port, as it does with 0.
    ///
    /// The controllers accept clients without TLS or SASL. If the first listener is secured, their
    /// ports are closed unless you call this.
    pub const fn controller_port(mut self, port: u16) -> Self {
        self.settings.controller_port = port;
        self.settings.requests_controller_listener = true;
        self
    }

    /// Sets the address to listen on. The default is 127.0.0.1.
    pub fn host(mut self, host: impl Into<String>) -> Self {
        self.topology.host = Some(host.into());
        self
    }

    /// Sets the host that brokers advertise to clients. The default is the listen address.
    pub fn advertise(mut self, host: impl Into<String>) -> Self {
        self.topology.advertise = Some(host.into());
        self
    }

    /// Adds a listener to every broker: `NAME=HOST:PORT`, optionally followed by `@HOST[:PORT]` to
    /// advertise another address. Port 0 picks free ports. [`Cluster::listener`] returns its
    /// addresses.
    pub fn listener(mut self, listener: impl Into<String>) -> Self {
        self.listeners.push(listener.into());
        self
    }

    /// Sets the network latency between nodes. The default is zero.
    pub const fn latency(mut self, latency: Duration) -> Self {
        self.settings.link = LinkSettings { latency, jitter: self.settings.link.jitter };
        self
    }

    /// Sets the maximum random delay that is added to the latency of each message. The delay is
    /// uniformly distributed.
    pub const fn jitter(mut self, jitter: Duration) -> Self {
        self.settings.link = LinkSettings { latency: self.settings.link.latency, jitter };
        self
    }

    /// Sets the seed for all of the cluster's random choices. The default is the value of
    /// `KLAMM_SEED`, or else a random seed, which a failed test prints.
    pub const fn seed(mut self, seed: u64) -> Self {
        self.settings.seed = Some(seed);
        self
    }

    /// Retains the latest `events` trace events for [`World::trace`](klamm_world::World::trace).
    pub const fn trace(mut self, events: usize) -> Self {
        self.settings.trace_capacity = events;
        self
    }

    /// Fails the test if an injected fault never fired, because such a fault tested nothing. This
    /// is the default, and the opposite of [`Builder::faults_may_not_fire`].
    ///
    /// The faults are checked when the cluster is dropped, reset or restored. The message has the
    /// source line that injected each of them, and never replaces the test's own panic or error.
    /// Faults marked with [`may_not_fire`](crate::fault::FaultHandle::may_not_fire) are exempt.
    pub const fn faults_must_fire(mut self) -> Self {
        self.faults_may_not_fire = false;
        self
    }

    /// Lets a test pass although some of its faults never fired.
    pub const fn faults_may_not_fire(mut self) -> Self {
        self.faults_may_not_fire = true;
        self
    }

    /// Sets how long startup waits for all brokers and topics to be ready. The default is 30
    /// seconds.
    pub const fn start_timeout(mut self, timeout: Duration) -> Self {
        self.settings.start_timeout = timeout;
        self
    }

    /// Starts the cluster. Returns once all brokers are unfenced and all topics have leaders.
    ///
    /// # Errors
    ///
    /// Returns an error if the configuration is invalid, a port is in use, or the cluster does not
    /// become ready.
    pub async fn start(self) -> Result<Cluster, Error> {
        let (settings, into_handle) = self.prepare()?;
        Ok(Cluster::new(into_handle(Server::start_async(settings).await?)))
    }

    /// Like [`Builder::start`], but blocks and returns a cluster with blocking methods.
    ///
    /// # Errors
    ///
    /// See [`Builder::start`].
    pub fn start_blocking(self) -> Result<blocking::Cluster, Error> {
        let (settings, into_handle) = self.prepare()?;
        Ok(blocking::Cluster { inner: Cluster::new(into_handle(Server::start(settings)?)) })
    }

    pub(crate) fn report_mode(&self) -> ReportMode {
        ReportMode::resolve(self.report)
    }

    /// Returns the secrets of this process and of the cluster's settings.
    #[cfg(feature = "explore")]
    pub(crate) fn secrets(&self) -> klamm_common::secrets::Redactor {
        let mut secrets = klamm_server::process_secrets();
        secrets.learn_config(&self.settings.config);
        for user in &self.settings.users {
            secrets.learn(&user.password);
        }
        secrets
    }

    /// Makes the cluster part of the explored run with this directory.
    #[cfg(feature = "explore")]
    pub(crate) fn explored_in(mut self, dir: &std::path::Path) -> Self {
        self.settings.explore_dir = Some(dir.to_owned());
        self
    }

    /// Returns the server settings, and a closure that wraps the started server in a
    /// `ServerHandle`.
    #[cfg_attr(not(feature = "scenarios"), expect(unused_mut, reason = "only a scenario changes it"))]
    fn prepare(mut self) -> Result<(ServerSettings, impl FnOnce(Server) -> ServerHandle), StartError> {
        let faults_must_fire = !self.faults_may_not_fire;
        let mode = self.report_mode();
        #[cfg(feature = "scenarios")]
        let scenario = self.scenario.load(&self.settings)?;
        let (mut settings, clients) = self.settings()?;
        settings.keep_recording |= mode != ReportMode::Off;
        // An exploration reports the failures of its runs.
        let mode = if settings.explore_dir.is_some() { ReportMode::Off } else { mode };
        Ok((settings.clone(), move |server| {
            let mut handle = ServerHandle::new(server, settings, clients, mode, faults_must_fire);
            #[cfg(feature = "scenarios")]
            {
                handle.steps.scenario = scenario;
            }
            handle
        }))
    }

    /// Resolves the server settings and each user's client configuration.
    fn settings(self) -> Result<(ServerSettings, Vec<ClientSettings>), StartError> {
        let mut settings = self.settings;
        for listener in &self.listeners {
            settings.listeners.push(listener.parse().map_err(StartError::Settings)?);
        }
        let mut files = Vec::new();
        for option in &self.records {
            files.push(RecordsFile::read(option).map_err(StartError::Settings)?);
        }
        settings.loaded_topics = self.records.iter().map(|option| option.topic.clone()).collect();
        settings.records = (!files.is_empty()).then(|| file::initial(files));
        let mut properties = match &self.properties {
            Some(file) => Properties::read(file)?,
            None => Properties::default(),
        };
        for (key, value) in std::mem::take(&mut settings.config) {
            properties.set(key, value).map_err(|error| StartError::Settings(error.to_string()))?;
        }
        if let Some(notes) = settings.apply_properties(properties, &self.topology)? {
            tracing::warn!("server properties: {notes}");
        }
        settings.check_data_dir()?;
        if self.topology.roles == Roles::Combined && settings.combined.is_empty() {
            settings.combine_roles(self.topology.controllers)?;
        }
        #[cfg(feature = "scenarios")]
        let scenario_topics = self.scenario.apply(&mut settings, &self.topology, self.secure.is_some())?;
        #[cfg(not(feature = "scenarios"))]
        let scenario_topics: Vec<&str> = Vec::new();
        for option in self.records.iter().filter(|option| !scenario_topics.contains(&&*option.topic)) {
            if settings.topics.iter().all(|topic| topic.name != option.topic) {
                let replication = settings.declared_replication_factor();
                settings.topics.push(TopicSpec::new(&option.topic, -1, replication));
            }
        }
        let needs_default_sasl = !settings.users.is_empty() && settings.is_unauthenticated();
        let secure = self.secure.or_else(|| needs_default_sasl.then_some(SecurityProtocol::SaslPlaintext));
        let secure_dir = settings.data_dir.as_ref().map(|dir| dir.join(klamm_server::SECURE_DIR));
        let clients = match secure {
            Some(protocol) => settings.secure(protocol, secure_dir.as_deref())?,
            None => settings.clients(),
        };
        Ok((settings, clients))
    }
}
