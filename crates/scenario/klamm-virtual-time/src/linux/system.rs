//! Safe wrappers for the system calls that nix lacks, or offers only without real-time signals.

use std::ffi::CString;
use std::os::fd::{AsRawFd as _, FromRawFd as _, OwnedFd, RawFd};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::AtomicU64;
use std::time::Duration;
use std::{io, ptr};

use libc::{c_int, c_long};
use nix::errno::Errno;
use nix::sys::signal::{SigHandler, SigSet, Signal};
use nix::sys::time::TimeSpec;
use nix::unistd::{ForkResult, Pid};

/// The number of 64-bit words in a page.
pub(super) const PAGE_WORDS: usize = 512;

/// Forks this process. Returns the child's id in the parent, and `None` in the child.
pub(super) fn fork() -> io::Result<Option<Pid>> {
    let threads = std::fs::read_dir("/proc/self/task").map_err(|error| super::context("/proc", error))?;
    if threads.count() != 1 {
        return Err(io::Error::other("the process has more than one thread"));
    }
    // SAFETY: the process has one thread, so no lock is held and the child can run any code.
    Ok(match unsafe { nix::unistd::fork() }? {
        ForkResult::Parent { child } => Some(child),
        ForkResult::Child => None,
    })
}

/// Runs `work` and ends a forked process, without the exit handlers of its parent's program.
pub(super) fn run_and_exit(work: impl FnOnce()) -> ! {
    let code = c_int::from(catch_unwind(AssertUnwindSafe(work)).is_err());
    // SAFETY: the call takes no pointers.
    unsafe { libc::_exit(code) }
}

/// Lets a process trace this one, although it is not an ancestor. This fails harmlessly on a kernel
/// without Yama, which has no such restriction.
pub(super) fn allow_tracer(tracer: Pid) {
    // SAFETY: this option takes no pointers.
    unsafe { libc::prctl(libc::PR_SET_PTRACER, c_long::from(tracer.as_raw()), 0, 0, 0) };
}

/// Installs a seccomp filter. Without `SPEC_ALLOW`, kernels before 5.16 would treat the process as
/// a sandbox, and enable slow mitigations that it does not have in real time.
pub(super) fn install_filter(program: &[seccompiler::sock_filter]) -> io::Result<()> {
    nix::sys::prctl::set_no_new_privs()?;
    let filter = libc::sock_fprog { len: program.len() as u16, filter: program.as_ptr().cast_mut().cast() };
    let (operation, flags) = (libc::SECCOMP_SET_MODE_FILTER, libc::SECCOMP_FILTER_FLAG_SPEC_ALLOW);
    // SAFETY: the instructions have the kernel's layout, and the kernel only reads them.
    Errno::result(unsafe { libc::syscall(libc::SYS_seccomp, operation, flags, &raw const filter) })?;
    Ok(())
}

/// Returns the process that has sent the signal at which a tracee has stopped, if a process has.
pub(super) fn signal_sender(thread: Pid) -> Option<Pid> {
    let info = nix::sys::ptrace::getsiginfo(thread).ok()?;
    let has_sender = matches!(info.si_code, libc::SI_USER | libc::SI_TKILL | libc::SI_QUEUE);
    // SAFETY: the kernel sets this field for these codes.
    has_sender.then(|| Pid::from_raw(unsafe { info.si_pid() }))
}

/// Blocks all signals, so that SIGCHLD can be awaited and no other signal ends the supervisor.
pub(super) fn block_signals() -> io::Result<()> {
    SigSet::all().thread_block()?;
    // SAFETY: the default action runs no code in this process. An ignored signal would be
    // discarded.
    unsafe { nix::sys::signal::signal(Signal::SIGCHLD, SigHandler::SigDfl) }?;
    Ok(())
}

/// Waits until a tracee has changed its state, or for at most `timeout`.
pub(super) fn wait_for_child_signal(timeout: Duration) {
    let (signals, timeout) = (SigSet::from(Signal::SIGCHLD), TimeSpec::from(timeout));
    // SAFETY: both pointers refer to local variables, and the signal's details may be null.
    unsafe { libc::sigtimedwait(signals.as_ref(), ptr::null_mut(), timeout.as_ref()) };
}

/// Returns the id and the raw wait status of a tracee that has stopped or exited, if there is one.
pub(super) fn next_status() -> Option<(Pid, c_int)> {
    let mut status = 0;
    // SAFETY: `status` is valid for writes.
    let thread = unsafe { libc::waitpid(-1, &raw mut status, libc::WNOHANG | libc::__WALL) };
    (thread > 0).then(|| (Pid::from_raw(thread), status))
}

/// A way to resume a stopped tracee.
#[derive(Debug, Clone, Copy)]
pub(super) enum Resume {
    /// Continues, and delivers this signal unless it is 0.
    Continue { signal: c_int },
    /// Like `Continue`, but stops at the next start or end of a system call.
    UntilCall { signal: c_int },
    /// Stays stopped until SIGCONT, as without a tracer.
    Listen,
}

/// Resumes a tracee. This fails only if it has been killed, which its wait status reports.
pub(super) fn resume(thread: Pid, how: Resume) {
    let (request, signal) = match how {
        Resume::Continue { signal } => (libc::PTRACE_CONT, signal),
        Resume::UntilCall { signal } => (libc::PTRACE_SYSCALL, signal),
        Resume::Listen => (libc::PTRACE_LISTEN, 0),
    };
    // SAFETY: these requests take no pointers.
    unsafe { libc::ptrace(request, thread.as_raw(), 0_usize, c_long::from(signal)) };
}

/// Calls `clock_getres` without a result buffer, and returns the call's own result unless it fails.
pub(super) fn clock_resolution_call(clock: u32) -> Option<u64> {
    // SAFETY: the call accepts a null buffer.
    u64::try_from(unsafe { libc::syscall(libc::SYS_clock_getres, c_long::from(clock), 0_usize) }).ok()
}

/// Creates a zeroed page of System V shared memory that every user may read, and returns its id.
/// The kernel removes it once no process has it attached.
pub(super) fn create_shared_page() -> io::Result<(c_int, &'static [AtomicU64; PAGE_WORDS])> {
    // SAFETY: the call takes no pointers.
    let id = Errno::result(unsafe { libc::shmget(libc::IPC_PRIVATE, PAGE_WORDS * 8, 0o644) })?;
    // SAFETY: the kernel chooses the address, so no existing mapping is replaced.
    let attached = Errno::result(unsafe { libc::shmat(id, ptr::null(), 0) });
    // SAFETY: this command takes no buffer.
    unsafe { libc::shmctl(id, libc::IPC_RMID, ptr::null_mut()) };
    // SAFETY: the page is aligned and initialized, is never detached, and is accessed only through
    // atomics.
    Ok((id, unsafe { &*attached?.cast::<[AtomicU64; PAGE_WORDS]>() }))
}

/// Sends the signal of a POSIX timer to a process, or to one of its threads.
pub(super) fn send_timer_signal(process: Pid, thread: Option<Pid>, signal: c_int, timer: c_int, value: u64) {
    // The layout of `siginfo_t`: signal and errno, code, timer id and overrun count, value.
    let mut info = [0_u64; 16];
    info[0] = u64::from(signal.cast_unsigned());
    info[1] = u64::from(libc::SI_TIMER.cast_unsigned());
    info[2] = u64::from(timer.cast_unsigned());
    info[3] = value;
    let (process, info) = (process.as_raw(), info.as_ptr());
    // SAFETY: `info` has the 128 bytes that the kernel reads.
    unsafe {
        match thread {
            Some(thread) => {
                libc::syscall(libc::SYS_rt_tgsigqueueinfo, process, thread.as_raw(), signal, info)
            }
            None => libc::syscall(libc::SYS_rt_sigqueueinfo, process, signal, info),
        }
    };
}

pub(super) fn is_terminal(descriptor: RawFd) -> bool {
    // SAFETY: the call takes no pointers.
    unsafe { libc::isatty(descriptor) == 1 }
}

/// Duplicates another process's file descriptor. Docker's default seccomp profile denies this.
pub(super) fn duplicate_descriptor(process: Pid, descriptor: RawFd) -> io::Result<OwnedFd> {
    let own = |result: c_long| {
        // SAFETY: the kernel has just returned this descriptor, so nothing else owns it.
        Errno::result(result).map(|descriptor| unsafe { OwnedFd::from_raw_fd(descriptor as RawFd) })
    };
    // SAFETY: the call takes no pointers.
    let handle = own(unsafe { libc::syscall(libc::SYS_pidfd_open, process.as_raw(), 0) })?;
    let handle = handle.as_raw_fd();
    // SAFETY: the call takes no pointers.
    Ok(own(unsafe { libc::syscall(libc::SYS_pidfd_getfd, handle, descriptor, 0) })?)
}

/// Makes the kernel count the expirations of a periodic timerfd, which it otherwise does only when
/// the timer is read.
pub(super) fn update_timerfd(timer: &OwnedFd) {
    let mut setting = std::mem::MaybeUninit::uninit();
    // SAFETY: `setting` is valid for writes, and is not read.
    unsafe { libc::timerfd_gettime(timer.as_raw_fd(), setting.as_mut_ptr()) };
}

/// Arms a timerfd for an absolute time of its own clock.
pub(super) fn set_timerfd(timer: &OwnedFd, first: Duration, interval: Duration) -> io::Result<()> {
    let setting = libc::itimerspec {
        it_value: *TimeSpec::from(first).as_ref(),
        it_interval: *TimeSpec::from(interval).as_ref(),
    };
    let timer = timer.as_raw_fd();
    // SAFETY: `setting` is valid for reads, and the previous setting may be null.
    Errno::result(unsafe {
        libc::timerfd_settime(timer, libc::TFD_TIMER_ABSTIME, &raw const setting, ptr::null_mut())
    })?;
    Ok(())
}

/// Returns the kernel's name for the protocol of the socket at `path`, such as `TCPv6`.
pub(super) fn socket_protocol(path: &str) -> Option<String> {
    let (path, mut name) = (CString::new(path).ok()?, [0_u8; 32]);
    // SAFETY: both strings end with NUL, and `name` is valid for writes of its length.
    let length = unsafe {
        libc::getxattr(path.as_ptr(), c"system.sockprotoname".as_ptr(), name.as_mut_ptr().cast(), name.len())
    };
    let name = name.get(..usize::try_from(length).ok()?)?;
    Some(String::from_utf8_lossy(name).trim_end_matches('\0').to_owned())
}

std::arch::global_asm!(
    include_str!("stub.s"),
    size = const super::vdso::STUB_SIZE,
    wall_clocks = const super::clock::WALL_CLOCK_MASK,
    marker = const super::filter::ATTACH_MARKER,
);

/// Returns the machine code that `stub.s` assembles to.
pub(super) fn stub() -> &'static [u8; super::vdso::STUB_SIZE] {
    // SAFETY: `stub.s` defines this symbol as read-only data, and pads it to this size.
    unsafe extern "C" {
        safe static klamm_virtual_time_stub: [u8; super::vdso::STUB_SIZE];
    }
    &klamm_virtual_time_stub
}
