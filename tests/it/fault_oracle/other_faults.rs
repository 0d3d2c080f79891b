//! How faults count and combine, and the effects that one response does not show.

use std::time::{Duration, Instant};

use klamm::NodeId;
use klamm_diagnosis::explain::{Explain as _, Question};
use klamm_tests::{TIMEOUT, wait_until};
use klamm_wire::messages::{EndTxnRequest, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode, Request};
use klamm_world::Fault;
use klamm_world::fault::{CutMode, Link, MessageFilter, NetworkFault, Peer, RequestAction, RequestMatch};

use super::fixture::{Fixture, Mode};
use super::requests::{build, produce};
use crate::proxy::client::Received;

const OK: ErrorCode = ErrorCode::None;
const INVALID: ErrorCode = ErrorCode::InvalidRecord;

fn direct_and_proxied(replicas: u16) -> [Fixture; 2] {
    [Mode::Injected, Mode::Proxy].map(|mode| Fixture::start(replicas, mode))
}

fn writes() -> RequestMatch {
    RequestMatch::api(ApiKey::Produce).from_clients()
}

fn client_link() -> Link {
    Link::between(Peer::Clients, NodeId(1))
}

/// Writes to all partitions. Returns their results in order, starting with the victim's.
fn write(f: &mut Fixture) -> Vec<ErrorCode> {
    let ResponseKind::Produce(mut response) = f.call(9, produce(f, -1)) else { panic!() };
    response.responses.sort_by_key(|topic| &**topic.name != "victim");
    let mut results = Vec::new();
    for mut topic in response.responses {
        topic.partition_responses.sort_by_key(|result| result.index);
        results
            .extend(topic.partition_responses.iter().map(|it| ErrorCode::from_code(it.error_code).unwrap()));
    }
    results
}

#[test]
fn errors_share_a_request_and_stacked_ones_fail_successive_requests() {
    for mut f in direct_and_proxied(1) {
        let too_large = ErrorCode::MessageTooLarge;
        f.inject(Fault::reject_produce("victim", INVALID));
        f.inject(Fault::reject_produce("victim", too_large));
        f.inject(writes().partition("bystander", 1).first(1).then(RequestAction::Error(too_large)));
        assert_eq!(write(&mut f), [INVALID, INVALID, OK, too_large]);
        assert_eq!(write(&mut f), [too_large, too_large, OK, OK]);
        assert_eq!(write(&mut f), [OK; 4]);
        assert_eq!([f.log_end("victim"), f.log_end("bystander")], [1, 3]);
    }
}

/// Opens a transaction, applies `cause`, and returns the error of its commit.
fn commit_error(f: &mut Fixture, version: i16, cause: impl FnOnce(&Fixture)) -> Option<ErrorCode> {
    // This creates `__transaction_state`. The client is connected to broker 1.
    build(f, ApiKey::InitProducerId, 4);
    if f.cluster.partition("__transaction_state", 0).unwrap().leader != Some(NodeId(1)) {
        f.cluster.faults().move_leader("__transaction_state", 0, 1).unwrap();
    }
    let Request::AddPartitionsToTxn(add) = build(f, ApiKey::AddPartitionsToTxn, 3) else { panic!() };
    let end = EndTxnRequest::default()
        .with_transactional_id(add.v3_and_below_transactional_id.clone())
        .with_producer_id(add.v3_and_below_producer_id)
        .with_committed(true);
    f.call(3, add);
    cause(f);
    let ResponseKind::EndTxn(response) = f.call(version, end) else { panic!() };
    ErrorCode::from_code(response.error_code)
}

#[test]
fn transaction_faults_give_a_commit_the_error_of_a_real_timeout() {
    for version in [0, 2] {
        let time_out = |f: &Fixture| f.cluster.clock().advance(Duration::from_secs(80));
        let real = commit_error(&mut Fixture::start(2, Mode::Real), version, time_out);
        for mut f in direct_and_proxied(2) {
            let fenced =
                RequestMatch::api(ApiKey::EndTxn).then(RequestAction::Error(ErrorCode::ProducerFenced));
            assert_eq!(commit_error(&mut f, version, |f| _ = f.inject(fenced)), real);
        }
        for step in ["time-out-transaction", "time-out-next-transaction"] {
            // The abort is still being replicated when the commit arrives.
            let steps = format!("link 1 2 latency=50ms; {step} victim");
            let mut f = Fixture::start(2, Mode::Injected);
            assert_eq!(commit_error(&mut f, version, |f| f.cluster.run(&steps).unwrap()), real, "{step}");
        }
    }
}

#[test]
fn error_with_acks_0_writes_the_rest_and_closes_the_connection() {
    for mut f in direct_and_proxied(1) {
        f.inject(Fault::reject_produce("victim", INVALID));
        let request = produce(&f, 0);
        assert_eq!(f.client.request(9, request), Received::Closed);
        wait_until(TIMEOUT, || (f.log_end("bystander") == 1).then_some(())).unwrap();
        assert_eq!(f.log_end("victim"), 0);
    }
}

#[test]
fn lose_ack_waits_for_a_write() {
    for mut f in direct_and_proxied(2) {
        f.cluster.run("move-leader victim-0 2").unwrap();
        f.inject(Fault::lose_ack("victim"));
        assert_eq!(write(&mut f), [ErrorCode::NotLeaderOrFollower, OK]);
        f.cluster.run("move-leader victim-0 1").unwrap();
        let request = produce(&f, 1);
        assert_eq!(f.client.request(9, request), Received::Closed);
        assert_eq!(f.log_end("victim"), 1);
    }
}

#[test]
fn partition_error_waits_for_a_response_that_lists_the_partition() {
    for mut f in direct_and_proxied(1) {
        let (request, error) = (build(&mut f, ApiKey::OffsetFetch, 7), ErrorCode::UnstableOffsetCommit);
        f.inject(
            RequestMatch::api(ApiKey::OffsetFetch).topic("victim").first(1).then(RequestAction::Error(error)),
        );
        for (step, has_error) in [("create-acl", false), ("delete-acl", true)] {
            f.cluster.run(&format!(r#"{step} deny "*" All group=victim"#)).unwrap();
            let response = format!("{:?}", f.call(7, request.clone()));
            assert_eq!(response.contains(&format!("error_code: {}", error.code())), has_error, "{response}");
        }
    }
}

#[test]
fn throttled_consumer_gets_its_records_with_the_next_fetch() {
    for mut f in direct_and_proxied(1) {
        let request = build(&mut f, ApiKey::Fetch, 12);
        f.inject(RequestMatch::any().from_clients().then(RequestAction::Throttle(Duration::from_millis(1))));
        for topics in [0, 2, 0, 2] {
            let ResponseKind::Fetch(response) = f.call(12, request.clone()) else { panic!() };
            assert_eq!(response.responses.len(), topics);
        }
    }
}

#[test]
fn throttle_mutes_a_producer_with_acks_0() {
    for mut f in direct_and_proxied(1) {
        f.inject(writes().first(1).then(RequestAction::Throttle(Duration::from_hours(1))));
        for request in [produce(&f, 0), produce(&f, 1)] {
            f.client.send(9, request);
        }
        assert!(f.client.is_silent());
    }
}

#[test]
fn connection_delivers_nothing_after_a_lost_request() {
    let mut f = Fixture::start(1, Mode::Injected);
    let request = produce(&f, 1);
    let cut = f.inject(NetworkFault::Cut {
        link: client_link(),
        messages: MessageFilter::All,
        fate: CutMode::Lost,
    });
    f.client.send(9, request.clone());
    f.cluster
        .wait_until(|_| f.cluster.engine().inspect(|world| world.fault(cut).unwrap().fired > 0))
        .unwrap();
    f.heal();
    f.client.send(9, request);
    assert!(f.client.is_silent());
    assert_eq!(f.log_end("victim"), 0);
}

#[test]
fn restore_releases_or_resets_each_waiting_client() {
    for (step, is_reset) in [
        ("fault Produce first=1 do=drop-response", true),
        ("fault Produce first=1 do=drop", true),
        ("cut clients 1 lost=#true", true),
        ("fault Produce delay=1h", false),
        ("fault Produce first=1 delay-response=1h", false),
        ("fault Produce throttle=1h", false),
        ("delay-link clients 1 latency=1h", false),
    ] {
        let mut f = Fixture::start(1, Mode::Injected);
        let request = produce(&f, 1);
        f.cluster.run(step).unwrap();
        f.client.send(9, request);
        f.cluster.wait_until(|_| f.cluster.engine().inspect(|world| world.faults()[0].fired > 0)).unwrap();
        f.cluster.restore().unwrap();
        match f.client.receive(TIMEOUT) {
            Received::Closed if is_reset => f.reconnect(),
            Received::Response(_) if !is_reset => {}
            other => panic!("{step}: {other:?}"),
        }
        assert_eq!(write(&mut f), [OK; 4], "{step}");
    }
}

#[test]
fn held_request_is_handled_after_its_client_has_disconnected() {
    let mut f = Fixture::start(1, Mode::Proxy);
    let request = produce(&f, 1);
    let hold = f.inject(writes().first(1).then(RequestAction::Hold));
    f.client.send(9, request);
    crate::proxy::client::fires(f.proxy.as_ref().unwrap(), hold, 1);
    f.reconnect();
    write(&mut f);
    f.heal();
    wait_until(TIMEOUT, || (f.log_end("victim") == 2).then_some(())).unwrap();
}

#[test]
fn latencies_of_pipelined_requests_overlap_in_the_proxy() {
    let (mut f, by) = (Fixture::start(1, Mode::Proxy), Duration::from_millis(500));
    let request = produce(&f, 1);
    f.inject(NetworkFault::Latency { link: client_link(), by });
    // One after the other, the requests or the responses would each need until this deadline.
    let deadline = Instant::now() + 60 * by;
    for _ in 0..60 {
        f.client.send(9, request.clone());
    }
    // The client recognizes only the response to its last request.
    while !matches!(f.client.receive(TIMEOUT), Received::Response(_)) {
        assert!(Instant::now() < deadline);
    }
}

#[test]
fn forwarded_request_counts_once() {
    let mut f = Fixture::start(1, Mode::Injected);
    let Request::CreateTopics(request) = build(&mut f, ApiKey::CreateTopics, 7) else { panic!() };
    let fault = f.inject(
        RequestMatch::api(ApiKey::CreateTopics).nth(2).then(RequestAction::Error(ErrorCode::PolicyViolation)),
    );
    for fired in [0, 1] {
        f.call(7, request.clone());
        assert_eq!(f.cluster.engine().inspect(|world| world.fault(fault).unwrap().fired), fired);
    }
}

#[test]
fn unfired_fault_names_the_earlier_one_that_took_its_request() {
    let mut f = Fixture::start(1, Mode::Injected);
    f.inject(writes().then(RequestAction::Delay(Duration::ZERO)));
    let hidden = f.inject(Fault::reject_produce("victim", INVALID));
    write(&mut f);
    let reason = f.cluster.engine().inspect(|world| world.unfired_reason(hidden)).unwrap();
    assert!(reason.starts_with("the earlier fault #0 (delay every Produce request"), "{reason}");
}

#[test]
fn fault_that_a_follower_or_klamm_triggers_gets_one_warning() {
    let f = Fixture::start(2, Mode::Injected);
    let delay = RequestAction::Delay(Duration::ZERO);
    f.inject(RequestMatch::api(ApiKey::Fetch).from_nodes().first(1).then(delay));
    f.inject(RequestMatch::any().topic("victim").then(delay));
    f.inject(RequestMatch::api(ApiKey::CreateTopics).from_clients().then(delay));
    f.settle();
    f.cluster.create_topic("fixture", 1, 1).unwrap();
    let warnings = f.cluster.engine().inspect(|world| world.fault_warnings().to_vec());
    let [follower, own] = &warnings[..] else { panic!("{warnings:?}") };
    assert!(follower.starts_with("fault #1") && follower.contains("request from node 2"), "{follower}");
    assert!(own.contains("that klamm sent"), "{own}");
}

#[test]
fn injected_error_appears_in_the_metrics_and_in_why() {
    let mut f = Fixture::start(2, Mode::Injected);
    f.inject(Fault::not_enough_replicas("victim"));
    assert_eq!(write(&mut f), [ErrorCode::NotEnoughReplicas, OK]);
    assert_eq!(f.cluster.metric("FailedProduceRequestsPerSec").unwrap().to_string(), "1");
    for (topic, is_named) in [("victim", true), ("bystander", false)] {
        let question = Question::Produce(klamm_common::TopicPartition::new(topic, 0));
        let why = f.cluster.engine().inspect(|world| world.why(&question)).unwrap().to_string();
        assert_eq!(
            [why.contains("fault #0"), why.contains("is acknowledged")],
            [is_named, !is_named],
            "{why}"
        );
    }
}

#[test]
fn leader_with_a_slow_disk_keeps_its_leadership() {
    let mut f = Fixture::start(2, Mode::Injected);
    let request = produce(&f, 1);
    f.cluster.run("disk 1 slow=60s on=write of=victim-0").unwrap();
    f.client.send(9, request);
    f.cluster.wait_until(|_| f.cluster.engine().inspect(|world| world.faults()[0].fired > 0)).unwrap();
    f.cluster.clock().advance(Duration::from_secs(40));
    assert_eq!(f.cluster.partition("victim", 0).unwrap().leader, Some(NodeId(1)));
    assert!(f.client.is_silent());
}

#[test]
fn redeliver_does_not_count_aborted_records() {
    let mut f = Fixture::start(1, Mode::Injected);
    let Request::OffsetCommit(mut commit) = build(&mut f, ApiKey::OffsetCommit, 8) else { panic!() };
    f.cluster.run("producer p transactional-id=tx; transaction p init").unwrap();
    for (value, end) in [("a", "commit"), ("b", "abort"), ("c", "commit")] {
        f.cluster
            .run(&format!(
                "transaction p begin; produce p {value} to=victim-0; transaction p {end}; advance 1s"
            ))
            .unwrap();
    }
    commit.topics[0].partitions[0].committed_offset = f.log_end("victim");
    f.call(8, commit);
    f.inject(Fault::redeliver("victim", 2));
    let offsets = f.cluster.inspect(|world| world.group("victim").unwrap().group.offsets);
    assert_eq!(offsets[&klamm_common::TopicPartition::new("victim", 0)], 0);
}
