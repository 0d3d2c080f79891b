//! Decides whether a thread sleeps, from the system call in which it is blocked.
//!
//! Only listed calls count as sleep. Any other may depend on something that runs in real time.

use std::os::fd::AsFd as _;
use std::os::unix::fs::{FileTypeExt as _, MetadataExt as _};
use std::{fs, io};

use libc::c_long;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::unistd::Pid;

use super::calls::Call;
use super::inputs::{Input, Inputs};
use super::notes::Hold;
use super::sockets::Direction;
use super::tracee::{SystemCall, descriptor_path, is_gone};
use super::tree::Thread;
use super::waits::SYS_FUTEX_WAIT;

/// The calls that wait for another thread or process, a signal or a timer.
const SLEEPS: [c_long; 16] = [
    libc::SYS_futex,
    libc::SYS_futex_waitv,
    SYS_FUTEX_WAIT,
    libc::SYS_nanosleep,
    libc::SYS_clock_nanosleep,
    libc::SYS_pause,
    libc::SYS_rt_sigsuspend,
    libc::SYS_rt_sigtimedwait,
    libc::SYS_wait4,
    libc::SYS_waitid,
    libc::SYS_semop,
    libc::SYS_semtimedop,
    libc::SYS_msgsnd,
    libc::SYS_msgrcv,
    libc::SYS_mq_timedsend,
    libc::SYS_mq_timedreceive,
];
/// The calls that wait for any of several file descriptors.
const POLLS: [c_long; 7] = [
    libc::SYS_poll,
    libc::SYS_ppoll,
    libc::SYS_select,
    libc::SYS_pselect6,
    libc::SYS_epoll_wait,
    libc::SYS_epoll_pwait,
    libc::SYS_epoll_pwait2,
];
/// The calls that wait to receive from their first argument.
const RECEIVES: [c_long; 8] = [
    libc::SYS_read,
    libc::SYS_readv,
    libc::SYS_recvfrom,
    libc::SYS_recvmsg,
    libc::SYS_recvmmsg,
    libc::SYS_accept,
    libc::SYS_accept4,
    libc::SYS_splice,
];
/// The calls that wait to send to their first argument.
const SENDS: [c_long; 7] = [
    libc::SYS_write,
    libc::SYS_writev,
    libc::SYS_sendto,
    libc::SYS_sendmsg,
    libc::SYS_sendmmsg,
    libc::SYS_sendfile,
    libc::SYS_connect,
];

/// The reason why time is not skipped now.
#[derive(Debug)]
pub(super) enum Busy {
    /// A thread or the kernel has work to do.
    Running,
    Held(Hold),
}

impl From<Hold> for Busy {
    fn from(hold: Hold) -> Self {
        Self::Held(hold)
    }
}

/// Returns the direction of a call that transfers data on its first argument.
pub(super) fn direction_of(call: c_long) -> Option<Direction> {
    if RECEIVES.contains(&call) {
        return Some(Direction::Receive);
    }
    SENDS.contains(&call).then_some(Direction::Send)
}

/// Checks that the reader of the tree's output has kept up, so that no thread can be waiting for
/// it.
pub(super) fn check_output() -> Result<(), Hold> {
    let (output, errors) = (io::stdout(), io::stderr());
    let mut streams = [output.as_fd(), errors.as_fd()].map(|stream| PollFd::new(stream, PollFlags::POLLOUT));
    match poll(&mut streams, PollTimeout::ZERO) {
        Ok(0 | 1) => Err(Hold::of_tree("the reader of standard output or standard error has not kept up")),
        _ => Ok(()),
    }
}

/// Checks that a thread sleeps, and that only the tree or its timers can wake it.
pub(super) fn check_thread(id: Pid, thread: &mut Thread, inputs: Inputs<'_>) -> Result<(), Busy> {
    if is_in_call(thread)? && !thread.is_checked {
        let call = blocking_call(thread)?;
        check_call(id, thread, &call, inputs)?;
        thread.is_checked = true;
    }
    Ok(())
}

/// Checks that a thread which had no input from outside has not opened or received one since.
pub(super) fn check_late_input(id: Pid, thread: &mut Thread, inputs: Inputs<'_>) -> Result<(), Busy> {
    if thread.has_outside_input == Some(false)
        && let Ok(call) = blocking_call(thread)
        && POLLS.contains(&call.number)
        && let Some(input) = inputs.find_polled(id, &call)
    {
        (thread.has_outside_input, thread.is_checked) = (Some(true), false);
        return Err(input.hold(thread.process).into());
    }
    Ok(())
}

fn check_call(id: Pid, thread: &mut Thread, call: &SystemCall, inputs: Inputs<'_>) -> Result<(), Hold> {
    let process = thread.process;
    if SLEEPS.contains(&call.number) {
        return Ok(());
    }
    if POLLS.contains(&call.number) {
        // Each polled file takes time to check, and a server has hundreds.
        if !inputs.is_empty()
            && *thread.has_outside_input.get_or_insert_with(|| inputs.are_readable_by(id))
            && let Some(input) = inputs.find_polled(id, call)
        {
            return Err(input.hold(process));
        }
        return Ok(());
    }
    let Some(direction) = direction_of(call.number) else {
        return Err(match call.number {
            libc::SYS_flock | libc::SYS_fcntl => Hold::of(process, "is waiting for a file lock"),
            number => Hold::of(process, format!("is blocked in system call {number}")),
        });
    };
    let Ok(file) = fs::metadata(descriptor_path(id, call.int(0))) else { return Ok(()) };
    if inputs.inherited.contains(&file) {
        return Err(match direction {
            Direction::Receive => Input::Inherited.hold(process),
            Direction::Send => Hold::of(process, "is writing to a reader outside"),
        });
    }
    if file.file_type().is_socket() && inputs.sockets.timeout(file.ino(), direction).is_some() {
        return Err(Hold::of(process, "is blocked on a socket with SO_RCVTIMEO or SO_SNDTIMEO")
            .with_remedy("a timeout of poll or select can be skipped"));
    }
    inputs.find(&file).map_or(Ok(()), |input| Err(input.hold(process)))
}

/// Returns `true` if a thread is blocked in a call, and `false` if it is suspended or has exited.
///
/// # Errors
///
/// Returns [`Busy::Running`] if the thread can run, or waits for a disk.
pub(super) fn is_in_call(thread: &mut Thread) -> Result<bool, Busy> {
    if matches!(&thread.call, Some(Call::Wait(wait)) if wait.is_interrupted) {
        return Err(Busy::Running);
    }
    // The state follows the thread's id and its name of up to 15 arbitrary characters. Only this
    // file shows a thread as running from the moment at which it is woken.
    let mut buffer = [0; 28];
    let stat = thread.stat_file.read(&mut buffer).map_err(|error| unreadable(thread.process, &error))?;
    match stat.iter().rposition(|byte| *byte == b')').and_then(|name_end| stat.get(name_end + 2)) {
        Some(b'S') => Ok(true),
        // A process's first thread stays a zombie if it exits before the others.
        Some(b'Z') => Ok(false),
        Some(b't') if thread.is_suspended => Ok(false),
        _ => Err(Busy::Running),
    }
}

fn blocking_call(thread: &mut Thread) -> Result<SystemCall, Busy> {
    if let Some(Call::Wait(wait)) = &thread.call {
        return Ok(wait.call);
    }
    let mut buffer = [0; 256];
    let text = thread.syscall_file.read(&mut buffer).map_err(|error| unreadable(thread.process, &error))?;
    let mut words = str::from_utf8(text).unwrap_or_default().split_ascii_whitespace();
    // The file has "running" or a negative number for a thread that is in no call.
    let Some(Ok(mut number @ 0..)) = words.next().map(str::parse::<c_long>) else {
        return Err(Busy::Running);
    };
    if number == libc::SYS_restart_syscall {
        // A signal has interrupted a `poll` without a timeout. A timed call would be a `Wait`.
        number = libc::SYS_poll;
    }
    let mut arguments = [0; 6];
    // Most threads are in a sleep, whose arguments are not needed.
    if !SLEEPS.contains(&number) {
        for (argument, word) in arguments.iter_mut().zip(words) {
            *argument = u64::from_str_radix(word.trim_start_matches("0x"), 16).unwrap_or(0);
        }
    }
    Ok(SystemCall { number, arguments })
}

fn unreadable(process: Pid, error: &io::Error) -> Busy {
    if is_gone(error) { Busy::Running } else { Hold::of_error(process, "cannot be inspected", error).into() }
}
