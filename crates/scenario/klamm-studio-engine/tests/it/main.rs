//! Tests the engine through its JSON API, as the web UI uses it.
#![expect(clippy::unwrap_used, reason = "a panic in a helper fails the test")]

mod errors;
mod messages;
mod playback;
mod recorded;
#[path = "../../../../diagnosis/klamm-diagnosis/tests/it/report/recorder.rs"]
mod recorder;
mod scripts;
mod session;
mod step_details;

use klamm_studio_engine::Engine;
use serde_json::{Value, json};

/// A lesson with clients, a fault and expectations.
const LESSON: &str = include_str!("../../../../../scenarios/acks/ACK-02-acks-1-lost-on-failover.kdl");

fn send(engine: &mut Engine, request: &Value) -> Value {
    serde_json::from_str(&engine.handle(&request.to_string())).unwrap()
}

/// Like [`send`], but the response must not be an error.
fn send_ok(engine: &mut Engine, request: Value) -> Value {
    let response = send(engine, &request);
    assert!(response.get("error").is_none(), "{request}: {response}");
    response
}

#[test]
fn run_response_matches_cli_json_output() {
    let request = json!({ "op": "run", "name": "lesson.kdl", "text": LESSON });
    let reports = klamm_scenario::run("lesson.kdl", LESSON, klamm_scenario::Options::default()).unwrap();
    let expected = klamm_scenario::report::json::render(&reports).to_string();
    assert_eq!(Engine::default().handle(&request.to_string()), expected);
}

#[test]
fn different_seed_gives_different_run() {
    let mut engine = Engine::default();
    let mut run =
        |seed: Value| send_ok(&mut engine, json!({ "op": "run", "name": "a", "text": LESSON, "seed": seed }));
    let (first, again, other) = (run(json!(7)), run(json!(7)), run(json!(8)));
    assert_eq!(first, again);
    assert_ne!(first["runs"][0]["steps"], other["runs"][0]["steps"]);
}

#[test]
fn grammar_describes_every_keyword() {
    let words = send_ok(&mut Engine::default(), json!({ "op": "words" }));
    let words = words["words"].as_array().unwrap();
    let find = |name: &str| words.iter().find(|word| word["name"] == name).unwrap();
    let crash = find("crash");
    assert_eq!((&crash["place"], &crash["live"]), (&json!("step"), &json!(true)));
    assert_eq!(crash["args"][0]["kind"], "node");
    assert_eq!(find("cluster")["live"], false);
    assert!(words.iter().all(|word| !word["doc"].as_str().unwrap().is_empty()));
}
