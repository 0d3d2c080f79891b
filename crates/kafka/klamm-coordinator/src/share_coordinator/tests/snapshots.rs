//! Snapshots and the pruning of redundant records.

use klamm_wire::ErrorCode;

use super::harness::{Harness, write};
use crate::host::CoordinatorEvent;
use crate::share_coordinator::request::ShareStateRequest;
use crate::testing::{s, topic_id};

/// The interval of pruning and of cold partition snapshots, in milliseconds.
const INTERVAL_MS: u64 = 300_000;

const CONFIG: [(&str, &str); 1] = [("share.coordinator.snapshot.update.records.per.snapshot", "2")];

#[test]
fn snapshot_follows_configured_updates_and_older_records_are_pruned() {
    let mut h = Harness::on_log(&CONFIG, Vec::new());
    h.initialize(1);
    h.advance(INTERVAL_MS - 1);
    for start in 1..=4 {
        assert_eq!(h.call(write(1, start)), ErrorCode::None);
    }
    let written = [(0, "snapshot"), (1, "update"), (2, "update"), (3, "snapshot"), (4, "update")];
    assert_eq!(h.records(), written);
    h.advance(1);
    assert_eq!(h.records(), written[3..]);
    let mut other = Harness::on_log(&CONFIG, h.broker.log.clone());
    assert_eq!(other.summary(), h.summary());
    assert_eq!(other.read(0), h.read(0));
}

#[test]
fn cold_partition_gets_new_snapshot() {
    let mut h = Harness::new();
    h.initialize(1);
    h.advance(INTERVAL_MS);
    assert_eq!(h.records(), [(0, "snapshot"), (1, "snapshot")]);
    h.advance(INTERVAL_MS);
    assert_eq!(h.records(), [(1, "snapshot")], "a cold partition gets only one new snapshot");
    assert_eq!(h.summary(), Ok((1, 0, 0)));
}

#[test]
fn topic_deletion_removes_its_state() {
    let mut h = Harness::new();
    h.initialize(1);
    h.event(&CoordinatorEvent::TopicsDeleted { topics: vec![(s("t"), topic_id("t"))] });
    assert_eq!(h.records(), [(0, "snapshot"), (1, "tombstone")]);
    assert_eq!(h.summary(), Ok((0, 0, -1)));
    h.advance(INTERVAL_MS);
    assert_eq!(h.records(), [(1, "tombstone")]);
}

#[test]
fn deleted_state_stays_deleted_after_failover() {
    let mut h = Harness::new();
    h.initialize(1);
    assert_eq!(h.call(ShareStateRequest::Delete), ErrorCode::None);
    assert_eq!(h.read(0), Err(ErrorCode::InvalidRequest));
    let mut other = Harness::on_log(&[], h.broker.log.clone());
    assert_eq!(other.summary(), Ok((0, 0, -1)));
}
