//! Tests of how responses to pipelined requests reach the client.

use std::io::{Read, Write};
use std::time::{Duration, Instant};

use klamm_server::{Server, ServerSettings};
use klamm_wire::api::{RequestHeader, encode_request};
use klamm_wire::messages::{ApiVersionsRequest, FindCoordinatorRequest};
use klamm_wire::{ApiKey, Request};

use crate::client::socket;

/// librdkafka can lose its group membership if it reads two of them at once.
#[test]
fn find_coordinator_responses_arrive_one_by_one() {
    let server = Server::start(ServerSettings { brokers: 1, ..ServerSettings::default() }).unwrap();
    let frame = |correlation_id: i32| {
        let (api_key, request): (_, Request) = match correlation_id % 3 {
            2 => (ApiKey::ApiVersions, ApiVersionsRequest::default().into()),
            _ => (ApiKey::FindCoordinator, FindCoordinatorRequest::default().with_key("g".into()).into()),
        };
        let header = RequestHeader { api_key, api_version: 2, correlation_id, client_id: None };
        encode_request(&header, &request).unwrap()
    };
    let frames: Vec<u8> = (0..150).flat_map(frame).collect();
    let mut stream = socket(server.brokers()[0].port);

    let start = Instant::now();
    stream.write_all(&frames).unwrap();
    for correlation_id in 0..150_i32 {
        let mut size = [0; 4];
        stream.read_exact(&mut size).unwrap();
        let mut response = vec![0; u32::from_be_bytes(size) as usize];
        stream.read_exact(&mut response).unwrap();
        assert_eq!(response[..4], correlation_id.to_be_bytes());
    }
    // There are 100 lookups. The first of each batch that the server handles needs no pause.
    assert!(start.elapsed() >= Duration::from_millis(50), "{:?}", start.elapsed());
}
