//! Tests reading the records of a partition.

use std::time::Duration;

use klamm::{ApiKey, Cluster, TopicSpec};
use klamm_wire::record::builder::{BatchBuilder, HeaderPair};

use crate::client::{Client, produce};

#[test]
fn records_have_exact_bytes_headers_and_timestamps() {
    let stamped = TopicSpec::new("stamped", 1, 1).config("message.timestamp.type", "LogAppendTime");
    let cluster =
        Cluster::builder().brokers(1).topic("t", 1, 1).topic_spec(stamped).start_blocking().unwrap();
    let mut client = Client::connect(&cluster.bootstrap_servers());
    for topic in ["t", "stamped"] {
        let mut batch = BatchBuilder::new();
        let headers: [HeaderPair<'_>; 2] = [(b"h", Some(b"\xfe")), (b"h", None)];
        batch.push(1_000, Some(b"\xff\0"), None, &headers);
        batch.push(900, None, Some(b""), &[]);
        client.call(ApiKey::Produce, 9, &produce(topic, 0, batch.build().unwrap().to_bytes(), -1));
    }

    let [first, second] = cluster.records("t", 0).unwrap().try_into().unwrap();
    assert_eq!((first.key.as_deref(), first.value.as_deref()), (Some(&b"\xff\0"[..]), None));
    let headers: Vec<_> =
        first.headers.iter().map(|header| (&*header.key, header.value.as_deref())).collect();
    assert_eq!(headers, [("h", Some(&b"\xfe"[..])), ("h", None)]);
    assert_eq!((first.timestamp, second.timestamp, first.is_log_append_time), (1_000, 900, false));

    let [first, second] = cluster.records("stamped", 0).unwrap().try_into().unwrap();
    assert!(first.is_log_append_time && first.timestamp > 1_000 && first.timestamp == second.timestamp);
}

#[test]
fn old_loaded_records_expire_only_on_request() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("dump.jsonl");
    std::fs::write(&file, r#"{"key":"k","value":"v","timestamp":1700000000000}"#).unwrap();
    let builder = || Cluster::builder().brokers(1).records("t", &file);
    for (builder, remaining) in [(builder(), 1), (builder().expire_by_timestamp(), 0)] {
        let cluster = builder.start_blocking().unwrap();
        cluster.clock().advance(Duration::from_secs(600));
        assert_eq!(cluster.records("t", 0).unwrap().len(), remaining);
    }
}
