//! The threads and processes that are traced.

use std::collections::{BTreeMap, VecDeque};
use std::fs::File;
use std::rc::Rc;

use libc::user_regs_struct;
use nix::sys::time::TimeSpec;
use nix::time::ClockId;
use nix::unistd::Pid;

use super::calls::Call;
use super::clock::Time;
use super::inputs::is_epoll;
use super::notes::{Hold, Wakeups};
use super::signal_timers::SignalTimers;
use super::timerfd::Timerfds;
use super::tracee::{Memory, ProcFile, field, open_memory};
use super::vdso::Vdso;
use super::waits::Wait;

/// The number of exited processes that are remembered.
const MAX_EXITED: usize = 64;

#[derive(Debug)]
pub(super) struct Thread {
    pub(super) process: Pid,
    /// The call whose end the supervisor is waiting for.
    pub(super) call: Option<Call>,
    /// The wait that a signal has interrupted, which `restart_syscall` may continue.
    pub(super) interrupted_wait: Option<Wait>,
    /// Whether job control has stopped the thread.
    pub(super) is_suspended: bool,
    /// Whether it has a file open on which input from outside can arrive, if that is known.
    pub(super) has_outside_input: Option<bool>,
    /// Whether its call has been found to be a sleep, and it has not run since.
    pub(super) is_checked: bool,
    pub(super) wakeups: Wakeups,
    pub(super) stat_file: ProcFile,
    pub(super) syscall_file: ProcFile,
}

/// Where a process reads the offset from.
#[derive(Debug)]
pub(super) enum OffsetSource {
    /// The process is about to attach the shared page. Its program starts with these registers.
    Attaching(Box<user_regs_struct>),
    /// The shared page, at this address.
    SharedPage(u64),
    /// The process would not see a skip.
    Missing(Hold),
}

impl OffsetSource {
    pub(super) fn missing(process: Pid, error: &std::io::Error) -> Self {
        Self::Missing(Hold::of_error(process, "cannot use the virtual clock", error))
    }
}

#[derive(Debug)]
pub(super) struct Process {
    cpu_clock: Option<ClockId>,
    /// The CPU time at the last [`Tree::update_cpu_times`].
    cpu_time: Option<TimeSpec>,
    /// Whether the supervisor could access the process, which has not run since.
    is_accessible: bool,
    pub(super) memory_file: Option<Rc<File>>,
    /// Whether its last stop signal was a SIGSTOP from the tree, which a timer may follow with a
    /// SIGCONT. Any other stop waits for the user.
    pub(super) is_paused_by_tree: bool,
    pub(super) offset_source: OffsetSource,
    pub(super) signal_timers: SignalTimers,
    pub(super) timerfds: Timerfds,
}

impl Process {
    /// Checks that the process would see a skip, and that the supervisor can see its files.
    pub(super) fn check_access(&mut self, id: Pid) -> Result<(), Hold> {
        match &self.offset_source {
            OffsetSource::Missing(hold) => return Err(hold.clone()),
            OffsetSource::SharedPage(page) if !self.is_accessible => {
                if let Err(error) = Memory::of(id).read(*page, &mut [0])
                    && error.kind() == std::io::ErrorKind::PermissionDenied
                {
                    return Err(Hold::of_error(id, "cannot be inspected", &error));
                }
                self.is_accessible = true;
            }
            _ => {}
        }
        Ok(())
    }
}

#[derive(Debug, Default)]
pub(super) struct Tree {
    pub(super) threads: BTreeMap<Pid, Thread>,
    pub(super) processes: BTreeMap<Pid, Process>,
    /// The processes that have exited last. Their signals can arrive later.
    exited: VecDeque<Pid>,
}

impl Tree {
    /// Adds a thread and its process, unless they are known or gone. A new thread's first stop and
    /// its parent's event arrive in any order.
    pub(super) fn adopt(&mut self, id: Pid, vdso: &Vdso) {
        if self.threads.contains_key(&id) {
            return;
        }
        let Ok(status) = std::fs::read(format!("/proc/{id}/status")) else { return };
        let status = String::from_utf8_lossy(&status);
        let Some(Ok(process)) = field(&status, "Tgid").map(str::parse) else { return };
        if field(&status, "TracerPid") == Some("0") {
            // Its exit has been handled, and it only waits for its parent.
            return;
        }
        let process = Pid::from_raw(process);
        let thread = Thread {
            process,
            call: None,
            interrupted_wait: None,
            is_suspended: false,
            has_outside_input: None,
            is_checked: false,
            wakeups: Wakeups::default(),
            stat_file: ProcFile::new(process, id, "stat"),
            syscall_file: ProcFile::new(process, id, "syscall"),
        };
        self.threads.insert(id, thread);
        self.processes.entry(process).or_insert_with(|| Process {
            cpu_clock: ClockId::pid_cpu_clock_id(process).ok(),
            cpu_time: None,
            is_accessible: false,
            memory_file: open_memory(id).ok().map(Rc::new),
            is_paused_by_tree: false,
            offset_source: match vdso.page_of(id) {
                Ok(page) => OffsetSource::SharedPage(page),
                Err(error) => OffsetSource::missing(process, &error),
            },
            signal_timers: SignalTimers::default(),
            timerfds: Timerfds::default(),
        });
    }

    /// Removes a thread that has exited. The kernel reports a process's first thread last.
    pub(super) fn remove(&mut self, id: Pid) {
        self.threads.remove(&id);
        if self.processes.remove(&id).is_some() {
            self.remove_threads_of(id);
            self.exited.push_front(id);
            self.exited.truncate(MAX_EXITED);
        }
    }

    /// Returns whether a process is in the tree, or was until recently.
    pub(super) fn has_had(&self, process: Pid) -> bool {
        self.processes.contains_key(&process) || self.exited.contains(&process)
    }

    pub(super) fn remove_threads_of(&mut self, process: Pid) {
        self.threads.retain(|_, thread| thread.process != process);
    }

    /// Returns whether any thread has run and then blocked since the last call, and discards the
    /// results of the checks that this may have outdated.
    pub(super) fn update_cpu_times(&mut self) -> bool {
        let mut have_run = Vec::new();
        for (id, process) in &mut self.processes {
            let cpu_time = process.cpu_clock.and_then(|clock| clock.now().ok());
            if cpu_time != process.cpu_time {
                (process.cpu_time, process.is_accessible) = (cpu_time, false);
                have_run.push(*id);
            }
        }
        if have_run.is_empty() {
            return false;
        }
        for thread in self.threads.values_mut() {
            // The end of a wait stops its thread, but any thread can change an epoll instance.
            let is_unchanged = matches!(&thread.call, Some(Call::Wait(wait)) if !is_epoll(wait.call.number));
            if !is_unchanged && have_run.contains(&thread.process) {
                thread.is_checked = false;
            }
        }
        true
    }

    /// Returns the earliest deadline of the waits and of the timers that send a signal.
    pub(super) fn next_deadline(&self) -> Time {
        let mut next = Time::MAX;
        for thread in self.threads.values() {
            if let Some(Call::Wait(wait)) = &thread.call
                && !wait.is_interrupted
            {
                next = next.min(wait.deadline);
            }
        }
        for process in self.processes.values() {
            next = process.signal_timers.deadlines().fold(next, Time::min);
        }
        next
    }
}
