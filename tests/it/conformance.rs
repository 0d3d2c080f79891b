//! Compares klamm's responses with those that `cargo xtask conformance --record` last recorded from
//! Apache Kafka.

use klamm_conformance::suites::SUITES;
use klamm_conformance::{Transcript, golden, klamm_arguments, run, unexpected};

use crate::reasons::RecordedServe;

fn assert_matches_kafka(subject: &str) {
    let subject = SUITES.iter().find(|known| known.name == subject).unwrap();
    let recorded = Transcript::parse(&std::fs::read_to_string(golden(subject.name)).unwrap());
    let arguments = klamm_arguments(subject);
    let klamm = RecordedServe::start(&arguments);
    let actual = run(subject, klamm.serve.bootstrap(), klamm.serve.listener("LOGIN")).unwrap();
    let (differences, stale) = unexpected(subject.name, recorded.compare(&actual));
    let lines: Vec<String> = differences.iter().map(ToString::to_string).collect();
    assert!(differences.is_empty(), "{} differences\n{}", differences.len(), lines.join("\n"));
    assert!(stale.is_empty(), "these known differences no longer occur: {stale:?}");
    klamm.stop_and_check_reasons();
}

macro_rules! subjects {
    ($($name:ident)*) => {
        $(#[test]
        fn $name() {
            assert_matches_kafka(stringify!($name));
        })*

        #[test]
        fn every_subject_is_tested() {
            let tested = [$(stringify!($name)),*];
            assert_eq!(SUITES.iter().map(|subject| subject.name).collect::<Vec<_>>(), tested);
        }
    };
}

subjects! {
    api_versions
    cluster
    metadata
    create_topics
    delete_topics
    create_partitions
    elect_leaders
    reassignments
    configs
    config_resources
    cordons
    produce
    producers
    fetch
    fetch_sessions
    fetch_limits
    fetch_deleted
    produce_limits
    list_offsets
    delete_records
    find_coordinator
    groups
    offsets
    consumer_groups
    extremes
    quorum
    controllers
    quotas
    client_metrics
    security
    transactions
    transaction_offsets
    transaction_markers
    transaction_lists
    share_groups
    share_records
    share_renewals
    share_limits
    share_dead_letters
    streams_groups
    fetch_slots
    acls
    rights
    oauthbearer
    delegation_tokens
    strict
}

/// Checks that the comparison can fail: it detects a transcript with one changed field.
#[test]
fn changed_response_is_detected() {
    let text = std::fs::read_to_string(golden("list_offsets")).unwrap();
    let changed = text.replacen("error_code: NONE", "error_code: UNKNOWN_SERVER_ERROR", 1);
    assert_ne!(text, changed);
    let differences = Transcript::parse(&text).compare(&Transcript::parse(&changed));
    assert!(!differences.is_empty());
}
