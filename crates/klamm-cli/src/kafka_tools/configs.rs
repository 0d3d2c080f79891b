//! `kafka-configs` (`ConfigCommand`), for the configs of topics and brokers, and the SCRAM
//! credentials of users.

use std::hash::{BuildHasher as _, RandomState};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use clap::{ArgGroup, Parser, ValueEnum};
use klamm_common::scram::{ITERATIONS, ScramMechanism};
use klamm_net::client::blocking::error_code;
use klamm_sorted::DynSort as _;
use klamm_wire::ErrorCode;
use klamm_wire::messages::alter_user_scram_credentials_request::{
    ScramCredentialDeletion, ScramCredentialUpsertion,
};
use klamm_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use klamm_wire::messages::{
    AlterUserScramCredentialsRequest, DescribeUserScramCredentialsRequest, IncrementalAlterConfigsRequest,
};

use super::admin::{self, BROKER_RESOURCE, TOPIC_RESOURCE, only, string};
use super::session::Session;
use crate::client::{Cluster, check_error};
use crate::serve;

/// The properties file of the broker in Confluent's layout.
const BROKER_PROPERTIES: &str = "/etc/kafka/kafka.properties";
/// The names of `ConfigSource`, by id.
const SOURCES: [&str; 6] = [
    "UNKNOWN",
    "DYNAMIC_TOPIC_CONFIG",
    "DYNAMIC_BROKER_CONFIG",
    "DYNAMIC_DEFAULT_BROKER_CONFIG",
    "STATIC_BROKER_CONFIG",
    "DEFAULT_CONFIG",
];
const DYNAMIC_TOPIC_CONFIG: i8 = 1;
/// The ids of `AlterConfigOp.OpType`.
const SET: i8 = 0;
const DELETE: i8 = 1;
/// `ScramMechanism.maxIterations`.
const MAX_ITERATIONS: i32 = 16_384;

/// Change or show the configs of topics and the SCRAM credentials of users, or change the configs
/// of brokers
#[derive(Parser)]
#[command(group(ArgGroup::new("action").required(true)), group(ArgGroup::new("entity").required(true)))]
pub(super) struct Arguments {
    /// Comma-separated list of bootstrap brokers
    #[arg(long, value_name = "HOST:PORT", required_unless_present = "zookeeper")]
    bootstrap_server: Option<String>,
    /// With localhost:PORT, connect to a plaintext listener of the broker in this container
    #[arg(long, value_name = "HOST:PORT", conflicts_with_all = ["bootstrap_server", "command_config"])]
    zookeeper: Option<String>,
    /// Client properties file; the security settings and default.api.timeout.ms apply
    #[arg(long, value_name = "FILE")]
    command_config: Option<PathBuf>,
    /// Change configs
    #[arg(long, group = "action")]
    alter: bool,
    /// Show the configs of topics, or the SCRAM credentials of users
    #[arg(long, group = "action")]
    describe: bool,
    /// Also show the configs that the topic inherits
    #[arg(long, conflicts_with = "alter")]
    all: bool,
    /// Type of the entity
    #[arg(long, group = "entity", value_name = "TYPE")]
    entity_type: Option<EntityType>,
    /// Change the defaults of all brokers
    #[arg(long, conflicts_with_all = ["entity_name", "topic", "user"])]
    entity_default: bool,
    /// Name of the topic or user, or id of the broker
    #[arg(long, value_name = "NAME", conflicts_with_all = ["topic", "user"])]
    entity_name: Option<String>,
    /// Same as --entity-type topics --entity-name NAME
    #[arg(long, group = "entity", value_name = "NAME")]
    topic: Option<String>,
    /// Same as --entity-type users --entity-name NAME
    #[arg(long, group = "entity", value_name = "NAME")]
    user: Option<String>,
    #[arg(
        long,
        value_name = "CONFIGS",
        conflicts_with = "describe",
        help = "Configs to set, such as a=1,b=[2,3]"
    )]
    add_config: Option<String>,
    /// Comma-separated keys to delete
    #[arg(long, value_name = "KEYS", value_delimiter = ',', conflicts_with = "describe")]
    delete_config: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum EntityType {
    #[value(alias = "topic")]
    Topics,
    #[value(alias = "user")]
    Users,
    Brokers,
}

pub(super) fn run(arguments: Arguments, session: &mut Session<'_>) -> anyhow::Result<()> {
    let kind = arguments
        .entity_type
        .unwrap_or_else(|| if arguments.user.is_some() { EntityType::Users } else { EntityType::Topics });
    let name = arguments.entity_name.as_deref().or(arguments.topic.as_deref()).or(arguments.user.as_deref());
    ensure!(
        !arguments.entity_default || kind == EntityType::Brokers,
        "klamm's version of kafka-configs supports --entity-default only for brokers"
    );
    if arguments.describe {
        return match kind {
            EntityType::Topics => {
                describe_topics(&mut arguments.connect(session)?, name, arguments.all, session)
            }
            EntityType::Users => describe_users(&mut arguments.connect(session)?, name, session),
            EntityType::Brokers => bail!("klamm's version of kafka-configs describes only topics and users"),
        };
    }
    let name =
        name.or_else(|| arguments.entity_default.then_some("")).context("--alter requires --entity-name")?;
    let added = arguments.add_config.as_deref().map(parse_configs).transpose()?.unwrap_or_default();
    let deleted: Vec<_> = arguments.delete_config.iter().map(|key| key.trim()).collect();
    ensure!(added.len() + deleted.len() > 0, "--alter requires --add-config or --delete-config");
    let cluster = &mut arguments.connect(session)?;
    let (noun, result) = match kind {
        EntityType::Topics => ("topic", alter_configs(cluster, TOPIC_RESOURCE, name, &added, &deleted)),
        EntityType::Brokers => ("broker", alter_configs(cluster, BROKER_RESOURCE, name, &added, &deleted)),
        EntityType::Users => ("user", alter_user(cluster, name, &added, &deleted)),
    };
    result?;
    session.line(&match arguments.entity_default {
        true => "Completed updating default config for brokers in the cluster.".to_owned(),
        false => format!("Completed updating config for {noun} {name}."),
    })
}

impl Arguments {
    fn connect(&self, session: &Session<'_>) -> anyhow::Result<Cluster> {
        if let Some(servers) = &self.bootstrap_server {
            return session.connect(servers, self.command_config.as_deref(), &[]);
        }
        // Testcontainers for Node.js creates its SCRAM user through the container's own ZooKeeper.
        const REMEDY: &str = "klamm does not use ZooKeeper; replace --zookeeper with --bootstrap-server";
        let host = self.zookeeper.as_deref().and_then(|address| address.split(':').next());
        ensure!(matches!(host, Some("localhost" | "127.0.0.1")), REMEDY);
        let listeners = serve::container::describe(Path::new(BROKER_PROPERTIES))?.listeners;
        let listener = listeners.iter().find(|listener| listener.protocol == "PLAINTEXT").context(REMEDY)?;
        let host = if listener.host == "0.0.0.0" { "127.0.0.1" } else { &listener.host };
        session.connect(&klamm_common::host_port(host, listener.port), None, &[])
    }
}

/// Parses `a=1,b=[2,3]`.
fn parse_configs(text: &str) -> anyhow::Result<Vec<(&str, &str)>> {
    let mut is_bracketed = false;
    let pairs = text.split(|c| {
        is_bracketed = c == '[' || is_bracketed && c != ']';
        c == ',' && !is_bracketed
    });
    let pairs = pairs.filter(|pair| !pair.trim().is_empty()).map(|pair| {
        let (key, value) = pair.split_once('=')?;
        Some((key.trim(), value.trim().trim_matches(['[', ']']).trim()))
    });
    pairs
        .collect::<Option<_>>()
        .context("invalid --add-config: expected KEY=VALUE or KEY=[VALUE,VALUE], separated by commas")
}

fn alter_configs(
    cluster: &mut Cluster,
    resource_type: i8,
    name: &str,
    added: &[(&str, &str)],
    deleted: &[&str],
) -> anyhow::Result<()> {
    let change = |key: &str, operation: i8, value: &str| {
        AlterableConfig::default()
            .with_name(string(key))
            .with_config_operation(operation)
            .with_value(Some(string(value)))
    };
    let changes = deleted.iter().map(|key| change(key, DELETE, ""));
    let changes = changes.chain(added.iter().map(|(key, value)| change(key, SET, value)));
    let resource = AlterConfigsResource::default()
        .with_resource_type(resource_type)
        .with_resource_name(string(name))
        .with_configs(changes.collect());
    let request = IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
    // The controller handles the request, so an unknown topic will not appear later.
    let limit = |error: &anyhow::Error| match error_code(error) {
        Some(ErrorCode::UnknownTopicOrPartition) => Duration::ZERO,
        _ => Duration::MAX,
    };
    cluster.retry_within(limit, |cluster| {
        let response = match name.parse().ok().filter(|_| resource_type == BROKER_RESOURCE) {
            Some(broker) => cluster.broker(broker)?.send(1, &request),
            None => cluster.send(1, &request),
        };
        let result = only(response?.responses)?;
        check_error(result.error_code, result.error_message.as_deref())
    })
}

fn describe_topics(
    cluster: &mut Cluster,
    name: Option<&str>,
    all: bool,
    session: &mut Session<'_>,
) -> anyhow::Result<()> {
    let mut names = admin::list_topics(cluster, true)?;
    names.retain(|topic| name.is_none_or(|name| name == topic));
    if let Some(name) = name.filter(|_| names.is_empty()) {
        return session.line(&format!("The topic '{name}' doesn't exist and doesn't have dynamic config."));
    }
    for name in names {
        let mut configs = admin::describe_configs(cluster, TOPIC_RESOURCE, &name)?;
        configs.retain(|config| all || config.config_source == DYNAMIC_TOPIC_CONFIG);
        configs.dyn_sort_by(|a, b| a.name.cmp(&b.name));
        session.line(&format!("{} configs for topic {name} are:", if all { "All" } else { "Dynamic" }))?;
        for config in configs {
            let synonyms = config.synonyms.iter().map(|it| {
                let source =
                    usize::try_from(it.source).ok().and_then(|id| SOURCES.get(id)).unwrap_or(&SOURCES[0]);
                format!("{source}:{}={}", it.name, it.value.as_deref().unwrap_or("null"))
            });
            session.line(&format!(
                "  {}={} sensitive={} synonyms={{{}}}",
                config.name,
                config.value.as_deref().unwrap_or("null"),
                config.is_sensitive,
                synonyms.collect::<Vec<_>>().join(", ")
            ))?;
        }
    }
    Ok(())
}

fn describe_users(
    cluster: &mut Cluster,
    name: Option<&str>,
    session: &mut Session<'_>,
) -> anyhow::Result<()> {
    let request = DescribeUserScramCredentialsRequest::default().with_users(None);
    let response = cluster.retry(|cluster| cluster.send(0, &request))?;
    check_error(response.error_code, response.error_message.as_deref())?;
    for user in response.results.iter().filter(|user| name.is_none_or(|name| *user.user == *name)) {
        let credentials = user.credential_infos.iter().map(|credential| {
            let mechanism =
                ScramMechanism::ALL.into_iter().find(|mechanism| mechanism.id() == credential.mechanism);
            format!(
                "{}=iterations={}",
                mechanism.map_or("UNKNOWN", |mechanism| mechanism.name()),
                credential.iterations
            )
        });
        let credentials = Vec::from_iter(credentials).join(", ");
        session.line(&format!(
            "SCRAM credential configs for user-principal '{}' are {credentials}",
            user.user
        ))?;
    }
    Ok(())
}

fn alter_user(
    cluster: &mut Cluster,
    name: &str,
    added: &[(&str, &str)],
    deleted: &[&str],
) -> anyhow::Result<()> {
    // A request may list each user only once.
    let mut requests = Vec::new();
    for key in deleted {
        let deletion =
            ScramCredentialDeletion::default().with_name(string(name)).with_mechanism(mechanism(key)?.id());
        requests.push(AlterUserScramCredentialsRequest::default().with_deletions(vec![deletion]));
    }
    for (key, credential) in added {
        let upsertion = upsertion(name, mechanism(key)?, credential)?;
        requests.push(AlterUserScramCredentialsRequest::default().with_upsertions(vec![upsertion]));
    }
    requests.iter().try_for_each(|request| {
        cluster.retry(|cluster| {
            let result = only(cluster.send(0, request)?.results)?;
            check_error(result.error_code, result.error_message.as_deref())
        })
    })
}

fn mechanism(key: &str) -> anyhow::Result<ScramMechanism> {
    ScramMechanism::ALL.into_iter().find(|mechanism| mechanism.name() == key).with_context(|| {
        format!("klamm's version of kafka-configs cannot change {key}; for users it supports SCRAM-SHA-256 and SCRAM-SHA-512")
    })
}

/// Converts `password=PASSWORD` or `iterations=N,password=PASSWORD` to a salted credential.
fn upsertion(
    user: &str,
    mechanism: ScramMechanism,
    credential: &str,
) -> anyhow::Result<ScramCredentialUpsertion> {
    let (iterations, rest) = match credential.strip_prefix("iterations=").and_then(|it| it.split_once(',')) {
        Some((count, rest)) => (count.parse().ok(), rest),
        None => (Some(ITERATIONS), credential),
    };
    let (Some(iterations @ ITERATIONS..=MAX_ITERATIONS), Some(password)) =
        (iterations, rest.strip_prefix("password="))
    else {
        bail!(
            "invalid credential for {}: expected [password=PASSWORD] or [iterations=N,password=PASSWORD], with \
             N from {ITERATIONS} to {MAX_ITERATIONS}",
            mechanism.name()
        );
    };
    let salt = mechanism.hash(&RandomState::new().hash_one(user).to_be_bytes());
    Ok(ScramCredentialUpsertion::default()
        .with_name(string(user))
        .with_mechanism(mechanism.id())
        .with_iterations(iterations)
        .with_salted_password(mechanism.salt(password, &salt, iterations).into())
        .with_salt(salt.into()))
}
