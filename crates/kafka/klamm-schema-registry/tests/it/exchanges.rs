//! Replays the HTTP exchanges that were observed with Confluent Schema Registry 8.3.1.
//!
//! The requests were written for this project. Each session starts with an empty registry. The
//! responses were saved without their messages and timestamps.

use klamm_schema_registry::Request;
use serde_json::{Value, json};

use crate::harness::Harness;

/// The exchanges that differ on purpose, with klamm's error code. `differences.md` lists them.
const DIFFERENCES: [(&str, &str, u32); 3] = [
    ("metadata, compatibility groups and aliases", "POST /subjects/ruled/versions", 42205),
    ("metadata, compatibility groups and aliases", "POST /subjects/misruled/versions", 42205),
    ("metadata, compatibility groups and aliases", "PUT /config/misruled", 42205),
];

#[test]
fn responses_match_confluent() {
    replay(false);
}

#[test]
fn responses_match_confluent_with_a_restart_before_each_request() {
    replay(true);
}

fn replay(restarts: bool) {
    let sessions: Vec<Value> = serde_json::from_str(include_str!("../data/exchanges.json")).expect("JSON");
    let (mut matching, mut failures) = (0, Vec::new());
    for session in &sessions {
        let (name, mut harness) = (text(&session["session"]), Harness::default());
        harness.restarts = restarts;
        for (index, step) in session["steps"].as_array().expect("steps").iter().enumerate() {
            let line = format!("{} {}", text(&step["method"]), text(&step["path"]));
            let difference = DIFFERENCES.iter().find(|it| (it.0, it.1) == (name, &line));
            let expected = match difference {
                Some((.., code)) => json!([code / 100, {"error_code": code}]),
                None if step["response_text"].is_string() => json!([step["status"], step["response_text"]]),
                None => json!([step["status"], step["response"]]),
            };
            let actual = exchange(&mut harness, step);
            if actual != expected {
                failures.push(format!(
                    "{name}, step {index}: {line}\n  expected {expected}\n  actual   {actual}"
                ));
            } else if difference.is_none() {
                matching += 1;
            }
        }
        harness.assert_recoverable();
    }
    assert!(failures.is_empty(), "{} exchanges differ:\n{}", failures.len(), failures.join("\n"));
    assert_eq!(matching, 465 - DIFFERENCES.len());
}

/// Sends a step's request, and returns the status and the body.
fn exchange(harness: &mut Harness, step: &Value) -> Value {
    let body = match &step["body"] {
        Value::Null => step["raw_body"].as_str().unwrap_or_default().to_owned(),
        body => body.to_string(),
    };
    let mut request = Request::new(text(&step["method"]), text(&step["path"]))
        .with_header("Content-Type", "application/vnd.schemaregistry.v1+json")
        .with_body(body.as_bytes());
    for (name, value) in step["headers"].as_object().into_iter().flatten() {
        request = request.with_header(name, text(value));
    }
    let response = harness.handle(&request);
    let mut body = match serde_json::from_str(&response.body) {
        _ if response.body.is_empty() => Value::Null,
        Ok(body) if step.get("response_text").is_none() => body,
        _ => Value::String(response.body),
    };
    remove_unsaved(&mut body);
    json!([response.status, body])
}

fn remove_unsaved(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(remove_unsaved),
        Value::Object(members) => members.retain(|name, _| !["message", "messages", "ts"].contains(&&**name)),
        _ => {}
    }
}

fn text(value: &Value) -> &str {
    value.as_str().expect("a string")
}
