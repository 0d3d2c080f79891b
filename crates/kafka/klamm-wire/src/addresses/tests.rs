//! Tests address rewriting for every response that has addresses, and for malformed responses.

use bytes::Bytes;

use super::*;
use crate::api::{Api, ApiKey, decode_response, encode_response};
use crate::messages::{
    BrokerId, DescribeClusterResponse, DescribeQuorumResponse, FetchResponse, FindCoordinatorResponse,
    MetadataResponse, ProduceResponse, ResponseKind, ShareAcknowledgeResponse, ShareFetchResponse, TopicName,
    describe_cluster_response::DescribeClusterBroker,
    describe_quorum_response::{Listener, Node},
    fetch_response::{self, FetchableTopicResponse, PartitionData},
    find_coordinator_response::Coordinator,
    metadata_response::{MetadataResponseBroker, MetadataResponseTopic},
    produce_response, share_acknowledge_response, share_fetch_response,
};

const HOST: &str = "upstream.example.org";

/// Builds a response for every broker API that has addresses, each with node 7 at `host` and
/// `port`.
fn responses(version: impl Fn(ApiKey) -> i16, host: &str, port: u16) -> Vec<(ApiKey, ResponseKind)> {
    let (text, wide) = (crate::StrBytes::from(host.to_owned()), i32::from(port));
    let node = BrokerId(7);
    macro_rules! endpoints {
        ($module:ident) => {
            vec![$module::NodeEndpoint::default().with_node_id(node).with_host(text.clone()).with_port(wide)]
        };
    }
    let topic = TopicName("t".to_owned().into());
    let brokers =
        vec![MetadataResponseBroker::default().with_node_id(node).with_host(text.clone()).with_port(wide)];
    let topics = vec![MetadataResponseTopic::default().with_name(Some(topic.clone()))];
    let metadata = MetadataResponse::default().with_brokers(brokers).with_topics(topics);
    let coordinator = if version(ApiKey::FindCoordinator) < 4 {
        FindCoordinatorResponse::default().with_node_id(node).with_host(text.clone()).with_port(wide)
    } else {
        let known = Coordinator::default().with_node_id(node).with_host(text.clone()).with_port(wide);
        let unknown = Coordinator::default().with_node_id(BrokerId(-1)).with_port(-1);
        FindCoordinatorResponse::default().with_coordinators(vec![unknown, known])
    };
    let cluster = DescribeClusterResponse::default().with_brokers(vec![
        DescribeClusterBroker::default().with_broker_id(node).with_host(text.clone()).with_port(wide),
    ]);
    let listener =
        Listener::default().with_name("C".to_owned().into()).with_host(text.clone()).with_port(port);
    let quorum = if version(ApiKey::DescribeQuorum) < 2 {
        DescribeQuorumResponse::default()
    } else {
        let node = Node::default().with_node_id(node).with_listeners(vec![listener]);
        DescribeQuorumResponse::default().with_nodes(vec![node])
    };
    let produce = ProduceResponse::default();
    let produce = match version(ApiKey::Produce) {
        ..10 => produce,
        _ => produce.with_node_endpoints(endpoints!(produce_response)),
    };
    let records = PartitionData::default().with_records(Some(Bytes::from_static(b"\x01\xff records")));
    let read = FetchableTopicResponse::default().with_partitions(vec![records]);
    let fetch = FetchResponse::default().with_responses(vec![read]);
    let fetch = match version(ApiKey::Fetch) {
        ..16 => fetch,
        _ => fetch.with_node_endpoints(endpoints!(fetch_response)),
    };
    let share = ShareFetchResponse::default().with_node_endpoints(endpoints!(share_fetch_response));
    let acknowledged =
        ShareAcknowledgeResponse::default().with_node_endpoints(endpoints!(share_acknowledge_response));
    vec![
        (ApiKey::Metadata, metadata.into()),
        (ApiKey::FindCoordinator, coordinator.into()),
        (ApiKey::DescribeCluster, cluster.into()),
        (ApiKey::DescribeQuorum, quorum.into()),
        (ApiKey::Produce, produce.into()),
        (ApiKey::Fetch, fetch.into()),
        (ApiKey::ShareFetch, share.into()),
        (ApiKey::ShareAcknowledge, acknowledged.into()),
    ]
}

fn frame(key: ApiKey, version: i16, response: ResponseKind) -> Bytes {
    let frame = encode_response(key, version, 5, &response.into()).unwrap();
    Bytes::from(frame.concat()).slice(4..)
}

#[test]
fn only_addresses_are_rewritten_in_every_version() {
    let mut changed = 0;
    for (at, (key, _)) in responses(|_| 0, HOST, 9).into_iter().enumerate() {
        for version in Api::of(key).min..=Api::of(key).max {
            let response =
                |host: &str, port| frame(key, version, responses(|_| version, host, port).remove(at).1);
            let mut seen = Vec::new();
            let rewritten = rewrite(key as i16, version, &response(HOST, 9092), &mut |address| {
                seen.push(address.clone());
                Some(("127.0.0.1".to_owned(), 41000))
            });
            let Some(rewritten) = rewritten.unwrap() else {
                assert_eq!(response(HOST, 9092), response("", 1), "{key:?} v{version} has an address");
                continue;
            };
            assert_eq!(seen, [Address { node: 7, host: HOST.to_owned(), port: 9092 }], "{key:?} v{version}");
            assert_eq!(rewritten, response("127.0.0.1", 41000), "{key:?} v{version}");
            decode_response(key, version, rewritten).unwrap();
            changed += 1;
        }
    }
    // The number of versions with addresses: Metadata 14, FindCoordinator 7, DescribeCluster 3,
    // DescribeQuorum 1, Produce 4, Fetch 3, ShareFetch 2 and ShareAcknowledge 2.
    assert_eq!(changed, 14 + 7 + 3 + 1 + 4 + 3 + 2 + 2);
}

#[test]
fn truncated_response_is_rejected() {
    let whole = frame(ApiKey::Fetch, 17, responses(|_| 17, HOST, 9).remove(5).1);
    let walk = |bytes: &[u8]| rewrite(ApiKey::Fetch as i16, 17, bytes, &mut |_| None);
    assert_eq!(walk(&whole), Ok(None));
    for len in 0..whole.len() {
        walk(&whole[..len]).unwrap_err();
    }
    // An array that claims to have two billion brokers.
    let claims = b"\0\0\0\x05\x7f\xff\xff\xff\0\0\0\x01";
    rewrite(ApiKey::Metadata as i16, 0, claims, &mut |_| None).unwrap_err();
}

#[test]
fn versions_newer_than_the_schemas_are_unknown() {
    assert_eq!(has_addresses(ApiKey::Metadata as i16, 13), Some(true));
    assert_eq!(has_addresses(ApiKey::Metadata as i16, 14), None);
    assert_eq!(has_addresses(ApiKey::Heartbeat as i16, 4), Some(false));
    assert_eq!(has_addresses(ApiKey::Produce as i16, 1), Some(false));
    assert_eq!(has_addresses(1000, 0), None);
    assert_eq!(versions(ApiKey::Fetch as i16), Some(4..=18));
}
