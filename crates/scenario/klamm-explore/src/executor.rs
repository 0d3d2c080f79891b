//! Executes runs: prepares their directories, and calls the runner on several workers.

use std::fs;
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError, RwLock};
use std::time::Duration;

use klamm_server::plan::{Action, Plan, Traffic, run_dir};

use crate::discovery::Test;
use crate::forking::Forking;
use crate::options::Options;
use crate::run::Run;
use crate::runner::{Ending, Error, Job, Runner};
use crate::scenario::{self, Feed, References};
use crate::workspace::Workspace;

/// The time limit of the first run, whose normal duration is unknown.
const FIRST_LIMIT: Duration = Duration::from_mins(10);
/// The time that a lasting fault adds to a run's limit besides its duration, for a session timeout.
const SESSION_TIME: Duration = Duration::from_secs(60);

/// The reason that a run has no result.
#[derive(Debug)]
pub(crate) enum Halt {
    /// The budget has ended, or the user has interrupted the exploration.
    Cancelled,
    Error(Error),
}

impl From<Error> for Halt {
    fn from(error: Error) -> Self {
        Self::Error(error)
    }
}

/// What to run, apart from the faults.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Setup<'a> {
    /// The id of the test, or `None` for everything.
    pub(crate) id: Option<&'a str>,
    /// The test, once it has run without faults.
    pub(crate) test: Option<&'a Test>,
    pub(crate) as_configured: bool,
    /// The time limit, unless the options have one.
    pub(crate) limit: Duration,
    /// Whether no other run may slow this one down.
    pub(crate) is_alone: bool,
    /// The traffic of a run without faults. A plan has its own.
    pub(crate) traffic: Option<&'a Traffic>,
    /// The scenario whose cluster and records the run has.
    pub(crate) feed: Option<&'a Feed>,
    pub(crate) worker: usize,
}

impl Setup<'_> {
    /// Returns the setup of a run of everything, about which nothing is known yet.
    pub(crate) const fn first(options: &Options) -> Self {
        Self {
            id: None,
            test: None,
            as_configured: options.as_configured,
            limit: FIRST_LIMIT,
            is_alone: false,
            traffic: None,
            feed: None,
            worker: 0,
        }
    }
}

/// Executes the runs of an exploration.
pub(crate) struct Executor<'a> {
    pub(crate) options: &'a Options,
    pub(crate) runner: &'a dyn Runner,
    pub(crate) forking: Forking,
    pub(crate) references: References,
    workspace: &'a Workspace,
    /// Locked for writing by a run that must be alone, and for reading by the others.
    machine: RwLock<()>,
    has_failed: AtomicBool,
    /// The sum of the durations of all runs.
    total: Mutex<Duration>,
}

impl<'a> Executor<'a> {
    pub(crate) fn new(options: &'a Options, runner: &'a dyn Runner, workspace: &'a Workspace) -> Self {
        Self {
            options,
            runner,
            forking: Forking::new(),
            references: References::default(),
            workspace,
            machine: RwLock::new(()),
            has_failed: AtomicBool::new(false),
            total: Mutex::new(Duration::ZERO),
        }
    }

    /// Returns the sum of the durations of all runs, if they are in virtual time.
    pub(crate) fn virtual_duration(&self) -> Option<Duration> {
        self.runner.is_virtual().then(|| *self.total.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Returns a clause that states why a run was cancelled.
    pub(crate) fn cancellation(&self) -> &'static str {
        if self.runner.is_interrupted() { "the exploration was interrupted" } else { "the budget ended" }
    }

    /// Returns the number of simultaneous runs.
    pub(crate) fn jobs(&self) -> usize {
        self.options.jobs.min(self.runner.max_jobs())
    }

    fn is_cancelled(&self) -> bool {
        self.has_failed.load(Ordering::Relaxed)
            || self.runner.is_interrupted()
            || self.options.deadline.is_some_and(|deadline| self.runner.real_time() >= deadline)
    }

    /// Calls `work` with each item and a worker's number, in parallel. A cancelled item has no
    /// result.
    pub(crate) fn map<I: Sync, T: Send>(
        &self,
        items: &[I],
        work: impl Fn(&I, usize) -> Result<T, Halt> + Sync,
    ) -> Result<Vec<Option<T>>, Error> {
        let next = AtomicUsize::new(0);
        let drain = |worker| {
            let mut done = Vec::new();
            loop {
                let index = next.fetch_add(1, Ordering::Relaxed);
                let Some(item) = items.get(index) else { return Ok(done) };
                match work(item, worker) {
                    Ok(result) => done.push((index, result)),
                    Err(Halt::Cancelled) => {}
                    Err(Halt::Error(error)) => {
                        self.has_failed.store(true, Ordering::Relaxed);
                        return Err(error);
                    }
                }
            }
        };
        let batches = std::thread::scope(|scope| {
            let mut threads = Vec::new();
            for worker in 1..self.jobs().min(items.len()) {
                threads.push(scope.spawn(move || drain(worker)));
            }
            // The first worker stays on this thread, whose output a Rust test captures.
            let mut batches = vec![drain(0)];
            for thread in threads {
                batches.push(thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)));
            }
            batches
        });
        let mut results: Vec<_> = items.iter().map(|_| None).collect();
        for batch in batches {
            for (index, result) in batch? {
                results[index] = Some(result);
            }
        }
        Ok(results)
    }

    /// Runs a test with the faults of `plan`, and keeps the run's files only if it fails.
    pub(crate) fn run(&self, setup: Setup<'_>, plan: &Plan) -> Result<Run, Halt> {
        let mut run = self.run_and_keep_files(setup, plan)?;
        scenario::reassess(self, setup, plan, &mut run)?;
        if run.class.is_none() {
            run.discard_files();
        }
        Ok(run)
    }

    pub(crate) fn run_and_keep_files(&self, setup: Setup<'_>, plan: &Plan) -> Result<Run, Halt> {
        let run = self.run_once(setup, plan, self.forking.is_allowed())?;
        self.forking.confirm(setup.id.unwrap_or_default(), plan, run, &|| self.run_once(setup, plan, false))
    }

    fn run_once(&self, setup: Setup<'_>, plan: &Plan, may_fork: bool) -> Result<Run, Halt> {
        let _alone = setup.is_alone.then(|| self.machine.write().unwrap_or_else(PoisonError::into_inner));
        let _shared = (!setup.is_alone).then(|| self.machine.read().unwrap_or_else(PoisonError::into_inner));
        if self.is_cancelled() {
            return Err(Halt::Cancelled);
        }
        let dir = self
            .create_dir(setup, plan)
            .map_err(|error| Error::new(format!("cannot create the directory of a run: {error}")))?;
        let started = self.runner.real_time();
        let result = self.runner.run(&Job {
            test: setup.id,
            dir: &dir,
            limit: self.options.timeout.unwrap_or_else(|| setup.limit + self.time_for_faults(plan)),
            deadline: self.options.deadline,
            worker: setup.worker,
            may_fork,
            expectation: setup.test.and_then(|test| test.expectation.as_ref()),
        });
        let mut result = result.map_err(|error| error.redact(&self.options.secrets))?;
        result.redact(&self.options.secrets);
        if result.ending == Ending::Cancelled {
            return Err(Halt::Cancelled);
        }
        *self.total.lock().unwrap_or_else(PoisonError::into_inner) += result.duration;
        let real_duration =
            if self.runner.is_virtual() { self.runner.real_time() - started } else { result.duration };
        let mut run = Run::read(&dir, result, self.options)?;
        run.real_duration = real_duration;
        run.assess(plan, setup, self.options);
        Ok(run)
    }

    fn create_dir(&self, setup: Setup<'_>, plan: &Plan) -> io::Result<PathBuf> {
        let dir = self.workspace.create_run_dir()?;
        fs::write(dir.join(run_dir::PLAN), plan.to_string())?;
        if let Some(traffic) = plan.traffic().or(setup.traffic) {
            fs::write(dir.join(run_dir::TRAFFIC), traffic.to_string())?;
        }
        if let Some(Feed { scenario, records }) = setup.feed {
            fs::write(dir.join(run_dir::SCENARIO), &scenario.definition)?;
            let indexes = Vec::from_iter(records.iter().map(usize::to_string));
            fs::write(dir.join(run_dir::SCENARIO_RECORDS), indexes.join(" "))?;
        }
        if setup.as_configured {
            fs::write(dir.join(run_dir::AS_CONFIGURED), "")?;
        }
        let startup = setup.test.and_then(|test| test.reference.journal.startup).unwrap_or_default();
        let lag = setup.test.and_then(|test| Some(test.expectation.as_ref()?.timing.lag)).unwrap_or_default();
        let durations = [self.options.fault_duration, startup, lag].map(|time| time.as_millis().to_string());
        fs::write(dir.join(run_dir::DURATIONS), durations.join(" "))?;
        Ok(dir)
    }

    /// Returns the time that a plan's faults add to a run's limit.
    fn time_for_faults(&self, plan: &Plan) -> Duration {
        let mut time = Duration::ZERO;
        for step in &plan.0 {
            if let Action::Delay { millis } = step.action {
                time += Duration::from_millis(millis.into());
            } else if step.action.is_long() {
                // A backoff or the wait for new metadata can take as long again.
                time += step.action.duration(self.options.fault_duration) * 2;
            } else if step.action.is_lasting() {
                time += self.options.fault_duration + SESSION_TIME;
            }
        }
        time
    }
}
