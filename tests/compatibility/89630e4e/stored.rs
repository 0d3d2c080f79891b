//! A data directory, recordings, a trace, an HTML report and a baseline file written by 89630e4e.
//!
//! | File | Contents |
//! |---|---|
//! | `data` | A transaction that timed out, a committed one, a committed offset and a compacted log |
//! | `faults.rec` | The faults that this release corrected or added, and `recreate-topic` |
//! | `compact.rec` | `compact` with an expired tombstone, and with followers whose high watermark lags |
//! | `transactions.rec` | Transactions of KafkaJS that time out or get an injected `PRODUCER_FENCED` |
//! | `run.trace` | The run of `faults.rec` |
//! | `report.html` | The start of that run, without the web UI |
//! | `baseline.txt` | The entry that an exploration printed; `cli-explore.txt` uses it |

use std::fs;

use klamm::NodeId;
use klamm::state::World;
use klamm_server::{Extent, replay_run};

use crate::support::{klamm, succeed, unpack};
use crate::transcript;

/// Replays a recording, and requires that it matches the recorded run.
fn replay(name: &str) -> World {
    let replayed = replay_run(&unpack().path().join(name), Extent::All).unwrap();
    // `klamm_server` does not export `Fidelity`, so its variant cannot be named.
    assert_eq!(format!("{:?}", replayed.fidelity), "Same");
    replayed.world
}

/// Returns the offsets in each broker's log of a topic's first partition.
fn offsets(world: &World, topic: &str) -> [Vec<i64>; 3] {
    [1, 2, 3].map(|broker| {
        let records = world.records(NodeId(broker), topic, 0, 0, usize::MAX).unwrap();
        records.iter().map(|record| record.offset).collect()
    })
}

#[test]
fn stored_files_keep_their_contents() {
    transcript::run("stored.txt");
}

#[test]
fn corrected_faults_replay_identically() {
    assert_eq!(offsets(&replay("faults.rec"), "orders"), [[0, 1, 2, 3, 4]; 3]);
}

#[test]
fn forced_compaction_replays_identically() {
    let world = replay("compact.rec");
    // In this release, `compact` kept the tombstone at offset 1 of `t`, and skipped the followers
    // of `u`.
    assert_eq!(offsets(&world, "t"), [[1, 2]; 3]);
    assert_eq!(offsets(&world, "u"), [vec![0, 1], vec![0, 1], vec![1]]);
}

#[test]
fn transaction_faults_replay_identically() {
    assert_eq!(replay("transactions.rec").partition("t", 0).unwrap().high_watermark(), Some(18));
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
