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
const FAILS: &str = "KLAMM_TEST_FAILS";

fn is_to_fail() -> bool {
    std::env::var_os(FAILS).is_some()
}

/// Runs a fixture test from this file in a subprocess so that it fails. Returns its temporary
/// working directory and its output.
fn fail(test: &str, environment: &[(&str, &OsStr)]) -> (TempDir, String) {
    let home = tempfile::tempdir().unwrap();
    let mut run = Command::new(std::env::current_exe().unwrap());
    run.args(["--exact", &format!("report::{test}")]).env(FAILS, "1").current_dir(home.path());
    for variable in ["CI", "KLAMM_REPORT", "KLAMM_REPORT_DIR", "KLAMM_PAGE"] {
        run.env_remove(variable);
    }
    let output = run.envs(environment.iter().copied()).output().unwrap();
    let said = String::from_utf8(output.stdout).unwrap() + &String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(101), "{said}");
    (home, said)
}

fn files(folder: &Path) -> Vec<String> {
    let Ok(entries) = std::fs::read_dir(folder) else { return Vec::new() };
    let mut names: Vec<_> = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

#[test]
fn two_orders() {
    let cluster = Cluster::builder().topic("t", 1, 3).start_blocking().unwrap();
    let _other = Cluster::builder().brokers(1).start_blocking().unwrap();
    Client::connect(&leader(&cluster, "t", 0)).produce("t", 0, &["a", "b"], -1).unwrap();
    let orders = if is_to_fail() { 3 } else { 2 };
    assert_eq!(cluster.partition("t", 0).unwrap().log_end(), Some(orders), "an order </script> is lost");
}

#[test]
fn a_page_is_left_of_each_cluster() {
    let home = tempfile::tempdir().unwrap();
    let page = home.path().join("page.html");
    std::fs::write(&page, format!("<title>a page</title>{START}")).unwrap();
    let (left, said) = fail("two_orders", &[("CI", "true".as_ref()), ("KLAMM_PAGE", page.as_ref())]);
    let folder = left.path().join("klamm-report");
    assert_eq!(files(&folder), ["report-two_orders-2.html", "report-two_orders.html"]);
    for file in files(&folder) {
        let line = format!("the cluster report was written to {}", folder.join(&file).display());
        assert_eq!(said.matches(&line).count(), 1, "{said}");
    }
    assert!(said.contains("an order </script> is lost"), "{said}");
    let html = std::fs::read_to_string(folder.join("report-two_orders.html")).unwrap();
    assert!(html.contains(r#""name":"report::two_orders","said":"assertion `left == right` failed: an order \u003c/script> is lost"#), "{html}");
    assert!(html.contains(r"\u000aat crates/klamm/tests/it/report.rs:"), "{html}");
}

#[test]
fn without_a_page_the_recording_is_left() {
    let home = tempfile::tempdir().unwrap();
    let folder = home.path().join("deep/er");
    let nowhere = home.path().join("nowhere.html");
    let (left, said) = fail(
        "two_orders",
        &[
            ("KLAMM_REPORT", "1".as_ref()),
            ("KLAMM_REPORT_DIR", folder.as_ref()),
            ("KLAMM_PAGE", nowhere.as_ref()),
        ],
    );
    assert_eq!(files(left.path()), [""; 0]);
    assert_eq!(files(&folder), ["report-two_orders-2.klamm", "report-two_orders.klamm"]);
    let file = folder.join("report-two_orders.klamm");
    assert!(said.contains(&format!("klamm view {}", file.display())), "{said}");
    // The recording ends at the moment when the test failed.
    assert_eq!(replay_world(&file).unwrap().partition("t", 0).unwrap().log_end(), Some(2));
}

#[test]
fn a_report_that_cannot_be_written_hides_nothing() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let (_, said) =
        fail("two_orders", &[("KLAMM_REPORT", "1".as_ref()), ("KLAMM_REPORT_DIR", file.path().as_os_str())]);
    assert!(said.contains("an order </script> is lost"), "{said}");
    let refusal = format!("failed to write the cluster report: cannot write {}", file.path().display());
    assert!(said.contains(&refusal), "{said}");
}

#[test]
fn who_wants_no_report_has_none() {
    for environment in [&[][..], &[("CI", "true".as_ref()), ("KLAMM_REPORT", "0".as_ref())]] {
        let (left, said) = fail("two_orders", environment);
        assert_eq!(files(left.path()), [""; 0]);
        assert!(!said.contains("klamm:"), "{said}");
    }
}

#[test]
fn a_fault_for_nothing() {
    let cluster = Cluster::builder().brokers(1).report(true).faults_must_fire().start_blocking().unwrap();
    if is_to_fail() {
        let _ = cluster.faults().on(ApiKey::Produce).error(ErrorCode::NotLeaderOrFollower).unwrap();
    }
}

#[test]
fn a_fault_that_never_fired_is_a_failure_like_others() {
    let (left, said) = fail("a_fault_for_nothing", &[]);
    assert_eq!(files(&left.path().join("klamm-report")).len(), 1, "{said}");
    assert!(said.contains("1 faults never fired"), "{said}");
}

#[test]
fn too_much() {
    let cluster = Cluster::builder().topic("t", 1, 3).report(true).start_blocking().unwrap();
    let mut client = Client::connect(&leader(&cluster, "t", 0));
    let much = "x".repeat(900_000);
    for _ in 0..40 {
        client.produce("t", 0, &[&much], -1).unwrap();
    }
    cluster.broker(3).unwrap().stop().unwrap();
    assert!(!is_to_fail(), "a <b> is lost");
}

#[test]
fn of_a_long_life_the_end_is_told() {
    let (left, said) = fail("too_much", &[]);
    let folder = left.path().join("klamm-report");
    assert_eq!(files(&folder), ["report-too_much.html"], "{said}");
    let html = std::fs::read_to_string(folder.join("report-too_much.html")).unwrap();
    for told in ["a &lt;b&gt; is lost", "grew over 32 MiB", "fenced broker 3", "t-0"] {
        assert!(html.contains(told), "{told}: {html}");
    }
    assert!(!html.contains("xxx"));
}
