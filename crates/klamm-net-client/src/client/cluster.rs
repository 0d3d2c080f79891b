//! A cluster client: broker addresses, partition leaders, and lazily opened broker connections.

use std::collections::BTreeMap;

use anyhow::{Context as _, bail, ensure};
use kafka_protocol::protocol::{Request, StrBytes};
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::{
    BrokerId, FindCoordinatorRequest, ListOffsetsRequest, MetadataRequest, MetadataResponse, TopicName,
};

use super::{ClientSecurityConfig, Connection, Timeouts, check_error};

/// A topic's partitions from a Metadata response, sorted by index.
#[derive(Debug, Clone)]
pub struct Topic {
    pub partitions: Vec<Partition>,
}

/// A partition from a Metadata response.
#[derive(Debug, Clone)]
pub struct Partition {
    pub index: i32,
    /// The leader's broker id, or -1 if there is no leader.
    pub leader: i32,
}

impl Partition {
    /// Returns the leader's broker id.
    ///
    /// # Errors
    ///
    /// Returns an error if the partition has no leader.
    pub fn require_leader(&self, topic: &str) -> anyhow::Result<i32> {
        ensure!(self.leader >= 0, "{topic}-{} has no leader; run `klamm doctor` for details", self.index);
        Ok(self.leader)
    }
}

/// The special timestamps of ListOffsets.
#[derive(Debug, Clone, Copy)]
#[repr(i64)]
pub enum OffsetSpec {
    /// The end of the log.
    Latest = -1,
    /// The log start offset.
    Earliest = -2,
}

/// A client for a cluster, bootstrapped from any of its brokers.
#[derive(Debug)]
pub struct Cluster {
    security: ClientSecurityConfig,
    bootstrap_connection: Connection,
    brokers: BTreeMap<i32, String>,
    connections: BTreeMap<i32, Connection>,
}

impl Cluster {
    /// Connects over `PLAINTEXT` to the first reachable broker of a comma-separated list.
    ///
    /// # Errors
    ///
    /// If no broker is reachable, returns the error of [`Connection::open`] for the first one.
    pub fn connect(bootstrap: &str) -> anyhow::Result<Self> {
        Self::connect_with(bootstrap, ClientSecurityConfig::default())
    }

    /// Connects to the first reachable broker of a comma-separated list. `security` applies to this
    /// and all later connections.
    ///
    /// # Errors
    ///
    /// If no broker is reachable, returns the error of [`Connection::open`] for the first one.
    pub fn connect_with(bootstrap: &str, security: ClientSecurityConfig) -> anyhow::Result<Self> {
        let bootstrap_connection = Connection::open_any(bootstrap, &security, Timeouts::default())?;
        Ok(Self { security, bootstrap_connection, brokers: BTreeMap::new(), connections: BTreeMap::new() })
    }

    /// Sends a request to the bootstrap broker.
    ///
    /// # Errors
    ///
    /// See [`Connection::send`].
    pub fn send<R: Request>(&mut self, max_version: i16, request: &R) -> anyhow::Result<R::Response> {
        self.bootstrap_connection.send(max_version, request)
    }

    /// Returns the connection to a broker, opening it if needed.
    ///
    /// # Errors
    ///
    /// Returns an error if the broker is unknown or unreachable.
    pub fn broker(&mut self, id: i32) -> anyhow::Result<&mut Connection> {
        if !self.brokers.contains_key(&id) {
            self.metadata(Some(Vec::new()), false)?;
        }
        let address =
            self.brokers.get(&id).with_context(|| format!("broker {id} is not in the cluster metadata"))?;
        match self.connections.entry(id) {
            std::collections::btree_map::Entry::Occupied(entry) => Ok(entry.into_mut()),
            std::collections::btree_map::Entry::Vacant(entry) => {
                Ok(entry.insert(Connection::open(address, &self.security, Timeouts::default())?))
            }
        }
    }

    /// Returns the ids of the live brokers.
    ///
    /// # Errors
    ///
    /// See [`send`](Self::send).
    pub fn broker_ids(&mut self) -> anyhow::Result<Vec<i32>> {
        self.metadata(Some(Vec::new()), false)?;
        Ok(self.brokers.keys().copied().collect())
    }

    /// Drops the broker connections, so that they are reopened on next use. Call this after a
    /// connection error.
    pub fn reconnect(&mut self) {
        self.connections.clear();
    }

    /// Fetches the metadata of the given topics, or of all topics for `None`.
    ///
    /// # Errors
    ///
    /// See [`send`](Self::send).
    pub fn metadata(
        &mut self,
        topics: Option<Vec<String>>,
        create: bool,
    ) -> anyhow::Result<MetadataResponse> {
        let topics = topics.map(|names| {
            let named = |name| {
                MetadataRequestTopic::default().with_name(Some(TopicName(StrBytes::from_string(name))))
            };
            names.into_iter().map(named).collect()
        });
        let request = MetadataRequest::default().with_topics(topics).with_allow_auto_topic_creation(create);
        let response = self.bootstrap_connection.send(12, &request)?;
        self.brokers = response
            .brokers
            .iter()
            .map(|broker| (broker.node_id.0, klamm_common::host_port(&broker.host, broker.port)))
            .collect();
        Ok(response)
    }

    /// Returns a topic's partitions. With `create`, a missing topic is auto-created if the cluster
    /// allows it.
    ///
    /// # Errors
    ///
    /// Returns an error if the topic does not exist.
    pub fn topic(&mut self, name: &str, create: bool) -> anyhow::Result<Topic> {
        // Retry, because an auto-created topic has no leaders at first.
        for attempt in 0.. {
            let response = self.metadata(Some(vec![name.to_owned()]), create)?;
            let Some(topic) = response.topics.into_iter().next() else {
                bail!("the Metadata response does not contain topic {name}");
            };
            let mut partitions: Vec<_> = topic
                .partitions
                .iter()
                .map(|partition| Partition {
                    index: partition.partition_index,
                    leader: partition.leader_id.0,
                })
                .collect();
            partitions.sort_by_key(|partition| partition.index);
            let has_leaders =
                !partitions.is_empty() && partitions.iter().all(|partition| partition.leader >= 0);
            let settled = match topic.error_code {
                0 => has_leaders,
                // UNKNOWN_TOPIC_OR_PARTITION, LEADER_NOT_AVAILABLE
                3 => !create,
                5 => false,
                _ => true,
            };
            if settled || attempt == 50 {
                check_error(topic.error_code, None).with_context(|| format!("topic {name}"))?;
                return Ok(Topic { partitions });
            }
            std::thread::sleep(std::time::Duration::from_millis(20));
        }
        unreachable!("the loop always returns")
    }

    /// Returns the earliest or latest offsets of the given partitions.
    ///
    /// # Errors
    ///
    /// Returns an error if a partition has no leader, or its leader is unreachable or responds with
    /// an error.
    pub fn offsets(
        &mut self,
        name: &str,
        partitions: &[Partition],
        position: OffsetSpec,
    ) -> anyhow::Result<BTreeMap<i32, i64>> {
        let mut offsets = BTreeMap::new();
        let mut by_leader: BTreeMap<i32, Vec<ListOffsetsPartition>> = BTreeMap::new();
        for partition in partitions {
            let query = ListOffsetsPartition::default()
                .with_partition_index(partition.index)
                .with_timestamp(position as i64);
            by_leader.entry(partition.require_leader(name)?).or_default().push(query);
        }
        for (leader, partitions) in by_leader {
            let topic = ListOffsetsTopic::default()
                .with_name(TopicName(StrBytes::from_string(name.to_owned())))
                .with_partitions(partitions);
            let request =
                ListOffsetsRequest::default().with_replica_id(BrokerId(-1)).with_topics(vec![topic]);
            let response = self.broker(leader)?.send(7, &request)?;
            for partition in response.topics.into_iter().flat_map(|topic| topic.partitions) {
                check_error(partition.error_code, None).with_context(|| {
                    format!("cannot list the offset of {name}-{}", partition.partition_index)
                })?;
                offsets.insert(partition.partition_index, partition.offset);
            }
        }
        Ok(offsets)
    }

    /// Returns the broker id of a group's coordinator.
    ///
    /// # Errors
    ///
    /// Returns an error if no coordinator is available.
    pub fn coordinator(&mut self, group: &str) -> anyhow::Result<i32> {
        // Retry, because a cluster that has never had a group must first create
        // `__consumer_offsets`.
        for attempt in 0.. {
            let key = StrBytes::from_string(group.to_owned());
            let response =
                self.bootstrap_connection.send(3, &FindCoordinatorRequest::default().with_key(key))?;
            // COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE
            if !matches!(response.error_code, 14 | 15) || attempt == 50 {
                check_error(response.error_code, response.error_message.as_deref())
                    .with_context(|| format!("cannot find the coordinator of group {group}"))?;
                return Ok(response.node_id.0);
            }
            std::thread::sleep(std::time::Duration::from_millis(20));
        }
        unreachable!("the loop always returns")
    }
}
