//! Tests of `klamm serve --listener`: each listener advertises its own addresses.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use klamm_wire::api::{RequestHeader, decode_response, encode_request};
use klamm_wire::messages::{
    DescribeClusterRequest, FindCoordinatorRequest, MetadataRequest, RequestKind, ResponseKind,
};
use klamm_wire::{ApiKey, StrBytes};

use crate::process::{KlammProcess, klamm, klamm_ok};

/// Sends one request to a broker and returns the response.
fn send_request(
    address: &str,
    api_key: ApiKey,
    api_version: i16,
    request: impl Into<RequestKind>,
) -> ResponseKind {
    let header = RequestHeader { api_key, api_version, correlation_id: 1, client_id: None };
    let mut stream = TcpStream::connect(address).unwrap();
    stream.write_all(&encode_request(&header, &request.into()).unwrap()).unwrap();
    let mut length = [0; 4];
    stream.read_exact(&mut length).unwrap();
    let mut frame = vec![0; u32::from_be_bytes(length) as usize];
    stream.read_exact(&mut frame).unwrap();
    decode_response(api_key, api_version, frame.into()).unwrap().1
}

/// Returns the broker addresses from Metadata and DescribeCluster, and the coordinator address from
/// FindCoordinator.
fn advertised(bootstrap: &str) -> [String; 3] {
    let broker = bootstrap.split(',').next().unwrap();
    let joined = |mut brokers: Vec<(i32, StrBytes, i32)>| {
        brokers.sort();
        let addresses: Vec<_> = brokers.iter().map(|(_, host, port)| format!("{host}:{port}")).collect();
        addresses.join(",")
    };
    let ResponseKind::Metadata(metadata) =
        send_request(broker, ApiKey::Metadata, 12, MetadataRequest::default())
    else {
        panic!("expected a Metadata response")
    };
    let brokers = metadata.brokers.into_iter().map(|one| (one.node_id.0, one.host, one.port)).collect();
    let cluster = send_request(broker, ApiKey::DescribeCluster, 0, DescribeClusterRequest::default());
    let ResponseKind::DescribeCluster(cluster) = cluster else {
        panic!("expected a DescribeCluster response")
    };
    let described = cluster.brokers.into_iter().map(|one| (one.broker_id.0, one.host, one.port)).collect();
    let group = FindCoordinatorRequest::default().with_coordinator_keys(vec!["group".into()]);
    let ResponseKind::FindCoordinator(found) = send_request(broker, ApiKey::FindCoordinator, 4, group) else {
        panic!("expected a FindCoordinator response")
    };
    let coordinator = &found.coordinators[0];
    [joined(brokers), joined(described), format!("{}:{}", coordinator.host, coordinator.port)]
}

#[test]
fn each_listener_advertises_its_own_addresses() {
    let served = KlammProcess::start(&[
        "--listener",
        "inside=127.0.0.1:0",
        "--listener",
        "outside=0.0.0.0:0@localhost",
        "--topic",
        "orders:3:3",
        "--topic",
        "__consumer_offsets:1:3",
    ]);
    let inside = served.line["listeners"]["inside"].as_str().unwrap();
    let outside = served.line["listeners"]["outside"].as_str().unwrap();
    assert!(outside.starts_with("localhost:"), "{outside}");
    for bootstrap in [served.bootstrap(), inside, outside] {
        let [brokers, described, coordinator] = advertised(bootstrap);
        assert_eq!((brokers.as_str(), described.as_str()), (bootstrap, bootstrap));
        assert!(bootstrap.split(',').any(|address| address == coordinator), "{coordinator} at {bootstrap}");
    }
    klamm_ok(&["produce", "--bootstrap-server", outside, "orders"], "one\n");
    let read = klamm_ok(&["consume", "--bootstrap-server", inside, "orders", "--count", "1"], "");
    assert!(read.contains("one"), "{read}");
}

#[test]
fn advertised_ports_can_differ_from_bound_ports() {
    let served = KlammProcess::start(&["--brokers", "2", "--listener", "mapped=127.0.0.1:0@localhost:39092"]);
    assert_eq!(served.line["listeners"]["mapped"], "localhost:39092,localhost:39093");
}

#[test]
fn invalid_listeners_are_rejected() {
    for (listeners, expected) in [
        (&["outside"][..], "expected NAME=HOST:PORT, optionally followed by @HOST or @HOST:PORT"),
        (&["a=127.0.0.1:0", "A=127.0.0.1:0"], "duplicate listener name A"),
        (&["plaintext=127.0.0.1:0"], "the first listener is PLAINTEXT"),
        (&["a=127.0.0.1:65535"], "3 brokers need consecutive ports from 65535, which exceeds port 65535"),
        (&["a=127.0.0.1:0@b/c"], "cannot advertise \"b/c\""),
    ] {
        let options = listeners.iter().flat_map(|listener| ["--listener", listener]);
        let output = klamm(&["serve", "--port", "0"].into_iter().chain(options).collect::<Vec<_>>());
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{stderr}");
        assert!(stderr.contains(expected), "{stderr}");
    }
}
