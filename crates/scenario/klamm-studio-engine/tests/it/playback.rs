//! The playback of a step, and the lookup of an offset.

use klamm_studio_engine::Engine;
use serde_json::{Value, json};

use super::send_ok;

const TEXT: &str = r#"scenario a
topic t replicas="1,2"
topic other replicas="1,2"
producer p acks=all idempotence=#false
advance 1s
produce p a to=t-0
advance 1m
"#;

/// Returns each message of a step as its sender, its receiver and its first part.
fn messages(step: usize, partition: &str) -> Vec<Value> {
    let request = json!({ "op": "playback", "text": TEXT, "step": step, "partitions": [partition] });
    let playback = send_ok(&mut Engine::default(), request);
    let mut messages = Vec::new();
    for moment in playback["moments"].as_array().unwrap() {
        let message = &moment["message"];
        if !message.is_null() {
            messages.push(json!([message["from"], message["to"], message["parts"][0]]));
        }
    }
    messages
}

#[test]
fn second_fetch_commits_record_and_its_response_has_high_watermark() {
    let messages = messages(2, "t-0");
    let position = |kind: &str, field: &str, value: i64| {
        let is_match = |message: &Value| message[2]["kind"] == kind && message[2][field] == value;
        messages.iter().position(is_match).unwrap_or_else(|| panic!("no {kind}: {messages:#?}"))
    };
    let produce = position("produce", "acks", -1);
    let copy = position("fetch-result", "high_watermark", 0);
    let fetch = position("fetch", "offset", 1);
    let acknowledgement = position("produce-result", "offset", 0);
    assert!(produce < copy && copy < fetch && fetch < acknowledgement, "{messages:#?}");
    assert_eq!((&messages[copy][0], &messages[copy][1]), (&json!(1), &json!(2)));
    assert_eq!(messages[copy][2]["records"]["first"][0]["value"], "a");
}

#[test]
fn idle_fetches_and_other_partitions_are_left_out() {
    assert_eq!(messages(2, "other-0"), [] as [Value; 0]);
    assert_eq!(messages(3, "other-0"), [] as [Value; 0]);
}

#[test]
fn lookup_starts_at_last_index_entry_that_is_not_above_offset() {
    let mut engine = Engine::default();
    let text = "cluster brokers=1\ntopic t index.interval.bytes=200";
    let session = send_ok(&mut engine, json!({ "op": "open", "text": text }))["session"].take();
    let mut script = "producer p\nproduce p a b\nroll t-0\n".to_owned();
    for records in ["c d", "e f", "g h", "i j", "k l"] {
        script.extend(["produce p ", records, " batch=#true\n"]);
    }
    send_ok(&mut engine, json!({ "op": "play", "session": session, "text": script }));
    let mut look_up = |offset: i64| {
        let request =
            json!({ "op": "lookup", "session": session, "partition": "t-0", "broker": 1, "offset": offset });
        send_ok(&mut engine, request)["lookup"].take()
    };
    assert_eq!(look_up(1)["log_file"], "00000000000000000000.log");
    assert_eq!(look_up(12), Value::Null);
    for offset in 2..12 {
        let lookup = look_up(offset);
        assert_eq!(lookup["index_file"], "00000000000000000002.index");
        let index = lookup["index"].as_array().unwrap();
        assert!(!index.is_empty());
        let entry = index.iter().rfind(|entry| entry["offset"].as_i64().unwrap() <= offset);
        assert_eq!(lookup["position"], entry.map_or(0, |entry| entry["position"].as_u64().unwrap()));
        let batches = lookup["batches"].as_array().unwrap();
        assert_eq!(batches[0]["position"], lookup["position"]);
        assert_eq!(batches.last().unwrap()["first_offset"], offset / 2 * 2);
    }
}

/// Returns the playback of a scenario's last step for `t-0`.
fn last_step(steps: &str, subject: &str) -> Value {
    let text = format!("scenario a\ntopic t replicas=\"1,2\"\n{steps}");
    let mut engine = Engine::default();
    let report = send_ok(&mut engine, json!({ "op": "run", "name": "a.kdl", "text": text }));
    let step = report["runs"][0]["steps"].as_array().unwrap().len() - 1;
    send_ok(
        &mut engine,
        json!({ "op": "playback", "text": text, "step": step, "partitions": ["t-0"], "subject": subject }),
    )
}

#[test]
fn member_of_group_receives_responses() {
    let steps = "producer p\nconsumer m group=g reset=earliest\nproduce p a\nsubscribe m t\npoll m at-least=1 within=20s";
    let playback = last_step(steps, "groups");
    let moments = playback["moments"].as_array().unwrap();
    let is_for_member = |message: &&Value| message["client"] == "m" && message["kind"] == "response";
    let responses: Vec<&Value> =
        moments.iter().map(|moment| &moment["message"]).filter(is_for_member).collect();
    assert!(responses.iter().any(|message| message["api"] == "JoinGroup"), "{responses:#?}");
    assert!(responses.iter().any(|message| message["parts"][0]["records"]["first"][0]["value"] == "a"));
    assert_eq!(playback["subject"]["positions"], json!([{ "client": "m", "partition": "t-0", "offset": 1 }]));
}

#[test]
fn record_has_outcome_of_its_own_producers_next_marker() {
    let steps = "producer p transactional-id=p\nproducer q transactional-id=q\n\
        transaction p init; transaction q init\n\
        transaction p begin; produce p a; transaction q begin; produce q b\n\
        transaction q abort; advance 1s; transaction p commit; advance 1s\n\
        transaction p begin; produce p c";
    let playback = last_step(steps, "transactions");
    let records = playback["subject"]["records"].as_array().unwrap();
    let states: Vec<&str> =
        records.iter().rev().map(|record| record["transaction"].as_str().unwrap()).collect();
    assert_eq!(states, ["committed", "aborted", "aborted", "committed", "open"]);
}
