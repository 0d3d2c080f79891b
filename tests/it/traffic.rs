//! Explorations of a batching service under a backlog and a steady flow, in virtual time.
#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::process::Command;
use std::time::Duration;

use klamm_tests::process::Running;
use klamm_tests::{clients, serve, toolchain, workspace};

const DEADLINE: Duration = Duration::from_secs(420);

/// Explores `batching_relay.py` with the options in `relay`, and checks the summary.
fn explore(name: &str, relay: &str, options: &[&str], expected: &[&str]) {
    if toolchain::skip("a service under traffic", &["python3"]) {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    let line =
        |order| format!(r#"{{"key": "{order}", "partition": {}, "payload": "order-{order}"}}"#, order % 2);
    std::fs::write(dir.path().join("orders"), Vec::from_iter((1..=12_u8).map(line)).join("\n")).unwrap();
    let program = clients::extra_command("confluent-kafka", "batching_relay.py", "--source=in").unwrap();
    let words = std::iter::once(program.get_program()).chain(program.get_args());
    let program = Vec::from_iter(words.map(|word| format!("'{}'", word.display()))).join(" ");
    let mut klamm = Command::new(serve::binary().unwrap());
    klamm.args(["explore", "--topic=in:2:3", "--topic=out:1:3", "--records=in:dump=orders"]).args(options);
    klamm.arg(format!("--service={program} {relay}")).current_dir(dir.path()).env("KLAMM_REPORT", "0");
    let running =
        Running::start(&format!("traffic-{name}"), klamm, &workspace::cache().join("logs")).unwrap();
    let finished = running.finish(DEADLINE).unwrap();
    assert!(
        expected.iter().all(|text| finished.stdout.contains(text)),
        "{}{}",
        finished.stdout,
        finished.stderr
    );
}

#[test]
#[ignore = "slow: runs a service many times"]
fn steady_flow_reveals_a_short_buffer_with_rare_commits() {
    let options = ["--faults=crash-after", "--observe=cat $KLAMM_RUN_DIR/rows"];
    explore("steady", "--file --linger=1 --auto-commit-ms=30000", &options, &["Lost records", "@steady:in"]);
}

#[test]
#[ignore = "slow: runs a service many times"]
fn backlog_reveals_a_commit_past_a_slow_record() {
    explore("backlog", "--eager --slow=order-9", &["--faults=crash-after"], &["Lost records", "@backlog"]);
}

#[test]
#[ignore = "slow: runs a service many times"]
fn correct_service_with_a_long_interval_passes() {
    let options = ["--faults=crash-after,restart,rebalance,recreate-topic"];
    explore("long", "--linger=30 --slow=order-5", &options, &["PASSED under", "12 records in out"]);
}

#[test]
#[ignore = "slow: runs a service many times"]
fn reordering_by_a_backlog_is_not_blamed_on_its_faults() {
    let expected = ["PASSED under", "whether faults cause reordered records under a backlog"];
    explore("reordering", "--key=k --slow=order-3", &["--faults=crash-after"], &expected);
}

#[test]
#[ignore = "slow: runs a service many times"]
fn reordering_by_a_backlog_hides_no_loss_if_the_order_is_required() {
    let options = ["--faults=crash-after", "--require-same=order"];
    let expected = ["Lost records", "@backlog", "whether faults cause reordered records under a backlog"];
    explore("ordered", "--eager --key=k --slow=order-3", &options, &expected);
}

#[test]
fn aborted_record_fails_only_a_service_that_reads_it() {
    let options = ["--faults=aborted-record", "--guarantee=exactly-once"];
    explore("committed", "", &options, &["PASSED under 1 fault"]);
    let expected = ["FAILED under", "set isolation.level=read_committed"];
    explore("uncommitted", "--isolation=read_uncommitted", &options, &expected);
}

#[test]
#[ignore = "slow: runs a service many times"]
fn late_topic_is_not_tried_if_the_service_creates_too_few_partitions() {
    let expected = ["PASSED: 1 fault did no harm, 1 fault not tried", "created the topic in itself"];
    explore("creates", "--create", &["--faults=late-topic,storage-error"], &expected);
}

#[test]
fn old_client_does_not_create_a_deleted_topic_with_the_default_layout() {
    explore("old", "--old-lookups", &["--faults=late-topic,recreate-topic"], &["PASSED under 2 faults"]);
}
