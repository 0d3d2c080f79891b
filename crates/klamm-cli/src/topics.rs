//! `klamm topics`: lists, describes, creates and deletes topics.

use std::time::Duration;

use anyhow::Context as _;
use clap::{Args, Subcommand};
use kafka_protocol::protocol::StrBytes;
use klamm_common::TopicPartition;
use klamm_net::client::blocking::error_code;
use klamm_server::TopicSpec;
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::ErrorCode;
use klamm_wire::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use klamm_wire::messages::metadata_response::MetadataResponseTopic;
use klamm_wire::messages::{BrokerId, CreateTopicsRequest, DeleteTopicsRequest, TopicName};
use serde_json::{Value, json};

use crate::client::{ClientOptions, Cluster, check_error};
use crate::default_replication;
use crate::errors::{UsageError, for_each_reporting};
use crate::help::HelpLayout as _;
use crate::output::{self, Table};

/// List, describe, create and delete topics in any Kafka cluster
#[derive(Args)]
#[command(examples = &[
    "klamm topics --bootstrap-server kafka:9092",
    "klamm topics create orders:6:3",
])]
pub(crate) struct Arguments {
    #[command(flatten)]
    client: ClientOptions,
    /// Print one JSON object per line
    #[arg(long, global = true)]
    json: bool,
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Subcommand)]
enum Action {
    /// List all topics (default)
    #[command(examples = &["klamm topics list --internal"])]
    List {
        /// Include internal topics
        #[arg(long)]
        internal: bool,
    },
    /// Show the leader, replicas, ISR and offsets of each partition
    #[command(examples = &["klamm topics describe orders"])]
    Describe {
        /// Topic names [default: all topics]
        names: Vec<String>,
    },
    /// Create topics
    #[command(examples = &["klamm topics create orders:6:3 payments --config retention.ms=60000"])]
    Create {
        /// Topics to create: NAME, NAME:PARTITIONS or NAME:PARTITIONS:REPLICATION
        #[arg(required = true, value_name = "SPEC")]
        specs: Vec<String>,
        /// Set a topic config on each new topic; can be repeated
        #[arg(long, value_name = "KEY=VALUE")]
        config: Vec<String>,
    },
    /// Delete topics
    #[command(examples = &["klamm topics delete orders payments"])]
    Delete {
        /// Topic names
        #[arg(required = true)]
        names: Vec<String>,
    },
}

pub(crate) fn run(arguments: Arguments) -> anyhow::Result<()> {
    let json = arguments.json;
    let mut cluster = arguments.client.connect()?;
    match arguments.action.unwrap_or(Action::List { internal: false }) {
        Action::List { internal } => list(&mut cluster, internal)?.print(json),
        Action::Describe { names } => {
            let mut table = Table { columns: DESCRIBE_COLUMNS, rows: Vec::new() };
            let described = describe(&mut cluster, names, &mut table.rows);
            table.print(json)?;
            described
        }
        Action::Create { specs, config } => create(&mut cluster, &specs, &config, json),
        Action::Delete { names } => delete(&mut cluster, names, json),
    }
}

fn list(cluster: &mut Cluster, internal: bool) -> anyhow::Result<Table> {
    let mut topics = cluster.retry(|cluster| cluster.metadata(None, false))?.topics;
    topics.retain(|topic| internal || !topic.is_internal);
    topics.dyn_sort_by(|a, b| a.name.cmp(&b.name));
    let row = |topic: &MetadataResponseTopic| {
        let replicas = topic.partitions.iter().map(|p| p.replica_nodes.len()).max().unwrap_or(0);
        let under_replicated =
            topic.partitions.iter().filter(|p| p.isr_nodes.len() < p.replica_nodes.len()).count();
        vec![name(topic).into(), topic.partitions.len().into(), replicas.into(), under_replicated.into()]
    };
    let columns = &["topic", "partitions", "replicas", "under_replicated"];
    Ok(Table { columns, rows: topics.iter().map(row).collect() })
}

fn name(topic: &MetadataResponseTopic) -> String {
    topic.name.as_ref().map_or(String::new(), |name| name.0.to_string())
}

/// The columns of `topics describe`.
const DESCRIBE_COLUMNS: &[&str] =
    &["topic", "partition", "leader", "epoch", "replicas", "isr", "start", "end"];

fn describe(cluster: &mut Cluster, mut names: Vec<String>, rows: &mut Vec<Vec<Value>>) -> anyhow::Result<()> {
    names.dyn_sort();
    names.dedup();
    let selected = (!names.is_empty()).then_some(&names[..]);
    let (mut topics, mut logs) = (Vec::new(), SortedMap::new());
    // Without a quorum, a dead broker stays the leader. Its partitions are listed anyway.
    let listed = cluster.retry(|cluster| {
        topics = cluster.topics(selected)?;
        cluster.add_offset_ranges(&topics, &mut logs)
    });
    topics.dyn_sort_by(|a, b| a.name.cmp(&b.name));
    let mut results = Vec::new();
    for mut topic in topics {
        let name = name(&topic);
        results.push(check_error(topic.error_code, None).with_context(|| format!("topic {name}")));
        topic.partitions.dyn_sort_by_key(|partition| partition.partition_index);
        for partition in topic.partitions {
            let index = partition.partition_index;
            let log = logs.get(&TopicPartition::new(StrBytes::from_string(name.clone()), index));
            let ids = |nodes: &[BrokerId]| nodes.iter().map(|id| id.0).collect::<Value>();
            rows.push(vec![
                name.clone().into(),
                index.into(),
                Some(partition.leader_id.0).filter(|id| *id >= 0).into(),
                partition.leader_epoch.into(),
                ids(&partition.replica_nodes),
                ids(&partition.isr_nodes),
                log.map(|log| log.start).into(),
                log.map(|log| log.end).into(),
            ]);
        }
    }
    results.push(listed);
    for_each_reporting(results, |result| result)
}

fn create(cluster: &mut Cluster, specs: &[String], config: &[String], json: bool) -> anyhow::Result<()> {
    let brokers = u16::try_from(cluster.retry(Cluster::broker_ids)?.len()).unwrap_or(u16::MAX);
    let configs = config
        .iter()
        .map(|pair| match pair.split_once('=') {
            Some((name, value)) => Ok(CreatableTopicConfig::default()
                .with_name(StrBytes::from_string(name.trim().to_owned()))
                .with_value(Some(StrBytes::from_string(value.trim().to_owned())))),
            None => Err(UsageError(format!("invalid --config {pair:?}: expected KEY=VALUE"))),
        })
        .collect::<Result<Vec<_>, _>>()?;
    let topic = |spec: TopicSpec| {
        let is_shared = |config: &&CreatableTopicConfig| !spec.config.contains_key(config.name.as_str());
        let mut configs = Vec::from_iter(configs.iter().filter(is_shared).cloned());
        configs.extend(spec.config.into_iter().map(|(name, value)| {
            CreatableTopicConfig::default().with_name(name.into()).with_value(Some(value.into()))
        }));
        CreatableTopic::default()
            .with_name(TopicName(StrBytes::from_string(spec.name)))
            .with_num_partitions(spec.partitions)
            .with_replication_factor(spec.replication)
            .with_configs(configs)
    };
    // Parse all specs first, so that nothing is created if one is invalid.
    let parsed = specs.iter().map(|spec| crate::serve::topic(spec, brokers));
    let mut parsed = parsed.collect::<Result<Vec<_>, _>>()?;
    if parsed.iter().any(|spec| spec.replication == -1) {
        let factor = default_replication::find(cluster, brokers.into())?;
        crate::serve::set_default_replication(&mut parsed, factor);
    }
    let topics = Vec::from_iter(parsed.into_iter().map(topic));
    for_each_reporting(topics, |topic| {
        let name = topic.name.0.clone();
        let requested = (topic.num_partitions, topic.replication_factor);
        let request = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(30_000);
        let created = cluster.retry(|cluster| {
            let result = only(cluster.send(7, &request)?.topics)?;
            check_error(result.error_code, result.error_message.as_deref())?;
            // Kafka reports these numbers since version 2.4.
            let reported = (result.num_partitions, result.replication_factor);
            Ok(if result.num_partitions > 0 { reported } else { requested })
        });
        let (partitions, replicas) = created.with_context(|| format!("topic {name}"))?;
        output::line(&if json {
            json!({ "topic": name.as_str(), "partitions": partitions, "replicas": replicas }).to_string()
        } else {
            format!("created {name}: {partitions} partitions, {replicas} replicas")
        })
    })
}

fn delete(cluster: &mut Cluster, names: Vec<String>, json: bool) -> anyhow::Result<()> {
    // The controller handles the request, so an unknown topic will not appear later.
    let limit = |error: &anyhow::Error| match error_code(error) {
        Some(ErrorCode::UnknownTopicOrPartition) => Duration::ZERO,
        _ => Duration::MAX,
    };
    for_each_reporting(names, |name| {
        let topic = TopicName(StrBytes::from_string(name.clone()));
        let request = DeleteTopicsRequest::default().with_topic_names(vec![topic]).with_timeout_ms(30_000);
        let result = cluster.retry_within(limit, |cluster| {
            let result = only(cluster.send(5, &request)?.responses)?;
            check_error(result.error_code, result.error_message.as_deref())
        });
        output::report_deletion("topic", &name, result, json)
    })
}

/// Returns the result for the only topic of a request.
fn only<T>(results: Vec<T>) -> anyhow::Result<T> {
    results.into_iter().next().context("the response does not contain the topic")
}
