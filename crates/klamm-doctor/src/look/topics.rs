//! Collects topics: leaders, replicas, ISRs and `min.insync.replicas`.

use std::collections::{BTreeMap, BTreeSet};

use kafka_protocol::protocol::StrBytes;
use klamm_wire::messages::describe_configs_request::DescribeConfigsResource;
use klamm_wire::messages::describe_topic_partitions_request::TopicRequest;
use klamm_wire::messages::{
    DescribeConfigsRequest, DescribeTopicPartitionsRequest, ListPartitionReassignmentsRequest,
    MetadataResponse, TopicName,
};

use super::Desk;
use super::rights::lacking_on_topics;
use crate::client::{Connection, check};
use crate::observed::{Gap, Partition, PartitionId, Topic};

/// The `ConfigResource.Type` id of a topic.
const TOPIC: i8 = 2;
/// Maximum number of topics per request.
const BATCH: usize = 500;

impl Desk {
    /// Records the topics of a Metadata response.
    pub(super) fn take_topics(&mut self, metadata: MetadataResponse) {
        let present: BTreeSet<i32> = self.seen.brokers.iter().map(|broker| broker.id).collect();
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
            self.seen.absent.extend(replicas.filter(|id| !present.contains(id)));
            let name = name.to_string();
            self.seen.topics.push(Topic { name, is_internal: topic.is_internal, min_isr: None, partitions });
        }
        self.seen.topics.sort_by(|a, b| (a.is_internal, &a.name).cmp(&(b.is_internal, &b.name)));
    }

    /// Fetches the topic details that the Metadata response does not contain.
    pub(super) fn look_at_topics(&mut self) {
        let mut gap = |what: &str, result: anyhow::Result<()>| {
            if let Err(error) = result {
                self.seen.gaps.push(Gap { what: what.to_owned(), why: format!("{error:#}") });
            }
        };
        let mut topics = std::mem::take(&mut self.seen.topics);
        gap("min.insync.replicas", minimums(&mut self.seed, &mut topics));
        gap("eligible leader replicas", eligible(&mut self.seed, &mut topics));
        gap("reassignments", leave_out_added(&mut self.seed, &mut topics));
        self.seen.topics = topics;
    }

    /// Returns the leader of each partition that has one.
    pub(super) fn leaders(&self) -> BTreeMap<PartitionId, i32> {
        let led = self.seen.partitions().filter_map(|(topic, partition)| {
            let id = PartitionId { topic: topic.name.clone(), index: partition.index };
            Some((id, partition.leader?))
        });
        led.collect()
    }
}

fn minimums(seed: &mut Connection, topics: &mut [Topic]) -> anyhow::Result<()> {
    const KEY: &str = "min.insync.replicas";
    let mut errors = Vec::new();
    for batch in topics.chunks_mut(BATCH) {
        let resource = |topic: &Topic| {
            DescribeConfigsResource::default()
                .with_resource_type(TOPIC)
                .with_resource_name(StrBytes::from_string(topic.name.clone()))
                .with_configuration_keys(Some(vec![StrBytes::from_static_str(KEY)]))
        };
        let resources = batch.iter().map(resource).collect();
        let answer = seed.ask(4, &DescribeConfigsRequest::default().with_resources(resources))?;
        let mut told = BTreeMap::new();
        for result in answer.results {
            errors.push(result.error_code);
            let config = result.configs.iter().find(|config| config.name.as_str() == KEY);
            let value = config.and_then(|config| config.value.as_ref()?.parse().ok());
            told.insert(result.resource_name.to_string(), value);
        }
        for topic in batch {
            topic.min_isr = told.remove(&topic.name).flatten();
        }
    }
    lacking_on_topics("DescribeConfigs", errors)
}

/// Fetches the eligible leaders of leaderless partitions, whose ISR may be empty (KIP-966).
fn eligible(seed: &mut Connection, topics: &mut [Topic]) -> anyhow::Result<()> {
    let is_leaderless = |topic: &Topic| topic.partitions.iter().any(|partition| partition.leader.is_none());
    for topic in topics.iter_mut().filter(|topic| is_leaderless(topic)) {
        for partition in &mut topic.partitions {
            partition.eligible.clone_from(&partition.isr);
        }
        // Kafka before 3.8 does not report eligible leader replicas.
        if seed.version::<DescribeTopicPartitionsRequest>(0).is_err() {
            continue;
        }
        let name = TopicName(StrBytes::from_string(topic.name.clone()));
        let request = DescribeTopicPartitionsRequest::default()
            .with_topics(vec![TopicRequest::default().with_name(name)])
            .with_response_partition_limit(2_000);
        for told in seed.ask(0, &request)?.topics.into_iter().flat_map(|topic| topic.partitions) {
            let partition = topic.partitions.iter_mut().find(|one| one.index == told.partition_index);
            let Some(partition) = partition else { continue };
            let others = [told.eligible_leader_replicas, told.last_known_elr].into_iter().flatten();
            if let Some(others) = others.into_iter().find(|others| !others.is_empty()) {
                partition.eligible.extend(others.iter().map(|id| id.0));
            }
        }
    }
    Ok(())
}

/// Removes replicas that a reassignment is still adding, so that they do not count as out of sync.
fn leave_out_added(seed: &mut Connection, topics: &mut [Topic]) -> anyhow::Result<()> {
    let request = ListPartitionReassignmentsRequest::default().with_topics(None).with_timeout_ms(5_000);
    let answer = seed.ask(0, &request)?;
    check(answer.error_code, answer.error_message.as_deref())?;
    for moved in answer.topics {
        let Some(topic) = topics.iter_mut().find(|topic| topic.name == moved.name.as_str()) else { continue };
        for moved in moved.partitions {
            let partition = topic.partitions.iter_mut().find(|one| one.index == moved.partition_index);
            let Some(partition) = partition else { continue };
            let added = |id: &i32| moved.adding_replicas.iter().any(|added| added.0 == *id);
            partition.replicas.retain(|id| !added(id));
            partition.isr.retain(|id| !added(id));
        }
    }
    Ok(())
}
