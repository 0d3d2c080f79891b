//! Elections, loading and resignations.

use klamm_wire::ErrorCode;

use super::harness::{Harness, available, write};
use crate::host::CoordinatorTimer;
use crate::share_coordinator::ShareCoordinatorTimer;

#[test]
fn state_survives_failover() {
    let mut h = Harness::new();
    h.initialize(4);
    h.call(write(4, 5));
    assert!(h.read(2).is_ok());
    let mut other = Harness::on_log(&[], h.broker.log.clone());
    assert_eq!(other.summary(), Ok((4, 2, 5)));
    assert_eq!(other.read(1), Err(ErrorCode::FencedLeaderEpoch), "fencing survives a failover");
    assert_eq!(other.read(2), Ok((5, vec![available(5, 6)])));
}

#[test]
fn resignation_fails_pending_requests_with_not_coordinator() {
    let mut h = Harness::new();
    h.initialize(1);
    h.broker.auto_commit = false;
    let token = h.send(vec![(0, write(1, 5))]);
    h.resign();
    assert_eq!(h.results(token), [Err(ErrorCode::NotCoordinator)]);
    assert_eq!(h.summary(), Err(ErrorCode::NotCoordinator));
    let write_timeout = CoordinatorTimer::Share(ShareCoordinatorTimer::WriteTimeout(0));
    assert_eq!(h.broker.timers.deadline(&write_timeout), None);
}

#[test]
fn requests_get_load_in_progress_while_log_loads() {
    let mut h = Harness::new();
    h.initialize(1);
    for start in 1..5 {
        h.call(write(1, start));
    }
    h.resign();
    h.broker.batches_per_read = 1;
    h.elect();
    assert_eq!(h.summary(), Err(ErrorCode::CoordinatorLoadInProgress));
    h.advance(0);
    assert_eq!(h.summary(), Ok((1, 0, 4)));
}

#[test]
fn reelected_leader_keeps_pending_requests() {
    let mut h = Harness::new();
    h.initialize(1);
    h.broker.auto_commit = false;
    let token = h.send(vec![(0, write(1, 5))]);
    h.elect();
    assert!(!h.has_response(token));
    h.commit_log();
    assert!(h.results(token)[0].is_ok());
}
