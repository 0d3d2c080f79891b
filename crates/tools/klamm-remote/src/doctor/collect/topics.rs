//! Collects topics: leaders, replicas, ISRs and `min.insync.replicas`.

use anyhow::Context as _;
use klamm_net::client::blocking::{Connection, check_error, error_code};
use klamm_sorted::{DynSort as _, SortedSet};
use klamm_wire::ErrorCode;
use klamm_wire::messages::describe_topic_partitions_request::{Cursor, TopicRequest};
use klamm_wire::messages::{BrokerId, DescribeTopicPartitionsRequest, MetadataResponse};

use super::authorization::check_topic_authorization;
use super::configs::{TOPIC_RESOURCE, describe_configs};
use super::{Collector, topic_name};
use crate::doctor::findings::Area;
use crate::doctor::observed::{Gap, Partition, Topic};

/// The number of partitions to request per page, which is also Kafka's default limit.
const PAGE_SIZE: i32 = 2_000;

fn ids(brokers: &[BrokerId]) -> Vec<i32> {
    brokers.iter().map(|id| id.0).collect()
}

impl Collector {
    /// Records the topics of a Metadata response.
    pub(super) fn record_topics(&mut self, metadata: &MetadataResponse) {
        let present: SortedSet<i32> = self.observed.brokers.iter().map(|broker| broker.id).collect();
        for topic in &metadata.topics {
            let Some(name) = topic.name.as_ref().map(|name| name.to_string()) else { continue };
            if let Err(error) = check_error(topic.error_code, None) {
                self.observed.gaps.push(Gap::of_error(Area::Partitions, format!("topic {name}"), &error));
            }
            let mut partitions: Vec<_> = topic
                .partitions
                .iter()
                .map(|partition| Partition {
                    index: partition.partition_index,
                    leader: Some(partition.leader_id.0).filter(|leader| *leader >= 0),
                    replicas: ids(&partition.replica_nodes),
                    isr: ids(&partition.isr_nodes),
                    // With KIP-966 the ISR may be empty. Otherwise it keeps the last leader.
                    eligible: ids(&partition.isr_nodes),
                    last_known_leader: Vec::new(),
                })
                .collect();
            partitions.dyn_sort_by_key(|partition| partition.index);
            let replicas = partitions.iter().flat_map(|partition| &partition.replicas);
            self.observed.offline_brokers.extend(replicas.filter(|id| !present.contains(id)));
            self.observed.topics.push(Topic {
                name,
                is_internal: topic.is_internal,
                min_isr: None,
                max_message_bytes: None,
                partitions,
            });
        }
        self.observed.topics.dyn_sort_by(|a, b| (a.is_internal, &a.name).cmp(&(b.is_internal, &b.name)));
    }

    /// Fetches the topic details that the Metadata response does not contain.
    pub(super) fn collect_topics(&mut self) {
        let (connection, observed) = (&mut self.bootstrap_connection, &mut self.observed);
        if let Err(error) = fetch_configs(connection, &mut observed.topics) {
            observed.gaps.push(Gap::of_error(Area::Durability, "min.insync.replicas", &error));
        }
        for topic in &mut observed.topics {
            if let Err(error) = fetch_eligible_leaders(connection, topic) {
                observed.gaps.push(Gap::of_error(Area::Partitions, "eligible leader replicas", &error));
            }
        }
    }
}

fn fetch_configs(connection: &mut Connection, topics: &mut [Topic]) -> anyhow::Result<()> {
    const MIN_ISR: &str = "min.insync.replicas";
    const MAX_MESSAGE_BYTES: &str = "max.message.bytes";
    let names: Vec<_> = topics.iter().map(|topic| topic.name.as_str()).collect();
    let mut described = describe_configs(connection, TOPIC_RESOURCE, &names, &[MIN_ISR, MAX_MESSAGE_BYTES])?;
    let mut errors = Vec::new();
    for topic in topics {
        let configs = described.remove(&topic.name).unwrap_or_else(|| Ok(Default::default()));
        let value = configs.and_then(|configs| {
            topic.max_message_bytes =
                configs.get(MAX_MESSAGE_BYTES).and_then(|value| value.as_ref()?.parse().ok());
            let value = configs.get(MIN_ISR).and_then(|value| value.as_ref()?.parse().ok());
            value.context("the broker did not report the value")
        });
        match value {
            Ok(value) => topic.min_isr = Some(value),
            // The topic has just been deleted.
            Err(error) if error_code(&error) == Some(ErrorCode::UnknownTopicOrPartition) => {}
            Err(error) => errors.push(error.context(format!("topic {}", topic.name))),
        }
    }
    check_topic_authorization("DescribeConfigs", errors)
}

/// Fetches the eligible leader replicas (KIP-966) of a topic's leaderless partitions.
fn fetch_eligible_leaders(connection: &mut Connection, topic: &mut Topic) -> anyhow::Result<()> {
    // Kafka before 3.8 has no eligible leader replicas.
    if topic.partitions.iter().all(|partition| partition.leader.is_some())
        || connection.version::<DescribeTopicPartitionsRequest>(0).is_err()
    {
        return Ok(());
    }
    let mut request = DescribeTopicPartitionsRequest::default()
        .with_topics(vec![TopicRequest::default().with_name(topic_name(&topic.name))])
        .with_response_partition_limit(PAGE_SIZE);
    loop {
        let page = connection.query(0, &request)?;
        for reported in page.topics {
            check_error(reported.error_code, None)?;
            for reported in reported.partitions {
                let Some(partition) = topic.partition_mut(reported.partition_index) else { continue };
                partition.eligible = ids(&reported.isr_nodes);
                partition.eligible.extend(ids(&reported.eligible_leader_replicas.unwrap_or_default()));
                partition.last_known_leader = ids(&reported.last_known_elr.unwrap_or_default());
            }
        }
        let Some(next) = page.next_cursor else { return Ok(()) };
        let (previous, index) =
            (request.cursor.map_or(0, |cursor| cursor.partition_index), next.partition_index);
        anyhow::ensure!(
            index > previous && usize::try_from(index).is_ok_and(|index| index <= topic.partitions.len()),
            "the broker returned an invalid cursor: partition {index}"
        );
        request.cursor = Some(Cursor::default().with_topic_name(next.topic_name).with_partition_index(index));
    }
}
