//! Runs a test through a command.

use std::fs;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use crate::{Ending, Job, TestResult};
use klamm_server::plan::run_dir;
use klamm_server::records::record;

use super::cluster::Variables;
use super::context::Context;
use super::deployment::{Deployment, TEST_LOG};
use super::excerpt;
use super::framework::{Framework, Pipes, pytest};
use super::guard::Guarded;
use super::wakeup::Wakeup;
use crate::supervisor::Exit;
use crate::supervisor::UsageError;
use crate::supervisor::{output, platform};

/// The time that a runner has to end the tests that it has detached.
const SHUTDOWN_TIME: Duration = Duration::from_secs(2);

/// Runs the tests of a command.
pub(super) struct CommandRunner<'a> {
    context: &'a Context<'a>,
    framework: Framework,
    /// For each worker, the process that waits for its next test.
    waiting: Vec<Mutex<Option<TestProcess<'a>>>>,
}

/// The result of one execution of the command.
struct Attempt {
    result: TestResult,
    /// Whether the service connected to the listener that it was given.
    has_service_connected: bool,
}

/// The command's processes.
struct TestProcess<'a> {
    tree: Guarded<'a>,
    pipes: Pipes,
    /// The environment that it started with, which it may have read.
    variables: Variables,
    ports: Vec<u16>,
}

impl TestProcess<'_> {
    /// Lets the runner end its tests before it is killed.
    fn shut_down(&self, wakeup: &Wakeup) -> std::io::Result<()> {
        self.tree.terminate();
        let deadline = Instant::now() + SHUTDOWN_TIME;
        while self.tree.exit()?.is_none() && wakeup.wait(Some(deadline)) {}
        Ok(())
    }
}

impl<'a> CommandRunner<'a> {
    pub(super) fn new(context: &'a Context<'a>) -> anyhow::Result<Self> {
        let settings = context.settings;
        if settings.command.first().is_none_or(|program| program.is_empty()) {
            let message = "the command is empty; add one after --, as in: klamm explore -- pytest";
            return Err(UsageError(message.to_owned()).into());
        }
        let framework = Framework::of(&settings.command);
        if settings.test.is_some() && !framework.selects_tests() {
            let message = "--test needs a command that runs pytest, go test, Jest, Vitest or cargo test; select the test in the command instead";
            return Err(UsageError(message.to_owned()).into());
        }
        if !settings.is_worker {
            framework.install(context.root)?;
        }
        Ok(Self { context, framework, waiting: (0..context.jobs()).map(|_| Mutex::default()).collect() })
    }

    /// Runs a test. If the service turns out to have a fixed address, runs it again with the main
    /// listener as the service's.
    pub(super) fn execute(&self, job: &Job<'_>) -> anyhow::Result<TestResult> {
        // A replay runs once, so a fork would save nothing.
        let job = &Job { may_fork: job.may_fork && self.context.settings.replay.is_none(), ..*job };
        if self.context.learned().has_fixed_address.is_none() {
            let (first, settings) = (self.execute_once(job)?, self.context.settings);
            let is_fixed = !settings.service.is_empty()
                && settings.is_exclusive
                && first.result.ending != Ending::Cancelled
                && !first.has_service_connected;
            self.context.learned().has_fixed_address = Some(is_fixed);
            if !is_fixed {
                return Ok(first.result);
            }
            let note = "The service did not connect to its own listener, so all clients of the fixed address counted as its clients.";
            self.context.learned().notes.insert(note.to_owned());
            (0..)
                .map_while(|cluster| fs::remove_file(job.dir.join(run_dir::journal(cluster))).ok())
                .for_each(drop);
        }
        if self.context.learned().has_fixed_address == Some(true) {
            fs::write(job.dir.join(run_dir::SERVICE_ON_MAIN_LISTENER), "")?;
        }
        Ok(self.execute_once(job)?.result)
    }

    fn execute_once(&self, job: &Job<'_>) -> anyhow::Result<Attempt> {
        let mut waiting = self.waiting[job.worker].lock().unwrap_or_else(PoisonError::into_inner);
        // The waiting process ends before a fresh one starts, because it may have a port or a lock.
        let previous = waiting.take().filter(|_| job.test.is_some() && job.may_fork);
        let mut deployment =
            Deployment::start(self.context, job, previous.as_ref().map(|process| &process.ports[..]))?;
        let started = Instant::now();
        let mut test = self.start_test(job, &deployment, previous)?;
        let (exit, is_cancelled) = loop {
            let exit = match test.pipes.requests.as_ref().and_then(pytest::exit) {
                Some(exit) => Some(exit),
                None => test.tree.exit()?,
            };
            let is_cancelled = !deployment.poll()?;
            if is_cancelled || exit.is_some() || started.elapsed() >= job.limit {
                break (exit, is_cancelled);
            }
            deployment.wait(started + job.limit);
        };
        let (duration, ended_ms) = (started.elapsed(), Some(record::now().unsigned_abs()));
        // End the recording first, so that killing the remaining processes causes no findings.
        deployment.cluster.stop();
        if exit.is_none() && self.framework.detaches_tests() {
            test.shut_down(deployment.wakeup)?;
        }
        let has_service_connected = deployment.journal.startup.is_some();
        if is_cancelled {
            let result = TestResult { ending: Ending::Cancelled, ..TestResult::default() };
            return Ok(Attempt { result, has_service_connected });
        }
        let timed_output = test.pipes.output.take();
        *waiting = (job.may_fork && exit.is_some() && test.pipes.requests.is_some()).then_some(test);
        let mut result = self.framework.read(job.dir, &deployment.home.join(TEST_LOG), timed_output)?;
        if self.framework.prints_events() && deployment.shows_output()? {
            // A closed pipe must not change the exit code.
            let _ = output::line(result.output.trim_end());
        }
        let reported = result.tests.iter().find_map(|test| test.failure.clone());
        // A runner's retry gets no fault, so it would hide every failure. Only a run of everything
        // without faults may need one.
        let may_retry = job.test.is_none() && !deployment.has_faults()?;
        result.ending = match exit {
            None => Ending::TimedOut,
            Some(Exit::Code(0)) if reported.is_none() || may_retry => Ending::Passed,
            Some(exit) => Ending::Failed(
                reported
                    .or_else(|| excerpt::failure_message(&result.output))
                    .unwrap_or_else(|| format!("it {exit}")),
            ),
        };
        let result = deployment.finish(TestResult { duration, ended_ms, ..result })?;
        Ok(Attempt { result, has_service_connected })
    }

    /// Starts the test, in the process of the previous run if that still has the right addresses.
    fn start_test(
        &self,
        job: &Job<'_>,
        deployment: &Deployment<'_>,
        previous: Option<TestProcess<'a>>,
    ) -> anyhow::Result<TestProcess<'a>> {
        let (Context { settings, root, guard, .. }, cluster) = (self.context, &deployment.cluster);
        if let Some(mut process) = previous.filter(|process| process.variables == cluster.for_test)
            && process.tree.exit()?.is_none()
            && process.pipes.requests.as_mut().is_some_and(|channel| pytest::request(channel, job).is_ok())
        {
            return Ok(process);
        }
        let words = &settings.command;
        let mut command = deployment.prepare(platform::command(&words[0]), &cluster.for_test, TEST_LOG)?;
        let pipes = self.framework.configure(&mut command, words, job, root, deployment)?;
        let tree = guard.spawn(&mut command, deployment.wakeup);
        let tree =
            tree.map_err(|error| UsageError(format!("{} {}", words[0].display(), Exit::NotStarted(error))))?;
        Ok(TestProcess { tree, pipes, variables: cluster.for_test.clone(), ports: cluster.ports.clone() })
    }
}
