//! Tests how a broker handles misbehaving clients, and that they do not affect a well-behaved
//! client.

use std::io::{Read, Write};
use std::ops::Range;
use std::time::{Duration, Instant};

use klamm::Cluster;
use klamm_wire::messages::{ApiVersionsRequest, ResponseKind};
use klamm_wire::record::builder::BatchBuilder;
use klamm_wire::record::compress::Compression;
use klamm_wire::{ApiKey, ErrorCode, Request};

use crate::client::{Client, batch, fetch, produce, produced};
use crate::cluster::leader;

/// Starts a single-broker cluster and returns it with the broker's address.
fn cluster() -> (klamm::blocking::Cluster, String) {
    let cluster = Cluster::builder()
        .brokers(1)
        .topic("t", 1, 1)
        .config("socket.request.max.bytes", "1000000")
        .start_blocking()
        .unwrap();
    let address = leader(&cluster, "t", 0);
    (cluster, address)
}

/// Runs `bad` against a new cluster, and checks that a well-behaved client works before and after.
fn with_good_client(bad: impl FnOnce(&str)) {
    let (cluster, address) = cluster();
    check_good_client_unaffected(&cluster, Client::connect(&address), || bad(&address));
}

/// Like [`with_good_client`], for an existing cluster with a topic `t`.
pub(crate) fn check_good_client_unaffected(
    cluster: &klamm::blocking::Cluster,
    mut good: Client,
    bad: impl FnOnce(),
) {
    let mut round_trip = |value: &str| {
        let offset = good.produce("t", 0, &[value], -1).unwrap();
        assert_eq!(good.fetch("t", 0, offset), [value]);
    };
    round_trip("before");
    bad();
    round_trip("after");
    assert!(cluster.inspect(|world| world.is_ready()));
    drop(good);
    cluster.wait_until(|world| world.connections() == 0).unwrap();
}

pub(crate) fn assert_closes_connection(address: &str, bytes: &[u8]) {
    let mut client = Client::connect(address);
    // The broker may close the connection before all bytes are written.
    let _ = client.stream.write_all(bytes);
    assert!(client.is_closed(), "{bytes:?}");
}

/// A seeded xorshift generator, so that failures are reproducible.
struct Random(u64);

impl Random {
    fn next(&mut self) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0
    }
}

#[test]
fn invalid_frame_size_closes_connection() {
    with_good_client(|address| {
        for length in [-1, i32::MIN, i32::MAX, 1_000_001] {
            assert_closes_connection(address, &length.to_be_bytes());
        }
        assert_closes_connection(address, b"GET / HTTP/1.1\r\nHost: klamm\r\n\r\n");
        assert_closes_connection(address, &[0, 0, 0, 0]);
        assert_closes_connection(address, &[0, 0, 0, 3, 0, 0, 0]);
    });
}

#[test]
fn unknown_api_or_version_closes_connection_except_for_api_versions() {
    with_good_client(|address| {
        let frame = |key: i16, version: i16| {
            let mut body = Vec::new();
            body.extend(key.to_be_bytes());
            body.extend(version.to_be_bytes());
            body.extend(7_i32.to_be_bytes());
            // No client id, no tagged fields.
            body.extend(b"\xff\xff\0");
            let mut frame = (body.len() as u32).to_be_bytes().to_vec();
            frame.extend(body);
            frame
        };
        for (key, version) in
            [(999, 0), (-1, 0), (0, 2), (0, 99), (0, -1), (1, 3), (3, 999), (52, 0), (56, 2)]
        {
            assert_closes_connection(address, &frame(key, version));
        }
        let mut client = Client::connect(address);
        client.stream.write_all(&frame(18, 99)).unwrap();
        let response = client.receive_frame().unwrap();
        assert_eq!(response[..4], 7_i32.to_be_bytes());
        assert_eq!(response[4..6], ErrorCode::UnsupportedVersion.code().to_be_bytes());
        client.api_versions();
    });
}

#[test]
fn connection_with_truncated_frame_closes_on_eof() {
    with_good_client(|address| {
        let mut client = Client::connect(address);
        let whole = client.frame(ApiKey::Produce, 9, &produce("t", 0, batch(&["cut off"]), -1));
        for len in 0..whole.len() {
            let mut client = Client::connect(address);
            client.stream.write_all(&whole[..len]).unwrap();
            client.half_close();
            assert!(client.is_closed(), "{len} bytes");
        }
    });
}

#[test]
fn corrupted_and_random_frames_do_not_affect_other_clients() {
    with_good_client(|address| {
        let mut random = Random(0x9e37_79b9_7f4a_7c15);
        let mut client = Client::connect(address);
        let whole = client.frame(ApiKey::Produce, 9, &produce("t", 0, batch(&["flipped", "bits"]), 1));
        for _ in 0..300 {
            let mut frame = whole.to_vec();
            for _ in 0..=random.next() % 3 {
                // Keep the length prefix, so that the bytes are still read as one frame.
                let at = 4 + (random.next() as usize) % (frame.len() - 4);
                frame[at] ^= 1 << (random.next() % 8);
            }
            let mut client = Client::connect(address);
            client.stream.write_all(&frame).unwrap();
            client.half_close();
            // The broker must close the connection, whatever it responds.
            client.stream.read_to_end(&mut Vec::new()).unwrap_or_default();
        }
        for _ in 0..300 {
            let mut body: Vec<u8> = (0..random.next() % 200).map(|_| random.next() as u8).collect();
            if body.len() > 4 && random.next().is_multiple_of(2) {
                body[..2].copy_from_slice(&((random.next() % 80) as i16).to_be_bytes());
                body[2..4].copy_from_slice(&((random.next() % 10) as i16).to_be_bytes());
            }
            let mut client = Client::connect(address);
            client.stream.write_all(&(body.len() as u32).to_be_bytes()).unwrap();
            let _ = client.stream.write_all(&body);
            client.half_close();
            client.stream.read_to_end(&mut Vec::new()).unwrap_or_default();
        }
    });
}

#[test]
fn huge_array_lengths_are_rejected_without_allocating() {
    with_good_client(|address| {
        // Metadata v1 with 2,147,483,647 topics, and v12 with a compact array of similar length.
        assert_closes_connection(address, b"\0\0\0\x0e\0\x03\0\x01\0\0\0\x01\xff\xff\x7f\xff\xff\xff");
        assert_closes_connection(address, b"\0\0\0\x10\0\x03\0\x0c\0\0\0\x01\xff\xff\0\xff\xff\xff\xff\x0f");
        // Produce v9 with the same compact array length.
        assert_closes_connection(
            address,
            b"\0\0\0\x18\0\0\0\x09\0\0\0\x01\xff\xff\0\0\xff\xff\0\0\0\x01\xff\xff\xff\xff\x0f\0",
        );
    });
}

#[test]
fn invalid_crc_returns_corrupt_message_and_keeps_connection_open() {
    with_good_client(|address| {
        let mut client = Client::connect(address);
        let mut records = batch(&["wrong"]).to_vec();
        let last = records.len() - 1;
        records[last] ^= 1;
        let request = produce("t", 0, records.into(), -1);
        let ResponseKind::Produce(response) = client.call(ApiKey::Produce, 9, &request) else { panic!() };
        assert_eq!(produced(&response), Err(ErrorCode::CorruptMessage.code()));
        client.api_versions();
    });
}

/// A frame of a few kilobytes decompresses to hundreds of megabytes.
#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn decompressing_compression_bombs_does_not_block_other_clients() {
    with_good_client(|address| {
        let partitions = 100..105;
        for response in send_compression_bombs(address, partitions, 100 << 20) {
            assert_eq!(response, ErrorCode::UnknownTopicOrPartition.code());
        }
    });
}

#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn recompressing_compression_bombs_does_not_block_other_clients() {
    let builder = Cluster::builder().brokers(1).config("compression.type", "gzip");
    let cluster = builder.topic("t", 3, 1).start_blocking().unwrap();
    for response in send_compression_bombs(&leader(&cluster, "t", 0), 0..3, 50 << 20) {
        assert_eq!(response, 0);
    }
}

/// Sends compressed zeros to several partitions in one request, and asserts that another client is
/// not blocked meanwhile. Returns the error code of each partition.
fn send_compression_bombs(address: &str, partitions: Range<i32>, size: usize) -> Vec<i16> {
    let zeros = vec![0; size];
    let mut bomb = BatchBuilder::new().compression(Compression::Zstd, None);
    bomb.push(0, None, Some(&zeros), &[]);
    let bomb = bomb.build().unwrap().to_bytes();
    assert!(bomb.len() < 100_000, "{}", bomb.len());
    let mut request = produce("t", 0, bomb, -1);
    let Request::Produce(produce) = &mut request else { unreachable!() };
    let data = &mut produce.topic_data[0].partition_data;
    *data = partitions.map(|partition| data[0].clone().with_index(partition)).collect();

    let sent = Instant::now();
    let mut client = Client::connect(address);
    // Use a generous timeout, because other tests run in parallel.
    client.stream.set_read_timeout(Some(Duration::from_secs(120))).unwrap();
    let sender = std::thread::spawn(move || client.call(ApiKey::Produce, 9, &request));
    let (mut good, mut longest) = (Client::connect(address), Duration::ZERO);
    while !sender.is_finished() {
        let asked = Instant::now();
        good.api_versions();
        longest = longest.max(asked.elapsed());
    }
    assert!(longest < sent.elapsed() / 3, "waited {longest:?} of {:?}", sent.elapsed());
    let ResponseKind::Produce(response) = sender.join().unwrap() else { panic!() };
    response.responses[0].partition_responses.iter().map(|response| response.error_code).collect()
}

#[test]
fn pipelined_requests_get_responses_in_order() {
    let (_cluster, address) = cluster();
    let mut client = Client::connect(&address);
    let mut bytes = Vec::new();
    for i in 0..1_000 {
        let frame = if i % 3 == 0 {
            client.frame(ApiKey::Fetch, 12, &fetch("t", 0, 0, 1))
        } else {
            client.frame(ApiKey::Produce, 9, &produce("t", 0, batch(&["x"]), if i % 3 == 1 { 1 } else { -1 }))
        };
        bytes.extend(frame);
    }
    let mut writer = client.stream.try_clone().unwrap();
    let writing = std::thread::spawn(move || writer.write_all(&bytes).unwrap());
    for i in 0..1_000 {
        // `receive` checks the correlation id.
        let response = client.receive();
        assert_eq!(matches!(response, ResponseKind::Fetch(_)), i % 3 == 0);
    }
    writing.join().unwrap();
}

#[test]
fn half_closed_client_still_gets_response() {
    let (_cluster, address) = cluster();
    let mut client = Client::connect(&address);
    client.send(ApiKey::Produce, 9, &produce("t", 0, batch(&["last words"]), -1));
    client.half_close();
    let ResponseKind::Produce(response) = client.receive() else { panic!() };
    assert_eq!(produced(&response), Ok(0));
    assert!(client.is_closed());
}

#[test]
fn slow_reader_gets_backpressure_and_does_not_block_other_clients() {
    with_good_client(|address| {
        let mut slow = Client::connect(address);
        let big = "x".repeat(500_000);
        slow.produce("t", 0, &[&big], -1).unwrap();
        // Requests gigabytes and reads nothing. The broker stops reading from the connection, so
        // not all requests can be sent.
        slow.stream.set_write_timeout(Some(Duration::from_millis(300))).unwrap();
        let mut sent = 0;
        for _ in 0..200_000 {
            let frame = slow.frame(ApiKey::Fetch, 12, &fetch("t", 0, 1, 0));
            if slow.stream.write_all(&frame).is_err() {
                break;
            }
            sent += 1;
        }
        assert!(sent < 200_000, "the broker kept reading requests");
    });
}

#[test]
fn idle_connections_are_closed() {
    let cluster =
        Cluster::builder().brokers(1).config("connections.max.idle.ms", "200").start_blocking().unwrap();
    let address = cluster.broker(1).unwrap().address().to_owned();
    let mut idle = Client::connect(&address);
    assert!(idle.is_closed());
    let mut late = Client::connect(&address);
    late.api_versions();
    assert!(late.is_closed());
}

#[test]
fn connection_waiting_for_response_counts_as_idle() {
    const IDLE: Duration = Duration::from_millis(300);
    let cluster = Cluster::builder()
        .brokers(1)
        .topic("t", 1, 1)
        .config("connections.max.idle.ms", IDLE.as_millis().to_string())
        .start_blocking()
        .unwrap();
    let address = cluster.broker(1).unwrap().address().to_owned();
    let mut client = Client::connect(&address);
    client.send(ApiKey::Fetch, 12, &fetch("t", 0, 0, 100));
    assert!(
        matches!(client.receive(), ResponseKind::Fetch(_)),
        "a fetch shorter than the idle timeout gets a response"
    );

    let sent = Instant::now();
    client.send(ApiKey::Fetch, 12, &fetch("t", 0, 0, 10_000));
    assert!(client.is_closed());
    assert!(
        (IDLE..IDLE * 30).contains(&sent.elapsed()),
        "the connection was closed after {:?}",
        sent.elapsed()
    );
}

#[test]
fn broker_serves_a_thousand_concurrent_connections() {
    with_good_client(|address| {
        let mut clients: Vec<_> = (0..1_000).map(|_| Client::connect(address)).collect();
        for client in &mut clients {
            client.api_versions();
        }
        for (i, client) in clients.iter_mut().enumerate() {
            client.send(ApiKey::Produce, 9, &produce("t", 0, batch(&[&i.to_string()]), -1));
        }
        let mut offsets: Vec<_> = clients
            .iter_mut()
            .map(|client| {
                let ResponseKind::Produce(response) = client.receive() else { panic!() };
                produced(&response).unwrap()
            })
            .collect();
        offsets.sort_unstable();
        offsets.dedup();
        assert_eq!(offsets.len(), 1_000);
    });
}

#[test]
fn invalid_controller_count_and_unknown_controller_id_are_rejected() {
    let error = Cluster::builder().controllers(2).start_blocking().unwrap_err().to_string();
    assert!(error.ends_with("the number of controllers must be 1 or 3, not 2"), "{error}");
    let (cluster, _) = cluster();
    let error = cluster.controller(101).unwrap_err().to_string();
    assert_eq!(error, "controller 101 does not exist; the controllers are 100");
}

#[test]
fn earlier_response_is_delivered_before_connection_closes() {
    with_good_client(|address| {
        let mut client = Client::connect(address);
        let sent = client.frame(ApiKey::ApiVersions, 0, &Request::ApiVersions(ApiVersionsRequest::default()));
        // With acks=0, the broker reports an error by closing the connection. Both requests arrive
        // in one read.
        let invalid = client.frame(ApiKey::Produce, 9, &produce("t", 99, batch(&["x"]), 0));
        client.stream.write_all(&[&sent[..], &invalid[..]].concat()).unwrap();
        assert!(matches!(client.receive(), ResponseKind::ApiVersions(_)));
        assert!(client.is_closed());
    });
}
