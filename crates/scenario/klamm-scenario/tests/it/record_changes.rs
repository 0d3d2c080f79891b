//! The lines about acknowledged records that are lost, duplicated or restored.

use klamm_scenario::report::json;
use klamm_scenario::report::text::{Style, render};
use serde_json::json;

use crate::steps::assert_passes;

const TOPIC: &str = "topic t replicas=\"1,2,3\"";
/// A record that is written between this and [`FAIL_OVER`] reaches no follower.
const STALL: &str = "settle\nhold-fetches 2 3\nadvance 1s";
const FAIL_OVER: &str = "fail-over t-0\nrelease-fetches\nadvance 1s";

fn changes(lines: &str) -> Vec<String> {
    let report = assert_passes(lines);
    report.entries.iter().flat_map(|entry| &entry.record_changes).map(ToString::to_string).collect()
}

#[track_caller]
fn assert_no_changes(lines: &str) {
    assert_eq!(changes(lines), [""; 0], "{lines}");
}

#[test]
fn lost_record_is_reported_once_in_text_and_json() {
    let report = assert_passes(&format!(
        "{TOPIC}\nproducer p acks=1\nlose-unreplicated-records t-0\nproduce p a\nadvance 1s\n\
         produce p b offset=0\nstart 1\nsettle"
    ));
    let line = r#"lost: "a" (offset 0) was acknowledged to p, but is not in the log of t-0 on leader 2"#;
    assert_eq!(render(&report, Style::default()).matches(line).count(), 1);
    let json = json::render(&[report]);
    let steps = json["runs"][0]["steps"].as_array().unwrap();
    let changes: Vec<_> = steps.iter().flat_map(|step| step["record_changes"].as_array().unwrap()).collect();
    let expected = json!({
        "status": "lost", "producer": "p", "partition": "t-0", "leader": 2, "text": line,
        "records": [{ "name": "a", "offset": 0, "copies": [] }],
    });
    assert_eq!(changes, [&expected]);
}

#[test]
fn lost_records_of_a_step_share_a_line() {
    assert_eq!(
        changes(&format!(
            "{TOPIC}\nproducer p acks=1\nproduce p kept\n{STALL}\nproduce p r1..r5\n{FAIL_OVER}"
        )),
        [
            "lost: 5 records from \"r1\" (offset 1) to \"r5\" (offset 5) were acknowledged to p, but are not in \
          the log of t-0 on leader 2"
        ]
    );
}

#[test]
fn record_that_is_overwritten_within_a_step_is_lost() {
    let changes = changes(&format!(
        "{TOPIC}\nproducer p acks=1\nproducer q retries=1000\n{STALL}\nproduce p a\ncrash 1\nrelease-fetches\n\
         produce q a offset=0\nadvance 1s"
    ));
    assert_eq!(changes.len(), 1, "{changes:?}");
    assert!(changes[0].starts_with("lost: \"a\" (offset 0) was acknowledged to p,"), "{changes:?}");
}

#[test]
fn record_is_restored_by_an_unclean_election_of_its_former_leader() {
    let changes = changes(&format!(
        "{TOPIC} unclean.leader.election.enable=#true\nproducer p acks=1\n{STALL}\nproduce p a\n{FAIL_OVER}\n\
         crash 2 3\nadvance 15s\nstart 1\nexpect-eventually within=6m {{ partition t-0 leader=1; }}\nadvance 1s"
    ));
    assert_eq!(changes.len(), 2, "{changes:?}");
    assert_eq!(changes[1], r#"restored: "a" (offset 0) of p is in the log of t-0 on leader 1"#);
}

#[test]
fn deleted_records_are_not_lost() {
    let head = format!("{TOPIC} cleanup.policy=\"compact,delete\" retention.ms=60000\nproducer p\n");
    for (deletion, remaining) in [
        ("delete-records t-0 before=2", "log 1"),
        ("roll t-0\nadvance 2m\napply-retention t-0", "log 1"),
        ("roll t-0\nproduce p c key=other\nsettle\ncompact t-0", "log 1 b c"),
        ("recreate-topic t", "log 1"),
        ("recreate-topic t\nproduce p c d e key=k", "log 1 c d e"),
    ] {
        assert_no_changes(&format!(
            "{head}produce p a b key=k\nsettle\n{deletion}\nexpect {{ {remaining}; }}\nsettle\nfail-over t-0\nadvance 1s"
        ));
    }
    assert_no_changes(&format!("{head}produce p a key=k\ndelete-topic t\nadvance 1s"));
}

#[test]
fn record_is_not_lost_if_its_topic_is_recreated_before_the_acknowledgement_arrives() {
    assert_no_changes(&format!(
        "{TOPIC}\nproducer p acks=1\nfault Produce do=hold-response\nsend p a\nadvance 1s\nrecreate-topic t\n\
         heal\nawait p a offset=0\nadvance 1s"
    ));
}

#[test]
fn record_on_a_replica_that_is_only_down_is_not_lost() {
    assert_no_changes(
        "topic t replicas=\"1\"\nproducer p acks=1\nproduce p a\ncrash 1\nadvance 15s\nstart 1\nsettle\n\
         crash 100\nadvance 1s\nexpect { log 1 a; }",
    );
}

#[test]
fn record_without_an_acknowledgement_is_not_lost() {
    assert_no_changes(&format!(
        "{TOPIC}\nproducer p acks=0\nproducer q\n{STALL}\nproduce p a\nsend q b\nadvance 1s\n\
         expect {{ log 1 a b; }}\n{FAIL_OVER}\nexpect {{ log 2; }}"
    ));
}

#[test]
fn transactional_record_counts_only_once_it_is_committed() {
    let run = |end: &str| {
        changes(&format!(
            "topic t replicas=\"1,2\"\nproducer p transactional-id=x\ntransaction p init\nstop 2\n\
             transaction p begin\nproduce p a\ntransaction p {end}\nadvance 1s\ncrash 1\nstart 2\nadvance 15s\n\
             elect unclean t-0\nadvance 1s\nexpect {{ log 2; }}"
        ))
    };
    assert_eq!(run("abort"), [""; 0]);
    assert_eq!(run("commit").len(), 1);
}

#[test]
fn retry_without_idempotence_is_a_duplicate() {
    for config in ["", " message.timestamp.type=LogAppendTime"] {
        assert_eq!(
            changes(&format!(
                "{TOPIC}{config}\nproducer p retries=1 idempotence=#false\nlose-ack t\nproduce p a\nproduce p b\nsettle"
            )),
            [
                r#"duplicated: "a" (offsets 0, 1) was acknowledged to p, and is in the log of t-0 on leader 1 more than once"#
            ]
        );
    }
}

#[test]
fn retry_that_writes_one_copy_is_not_a_duplicate() {
    let rejection = "reject-produce t error=NOT_LEADER_OR_FOLLOWER";
    for steps in [
        "producer p retries=1\nlose-ack t\nproduce p a".to_owned(),
        format!("producer p retries=1 idempotence=#false\n{rejection}\nproduce p a"),
        // Other records have the same content.
        format!("producer q\nproducer p retries=1 idempotence=#false\nproduce q a\n{rejection}\nproduce p a"),
        format!(
            "producer p retries=1\nproduce p a key=k tombstone=#true\n{rejection}\nproduce p b key=k tombstone=#true"
        ),
    ] {
        assert_no_changes(&format!("{TOPIC}\n{steps}\nsettle"));
    }
}

#[test]
fn retried_record_is_not_lost_while_its_first_copy_survives() {
    let changes = changes(&format!(
        "{TOPIC}\nproducer p acks=1 retries=1 retry-backoff=5s\nlose-ack t\nsend p a\nadvance 1s\n{STALL}\n\
         await p a offset=1\n{FAIL_OVER}\nexpect {{ log 2 a; }}"
    ));
    assert_eq!(changes.len(), 1, "{changes:?}");
    assert!(changes[0].starts_with("duplicated: "), "{changes:?}");
}

#[test]
fn batch_that_repeats_a_sequence_number_is_not_lost() {
    assert_no_changes(&format!("{TOPIC}\nproducer p\nproduce p a\nproduce p again sequence=0 offset=0"));
}

#[test]
fn corrupt_record_is_not_lost() {
    assert_no_changes(&format!(
        "{TOPIC}\nproducer p\nproduce p a\ndisk 1 rot=0 byte=67 of=t-0\nproduce p b\nadvance 1s"
    ));
}

#[test]
fn record_that_is_acknowledged_without_a_controller_can_be_lost() {
    let changes = changes(
        "topic t replicas=\"1\"\nproducer p acks=1\ncrash 100\nproduce p a\nstart 100\n\
         power-loss 1 survives=nothing\nstart 1\nsettle",
    );
    assert_eq!(changes.len(), 1, "{changes:?}");
}
