//! The expectations `lost`, `duplicated`, `skipped` and `redelivered`.

use crate::steps::{assert_passes, failure_of};

const GROUP: &str = "topic t\nproducer p\nconsumer c group=g reset=earliest\nproduce p a b\nsubscribe c t";

#[test]
fn records_that_are_delivered_once_meet_none_of_the_expectations() {
    for expectation in ["lost", "duplicated", "skipped g", "redelivered g"] {
        let failure =
            failure_of(&format!("{GROUP}\npoll c at-least=2\nproduce p unread\nexpect {{ {expectation}; }}"));
        assert!(failure.ends_with("expected at least one, actual none"), "{failure}");
    }
}

#[test]
fn failure_lists_the_affected_records() {
    let steps = format!("{GROUP}\npoll c at-least=2\nseek c offset=1\npoll c at-least=1");
    let failure = failure_of(&format!("{steps}\nexpect {{ redelivered g a b; }}"));
    assert_eq!(failure, "records of t-0 that group g has read again: expected a b, actual b");
}

#[test]
fn deleted_record_is_skipped_but_not_lost() {
    let steps = format!("{GROUP}\nproducer q acks=0\nproduce q z\ndelete-records t-0\npoll c");
    assert!(failure_of(&format!("{steps}\nexpect {{ skipped g a b; lost; }}")).contains("known to be lost"));
}

#[test]
fn record_that_is_sent_again_is_duplicated_despite_idempotence() {
    assert_passes(
        "topic t\nproducer p\nlose-ack t\nproduce p a error=DISCONNECTED\nresend p a\nawait p\nexpect { duplicated a; }",
    );
}

#[test]
fn truncated_response_disconnects_a_producer_immediately() {
    assert_passes(
        "topic t\nproducer p\nfault Produce truncate-response=4\nproduce p a error=DISCONNECTED within=1s",
    );
}

#[test]
fn tombstone_that_was_read_is_not_skipped() {
    let steps = format!("{GROUP}\nproduce p z key=k tombstone=#true\npoll c\nexpect {{ skipped g; }}");
    assert!(failure_of(&steps).ends_with("actual none"));
}
