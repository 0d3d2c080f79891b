//! klamm as the test of a service: feeds it records, and reports its state.
//!
//! The records are fed in three parts: before, during and after the fault. `klamm-explore` compares
//! the state with that of two runs without faults.
//!
//! - `feeder.rs` and `topics.rs` run in the cluster's process. They write the records, and return a
//!   `Status`.
//! - `feed_command.rs` passes the records to the command of `--feed` instead.
//! - `session.rs` follows one run, which `reference.rs` drives without faults, and `attempt.rs`
//!   with them.
//! - `pacer.rs` feeds a backlog or a steady flow instead of the three parts.
//! - `scenario.rs` plays a scenario in the cluster's process, and `arrivals.rs` observes which of
//!   its records reach the service.
//! - `aborted.rs` writes the record of the fault `aborted-record`.

mod aborted;
mod arrivals;
mod attempt;
mod feed_command;
mod feeder;
mod pacer;
mod reference;
mod scenario;
mod session;
mod status;
mod topics;

use std::fs::{self, File};
use std::io::BufReader;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};

use crate::service::{OBSERVED, Refusal};
use crate::{Ending, Error, Job, TestResult};
use klamm_server::plan::{Api, Plan, Traffic, run_dir};
use klamm_server::records::record::now;

use self::feed_command::Line;
pub use self::feeder::Feeder;
pub use self::scenario::ScenarioRun;
use self::session::{Session, Stop};
use super::context::Context;
use super::service::Service;
use super::settings::cpus;
use crate::supervisor::UsageError;
use crate::supervisor::application::read_records;

/// The number of parts in which the records are fed.
const PARTS: usize = 3;
/// The maximum number of records. A journal has only 1,000 positions of a partition.
const MAX_RECORDS: usize = 500;

/// Runs a service without a test.
pub(super) struct WorkloadRunner<'a> {
    context: &'a Context<'a>,
    /// The lines for the command of `--feed`.
    lines: Vec<Line>,
    startups: Startups,
}

/// Limits the number of services that start at the same time. Starting needs much more CPU time
/// than waiting, and a slow machine would make timeouts expire.
#[derive(Default)]
struct Startups {
    count: Mutex<usize>,
    finished: Condvar,
}

/// The permission to start a service.
struct Startup<'a>(&'a Startups);

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Startups {
    fn begin(&self) -> Startup<'_> {
        let (limit, count) = (cpus(), lock(&self.count));
        *self.finished.wait_while(count, |count| *count >= limit).unwrap_or_else(PoisonError::into_inner) +=
            1;
        Startup(self)
    }
}

impl Drop for Startup<'_> {
    fn drop(&mut self) {
        *lock(&self.0.count) -= 1;
        self.0.finished.notify_one();
    }
}

impl<'a> WorkloadRunner<'a> {
    pub(super) fn new(context: &'a Context<'a>) -> Result<Self, UsageError> {
        let settings = context.settings;
        let files = if settings.writes_input() { &settings.records } else { &settings.feed_files };
        let files = files.iter().map(|option| Ok(read_records(option)?.lines.len()));
        let counts = files.collect::<Result<Vec<_>, UsageError>>()?;
        let (longest, total) = (counts.iter().max(), counts.iter().sum::<usize>());
        let problem = match longest {
            None => {
                "--service needs a test command after --, or records to feed it with --records TOPIC=FILE"
                    .to_owned()
            }
            Some(count @ ..PARTS) => format!(
                "--records has {count} records, but klamm feeds some before, during and after a fault; use at \
                 least three for each partition"
            ),
            Some(_) if total > MAX_RECORDS => format!(
                "--records has {total} records, but the limit without a test command is {MAX_RECORDS}; a dozen \
                 are enough"
            ),
            Some(_) if context.settings.test.is_some() => "--test needs a test command".to_owned(),
            Some(_) => {
                let lines = feed_command::read_lines(&settings.feed_files)?;
                return Ok(Self { context, lines, startups: Startups::default() });
            }
        };
        Err(UsageError(problem))
    }

    /// Runs the service once.
    pub(super) fn execute(&self, job: &Job<'_>) -> anyhow::Result<TestResult> {
        fs::write(job.dir.join(run_dir::SERVICE_ON_MAIN_LISTENER), "")?;
        let plan: Plan = fs::read_to_string(job.dir.join(run_dir::PLAN))?.parse().unwrap_or_default();
        let traffic = Traffic::parse(&fs::read_to_string(job.dir.join(run_dir::TRAFFIC)).unwrap_or_default());
        let startup = self.startups.begin();
        let mut session = Session::start(self.context, job, &self.lines)?;
        // A service that starts during an outage cannot connect.
        let starts_in_outage =
            plan.0.first().is_some_and(|step| step.point.api == Api::Start) && plan.scenario().is_none();
        let startup = (!starts_in_outage).then_some(startup);
        let result = match job.expectation {
            Some(expectation) => attempt::run(&mut session, startup, &plan, traffic.as_ref(), expectation),
            None => reference::run(&mut session, startup),
        };
        for Service { name, second, .. } in &session.deployment.services {
            let Some(failure) = second.failure() else { continue };
            let of = if name.is_empty() { "" } else { " of " };
            self.context.learned().notes.insert(format!(
                "The second instance{of}{name} {failure}. If two instances cannot share a port or a file, use \
                 KLAMM_PORT, or KLAMM_INSTANCE, which is 1 or 2."
            ));
        }
        if let (Ok(()), Some(Refusal { place, failure })) = (&result, &session.state.refusal)
            && session.state.is_fed
        {
            self.context.learned().notes.insert(format!(
                "In some runs, the service accepted later records but never {place}. The command of --feed {failure}"
            ));
        }
        match result {
            Ok(()) => {
                let state = session.state;
                let lines = || state.output.get(OBSERVED).cloned().unwrap_or_default().records;
                self.context.learned().first_lines.get_or_insert_with(lines);
                let (duration, ended_ms) = (state.elapsed, Some(now().unsigned_abs()));
                let output = session.scenario.map(|scenario| scenario.timeline).unwrap_or_default();
                let result =
                    TestResult { duration, ended_ms, output, service: Some(state), ..TestResult::default() };
                session.deployment.finish(result)
            }
            Err(Stop::Cancelled) => Ok(TestResult { ending: Ending::Cancelled, ..TestResult::default() }),
            Err(Stop::Inapplicable) => session.deployment.finish(TestResult::default()),
            Err(Stop::Broken(error)) => Err(error),
            // The other scenarios can still have a verdict.
            Err(Stop::Unusable(problem)) if job.dir.join(run_dir::SCENARIO).exists() => session
                .deployment
                .finish(TestResult { ending: Ending::Failed(problem), ..TestResult::default() }),
            Err(Stop::Unusable(problem)) => {
                let has_failed_to_start = !session.state.has_connected && !session.state.restarted.is_empty();
                let output = session.deployment.finish(TestResult::default())?.output;
                let analysis = klamm_diagnosis::analyze(BufReader::new(File::open(
                    job.dir.join(run_dir::recording(0)),
                )?))?;
                let facts = if has_failed_to_start { String::new() } else { analysis.explanation() };
                let message = format!("no fault was tested, because {problem}\n{facts}");
                Err(Error { message: message.trim_end().to_owned(), output }.into())
            }
        }
    }
}
