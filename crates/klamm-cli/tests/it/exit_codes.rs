//! Tests of the exit codes with a closed or full stdout or stderr.
#![cfg(unix)]

use std::fs;
use std::process::{Command, Stdio};

use klamm_world::WorldSettings;
use klamm_world::recording::RecordingWriter;

use crate::process::{KlammProcess, klamm, klamm_ok};

const KLAMM: &str = env!("CARGO_BIN_EXE_klamm");

/// Returns a pipe whose reader has exited.
fn closed_pipe() -> Stdio {
    std::io::pipe().unwrap().1.into()
}

fn exit_code(arguments: &[&str], stdout: Stdio, stderr: Stdio) -> Option<i32> {
    let mut command = Command::new(KLAMM);
    command.args(arguments).env("KLAMM_REPORT", "0").stdin(Stdio::null()).stdout(stdout).stderr(stderr);
    command.status().unwrap().code()
}

/// Checks that a command has this exit code with closed pipes, and fails on a full disk if it is
/// not 0.
#[track_caller]
fn keeps_exit_code(arguments: &[&str], expected: i32) {
    assert_eq!(exit_code(arguments, Stdio::null(), Stdio::null()), Some(expected), "{arguments:?}");
    assert_eq!(exit_code(arguments, closed_pipe(), closed_pipe()), Some(expected), "{arguments:?}");
    if cfg!(target_os = "linux") && expected != 0 {
        let full = || Stdio::from(fs::File::create("/dev/full").unwrap());
        assert_eq!(exit_code(arguments, Stdio::null(), full()), Some(expected), "{arguments:?}");
        let code = exit_code(arguments, full(), full());
        assert!(code == Some(expected) || code == Some(1), "{arguments:?}: {code:?}");
    }
}

#[test]
fn scenario_commands_keep_their_exit_codes() {
    let dir = tempfile::tempdir().unwrap();
    let file = |name: &str, text: &str| {
        fs::write(dir.path().join(name), text).unwrap();
        dir.path().join(name).display().to_string()
    };
    let passing = file("passing.kdl", "scenario A\ntopic t\n");
    let failing = file("failing.kdl", "scenario B\ntopic t\nexpect { partition leader=none; }\n");
    let invalid = file("invalid.kdl", "scenario C\nunknown\n");
    keeps_exit_code(&["scenario", "run", &passing], 0);
    keeps_exit_code(&["scenario", "run", &passing, &failing], 1);
    keeps_exit_code(&["scenario", "run", "--json", &passing, &failing], 1);
    keeps_exit_code(&["scenario", "run", &invalid], 2);
    keeps_exit_code(&["scenario", "check", "--json", &invalid], 2);
}

#[test]
fn run_keeps_its_exit_code() {
    keeps_exit_code(&["run", "--config", "foo.bar.baz=1", "--", "true"], 2);
    // The ignored key gets a warning from the log.
    let options = ["run", "--brokers=1", "--json", "--trace", "--config=num.io.threads=2", "--"];
    keeps_exit_code(&[&options[..], &["sh", "-c", "exit 7"]].concat(), 7);
}

#[test]
fn client_commands_keep_their_exit_codes() {
    let served = KlammProcess::start(&["--brokers=1", "--topic=t"]);
    let bootstrap = format!("--bootstrap-server={}", served.bootstrap());
    keeps_exit_code(&["topics", &bootstrap, "delete", "--json", "missing"], 1);
    klamm_ok(&["produce", &bootstrap, "t"], "one\n");
    // These would print forever.
    for arguments in [["consume", &bootstrap, "t"], ["doctor", &bootstrap, "--watch"]] {
        assert_eq!(exit_code(&arguments, closed_pipe(), Stdio::null()), Some(0), "{arguments:?}");
    }
}

#[test]
fn replay_that_compares_nothing_prints_the_state_and_exits_with_2() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("recording").display().to_string();
    let settings = WorldSettings::default();
    for writer in [
        RecordingWriter::start(Vec::new(), &settings),
        RecordingWriter::start_with_digests(Vec::new(), &settings),
    ] {
        fs::write(&file, writer.unwrap().get_ref()).unwrap();
        keeps_exit_code(&["replay", &file], 2);
        let output = klamm(&["replay", &file]);
        assert!(!output.stdout.is_empty());
        assert!(String::from_utf8_lossy(&output.stderr).contains("the replay cannot be verified"));
        keeps_exit_code(&["trace", &file], 0);
    }
}
