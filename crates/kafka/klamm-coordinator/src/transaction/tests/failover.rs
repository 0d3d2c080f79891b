//! Elections, loading and resignations.

use klamm_wire::ErrorCode;

use super::harness::{Harness, t};
use crate::host::CoordinatorTimer;
use crate::transaction::TransactionTimer;

#[test]
fn new_coordinator_completes_prepared_transaction() {
    let mut h = Harness::new();
    let producer = h.open("id", &[0, 1]);
    h.open("open", &[2]);
    let next = h.end("id", producer, true).unwrap();
    // The old coordinator fails before any leader has responded.
    let mut other = Harness::on_log(&[], h.broker.log.clone(), 2);
    assert_eq!((other.state("id"), other.state("open")), ("PrepareCommit", "Ongoing"));
    let marked: Vec<_> = other.markers_in_flight().into_iter().map(|(_, partition)| partition).collect();
    assert_eq!(marked, [t(0), t(1)]);
    let marker = &other.broker.sent_markers[0].1.markers[0];
    assert_eq!((marker.coordinator_epoch, marker.transaction_result), (2, true));
    other.write_markers();
    assert_eq!(other.state("id"), "CompleteCommit");
    assert_eq!(other.add("id", next, &[0]), ErrorCode::None);

    // The old coordinator ignores late responses.
    h.resign();
    let log_end = h.broker.log_end;
    h.write_markers();
    assert_eq!(h.broker.log_end, log_end);
}

#[test]
fn resignation_fails_pending_requests_with_not_coordinator() {
    let mut h = Harness::new();
    h.broker.auto_commit = false;
    let token = h.send_init("id", 60_000);
    h.resign();
    assert_eq!(h.init_result(token), Err(ErrorCode::NotCoordinator));
    assert_eq!(h.init("id"), Err(ErrorCode::NotCoordinator));
    let is_periodic = |timer: &CoordinatorTimer| {
        use TransactionTimer as T;
        matches!(timer, CoordinatorTimer::Transaction(T::AbortTimedOut | T::RemoveExpired))
    };
    assert!(h.broker.timers.iter().all(|(timer, _)| is_periodic(timer)), "{:?}", h.broker.timers);
}

#[test]
fn leader_epoch_bump_reloads_log() {
    let mut h = Harness::new();
    h.open("open", &[0]);
    h.broker.auto_commit = false;
    let token = h.send_init("id", 60_000);
    h.elect(2);
    assert_eq!(h.init_result(token), Err(ErrorCode::NotCoordinator));
    let view = h.view("id").expect("its record is in the log");
    assert_eq!((view.coordinator_epoch, view.producer_epoch, view.pending), (2, 0, None));
    assert_eq!(h.state("open"), "Ongoing");
}

#[test]
fn requests_get_load_in_progress_while_log_loads() {
    let mut h = Harness::new();
    for id in ["a", "b", "c", "d", "e"] {
        h.init(id).unwrap();
    }
    h.broker.batches_per_read = 1;
    h.elect(2);
    assert_eq!(h.init("a"), Err(ErrorCode::CoordinatorLoadInProgress));
    assert_eq!(h.coordinator.views().len(), 0);
    h.advance(0);
    assert_eq!(h.coordinator.views().len(), 5);
    assert!(h.init("a").is_ok());
}
