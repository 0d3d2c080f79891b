//! The services in `examples/`, and `check.py`, which explores them.

use std::time::Duration;

use klamm_tests::{java, process, toolchain, workspace};

use super::python;

/// The timeout for a tool. Most of it is for the slow test.
const DEADLINE: Duration = Duration::from_secs(1200);

fn check(name: &str, checks: &[&str]) {
    let mut command = python::command("python", &[&["check.py"], checks].concat());
    command.current_dir(workspace::root().join("examples")).env("KLAMM_REPORT", "0");
    process::run(&format!("examples-{name}"), command, &workspace::cache().join("logs"), DEADLINE).unwrap();
}

/// The bugs in this test and the next two fail their tests without waiting for a timeout.
#[test]
fn exploration_catches_python_bugs() {
    if !toolchain::skip("examples/python", &["python3"]) {
        check("python", &["python/stores-last-offset", "python/weak-acks"]);
    }
}

#[test]
#[ignore = "slow: builds and explores the example services"]
fn exploration_catches_a_go_bug() {
    if !toolchain::skip("examples/go", &["python3", "go"]) {
        check("go", &["go/prices", "go/fails-on-tombstone"]);
    }
}

#[test]
fn service_without_a_test_loses_records() {
    if !toolchain::skip("examples/python", &["python3"]) {
        check("service", &["service/misses-new-partitions"]);
    }
}

#[test]
fn api_without_a_test_loses_records() {
    if !toolchain::skip("examples/python", &["python3", "curl"]) {
        check("api", &["service/responds-before-delivery"]);
    }
}

#[test]
#[ignore = "slow: builds and explores the example services"]
fn all_service_bugs_are_caught_and_all_fixes_pass() {
    if !toolchain::skip("examples/python", &["python3", "curl", "pg_isready"]) {
        check("services", &["service"]);
    }
}

/// The build includes Error Prone and every lint of javac.
#[test]
#[ignore = "slow: builds and explores the example services"]
fn exploration_catches_a_java_bug() {
    if toolchain::skip("examples/java", &["python3", "java", "javac", "mvn"]) {
        return;
    }
    let (_, _alone) = java::package().unwrap();
    check("java", &["java/fails-on-tombstone"]);
}

#[test]
#[ignore = "slow: builds and explores the example services"]
fn all_java_and_go_bugs_are_caught_and_all_fixes_pass() {
    if toolchain::skip("examples: Java and Go", &["python3", "java", "javac", "mvn", "go"]) {
        return;
    }
    let (_, _alone) = java::package().unwrap();
    check("java-and-go", &["java", "go"]);
}
