//! One run: a cluster, the optional service and the test command.

use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use klamm_explore::{Attempt, Journal, Outcome, Plan, Run, Runner, Selection, run_dir};
use klamm_findings::Finding;
use tempfile::TempDir;

use super::cluster::{ClusterProcess, Variables};
use super::interrupt::Interrupt;
use super::progress::Progress;
use super::service::Service;
use super::{Arguments, excerpt, findings};
use crate::errors::UsageError;
use crate::platform::{self, ProcessTree};
use crate::run::Exit;

/// Interval for checking the command, the service and the journal.
const POLL_INTERVAL: Duration = Duration::from_millis(4);
/// The amount of a log's end that is kept, in bytes.
const MAX_OUTPUT: u64 = 256 << 10;
/// The variable with a directory that the test and the service share, and that is new in each run.
const SCRATCH_VARIABLE: &str = "KLAMM_RUN_DIR";
const TEST_LOG: &str = "test.log";
const SERVICE_LOG: &str = "service.log";

/// What a report needs to know about a run.
pub(super) struct Detail {
    /// How the run ended, as a clause such as "the test failed: MESSAGE".
    pub(super) ending: String,
    pub(super) duration: Duration,
    /// The findings above a note, except those about ignored clients.
    pub(super) findings: Vec<Finding>,
    /// The reason that findings may be missing.
    pub(super) incomplete: Option<String>,
    pub(super) service_exits: Vec<Exit>,
    /// The last error message of a service that has failed by itself.
    pub(super) service_error: Option<String>,
    /// The output of the command and the service.
    pub(super) output: String,
    /// Whether the faults fired in a cluster that the test started.
    pub(super) has_own_cluster: bool,
    /// For a run that did not pass, the recording of that cluster and its directory.
    pub(super) recording: Option<(PathBuf, TempDir)>,
}

/// Executes the runs of an exploration.
pub(super) struct Executor<'a> {
    arguments: &'a Arguments,
    selection: &'a Selection,
    interrupt: Interrupt,
    /// The time limit of a first attempt, unless `--timeout` is given.
    pub(super) derived_limit: Duration,
    pub(super) progress: Progress,
}

/// The state of the processes at the end of a run.
struct Ended {
    /// How the command ended, or `None` if it exceeded its time limit.
    exit: Option<Exit>,
    duration: Duration,
    service_exits: Vec<Exit>,
}

impl<'a> Executor<'a> {
    pub(super) fn new(arguments: &'a Arguments, selection: &'a Selection) -> anyhow::Result<Self> {
        if arguments.command.first().is_none_or(|program| program.is_empty()) {
            let message = "the command is empty; add one after --, as in: klamm explore -- pytest";
            return Err(UsageError(message.to_owned()).into());
        }
        let interrupt = Interrupt::install(arguments.cluster.exits_with_parent())?;
        Ok(Self { arguments, selection, interrupt, derived_limit: Duration::MAX, progress: Progress::new() })
    }

    /// Runs the test with the faults of `plan`, and analyzes the run.
    pub(super) fn execute(&self, plan: &Plan, limit: Option<Duration>) -> anyhow::Result<Run<Detail>> {
        let dir = tempfile::Builder::new().prefix("klamm-explore-").tempdir()?;
        fs::write(dir.path().join(run_dir::PLAN), plan.to_string())?;
        let ended = self.run_processes(dir.path(), limit);
        // A signal from the terminal also stops the cluster, which can cause any other error.
        self.interrupt.check()?;
        let Ended { exit, duration, service_exits } = ended?;

        let journals: Vec<_> =
            (0..).map_while(|it| read_journal(dir.path(), it).transpose()).collect::<Result<_, _>>()?;
        let journal = Journal::merge(&journals);
        let is_affected = |it: &Journal| it.fired.len() == journal.fired.len() && *it != Journal::default();
        let affected = (0..journals.len()).filter(|cluster| is_affected(&journals[*cluster]));
        let found = findings::analyze(dir.path(), affected, self.selection);
        let test_output = read_tail(&dir.path().join(TEST_LOG))?;
        let service_output = read_tail(&dir.path().join(SERVICE_LOG))?;
        let (outcome, ending) = match (exit, found.violation(self.arguments.guarantee)?) {
            (None, _) => {
                (Outcome::TimedOut, format!("the test did not finish in {:.0} s", duration.as_secs_f64()))
            }
            (Some(Exit::Code(0)), None) => (Outcome::Passed, "the test passed".to_owned()),
            (Some(Exit::Code(0)), Some(violation)) => (Outcome::Failed, violation),
            (Some(exit), _) => match excerpt::failure_message(&test_output) {
                Some(message) => (Outcome::Failed, format!("the test failed: {message}")),
                None => (Outcome::Failed, format!("the test {exit}")),
            },
        };
        let detail = Detail {
            ending,
            duration,
            findings: found.findings,
            incomplete: found.incomplete,
            service_error: service_exits.first().and_then(|_| excerpt::last_line(&service_output)),
            service_exits,
            output: match service_output.is_empty() {
                true => test_output,
                false => format!("{test_output}\n--- output of the service ---\n{service_output}"),
            },
            has_own_cluster: found.cluster > 0,
            recording: (outcome != Outcome::Passed)
                .then(|| (dir.path().join(run_dir::recording(found.cluster)), dir)),
        };
        Ok(Run { outcome, journal, detail })
    }

    fn run_processes(&self, dir: &Path, limit: Option<Duration>) -> anyhow::Result<Ended> {
        let Arguments { service, command, .. } = self.arguments;
        fs::create_dir(dir.join("scratch"))?;
        if service.is_some() {
            Service::announce(dir)?;
        }
        let cluster = ClusterProcess::start(dir)?;
        let started = Instant::now();
        let mut service = match service {
            Some(script) => {
                let command =
                    self.prepare(platform::shell(script), dir, &cluster.for_service, SERVICE_LOG)?;
                Some(Service::start(command, dir)?)
            }
            None => None,
        };
        let mut test = self.prepare(platform::command(&command[0]), dir, &cluster.for_test, TEST_LOG)?;
        let mut test = ProcessTree::spawn(test.args(&command[1..]))
            .map_err(|error| UsageError(format!("{} {}", command[0].display(), Exit::NotStarted(error))))?;
        let exit = loop {
            self.interrupt.check()?;
            let exit = test.exit()?;
            if exit.is_some() || limit.is_some_and(|limit| started.elapsed() > limit) {
                break exit;
            }
            if let Some(service) = &mut service {
                service.poll(&read_journal(dir, 0)?.unwrap_or_default().fired)?;
            }
            std::thread::sleep(POLL_INTERVAL);
        };
        let duration = started.elapsed();
        // End the recording first, so that killing the remaining processes causes no findings.
        drop(cluster);
        Ok(Ended { exit, duration, service_exits: service.map(|service| service.exits).unwrap_or_default() })
    }

    /// Sets a command's environment, and redirects its output to the file `log` unless this is a
    /// replay.
    fn prepare(
        &self,
        mut command: Command,
        dir: &Path,
        variables: &Variables,
        log: &str,
    ) -> io::Result<Command> {
        for (name, value) in variables {
            match value {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
        command.env(run_dir::VARIABLE, dir).env(SCRATCH_VARIABLE, dir.join("scratch"));
        // The packages would write a report for every failed run, each replacing the last.
        command.env("KLAMM_REPORT", "0").stdin(Stdio::null());
        if self.arguments.replay.is_none() {
            let log = File::options().create(true).append(true).open(dir.join(log))?;
            command.stdout(log.try_clone()?).stderr(log);
        }
        Ok(command)
    }
}

impl Runner for Executor<'_> {
    type Detail = Detail;
    type Error = anyhow::Error;

    fn run(&self, plan: &Plan, attempt: Attempt) -> anyhow::Result<Run<Detail>> {
        let factor = if attempt == Attempt::First { 1 } else { 2 };
        self.progress.start(attempt);
        let limit = self.arguments.timeout.unwrap_or_else(|| self.derived_limit.saturating_mul(factor));
        let mut run = self.execute(plan, Some(limit))?;
        self.progress.end(attempt, run.outcome);
        if run.outcome == Outcome::Passed {
            run.detail.output = String::new();
        }
        Ok(run)
    }

    fn scheduled(&self, plans: usize) {
        self.progress.add(plans);
    }
}

/// Returns a cluster's journal, or `None` if the run has no such cluster.
fn read_journal(dir: &Path, cluster: usize) -> anyhow::Result<Option<Journal>> {
    match fs::read_to_string(dir.join(run_dir::journal(cluster))) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        text => Ok(Some(text?.parse()?)),
    }
}

/// Returns the end of a log, or an empty string if there is none.
fn read_tail(path: &Path) -> io::Result<String> {
    let mut file = match File::open(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(String::new()),
        file => file?,
    };
    file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(MAX_OUTPUT)))?;
    let mut bytes = Vec::new();
    file.read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
