//! Handles the start and the end of the system calls that the filter stops.

use std::io;

use super::clock::{Clock, nanoseconds};
use super::notes::Reporter;
use super::sockets::Sockets;
use super::tracee::{Stopped, SystemCall, Unit, failure};
use super::tree::{OffsetSource, Process, Thread};
use super::vdso::Vdso;
use super::waits::Wait;
use super::{signals, timerfd};

/// A call whose end the supervisor must see.
#[derive(Debug)]
pub(super) enum Call {
    Wait(Wait),
    /// A wait that a signal has interrupted, and that starts again unless a handler runs.
    Restarting(Wait),
    /// The stub's `shmat`.
    Attach,
    Accept,
    CreateTimer,
    /// A call whose third argument has been replaced. The program expects this value back.
    ReplacedArgument(u64),
}

/// The state that a stopped thread's call can affect.
pub(super) struct CallHandler<'a, 'r> {
    pub(super) thread: &'a mut Thread,
    pub(super) process: &'a mut Process,
    pub(super) clock: &'a mut Clock,
    pub(super) vdso: &'a Vdso,
    pub(super) sockets: &'a mut Sockets,
    pub(super) reporter: &'a mut Reporter<'r>,
}

impl CallHandler<'_, '_> {
    /// Handles a call before the kernel runs it. Returns it if its end matters too.
    ///
    /// # Errors
    ///
    /// Returns an error if the thread has been killed, or its memory is not accessible.
    pub(super) fn on_start(&mut self, stopped: &mut Stopped) -> io::Result<Option<Call>> {
        let (call, process) = (stopped.call(), self.thread.process);
        let interrupted_wait = self.thread.interrupted_wait.take();
        match call.number {
            libc::SYS_restart_syscall => {
                let is_same_call = |wait: &Wait| wait.call.arguments == call.arguments;
                let wait = interrupted_wait.filter(is_same_call);
                return Ok(wait.map(|wait| Call::Wait(Wait { is_interrupted: false, ..wait })));
            }
            libc::SYS_clock_gettime | libc::SYS_gettimeofday | libc::SYS_time => self.read_clock(stopped)?,
            libc::SYS_clock_getres => stopped.return_with(nanoseconds(self.clock.offset()).cast_signed())?,
            libc::SYS_ptrace | libc::SYS_clone => self.reporter.report_ptrace(process),
            libc::SYS_shmat => return Ok(Some(Call::Attach)),
            // Its timeouts are in shared memory. Programs fall back to epoll.
            libc::SYS_io_uring_setup => stopped.return_with(failure(libc::ENOSYS))?,
            libc::SYS_timer_create => return Ok(Some(Call::CreateTimer)),
            libc::SYS_alarm
            | libc::SYS_setitimer
            | libc::SYS_getitimer
            | libc::SYS_timer_settime
            | libc::SYS_timer_gettime
            | libc::SYS_timer_getoverrun
            | libc::SYS_timer_delete => {
                if let Some(result) =
                    self.process.signal_timers.perform(&call, stopped.memory(), self.clock)?
                {
                    stopped.return_with(result)?;
                }
            }
            libc::SYS_timerfd_settime => return self.set_timerfd(stopped, &call),
            libc::SYS_accept | libc::SYS_accept4 => return Ok(Some(Call::Accept)),
            libc::SYS_bind
            | libc::SYS_listen
            | libc::SYS_connect
            | libc::SYS_sendto
            | libc::SYS_setsockopt => {
                self.sockets.on_call(process, stopped, &call);
            }
            _ => return Ok(Wait::start(call, stopped.memory(), self.clock)?.map(Call::Wait)),
        }
        Ok(None)
    }

    /// Handles the end of a call that [`Self::on_start`] has returned, or its restart. Returns the
    /// call if it continues.
    pub(super) fn on_end(&mut self, call: Call, stopped: &mut Stopped) -> io::Result<Option<Call>> {
        let has_succeeded = stopped.result() >= 0;
        match call {
            Call::Wait(wait) => return self.end_wait(wait, stopped),
            Call::Restarting(wait) => return Ok((wait.call == stopped.call()).then_some(Call::Wait(wait))),
            Call::Attach => self.start_program(stopped)?,
            Call::Accept if has_succeeded => self.sockets.on_accepted(self.thread.process, stopped),
            Call::CreateTimer if has_succeeded => {
                self.process.signal_timers.add(&stopped.call(), stopped.memory())?
            }
            Call::Accept | Call::CreateTimer => {}
            Call::ReplacedArgument(original) => {
                stopped.registers.rdx = original;
                stopped.store()?;
            }
        }
        Ok(None)
    }

    fn end_wait(&mut self, wait: Wait, stopped: &mut Stopped) -> io::Result<Option<Call>> {
        let now = self.clock.now();
        if wait.deadline <= now && self.thread.wakeups.add(now) {
            self.reporter.report_frequent_wakeups(self.thread.process, stopped.thread);
        }
        if wait.end(stopped, self.clock)? {
            if stopped.result() == failure(libc::EINTR) {
                signals::restart(stopped)?;
                return Ok(Some(Call::Restarting(wait)));
            }
            self.thread.interrupted_wait = Some(wait);
        } else if matches!(wait.call.number, libc::SYS_accept | libc::SYS_accept4) {
            return self.on_end(Call::Accept, stopped);
        }
        Ok(None)
    }

    /// Starts a new program, whose stub has tried to attach the shared page.
    fn start_program(&mut self, stopped: &mut Stopped) -> io::Result<()> {
        let OffsetSource::Attaching(registers) = &self.process.offset_source else { return Ok(()) };
        let (process, page) = (self.thread.process, stopped.registers.rax);
        stopped.registers = **registers;
        self.process.offset_source = match self.vdso.use_page(process, page, self.clock) {
            Ok(()) => OffsetSource::SharedPage(page),
            Err(error) => OffsetSource::missing(process, &error),
        };
        stopped.return_with(0)
    }

    /// Performs a call that reads a clock without the vDSO.
    fn read_clock(&self, stopped: &mut Stopped) -> io::Result<()> {
        // The vDSO makes this call if it cannot read the hardware, and the stub adds the offset.
        if self.vdso.is_running(stopped)? {
            return Ok(());
        }
        let (call, memory) = (stopped.call(), stopped.memory());
        let [first, second, ..] = call.arguments;
        let write = |address: u64, words: &[u64]| match address {
            0 if call.number != libc::SYS_clock_gettime => Ok(()),
            _ => memory.write(address, &Vec::from_iter(words.iter().flat_map(|word| word.to_ne_bytes()))),
        };
        let now = self.clock.read(if call.number == libc::SYS_clock_gettime {
            call.int(0)
        } else {
            libc::CLOCK_REALTIME
        });
        let result = match call.number {
            libc::SYS_clock_gettime => write(second, &Unit::Nanoseconds.encode(now)).map(|()| 0),
            // The kernel's time zone is obsolete, and is UTC unless a legacy setup changes it.
            libc::SYS_gettimeofday => {
                write(first, &Unit::Microseconds.encode(now)).and_then(|()| write(second, &[0])).map(|()| 0)
            }
            _ => write(first, &[now.as_secs()]).map(|()| now.as_secs().cast_signed()),
        };
        match result {
            Err(error) if error.raw_os_error() == Some(libc::EFAULT) => {
                stopped.return_with(failure(libc::EFAULT))
            }
            result => stopped.return_with(result?),
        }
    }

    fn set_timerfd(&mut self, stopped: &mut Stopped, call: &SystemCall) -> io::Result<Option<Call>> {
        self.process.timerfds.add(call.int(0));
        let is_absolute = call.int(1) & libc::TFD_TIMER_ABSTIME != 0;
        let is_replaced = match self.process.offset_source {
            OffsetSource::SharedPage(page) if is_absolute => {
                timerfd::convert_time(stopped, page, self.clock)?
            }
            _ => false,
        };
        Ok(is_replaced.then_some(Call::ReplacedArgument(call.arguments[2])))
    }
}
