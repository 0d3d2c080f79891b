//! `kafka-server-start`: runs the broker of the Kafka-compatible container image.

use std::fmt::Write as _;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use clap::Parser;
use klamm_import::compose::{Container, ContainerAccess, ContainerListener};
use klamm_server::{Server, User};

use super::compose::{self, ContainerConfig};
use super::volume::IN_MEMORY;
use super::{Arguments, Banner, Cluster, Defaults};
use crate::errors::UsageError;
use crate::kafka_tools::Storage;
use crate::output;

/// The variable with further options of `klamm serve`.
const OPTIONS: &str = "KLAMM_OPTS";
/// The origin of the configuration, as named in messages.
const SOURCE: &str = "container";

/// Start a broker from a properties file, which the KAFKA_* variables override
#[derive(Parser)]
pub(crate) struct ServerStart {
    /// Server properties file
    file: PathBuf,
    /// Set a server property; can be repeated
    #[arg(long = "override", value_name = "KEY=VALUE")]
    overrides: Vec<String>,
}

#[derive(Parser)]
#[command(name = OPTIONS)]
struct Options {
    #[command(flatten)]
    serve: Arguments,
}

pub(crate) fn run(ServerStart { file, overrides }: ServerStart) -> anyhow::Result<()> {
    let mut arguments = options()?;
    arguments.config.extend(overrides);
    if let Some(pair) = arguments.config.iter().find(|pair| !pair.contains('=')) {
        return Err(UsageError(format!("invalid property {pair:?}: expected KEY=VALUE")).into());
    }
    if !arguments.compose.is_empty() {
        arguments.host = Some("0.0.0.0".to_owned());
        arguments.container = Some(ContainerConfig::read(&mut arguments, ContainerAccess::All)?);
        return serve(arguments, &[], &[]);
    }
    let (config, container) = read(&file, &arguments)?;
    let uses_zookeeper = config.properties.contains_key("zookeeper.connect");
    let cluster_id = arguments.cluster_id.take().or_else(|| config.cluster_id.clone());
    arguments.container = Some(ContainerConfig::new(SOURCE.to_owned(), config, &arguments)?);
    if uses_zookeeper {
        output::warn(
            "ZooKeeper is not used: this container is a complete cluster, which no other broker can join",
        );
    }
    let storage = Storage::of(&container);
    let mut users = storage.bootstrap_users()?;
    if arguments.is_in_memory()? {
        arguments.cluster_id = cluster_id;
    } else if arguments.max_memory.is_some() {
        return Err(UsageError(format!("{OPTIONS}: --max-memory requires {IN_MEMORY}=true")).into());
    } else {
        arguments.data_dir = Some(storage.open(cluster_id.as_deref())?);
    }
    if arguments.data_dir.is_some() && !users.is_empty() {
        store_users(&file, &arguments, &std::mem::take(&mut users))?;
        storage.remove_bootstrap_users()?;
    }
    serve(arguments, &users, &container.listeners)
}

/// Starts the cluster, creates `users`, and waits for a signal.
fn serve(arguments: Arguments, users: &[User], listeners: &[ContainerListener]) -> anyhow::Result<()> {
    let json = arguments.json;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let _entered = runtime.enter();
    let defaults = Defaults { port: 9092, keep_recording: false };
    let running = Cluster::start(&runtime, arguments, defaults, |banner, warnings| {
        create_users(banner.server, users)?;
        if json {
            banner.print_json(warnings)?;
        }
        announce(banner, listeners)
    })?;
    let Some((mut cluster, ())) = running else { return Ok(()) };
    runtime.block_on(cluster.shutdown.recv());
    cluster.stop()
}

/// Writes users to the metadata log, with a cluster that runs briefly on free loopback ports. A
/// client that waits only for the real ports can then authenticate immediately.
fn store_users(file: &Path, given: &Arguments, users: &[User]) -> anyhow::Result<()> {
    let mut arguments = options()?;
    (arguments.config, arguments.data_dir) = (given.config.clone(), given.data_dir.clone());
    let config = ContainerConfig::new(SOURCE.to_owned(), read(file, &arguments)?.0, &arguments)?;
    let (mut settings, _secured, _) = arguments.settings(0, Some(&config))?;
    (settings.host, settings.port, settings.controller_port) = ("127.0.0.1".to_owned(), 0, 0);
    for listener in &mut settings.listeners {
        (listener.host, listener.port) = (settings.host.clone(), 0);
    }
    settings.topics.clear();
    let server = Server::start(settings).map_err(super::start_error)?;
    create_users(&server, users)?;
    server.stop();
    Ok(())
}

fn create_users(server: &Server, users: &[User]) -> anyhow::Result<()> {
    for user in users {
        klamm_server::block_on(server.alter_user(user))?;
    }
    Ok(())
}

/// Returns the listeners and the log directory that `kafka-server-start FILE` would use.
pub(crate) fn describe(file: &Path) -> Result<Container, UsageError> {
    Ok(read(file, &options()?)?.1)
}

fn read(
    file: &Path,
    arguments: &Arguments,
) -> Result<(klamm_import::compose::Cluster, Container), UsageError> {
    let config = klamm_import::compose::from_container(
        file,
        arguments.brokers(),
        &compose::options(&arguments.config),
    );
    let config = config.map_err(|error| UsageError(error.to_string()))?;
    let container = config.container.clone().expect("the configuration of a container describes it");
    Ok((config, container))
}

/// Parses the options in [`OPTIONS`].
fn options() -> Result<Arguments, UsageError> {
    let words = std::env::var_os(OPTIONS).unwrap_or_default().to_string_lossy().into_owned();
    let has_compose = words.split_whitespace().any(|word| word.starts_with("--compose"));
    let start = [OPTIONS].into_iter().chain((!has_compose).then_some("--from-env"));
    let parsed = Options::try_parse_from(start.chain(words.split_whitespace()));
    let mut arguments = parsed
        .map_err(|error| {
            let message = error.to_string();
            let reason = message.split("\n\n").next().unwrap_or_default().trim_start_matches("error: ");
            UsageError(format!("{OPTIONS}: {reason}; see `klamm serve --help`"))
        })?
        .serve;
    arguments.variable = Some(OPTIONS);
    let replaced = [
        (arguments.host.is_some(), "--host", "KAFKA_LISTENERS"),
        (arguments.port.is_some(), "--port", "KAFKA_LISTENERS"),
        (arguments.advertise.is_some(), "--advertise", "KAFKA_ADVERTISED_LISTENERS"),
        (arguments.data_dir.is_some(), "--data-dir", "KAFKA_LOG_DIRS"),
    ];
    match replaced.into_iter().find(|(is_given, ..)| *is_given) {
        Some((_, option, variable)) => {
            Err(UsageError(format!("{OPTIONS}: {option} does not apply in this image; set {variable}")))
        }
        None => Ok(arguments),
    }
}

/// Prints the listeners, and the log lines of Kafka that tools wait for.
fn announce(banner: &Banner<'_>, listeners: &[ContainerListener]) -> anyhow::Result<()> {
    let brokers = banner.server.brokers();
    let count = if brokers.len() == 1 { "1 broker".to_owned() } else { format!("{} brokers", brokers.len()) };
    let mut text = format!("klamm {}: started {count}\n", env!("CARGO_PKG_VERSION"));
    for it in listeners {
        let (bound, advertised) = (
            klamm_common::host_port(&it.host, it.port),
            klamm_common::host_port(&it.advertised_host, it.advertised_port),
        );
        writeln!(text, "  listener {} on {bound}, advertised as {advertised}", it.name)?;
    }
    if let Some(api) = banner.api {
        writeln!(text, "  control API on http://{api}")?;
    }
    // `BrokerLifecycleManager`, `KafkaServer` (ZooKeeper) and `KafkaRaftServer` log these.
    let id = brokers.first().map_or(1, |broker| broker.id);
    writeln!(text, "[BrokerLifecycleManager id={id}] Transitioning from RECOVERY to RUNNING.")?;
    writeln!(text, "[KafkaServer id={id}] started (kafka.server.KafkaServer)")?;
    writeln!(text, "[KafkaRaftServer nodeId={id}] Kafka Server started (kafka.server.KafkaRaftServer)")?;
    let mut stdout = std::io::stdout().lock();
    stdout.write_all(text.as_bytes())?;
    Ok(stdout.flush()?)
}
