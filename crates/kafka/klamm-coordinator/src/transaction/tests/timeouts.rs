//! Transaction timeouts, transactional id expiration and write timeouts.

use klamm_wire::ErrorCode;

use super::harness::Harness;
use crate::host::CoordinatorTimer;
use crate::testing::s;
use crate::transaction::TransactionTimer;

#[test]
fn timed_out_transaction_is_aborted() {
    let mut h = Harness::new();
    let producer = h.open("id", &[0]);
    h.advance(60_000);
    assert_eq!(h.state("id"), "Ongoing", "the 60 s timeout is not yet exceeded");
    h.advance(10_000);
    assert_eq!(h.state("id"), "PrepareAbort");
    h.write_markers();
    assert_eq!(h.state("id"), "CompleteAbort");
    assert_eq!(
        h.end("id", producer, true),
        Err(ErrorCode::InvalidTxnState),
        "an aborted transaction cannot be committed"
    );
    assert_eq!(h.add("id", producer, &[1]), ErrorCode::ProducerFenced);
}

#[test]
fn idle_transactional_id_expires() {
    let config = [
        ("transactional.id.expiration.ms", "20000"),
        ("transaction.remove.expired.transaction.cleanup.interval.ms", "5000"),
    ];
    let mut h = Harness::on_log(&config, Vec::new(), 1);
    h.init("idle").unwrap();
    h.open("open", &[0]);
    h.advance(19_999);
    assert_eq!(h.state("idle"), "Empty");
    h.advance(1);
    assert_eq!((h.state("idle"), h.state("open")), ("unknown", "Ongoing"));
    assert_eq!(h.records().last(), Some(&(s("idle"), None)));
    let other = Harness::on_log(&config, h.broker.log.clone(), 2);
    assert_eq!((other.state("idle"), other.state("open")), ("unknown", "Ongoing"));
}

#[test]
fn write_timeout_equals_transaction_timeout() {
    let mut h = Harness::new();
    h.broker.auto_commit = false;
    let long_timeout = h.send_init("patient", 60_000);
    let short_timeout = h.send_init("hasty", 5_000);
    h.advance(4_999);
    assert!(!h.has_response(short_timeout));
    h.advance(1);
    assert_eq!(h.init_result(short_timeout), Err(ErrorCode::CoordinatorNotAvailable));
    assert!(!h.has_response(long_timeout));
    h.commit_log();
    assert!(h.init_result(long_timeout).is_ok());
    let write_timeout = CoordinatorTimer::Transaction(TransactionTimer::WriteTimeout { partition: 0 });
    assert_eq!(h.broker.timers.deadline(&write_timeout), None);
    h.broker.auto_commit = true;
    assert!(h.init("hasty").is_ok(), "nothing is pending");
}

#[test]
fn write_fails_if_isr_is_too_small() {
    let mut h = Harness::new();
    h.broker.auto_commit = false;
    let token = h.send_init("id", 60_000);
    h.broker.has_enough_replicas = false;
    h.commit_log();
    assert_eq!(h.init_result(token), Err(ErrorCode::CoordinatorNotAvailable));
}
