//! The exact records and trace events of release 77211cb, whose recording has no digests.
//!
//! Its files were written by `klamm serve` with three brokers. Apache Kafka's Java client wrote the
//! data that the constants and functions below describe.

use std::path::Path;

use klamm_tests::serve::Serve;

use super::support::{klamm, klamm_ok, start, unpack};

const COMMIT: &str = "77211cb";
/// The first record's timestamp.
const BASE_TIMESTAMP: i64 = 1_700_000_000_000;
const CODECS: [&str; 5] = ["none", "gzip", "snappy", "lz4", "zstd"];

fn record(partition: i32, offset: i64, timestamp: i64, key: &str, value: Option<&str>) -> serde_json::Value {
    serde_json::json!({
        "partition": partition, "offset": offset, "timestamp": timestamp, "key": key, "value": value, "headers": [],
    })
}

/// Returns the expected records of a partition of `orders`: ten per codec, plus two transactions in
/// partition 0.
fn orders(partition: i32) -> Vec<serde_json::Value> {
    let mut records = Vec::new();
    let mut add = |offset: i64, timestamp: i64, key: &str, value: Option<&str>, codec: &str| {
        let mut record = record(partition, offset, timestamp, key, value);
        record["headers"] = serde_json::json!([["codec", codec]]);
        records.push(record);
    };
    for (at, codec) in (0..).step_by(10).zip(CODECS) {
        for i in 0..10 {
            let key = format!("{codec}-{i}");
            let value = format!("{key} ").repeat(i + 1);
            let offset = at + i as i64;
            add(offset, BASE_TIMESTAMP + offset, &key, (i < 9).then_some(&*value), codec);
        }
    }
    if partition == 0 {
        // The markers of the two transactions are at 55 and 59.
        for i in 0..5 {
            add(50 + i, BASE_TIMESTAMP + 50 + i, &format!("committed-{i}"), Some("yes"), "none");
        }
        for i in 0..3 {
            add(56 + i, BASE_TIMESTAMP + 55 + i, &format!("aborted-{i}"), Some("no"), "none");
        }
    }
    records
}

fn consumed(server: &Serve, topic: &str, partition: i32) -> Vec<serde_json::Value> {
    let partition = partition.to_string();
    let arguments = [
        "consume",
        "--bootstrap-server",
        server.bootstrap(),
        topic,
        "--partition",
        &partition,
        "--json",
        "-e",
    ];
    klamm_ok(Path::new("."), &arguments).lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

#[test]
fn data_directory_has_all_its_records() {
    let directory = unpack(COMMIT);
    let server = start(directory.path(), "--data-dir {dir}/data");
    for partition in 0..3 {
        assert_eq!(consumed(&server, "orders", partition), orders(partition), "orders-{partition}");
    }
    let settings = [("a", Some("1")), ("b", Some("1")), ("a", Some("2")), ("b", None)];
    let settings =
        settings.iter().zip(0..).map(|((key, value), offset)| record(0, offset, BASE_TIMESTAMP, key, *value));
    assert_eq!(consumed(&server, "settings", 0), settings.collect::<Vec<_>>());
}

#[test]
fn replay_without_digests_prints_its_result_and_exits_with_2() {
    let replayed = klamm(unpack(COMMIT).path(), &["replay", "run.rec"]);
    assert!(replayed.stdout.contains("orders-0"), "{}", replayed.stdout);
    assert!(replayed.stderr.contains("without trace digests"), "{}", replayed.stderr);
    assert_eq!(replayed.status.code(), Some(2), "{}", replayed.stderr);
}

#[test]
fn recording_and_trace_show_the_same_events() {
    let directory = unpack(COMMIT);
    // The ids differ, because later releases emit additional events.
    let events_without_ids = |file: &str| {
        let trace = klamm_ok(directory.path(), &["trace", file, "--topic", "orders", "--kind", "Appended"]);
        let events = trace.lines().map(|line| line.split_once(' ').unwrap().1);
        Vec::from_iter(events.map(|event| event.split(" (after").next().unwrap().to_owned()))
    };
    let traced = events_without_ids("run.trace");
    assert!(traced.len() >= 3 * 3 * CODECS.len(), "{traced:?}");
    assert_eq!(events_without_ids("run.rec"), traced);
}
