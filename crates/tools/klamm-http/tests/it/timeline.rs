//! Tests the timeline stream and the web UI endpoint.

use std::io::{BufRead as _, BufReader};

use klamm_tests::http;
use serde_json::Value;

use crate::lifecycle::{get, open, request_json};

#[test]
fn timeline_streams_an_entry_for_each_change() {
    let (control, _server) = open();
    let at = control.address();
    let stream = http::start_request(at, "GET /v1/timeline?follow=true&messages=true", "", b"").unwrap();
    let lines = BufReader::new(stream).lines().map(Result::unwrap);
    let mut entries = lines.skip_while(|line| !line.starts_with('{'));
    let mut next = |text: &str| -> Value {
        let found = entries.find(|line| line.contains(text)).unwrap();
        serde_json::from_str(&found).unwrap()
    };
    let found = next("Initial state");
    assert_eq!((&found["kind"], &found["state"]["partitions"][0]["name"]), (&"event".into(), &"t-0".into()));

    request_json(at, "POST /v1/steps", "producer p acks=all\nproduce p a b");
    let written = next("records to t-0");
    let leader = &written["state"]["partitions"][0]["leader"];
    let replicas = written["state"]["partitions"][0]["replicas"].as_array().unwrap();
    let leader_replica = replicas.iter().find(|replica| replica["broker"] == *leader).unwrap();
    assert_eq!(leader_replica["log"]["records"][0]["value"], "a");
    let messages = written["messages"].as_array().unwrap();
    let sent =
        messages.iter().find(|message| message["api"] == "Produce" && message["kind"] == "request").unwrap();
    assert_eq!((&sent["client"], &sent["to"]), (&"p".into(), leader));
    request_json(at, "POST /v1/steps", "crash 1");
    next("crashed");
}

#[test]
fn timeline_streams_events_while_the_time_stands_still() {
    let (control, _server) = open();
    let at = control.address();
    request_json(at, "POST /v1/clock/pause", "");
    let stream = http::start_request(at, "GET /v1/timeline?follow=true", "", b"").unwrap();
    let mut lines = BufReader::new(stream).lines().map(Result::unwrap);
    assert!(lines.any(|line| line.contains("Initial state")));
    for node in [1, 2] {
        request_json(at, "POST /v1/steps", &format!("crash {node}"));
        assert!(lines.any(|line| line.contains(&format!("Node {node} crashed"))));
    }
}

#[test]
fn root_serves_web_ui_restricted_to_same_origin() {
    let (control, _server) = open();
    let (head, body) = get(control.address(), "/");
    assert!(head.starts_with("HTTP/1.0 200") && head.contains("text/html"), "{head}");
    assert!(head.contains("connect-src 'self'") && head.contains("frame-ancestors 'none'"), "{head}");
    assert!(body.contains("\"engine\":\"served\""), "{body:.500}");
    assert!(!body.contains("connect-src 'none'"));
}
