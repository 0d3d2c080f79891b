//! Breakpoint tests.

use std::time::Duration;

use klamm_common::{BreakpointKind, NodeId, TopicPartition};
use klamm_wire::messages::read_share_group_state_request::{PartitionData, ReadStateData};
use klamm_wire::messages::{
    DescribeGroupsRequest, FindCoordinatorRequest, GroupId, InitProducerIdRequest,
    ReadShareGroupStateRequest, ResponseKind, TransactionalId,
};
use klamm_wire::{ApiKey, ErrorCode, Request, Uuid};
use klamm_world::fault::{Breakpoint, ClusterFault, CutMode, Link, MessageFilter, NetworkFault};
use klamm_world::{Command, FaultId};

use super::{partition, with_retries, without_retries};
use crate::scripted::{Harness, TOPIC};

const SECOND: Duration = Duration::from_secs(1);
const MIN_ISR_2: &[(&str, &str)] = &[("replica.lag.time.max.ms", "2000"), ("min.insync.replicas", "2")];

fn wait_for(harness: &mut Harness, id: FaultId) {
    harness.run_until("the breakpoint", |world| world.fault(id).unwrap().held > 0);
}

#[test]
fn breakpoint_holds_ack_after_append() {
    let mut harness = Harness::with_topic(1, &[]);
    let producer = harness.warm_producer(without_retries());
    let id = harness
        .inject(Breakpoint::at(BreakpointKind::AfterAppendBeforeAck).partition(partition()).node(NodeId(1)));
    let op = harness.send(producer, "a");
    wait_for(&mut harness, id);
    assert_eq!(harness.partition().high_watermark(), Some(2));
    assert!(harness.world.client_op(producer, op).unwrap().ended.is_none());
    harness.heal(id);
    harness.result(producer, op).unwrap();
}

/// Since Kafka 3.7, only this race returns `NOT_ENOUGH_REPLICAS_AFTER_APPEND`: the high watermark
/// passes the records while the ISR is large enough, and the ISR shrinks before the purgatory
/// checks the request.
#[test]
fn isr_shrink_after_high_watermark_advance_fails_produce() {
    let mut harness = Harness::with_topic(2, MIN_ISR_2);
    let producer = harness.warm_producer(super::ScriptedProducerSpec {
        idempotent: false,
        retries: 0,
        ..super::ScriptedProducerSpec::default()
    });
    let point =
        Breakpoint::at(BreakpointKind::AfterHwAdvanceBeforePurgatory).node(NodeId(1)).partition(partition());
    let id = harness.inject(point);
    let op = harness.send(producer, "a");
    wait_for(&mut harness, id);
    assert_eq!(harness.partition().logs[&NodeId(1)].high_watermark, 2, "the high watermark has advanced");
    harness.run(SECOND);
    assert!(
        harness.world.client_op(producer, op).unwrap().ended.is_none(),
        "the produce is not acknowledged yet"
    );
    harness.crash(2);
    harness.crash(3);
    harness.run_until("an ISR of one", |world| world.partition(TOPIC, 0).unwrap().isr.len() == 1);
    harness.run(SECOND);
    harness.heal(id);
    let error = harness.result(producer, op).unwrap_err();
    assert_eq!(error.name(), "NOT_ENOUGH_REPLICAS_AFTER_APPEND");
    assert_eq!(harness.fired(id), 1);
}

#[test]
fn breakpoints_hold_alter_partition_request_and_response() {
    for (at, seen) in
        [(BreakpointKind::AlterPartitionInFlight, 3), (BreakpointKind::AlterPartitionResponseInFlight, 2)]
    {
        let mut harness = Harness::with_topic(3, MIN_ISR_2);
        harness.warm_producer(without_retries());
        let id = harness.inject(Breakpoint::at(at).node(NodeId(1)).partition(partition()));
        harness.inject(NetworkFault::cut(Link::between(3, 1)));
        let producer = harness.producer(with_retries(true));
        let op = harness.send(producer, "a");
        wait_for(&mut harness, id);
        assert_eq!(harness.partition().isr.len(), seen, "{at}: the controller's ISR");
        harness.run(SECOND);
        // The leader can also learn the controller's decision from the metadata log.
        let ended = harness.world.client_op(producer, op).unwrap().ended.is_some();
        assert_eq!(
            ended,
            at == BreakpointKind::AlterPartitionResponseInFlight,
            "the leader waits for the maximal ISR"
        );
        harness.heal(id);
        harness.result(producer, op).unwrap();
    }
}

#[test]
fn breakpoint_holds_follower_between_truncate_and_fetch() {
    let mut harness = Harness::with_topic(4, &[("replica.lag.time.max.ms", "60000")]);
    let producer = harness.producer(super::ScriptedProducerSpec {
        acks: 1,
        idempotent: false,
        retries: 0,
        ..super::ScriptedProducerSpec::default()
    });
    harness.sent(producer, "a");
    harness.run(SECOND);
    // Broker 1 appends a record that is not replicated, then loses the leadership.
    let cuts = [2, 3].map(|node| {
        let link = Link::between(1, node);
        harness.inject(NetworkFault::Cut { link, messages: MessageFilter::All, fate: CutMode::Lost })
    });
    harness.sent(producer, "lost");
    harness.inject(ClusterFault::MoveLeader { partition: partition(), to: NodeId(2) });
    harness.run(SECOND);
    let id = harness.inject(Breakpoint::at(BreakpointKind::BetweenTruncateAndFetch).node(NodeId(1)));
    for cut in cuts {
        harness.heal(cut);
    }
    wait_for(&mut harness, id);
    let other = harness.producer(without_retries());
    let op = harness.send(other, "b");
    harness.run(SECOND);
    assert_eq!(
        harness.partition().logs[&NodeId(1)].log_end,
        1,
        "the log is truncated and nothing has been fetched"
    );
    assert_eq!(harness.partition().logs[&NodeId(2)].log_end, 2);
    harness.heal(id);
    let _ = harness.result(other, op);
    harness.run_until("the logs to converge", |world| world.partition(TOPIC, 0).unwrap().is_settled());
    assert_eq!(harness.partition().log_end(), Some(2));
}

#[test]
fn breakpoint_holds_follower_fetch_response() {
    let mut harness = Harness::with_topic(5, &[]);
    let producer = harness.warm_producer(without_retries());
    harness.run(SECOND);
    let point =
        Breakpoint::at(BreakpointKind::FollowerFetchResponseInFlight).node(NodeId(2)).partition(partition());
    let id = harness.inject(point);
    let op = harness.send(producer, "a");
    wait_for(&mut harness, id);
    harness.run(Duration::from_millis(500));
    assert_eq!(harness.partition().logs[&NodeId(2)].log_end, 1);
    assert_eq!(harness.partition().logs[&NodeId(3)].log_end, 2);
    harness.heal(id);
    harness.result(producer, op).unwrap();
}

const COORDINATORS: [&str; 3] = ["__transaction_state", "__consumer_offsets", "__share_group_state"];

/// Sends a broker a request for the coordinator of `g`, and returns the error code.
fn coordinator_error(harness: &mut Harness, broker: i32, topic: &str) -> ErrorCode {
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
    let code = match harness.request_to(broker, key, request) {
        ResponseKind::InitProducerId(response) => response.error_code,
        ResponseKind::DescribeGroups(response) => response.groups[0].error_code,
        ResponseKind::ReadShareGroupState(response) => response.results[0].partitions[0].error_code,
        other => panic!("{other:?}"),
    };
    ErrorCode::from_code(code).unwrap()
}

/// Returns a cluster in which broker 1 is the coordinator, and a breakpoint that holds broker 2
/// when it is elected.
fn with_coordinator(seed: u64, topic: &str) -> (Harness, FaultId) {
    let mut harness = Harness::new(seed, &[]);
    harness.create_topic(topic, &[&[1, 2, 3]]);
    assert_eq!(coordinator_error(&mut harness, 2, topic), ErrorCode::NotCoordinator);
    let id = harness.inject(Breakpoint::at(BreakpointKind::CoordinatorLoading).node(NodeId(2)));
    (harness, id)
}

fn elect(harness: &mut Harness, topic: &str, to: i32) {
    let partition = TopicPartition::new(topic.to_owned(), 0);
    harness.inject(ClusterFault::MoveLeader { partition, to: NodeId(to) });
    harness.run(SECOND);
}

/// `getTransactionState`, and `CoordinatorRuntime.withActiveContextOrThrow`.
#[test]
fn loading_coordinator_returns_load_in_progress() {
    for (seed, topic) in (7..).zip(COORDINATORS) {
        let (mut harness, id) = with_coordinator(seed, topic);
        elect(&mut harness, topic, 2);
        assert_eq!((harness.held(id), harness.fired(id)), (1, 1));
        assert_eq!(coordinator_error(&mut harness, 1, topic), ErrorCode::NotCoordinator);
        assert_eq!(coordinator_error(&mut harness, 2, topic), ErrorCode::CoordinatorLoadInProgress);
        harness.heal(id);
        let loaded = match topic {
            "__transaction_state" => ErrorCode::None,
            "__consumer_offsets" => ErrorCode::GroupIdNotFound,
            // No share group has state for the partition.
            _ => ErrorCode::InvalidRequest,
        };
        assert_eq!(coordinator_error(&mut harness, 2, topic), loaded, "{topic}");
    }
}

#[test]
fn find_coordinator_succeeds_while_coordinator_loads() {
    for (key_type, topic) in [(0, "__consumer_offsets"), (1, "__transaction_state")] {
        let (mut harness, id) = with_coordinator(10, topic);
        elect(&mut harness, topic, 2);
        let find = FindCoordinatorRequest::default().with_key_type(key_type);
        let find = Request::FindCoordinator(find.with_coordinator_keys(vec!["g".into()]));
        let ResponseKind::FindCoordinator(found) = harness.request(ApiKey::FindCoordinator, find) else {
            panic!("unexpected response")
        };
        let found = &found.coordinators[0];
        assert_eq!((found.error_code, found.node_id.0), (0, 2));
        assert_eq!(harness.held(id), 1);
    }
}

#[test]
fn resigning_coordinator_cancels_its_load() {
    for (seed, topic) in (11..).zip(COORDINATORS) {
        let (mut harness, id) = with_coordinator(seed, topic);
        elect(&mut harness, topic, 2);
        elect(&mut harness, topic, 3);
        assert_eq!(harness.held(id), 0, "{topic}");
        assert_eq!(coordinator_error(&mut harness, 2, topic), ErrorCode::NotCoordinator);
        // The breakpoint is reached again at the next election, and again in the next incarnation.
        elect(&mut harness, topic, 2);
        assert_eq!((harness.held(id), harness.fired(id)), (1, 2));
        harness.command(Command::Stop(NodeId(2)));
        harness.run(10 * SECOND);
        assert_eq!(harness.held(id), 0);
        harness.start(2);
        harness.run(10 * SECOND);
        elect(&mut harness, topic, 2);
        assert_eq!((harness.held(id), harness.fired(id)), (1, 3));
        assert_eq!(coordinator_error(&mut harness, 2, topic), ErrorCode::CoordinatorLoadInProgress);
        // Releasing the breakpoint after the broker has resigned does not resume the load.
        elect(&mut harness, topic, 3);
        harness.heal(id);
        harness.run(SECOND);
        assert_eq!(coordinator_error(&mut harness, 2, topic), ErrorCode::NotCoordinator);
    }
}

#[test]
fn unreplicated_metadata_is_not_committed() {
    let settings = crate::quorum::settings(6, 1);
    let mut cluster = crate::quorum::Cluster::ready(settings);
    let active = cluster.world.quorum().into_iter().find(|(_, view)| view.state == "Leader").unwrap().0;
    let now = cluster.world.now();
    let point = Breakpoint::at(BreakpointKind::AfterMetadataAppendBeforeReplication).node(active);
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
