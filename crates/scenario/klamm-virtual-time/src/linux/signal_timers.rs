//! The timers that send a signal: `alarm`, `setitimer` and POSIX timers.
//!
//! Only its own process can change such a timer in the kernel, so the supervisor keeps those that
//! measure elapsed time, and sends their signals itself. The kernel only allocates their ids.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use libc::{c_int, clockid_t};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use super::clock::{Clock, Time, WALL_CLOCKS};
use super::system;
use super::tracee::{Memory, SystemCall, Unit, failure, has_signal};

/// The state of any timer.
#[derive(Debug, Clone, Copy, Default)]
struct Setting {
    /// `None` if the timer is disarmed.
    deadline: Option<Time>,
    /// Zero for a timer that expires once.
    interval: Duration,
}

impl Setting {
    /// Returns the time until the timer expires. As in the kernel, it is zero only if the timer is
    /// disarmed.
    fn remaining(&self, now: Time) -> Duration {
        self.deadline
            .map_or(Duration::ZERO, |deadline| deadline.saturating_sub(now).max(Duration::from_micros(1)))
    }

    /// Returns how often the timer has expired since the last call.
    fn take_expirations(&mut self, now: Time) -> u32 {
        let Some(deadline) = self.deadline.filter(|deadline| *deadline <= now) else { return 0 };
        if self.interval.is_zero() {
            self.deadline = None;
            return 1;
        }
        let late = (now - deadline).as_nanos();
        let into_period = Duration::from_nanos((late % self.interval.as_nanos()) as u64);
        let at = (now - into_period).saturating_add(self.interval);
        self.deadline = Some(at);
        u32::try_from(late / self.interval.as_nanos() + 1).unwrap_or(u32::MAX)
    }

    /// Writes the setting as an `itimerval` or an `itimerspec`, unless `address` is null.
    fn write(&self, memory: Memory<'_>, address: u64, unit: Unit, now: Time) -> io::Result<()> {
        if address == 0 {
            return Ok(());
        }
        let ([a, b], [c, d]) = (unit.encode(self.interval), unit.encode(self.remaining(now)));
        memory.write_words(address, [a, b, c, d])
    }

    /// Reads an `itimerval` or an `itimerspec`, whose value is a time of `absolute` or else a
    /// duration.
    fn read(
        memory: Memory<'_>,
        address: u64,
        unit: Unit,
        absolute: Option<clockid_t>,
        clock: &Clock,
    ) -> io::Result<Self> {
        let [a, b, c, d] = memory.read_words(address)?;
        let (Some(interval), Some(value)) = (unit.decode([a, b]), unit.decode([c, d])) else {
            return Err(io::Error::from_raw_os_error(libc::EINVAL));
        };
        if value.is_zero() {
            return Ok(Self::default());
        }
        let now = clock.now();
        let at = absolute.map_or_else(|| now.saturating_add(value), |id| clock.when(id, value));
        Ok(Self { deadline: Some(at), interval })
    }
}

#[derive(Debug)]
struct PosixTimer {
    clock: clockid_t,
    /// `None` for a timer that is only read.
    signal: Option<c_int>,
    /// The thread that gets the signal, instead of the process.
    thread: Option<Pid>,
    value: u64,
    setting: Setting,
    /// The expirations since the last signal for which no other was sent.
    overruns: u32,
}

/// The timers of one process. A child inherits none.
#[derive(Debug, Default)]
pub(super) struct SignalTimers {
    /// `ITIMER_REAL`, which `alarm` sets too.
    alarm: Setting,
    posix: BTreeMap<c_int, PosixTimer>,
}

impl SignalTimers {
    /// Deletes the timers that a new program does not inherit.
    pub(super) fn on_exec(&mut self) {
        self.posix.clear();
    }

    /// Performs a call if it is about one of these timers, and returns its result.
    ///
    /// # Errors
    ///
    /// Returns an error if the process's memory is not accessible.
    pub(super) fn perform(
        &mut self,
        call: &SystemCall,
        memory: Memory<'_>,
        clock: &Clock,
    ) -> io::Result<Option<i64>> {
        match self.try_perform(call, memory, clock) {
            Err(error) if let Some(code @ (libc::EFAULT | libc::EINVAL)) = error.raw_os_error() => {
                Ok(Some(failure(code)))
            }
            result => result,
        }
    }

    fn try_perform(
        &mut self,
        call: &SystemCall,
        memory: Memory<'_>,
        clock: &Clock,
    ) -> io::Result<Option<i64>> {
        let (now, [_, second, third, fourth, ..]) = (clock.now(), call.arguments);
        let is_alarm = call.int(0) == libc::ITIMER_REAL;
        match (call.number, self.posix.get_mut(&call.int(0))) {
            (libc::SYS_alarm, _) => {
                let remaining = self.alarm.remaining(now);
                let duration = Duration::from_secs(call.int(0).cast_unsigned().into());
                let deadline = (!duration.is_zero()).then(|| now + duration);
                self.alarm = Setting { deadline, interval: Duration::ZERO };
                let rounded = remaining.saturating_add(Duration::from_millis(500)).as_secs();
                return Ok(Some(rounded.max(u64::from(!remaining.is_zero())).cast_signed()));
            }
            (libc::SYS_setitimer, _) if is_alarm => {
                let setting = match second {
                    0 => Setting::default(),
                    _ => Setting::read(memory, second, Unit::Microseconds, None, clock)?,
                };
                std::mem::replace(&mut self.alarm, setting).write(memory, third, Unit::Microseconds, now)?;
            }
            (libc::SYS_getitimer, _) if is_alarm => {
                self.alarm.write(memory, second, Unit::Microseconds, now)?
            }
            (libc::SYS_timer_settime, Some(timer)) => {
                let absolute = (call.int(1) & libc::TIMER_ABSTIME != 0).then_some(timer.clock);
                let setting = Setting::read(memory, third, Unit::Nanoseconds, absolute, clock)?;
                std::mem::replace(&mut timer.setting, setting).write(
                    memory,
                    fourth,
                    Unit::Nanoseconds,
                    now,
                )?;
            }
            (libc::SYS_timer_gettime, Some(timer)) => {
                timer.setting.write(memory, second, Unit::Nanoseconds, now)?
            }
            (libc::SYS_timer_getoverrun, Some(timer)) => {
                return Ok(Some(timer.overruns.min(i32::MAX as u32).into()));
            }
            (libc::SYS_timer_delete, _) => {
                self.posix.remove(&call.int(0));
                return Ok(None);
            }
            _ => return Ok(None),
        }
        Ok(Some(0))
    }

    /// Adds the timer of a `timer_create` that has succeeded, unless it measures CPU time.
    pub(super) fn add(&mut self, call: &SystemCall, memory: Memory<'_>) -> io::Result<()> {
        let [_, event, id_address, ..] = call.arguments;
        if !WALL_CLOCKS.contains(&call.int(0)) {
            return Ok(());
        }
        let mut id = [0; 4];
        memory.read(id_address, &mut id)?;
        let id = c_int::from_ne_bytes(id);
        let mut timer = PosixTimer {
            clock: call.int(0),
            signal: Some(libc::SIGALRM),
            thread: None,
            value: id as u64,
            setting: Setting::default(),
            overruns: 0,
        };
        if event != 0 {
            // The layout of `sigevent`: value, signal and notification method, thread id.
            let [value, signal_and_method, thread] = memory.read_words(event)?;
            let method = (signal_and_method >> 32) as c_int;
            timer.value = value;
            timer.signal = (method != libc::SIGEV_NONE).then_some(signal_and_method as c_int);
            timer.thread = (method == libc::SIGEV_THREAD_ID).then(|| Pid::from_raw(thread as c_int));
        }
        self.posix.insert(id, timer);
        Ok(())
    }

    pub(super) fn deadlines(&self) -> impl Iterator<Item = Time> {
        let posix = self.posix.values().filter_map(|timer| timer.setting.deadline);
        self.alarm.deadline.into_iter().chain(posix)
    }

    /// Sends the signals that are due.
    pub(super) fn fire(&mut self, process: Pid, now: Time) {
        if self.alarm.take_expirations(now) > 0 {
            // An error means that the process has exited.
            let _ = kill(process, Signal::SIGALRM);
        }
        for (id, timer) in &mut self.posix {
            let expirations = timer.setting.take_expirations(now);
            let Some(signal) = timer.signal.filter(|_| expirations > 0) else { continue };
            // A periodic timer has at most one signal queued.
            if !timer.setting.interval.is_zero() && is_pending(process, timer.thread, signal) {
                timer.overruns = timer.overruns.saturating_add(expirations);
            } else {
                timer.overruns = expirations - 1;
                system::send_timer_signal(process, timer.thread, signal, *id, timer.value);
            }
        }
    }
}

/// Returns whether a signal is queued for a process, or for one of its threads.
fn is_pending(process: Pid, thread: Option<Pid>, signal: c_int) -> bool {
    has_signal(thread.unwrap_or(process), if thread.is_some() { "SigPnd" } else { "ShdPnd" }, signal)
}
