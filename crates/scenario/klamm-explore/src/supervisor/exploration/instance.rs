//! A command that keeps running, and is restarted as by a supervisor.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use klamm_server::plan::application::Limits;
use klamm_server::records::record::now;

use super::deployment::{read_tail, read_tail_after};
use super::excerpt;
use super::guard::{Guard, Guarded};
use super::service_log;
use super::wakeup::Wakeup;
use crate::supervisor::Exit;
use crate::supervisor::application::CpuMeter;
use crate::supervisor::platform::ProcessTree;

/// Time before a command that has exited by itself is started again.
const RESTART_BACKOFF: Duration = Duration::from_millis(250);
/// The maximum of that time, which doubles with every second exit.
const MAX_RESTART_BACKOFF: Duration = Duration::from_secs(4);
/// The intervals for checking the processes that have outlived the command, whose exit causes no
/// notification: during a shutdown, and if the command has left them in the background.
const STOPPING_INTERVAL: Duration = Duration::from_millis(20);
const BACKGROUND_INTERVAL: Duration = Duration::from_millis(250);

enum State<'a> {
    Running(Guarded<'a>),
    /// The process is shutting down, and is killed at this time.
    Stopping(Guarded<'a>, Instant),
    /// The process starts at this time.
    Starting(Instant),
    Stopped,
}

/// One instance of a service, or a dependency. Dropping it kills its processes.
pub(super) struct Instance<'a> {
    /// A noun phrase, such as "the service billing".
    pub(super) title: String,
    pub(super) log: PathBuf,
    /// Whether it is started again when it has stopped.
    pub(super) is_wanted: bool,
    /// The time of the last start, in milliseconds since the Unix epoch.
    pub(super) started_ms: u64,
    command: Command,
    /// Whether its descendants in other process groups end with it.
    is_service: bool,
    run_dir: &'a Path,
    state: State<'a>,
    /// How it ended each time that it failed by itself.
    exits: Vec<Exit>,
    /// The last error in its log at the first of those exits, and at the latest one.
    first_error: Option<String>,
    last_error: Option<String>,
    /// The size of its log at the last start.
    log_start: u64,
    cpu: CpuMeter,
}

impl<'a> Instance<'a> {
    /// Creates an instance that is stopped.
    pub(super) fn new(title: String, command: Command, log: PathBuf, run_dir: &'a Path) -> Self {
        Self {
            title,
            log,
            is_wanted: false,
            started_ms: 0,
            command,
            is_service: false,
            run_dir,
            state: State::Stopped,
            exits: Vec::new(),
            first_error: None,
            last_error: None,
            log_start: 0,
            cpu: CpuMeter::start(),
        }
    }

    /// Makes this an instance of a service, whose crash ends all of its descendants.
    pub(super) fn of_service(self) -> Self {
        Self { is_service: true, ..self }
    }

    /// Adds an event to the report of the run. `label` names it in one word.
    fn record(&self, label: &str, predicate: &str) {
        let mut subject = self.title.clone();
        if let Some(first) = subject.get_mut(..1) {
            first.make_ascii_uppercase();
        }
        service_log::append(self.run_dir, label, &format!("{subject} {predicate}"));
    }

    /// Kills the processes, if there are any, and schedules a start.
    pub(super) fn restart(&mut self) {
        if matches!(self.state, State::Running(_)) {
            self.record("killed", "was killed");
        }
        (self.state, self.is_wanted) = (State::Starting(Instant::now()), true);
    }

    /// Sends a signal to the processes, and kills them unless they exit in time.
    pub(super) fn shut_down(&mut self, signal: fn(&ProcessTree)) {
        self.state = match std::mem::replace(&mut self.state, State::Stopped) {
            State::Running(tree) => {
                signal(&tree);
                self.record("signaled", "was signaled to shut down");
                State::Stopping(tree, Instant::now() + Limits::EXPLORE.shutdown)
            }
            state => state,
        };
    }

    pub(super) const fn is_stopping(&self) -> bool {
        matches!(self.state, State::Stopping(..))
    }

    pub(super) fn set_suspended(&self, is_suspended: bool) {
        if let State::Running(tree) = &self.state {
            tree.set_suspended(is_suspended);
            let verb = if is_suspended { "suspended" } else { "resumed" };
            self.record(verb, &format!("was {verb}"));
        }
    }

    pub(super) fn spawn(&mut self, guard: &'a Guard, wakeup: &Wakeup) -> anyhow::Result<()> {
        let verb = if self.started_ms == 0 { "started" } else { "restarted" };
        self.record(verb, &format!("was {verb}"));
        (self.cpu, self.started_ms) = (CpuMeter::start(), now().unsigned_abs());
        self.log_start = std::fs::metadata(&self.log).map_or(0, |metadata| metadata.len());
        let spawn = if self.is_service { ProcessTree::spawn_service } else { ProcessTree::spawn };
        let tree = spawn(&mut self.command).with_context(|| format!("cannot start {}", self.title))?;
        self.state = State::Running(guard.watch(tree, wakeup));
        Ok(())
    }

    /// Returns the time at which [`Self::is_due`] is needed even without a notification.
    pub(super) fn next_poll(&self) -> Option<Instant> {
        let has_exited = |tree: &Guarded<'_>| !matches!(tree.exit(), Ok(None));
        match &self.state {
            State::Running(tree) => has_exited(tree).then(|| Instant::now() + BACKGROUND_INTERVAL),
            State::Stopping(tree, _) if has_exited(tree) => Some(Instant::now() + STOPPING_INTERVAL),
            State::Stopping(_, deadline) => Some(*deadline),
            State::Starting(at) => self.is_wanted.then_some(*at),
            State::Stopped => None,
        }
    }

    /// Updates the state, and returns whether the instance must be started now. `may_finish` is
    /// whether exit code 0 means that it has done its work.
    pub(super) fn is_due(&mut self, may_finish: bool) -> anyhow::Result<bool> {
        let now = Instant::now();
        match &mut self.state {
            State::Running(tree) => match tree.exit()? {
                None => {}
                // The command has left its server running in the background.
                Some(Exit::Code(0)) if !tree.is_empty()? => {}
                Some(Exit::Code(0)) if may_finish => self.state = State::Stopped,
                Some(exit) => {
                    let backoff = RESTART_BACKOFF * (1 << (self.exits.len() / 2).min(8));
                    self.record("exited", &exit.to_string());
                    let output = read_tail_after(&self.log, self.log_start).unwrap_or_default();
                    self.last_error = excerpt::last_error(&output);
                    if self.exits.is_empty() {
                        self.first_error.clone_from(&self.last_error);
                    }
                    self.exits.push(exit);
                    self.state = State::Starting(now + backoff.min(MAX_RESTART_BACKOFF));
                }
            },
            State::Stopping(tree, deadline) => {
                if now >= *deadline || tree.is_empty()? {
                    self.state = State::Starting(now);
                }
            }
            State::Starting(_) | State::Stopped => {}
        }
        Ok(self.is_wanted && matches!(self.state, State::Starting(at) if now >= at))
    }

    /// Returns whether the processes have kept a CPU busy since the last call, and can still be
    /// starting. Those of an instance that keeps exiting cannot.
    pub(super) fn is_busy_starting(&mut self, limits: &Limits) -> bool {
        let State::Running(tree) = &self.state else { return false };
        !self.has_exited()
            && tree.cpu_time().is_some_and(|cpu_time| self.cpu.is_busy_starting(cpu_time, limits))
    }

    /// Returns whether it has failed by itself.
    pub(super) const fn has_exited(&self) -> bool {
        !self.exits.is_empty()
    }

    /// Returns how it has failed by itself, as a predicate.
    pub(super) fn failure(&self) -> Option<String> {
        let mut predicate = self.exits.last()?.to_string();
        if self.exits.len() > 1 {
            predicate += &format!(" (the last of {} exits)", self.exits.len());
        }
        if let Some(error) = &self.last_error {
            predicate += &format!(": {error}");
        }
        // The first error may have caused the later ones. Times and offsets differ anyway.
        let words = |error: &Option<String>| error.as_ref().map(|error| error.replace(char::is_numeric, ""));
        if let Some(first) = &self.first_error
            && words(&self.first_error) != words(&self.last_error)
        {
            predicate += &format!(" (at its first exit: {first})");
        }
        Some(predicate)
    }

    /// Returns the end of its log under a heading, unless that is empty.
    pub(super) fn output(&self) -> std::io::Result<String> {
        let output = read_tail(&self.log)?;
        Ok(if output.is_empty() { output } else { format!("\n--- output of {} ---\n{output}", self.title) })
    }
}
