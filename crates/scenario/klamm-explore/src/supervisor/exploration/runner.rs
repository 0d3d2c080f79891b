//! Chooses between virtual and real time, and executes each run in a worker or in this process.
//!
//! Virtual time must change only the speed. The run without faults shows whether it does.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use crate::service::Expectation;
use crate::{Ending, Error, Event, Job, Runner, Scenarios, ServiceFailure, TestResult};
use klamm_server::plan::{describe_service, run_dir};
use klamm_sorted::SortedSet;

use super::command::CommandRunner;
use super::context::Context;
use super::progress::Progress;
use super::scenarios::{ScenarioText, Selected};
use super::settings::cpus;
use super::worker::{self, Finished, Worker};
use super::workload::WorkloadRunner;
use crate::supervisor::UsageError;
use crate::supervisor::virtual_time;

/// The lead of a worker's clock at which the worker is replaced. File times and other hosts stay in
/// real time, so a run must not start much further ahead than the one without faults.
const MAX_LEAD: Duration = Duration::from_mins(5);
/// The real duration of the first run from which the user is told that little time was skipped.
const LONG_RUN: Duration = Duration::from_secs(10);

/// What is explored. Its runs have the clock of this process.
pub(super) enum Subject<'a> {
    Tests(CommandRunner<'a>),
    Service(WorkloadRunner<'a>),
}

impl<'a> Subject<'a> {
    pub(super) fn new(context: &'a Context<'a>) -> anyhow::Result<Self> {
        Ok(if context.settings.is_service_alone() {
            Self::Service(WorkloadRunner::new(context)?)
        } else {
            Self::Tests(CommandRunner::new(context)?)
        })
    }

    pub(super) fn run(&self, job: &Job<'_>) -> Result<TestResult, Error> {
        match self {
            Self::Tests(runner) => runner.execute(job).map_err(flatten),
            Self::Service(runner) => runner.execute(job).map_err(flatten),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Mode {
    /// Runs are in workers, but none without faults has passed there yet.
    Untested,
    /// Runs are in workers.
    Virtual,
    /// Runs are in this process, whose clock may be that of an outer `klamm run --virtual-time`.
    Local,
    /// The same, because virtual time does not suit what is explored.
    Fallback,
}

/// Executes the runs of `klamm explore`.
pub struct ProcessRunner<'a> {
    context: &'a Context<'a>,
    progress: Progress,
    subject: Subject<'a>,
    scenarios: Selected,
    mode: Mutex<Mode>,
    workers: Vec<Mutex<Option<Worker<'a>>>>,
    /// Whether the first run was long, and virtual time skipped less than half of it.
    skips_little: AtomicBool,
}

impl<'a> ProcessRunner<'a> {
    pub fn new(context: &'a Context<'a>, scenarios: Vec<ScenarioText>) -> anyhow::Result<Self> {
        let runner = Self {
            context,
            progress: Progress::new(),
            subject: Subject::new(context)?,
            scenarios: Selected::new(context.settings, scenarios)?,
            mode: Mutex::new(Mode::Local),
            workers: (0..context.jobs()).map(|_| Mutex::default()).collect(),
            skips_little: AtomicBool::new(false),
        };
        match (context.settings.real_time, virtual_time::is_entered()) {
            (true, true) => return Err(UsageError(virtual_time::CANNOT_LEAVE.to_owned()).into()),
            (false, false) => match klamm_virtual_time::check_platform() {
                Ok(()) => *lock(&runner.mode) = Mode::Untested,
                Err(reason) => runner.use_real_time(Mode::Local, &virtual_time::describe(&reason)),
            },
            _ => {}
        }
        Ok(runner)
    }

    /// Returns whether a failure's replay needs `--real-time` although this exploration did not.
    pub fn has_fallen_back(&self) -> bool {
        self.mode() == Mode::Fallback
    }

    /// Erases the progress bar.
    pub fn finish(&self) {
        self.progress.finish();
    }

    fn mode(&self) -> Mode {
        *lock(&self.mode)
    }

    fn uses_workers(&self) -> bool {
        matches!(self.mode(), Mode::Untested | Mode::Virtual)
    }

    /// Executes the further runs in this process. `reason` is a clause.
    fn use_real_time(&self, mode: Mode, reason: &str) {
        *lock(&self.mode) = mode;
        self.report(Event::Phase(&format!("running in real time, because {reason}")));
        if mode == Mode::Fallback {
            self.context.learned().notes.insert(format!("The runs were in real time, because {reason}."));
        }
    }

    /// Executes a run in its worker. Returns `None` if virtual time is unavailable.
    fn run_in_worker(&self, job: &Job<'_>) -> Result<Option<Finished>, Error> {
        let mut slot = lock(&self.workers[job.worker]);
        let mut worker = slot.take().map_or_else(|| Worker::start(self.context, job), Ok).map_err(flatten)?;
        match worker.run(self.context, job).map_err(flatten)? {
            Ok(finished) => {
                // The command of --setup may have started a server that the next run needs.
                let settings = self.context.settings;
                if finished.skipped < MAX_LEAD || (settings.setup.is_some() && settings.dependency.is_empty())
                {
                    *slot = Some(worker);
                }
                Ok(Some(finished))
            }
            Err(reason) => {
                self.use_real_time(Mode::Local, &reason);
                Ok(None)
            }
        }
    }

    /// Executes the run of everything without faults, and chooses the mode of the others.
    fn run_first(&self, job: &Job<'_>) -> Result<TestResult, Error> {
        let (prepared, started) = (files(job.dir), Instant::now());
        let Some(finished) = self.run_in_worker(job)? else { return self.subject.run(job) };
        let failures = failures(&finished.result);
        if failures.is_empty() {
            let is_slow = finished.skipped < started.elapsed();
            self.skips_little.store(is_slow && started.elapsed() > LONG_RUN, Ordering::Relaxed);
            let hold = worker::holds(self.context.root).into_iter().next();
            match hold.filter(|_| is_slow || self.context.settings.inject.is_some()) {
                Some(hold) => {
                    self.use_real_time(Mode::Fallback, &hold);
                    *lock(&self.workers[job.worker]) = None;
                }
                None => *lock(&self.mode) = Mode::Virtual,
            }
            self.context.learned().extend(finished.learned);
            return finished.result;
        }

        self.report(Event::Phase("that failed in virtual time; trying real time"));
        *lock(&self.workers[job.worker]) = None;
        for file in files(job.dir).difference(&prepared) {
            fs::remove_file(file)
                .map_err(|error| Error::new(format!("cannot delete {}: {error}", file.display())))?;
        }
        let result = self.subject.run(job);
        let real_failures = self::failures(&result);
        let only_virtual =
            failures.iter().find(|failure| real_failures.iter().all(|real| real.test != failure.test));
        if let Some(failure) = only_virtual.filter(|_| !self.context.is_cancelled(job)) {
            let message = failure.message.lines().next().unwrap_or_default();
            self.use_real_time(
                Mode::Fallback,
                &format!("a run without faults failed only in virtual time: {message}"),
            );
        }
        result
    }
}

impl Runner for ProcessRunner<'_> {
    fn run(&self, job: &Job<'_>) -> Result<TestResult, Error> {
        if self.mode() == Mode::Untested {
            let has_faults = fs::metadata(job.dir.join(run_dir::PLAN)).is_ok_and(|plan| plan.len() > 0);
            if job.test.is_none() && !has_faults {
                return self.run_first(job);
            }
            *lock(&self.mode) = Mode::Virtual;
        }
        if self.uses_workers()
            && let Some(finished) = self.run_in_worker(job)?
        {
            self.context.learned().extend(finished.learned);
            return finished.result;
        }
        self.subject.run(job)
    }

    fn scenarios(&self, service: &Expectation) -> Result<Scenarios, Error> {
        self.scenarios.adapt(self.context.settings, service).map_err(flatten)
    }

    fn is_interrupted(&self) -> bool {
        self.context.interrupt.is_set()
    }

    fn is_virtual(&self) -> bool {
        self.uses_workers() || virtual_time::is_entered()
    }

    fn real_time(&self) -> Instant {
        virtual_time::real_now()
    }

    fn max_jobs(&self) -> usize {
        // A run in virtual time needs a CPU instead of waiting.
        if self.uses_workers() && self.context.settings.jobs.is_none() { cpus() } else { usize::MAX }
    }

    fn speed_limits(&self) -> Vec<String> {
        let (settings, root) = (self.context.settings, self.context.root);
        let mut limits = Vec::new();
        if let Some(reason) = settings.shared_state().filter(|_| settings.jobs.is_none()) {
            limits.push(format!("the runs are not parallel, because {reason}"));
        }
        if !self.uses_workers() {
            return limits;
        }
        for hold in worker::holds(root) {
            limits.push(format!("time is not skipped while {hold}; to include a server in virtual time, start it with --dependency"));
        }
        limits.extend(worker::limits(root));
        if self.skips_little.load(Ordering::Relaxed) {
            limits.push(
                "little time was skipped, because the processes were rarely all idle; if they poll \
                 instead of computing, --real-time with a higher --jobs can be faster"
                    .to_owned(),
            );
        }
        limits
    }

    fn notes(&self) -> Vec<String> {
        let mut notes = self.context.learned().notes.clone();
        if self.uses_workers() {
            notes.extend(
                worker::holds(self.context.root)
                    .iter()
                    .map(|hold| format!("Time was not skipped while {hold}.")),
            );
            notes.extend(worker::limits(self.context.root));
        }
        notes.into_iter().collect()
    }

    fn report(&self, event: Event<'_>) {
        self.progress.report(event);
    }
}

/// Something that went wrong in a run.
struct Failure {
    /// The id of the test, or `None` for the run as a whole.
    test: Option<String>,
    message: String,
}

fn failures(result: &Result<TestResult, Error>) -> Vec<Failure> {
    let whole = |message: &str| Failure { test: None, message: message.to_owned() };
    let result = match result {
        Ok(result) => result,
        Err(error) => return vec![whole(&error.message)],
    };
    let mut failures = Vec::new();
    for ServiceFailure { name, predicate } in &result.service_failures {
        failures.push(whole(&format!("{} {predicate}", describe_service(name))));
    }
    match &result.ending {
        Ending::Passed | Ending::Cancelled => {}
        Ending::TimedOut => failures.push(whole("it timed out")),
        Ending::Failed(message) => {
            for test in &result.tests {
                failures.extend(
                    test.failure.clone().map(|message| Failure { test: Some(test.id.clone()), message }),
                );
            }
            failures.push(whole(message));
        }
    }
    failures
}

fn files(dir: &Path) -> SortedSet<PathBuf> {
    fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path()).collect()
}

fn flatten(error: anyhow::Error) -> Error {
    error.downcast().unwrap_or_else(|other| Error::new(format!("{other:#}")))
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
