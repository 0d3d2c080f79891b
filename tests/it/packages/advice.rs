//! The advice of `klamm explore` for services with a known bug. Each fix must remove the failure.
#![cfg(unix)]

use std::fs;
use std::process::Command;
use std::time::Duration;

use klamm_tests::{packages, process, serve, toolchain, workspace};

const DEADLINE: Duration = Duration::from_mins(10);

/// Explores a service of `advised_services.py`, checks the exit code, and returns the summary.
fn explore(service: &str, options: &[&str], code: i32) -> String {
    let dir = tempfile::tempdir().unwrap();
    let orders = (1..=6).map(|order| format!("{{\"order\": {order}, \"account\": \"a\"}}\n"));
    fs::write(dir.path().join("orders"), String::from_iter(orders)).unwrap();
    let mut klamm = Command::new(serve::binary().unwrap());
    klamm.args(["explore", "--topic=in:1:3", "--topic=out:1:3", "--topic=retry:1:3"]);
    klamm.arg("--records=in=orders").args(options);
    klamm.arg(format!(r#"--service=exec "$PYTHON" "$SCRIPT" {service}"#));
    klamm.env("PYTHON", packages::python().unwrap().join("bin/python"));
    klamm.env("SCRIPT", workspace::clients().join("python/advised_services.py"));
    klamm.current_dir(dir.path()).env("KLAMM_REPORT", "0");
    let name = format!("advice-{}", dir.path().file_name().unwrap().display());
    let running = process::Running::start(&name, klamm, &workspace::cache().join("logs")).unwrap();
    let finished = running.finish(DEADLINE).unwrap();
    assert_eq!(finished.status.code(), Some(code), "{}", finished.stdout);
    finished.stdout
}

fn assert_fix(service: &str, options: &[&str], fix: &str, misleading: &str) {
    if !toolchain::skip("explore: advice", &["python3"]) {
        let summary = explore(service, options, 1);
        assert!(summary.contains(&format!("Usual fix: {fix}")) && !summary.contains(misleading), "{summary}");
        explore(&format!("{service} --fixed"), options, 0);
    }
}

#[test]
#[ignore = "slow: runs a service many times"]
fn transactional_service_must_commit_in_its_transaction() {
    let options = ["--faults=rebalance", "--guarantee=exactly-once"];
    assert_fix("offsets_outside", &options, "commit the offsets in the transaction", "--allow duplicate");
}

#[test]
#[ignore = "slow: runs a service many times"]
fn double_charge_needs_idempotent_processing() {
    let options = ["--faults=rebalance", r#"--observe=cat "$KLAMM_RUN_DIR/balance""#];
    assert_fix("double_charge", &options, "make processing idempotent", "as a counter does");
}

#[test]
#[ignore = "slow: runs a service many times"]
fn service_that_waits_for_a_send_must_check_its_result() {
    let options = ["--faults=not-enough-replicas"];
    assert_fix("unchecked_send", &options, "wait for the result of every send", "--last-per-key");
}

#[test]
#[ignore = "slow: runs a service many times"]
fn service_that_skips_a_redelivered_record_gets_no_advice_about_its_commits() {
    if !toolchain::skip("explore: advice", &["python3"]) {
        let summary = explore("marks_before_sending", &["--replay=crash-before@Produce:rdkafka:out:0:1"], 1);
        assert!(summary.contains("never reached out") && !summary.contains("Usual fix"), "{summary}");
    }
}
