//! Timers that a process reads from a file descriptor.
//!
//! They stay in the kernel, because the process can poll them. After each skip, the supervisor
//! moves them forward through a duplicate of the descriptor. It does not keep that, because a timer
//! stays registered with epoll for as long as any duplicate is open.

use std::collections::BTreeMap;
use std::io;
use std::os::fd::{AsRawFd as _, OwnedFd, RawFd};
use std::time::Duration;

use libc::clockid_t;
use nix::unistd::{Pid, getpid};

use super::clock::{Clock, Time, real_time};
use super::notes::Hold;
use super::system;
use super::tracee::{Stopped, Unit, field};

/// The descriptors that a process has set. Some may have been closed since.
#[derive(Debug, Default)]
pub(super) struct Timerfds {
    /// For each, the real time to which the supervisor has last moved it. Measuring that again for
    /// each skip would make the timer drift.
    moved_to: BTreeMap<RawFd, Option<Duration>>,
    /// Whether one has been added since the last [`Self::collect`].
    pub(super) has_new: bool,
}

/// A timer that is armed.
pub(super) struct Armed {
    pub(super) process: Pid,
    descriptor: RawFd,
    timer: OwnedFd,
    state: State,
    /// The real time of the next expiration, on the timer's own clock.
    next: Duration,
    pub(super) deadline: Time,
}

impl Timerfds {
    pub(super) fn add(&mut self, descriptor: RawFd) {
        self.moved_to.insert(descriptor, None);
        self.has_new = true;
    }

    /// Adds the timers that are armed to `armed`.
    ///
    /// # Errors
    ///
    /// Returns a hold if the supervisor cannot move one of them.
    pub(super) fn collect(
        &mut self,
        process: Pid,
        clock: &Clock,
        armed: &mut Vec<Armed>,
    ) -> Result<(), Hold> {
        self.has_new = false;
        self.moved_to
            .retain(|descriptor, _| State::read(process, *descriptor).is_some_and(|state| state.is_armed()));
        for (&descriptor, &moved_to) in &self.moved_to {
            let timer = system::duplicate_descriptor(process, descriptor).map_err(|_| {
                Hold::of(process, "has a timerfd, and pidfd_getfd is not allowed here")
                    .with_remedy("in Docker, pass --cap-add SYS_PTRACE")
            })?;
            system::update_timerfd(&timer);
            let Some(state) = State::read(getpid(), timer.as_raw_fd()) else { continue };
            let now = real_time(state.clock);
            let next = match moved_to {
                Some(first) if first <= now && !state.interval.is_zero() => {
                    let into_period = (now - first).as_nanos() % state.interval.as_nanos();
                    (now - Duration::from_nanos(into_period as u64)).saturating_add(state.interval)
                }
                Some(first) => first,
                None => now.saturating_add(state.remaining),
            };
            let deadline = clock.when(state.clock, next.saturating_add(clock.offset()));
            armed.push(Armed { process, descriptor, timer, state, next, deadline });
        }
        Ok(())
    }

    /// Moves a timer forward by the time that has been skipped.
    pub(super) fn advance(&mut self, armed: &Armed, by: Duration) {
        let State { clock, interval, unread, .. } = armed.state;
        if interval.is_zero() && real_time(clock) >= armed.next {
            // It has just expired, and must not do so again.
            return;
        }
        // Setting a timer clears its unread expirations. An earlier start makes the kernel count
        // them again. Zero would disarm it.
        let first = armed.next.saturating_sub(by).saturating_sub(interval.saturating_mul(unread));
        let first = first.max(Duration::from_nanos(1));
        if system::set_timerfd(&armed.timer, first, interval).is_ok() {
            self.moved_to.insert(armed.descriptor, Some(first));
        }
    }
}

/// What `/proc` shows about a timerfd.
struct State {
    clock: clockid_t,
    remaining: Duration,
    interval: Duration,
    unread: u32,
}

impl State {
    /// Returns `None` if the descriptor is not a timerfd.
    fn read(process: Pid, descriptor: RawFd) -> Option<Self> {
        let text = std::fs::read_to_string(format!("/proc/{process}/fdinfo/{descriptor}")).ok()?;
        let duration = |name| {
            let (seconds, nanoseconds) = field(&text, name)?.trim_matches(['(', ')']).split_once(", ")?;
            Unit::Nanoseconds.decode([seconds.parse().ok()?, nanoseconds.parse().ok()?])
        };
        Some(Self {
            clock: field(&text, "clockid")?.parse().ok()?,
            remaining: duration("it_value")?,
            interval: duration("it_interval")?,
            unread: field(&text, "ticks")?.parse().unwrap_or(u32::MAX),
        })
    }

    const fn is_armed(&self) -> bool {
        !self.remaining.is_zero() || !self.interval.is_zero()
    }
}

/// Converts the absolute time of a `timerfd_settime` to real time. `page` is the address of the
/// shared page in the thread's process. Returns whether it has replaced the call's third argument.
pub(super) fn convert_time(stopped: &mut Stopped, page: u64, clock: &mut Clock) -> io::Result<bool> {
    let Ok([a, b, c, d]) = stopped.memory().read_words(stopped.registers.rdx) else { return Ok(false) };
    let Some(time) = Unit::Nanoseconds.decode([c, d]).filter(|time| !time.is_zero()) else {
        return Ok(false);
    };
    let [c, d] = Unit::Nanoseconds.encode(time.saturating_sub(clock.offset()).max(Duration::from_nanos(1)));
    stopped.registers.rdx = page + clock.store_argument([a, b, c, d]);
    stopped.store()?;
    Ok(true)
}
