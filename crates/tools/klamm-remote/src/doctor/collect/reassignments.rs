//! Collects the reassignments in progress, their throttles, and the data left to copy.

use klamm_net::client::blocking::{Connection, check_error};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::describe_log_dirs_request::DescribableLogDirTopic;
use klamm_wire::messages::{DescribeLogDirsRequest, ListPartitionReassignmentsRequest};

use super::authorization::missing_cluster_permission;
use super::configs::{BROKER_RESOURCE, TOPIC_RESOURCE, describe_configs};
use super::{Collector, topic_name};
use crate::doctor::findings::Area;
use crate::doctor::observed::{AddingReplica, Gap, PartitionId, Throttle};

impl Collector {
    /// Collects the replicas that reassignments are adding, and that have not caught up. Removes
    /// them from their partitions, so that they do not count as out of sync.
    pub(super) fn collect_reassignments(&mut self) {
        if let Err(error) = self.list_reassignments() {
            self.observed.gaps.push(Gap::of_error(Area::Partitions, "reassignments", &error));
        }
        if let Err(error) = self.find_throttles() {
            self.observed.gaps.push(Gap::of_error(Area::Partitions, "replication throttles", &error));
        }
    }

    fn list_reassignments(&mut self) -> anyhow::Result<()> {
        let request = ListPartitionReassignmentsRequest::default().with_topics(None).with_timeout_ms(5_000);
        let response = self.bootstrap_connection.query(0, &request)?;
        check_error(response.error_code, response.error_message.as_deref())?;
        for reported in response.topics {
            let mut topics = self.observed.topics.iter_mut();
            let Some(topic) = topics.find(|topic| topic.name == reported.name.as_str()) else { continue };
            for reassignment in reported.partitions {
                let id = PartitionId { topic: topic.name.clone(), index: reassignment.partition_index };
                let Some(partition) = topic.partition_mut(id.index) else { continue };
                for broker in reassignment.adding_replicas.iter().map(|broker| broker.0) {
                    if !partition.isr.contains(&broker) {
                        partition.replicas.retain(|replica| *replica != broker);
                        let (partition, leader) = (id.clone(), partition.leader);
                        let replica = AddingReplica {
                            partition,
                            broker,
                            leader,
                            remaining: Vec::new(),
                            throttles: Vec::new(),
                        };
                        self.observed.adding_replicas.push(replica);
                    }
                }
            }
        }
        Ok(())
    }

    /// Finds the throttles on the leader and the follower of each replica (KIP-73).
    fn find_throttles(&mut self) -> anyhow::Result<()> {
        const REPLICAS: [&str; 2] =
            ["leader.replication.throttled.replicas", "follower.replication.throttled.replicas"];
        const RATES: [&str; 2] = ["leader.replication.throttled.rate", "follower.replication.throttled.rate"];
        let replicas = &mut self.observed.adding_replicas;
        let topics: SortedSet<_> = replicas.iter().map(|replica| replica.partition.topic.clone()).collect();
        let topics: Vec<_> = topics.iter().map(String::as_str).collect();
        let mut throttled = SortedMap::new();
        for (topic, configs) in
            describe_configs(&mut self.bootstrap_connection, TOPIC_RESOURCE, &topics, &REPLICAS)?
        {
            throttled.insert(topic, configs?);
        }
        let mut rates = SortedMap::new();
        for replica in replicas {
            for (side, broker) in [replica.leader, Some(replica.broker)].into_iter().enumerate() {
                let Some(node) = self.nodes.iter_mut().find(|node| Some(node.id) == broker) else { continue };
                let entry = format!("{}:{}", replica.partition.index, node.id);
                let list = throttled
                    .get(&replica.partition.topic)
                    .and_then(|configs| configs.get(REPLICAS[side])?.as_ref());
                if !list.is_some_and(|list| {
                    list.split(',').map(str::trim).any(|item| item == "*" || item == entry)
                }) {
                    continue;
                }
                if let klamm_sorted::Entry::Vacant(entry) = rates.entry(node.id) {
                    entry.insert(broker_configs(&mut node.connection, node.id, &RATES)?);
                }
                let Some(rate) = rates.get(&node.id).and_then(|rates| rates.get(RATES[side])) else {
                    continue;
                };
                // Some Kafka versions report that the rate is set, but hide its value.
                let rate = rate.as_ref().and_then(|rate| rate.parse().ok());
                if rate != Some(i64::MAX) {
                    replica.throttles.push(Throttle { broker: node.id, key: RATES[side], rate });
                }
            }
        }
        Ok(())
    }

    /// Measures how many bytes each replica that is being added has yet to copy.
    pub(super) fn sample_reassignments(&mut self) {
        let replicas = &self.observed.adding_replicas;
        if replicas.is_empty() {
            return;
        }
        let mut partitions: SortedMap<String, SortedSet<i32>> = SortedMap::new();
        for PartitionId { topic, index } in replicas.iter().map(|replica| &replica.partition) {
            partitions.entry(topic.clone()).or_default().insert(*index);
        }
        let mut sizes = SortedMap::new();
        for (id, reported) in
            self.on_all_brokers(|node| (node.id, replica_sizes(&mut node.connection, &partitions)))
        {
            match reported {
                Ok(reported) => drop(sizes.insert(id, reported)),
                Err(error) => {
                    let what = format!("reassignment progress of broker {id}");
                    self.observed.gaps.push(Gap::of_error(Area::Partitions, what, &error));
                }
            }
        }
        for replica in &mut self.observed.adding_replicas {
            let total = replica.leader.and_then(|leader| sizes.get(&leader)?.get(&replica.partition));
            // A broker does not list a replica that it has not created yet.
            let copied = sizes.get(&replica.broker).map(|sizes| sizes.get(&replica.partition).unwrap_or(&0));
            replica
                .remaining
                .push(total.zip(copied).map(|(total, copied)| total.saturating_sub(*copied).max(0)));
        }
    }
}

/// Returns a broker's dynamic configs, including the cluster-wide defaults.
fn broker_configs(
    connection: &mut Connection,
    id: i32,
    keys: &[&'static str],
) -> anyhow::Result<SortedMap<String, Option<String>>> {
    let mut all = SortedMap::new();
    for name in ["", &id.to_string()] {
        for configs in describe_configs(connection, BROKER_RESOURCE, &[name], keys)?.into_values() {
            all.extend(configs.map_err(|error| {
                match missing_cluster_permission("DescribeConfigs", &error) {
                    Some(permission) => anyhow::anyhow!(permission),
                    None => error.context(format!("cannot describe the configs of broker {id}")),
                }
            })?);
        }
    }
    Ok(all)
}

fn replica_sizes(
    connection: &mut Connection,
    partitions: &SortedMap<String, SortedSet<i32>>,
) -> anyhow::Result<SortedMap<PartitionId, i64>> {
    let topics = partitions.iter().map(|(name, indexes)| {
        DescribableLogDirTopic::default()
            .with_topic(topic_name(name))
            .with_partitions(indexes.iter().copied().collect())
    });
    let response =
        connection.query(5, &DescribeLogDirsRequest::default().with_topics(Some(topics.collect())))?;
    check_error(response.error_code, None)?;
    let mut sizes = SortedMap::new();
    for topic in response.results.into_iter().flat_map(|directory| directory.topics) {
        for replica in topic.partitions.iter().filter(|replica| !replica.is_future_key) {
            let id = PartitionId { topic: topic.name.to_string(), index: replica.partition_index };
            sizes.insert(id, replica.partition_size);
        }
    }
    Ok(sizes)
}
