//! Tests faults as seen by a client over a socket.

use std::io::{ErrorKind, Read as _};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::time::Duration;

use klamm::fault::{DiskFault, DiskScope, Fault, Peer};
use klamm::{ApiKey, Cluster, ErrorCode};
use klamm_wire::Request;
use klamm_wire::messages::{ApiVersionsRequest, ResponseKind};

use crate::client::{Client, batch, produce};
use crate::cluster::leader;

fn cluster() -> klamm::blocking::Cluster {
    Cluster::builder().brokers(3).topic("t", 1, 3).start_blocking().unwrap()
}

fn versions() -> Request {
    Request::ApiVersions(ApiVersionsRequest::default())
}

/// Reads from the connection until it is closed.
fn read_to_end(client: &mut Client) -> Vec<u8> {
    let mut bytes = Vec::new();
    client.stream.read_to_end(&mut bytes).unwrap();
    bytes
}

/// Returns `true` if no data arrives within 200 ms.
fn is_silent(client: &mut Client) -> bool {
    client.stream.set_read_timeout(Some(Duration::from_millis(200))).unwrap();
    let error = client.stream.read(&mut [0]).unwrap_err();
    client.stream.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
    matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut)
}

#[test]
fn error_fault_fires_only_on_nth_request() {
    let cluster = cluster();
    let mut client = Client::connect(&leader(&cluster, "t", 0));
    let fault =
        cluster.faults().on(ApiKey::Produce).partition("t", 0).nth(2).error(ErrorCode::KafkaStorageError);
    let fault = fault.unwrap();
    assert_eq!(client.produce("t", 0, &["a"], -1), Ok(0));
    assert_eq!(client.produce("t", 0, &["b"], -1), Err(ErrorCode::KafkaStorageError.code()));
    assert_eq!(client.produce("t", 0, &["c"], -1), Ok(1));
    assert_eq!((fault.fired(), fault.is_armed()), (1, false));
    cluster.faults().assert_all_fired();
}

#[test]
#[should_panic(expected = "1 fault never fired")]
fn assert_all_fired_panics_on_unfired_fault() {
    let cluster = cluster();
    let _ = cluster.faults().on(ApiKey::DeleteTopics).drop_request().unwrap();
    cluster.faults().assert_all_fired();
}

#[test]
fn assert_all_fired_panics_at_callers_location() {
    static PANIC_LOCATION: Mutex<Option<(String, u32)>> = Mutex::new(None);
    let cluster = cluster();
    let _ = cluster.faults().on(ApiKey::DeleteTopics).may_not_fire().drop_request().unwrap();
    let (before, here) = (std::panic::take_hook(), std::thread::current().id());
    std::panic::set_hook(Box::new(move |panic| {
        if std::thread::current().id() == here {
            *PANIC_LOCATION.lock().unwrap() = panic.location().map(|at| (at.file().to_owned(), at.line()));
        } else {
            before(panic);
        }
    }));
    let assert_fired = || cluster.faults().assert_all_fired();
    let line = line!() - 1;
    assert!(catch_unwind(AssertUnwindSafe(assert_fired)).is_err());
    assert_eq!(*PANIC_LOCATION.lock().unwrap(), Some((file!().to_owned(), line)));
}

/// Runs `f` and returns its panic message.
fn panic_message(f: impl FnOnce()) -> String {
    let payload = catch_unwind(AssertUnwindSafe(f)).unwrap_err();
    payload
        .downcast_ref::<String>()
        .cloned()
        .unwrap_or_else(|| payload.downcast::<&str>().unwrap().to_string())
}

#[test]
fn dropping_cluster_reports_unfired_faults_with_source_lines() {
    for end in [drop as fn(_), klamm::blocking::Cluster::stop] {
        let cluster = cluster();
        let address = leader(&cluster, "t", 0);
        let _ = cluster.faults().on(ApiKey::DeleteTopics).drop_request().unwrap();
        let first = line!() - 1;
        let _ = cluster.faults().on(ApiKey::ApiVersions).first(1).delay(Duration::ZERO).unwrap();
        let _ = cluster.breakpoint("after_append_before_ack").arm().unwrap();
        let last = line!() - 1;
        Client::connect(&address).api_versions();

        let message = panic_message(|| end(cluster));
        assert!(message.starts_with("2 faults never fired:\n  fault #0 "), "{message}");
        for line in [first, last] {
            assert!(message.contains(&format!(", injected at {}:{line}:", file!())), "{message}");
        }
        assert!(std::net::TcpListener::bind(&address).is_ok(), "the cluster is released despite the panic");
    }
}

#[test]
fn unfired_fault_does_not_hide_test_panic() {
    let message = panic_message(|| {
        let cluster = cluster();
        let _ = cluster.faults().on(ApiKey::DeleteTopics).drop_request().unwrap();
        panic!("the reason");
    });
    assert_eq!(message, "the reason");
}

#[test]
fn dropping_cluster_does_not_panic_if_all_faults_fired() {
    let cluster = cluster();
    // Faults that take effect immediately count as fired.
    cluster.faults().set_isr("t", 0, &[1, 2, 3]).unwrap();
    cluster.node(100).monotonic_clock(Duration::from_millis(10)).unwrap();
    cluster.broker(2).unwrap().pause().unwrap().heal();
    drop(cluster);
}

#[test]
fn no_op_commands_and_faults_on_future_topics_are_accepted() {
    let cluster = cluster();
    let broker = cluster.broker(2).unwrap();
    broker.crash().unwrap();
    broker.crash().unwrap();
    broker.power_loss().unwrap();
    // Injected as a fault, the same crash is rejected.
    assert_eq!(cluster.node(2).crash().unwrap_err().kind(), klamm::ErrorKind::Rejected);
    // The topic may be created later.
    let fault = cluster.faults().on(ApiKey::Produce).topic("late").drop_response().unwrap().may_not_fire();
    assert!(fault.is_armed());
}

#[test]
fn dropped_produce_response_silences_connection_and_keeps_record() {
    let cluster = cluster();
    let address = leader(&cluster, "t", 0);
    let mut client = Client::connect(&address);
    let fault = cluster.faults().on(ApiKey::Produce).first(1).drop_response().unwrap();
    client.send(ApiKey::Produce, 9, &produce("t", 0, batch(&["a"]), -1));
    cluster.wait_until(|world| world.partition("t", 0).unwrap().high_watermark() == Some(1)).unwrap();
    assert!(is_silent(&mut client));
    assert_eq!(fault.fired(), 1);
    assert_eq!(Client::connect(&address).fetch("t", 0, 0), ["a"]);
}

#[test]
fn responses_can_be_truncated_and_corrupted() {
    let cluster = cluster();
    let address = leader(&cluster, "t", 0);
    let mut whole = Client::connect(&address);
    whole.send(ApiKey::ApiVersions, 3, &versions());
    let frame = whole.receive_frame().unwrap();

    let _ = cluster.faults().on(ApiKey::ApiVersions).nth(1).truncate_response(11).unwrap();
    let mut cut = Client::connect(&address);
    cut.send(ApiKey::ApiVersions, 3, &versions());
    let bytes = read_to_end(&mut cut);
    assert_eq!(bytes.len(), 11);
    assert_eq!(bytes[4..], frame[..7]);

    let _ = cluster.faults().on(ApiKey::ApiVersions).nth(1).corrupt_response(1).unwrap();
    let mut corrupt = Client::connect(&address);
    corrupt.send(ApiKey::ApiVersions, 3, &versions());
    let bytes = corrupt.receive_frame().unwrap();
    let differing: Vec<_> = (0..frame.len()).filter(|at| bytes[*at] != frame[*at]).collect();
    assert_eq!(
        (bytes.len(), differing),
        (frame.len(), vec![5]),
        "the position counts from the end of the correlation id"
    );
    assert_eq!(bytes[5], frame[5] ^ 0xff);
    cluster.faults().assert_all_fired();
}

#[test]
fn connection_can_be_closed_before_or_after_handling() {
    let cluster = cluster();
    let address = leader(&cluster, "t", 0);
    for (end, before) in [(0, true), (1, false)] {
        let rule = cluster.faults().on(ApiKey::Produce).nth(1);
        let fault = if before { rule.close_before() } else { rule.close_after() }.unwrap();
        let mut client = Client::connect(&address);
        client.send(ApiKey::Produce, 9, &produce("t", 0, batch(&["a"]), -1));
        assert!(client.is_closed());
        assert_eq!(fault.fired(), 1);
        assert_eq!(cluster.partition("t", 0).unwrap().log_end(), Some(end));
    }
}

#[test]
fn client_gets_response_after_cut_link_is_healed() {
    let cluster = cluster();
    let leader_id = cluster.partition("t", 0).unwrap().leader.unwrap();
    let mut client = Client::connect(&leader(&cluster, "t", 0));
    let cut = cluster.network().cut(leader_id, Peer::Clients).unwrap();
    client.send(ApiKey::ApiVersions, 3, &versions());
    assert!(is_silent(&mut client));
    assert_eq!(cut.held(), 1);
    cluster.network().heal();
    assert!(matches!(client.receive(), ResponseKind::ApiVersions(_)));
    assert!(cut.fired() > 0);
}

#[test]
fn breakpoint_holds_request_until_released() {
    let cluster = cluster();
    let mut client = Client::connect(&leader(&cluster, "t", 0));
    let held = cluster.breakpoint("after_append_before_ack").partition("t", 0).arm().unwrap();
    client.send(ApiKey::Produce, 9, &produce("t", 0, batch(&["a"]), -1));
    held.reached_blocking().unwrap();
    assert_eq!(cluster.partition("t", 0).unwrap().log_end(), Some(1));
    assert!(is_silent(&mut client));
    held.release();
    assert!(matches!(client.receive(), ResponseKind::Produce(_)));
    let error = cluster.breakpoint("after_lunch").arm().unwrap_err().to_string();
    assert!(
        error.starts_with("unknown breakpoint \"after_lunch\"; expected one of: after_append_before_ack, "),
        "{error}"
    );
}

#[test]
fn paused_broker_keeps_connections_and_responds_after_resume() {
    let cluster = cluster();
    let id = cluster.partition("t", 0).unwrap().leader.unwrap();
    let mut client = Client::connect(&leader(&cluster, "t", 0));
    let pause = cluster.broker(id).unwrap().pause().unwrap();
    client.send(ApiKey::ApiVersions, 3, &versions());
    assert!(is_silent(&mut client));
    assert!(pause.held() > 0);
    let twice = cluster.broker(id).unwrap().pause().unwrap_err().to_string();
    assert_eq!(twice, format!("node {id} is already paused"));
    cluster.broker(id).unwrap().resume().unwrap();
    assert!(matches!(client.receive(), ResponseKind::ApiVersions(_)));
}

#[test]
fn every_fault_kind_can_be_injected_in_one_call() {
    let cluster = cluster();
    let faults = cluster.faults();
    let broker = cluster.broker(1).unwrap();
    let ms = Duration::from_millis;
    let healed = [
        faults.on_any_request().client_id("me").from_clients().to(2).chance_percent(5).delay(ms(5)),
        faults.on(ApiKey::Fetch).from_node(2).topic("t").delay_response(ms(5)),
        faults.on(ApiKey::Metadata).from_nodes().throttle(ms(5)),
        faults.on(ApiKey::Fetch).hold(),
        faults.on(ApiKey::Heartbeat).hold_response(),
        faults.hold_isr("t", 0),
        cluster.network().cut_one_way(1, 100),
        cluster.network().lose(1, 2, klamm::fault::MessageFilter::Responses),
        cluster.network().partition(&[&[1], &[2, 3]]),
        cluster.network().latency(1, Peer::Clients, ms(1)),
        cluster.network().jitter(1, Peer::Anyone, ms(1)),
        cluster.network().bandwidth(1, 2, 1_000_000),
        broker.slow(ms(1)),
        broker.skew(-1_000),
        broker.fence(),
        cluster.node(100).drift(100),
        broker.disk(DiskFault::Full { scope: DiskScope::Everything, after_bytes: 1 << 30 }),
    ];
    for fault in healed {
        fault.unwrap().may_not_fire().heal();
    }
    let _ = cluster.network().reset(1, 2).unwrap();
    cluster.node(100).monotonic_clock(ms(10)).unwrap();
    faults.set_isr("t", 0, &[1, 2, 3]).unwrap();
    broker.expire_session().unwrap();
    assert!(faults.list().iter().all(|status| !status.armed));
    let error = broker.wrong_certificate(klamm::fault::WrongCertificate::OtherHost).unwrap_err().to_string();
    assert!(error.ends_with("start the cluster with --secure ssl"), "{error}");
    assert!(faults.move_leader("t", 7, 1).unwrap_err().to_string().contains("unknown partition t-7"));
    assert!(faults.force_rebalance("g").unwrap_err().to_string().contains("unknown group g"));
    assert!(faults.expire_member("g", "m").is_err() && faults.move_coordinator("g", 2).is_err());
    let crash = |id| Fault::Node { node: klamm::NodeId(id), fault: klamm::fault::NodeFault::Crash };
    let _ = faults.inject(crash(3)).unwrap();
    assert_eq!(
        faults.inject(crash(3)).unwrap_err().to_string(),
        "node 3 is down, so it cannot be crashed; start it first"
    );
}
