//! A data directory, a recording and an HTML report written by e4c3aaea.
//!
//! The data directory has schemas in all three formats, a reference, a context, both kinds of
//! deletion, compatibility levels, a mode and an encoded record. The recording has schemas, an
//! encoded record, `lose-ack`, a Schema Registry fault, inserted records, `add-broker` and
//! `fail-over`. The report is of the same run, with a stub in place of the web UI.

use std::fs;

use klamm_server::{Extent, replay_run};
use serde_json::{Value, json};

use crate::support::{Server, klamm, succeed, unpack};
use crate::transcript;

#[test]
fn stored_files_keep_their_contents() {
    transcript::run("stored.txt");
}

#[test]
fn schema_journal_keeps_registry_state_and_accepts_changes() {
    let dir = unpack();
    let server = Server::start(dir.path(), "serve --brokers 1 --data-dir data --schema-registry 0");
    let url = |path: &str| format!("{}{path}", server.ready["schema_registry"].as_str().unwrap());
    let send = |request: minreq::Request| {
        serde_json::from_slice::<Value>(request.with_timeout(120).send().unwrap().as_bytes()).unwrap()
    };
    for (path, field, expected) in [
        ("/config", "compatibilityLevel", json!("FORWARD")),
        ("/config/orders-value", "compatibilityLevel", json!("FULL")),
        ("/mode/notes-value", "mode", json!("READONLY")),
        ("/schemas/ids/6", "schema", json!("\"string\"")),
        ("/schemas/ids/7", "error_code", json!(40403)),
        ("/subjects/:.test:orders/versions/1", "schema", json!("\"long\"")),
    ] {
        assert_eq!(send(minreq::get(url(path)))[field], expected, "{path}");
    }
    let register =
        minreq::post(url("/subjects/new/versions")).with_header("Content-Type", "application/json");
    assert_eq!(send(register.with_body(json!({ "schema": "\"boolean\"" }).to_string()))["id"], 8);
}

#[test]
fn recording_replays_identically() {
    let replayed = replay_run(&unpack().path().join("run.rec"), Extent::All).unwrap();
    // `klamm_server` does not export `Fidelity`, so its variant cannot be named.
    assert_eq!(format!("{:?}", replayed.fidelity), "Same");
    assert!(replayed.world.has_schema_registry());
}

#[test]
fn html_report_keeps_its_contents() {
    let dir = unpack();
    succeed(&mut klamm(dir.path(), "view report.html --output out.html"));
    let [report, output] =
        ["report.html", "out.html"].map(|name| fs::read_to_string(dir.path().join(name)).unwrap());
    let recording = report.split_once(r#""recording":""#).unwrap().1.split_once('"').unwrap().0;
    for content in
        ["order_is_written_once", "the order was written twice", "test_orders.py", "orders-value", recording]
    {
        assert!(output.contains(content), "the output lacks {content}");
    }
}
