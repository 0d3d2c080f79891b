//! Initializing, writing, fencing and reading share-partitions.

use klamm_wire::ErrorCode;

use super::harness::{Harness, available, write};
use crate::share_coordinator::ask::Ask;

#[test]
fn what_is_written_is_read() {
    let mut h = Harness::new();
    h.initialize(1);
    assert_eq!(h.summary(), Ok((1, 0, 0)));
    assert_eq!(h.ask(write(1, 5)), ErrorCode::None);
    assert_eq!(h.summary(), Ok((1, 0, 5)));
    assert_eq!(h.read(0), Ok((5, vec![available(5, 6)])));
    assert_eq!(h.ask(write(1, 6)), ErrorCode::None);
    assert_eq!(h.read(0), Ok((6, vec![available(6, 7)])), "records below the start offset are dropped");
}

#[test]
fn what_was_never_initialised_cannot_be_read_or_written() {
    let mut h = Harness::new();
    assert_eq!(h.summary(), Ok((0, 0, -1)));
    assert_eq!(h.read(0), Err(ErrorCode::InvalidRequest));
    assert_eq!(h.ask(write(0, 0)), ErrorCode::InvalidRequest);
    assert_eq!(h.records(), []);
}

#[test]
fn a_leader_that_reads_fences_those_before_it() {
    let mut h = Harness::new();
    h.initialize(1);
    assert!(h.read(3).is_ok());
    assert_eq!(h.read(2), Err(ErrorCode::FencedLeaderEpoch));
    assert_eq!(h.ask(write(1, 5)), ErrorCode::FencedLeaderEpoch, "the write has leader epoch 0");
    assert_eq!(h.summary(), Ok((1, 3, 0)));
}

#[test]
fn a_group_that_begins_anew_fences_what_was_known_before() {
    let mut h = Harness::new();
    h.initialize(1);
    h.ask(write(1, 5));
    h.initialize(2);
    assert_eq!(h.summary(), Ok((2, 0, 0)));
    assert_eq!(h.ask(write(1, 6)), ErrorCode::FencedStateEpoch);
    let late = Ask::Initialize { state_epoch: 1, start_offset: 9 };
    assert_eq!(h.ask(late), ErrorCode::FencedStateEpoch);
    assert_eq!(h.ask(write(2, 6)), ErrorCode::None);
}

#[test]
fn a_request_is_answered_once_everything_in_it_is_committed() {
    let mut h = Harness::new();
    h.initialize(1);
    h.broker.commits = false;
    let initialize = Ask::Initialize { state_epoch: 1, start_offset: 7 };
    let token = h.send(vec![(0, Ask::Summary), (1, initialize), (2, Ask::Summary)]);
    assert!(!h.is_answered(token));
    let behind = h.send(vec![(0, Ask::Summary)]);
    assert!(!h.is_answered(behind), "the response could expose uncommitted state");
    h.commit_log();
    let unknown = Err(ErrorCode::UnknownTopicOrPartition);
    assert_eq!(h.answers(token), [Ok((1, 0, 0)), Ok((0, 0, 0)), unknown]);
    assert_eq!(h.answers(behind), [Ok((1, 0, 0))]);
}

#[test]
fn what_is_not_committed_in_time_is_told_so() {
    let mut h = Harness::new();
    h.initialize(1);
    h.broker.commits = false;
    let first = h.send(vec![(0, write(1, 5))]);
    h.advance(3_000);
    let second = h.send(vec![(0, write(1, 6))]);
    h.advance(2_000);
    assert_eq!(h.answers(first), [Err(ErrorCode::CoordinatorNotAvailable)]);
    assert!(!h.is_answered(second), "each write has its own five-second timeout");
    h.commit_log();
    assert!(h.answers(second)[0].is_ok());
    assert_eq!(h.summary(), Ok((1, 0, 6)));
}

#[test]
fn what_cannot_be_written_changes_nothing() {
    let mut h = Harness::new();
    h.initialize(1);
    h.broker.append_error = Some(ErrorCode::NotEnoughReplicas);
    assert_eq!(h.ask(write(1, 5)), ErrorCode::CoordinatorNotAvailable);
    assert_eq!(h.summary(), Ok((1, 0, 0)));
}
