//! The output of `kafka-topics --describe`.

use std::fmt::Write as _;

use clap::Args;
use klamm_net::client::blocking::error_code;
use klamm_sorted::DynSort as _;
use klamm_wire::ErrorCode;
use klamm_wire::messages::describe_topic_partitions_request::{Cursor, TopicRequest};
use klamm_wire::messages::describe_topic_partitions_response::DescribeTopicPartitionsResponsePartition as Partition;
use klamm_wire::messages::list_partition_reassignments_response::OngoingTopicReassignment;
use klamm_wire::messages::{
    ApiKey, ApiVersionsRequest, BrokerId, DescribeTopicPartitionsRequest, ListPartitionReassignmentsRequest,
};

use super::admin::{self, REQUEST_TIMEOUT_MS, TOPIC_RESOURCE, only, topic_name};
use super::session::Session;
use crate::client::{Cluster, check_error};

/// The id of `ConfigSource.DEFAULT_CONFIG`.
pub(crate) const DEFAULT_CONFIG: i8 = 5;

/// The options that select what `--describe` shows.
#[derive(Args)]
#[group(conflicts_with_all = ["list", "create", "alter", "delete"])]
pub(super) struct Filters {
    /// Describe only partitions with a replica that is not in sync
    #[arg(long)]
    under_replicated_partitions: bool,
    /// Describe only partitions without a leader
    #[arg(long)]
    unavailable_partitions: bool,
    /// Describe only partitions with fewer in-sync replicas than min.insync.replicas
    #[arg(long)]
    under_min_isr_partitions: bool,
    /// Describe only partitions with exactly min.insync.replicas in-sync replicas
    #[arg(long)]
    at_min_isr_partitions: bool,
    /// Describe only topics with configs, without their partitions
    #[arg(long)]
    topics_with_overrides: bool,
}

/// Prints a line for the topic, and one for each partition.
pub(super) fn print(
    cluster: &mut Cluster,
    name: &str,
    filters: &Filters,
    session: &mut Session<'_>,
) -> anyhow::Result<()> {
    let (id, partitions) = cluster.retry(|cluster| describe(cluster, name))?;
    let configs = admin::describe_configs(cluster, TOPIC_RESOURCE, name)?;
    let reassignments = match cluster.retry(all_reassignments) {
        // As in Kafka's tool, a principal that may not list them sees none.
        Err(error) if error_code(&error) == Some(ErrorCode::ClusterAuthorizationFailed) => Vec::new(),
        reassignments => reassignments?,
    };
    let reassignments = reassignments.into_iter().find(|topic| topic.name.as_str() == name);
    let reassignments = reassignments.map(|topic| topic.partitions).unwrap_or_default();
    let live_brokers = cluster.retry(Cluster::broker_ids)?;
    let reassignment = |partition: &Partition| {
        reassignments.iter().find(|reassignment| reassignment.partition_index == partition.partition_index)
    };
    let replication_factor = |partition: &Partition| {
        let adding = reassignment(partition).map_or(0, |it| it.adding_replicas.len());
        partition.replica_nodes.len().saturating_sub(adding)
    };
    let min_isr = configs.iter().find(|config| config.name.as_str() == "min.insync.replicas");
    let min_isr: Option<usize> = min_isr.and_then(|config| config.value.as_ref()?.parse().ok());

    let is_filtered = filters.under_replicated_partitions
        || filters.unavailable_partitions
        || filters.under_min_isr_partitions
        || filters.at_min_isr_partitions;
    let overrides = configs.iter().filter(|config| config.config_source != DEFAULT_CONFIG);
    let overrides: Vec<_> =
        overrides.map(|it| format!("{}={}", it.name, it.value.as_deref().unwrap_or("null"))).collect();
    if !(is_filtered || filters.topics_with_overrides && overrides.is_empty()) {
        session.line(&format!(
            "Topic: {name}\tTopicId: {id}\tPartitionCount: {}\tReplicationFactor: {}\tConfigs: {}",
            partitions.len(),
            partitions.first().map_or(0, replication_factor),
            overrides.join(",")
        ))?;
    }
    for partition in partitions.iter().filter(|_| !filters.topics_with_overrides) {
        let (has_leader, isr) = (live_brokers.contains(&partition.leader_id.0), partition.isr_nodes.len());
        let is_selected = !is_filtered
            || filters.under_replicated_partitions && isr < replication_factor(partition)
            || filters.unavailable_partitions && !has_leader
            || filters.under_min_isr_partitions && (!has_leader || min_isr.is_some_and(|min| isr < min))
            || filters.at_min_isr_partitions && min_isr == Some(isr);
        if !is_selected {
            continue;
        }
        let mut line = format!(
            "\tTopic: {name}\tPartition: {}\tLeader: {}\tReplicas: {}\tIsr: {}",
            partition.partition_index,
            if has_leader { partition.leader_id.0.to_string() } else { "none".to_owned() },
            ids(&partition.replica_nodes),
            ids(&partition.isr_nodes)
        );
        if let Some(it) = reassignment(partition) {
            let (adding, removing) = (ids(&it.adding_replicas), ids(&it.removing_replicas));
            write!(line, "\tAdding Replicas: {adding}\tRemoving Replicas: {removing}")?;
        }
        let [elr, last_known] = [&partition.eligible_leader_replicas, &partition.last_known_elr]
            .map(|brokers| brokers.as_deref().map_or_else(|| "N/A".to_owned(), ids));
        session.line(&format!("{line}\tElr: {elr}\tLastKnownElr: {last_known}"))?;
    }
    Ok(())
}

fn ids(brokers: &[BrokerId]) -> String {
    brokers.iter().map(|id| id.0.to_string()).collect::<Vec<_>>().join(",")
}

/// Returns the id and the sorted partitions of a topic.
pub(crate) fn describe(cluster: &mut Cluster, name: &str) -> anyhow::Result<(String, Vec<Partition>)> {
    let apis = cluster.send(0, &ApiVersionsRequest::default())?.api_keys;
    if apis.iter().all(|api| api.api_key != ApiKey::DescribeTopicPartitions as i16) {
        return describe_with_metadata(cluster, name);
    }
    let topics = vec![TopicRequest::default().with_name(topic_name(name))];
    let mut request = DescribeTopicPartitionsRequest::default().with_topics(topics).with_cursor(None);
    let mut partitions = Vec::new();
    loop {
        let response = cluster.send(0, &request)?;
        let topic = only(response.topics)?;
        check_error(topic.error_code, None)?;
        partitions.extend(topic.partitions);
        let Some(next) = response.next_cursor else {
            return Ok((admin::uuid(topic.topic_id.as_bytes()), partitions));
        };
        request.cursor = Some(
            Cursor::default().with_topic_name(next.topic_name).with_partition_index(next.partition_index),
        );
    }
}

/// Like [`describe`], for releases without eligible leader replicas.
fn describe_with_metadata(cluster: &mut Cluster, name: &str) -> anyhow::Result<(String, Vec<Partition>)> {
    let mut topic = only(cluster.metadata(Some(vec![name.to_owned()]), false)?.topics)?;
    check_error(topic.error_code, None)?;
    topic.partitions.dyn_sort_by_key(|partition| partition.partition_index);
    let partitions = topic.partitions.into_iter().map(|partition| {
        Partition::default()
            .with_partition_index(partition.partition_index)
            .with_leader_id(partition.leader_id)
            .with_replica_nodes(partition.replica_nodes)
            .with_isr_nodes(partition.isr_nodes)
            .with_eligible_leader_replicas(None)
            .with_last_known_elr(None)
    });
    Ok((admin::uuid(topic.topic_id.as_bytes()), partitions.collect()))
}

/// Returns all reassignments.
pub(crate) fn all_reassignments(cluster: &mut Cluster) -> anyhow::Result<Vec<OngoingTopicReassignment>> {
    let request =
        ListPartitionReassignmentsRequest::default().with_timeout_ms(REQUEST_TIMEOUT_MS).with_topics(None);
    let response = cluster.send(0, &request)?;
    check_error(response.error_code, response.error_message.as_deref())?;
    Ok(response.topics)
}
