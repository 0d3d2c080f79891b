//! Faults between clients and brokers.

use std::time::{Duration, Instant};

use klamm::blocking::Cluster;
use klamm_common::NodeId;
use klamm_remote::proxy::{Proxy, ProxySettings};
use klamm_tests::{TIMEOUT, wait_until};
use klamm_wire::messages::fetch_request::{FetchPartition, FetchTopic};
use klamm_wire::messages::{ApiVersionsRequest, FetchRequest, MetadataRequest, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode, Uuid};
use klamm_world::fault::{Chance, Fault, Link, NetworkFault, NodeFault, Peer, RequestAction, RequestMatch};

use super::client::{Client, Received, TOPIC, address, fires, produce, start};

const LATER: Duration = Duration::from_millis(150);

fn leader(cluster: &Cluster, partition: i32) -> i32 {
    cluster.partition(TOPIC, partition).unwrap().leader.unwrap().0
}

fn written(cluster: &Cluster) -> i64 {
    cluster.partition(TOPIC, 0).unwrap().log_end().unwrap()
}

fn topic_id(cluster: &Cluster) -> Uuid {
    cluster.engine().inspect(|world| world.metadata().unwrap().topics.id(TOPIC)).unwrap()
}

fn produces() -> RequestMatch {
    RequestMatch::api(ApiKey::Produce)
}

#[test]
fn dropped_response_still_appends_record() {
    let (cluster, proxy) = start();
    let fault = proxy.inject(produces().nth(2).then(RequestAction::DropResponse)).unwrap();
    let mut client = Client::to(&address(&proxy, leader(&cluster, 0)));
    client.request(9, produce(None, 0, 1)).into_response();
    client.send(9, produce(None, 0, 1));
    fires(&proxy, fault, 1);
    assert!(client.is_silent());
    assert_eq!(written(&cluster), 2);
    assert!(!proxy.fault(fault).unwrap().armed, "the fault is exhausted");
    // A client that reconnects is served.
    Client::to(&address(&proxy, leader(&cluster, 0))).request(9, produce(None, 0, 1)).into_response();
}

#[test]
fn dropped_rejected_or_closed_request_is_not_handled() {
    let (cluster, proxy) = start();
    let broker_address = address(&proxy, leader(&cluster, 0));
    let error = ErrorCode::NotEnoughReplicas;
    proxy.inject(produces().nth(1).then(RequestAction::Error(error))).unwrap();
    let mut client = Client::to(&broker_address);
    let ResponseKind::Produce(rejected) = client.request(9, produce(None, 0, -1)).into_response() else {
        panic!("unexpected response type");
    };
    assert_eq!(rejected.responses[0].partition_responses[0].error_code, error.code());
    proxy.inject(produces().nth(1).then(RequestAction::CloseBefore)).unwrap();
    assert_eq!(client.request(9, produce(None, 0, -1)), Received::Closed);
    let dropped = proxy.inject(produces().nth(1).then(RequestAction::Drop)).unwrap();
    let mut client = Client::to(&broker_address);
    client.send(9, produce(None, 0, -1));
    fires(&proxy, dropped, 1);
    assert!(client.is_silent());
    assert_eq!(written(&cluster), 0);
    // With `acks=0` there is no response to carry the error, so the connection is closed.
    proxy.inject(produces().nth(1).then(RequestAction::Error(error))).unwrap();
    assert_eq!(Client::to(&broker_address).request(9, produce(None, 0, 0)), Received::Closed);
    assert_eq!(written(&cluster), 0);
}

#[test]
fn responses_can_be_delayed_corrupted_or_throttled() {
    let (cluster, proxy) = start();
    let broker_address = address(&proxy, leader(&cluster, 0));
    let mut client = Client::to(&broker_address);
    for action in [RequestAction::Delay(LATER), RequestAction::DelayResponse(LATER)] {
        proxy.inject(produces().nth(1).then(action)).unwrap();
        let request = Instant::now();
        client.request(9, produce(None, 0, 1)).into_response();
        assert!(request.elapsed() >= LATER, "{action}");
    }
    proxy.inject(produces().nth(1).then(RequestAction::Throttle(LATER))).unwrap();
    let ResponseKind::Produce(throttled) = client.request(9, produce(None, 0, 1)).into_response() else {
        panic!("unexpected response type");
    };
    assert_eq!(throttled.throttle_time_ms, 150);
    let responded = Instant::now();
    client.request(9, produce(None, 0, 1)).into_response();
    assert!(responded.elapsed() >= LATER / 2, "the connection was muted meanwhile");
    proxy.inject(produces().nth(1).then(RequestAction::Corrupt { byte: 0, mask: 0 })).unwrap();
    let whole = client.request(9, produce(None, 0, 1));
    assert!(matches!(whole, Received::Malformed(_)), "{whole:?}");
    proxy.inject(produces().nth(1).then(RequestAction::Truncate { bytes: 11 })).unwrap();
    assert_eq!(client.request(9, produce(None, 0, 1)), Received::Closed);
    proxy.inject(produces().nth(1).then(RequestAction::CloseAfter)).unwrap();
    assert_eq!(Client::to(&broker_address).request(9, produce(None, 0, 1)), Received::Closed);
    assert_eq!(written(&cluster), 7, "each was handled");
}

#[test]
fn held_messages_are_released_on_heal() {
    let (cluster, proxy) = start();
    let broker_address = address(&proxy, leader(&cluster, 0));
    for (action, handled) in [(RequestAction::Hold, 0), (RequestAction::HoldResponse, 2)] {
        let fault = proxy.inject(produces().then(action)).unwrap();
        let mut client = Client::to(&broker_address);
        client.send(9, produce(None, 0, 1));
        fires(&proxy, fault, 1);
        let held = wait_until(TIMEOUT, || (proxy.fault(fault)?.held == 1).then_some(()));
        assert!(held.is_some() && client.is_silent());
        assert_eq!(written(&cluster), handled);
        proxy.heal(fault).unwrap();
        client.receive(TIMEOUT).into_response();
        assert_eq!(proxy.fault(fault).unwrap().held, 0);
        proxy.heal(fault).unwrap_err();
    }
}

#[test]
fn faults_match_topic_ids_and_fetch_session_partitions() {
    let (cluster, proxy) = start();
    let (id, broker_address) = (topic_id(&cluster), address(&proxy, leader(&cluster, 0)));
    let error = RequestAction::Error(ErrorCode::KafkaStorageError);
    let mut client = Client::to(&broker_address);
    let other = proxy.inject(RequestMatch::any().topic("payments").then(error)).unwrap();
    let named = proxy.inject(produces().partition(TOPIC, 0).first(1).then(error)).unwrap();
    client.request(13, produce(Some(id), 0, 1)).into_response();
    assert_eq!([other, named].map(|fault| proxy.fault(fault).unwrap().fired), [0, 1]);

    let partition = FetchPartition::default().with_partition(0).with_partition_max_bytes(1000);
    let topic = FetchTopic::default().with_topic_id(id).with_partitions(vec![partition]);
    let fetch = || FetchRequest::default().with_max_wait_ms(0).with_max_bytes(1000);
    let started = client.request(13, fetch().with_session_epoch(0).with_topics(vec![topic])).into_response();
    let ResponseKind::Fetch(started) = started else { panic!("unexpected response type") };
    assert_ne!(started.session_id, 0);
    let fetches = RequestMatch::api(ApiKey::Fetch);
    let elsewhere = proxy.inject(fetches.clone().partition(TOPIC, 1).then(error)).unwrap();
    let fetched = proxy.inject(fetches.partition(TOPIC, 0).then(error)).unwrap();
    let next = fetch().with_session_id(started.session_id).with_session_epoch(1);
    let ResponseKind::Fetch(rejected) = client.request(13, next).into_response() else {
        panic!("unexpected response type")
    };
    assert_eq!(rejected.responses[0].partitions[0].error_code, ErrorCode::KafkaStorageError.code());
    assert_eq!([elsewhere, fetched].map(|fault| proxy.fault(fault).unwrap().fired), [0, 1]);
}

#[test]
fn link_to_one_broker_can_be_cut_delayed_and_reset() {
    let (_cluster, proxy) = start();
    let link = Link::between(Peer::Clients, NodeId(1));
    let request = || MetadataRequest::default().with_topics(Some(Vec::new()));
    let [mut first, mut second] = [1, 2].map(|broker| Client::to(&address(&proxy, broker)));
    first.request(9, request()).into_response();
    let cut = proxy.inject(NetworkFault::cut(link)).unwrap();
    first.send(9, request());
    second.request(9, request()).into_response();
    fires(&proxy, cut, 1);
    assert!(first.is_silent());
    proxy.heal(cut).unwrap();
    first.receive(TIMEOUT).into_response();

    let slow = proxy.inject(NetworkFault::Latency { link, by: LATER }).unwrap();
    let started = Instant::now();
    first.request(9, request()).into_response();
    assert!(started.elapsed() >= 2 * LATER, "the latency applies in both directions");
    assert_eq!(proxy.fault(slow).unwrap().fired, 2);
    proxy.heal_all();

    let reset = proxy.inject(NetworkFault::Reset { link }).unwrap();
    assert_eq!(first.receive(TIMEOUT), Received::Closed);
    assert_eq!((proxy.fault(reset).unwrap().fired, proxy.fault(reset).unwrap().armed), (1, false));
    second.request(9, request()).into_response();
}

#[test]
fn fault_probability_is_determined_by_seed() {
    let cluster = Cluster::builder().brokers(1).start_blocking().unwrap();
    let hits = |seed| {
        let settings = ProxySettings { seed, ..ProxySettings::new(cluster.bootstrap_servers()) };
        let proxy = Proxy::start(&settings).unwrap();
        let half = RequestMatch::any().chance(Chance::percent(50));
        let fault = proxy.inject(half.then(RequestAction::Error(ErrorCode::RequestTimedOut))).unwrap();
        let mut client = Client::to(&address(&proxy, 1));
        let send = |_| {
            client.request(3, ApiVersionsRequest::default()).into_response();
            proxy.fault(fault).unwrap().fired
        };
        (0..40).map(send).collect::<Vec<_>>()
    };
    assert_eq!(hits(7), hits(7));
    assert_ne!(hits(7), hits(8));
}

#[test]
fn faults_that_require_klamm_brokers_are_rejected() {
    let (_cluster, proxy) = start();
    let rejected = |fault: Fault| proxy.inject(fault).unwrap_err().to_string();
    let crash = rejected(Fault::Node { node: NodeId(1), fault: NodeFault::Crash });
    assert!(
        crash.contains("crash") && crash.contains("requires klamm's own brokers; a proxy can only"),
        "{crash}"
    );
    let between = rejected(NetworkFault::cut(Link::between(1, 2)).into());
    assert!(between.starts_with("1 <-> 2 does not pass through this proxy; "), "{between}");
    let unknown_node = rejected(NetworkFault::cut(Link::between(Peer::Clients, 9)).into());
    assert_eq!(unknown_node, "unknown node 9; the brokers are 1, 2, 3");
    assert!(proxy.faults().is_empty());
}
