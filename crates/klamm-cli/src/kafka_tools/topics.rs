//! `kafka-topics` (`TopicCommand`).

use std::path::PathBuf;

use anyhow::{bail, ensure};
use clap::{ArgGroup, Parser};
use klamm_net::client::blocking::{describe_without_code, error_code};
use klamm_wire::ErrorCode;
use klamm_wire::messages::create_partitions_request::{CreatePartitionsAssignment, CreatePartitionsTopic};
use klamm_wire::messages::create_topics_request::{
    CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig,
};
use klamm_wire::messages::{BrokerId, CreatePartitionsRequest, CreateTopicsRequest, DeleteTopicsRequest};
use regex::Regex;

use super::admin::{self, REQUEST_TIMEOUT_MS, only, string, topic_name};
use super::session::Session;
use super::topic_description::{self, Filters};
use crate::client::{Cluster, check_error};
use crate::errors::UsageError;
use crate::output;

/// Create, list, describe, alter or delete topics
#[derive(Parser)]
#[command(group(ArgGroup::new("action").required(true)))]
pub(super) struct Arguments {
    /// Comma-separated list of bootstrap brokers
    #[arg(long, value_name = "HOST:PORT", required_unless_present = "zookeeper")]
    bootstrap_server: Option<String>,
    #[arg(long, hide = true)]
    zookeeper: Option<String>,
    /// Client properties file; the security settings and default.api.timeout.ms apply
    #[arg(long, value_name = "FILE")]
    command_config: Option<PathBuf>,
    /// List topics
    #[arg(long, group = "action")]
    list: bool,
    /// Show the configs and partitions of topics
    #[arg(long, group = "action")]
    describe: bool,
    /// Create a topic
    #[arg(long, group = "action", requires = "topic")]
    create: bool,
    /// Add partitions to topics
    #[arg(long, group = "action", requires_all = ["topic", "partitions"])]
    alter: bool,
    /// Delete topics
    #[arg(long, group = "action", requires = "topic")]
    delete: bool,
    /// Topic name; a regular expression, except with --create
    #[arg(long)]
    topic: Option<String>,
    /// Number of partitions [default: the broker's]
    #[arg(long, allow_negative_numbers = true, conflicts_with_all = ["list", "describe", "delete"])]
    partitions: Option<i32>,
    /// Number of replicas of each partition [default: the broker's]
    #[arg(long, allow_negative_numbers = true, conflicts_with_all = ["list", "describe", "alter", "delete"])]
    replication_factor: Option<i32>,
    /// Brokers of each partition, such as 1:2,2:3
    #[arg(long, value_name = "BROKERS", conflicts_with_all = ["list", "describe", "delete", "replication_factor"])]
    replica_assignment: Option<String>,
    /// Set a config of the new topic; can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = super::key_value)]
    #[arg(conflicts_with_all = ["list", "describe", "alter", "delete"])]
    config: Vec<(String, String)>,
    /// Succeed if the topic to create already exists
    #[arg(long, conflicts_with_all = ["list", "describe", "alter", "delete"])]
    if_not_exists: bool,
    /// Succeed if no topic matches
    #[arg(long, requires = "topic", conflicts_with_all = ["list", "create"])]
    if_exists: bool,
    /// Skip internal topics
    #[arg(long, conflicts_with_all = ["create", "alter", "delete"])]
    exclude_internal: bool,
    #[command(flatten)]
    filters: Filters,
    /// Kafka's parser ignores arguments that are not options.
    #[arg(hide = true)]
    ignored: Vec<String>,
}

/// The error for a `--topic` that matches no topic.
#[derive(Debug, thiserror::Error)]
#[error("Topic '{0}' does not exist as expected")]
pub(crate) struct MissingTopic(String);

pub(super) fn run(arguments: Arguments, session: &mut Session<'_>) -> anyhow::Result<()> {
    let Some(servers) = arguments.bootstrap_server.as_deref().filter(|_| arguments.zookeeper.is_none())
    else {
        bail!(UsageError(
            "kafka-topics: klamm does not use ZooKeeper; replace --zookeeper with --bootstrap-server"
                .to_owned()
        ));
    };
    if !arguments.ignored.is_empty() {
        output::warn(&format!("ignored, as by Kafka's tool: {}", arguments.ignored.join(" ")));
    }
    let connected = session.connect(servers, arguments.command_config.as_deref(), &[]);
    connected.and_then(|mut cluster| arguments.execute(&mut cluster, session)).inspect_err(|error| {
        // Scripts look for the broker's message in the standard output.
        let message = describe_without_code(error);
        let _ =
            session.line(&format!("Error while executing topic command : {}", output::printable(&message)));
    })
}

impl Arguments {
    fn execute(&self, cluster: &mut Cluster, session: &mut Session<'_>) -> anyhow::Result<()> {
        let pattern = self.topic.as_deref();
        if self.create {
            return self.create_topic(cluster, pattern.unwrap_or_default(), session);
        }
        let mut names = admin::list_topics(cluster, !self.exclude_internal)?;
        if let Some(filter) = pattern.map(include_list).transpose()? {
            names.retain(|name| filter.is_match(name));
        }
        if self.list {
            return session.line(&names.join("\n"));
        }
        if let Some(pattern) = pattern.filter(|pattern| !pattern.is_empty() && !self.if_exists) {
            ensure!(!names.is_empty(), MissingTopic(pattern.to_owned()));
        }
        names.iter().try_for_each(|name| match (self.describe, self.alter) {
            (true, _) => topic_description::print(cluster, name, &self.filters, session),
            (_, true) => self.create_partitions(cluster, name),
            _ => delete_topic(cluster, name),
        })
    }

    fn create_topic(
        &self,
        cluster: &mut Cluster,
        name: &str,
        session: &mut Session<'_>,
    ) -> anyhow::Result<()> {
        if name.contains(['.', '_']) {
            session.line(
                "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') \
                 could collide. To avoid issues it is best to use either, but not both.",
            )?;
        }
        let factor = match self.replication_factor.map(i16::try_from) {
            None => -1,
            Some(Ok(factor @ 1..)) => factor,
            Some(_) => bail!("The replication factor must be between 1 and {} inclusive", i16::MAX),
        };
        ensure!(self.partitions.is_none_or(|count| count > 0), "The partitions must be greater than 0");
        let assignments = (0..).zip(self.assignments()?).map(|(index, brokers)| {
            CreatableReplicaAssignment::default().with_partition_index(index).with_broker_ids(brokers)
        });
        let configs = self.config.iter().map(|(key, value)| {
            CreatableTopicConfig::default().with_name(string(key)).with_value(Some(string(value.trim())))
        });
        let topic = CreatableTopic::default()
            .with_name(topic_name(name))
            .with_num_partitions(self.partitions.unwrap_or(-1))
            .with_replication_factor(factor)
            .with_assignments(assignments.collect())
            .with_configs(configs.collect());
        let request =
            CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(REQUEST_TIMEOUT_MS);
        let created = cluster.retry(|cluster| {
            let result = only(cluster.send(7, &request)?.topics)?;
            check_error(result.error_code, result.error_message.as_deref())
        });
        match created {
            Err(error) if self.if_not_exists && error_code(&error) == Some(ErrorCode::TopicAlreadyExists) => {
                Ok(())
            }
            Err(error) => Err(error),
            Ok(()) => {
                // The next command starts sooner than a JVM would, so wait for the broker's
                // metadata. This fails for a principal that may create but not describe.
                let _ = cluster.topic(name, false);
                session.line(&format!("Created topic {name}."))
            }
        }
    }

    fn create_partitions(&self, cluster: &mut Cluster, name: &str) -> anyhow::Result<()> {
        let assignments = match self.assignments()? {
            all if all.is_empty() => None,
            all => {
                let added = all.into_iter().skip(cluster.topic(name, false)?.partitions.len());
                Some(
                    added
                        .map(|brokers| CreatePartitionsAssignment::default().with_broker_ids(brokers))
                        .collect(),
                )
            }
        };
        let topic = CreatePartitionsTopic::default()
            .with_name(topic_name(name))
            .with_count(self.partitions.unwrap_or_default())
            .with_assignments(assignments);
        let request =
            CreatePartitionsRequest::default().with_topics(vec![topic]).with_timeout_ms(REQUEST_TIMEOUT_MS);
        cluster.retry(|cluster| {
            let result = only(cluster.send(3, &request)?.results)?;
            check_error(result.error_code, result.error_message.as_deref())
        })
    }

    /// Returns the brokers of each partition in `--replica-assignment`.
    fn assignments(&self) -> anyhow::Result<Vec<Vec<BrokerId>>> {
        let Some(text) = self.replica_assignment.as_deref().filter(|text| !text.is_empty()) else {
            return Ok(Vec::new());
        };
        let brokers = |list: &str| list.split(':').map(|id| id.trim().parse().ok().map(BrokerId)).collect();
        let all: Option<_> = text.split(',').map(brokers).collect();
        all.ok_or_else(|| {
            anyhow::anyhow!("invalid --replica-assignment {text:?}: expected broker ids, such as 1:2,2:3")
        })
    }
}

fn delete_topic(cluster: &mut Cluster, name: &str) -> anyhow::Result<()> {
    let request = DeleteTopicsRequest::default()
        .with_topic_names(vec![topic_name(name)])
        .with_timeout_ms(REQUEST_TIMEOUT_MS);
    let result = only(cluster.retry(|cluster| cluster.send(5, &request))?.responses)?;
    check_error(result.error_code, result.error_message.as_deref())
}

/// Compiles the value of `--topic` (`TopicFilter.IncludeList`).
fn include_list(pattern: &str) -> anyhow::Result<Regex> {
    let pattern = pattern.trim().replace(',', "|").replace(' ', "");
    let pattern = pattern.trim_matches(['"', '\'']);
    Regex::new(&format!("^(?:{pattern})$")).map_err(|_| anyhow::anyhow!("{pattern} is an invalid regex."))
}
