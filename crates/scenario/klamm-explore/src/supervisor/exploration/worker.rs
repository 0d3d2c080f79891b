//! A process that executes runs in virtual time, one after another.
//!
//! Everything that times a run or feeds its service must share the run's clock, so it is in this
//! process. Requests and responses are lines of JSON on its standard input, which is a socket.

use std::fs::File;
use std::io::{self, Write as _};
use std::path::Path;
use std::process::{Command, ExitCode};
use std::sync::mpsc::TryRecvError;
use std::time::{Duration, Instant};

use crate::service::{Expectation, ServiceState};
use crate::{Ending, Error, Job, Options, TestResult};
use anyhow::{Context as _, bail};
use klamm_virtual_time::Note;
use serde::{Deserialize, Serialize};

use super::Settings;
use super::context::{Context, Learned, end_of_budget};
use super::deployment::COMMAND_TIMEOUT;
use super::guard::{Guard, Guarded};
use super::runner::Subject;
use super::wakeup::Channel;
use crate::supervisor::output::warn;
use crate::supervisor::{platform, virtual_time};

/// The file in the exploration's directory with a line for each thing that has prevented skipping.
const HOLDS: &str = "holds";
/// The file with a line for each of the supervisors' other notes.
const LIMITS: &str = "limits";

#[derive(Serialize, Deserialize)]
struct Request {
    test: Option<String>,
    /// The name of the run's directory.
    dir: String,
    limit: Duration,
    worker: usize,
    may_fork: bool,
    /// The states from which the service's [`Expectation`] is learned.
    usual_states: Option<[ServiceState; 2]>,
    learned: Learned,
}

/// A worker's response. It fails with a clause that states why virtual time is unavailable.
pub(super) type Response = Result<Finished, String>;

#[derive(Serialize, Deserialize)]
pub(super) struct Finished {
    pub(super) result: Result<TestResult, Error>,
    pub(super) learned: Learned,
    /// The time that has been skipped since the worker started.
    pub(super) skipped: Duration,
}

/// A worker's process. Dropping it kills all processes that it has started.
pub(super) struct Worker<'a> {
    process: Guarded<'a>,
    channel: Channel,
}

impl<'a> Worker<'a> {
    /// Runs this program again with the same arguments and `--worker`.
    pub(super) fn start(context: &Context<'a>, job: &Job<'_>) -> anyhow::Result<Self> {
        let mut command = Command::new(std::env::current_exe()?);
        command.args(["explore", "--worker"]).arg(context.root).args(std::env::args_os().skip(2));
        let (reader, writer) = platform::connect_to_input(&mut command)?;
        let process =
            context.guard.spawn(&mut command, context.wakeup(job)).context("cannot start a worker")?;
        Ok(Self { process, channel: Channel::new(reader, writer, context.wakeup(job)) })
    }

    /// Executes a run. The budget and the user's signals reach the worker as SIGTERM.
    pub(super) fn run(&mut self, context: &Context<'_>, job: &Job<'_>) -> anyhow::Result<Response> {
        let request = Request {
            test: job.test.map(str::to_owned),
            dir: job.dir.strip_prefix(context.root)?.display().to_string(),
            limit: job.limit,
            worker: job.worker,
            may_fork: job.may_fork,
            usual_states: job.expectation.map(|expectation| expectation.states.clone()),
            learned: context.learned().clone(),
        };
        // If the worker has exited, the channel's end shows that.
        let _ = self.channel.send(&serde_json::to_string(&request)?);
        while !context.is_cancelled(job) {
            match self.channel.try_receive() {
                Ok(line) => return Ok(serde_json::from_str(&line)?),
                Err(TryRecvError::Empty) => _ = context.wakeup(job).wait(end_of_budget(job)),
                Err(TryRecvError::Disconnected) => bail!(
                    "klamm's own worker process ended during a run ({}), so the run has no result; try --real-time",
                    self.process.leader().wait()?
                ),
            }
        }
        self.process.terminate();
        // It may have to finish the command of --inject, and then run that of --heal.
        let deadline = Instant::now() + COMMAND_TIMEOUT * 2;
        while self.channel.try_receive() == Err(TryRecvError::Empty)
            && context.wakeup(job).wait(Some(deadline))
        {}
        let result = Ok(TestResult { ending: Ending::Cancelled, ..TestResult::default() });
        Ok(Ok(Finished { result, learned: Learned::default(), skipped: Duration::ZERO }))
    }
}

impl Drop for Worker<'_> {
    fn drop(&mut self) {
        // The channel ends when the supervisor exits, which kills the remaining processes.
        if self.process.leader().kill().is_ok() {
            while self.channel.receive().is_some() {}
        }
    }
}

/// Returns a clause for each thing that has prevented skipping in any worker.
pub(super) fn holds(root: &Path) -> Vec<String> {
    std::fs::read_to_string(root.join(HOLDS)).unwrap_or_default().lines().map(str::to_owned).collect()
}

/// Returns a sentence for each program that has met a limit of virtual time in any worker.
pub(super) fn limits(root: &Path) -> Vec<String> {
    let text = std::fs::read_to_string(root.join(LIMITS)).unwrap_or_default();
    let lines = text.lines().filter_map(|line| line.split_at_checked(1));
    lines.map(|(initial, rest)| format!("{}{rest}.", initial.to_uppercase())).collect()
}

/// Runs the worker's process, until its input ends.
pub fn serve_as_worker(settings: &Settings, options: &Options, root: &Path) -> anyhow::Result<ExitCode> {
    let entered = enter_virtual_time(settings, root);
    let guard = Guard::unneeded();
    let context = Context::new(settings, root, &guard, options.jobs)?;
    let subject = Subject::new(&context)?;
    let mut replies = platform::reply_to_input()?;
    for line in io::stdin().lines() {
        let request: Request = serde_json::from_str(&line?)?;
        let expectation =
            request.usual_states.map(|[first, second]| Expectation::learn(&first, &second, options));
        let job = Job {
            test: request.test.as_deref(),
            dir: &root.join(request.dir),
            limit: request.limit,
            deadline: None,
            worker: request.worker,
            may_fork: request.may_fork,
            expectation: expectation.as_ref(),
        };
        *context.learned() = request.learned;
        let response: Response = entered.clone().map(|()| Finished {
            result: subject.run(&job),
            learned: context.learned().clone(),
            skipped: klamm_virtual_time::skipped().unwrap_or_default(),
        });
        replies.write_all(format!("{}\n\n", serde_json::to_string(&response)?).as_bytes())?;
    }
    Ok(ExitCode::SUCCESS)
}

fn enter_virtual_time(settings: &Settings, root: &Path) -> Result<(), String> {
    let own_id = std::process::id();
    let report = |message: &Note| {
        let (name, line) = match message {
            // The worker itself waits for its next request.
            Note::Hold(hold) if hold.process == Some(own_id) => return,
            Note::Hold(hold) => (HOLDS, format!("{hold}\n")),
            Note::Limit(text) => (LIMITS, format!("{text}\n")),
        };
        if settings.replay.is_some() {
            warn(&message.to_string());
        }
        // Without the line, the exploration is only slower.
        if let Ok(mut file) = File::options().create(true).append(true).open(root.join(name)) {
            let _ = file.write_all(line.as_bytes());
        }
    };
    let mut time = klamm_virtual_time::Settings { ignores_udp: settings.ignore_udp, ..Default::default() };
    if settings.inject.is_some() {
        // A server that --inject stops has no connection, so any earlier one must be noticed.
        time.report_after = Duration::ZERO;
    }
    klamm_virtual_time::enter(time, report).map_err(|reason| virtual_time::describe(&reason))
}
