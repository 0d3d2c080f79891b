//! A cluster client: broker addresses, partition leaders, and lazily opened broker connections.

use std::ops::Range;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use kafka_protocol::protocol::{Request, StrBytes};
use klamm_common::TopicPartition;
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::ErrorCode;
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::metadata_response::MetadataResponseTopic;
use klamm_wire::messages::{
    BrokerId, FindCoordinatorRequest, ListOffsetsRequest, MetadataRequest, MetadataResponse, TopicName,
};

use super::error::Transient;
use super::{ClientSecurityConfig, Connection, InProcess, Timeouts, check_error, error_code, is_retriable};

const DEFAULT_RETRY_TIMEOUT: Duration = Duration::from_secs(30);
const FIRST_BACKOFF: Duration = Duration::from_millis(20);
const MAX_BACKOFF: Duration = Duration::from_millis(500);
/// How long a broker may take to learn of a topic that another client has just created.
const PROPAGATION_TIME: Duration = Duration::from_secs(2);
/// How long a broker may take to auto-create a topic.
const CREATION_TIME: Duration = Duration::from_secs(10);

/// A topic's partitions from a Metadata response, sorted by index.
#[derive(Debug, Clone)]
pub struct Topic {
    pub partitions: Vec<Partition>,
}

impl Topic {
    /// Returns the partition with this index.
    pub fn partition(&self, index: i32) -> Option<&Partition> {
        self.partitions.iter().find(|partition| partition.index == index)
    }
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
        ensure!(
            self.leader >= 0,
            Transient(format!("{topic}-{} has no leader; run `klamm doctor` for details", self.index))
        );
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
    bootstrap: String,
    security: ClientSecurityConfig,
    in_process: Option<InProcess>,
    retry_timeout: Duration,
    bootstrap_connection: Connection,
    brokers: SortedMap<i32, String>,
    connections: SortedMap<i32, Connection>,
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
        Ok(Self::new(bootstrap, security, bootstrap_connection))
    }

    /// Connects to a cluster in this process.
    ///
    /// # Errors
    ///
    /// Returns an error if no broker responds.
    pub fn in_process(brokers: InProcess) -> anyhow::Result<Self> {
        let cluster = Self::new("", ClientSecurityConfig::default(), Connection::in_process(&brokers, None)?);
        Ok(Self { in_process: Some(brokers), ..cluster })
    }

    fn new(bootstrap: &str, security: ClientSecurityConfig, bootstrap_connection: Connection) -> Self {
        Self {
            bootstrap: bootstrap.to_owned(),
            security,
            in_process: None,
            retry_timeout: DEFAULT_RETRY_TIMEOUT,
            bootstrap_connection,
            brokers: SortedMap::new(),
            connections: SortedMap::new(),
        }
    }

    /// Sets for how long [`retry`](Self::retry) repeats an operation. The default is 30 s.
    #[must_use]
    pub const fn with_retry_timeout(mut self, timeout: Duration) -> Self {
        self.retry_timeout = timeout;
        self
    }

    /// Repeats an operation, with exponential backoff, while it fails with a retriable error. Each
    /// attempt should look up leaders and coordinators again. After `NOT_CONTROLLER`,
    /// [`send`](Self::send) uses the controller.
    ///
    /// # Errors
    ///
    /// Returns the first error that is not retriable, or the last one after the retry timeout.
    pub fn retry<T>(&mut self, attempt: impl FnMut(&mut Self) -> anyhow::Result<T>) -> anyhow::Result<T> {
        self.retry_within(|_| Duration::MAX, attempt)
    }

    /// Like [`retry`](Self::retry), but gives up after `limit(error)` if that is shorter.
    ///
    /// # Errors
    ///
    /// See [`retry`](Self::retry).
    pub fn retry_within<T>(
        &mut self,
        limit: impl Fn(&anyhow::Error) -> Duration,
        mut attempt: impl FnMut(&mut Self) -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let (start, mut backoff) = (Instant::now(), FIRST_BACKOFF);
        loop {
            match attempt(self) {
                Err(error)
                    if is_retriable(&error) && start.elapsed() < limit(&error).min(self.retry_timeout) =>
                {
                    std::thread::sleep(backoff);
                    backoff = MAX_BACKOFF.min(backoff * 2);
                    if error_code(&error) == Some(ErrorCode::NotController) {
                        // If there is no controller yet, the next attempt reports that.
                        let _ = self.switch_to_controller();
                    }
                }
                result => return result,
            }
        }
    }

    /// Replaces the bootstrap broker with the controller. In ZooKeeper mode, the other brokers do
    /// not forward requests to it.
    fn switch_to_controller(&mut self) -> anyhow::Result<()> {
        let controller = self.metadata(Some(Vec::new()), false)?.controller_id.0;
        self.bootstrap_connection = self.open(controller)?;
        Ok(())
    }

    /// Sends a request to the bootstrap broker. If that connection has failed, uses any other known
    /// broker.
    ///
    /// # Errors
    ///
    /// See [`Connection::send`].
    pub fn send<R: Request>(&mut self, max_version: i16, request: &R) -> anyhow::Result<R::Response> {
        if self.bootstrap_connection.is_broken() {
            let mut addresses: Vec<_> = self.brokers.values().map(String::as_str).collect();
            addresses.push(&self.bootstrap);
            addresses.dyn_sort_by_key(|address| *address == self.bootstrap_connection.address());
            self.bootstrap_connection =
                Connection::open_any(&addresses.join(","), &self.security, Timeouts::default())?;
        }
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
        self.connections.retain(|id, connection| self.brokers.contains_key(id) && !connection.is_broken());
        if !self.connections.contains_key(&id) {
            let connection = self.open(id)?;
            self.connections.insert(id, connection);
        }
        Ok(self.connections.get_mut(&id).expect("the connection has just been opened"))
    }

    fn open(&self, id: i32) -> anyhow::Result<Connection> {
        let missing = || Transient(format!("broker {id} is not in the cluster metadata"));
        let address = self.brokers.get(&id).ok_or_else(missing)?;
        match &self.in_process {
            Some(brokers) => Connection::in_process(brokers, Some(id)),
            None => Connection::open(address, &self.security, Timeouts::default()),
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
        let response = self.send(12, &request)?;
        self.brokers = response
            .brokers
            .iter()
            .map(|broker| (broker.node_id.0, klamm_common::host_port(&broker.host, broker.port)))
            .collect();
        Ok(response)
    }

    /// Returns a topic's partitions, and retries like [`retry`](Self::retry). With `create`, a
    /// missing topic is auto-created if the cluster allows it.
    ///
    /// # Errors
    ///
    /// Returns an error if the topic does not exist.
    pub fn topic(&mut self, name: &str, create: bool) -> anyhow::Result<Topic> {
        let limit = |error: &anyhow::Error| match error_code(error) {
            Some(ErrorCode::UnknownTopicOrPartition) if create => CREATION_TIME,
            Some(ErrorCode::UnknownTopicOrPartition) => PROPAGATION_TIME,
            _ => Duration::MAX,
        };
        self.retry_within(limit, |cluster| cluster.fetch_topic(name, create))
    }

    /// Returns the metadata of the given topics, or of all topics for `None`. It waits briefly for
    /// topics that have just been created. A topic that does not exist has an error code.
    ///
    /// # Errors
    ///
    /// See [`send`](Self::send).
    pub fn topics(&mut self, names: Option<&[String]>) -> anyhow::Result<Vec<MetadataResponseTopic>> {
        let start = Instant::now();
        let timeout = PROPAGATION_TIME.min(self.retry_timeout);
        loop {
            let topics = self.metadata(names.map(<[String]>::to_vec), false)?.topics;
            let is_pending = |topic: &MetadataResponseTopic| {
                ErrorCode::from_code(topic.error_code).is_some_and(ErrorCode::is_retriable)
            };
            if !topics.iter().any(is_pending) || start.elapsed() >= timeout {
                return Ok(topics);
            }
            std::thread::sleep(FIRST_BACKOFF);
        }
    }

    /// Like [`topic`](Self::topic), but makes only one attempt.
    ///
    /// # Errors
    ///
    /// Returns an error if the bootstrap broker does not know the topic.
    pub fn fetch_topic(&mut self, name: &str, create: bool) -> anyhow::Result<Topic> {
        let response = self.metadata(Some(vec![name.to_owned()]), create)?;
        let Some(topic) = response.topics.into_iter().next() else {
            bail!("the Metadata response does not contain topic {name}");
        };
        check_error(topic.error_code, None).with_context(|| format!("topic {name}"))?;
        ensure!(!topic.partitions.is_empty(), Transient(format!("topic {name} has no partitions")));
        let partitions = topic.partitions.iter();
        let mut partitions: Vec<_> = partitions
            .map(|partition| Partition { index: partition.partition_index, leader: partition.leader_id.0 })
            .collect();
        partitions.dyn_sort_by_key(|partition| partition.index);
        Ok(Topic { partitions })
    }

    /// Returns the range of offsets in each partition of a topic that has a leader.
    ///
    /// # Errors
    ///
    /// See [`fetch_topic`](Self::fetch_topic) and [`offsets`](Self::offsets).
    pub fn offset_ranges(&mut self, name: &str) -> anyhow::Result<SortedMap<i32, Range<i64>>> {
        let mut partitions = self.fetch_topic(name, false)?.partitions;
        partitions.retain(|partition| partition.leader >= 0);
        let starts = self.offsets(name, &partitions, OffsetSpec::Earliest)?;
        let ends = self.offsets(name, &partitions, OffsetSpec::Latest)?;
        Ok(starts.into_iter().filter_map(|(index, start)| Some((index, start..*ends.get(&index)?))).collect())
    }

    /// Adds the range of offsets of each partition that has a leader to `ranges`, with two requests
    /// to each leader.
    ///
    /// # Errors
    ///
    /// Returns the first error of a leader, after the other leaders have responded.
    pub fn add_offset_ranges(
        &mut self,
        topics: &[MetadataResponseTopic],
        ranges: &mut SortedMap<TopicPartition, Range<i64>>,
    ) -> anyhow::Result<()> {
        let mut by_leader: SortedMap<i32, Vec<TopicPartition>> = SortedMap::new();
        for topic in topics {
            let Some(name) = &topic.name else { continue };
            for partition in topic.partitions.iter().filter(|partition| partition.leader_id.0 >= 0) {
                let name = TopicPartition::new(name.0.clone(), partition.partition_index);
                by_leader.entry(partition.leader_id.0).or_default().push(name);
            }
        }
        let mut result = Ok(());
        for (leader, partitions) in by_leader {
            let listed = self.list_offsets(leader, &partitions, OffsetSpec::Earliest).and_then(|starts| {
                let ends = self.list_offsets(leader, &partitions, OffsetSpec::Latest)?;
                for (name, start) in starts {
                    ranges.extend(ends.get(&name).map(|end| (name, start..*end)));
                }
                Ok(())
            });
            result = result.and(listed);
        }
        result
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
    ) -> anyhow::Result<SortedMap<i32, i64>> {
        let topic = StrBytes::from_string(name.to_owned());
        let mut by_leader: SortedMap<i32, Vec<TopicPartition>> = SortedMap::new();
        for partition in partitions {
            let led = by_leader.entry(partition.require_leader(name)?).or_default();
            led.push(TopicPartition::new(topic.clone(), partition.index));
        }
        let mut offsets = SortedMap::new();
        for (leader, partitions) in by_leader {
            let listed = self.list_offsets(leader, &partitions, position)?;
            offsets.extend(listed.into_iter().map(|(name, offset)| (name.partition, offset)));
        }
        Ok(offsets)
    }

    /// Sends one ListOffsets request. The partitions of each topic must be adjacent.
    fn list_offsets(
        &mut self,
        leader: i32,
        partitions: &[TopicPartition],
        position: OffsetSpec,
    ) -> anyhow::Result<SortedMap<TopicPartition, i64>> {
        let query = |name: &TopicPartition| {
            ListOffsetsPartition::default()
                .with_partition_index(name.partition)
                .with_timestamp(position as i64)
        };
        let topics = partitions.chunk_by(|first, second| first.topic == second.topic).map(|partitions| {
            ListOffsetsTopic::default()
                .with_name(TopicName(partitions[0].topic.clone()))
                .with_partitions(partitions.iter().map(query).collect())
        });
        let request =
            ListOffsetsRequest::default().with_replica_id(BrokerId(-1)).with_topics(topics.collect());
        let mut offsets = SortedMap::new();
        for topic in self.broker(leader)?.send(7, &request)?.topics {
            for partition in topic.partitions {
                let name = TopicPartition::new(topic.name.0.clone(), partition.partition_index);
                check_error(partition.error_code, None)
                    .with_context(|| format!("cannot list the offset of {name}"))?;
                offsets.insert(name, partition.offset);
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
        let key = StrBytes::from_string(group.to_owned());
        let response = self.send(3, &FindCoordinatorRequest::default().with_key(key))?;
        check_error(response.error_code, response.error_message.as_deref())
            .with_context(|| format!("cannot find the coordinator of group {group}"))?;
        Ok(response.node_id.0)
    }
}
