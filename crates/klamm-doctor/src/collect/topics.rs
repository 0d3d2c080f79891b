//! Collects topics: leaders, replicas, ISRs and `min.insync.replicas`.

use std::collections::{BTreeMap, BTreeSet};

use kafka_protocol::protocol::StrBytes;
use klamm_net_client::client::{Connection, check_error};
use klamm_wire::messages::describe_configs_request::DescribeConfigsResource;
use klamm_wire::messages::describe_topic_partitions_request::TopicRequest;
use klamm_wire::messages::{
    DescribeConfigsRequest, DescribeTopicPartitionsRequest, ListPartitionReassignmentsRequest,
    MetadataResponse, TopicName,
};

use super::Collector;
use super::authorization::check_topic_authorization;
use crate::observed::{Gap, Partition, PartitionId, Topic};

/// The `ConfigResource.Type` id of a topic.
const TOPIC_RESOURCE: i8 = 2;
/// Maximum number of topics per request.
const BATCH_SIZE: usize = 500;

impl Collector {
    /// Records the topics of a Metadata response.
    pub(super) fn record_topics(&mut self, metadata: MetadataResponse) {
        let present: BTreeSet<i32> = self.observed.brokers.iter().map(|broker| broker.id).collect();
        for topic in metadata.topics {
            let Some(name) = topic.name else { continue };
            let mut partitions: Vec<_> = topic
                .partitions
                .iter()
                .map(|partition| Partition {
                    index: partition.partition_index,
                    leader: Some(partition.leader_id.0).filter(|leader| *leader >= 0),
                    replicas: partition.replica_nodes.iter().map(|id| id.0).collect(),
                    isr: partition.isr_nodes.iter().map(|id| id.0).collect(),
                    eligible: Vec::new(),
                })
                .collect();
            partitions.sort_by_key(|partition| partition.index);
            let replicas = partitions.iter().flat_map(|partition| &partition.replicas);
            self.observed.offline_brokers.extend(replicas.filter(|id| !present.contains(id)));
            let name = name.to_string();
            self.observed.topics.push(Topic {
                name,
                is_internal: topic.is_internal,
                min_isr: None,
                partitions,
            });
        }
        self.observed.topics.sort_by(|a, b| (a.is_internal, &a.name).cmp(&(b.is_internal, &b.name)));
    }

    /// Fetches the topic details that the Metadata response does not contain.
    pub(super) fn collect_topics(&mut self) {
        let mut gap = |what: &str, result: anyhow::Result<()>| {
            if let Err(error) = result {
                self.observed.gaps.push(Gap { what: what.to_owned(), reason: format!("{error:#}") });
            }
        };
        let mut topics = std::mem::take(&mut self.observed.topics);
        gap("min.insync.replicas", fetch_min_isr(&mut self.bootstrap_connection, &mut topics));
        gap("eligible leader replicas", fetch_eligible_leaders(&mut self.bootstrap_connection, &mut topics));
        gap("reassignments", exclude_adding_replicas(&mut self.bootstrap_connection, &mut topics));
        self.observed.topics = topics;
    }

    /// Returns the leader of each partition that has one.
    pub(super) fn leaders(&self) -> BTreeMap<PartitionId, i32> {
        let led = self.observed.partitions().filter_map(|(topic, partition)| {
            let id = PartitionId { topic: topic.name.clone(), index: partition.index };
            Some((id, partition.leader?))
        });
        led.collect()
    }
}

fn fetch_min_isr(connection: &mut Connection, topics: &mut [Topic]) -> anyhow::Result<()> {
    const KEY: &str = "min.insync.replicas";
    let mut errors = Vec::new();
    for batch in topics.chunks_mut(BATCH_SIZE) {
        let resource = |topic: &Topic| {
            DescribeConfigsResource::default()
                .with_resource_type(TOPIC_RESOURCE)
                .with_resource_name(StrBytes::from_string(topic.name.clone()))
                .with_configuration_keys(Some(vec![StrBytes::from_static_str(KEY)]))
        };
        let resources = batch.iter().map(resource).collect();
        let response = connection.send(4, &DescribeConfigsRequest::default().with_resources(resources))?;
        let mut reported = BTreeMap::new();
        for result in response.results {
            errors.push(result.error_code);
            let config = result.configs.iter().find(|config| config.name.as_str() == KEY);
            let value = config.and_then(|config| config.value.as_ref()?.parse().ok());
            reported.insert(result.resource_name.to_string(), value);
        }
        for topic in batch {
            topic.min_isr = reported.remove(&topic.name).flatten();
        }
    }
    check_topic_authorization("DescribeConfigs", errors)
}

/// Fetches the eligible leaders of leaderless partitions, whose ISR may be empty (KIP-966).
fn fetch_eligible_leaders(connection: &mut Connection, topics: &mut [Topic]) -> anyhow::Result<()> {
    let is_leaderless = |topic: &Topic| topic.partitions.iter().any(|partition| partition.leader.is_none());
    for topic in topics.iter_mut().filter(|topic| is_leaderless(topic)) {
        for partition in &mut topic.partitions {
            partition.eligible.clone_from(&partition.isr);
        }
        // Kafka before 3.8 does not report eligible leader replicas.
        if connection.version::<DescribeTopicPartitionsRequest>(0).is_err() {
            continue;
        }
        let name = TopicName(StrBytes::from_string(topic.name.clone()));
        let request = DescribeTopicPartitionsRequest::default()
            .with_topics(vec![TopicRequest::default().with_name(name)])
            .with_response_partition_limit(2_000);
        for reported in connection.send(0, &request)?.topics.into_iter().flat_map(|topic| topic.partitions) {
            let partition =
                topic.partitions.iter_mut().find(|candidate| candidate.index == reported.partition_index);
            let Some(partition) = partition else { continue };
            let others = [reported.eligible_leader_replicas, reported.last_known_elr].into_iter().flatten();
            if let Some(others) = others.into_iter().find(|others| !others.is_empty()) {
                partition.eligible.extend(others.iter().map(|id| id.0));
            }
        }
    }
    Ok(())
}

/// Removes replicas that a reassignment is still adding, so that they do not count as out of sync.
fn exclude_adding_replicas(connection: &mut Connection, topics: &mut [Topic]) -> anyhow::Result<()> {
    let request = ListPartitionReassignmentsRequest::default().with_topics(None).with_timeout_ms(5_000);
    let response = connection.send(0, &request)?;
    check_error(response.error_code, response.error_message.as_deref())?;
    for reassignment in response.topics {
        let Some(topic) = topics.iter_mut().find(|topic| topic.name == reassignment.name.as_str()) else {
            continue;
        };
        for reassignment in reassignment.partitions {
            let partition =
                topic.partitions.iter_mut().find(|candidate| candidate.index == reassignment.partition_index);
            let Some(partition) = partition else { continue };
            let added = |id: &i32| reassignment.adding_replicas.iter().any(|added| added.0 == *id);
            partition.replicas.retain(|id| !added(id));
            partition.isr.retain(|id| !added(id));
        }
    }
    Ok(())
}
