//! Tests that the world schedules its nodes in order and deterministically.

use std::time::Duration;

use klamm_common::{ConnectionId, NodeId, Timestamp};
use klamm_wire::ApiKey;

use super::*;
use crate::input::ClientRequest;
use crate::settings::{BrokerSpec, LinkSettings};
use crate::testing::{Behavior, probe_request};
use klamm_history::MAX_QUEUED;

const CLIENT: ConnectionId = ConnectionId(1);

/// A world with one probe per given behavior, with ids starting at 1.
struct Harness {
    world: World,
    out: Vec<Output>,
}

impl Harness {
    fn new(latency_ms: u64, behaviors: &[Behavior]) -> Self {
        let link = LinkSettings { latency: Duration::from_millis(latency_ms), jitter: Duration::ZERO };
        let brokers = (1..=behaviors.len())
            .map(|id| BrokerSpec {
                node: NodeId(id as i32),
                host: "localhost".into(),
                port: 9092,
                rack: None,
            })
            .collect();
        let settings = WorldSettings {
            link,
            brokers,
            controllers: Vec::new(),
            step_budget: 5_000,
            trace_capacity: 100,
            ..WorldSettings::default()
        };
        let mut harness = Self { world: World::new(settings, SortedMap::new()), out: Vec::new() };
        for (i, behavior) in behaviors.iter().enumerate() {
            harness.world.install(NodeId(i as i32 + 1), *behavior, &mut harness.out);
        }
        harness.at(
            0,
            Input::Connect { connection: CLIENT, broker: NodeId(1), host: "127.0.0.1".into(), login: None },
        );
        harness.out.clear();
        harness
    }

    fn at(&mut self, millis: u64, input: Input) {
        self.world.handle(Timestamp::from_millis(millis), input, &mut self.out);
    }

    fn send_request(&mut self, millis: u64, correlation_id: i32) {
        self.at(millis, request(correlation_id));
    }

    /// Runs until nothing is pending. Returns each response's correlation id and time in
    /// milliseconds.
    fn run(&mut self) -> Vec<(i32, i64)> {
        let mut responses = Vec::new();
        loop {
            for output in self.out.drain(..) {
                if let Output::Response { correlation_id, .. } = output {
                    responses.push((correlation_id, self.world.now().as_millis()));
                }
            }
            let Some(at) = self.world.next_deadline() else { return responses };
            self.world.handle(at, Input::Tick, &mut self.out);
        }
    }
}

fn request(correlation_id: i32) -> Input {
    Input::Request(ClientRequest {
        connection: CLIENT,
        correlation_id,
        api_key: ApiKey::ApiVersions,
        api_version: 0,
        client_id: None,
        request: probe_request(),
        inspected: None,
    })
}

#[test]
fn chain_of_calls_completes_in_one_handle_at_zero_latency() {
    let mut harness =
        Harness::new(0, &[Behavior::Call(NodeId(2)), Behavior::Call(NodeId(3)), Behavior::Respond]);
    harness.send_request(0, 7);
    assert!(matches!(harness.out[..], [Output::Response { correlation_id: 7, .. }]));
    assert_eq!(
        harness.world.next_deadline().map(Timestamp::as_millis),
        Some(100),
        "the lower bound on the calls' timeouts"
    );
    assert_eq!(harness.world.pending(), 0);
}

#[test]
fn each_hop_takes_the_link_latency() {
    let mut harness =
        Harness::new(5, &[Behavior::Call(NodeId(2)), Behavior::Call(NodeId(3)), Behavior::Respond]);
    harness.send_request(0, 7);
    assert_eq!(harness.run(), [(7, 20)]);
}

#[test]
fn requests_on_one_connection_are_handled_sequentially() {
    let mut harness = Harness::new(0, &[Behavior::RespondAfter(10)]);
    harness.send_request(0, 1);
    harness.send_request(0, 2);
    harness.send_request(3, 3);
    assert_eq!(harness.run(), [(1, 10), (2, 20), (3, 30)]);
}

#[test]
fn late_tick_processes_each_event_at_its_own_time() {
    let mut harness = Harness::new(0, &[Behavior::RespondAfter(10)]);
    for id in 1..=3 {
        harness.send_request(0, id);
    }
    harness.at(1_000, Input::Tick);
    let times: Vec<_> = harness.world.seen(NodeId(1)).iter().map(|(at, _)| *at).collect();
    assert_eq!(times, [0, 10, 20]);
    assert_eq!(harness.run().len(), 3);
}

#[test]
fn call_to_stopped_node_fails_after_one_round_trip() {
    let mut harness = Harness::new(5, &[Behavior::Call(NodeId(2)), Behavior::Respond]);
    harness.at(0, Input::Command(Command::Crash(NodeId(2))));
    harness.send_request(0, 1);
    assert_eq!(harness.run(), [(1, 10)]);
    let (at, detail) = harness.world.seen(NodeId(1)).last().unwrap();
    assert_eq!((*at, detail.as_str()), (10, "disconnected before a response was received"));
}

#[test]
fn call_in_flight_fails_when_node_restarts() {
    let mut harness = Harness::new(5, &[Behavior::Call(NodeId(2)), Behavior::Respond]);
    harness.send_request(0, 1);
    harness.at(1, Input::Command(Command::Crash(NodeId(2))));
    let mut out = Vec::new();
    harness.world.install(NodeId(2), Behavior::Respond, &mut out);
    assert_eq!(harness.run(), [(1, 6)]);
    assert_eq!(harness.world.seen(NodeId(2)), [], "the new incarnation does not inherit the connection");
}

#[test]
fn call_without_response_times_out() {
    let mut harness = Harness::new(5, &[Behavior::Call(NodeId(2)), Behavior::Ignore]);
    harness.send_request(0, 1);
    assert_eq!(harness.run(), [(1, 100)]);
    assert_eq!(harness.world.seen(NodeId(1)).last().unwrap().1, "no response within the timeout");
}

#[test]
fn crashed_broker_closes_connections_and_drops_their_requests() {
    let mut harness = Harness::new(0, &[Behavior::RespondAfter(10)]);
    harness.send_request(0, 1);
    harness.send_request(0, 2);
    harness.at(5, Input::Command(Command::Crash(NodeId(1))));
    assert_eq!(
        harness.out,
        [
            Output::Close { connection: CLIENT },
            Output::NodeStopped { node: NodeId(1), cause: klamm_common::trace::cause::StopCause::Crash }
        ]
    );
    assert_eq!(harness.run(), []);
    harness.at(
        20,
        Input::Connect { connection: ConnectionId(2), broker: NodeId(1), host: "h".into(), login: None },
    );
    assert_eq!(
        harness.out,
        [Output::Close { connection: ConnectionId(2) }],
        "a stopped broker accepts no connections"
    );
}

#[test]
fn livelock_between_two_nodes_is_reported() {
    let mut harness = Harness::new(0, &[Behavior::Bounce(NodeId(2)), Behavior::Bounce(NodeId(1))]);
    harness.send_request(0, 1);
    let Some(Output::Stalled(stall)) = harness.out.pop() else { panic!("not stalled: {:?}", harness.out) };
    assert_eq!(stall.steps, 5_000);
    let (detail, times) = &stall.culprits[0];
    assert!(detail == "ApiVersions from node 1 to node 2" && *times >= 500, "{stall}");
    assert_eq!(harness.world.next_deadline(), None);
    harness.send_request(1, 2);
    assert_eq!(harness.out, [], "a stalled world processes no further input");
}

#[test]
fn connection_is_closed_when_request_queue_overflows() {
    let mut harness = Harness::new(0, &[Behavior::Ignore]);
    for id in 0..=MAX_QUEUED as i32 + 1 {
        harness.send_request(0, id);
    }
    assert_eq!(harness.out, [Output::Close { connection: CLIENT }]);
    assert_eq!(harness.world.connections(), 0);
}

#[test]
fn cluster_id_has_kafka_format_and_depends_on_seed() {
    let id = cluster_id(42);
    assert_eq!(id.len(), 22);
    assert_eq!(id, cluster_id(42));
    assert_ne!(id, cluster_id(43));
}
