//! Tests of the runner: correct scenarios pass on Kafka, and incorrect ones fail.
#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::path::Path;
use std::process::{Command, Output};
use std::sync::{Mutex, PoisonError};

use klamm_tests::{toolchain, workspace};

/// Runs one cluster at a time: three starting concurrently on two cores exceed the runner's
/// timeout.
static TURN: Mutex<()> = Mutex::new(());

fn run(arguments: &[&Path]) -> Option<(Output, String)> {
    if toolchain::skip("scenarios-on-kafka", &["java", "javac", "mvn"]) {
        return None;
    }
    let _turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
    let output = Command::new(env!("CARGO_BIN_EXE_klamm-scenarios-on-kafka"))
        .args(arguments)
        .current_dir(workspace::root())
        .output()
        .unwrap();
    let said = String::from_utf8_lossy(&output.stdout).into_owned();
    Some((output, said))
}

/// Like [`run`], for an inline scenario.
fn run_text(text: &str) -> Option<(Output, String)> {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("scenario.kdl");
    std::fs::write(&file, text).unwrap();
    run(&[&file])
}

#[test]
fn kafka_goes_through_a_failover_with_held_fetches() {
    let file = Path::new("scenarios/acks/ACK-02-acks-1-lost-on-failover.kdl");
    let Some((output, said)) = run(&[file]) else { return };
    assert!(output.status.success(), "{said}{}", String::from_utf8_lossy(&output.stderr));
    assert!(said.contains("PASSED on Kafka 4.4.0 ACK-02"), "{said}");
}

#[test]
fn a_file_that_is_wrong_about_kafka_does_not_hold() {
    let text = r#"
scenario "WRONG" title="a duplicate is written twice"
cluster brokers=1
topic t replicas="1"
producer p
produce p a offset=0
produce p a2 sequence=0 offset=1
"#;
    let Some((output, said)) = run_text(text) else { return };
    assert_eq!(output.status.code(), Some(1), "{said}");
    assert!(said.contains("offset 1") && said.contains("offset 0"), "{said}");
}

#[test]
fn members_and_transactions_speak_versions_that_kafka_has() {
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
    let Some((output, said)) = run_text(text) else { return };
    assert!(output.status.success(), "{said}{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn what_kafka_cannot_be_driven_through_is_said_before_anything_is_started() {
    let file = Path::new("scenarios/log/LOG-06-compaction.kdl");
    let Some((output, said)) = run(&[Path::new("--check"), file]) else { return };
    assert!(output.status.success(), "{said}");
    assert!(said.contains(": fault not supported on Kafka: compact t-0"), "{said}");
}

#[test]
fn a_file_that_is_no_scenario_is_a_failure() {
    let Some((output, said)) = run(&[Path::new("--check"), Path::new("README.md"), Path::new("no-such.kdl")])
    else {
        return;
    };
    assert_eq!(output.status.code(), Some(1), "{said}");
    assert!(said.contains("no-such.kdl"), "{said}");
}
