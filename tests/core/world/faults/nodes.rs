//! Tests of broker and controller faults.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_wire::{ApiKey, ErrorCode};
use klamm_world::NodeState;
use klamm_world::fault::{NodeFault, RequestAction, RequestMatch};

use super::without_retries;
use crate::scripted::{CONTROLLER, Harness, TOPIC};

const SECOND: Duration = Duration::from_secs(1);

#[test]
fn stop_start_and_restart_faults_control_the_process() {
    let mut harness = Harness::with_topic(1, &[]);
    let stop = harness.node_fault(1, NodeFault::Stop);
    harness.run(2 * SECOND);
    assert!(!harness.world.is_up(NodeId(1)));
    assert_eq!(harness.partition().leader, Some(NodeId(2)), "the leadership was handed over");
    let start = harness.node_fault(1, NodeFault::Start);
    harness.run(2 * SECOND);
    assert!(harness.world.is_ready());
    let restart = harness.node_fault(2, NodeFault::Restart);
    harness.run(5 * SECOND);
    let node = harness.world.nodes().into_iter().find(|node| node.node == NodeId(2)).unwrap();
    assert!(node.ready && node.incarnation == 2, "{node:?}");
    assert_eq!([stop, start, restart].map(|id| harness.fired(id)), [1; 3]);
}

#[test]
fn node_state_reflects_faults() {
    let mut harness = Harness::with_topic(12, &[]);
    let state = |harness: &Harness, node: i32| {
        let nodes = harness.world.nodes();
        nodes.into_iter().find(|status| status.node == NodeId(node)).unwrap().state
    };
    assert_eq!(state(&harness, 1), NodeState::Up);
    harness.node_fault(1, NodeFault::Pause);
    harness.node_fault(2, NodeFault::Crash);
    assert_eq!((state(&harness, 1), state(&harness, 2)), (NodeState::Paused, NodeState::Down));
    harness.node_fault(2, NodeFault::Start);
    harness.run(SECOND);
    // The previous session has not expired, so the controller rejects the registration.
    assert_eq!(state(&harness, 2), NodeState::Waiting);
    let status_text = harness.world.status().to_string();
    assert!(
        status_text.contains("broker 1: paused")
            && status_text.contains("broker 2: waiting for the controller"),
        "{status_text}"
    );
    harness.node_fault(1, NodeFault::Resume);
    harness.run_until("all nodes to be up", |world| {
        world.nodes().iter().all(|node| node.state == NodeState::Up)
    });
}

#[test]
fn error_response_between_nodes_is_traced() {
    let mut harness = Harness::with_topic(13, &[]);
    let stale = RequestAction::Error(ErrorCode::StaleBrokerEpoch);
    harness.inject(RequestMatch::api(ApiKey::BrokerHeartbeat).from_node(NodeId(2)).nth(1).then(stale));
    harness.run(5 * SECOND);
    let trace_text = harness.trace_text();
    assert!(trace_text.contains("[2] BrokerHeartbeat rejected by 100: STALE_BROKER_EPOCH"), "{trace_text}");
}

#[test]
fn crash_and_power_loss_stop_the_node() {
    for fault in [NodeFault::Crash, NodeFault::PowerLoss] {
        let mut harness = Harness::with_topic(2, &[]);
        let id = harness.node_fault(1, fault);
        assert!(!harness.world.is_up(NodeId(1)));
        assert_eq!(harness.fired(id), 1);
        let cause = fault.to_string();
        assert!(harness.trace_text().contains(&format!("stopped: {cause}")));
    }
}

#[test]
fn paused_leader_is_a_zombie_until_resumed() {
    let mut harness = Harness::with_topic(3, &[]);
    let producer = harness.warm_producer(without_retries());
    let pause = harness.node_fault(1, NodeFault::Pause);
    let op = harness.send(producer, "a");
    harness.run_until("another leader", |world| {
        world.partition(TOPIC, 0).unwrap().leader.is_some_and(|leader| leader != NodeId(1))
    });
    assert!(harness.world.is_up(NodeId(1)));
    assert_eq!(harness.result(producer, op).unwrap_err().name(), "REQUEST_TIMED_OUT");
    assert!(harness.held(pause) > 0, "events are queued in its inbox");
    let resume = harness.node_fault(1, NodeFault::Resume);
    harness.run_until("the broker to rejoin", |world| {
        world.is_ready() && world.partition(TOPIC, 0).unwrap().is_settled()
    });
    assert_eq!((harness.fired(pause), harness.fired(resume)), (1, 1));
    assert!(!harness.world.fault(pause).unwrap().armed);
    // The request arrived after it lost the leadership, or was appended and then truncated.
    assert_eq!(harness.partition().leader_epoch, 1);
}

#[test]
fn paused_controller_elects_no_leader() {
    let mut harness = Harness::with_topic(4, &[]);
    let pause = harness.node_fault(CONTROLLER.0, NodeFault::Pause);
    harness.crash(1);
    harness.run(60 * SECOND);
    assert_eq!(harness.partition().leader, Some(NodeId(1)));
    harness.heal(pause);
    harness.run_until("another leader", |world| world.partition(TOPIC, 0).unwrap().leader == Some(NodeId(2)));
}

#[test]
fn slow_node_delays_requests() {
    let took = |slow: Option<Duration>| {
        let mut harness = Harness::with_topic(5, &[]);
        let producer = harness.warm_producer(without_retries());
        let fault = slow.map(|by| harness.node_fault(1, NodeFault::Slow { by }));
        let sent_at = harness.world.now();
        let op = harness.send(producer, "a");
        harness.result(producer, op).unwrap();
        if let Some(fault) = fault {
            assert!(harness.fired(fault) > 0);
            harness.heal(fault);
            harness.run(5 * SECOND);
            assert!(harness.partition().is_settled());
        }
        harness.ended_at(producer, op).since(sent_at)
    };
    let (quick, slow) = (took(None), took(Some(Duration::from_millis(40))));
    assert!(slow >= quick + Duration::from_millis(80), "{quick:?} {slow:?}");
}

#[test]
fn wall_clock_jump_shrinks_isr_but_expires_no_session() {
    let mut harness = Harness::with_topic(6, &[("replica.lag.time.max.ms", "10000")]);
    let producer = harness.warm_producer(without_retries());
    let fetches = klamm_world::fault::RequestMatch::api(klamm_wire::ApiKey::Fetch).from_node(NodeId(3));
    let held = harness.inject(fetches.topic(TOPIC).then(klamm_world::fault::RequestAction::Hold));
    harness.run(SECOND);
    let op = harness.send(producer, "a");
    harness.run(SECOND);
    assert_eq!(harness.partition().isr.len(), 3);
    let jump = harness.node_fault(1, NodeFault::WallClock { millis: 60_000 });
    harness.run(6 * SECOND);
    assert_eq!(
        harness.partition().isr.len(),
        2,
        "the follower lags according to the leader's wall clock: {}",
        harness.partition()
    );
    assert!(!harness.trace_text().contains("session timed out"), "sessions use the monotonic clock");
    harness.heal(jump);
    harness.heal(held);
    let _ = op;
    harness.run_until("the full ISR", |world| world.partition(TOPIC, 0).unwrap().is_settled());
}

#[test]
fn monotonic_clock_jump_expires_sessions() {
    let mut harness = Harness::with_topic(7, &[]);
    let jump = harness.node_fault(CONTROLLER.0, NodeFault::MonotonicClock { by: 60 * SECOND });
    harness.run(SECOND);
    assert!(harness.trace_text().contains("fenced: session timed out"), "{}", harness.trace_text());
    assert_eq!(harness.fired(jump), 1);
    harness.run_until("all brokers to rejoin", |world| {
        world.is_ready() && world.partition(TOPIC, 0).unwrap().is_settled()
    });
    let times: Vec<_> = harness.world.trace().events().map(|event| event.at).collect();
    assert!(times.is_sorted(), "the trace uses world time");
}

#[test]
fn controller_with_fast_clock_fences_healthy_brokers() {
    let mut harness = Harness::with_topic(8, &[]);
    // Heartbeats arrive every 2 s, and a session lasts 9 s on the controller's clock.
    let drift = harness.node_fault(CONTROLLER.0, NodeFault::Drift { ppm: 9_000_000 });
    harness.run(20 * SECOND);
    assert!(harness.trace_text().contains("fenced: session timed out"), "{}", harness.trace_text());
    harness.heal(drift);
    harness.run_until("all brokers to rejoin", |world| {
        world.is_ready() && world.partition(TOPIC, 0).unwrap().is_settled()
    });
}

#[test]
fn fence_lasts_until_healed_but_expired_session_recovers() {
    let mut harness = Harness::with_topic(9, &[]);
    let expired = harness.node_fault(1, NodeFault::ExpireSession);
    assert_eq!(harness.partition().leader, Some(NodeId(2)));
    harness.run_until("the broker to rejoin", |world| world.partition(TOPIC, 0).unwrap().isr.len() == 3);
    let fence = harness.node_fault(2, NodeFault::Fence);
    harness.run(60 * SECOND);
    assert_eq!(harness.partition().isr.len(), 2, "{}", harness.partition());
    assert!(harness.fired(fence) > 1, "its heartbeats are dropped");
    harness.heal(fence);
    harness.run_until("the broker to rejoin", |world| world.partition(TOPIC, 0).unwrap().isr.len() == 3);
    assert_eq!(harness.fired(expired), 1);
}
