//! The system calls that block with a timeout.
//!
//! The kernel runs each in real time. If its deadline comes earlier in virtual time, the supervisor
//! interrupts the call and gives it the result of a timeout. An absolute timeout reaches the kernel
//! unchanged, where it is late by the offset, so the supervisor always comes first.

use std::io;
use std::time::Duration;

use libc::{EAGAIN, EINTR, ETIMEDOUT, c_int, c_long, clockid_t};

use super::clock::{Clock, Time, WALL_CLOCKS};
use super::tracee::{Memory, Stopped, SystemCall, Unit, failure};

pub(super) const SYS_FUTEX_WAIT: c_long = 455;

/// The operations of `futex` that block, without their flags.
pub(super) const FUTEX_WAITS: [c_int; 5] = [
    libc::FUTEX_WAIT,
    libc::FUTEX_WAIT_BITSET,
    libc::FUTEX_LOCK_PI,
    libc::FUTEX_LOCK_PI2,
    libc::FUTEX_WAIT_REQUEUE_PI,
];

/// The kernel's internal results of a call that a signal has interrupted, from `ERESTARTSYS` to
/// `ERESTART_RESTARTBLOCK`.
const RESTART_RESULTS: std::ops::RangeInclusive<i64> = -516..=-512;

/// The form of a call's timeout.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Timeout {
    /// An `int` in milliseconds, which is infinite if it is negative.
    Milliseconds,
    /// A pointer to a duration or a time, which is infinite if it is null.
    Pointer(Unit),
}

/// A system call that blocks with a timeout.
#[derive(Debug)]
pub(super) struct TimedCall {
    pub(super) number: c_long,
    /// The index of the timeout among the arguments.
    pub(super) argument: usize,
    pub(super) timeout: Timeout,
    /// The call's result when the timeout expires.
    expired: i64,
}

const TIMESPEC: Timeout = Timeout::Pointer(Unit::Nanoseconds);

const fn timed(number: c_long, argument: usize, timeout: Timeout, expired: i64) -> TimedCall {
    TimedCall { number, argument, timeout, expired }
}

/// All such calls of Linux, except `io_pgetevents` and those of io_uring. `blocked.rs` does not
/// skip during asynchronous I/O, and `calls.rs` makes io_uring unavailable.
pub(super) const TIMED_CALLS: [TimedCall; 17] = [
    timed(libc::SYS_nanosleep, 0, TIMESPEC, 0),
    timed(libc::SYS_clock_nanosleep, 2, TIMESPEC, 0),
    timed(libc::SYS_futex, 3, TIMESPEC, failure(ETIMEDOUT)),
    timed(libc::SYS_futex_waitv, 3, TIMESPEC, failure(ETIMEDOUT)),
    timed(SYS_FUTEX_WAIT, 4, TIMESPEC, failure(ETIMEDOUT)),
    timed(libc::SYS_poll, 2, Timeout::Milliseconds, 0),
    timed(libc::SYS_ppoll, 2, TIMESPEC, 0),
    timed(libc::SYS_select, 4, Timeout::Pointer(Unit::Microseconds), 0),
    timed(libc::SYS_pselect6, 4, TIMESPEC, 0),
    timed(libc::SYS_epoll_wait, 3, Timeout::Milliseconds, 0),
    timed(libc::SYS_epoll_pwait, 3, Timeout::Milliseconds, 0),
    timed(libc::SYS_epoll_pwait2, 3, TIMESPEC, 0),
    timed(libc::SYS_rt_sigtimedwait, 2, TIMESPEC, failure(EAGAIN)),
    timed(libc::SYS_semtimedop, 3, TIMESPEC, failure(EAGAIN)),
    timed(libc::SYS_mq_timedsend, 4, TIMESPEC, failure(ETIMEDOUT)),
    timed(libc::SYS_mq_timedreceive, 4, TIMESPEC, failure(ETIMEDOUT)),
    timed(libc::SYS_io_getevents, 4, TIMESPEC, 0),
];

fn timed_call(number: c_long) -> Option<&'static TimedCall> {
    TIMED_CALLS.iter().find(|kind| kind.number == number)
}

/// The clock of a call's timeout.
enum Reference {
    /// The timeout is a duration.
    Relative,
    /// The timeout is a time of this clock.
    Absolute(clockid_t),
    /// The timeout is in CPU time, which is not virtual.
    CpuTime,
}

fn reference(call: &SystemCall) -> Reference {
    let absolute =
        |clock| if WALL_CLOCKS.contains(&clock) { Reference::Absolute(clock) } else { Reference::CpuTime };
    match call.number {
        libc::SYS_clock_nanosleep => match absolute(call.int(0)) {
            Reference::Absolute(_) if call.int(1) & libc::TIMER_ABSTIME == 0 => Reference::Relative,
            reference => reference,
        },
        libc::SYS_futex => match call.int(1) & libc::FUTEX_CMD_MASK {
            libc::FUTEX_WAIT => Reference::Relative,
            libc::FUTEX_LOCK_PI => absolute(libc::CLOCK_REALTIME),
            _ if call.int(1) & libc::FUTEX_CLOCK_REALTIME != 0 => absolute(libc::CLOCK_REALTIME),
            _ => absolute(libc::CLOCK_MONOTONIC),
        },
        libc::SYS_futex_waitv => absolute(call.int(4)),
        SYS_FUTEX_WAIT => absolute(call.int(5)),
        libc::SYS_mq_timedsend | libc::SYS_mq_timedreceive => absolute(libc::CLOCK_REALTIME),
        _ => Reference::Relative,
    }
}

/// A timed call that is in progress.
#[derive(Debug, Clone, Copy)]
pub(super) struct Wait {
    pub(super) call: SystemCall,
    pub(super) deadline: Time,
    /// The call's result when the timeout expires.
    pub(super) expired: i64,
    /// Whether the supervisor has interrupted the call.
    pub(super) is_interrupted: bool,
}

impl Wait {
    /// Returns the wait that a call starts, or `None` if the call has no timeout in virtual time or
    /// the kernel will reject it.
    ///
    /// # Errors
    ///
    /// Returns an error if the process's memory is not accessible.
    pub(super) fn start(call: SystemCall, memory: Memory<'_>, clock: &Clock) -> io::Result<Option<Self>> {
        let Some(kind) = timed_call(call.number) else { return Ok(None) };
        let timeout = match kind.timeout {
            Timeout::Milliseconds => u64::try_from(call.int(kind.argument)).ok().map(Duration::from_millis),
            Timeout::Pointer(unit) => match memory.read_words(call.arguments[kind.argument]) {
                // `select` alone accepts a second or more in the fraction.
                Ok([seconds, fraction]) if call.number == libc::SYS_select => {
                    unit.decode([seconds.saturating_add(fraction / 1_000_000), fraction % 1_000_000])
                }
                Ok(words) => unit.decode(words),
                Err(error) if error.raw_os_error() == Some(libc::EFAULT) => None,
                Err(error) => return Err(error),
            },
        };
        let Some(timeout) = timeout.filter(|timeout| !timeout.is_zero()) else { return Ok(None) };
        let deadline = match reference(&call) {
            Reference::Relative => clock.now().saturating_add(timeout),
            Reference::Absolute(id) => clock.when(id, timeout),
            Reference::CpuTime => return Ok(None),
        };
        Ok(Some(Self { call, deadline, expired: kind.expired, is_interrupted: false }))
    }

    /// Corrects the results of the call, which has ended. Returns `true` if it was interrupted
    /// before its deadline, so that the kernel may continue it.
    pub(super) fn end(&self, stopped: &mut Stopped, clock: &Clock) -> io::Result<bool> {
        let result = stopped.result();
        let was_interrupted = result == failure(EINTR) || RESTART_RESULTS.contains(&result);
        let remaining = self.deadline.saturating_sub(clock.now());
        let has_expired = was_interrupted && remaining.is_zero();

        // The kernel has written the time that remains in real time.
        let written = match self.remaining_time_address(was_interrupted && !has_expired) {
            Some((address, unit)) => {
                // A restarted call waits for this long, and must not end early.
                let rounding = if unit == Unit::Microseconds && !remaining.is_zero() { 999 } else { 0 };
                let remaining = remaining.saturating_add(Duration::from_nanos(rounding));
                stopped.memory().write_words(address, unit.encode(remaining)).is_ok()
            }
            None => false,
        };
        if has_expired {
            match self.call.number {
                // The kernel restarts the call without a timeout, which also clears its sets.
                libc::SYS_select | libc::SYS_pselect6 if written => {}
                libc::SYS_select | libc::SYS_pselect6 => stopped.return_with(failure(EINTR))?,
                _ => stopped.return_with(self.expired)?,
            }
        }
        Ok(was_interrupted && !has_expired)
    }

    /// Returns where the call reports its remaining time, if it does.
    fn remaining_time_address(&self, ends_early: bool) -> Option<(u64, Unit)> {
        let kind = timed_call(self.call.number)?;
        let Timeout::Pointer(unit) = kind.timeout else { return None };
        let is_relative = matches!(reference(&self.call), Reference::Relative);
        let argument = match self.call.number {
            libc::SYS_select | libc::SYS_pselect6 | libc::SYS_ppoll => kind.argument,
            libc::SYS_nanosleep | libc::SYS_clock_nanosleep if ends_early && is_relative => kind.argument + 1,
            _ => return None,
        };
        Some((self.call.arguments[argument], unit)).filter(|(address, _)| *address != 0)
    }
}
