//! A data directory, a recording, a trace, an HTML report and a baseline file written by a6879925.
//!
//! The data directory has schemas in all three formats, an encoded record, a committed offset, and
//! a committed and an aborted transaction. The recording has `lose-ack`, `remove-leader`,
//! `stale-metadata`, `limit-api-version` and a request fault for one group. The trace and the
//! report are of the same run, and the report has a stub in place of the web UI. The baseline file
//! has the entries that explorations printed; `explore.rs` uses it.

use std::fs;

use klamm_server::{Extent, replay_run};

use crate::support::{klamm, succeed, unpack};
use crate::transcript;

#[test]
fn stored_files_keep_their_contents() {
    transcript::run("stored.txt");
}

#[test]
fn recording_replays_identically() {
    let replayed = replay_run(&unpack().path().join("run.rec"), Extent::All).unwrap();
    // `klamm_server` does not export `Fidelity`, so its variant cannot be named.
    assert_eq!(format!("{:?}", replayed.fidelity), "Same");
    assert_eq!(replayed.world.partition("orders", 0).unwrap().high_watermark(), Some(3));
}

#[test]
fn html_report_keeps_its_contents() {
    let dir = unpack();
    succeed(&mut klamm(dir.path(), "view report.html --output out.html"));
    let [report, output] =
        ["report.html", "out.html"].map(|name| fs::read_to_string(dir.path().join(name)).unwrap());
    let recording = report.split_once(r#"id="part-recording">"#).unwrap().1.split_once('<').unwrap().0;
    for content in ["order_is_written_once", "the order was written twice", "test_orders.py", recording] {
        assert!(output.contains(content), "the output lacks {content}");
    }
}
