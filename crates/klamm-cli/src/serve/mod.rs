//! `klamm serve`: runs a cluster with TCP listeners until it receives a signal.

use std::net::TcpListener;
use std::thread::JoinHandle;
use std::time::Instant;

use anyhow::Context as _;
use klamm_server::{BrokerEndpoint, StartError, TraceStream};
use tracing_subscriber::FmtSubscriber;
use tracing_subscriber::filter::LevelFilter;
use tracing_subscriber::fmt::format::{DefaultFields, Format};
use tracing_subscriber::util::SubscriberInitExt as _;

use crate::errors::UsageError;
use crate::trace::file::Writer;

mod allowed_hosts;
mod arguments;
mod banner;
mod clients;
mod cluster;
mod compose;
pub(crate) mod container;
mod container_listeners;
mod exploration;
mod import;
pub(crate) mod scenario;
mod schema_registry;
mod setup;
mod size;
mod start;
mod topic;
mod volume;
mod warnings;

pub(crate) use allowed_hosts::AllowedHosts;
pub(crate) use arguments::{Arguments, OPTION_GROUPS, with_free_ports};
pub(crate) use banner::Banner;
pub(crate) use cluster::{Cluster, Defaults, Owner};
pub(crate) use klamm_explore::supervisor::ShutdownSignal;
#[cfg(feature = "http")]
pub(crate) use size::size;
pub(crate) use topic::{set_default_replication, topic};

pub(crate) fn run(arguments: Arguments) -> anyhow::Result<()> {
    run_with(arguments, |_| {})
}

/// Like [`run`], and calls `on_web_ui` with the web UI's URL once it is served.
pub(crate) fn run_with(mut arguments: Arguments, on_web_ui: impl FnOnce(String)) -> anyhow::Result<()> {
    let started = Instant::now();
    let json = arguments.json;
    arguments.storage_note = arguments.use_volume()?;
    // One thread is enough to wait for a signal. The cluster has its own runtime.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let _entered = runtime.enter();
    let defaults = Defaults { port: 9092, keep_recording: false };
    let running = Cluster::start(&runtime, arguments, defaults, |banner, warnings| {
        if json { banner.print_json(warnings) } else { banner.print_text(started) }?;
        Ok(banner.web_ui())
    })?;
    let Some((mut cluster, web_ui)) = running else { return Ok(()) };
    if let Some(url) = web_ui {
        on_web_ui(url);
    }
    runtime.block_on(cluster.shutdown.recv());
    cluster.stop()
}

/// Waits for the trace writer, if there is one, to finish.
fn join_trace_writer(tracer: Option<JoinHandle<std::io::Result<()>>>) -> anyhow::Result<()> {
    match tracer.map(JoinHandle::join) {
        Some(Ok(join_trace_writer)) => join_trace_writer.context("cannot write the trace"),
        _ => Ok(()),
    }
}

/// Spawns a thread that writes trace events until the cluster stops.
fn spawn_trace_writer(
    mut events: TraceStream,
    print: bool,
    mut file: Option<Writer>,
) -> JoinHandle<std::io::Result<()>> {
    std::thread::spawn(move || {
        loop {
            let event = match events.try_next() {
                Some(event) => event,
                None => {
                    // Flush before blocking, so that readers of the file see every event so far.
                    file.as_mut().map_or(Ok(()), Writer::flush)?;
                    let Some(event) = events.next() else { break };
                    event
                }
            };
            if print {
                eprintln!("{}", klamm_common::printable(&format!("{event:#}")));
            }
            if let Some(file) = &mut file {
                file.event(&event)?;
            }
        }
        if events.missed() > 0 {
            eprintln!("klamm: dropped {} trace events because the writer fell behind", events.missed());
        }
        file.as_mut().map_or(Ok(()), Writer::flush)
    })
}

/// Logs warnings, such as a connection closed after an invalid request, to stderr, one per line.
/// Stdout is left for program output.
pub(crate) fn log_to_stderr() {
    stderr_log().init();
}

fn stderr_log() -> FmtSubscriber<DefaultFields, Format, LevelFilter, fn() -> std::io::Stderr> {
    tracing_subscriber::fmt()
        .with_max_level(LevelFilter::WARN)
        .with_writer::<fn() -> _>(std::io::stderr)
        .with_target(false)
        .with_ansi(false)
        // It would report a failed write with the standard `eprintln!`, which panics.
        .log_internal_errors(false)
        .finish()
}

/// Converts a startup error. Most are usage errors, because the user can fix them.
pub(crate) fn start_error(error: StartError) -> anyhow::Error {
    start_error_for("--port", error)
}

/// Like [`start_error`], where `option` is the flag that sets the port.
fn start_error_for(option: &str, error: StartError) -> anyhow::Error {
    match error {
        StartError::Bind { address, source } if source.kind() == std::io::ErrorKind::AddrInUse => {
            UsageError(format!(
                "port {} on {} is already in use; choose another {option}, or use {option} 0 to pick \
                 a free port",
                address.port(),
                address.ip()
            ))
            .into()
        }
        StartError::Node { .. } | StartError::NotReady { .. } => error.into(),
        StartError::Settings(_)
        | StartError::Host { .. }
        | StartError::Bind { .. }
        | StartError::DataDir { .. }
        | StartError::Record { .. }
        | StartError::Setup(_) => UsageError(error.to_string()).into(),
    }
}

/// Binds a listener to a loopback port or to `HOST:PORT`. `option` is the flag to name in errors.
pub(crate) fn listen(option: &str, control: &str) -> Result<TcpListener, UsageError> {
    let bound = match control.parse::<u16>() {
        Ok(port) => TcpListener::bind(("127.0.0.1", port)),
        Err(_) => TcpListener::bind(control),
    };
    bound.map_err(|error| {
        UsageError(match error.kind() {
            std::io::ErrorKind::AddrInUse => {
                format!(
                    "port {control} is already in use; choose another {option}, or use {option} 0 to \
                     pick a free port"
                )
            }
            _ => format!("cannot listen on {control} ({option} takes a port or HOST:PORT): {error}"),
        })
    })
}

/// Returns the JSON line that signals that clients can connect.
pub(crate) fn ready_line(bootstrap: &str, brokers: &[BrokerEndpoint]) -> serde_json::Value {
    let broker = |broker: &BrokerEndpoint| serde_json::json!({ "id": broker.id, "host": broker.host, "port": broker.port });
    let brokers: Vec<_> = brokers.iter().map(broker).collect();
    serde_json::json!({ "bootstrap": bootstrap, "brokers": brokers, "pid": std::process::id() })
}
