//! The reasons for error codes, and for aborted transactions and expired ids.

use klamm_common::Blocker;
use klamm_wire::ErrorCode;

use super::harness::Harness;

/// Returns the reason for the removal at which the last request's rejection points.
fn cause(h: &Harness, error: ErrorCode) -> Option<&str> {
    match h.rejection(h.last(), error).blocker()? {
        Blocker::Removal(removed) => h.removal(removed),
        _ => None,
    }
}

#[test]
fn each_fenced_epoch_points_at_its_own_cause() {
    let timeout = Some("the transaction was open for more than 60 s (transaction.timeout.ms)");
    let mut h = Harness::new();
    let timed_out = h.open("id", &[0]);
    h.advance(70_000);
    h.write_markers();
    assert_eq!(h.end("id", timed_out, true), Err(ErrorCode::InvalidTxnState));
    assert_eq!(cause(&h, ErrorCode::InvalidTxnState), timeout);

    let replaced = h.init("id").unwrap();
    h.init("id").unwrap();
    assert_eq!(h.add("id", replaced, &[0]), ErrorCode::ProducerFenced);
    assert_eq!(
        h.rejection(h.last(), ErrorCode::ProducerFenced).reason(),
        "the request has producer epoch 2, and transactional id id has epoch 3"
    );
    assert_eq!(
        cause(&h, ErrorCode::ProducerFenced),
        Some("a producer sent InitProducerId with the same transactional id")
    );
    assert_eq!(h.add("id", timed_out, &[0]), ErrorCode::ProducerFenced);
    assert_eq!(cause(&h, ErrorCode::ProducerFenced), timeout);
}

#[test]
fn unknown_transactional_id_points_at_its_expiry() {
    let config = [
        ("transactional.id.expiration.ms", "20000"),
        ("transaction.remove.expired.transaction.cleanup.interval.ms", "5000"),
    ];
    let mut h = Harness::on_log(&config, Vec::new(), 1);
    let producer = h.init("idle").unwrap();
    h.advance(20_000);
    assert_eq!(h.add("idle", producer, &[0]), ErrorCode::InvalidProducerIdMapping);
    assert_eq!(
        cause(&h, ErrorCode::InvalidProducerIdMapping),
        Some("it had no transaction for 20 s (transactional.id.expiration.ms)")
    );
}
