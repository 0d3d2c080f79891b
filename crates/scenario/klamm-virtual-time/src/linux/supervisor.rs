//! The supervisor's loop: it handles the tracees' stops, ends the waits that are due, and skips.

use std::io;
use std::rc::Rc;
use std::time::Duration;

use libc::c_int;
use nix::sys::ptrace::{self, Options};
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::unistd::Pid;

use super::blocked::{self, Busy};
use super::calls::{Call, CallHandler};
use super::clock::{Clock, Time};
use super::context;
use super::inputs::{InheritedFiles, Inputs};
use super::notes::{Hold, Reporter};
use super::sockets::Sockets;
use super::system::{self, Resume};
use super::tracee::{Stopped, is_gone, open_memory};
use super::tree::{OffsetSource, Process, Tree};
use super::vdso::Vdso;
use super::waits::Wait;
use crate::Settings;

/// A timer that is further away means "never", and is not skipped to.
const MAX_SKIP: Duration = Duration::from_hours(24 * 365);
/// The limit of all skips together. Programs store times in 64-bit nanoseconds.
const MAX_OFFSET: Duration = Duration::from_hours(24 * 365 * 100);
/// The most virtual time that passes while a thread waits for an input that it lacked at first.
const LATE_INPUT_INTERVAL: Duration = Duration::from_secs(1);

/// The first and the longest pause between two checks. No event reports that a thread has blocked
/// in a call without a timeout.
const FIRST_PAUSE: Duration = Duration::from_micros(20);
const MAX_PAUSE: Duration = Duration::from_millis(4);
/// The first pause after a thread has left a call. Its next timed call usually comes sooner.
const RUNNING_PAUSE: Duration = Duration::from_micros(200);
/// The pause after a check that has found a hold, or no timer.
const HELD_PAUSE: Duration = Duration::from_millis(5);
/// The number of stops that are handled before the timers get a turn.
const MAX_STOPS_PER_TURN: usize = 64;

/// The signal of a stop at the end of a system call, with `PTRACE_O_TRACESYSGOOD`.
const CALL_END: c_int = libc::SIGTRAP | 0x80;

pub(super) struct Supervisor<'a> {
    /// The process whose exit ends the supervisor.
    root: Pid,
    has_root_exited: bool,
    reporter: Reporter<'a>,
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

impl<'a> Supervisor<'a> {
    /// Makes this process the tracer of `root`, whose descendants it then traces too.
    pub(super) fn attach(root: Pid, settings: Settings, reporter: Reporter<'a>) -> io::Result<Self> {
        let inherited = InheritedFiles::find()?;
        // Neither the terminal's signals nor job control must affect the supervisor.
        nix::unistd::setsid()?;
        system::block_signals()?;
        // These only help: a name for `ps`, precise pauses, and a descriptor for each thread.
        let _ = nix::sys::prctl::set_name(c"virtual-time");
        let _ = nix::sys::prctl::set_timerslack(1_000);
        let _ = getrlimit(Resource::RLIMIT_NOFILE)
            .and_then(|(_, hard)| setrlimit(Resource::RLIMIT_NOFILE, hard, hard));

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
            sockets: Sockets::new(settings.ignores_udp)?,
            reporter,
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
    pub(super) fn run(mut self) {
        let mut pause = FIRST_PAUSE;
        loop {
            let has_stops = self.handle_stops();
            if self.has_root_exited {
                return;
            }
            let next = self.end_due_timers();
            let call = self.tree.threads.get(&self.last_busy).and_then(|thread| thread.call.as_ref());
            if matches!(call, Some(Call::Wait(wait)) if wait.is_interrupted) {
                // The thread's stop will end the pause.
                pause = MAX_PAUSE;
            } else if has_stops {
                pause = if call.is_some() { FIRST_PAUSE } else { RUNNING_PAUSE };
            } else {
                let result = self.skip(next);
                pause = match &result {
                    Ok(true) => Duration::ZERO,
                    Ok(false) | Err(Busy::Held(_)) => HELD_PAUSE,
                    Err(Busy::Running) => (pause * 2).clamp(FIRST_PAUSE, MAX_PAUSE),
                };
                self.reporter.count(if let Err(Busy::Held(hold)) = result { Some(hold) } else { None });
            }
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
        let is_signal = event == 0 && signal != CALL_END;
        if is_signal && matches!(signal, libc::SIGSTOP | libc::SIGTSTP | libc::SIGTTIN | libc::SIGTTOU) {
            self.on_stop_signal(id, signal);
        }
        match event {
            0 | libc::PTRACE_EVENT_SECCOMP => self.on_call(id, signal, event),
            libc::PTRACE_EVENT_CLONE | libc::PTRACE_EVENT_FORK | libc::PTRACE_EVENT_VFORK => {
                if let Ok(child) = ptrace::getevent(id) {
                    self.tree.adopt(Pid::from_raw(child as c_int), &self.vdso);
                }
            }
            _ => {}
        }
        let signal = if is_signal { signal } else { 0 };
        let Some(thread) = self.tree.threads.get_mut(&id) else { return Resume::Continue { signal } };
        (thread.is_suspended, thread.is_checked, self.last_busy) = (is_suspended, false, id);
        match thread.call {
            _ if is_suspended => Resume::Listen,
            Some(_) => Resume::UntilCall { signal },
            None => Resume::Continue { signal },
        }
    }

    fn on_stop_signal(&mut self, id: Pid, signal: c_int) {
        let is_from_tree = system::signal_sender(id).is_some_and(|sender| self.tree.has_had(sender));
        if let Some(thread) = self.tree.threads.get(&id)
            && let Some(process) = self.tree.processes.get_mut(&thread.process)
        {
            process.is_paused_by_tree = signal == libc::SIGSTOP && is_from_tree;
        }
    }

    /// Gives a new program the virtual clock. Its process has only its first thread left.
    fn on_exec(&mut self, id: Pid) {
        self.tree.remove_threads_of(id);
        self.tree.adopt(id, &self.vdso);
        let (Some(process), Ok(mut stopped)) = (self.tree.processes.get_mut(&id), Stopped::at(id, None))
        else {
            return;
        };
        process.memory_file = open_memory(id).ok().map(Rc::new);
        process.signal_timers.on_exec();
        let registers = Box::new(stopped.registers);
        process.offset_source = match self.vdso.install(&mut stopped, &self.clock) {
            Ok(()) => OffsetSource::Attaching(registers),
            Err(error) => OffsetSource::missing(id, &error),
        };
    }

    /// Handles the start or the end of a call, or a signal that may have interrupted one.
    fn on_call(&mut self, id: Pid, signal: c_int, event: c_int) {
        let Some(thread) = self.tree.threads.get_mut(&id) else { return };
        let Some(process) = self.tree.processes.get_mut(&thread.process) else { return };
        let Ok(mut stopped) = Stopped::at(id, process.memory_file.clone()) else { return };
        let call = thread.call.take();
        let mut handler = CallHandler {
            thread,
            process,
            clock: &mut self.clock,
            vdso: &self.vdso,
            sockets: &mut self.sockets,
            reporter: &mut self.reporter,
        };
        let is_start = event == libc::PTRACE_EVENT_SECCOMP;
        let result = match call {
            // The wait has been restarted. Any stop cancels a pending interrupt.
            Some(Call::Wait(wait)) if is_start => {
                Ok(Some(Call::Wait(Wait { is_interrupted: false, ..wait })))
            }
            _ if is_start => handler.on_start(&mut stopped),
            _ if signal != CALL_END => handler.on_signal(signal, call, &mut stopped),
            Some(call) => handler.on_end(call, &mut stopped),
            None => Ok(None),
        };
        match result {
            Ok(call) => thread.call = call,
            Err(error) if is_gone(&error) => {}
            // One of its timers may be unknown now.
            Err(error) => process.offset_source = OffsetSource::missing(thread.process, &error),
        }
    }

    /// Interrupts the waits and fires the timers that are due, the earliest first. Returns the next
    /// deadline.
    fn end_due_timers(&mut self) -> Time {
        let now = self.clock.now();
        loop {
            let next = self.tree.next_deadline();
            if next > now {
                return next;
            }
            for (id, thread) in &mut self.tree.threads {
                if let Some(Call::Wait(wait)) = &mut thread.call
                    && wait.deadline == next
                    && !wait.is_interrupted
                {
                    (wait.is_interrupted, self.last_busy) = (true, *id);
                    // An error means that the thread has been killed.
                    let _ = ptrace::interrupt(*id);
                }
            }
            for (id, process) in &mut self.tree.processes {
                if process.signal_timers.deadlines().any(|deadline| deadline == next) {
                    process.signal_timers.fire(*id, now);
                }
            }
        }
    }

    /// Moves the clock to the next timer if the tree is idle, and never further, so that timers
    /// keep their order. Returns `false` if there is none, or if the user has stopped the job.
    fn skip(&mut self, mut target: Time) -> Result<bool, Busy> {
        self.sockets.limit_memory();
        if let Some(thread) = self.tree.threads.get_mut(&self.last_busy) {
            blocked::is_in_call(thread)?;
        }
        if self.tree.threads.get(&self.root).is_some_and(|root| root.is_suspended) {
            return Ok(false);
        }
        self.tree.update_cpu_times();
        blocked::check_output()?;
        if self.tree.processes.values().any(|process| process.timerfds.has_new) {
            // A thread that is running may not have armed its timer yet.
            self.check_threads()?;
        }
        let mut timerfds = Vec::new();
        for (id, process) in &mut self.tree.processes {
            process.check_access(*id)?;
            process.timerfds.collect(*id, &self.clock, &mut timerfds)?;
        }
        target = timerfds.iter().map(|timer| timer.deadline).fold(target, Time::min);
        if target.saturating_sub(self.clock.now()) > MAX_SKIP {
            return self.check_threads().map(|()| false);
        }
        if self.clock.offset() > MAX_OFFSET {
            return Err(Hold::of_tree("a hundred years have been skipped, which is the limit").into());
        }
        // The threads come after the sockets, because data that has just arrived wakes one.
        self.check_sockets(target)?;
        self.check_threads()?;
        let inputs = Inputs { inherited: &self.inherited, sockets: &self.sockets };
        let is_input_check_due = target >= self.next_input_check && !inputs.is_empty();
        if is_input_check_due {
            for (id, thread) in &mut self.tree.threads {
                blocked::check_late_input(*id, thread, inputs)?;
            }
        }

        // A thread that has exited looks blocked, and one may have woken another that was checked
        // before it.
        if self.handle_stops() || self.tree.update_cpu_times() {
            return Err(Busy::Running);
        }
        // A timer that has become due meanwhile has woken its thread, or will.
        let now = self.clock.now();
        if target <= now {
            return Err(Busy::Running);
        }
        self.clock.skip(target - now);
        self.sockets.on_skip(now, target);
        if is_input_check_due {
            self.next_input_check = now + LATE_INPUT_INTERVAL;
        }
        for timer in &timerfds {
            if let Some(process) = self.tree.processes.get_mut(&timer.process) {
                process.timerfds.advance(timer, target - now);
            }
        }
        Ok(true)
    }

    fn check_sockets(&mut self, target: Time) -> Result<(), Busy> {
        if self.sockets.has_unchecked_peers() {
            self.check_threads()?;
            self.sockets.check_peers()?;
            if !self.sockets.outside_udp().is_empty() {
                // A thread may be waiting on a new one.
                for thread in self.tree.threads.values_mut() {
                    (thread.has_outside_input, thread.is_checked) = (None, false);
                }
            }
        }
        self.sockets.check_delayed_data(target)
    }

    fn check_threads(&mut self) -> Result<(), Busy> {
        let inputs = Inputs { inherited: &self.inherited, sockets: &self.sockets };
        for (id, thread) in &mut self.tree.threads {
            blocked::check_thread(*id, thread, inputs).inspect_err(|_| self.last_busy = *id)?;
            let is_paused = |process: &Process| process.is_paused_by_tree;
            if thread.is_suspended && !self.tree.processes.get(&thread.process).is_some_and(is_paused) {
                return Err(Hold::of(thread.process, "is stopped")
                    .with_remedy("continue it with SIGCONT")
                    .into());
            }
        }
        Ok(())
    }
}
