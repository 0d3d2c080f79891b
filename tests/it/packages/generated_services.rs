//! Services from a seeded generator, whose designs determine whether they can lose a record.
#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::time::Duration;

use klamm_tests::{process, serve, toolchain, workspace};

use super::python;

const DEADLINE: Duration = Duration::from_mins(20);
/// A correct service, and one that commits the records in its buffer.
const SEEDS: &str = "4..5";

fn run(script: &str, arguments: &[&str]) {
    if toolchain::skip("generated services", &["python3"]) {
        return;
    }
    let mut command = python::command("python", &[script]);
    command.arg(serve::binary().unwrap()).arg(SEEDS).args(arguments);
    command.current_dir(workspace::clients().join("python/generated_services"));
    process::run(script, command, &workspace::cache().join("logs"), DEADLINE).unwrap();
}

#[test]
#[ignore = "slow: runs a service many times"]
fn exploration_fails_exactly_the_lossy_services() {
    let output = tempfile::tempdir().unwrap();
    run("sweep.py", &[output.path().to_str().unwrap()]);
}

#[test]
#[ignore = "slow: runs a service many times"]
fn random_kills_lose_records_of_exactly_the_lossy_services() {
    run("confirm.py", &[]);
}
