//! New routes, request fields, response fields and error names of the control API.

use std::io::{BufRead as _, BufReader};

use serde_json::Value;

use crate::support::Server;
use crate::transcript;

#[test]
fn control_api_is_compatible() {
    transcript::run("http.txt");
}

#[test]
fn timeline_streams_messages_with_standard_field_names() {
    let dir = tempfile::tempdir().unwrap();
    let server = Server::start(dir.path(), "serve --brokers 1 --http 0");
    let url = |path: &str| format!("{}/v1/{path}", server.ready["http"].as_str().unwrap());
    let timeline =
        minreq::get(url("timeline?follow=true&messages=true")).with_timeout(60).send_lazy().unwrap();
    minreq::post(url("topics")).with_body(r#"{"name":"orders"}"#).send().unwrap();
    let entries = BufReader::with_capacity(1, timeline)
        .lines()
        .map(|line| serde_json::from_str::<Value>(&line.unwrap()).unwrap());
    let mut messages = entries.flat_map(|entry| entry["messages"].as_array().cloned().unwrap_or_default());
    assert!(messages.find(|message| message["kind"] == "response").unwrap()["delivery"].is_string());
}
