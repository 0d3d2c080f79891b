//! Checks that `klamm serve --data-dir` keeps stored data, whatever options the next start uses.

use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use klamm_tests::serve::{Serve, binary};
use klamm_tests::{TIMEOUT, wait_until};

/// Runs a `klamm` subcommand against a cluster and returns its stdout.
fn klamm(serve: &Serve, command: &[&str], input: &str) -> String {
    let (name, rest) = command.split_first().unwrap();
    let mut child = Command::new(binary().unwrap())
        .args([name, "--bootstrap-server", serve.bootstrap()])
        .args(rest)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(output.status.success(), "klamm {}: {said}", command.join(" "));
    String::from_utf8(output.stdout).unwrap()
}

fn start(data: &Path, more: &[&str]) -> Serve {
    Serve::start(&[&["--data-dir", data.to_str().unwrap()], more].concat()).unwrap()
}

/// Returns the error of a start that must fail quickly.
fn start_error(data: &Path, more: &[&str]) -> String {
    let started = Instant::now();
    let error = Serve::start(&[&["--data-dir", data.to_str().unwrap()], more].concat()).err().unwrap();
    assert!(started.elapsed() < Duration::from_secs(20), "after {:?}: {error}", started.elapsed());
    error.to_string()
}

/// Returns the values of a topic's records, sorted.
fn records(serve: &Serve, topic: &str) -> Vec<String> {
    let lines = klamm(serve, &["consume", topic, "--exit"], "");
    let mut values: Vec<String> =
        lines.lines().map(|line| line.rsplit('\t').next().unwrap().to_owned()).collect();
    values.sort();
    values
}

/// Returns the log directories that were renamed as deleted or stray.
fn renamed(data: &Path) -> Vec<String> {
    let nodes = std::fs::read_dir(data).unwrap().map(|node| node.unwrap().path().join("logs"));
    let logs = nodes.filter_map(|logs| std::fs::read_dir(logs).ok()).flatten();
    let names = logs.map(|log| log.unwrap().file_name().into_string().unwrap());
    names.filter(|name| name.ends_with("-delete") || name.ends_with("-stray")).collect()
}

#[test]
fn metadata_survives_changing_controller_count() {
    for graceful in [true, false] {
        let dir = tempfile::tempdir().unwrap();
        let mut expected = Vec::new();
        for (run, controllers) in ["1", "3", "1", "3"].into_iter().enumerate() {
            let serve = start(dir.path(), &["--controllers", controllers, "--topic", "orders:2:3"]);
            assert_eq!(records(&serve, "orders"), expected, "{controllers} controllers");
            let value = format!("run {run}");
            klamm(&serve, &["produce", "orders"], &format!("{value}\n"));
            klamm(&serve, &["topics", "create", &format!("more-{run}:1:3")], "");
            expected.push(value);
            // As in Kafka, a log becomes a stray if its broker is killed before it has stored the
            // topic ID. An acknowledged record shows that all replicas are past that point.
            klamm(&serve, &["produce", &format!("more-{run}")], "first\n");
            // A broker learns about a new topic slightly later.
            let topics = || klamm(&serve, &["topics"], "").lines().skip(1).count();
            let all = wait_until(TIMEOUT, || (topics() == run + 2).then_some(()));
            assert!(all.is_some(), "there are {} topics in run {run}", topics());
            if graceful {
                assert!(serve.stop().unwrap().success());
            } else {
                serve.kill().unwrap();
            }
            assert_eq!(renamed(dir.path()), Vec::<String>::new());
        }
    }
}

#[test]
fn changed_settings_apply_or_log_a_warning() {
    let dir = tempfile::tempdir().unwrap();
    // One partition of "spread" is on each broker.
    let topics = ["--topic", "orders:2:3", "--topic", "spread:3:1"];
    let serve = start(dir.path(), &topics);
    klamm(&serve, &["produce", "orders"], "one\ntwo\n");
    assert_eq!(serve.log(), "");
    assert!(serve.stop().unwrap().success());

    let again = |arguments: &[&str], expected: &[&str]| {
        let serve = start(dir.path(), arguments);
        let log = serve.log();
        let lines: Vec<&str> = log.lines().collect();
        assert_eq!(lines.len(), expected.len(), "{arguments:?}: {log}");
        for (line, expected) in lines.iter().zip(expected) {
            assert!(line.contains("WARN") && line.contains(expected), "{arguments:?}: {line}");
        }
        assert_eq!(records(&serve, "orders"), ["one", "two"], "{arguments:?}");
        assert!(serve.stop().unwrap().success());
    };
    again(&topics, &[]);
    again(
        &["--topic", "orders:6:2"],
        &["topic orders already exists and is left unchanged: 2 partitions, not 6; replication \
             factor 3, not 2"],
    );
    again(&["--brokers", "5"], &["existing topics are not moved to them: 4, 5"]);
    again(
        &["--brokers", "1", "--topic", "spread:3:1"],
        &["not started: 2, 3; under-replicated partitions: 2; partitions without a leader: spread-"],
    );
    again(&["--host", "localhost"], &[]);
    again(
        &["--config", "log.dirs=/other"],
        &["log.dirs omits /logs, which contains replicas: still using /logs"],
    );

    let serve = start(dir.path(), &["--first-broker-id", "10"]);
    let log = serve.log();
    assert!(log.contains("not started: 1, 2, 3; partitions without a leader: orders-0"), "{log}");
    let advice = "brokers 10 to 12 are started: to bring all replicas online, start 3 beginning with id 1";
    assert!(log.contains(advice), "{log}");
}

#[test]
fn incompatible_start_fails_fast_and_changes_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let serve = start(dir.path(), &["--brokers", "1", "--topic", "orders:1"]);
    klamm(&serve, &["produce", "orders"], "one\n");
    let output = start_error(dir.path(), &["--brokers", "1"]);
    assert!(
        output.contains(&format!("already in use by another cluster (process {})", serve.pid())),
        "{output}"
    );
    assert!(serve.stop().unwrap().success());

    for release in ["3.9", "4.3"] {
        let output = start_error(dir.path(), &["--brokers", "1", "--kafka-version", release]);
        let expected = format!(
            "metadata.version 33, which Kafka {release} does not support; start it as Kafka 4.4, or use another directory"
        );
        assert!(output.contains(&expected), "{output}");
    }

    // Without the controller's directory, the logs have no metadata.
    let (controller, away) = (dir.path().join("node-100"), dir.path().join("away"));
    std::fs::rename(&controller, &away).unwrap();
    for controllers in ["1", "3"] {
        let output = start_error(dir.path(), &["--brokers", "1", "--controllers", controllers]);
        assert!(output.contains("it contains topic logs (orders) but no metadata"), "{output}");
    }
    std::fs::remove_dir_all(&controller).ok();
    std::fs::rename(&away, &controller).unwrap();
    let serve = start(dir.path(), &["--brokers", "1"]);
    assert_eq!(records(&serve, "orders"), ["one"]);
    assert_eq!(renamed(dir.path()), Vec::<String>::new());
}

#[test]
fn logs_missing_from_metadata_are_renamed_as_stray() {
    let dir = tempfile::tempdir().unwrap();
    let (controller, old) = (dir.path().join("node-100"), dir.path().join("old"));
    let serve = start(dir.path(), &["--brokers", "1", "--topic", "first:1"]);
    klamm(&serve, &["produce", "first"], "one\n");
    assert!(serve.stop().unwrap().success());
    copy(&controller, &old);
    let serve = start(dir.path(), &["--brokers", "1", "--topic", "second:1"]);
    klamm(&serve, &["produce", "second"], "two\n");
    assert!(serve.stop().unwrap().success());

    std::fs::remove_dir_all(&controller).unwrap();
    std::fs::rename(&old, &controller).unwrap();
    let serve = start(dir.path(), &["--brokers", "1"]);
    let log = serve.log();
    assert!(
        log.contains("these logs are not in the cluster metadata") && log.contains("second-0 of broker 1"),
        "{log}"
    );
    assert_eq!(records(&serve, "first"), ["one"]);
    assert!(serve.stop().unwrap().success());
    let aside = renamed(dir.path());
    assert!(
        aside.len() == 1 && aside[0].starts_with("second-0.") && aside[0].ends_with("-stray"),
        "{aside:?}"
    );
}

fn copy(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).unwrap();
    for entry in std::fs::read_dir(from).unwrap().map(Result::unwrap) {
        let to = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy(&entry.path(), &to);
        } else {
            std::fs::copy(entry.path(), to).unwrap();
        }
    }
}
