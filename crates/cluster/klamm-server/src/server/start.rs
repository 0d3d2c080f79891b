//! Starts a cluster: resolves its settings, binds its ports, boots its nodes and waits until it is
//! ready.

mod config;
mod listeners;
mod security;
mod storage;
mod world;

use std::sync::Arc;
use std::time::Duration;

use klamm_common::NodeId;
use klamm_world::{Command, World};
use parking_lot::Mutex;
use tokio::sync::{mpsc, watch};
use tokio::time::timeout;

use self::config::ResolvedConfig;
use self::listeners::BoundPorts;
use self::security::Security;
use self::storage::Storage;
use super::new_address::Endpoints;
use super::tasks::{listen, spawn, unless_stopped};
use super::{Core, Server};
use crate::config::initial_state::InitialState;
use crate::config::sasl_config;
use crate::config::settings::{ServerSettings, StartError};
use crate::driver::{Driver, State};
use crate::explore::{self, Explorer, RunDir};
#[cfg(feature = "oauth")]
use crate::jwks;
use crate::memory::MemoryMonitor;
use crate::net::added_controller::ControllerListenerFactory;
use crate::os_error::explain;
use crate::recording::trace::TraceStream;
use crate::runtime::{Threads, block_on, enter};
use crate::seed::Seeds;
use crate::storage::data_dir_compatibility::list;
use crate::topics;

/// The time for which a start waits for the members of the stored ISRs.
const REJOIN_TIMEOUT: Duration = Duration::from_secs(10);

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
        let threads = Threads::start().map_err(|error| {
            StartError::Settings(format!("cannot start the cluster's thread: {}", explain(&error)))
        })?;
        let run_dir = RunDir::join(&mut settings)?;
        let enlargement = run_dir.as_ref().and_then(|dir| dir.enlargement);
        let mut config = ResolvedConfig::new(&mut settings, run_dir.is_some())?;
        let ports = BoundPorts::bind(&settings, &config)?;
        let seeds = Seeds::resolve(&settings)?;
        let mut storage = Storage::open(&settings, &mut config, seeds.cluster_id)?;
        if settings.record.is_none() && storage.starts_empty {
            settings.record = run_dir.as_ref().map(RunDir::recording);
        }
        let security = Security::read(&settings, &mut config.properties)?;

        let world_settings = world::settings(&settings, &config, &ports, &storage, &security, seeds.world);
        let driver = world::create(&mut settings, world_settings, &mut config, &mut storage, threads)?;
        driver.with("explore", |state| state.explorer = run_dir.map(Explorer::for_run));

        // From here on, an error drops `server`, which releases everything started so far.
        let server = Self::launch(&driver, &settings, &config, ports, security, storage).await?;
        until_ready(&driver, &settings).await?;
        if let Some(setup) = &settings.setup {
            setup.run(&driver, config.kafka_version, enlargement, settings.start_timeout).await?;
        }
        server.load(&settings).await?;
        explore::before_service(&driver, settings.start_timeout).await?;
        Ok(server)
    }

    /// Opens the listeners, boots the nodes and spawns the server's tasks.
    async fn launch(
        driver: &Arc<Driver>,
        settings: &ServerSettings,
        config: &ResolvedConfig,
        ports: BoundPorts,
        security: Security,
        storage: Storage,
    ) -> Result<Self, StartError> {
        let startup_trace = settings
            .trace_from_start
            .then(|| TraceStream::new(driver.with("listen", State::subscribe_trace)));
        let open = ports.open(config, &security)?;
        if let Some(listener) = open.extra_listeners.iter().find(|listener| listener.requires_sasl) {
            driver.with("logins", |state| {
                state.publisher.iter().for_each(|publisher| publisher.send_sasl_addresses(listener))
            });
        }
        let (alive, tasks_done) = mpsc::channel(1);
        let stop = watch::Sender::new(false);
        let schema_registry =
            open.schema_registry.map(|bound| bound.start(driver, &alive, &stop)).transpose()?;
        let requires_sasl = security.first.config.sasl_listener.is_some();
        let core = Core {
            driver: driver.clone(),
            endpoints: Endpoints::new(open.endpoints),
            first_listener: security.first.config,
            listeners: open.extra_listeners,
            protocol: security.first.protocol,
            users: requires_sasl.then(|| settings.users.clone()),
            mechanism: security.mechanism,
            certificates: security.certificates,
            is_listening: Mutex::default(),
            controller_listeners: ControllerListenerFactory {
                ip: open.ip,
                host: open.host.into(),
                limits: config.controller_limits(),
                is_enabled: config.opens_controllers,
                alive: alive.downgrade(),
            },
            schema_registry,
            stop,
            on_disk: settings.data_dir.is_some(),
            data_dir_lock: Mutex::new(storage.lock),
            ports: Mutex::new(open.reservations),
        };
        let mut server =
            Self { core, tasks_done: Mutex::new(tasks_done), startup_trace: Mutex::new(startup_trace) };
        let booted =
            boot(driver, config.controllers.iter().chain(&settings.broker_nodes()), &settings.initial_state);
        if let Err(error) = booted {
            // Dropping the server waits until every sender is gone.
            drop(alive);
            return Err(error);
        }
        if settings.paused {
            driver.advance_during_startup(settings.start_timeout, |world| {
                settings.initial_state.is_ready(world)
            });
        }
        server.spawn_background_tasks(&alive);
        #[cfg(feature = "oauth")]
        jwks::start_refreshers(driver, |task| {
            spawn(driver, &alive, unless_stopped(task.run(), server.core.stop.subscribe()))
        })
        .await;
        *server.core.is_listening.get_mut() = listen(driver, open.sockets, &alive);
        Ok(server)
    }

    fn spawn_background_tasks(&self, alive: &mpsc::Sender<()>) {
        let Core { driver, stop, on_disk, .. } = &self.core;
        if *on_disk {
            spawn(driver, alive, driver.flush_disks());
        }
        spawn(driver, alive, unless_stopped(driver.clone().run_timers(), stop.subscribe()));
        let (fired, lasting_faults) = mpsc::unbounded_channel();
        driver.with("explore", |state| state.lasting_faults = Some(fired));
        let lasting_faults = explore::lasting::run(driver.clone(), lasting_faults);
        spawn(driver, alive, unless_stopped(lasting_faults, stop.subscribe()));
        if !on_disk && let Some(monitor) = MemoryMonitor::for_process() {
            spawn(driver, alive, unless_stopped(monitor.run(driver.clone()), stop.subscribe()));
        }
    }
}

fn boot<'a>(
    driver: &Driver,
    nodes: impl Iterator<Item = &'a NodeId>,
    initial: &InitialState,
) -> Result<(), StartError> {
    driver.with("boot", |state| {
        for fault in &initial.faults {
            state.inject(fault.clone()).map_err(|error| StartError::Settings(error.to_string()))?;
        }
        for node in nodes.filter(|node| !initial.down.contains(node)) {
            state.command(Command::Start(*node));
        }
        match state.failures.pop_first() {
            Some((node, message)) => Err(StartError::Node { node: node.0, message }),
            None => Ok(()),
        }
    })
}

/// Waits until every node is ready, then creates the users and topics. Fails as soon as a node
/// stops.
async fn until_ready(driver: &Arc<Driver>, settings: &ServerSettings) -> Result<(), StartError> {
    let initial = &settings.initial_state;
    let ready = async {
        driver.wait_for("ready", |state| initial.is_ready(&state.world).then_some(())).await;
        if !initial.in_sync.is_empty() {
            until_in_sync(driver, initial).await;
        }
        sasl_config::create_scram_credentials(driver, &settings.users).await?;
        Ok(topics::create(driver, &settings.topics).await?)
    };
    let failed = driver.wait_for("start", |state| {
        let node =
            state.world.nodes().iter().find(|node| !node.up && !initial.down.contains(&node.node))?.node;
        let message = state.failures.remove(&node).unwrap_or_else(|| "it stopped during startup".to_owned());
        Some(StartError::Node { node: node.0, message })
    });
    tokio::select! {
        biased;
        error = failed => Err(error),
        ready = timeout(settings.start_timeout, ready) => ready.unwrap_or_else(|_| {
            let state = driver.inspect("start", |state| state.world.status().to_string());
            Err(StartError::NotReady { after: settings.start_timeout, state })
        }),
    }
}

/// Waits until the expected replicas are in their ISRs, and every broker knows that. Warns about
/// those that take too long.
async fn until_in_sync(driver: &Driver, initial: &InitialState) {
    let is_done = |world: &World| {
        let latest = world.metadata().map(|image| image.provenance.last_contained_offset);
        latest.is_some_and(|latest| world.metadata_known() >= latest)
            && initial.out_of_sync(world).next().is_none()
    };
    let done = driver.wait_for("in sync", |state| is_done(&state.world).then_some(()));
    if timeout(REJOIN_TIMEOUT, done).await.is_ok() {
        return;
    }
    let missing = driver.inspect("in sync", |state| {
        Vec::from_iter(
            initial.out_of_sync(&state.world).map(|(at, replica)| format!("replica {replica} of {at}")),
        )
    });
    if !missing.is_empty() {
        tracing::warn!(
            "these replicas were in the stored ISR, but have not rejoined it within {} s: {}",
            REJOIN_TIMEOUT.as_secs(),
            list(missing)
        );
    }
}
