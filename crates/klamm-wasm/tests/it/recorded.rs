//! Replaying recordings, and forking sessions from them.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use klamm_node::NodeId;
use klamm_wasm::Engine;
use klamm_world::Command;
use serde_json::{Value, json};

use super::recorder::Recorder;
use super::{ask, done};

fn replay(engine: &mut Engine, recording: &[u8]) -> Value {
    done(engine, json!({ "op": "replay", "name": "a test", "recording": STANDARD.encode(recording) }))
}

/// Records twelve produced records, a crash of the leader and the election of a new one.
fn failover() -> Recorder {
    let mut recorder = Recorder::start();
    let values: Vec<_> = (0..12).map(|at| format!("r{at}")).collect();
    recorder.produce(1, &values.iter().map(String::as_bytes).collect::<Vec<_>>());
    recorder.pass(1);
    recorder.command(Command::Crash(NodeId(1)));
    recorder.pass(20);
    recorder
}

fn steps(run: &Value) -> &Vec<Value> {
    run["runs"][0]["steps"].as_array().unwrap()
}

fn at(run: &Value, text: &str) -> usize {
    let found = steps(run).iter().position(|row| row["text"].as_str().unwrap().contains(text));
    let texts: Vec<_> = steps(run).iter().map(|row| &row["text"]).collect();
    found.unwrap_or_else(|| panic!("no timeline entry contains {text:?}: {texts:#?}"))
}

#[test]
fn a_run_is_told_in_a_few_rows() {
    let run = replay(&mut Engine::default(), &failover().recording());
    assert_eq!(run["notes"], json!([]));
    assert_eq!(run["clients"], json!(["payments-app"]));
    let rows = ["The cluster is up", "created topic orders", "payments-app produced 12 records to orders-0"];
    let rows = [&rows[..], &["was killed", "named broker 2 the leader", "End of recording"]].concat();
    let places: Vec<_> = rows.iter().map(|text| at(&run, text)).collect();
    assert!(places.is_sorted(), "{places:?}");
    assert!(steps(&run).len() < 15, "{run:#}");

    let produced = &steps(&run)[places[2]]["state"]["partitions"][0];
    assert_eq!((&produced["leader"], &produced["isr"]), (&json!(1), &json!([1, 2, 3])));
    let log = &produced["replicas"][0]["log"];
    assert_eq!((&log["high_watermark"], &log["records"][11]["value"]), (&json!(12), &json!("r11")));
    assert_eq!(steps(&run).last().unwrap()["state"]["partitions"][0]["leader"], 2);
}

#[test]
fn the_last_row_tells_what_clients_did_just_before() {
    let mut recorder = Recorder::start();
    recorder.produce(1, &[b"tea"]);
    recorder.pass_for(Duration::from_millis(20));
    let run = replay(&mut Engine::default(), &recorder.recording());
    let last = steps(&run).last().unwrap();
    assert_eq!(last["text"], "payments-app produced 1 record to orders-0. End of recording");
}

#[test]
fn another_future_begins_at_any_row() {
    let mut engine = Engine::default();
    let run = replay(&mut engine, &failover().recording());
    let produced = at(&run, "produced 12 records");
    let fork = done(&mut engine, json!({ "op": "fork", "step": produced, "messages": true }));
    assert_eq!(fork["state"], steps(&run)[produced]["state"]);
    let is_produce = |message: &&Value| message["api"] == "Produce" && message["client"] == "payments-app";
    assert_eq!(fork["messages"].as_array().unwrap().iter().filter(is_produce).count(), 2);

    // Broker 1 stays up, and broker 3 crashes instead.
    let text = "crash 3\nadvance 20s\nproducer p acks=all\nproduce p late";
    let played = done(&mut engine, json!({ "op": "play", "session": fork["session"], "text": text }));
    assert_eq!(played["held"], true, "{played:#}");
    let partition = &played["state"]["partitions"][0];
    assert_eq!((&partition["leader"], &partition["isr"]), (&json!(1), &json!([1, 2])));
    let log = &partition["replicas"][0]["log"];
    assert_eq!((&log["end"], &log["records"][12]["value"]), (&json!(13), &json!("late")));
    assert!(played["rows"][0]["at_ms"].as_f64() >= steps(&run)[produced]["at_ms"].as_f64());
    // The recorded run is unchanged.
    let again = done(&mut engine, json!({ "op": "fork", "step": produced }));
    assert_eq!(again["state"], fork["state"]);
}

#[test]
fn what_is_not_whole_or_not_the_same_says_so() {
    let mut recorder = failover();
    let whole = recorder.recording();
    let cut = replay(&mut Engine::default(), &whole[..whole.len() - 5]);
    let notes = cut["notes"][0].as_str().unwrap();
    assert!(notes.contains("the recording is cut short"), "{notes}");
    assert!(at(&cut, "was killed") > 0);

    recorder.lie();
    let other = replay(&mut Engine::default(), &recorder.recording());
    let notes = other["notes"][0].as_str().unwrap();
    assert!(notes.starts_with("This is not the run that was recorded"), "{notes}");
}

#[test]
fn a_long_run_is_told_in_some_hundred_rows_and_its_end_in_full() {
    let mut recorder = Recorder::start();
    for round in 0..400 {
        recorder.produce(1, &[format!("{round}").as_bytes()]);
        recorder.pass(1);
    }
    recorder.produce(1, &[b"\0\0\0\x07order", b"\xff"]);
    recorder.pass(1);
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
    let told = steps(&run).iter().filter(|row| !row["told"].as_array().unwrap().is_empty());
    assert!(told.count() > 100);
}

#[test]
fn what_is_no_recording_is_refused() {
    let mut engine = Engine::default();
    let mut refused = |op: Value| ask(&mut engine, &op)["error"].as_str().unwrap().to_owned();
    let file = |bytes: &[u8]| json!({ "op": "replay", "name": "a", "recording": STANDARD.encode(bytes) });
    assert_eq!(refused(file(b"scenario a")), "this is not a klamm recording");
    assert!(refused(file(b"\x1f\x8bnonsense")).starts_with("cannot decompress the recording"));
    assert!(refused(json!({ "op": "replay", "name": "a", "recording": "%" })).contains("not valid base64"));
    assert_eq!(refused(json!({ "op": "fork", "step": 0 })), "no recording is loaded; load one with `replay`");
}
