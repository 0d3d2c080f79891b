//! Checks the HTML report of a failing test in each language. Chromium must open it at the failure,
//! with the test's message and the records that its client produced. It must not contain the
//! secret in the cluster's configuration.

#[path = "../../../crates/klamm-cli/tests/it/secrets/search.rs"]
mod search;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use klamm::blocking::Cluster;
use klamm_common::NodeId;
use klamm_tests::{TIMEOUT, browser, java, process, serve, toolchain, workspace};

use self::search::Outputs;
use super::{go, javascript, python};

/// Most of this time is for Go and Maven builds.
const DEADLINE: Duration = Duration::from_secs(420);
/// The `delegation.token.secret.key` of the failing tests.
const SECRET: &str = "Zq7marker4Xw";

fn skip(language: &str, programs: &[&str]) -> bool {
    toolchain::skip(
        &format!("the HTML report of a {language} test"),
        &[programs, &browser::PROGRAMS].concat(),
    )
}

/// Runs a test that must fail, and returns the report that it writes to an empty directory.
pub(crate) fn write(name: &str, mut test: Command, directory: &Path) -> PathBuf {
    test.env("KLAMM_REPORT", "1").env("KLAMM_REPORT_DIR", directory);
    let name = format!("report-{name}");
    let failing = process::Running::start(&name, test, &workspace::cache().join("logs")).unwrap();
    let failed = failing.finish(DEADLINE).unwrap();
    let left: Vec<_> = directory.read_dir().unwrap().map(|entry| entry.unwrap().path()).collect();
    let [page] = &left[..] else { panic!("{name} wrote {left:?}: {failed:?}") };
    assert!(!failed.status.success(), "{name}: {failed:?}");
    let mut outputs = Outputs::default();
    outputs.add_files(directory);
    assert!(!outputs.find(&[b"KLAMMREC".to_vec()]).is_empty(), "{name} has no recording");
    let leaks = outputs.find(&[SECRET.into()]);
    assert!(leaks.is_empty(), "{}", leaks.join("\n"));
    page.clone()
}

/// Runs a test that must fail, and opens the report that it writes.
fn opens(language: &str, test: Command) {
    let directory = tempfile::tempdir().unwrap();
    if let Err(error) = browser::open_report(&write(language, test, directory.path())) {
        panic!("the HTML report of a {language} test: {error:#}");
    }
}

/// The environment variable that makes `the_cake` fail.
const FAILS: &str = "KLAMM_TEST_FAILS";

pub(crate) fn failing_rust_test() -> Command {
    let mut test = Command::new(std::env::current_exe().unwrap());
    test.args(["--exact", "packages::reports::the_cake"]).env(FAILS, "1");
    test
}

#[test]
fn rust_failure_writes_report() {
    if !skip("Rust", &["kcat"]) {
        opens("rust", failing_rust_test());
    }
}

/// A fixture that fails only in the process of [`failing_rust_test`].
#[test]
fn the_cake() {
    if std::env::var_os(FAILS).is_none() {
        return;
    }
    let builder = Cluster::builder().topic("orders", 1, 3).config("delegation.token.secret.key", SECRET);
    let cluster = builder.start_blocking().unwrap();
    cluster.clock().pause();
    let mut kcat = Command::new("kcat");
    let home = tempfile::tempdir().unwrap();
    let order = home.path().join("order");
    std::fs::write(&order, "tea").unwrap();
    kcat.args(["-P", "-b", &cluster.bootstrap_servers(), "-t", "orders", "-p", "0"]).arg(order);
    process::run("the-cake", kcat, home.path(), TIMEOUT).unwrap();
    // Simulate a slow exit of kcat: its record gets its own step, and the last step has no
    // messages.
    cluster.clock().advance(Duration::from_millis(260));
    let log = cluster.engine().inspect(|world| world.stored_log(NodeId(1), "orders", 0)).unwrap();
    let values = log.records.into_iter().filter_map(|record| record.value);
    let orders: Vec<_> = values.map(|value| String::from_utf8_lossy(&value).into_owned()).collect();
    assert_eq!(orders, ["tea", "<b>cake</b>"]);
}

#[test]
fn python_failure_writes_report() {
    if !skip("Python", &["python3"]) {
        opens("python", python::command("pytest", &["-p", "no:cacheprovider", "tests/lost_order.py"]));
    }
}

#[test]
#[ignore = "slow: follows a long path through the web UI"]
fn report_names_the_record_and_the_cause() {
    if skip("Python", &["python3"]) {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let failing = python::command("pytest", &["-p", "no:cacheprovider", "tests/failing_shop.py"]);
    let mut explore = Command::new(serve::binary().unwrap());
    explore.args(["explore", "--faults", "lose-response,retriable-error", "--"]);
    explore.arg(failing.get_program()).args(failing.get_args()).args(["-k", "explored"]);
    explore.current_dir(failing.get_current_dir().unwrap()).env("KLAMM", serve::binary().unwrap());
    for (name, mut command) in [("report-diagnosis", failing), ("report-exploration", explore)] {
        command.env("KLAMM_REPORT", "1").env("KLAMM_REPORT_DIR", directory.path());
        let running = process::Running::start(name, command, &workspace::cache().join("logs")).unwrap();
        let finished = running.finish(DEADLINE).unwrap();
        assert_eq!(finished.status.code(), Some(1), "{name}: {finished:?}");
    }
    assert_eq!(browser::diagnose_reports(directory.path()).unwrap(), "OK");
}

#[test]
fn javascript_failure_writes_report() {
    if !skip("JavaScript", &[]) {
        opens("javascript", javascript::node(&["--test", "tests/lost_order.js"]));
    }
}

#[test]
fn vitest_failure_writes_report() {
    if !skip("vitest", &[]) {
        let vitest = ["node_modules/vitest/vitest.mjs", "run", "--config", "tests/runners/vitest.config.js"];
        opens("vitest", javascript::node(&[&vitest[..], &["runners/lost_order.js"]].concat()));
    }
}

#[test]
fn jest_failure_writes_report() {
    if !skip("jest", &[]) {
        let config = r#"{"rootDir": ".", "testMatch": ["**/runners/lost_order.cjs"], "transform": {}}"#;
        let jest = ["node_modules/jest/bin/jest.js", "--cache=false", "--config", config];
        opens("jest", javascript::node(&jest));
    }
}

#[test]
#[ignore = "slow: waits for the Maven build of the Java package's tests"]
fn java_failure_writes_report() {
    if !skip("Java", &java::PROGRAMS) {
        let (mut maven, _alone) = java::package().unwrap();
        maven.args(["-B", "-ntp", "test", "-Dtest=LostOrder"]).env("KLAMM", serve::binary().unwrap());
        opens("java", maven);
    }
}

#[test]
fn go_failure_writes_report() {
    if !skip("Go", &["go"]) {
        let mut test = go::command("shop", "go", &["test", "-count=1", "-run=^TestFailures$", "."]);
        test.env("KLAMM_TEST_FAILING", "a lost order");
        opens("go", test);
    }
}
