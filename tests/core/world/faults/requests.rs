//! Tests of request and response faults.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_wire::{ApiKey, ErrorCode};
use klamm_world::fault::{Chance, RequestAction, RequestMatch};

use super::{partition, with_retries, without_retries};
use crate::scripted::{Harness, TOPIC};

fn produces() -> RequestMatch {
    RequestMatch::api(ApiKey::Produce).from_clients().topic(TOPIC)
}

#[test]
fn error_fault_responds_without_handling_request() {
    let mut harness = Harness::with_topic(1, &[]);
    let producer = harness.warm_producer(without_retries());
    let action = RequestAction::Error(ErrorCode::KafkaStorageError);
    let fault = harness.inject(produces().nth(1).then(action));
    assert_eq!(harness.send_error(producer, "a"), "KAFKA_STORAGE_ERROR");
    assert_eq!(harness.partition().log_end(), Some(1));
    assert_eq!(harness.sent(producer, "b").base_offset, Some(1), "the fault is exhausted");
    assert_eq!(harness.fired(fault), 1);
    assert!(!harness.world.fault(fault).unwrap().armed);
}

#[test]
fn delay_and_delay_response_add_latency() {
    for action in [RequestAction::Delay, RequestAction::DelayResponse] {
        let mut harness = Harness::with_topic(2, &[]);
        let producer = harness.warm_producer(without_retries());
        let fault = harness.inject(produces().then(action(Duration::from_millis(700))));
        let sent_at = harness.world.now();
        let op = harness.send(producer, "a");
        harness.run(Duration::from_millis(500));
        let is_appended = harness.partition().log_end() == Some(2);
        assert_eq!(is_appended, action(Duration::ZERO) == RequestAction::DelayResponse(Duration::ZERO));
        harness.result(producer, op).unwrap();
        let took = harness.ended_at(producer, op).since(sent_at);
        assert!((700..710).contains(&took.as_millis()), "{took:?}");
        assert_eq!(harness.fired(fault), 1);
    }
}

#[test]
fn lost_ack_causes_duplicate_unless_producer_is_idempotent() {
    for (idempotent, copies) in [(false, 2), (true, 1)] {
        let mut harness = Harness::with_topic(3, &[]);
        let producer = harness.warm_producer(with_retries(idempotent));
        let fault = harness.inject(produces().nth(1).then(RequestAction::DropResponse));
        let produced = harness.sent(producer, "a");
        assert_eq!((produced.attempts, harness.fired(fault)), (2, 1));
        assert_eq!(harness.partition().log_end(), Some(1 + copies), "idempotent: {idempotent}");
    }
}

#[test]
fn dropped_request_is_never_handled() {
    let mut harness = Harness::with_topic(4, &[]);
    let producer = harness.warm_producer(with_retries(false));
    let fault = harness.inject(produces().nth(1).then(RequestAction::Drop));
    let op = harness.send(producer, "a");
    harness.run(Duration::from_millis(1_900));
    assert_eq!(harness.partition().log_end(), Some(1));
    let produced = harness.result(producer, op).unwrap().produced().unwrap().clone();
    assert_eq!((produced.base_offset, produced.attempts, harness.fired(fault)), (Some(1), 2, 1));
}

#[test]
fn close_before_and_close_after_differ_in_handling() {
    for (action, end) in [(RequestAction::CloseBefore, 2), (RequestAction::CloseAfter, 3)] {
        let mut harness = Harness::with_topic(5, &[]);
        let producer = harness.warm_producer(with_retries(false));
        let fault = harness.inject(produces().nth(1).then(action));
        let before = harness.world.now();
        assert_eq!(harness.sent(producer, "a").attempts, 2);
        assert!(
            harness.world.now().since(before) < Duration::from_secs(1),
            "the producer retries without waiting for a timeout"
        );
        assert_eq!((harness.partition().log_end(), harness.fired(fault)), (Some(end), 1), "{action}");
        assert_eq!(harness.world.closing_firings(), 1, "{action}");
    }
}

#[test]
fn held_request_and_response_are_released_on_heal() {
    for (action, end) in [(RequestAction::Hold, 1), (RequestAction::HoldResponse, 2)] {
        let mut harness = Harness::with_topic(6, &[]);
        let producer = harness.warm_producer(without_retries());
        let fault = harness.inject(produces().then(action));
        let op = harness.send(producer, "a");
        harness.run(Duration::from_secs(1));
        assert_eq!((harness.partition().log_end(), harness.held(fault)), (Some(end), 1), "{action}");
        assert!(harness.world.client_op(producer, op).unwrap().ended.is_none());
        harness.heal(fault);
        assert_eq!(harness.result(producer, op).unwrap().produced().unwrap().base_offset, Some(1));
        assert_eq!((harness.held(fault), harness.fired(fault)), (0, 1));
    }
}

#[test]
fn throttled_and_corrupted_responses_affect_the_client() {
    let mut harness = Harness::with_topic(7, &[]);
    let producer = harness.warm_producer(with_retries(true));
    let throttle = harness.inject(produces().nth(1).then(RequestAction::Throttle(Duration::from_secs(1))));
    assert_eq!(harness.sent(producer, "a").attempts, 1);
    assert_eq!(harness.fired(throttle), 1);
    // The connection is muted for the throttle time in the response (KIP-219). Other connections
    // are not.
    let throttled = harness.world.now();
    let op = harness.send(producer, "muted");
    let other = harness.producer(with_retries(false));
    assert_eq!(harness.sent(other, "not muted").attempts, 1);
    assert!(harness.world.now().since(throttled) < Duration::from_millis(500));
    harness.result(producer, op).unwrap();
    let took = harness.ended_at(producer, op).since(throttled);
    assert!((990..1_010).contains(&took.as_millis()), "{took:?}");
    for action in [RequestAction::Truncate { bytes: 9 }, RequestAction::Corrupt { byte: 3, mask: 0 }] {
        let fault = harness.inject(produces().nth(1).then(action));
        assert_eq!(
            harness.sent(producer, "b").attempts,
            2,
            "{action}: the connection fails and the producer retries"
        );
        assert_eq!(harness.fired(fault), 1);
    }
}

#[test]
fn throttled_follower_backs_off() {
    let mut harness = Harness::with_topic(7, &[("min.insync.replicas", "2")]);
    let producer = harness.warm_producer(with_retries(true));
    let by = Duration::from_secs(5);
    let on = RequestMatch::api(ApiKey::Fetch).from_node(NodeId(2)).topic_partition(&partition()).nth(1);
    let throttle = harness.inject(on.then(RequestAction::Throttle(by)));
    let first = harness.send(producer, "a");
    harness.run(Duration::from_secs(1));
    assert_eq!(harness.fired(throttle), 1);
    let end_of = |harness: &Harness, node: i32| harness.partition().logs[&NodeId(node)].log_end;
    let second = harness.send(producer, "b");
    harness.run(Duration::from_secs(3));
    // Only the fetcher's connection to this leader backs off. The broker still sends heartbeats,
    // and the other follower still replicates.
    assert_eq!([1, 2, 3].map(|node| end_of(&harness, node)), [3, 2, 3]);
    harness.run(Duration::from_secs(2));
    assert_eq!([1, 2, 3].map(|node| end_of(&harness, node)), [3, 3, 3]);
    for op in [first, second] {
        harness.result(producer, op).unwrap();
    }
    // After a throttled heartbeat the broker sends no more for the throttle time, which expires its
    // session.
    let on = RequestMatch::api(ApiKey::BrokerHeartbeat).from_node(NodeId(2)).nth(1);
    harness.inject(on.then(RequestAction::Throttle(Duration::from_secs(14))));
    harness.run(Duration::from_secs(13));
    assert_eq!(harness.partition().isr, [NodeId(1), NodeId(3)]);
    harness.run(Duration::from_secs(7));
    assert!(harness.partition().is_settled());
}

#[test]
fn follower_rejects_corrupt_records() {
    let mut harness = Harness::with_topic(8, &[]);
    let producer = harness.warm_producer(without_retries());
    // A byte after the batch header, which the CRC covers.
    let corrupt = RequestAction::Corrupt { byte: 70, mask: 0x10 };
    let on = RequestMatch::api(ApiKey::Fetch).from_node(NodeId(2)).topic_partition(&partition()).nth(1);
    let fault = harness.inject(on.then(corrupt));
    harness.sent(producer, "a");
    harness.run(Duration::from_secs(3));
    assert_eq!(harness.fired(fault), 1);
    assert!(harness.partition().is_settled(), "the follower fetched again: {}", harness.partition());
}

#[test]
fn every_filter_of_a_request_match_is_applied() {
    let mut harness = Harness::with_topic(9, &[]);
    let action = RequestAction::Error(ErrorCode::NotLeaderOrFollower);
    let mismatched = [
        RequestMatch::api(ApiKey::ListOffsets),
        produces().client_id("another client"),
        produces().to(NodeId(2)),
        produces().from_nodes(),
        produces().topic("u"),
        produces().partition(TOPIC, 1),
        produces().nth(100),
        produces().chance(Chance::percent(0)),
        produces().connection(klamm_common::ConnectionId(77)),
    ]
    .map(|on| harness.inject(on.then(action)));
    let producer = harness.warm_producer(without_retries());
    harness.sent(producer, "a");
    for fault in mismatched {
        assert_eq!(harness.fired(fault), 0, "{}", harness.world.fault(fault).unwrap());
    }
    assert_eq!(harness.world.faults().iter().filter(|fault| fault.fired == 0).count(), mismatched.len());
    let matching =
        produces().client_id("once").to(NodeId(1)).partition(TOPIC, 0).chance(Chance::percent(100));
    let fault = harness.inject(matching.then(action));
    assert_eq!(harness.send_error(producer, "b"), "NOT_LEADER_OR_FOLLOWER");
    assert_eq!(harness.fired(fault), 1);
}

#[test]
fn incremental_fetch_matches_partitions_of_its_session() {
    let mut harness = Harness::with_topic(10, &[("replica.lag.time.max.ms", "1000")]);
    let producer = harness.warm_producer(without_retries());
    let on = RequestMatch::api(ApiKey::Fetch).from_node(NodeId(3)).topic_partition(&partition());
    let fault = harness.inject(on.then(RequestAction::Hold));
    harness.run(Duration::from_secs(2));
    harness.sent(producer, "a");
    assert!(harness.fired(fault) >= 1);
    assert!(!harness.partition().isr.contains(&NodeId(3)), "{}", harness.partition());
    harness.heal(fault);
    harness.run_until("the follower to rejoin", |world| world.partition(TOPIC, 0).unwrap().is_settled());
}

#[test]
fn probability_uses_the_faults_own_random_stream() {
    let hit = |with_other: bool| {
        let mut harness = Harness::with_topic(11, &[]);
        let producer = harness.warm_producer(without_retries());
        if with_other {
            let other = RequestMatch::api(ApiKey::Metadata).chance(Chance::percent(50));
            harness.inject(other.then(RequestAction::Delay(Duration::from_millis(1))));
        } else {
            harness.inject(RequestMatch::api(ApiKey::DeleteTopics).to(NodeId(1)).then(RequestAction::Drop));
        }
        let on = produces().chance(Chance::percent(40));
        harness.inject(on.then(RequestAction::Error(ErrorCode::NotLeaderOrFollower)));
        let mut hits = String::new();
        for _ in 0..40 {
            let op = harness.send(producer, "x");
            hits.push(if harness.result(producer, op).is_ok() { '.' } else { 'x' });
        }
        hits
    };
    let hits = hit(true);
    assert!(hits.contains('.') && hits.contains('x'), "{hits}");
    assert_eq!(hits, hit(false));
}
