//! Tests the lifecycle of the klamm process. Some tests here are fixtures that another test runs in
//! a subprocess.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::process::{Command, Output};

use klamm_process::Error;
use klamm_tests::{TIMEOUT, serve, wait_until};

use crate::local_binary;

/// The environment variable that marks a test as running in another test's subprocess.
const SUBPROCESS_VAR: &str = "KLAMM_TEST_INNER";

/// Returns a command that runs one test of this crate in a subprocess.
pub(crate) fn test_subprocess(test: &str) -> Command {
    let mut run = Command::new(std::env::current_exe().unwrap());
    run.args(["--exact", test, "--nocapture"]).env(SUBPROCESS_VAR, "1");
    run.env("KLAMM_BINARY", serve::binary().unwrap());
    for variable in ["CI", "KLAMM_REPORT", "KLAMM_REPORT_DIR"] {
        run.env_remove(variable);
    }
    run
}

/// Returns `true` if this test runs in another test's subprocess.
pub(crate) fn is_subprocess() -> bool {
    std::env::var_os(SUBPROCESS_VAR).is_some()
}

/// Returns a process's stdout followed by its stderr.
pub(crate) fn printed(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr)
}

fn is_open(address: &str) -> bool {
    std::net::TcpStream::connect(address).is_ok()
}

#[test]
fn dropping_cluster_stops_process() -> Result<(), Error> {
    let cluster = local_binary::cluster().brokers(1).start_blocking()?;
    let address = cluster.bootstrap_servers();
    assert!(is_open(&address));
    drop(cluster);
    assert!(!is_open(&address));
    Ok(())
}

#[test]
fn a_process_that_dies() -> Result<(), Error> {
    let cluster = local_binary::cluster().brokers(1).start_blocking()?;
    if is_subprocess() {
        std::fs::write("address", cluster.bootstrap_servers()).unwrap();
        std::process::abort();
    }
    Ok(())
}

#[test]
fn klamm_process_exits_when_test_process_aborts() {
    let home = tempfile::tempdir().unwrap();
    let output = test_subprocess("process::a_process_that_dies").current_dir(home.path()).output().unwrap();
    assert!(!output.status.success(), "{}", printed(&output));
    let address = std::fs::read_to_string(home.path().join("address")).unwrap();
    assert_eq!(wait_until(TIMEOUT, || (!is_open(&address)).then_some(())), Some(()));
}

#[test]
fn a_process_that_is_killed() -> Result<(), Error> {
    let cluster = local_binary::cluster().topic("t", 1, 3).start_blocking()?;
    if is_subprocess() {
        let pid = std::fs::read_to_string("pid").unwrap();
        assert!(Command::new("kill").args(["-9", pid.trim()]).status().unwrap().success());
        cluster.clock().pause();
    }
    Ok(())
}

#[test]
fn killed_klamm_process_is_reported_at_callers_location() {
    let home = tempfile::tempdir().unwrap();
    let program = home.path().join("klamm");
    let script = format!("#!/bin/sh\necho $$ > pid\nexec {} \"$@\"\n", serve::binary().unwrap().display());
    std::fs::write(&program, script).unwrap();
    std::fs::set_permissions(&program, Permissions::from_mode(0o700)).unwrap();
    let mut test = test_subprocess("process::a_process_that_is_killed");
    let output = test.env("KLAMM_BINARY", program).current_dir(home.path()).output().unwrap();
    let printed = printed(&output);
    assert_eq!(output.status.code(), Some(101), "{printed}");
    assert!(printed.contains("no longer running: its process exited with signal: 9"), "{printed}");
    assert!(printed.contains(&format!("panicked at {}:", file!())), "{printed}");
}
