//! Records a cluster while external clients use it.

use std::time::Duration;

use klamm_common::{ConnectionId, NodeId, Timestamp, TopicPartition};
use klamm_sorted::SortedMap;
use klamm_wire::messages::create_topics_request::{CreatableReplicaAssignment, CreatableTopic};
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::{BrokerId, CreateTopicsRequest, ProduceRequest, TopicName};
use klamm_wire::{ApiKey, BatchBuilder, Request};
use klamm_world::recording::RecordingWriter;
use klamm_world::request_list::RequestCounts;
use klamm_world::{BrokerSpec, ClientRequest, Command, Fault, Input, Output, World, WorldSettings};

/// The only topic. Broker 1 leads its first partition.
pub(crate) const TOPIC: &str = "orders";

pub(crate) struct Recorder {
    pub(crate) world: World,
    pub(crate) counts: RequestCounts,
    writer: RecordingWriter<Vec<u8>>,
    now: Timestamp,
    requests: i32,
}

impl Recorder {
    /// Starts three brokers and one controller, and creates the topic.
    pub(crate) fn start() -> Self {
        let broker = |id: i32| BrokerSpec {
            node: NodeId(id),
            host: "localhost".into(),
            port: 9_091 + u16::try_from(id).unwrap(),
            rack: None,
        };
        let settings =
            WorldSettings { seed: 7, brokers: (1..=3).map(broker).collect(), ..Default::default() };
        let mut world = World::new(settings.clone(), SortedMap::new());
        world.digest_trace(|_| true);
        let writer = RecordingWriter::start_with_digests(Vec::new(), &settings).unwrap();
        let mut recorder =
            Self { world, counts: RequestCounts::default(), writer, now: Timestamp::ZERO, requests: 0 };
        for node in [100, 1, 2, 3] {
            recorder.command(Command::Start(NodeId(node)));
        }
        recorder.advance_secs(5);
        for broker in 1..=3 {
            let (connection, host) = (ConnectionId(u64::try_from(broker).unwrap()), "127.0.0.1".into());
            recorder.input(Input::Connect { connection, broker: NodeId(broker), host, login: None });
        }
        let replicas = CreatableReplicaAssignment::default().with_broker_ids([1, 2, 3].map(BrokerId).into());
        let topic = CreatableTopic::default()
            .with_name(TopicName(TOPIC.into()))
            .with_num_partitions(-1)
            .with_replication_factor(-1)
            .with_assignments(vec![replicas]);
        recorder.send(1, ApiKey::CreateTopics, 7, CreateTopicsRequest::default().with_topics(vec![topic]));
        recorder.advance_secs(1);
        recorder
    }

    pub(crate) fn input(&mut self, input: Input) -> Vec<Output> {
        let input = input;
        self.writer.input(self.now, &input).unwrap();
        self.drive(input)
    }

    fn drive(&mut self, input: Input) -> Vec<Output> {
        let mut outputs = Vec::new();
        self.counts.input(&input);
        self.world.handle(self.now, input, &mut outputs);
        self.counts.handled(&self.world, &outputs);
        outputs
    }

    pub(crate) fn command(&mut self, command: Command) {
        self.input(Input::Command(command));
    }

    pub(crate) fn inject(&mut self, spec: Fault) {
        self.input(Input::inject(self.world.next_fault_id(), spec));
    }

    pub(crate) fn send(
        &mut self,
        broker: i32,
        api_key: ApiKey,
        api_version: i16,
        request: impl Into<Request>,
    ) {
        self.requests += 1;
        self.input(Input::Request(ClientRequest {
            connection: ConnectionId(u64::try_from(broker).unwrap()),
            correlation_id: self.requests,
            api_key,
            api_version,
            client_id: Some("payments-app".into()),
            request: request.into(),
            inspected: None,
        }));
    }

    /// Produces a batch with acks=all.
    pub(crate) fn produce(&mut self, broker: i32, values: &[&[u8]]) {
        self.produce_with_acks(broker, -1, values);
    }

    pub(crate) fn produce_with_acks(&mut self, broker: i32, acks: i16, values: &[&[u8]]) {
        self.send_batch(broker, ProduceRequest::default().with_acks(acks), BatchBuilder::new(), values);
    }

    pub(crate) fn send_batch(
        &mut self,
        broker: i32,
        produce: ProduceRequest,
        mut batch: BatchBuilder,
        values: &[&[u8]],
    ) {
        for value in values {
            batch.push(0, None, Some(value), &[]);
        }
        let records = batch.build().unwrap().to_bytes();
        let data = PartitionProduceData::default().with_records(Some(records));
        let topic =
            TopicProduceData::default().with_name(TopicName(TOPIC.into())).with_partition_data(vec![data]);
        self.send(broker, ApiKey::Produce, 12, produce.with_timeout_ms(5_000).with_topic_data(vec![topic]));
    }

    /// Advances time by a number of seconds.
    pub(crate) fn advance_secs(&mut self, seconds: u64) {
        self.advance(Duration::from_secs(seconds));
    }

    /// Advances time.
    pub(crate) fn advance(&mut self, time: Duration) {
        self.now += time;
        self.drive(Input::Tick);
        self.writer.digest(self.now, self.world.trace().digest()).unwrap();
    }

    /// Writes a digest that does not match the run.
    pub(crate) fn write_bad_digest(&mut self) {
        self.writer.digest(self.now, 1).unwrap();
    }

    pub(crate) fn recording(&self) -> Vec<u8> {
        self.writer.get_ref().clone()
    }
}

/// Records a leader that appends `b` and crashes in the same instant. `c` then takes its offset.
pub(crate) fn lost_record() -> Recorder {
    let mut recorder = Recorder::start();
    recorder.produce(1, &[b"a"]);
    recorder.advance_secs(1);
    recorder.inject(Fault::lose_unreplicated_records(TopicPartition::new(TOPIC, 0)));
    recorder.produce_with_acks(1, 1, &[b"b"]);
    recorder.advance_secs(20);
    recorder.produce(2, &[b"c"]);
    recorder.advance_secs(1);
    recorder
}
