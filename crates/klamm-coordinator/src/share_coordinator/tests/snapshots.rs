//! Snapshots and the pruning of redundant records.

use klamm_wire::ErrorCode;

use super::harness::{Harness, write};
use crate::host::CoordinatorEvent;
use crate::share_coordinator::ask::Ask;
use crate::testing::{s, topic_id};

/// The interval of pruning and of cold partition snapshots, in milliseconds.
const SWEEP_MS: u64 = 300_000;

const CONFIG: [(&str, &str); 1] = [("share.coordinator.snapshot.update.records.per.snapshot", "2")];

#[test]
fn a_snapshot_follows_so_many_updates_and_the_records_before_it_are_deleted() {
    let mut h = Harness::on_log(&CONFIG, Vec::new());
    h.initialize(1);
    h.advance(SWEEP_MS - 1);
    for start in 1..=4 {
        assert_eq!(h.ask(write(1, start)), ErrorCode::None);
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
fn what_nobody_changes_for_a_while_is_written_again() {
    let mut h = Harness::new();
    h.initialize(1);
    h.advance(SWEEP_MS);
    assert_eq!(h.records(), [(0, "snapshot"), (1, "snapshot")]);
    h.advance(SWEEP_MS);
    assert_eq!(h.records(), [(1, "snapshot")], "a cold partition gets only one new snapshot");
    assert_eq!(h.summary(), Ok((1, 0, 0)));
}

#[test]
fn the_state_of_a_topic_that_is_deleted_goes_with_it() {
    let mut h = Harness::new();
    h.initialize(1);
    h.event(&CoordinatorEvent::TopicsDeleted { topics: vec![(s("t"), topic_id("t"))] });
    assert_eq!(h.records(), [(0, "snapshot"), (1, "tombstone")]);
    assert_eq!(h.summary(), Ok((0, 0, -1)));
    h.advance(SWEEP_MS);
    assert_eq!(h.records(), [(1, "tombstone")]);
}

#[test]
fn state_that_is_deleted_is_forgotten() {
    let mut h = Harness::new();
    h.initialize(1);
    assert_eq!(h.ask(Ask::Delete), ErrorCode::None);
    assert_eq!(h.read(0), Err(ErrorCode::InvalidRequest));
    let mut other = Harness::on_log(&[], h.broker.log.clone());
    assert_eq!(other.summary(), Ok((0, 0, -1)));
}
