//! Tests of the runner: correct scenarios pass on Kafka, and incorrect ones fail.

use std::path::Path;
use std::process::{Command, Output};

use klamm_tests::{toolchain, workspace};

fn run(arguments: &[&Path]) -> Option<(Output, String)> {
    if toolchain::skip("scenarios-on-kafka", &["java", "javac", "mvn"]) {
        return None;
    }
    // One cluster at a time: three that start together on two cores exceed the runner's timeout.
    let _turn = workspace::lock("scenarios-on-kafka").unwrap();
    let output = Command::new(env!("CARGO_BIN_EXE_klamm-scenarios-on-kafka"))
        .args(arguments)
        .current_dir(workspace::root())
        .output()
        .unwrap();
    let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
    Some((output, stdout))
}

/// Like [`run`], for an inline scenario.
fn run_text(text: &str) -> Option<(Output, String)> {
    let data_dir = tempfile::tempdir().unwrap();
    let file = data_dir.path().join("scenario.kdl");
    std::fs::write(&file, text).unwrap();
    run(&[&file])
}

#[test]
#[ignore = "slow: starts Apache Kafka"]
fn failover_with_held_fetches_passes_on_kafka() {
    let file = Path::new("scenarios/acks/ACK-02-acks-1-lost-on-failover.kdl");
    let Some((output, stdout)) = run(&[file]) else { return };
    assert!(output.status.success(), "{stdout}{}", String::from_utf8_lossy(&output.stderr));
    assert!(stdout.contains("PASSED on Kafka 4.4.0 ACK-02"), "{stdout}");
}

#[test]
#[ignore = "slow: starts Apache Kafka"]
fn incorrect_expectation_fails() {
    let text = r#"
scenario "WRONG" title="a duplicate is written twice"
cluster brokers=1
topic t replicas="1"
producer p
produce p a offset=0
produce p a2 sequence=0 offset=1
"#;
    let Some((output, stdout)) = run_text(text) else { return };
    assert_eq!(output.status.code(), Some(1), "{stdout}");
    assert!(stdout.contains("offset 1") && stdout.contains("offset 0"), "{stdout}");
}

#[test]
#[ignore = "slow: starts Apache Kafka"]
fn consumers_and_transactions_use_supported_api_versions() {
    let text = r#"
scenario "SPOKEN" title="a worker commits with its transaction how far it has read"
cluster brokers=1
config offsets.topic.num.partitions=1
topic t replicas="1"
producer p
consumer c group=g reset=earliest
producer worker transactional-id=W
produce p a
subscribe c t
poll c at-least=1 within=30s
transaction worker init
transaction worker begin
send-offset worker t-0 group=g offset=1 as=c
transaction worker commit
"#;
    let Some((output, stdout)) = run_text(text) else { return };
    assert!(output.status.success(), "{stdout}{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
#[ignore = "slow: starts Apache Kafka"]
fn settle_waits_for_a_restarted_broker() {
    let text = r#"
scenario "SETTLE" title="a broker serves requests once the cluster has settled"
cluster brokers=1
topic t replicas="1"
crash 1
start 1
settle
metadata t broker=1
"#;
    let Some((output, stdout)) = run_text(text) else { return };
    assert!(output.status.success(), "{stdout}{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn check_reports_unsupported_faults_without_starting_kafka() {
    let file = Path::new("scenarios/log/LOG-06-compaction.kdl");
    let Some((output, stdout)) = run(&[Path::new("--check"), file]) else { return };
    assert!(output.status.success(), "{stdout}");
    assert!(stdout.contains(": fault not supported on Kafka: compact t-0"), "{stdout}");
}

#[test]
fn invalid_or_missing_scenario_file_fails() {
    let Some((output, stdout)) =
        run(&[Path::new("--check"), Path::new("README.md"), Path::new("no-such.kdl")])
    else {
        return;
    };
    assert_eq!(output.status.code(), Some(1), "{stdout}");
    assert!(stdout.contains("no-such.kdl"), "{stdout}");
}
