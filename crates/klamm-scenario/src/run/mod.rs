//! Runs a scenario step by step on a backend.

mod acknowledged;
mod admin;
pub(crate) mod analyzed;
mod blocked;
mod check;
mod checkpoints;
mod consumer;
mod coordinators;
mod dispatch;
mod epochs;
mod fail_over;
mod fates;
mod faults;
mod groups;
mod hanging;
mod load;
mod maintenance;
mod member;
mod member_requests;
mod observe;
mod offsets;
mod open;
mod requests;
mod sasl;
pub(crate) use self::observe::time;
mod explain;
mod incremental;
mod producer;
mod quorum;
mod result_lines;
mod session;
mod share;
mod simulated;
mod symptoms;
mod txn;
mod users;
mod voters;
mod wait;

use std::time::Duration;

use klamm_common::{EventId, Rng, Timestamp, TraceEvent};
use klamm_sorted::SortedMap;
use klamm_wire::ErrorCode;
use klamm_world::{Fault, LinkSettings};

use self::acknowledged::AcknowledgedRecords;
use self::blocked::BlockedPartitions;
use self::consumer::Consumer;
use self::faults::InjectedFault;
use self::member::Members;
use self::producer::Producer;
use self::sasl::SaslBackend;
use crate::backend::Backend;
use crate::plan::{ClusterSpec, Plan, PlannedStep, Run};
use crate::report::{ClientResult, Failure, Report, TimelineEntry};
use crate::step::{AdminOp, Step, When};

pub use self::incremental::{IncrementalRunner, PartialReports};
pub use self::open::{OpenError, OpenOptions};
pub use self::session::Session;
pub use self::simulated::SimulatedBackend;

/// Options for running a scenario.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Options {
    /// Overrides the file's seed.
    pub seed: Option<u64>,
    /// Varies latencies and interleavings by adding a random delay, derived from the seed, to the
    /// links between nodes.
    pub vary: bool,
}

impl Options {
    /// Returns the seed of a run and the extra delay of its links.
    fn seed_and_link_delay(self, run: &Run) -> (u64, LinkSettings) {
        let seed = self.seed.unwrap_or(run.cluster.seed);
        (seed, if self.vary { random_link_delay(seed) } else { LinkSettings::default() })
    }
}

/// The id of the runner's admin client.
const ADMIN_CLIENT: u32 = 0;

/// An `advance` of at least this length skips idle time.
const SKIP_IDLE_THRESHOLD: Duration = Duration::from_secs(600);

/// The description of a run's cluster, passed to the function that creates the backend.
#[derive(Debug)]
pub struct RunSetup<'a> {
    /// The cluster as defined in the file.
    pub cluster: &'a ClusterSpec,
    /// The seed of this run.
    pub seed: u64,
    /// The delay to add to every link between nodes.
    pub link_delay: LinkSettings,
    /// The variant that is being run.
    pub variant: Option<&'a str>,
    /// What the steps require beyond client requests, each with its line number.
    pub requirements: Vec<(usize, Requirement<'a>)>,
}

/// A requirement of a step that not every backend supports.
#[derive(Debug, Clone, Copy)]
pub enum Requirement<'a> {
    /// Injecting a fault.
    Fault(&'a Fault),
    /// Changing the latency of a link.
    Link,
    /// Letting this much time pass.
    Time(Duration),
}

/// Returns what a step requires beyond client requests.
fn requirements_of(step: &Step) -> Vec<Requirement<'_>> {
    match step {
        Step::Inject(all) => {
            all.iter().filter_map(|inject| inject.fault.as_basic()).map(Requirement::Fault).collect()
        }
        Step::Link { .. } => vec![Requirement::Link],
        Step::Advance(time)
        | Step::Expect { when: When::Always(time), .. }
        | Step::Expect { when: When::Eventually { not_before: time, .. }, .. } => {
            vec![Requirement::Time(*time)]
        }
        _ => Vec::new(),
    }
}

/// Runs every Kafka version and variant of a plan in simulated time.
pub(crate) fn run(file: &str, text: &str, plan: &Plan, options: Options) -> Vec<Report> {
    run_in(file, text, plan, options, |setup| {
        Ok(SimulatedBackend::new(setup.cluster, setup.seed, setup.link_delay))
    })
}

/// Runs every Kafka version and variant of a plan, each on a backend created by `open`.
pub(crate) fn run_in<T: Backend>(
    file: &str,
    text: &str,
    plan: &Plan,
    options: Options,
    mut open: impl FnMut(&RunSetup<'_>) -> Result<T, String>,
) -> Vec<Report> {
    let mut reports = Vec::new();
    for run in &plan.runs {
        let (seed, link_delay) = options.seed_and_link_delay(run);
        let mut report = Report::new(file, plan, run, seed);
        let requirements = run.steps.iter().flat_map(|planned| {
            let line = line_of(text, planned);
            requirements_of(&planned.step).into_iter().map(move |requested| (line, requested))
        });
        let variant = run.variant.as_deref();
        match open(&RunSetup {
            cluster: &run.cluster,
            seed,
            link_delay,
            variant,
            requirements: requirements.collect(),
        }) {
            Ok(backend) => execute_run(text, run, Runner::new(backend), &mut report),
            Err(message) => report.entries.push(TimelineEntry::failed(setup_failure(message))),
        }
        reports.push(report);
    }
    reports
}

fn setup_failure(message: String) -> Failure {
    Failure::new("cluster setup", "the cluster starts and its topics are created", message)
}

/// Executes one run.
fn execute_run<T: Backend>(text: &str, run: &Run, mut runner: Runner<T>, report: &mut Report) {
    if let Err(message) = runner.set_up(run) {
        report.entries.push(runner.create_entry(text, None, vec![setup_failure(message)]));
        return;
    }
    let passed = runner.steps(text, &run.steps, &mut report.entries);
    runner.finish_run(text, passed, report);
}

/// Returns a random link delay of up to a few milliseconds, derived from the seed.
fn random_link_delay(seed: u64) -> LinkSettings {
    let mut rng = Rng::stream(seed, "varied links");
    LinkSettings {
        latency: Duration::from_micros(rng.below(2_000)),
        jitter: Duration::from_micros(rng.below(3_000)),
    }
}

/// Returns the 1-based line number of a step.
fn line_of(text: &str, planned: &PlannedStep) -> usize {
    let before = &text.as_bytes()[..planned.span.start.min(text.len())];
    1 + before.iter().filter(|byte| **byte == b'\n').count()
}

struct Runner<T> {
    backend: SaslBackend<T>,
    started_at: Timestamp,
    /// The number of trace events before the first step.
    trace_before: u64,
    /// The number of trace events covered by the timeline entries so far.
    traced: u64,
    producers: SortedMap<String, Producer>,
    consumers: SortedMap<String, Consumer>,
    next_client: u32,
    client_results: Vec<ClientResult>,
    acknowledged: AcknowledgedRecords,
    blocked: BlockedPartitions,
    faults: Vec<InjectedFault>,
    /// The line number of the current step.
    line: usize,
    /// The number of expectations that were skipped because the backend cannot observe them.
    skipped: usize,
    members: Members,
    share: SortedMap<String, share::ShareMember>,
    /// Whether the cluster keeps running independently of the steps.
    is_live: bool,
    /// The number of latest records of each log that timeline entries show.
    max_records: usize,
}

impl Report {
    /// Creates an empty report for a run.
    fn new(file: &str, plan: &Plan, run: &Run, seed: u64) -> Self {
        Self {
            file: file.to_owned(),
            id: plan.id.clone(),
            title: plan.title.clone(),
            version: run.version.clone(),
            variant: run.variant.clone(),
            seed,
            skipped: 0,
            entries: Vec::new(),
        }
    }
}

impl Failure {
    fn new(spec: impl Into<String>, expected: impl Into<String>, actual: impl Into<String>) -> Self {
        Self { subject: spec.into(), expected: expected.into(), actual: actual.into(), explanation: None }
    }

    /// Creates a failure for a request whose result, an error name, is not the expected one.
    fn of_result(subject: impl Into<String>, expected: &str, actual: &str) -> Self {
        let describe = |error| if error == ErrorCode::None.name() { "success" } else { error };
        Self::new(subject, describe(expected), describe(actual))
    }
}

impl<T: Backend> Runner<T> {
    fn new(backend: T) -> Self {
        Self {
            backend: SaslBackend::new(backend),
            started_at: Timestamp::ZERO,
            trace_before: 0,
            traced: 0,
            producers: SortedMap::new(),
            consumers: SortedMap::new(),
            next_client: ADMIN_CLIENT + 1,
            client_results: Vec::new(),
            acknowledged: AcknowledgedRecords::default(),
            blocked: BlockedPartitions::default(),
            faults: Vec::new(),
            line: 0,
            skipped: 0,
            members: Members::default(),
            share: SortedMap::new(),
            is_live: false,
            max_records: usize::MAX,
        }
    }

    /// Starts the cluster and creates the users, ACLs and topics declared before the first step.
    fn set_up(&mut self, run: &Run) -> Result<(), String> {
        self.backend.boot()?;
        for (op, spec) in &run.users {
            let (error, message) = self.admin(op);
            if error != "NONE" {
                return Err(format!("{spec}: {error} {}", message.unwrap_or_default()));
            }
        }
        for topic in &run.topics {
            let (error, message) = self.admin(&AdminOp::CreateTopic(topic.clone()));
            if error != "NONE" {
                return Err(format!("topic `{}`: {error} {}", topic.name, message.unwrap_or_default()));
            }
            let ready = |runner: &Self| runner.backend.is_topic_ready(&topic.name);
            if !self.wait(Duration::from_secs(60), ready) {
                return Err(format!("topic `{}` did not become ready", topic.name));
            }
        }
        // Whole seconds keep the times in the report readable.
        self.run_for(10 * self.backend.propagation_delay());
        self.started_at = self.backend.now();
        self.trace_before = self.recorded();
        self.traced = self.trace_before;
        Ok(())
    }

    /// Runs steps until one fails, adding a timeline entry for each. Returns `false` if a step
    /// failed.
    fn steps(&mut self, text: &str, steps: &[PlannedStep], entries: &mut Vec<TimelineEntry>) -> bool {
        for planned in steps {
            self.line = line_of(text, planned);
            let failures = self.run_step(&planned.step);
            let failed = !failures.is_empty();
            entries.push(self.create_entry(text, Some(planned), failures));
            if failed {
                return false;
            }
        }
        true
    }

    /// Runs a step, and explains its failures and the partitions that are blocked after it.
    fn run_step(&mut self, step: &Step) -> Vec<Failure> {
        let started_at = self.backend.now();
        let mut failures = self.step(step);
        self.explain_step(step, &mut failures);
        failures.extend(self.producers.values_mut().filter_map(Producer::take_load_failure));
        self.find_blocked(step, self.backend.now().since(started_at), &failures);
        failures
    }

    /// Adds the results that are known only after the last step.
    fn finish_run(&mut self, text: &str, passed: bool, report: &mut Report) {
        report.skipped = self.skipped;
        if !passed {
            return;
        }
        let unfired = self.unfired();
        // In real time, whether a fault fires before the next step is a race.
        if !unfired.is_empty() && self.backend.tolerance().is_zero() {
            report.entries.push(self.create_entry(text, None, unfired));
        }
    }

    /// Advances by a long duration, skipping idle time.
    fn skip_time(&mut self, time: Duration) {
        let until = self.backend.now() + time;
        loop {
            let limit = self.next_client(until).unwrap_or(until);
            self.backend.skip(limit);
            if !self.tick(until) {
                return;
            }
        }
    }

    /// Returns the earliest client deadline before `until`.
    fn next_client(&self, until: Timestamp) -> Option<Timestamp> {
        self.next_client_deadline_after(self.backend.now(), until)
    }

    /// Like [`Runner::next_client`], for clients that were last polled at `now`.
    fn next_client_deadline_after(&self, now: Timestamp, until: Timestamp) -> Option<Timestamp> {
        let clients = self.producers.values().filter_map(Producer::next_deadline);
        let clients = clients.chain(self.consumers.values().filter_map(Consumer::next_deadline));
        // Work that was due by `now` has been done, or is waiting for something other than a timer.
        clients.filter(|at| *at > now && *at < until).min()
    }

    /// Returns the retained trace events from index `from` on.
    fn trace_from(&self, from: u64) -> Vec<TraceEvent> {
        let events = self.backend.with_world(|world| {
            let trace = world.trace();
            let kept = trace.events().len() as u64;
            let skip = from.saturating_sub(trace.recorded() - kept);
            trace.events().skip(usize::try_from(skip).unwrap_or(usize::MAX)).cloned().collect()
        });
        events.unwrap_or_default()
    }

    /// Returns the number of trace events so far.
    fn recorded(&self) -> u64 {
        self.backend.with_world(|world| world.trace().recorded()).unwrap_or(0)
    }

    /// Takes the client results since the last timeline entry.
    fn take_client_results(&mut self) -> Vec<ClientResult> {
        let mut client_results: Vec<_> =
            self.producers.values_mut().flat_map(Producer::take_results).collect();
        client_results.append(&mut self.client_results);
        client_results
    }

    fn create_entry(
        &mut self,
        text: &str,
        planned: Option<&PlannedStep>,
        failures: Vec<Failure>,
    ) -> TimelineEntry {
        let trace = self.trace_from(self.traced);
        let explained = self.backend.with_world(|world| world.changes_after(EventId(self.traced)));
        self.traced = self.recorded();
        let is_note = planned.is_some_and(|planned| matches!(planned.step, Step::Note(_)));
        // Reports show only the text of a note, so the next step gets the changes.
        let changes = (!is_note)
            .then(|| self.backend.with_world(|world| self.acknowledged.take_changes(world)))
            .flatten();
        let mut record_results = Vec::new();
        for producer in self.producers.values_mut() {
            record_results.extend(producer.take_record_results(&*self.backend));
        }
        TimelineEntry {
            at: self.backend.now().since(self.started_at),
            started_at: self.started_at,
            line: planned.map_or(0, |planned| line_of(text, planned)),
            text: match planned.map(|planned| (&planned.step, &planned.text)) {
                Some((Step::Note(prose), _)) => prose.clone(),
                Some((_, text)) => text.clone(),
                None => String::new(),
            },
            block: planned.map(|planned| planned.block.clone()).unwrap_or_default(),
            is_event: false,
            is_note,
            is_expectation: planned.is_some_and(|planned| matches!(planned.step, Step::Expect { .. })),
            client_results: self.take_client_results(),
            record_changes: changes.unwrap_or_default(),
            record_results,
            changes: explained.unwrap_or_default(),
            blocked: self.blocked.take(),
            blocked_facts: self.blocked.take_facts(),
            failures,
            trace,
            state: self.snapshot(),
        }
    }
}
