//! Breakpoint tests.

use std::time::Duration;

use klamm_node::{NodeId, PausePoint, TopicPartition};
use klamm_wire::messages::read_share_group_state_request::{PartitionData, ReadStateData};
use klamm_wire::messages::{
    DescribeGroupsRequest, FindCoordinatorRequest, GroupId, InitProducerIdRequest,
    ReadShareGroupStateRequest, ResponseKind, TransactionalId,
};
use klamm_wire::{ApiKey, ErrorCode, Request, Uuid};
use klamm_world::fault::{Breakpoint, ClusterFault, Fate, Link, Messages, NetworkFault};
use klamm_world::{Command, FaultId};

use super::{once, partition, persistent};
use crate::scripted::{Stage, TOPIC};

const SECOND: Duration = Duration::from_secs(1);
const MIN_ISR_2: &[(&str, &str)] = &[("replica.lag.time.max.ms", "2000"), ("min.insync.replicas", "2")];

fn wait_for(stage: &mut Stage, id: FaultId) {
    stage.run_until("the breakpoint", |world| world.fault(id).unwrap().held > 0);
}

#[test]
fn after_append_before_ack() {
    let mut stage = Stage::with_topic(1, &[]);
    let producer = stage.warm_producer(once());
    let id =
        stage.inject(Breakpoint::at(PausePoint::AfterAppendBeforeAck).partition(partition()).node(NodeId(1)));
    let op = stage.send(producer, "a");
    wait_for(&mut stage, id);
    assert_eq!(stage.partition().high_watermark(), Some(2));
    assert!(stage.world.client_op(producer, op).unwrap().ended.is_none());
    stage.heal(id);
    stage.result(producer, op).unwrap();
}

/// Since Kafka 3.7, only this race returns `NOT_ENOUGH_REPLICAS_AFTER_APPEND`: the high watermark
/// passes the records while the ISR is large enough, and the ISR shrinks before the purgatory
/// checks the request.
#[test]
fn after_hw_advance_before_purgatory() {
    let mut stage = Stage::with_topic(2, MIN_ISR_2);
    let producer = stage.warm_producer(super::ScriptedProducerSpec {
        idempotent: false,
        retries: 0,
        ..super::ScriptedProducerSpec::default()
    });
    let point =
        Breakpoint::at(PausePoint::AfterHwAdvanceBeforePurgatory).node(NodeId(1)).partition(partition());
    let id = stage.inject(point);
    let op = stage.send(producer, "a");
    wait_for(&mut stage, id);
    assert_eq!(stage.partition().logs[&NodeId(1)].high_watermark, 2, "the high watermark has advanced");
    stage.run(SECOND);
    assert!(
        stage.world.client_op(producer, op).unwrap().ended.is_none(),
        "the produce is not acknowledged yet"
    );
    stage.crash(2);
    stage.crash(3);
    stage.run_until("an ISR of one", |world| world.partition(TOPIC, 0).unwrap().isr.len() == 1);
    stage.run(SECOND);
    stage.heal(id);
    let error = stage.result(producer, op).unwrap_err();
    assert_eq!(error.name(), "NOT_ENOUGH_REPLICAS_AFTER_APPEND");
    assert_eq!(stage.fired(id), 1);
}

#[test]
fn a_proposed_isr_is_held_on_its_way_and_on_its_way_back() {
    for (at, seen) in [(PausePoint::AlterPartitionInFlight, 3), (PausePoint::AlterPartitionAnswerInFlight, 2)]
    {
        let mut stage = Stage::with_topic(3, MIN_ISR_2);
        stage.warm_producer(once());
        let id = stage.inject(Breakpoint::at(at).node(NodeId(1)).partition(partition()));
        stage.inject(NetworkFault::cut(Link::between(3, 1)));
        let producer = stage.producer(persistent(true));
        let op = stage.send(producer, "a");
        wait_for(&mut stage, id);
        assert_eq!(stage.partition().isr.len(), seen, "{at}: the controller's ISR");
        stage.run(SECOND);
        // The leader can also learn the controller's decision from the metadata log.
        let ended = stage.world.client_op(producer, op).unwrap().ended.is_some();
        assert_eq!(
            ended,
            at == PausePoint::AlterPartitionAnswerInFlight,
            "the leader waits for the maximal ISR"
        );
        stage.heal(id);
        stage.result(producer, op).unwrap();
    }
}

#[test]
fn between_truncate_and_fetch() {
    let mut stage = Stage::with_topic(4, &[("replica.lag.time.max.ms", "60000")]);
    let producer = stage.producer(super::ScriptedProducerSpec {
        acks: 1,
        idempotent: false,
        retries: 0,
        ..super::ScriptedProducerSpec::default()
    });
    stage.sent(producer, "a");
    stage.run(SECOND);
    // Broker 1 appends a record that is not replicated, then loses the leadership.
    let cuts = [2, 3].map(|node| {
        let link = Link::between(1, node);
        stage.inject(NetworkFault::Cut { link, messages: Messages::All, fate: Fate::Lost })
    });
    stage.sent(producer, "lost");
    stage.inject(ClusterFault::MoveLeader { partition: partition(), to: NodeId(2) });
    stage.run(SECOND);
    let id = stage.inject(Breakpoint::at(PausePoint::BetweenTruncateAndFetch).node(NodeId(1)));
    for cut in cuts {
        stage.heal(cut);
    }
    wait_for(&mut stage, id);
    let other = stage.producer(once());
    let op = stage.send(other, "b");
    stage.run(SECOND);
    assert_eq!(
        stage.partition().logs[&NodeId(1)].log_end,
        1,
        "the log is truncated and nothing has been fetched"
    );
    assert_eq!(stage.partition().logs[&NodeId(2)].log_end, 2);
    stage.heal(id);
    let _ = stage.result(other, op);
    stage.run_until("the logs to converge", |world| world.partition(TOPIC, 0).unwrap().is_settled());
    assert_eq!(stage.partition().log_end(), Some(2));
}

#[test]
fn a_followers_fetch_answer_is_held() {
    let mut stage = Stage::with_topic(5, &[]);
    let producer = stage.warm_producer(once());
    stage.run(SECOND);
    let point =
        Breakpoint::at(PausePoint::FollowerFetchAnswerInFlight).node(NodeId(2)).partition(partition());
    let id = stage.inject(point);
    let op = stage.send(producer, "a");
    wait_for(&mut stage, id);
    stage.run(Duration::from_millis(500));
    assert_eq!(stage.partition().logs[&NodeId(2)].log_end, 1);
    assert_eq!(stage.partition().logs[&NodeId(3)].log_end, 2);
    stage.heal(id);
    stage.result(producer, op).unwrap();
}

const COORDINATORS: [&str; 3] = ["__transaction_state", "__consumer_offsets", "__share_group_state"];

/// Sends a broker a request for the coordinator of `g`, and returns the error code.
fn asked_as_coordinator(stage: &mut Stage, broker: i32, topic: &str) -> ErrorCode {
    let (key, request) = match topic {
        "__transaction_state" => {
            let id = Some(TransactionalId("g".into()));
            let request = InitProducerIdRequest::default().with_transactional_id(id);
            (ApiKey::InitProducerId, Request::InitProducerId(request.with_transaction_timeout_ms(1_000)))
        }
        "__consumer_offsets" => {
            let request = DescribeGroupsRequest::default().with_groups(vec![GroupId("g".into())]);
            (ApiKey::DescribeGroups, Request::DescribeGroups(request))
        }
        _ => {
            let topic = ReadStateData::default().with_topic_id(Uuid::from_bytes([7; 16]));
            let topic = topic.with_partitions(vec![PartitionData::default()]);
            let request = ReadShareGroupStateRequest::default().with_group_id("g".into());
            (ApiKey::ReadShareGroupState, Request::ReadShareGroupState(request.with_topics(vec![topic])))
        }
    };
    let code = match stage.request_of(broker, key, request) {
        ResponseKind::InitProducerId(answer) => answer.error_code,
        ResponseKind::DescribeGroups(answer) => answer.groups[0].error_code,
        ResponseKind::ReadShareGroupState(answer) => answer.results[0].partitions[0].error_code,
        other => panic!("{other:?}"),
    };
    ErrorCode::from_code(code).unwrap()
}

/// Returns a cluster in which broker 1 is the coordinator, and a breakpoint that holds broker 2
/// when it is elected.
fn with_coordinator(seed: u64, topic: &str) -> (Stage, FaultId) {
    let mut stage = Stage::new(seed, &[]);
    stage.create_topic(topic, &[&[1, 2, 3]]);
    assert_eq!(asked_as_coordinator(&mut stage, 2, topic), ErrorCode::NotCoordinator);
    let id = stage.inject(Breakpoint::at(PausePoint::CoordinatorLoading).node(NodeId(2)));
    (stage, id)
}

fn elect(stage: &mut Stage, topic: &str, to: i32) {
    let partition = TopicPartition::new(topic.to_owned(), 0);
    stage.inject(ClusterFault::MoveLeader { partition, to: NodeId(to) });
    stage.run(SECOND);
}

/// `getTransactionState`, and `CoordinatorRuntime.withActiveContextOrThrow`.
#[test]
fn a_coordinator_that_has_not_read_its_log_says_so() {
    for (seed, topic) in (7..).zip(COORDINATORS) {
        let (mut stage, id) = with_coordinator(seed, topic);
        elect(&mut stage, topic, 2);
        assert_eq!((stage.held(id), stage.fired(id)), (1, 1));
        assert_eq!(asked_as_coordinator(&mut stage, 1, topic), ErrorCode::NotCoordinator);
        assert_eq!(asked_as_coordinator(&mut stage, 2, topic), ErrorCode::CoordinatorLoadInProgress);
        stage.heal(id);
        let loaded = match topic {
            "__transaction_state" => ErrorCode::None,
            "__consumer_offsets" => ErrorCode::GroupIdNotFound,
            // No share group has state for the partition.
            _ => ErrorCode::InvalidRequest,
        };
        assert_eq!(asked_as_coordinator(&mut stage, 2, topic), loaded, "{topic}");
    }
}

#[test]
fn a_coordinator_is_found_while_it_loads() {
    for (key_type, topic) in [(0, "__consumer_offsets"), (1, "__transaction_state")] {
        let (mut stage, id) = with_coordinator(10, topic);
        elect(&mut stage, topic, 2);
        let find = FindCoordinatorRequest::default().with_key_type(key_type);
        let find = Request::FindCoordinator(find.with_coordinator_keys(vec!["g".into()]));
        let ResponseKind::FindCoordinator(found) = stage.request(ApiKey::FindCoordinator, find) else {
            panic!("unexpected response")
        };
        let found = &found.coordinators[0];
        assert_eq!((found.error_code, found.node_id.0), (0, 2));
        assert_eq!(stage.held(id), 1);
    }
}

#[test]
fn a_coordinator_that_resigns_gives_its_load_up() {
    for (seed, topic) in (11..).zip(COORDINATORS) {
        let (mut stage, id) = with_coordinator(seed, topic);
        elect(&mut stage, topic, 2);
        elect(&mut stage, topic, 3);
        assert_eq!(stage.held(id), 0, "{topic}");
        assert_eq!(asked_as_coordinator(&mut stage, 2, topic), ErrorCode::NotCoordinator);
        // The breakpoint is reached again at the next election, and again in the next incarnation.
        elect(&mut stage, topic, 2);
        assert_eq!((stage.held(id), stage.fired(id)), (1, 2));
        stage.command(Command::Stop(NodeId(2)));
        stage.run(10 * SECOND);
        assert_eq!(stage.held(id), 0);
        stage.start(2);
        stage.run(10 * SECOND);
        elect(&mut stage, topic, 2);
        assert_eq!((stage.held(id), stage.fired(id)), (1, 3));
        assert_eq!(asked_as_coordinator(&mut stage, 2, topic), ErrorCode::CoordinatorLoadInProgress);
        // Releasing the breakpoint after the broker has resigned does not resume the load.
        elect(&mut stage, topic, 3);
        stage.heal(id);
        stage.run(SECOND);
        assert_eq!(asked_as_coordinator(&mut stage, 2, topic), ErrorCode::NotCoordinator);
    }
}

#[test]
fn metadata_that_no_other_controller_has_is_not_committed() {
    let settings = crate::quorum::settings(6, 1);
    let mut cluster = crate::quorum::Cluster::ready(settings);
    let active = cluster.world.quorum().into_iter().find(|(_, view)| view.state == "Leader").unwrap().0;
    let now = cluster.world.now();
    let point = Breakpoint::at(PausePoint::AfterMetadataAppendBeforeReplication).node(active);
    let id = cluster.world.inject(now, point, &mut Vec::new()).unwrap();
    let before = cluster.world.quorum()[&active];
    // The broker crashes. The record that fences it is appended but not replicated.
    cluster.command(klamm_world::Command::Crash(NodeId(1)));
    cluster.wait_for(60, "the breakpoint", |world| world.fault(id).unwrap().held > 0);
    let held = cluster.world.quorum()[&active];
    assert!(held.log_end > before.log_end, "{before:?} {held:?}");
    assert_eq!(held.high_watermark, before.high_watermark);
    cluster.command(klamm_world::Command::Heal(id));
    cluster.wait_for(60, "the commit", |world| {
        world.quorum().values().any(|view| view.state == "Leader" && view.high_watermark >= held.log_end)
    });
}
