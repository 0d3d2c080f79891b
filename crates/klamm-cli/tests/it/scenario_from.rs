//! Tests of `klamm scenario from`, with recordings of real clients. Their keys, values, headers and
//! passwords contain `SECRET`.

use std::fs;

use crate::process::klamm_ok;
use crate::scenario::scenario;

fn recording(name: &str) -> String {
    format!("{}/tests/recordings/{name}.rec", env!("CARGO_MANIFEST_DIR"))
}

fn run(text: &str) -> Option<i32> {
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, text).unwrap();
    scenario(&["run", file.path().to_str().unwrap()]).0
}

/// Checks that a recording's scenario passes, and that it fails without the step that is its cause.
fn assert_reduces(name: &str, cause: &str, expectation: &str) -> String {
    assert_reduces_within(12, name, cause, expectation)
}

fn assert_reduces_within(max_lines: usize, name: &str, cause: &str, expectation: &str) -> String {
    assert!(String::from_utf8_lossy(&fs::read(recording(name)).unwrap()).contains("SECRET"));
    let (code, text, errors) = scenario(&["from", &recording(name)]);
    assert_eq!(code, Some(0), "{errors}");
    assert!(text.lines().skip(1).count() <= max_lines && !text.contains("SECRET"), "{text}");
    assert!(text.lines().nth(1).unwrap().contains("does not test the application"), "{text}");
    assert!(text.lines().last().unwrap().contains(expectation), "{text}");
    assert_eq!(run(&text), Some(0), "{text}");
    let without_cause: Vec<_> = text.lines().filter(|line| !line.starts_with(cause)).collect();
    assert_eq!(run(&without_cause.join("\n")), Some(1), "{text}");
    text
}

#[test]
fn lost_record_is_reduced() {
    assert_reduces("franz-unreplicated", "lose-unreplicated-records", "lost a");
}

#[test]
fn duplicate_is_reduced_as_the_guide_shows() {
    let text = assert_reduces("java-lost_ack", "fault Produce", "duplicated a");
    assert!(include_str!("../../../../docs/guides/replay.md").contains(&text), "{text}");
}

#[test]
fn skipped_record_is_reduced() {
    assert_reduces("librdkafka-latest_restart", "produce ", "skipped");
}

#[test]
fn record_in_an_added_partition_is_reduced() {
    assert_reduces("librdkafka-new_partition", "produce ", "skipped");
}

#[test]
fn redelivered_record_is_reduced() {
    assert_reduces("franz-rebalance_mid_batch", "rebalance-mid-batch", "redelivered");
}

#[test]
fn unclean_election_with_an_idempotent_producer_is_reduced() {
    let text = assert_reduces("librdkafka-unclean_election", "crash", "lost a");
    assert!(
        text.contains("unclean.leader.election.enable=#true") && text.contains("\nproducer p\n"),
        "{text}"
    );
}

#[test]
fn scenario_has_the_dynamic_configuration_of_the_brokers() {
    assert_reduces_within(15, "sarama-dynamic_config", "config unclean.leader.election.enable", "lost a");
}

#[test]
fn poll_timeout_without_a_reason_is_reduced_and_marked_as_inferred() {
    let text = assert_reduces_within(15, "kafka-python-poll_interval", "advance", "redelivered");
    assert!(text.contains("max-poll-interval=6s") && text.contains("inferred"), "{text}");
    assert!(!text.contains("unsubscribe"), "{text}");
}

#[test]
fn frozen_consumer_is_reduced() {
    let text = assert_reduces_within(15, "aiokafka-blocked_loop", "advance", "redelivered");
    assert!(text.contains("session-timeout=6s") && text.contains("as=frozen"), "{text}");
}

#[test]
fn rebalance_for_a_new_member_is_reduced() {
    let text = assert_reduces("aiokafka-second_member", "subscribe c2", "redelivered");
    assert!(!text.contains("unsubscribe"), "{text}");
}

#[test]
fn commit_that_the_application_does_not_retry_is_reduced() {
    assert_reduces_within(15, "aiokafka-abandoned_commit", "fault OffsetCommit", "redelivered");
}

/// With the consumer protocol, librdkafka leaves at its next poll instead of at the poll timeout.
#[test]
fn late_leave_of_the_consumer_protocol_is_reduced_to_a_poll_timeout() {
    let text = assert_reduces("librdkafka-late_leave", "advance", "redelivered");
    assert!(text.contains("max-poll-interval=4s") && text.contains("inferred"), "{text}");
}

#[test]
fn commit_that_an_unclean_election_lost_is_reduced() {
    assert_reduces_within(20, "librdkafka-lost_commit", "fault Fetch", "redelivered");
}

#[test]
fn power_loss_of_combined_nodes_is_reduced() {
    assert_reduces("librdkafka-combined_power_loss", "produce ", "lost a");
}

#[test]
fn scenario_of_a_secured_cluster_has_no_credentials() {
    assert_reduces("librdkafka-sasl", "produce ", "lost a");
}

#[test]
fn report_gives_the_same_scenario_as_its_recording() {
    let directory = tempfile::tempdir().unwrap();
    let report = directory.path().join("report.html").display().to_string();
    klamm_ok(&["view", &recording("java-lost_ack"), "--output", &report], "");
    assert_eq!(scenario(&["from", &report]), scenario(&["from", &recording("java-lost_ack")]));
}

#[test]
fn finding_that_does_not_recur_exits_with_1_and_the_reason() {
    let (code, text, errors) = scenario(&["from", &recording("kafkajs-deleted_group")]);
    assert_eq!((code, &*text), (Some(1), ""));
    assert!(errors.contains("reason: in the scenario, it has another cause"), "{errors}");
}

#[test]
fn invalid_input_exits_with_2_and_the_cause() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let path = file.path().to_str().unwrap();
    let assert_rejected = |arguments: &[&str], cause: &str| {
        let (code, text, errors) = scenario(arguments);
        assert_eq!((code, &*text), (Some(2), ""));
        assert!(errors.contains(cause), "{errors}");
    };
    assert_rejected(&["from", &recording("java-lost_ack"), "--finding", "9"], "--finding 9 does not exist");
    fs::write(path, "some text that is long enough for a header").unwrap();
    assert_rejected(&["from", path], "recording");
    fs::copy(recording("java-lost_ack"), path).unwrap();
    file.as_file().set_len(1 << 30).unwrap();
    assert_rejected(&["from", path], "larger than 256 MiB");
}
