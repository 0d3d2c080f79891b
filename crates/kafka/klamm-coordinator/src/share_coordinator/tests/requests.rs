//! Initializing, writing, fencing and reading share-partitions.

use klamm_wire::ErrorCode;

use super::harness::{Harness, available, write};
use crate::share_coordinator::request::ShareStateRequest;

#[test]
fn written_state_can_be_read() {
    let mut h = Harness::new();
    h.initialize(1);
    assert_eq!(h.summary(), Ok((1, 0, 0)));
    assert_eq!(h.call(write(1, 5)), ErrorCode::None);
    assert_eq!(h.summary(), Ok((1, 0, 5)));
    assert_eq!(h.read(0), Ok((5, vec![available(5, 6)])));
    assert_eq!(h.call(write(1, 6)), ErrorCode::None);
    assert_eq!(h.read(0), Ok((6, vec![available(6, 7)])), "records below the start offset are dropped");
}

#[test]
fn uninitialized_partition_rejects_reads_and_writes() {
    let mut h = Harness::new();
    assert_eq!(h.summary(), Ok((0, 0, -1)));
    assert_eq!(h.read(0), Err(ErrorCode::InvalidRequest));
    assert_eq!(h.call(write(0, 0)), ErrorCode::InvalidRequest);
    assert_eq!(h.records(), []);
}

#[test]
fn read_fences_older_leader_epochs() {
    let mut h = Harness::new();
    h.initialize(1);
    assert!(h.read(3).is_ok());
    assert_eq!(h.read(2), Err(ErrorCode::FencedLeaderEpoch));
    assert_eq!(h.call(write(1, 5)), ErrorCode::FencedLeaderEpoch, "the write has leader epoch 0");
    assert_eq!(h.summary(), Ok((1, 3, 0)));
}

#[test]
fn reinitialization_fences_older_state_epochs() {
    let mut h = Harness::new();
    h.initialize(1);
    h.call(write(1, 5));
    h.initialize(2);
    assert_eq!(h.summary(), Ok((2, 0, 0)));
    assert_eq!(h.call(write(1, 6)), ErrorCode::FencedStateEpoch);
    let late = ShareStateRequest::Initialize { state_epoch: 1, start_offset: 9 };
    assert_eq!(h.call(late), ErrorCode::FencedStateEpoch);
    assert_eq!(h.call(write(2, 6)), ErrorCode::None);
}

#[test]
fn response_waits_until_all_writes_are_committed() {
    let mut h = Harness::new();
    h.initialize(1);
    h.broker.auto_commit = false;
    let initialize = ShareStateRequest::Initialize { state_epoch: 1, start_offset: 7 };
    let token =
        h.send(vec![(0, ShareStateRequest::Summary), (1, initialize), (2, ShareStateRequest::Summary)]);
    assert!(!h.has_response(token));
    let later = h.send(vec![(0, ShareStateRequest::Summary)]);
    assert!(!h.has_response(later), "the response could expose uncommitted state");
    h.commit_log();
    let unknown = Err(ErrorCode::UnknownTopicOrPartition);
    assert_eq!(h.results(token), [Ok((1, 0, 0)), Ok((0, 0, 0)), unknown]);
    assert_eq!(h.results(later), [Ok((1, 0, 0))]);
}

#[test]
fn write_timeout_returns_coordinator_not_available() {
    let mut h = Harness::new();
    h.initialize(1);
    h.broker.auto_commit = false;
    let first = h.send(vec![(0, write(1, 5))]);
    h.advance(3_000);
    let second = h.send(vec![(0, write(1, 6))]);
    h.advance(2_000);
    assert_eq!(h.results(first), [Err(ErrorCode::CoordinatorNotAvailable)]);
    assert!(!h.has_response(second), "each write has its own five-second timeout");
    h.commit_log();
    assert!(h.results(second)[0].is_ok());
    assert_eq!(h.summary(), Ok((1, 0, 6)));
}

#[test]
fn failed_append_leaves_state_unchanged() {
    let mut h = Harness::new();
    h.initialize(1);
    h.broker.append_error = Some(ErrorCode::NotEnoughReplicas);
    assert_eq!(h.call(write(1, 5)), ErrorCode::CoordinatorNotAvailable);
    assert_eq!(h.summary(), Ok((1, 0, 0)));
}
