//! Tests that processes behave as they do without a supervisor, and that none survives it.

use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};
use std::process::{Command, Stdio};
use std::thread;
use std::time::Duration;

use klamm_tests::{TIMEOUT, wait_until};
use nix::sys::signal::{Signal, kill};
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::Pid;
use seccompiler::{BpfProgram, SeccompAction, SeccompFilter, TargetArch};

use crate::support::{HOUR, Subprocess, again, call, in_virtual_time, inside, now, skipped, takes, timespec};

/// Makes a system call fail with EPERM for a command, as a container's seccomp profile does.
pub(crate) fn deny(command: &mut Command, number: libc::c_long) -> &mut Command {
    let denied = SeccompAction::Errno(libc::EPERM.cast_unsigned());
    let filter =
        SeccompFilter::new([(number, Vec::new())].into(), SeccompAction::Allow, denied, TargetArch::x86_64);
    let program = BpfProgram::try_from(filter.unwrap()).unwrap();
    // SAFETY: between `fork` and `exec`, the closure only makes system calls.
    unsafe { command.pre_exec(move || seccompiler::apply_filter(&program).map_err(std::io::Error::other)) }
}

fn shell(script: &str) -> std::process::ExitStatus {
    Command::new("sh").args(["-c", script]).status().unwrap()
}

fn is_running(id: &str) -> bool {
    std::fs::read_to_string(format!("/proc/{id}/stat")).is_ok_and(|stat| !stat.contains(") Z "))
}

#[test]
fn descendants_share_the_clock_and_keep_their_exit_status() {
    in_virtual_time(|| {
        assert_eq!(
            takes(2 * HOUR, || shell("sleep 60 & (sleep 3600; exec sleep 3600); exit 7")).code(),
            Some(7)
        );
        assert_eq!(takes(HOUR, || shell("timeout 3600 sleep 7200")).code(), Some(124));
        assert_eq!(shell("kill -USR1 $$").signal(), Some(libc::SIGUSR1));
    });
}

#[test]
fn stopped_process_counts_as_asleep_and_finds_its_timer_expired() {
    in_virtual_time(|| {
        let script = "sleep 600 & sleep 1; kill -STOP $!; sleep 3599; kill -0 $! && kill -CONT $! && wait $!";
        assert!(takes(HOUR, || shell(script)).success());
    });
}

#[test]
fn nested_call_joins_the_outer_clock() {
    in_virtual_time(|| {
        takes(HOUR, || {
            klamm_virtual_time::enter(klamm_virtual_time::Settings::default(), |_| {}).unwrap();
            thread::sleep(HOUR);
        });
    });
}

#[test]
fn parent_sees_stops_and_signals_and_no_descendant_survives() {
    if inside().is_some() {
        let mut daemon = Command::new("cat").stdin(Stdio::piped()).process_group(0).spawn().unwrap();
        let status = std::fs::read_to_string("/proc/self/status").unwrap();
        let supervisor = status.lines().find_map(|line| line.strip_prefix("TracerPid:")).unwrap();
        eprintln!("{} {}", daemon.id(), supervisor.trim());
        let _input = daemon.stdin.take();
        daemon.wait().unwrap();
    }
    for (victim, signal) in
        [("root", Signal::SIGINT), ("root", Signal::SIGKILL), ("supervisor", Signal::SIGKILL)]
    {
        let mut subprocess = Subprocess::start(&mut again(""));
        let (root, line) = (Pid::from_raw(subprocess.child.id().cast_signed()), subprocess.line());
        let (daemon, supervisor) = line.split_once(' ').unwrap();

        kill(root, Signal::SIGSTOP).unwrap();
        assert_eq!(
            waitpid(root, Some(WaitPidFlag::WUNTRACED)),
            Ok(WaitStatus::Stopped(root, Signal::SIGSTOP))
        );
        kill(root, Signal::SIGCONT).unwrap();

        kill(if victim == "root" { root } else { Pid::from_raw(supervisor.parse().unwrap()) }, signal)
            .unwrap();
        assert_eq!(subprocess.child.wait().unwrap().signal(), Some(signal as i32));
        assert!(
            wait_until(TIMEOUT, || (!is_running(daemon) && !is_running(supervisor)).then_some(())).is_some()
        );
    }
}

#[test]
fn process_continues_in_real_time_if_a_call_is_not_allowed() {
    if inside().is_some() {
        return assert_eq!(klamm_virtual_time::skipped(), None);
    }
    for (number, reason) in [
        (libc::SYS_ptrace, "ptrace is not allowed"),
        (libc::SYS_shmget, "cannot create shared memory"),
        (libc::SYS_socket, "the kernel does not list sockets"),
        (libc::SYS_seccomp, "seccomp is not allowed"),
    ] {
        let errors = Subprocess::start(deny(&mut again(""), number)).passes();
        assert!(errors.starts_with(&format!("unavailable: {reason}")), "{errors}");
    }
}

#[test]
fn process_that_the_user_has_stopped_prevents_skipping() {
    if inside().is_some() {
        let mut job = Command::new("sh")
            .args(["-c", "echo $$ >&2; while :; do :; done"])
            .process_group(0)
            .spawn()
            .unwrap();
        thread::spawn(|| thread::sleep(HOUR));
        takes(Duration::ZERO, || job.wait().unwrap());
        return;
    }
    for signal in [Signal::SIGTSTP, Signal::SIGSTOP] {
        let mut subprocess = Subprocess::start(&mut again(""));
        let job = Pid::from_raw(subprocess.line().parse().unwrap());
        kill(job, signal).unwrap();
        assert_eq!(subprocess.line(), "hold: sh is stopped; continue it with SIGCONT");
        kill(job, Signal::SIGKILL).unwrap();
        subprocess.passes();
    }
}

#[test]
fn process_that_becomes_inaccessible_keeps_its_timers_and_is_reported() {
    const CAP_SYS_PTRACE: libc::c_int = 19;
    if inside().is_some() {
        thread::sleep(HOUR);
        // A change of the user has the same effect.
        nix::sys::prctl::set_dumpable(false).unwrap();
        let (before, end) = (skipped(), timespec(now(libc::CLOCK_MONOTONIC) + Duration::from_secs(1)));
        call!(libc::SYS_clock_nanosleep, libc::CLOCK_MONOTONIC, libc::TIMER_ABSTIME, &raw const end);
        return assert_eq!(skipped(), before);
    }
    // This affects only the test's thread and its children. It fails for a user other than root,
    // who lacks the capability anyway.
    call!(libc::SYS_prctl, libc::PR_CAPBSET_DROP, CAP_SYS_PTRACE);
    let errors = Subprocess::start(&mut again("")).passes();
    assert!(errors.contains("CAP_SYS_PTRACE") && errors.lines().count() == 1, "{errors}");
}

#[test]
fn use_of_ptrace_is_reported() {
    if inside().is_some() {
        return assert!(call!(libc::SYS_ptrace, libc::PTRACE_TRACEME) < 0);
    }
    let errors = Subprocess::start(&mut again("")).passes();
    assert!(errors.starts_with("limit: ") && errors.contains("detect_leaks=0"), "{errors}");
}

#[test]
fn only_a_thread_that_wakes_too_often_is_reported() {
    if inside().is_some() {
        for (name, interval) in [("slow", Duration::from_millis(10)), ("fast", Duration::from_micros(10))] {
            let poll = move || (0..4_001).for_each(|_| thread::sleep(interval));
            thread::Builder::new().name(name.to_owned()).spawn(poll).unwrap().join().unwrap();
        }
        return;
    }
    let errors = Subprocess::start(&mut again("")).passes();
    assert!(errors.starts_with("limit: little time is skipped while the thread fast of "), "{errors}");
}
