//! A running cluster with TCP listeners.

mod nodes;

use std::fs::File;
use std::hash::{BuildHasher, RandomState};
use std::io;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use klamm_common::{Address, NodeId, Timestamp, TraceEvent, WallTime};
use klamm_metadata::Acl;
use klamm_world::fault::ClusterFault;
use klamm_world::{Command, Fault, FaultError, FaultId, Input, PartitionStatus, World, WorldSettings};
use parking_lot::Mutex;
use socket2::Socket;
use tokio::runtime::Handle;
use tokio::sync::{mpsc, watch};
use tokio::time::timeout;

use crate::admin;
use crate::clock::Clock;
use crate::config::resolve_settings::{
    broker_specs, controllers, hide_tls_secrets, limits, profile, properties,
};
use crate::config::sasl_config::{self, User};
use crate::config::secure_mode::ClientCertificates;
use crate::config::settings::{ServerSettings, StartError, TopicSpec};
use crate::driver::{Driver, State};
#[cfg(feature = "oauth")]
use crate::jwks;
use crate::net::added_controller::ControllerListenerFactory;
use crate::net::advertised_addresses::AdvertisedAddresses;
use crate::net::bind::{bind, bind_controllers, bind_extra_listeners, resolve_bind_and_advertised};
use crate::net::connection::Limits;
use crate::net::endpoint::{self, BrokerEndpoint, Listener, to_bootstrap_servers};
use crate::net::listener::{self, ListenerConfig, Listening, Port};
use crate::net::tls::Keyring;
use crate::recording::mirror::InputPublisher;
use crate::recording::network_capture::NetworkCapture;
use crate::recording::recorder::{FileRecorder, MemoryRecorder, NoRecording};
use crate::recording::trace::TraceStream;
use crate::runtime::{self, block_on, enter};
use crate::storage::data_dir::DataDir;
use crate::storage::data_dir_compatibility;
use crate::topics;

/// Time that a dropped server waits for its tasks to finish, in real time.
const TEARDOWN_TIMEOUT: Duration = Duration::from_secs(5);

/// An error from stopping or starting a node.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NodeError {
    /// The cluster has no node with this id.
    #[error("node {0} does not exist")]
    Unknown(i32),
    /// The node failed to restart.
    #[error("node {node} did not start: {message}")]
    Failed {
        /// The node id.
        node: i32,
        /// The node's error message.
        message: String,
    },
    /// The cluster has stopped or has had a fatal error.
    #[error("the cluster is no longer running: {0}")]
    Dead(String),
}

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
    endpoints: Vec<BrokerEndpoint>,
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
    /// Opens the listeners of controllers that are added later.
    controller_listeners: ControllerListenerFactory,
    /// Stops the background tasks.
    stop: watch::Sender<bool>,
    on_disk: bool,
    /// The lock that keeps other clusters out of the data directory.
    _data_dir: Option<File>,
    /// Reservations that hold the nodes' ports until the server is dropped.
    ports: Mutex<Vec<Arc<Socket>>>,
}

impl Server {
    /// Starts a cluster. Returns once its listeners accept connections, every broker is unfenced
    /// and the topics exist.
    ///
    /// Blocks for a few milliseconds. It can be called from any thread, inside or outside a
    /// runtime.
    ///
    /// # Errors
    ///
    /// Returns an error if the settings are invalid, an address is in use, or the cluster does not
    /// become ready.
    pub fn start(settings: ServerSettings) -> Result<Self, StartError> {
        block_on(Self::start_inner(settings))
    }

    /// The async version of [`Server::start`]. It works on any runtime.
    ///
    /// # Errors
    ///
    /// See [`Server::start`].
    pub async fn start_async(settings: ServerSettings) -> Result<Self, StartError> {
        enter(Self::start_inner(settings)).await
    }

    async fn start_inner(mut settings: ServerSettings) -> Result<Self, StartError> {
        let mut config = properties(&settings)?;
        sasl_config::prepare(&mut settings, &mut config)?;
        #[cfg(feature = "oauth")]
        let jwks_sources = sasl_config::jwks_sources(&settings, &config)?;
        let (kafka_version, eras) = profile(&settings)?;
        let limits = limits(&config, kafka_version);
        let controllers = controllers(&settings)?;
        let (endpoints, bound): (Vec<_>, Vec<_>) = bind(&settings)?.into_iter().unzip();
        let extra = bind_extra_listeners(&settings)?;
        let quorum = bind_controllers(&settings, &controllers)?;
        let (ip, host) = resolve_bind_and_advertised(&settings.host, settings.advertise.as_deref())?;
        let address = |at: &BrokerEndpoint| Address { host: at.host.clone().into(), port: at.port };
        let seed = settings.seed.unwrap_or_else(random_seed);
        let mut data_dir = settings.data_dir.as_deref().map(|path| DataDir::open(path, seed)).transpose()?;
        if let (Some(path), Some(dir)) = (&settings.record, &data_dir)
            && !dir.is_new()
        {
            let source = io::Error::other(
                "the data directory is not empty, and a run that starts with existing data cannot be \
                 replayed",
            );
            return Err(StartError::Record { path: path.clone(), source });
        }
        let metadata_end = match &mut data_dir {
            Some(dir) => data_dir_compatibility::open_existing(
                dir,
                &settings,
                (kafka_version, eras),
                &controllers,
                &mut config,
            )?,
            None => 0,
        };
        let mechanism = sasl_config::mechanism(&config, &settings.listener_name);
        let names = || extra.iter().map(|(listener, _)| &*listener.name).chain([&*settings.listener_name]);
        let with_tls: Vec<_> = names().filter(|name| sasl_config::has_tls(&config, name)).collect();
        let brokers: Vec<_> = endpoints.iter().map(|endpoint| NodeId(endpoint.id)).collect();
        #[cfg_attr(
            not(feature = "authority"),
            expect(unused_mut, reason = "only the `authority` feature mutates it")
        )]
        let mut keyring = Keyring::read(&config, &with_tls, &brokers)?;
        #[cfg(feature = "authority")]
        if let Some(ca) = &settings.generated_ca {
            keyring.follow_cluster_clock(ca, &brokers);
        }
        #[cfg(feature = "authority")]
        let certificates = settings.generated_ca.as_ref().map(|ca| ca.client.clone());
        #[cfg(not(feature = "authority"))]
        let certificates = None;
        let keyring = Arc::new(keyring);
        let listener_config = |listener: &str| ListenerConfig {
            advertised: None,
            sasl_listener: sasl_config::listener_requires_sasl(&config, listener)
                .then(|| listener.to_owned().into()),
            listener: listener.to_owned().into(),
            has_tls: with_tls.contains(&listener),
            keyring: keyring.clone(),
        };
        let protocol = sasl_config::client_protocol(&config, &settings.listener_name);
        let protocols: Vec<_> =
            extra.iter().map(|(at, _)| sasl_config::client_protocol(&config, &at.name)).collect();
        let first = listener_config(&settings.listener_name);
        let extra_configs: Vec<_> =
            extra.iter().map(|(listener, _)| listener_config(&listener.name)).collect();
        hide_tls_secrets(&mut config);
        sasl_config::complete_protocol_map(&mut config, names());
        let listeners_config = extra.iter().map(|(listener, _)| listener).collect::<Vec<_>>();
        let listeners_config =
            endpoint::listeners_config(&settings.listener_name, &endpoints, &listeners_config);
        let world_settings = WorldSettings {
            seed,
            cluster_id: data_dir.as_ref().map(|dir| dir.cluster_id.clone()),
            brokers: broker_specs(&settings, &endpoints),
            controllers: controllers.clone(),
            listeners: listeners_config,
            own_certificates: certificates.is_some(),
            controller_addresses: quorum.iter().map(|(at, _)| (NodeId(at.id), address(at))).collect(),
            config,
            kafka_version,
            eras,
            link: settings.link,
            wall_epoch: settings.wall_epoch.unwrap_or_else(wall_now),
            trace_capacity: settings.trace_capacity,
            deferred_flush: data_dir.is_some(),
            ..WorldSettings::default()
        };
        let recorder = settings.record.as_ref().map(|path| {
            FileRecorder::create(path, &world_settings)
                .map_err(|source| StartError::Record { path: path.clone(), source })
        });
        let recorder = recorder.transpose()?;
        let memory_recorder = match &data_dir {
            _ if !settings.keep_recording => Err(NoRecording::Off),
            Some(dir) if !dir.is_new() => Err(NoRecording::OldData),
            _ => MemoryRecorder::new(&world_settings),
        };
        let publisher =
            settings.mirror.map(|desired| InputPublisher::new(desired, &world_settings)).transpose();
        let publisher =
            publisher.map_err(|error| StartError::Settings(format!("the mirror disconnected: {error}")))?;
        let (disks, lock) = data_dir.map(|dir| (dir.disks, dir.lock)).unzip();
        let mut world = World::new(world_settings, disks.unwrap_or_default());
        world.take_up(metadata_end);
        if recorder.is_some() || memory_recorder.is_ok() {
            world.digest_trace(|_| true);
        }
        let driver = Arc::new(Driver::new(world));
        driver.with("settings", |state| {
            state.recorder = recorder;
            state.memory_recorder = memory_recorder;
            state.publisher = publisher;
            if settings.paused {
                state.clock = Clock::paused();
            }
        });
        #[cfg(feature = "oauth")]
        {
            driver.with("authorities", |state| state.jwks_sources = Arc::new(jwks_sources));
            jwks::read_files(&driver).map_err(StartError::Settings)?;
        }
        let startup_trace = settings
            .trace_from_start
            .then(|| TraceStream::new(driver.with("listen", State::subscribe_trace)));

        let others = extra.iter().flat_map(|(_, ports)| ports).chain(quorum.iter().map(|(_, port)| port));
        let ports = bound.iter().chain(others).filter_map(Port::reservation).collect();
        let mut sockets = Vec::new();
        let mut open =
            |node: &BrokerEndpoint, port: Port, listener_config: &ListenerConfig, limits: Limits| {
                let address = port.address;
                let socket = port
                    .open(listener_config.clone())
                    .map_err(|source| StartError::Bind { address, source })?;
                sockets.push((NodeId(node.id), socket, limits));
                Ok(())
            };
        for (endpoint, bound) in endpoints.iter().zip(bound) {
            open(endpoint, bound, &first, limits)?;
        }
        for (endpoint, bound) in quorum {
            open(&endpoint, bound, &ListenerConfig::default(), Limits { is_controller: true, ..limits })?;
        }
        let mut listeners = Vec::new();
        for (((mut listener, ports), listener_config), protocol) in
            extra.into_iter().zip(extra_configs).zip(protocols)
        {
            let advertised = Some(Arc::new(AdvertisedAddresses::new(&listener.brokers)));
            let listener_config = ListenerConfig { advertised, ..listener_config };
            listener.requires_sasl = listener_config.sasl_listener.is_some();
            protocol.clone_into(&mut listener.protocol);
            for (endpoint, bound) in listener.brokers.iter().zip(ports) {
                open(endpoint, bound, &listener_config, limits)?;
            }
            listeners.push(listener);
        }
        if let Some(listener) = listeners.iter().find(|listener: &&Listener| listener.requires_sasl) {
            driver.with("logins", |state| {
                state.publisher.iter().for_each(|publisher| publisher.send_sasl_addresses(listener))
            });
        }
        let (alive, tasks_done) = mpsc::channel(1);
        let limits = Limits { is_controller: true, ..limits };
        let core = Core {
            driver: driver.clone(),
            endpoints,
            listeners,
            protocol,
            users: first.sasl_listener.is_some().then(|| settings.users.clone()),
            mechanism,
            certificates,
            is_listening: Mutex::default(),
            controller_listeners: ControllerListenerFactory {
                ip,
                host: host.into(),
                limits,
                alive: alive.downgrade(),
            },
            stop: watch::Sender::new(false),
            on_disk: settings.data_dir.is_some(),
            _data_dir: lock,
            ports: Mutex::new(ports),
        };
        // From here on, an error drops `server`, which releases everything started so far.
        let mut server =
            Self { core, tasks_done: Mutex::new(tasks_done), startup_trace: Mutex::new(startup_trace) };
        let brokers: Vec<_> = server.core.endpoints.iter().map(|endpoint| NodeId(endpoint.id)).collect();
        boot(&driver, controllers.iter().chain(&brokers))?;
        if settings.paused {
            driver.advance_during_startup(settings.start_timeout, World::is_ready);
        }
        if server.core.on_disk {
            spawn(&alive, driver.flush_disks());
        }
        spawn(&alive, unless_stopped(driver.clone().run_timers(), server.core.stop.subscribe()));
        #[cfg(feature = "oauth")]
        jwks::start_refreshers(&driver, |task| {
            spawn(&alive, unless_stopped(task.run(), server.core.stop.subscribe()))
        })
        .await;
        *server.core.is_listening.get_mut() = listen(&driver, sockets, &alive);
        drop(alive);

        let driver = &server.core.driver;
        let ready = async {
            driver.wait_for("ready", |state| state.world.is_ready().then_some(())).await;
            sasl_config::create_scram_credentials(driver, &settings.users).await?;
            topics::create(driver, &settings.topics).await
        };
        match timeout(settings.start_timeout, ready).await {
            Ok(created) => created?,
            Err(_) => {
                let state = driver.inspect("start", |state| state.world.status().to_string());
                return Err(StartError::NotReady { after: settings.start_timeout, state });
            }
        }
        Ok(server)
    }

    /// Returns the brokers' endpoints, sorted by id.
    pub fn brokers(&self) -> &[BrokerEndpoint] {
        &self.core.endpoints
    }

    /// Returns the brokers' endpoints as a `bootstrap.servers` value.
    pub fn bootstrap_servers(&self) -> String {
        to_bootstrap_servers(&self.core.endpoints)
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

    /// Returns the controllers' endpoints as a `bootstrap.controllers` value.
    pub fn bootstrap_controllers(&self) -> String {
        self.inspect(|world| world.settings().bootstrap_controllers())
    }

    /// Returns the additional listeners ([`ServerSettings::listeners`]).
    pub fn listeners(&self) -> &[Listener] {
        &self.core.listeners
    }

    /// Calls `f` with the world. The cluster is blocked meanwhile, so `f` should be quick.
    pub fn inspect<T>(&self, f: impl FnOnce(&World) -> T) -> T {
        self.core.driver.inspect("look", |state| f(&state.world))
    }

    /// Subscribes to the trace from now on. If [`ServerSettings::trace_from_start`] is set, the
    /// first subscriber receives all events since startup.
    pub fn trace(&self) -> TraceStream {
        if let Some(startup_trace) = self.startup_trace.lock().take() {
            return startup_trace;
        }
        TraceStream::new(self.core.driver.with("listen", State::subscribe_trace))
    }

    /// Starts capturing network messages.
    pub fn network(&self) -> NetworkCapture {
        NetworkCapture::watch(self.core.driver.clone())
    }

    /// Returns a partition's state according to the controller and to each replica.
    pub fn partition(&self, topic: &str, partition: i32) -> Option<PartitionStatus> {
        self.inspect(|world| world.partition(topic, partition))
    }

    /// Creates a topic, and waits until each of its partitions has a leader.
    ///
    /// # Errors
    ///
    /// Returns [`StartError::Topic`] if Kafka's rules reject the topic, or it is not ready within
    /// `deadline` of real time.
    pub async fn create_topic(&self, topic: &TopicSpec, deadline: Duration) -> Result<(), StartError> {
        enter(topics::add(&self.core.driver, topic, deadline)).await
    }

    /// Deletes a topic, and waits until it is gone from every broker's metadata.
    ///
    /// # Errors
    ///
    /// Returns [`StartError::Topic`] if the topic does not exist, or is not deleted within
    /// `deadline` of real time.
    pub async fn delete_topic(&self, topic: &str, deadline: Duration) -> Result<(), StartError> {
        enter(topics::delete(&self.core.driver, topic, deadline)).await
    }

    /// Sets a user's SCRAM credentials, and waits until every broker has them.
    ///
    /// # Errors
    ///
    /// Returns [`StartError::Settings`] if the cluster rejects the change or times out.
    pub async fn alter_user(&self, user: &User) -> Result<(), StartError> {
        enter(admin::alter_user(&self.core.driver, user)).await
    }

    /// Deletes a user's SCRAM credentials. Authenticated connections stay valid until their session
    /// ends.
    ///
    /// # Errors
    ///
    /// Like [`Server::alter_user`]. Also fails if the user does not exist.
    pub async fn delete_user(&self, name: &str) -> Result<(), StartError> {
        enter(admin::delete_user(&self.core.driver, name)).await
    }

    /// Creates an ACL, and waits until every broker enforces it.
    ///
    /// # Errors
    ///
    /// Like [`Server::alter_user`]. Also fails if the cluster has no authorizer.
    pub async fn create_acl(&self, acl: &Acl) -> Result<(), StartError> {
        enter(admin::create_acl(&self.core.driver, acl)).await
    }

    /// Deletes an ACL, and waits until no broker enforces it.
    ///
    /// # Errors
    ///
    /// Like [`Server::create_acl`]. Also fails if the ACL does not exist.
    pub async fn delete_acl(&self, acl: &Acl) -> Result<(), StartError> {
        enter(admin::delete_acl(&self.core.driver, acl)).await
    }

    /// Waits until `condition` returns `Some`. It is evaluated immediately and after every change.
    /// Returns `None` if `deadline` of real time passes first.
    pub async fn wait_for<T>(
        &self,
        deadline: Duration,
        mut condition: impl FnMut(&World) -> Option<T>,
    ) -> Option<T> {
        let result = async {
            timeout(deadline, self.core.driver.wait_for("wait", |state| condition(&state.world))).await.ok()
        };
        enter(result).await
    }

    /// Shuts a node down gracefully. A broker first hands over its leaderships (controlled
    /// shutdown). Returns once the node is down and its port is closed.
    ///
    /// # Errors
    ///
    /// Returns an error if the node does not exist.
    pub async fn stop_node(&self, node: i32) -> Result<(), NodeError> {
        let id = self.check_node(node)?;
        enter(self.core.stop_node(id)).await
    }

    /// Kills a node's process. No leaderships are handed over, and written data survives.
    ///
    /// # Errors
    ///
    /// Returns an error if the node does not exist.
    pub async fn crash_node(&self, node: i32) -> Result<(), NodeError> {
        let id = self.check_node(node)?;
        enter(self.core.take_down(id, Command::Crash(id))).await
    }

    /// Simulates a power loss on a node. Flushed data survives.
    ///
    /// # Errors
    ///
    /// Returns an error if the node does not exist.
    pub async fn power_loss(&self, node: i32) -> Result<(), NodeError> {
        let id = self.check_node(node)?;
        enter(self.core.take_down(id, Command::PowerLoss(id))).await
    }

    /// Restarts a stopped node with its previous disk and port. Returns once it accepts
    /// connections, at which point it may still be fenced.
    ///
    /// # Errors
    ///
    /// Returns an error if the node does not exist or fails to start.
    pub async fn start_node(&self, node: i32) -> Result<(), NodeError> {
        let id = self.check_node(node)?;
        enter(self.core.start_node(id)).await
    }

    /// Returns the cluster time since startup.
    pub fn elapsed(&self) -> Duration {
        self.core.driver.with("elapsed", |state| Duration::from_nanos(state.current_time().0))
    }

    /// Pauses the cluster clock. Requests are still served.
    pub fn pause_clock(&self) {
        self.core.driver.set_clock(Clock::pause);
    }

    /// Resumes the cluster clock.
    pub fn resume_clock(&self) {
        self.core.driver.set_clock(Clock::resume);
    }

    /// Returns whether the cluster clock is paused.
    pub fn is_clock_paused(&self) -> bool {
        self.core.driver.inspect("clock", |state| state.clock.is_paused())
    }

    /// Returns the speed of the cluster clock relative to real time, ignoring any pause.
    pub fn clock_scale(&self) -> f64 {
        self.core.driver.inspect("clock", |state| state.clock.scale())
    }

    /// Returns the reason that the cluster has stopped, if it has.
    pub fn stop_reason(&self) -> Option<String> {
        self.core.driver.inspect("death", |state| state.dead().map(str::to_owned))
    }

    /// Runs the cluster clock at `scale` times real time, or as fast as this machine can simulate.
    pub fn scale_clock(&self, scale: f64) {
        self.core.driver.set_clock(|clock| clock.set_scale(scale));
    }

    /// Advances the cluster clock by `by` without waiting. Every timer in that interval fires at
    /// its own time.
    pub fn advance_clock(&self, by: Duration) {
        self.core.driver.advance(by, || true);
    }

    /// Like [`Server::advance_clock`], but stops early if `should_continue` returns `false`.
    /// Simulating a long interval can be slow.
    pub fn advance_clock_while(&self, by: Duration, should_continue: impl FnMut() -> bool) {
        self.core.driver.advance(by, should_continue);
    }

    /// Advances the cluster clock to `at`, applies `input`, and sends a checkpoint to the mirror. A
    /// broker's listener opens or closes shortly afterwards.
    pub fn play(&self, at: Timestamp, input: Input) {
        self.core.driver.play(at, input);
    }

    /// Applies a command that involves no listener, such as changing a link or skewing a clock.
    pub fn command(&self, command: Command) {
        self.core.driver.with("command", |state| state.command(command));
    }

    /// Injects a fault.
    ///
    /// # Errors
    ///
    /// Returns an error if the fault is invalid, in which case it has no effect.
    pub fn inject(&self, fault: Fault) -> Result<FaultId, FaultError> {
        if let Fault::Cluster(ClusterFault::AddController { node }) = fault {
            return self.core.add_controller(node, fault);
        }
        self.core.driver.with("fault", |state| state.inject(fault))
    }

    /// Heals a fault.
    ///
    /// # Errors
    ///
    /// Returns an error if the fault does not exist or has already ended.
    pub fn heal(&self, id: FaultId) -> Result<(), FaultError> {
        self.core.driver.with("fault", |state| state.heal(id))
    }

    /// Shuts every broker down gracefully, then releases all resources. Blocks until done.
    pub fn stop(self) {
        block_on(self.core.stop());
    }

    /// Shuts down the brokers and then the controllers, gracefully. The world can still be
    /// inspected, and dropping the server releases the remaining resources.
    pub async fn stop_nodes(&self) {
        enter(self.core.stop()).await;
    }

    /// Stops the cluster and closes every listener and connection. Blocks until done.
    ///
    /// The world can still be inspected. The ports stay reserved until the server is dropped, so
    /// that another cluster in this process can take them over.
    pub fn close(&self) {
        block_on(self.shut_down());
    }

    async fn shut_down(&self) {
        if *self.core.stop.borrow() {
            return;
        }
        if self.core.on_disk {
            // Leave the files as after a graceful shutdown.
            self.core.stop().await;
        }
        self.core.end_recording().await;
        self.core.tear_down();
        let tasks_done = std::future::poll_fn(|context| self.tasks_done.lock().poll_recv(context));
        if timeout(TEARDOWN_TIMEOUT, tasks_done).await.is_err() {
            tracing::error!("a task of a stopped cluster did not finish in time");
        }
    }

    /// Finishes the file recording, if there is one. The cluster keeps running.
    pub async fn end_recording(&self) {
        enter(self.core.end_recording()).await;
    }

    /// Returns the recording so far, in the format that [`ServerSettings::record`] writes.
    /// Recording continues. Requires [`ServerSettings::keep_recording`].
    ///
    /// # Errors
    ///
    /// Returns an error if there is no in-memory recording.
    pub fn recording(&self) -> Result<Vec<u8>, NoRecording> {
        self.core.driver.recording()
    }

    /// Returns the buffered trace events, oldest first.
    ///
    /// If the trace is not buffered, returns the latest events since the in-memory recording grew
    /// too large. Those are returned only once.
    pub fn known_events(&self) -> Vec<TraceEvent> {
        self.core.driver.known_events()
    }

    /// Returns the controllers' node ids.
    pub fn controllers(&self) -> Vec<i32> {
        self.core.controllers().iter().map(|id| id.0).collect()
    }

    fn check_node(&self, node: i32) -> Result<NodeId, NodeError> {
        let id = NodeId(node);
        let known = self.core.endpoints.iter().any(|endpoint| endpoint.id == node)
            || self.core.controllers().contains(&id);
        known.then_some(id).ok_or(NodeError::Unknown(node))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.close();
    }
}

/// Spawns a task that the server waits for during shutdown.
fn spawn(alive: &mpsc::Sender<()>, task: impl Future<Output = ()> + Send + 'static) {
    spawn_on(runtime::handle(), alive, task);
}

fn spawn_on(runtime: &Handle, alive: &mpsc::Sender<()>, task: impl Future<Output = ()> + Send + 'static) {
    let alive = alive.clone();
    runtime.spawn(async move {
        task.await;
        drop(alive);
    });
}

async fn unless_stopped(task: impl Future<Output = ()>, mut stop: watch::Receiver<bool>) {
    tokio::select! {
        () = task => {}
        _ = stop.wait_for(|stop| *stop) => {}
    }
}

fn boot<'a>(driver: &Driver, nodes: impl Iterator<Item = &'a NodeId>) -> Result<(), StartError> {
    driver.with("boot", |state| {
        for node in nodes {
            state.command(Command::Start(*node));
        }
        match state.failures.pop_first() {
            Some((node, message)) => Err(StartError::Node { node: node.0, message }),
            None => Ok(()),
        }
    })
}

fn listen(
    driver: &Arc<Driver>,
    sockets: Vec<(NodeId, Listening, Limits)>,
    alive: &mpsc::Sender<()>,
) -> Vec<(NodeId, watch::Receiver<bool>)> {
    let mut is_listening = Vec::new();
    let server_runtime = runtime::for_next_server();
    for (node, socket, limits) in sockets {
        let (listening, desired) = watch::channel(true);
        // Start as `true`: the kernel already completes connections, so there is no need to wait
        // for the accept task.
        let (accepting, is_accepting) = watch::channel(true);
        driver.with("listen", |state| state.add_listener(node, listening));
        is_listening.push((node, is_accepting));
        let task = listener::run(driver.clone(), node, socket, desired, accepting, limits, alive.clone());
        spawn_on(server_runtime, alive, task);
    }
    is_listening
}

/// Returns a random seed. Each `RandomState` has a different key, seeded by the operating system.
fn random_seed() -> u64 {
    RandomState::new().hash_one("klamm")
}

/// Returns the current wall-clock time.
fn wall_now() -> WallTime {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    WallTime(i64::try_from(since.as_millis()).unwrap_or(i64::MAX))
}
