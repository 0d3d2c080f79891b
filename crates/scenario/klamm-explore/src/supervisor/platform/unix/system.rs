//! Safe wrappers for the system calls that the standard library does not provide.

use std::os::fd::RawFd;
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};
use std::process::{Child, Command, ExitStatus};
use std::{io, mem, ptr};

use libc::{c_int, pid_t};

/// Returns a descriptor that refers to a process even after its id is reused.
#[cfg(target_os = "linux")]
fn open_pidfd(id: u32) -> io::Result<std::os::fd::OwnedFd> {
    // SAFETY: the call takes no pointers.
    let descriptor = unsafe { libc::syscall(libc::SYS_pidfd_open, id, 0) };
    if descriptor < 0 {
        return Err(io::Error::last_os_error());
    }
    // SAFETY: the kernel has just returned this descriptor, so nothing else owns it.
    Ok(unsafe { std::os::fd::FromRawFd::from_raw_fd(descriptor as RawFd) })
}

/// Returns a descriptor that becomes readable when a process exits.
#[cfg(target_os = "linux")]
pub(super) fn open_process(id: u32) -> io::Result<tokio::io::unix::AsyncFd<std::os::fd::OwnedFd>> {
    let owned = open_pidfd(id)?;
    // SAFETY: an `OwnedFd` keeps its descriptor open until it is dropped.
    Ok(unsafe { tokio::io::unix::AsyncFd::register(owned) }?)
}

/// Signals the process with an id, if `is_wanted` confirms it once it has been opened. Returns
/// whether that succeeded.
pub(super) fn signal_process(id: u32, signal: c_int, is_wanted: impl Fn() -> bool) -> bool {
    #[cfg(target_os = "linux")]
    if let Ok(process) = open_pidfd(id) {
        let (descriptor, info) = (std::os::fd::AsRawFd::as_raw_fd(&process), ptr::null::<libc::siginfo_t>());
        // SAFETY: the descriptor is open, and the call accepts a null `info`.
        return is_wanted()
            && unsafe { libc::syscall(libc::SYS_pidfd_send_signal, descriptor, signal, info, 0) } == 0;
    }
    // Linux before 5.3 has no pidfd. An id below 1 would select a whole group.
    // SAFETY: the call takes no pointers.
    id.cast_signed() > 0 && is_wanted() && unsafe { libc::kill(id.cast_signed(), signal) } == 0
}

/// Returns the soft `RLIMIT_LOCKS` of a process, if this one may read it.
#[cfg(target_os = "linux")]
pub(super) fn lock_limit(id: u32) -> Option<u64> {
    let mut limit = libc::rlimit64 { rlim_cur: 0, rlim_max: 0 };
    // SAFETY: `limit` is valid for writes, and a null new limit changes nothing.
    let result =
        unsafe { libc::prlimit64(id.cast_signed(), libc::RLIMIT_LOCKS, ptr::null(), &raw mut limit) };
    (result == 0).then_some(limit.rlim_cur)
}

/// Makes a command start with this soft `RLIMIT_LOCKS`, unless its hard limit is lower.
#[cfg(target_os = "linux")]
pub(super) fn set_lock_limit(command: &mut Command, soft: u64) {
    let limit = libc::rlimit64 { rlim_cur: soft, rlim_max: libc::RLIM64_INFINITY };
    // SAFETY: between `fork` and `exec`, the closure only makes a system call.
    unsafe {
        command.pre_exec(move || {
            libc::prlimit64(0, libc::RLIMIT_LOCKS, &raw const limit, ptr::null_mut());
            Ok(())
        });
    }
}

#[cfg(not(target_os = "linux"))]
pub(super) const fn lock_limit(_: u32) -> Option<u64> {
    None
}

#[cfg(not(target_os = "linux"))]
pub(super) const fn set_lock_limit(_: &mut Command, _: u64) {}

/// A process group. Its id is the process id of its leader.
#[derive(Clone, Copy)]
pub(super) struct ProcessGroup(pid_t);

impl ProcessGroup {
    /// Returns the group of the calling process.
    pub(super) fn own() -> Self {
        // SAFETY: the call has no arguments and cannot fail.
        Self(unsafe { libc::getpgrp() })
    }

    /// Returns the group that `child` leads. [`Self::leader_status`] can reap the child.
    pub(super) fn led_by(child: &Child) -> Self {
        Self(child.id().cast_signed())
    }

    /// Returns the group whose leader has this process id.
    pub(super) const fn with_id(id: u32) -> Self {
        Self(id.cast_signed())
    }

    pub(super) const fn id(self) -> u32 {
        self.0.cast_unsigned()
    }

    /// Sends a signal to every process of the group, if there is any.
    pub(super) fn signal(self, signal: c_int) {
        // SAFETY: the call takes no pointers.
        unsafe { libc::killpg(self.0, signal) };
    }

    /// Returns the leader's status if it has exited or stopped since the last call. Also reaps the
    /// orphans that this process has inherited.
    pub(super) fn leader_status(self) -> io::Result<Option<ExitStatus>> {
        let other_children = crate::supervisor::platform::OTHER_CHILDREN.try_lock();
        let awaited = if other_children.is_ok() { -1 } else { self.0 };
        let mut status = 0;
        loop {
            // SAFETY: `status` is valid for writes.
            match unsafe { libc::waitpid(awaited, &raw mut status, libc::WNOHANG | libc::WUNTRACED) } {
                -1 => return Err(io::Error::last_os_error()),
                0 => return Ok(None),
                process if process == self.0 => return Ok(Some(ExitStatus::from_raw(status))),
                _ => {}
            }
        }
    }

    /// Returns whether no process is left that klamm can signal. The leader must have been reaped.
    pub(super) fn is_empty(self) -> bool {
        // SAFETY: `waitpid` accepts a null status, and signal 0 is not delivered.
        unsafe {
            // As process 1 of a container, klamm inherits the orphans and must reap them.
            while libc::waitpid(-self.0, ptr::null_mut(), libc::WNOHANG) > 0 {}
            libc::killpg(self.0, 0) != 0
        }
    }

    pub(super) fn is_foreground(self, terminal: RawFd) -> bool {
        // SAFETY: the call takes no pointers.
        unsafe { libc::tcgetpgrp(terminal) == self.0 }
    }

    /// Makes this the foreground process group. Does nothing if the terminal has been closed.
    pub(super) fn move_to_foreground(self, terminal: RawFd) {
        // SAFETY: a signal set is valid when zeroed, and all pointers refer to local variables.
        unsafe {
            // Unless SIGTTOU is blocked, it stops a caller that is in the background.
            let (mut blocked, mut previous) = (mem::zeroed(), mem::zeroed());
            libc::sigemptyset(&raw mut blocked);
            libc::sigaddset(&raw mut blocked, libc::SIGTTOU);
            libc::pthread_sigmask(libc::SIG_BLOCK, &raw const blocked, &raw mut previous);
            libc::tcsetpgrp(terminal, self.0);
            libc::pthread_sigmask(libc::SIG_SETMASK, &raw const previous, ptr::null_mut());
        }
    }
}

/// A process's limit on open files.
#[derive(Clone, Copy)]
pub(super) struct FileLimit(libc::rlimit);

impl FileLimit {
    pub(super) fn current() -> io::Result<Self> {
        let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
        // SAFETY: `limit` is valid for writes.
        match unsafe { libc::getrlimit(libc::RLIMIT_NOFILE, &raw mut limit) } {
            0 => Ok(Self(limit)),
            _ => Err(io::Error::last_os_error()),
        }
    }
}

/// Sets the command up to start with `file_limit` and, if a terminal is given, in its foreground.
/// On Linux, the command receives SIGTERM if klamm is killed.
pub(super) fn prepare(command: &mut Command, file_limit: FileLimit, terminal: Option<RawFd>) {
    // SAFETY: between `fork` and `exec`, the closure only makes system calls. It does not allocate
    // or lock.
    unsafe {
        command.pre_exec(move || {
            libc::setrlimit(libc::RLIMIT_NOFILE, &raw const file_limit.0);
            #[cfg(target_os = "linux")]
            libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGTERM as libc::c_ulong);
            if let Some(terminal) = terminal {
                ProcessGroup::own().move_to_foreground(terminal);
            }
            Ok(())
        });
    }
}

pub(super) fn is_ignored(signal: c_int) -> bool {
    // SAFETY: a `sigaction` is valid when zeroed, and a null action changes nothing.
    unsafe {
        let mut action: libc::sigaction = mem::zeroed();
        libc::sigaction(signal, ptr::null(), &raw mut action);
        action.sa_sigaction == libc::SIG_IGN
    }
}

/// Stops the caller's process group as Ctrl-Z does, and returns when it continues.
pub(super) fn suspend_own_group() {
    // SAFETY: a zeroed `sigaction` is the default action, and the previous action is restored.
    unsafe {
        let (default, mut previous): (libc::sigaction, libc::sigaction) = (mem::zeroed(), mem::zeroed());
        libc::sigaction(libc::SIGTSTP, &raw const default, &raw mut previous);
        libc::kill(0, libc::SIGTSTP);
        libc::sigaction(libc::SIGTSTP, &raw const previous, ptr::null_mut());
    }
}

/// Makes this process the parent of its descendants' orphans.
#[cfg(target_os = "linux")]
pub(super) fn inherit_orphans() {
    // SAFETY: the call takes no pointers. If it fails, process 1 remains their parent.
    unsafe { libc::prctl(libc::PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) };
}
