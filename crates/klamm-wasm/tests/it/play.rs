//! Interactive sessions.

use klamm_wasm::Engine;
use serde_json::{Value, json};

use super::{LESSON, ask, done};

const HEAD: &str = "cluster brokers=3\ntopic t replicas=\"1,2,3\"\n";
const TEXTS: [&str; 4] = [
    "producer p acks=all\nproduce p a b",
    "crash 1",
    "advance 20s\nproduce p c",
    "start 1\nsettle\nexpect {\n    partition t-0 leader=2\n}",
];

fn open(engine: &mut Engine, text: &str) -> Value {
    done(engine, json!({ "op": "open", "text": text }))
}

fn play(engine: &mut Engine, session: &Value, text: &str) -> Value {
    done(engine, json!({ "op": "play", "session": session, "text": text }))
}

/// Returns the entries without their line numbers, which are relative to different scripts.
fn rows<'a>(rows: impl IntoIterator<Item = &'a Value>) -> Vec<Value> {
    let without_line = |row: &Value| {
        let mut row = row.clone();
        row.as_object_mut().unwrap().remove("line");
        row
    };
    rows.into_iter().map(without_line).collect()
}

#[test]
fn what_was_played_is_a_scenario_that_runs_alike() {
    let mut engine = Engine::default();
    let session = open(&mut engine, HEAD)["session"].take();
    let mut played = Vec::new();
    for text in TEXTS {
        let answer = play(&mut engine, &session, text);
        assert_eq!(answer["held"], true, "{answer}");
        played.extend(answer["rows"].as_array().unwrap().clone());
    }
    let text = format!("scenario played\n{HEAD}{}", TEXTS.join("\n"));
    let run = done(&mut engine, json!({ "op": "run", "name": "played", "text": text }));
    assert_eq!(rows(&played), rows(run["runs"][0]["steps"].as_array().unwrap()));
}

#[test]
fn a_lesson_is_taken_over_after_any_step() {
    let mut engine = Engine::default();
    let run = done(&mut engine, json!({ "op": "run", "name": "lesson", "text": LESSON }));
    let steps = run["runs"][0]["steps"].as_array().unwrap();
    for at in 0..=steps.len() {
        let opened =
            done(&mut engine, json!({ "op": "open", "text": LESSON, "name": "lesson", "steps": at }));
        assert_eq!(opened["rows"].as_array().unwrap(), &steps[..at]);
        if let Some(last) = at.checked_sub(1) {
            assert_eq!(opened["state"], steps[last]["state"]);
        }
    }
}

#[test]
fn going_back_is_exact_and_the_old_future_stays() {
    let mut engine = Engine::default();
    let session = open(&mut engine, HEAD)["session"].take();
    let answers: Vec<_> = TEXTS.iter().map(|text| play(&mut engine, &session, text)).collect();
    let end = done(&mut engine, json!({ "op": "look", "session": session }));

    let back = done(&mut engine, json!({ "op": "back", "session": session, "to": 2 }));
    assert_eq!((&back["state"], &back["texts"]), (&answers[1]["state"], &json!(2)));
    assert_ne!(back["session"], session);
    // The same steps give the same result, and different steps a different one.
    assert_eq!(play(&mut engine, &back["session"], TEXTS[2]), answers[2]);
    let other = done(&mut engine, json!({ "op": "back", "session": session, "to": 2 }));
    assert_ne!(play(&mut engine, &other["session"], "start 1\nadvance 1s"), answers[2]);
    assert_eq!(done(&mut engine, json!({ "op": "look", "session": session })), end);
}

#[test]
fn a_look_shows_what_each_replica_has() {
    let mut engine = Engine::default();
    let session = open(&mut engine, HEAD)["session"].take();
    play(&mut engine, &session, "producer p acks=all\nproduce p a b\ncrash 3\nadvance 20s");
    let seen = done(&mut engine, json!({ "op": "look", "session": session }));
    let node = |id: i32| {
        let nodes = seen["cluster"]["nodes"].as_array().unwrap();
        nodes.iter().find(|node| node["id"] == id).unwrap()
    };
    assert_eq!((&node(1)["state"], &node(3)["state"]), (&json!("up"), &json!("down")));
    assert_eq!(seen["at_ms"], 20_000.0);
    let partition = &seen["topics"][0]["partitions"][0];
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
fn the_trace_goes_on_where_it_was_left() {
    let mut engine = Engine::default();
    let session = open(&mut engine, HEAD)["session"].take();
    let mut trace = |after: &Value| {
        done(&mut engine, json!({ "op": "trace", "session": session, "after": after }))["events"].take()
    };
    let before = trace(&json!(0));
    let last = before.as_array().unwrap().last().unwrap()["id"].clone();
    assert_eq!(trace(&last), json!([]));
    play(&mut engine, &session, "crash 1\nadvance 20s");
    let after = done(&mut engine, json!({ "op": "trace", "session": session, "after": last }));
    let mut kinds = after["events"].as_array().unwrap().iter().map(|event| event["kind"].as_str().unwrap());
    assert!(kinds.any(|kind| kind == "LeaderElected"), "{after}");
}

#[test]
fn it_says_why_things_are_so() {
    let mut engine = Engine::default();
    let text =
        "topic t replicas=\"1,2\"\nproducer p\nproduce p a\nsettle\nhold-fetches 2\nadvance 1s\nsend p b";
    let session = &done(&mut engine, json!({ "op": "open", "text": text, "steps": 99 }))["session"];
    let mut why = |question: Value| {
        let mut request = json!({ "op": "why", "session": session });
        request.as_object_mut().unwrap().extend(question.as_object().unwrap().clone());
        ask(&mut engine, &request)
    };
    let told = why(json!({ "partition": "t-0", "about": "high-watermark" }));
    let first = told["sentences"][0]["text"].as_str().unwrap();
    assert!(first.contains("replica 2, which is in the ISR, has no record from offset 1 on"), "{told}");
    assert_eq!(why(json!({ "partition": "t-0" })), told);
    for (question, wrong) in [
        (json!({ "partition": "t-7" }), "has no partition or group \"t-7\"; use `look`"),
        (json!({ "partition": "t" }), "expected a name such as orders-0"),
        (json!({}), "either `partition` or `group`"),
    ] {
        let told = why(question);
        assert!(told["error"].as_str().unwrap().contains(wrong), "{told}");
    }
}
