//! Process control on Windows, which has no signals. It is enough for `cargo xtask` to run tools,
//! but not for the tests that pause a process or expect a graceful shutdown.

use std::process::Command;

/// Does nothing, so that Ctrl-C reaches the child too.
pub(super) fn set_own_group(_command: &mut Command) {}

pub(super) fn terminate(pid: u32) {
    kill_group(pid);
}

/// Kills a process and its descendants.
pub(super) fn kill_group(pid: u32) {
    let _ = Command::new("taskkill").args(["/F", "/T", "/PID", &pid.to_string()]).output();
}

/// Does nothing, because `taskkill` finds only the descendants of a running process.
pub(super) fn kill_group_if_exited(_pid: u32) {}

pub(super) fn pause_group(pid: u32) {
    panic!("cannot pause process {pid} on Windows; run this test on Linux or macOS");
}

pub(super) fn resume_group(_pid: u32) {}

/// Returns whether a process with this id exists.
pub fn is_alive(pid: u32) -> bool {
    let listed = Command::new("tasklist").args(["/FO", "CSV", "/FI", &format!("PID eq {pid}")]).output();
    listed.is_ok_and(|listed| String::from_utf8_lossy(&listed.stdout).contains(&format!("\"{pid}\"")))
}

pub(crate) fn die_with_parent(_command: &mut Command) {}

/// Does nothing, because a child inherits no signal actions.
pub fn reset_signals(_command: &mut Command) {}

/// Does nothing, because Ctrl-C ends the children too.
pub fn catch_interrupts() {}

/// Does nothing, because a child does not inherit the priority of a thread.
pub fn lower_thread_priority() {}
