//! Captured network messages.

use klamm_wasm::Engine;
use serde_json::{Value, json};

use super::done;

/// Runs scripts in a cluster with 5 ms of link latency, and returns the captured messages.
fn film(texts: &[&str]) -> Vec<Value> {
    let mut engine = Engine::default();
    let head = "cluster latency=5ms\ntopic t\nproducer p acks=all\nconsumer c";
    let opened = done(&mut engine, json!({ "op": "open", "text": head, "steps": 2 }));
    assert!(opened.get("messages").is_none());
    let mut play = |text: &str| {
        let request = json!({ "op": "play", "session": opened["session"], "text": text, "messages": true });
        done(&mut engine, request)["messages"].as_array().unwrap().clone()
    };
    texts.iter().flat_map(|text| play(text)).collect()
}

/// Returns the messages of one kind between two endpoints. `null` is a client.
fn find<'a>(messages: &'a [Value], api: &str, says: &str, from: Value, to: Value) -> Vec<&'a Value> {
    let is = |message: &&Value| {
        (&message["api"], &message["says"]) == (&json!(api), &json!(says))
            && (&message["from"], &message["to"]) == (&from, &to)
    };
    messages.iter().filter(is).collect()
}

#[test]
fn a_record_travels_to_the_followers_and_its_answer_to_the_producer() {
    let messages = film(&["produce p a"]);
    let [asked] = find(&messages, "Produce", "request", json!(null), json!(1))[..] else {
        panic!("{messages:?}")
    };
    let [answered] = find(&messages, "Produce", "answer", json!(1), json!(null))[..] else {
        panic!("{messages:?}")
    };
    assert_eq!((&asked["client"], &answered["client"]), (&json!("p"), &json!("p")));
    let fetched = find(&messages, "Fetch", "answer", json!(1), json!(2));
    let travels =
        |message: &Value| message["arrives_ms"].as_f64().unwrap() - message["sent_ms"].as_f64().unwrap();
    assert!((travels(fetched[0]) - 5.0).abs() < 1e-6, "{}", fetched[0]);
    // A follower receives the record, and confirms it with its next fetch, before the producer gets
    // its response.
    assert!(fetched[0]["arrives_ms"].as_f64() < answered["sent_ms"].as_f64(), "{messages:?}");
}

#[test]
fn what_a_cut_link_holds_leaves_again_when_it_is_healed() {
    let messages = film(&["cut 1 2 as=cable\nadvance 1s", "heal cable\nadvance 1s"]);
    let answers = find(&messages, "Fetch", "answer", json!(1), json!(2));
    assert_eq!((&answers[0]["fate"], &answers[0]["arrives_ms"]), (&json!("held"), &json!(null)));
    assert_eq!((&answers[1]["fate"], &answers[1]["sent_ms"]), (&json!("arrives"), &json!(1_000.0)));
}
