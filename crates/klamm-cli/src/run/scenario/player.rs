//! Waits until the application is ready, and plays the steps.

use std::io::Write as _;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use klamm_scenario::report::{TimelineEntry, text};
use klamm_scenario::{ApplicationScenario, Played, Session};
use klamm_scenario_live::application::{self, Readiness, STARTUP_TIMEOUT};
use klamm_scenario_live::{AttachedBackend, OwnRequests};
use klamm_server::Server;
use klamm_world::wait::LogEnds;

use super::evidence::Evidence;
use super::{Options, catch_up};
use crate::output::sanitize;
use crate::platform::{self, ProcessTree};
use crate::run::{Environment, Exit};

/// The interval at which the command of `--ready` is checked and repeated.
const READY_INTERVAL: Duration = Duration::from_millis(50);

/// The scenario's side of a run.
pub(super) struct Player<'a> {
    pub(super) server: Arc<Server>,
    pub(super) environment: Environment,
    pub(super) scenario: &'a ApplicationScenario,
    pub(super) options: &'a Options,
    /// Whether the command has exited, which ends every wait.
    pub(super) has_exited: Arc<AtomicBool>,
}

/// What the steps have done.
pub(super) struct Steps {
    pub(super) played: Played,
    pub(super) own_requests: OwnRequests,
    /// The time that the application needed to become ready.
    pub(super) startup: Duration,
    /// The end of the records that the application must consume. `None` unless all steps have
    /// passed.
    pub(super) targets: Option<LogEnds>,
}

/// How far a run has got.
pub(super) enum Progress {
    /// No step has run, for this reason.
    NotReady(String),
    /// The evidence is from before SIGTERM, which can interrupt a retry.
    Played { steps: Box<Steps>, evidence: anyhow::Result<Evidence> },
}

impl Player<'_> {
    pub(super) fn has_exited(&self) -> bool {
        self.has_exited.load(Ordering::Relaxed)
    }

    pub(super) fn play(&self) -> Progress {
        let started = Instant::now();
        if let Err(reason) = self.await_ready() {
            return Progress::NotReady(reason);
        }
        let startup = started.elapsed();
        let mut session = Session::start(AttachedBackend::new(Arc::clone(&self.server)));
        session.backend().set_cancel_flag(Arc::clone(&self.has_exited));
        let played = application::play(&mut session, self.scenario, &mut print_step);
        let has_passed = !played.has_failed && played.cancelled_at.is_none();
        if has_passed {
            session.end();
        }
        let own_requests = session.backend().own_requests().clone();
        let mut steps = Box::new(Steps { played, own_requests, startup, targets: None });
        let evidence =
            if has_passed { catch_up::run(self, &mut steps) } else { Evidence::collect(self, &steps) };
        Progress::Played { steps, evidence }
    }

    fn await_ready(&self) -> Result<(), String> {
        let timeout = self.options.startup_timeout.unwrap_or(STARTUP_TIMEOUT);
        let named = self
            .options
            .ready_group
            .iter()
            .map(|group| Readiness::Consuming { group: group.clone(), topic: None });
        let mut conditions: Vec<Readiness> = named.collect();
        match &self.options.ready {
            Some(script) => self.await_command(script, timeout)?,
            None if conditions.is_empty() => {
                conditions.push(Readiness::declared_by(self.scenario).unwrap_or(Readiness::Observed));
            }
            None => {}
        }
        conditions
            .iter()
            .try_for_each(|condition| condition.wait(&self.server, timeout, &|| self.has_exited()))
    }

    /// Repeats the command of `--ready` until it succeeds.
    fn await_command(&self, script: &str, timeout: Duration) -> Result<(), String> {
        let cannot_run = |error: std::io::Error| format!("cannot run the command of --ready: {error}");
        let _children = platform::OTHER_CHILDREN.lock();
        let mut command = platform::shell(script);
        self.environment.apply(command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()));
        let (started, mut last_result) = (Instant::now(), "did not end".to_owned());
        let mut process = ProcessTree::spawn(&mut command).map_err(cannot_run)?;
        while started.elapsed() < timeout && !self.has_exited() {
            std::thread::sleep(READY_INTERVAL.max(started.elapsed() / 10).min(Duration::from_secs(1)));
            match process.exit().map_err(cannot_run)? {
                Some(Exit::Code(0)) => return Ok(()),
                Some(exit) => {
                    last_result = exit.to_string();
                    process = ProcessTree::spawn(&mut command).map_err(cannot_run)?;
                }
                None => {}
            }
        }
        let seconds = started.elapsed().as_secs();
        Err(format!("the application was not ready after {seconds} s: the command of --ready {last_result}"))
    }
}

/// Prints a step to stderr, because stdout is the command's.
fn print_step(entry: TimelineEntry) {
    let lines: String = text::entries(&[entry]).lines().map(|line| sanitize(line) + "\n").collect();
    // A closed pipe must not change the exit code.
    let _ = std::io::stderr().write_all(lines.as_bytes());
}
