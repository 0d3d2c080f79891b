//! `klamm topics`: lists, describes, creates and deletes topics.

use clap::{Args, Subcommand};
use kafka_protocol::protocol::StrBytes;
use klamm_server::TopicSpec;
use klamm_wire::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use klamm_wire::messages::delete_topics_response::DeletableTopicResult;
use klamm_wire::messages::metadata_response::MetadataResponseTopic;
use klamm_wire::messages::{BrokerId, CreateTopicsRequest, DeleteTopicsRequest, TopicName};
use serde_json::{Value, json};

use crate::client::{Bootstrap, Cluster, OffsetSpec, check_error};
use crate::errors::{UsageError, for_each_reporting};
use crate::output::{self, Table};

/// List, describe, create and delete topics in any Kafka cluster
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// Print one JSON object per line
    #[arg(long, global = true)]
    json: bool,
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Subcommand)]
enum Action {
    /// List all topics (default)
    List {
        /// Include internal topics
        #[arg(long)]
        internal: bool,
    },
    /// Show the leader, replicas, ISR and offsets of each partition
    Describe {
        /// Topic names [default: all topics]
        names: Vec<String>,
    },
    /// Create topics
    Create {
        /// Topics to create: NAME, NAME:PARTITIONS or NAME:PARTITIONS:REPLICATION
        #[arg(required = true, value_name = "SPEC")]
        specs: Vec<String>,
        /// Set a topic config on each new topic; can be repeated
        #[arg(long, value_name = "KEY=VALUE")]
        config: Vec<String>,
    },
    /// Delete topics
    Delete {
        /// Topic names
        #[arg(required = true)]
        names: Vec<String>,
    },
}

pub(crate) fn run(arguments: Arguments) -> anyhow::Result<()> {
    let json = arguments.json;
    let mut cluster = arguments.bootstrap.connect()?;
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
    let mut topics = cluster.metadata(None, false)?.topics;
    topics.retain(|topic| internal || !topic.is_internal);
    topics.sort_by(|a, b| a.name.cmp(&b.name));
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

fn describe(cluster: &mut Cluster, names: Vec<String>, rows: &mut Vec<Vec<Value>>) -> anyhow::Result<()> {
    let filter = if names.is_empty() { None } else { Some(names) };
    let mut topics = cluster.metadata(filter, false)?.topics;
    topics.sort_by(|a, b| a.name.cmp(&b.name));
    for_each_reporting(topics, |topic| {
        let name = name(&topic);
        check_error(topic.error_code, None).map_err(|error| error.context(format!("topic {name}")))?;
        let known = cluster.topic(&name, false)?.partitions;
        let with_leader: Vec<_> = known.into_iter().filter(|partition| partition.leader >= 0).collect();
        let starts = cluster.offsets(&name, &with_leader, OffsetSpec::Earliest)?;
        let ends = cluster.offsets(&name, &with_leader, OffsetSpec::Latest)?;
        let mut partitions = topic.partitions;
        partitions.sort_by_key(|partition| partition.partition_index);
        for partition in partitions {
            let index = partition.partition_index;
            let ids = |nodes: &[BrokerId]| nodes.iter().map(|id| id.0).collect::<Value>();
            rows.push(vec![
                name.clone().into(),
                index.into(),
                Some(partition.leader_id.0).filter(|id| *id >= 0).into(),
                partition.leader_epoch.into(),
                ids(&partition.replica_nodes),
                ids(&partition.isr_nodes),
                starts.get(&index).copied().into(),
                ends.get(&index).copied().into(),
            ]);
        }
        Ok(())
    })
}

fn create(cluster: &mut Cluster, specs: &[String], config: &[String], json: bool) -> anyhow::Result<()> {
    let brokers = u16::try_from(cluster.broker_ids()?.len()).unwrap_or(u16::MAX);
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
        CreatableTopic::default()
            .with_name(TopicName(StrBytes::from_string(spec.name)))
            .with_num_partitions(spec.partitions)
            .with_replication_factor(spec.replication)
            .with_configs(configs.clone())
    };
    // Parse all specs first, so that nothing is created if one is invalid.
    let read = specs.iter().map(|spec| crate::serve::topic(spec, brokers).map(topic));
    let topics = read.collect::<Result<Vec<_>, _>>()?;
    let names: Vec<_> = topics.iter().map(|topic| topic.name.clone()).collect();
    let request = CreateTopicsRequest::default().with_topics(topics).with_timeout_ms(30_000);
    let mut results = cluster.send(7, &request)?.topics;
    results.sort_by_key(|topic| names.iter().position(|requested| *requested == topic.name));
    for_each_reporting(results, |topic| {
        let (name, partitions, replicas) = (topic.name.0, topic.num_partitions, topic.replication_factor);
        check_error(topic.error_code, topic.error_message.as_deref())
            .map_err(|error| error.context(format!("topic {name}")))?;
        output::line(&if json {
            json!({ "topic": name.as_str(), "partitions": partitions, "replicas": replicas }).to_string()
        } else {
            format!("created {name}: {partitions} partitions, {replicas} replicas")
        })
    })
}

fn delete(cluster: &mut Cluster, names: Vec<String>, json: bool) -> anyhow::Result<()> {
    let requested = names.iter().map(|name| TopicName(StrBytes::from_string(name.clone()))).collect();
    let request = DeleteTopicsRequest::default().with_topic_names(requested).with_timeout_ms(30_000);
    let mut results = cluster.send(5, &request)?.responses;
    let name =
        |topic: &DeletableTopicResult| topic.name.as_ref().map_or("", |name| name.0.as_str()).to_owned();
    // Kafka returns the results in random order.
    results.sort_by_key(|topic| names.iter().position(|requested| *requested == name(topic)));
    for_each_reporting(results, |topic| {
        let result = check_error(topic.error_code, topic.error_message.as_deref());
        output::report_deletion("topic", &name(&topic), result, json)
    })
}
