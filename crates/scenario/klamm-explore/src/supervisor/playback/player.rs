//! Waits until the application is ready, and plays the steps.

use std::io::Write as _;
use std::process::Stdio;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use klamm_history::wait::LogEnds;
use klamm_scenario::{ApplicationScenario, Ending};
use klamm_scenario_live::application::{Process, Readiness, wait_for_start};
use klamm_server::plan::application::Signs;

use super::evidence::Evidence;
use super::{Settings, catch_up};
use crate::supervisor::application::{self, CpuMeter, Stage, Steps};
use crate::supervisor::platform::{self, ProcessTree};
use crate::supervisor::{Environment, Exit};

/// The longest time between two runs of the command of `--ready`, and between two samples of the
/// CPU time.
const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);

/// The scenario's side of a run. Its stage is cancelled when the command exits.
pub(super) struct Player<'a> {
    pub(super) stage: Stage,
    pub(super) environment: Environment,
    /// The command's process id.
    pub(super) process: OnceLock<u32>,
    pub(super) scenario: &'a ApplicationScenario,
    pub(super) settings: &'a Settings,
}

/// How far a run has got.
pub(super) enum Progress {
    /// No step has run, for this reason.
    NotReady(String),
    Played {
        steps: Box<Steps>,
        /// The end of the records that the application must consume, if it was given the time.
        targets: Option<LogEnds>,
        /// It is from before SIGTERM, which can interrupt a retry.
        evidence: anyhow::Result<Box<Evidence>>,
    },
}

/// The command while it starts.
struct Starting<'a> {
    player: &'a Player<'a>,
    cpu: CpuMeter,
    is_busy: bool,
}

impl Process for Starting<'_> {
    fn has_ended(&self) -> bool {
        self.player.stage.is_cancelled()
    }

    fn is_busy_starting(&mut self) -> bool {
        if self.cpu.interval() >= SAMPLE_INTERVAL {
            let cpu_time = self.player.process.get().and_then(|id| ProcessTree::cpu_time_by_id(*id));
            self.is_busy =
                self.cpu.is_busy_starting(cpu_time.unwrap_or_default(), &self.player.settings.limits);
        }
        self.is_busy
    }
}

impl Player<'_> {
    pub(super) fn play(&self) -> Progress {
        let started = Instant::now();
        if let Err(reason) = self.await_ready() {
            return Progress::NotReady(reason);
        }
        let startup = started.elapsed();
        // Stdout is the command's, and a closed pipe must not change the exit code.
        let mut print = |entry| _ = std::io::stderr().write_all(application::format_step(entry).as_bytes());
        let steps = Box::new(self.stage.play(self.scenario, &mut print));
        let ending = &steps.played.ending;
        if let Some(restart) = (*ending == Ending::Passed).then(|| self.stage.end_outages()).flatten() {
            crate::supervisor::output::warn(&restart);
        }
        let had_time = matches!(ending, Ending::Passed | Ending::NotCaughtUp { .. });
        let targets = had_time.then(|| self.stage.server.inspect(|world| LogEnds::of(world)));
        let evidence = match &targets {
            Some(targets) if *ending == Ending::Passed => catch_up::run(self, &steps, targets, startup),
            _ => Evidence::collect(self, &steps, targets.as_ref()),
        };
        Progress::Played { steps, targets, evidence: evidence.map(Box::new) }
    }

    fn await_ready(&self) -> Result<(), String> {
        let mut process = Starting { player: self, cpu: CpuMeter::start(), is_busy: false };
        let groups = self.settings.ready_group.iter();
        let mut conditions =
            Vec::from_iter(groups.map(|group| Readiness::Consuming { group: group.clone(), topic: None }));
        match &self.settings.ready {
            Some(script) => self.await_command(script, &mut process)?,
            None if conditions.is_empty() => {
                conditions.push(Readiness::declared_by(self.scenario).unwrap_or(Readiness::Observed));
            }
            None => {}
        }
        let limits = self.settings.limits;
        conditions.iter().try_for_each(|condition| condition.wait(&self.stage.server, &limits, &mut process))
    }

    /// Repeats the command of `--ready` until it succeeds.
    fn await_command(&self, script: &str, process: &mut Starting<'_>) -> Result<(), String> {
        let _children = platform::OTHER_CHILDREN.lock();
        let mut command = platform::shell(script);
        self.environment.apply(command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()));
        let (started, mut last_result) = (Instant::now(), "did not end".to_owned());
        let (mut running, mut due): (Option<ProcessTree>, Instant) = (None, started);
        wait_for_start(&self.settings.limits, process, &mut || {
            let exit = match &running {
                Some(tree) => tree.exit(),
                None if Instant::now() < due => Ok(None),
                None => ProcessTree::spawn(&mut command).map(|tree| running = Some(tree)).map(|()| None),
            };
            match exit.unwrap_or_else(|error| Some(Exit::NotStarted(error))) {
                Some(Exit::Code(0)) => return (Signs::Ready, String::new()),
                Some(exit) => {
                    (running, last_result) = (None, exit.to_string());
                    due = Instant::now() + (started.elapsed() / 10).min(SAMPLE_INTERVAL);
                }
                None => {}
            }
            (Signs::Missing, format!("the command of --ready {last_result}"))
        })
    }
}
