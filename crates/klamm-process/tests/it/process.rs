//! Tests the lifecycle of the klamm process. Some tests here are fixtures that another test runs in
//! a subprocess.

use klamm_process::ErrorKind;
use std::fs::Permissions;
use std::io::{Read as _, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::process::{Command, Output};
use std::time::Duration;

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
        // The process leads its own group, which Ctrl-C in the test's terminal does not reach.
        signal("-KILL", "-");
        cluster.clock().pause();
    }
    Ok(())
}

/// Runs a test in a subprocess, with a klamm binary that writes its process id to the file `pid`.
fn run_with_pid_file(mut test: Command) -> Output {
    let home = tempfile::tempdir().unwrap();
    let program = home.path().join("klamm");
    let script = format!("#!/bin/sh\necho $$ > pid\nexec {} \"$@\"\n", serve::binary().unwrap().display());
    std::fs::write(&program, script).unwrap();
    std::fs::set_permissions(&program, Permissions::from_mode(0o700)).unwrap();
    test.env("KLAMM_BINARY", program).current_dir(home.path()).output().unwrap()
}

/// Sends a signal to the process in the file `pid`, or to its group if `prefix` is `-`.
fn signal(name: &str, prefix: &str) {
    let target = format!("{prefix}{}", std::fs::read_to_string("pid").unwrap().trim());
    assert!(Command::new("kill").args([name, "--", &target]).status().unwrap().success());
}

fn is_stopped() -> bool {
    let pid = std::fs::read_to_string("pid").unwrap();
    Command::new("ps").args(["-o", "stat=", "-p", pid.trim()]).output().unwrap().stdout.contains(&b'T')
}

#[test]
fn killed_klamm_process_is_reported_at_callers_location() {
    let output = run_with_pid_file(test_subprocess("process::a_process_that_is_killed"));
    let printed = printed(&output);
    assert_eq!(output.status.code(), Some(101), "{printed}");
    assert!(printed.contains("no longer running: its process exited with signal: 9"), "{printed}");
    assert!(printed.contains(&format!("panicked at {}:", file!())), "{printed}");
}

#[test]
fn a_process_that_freezes() -> Result<(), Error> {
    if is_subprocess() {
        let cluster = local_binary::cluster().brokers(1).start_blocking()?;
        let slow_step = cluster.expect_within(Duration::from_millis(1_500), "broker 1 up=#false");
        assert_eq!(slow_step.unwrap_err().kind(), ErrorKind::ExpectationFailed);
        signal("-STOP", "");
        // The other threads keep running until one has been scheduled to handle the signal.
        wait_until(TIMEOUT, || is_stopped().then_some(())).unwrap();
        let errors = [cluster.metric("LeaderCount").unwrap_err(), cluster.run("advance 1s").unwrap_err()];
        signal("-CONT", "");
        for error in errors {
            assert!(error.to_string().contains("did not respond within 1 s"), "{error}");
        }
    }
    Ok(())
}

#[test]
fn calls_time_out_unless_a_step_is_still_running() {
    for (seconds, expected) in [("1", "1 passed"), ("1m", "KLAMM_TIMEOUT_SECONDS is set to \"1m\"")] {
        let mut test = test_subprocess("process::a_process_that_freezes");
        test.env("KLAMM_TIMEOUT_SECONDS", seconds);
        let printed = printed(&run_with_pid_file(test));
        assert!(printed.contains(expected), "{printed}");
    }
}

#[test]
fn a_process_that_warns() -> Result<(), Error> {
    if is_subprocess() {
        let cluster = local_binary::cluster().brokers(1).config("num.io.threads", "3").start_blocking()?;
        let mut connection = std::net::TcpStream::connect(cluster.bootstrap_servers()).unwrap();
        connection.write_all(&[0xff; 4]).unwrap();
        assert_eq!(connection.read(&mut [0]).unwrap_or(0), 0);
    }
    Ok(())
}

#[test]
fn each_warning_is_printed_once() {
    let printed = printed(&test_subprocess("process::a_process_that_warns").output().unwrap());
    assert!(printed.contains("klamm: warning: server properties"), "{printed}");
    for warning in ["num.io.threads", "invalid request"] {
        assert_eq!(printed.matches(warning).count(), 1, "{printed}");
    }
}
