//! Tests the engine through its JSON API, as the web UI uses it.
#![expect(clippy::unwrap_used, reason = "a panic in a helper fails the test")]

mod film;
mod moment;
mod play;
mod recorded;
mod recorder;
mod texts;
mod wrong;

use klamm_wasm::Engine;
use serde_json::{Value, json};

/// A lesson with clients, a fault and expectations.
const LESSON: &str = include_str!("../../../../scenarios/acks/ACK-02-acks-1-lost-on-failover.kdl");

fn ask(engine: &mut Engine, request: &Value) -> Value {
    serde_json::from_str(&engine.ask(&request.to_string())).unwrap()
}

/// Like [`ask`], but the response must not be an error.
fn done(engine: &mut Engine, request: Value) -> Value {
    let answer = ask(engine, &request);
    assert!(answer.get("error").is_none(), "{request}: {answer}");
    answer
}

#[test]
fn a_scenario_is_told_as_the_command_tells_it() {
    let request = json!({ "op": "run", "name": "lesson.kdl", "text": LESSON });
    let reports = klamm_scenario::run("lesson.kdl", LESSON, klamm_scenario::Options::default()).unwrap();
    let expected = klamm_scenario::report::json::render(&reports).to_string();
    assert_eq!(Engine::default().ask(&request.to_string()), expected);
}

#[test]
fn another_seed_makes_another_run() {
    let mut engine = Engine::default();
    let mut run =
        |seed: Value| done(&mut engine, json!({ "op": "run", "name": "a", "text": LESSON, "seed": seed }));
    let (first, again, other) = (run(json!(7)), run(json!(7)), run(json!(8)));
    assert_eq!(first, again);
    assert_ne!(first["runs"][0]["steps"], other["runs"][0]["steps"]);
}

#[test]
fn every_word_says_what_it_takes() {
    let words = done(&mut Engine::default(), json!({ "op": "words" }));
    let words = words["words"].as_array().unwrap();
    let find = |name: &str| words.iter().find(|word| word["name"] == name).unwrap();
    let crash = find("crash");
    assert_eq!((&crash["place"], &crash["live"]), (&json!("step"), &json!(true)));
    assert_eq!(crash["args"][0]["kind"], "node");
    assert_eq!(find("cluster")["live"], false);
    assert!(words.iter().all(|word| !word["doc"].as_str().unwrap().is_empty()));
}
