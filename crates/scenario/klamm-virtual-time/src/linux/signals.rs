//! Keeps ignored signals from interrupting a wait.
//!
//! The kernel discards an ignored signal, such as SIGCHLD by default, unless the thread is traced.
//! It restarts most of the calls that such a signal interrupts, but some fail with `EINTR`
//! (`signal(7)`). The supervisor restarts those, and ends them at their original deadline.

use std::io;

use libc::{EINTR, c_int, c_long};
use nix::sys::ptrace;

use super::blocked::direction_of;
use super::calls::{Call, CallHandler};
use super::sockets::inode_of;
use super::tracee::{Stopped, failure, has_signal};
use super::waits::Wait;

/// The kernel's internal result that restarts a call, or becomes `EINTR` if a handler runs.
const ERESTARTNOHAND: c_int = 514;

/// The calls that fail with `EINTR` without a handler, apart from those on a socket with a timeout.
const NEVER_RESTARTED: [c_long; 7] = [
    libc::SYS_epoll_wait,
    libc::SYS_epoll_pwait,
    libc::SYS_epoll_pwait2,
    libc::SYS_rt_sigtimedwait,
    libc::SYS_semop,
    libc::SYS_semtimedop,
    libc::SYS_io_getevents,
];

impl CallHandler<'_, '_> {
    /// Handles a signal before its delivery. Returns the call that the thread will restart.
    pub(super) fn on_signal(
        &self,
        signal: c_int,
        restarting: Option<Call>,
        stopped: &mut Stopped,
    ) -> io::Result<Option<Call>> {
        let has_failed = stopped.result() == failure(EINTR);
        if (restarting.is_none() && !has_failed) || has_signal(stopped.thread, "SigCgt", signal) {
            return Ok(None);
        }
        if !has_failed {
            return Ok(restarting);
        }
        let call = stopped.call();
        if NEVER_RESTARTED.contains(&call.number) {
            // It has no timeout, or else its end would have restarted it.
            restart(stopped)?;
        } else if let Some(direction) = direction_of(call.number)
            && let Some(inode) = inode_of(stopped.thread, call.int(0))
            && let Some(timeout) = self.sockets.timeout(inode, direction)
        {
            restart(stopped)?;
            // The start of the call is unknown, so its timeout starts again, but only this once.
            let deadline = self.clock.now().saturating_add(timeout);
            let code = if call.number == libc::SYS_connect { libc::EINPROGRESS } else { libc::EAGAIN };
            let wait = Wait { call, deadline, expired: failure(code), is_interrupted: false };
            return Ok(Some(Call::Restarting(wait)));
        }
        Ok(None)
    }
}

/// Makes the kernel restart a call that has failed with `EINTR`, unless a signal handler runs.
pub(super) fn restart(stopped: &mut Stopped) -> io::Result<()> {
    stopped.registers.rax = failure(ERESTARTNOHAND).cast_unsigned();
    stopped.store()?;
    // The kernel checks for a restart only if it has a signal or a stop to handle, and another
    // thread may have taken the signal.
    Ok(ptrace::interrupt(stopped.thread)?)
}
