//! Faults between clients and brokers.

use std::time::{Duration, Instant};

use klamm::blocking::Cluster;
use klamm_node::NodeId;
use klamm_proxy::{Proxy, ProxySettings};
use klamm_tests::{PATIENCE, wait_until};
use klamm_wire::messages::fetch_request::{FetchPartition, FetchTopic};
use klamm_wire::messages::{ApiVersionsRequest, FetchRequest, MetadataRequest, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode, Uuid};
use klamm_world::fault::{Chance, Fault, Link, NetworkFault, NodeFault, Peer, RequestAction, RequestMatch};

use super::client::{Client, Heard, TOPIC, address, begin, fires, produce};

const LATER: Duration = Duration::from_millis(150);

fn leader(cluster: &Cluster, partition: i32) -> i32 {
    cluster.partition(TOPIC, partition).unwrap().leader.unwrap().0
}

fn written(cluster: &Cluster) -> i64 {
    cluster.partition(TOPIC, 0).unwrap().log_end().unwrap()
}

fn topic_id(cluster: &Cluster) -> Uuid {
    cluster.look(|world| world.metadata().unwrap().topics.id(TOPIC)).unwrap()
}

fn produces() -> RequestMatch {
    RequestMatch::api(ApiKey::Produce)
}

#[test]
fn a_lost_acknowledgement_is_of_a_record_that_is_there() {
    let (cluster, proxy) = begin();
    let fault = proxy.inject(produces().nth(2).then(RequestAction::DropAnswer)).unwrap();
    let mut client = Client::to(&address(&proxy, leader(&cluster, 0)));
    client.ask(9, produce(None, 0, 1)).answer();
    client.tell(9, produce(None, 0, 1));
    fires(&proxy, fault, 1);
    assert!(client.is_silent());
    assert_eq!(written(&cluster), 2);
    assert!(!proxy.fault(fault).unwrap().armed, "the fault is exhausted");
    // A client that reconnects is served.
    Client::to(&address(&proxy, leader(&cluster, 0))).ask(9, produce(None, 0, 1)).answer();
}

#[test]
fn a_request_is_not_handled_when_it_is_dropped_refused_or_its_connection_closed() {
    let (cluster, proxy) = begin();
    let place = address(&proxy, leader(&cluster, 0));
    let error = ErrorCode::NotEnoughReplicas;
    proxy.inject(produces().nth(1).then(RequestAction::Error(error))).unwrap();
    let mut client = Client::to(&place);
    let ResponseKind::Produce(refused) = client.ask(9, produce(None, 0, -1)).answer() else {
        panic!("unexpected response type");
    };
    assert_eq!(refused.responses[0].partition_responses[0].error_code, error.code());
    proxy.inject(produces().nth(1).then(RequestAction::CloseBefore)).unwrap();
    assert_eq!(client.ask(9, produce(None, 0, -1)), Heard::Closed);
    let dropped = proxy.inject(produces().nth(1).then(RequestAction::Drop)).unwrap();
    let mut client = Client::to(&place);
    client.tell(9, produce(None, 0, -1));
    fires(&proxy, dropped, 1);
    assert!(client.is_silent());
    assert_eq!(written(&cluster), 0);
    // With `acks=0` there is no response to carry the error, so the connection is closed.
    proxy.inject(produces().nth(1).then(RequestAction::Error(error))).unwrap();
    assert_eq!(Client::to(&place).ask(9, produce(None, 0, 0)), Heard::Closed);
    assert_eq!(written(&cluster), 0);
}

#[test]
fn an_answer_comes_late_or_damaged_or_says_that_it_was_throttled() {
    let (cluster, proxy) = begin();
    let place = address(&proxy, leader(&cluster, 0));
    let mut client = Client::to(&place);
    for action in [RequestAction::Delay(LATER), RequestAction::DelayAnswer(LATER)] {
        proxy.inject(produces().nth(1).then(action)).unwrap();
        let asked = Instant::now();
        client.ask(9, produce(None, 0, 1)).answer();
        assert!(asked.elapsed() >= LATER, "{action}");
    }
    proxy.inject(produces().nth(1).then(RequestAction::Throttle(LATER))).unwrap();
    let ResponseKind::Produce(throttled) = client.ask(9, produce(None, 0, 1)).answer() else {
        panic!("unexpected response type");
    };
    assert_eq!(throttled.throttle_time_ms, 150);
    let answered = Instant::now();
    client.ask(9, produce(None, 0, 1)).answer();
    assert!(answered.elapsed() >= LATER / 2, "the connection was muted meanwhile");
    proxy.inject(produces().nth(1).then(RequestAction::Corrupt { byte: 0, mask: 0 })).unwrap();
    let whole = client.ask(9, produce(None, 0, 1));
    assert!(matches!(whole, Heard::Garbage(_)), "{whole:?}");
    proxy.inject(produces().nth(1).then(RequestAction::Truncate { bytes: 11 })).unwrap();
    assert_eq!(client.ask(9, produce(None, 0, 1)), Heard::Closed);
    proxy.inject(produces().nth(1).then(RequestAction::CloseAfter)).unwrap();
    assert_eq!(Client::to(&place).ask(9, produce(None, 0, 1)), Heard::Closed);
    assert_eq!(written(&cluster), 7, "each was handled");
}

#[test]
fn what_is_held_waits_until_its_fault_is_healed() {
    let (cluster, proxy) = begin();
    let place = address(&proxy, leader(&cluster, 0));
    for (action, handled) in [(RequestAction::Hold, 0), (RequestAction::HoldAnswer, 2)] {
        let fault = proxy.inject(produces().then(action)).unwrap();
        let mut client = Client::to(&place);
        client.tell(9, produce(None, 0, 1));
        fires(&proxy, fault, 1);
        let held = wait_until(PATIENCE, || (proxy.fault(fault)?.held == 1).then_some(()));
        assert!(held.is_some() && client.is_silent());
        assert_eq!(written(&cluster), handled);
        proxy.heal(fault).unwrap();
        client.hear(PATIENCE).answer();
        assert_eq!(proxy.fault(fault).unwrap().held, 0);
        proxy.heal(fault).unwrap_err();
    }
}

#[test]
fn a_topic_is_known_by_its_id_and_a_partition_by_its_fetch_session() {
    let (cluster, proxy) = begin();
    let (id, place) = (topic_id(&cluster), address(&proxy, leader(&cluster, 0)));
    let error = RequestAction::Error(ErrorCode::KafkaStorageError);
    let mut client = Client::to(&place);
    let other = proxy.inject(RequestMatch::any().topic("payments").then(error)).unwrap();
    let named = proxy.inject(produces().partition(TOPIC, 0).first(1).then(error)).unwrap();
    client.ask(13, produce(Some(id), 0, 1)).answer();
    assert_eq!([other, named].map(|fault| proxy.fault(fault).unwrap().fired), [0, 1]);

    let partition = FetchPartition::default().with_partition(0).with_partition_max_bytes(1000);
    let topic = FetchTopic::default().with_topic_id(id).with_partitions(vec![partition]);
    let fetch = || FetchRequest::default().with_max_wait_ms(0).with_max_bytes(1000);
    let begun = client.ask(13, fetch().with_session_epoch(0).with_topics(vec![topic])).answer();
    let ResponseKind::Fetch(begun) = begun else { panic!("unexpected response type") };
    assert_ne!(begun.session_id, 0);
    let fetches = RequestMatch::api(ApiKey::Fetch);
    let elsewhere = proxy.inject(fetches.clone().partition(TOPIC, 1).then(error)).unwrap();
    let fetched = proxy.inject(fetches.partition(TOPIC, 0).then(error)).unwrap();
    let next = fetch().with_session_id(begun.session_id).with_session_epoch(1);
    let ResponseKind::Fetch(refused) = client.ask(13, next).answer() else {
        panic!("unexpected response type")
    };
    assert_eq!(refused.error_code, ErrorCode::KafkaStorageError.code());
    assert_eq!([elsewhere, fetched].map(|fault| proxy.fault(fault).unwrap().fired), [0, 1]);
}

#[test]
fn clients_are_cut_from_one_broker_slowed_and_reset() {
    let (_cluster, proxy) = begin();
    let link = Link::between(Peer::Clients, NodeId(1));
    let asked = || MetadataRequest::default().with_topics(Some(Vec::new()));
    let [mut first, mut second] = [1, 2].map(|broker| Client::to(&address(&proxy, broker)));
    first.ask(9, asked()).answer();
    let cut = proxy.inject(NetworkFault::cut(link)).unwrap();
    first.tell(9, asked());
    second.ask(9, asked()).answer();
    fires(&proxy, cut, 1);
    assert!(first.is_silent());
    proxy.heal(cut).unwrap();
    first.hear(PATIENCE).answer();

    let slow = proxy.inject(NetworkFault::Latency { link, by: LATER }).unwrap();
    let began = Instant::now();
    first.ask(9, asked()).answer();
    assert!(began.elapsed() >= 2 * LATER, "the latency applies in both directions");
    assert_eq!(proxy.fault(slow).unwrap().fired, 2);
    proxy.heal_all();

    let reset = proxy.inject(NetworkFault::Reset { link }).unwrap();
    assert_eq!(first.hear(PATIENCE), Heard::Closed);
    assert_eq!((proxy.fault(reset).unwrap().fired, proxy.fault(reset).unwrap().armed), (1, false));
    second.ask(9, asked()).answer();
}

#[test]
fn chances_are_drawn_from_the_seed() {
    let cluster = Cluster::builder().brokers(1).start_blocking().unwrap();
    let hits = |seed| {
        let settings = ProxySettings { seed, ..ProxySettings::new(cluster.bootstrap_servers()) };
        let proxy = Proxy::start(&settings).unwrap();
        let half = RequestMatch::any().chance(Chance::percent(50));
        let fault = proxy.inject(half.then(RequestAction::Error(ErrorCode::RequestTimedOut))).unwrap();
        let mut client = Client::to(&address(&proxy, 1));
        let ask = |_| {
            client.ask(3, ApiVersionsRequest::default()).answer();
            proxy.fault(fault).unwrap().fired
        };
        (0..40).map(ask).collect::<Vec<_>>()
    };
    assert_eq!(hits(7), hits(7));
    assert_ne!(hits(7), hits(8));
}

#[test]
fn what_needs_klamms_own_brokers_is_refused_by_name() {
    let (_cluster, proxy) = begin();
    let refused = |fault: Fault| proxy.inject(fault).unwrap_err().to_string();
    let crash = refused(Fault::Node { node: NodeId(1), fault: NodeFault::Crash });
    assert!(
        crash.contains("crash") && crash.contains("requires klamm's own brokers; a proxy can only"),
        "{crash}"
    );
    let between = refused(NetworkFault::cut(Link::between(1, 2)).into());
    assert!(between.starts_with("1 <-> 2 does not pass through this proxy; "), "{between}");
    let nobody = refused(NetworkFault::cut(Link::between(Peer::Clients, 9)).into());
    assert_eq!(nobody, "unknown node 9; the brokers are 1, 2, 3");
    assert!(proxy.faults().is_empty());
}
