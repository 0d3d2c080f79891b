//! A recorded cluster in simulated time, and clients that send one request at a time.

use std::time::Duration;

use klamm_common::{ConnectionId, NodeId, WallTime};
use klamm_diagnosis::{Analysis, Finding, FindingKind, Severity};
use klamm_wire::messages::create_topics_request::{CreatableReplicaAssignment, CreatableTopic};
use klamm_wire::messages::fetch_request::{FetchPartition, FetchTopic};
use klamm_wire::messages::join_group_request::JoinGroupRequestProtocol;
use klamm_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use klamm_wire::messages::offset_fetch_request::OffsetFetchRequestTopic;
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::*;
use klamm_wire::{ApiKey, BatchBuilder, Request, Response, StrBytes};
use klamm_world::fault::{RequestAction, RequestMatch};
use klamm_world::recording::RecordingWriter;
use klamm_world::{BrokerSpec, ClientRequest, Command, Fault, Input, Output, World, WorldSettings};

pub(crate) const TOPIC: &str = "orders";

/// Unwraps a response of the given API.
macro_rules! body {
    ($api:ident, $response:expr) => {
        match $response {
            Some(klamm_wire::Response::Other(response)) => match *response {
                klamm_wire::messages::ResponseKind::$api(body) => body,
                other => panic!("{other:?}"),
            },
            other => panic!("{other:?}"),
        }
    };
}
pub(crate) use body;

/// A client's connection to a broker.
#[derive(Clone, Copy)]
pub(crate) struct Client {
    id: &'static str,
    connection: ConnectionId,
}

/// A member of a group.
pub(crate) struct Member {
    pub(crate) client: Client,
    pub(crate) group: &'static str,
    pub(crate) id: StrBytes,
    pub(crate) generation: i32,
}

/// Three brokers. Broker 1 leads the only partition of `orders`, and broker 3 is the coordinator.
pub(crate) struct Harness {
    pub(crate) world: World,
    /// The topic of the clients' requests.
    pub(crate) topic: &'static str,
    writer: RecordingWriter<Vec<u8>>,
    outputs: Vec<Output>,
    next_id: i32,
}

pub(crate) fn topic() -> TopicName {
    TopicName(TOPIC.into())
}

pub(crate) fn fetch_request(name: &'static str, offset: i64) -> FetchRequest {
    let partition = FetchPartition::default().with_fetch_offset(offset).with_partition_max_bytes(1 << 20);
    let topic = FetchTopic::default().with_topic(TopicName(name.into())).with_partitions(vec![partition]);
    FetchRequest::default().with_topics(vec![topic])
}

impl Harness {
    pub(crate) fn new() -> Self {
        Self::with_offsets_replicas(&[3], "1")
    }

    /// Places `__consumer_offsets` on these brokers, and sets the cluster's minimum ISR.
    pub(crate) fn with_offsets_replicas(replicas: &[i32], min_isr: &str) -> Self {
        let broker = |id| BrokerSpec {
            node: NodeId(id),
            host: "localhost".into(),
            port: 9091 + id as u16,
            rack: None,
        };
        let config = [
            ("group.initial.rebalance.delay.ms", "0"),
            ("offsets.topic.num.partitions", "1"),
            ("transaction.state.log.num.partitions", "1"),
            ("transaction.state.log.min.isr", "1"),
            ("min.insync.replicas", min_isr),
        ];
        let settings = WorldSettings {
            brokers: (1..=3).map(broker).collect(),
            config: config.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect(),
            wall_epoch: WallTime(1_700_000_000_000),
            trace_capacity: 1 << 14,
            ..WorldSettings::default()
        };
        let writer = RecordingWriter::start_with_digests(Vec::new(), &settings).expect("writes to memory");
        let mut world = World::new(settings, Default::default());
        world.digest_trace(|_| true);
        let mut harness = Self { world, topic: TOPIC, writer, outputs: Vec::new(), next_id: 1 };
        for node in [WorldSettings::FIRST_CONTROLLER, 1, 2, 3] {
            harness.command(Command::Start(NodeId(node)));
        }
        harness.advance(1_000);
        harness.create_topic(TOPIC, &[1, 2]);
        harness.create_topic("__consumer_offsets", replicas);
        harness.create_topic("__transaction_state", &[3]);
        harness
    }

    pub(crate) fn create_topic(&mut self, name: &'static str, replicas: &[i32]) {
        let replicas = replicas.iter().map(|id| BrokerId(*id)).collect();
        let topic = CreatableTopic::default()
            .with_name(TopicName(name.into()))
            .with_num_partitions(-1)
            .with_replication_factor(-1)
            .with_assignments(vec![CreatableReplicaAssignment::default().with_broker_ids(replicas)]);
        let request = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(10_000);
        let admin = self.connect("admin", 3);
        let response = body!(CreateTopics, self.call(admin, 5, Request::CreateTopics(request)));
        assert_eq!(response.topics[0].error_code, 0, "{response:?}");
        self.advance(100);
    }

    pub(crate) fn input(&mut self, after_ms: u64, input: Input) {
        let (now, input) = (self.world.now() + Duration::from_millis(after_ms), input);
        self.writer.input(now, &input).expect("writes to memory");
        self.world.handle(now, input, &mut self.outputs);
    }

    pub(crate) fn advance(&mut self, millis: u64) {
        self.input(millis, Input::Tick);
    }

    pub(crate) fn command(&mut self, command: Command) {
        self.input(1, Input::Command(command));
    }

    pub(crate) fn inject(&mut self, fault: impl Into<Fault>) {
        let id = self.world.next_fault_id();
        self.input(1, Input::inject(id, fault.into()));
        assert!(self.world.fault(id).is_some(), "{:?}", self.outputs.last());
    }

    /// Applies an action to the next client request of an API.
    pub(crate) fn on_next(&mut self, api: ApiKey, action: RequestAction) {
        self.inject(RequestMatch::api(api).from_clients().nth(1).then(action));
    }

    /// Crashes broker 1, and waits until broker 2 is the leader.
    pub(crate) fn crash_leader(&mut self) {
        self.command(Command::Crash(NodeId(1)));
        self.command(Command::HealAll);
        self.advance(11_000);
        assert_eq!(self.world.partition(TOPIC, 0).and_then(|it| it.leader), Some(NodeId(2)));
    }

    pub(crate) fn connect(&mut self, id: &'static str, broker: i32) -> Client {
        self.next_id += 1;
        let connection = ConnectionId(self.next_id as u64);
        let host = StrBytes::from_static_str("127.0.0.1").into();
        self.input(1, Input::Connect { connection, broker: NodeId(broker), host, login: None });
        Client { id, connection }
    }

    pub(crate) fn disconnect(&mut self, client: Client) {
        self.input(1, Input::Disconnect { connection: client.connection });
    }

    /// Sends a request, and returns its response if there is one within 50 ms.
    pub(crate) fn call(&mut self, client: Client, api_version: i16, request: Request) -> Option<Response> {
        self.next_id += 1;
        let (id, api_key) = (self.next_id, klamm_wire::api::api_of(&request).key);
        self.input(
            1,
            Input::Request(ClientRequest {
                connection: client.connection,
                correlation_id: id,
                api_key,
                api_version,
                client_id: Some(client.id.into()),
                request,
                inspected: None,
            }),
        );
        self.advance(50);
        self.outputs.drain(..).find_map(|output| match output {
            Output::Response { correlation_id, response, .. } if correlation_id == id => Some(response),
            _ => None,
        })
    }

    /// Sends a Produce request with the values in one batch.
    pub(crate) fn produce_batch(
        &mut self,
        client: Client,
        request: ProduceRequest,
        mut batch: BatchBuilder,
        values: &[&str],
    ) -> Option<Response> {
        for value in values {
            batch.push(1_700_000_000_000 + self.world.now().as_millis(), None, Some(value.as_bytes()), &[]);
        }
        let data = PartitionProduceData::default()
            .with_records(Some(batch.build().expect("uncompressed").to_bytes()));
        let topic = TopicProduceData::default()
            .with_name(TopicName(self.topic.into()))
            .with_partition_data(vec![data]);
        self.call(client, 9, Request::Produce(request.with_timeout_ms(30_000).with_topic_data(vec![topic])))
    }

    pub(crate) fn produce(&mut self, client: Client, acks: i16, values: &[&str]) -> Option<Response> {
        self.produce_batch(client, ProduceRequest::default().with_acks(acks), BatchBuilder::new(), values)
    }

    /// Writes one batch per value to the current leader.
    pub(crate) fn fill(&mut self, values: &[&str]) {
        let leader = self.world.partition(self.topic, 0).and_then(|it| it.leader).expect("has a leader");
        let client = self.connect("setup", leader.0);
        for value in values {
            assert_eq!(
                body!(Produce, self.produce(client, -1, &[value])).responses[0].partition_responses[0]
                    .error_code,
                0
            );
        }
    }

    /// Returns a new producer id and its epoch.
    pub(crate) fn init_producer(
        &mut self,
        client: Client,
        transactional_id: Option<&'static str>,
    ) -> (i64, i16) {
        let request = InitProducerIdRequest::default()
            .with_transactional_id(transactional_id.map(|id| TransactionalId(id.into())))
            .with_transaction_timeout_ms(5_000)
            .with_producer_id(ProducerId(-1))
            .with_producer_epoch(-1);
        // The first requests fail while the broker obtains producer ids, or aborts a transaction.
        let responses = (0..5)
            .map(|_| body!(InitProducerId, self.call(client, 4, Request::InitProducerId(request.clone()))));
        let response = responses.into_iter().find(|response| response.error_code == 0).expect("succeeds");
        (response.producer_id.0, response.producer_epoch)
    }

    pub(crate) fn fetch_with(&mut self, client: Client, offset: i64, isolation_level: i8) {
        let request = fetch_request(self.topic, offset).with_isolation_level(isolation_level);
        assert!(self.call(client, 11, Request::Fetch(request)).is_some());
    }

    /// Sends a Fetch request that stays pending.
    pub(crate) fn wait_for_records(&mut self, client: Client, offset: i64) {
        let request = fetch_request(self.topic, offset).with_min_bytes(1).with_max_wait_ms(500);
        assert!(self.call(client, 11, Request::Fetch(request)).is_none());
    }

    pub(crate) fn fetch(&mut self, client: Client, offset: i64) {
        self.fetch_with(client, offset, 0);
    }

    /// Joins a group as its only member, with a session timeout of 60 s.
    pub(crate) fn join(&mut self, client_id: &'static str, group: &'static str) -> Member {
        let client = self.connect(client_id, 3);
        let request = JoinGroupRequest::default()
            .with_group_id(GroupId(group.into()))
            .with_session_timeout_ms(60_000)
            .with_rebalance_timeout_ms(60_000)
            .with_protocol_type("consumer".into())
            .with_protocols(vec![JoinGroupRequestProtocol::default().with_name("range".into())]);
        let joined = body!(JoinGroup, self.call(client, 3, Request::JoinGroup(request)));
        let request = SyncGroupRequest::default()
            .with_group_id(GroupId(group.into()))
            .with_member_id(joined.member_id.clone())
            .with_generation_id(joined.generation_id);
        assert_eq!(body!(SyncGroup, self.call(client, 2, Request::SyncGroup(request))).error_code, 0);
        Member { client, group, id: joined.member_id, generation: joined.generation_id }
    }

    /// Returns the committed offset, or -1.
    pub(crate) fn look_up(&mut self, member: &Member) -> i64 {
        let topic = OffsetFetchRequestTopic::default()
            .with_name(TopicName(self.topic.into()))
            .with_partition_indexes(vec![0]);
        let request = OffsetFetchRequest::default()
            .with_group_id(GroupId(member.group.into()))
            .with_topics(Some(vec![topic]));
        let response = body!(OffsetFetch, self.call(member.client, 5, Request::OffsetFetch(request)));
        response.topics[0].partitions[0].committed_offset
    }

    /// Looks up the committed offset, and fetches from it, or from `reset` if there is none.
    /// Returns the connection to broker 1.
    pub(crate) fn resume(&mut self, member: &Member, reset: i64) -> Client {
        let committed = self.look_up(member);
        let reader = self.connect(member.client.id, 1);
        self.fetch(reader, if committed < 0 { reset } else { committed });
        reader
    }

    /// Commits an offset, and returns the error code.
    pub(crate) fn commit(&mut self, member: &Member, offset: i64) -> i16 {
        body!(OffsetCommit, self.send_commit(member, offset)).topics[0].partitions[0].error_code
    }

    pub(crate) fn send_commit(&mut self, member: &Member, offset: i64) -> Option<Response> {
        let partition = OffsetCommitRequestPartition::default().with_committed_offset(offset);
        let request = OffsetCommitRequest::default()
            .with_group_id(GroupId(member.group.into()))
            .with_member_id(member.id.clone())
            .with_generation_id_or_member_epoch(member.generation)
            .with_topics(vec![
                OffsetCommitRequestTopic::default()
                    .with_name(TopicName(self.topic.into()))
                    .with_partitions(vec![partition]),
            ]);
        self.call(member.client, 7, Request::OffsetCommit(request))
    }

    pub(crate) fn leave(&mut self, member: &Member) {
        let request = LeaveGroupRequest::default()
            .with_group_id(GroupId(member.group.into()))
            .with_member_id(member.id.clone());
        self.call(member.client, 2, Request::LeaveGroup(request));
        self.disconnect(member.client);
    }

    pub(crate) fn recording_with_digest(&mut self, digest: u64) -> Vec<u8> {
        self.writer.digest(self.world.now(), digest).expect("writes to memory");
        self.writer.get_ref().clone()
    }

    pub(crate) fn recording(&mut self) -> Vec<u8> {
        self.recording_with_digest(self.world.trace().digest())
    }

    pub(crate) fn analyze(&mut self) -> Analysis {
        let analysis = klamm_diagnosis::analyze(&self.recording()[..]).expect("is a recording");
        assert_eq!(analysis.incomplete, None);
        analysis
    }

    /// Asserts the kinds and severities of all findings except the notes about configuration, and
    /// returns those findings.
    #[track_caller]
    pub(crate) fn expect<const N: usize>(&mut self, expected: [(FindingKind, Severity); N]) -> [Finding; N] {
        let analysis = self.analyze();
        let mut findings = analysis.findings.clone();
        findings
            .retain(|finding| !matches!(finding.kind, FindingKind::WeakAcks | FindingKind::NoIdempotence));
        let actual: Vec<_> = findings.iter().map(|finding| (finding.kind, finding.severity)).collect();
        assert_eq!(actual, expected, "{analysis}");
        findings.try_into().expect("has the expected length")
    }
}
