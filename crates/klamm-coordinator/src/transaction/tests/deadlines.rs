//! Transaction timeouts, transactional id expiration and write timeouts.

use klamm_wire::ErrorCode;

use super::harness::Harness;
use crate::host::CoordinatorTimer;
use crate::testing::s;
use crate::transaction::TransactionTimer;

#[test]
fn a_transaction_that_is_open_for_too_long_is_aborted() {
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
fn an_id_that_nobody_uses_is_forgotten() {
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
fn a_change_has_as_long_to_be_committed_as_its_transaction_may_be_open() {
    let mut h = Harness::new();
    h.broker.commits = false;
    let patient = h.send_init("patient", 60_000);
    let hasty = h.send_init("hasty", 5_000);
    h.advance(4_999);
    assert!(!h.is_answered(hasty));
    h.advance(1);
    assert_eq!(h.initialized(hasty), Err(ErrorCode::CoordinatorNotAvailable));
    assert!(!h.is_answered(patient));
    h.commit_log();
    assert!(h.initialized(patient).is_ok());
    let write_timeout = CoordinatorTimer::Transaction(TransactionTimer::WriteTimeout { partition: 0 });
    assert_eq!(h.broker.timers.deadline(&write_timeout), None);
    h.broker.commits = true;
    assert!(h.init("hasty").is_ok(), "nothing is pending");
}

#[test]
fn a_change_that_too_few_replicas_have_fails() {
    let mut h = Harness::new();
    h.broker.commits = false;
    let token = h.send_init("id", 60_000);
    h.broker.has_enough_replicas = false;
    h.commit_log();
    assert_eq!(h.initialized(token), Err(ErrorCode::CoordinatorNotAvailable));
}
