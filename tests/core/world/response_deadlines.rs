//! The checker enforces the timeout of a DeleteRecords request (S20).

use std::time::Duration;

use klamm_common::{ConnectionId, NodeId};
use klamm_sim::invariant::Checker;
use klamm_sorted::SortedMap;
use klamm_wire::messages::create_topics_request::{CreatableReplicaAssignment, CreatableTopic};
use klamm_wire::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use klamm_wire::messages::{BrokerId, CreateTopicsRequest, DeleteRecordsRequest, TopicName};
use klamm_wire::record::builder::BatchBuilder;
use klamm_wire::{ApiKey, Request};
use klamm_world::fault::NodeFault;
use klamm_world::{ClientRequest, Command, Fault, FaultId, Input, World, WorldSettings};

use crate::idle::{WALL, produce_request, settings};

const LEADER: NodeId = NodeId(1);
const FOLLOWER: NodeId = NodeId(2);
const SECOND: Duration = Duration::from_secs(1);

/// A world that the checker inspects after every step.
struct Checked {
    world: World,
    checker: Checker,
}

impl Checked {
    /// Starts a cluster in which a DeleteRecords request with a timeout of one second is waiting
    /// for a paused follower.
    fn with_pending_delete_records() -> Self {
        let mut world = World::new(settings(2, 1, &[]), SortedMap::new());
        let checker = Checker::new(&mut world);
        let mut checked = Self { world, checker };
        for node in [NodeId(WorldSettings::FIRST_CONTROLLER), LEADER, FOLLOWER] {
            checked.input(Input::Command(Command::Start(node)));
        }
        checked.run(2 * SECOND);

        let replicas = CreatableReplicaAssignment::default().with_broker_ids(vec![BrokerId(1), BrokerId(2)]);
        let topic = CreatableTopic::default()
            .with_name(TopicName("t".into()))
            .with_num_partitions(-1)
            .with_replication_factor(-1)
            .with_assignments(vec![replicas]);
        checked.send(ApiKey::CreateTopics, 7, CreateTopicsRequest::default().with_topics(vec![topic]).into());
        checked.run(SECOND);

        let mut batch = BatchBuilder::new();
        batch.push(WALL, None, Some(b"value"), &[]);
        checked.send(ApiKey::Produce, 9, produce_request("t", 0, batch.build().unwrap().to_bytes()).into());
        checked.run(SECOND);

        checked.pause(FOLLOWER);
        let topic = DeleteRecordsTopic::default()
            .with_name(TopicName("t".into()))
            .with_partitions(vec![DeleteRecordsPartition::default().with_offset(1)]);
        let request = DeleteRecordsRequest::default().with_topics(vec![topic]).with_timeout_ms(1_000);
        checked.send(ApiKey::DeleteRecords, 2, request.into());
        checked.run(SECOND / 10);
        checked
    }

    fn input(&mut self, input: Input) {
        let mut out = Vec::new();
        self.world.input(input, &mut out);
        self.checker.after_event(&mut self.world, &out);
    }

    fn run(&mut self, time: Duration) {
        let (end, mut out) = (self.world.now() + time, Vec::new());
        while self.world.step_next(end, &mut out) {
            self.checker.after_event(&mut self.world, &std::mem::take(&mut out));
        }
    }

    /// Sends a request to the leader. Each API has its own connection.
    fn send(&mut self, api_key: ApiKey, api_version: i16, request: Request) {
        let connection = ConnectionId(api_key as u64);
        self.input(Input::Connect { connection, broker: LEADER, host: "127.0.0.1".into(), login: None });
        self.input(Input::Request(ClientRequest {
            connection,
            correlation_id: 1,
            api_key,
            api_version,
            client_id: None,
            request,
            inspected: None,
        }));
    }

    /// Pauses a node without exempting its pending requests from their deadlines.
    fn pause(&mut self, node: NodeId) {
        let fault = Box::new(Fault::Node { node, fault: NodeFault::Pause });
        self.input(Input::Command(Command::Inject { id: FaultId(node.0.unsigned_abs()), fault }));
    }

    fn violations(&self) -> Vec<&'static str> {
        self.checker.violations().iter().map(|violation| violation.invariant.id).collect()
    }
}

#[test]
fn delete_records_that_times_out_on_time_passes() {
    let mut checked = Checked::with_pending_delete_records();
    checked.run(2 * SECOND);
    checked.checker.checkpoint(&checked.world);
    assert_eq!(checked.violations(), [""; 0]);
}

#[test]
fn late_delete_records_response_violates_s20() {
    let mut checked = Checked::with_pending_delete_records();
    checked.pause(LEADER);
    checked.run(2 * SECOND);
    assert_eq!(checked.violations(), [""; 0]);
    checked.input(Input::Command(Command::HealAll));
    checked.run(SECOND);
    assert_eq!(checked.violations(), ["S20"]);
}
