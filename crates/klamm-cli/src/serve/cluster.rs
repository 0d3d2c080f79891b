//! Starts and stops the cluster that the options of `klamm serve` describe.

use std::net::TcpListener;
use std::sync::Arc;
use std::thread::JoinHandle;

use klamm_server::{RemoteControlServer, Server};
use tokio::runtime::Runtime;

use super::clients::ClientConfigs;
use super::warnings::StartupWarnings;
use super::{Arguments, Banner, ShutdownSignal, join_trace_writer, listen, spawn_trace_writer, start};
use crate::errors::UsageError;
use crate::platform::Parent;
use crate::trace::file::Writer;

/// The settings that apply unless the options specify others.
#[derive(Clone, Copy)]
pub(crate) struct Defaults {
    /// The port of the first broker. With 0, each broker uses a free port.
    pub(crate) port: u16,
    /// Whether to keep a recording in memory for a report.
    pub(crate) keep_recording: bool,
}

/// A running cluster, with its trace writer and the files of its clients.
pub(crate) struct Cluster {
    pub(crate) owner: Owner,
    pub(crate) shutdown: ShutdownSignal,
    tracer: Option<JoinHandle<std::io::Result<()>>>,
    _secured: Option<ClientConfigs>,
}

/// The owner of the server. A control port owns it, because a reset replaces the server.
pub(crate) enum Owner {
    Process(Arc<Server>),
    #[cfg(feature = "http")]
    ControlApi(klamm_http::ControlServer),
    ScenarioPort(RemoteControlServer),
}

impl Cluster {
    /// Starts the cluster, and calls `announce` with its addresses and the startup warnings.
    /// Returns `None` if a signal arrives first. The caller must have entered `runtime`.
    pub(crate) fn start<T>(
        runtime: &Runtime,
        mut arguments: Arguments,
        defaults: Defaults,
        announce: impl FnOnce(&Banner<'_>, &[String]) -> anyhow::Result<T>,
    ) -> anyhow::Result<Option<(Self, T)>> {
        klamm_server::raise_file_limit();
        klamm_server::monitor_memory(arguments.max_memory, klamm_allocator::release_free_memory)
            .map_err(|error| UsageError(format!("--max-memory: {error}")))?;
        #[cfg(feature = "http")]
        let allowed_hosts = arguments.allowed_hosts.clone();
        let parent = arguments.exit_with_parent.then(Parent::current).transpose()?;
        let watch_stdin = arguments.exit_with_stdin;
        let (print, file) = (arguments.trace, arguments.trace_file.clone());
        let control =
            arguments.control.as_deref().map(|address| listen("--scenario-port", address)).transpose()?;
        #[cfg(feature = "http")]
        let http = match arguments.http.as_deref().map(|address| listen("--http", address)).transpose() {
            Err(_) if arguments.is_default_http => {
                crate::output::warn(
                    "the web UI's port is in use, so the course does not show your earlier progress",
                );
                Some(listen("--http", "0")?)
            }
            http => http?,
        };
        #[cfg(not(feature = "http"))]
        let http: Option<TcpListener> = None;
        #[cfg_attr(not(feature = "http"), expect(unused_variables, reason = "only the control API plays it"))]
        let scenario = arguments.load_scenario()?;
        let containers = arguments.container_config()?;
        let (mut settings, secured, notes) = arguments.settings(defaults.port, containers.as_ref())?;
        // The scenario port provides no access to the recording.
        settings.keep_recording |= defaults.keep_recording && control.is_none();
        let warnings = StartupWarnings::install(notes);
        let file = file.as_deref().map(Writer::create).transpose()?;
        // Install the signal handlers first, so that a signal during startup is not lost.
        let mut shutdown = ShutdownSignal::install(parent, watch_stdin)?;
        let Some(server) =
            start::start_with_image_version(runtime, &mut settings, containers.as_ref(), &mut shutdown)?
        else {
            return Ok(None);
        };
        let tracer = (print || file.is_some()).then(|| spawn_trace_writer(server.trace(), print, file));
        let scenario_server = control.as_ref().map(TcpListener::local_addr).transpose()?;
        let api = http.as_ref().map(TcpListener::local_addr).transpose()?;
        let banner = Banner {
            server: &server,
            secured: secured.as_ref(),
            containers: containers.as_ref(),
            scenario_server,
            api,
            config: &settings.config,
        };
        let announced = announce(&banner, &warnings.finish())?;
        let owner = match (control, http) {
            (Some(control), _) => Owner::ScenarioPort(RemoteControlServer::open(control, server, settings)?),
            #[cfg(feature = "http")]
            (None, Some(http)) => {
                let mut listener = allowed_hosts.listener(http);
                // A cluster can run without `/proc`, where the binary cannot find itself.
                if let Ok(engine) = crate::engine::command() {
                    listener = listener.with_engine(engine);
                }
                Owner::ControlApi(klamm_http::ControlServer::open_with_scenario(
                    listener,
                    Arc::new(server),
                    settings,
                    scenario,
                )?)
            }
            _ => Owner::Process(Arc::new(server)),
        };
        Ok(Some((Self { owner, shutdown, tracer, _secured: secured }, announced)))
    }

    /// Describes the faults that were injected through the control API, and never fired.
    pub(crate) fn unfired_faults_message(&self) -> Option<String> {
        match &self.owner {
            #[cfg(feature = "http")]
            Owner::ControlApi(api) => api.unfired_faults_message(),
            Owner::Process(_) | Owner::ScenarioPort(_) => None,
        }
    }

    /// Returns the current server, unless the scenario port owns it. Drop it before [`Self::stop`].
    pub(crate) fn server(&self) -> Option<Arc<Server>> {
        match &self.owner {
            Owner::Process(server) => Some(Arc::clone(server)),
            #[cfg(feature = "http")]
            Owner::ControlApi(api) => api.server(),
            Owner::ScenarioPort(_) => None,
        }
    }

    /// Shuts the cluster down gracefully.
    pub(crate) fn stop(self) -> anyhow::Result<()> {
        match self.owner {
            Owner::Process(server) => klamm_server::block_on(server.stop_nodes()),
            #[cfg(feature = "http")]
            Owner::ControlApi(api) => api.stop(),
            Owner::ScenarioPort(scenario_server) => scenario_server.stop(),
        }
        // The trace writer finishes once the cluster has stopped.
        join_trace_writer(self.tracer)
    }
}
