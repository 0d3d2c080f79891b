//! Process groups and signals on Linux and macOS.

use std::os::unix::process::CommandExt as _;
use std::process::Command;
use std::sync::atomic::Ordering;

use super::INTERRUPTED;

pub(super) fn set_own_group(command: &mut Command) {
    command.process_group(0);
}

pub(super) fn terminate(pid: u32) {
    signal(pid, libc::SIGTERM);
}

pub(super) fn kill_group(pid: u32) {
    signal_group(pid, libc::SIGKILL);
}

pub(super) fn kill_group_if_exited(pid: u32) {
    // The process group ID cannot be reused until the process is reaped.
    if has_exited(pid) {
        kill_group(pid);
    }
}

pub(super) fn pause_group(pid: u32) {
    signal_group(pid, libc::SIGSTOP);
}

pub(super) fn resume_group(pid: u32) {
    signal_group(pid, libc::SIGCONT);
}

/// Returns whether a process with this id exists.
pub fn is_alive(pid: u32) -> bool {
    signal(pid, 0)
}

/// Has the kernel kill the child when the spawning thread exits, so that a killed test run leaks no
/// brokers.
#[cfg(target_os = "linux")]
pub(crate) fn die_with_parent(command: &mut Command) {
    // SAFETY: between fork and exec only `prctl` is called, which is async-signal-safe and
    // allocates nothing.
    unsafe {
        command.pre_exec(|| {
            libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL);
            Ok(())
        });
    }
}

#[cfg(not(target_os = "linux"))]
pub(crate) fn die_with_parent(_command: &mut Command) {}

/// Gives the child the default actions for SIGINT and SIGHUP. `nohup` and a shell's background
/// jobs ignore those, and their children inherit that.
pub fn reset_signals(command: &mut Command) {
    // SAFETY: between fork and exec only `signal` is called, which is async-signal-safe and
    // allocates nothing.
    unsafe {
        command.pre_exec(|| {
            libc::signal(libc::SIGINT, libc::SIG_DFL);
            libc::signal(libc::SIGHUP, libc::SIG_DFL);
            Ok(())
        });
    }
}

/// Makes Ctrl-C and SIGTERM end every wait for a child process, instead of ending this
/// process. A terminal does not signal their process groups, which would be left behind.
pub fn catch_interrupts() {
    extern "C" fn note(_signal: i32) {
        INTERRUPTED.store(true, Ordering::Relaxed);
    }
    for signal in [libc::SIGINT, libc::SIGTERM] {
        // SAFETY: the handler only stores to an atomic, which is async-signal-safe.
        unsafe { libc::signal(signal, note as extern "C" fn(i32) as libc::sighandler_t) };
    }
}

/// Gives the lowest CPU priority to the processes that this thread starts from now on. Outside of
/// Linux it does nothing, because the priority would apply to all threads.
pub fn lower_thread_priority() {
    if cfg!(target_os = "linux") {
        // SAFETY: `setpriority` takes three integers and touches no memory of this process.
        unsafe { libc::setpriority(libc::PRIO_PROCESS, 0, 19) };
    }
}

fn signal(pid: u32, signal: i32) -> bool {
    let Ok(pid) = i32::try_from(pid) else { return false };
    // SAFETY: `kill` takes two integers and touches no memory of this process.
    unsafe { libc::kill(pid, signal) == 0 }
}

fn signal_group(pid: u32, signal_number: i32) {
    if let Ok(pid) = i32::try_from(pid) {
        // SAFETY: as in `signal`; the negative id names the group that `set_own_group` created.
        unsafe { libc::kill(-pid, signal_number) };
    }
}

/// Returns whether a child has exited but is not reaped yet.
fn has_exited(pid: u32) -> bool {
    // SAFETY: all zeroes is a valid `siginfo_t`, which is plain data.
    let mut info: libc::siginfo_t = unsafe { std::mem::zeroed() };
    let options = libc::WEXITED | libc::WNOHANG | libc::WNOWAIT;
    // SAFETY: `waitid` writes no more than the `siginfo_t` that it is given.
    let result = unsafe { libc::waitid(libc::P_PID, pid, &raw mut info, options) };
    // SAFETY: `waitid` filled in the fields of a child's end, or left zeroes.
    result == 0 && unsafe { info.si_pid() } != 0
}
