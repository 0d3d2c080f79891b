//! Tests producing, decoding, selecting and deleting records without a client.

use std::fs;
use std::time::Duration;

use super::api::blocking::Cluster;
use super::api::{ErrorKind, ProducerRecord, TestResult, TopicSpec};
use super::builder;

const NOW: Duration = Duration::ZERO;

fn with_schemas() -> Cluster {
    let schemas = tempfile::tempdir().unwrap();
    let order = r#"{"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}]}"#;
    fs::write(schemas.path().join("t-value.avsc"), order).unwrap();
    fs::write(schemas.path().join("t-key.avsc"), r#""string""#).unwrap();
    fs::write(schemas.path().join("count.avsc"), r#""int""#).unwrap();
    builder().brokers(1).topic("t", 1, 1).schemas(schemas.path()).start_blocking().unwrap()
}

#[test]
fn text_is_encoded_with_the_topics_schemas_and_bytes_are_not() -> TestResult {
    let cluster = with_schemas();
    cluster.produce("t", ProducerRecord::new(r#"{"id": 9007199254740993}"#).key("42"))?;
    cluster.produce("t", ProducerRecord::new("7").subject("count"))?;
    cluster.produce("t", b"not Avro")?;
    cluster.produce("t", [0, 0, 0, 0, 99, 1])?;
    cluster.produce("t", ProducerRecord::tombstone("a"))?;

    let records = cluster.wait_for_records("t", 5)?;
    assert_eq!(records[0].decoded_value()?, r#"{"id":9007199254740993}"#);
    assert_eq!(records[0].decoded_key()?, r#""42""#);
    assert_eq!(records[0].key.as_deref().map(|key| &key[5..]), Some(&b"\x0442"[..]));
    assert_eq!(records[1].decoded_value()?, "7");
    assert_eq!(records[2].decoded_value()?, "not Avro");
    let error = records[3].decoded_value().unwrap_err().to_string();
    assert!(error.contains("offset 3 of partition 0: the schema id 99 is not registered"), "{error}");
    assert_eq!(records[4].decoded_value()?, "null");
    assert_eq!(cluster.records("t", 0)?, records);
    Ok(())
}

#[test]
fn invalid_record_is_named_and_nothing_is_written() -> TestResult {
    let cluster = with_schemas();
    let error = cluster.produce_all("t", [r#"{"id": 1}"#, r#"{"ID": 2}"#]).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::InvalidInput);
    assert!(error.to_string().contains("record 2 to t: the value does not match"), "{error}");
    let error = cluster.produce("t", ProducerRecord::new("1").version(2)).unwrap_err();
    assert!(error.to_string().contains("subject t-value"), "{error}");
    assert_eq!(cluster.records("t", 0)?, []);
    Ok(())
}

#[test]
fn many_records_keep_their_order_and_each_is_read_once() -> TestResult {
    let cluster = builder().brokers(1).start_blocking()?;
    cluster.create_topic_spec(TopicSpec::new("t", 3, 1).config("max.message.bytes", "50000"))?;
    // Several pages, whose records vary in size.
    let values =
        Vec::from_iter((0..3000).map(|number| format!("{number:0width$}", width = number % 7 * 400)));
    let positions = cluster.produce_all("t", &values)?;

    let mut calls = 0;
    let records = cluster.wait_for_matching_records("t", 3000, |_| {
        calls += 1;
        true
    })?;
    assert_eq!((calls, records.len()), (3000, 3000));
    for (position, value) in positions.iter().zip(&values) {
        let index = usize::try_from(i64::from(position.partition) * 1000 + position.offset).unwrap();
        assert_eq!(records[index].value_str(), Some(value.as_str()));
    }
    Ok(())
}

#[test]
fn wait_returns_only_the_matches_and_its_timeout_shows_the_others() -> TestResult {
    let cluster = with_schemas();
    cluster.produce_all("t", (1..=7).map(|id| format!(r#"{{"id": {id}}}"#)))?;
    cluster.produce("t", b"two\nlines")?;
    let even = cluster.wait_for_matching_records("t", 2, |record| record.offset % 2 == 0)?;
    assert_eq!(Vec::from_iter(even.iter().map(|record| record.offset)), [0, 2, 4, 6]);

    let error = cluster.wait_for_matching_records_for(NOW, "t", 2, |record| record.offset == 0).unwrap_err();
    for part in
        ["it has 8 committed records", "true for 1 of them", r#"offset 6: value {"id":7}"#, r"two\nlines"]
    {
        assert!(error.to_string().contains(part), "{error}");
    }
    Ok(())
}

#[test]
fn wait_times_out_although_other_records_keep_arriving() -> TestResult {
    let cluster = builder().brokers(1).topic("t", 1, 1).start_blocking()?;
    cluster.produce("t", "first")?;
    let produce_another = |_: &_| cluster.produce("t", "another").is_err();
    let error = cluster.wait_for_matching_records_for(NOW, "t", 1, produce_another).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Timeout);
    Ok(())
}

#[test]
fn cleared_topics_are_empty_and_their_clients_continue() -> TestResult {
    let cluster = builder().topic("t", 2, 3).topic("kept", 1, 3).start_blocking()?;
    cluster.create_topic_spec(TopicSpec::new("compacted", 1, 3).config("cleanup.policy", "compact"))?;
    cluster.run(
        "producer p; produce p a to=t-0; consumer c group=g reset=earliest; subscribe c t; poll c within=10s",
    )?;
    for topic in ["t", "kept", "compacted"] {
        cluster.produce(topic, ProducerRecord::new("b").key("k").partition(0))?;
    }
    cluster.run("poll c stop-after=1 within=10s")?;
    let count = |topic| cluster.wait_for_records(topic, 0).unwrap().len();

    assert_eq!(cluster.clear_topics(&["kept", "missing"]).unwrap_err().kind(), ErrorKind::NotFound);
    cluster.clear_topics(&["t", "compacted"])?;
    assert_eq!(["t", "kept", "compacted"].map(count), [0, 1, 0]);
    cluster.run("produce p c to=t-0 offset=2; poll c stop-after=1 within=10s")?;
    cluster.expect("consumed c a b c of=t-0")?;
    // The topic is only compacted again.
    cluster.run("delete-records compacted-0 error=POLICY_VIOLATION")?;
    cluster.clear_topics(&[])?;
    assert_eq!(["t", "kept"].map(count), [0, 0]);
    Ok(())
}

#[test]
fn schema_is_registered_unless_it_is_incompatible() -> TestResult {
    let cluster = with_schemas();
    let id =
        cluster.register_schema("a/b", r#"syntax = "proto3"; message A { int32 n = 1; }"#, "PROTOBUF")?;
    cluster.produce("t", ProducerRecord::new(r#"{"n": 3}"#).subject("a/b"))?;
    assert_eq!(
        cluster.records("t", 0)?[0].value.as_ref().map(|value| &value[1..5]),
        Some(&id.to_be_bytes()[..])
    );
    let error = cluster.register_schema("t-value", r#""int""#, "AVRO").unwrap_err();
    assert!(error.kind() == ErrorKind::Rejected && error.to_string().contains("incompatible"), "{error}");
    Ok(())
}

#[test]
fn retry_writes_no_duplicate() -> TestResult {
    let cluster = builder().topic("t", 1, 3).start_blocking()?;
    for offset in 0..3 {
        let _fault = cluster.lose_ack("t")?;
        assert_eq!(cluster.produce("t", "same")?.offset, offset);
        cluster.fail_over("t", 0)?;
        cluster.restore()?;
    }
    assert_eq!(cluster.records("t", 0)?.len(), 3);
    cluster.assert_no_findings();
    Ok(())
}
