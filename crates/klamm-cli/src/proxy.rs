//! `klamm proxy`: runs a fault-injection proxy in front of any Kafka cluster until it receives a
//! signal.

use std::io::Write as _;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use clap::Args;
use klamm_remote::proxy::{Proxy, ProxyError, ProxySettings};

use crate::client::security;
use crate::errors::UsageError;
use crate::help::{Group, HelpLayout as _};
use crate::platform::Parent;
use crate::serve::{ShutdownSignal, log_to_stderr, ready_line, start_error};

/// The headings of `--help`.
const OPTION_GROUPS: &[Group] = &[
    Group { heading: "Upstream cluster", members: &["upstream", "command_config"] },
    Group {
        heading: "Listeners",
        members: &[
            "port",
            "host",
            "advertise",
            #[cfg(feature = "http")]
            "http",
            #[cfg(feature = "http")]
            "allow_host",
        ],
    },
];

/// Run a fault-injection proxy in front of an existing Kafka cluster
#[derive(Args)]
#[cfg_attr(feature = "http", command(mut_arg("allow_host", |allow| allow.requires("http"))))]
#[command(option_groups = OPTION_GROUPS)]
#[command(main_options = &["upstream", "command_config", "port", "host", #[cfg(feature = "http")] "http"])]
#[command(examples = &["klamm proxy --upstream 127.0.0.1:9092 --port 9192 --http 8080"])]
pub(crate) struct Arguments {
    /// Comma-separated list of the upstream cluster's bootstrap brokers
    #[arg(long, value_name = "HOST:PORT")]
    upstream: String,
    /// Client properties file for the upstream cluster
    ///
    /// Its TLS settings apply to all upstream connections. Its SASL credentials are used only for
    /// the proxy's own requests; clients authenticate with their own.
    #[arg(long, value_name = "FILE")]
    command_config: Option<PathBuf>,
    /// Port for the first broker; further brokers use consecutive ports. With 0, each uses a free
    /// port
    #[arg(long, default_value_t = 0)]
    port: u16,
    /// Address to listen on
    #[arg(long, default_value = "127.0.0.1")]
    host: String,
    /// Host name advertised to clients [default: the listen address]
    #[arg(long, value_name = "HOST")]
    advertise: Option<String>,
    /// Random seed for probabilistic faults
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// Serve the HTTP control API on this loopback port, or on HOST:PORT; 0 picks a free port
    #[cfg(feature = "http")]
    #[arg(long, value_name = "PORT")]
    http: Option<String>,
    #[cfg(feature = "http")]
    #[command(flatten)]
    allowed_hosts: crate::serve::AllowedHosts,
    /// Exit when the parent process exits, so that a crashed test does not leave the proxy running
    #[arg(long)]
    exit_with_parent: bool,
    /// Shut down gracefully when standard input is closed; replaces SIGTERM on Windows
    #[arg(long)]
    exit_with_stdin: bool,
    /// Print the startup information as one line of JSON
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(arguments: Arguments) -> anyhow::Result<()> {
    let parent = arguments.exit_with_parent.then(Parent::current).transpose()?;
    #[cfg(feature = "http")]
    let http = arguments.http.as_deref().map(|at| crate::serve::listen("--http", at)).transpose()?;
    #[cfg(not(feature = "http"))]
    let http: Option<std::net::TcpListener> = None;
    let api = http.as_ref().map(std::net::TcpListener::local_addr).transpose()?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let _entered = runtime.enter();
    let mut shutdown = ShutdownSignal::install(parent, arguments.exit_with_stdin)?;
    log_to_stderr();
    let settings = ProxySettings {
        security: security(arguments.command_config.as_deref())?,
        upstream: crate::client::without_listener_names(&arguments.upstream),
        host: arguments.host,
        advertise: arguments.advertise,
        port: arguments.port,
        seed: arguments.seed,
    };
    // Startup blocks on the upstream cluster. Run it on another thread, so that signals are still
    // handled.
    let (sender, started) = tokio::sync::oneshot::channel();
    std::thread::Builder::new().name("klamm start".to_owned()).spawn(move || {
        // The receiver is gone if a signal arrived first.
        let _ = sender.send(Proxy::start(&settings));
    })?;
    let started = runtime.block_on(async {
        tokio::select! {
            started = started => Some(started),
            () = shutdown.recv() => None,
        }
    });
    let Some(started) = started else { return Ok(()) };
    let proxy = Arc::new(started?.map_err(proxy_error)?);
    #[cfg(feature = "http")]
    let _api = http
        .map(|socket| arguments.allowed_hosts.listener(socket))
        .map(|http| klamm_http::ControlServer::open_for_proxy(http, proxy.clone()))
        .transpose()?;
    print_banner(&proxy, api, arguments.json)?;
    runtime.block_on(shutdown.recv());
    Ok(())
}

/// Converts a startup error. Problems that the user can fix become usage errors.
fn proxy_error(error: ProxyError) -> anyhow::Error {
    match error {
        ProxyError::Listen(error) => start_error(error),
        error @ ProxyError::Address(_) => UsageError(format!("--upstream: {error}")).into(),
        error @ (ProxyError::Upstream { .. } | ProxyError::System(_)) => error.into(),
    }
}

fn print_banner(proxy: &Proxy, api: Option<SocketAddr>, json: bool) -> anyhow::Result<()> {
    let (bootstrap, brokers) = (proxy.bootstrap_servers(), proxy.brokers());
    let mut stdout = std::io::stdout().lock();
    if json {
        let mut line = ready_line(&bootstrap, &brokers);
        if let Some(api) = api {
            line["http"] = format!("http://{api}").into();
        }
        writeln!(stdout, "{line}")?;
    } else {
        writeln!(
            stdout,
            "klamm: proxying to {}\n\n  bootstrap.servers = {bootstrap}\n\nPress Ctrl-C to stop the \
             proxy. The upstream cluster keeps running.",
            proxy.upstream()
        )?;
        if let Some(api) = api {
            writeln!(
                stdout,
                "\nControl API:\n  curl -d 'fault Produce nth=1 do=drop-response' \
                 http://{api}/v1/faults"
            )?;
        }
    }
    stdout.flush()?;
    Ok(())
}
