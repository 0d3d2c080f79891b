//! Captured network messages.

use klamm_studio_engine::Engine;
use serde_json::{Value, json};

use super::send_ok;

/// Runs scripts in a cluster with 5 ms of link latency, and returns the captured messages.
fn captured_messages(texts: &[&str]) -> Vec<Value> {
    let mut engine = Engine::default();
    let head = "cluster latency=5ms\ntopic t\nproducer p acks=all\nconsumer c";
    let opened = send_ok(&mut engine, json!({ "op": "open", "text": head, "steps": 2 }));
    assert!(opened.get("messages").is_none());
    let mut play = |text: &str| {
        let request = json!({ "op": "play", "session": opened["session"], "text": text, "messages": true });
        send_ok(&mut engine, request)["messages"].as_array().unwrap().clone()
    };
    texts.iter().flat_map(|text| play(text)).collect()
}

/// Returns the messages of one kind between two endpoints. `null` is a client.
fn find<'a>(messages: &'a [Value], api: &str, kind: &str, from: Value, to: Value) -> Vec<&'a Value> {
    let is = |message: &&Value| {
        (&message["api"], &message["kind"]) == (&json!(api), &json!(kind))
            && (&message["from"], &message["to"]) == (&from, &to)
    };
    messages.iter().filter(is).collect()
}

#[test]
fn produce_captures_request_replication_and_response() {
    let messages = captured_messages(&["produce p a"]);
    let [produce_request] = find(&messages, "Produce", "request", json!(null), json!(1))[..] else {
        panic!("{messages:?}")
    };
    let [produce_response] = find(&messages, "Produce", "response", json!(1), json!(null))[..] else {
        panic!("{messages:?}")
    };
    assert_eq!((&produce_request["client"], &produce_response["client"]), (&json!("p"), &json!("p")));
    let fetched = find(&messages, "Fetch", "response", json!(1), json!(2));
    let latency =
        |message: &Value| message["arrives_ms"].as_f64().unwrap() - message["sent_ms"].as_f64().unwrap();
    assert!((latency(fetched[0]) - 5.0).abs() < 1e-6, "{}", fetched[0]);
    // A follower receives the record, and confirms it with its next fetch, before the producer gets
    // its response.
    assert!(fetched[0]["arrives_ms"].as_f64() < produce_response["sent_ms"].as_f64(), "{messages:?}");
}

#[test]
fn messages_held_by_cut_link_are_resent_after_heal() {
    let messages = captured_messages(&["cut 1 2 as=cable\nadvance 1s", "heal cable\nadvance 1s"]);
    let responses = find(&messages, "Fetch", "response", json!(1), json!(2));
    assert_eq!((&responses[0]["delivery"], &responses[0]["arrives_ms"]), (&json!("held"), &json!(null)));
    assert_eq!((&responses[1]["delivery"], &responses[1]["sent_ms"]), (&json!("arrives"), &json!(1_000.0)));
}
