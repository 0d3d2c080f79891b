//! The threads and processes that are traced.

use std::collections::BTreeMap;
use std::time::Duration;

use libc::user_regs_struct;
use nix::time::ClockId;
use nix::unistd::Pid;

use super::calls::Call;
use super::holds::Hold;
use super::signal_timers::SignalTimers;
use super::timerfd::Timerfds;
use super::tracee::{ProcFile, field};
use super::vdso::Vdso;
use super::waits::{Deadline, Wait};

#[derive(Debug)]
pub(super) struct Thread {
    pub(super) process: Pid,
    /// The call whose end the supervisor is waiting for.
    pub(super) call: Option<Call>,
    /// The wait that a signal has interrupted, which `restart_syscall` may continue.
    pub(super) interrupted_wait: Option<Wait>,
    /// Whether job control has stopped the thread.
    pub(super) is_suspended: bool,
    /// Whether it can read a file that the tree has inherited, once that has been looked up.
    pub(super) has_inherited_input: Option<bool>,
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
        Self::Missing(Hold::of(process, format!("cannot use the virtual clock: {error}")))
    }
}

#[derive(Debug)]
pub(super) struct Process {
    cpu_clock: Option<ClockId>,
    pub(super) offset_source: OffsetSource,
    pub(super) signal_timers: SignalTimers,
    pub(super) timerfds: Timerfds,
}

#[derive(Debug, Default)]
pub(super) struct Tree {
    pub(super) threads: BTreeMap<Pid, Thread>,
    pub(super) processes: BTreeMap<Pid, Process>,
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
            has_inherited_input: None,
            stat_file: ProcFile::new(process, id, "stat"),
            syscall_file: ProcFile::new(process, id, "syscall"),
        };
        self.threads.insert(id, thread);
        self.processes.entry(process).or_insert_with(|| Process {
            cpu_clock: ClockId::pid_cpu_clock_id(process).ok(),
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
        }
    }

    pub(super) fn remove_threads_of(&mut self, process: Pid) {
        self.threads.retain(|_, thread| thread.process != process);
    }

    /// Returns the CPU time of all processes. It differs between two calls if any thread has run
    /// and then blocked in between.
    pub(super) fn cpu_time(&self) -> Duration {
        let clocks = self.processes.values().filter_map(|process| process.cpu_clock);
        clocks.filter_map(|clock| clock.now().ok()).map(Duration::from).sum()
    }

    /// Returns the deadlines of the waits and of the timers that send a signal.
    pub(super) fn deadlines(&self) -> impl Iterator<Item = Deadline> {
        let waits = self.threads.values().filter_map(|thread| match &thread.call {
            Some(Call::Wait(wait)) if !wait.is_interrupted => Some(wait.deadline),
            _ => None,
        });
        waits.chain(self.processes.values().flat_map(|process| process.signal_timers.deadlines()))
    }
}
