//! Tests searching and producing records.

use std::net::SocketAddr;

use klamm_server::{ServerSettings, TopicSpec};
use serde_json::{Value, json};

use crate::lifecycle::{open, open_with, request_json};

/// Sends a POST request that must succeed.
pub(crate) fn post(at: SocketAddr, path: &str, body: &Value) -> Value {
    let (status, response) = request_json(at, &format!("POST {path}"), &body.to_string());
    assert_eq!(status, 200, "{response}");
    response
}

/// Runs steps that must pass.
pub(crate) fn steps(at: SocketAddr, steps: &str) {
    let response = post(at, "/v1/steps", &json!({ "steps": steps }));
    assert_eq!(response["passed"], true, "{response}");
}

/// Returns one field of every record on all pages of a search.
fn all(at: SocketAddr, field: &str, mut search: Value) -> Vec<Value> {
    let mut found = Vec::new();
    loop {
        let page = post(at, "/v1/topics/t/search", &search);
        found.extend(page["records"].as_array().unwrap().iter().map(|record| record[field].clone()));
        if page["next"].is_null() {
            return found;
        }
        search["cursor"] = page["next"].clone();
    }
}

#[test]
fn search_does_not_trigger_faults() {
    let settings = ServerSettings { topics: vec![TopicSpec::new("t", 1, 1)], ..ServerSettings::default() };
    let (control, _server) = open_with(settings);
    let at = control.address();
    steps(at, "producer p\nproduce p a to=t-0\nfault Fetch error=NOT_LEADER_OR_FOLLOWER");
    assert_eq!(all(at, "value", json!({})), ["a"]);
}

#[test]
fn pages_contain_every_record_once_in_both_orders() {
    let settings = ServerSettings { topics: vec![TopicSpec::new("t", 3, 3)], ..ServerSettings::default() };
    let (control, _server) = open_with(settings);
    let at = control.address();
    steps(at, "producer p acks=all");
    // Batches of 1 to 40 records, which span the boundaries of pages and of the scan's windows.
    let mut values = Vec::new();
    for (index, size) in [1, 40, 3, 17, 1, 1, 33, 16, 2].into_iter().enumerate() {
        let batch: Vec<_> = (0..size).map(|record| format!("v{index}-{record}")).collect();
        steps(at, &format!("advance 5ms\nproduce p {} to=t-{}", batch.join(" "), index % 3));
        values.extend(batch);
    }
    for limit in [1, 7, 1_000] {
        assert_eq!(all(at, "value", json!({ "order": "oldest", "limit": limit })), values, "{limit}");
        let mut newest = all(at, "value", json!({ "limit": limit }));
        newest.reverse();
        assert_eq!(newest, values, "{limit}");
    }
    assert_eq!(all(at, "value", json!({ "contains": "-32", "limit": 1 })), ["v6-32", "v1-32"]);
    let range = json!({ "partition": 1, "from_offset": 39, "to_offset": 40, "limit": 1 });
    assert_eq!(all(at, "value", range), ["v4-0", "v1-39"]);
    let time = all(at, "timestamp", json!({ "contains": "v5-0" })).remove(0);
    assert_eq!(all(at, "value", json!({ "from_timestamp": time, "to_timestamp": time })), ["v5-0"]);
}

#[test]
fn key_matches_exactly_and_text_matches_headers() {
    let (control, _server) = open();
    let at = control.address();
    let records = [
        json!({ "key": "k1", "value": "first" }),
        json!({ "key": "k10", "value": "k1" }),
        json!({ "key": "k1", "headers": [{ "key": "trace", "value": "abc" }] }),
        json!({ "value_base64": "AP8=" }),
    ];
    for (offset, record) in records.iter().enumerate() {
        assert_eq!(post(at, "/v1/topics/t/records", record), json!({ "partition": 0, "offset": offset }));
    }
    assert_eq!(all(at, "value", json!({ "key": "k1" })), [Value::Null, "first".into()]);
    assert_eq!(all(at, "offset", json!({ "contains": "k1" })), [2, 1, 0]);
    assert_eq!(all(at, "offset", json!({ "contains": "abc" })), [2]);
    assert_eq!(all(at, "value_base64", json!({ "from_offset": 3 })), ["AP8="]);

    let end = post(at, "/v1/topics/t/search", &json!({}))["end"].clone();
    post(at, "/v1/topics/t/records", &json!({ "value": "later" }));
    assert_eq!(all(at, "value", json!({ "since": end })), ["later"]);
    assert_eq!(all(at, "offset", json!({ "cursor": end })), [3, 2, 1, 0]);
}

#[test]
fn records_have_the_state_of_their_transaction() {
    let (control, _server) = open();
    let at = control.address();
    steps(
        at,
        "producer p transactional-id=p\nproducer q transactional-id=q\nproducer plain\n\
         transaction p init\ntransaction q init\ntransaction q begin\nproduce q open\n\
         transaction p begin\nproduce p aborted\ntransaction p abort\n\
         transaction p begin\nproduce p committed\ntransaction p commit\n\
         produce plain plain\nadvance 1s",
    );
    let states = all(at, "transaction", json!({ "order": "oldest" }));
    assert_eq!(Value::from(states), json!(["open", "aborted", "committed", null]));
}

#[test]
fn search_causes_no_findings() {
    let topics = vec![TopicSpec::new("t", 1, 3)];
    let (control, _server) =
        open_with(ServerSettings { topics, keep_recording: true, ..ServerSettings::default() });
    let at = control.address();
    steps(
        at,
        "producer p transactional-id=p\ntransaction p init\ntransaction p begin\nproduce p a\n\
         transaction p abort\nadvance 1s",
    );
    assert_eq!(all(at, "transaction", json!({})), ["aborted"]);
    assert_eq!(request_json(at, "GET /v1/findings", "").1["findings"], json!([]));
}

#[test]
fn unavailable_partition_is_reported() {
    let (control, _server) = open();
    let at = control.address();
    let leader = request_json(at, "GET /v1/topics/t/partitions/0", "").1["leader"].clone();
    steps(at, &format!("pause {leader}"));
    let message = format!("broker {leader}, the leader of t-0, is paused");
    let page = post(at, "/v1/topics/t/search", &json!({}));
    assert_eq!(page["unavailable"], json!([{ "partition": 0, "message": message }]));
    let (status, error) = request_json(at, "POST /v1/topics/t/records", "{}");
    assert_eq!((status, &error["message"]), (409, &message.into()));
}

#[test]
fn search_waits_for_acknowledged_records() {
    let (control, _server) = open();
    let at = control.address();
    steps(at, "producer p acks=1\nproduce p a\nsettle\nhold-fetches 1 2 3\nadvance 1s\nproduce p b");
    let (status, error) = request_json(at, "POST /v1/topics/t/search", r#"{"timeout": "50ms"}"#);
    assert_eq!((status, &error["error"]), (409, &json!("TIMEOUT")));
    let message = error["message"].as_str().unwrap();
    assert!(message.contains("t-0 has 1 record above") && message.contains("\"wait\""), "{message}");
    assert_eq!(all(at, "value", json!({ "wait": false })), ["a"]);
    steps(at, "release-fetches");
    assert_eq!(all(at, "value", json!({})), ["b", "a"]);
}

#[test]
fn invalid_requests_are_rejected() {
    let (control, _server) = open();
    for (path, body, status, message) in [
        ("t/search", r#"{"cursor": "1.x"}"#, 400, "cursor is invalid"),
        ("t/search", r#"{"limit": 0}"#, 400, "must be from 1 to 1000"),
        ("t/search", r#"{"partition": 1}"#, 404, "has no partition 1"),
        ("missing/search", "{}", 404, "does not exist"),
        ("t/records", r#"{"value_base64": "?"}"#, 400, "value_base64 is not valid base64"),
        ("t/records", r#"{"key": "", "key_base64": ""}"#, 400, "both key and key_base64"),
    ] {
        let (actual, error) = request_json(control.address(), &format!("POST /v1/topics/{path}"), body);
        assert!(actual == status && error["message"].as_str().unwrap().contains(message), "{body}: {error}");
    }
}

#[test]
fn large_records_are_truncated_on_request() {
    let (control, _server) = open();
    let at = control.address();
    let large = format!("{}end", "ü".repeat(400_000));
    for _ in 0..4 {
        post(at, "/v1/topics/t/records", &json!({ "key": "k", "value": large }));
    }
    post(
        at,
        "/v1/topics/t/records",
        &json!({ "value": "end", "headers": [{ "key": "h", "value": "123456" }] }),
    );
    post(at, "/v1/topics/t/records", &json!({ "key": "12345", "value": "end" }));
    let search = |body: Value| post(at, "/v1/topics/t/search", &body)["records"].as_array().unwrap().clone();

    let whole = search(json!({ "order": "oldest" }));
    assert_eq!(whole.len(), 3, "a page ends after 2 MiB");
    assert!(whole[0]["value"] == large && whole[0]["truncated"] == false);

    let records = search(json!({ "order": "oldest", "contains": "end", "truncate": 5 }));
    let truncated: Vec<_> = records.iter().map(|record| &record["truncated"]).collect();
    assert_eq!(truncated, [true, true, true, true, true, false]);
    let value = ["value", "value_base64", "value_size"].map(|field| &records[0][field]);
    assert_eq!(json!(value), json!(["üü", null, large.len()]));
    assert_eq!(records[4]["headers"][0]["value"], "12345");
}
