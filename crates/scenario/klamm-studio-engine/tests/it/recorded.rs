//! Replaying recordings, and forking sessions from them.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use klamm_common::NodeId;
use klamm_studio_engine::Engine;
use klamm_world::Command;
use serde_json::{Value, json};

use super::recorder::Recorder;
use super::{send, send_ok};

fn replay(engine: &mut Engine, recording: &[u8]) -> Value {
    send_ok(engine, json!({ "op": "replay", "name": "a test", "recording": STANDARD.encode(recording) }))
}

/// Records twelve produced records, a crash of the leader and the election of a new one.
fn failover() -> Recorder {
    let mut recorder = Recorder::start();
    let values: Vec<_> = (0..12).map(|at| format!("r{at}")).collect();
    recorder.produce(1, &values.iter().map(String::as_bytes).collect::<Vec<_>>());
    recorder.advance_secs(1);
    recorder.command(Command::Crash(NodeId(1)));
    recorder.advance_secs(20);
    recorder
}

fn steps(run: &Value) -> &Vec<Value> {
    run["runs"][0]["steps"].as_array().unwrap()
}

fn at(run: &Value, text: &str) -> usize {
    let found = steps(run).iter().position(|entry| entry["text"].as_str().unwrap().contains(text));
    let texts: Vec<_> = steps(run).iter().map(|entry| &entry["text"]).collect();
    found.unwrap_or_else(|| panic!("no timeline entry contains {text:?}: {texts:#?}"))
}

#[test]
fn recording_is_summarized_in_short_timeline() {
    let run = replay(&mut Engine::default(), &failover().recording());
    assert_eq!(run["notes"], json!([]));
    assert_eq!(run["clients"], json!(["payments-app"]));
    let entries =
        ["The cluster is up", "created topic orders", "payments-app produced 12 records to orders-0"];
    let entries =
        [&entries[..], &["Node 1 crashed", "elected broker 2 as the leader", "End of recording"]].concat();
    let positions: Vec<_> = entries.iter().map(|text| at(&run, text)).collect();
    assert!(positions.is_sorted(), "{positions:?}");
    assert!(steps(&run).len() < 15, "{run:#}");

    let produced = &steps(&run)[positions[2]]["state"]["partitions"][0];
    assert_eq!((&produced["leader"], &produced["isr"]), (&json!(1), &json!([1, 2, 3])));
    let log = &produced["replicas"][0]["log"];
    assert_eq!((&log["high_watermark"], &log["records"][11]["value"]), (&json!(12), &json!("r11")));
    assert_eq!(steps(&run).last().unwrap()["state"]["partitions"][0]["leader"], 2);
}

#[test]
fn last_entry_includes_pending_client_activity() {
    let mut recorder = Recorder::start();
    recorder.produce(1, &[b"tea"]);
    recorder.advance(Duration::from_millis(20));
    let run = replay(&mut Engine::default(), &recorder.recording());
    let last = steps(&run).last().unwrap();
    assert_eq!(last["text"], "payments-app produced 1 record to orders-0. End of recording");
}

#[test]
fn session_can_be_forked_at_any_timeline_entry() {
    let mut engine = Engine::default();
    let run = replay(&mut engine, &failover().recording());
    let produced = at(&run, "produced 12 records");
    let fork = send_ok(&mut engine, json!({ "op": "fork", "step": produced, "messages": true }));
    assert_eq!(fork["state"], steps(&run)[produced]["state"]);
    let is_produce = |message: &&Value| message["api"] == "Produce" && message["client"] == "payments-app";
    assert_eq!(fork["messages"].as_array().unwrap().iter().filter(is_produce).count(), 2);

    // Broker 1 stays up, and broker 3 crashes instead.
    let text = "crash 3\nadvance 20s\nproducer p acks=all\nproduce p late";
    let played = send_ok(&mut engine, json!({ "op": "play", "session": fork["session"], "text": text }));
    assert_eq!(played["passed"], true, "{played:#}");
    let partition = &played["state"]["partitions"][0];
    assert_eq!((&partition["leader"], &partition["isr"]), (&json!(1), &json!([1, 2])));
    let log = &partition["replicas"][0]["log"];
    assert_eq!((&log["end"], &log["records"][12]["value"]), (&json!(13), &json!("late")));
    assert!(played["rows"][0]["at_ms"].as_f64() >= steps(&run)[produced]["at_ms"].as_f64());
    // The recorded run is unchanged.
    let again = send_ok(&mut engine, json!({ "op": "fork", "step": produced }));
    assert_eq!(again["state"], fork["state"]);
}

#[test]
fn truncated_or_diverging_recording_has_note() {
    let mut recorder = failover();
    let whole = recorder.recording();
    let cut = replay(&mut Engine::default(), &whole[..whole.len() - 5]);
    let notes = cut["notes"][0].as_str().unwrap();
    assert!(notes.contains("the recording is truncated"), "{notes}");
    assert!(at(&cut, "Node 1 crashed") > 0);

    recorder.write_bad_digest();
    let other = replay(&mut Engine::default(), &recorder.recording());
    let notes = other["notes"][0].as_str().unwrap();
    assert!(notes.starts_with("The replay diverges from the recorded run"), "{notes}");
}

#[test]
fn long_run_is_limited_to_400_entries_and_keeps_its_end() {
    let mut recorder = Recorder::start();
    for round in 0..400 {
        recorder.produce(1, &[format!("{round}").as_bytes()]);
        recorder.advance_secs(1);
    }
    recorder.produce(1, &[b"\0\0\0\x07order", b"\xff"]);
    recorder.advance_secs(1);
    let run = replay(&mut Engine::default(), &recorder.recording());
    assert!((200..=401).contains(&steps(&run).len()), "{}", steps(&run).len());
    let last = steps(&run).last().unwrap();
    let log = &last["state"]["partitions"][0]["replicas"][0]["log"];
    let records = log["records"].as_array().unwrap();
    assert_eq!((records.len(), &log["end"]), (50, &json!(402)));
    assert_eq!(
        (&records[48]["value"], &records[49]["value"]),
        (&json!(r"\x00\x00\x00\x07order"), &json!(r"\xff"))
    );
    let with_results =
        steps(&run).iter().filter(|entry| !entry["client_results"].as_array().unwrap().is_empty());
    assert!(with_results.count() > 100);
}

#[test]
fn invalid_recording_is_rejected() {
    let mut engine = Engine::default();
    let mut error_of = |op: Value| send(&mut engine, &op)["error"].as_str().unwrap().to_owned();
    let file = |bytes: &[u8]| json!({ "op": "replay", "name": "a", "recording": STANDARD.encode(bytes) });
    assert_eq!(error_of(file(b"scenario a")), "this is not a klamm recording");
    assert!(error_of(file(b"\x1f\x8bnonsense")).starts_with("cannot decompress the recording"));
    assert!(error_of(json!({ "op": "replay", "name": "a", "recording": "%" })).contains("not valid base64"));
    assert_eq!(
        error_of(json!({ "op": "fork", "step": 0 })),
        "no recording is loaded; load one with `replay`"
    );
}

#[test]
fn timeline_has_the_log_of_a_crashed_broker() {
    let run = replay(&mut Engine::default(), &super::recorder::lost_record().recording());
    let last = run["runs"][0]["steps"].as_array().unwrap().last().unwrap();
    assert_eq!(last["state"]["partitions"][0]["replicas"][0]["log"]["records"][1]["value"], "b");
}
