//! One run of a test: prepares its directory, calls the runner, and analyzes what the clusters
//! have left there.

use std::fs::{self, File};
use std::io::{self, BufReader};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{PoisonError, RwLock};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use klamm_findings::{Analysis, Finding, FindingKind, Severity};
use klamm_points::{Api, Journal, Plan, run_dir};

use crate::options::Options;
use crate::runner::{Ending, Error, Job, Runner, TestResult};
use crate::workspace::Workspace;

/// The maximum length of a failure's message, in characters.
const MAX_MESSAGE: usize = 300;
/// The time that a lasting fault adds to a run's limit besides its duration, for a session timeout.
const SESSION_TIME: Duration = Duration::from_secs(60);

/// How a run ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    Passed,
    Failed,
    TimedOut,
}

/// One execution of a test.
#[derive(Debug, Clone)]
pub struct Run {
    pub outcome: Outcome,
    /// How the run ended, as a clause such as "the test failed: MESSAGE".
    pub ending: String,
    pub result: TestResult,
    pub journal: Journal,
    /// The findings above a note, except those about ignored clients. Those that break a guarantee
    /// come first.
    pub findings: Vec<Finding>,
    /// The reason that findings may be missing.
    pub incomplete: Option<String>,
    /// For a run that did not pass, the recording of the cluster that explains it best.
    pub recording: Option<PathBuf>,
    /// Whether the test started that cluster.
    pub has_own_cluster: bool,
    /// Whether a finding breaks the claimed guarantee.
    pub(crate) breaks_guarantee: bool,
    /// Whether a group fetched records again that it may not have processed before.
    pub(crate) may_have_redelivered: bool,
    /// The time from the last fault to the end of the run.
    pub(crate) since_fault: Duration,
}

impl Run {
    /// Returns whether all faults of the plan fired.
    pub fn has_fired(&self, plan: &Plan) -> bool {
        self.journal.fired.len() == plan.0.len()
    }

    /// Returns whether all faults fired and the test did not pass.
    pub(crate) fn is_broken_by(&self, plan: &Plan) -> bool {
        self.outcome != Outcome::Passed && self.has_fired(plan)
    }

    /// Returns a clause that states why the next step did not fire.
    pub fn unfired_reason(&self) -> String {
        let rejection = self.journal.rejection.as_ref();
        rejection.map_or_else(
            || "no such request was sent".to_owned(),
            |reason| format!("it was rejected: {reason}"),
        )
    }

    /// Returns an error that shows this run's output.
    pub(crate) fn error(&self, message: String) -> Error {
        Error { message, output: self.result.output.clone() }
    }
}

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

impl From<io::Error> for Halt {
    fn from(error: io::Error) -> Self {
        Error::new(format!("cannot use the directory of a run: {error}")).into()
    }
}

/// What to run, apart from the faults.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Setup<'a> {
    pub(crate) test: Option<&'a str>,
    pub(crate) as_configured: bool,
    /// The time limit, unless the options have one.
    pub(crate) limit: Duration,
    /// The time that the service needs to start.
    pub(crate) startup: Duration,
    /// Whether no other run may slow this one down.
    pub(crate) is_alone: bool,
    pub(crate) worker: usize,
}

/// Executes the runs of an exploration.
pub(crate) struct Executor<'a> {
    pub(crate) options: &'a Options,
    pub(crate) runner: &'a dyn Runner,
    workspace: &'a Workspace,
    /// Locked for writing by a run that must be alone, and for reading by the others.
    machine: RwLock<()>,
    has_failed: AtomicBool,
}

impl<'a> Executor<'a> {
    pub(crate) const fn new(options: &'a Options, runner: &'a dyn Runner, workspace: &'a Workspace) -> Self {
        Self { options, runner, workspace, machine: RwLock::new(()), has_failed: AtomicBool::new(false) }
    }

    /// Returns a clause that states why a run was cancelled.
    pub(crate) fn cancellation(&self) -> &'static str {
        if self.runner.is_interrupted() { "the exploration was interrupted" } else { "the budget ended" }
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
                match items.get(index).map(|item| work(item, worker)) {
                    None => return Ok(done),
                    Some(Ok(result)) => done.push((index, result)),
                    Some(Err(Halt::Cancelled)) => {}
                    Some(Err(Halt::Error(error))) => {
                        self.has_failed.store(true, Ordering::Relaxed);
                        return Err(error);
                    }
                }
            }
        };
        let mut results: Vec<_> = items.iter().map(|_| None).collect();
        std::thread::scope(|scope| {
            let others = 1..self.options.jobs.min(items.len());
            let others: Vec<_> = others.map(|worker| scope.spawn(move || drain(worker))).collect();
            // The first worker stays on this thread, whose output a Rust test captures.
            let first = drain(0);
            let others = others
                .into_iter()
                .map(|thread| thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)));
            for done in [first].into_iter().chain(others) {
                for (index, result) in done? {
                    results[index] = Some(result);
                }
            }
            Ok(results)
        })
    }

    /// Runs a test with the faults of `plan`.
    pub(crate) fn run(&self, setup: Setup<'_>, plan: &Plan) -> Result<Run, Halt> {
        let _alone = setup.is_alone.then(|| self.machine.write().unwrap_or_else(PoisonError::into_inner));
        let _shared = (!setup.is_alone).then(|| self.machine.read().unwrap_or_else(PoisonError::into_inner));
        let deadline = self.options.deadline;
        if self.has_failed.load(Ordering::Relaxed)
            || self.runner.is_interrupted()
            || deadline.is_some_and(|deadline| Instant::now() >= deadline)
        {
            return Err(Halt::Cancelled);
        }
        let dir = self.workspace.create_run_dir()?;
        fs::write(dir.join(run_dir::PLAN), plan.to_string())?;
        if setup.as_configured {
            fs::write(dir.join(run_dir::AS_CONFIGURED), "")?;
        }
        let duration = self.options.fault_duration;
        fs::write(
            dir.join(run_dir::DURATIONS),
            format!("{} {}", duration.as_millis(), setup.startup.as_millis()),
        )?;
        let lasting = plan.0.iter().filter(|step| step.action.is_lasting()).map(|_| duration + SESSION_TIME);
        let limit = self.options.timeout.unwrap_or_else(|| setup.limit + lasting.sum::<Duration>());
        let result =
            self.runner.run(&Job { test: setup.test, dir: &dir, limit, deadline, worker: setup.worker })?;
        let run = self.analyze(&dir, result)?;
        if run.recording.is_none() {
            // Otherwise the workspace deletes it.
            let _ = fs::remove_dir_all(&dir);
        }
        Ok(run)
    }

    fn analyze(&self, dir: &Path, mut result: TestResult) -> Result<Run, Halt> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let (outcome, ending) = match &mut result.ending {
            Ending::Cancelled => return Err(Halt::Cancelled),
            Ending::Passed if self.options.selection.is_service_alone() => {
                (Outcome::Passed, "the service caught up".to_owned())
            }
            Ending::Passed => (Outcome::Passed, "the test passed".to_owned()),
            Ending::Failed(clause) if result.class.is_some() => (Outcome::Failed, clause.clone()),
            Ending::Failed(message) => {
                *message = one_line(message);
                (Outcome::Failed, format!("the test failed: {message}"))
            }
            Ending::TimedOut => (
                Outcome::TimedOut,
                format!("the test did not finish in {:.0} s", result.duration.as_secs_f64()),
            ),
        };
        let journals: Vec<_> =
            (0..).map_while(|cluster| read_journal(dir, cluster).transpose()).collect::<Result<_, _>>()?;
        let journal = Journal::merge(&journals);
        if let Some(reason) = &journal.death {
            return Err(Error::new(format!("a cluster stopped, so the run has no result: {reason}")).into());
        }
        let mut run = Run {
            outcome,
            ending,
            result,
            since_fault: now.saturating_sub(Duration::from_millis(journal.fired_at_ms)),
            journal,
            findings: Vec::new(),
            incomplete: None,
            recording: None,
            has_own_cluster: false,
            breaks_guarantee: false,
            may_have_redelivered: false,
        };
        let fired = run.journal.fired.len();
        let is_affected = |cluster: &usize| {
            journals[*cluster].fired.len() == fired
                && (!journals[*cluster].sightings.is_empty()
                    || journals[*cluster].fired.iter().any(|step| step.point.api == Api::Metadata))
        };
        let cluster = self.add_findings(&mut run, dir, (0..journals.len()).filter(is_affected))?;
        run.has_own_cluster = cluster >= run.result.hosted_clusters;
        let claimed = self.options.guarantee.filter(|_| !run.result.has_compared_output);
        let violation =
            run.findings.iter().find(|finding| finding.breaks.is_some() && finding.breaks <= claimed);
        run.breaks_guarantee = violation.is_some();
        if let (Outcome::Passed, Some(finding), Some(claimed)) = (outcome, violation, claimed) {
            run.outcome = Outcome::Failed;
            run.ending = format!("the run broke the guarantee {claimed} ({})", finding.kind);
        }
        if run.outcome != Outcome::Passed {
            run.recording = Some(dir.join(run_dir::recording(cluster)));
        } else if run.result.service_failure.is_none() {
            run.result.output = String::new();
        }
        Ok(run)
    }

    /// Adds the findings of these clusters. Returns the first with findings, or else the first.
    fn add_findings(
        &self,
        run: &mut Run,
        dir: &Path,
        clusters: impl Iterator<Item = usize>,
    ) -> Result<usize, Error> {
        let (mut first, mut first_with_findings) = (None, None);
        for cluster in clusters {
            match read_findings(&dir.join(run_dir::recording(cluster))) {
                Ok(Analysis { findings, incomplete, .. }) => {
                    run.incomplete = run.incomplete.take().or(incomplete);
                    let selection = &self.options.selection;
                    for finding in findings {
                        if finding.client.as_deref().is_some_and(|id| selection.ignores(id)) {
                            continue;
                        }
                        run.may_have_redelivered |= finding.kind == FindingKind::RecordsRedelivered;
                        if finding.severity > Severity::Note && !finding.restates_fault() {
                            run.findings.push(finding);
                            first_with_findings.get_or_insert(cluster);
                        }
                    }
                }
                Err(error) if self.options.guarantee.is_some() => {
                    return Err(Error::new(format!(
                        "--guarantee cannot be checked, because a cluster's recording cannot be read: \
                         {error}; the test must not record its clusters itself"
                    )));
                }
                Err(error) => run.incomplete = Some(format!("a cluster's recording cannot be read: {error}")),
            }
            first.get_or_insert(cluster);
        }
        run.findings.sort_by_key(|finding| (finding.breaks.is_none(), finding.breaks));
        Ok(first_with_findings.or(first).unwrap_or(0))
    }
}

/// Returns a cluster's journal, or `None` if the run has no such cluster.
fn read_journal(dir: &Path, cluster: usize) -> Result<Option<Journal>, Halt> {
    match fs::read_to_string(dir.join(run_dir::journal(cluster))) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        text => Ok(Some(text?.parse().map_err(|error| Error::new(format!("{error}")))?)),
    }
}

fn read_findings(recording: &Path) -> Result<Analysis, Box<dyn std::error::Error>> {
    Ok(klamm_findings::analyze(BufReader::new(File::open(recording)?))?)
}

/// Joins the lines of a message, and shortens it.
pub(crate) fn one_line(message: &str) -> String {
    let line = message.split_whitespace().collect::<Vec<_>>().join(" ");
    line.char_indices().nth(MAX_MESSAGE).map_or_else(|| line.clone(), |(end, _)| format!("{}…", &line[..end]))
}
