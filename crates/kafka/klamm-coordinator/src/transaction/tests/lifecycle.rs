//! The lifecycle of a transaction.

use klamm_wire::ErrorCode;

use super::harness::{Harness, t};
use crate::host::CoordinatorEvent;

#[test]
fn transaction_completes_once_all_markers_are_written() {
    let mut h = Harness::new();
    let producer = h.init("id").unwrap();
    assert_eq!((h.state("id"), producer.1), ("Empty", 0));
    assert_eq!(h.add("id", producer, &[0, 2]), ErrorCode::None);
    assert_eq!(h.state("id"), "Ongoing");
    let next = h.end("id", producer, true).unwrap();
    assert_eq!(next, (producer.0, 1), "each transaction has its own epoch");
    assert_eq!(h.state("id"), "PrepareCommit");
    let marked: Vec<_> = h.markers_in_flight().into_iter().map(|(_, partition)| partition).collect();
    assert_eq!(marked, [t(0), t(2)]);
    h.write_markers();
    assert_eq!(h.state("id"), "CompleteCommit");
    assert_eq!(h.end("id", producer, true), Ok(next), "a retry gets the same response");
    assert_eq!(h.end("id", producer, false), Err(ErrorCode::InvalidTxnState));
    assert_eq!(h.add("id", next, &[1]), ErrorCode::None);
    assert!(h.end("id", next, false).is_ok());
    h.write_markers();
    assert_eq!(h.state("id"), "CompleteAbort");
}

#[test]
fn response_waits_until_transition_is_committed() {
    let mut h = Harness::new();
    h.broker.auto_commit = false;
    let token = h.send_init("id", 60_000);
    assert!(!h.has_response(token));
    assert_eq!(h.init("id"), Err(ErrorCode::ConcurrentTransactions), "only one transition can be pending");
    h.commit_log();
    let producer = h.init_result(token).unwrap();
    h.broker.auto_commit = true;
    assert_eq!(h.add("id", producer, &[0]), ErrorCode::None);
    h.broker.auto_commit = false;
    let token = h.send_end("id", producer, true);
    assert_eq!(
        (h.has_response(token), h.markers_in_flight().len()),
        (false, 0),
        "the decision is not committed yet"
    );
    h.commit_log();
    assert_eq!((h.has_response(token), h.markers_in_flight().len()), (true, 1));
}

#[test]
fn new_producer_aborts_open_transaction_and_fences_old_producer() {
    let mut h = Harness::new();
    let old = h.open("id", &[0]);
    assert_eq!(h.init("id"), Err(ErrorCode::ConcurrentTransactions), "the client must retry after the abort");
    assert_eq!(h.state("id"), "PrepareAbort");
    h.write_markers();
    let new = h.init("id").unwrap();
    assert!(new > old);
    assert_eq!(h.add("id", old, &[0]), ErrorCode::ProducerFenced);
    assert_eq!(h.add("id", new, &[0]), ErrorCode::None);
}

#[test]
fn init_waits_for_producer_ids() {
    let mut h = Harness::new();
    h.broker.has_producer_ids = false;
    let token = h.send_init("id", 60_000);
    assert!(!h.has_response(token));
    h.event(CoordinatorEvent::ProducerIds { arrived: false });
    assert_eq!(h.init_result(token), Err(ErrorCode::CoordinatorLoadInProgress));
    let token = h.send_init("id", 60_000);
    h.broker.has_producer_ids = true;
    h.event(CoordinatorEvent::ProducerIds { arrived: true });
    assert!(h.init_result(token).is_ok());
}
