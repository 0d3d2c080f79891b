//! Interactive sessions.

use klamm_studio_engine::Engine;
use serde_json::{Value, json};

use super::{LESSON, send, send_ok};

const HEAD: &str = "cluster brokers=3\ntopic t replicas=\"1,2,3\"\n";
const SCRIPTS: [&str; 4] = [
    "producer p acks=all\nproduce p a b",
    "crash 1",
    "advance 20s\nproduce p c",
    "start 1\nsettle\nexpect {\n    partition t-0 leader=2\n}",
];

fn open(engine: &mut Engine, text: &str) -> Value {
    send_ok(engine, json!({ "op": "open", "text": text }))
}

fn play(engine: &mut Engine, session: &Value, text: &str) -> Value {
    send_ok(engine, json!({ "op": "play", "session": session, "text": text }))
}

/// Returns the entries without their line numbers, which are relative to different scripts.
fn entries<'a>(entries: impl IntoIterator<Item = &'a Value>) -> Vec<Value> {
    let without_line = |entry: &Value| {
        let mut entry = entry.clone();
        entry.as_object_mut().unwrap().remove("line");
        entry
    };
    entries.into_iter().map(without_line).collect()
}

#[test]
fn session_steps_match_equivalent_scenario_run() {
    let mut engine = Engine::default();
    let session = open(&mut engine, HEAD)["session"].take();
    let mut played = Vec::new();
    for text in SCRIPTS {
        let response = play(&mut engine, &session, text);
        assert_eq!(response["passed"], true, "{response}");
        assert_eq!(response["passed"], true, "{response}");
        played.extend(response["rows"].as_array().unwrap().clone());
    }
    let text = format!("scenario played\n{HEAD}{}", SCRIPTS.join("\n"));
    let run = send_ok(&mut engine, json!({ "op": "run", "name": "played", "text": text }));
    assert_eq!(entries(&played), entries(run["runs"][0]["steps"].as_array().unwrap()));
}

#[test]
fn session_can_be_opened_after_any_step() {
    let mut engine = Engine::default();
    let run = send_ok(&mut engine, json!({ "op": "run", "name": "lesson", "text": LESSON }));
    let steps = run["runs"][0]["steps"].as_array().unwrap();
    for at in 0..=steps.len() {
        let opened =
            send_ok(&mut engine, json!({ "op": "open", "text": LESSON, "name": "lesson", "steps": at }));
        assert_eq!(opened["rows"].as_array().unwrap(), &steps[..at]);
        if let Some(last) = at.checked_sub(1) {
            assert_eq!(opened["state"], steps[last]["state"]);
        }
    }
}

#[test]
fn snapshot_includes_records_of_each_replica() {
    let mut engine = Engine::default();
    let session = open(&mut engine, HEAD)["session"].take();
    play(&mut engine, &session, "producer p acks=all\nproduce p a b\ncrash 3\nadvance 20s");
    let snapshot = send_ok(&mut engine, json!({ "op": "look", "session": session }));
    let node = |id: i32| {
        let nodes = snapshot["cluster"]["nodes"].as_array().unwrap();
        nodes.iter().find(|node| node["id"] == id).unwrap()
    };
    assert_eq!((&node(1)["state"], &node(3)["state"]), (&json!("up"), &json!("down")));
    assert_eq!(snapshot["at_ms"], 20_000.0);
    let partition = &snapshot["topics"][0]["partitions"][0];
    assert_eq!((&partition["isr"], &partition["high_watermark"]), (&json!([1, 2]), &json!(2)));
    let logs = partition["logs"].as_array().unwrap();
    assert_eq!(logs.len(), 2);
    for log in logs {
        let values: Vec<_> =
            log["records"].as_array().unwrap().iter().map(|record| &record["value"]).collect();
        assert_eq!(values, ["a", "b"]);
        assert_eq!(log["last_stable_offset"], 2);
    }
}

#[test]
fn why_explains_partition_state() {
    let mut engine = Engine::default();
    let text =
        "topic t replicas=\"1,2\"\nproducer p\nproduce p a\nsettle\nhold-fetches 2\nadvance 1s\nsend p b";
    let session = &send_ok(&mut engine, json!({ "op": "open", "text": text, "steps": 99 }))["session"];
    let mut why = |question: Value| {
        let mut request = json!({ "op": "why", "session": session });
        request.as_object_mut().unwrap().extend(question.as_object().unwrap().clone());
        send(&mut engine, &request)
    };
    let explanation = why(json!({ "partition": "t-0", "about": "high-watermark" }));
    let first = explanation["sentences"][0]["text"].as_str().unwrap();
    assert!(
        first.contains("replica 2, which is in the ISR, has not replicated offset 1 yet"),
        "{explanation}"
    );
    assert_eq!(why(json!({ "partition": "t-0" })), explanation);
    for (question, expected) in [
        (json!({ "partition": "t-7" }), "has no partition or group \"t-7\"; use `look`"),
        (json!({ "partition": "t" }), "expected a name such as orders-0"),
        (json!({}), "either `partition` or `group`"),
    ] {
        let explanation = why(question);
        assert!(explanation["error"].as_str().unwrap().contains(expected), "{explanation}");
    }
}

#[test]
fn snapshot_has_the_lag_without_deleted_records() {
    let mut engine = Engine::default();
    let session = open(&mut engine, "topic t")["session"].take();
    play(&mut engine, &session, "producer p\nconsumer m group=g");
    play(&mut engine, &session, "produce p a b c\ncommit m t-0 offset=0\ndelete-records t-0 before=2");
    let snapshot = send_ok(&mut engine, json!({ "op": "look", "session": session }));
    assert_eq!(snapshot["groups"][0]["lags"], json!([{ "topic": "t", "partition": 0, "remaining": 1 }]));
}
