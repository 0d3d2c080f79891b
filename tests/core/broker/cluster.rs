//! A simulated cluster, and a test client that sends requests to it.

use std::time::Duration;

use bytes::Bytes;
use klamm_common::{ClientAddress, ConnectionId, LegacyBehaviors, NodeId, Timestamp, WallTime};
use klamm_log::Disk;
use klamm_sorted::SortedMap;
use klamm_wire::messages::alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
use klamm_wire::messages::create_topics_request::{
    CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig,
};
use klamm_wire::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use klamm_wire::messages::elect_leaders_request::TopicPartitions;
use klamm_wire::messages::fetch_request::{FetchPartition, FetchTopic};
use klamm_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::produce_response::PartitionProduceResponse;
use klamm_wire::messages::{
    AlterPartitionReassignmentsRequest, BrokerId, CreateTopicsRequest, DeleteRecordsRequest,
    DeleteTopicsRequest, ElectLeadersRequest, FetchRequest, IncrementalAlterConfigsRequest, ProduceRequest,
    ResponseKind, TopicName,
};
use klamm_wire::record::builder::BatchBuilder;
use klamm_wire::{ApiKey, ErrorCode, FetchResponse, KafkaVersion, Request, Response, StrBytes, Uuid};
use klamm_world::{
    BrokerSpec, ClientRequest, Command, Input, LinkSettings, Output, PartitionStatus, World, WorldSettings,
};

/// A handle to a request that was sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Sent {
    connection: ConnectionId,
    correlation_id: i32,
}

/// The outcome of a request.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Outcome {
    Responded(Response),
    NoResponse,
    Closed,
}

pub(crate) struct Cluster {
    pub(crate) world: World,
    pub(crate) now: Timestamp,
    next_connection: u64,
    next_correlation: i32,
    /// The `timeout_ms` of produce requests.
    pub(crate) produce_timeout_ms: i32,
    /// The default topic for helpers that take no topic.
    pub(crate) topic: &'static str,
    /// The `client.id` of requests.
    pub(crate) client_id: &'static str,
    connections: SortedMap<i32, ConnectionId>,
    outcomes: SortedMap<Sent, Outcome>,
    waiting: Vec<Sent>,
}

impl Drop for Cluster {
    fn drop(&mut self) {
        crate::reasons::assert_errors_have_reasons(&self.world);
    }
}

impl Cluster {
    pub(crate) fn start(brokers: i32, config: &[(&str, &str)]) -> Self {
        Self::with_link(brokers, config, LinkSettings::default())
    }

    pub(crate) fn with_link(brokers: i32, config: &[(&str, &str)], link: LinkSettings) -> Self {
        Self::build(brokers, config, KafkaVersion::NEWEST, LegacyBehaviors::NEWEST, link, SortedMap::new())
    }

    pub(crate) fn with_legacy_behavior(
        brokers: i32,
        config: &[(&str, &str)],
        legacy: LegacyBehaviors,
    ) -> Self {
        Self::build(brokers, config, KafkaVersion::NEWEST, legacy, LinkSettings::default(), SortedMap::new())
    }

    pub(crate) fn with_release(brokers: i32, config: &[(&str, &str)], release: KafkaVersion) -> Self {
        Self::build(
            brokers,
            config,
            release,
            LegacyBehaviors::NEWEST,
            LinkSettings::default(),
            SortedMap::new(),
        )
    }

    pub(crate) fn with_disks(
        brokers: i32,
        config: &[(&str, &str)],
        disks: SortedMap<NodeId, Box<dyn Disk>>,
    ) -> Self {
        Self::build(
            brokers,
            config,
            KafkaVersion::NEWEST,
            LegacyBehaviors::NEWEST,
            LinkSettings::default(),
            disks,
        )
    }

    fn build(
        brokers: i32,
        config: &[(&str, &str)],
        kafka_version: KafkaVersion,
        legacy: LegacyBehaviors,
        link: LinkSettings,
        disks: SortedMap<NodeId, Box<dyn Disk>>,
    ) -> Self {
        let settings = WorldSettings {
            seed: 7,
            brokers: (1..=brokers)
                .map(|id| BrokerSpec {
                    node: NodeId(id),
                    host: StrBytes::from_static_str("localhost"),
                    port: 9090 + id as u16,
                    rack: None,
                })
                .collect(),
            config: config.iter().map(|(k, v)| ((*k).to_owned(), (*v).to_owned())).collect(),
            kafka_version,
            legacy_behaviors: legacy,
            link,
            wall_epoch: WallTime(1_700_000_000_000),
            trace_capacity: 10_000,
            ..WorldSettings::default()
        };
        let mut cluster = Self {
            world: World::new(settings, disks),
            now: Timestamp::ZERO,
            next_connection: 1,
            next_correlation: 0,
            produce_timeout_ms: 5_000,
            topic: "t",
            client_id: "test",
            connections: SortedMap::new(),
            outcomes: SortedMap::new(),
            waiting: Vec::new(),
        };
        cluster.command(Command::Start(NodeId(WorldSettings::FIRST_CONTROLLER)));
        for broker in 1..=brokers {
            cluster.command(Command::Start(NodeId(broker)));
        }
        cluster.wait_for("the cluster to be ready", Duration::from_secs(20), |c| c.world.is_ready());
        cluster
    }

    pub(crate) fn input(&mut self, input: Input) {
        let mut out = Vec::new();
        self.world.handle(self.now, input, &mut out);
        for output in out {
            self.record_output(output);
        }
    }

    fn record_output(&mut self, output: Output) {
        match output {
            Output::Response { connection, correlation_id, response, .. } => {
                self.outcomes.insert(Sent { connection, correlation_id }, Outcome::Responded(response));
            }
            Output::NoResponse { connection, correlation_id } => {
                self.outcomes.insert(Sent { connection, correlation_id }, Outcome::NoResponse);
            }
            Output::Close { connection } => {
                self.connections.retain(|_, c| *c != connection);
                for sent in self.waiting.iter().filter(|sent| sent.connection == connection) {
                    self.outcomes.entry(*sent).or_insert(Outcome::Closed);
                }
            }
            Output::NodeFailed { node, message } => panic!("node {node} failed: {message}"),
            Output::Stalled(stall) => panic!("stalled: {stall:?}"),
            Output::FaultRefused { id, error } => panic!("fault {id} was rejected: {error}"),
            Output::Damaged { .. } => panic!("unexpected corrupted frame: no such fault was injected"),
            Output::NodeStarted { .. }
            | Output::NodeStopped { .. }
            | Output::LoginRefused { .. }
            | Output::KeyMissing { .. } => {}
        }
    }

    /// Advances simulated time, running each event.
    pub(crate) fn run(&mut self, time: Duration) {
        let end = self.now + time;
        while let Some(at) = self.world.next_deadline().filter(|at| *at <= end) {
            self.now = self.now.max(at);
            self.input(Input::Tick);
        }
        self.now = end;
    }

    pub(crate) fn wait_for(&mut self, what: &str, limit: Duration, mut done: impl FnMut(&Self) -> bool) {
        let end = self.now + limit;
        while !done(self) {
            match self.world.next_deadline().filter(|at| *at <= end) {
                Some(at) => {
                    self.now = self.now.max(at);
                    self.input(Input::Tick);
                }
                None => {
                    let trace: Vec<String> = self.world.trace().events().map(ToString::to_string).collect();
                    panic!("timed out waiting for {what} at {}:\n{}", self.now, trace.join("\n"));
                }
            }
        }
    }

    /// Starts a node that is expected to fail, and returns its error message.
    pub(crate) fn start_fails(&mut self, node: i32) -> String {
        let mut out = Vec::new();
        self.world.handle(self.now, Input::Command(Command::Start(NodeId(node))), &mut out);
        let failed = out.into_iter().find_map(|output| match output {
            Output::NodeFailed { message, .. } => Some(message),
            _ => None,
        });
        failed.expect("the start fails")
    }

    pub(crate) fn command(&mut self, command: Command) {
        self.input(Input::Command(command));
    }

    /// Sends a request over the default connection to a broker.
    pub(crate) fn send(&mut self, broker: i32, version: i16, request: impl Into<Request>) -> Sent {
        let connection = match self.connections.get(&broker) {
            Some(connection) => *connection,
            None => self.connect(broker),
        };
        self.send_over(connection, version, request)
    }

    /// Opens a new connection, which becomes the default for the broker.
    pub(crate) fn connect(&mut self, broker: i32) -> ConnectionId {
        self.connect_as(broker, "127.0.0.1", None)
    }

    /// Like [`connect`](Self::connect), from the given host.
    pub(crate) fn connect_from(&mut self, broker: i32, host: impl Into<ClientAddress>) -> ConnectionId {
        self.connect_as(broker, host, None)
    }

    /// Opens a connection on a SASL listener.
    pub(crate) fn connect_sasl(&mut self, broker: i32, listener: Option<StrBytes>) -> ConnectionId {
        self.connect_as(broker, "127.0.0.1", listener)
    }

    fn connect_as(
        &mut self,
        broker: i32,
        host: impl Into<ClientAddress>,
        listener: Option<StrBytes>,
    ) -> ConnectionId {
        let connection = ConnectionId(self.next_connection);
        self.next_connection += 1;
        self.connections.insert(broker, connection);
        self.input(Input::Connect { connection, broker: NodeId(broker), host: host.into(), login: listener });
        connection
    }

    pub(crate) fn send_over(
        &mut self,
        connection: ConnectionId,
        version: i16,
        request: impl Into<Request>,
    ) -> Sent {
        let correlation_id = self.next_correlation;
        self.next_correlation += 1;
        let request = request.into();
        let sent = Sent { connection, correlation_id };
        self.waiting.push(sent);
        self.input(Input::Request(ClientRequest {
            connection,
            correlation_id,
            api_key: key_of(&request),
            api_version: version,
            client_id: Some(StrBytes::from_static_str(self.client_id)),
            request,
            inspected: None,
        }));
        sent
    }

    /// Returns a request's outcome, if it has one yet.
    pub(crate) fn outcome(&self, sent: Sent) -> Option<&Outcome> {
        self.outcomes.get(&sent)
    }

    /// Returns the response to a request. Panics if there is none.
    pub(crate) fn response(&self, sent: Sent) -> &ResponseKind {
        match self.outcome(sent) {
            Some(Outcome::Responded(Response::Other(kind))) => kind,
            other => panic!("no response: {other:?}"),
        }
    }

    /// Sends a request and advances time until its response arrives.
    pub(crate) fn call(&mut self, broker: i32, version: i16, request: impl Into<Request>) -> ResponseKind {
        let sent = self.send(broker, version, request);
        self.wait_for("a response", Duration::from_secs(60), |c| c.outcome(sent).is_some());
        self.response(sent).clone()
    }

    pub(crate) fn create_topic(
        &mut self,
        name: &'static str,
        partitions: i32,
        replication_factor: i16,
        configs: &[(&'static str, &'static str)],
    ) {
        self.create_topic_through(1, name, partitions, replication_factor, configs);
    }

    pub(crate) fn create_topic_through(
        &mut self,
        broker: i32,
        name: &'static str,
        partitions: i32,
        replication_factor: i16,
        configs: &[(&'static str, &'static str)],
    ) {
        let configs = configs.iter().map(|(name, value)| {
            CreatableTopicConfig::default()
                .with_name(StrBytes::from_static_str(name))
                .with_value(Some(StrBytes::from_static_str(value)))
        });
        let topic = CreatableTopic::default()
            .with_name(topic_name(name))
            .with_num_partitions(partitions)
            .with_replication_factor(replication_factor)
            .with_configs(configs.collect());
        let request = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(10_000);
        let ResponseKind::CreateTopics(response) = self.call(broker, 7, request) else {
            panic!("unexpected response type")
        };
        assert_eq!(response.topics[0].error_code, 0, "{:?}", response.topics[0].error_message);
        self.wait_for("the topic", Duration::from_secs(10), |c| c.world.is_topic_ready(name));
    }

    /// Creates a single-partition topic with these replicas, preferred leader first.
    pub(crate) fn create_assigned(
        &mut self,
        name: &'static str,
        replicas: &[i32],
        configs: &[(&'static str, &'static str)],
    ) {
        let assignment = CreatableReplicaAssignment::default()
            .with_partition_index(0)
            .with_broker_ids(replicas.iter().copied().map(BrokerId).collect());
        let configs = configs.iter().map(|(name, value)| {
            CreatableTopicConfig::default()
                .with_name(StrBytes::from_static_str(name))
                .with_value(Some(StrBytes::from_static_str(value)))
        });
        let topic = CreatableTopic::default()
            .with_name(topic_name(name))
            .with_num_partitions(-1)
            .with_replication_factor(-1)
            .with_assignments(vec![assignment])
            .with_configs(configs.collect());
        let request = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(10_000);
        let ResponseKind::CreateTopics(response) = self.call(replicas[0], 7, request) else {
            panic!("unexpected response type")
        };
        assert_eq!(response.topics[0].error_code, 0, "{:?}", response.topics[0].error_message);
        self.wait_for("the topic", Duration::from_secs(10), |c| c.world.is_topic_ready(name));
    }

    /// Sets or deletes a configuration key of a topic, a broker, or all brokers (with an empty
    /// name).
    pub(crate) fn alter_config(
        &mut self,
        kind: i8,
        name: &'static str,
        key: &'static str,
        value: Option<&str>,
    ) {
        let config = AlterableConfig::default()
            .with_name(StrBytes::from_static_str(key))
            .with_config_operation(i8::from(value.is_none()))
            .with_value(value.map(|value| StrBytes::from_string(value.to_owned())));
        let resource = AlterConfigsResource::default()
            .with_resource_type(kind)
            .with_resource_name(StrBytes::from_static_str(name))
            .with_configs(vec![config]);
        let request = IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
        // Per-broker configuration must be sent to that broker.
        let any = || (1..).find(|id| self.world.is_up(NodeId(*id))).expect("a broker is up");
        let to = name.parse().ok().filter(|_| kind == 4).unwrap_or_else(any);
        let ResponseKind::IncrementalAlterConfigs(response) = self.call(to, 1, request) else {
            panic!("unexpected response type")
        };
        assert_eq!(response.responses[0].error_code, 0, "{:?}", response.responses[0].error_message);
    }

    /// Requests an election for partition 0 of a topic: 0 for preferred, 1 for unclean.
    pub(crate) fn elect(&mut self, broker: i32, topic: &'static str, election_type: i8) -> ErrorCode {
        let requested = TopicPartitions::default().with_topic(topic_name(topic)).with_partitions(vec![0]);
        let request = ElectLeadersRequest::default()
            .with_election_type(election_type)
            .with_topic_partitions(Some(vec![requested]))
            .with_timeout_ms(10_000);
        let ResponseKind::ElectLeaders(response) = self.call(broker, 2, request) else {
            panic!("unexpected response type")
        };
        assert_eq!(response.error_code, 0);
        let code = response.replica_election_results[0].partition_result[0].error_code;
        ErrorCode::from_code(code).expect("a known error code")
    }

    /// Reassigns partition 0 of a topic to `replicas`, or cancels its reassignment.
    pub(crate) fn reassign(
        &mut self,
        broker: i32,
        topic: &'static str,
        replicas: Option<&[i32]>,
    ) -> ErrorCode {
        let target = ReassignablePartition::default()
            .with_partition_index(0)
            .with_replicas(replicas.map(|ids| ids.iter().copied().map(BrokerId).collect()));
        let topic = ReassignableTopic::default().with_name(topic_name(topic)).with_partitions(vec![target]);
        let request =
            AlterPartitionReassignmentsRequest::default().with_topics(vec![topic]).with_timeout_ms(10_000);
        let ResponseKind::AlterPartitionReassignments(response) = self.call(broker, 1, request) else {
            panic!("unexpected response type")
        };
        assert_eq!(response.error_code, 0);
        ErrorCode::from_code(response.responses[0].partitions[0].error_code).expect("a known error code")
    }

    /// Formats partition 0 of a topic as one line: leader, epochs, ISR, ELR, replicas and any
    /// optional fields.
    pub(crate) fn summary(&self, topic: &str) -> String {
        let p = self.status(topic, 0);
        let ids = |list: &[NodeId]| -> Vec<i32> { list.iter().map(|id| id.0).collect() };
        let mut line = format!(
            "L={} e={} pe={} isr={:?} elr={:?} replicas={:?}",
            p.leader.map_or(-1, |leader| leader.0),
            p.leader_epoch,
            p.partition_epoch,
            ids(&p.isr),
            ids(&p.elr),
            ids(&p.replicas),
        );
        for (name, list) in
            [("adding", &p.adding_replicas), ("removing", &p.removing_replicas), ("last", &p.last_known_elr)]
        {
            if !list.is_empty() {
                line.push_str(&format!(" {name}={:?}", ids(list)));
            }
        }
        if p.leader_recovery_state == klamm_metadata::LeaderRecoveryState::Recovering {
            line.push_str(" recovering");
        }
        line
    }

    /// Advances time until [`summary`](Self::summary) of partition 0 equals the given line.
    pub(crate) fn wait_for_summary(&mut self, topic: &str, seconds: u64, summary: &str) {
        self.wait_for(summary, Duration::from_secs(seconds), |c| c.summary(topic) == summary);
    }

    /// Returns a replica's log start offset, log end offset and high watermark.
    pub(crate) fn log(&self, topic: &str, broker: i32) -> Option<(i64, i64, i64)> {
        let log = *self.status(topic, 0).logs.get(&NodeId(broker))?;
        Some((log.log_start, log.log_end, log.high_watermark))
    }

    /// Advances a partition's log start offset.
    pub(crate) fn delete_records(&mut self, topic: &'static str, partition: i32, offset: i64) {
        let sent = self.send_delete_records(topic, partition, offset);
        self.wait_for("the records to be deleted", Duration::from_secs(10), |c| c.outcome(sent).is_some());
        assert_eq!(self.deleted(sent).1, 0);
    }

    pub(crate) fn send_delete_records(&mut self, topic: &'static str, partition: i32, offset: i64) -> Sent {
        let leader = self.leader(topic, partition);
        let requested = DeleteRecordsPartition::default().with_partition_index(partition).with_offset(offset);
        let topic =
            DeleteRecordsTopic::default().with_name(topic_name(topic)).with_partitions(vec![requested]);
        let request = DeleteRecordsRequest::default().with_timeout_ms(5_000).with_topics(vec![topic]);
        self.send(leader, 2, request)
    }

    /// Returns the low watermark and error code of a DeleteRecords response.
    pub(crate) fn deleted(&self, sent: Sent) -> (i64, i16) {
        let ResponseKind::DeleteRecords(response) = self.response(sent) else {
            panic!("unexpected response type")
        };
        let partition = &response.topics[0].partitions[0];
        (partition.low_watermark, partition.error_code)
    }

    pub(crate) fn delete_topic(&mut self, name: &'static str) {
        self.delete_topic_through(1, name);
    }

    pub(crate) fn delete_topic_through(&mut self, broker: i32, name: &'static str) {
        let request =
            DeleteTopicsRequest::default().with_topic_names(vec![topic_name(name)]).with_timeout_ms(10_000);
        let ResponseKind::DeleteTopics(response) = self.call(broker, 5, request) else {
            panic!("unexpected response type")
        };
        assert_eq!(response.responses[0].error_code, 0, "{:?}", response.responses[0].error_message);
    }

    pub(crate) fn status(&self, topic: &str, partition: i32) -> PartitionStatus {
        self.world.partition(topic, partition).expect("the partition exists")
    }

    pub(crate) fn leader(&self, topic: &str, partition: i32) -> i32 {
        self.status(topic, partition).leader.expect("there is a leader").0
    }

    pub(crate) fn topic_id(&self, topic: &str) -> Uuid {
        self.world.metadata().and_then(|image| image.topics.id(topic)).expect("the topic exists")
    }

    pub(crate) fn send_produce(
        &mut self,
        broker: i32,
        topic: &'static str,
        partition: i32,
        acks: i16,
        value: &str,
    ) -> Sent {
        let mut batch = BatchBuilder::new();
        batch.push(1_700_000_000_000, Some(b"k"), Some(value.as_bytes()), &[]);
        let records = batch.build().expect("an uncompressed batch").to_bytes();
        self.send_records(broker, topic, partition, acks, records)
    }

    pub(crate) fn send_records(
        &mut self,
        broker: i32,
        topic: &'static str,
        partition: i32,
        acks: i16,
        records: Bytes,
    ) -> Sent {
        let data = PartitionProduceData::default().with_index(partition).with_records(Some(records));
        let topic = TopicProduceData::default().with_name(topic_name(topic)).with_partition_data(vec![data]);
        let request = ProduceRequest::default()
            .with_acks(acks)
            .with_timeout_ms(self.produce_timeout_ms)
            .with_topic_data(vec![topic]);
        self.send(broker, 12, request)
    }

    /// Produces several values to one topic in one request, with acks=all.
    pub(crate) fn send_produce_multi(
        &mut self,
        broker: i32,
        topic: &'static str,
        values: &[(i32, &str)],
    ) -> Sent {
        let data = values.iter().map(|(partition, value)| {
            let mut batch = BatchBuilder::new();
            batch.push(1_700_000_000_000, Some(b"k"), Some(value.as_bytes()), &[]);
            let records = batch.build().expect("an uncompressed batch").to_bytes();
            PartitionProduceData::default().with_index(*partition).with_records(Some(records))
        });
        let topic =
            TopicProduceData::default().with_name(topic_name(topic)).with_partition_data(data.collect());
        let request = ProduceRequest::default()
            .with_transactional_id(None)
            .with_acks(-1)
            .with_timeout_ms(self.produce_timeout_ms)
            .with_topic_data(vec![topic]);
        self.send(broker, 12, request)
    }

    pub(crate) fn produced(&self, sent: Sent) -> PartitionProduceResponse {
        let ResponseKind::Produce(response) = self.response(sent) else { panic!("unexpected response type") };
        response.responses[0].partition_responses[0].clone()
    }

    /// Produces to the leader with acks=all and expects success.
    pub(crate) fn produce(&mut self, topic: &'static str, partition: i32, value: &str) -> i64 {
        let leader = self.leader(topic, partition);
        let sent = self.send_produce(leader, topic, partition, -1, value);
        self.wait_for("an ack", Duration::from_secs(10), |c| c.outcome(sent).is_some());
        let response = self.produced(sent);
        assert_eq!(ErrorCode::from_code(response.error_code), Some(ErrorCode::None), "{response:?}");
        response.base_offset
    }

    pub(crate) fn fetched(&self, sent: Sent) -> &FetchResponse {
        match self.outcome(sent) {
            Some(Outcome::Responded(Response::Fetch(response))) => response,
            other => panic!("no fetch response: {other:?}"),
        }
    }
}

pub(crate) fn topic_name(name: &'static str) -> TopicName {
    TopicName(StrBytes::from_static_str(name))
}

/// Builds a fetch of one partition by topic name (version 12).
pub(crate) fn fetch(topic: &'static str, partition: i32, offset: i64, max_wait_ms: i32) -> FetchRequest {
    let requested = FetchPartition::default()
        .with_partition(partition)
        .with_fetch_offset(offset)
        .with_current_leader_epoch(-1)
        .with_last_fetched_epoch(-1)
        .with_partition_max_bytes(1 << 20);
    FetchRequest::default()
        .with_replica_id((-1).into())
        .with_max_wait_ms(max_wait_ms)
        .with_min_bytes(1)
        .with_max_bytes(1 << 25)
        .with_session_epoch(-1)
        .with_topics(vec![
            FetchTopic::default().with_topic(topic_name(topic)).with_partitions(vec![requested]),
        ])
}

pub(crate) fn key_of(request: &Request) -> ApiKey {
    klamm_wire::api::api_of(request).key
}
