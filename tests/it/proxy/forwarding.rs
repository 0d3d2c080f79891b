//! Checks that the proxy forwards everything and rewrites every broker address.

use std::collections::BTreeSet;
use std::io::{Read as _, Write as _};
use std::net::TcpListener;
use std::sync::{Arc, Mutex};

use klamm_common::NodeId;
use klamm_remote::proxy::{Proxy, ProxySettings};
use klamm_tests::{TIMEOUT, wait_until};
use klamm_wire::ErrorCode;
use klamm_wire::api::{decode_request, encode_response};
use klamm_wire::messages::metadata_response::MetadataResponseBroker;
use klamm_wire::messages::{
    BrokerId, DescribeClusterRequest, FindCoordinatorRequest, MetadataRequest, MetadataResponse, ResponseKind,
};
use klamm_world::Command;

use super::client::{Client, Received, TOPIC, address, produce, start};

#[test]
fn responses_advertise_only_proxy_addresses() {
    let (cluster, proxy) = start();
    let own: BTreeSet<_> = proxy.brokers().iter().map(|broker| (broker.id, i32::from(broker.port))).collect();
    assert_eq!(own.iter().map(|(id, _)| *id).collect::<Vec<_>>(), [1, 2, 3]);
    for (_, port) in &own {
        assert!(!cluster.bootstrap_servers().contains(&format!(":{port}")), "the proxy has ports of its own");
    }
    let mut client = Client::to(&address(&proxy, 2));

    let ResponseKind::Metadata(metadata) =
        client.request(12, MetadataRequest::default().with_topics(None)).into_response()
    else {
        panic!("unexpected response type");
    };
    assert_eq!(
        metadata.brokers.iter().map(|broker| (broker.node_id.0, broker.port)).collect::<BTreeSet<_>>(),
        own
    );
    assert_eq!(metadata.topics[0].name.as_ref().unwrap().0, *TOPIC);

    let ResponseKind::DescribeCluster(described) =
        client.request(1, DescribeClusterRequest::default()).into_response()
    else {
        panic!("unexpected response type");
    };
    assert_eq!(
        described.brokers.iter().map(|broker| (broker.broker_id.0, broker.port)).collect::<BTreeSet<_>>(),
        own
    );

    for version in [2, 4] {
        let request = FindCoordinatorRequest::default();
        let group = "group".to_owned().into();
        let request =
            if version < 4 { request.with_key(group) } else { request.with_coordinator_keys(vec![group]) };
        let found = wait_until(TIMEOUT, || {
            let ResponseKind::FindCoordinator(found) =
                client.request(version, request.clone()).into_response()
            else {
                panic!("unexpected response type");
            };
            let found = found
                .coordinators
                .first()
                .map_or((found.node_id.0, found.port), |of| (of.node_id.0, of.port));
            (found.0 >= 0).then_some(found)
        });
        assert!(own.contains(&found.unwrap()), "v{version}: {found:?}");
    }
}

#[test]
fn leader_hint_has_proxy_address() {
    let (cluster, proxy) = start();
    let leader = cluster.partition(TOPIC, 0).unwrap().leader.unwrap().0;
    let other = leader % 3 + 1;
    let topic = cluster.engine().inspect(|world| world.metadata().unwrap().topics.id(TOPIC));
    let mut client = Client::to(&address(&proxy, other));
    let ResponseKind::Produce(rejected) = client.request(13, produce(topic, 0, 1)).into_response() else {
        panic!("unexpected response type");
    };
    let partition = &rejected.responses[0].partition_responses[0];
    assert_eq!(partition.error_code, ErrorCode::NotLeaderOrFollower.code());
    let hint = &rejected.node_endpoints[0];
    assert_eq!((hint.node_id.0, partition.current_leader.leader_id.0), (leader, leader));
    assert_eq!(format!("{}:{}", &*hint.host, hint.port), address(&proxy, leader));
}

#[test]
fn restarted_broker_is_reachable() {
    let (cluster, proxy) = start();
    let request = || MetadataRequest::default().with_topics(Some(Vec::new()));
    cluster.broker(NodeId(2)).unwrap().stop().unwrap();
    let mut turned_away = Client::to(&address(&proxy, 2));
    assert_eq!(turned_away.receive(TIMEOUT), Received::Closed);
    Client::to(&address(&proxy, 1)).request(9, request()).into_response();
    cluster.engine().command(Command::Start(NodeId(2)));
    let responded = wait_until(TIMEOUT, || {
        let mut client = Client::to(&address(&proxy, 2));
        // The connection may close before the request can be sent.
        let served =
            std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| client.request(9, request()))).ok()?;
        matches!(served, Received::Response(_)).then_some(())
    });
    assert!(responded.is_some());
}

/// Runs a mock broker that responds only to Metadata. `brokers` lists the brokers' ports, with ids
/// from 1. The mock returns its own port as the cluster id.
fn mock_broker(listener: TcpListener, brokers: Arc<Mutex<Vec<u16>>>) {
    let own = listener.local_addr().unwrap().port();
    for stream in listener.incoming() {
        let (mut stream, brokers) = (stream.unwrap(), brokers.clone());
        std::thread::spawn(move || {
            let mut size = [0; 4];
            while stream.read_exact(&mut size).is_ok() {
                let mut frame = vec![0; u32::from_be_bytes(size) as usize];
                stream.read_exact(&mut frame).unwrap();
                let header = decode_request(frame.into()).unwrap().header;
                let named = |(id, port): (i32, &u16)| {
                    let broker = MetadataResponseBroker::default().with_node_id(BrokerId(id));
                    broker.with_host("127.0.0.1".to_owned().into()).with_port(i32::from(*port))
                };
                let named = (1..).zip(brokers.lock().unwrap().iter()).map(named).collect();
                let response = MetadataResponse::default().with_brokers(named);
                let response = match header.api_version {
                    ..2 => response,
                    _ => response.with_cluster_id(Some(own.to_string().into())),
                };
                let response = ResponseKind::from(response).into();
                let (api, version, id) = (header.api_key, header.api_version, header.correlation_id);
                stream.write_all(&encode_response(api, version, id, &response).unwrap().concat()).unwrap();
            }
        });
    }
}

#[test]
fn added_or_moved_broker_is_reachable() {
    let listeners = [0; 3].map(|port| TcpListener::bind(("127.0.0.1", port)).unwrap());
    let ports = listeners.each_ref().map(|listener| listener.local_addr().unwrap().port());
    let brokers = Arc::new(Mutex::new(vec![ports[0]]));
    for listener in listeners {
        let brokers = brokers.clone();
        std::thread::spawn(move || mock_broker(listener, brokers));
    }
    let proxy = Proxy::start(&ProxySettings::new(format!("127.0.0.1:{}", ports[0]))).unwrap();
    let first = address(&proxy, 1);
    let seen = |at: &str| {
        let ResponseKind::Metadata(seen) =
            Client::to(at).request(9, MetadataRequest::default()).into_response()
        else {
            panic!("unexpected response type");
        };
        let brokers = seen.brokers.iter().map(|broker| format!("{}:{}", &*broker.host, broker.port));
        (seen.cluster_id.unwrap().parse::<u16>().unwrap(), brokers.collect::<Vec<_>>())
    };
    assert_eq!(seen(&first), (ports[0], vec![first.clone()]));
    *brokers.lock().unwrap() = vec![ports[0], ports[1]];
    let (_, both) = seen(&first);
    assert_eq!(both, [&*first, &address(&proxy, 2)]);
    assert!(both.iter().all(|at| ports.iter().all(|port| !at.ends_with(&format!(":{port}")))), "{both:?}");
    assert_eq!(seen(&both[1]), (ports[1], both.clone()));
    // Broker 2 moves, but its proxy address stays the same.
    *brokers.lock().unwrap() = vec![ports[0], ports[2]];
    assert_eq!(seen(&first), (ports[0], both.clone()));
    assert_eq!(seen(&both[1]), (ports[2], both));
}
