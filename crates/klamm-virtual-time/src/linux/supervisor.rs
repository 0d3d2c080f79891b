//! The supervisor's loop: it handles the tracees' stops, ends the waits that are due, and skips.

use std::io;
use std::time::Duration;

use libc::c_int;
use nix::sys::ptrace::{self, Options};
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::unistd::Pid;

use super::blocked::{self, Busy, InheritedFiles};
use super::calls::{Call, CallHandler};
use super::clock::{Clock, Time};
use super::context;
use super::holds::{Hold, HoldReporter};
use super::sockets::Sockets;
use super::system::{self, Resume};
use super::tracee::Stopped;
use super::tree::{OffsetSource, Thread, Tree};
use super::vdso::Vdso;
use super::waits::Deadline;

/// The most by which a skip passes a deadline, so that one skip serves several timers.
const MAX_LATENESS: Duration = Duration::from_millis(15);
/// A skip passes a deadline by at most this fraction of the timer's duration, so that a loop of
/// short sleeps keeps its pace.
const LATENESS_DIVISOR: u32 = 8;
/// A timer that is further away means "never", and is not skipped to.
const MAX_SKIP: Duration = Duration::from_hours(24 * 365);
/// The limit of all skips together. Programs store times in 64-bit nanoseconds.
const MAX_OFFSET: Duration = Duration::from_hours(24 * 365 * 100);
/// The most virtual time that passes while a thread waits for a standard input that it lacked at
/// first.
const LATE_INPUT_INTERVAL: Duration = Duration::from_secs(1);

/// The first and the longest pause between two checks. No event reports that a thread has blocked
/// in a call without a timeout.
const FIRST_PAUSE: Duration = Duration::from_micros(20);
const MAX_PAUSE: Duration = Duration::from_millis(4);
/// The pause after a check that has found a hold, or no timer.
const HELD_PAUSE: Duration = Duration::from_millis(5);
/// The number of stops that are handled before the timers get a turn.
const MAX_STOPS_PER_TURN: usize = 64;

/// The signal of a stop at the end of a system call, with `PTRACE_O_TRACESYSGOOD`.
const CALL_END: c_int = libc::SIGTRAP | 0x80;

pub(super) struct Supervisor {
    /// The process whose exit ends the supervisor.
    root: Pid,
    has_root_exited: bool,
    clock: Clock,
    vdso: Vdso,
    tree: Tree,
    sockets: Sockets,
    inherited: InheritedFiles,
    /// The virtual time after which all threads are checked for input from outside again.
    next_input_check: Time,
    /// The thread that was last seen running, which probably still is.
    last_busy: Pid,
}

impl Supervisor {
    /// Makes this process the tracer of `root`, whose descendants it then traces too.
    pub(super) fn attach(root: Pid) -> io::Result<Self> {
        // Neither the terminal's signals nor job control must affect the supervisor.
        nix::unistd::setsid()?;
        system::block_signals()?;
        // These only help: a name for `ps`, precise pauses, and a descriptor for each thread.
        let _ = nix::sys::prctl::set_name(c"virtual-time");
        let _ = nix::sys::prctl::set_timerslack(1_000);
        let _ = getrlimit(Resource::RLIMIT_NOFILE)
            .and_then(|(_, hard)| setrlimit(Resource::RLIMIT_NOFILE, hard, hard));

        let inherited = InheritedFiles::find()?;
        let options = Options::PTRACE_O_TRACESECCOMP
            | Options::PTRACE_O_TRACESYSGOOD
            | Options::PTRACE_O_TRACEEXEC
            | Options::PTRACE_O_TRACECLONE
            | Options::PTRACE_O_TRACEFORK
            | Options::PTRACE_O_TRACEVFORK;
        // The supervisor's exit must not kill `root` until nothing can fail any more.
        ptrace::seize(root, options)
            .map_err(|error| context("ptrace is not allowed, or a debugger is attached", error))?;
        let mut supervisor = Self {
            root,
            has_root_exited: false,
            clock: Clock::new()?,
            vdso: Vdso::prepare()?,
            tree: Tree::default(),
            sockets: Sockets::new()?,
            inherited,
            next_input_check: Time::ZERO,
            last_busy: root,
        };
        ptrace::interrupt(root)?;
        nix::sys::wait::waitpid(root, Some(nix::sys::wait::WaitPidFlag::__WALL))?;
        ptrace::setoptions(root, options | Options::PTRACE_O_EXITKILL)?;
        system::resume(root, Resume::Continue { signal: 0 });
        supervisor.tree.adopt(root, &supervisor.vdso);
        Ok(supervisor)
    }

    /// Runs until the root has exited. The kernel kills the other tracees when this process exits.
    pub(super) fn run(mut self, mut reporter: HoldReporter<'_>) {
        let mut pause = FIRST_PAUSE;
        loop {
            let has_stops = self.handle_stops();
            if self.has_root_exited {
                return;
            }
            if self.end_due_timers() || has_stops {
                pause = FIRST_PAUSE;
            } else {
                let result = self.skip();
                pause = match &result {
                    Ok(true) => Duration::ZERO,
                    Ok(false) | Err(Busy::Held(_)) => HELD_PAUSE,
                    Err(Busy::Running) => (pause * 2).clamp(FIRST_PAUSE, MAX_PAUSE),
                };
                reporter.count(if let Err(Busy::Held(hold)) = result { Some(hold) } else { None });
            }
            let next = self.tree.deadlines().map(|deadline| deadline.at).min().unwrap_or(Time::MAX);
            let timeout = pause.min(next.saturating_sub(self.clock.now()));
            if !timeout.is_zero() {
                system::wait_for_child_signal(timeout);
            }
        }
    }

    /// Handles the threads that have stopped or exited. Returns `true` if there were any.
    fn handle_stops(&mut self) -> bool {
        for handled in 0..MAX_STOPS_PER_TURN {
            let Some((thread, status)) = system::next_status() else { return handled > 0 };
            if libc::WIFSTOPPED(status) {
                let how = self.on_stop(thread, libc::WSTOPSIG(status), status >> 16);
                system::resume(thread, how);
            } else {
                self.tree.remove(thread);
                self.has_root_exited |= thread == self.root;
            }
        }
        true
    }

    fn on_stop(&mut self, id: Pid, signal: c_int, event: c_int) -> Resume {
        if event == libc::PTRACE_EVENT_EXEC {
            self.on_exec(id);
        }
        self.tree.adopt(id, &self.vdso);
        let is_suspended = event == libc::PTRACE_EVENT_STOP && signal != libc::SIGTRAP;
        if let Some(thread) = self.tree.threads.get_mut(&id) {
            thread.is_suspended = is_suspended;
        }
        match event {
            _ if is_suspended => return Resume::Listen,
            0 if signal != CALL_END => return Resume::Continue { signal },
            0 | libc::PTRACE_EVENT_SECCOMP => return self.on_call(id, event == 0),
            libc::PTRACE_EVENT_CLONE | libc::PTRACE_EVENT_FORK | libc::PTRACE_EVENT_VFORK => {
                if let Ok(child) = ptrace::getevent(id) {
                    self.tree.adopt(Pid::from_raw(child as c_int), &self.vdso);
                }
            }
            _ => {}
        }
        Resume::Continue { signal: 0 }
    }

    /// Gives a new program the virtual clock. Its process has only its first thread left.
    fn on_exec(&mut self, id: Pid) {
        self.tree.remove_threads_of(id);
        self.tree.adopt(id, &self.vdso);
        let (Some(process), Ok(mut stopped)) = (self.tree.processes.get_mut(&id), Stopped::at(id)) else {
            return;
        };
        process.signal_timers.on_exec();
        let registers = Box::new(stopped.registers);
        process.offset_source = match self.vdso.install(&mut stopped, &self.clock) {
            Ok(()) => OffsetSource::Attaching(registers),
            Err(error) => OffsetSource::missing(id, &error),
        };
    }

    fn on_call(&mut self, id: Pid, has_ended: bool) -> Resume {
        const CONTINUE: Resume = Resume::Continue { signal: 0 };
        let (Some(thread), Ok(mut stopped)) = (self.tree.threads.get_mut(&id), Stopped::at(id)) else {
            return CONTINUE;
        };
        let Some(process) = self.tree.processes.get_mut(&thread.process) else { return CONTINUE };
        let ended = thread.call.take().filter(|_| has_ended);
        let mut handler = CallHandler {
            thread,
            process,
            clock: &mut self.clock,
            vdso: &self.vdso,
            sockets: &mut self.sockets,
        };
        let result = match ended {
            Some(call) => handler.on_end(call, &mut stopped).map(|()| None),
            None if has_ended => Ok(None),
            None => handler.on_start(&mut stopped),
        };
        match result {
            Ok(call) => thread.call = call,
            // The thread has been killed.
            Err(error) if matches!(error.raw_os_error(), Some(libc::ESRCH | libc::ENOENT)) => {}
            // One of its timers may be unknown now.
            Err(error) => process.offset_source = OffsetSource::missing(thread.process, &error),
        }
        if thread.call.is_some() { Resume::UntilReturn } else { CONTINUE }
    }

    /// Interrupts the waits and fires the timers that are due. Returns `true` if there were any.
    fn end_due_timers(&mut self) -> bool {
        let now = self.clock.now();
        if self.tree.deadlines().all(|deadline| deadline.at > now) {
            return false;
        }
        for (id, thread) in &mut self.tree.threads {
            if let Some(Call::Wait(wait)) = &mut thread.call
                && wait.deadline.at <= now
                && !wait.is_interrupted
            {
                wait.is_interrupted = true;
                // An error means that the thread has been killed.
                let _ = ptrace::interrupt(*id);
            }
        }
        for (id, process) in &mut self.tree.processes {
            process.signal_timers.fire(*id, now);
        }
        true
    }

    /// Moves the clock to the next timer if the tree is idle. Returns `false` if there is none.
    fn skip(&mut self) -> Result<bool, Busy> {
        self.sockets.limit_memory();
        self.check_thread(self.last_busy)?;
        let cpu_time = self.tree.cpu_time();
        blocked::check_output()?;
        self.check_threads()?;
        let mut timerfds = Vec::new();
        for (id, process) in &mut self.tree.processes {
            if let OffsetSource::Missing(hold) = &process.offset_source {
                return Err(hold.clone().into());
            }
            process.timerfds.collect(*id, &self.clock, &mut timerfds)?;
        }

        let deadlines =
            Vec::from_iter(self.tree.deadlines().chain(timerfds.iter().map(|timer| timer.deadline)));
        let distance = |target: Time| target.saturating_sub(self.clock.now());
        let Some(target) = skip_target(&deadlines).filter(|target| distance(*target) <= MAX_SKIP) else {
            return Ok(false);
        };
        if self.clock.offset() > MAX_OFFSET {
            return Err(Hold::of_tree("a hundred years have been skipped, which is the limit").into());
        }
        if target >= self.next_input_check {
            for (id, thread) in &mut self.tree.threads {
                self.inherited.check_late_input(*id, thread)?;
            }
            self.next_input_check = self.clock.now() + LATE_INPUT_INTERVAL;
        }
        if self.sockets.is_check_due(target) {
            self.sockets.check(self.clock.now(), target)?;
            // The last data of a connection may have arrived since, and woken a thread.
            self.check_threads()?;
        }

        // A thread that has stopped looks blocked, and one may have woken another that was checked
        // before it.
        if self.handle_stops() || self.tree.cpu_time() != cpu_time {
            return Err(Busy::Running);
        }
        // A timer that has become due meanwhile has woken its thread, or will.
        let now = self.clock.now();
        if deadlines.iter().any(|deadline| deadline.at <= now) {
            return Err(Busy::Running);
        }
        self.clock.skip(target - now);
        for timer in &timerfds {
            if let Some(process) = self.tree.processes.get_mut(&timer.process) {
                process.timerfds.advance(timer, target - now);
            }
        }
        Ok(true)
    }

    fn check_threads(&mut self) -> Result<(), Busy> {
        for id in Vec::from_iter(self.tree.threads.keys().copied()) {
            self.check_thread(id).inspect_err(|_| self.last_busy = id)?;
        }
        Ok(())
    }

    fn check_thread(&mut self, id: Pid) -> Result<(), Busy> {
        match self.tree.threads.get_mut(&id) {
            Some(Thread { call: Some(Call::Wait(wait)), .. }) if wait.is_interrupted => Err(Busy::Running),
            Some(thread) => blocked::check_thread(id, thread, &self.inherited, &self.sockets),
            None => Ok(()),
        }
    }
}

/// Returns the latest deadline to which a skip makes no timer too late.
fn skip_target(deadlines: &[Deadline]) -> Option<Time> {
    let latest_allowed = |deadline: &Deadline| {
        deadline.at.saturating_add((deadline.duration / LATENESS_DIVISOR).min(MAX_LATENESS))
    };
    let limit = deadlines.iter().map(latest_allowed).min()?;
    deadlines.iter().map(|deadline| deadline.at).filter(|at| *at <= limit).max()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn target(timers: &[(u64, u64)]) -> Option<u128> {
        let deadline = |&(at, duration)| Deadline {
            at: Duration::from_millis(at),
            duration: Duration::from_millis(duration),
        };
        skip_target(&Vec::from_iter(timers.iter().map(deadline))).map(|target| target.as_millis())
    }

    #[test]
    fn skip_serves_nearby_timers_within_their_allowed_lateness() {
        assert_eq!(target(&[]), None);
        assert_eq!(target(&[(1_000, 1_000), (1_015, 500), (1_016, 500)]), Some(1_015));
        assert_eq!(target(&[(1_000, 8), (1_001, 500), (1_002, 500)]), Some(1_001));
        assert_eq!(target(&[(1_000, 1_000), (1_004, 8), (1_010, 500)]), Some(1_004));
    }
}
