//! The lifecycle of a transaction.

use klamm_wire::ErrorCode;

use super::harness::{Harness, t};
use crate::host::CoordinatorEvent;

#[test]
fn a_transaction_ends_once_every_partition_has_its_marker() {
    let mut h = Harness::new();
    let producer = h.init("id").unwrap();
    assert_eq!((h.state("id"), producer.1), ("Empty", 0));
    assert_eq!(h.add("id", producer, &[0, 2]), ErrorCode::None);
    assert_eq!(h.state("id"), "Ongoing");
    let next = h.end("id", producer, true).unwrap();
    assert_eq!(next, (producer.0, 1), "each transaction has its own epoch");
    assert_eq!(h.state("id"), "PrepareCommit");
    let marked: Vec<_> = h.asked().into_iter().map(|(_, partition)| partition).collect();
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
fn clients_are_answered_once_their_change_is_committed() {
    let mut h = Harness::new();
    h.broker.commits = false;
    let token = h.send_init("id", 60_000);
    assert!(!h.is_answered(token));
    assert_eq!(h.init("id"), Err(ErrorCode::ConcurrentTransactions), "only one transition can be pending");
    h.commit_log();
    let producer = h.initialized(token).unwrap();
    h.broker.commits = true;
    assert_eq!(h.add("id", producer, &[0]), ErrorCode::None);
    h.broker.commits = false;
    let token = h.send_end("id", producer, true);
    assert_eq!((h.is_answered(token), h.asked().len()), (false, 0), "the decision is not committed yet");
    h.commit_log();
    assert_eq!((h.is_answered(token), h.asked().len()), (true, 1));
}

#[test]
fn a_new_producer_has_the_transaction_of_the_old_one_aborted() {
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
fn a_producer_waits_until_there_are_producer_ids() {
    let mut h = Harness::new();
    h.broker.has_producer_ids = false;
    let waits = h.send_init("id", 60_000);
    assert!(!h.is_answered(waits));
    h.event(CoordinatorEvent::ProducerIds { arrived: false });
    assert_eq!(h.initialized(waits), Err(ErrorCode::CoordinatorLoadInProgress));
    let waits = h.send_init("id", 60_000);
    h.broker.has_producer_ids = true;
    h.event(CoordinatorEvent::ProducerIds { arrived: true });
    assert!(h.initialized(waits).is_ok());
}
