//! Elections, loading and resignations.

use klamm_wire::ErrorCode;

use super::harness::{Harness, available, write};
use crate::host::CoordinatorTimer;
use crate::share_coordinator::ShareCoordinatorTimer;

#[test]
fn the_next_coordinator_knows_what_was_written() {
    let mut h = Harness::new();
    h.initialize(4);
    h.ask(write(4, 5));
    assert!(h.read(2).is_ok());
    let mut other = Harness::on_log(&[], h.broker.log.clone());
    assert_eq!(other.summary(), Ok((4, 2, 5)));
    assert_eq!(other.read(1), Err(ErrorCode::FencedLeaderEpoch), "fencing survives a failover");
    assert_eq!(other.read(2), Ok((5, vec![available(5, 6)])));
}

#[test]
fn whoever_waits_is_sent_to_the_new_coordinator() {
    let mut h = Harness::new();
    h.initialize(1);
    h.broker.commits = false;
    let token = h.send(vec![(0, write(1, 5))]);
    h.resign();
    assert_eq!(h.answers(token), [Err(ErrorCode::NotCoordinator)]);
    assert_eq!(h.summary(), Err(ErrorCode::NotCoordinator));
    let write_timeout = CoordinatorTimer::Share(ShareCoordinatorTimer::WriteTimeout(0));
    assert_eq!(h.broker.timers.deadline(&write_timeout), None);
}

#[test]
fn a_long_log_is_loaded_piece_by_piece() {
    let mut h = Harness::new();
    h.initialize(1);
    for start in 1..5 {
        h.ask(write(1, start));
    }
    h.resign();
    h.broker.batches_per_read = 1;
    h.elect();
    assert_eq!(h.summary(), Err(ErrorCode::CoordinatorLoadInProgress));
    h.advance(0);
    assert_eq!(h.summary(), Ok((1, 0, 4)));
}

#[test]
fn a_coordinator_that_leads_on_keeps_who_waits() {
    let mut h = Harness::new();
    h.initialize(1);
    h.broker.commits = false;
    let token = h.send(vec![(0, write(1, 5))]);
    h.elect();
    assert!(!h.is_answered(token));
    h.commit_log();
    assert!(h.answers(token)[0].is_ok());
}
