//! `klamm explore` with each test runner whose tests it reruns one at a time.
//!
//! Each suite has a test without Kafka traffic, and two that call a script with a value of `acks`.
//! The script writes to a generated topic, and is idempotent only with `all`.
#![cfg(unix)]

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use klamm_tests::{packages, process, serve, toolchain, workspace};
use serde_json::{Value, json};

const DEADLINE: Duration = Duration::from_secs(420);
const SCRIPT: &str = r#"
topic=t$$
echo a | "$KLAMM" produce --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" $topic --acks $1 >/dev/null
"$KLAMM" consume --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" $topic -e --raw | xargs printf %s
"#;

/// Runs `klamm explore` in `dir`, and returns its exit code and its stdout.
fn klamm(dir: &Path, options: &[&str], command: &[&str]) -> (Option<i32>, String) {
    let mut klamm = Command::new(serve::binary().unwrap());
    klamm.arg("explore").args(options).arg("--").args(command).current_dir(dir);
    klamm.env("KLAMM", serve::binary().unwrap()).env("KLAMM_REPORT", "0");
    let name = format!("explore-{}", dir.file_name().unwrap().display());
    let running = process::Running::start(&name, klamm, &workspace::cache().join("logs")).unwrap();
    let finished = running.finish(DEADLINE).unwrap();
    (finished.status.code(), finished.stdout)
}

/// Asserts that only the test with the id `buggy` fails, with this message, and that it replays.
fn assert_finds(files: &[(&str, &str)], command: &[&str], buggy: &str, message: &str) {
    let dir = tempfile::tempdir().unwrap();
    for (name, text) in files.iter().chain(&[("write.sh", SCRIPT)]) {
        let file = dir.path().join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, text).unwrap();
    }
    let (code, stdout) = klamm(dir.path(), &["--json", "--faults", "lose-response"], command);
    let result: Value = serde_json::from_str(&stdout).unwrap();
    let [failure] = &result["failures"].as_array().unwrap()[..] else { panic!("{}", result["text"]) };
    assert_eq!((code, &failure["test"], &failure["class"]), (Some(1), &json!(buggy), &json!("duplicate")));
    assert!(failure["explanation"].to_string().contains(message), "{failure}");
    assert_eq!(result["coverage"], json!({ "planned": 4, "fired": 4, "tests": 2, "reached": 2, "gaps": [] }));

    let replay = ["--replay", failure["tokens"][0].as_str().unwrap(), "--test", buggy];
    let (code, stdout) = klamm(dir.path(), &replay, command);
    assert!(code == Some(1) && stdout.contains("wrote 1 record twice"), "{stdout}");
}

#[test]
fn pytest_tests_are_rerun_alone() {
    const TESTS: &str = r#"
import os, signal, subprocess, pytest

# Each run must have the address that the import has read.
ENVIRONMENT = dict(os.environ)
# The process that waits for the next run must outlive the thread that started it.
SIGNALS = []
signal.signal(signal.SIGTERM, lambda number, _: SIGNALS.append(number))

def test_without_kafka():
    pass

@pytest.mark.parametrize("acks", ["all", "1"])
def test_order(acks):
    assert not SIGNALS
    found = subprocess.check_output(["sh", "write.sh", acks], env=ENVIRONMENT, text=True)
    assert found == "a", f"found {found}"
"#;
    if !toolchain::skip("explore: pytest", &["python3"]) {
        let pytest = packages::python().unwrap().join("bin/pytest");
        let (files, command) = ([("test_shop.py", TESTS)], [pytest.to_str().unwrap()]);
        assert_finds(&files, &command, "test_shop.py::test_order[1]", "AssertionError: found aa");
    }
}

#[test]
fn pytest_rerunfailures_neither_hides_a_failure_nor_prevents_forking() {
    const TESTS: &str = r#"
import os, subprocess, pytest

COLLECTOR = os.getpid()

@pytest.mark.flaky(reruns=2)
@pytest.mark.parametrize("acks", ["all", "1"])
def test_order(acks):
    found = subprocess.check_output(["sh", "write.sh", acks], text=True)
    # The reported failure is from a fresh process, so a fork leaves a file.
    if os.getpid() != COLLECTOR:
        open("forked", "w").close()
    assert found == "a", f"found {found}, forked: {os.path.exists('forked')}"
"#;
    if !toolchain::skip("explore: pytest", &["python3"]) {
        let pytest = packages::python().unwrap().join("bin/pytest");
        let (files, command) = ([("test_shop.py", TESTS)], [pytest.to_str().unwrap()]);
        let message = if cfg!(target_os = "linux") { "found aa, forked: True" } else { "found aa" };
        assert_finds(&files, &command, "test_shop.py::test_order[1]", message);
    }
}

#[test]
#[cfg(target_os = "linux")]
fn pytest_suite_passes_although_its_state_does_not_survive_a_fork() {
    const CONFTEST: &str = r#"
from subprocess import PIPE, Popen

def pytest_sessionstart(session):
    session.config.echo = Popen(["cat"], stdin=PIPE, stdout=PIPE, bufsize=0)
"#;
    const TESTS: &str = r#"
import os, subprocess, tempfile

WORK = tempfile.TemporaryDirectory()

def test_order(pytestconfig):
    subprocess.check_call(["sh", "write.sh", "all"])
    USE_STATE

def test_without_kafka():
    pass
"#;
    if toolchain::skip("explore: pytest", &["python3"]) {
        return;
    }
    let pytest = packages::python().unwrap().join("bin/pytest");
    for (statement, error) in [
        ("os.listdir(WORK.name)", "FileNotFoundError"),
        ("pytestconfig.echo.stdin.write(b'a')", "BrokenPipeError"),
    ] {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("write.sh"), SCRIPT).unwrap();
        fs::write(dir.path().join("conftest.py"), CONFTEST).unwrap();
        fs::write(dir.path().join("test_shop.py"), TESTS.replace("USE_STATE", statement)).unwrap();
        let options = ["--jobs", "1", "--faults", "retriable-error"];
        let (code, stdout) = klamm(dir.path(), &options, &[pytest.to_str().unwrap()]);
        assert!(code == Some(0) && stdout.starts_with("PASSED"), "{stdout}");
        assert!(stdout.contains("klamm stopped forking pytest") && stdout.contains(error), "{stdout}");
    }
}

#[test]
fn pytest_test_that_skips_itself_under_a_fault_has_not_passed() {
    const TESTS: &str = r#"
import subprocess, pytest

@pytest.mark.skip
def test_never():
    pass

@pytest.mark.parametrize("acks", ["all", "1"])
def test_order(acks):
    if subprocess.check_output(["sh", "write.sh", acks], text=True) != "a":
        pytest.skip("Kafka is not available")
"#;
    if !toolchain::skip("explore: pytest", &["python3"]) {
        let pytest = packages::python().unwrap().join("bin/pytest");
        let (files, command) = ([("test_shop.py", TESTS)], [pytest.to_str().unwrap()]);
        assert_finds(&files, &command, "test_shop.py::test_order[1]", "the test skipped itself");
    }
}

#[test]
fn loss_without_faults_is_not_a_pass() {
    // With acks=0, the producer does not learn that its record is too large.
    const TEST: &str = r#"
        printf '%0200d\n' 0 | kcat -b "$KLAMM_BOOTSTRAP_SERVERS" -P -t small -X acks=0
        echo a | "$KLAMM" produce t"#;
    if toolchain::skip("explore: kcat", &["kcat"]) {
        return;
    }
    let (dir, command) = (tempfile::tempdir().unwrap(), ["sh", "-c", TEST]);
    let options = ["--topic", "small:1:3:max.message.bytes=100", "--faults", "not-enough-replicas"];
    let options = [&options[..], &["--fault-duration", "10ms"]].concat();
    let (code, stdout) = klamm(dir.path(), &options, &command);
    assert!(code == Some(2) && stdout.contains("Even without faults, rdkafka lost 1 record"), "{stdout}");
    let (code, stdout) = klamm(dir.path(), &[&options[..], &["--allow", "lost"]].concat(), &command);
    assert_eq!(code, Some(0), "{stdout}");
}

#[test]
fn test_that_only_connects_gets_a_fault_at_its_metadata_request() {
    const TESTS: &str = r#"
import os, subprocess

def test_without_kafka():
    pass

def test_order():
    subprocess.check_call(["sh", "write.sh", "all"])

def test_connect():
    address = os.environ["KLAMM_BOOTSTRAP_SERVERS"]
    subprocess.check_call([os.environ["KLAMM"], "topics", "--bootstrap-server", address, "list"])
"#;
    if toolchain::skip("explore: pytest", &["python3"]) {
        return;
    }
    let (dir, pytest) = (tempfile::tempdir().unwrap(), packages::python().unwrap().join("bin/pytest"));
    fs::write(dir.path().join("test_shop.py"), TESTS).unwrap();
    fs::write(dir.path().join("write.sh"), SCRIPT).unwrap();
    let (_, stdout) =
        klamm(dir.path(), &["--json", "--faults", "lose-response"], &[pytest.to_str().unwrap()]);
    let result: Value = serde_json::from_str(&stdout).unwrap();
    assert_eq!(result["coverage"], json!({ "planned": 3, "fired": 3, "tests": 2, "reached": 2, "gaps": [] }));
    let mut runs = result["runs"].as_array().unwrap().iter();
    let run = runs.find(|run| run["token"].as_str().unwrap().starts_with("lose-response@Metadata:")).unwrap();
    assert_eq!(run["test"], "test_shop.py::test_connect");
}

#[test]
#[ignore = "slow: starts the test runner for each of a dozen runs"]
fn go_subtests_are_rerun_alone() {
    const TESTS: &str = r#"package shop

import ("os/exec"; "testing")

func TestWithoutKafka(t *testing.T) {}

func TestOrder(t *testing.T) {
    for _, acks := range []string{"all", "1"} {
        t.Run(acks, func(t *testing.T) {
            if found, _ := exec.Command("sh", "write.sh", acks).Output(); string(found) != "a" {
                t.Fatalf("found %s", found)
            }
        })
    }
}
"#;
    if !toolchain::skip("explore: go test", &["go"]) {
        let files = [("go.mod", "module shop\ngo 1.27\n"), ("shop_test.go", TESTS)];
        assert_finds(&files, &["go", "test", "./..."], "shop TestOrder/1", "shop_test.go:11: found aa");
    }
}

#[test]
#[ignore = "slow: starts the test runner for each of a dozen runs"]
fn go_test_with_a_subtest_is_explored_in_its_own_package() {
    const TEST: &str = r#"package shop

import ("os/exec"; "testing")

func TestOrder(t *testing.T) {
    t.Run("settings", func(t *testing.T) {})
    if found, _ := exec.Command("sh", "../write.sh", "ACKS").Output(); string(found) != "a" {
        t.Fatalf("found %s", found)
    }
}
"#;
    if !toolchain::skip("explore: go test", &["go"]) {
        let (correct, buggy) = (TEST.replace("ACKS", "all"), TEST.replace("ACKS", "1"));
        let files =
            [("go.mod", "module shop\ngo 1.27\n"), ("a/a_test.go", &correct), ("b/b_test.go", &buggy)];
        assert_finds(&files, &["go", "test", "./a", "./b"], "shop/b TestOrder", "found aa");
    }
}

#[test]
#[ignore = "slow: starts the test runner for each of a dozen runs"]
fn cargo_tests_are_rerun_alone() {
    const MANIFEST: &str =
        "[package]\nname = 'shop'\nedition = '2024'\n[lib]\npath = 'lib.rs'\ndoctest = false\n";
    const TESTS: &str = r#"
#![cfg(test)]

fn write(acks: &str) {
    let found = std::process::Command::new("sh").args(["write.sh", acks]).output().unwrap().stdout;
    assert!(found == b"a", "found {}", String::from_utf8_lossy(&found));
}

#[test] fn without_kafka() {}
#[test] fn order() { write("all") }
#[test] fn order_with_weak_acks() { write("1") }
"#;
    let files = [("Cargo.toml", MANIFEST), ("lib.rs", TESTS)];
    let command = ["cargo", "test", "-q", "--target-dir", "target", "order"];
    assert_finds(&files, &command, "order_with_weak_acks", "found aa");
}

#[test]
#[ignore = "slow: starts the test runner for each of a dozen runs"]
fn nextest_reruns_keep_the_filterset_of_a_partitioned_run() {
    const MANIFEST: &str = r#"
[package]
name = "shop"
edition = "2024"

[[test]]
name = "selected"
path = "selected.rs"

[[test]]
name = "excluded"
path = "excluded.rs"
"#;
    // The second slice has `b_order` and `d_order`.
    const SELECTED: &str = r#"
fn write(acks: &str) {
    let found = std::process::Command::new("sh").args(["write.sh", acks]).output().unwrap().stdout;
    assert!(found == b"a", "found {}", String::from_utf8_lossy(&found));
}

#[test] fn a() {}
#[test] fn b_order() { write("all") }
#[test] fn c() {}
#[test] fn d_order() { write("1") }
"#;
    const EXCLUDED: &str = "#[test] fn d_order() { panic!() }";
    if !toolchain::skip("explore: nextest", &["cargo-nextest"]) {
        let files = [("Cargo.toml", MANIFEST), ("selected.rs", SELECTED), ("excluded.rs", EXCLUDED)];
        let options = ["-E", "binary(selected)", "--partition", "count:2/2", "--show-progress=only"];
        let command = [&["cargo", "nextest", "run", "--target-dir", "target"], &options[..]].concat();
        assert_finds(&files, &command, "d_order", "found aa");
    }
}

#[test]
fn jest_reruns_omit_the_files_that_a_project_ignores() {
    // Each execution of the test adds a character to a file of its run.
    const TEST: &str = r#"
const { execFileSync } = require("node:child_process");
const { appendFileSync } = require("node:fs");

test("without Kafka", () => {});
test("order", () => {
  appendFileSync(`executions/${process.pid}`, "x");
  execFileSync("sh", ["write.sh", "all"]);
});
"#;
    if toolchain::skip("explore: jest", &["node", "npm"]) {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    let projects = json!([
        { "displayName": "unit", "testPathIgnorePatterns": ["/test/"] },
        { "displayName": "integration", "testPathIgnorePatterns": ["/dist/"] },
    ]);
    fs::write(dir.path().join("package.json"), json!({ "jest": { "projects": projects } }).to_string())
        .unwrap();
    fs::write(dir.path().join("write.sh"), SCRIPT).unwrap();
    fs::create_dir(dir.path().join("executions")).unwrap();
    for directory in ["test", "dist/test"] {
        fs::create_dir_all(dir.path().join(directory)).unwrap();
        fs::write(dir.path().join(directory).join("orders.test.js"), TEST).unwrap();
    }

    let jest = packages::javascript().unwrap().join("node_modules/.bin/jest");
    let options = ["--faults", "retriable-error", "--test", "test/orders.test.js > order"];
    let (code, stdout) = klamm(dir.path(), &options, &[jest.to_str().unwrap(), "--runInBand"]);
    assert_eq!(code, Some(0), "{stdout}");
    let runs = fs::read_dir(dir.path().join("executions")).unwrap();
    let executions = Vec::from_iter(runs.map(|run| fs::read_to_string(run.unwrap().path()).unwrap()));
    assert!(executions.len() > 1 && executions.iter().all(|run| run == "x"), "{executions:?}");
}

/// Explores the same suite with Jest or Vitest, which `npm test` starts with these arguments.
fn assert_finds_in_javascript(runner: &str, arguments: &str, preamble: &str, message: &str) {
    const TESTS: &str = r#"
const { execFileSync } = require("node:child_process");

// As a client that is left open does, this keeps the process alive.
beforeAll(() => void require("node:net").createServer().listen(0, "127.0.0.1"));
test("without Kafka", () => {});
describe("order (paid)", () => {
  test.each(["all", "1"])("acks %s", acks => expect(`${execFileSync("sh", ["write.sh", acks])}`).toBe("a"));
});
"#;
    if !toolchain::skip(&format!("explore: {runner}"), &["node", "npm"]) {
        let program = packages::javascript().unwrap().join("node_modules/.bin").join(runner);
        let manifest = json!({ "scripts": { "test": format!("{} {arguments}", program.display()) } });
        let files =
            [("package.json", &*manifest.to_string()), ("shop.test.js", &format!("{preamble}{TESTS}"))];
        assert_finds(&files, &["npm", "test"], "shop.test.js > order (paid) > acks 1", message);
    }
}

#[test]
#[ignore = "slow: starts the test runner for each of a dozen runs"]
fn jest_tests_are_rerun_alone() {
    assert_finds_in_javascript("jest", "--coverage=false", "", r#"Received: \"aa\""#);
}

#[test]
#[ignore = "slow: starts the test runner for each of a dozen runs"]
fn vitest_tests_are_rerun_alone() {
    assert_finds_in_javascript("vitest", "run --globals", "", "expected 'aa' to be 'a'");
}

#[test]
#[ignore = "slow: starts the test runner for each of a dozen runs"]
fn retry_of_jest_does_not_hide_a_failure() {
    assert_finds_in_javascript("jest", "", "jest.retryTimes(2);", "passed only when it was retried");
}

#[test]
#[ignore = "slow: starts the test runner for each of a dozen runs"]
fn retry_of_vitest_does_not_hide_a_failure() {
    assert_finds_in_javascript("vitest", "run --globals --retry 2", "", "expected 'aa' to be 'a'");
}
