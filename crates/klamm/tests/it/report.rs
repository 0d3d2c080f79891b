//! Tests the report that a failing test writes. Some tests here are fixtures: they fail on purpose
//! when another test runs them in a subprocess.

use std::ffi::OsStr;
use std::path::Path;
use std::process::Command;

use klamm::{ApiKey, Cluster, ErrorCode};
use klamm_server::replay_world;
use tempfile::TempDir;

use crate::client::Client;
use crate::cluster::leader;

/// The placeholder in the web UI's HTML that is replaced with the start data.
const START: &str = r#"<script type="application/json" id="start">null</script>"#;

/// The environment variable that makes a fixture test fail.
const FAIL_VAR: &str = "KLAMM_TEST_FAILS";

fn should_fail() -> bool {
    std::env::var_os(FAIL_VAR).is_some()
}

/// Runs a fixture test from this file in a subprocess so that it fails. Returns its temporary
/// working directory and its output.
fn run_failing_test(test: &str, environment: &[(&str, &OsStr)]) -> (TempDir, String) {
    let home = tempfile::tempdir().unwrap();
    let mut run = Command::new(std::env::current_exe().unwrap());
    run.args(["--exact", &format!("report::{test}")]).env(FAIL_VAR, "1").current_dir(home.path());
    for variable in ["CI", "KLAMM_REPORT", "KLAMM_REPORT_DIR", "KLAMM_PAGE"] {
        run.env_remove(variable);
    }
    let output = run.envs(environment.iter().copied()).output().unwrap();
    let printed = String::from_utf8(output.stdout).unwrap() + &String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(101), "{printed}");
    (home, printed)
}

fn files(dir: &Path) -> Vec<String> {
    let Ok(entries) = std::fs::read_dir(dir) else { return Vec::new() };
    let mut names: Vec<_> = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.retain(|name| name != ".gitignore");
    names.sort();
    names
}

#[test]
fn two_orders() {
    let cluster = Cluster::builder().topic("t", 1, 3).start_blocking().unwrap();
    let other = Cluster::builder().brokers(1).start_blocking().unwrap();
    // A crash is also printed without a report, which another test does not expect.
    if std::env::var_os("KLAMM_PAGE").is_some() {
        other.broker(1).unwrap().crash().unwrap();
    }
    Client::connect(&leader(&cluster, "t", 0)).produce("t", 0, &["a", "b"], -1).unwrap();
    let orders = if should_fail() { 3 } else { 2 };
    assert_eq!(cluster.partition("t", 0).unwrap().log_end(), Some(orders), "an order </script> is lost");
}

#[test]
fn html_report_is_written_for_each_cluster() {
    let home = tempfile::tempdir().unwrap();
    let page = home.path().join("page.html");
    std::fs::write(&page, format!("<title>a page</title>{START}")).unwrap();
    let (work_dir, printed) =
        run_failing_test("two_orders", &[("CI", "true".as_ref()), ("KLAMM_PAGE", page.as_ref())]);
    let dir = work_dir.path().join("klamm-report");
    assert_eq!(files(&dir), ["report-two_orders-2.html", "report-two_orders.html"]);
    for file in files(&dir) {
        let line = format!("the cluster report was written to {}", dir.join(&file).display());
        assert_eq!(printed.matches(&line).count(), 1, "{printed}");
    }
    assert!(printed.contains("an order </script> is lost"), "{printed}");
    let html = std::fs::read_to_string(dir.join("report-two_orders.html")).unwrap();
    assert!(html.contains(r#""name":"report::two_orders","said":"assertion `left == right` failed: an order \u003c/script> is lost"#), "{html}");
    assert!(html.contains(r"\nat crates/klamm/tests/it/report.rs:"), "{html}");
    assert!(html.contains(r#""code":"assert_eq!(cluster.partition("#), "{html}");
    let other = std::fs::read_to_string(dir.join("report-two_orders-2.html")).unwrap();
    assert!(
        other.contains(
            r#"{"text":"crash broker 1","label":"crash","source":{"file":"crates/klamm/tests/it/report.rs""#
        ),
        "{other}"
    );
    assert!(other.contains(r#""code":"other.broker(1).unwrap().crash().unwrap();""#), "{other}");
}

#[test]
fn recording_is_written_if_klamm_page_is_invalid() {
    let home = tempfile::tempdir().unwrap();
    let dir = home.path().join("deep/er");
    let missing_page = home.path().join("nowhere.html");
    let (work_dir, printed) = run_failing_test(
        "two_orders",
        &[
            ("KLAMM_REPORT", "1".as_ref()),
            ("KLAMM_REPORT_DIR", dir.as_ref()),
            ("KLAMM_PAGE", missing_page.as_ref()),
        ],
    );
    assert_eq!(files(work_dir.path()), [""; 0]);
    assert_eq!(files(&dir), ["report-two_orders-2.klamm", "report-two_orders.klamm"]);
    let file = dir.join("report-two_orders.klamm");
    assert!(printed.contains(&format!("klamm view {}", file.display())), "{printed}");
    // The recording ends at the moment when the test failed.
    assert_eq!(replay_world(&file).unwrap().partition("t", 0).unwrap().log_end(), Some(2));
}

#[test]
fn report_write_error_does_not_hide_test_failure() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let (_, printed) = run_failing_test(
        "two_orders",
        &[("KLAMM_REPORT", "1".as_ref()), ("KLAMM_REPORT_DIR", file.path().as_os_str())],
    );
    assert!(printed.contains("an order </script> is lost"), "{printed}");
    let expected = format!("failed to write the cluster report: cannot write {}", file.path().display());
    assert!(printed.contains(&expected), "{printed}");
}

#[test]
fn no_report_is_written_when_disabled() {
    for environment in [&[][..], &[("CI", "true".as_ref()), ("KLAMM_REPORT", "0".as_ref())]] {
        let (work_dir, printed) = run_failing_test("two_orders", environment);
        assert_eq!(files(work_dir.path()), [""; 0]);
        assert!(!printed.contains("cluster report"), "{printed}");
        // Only `KLAMM_REPORT=0` disables the diagnosis too.
        assert_eq!(printed.contains("klamm:"), environment.is_empty(), "{printed}");
    }
}

#[test]
fn duplicate_order() {
    let cluster = crate::findings::with_duplicate();
    assert!(!should_fail() || cluster.partition("t", 0).unwrap().log_end() == Some(1));
}

#[test]
fn failure_prints_findings_without_a_report() {
    let (work_dir, printed) = run_failing_test("duplicate_order", &[]);
    assert_eq!(files(work_dir.path()), [""; 0]);
    for expected in ["klamm: warning[record-duplicated]: ", "klamm: fault #0 at ", "KLAMM_REPORT=1"] {
        assert!(printed.contains(expected), "{printed}");
    }
}

#[test]
fn a_fault_for_nothing() {
    let cluster = Cluster::builder().brokers(1).report(true).start_blocking().unwrap();
    if should_fail() {
        let _ = cluster.faults().on(ApiKey::Produce).error(ErrorCode::NotLeaderOrFollower).unwrap();
    }
}

#[test]
fn plain_build_writes_an_html_report_with_the_findings() {
    let (work_dir, printed) = run_failing_test("duplicate_order", &[("KLAMM_REPORT", "1".as_ref())]);
    let dir = work_dir.path().join("klamm-report");
    assert_eq!(files(&dir), ["report-duplicate_order.html"], "{printed}");
    let html = std::fs::read_to_string(dir.join("report-duplicate_order.html")).unwrap();
    assert!(html.starts_with("<!doctype html>") && html.contains(r#""kind":"record-duplicated""#));
}

#[test]
fn unfired_fault_produces_report() {
    let (work_dir, printed) = run_failing_test("a_fault_for_nothing", &[]);
    assert_eq!(files(&work_dir.path().join("klamm-report")).len(), 1, "{printed}");
    assert!(printed.contains("1 fault never fired"), "{printed}");
}

#[test]
fn too_much() {
    let cluster = Cluster::builder().topic("t", 1, 3).report(true).start_blocking().unwrap();
    let mut client = Client::connect(&leader(&cluster, "t", 0));
    let large_value = "x".repeat(900_000);
    for _ in 0..40 {
        client.produce("t", 0, &[&large_value], -1).unwrap();
    }
    cluster.broker(3).unwrap().stop().unwrap();
    assert!(!should_fail(), "a <b> is lost");
}

#[test]
fn oversized_recording_falls_back_to_text_report() {
    let (work_dir, printed) = run_failing_test("too_much", &[]);
    let dir = work_dir.path().join("klamm-report");
    assert_eq!(files(&dir), ["report-too_much.html"], "{printed}");
    let html = std::fs::read_to_string(dir.join("report-too_much.html")).unwrap();
    for expected in ["a &lt;b&gt; is lost", "exceeded 32 MiB", "fenced broker 3", "t-0"] {
        assert!(html.contains(expected), "{expected}: {html}");
    }
    assert!(!html.contains("xxx"));
}

#[test]
fn explored_order() {
    if should_fail() {
        let exploration = Cluster::builder().brokers(1).topic("t", 1, 1).explore().faults("retriable-error");
        let send = |cluster: &klamm::blocking::Cluster| {
            Client::connect(&cluster.bootstrap_servers()).produce("t", 0, &["a"], -1).unwrap();
            assert!(std::env::var_os("ALWAYS_FAILS").is_none());
        };
        exploration.run(send).unwrap();
    }
}

#[test]
fn exploration_writes_a_report_and_names_methods() {
    let (work_dir, printed) = run_failing_test("explored_order", &[("CI", "1".as_ref())]);
    let html = std::fs::read_to_string(work_dir.path().join("klamm-report/report-explored_order.html"));
    assert!(html.unwrap().contains(r#""token":"retriable-error@Produce:test:t:0:0""#));
    assert!(printed.contains("add failover to .faults()"), "{printed}");
    assert!(!printed.replace("----", "").contains(" --"), "{printed}");

    let environment = [("CI", "1".as_ref()), ("ALWAYS_FAILS", "1".as_ref())];
    let (work_dir, printed) = run_failing_test("explored_order", &environment);
    assert_eq!(files(&work_dir.path().join("klamm-report")), ["report-explored_order.html"], "{printed}");
}
