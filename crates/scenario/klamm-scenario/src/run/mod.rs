//! Runs a scenario step by step on a backend.

mod acknowledged;
mod admin;
pub(crate) mod analyzed;
mod blocked;
mod check;
mod checkpoints;
mod clients;
mod clock_jump;
mod connection_limit;
mod consumer;
mod coordinators;
mod current_step;
mod direct;
mod dispatch;
mod epochs;
mod fates;
mod faults;
mod groups;
mod hanging;
mod leaders;
mod line_index;
mod load;
mod member;
mod member_requests;
mod observe;
mod observed_cluster;
mod observer;
mod offsets;
mod open;
mod play;
mod progress;
pub(crate) mod requests;
mod sasl;
pub(crate) use self::observe::time;
mod explain;
mod incremental;
mod producer;
mod quorum;
mod recipes;
mod rejections;
mod result_lines;
mod rewrites;
mod session;
mod settle;
mod share;
mod simulated;
mod simulated_application;
mod skipped;
pub(crate) mod step_error;
mod summary;
mod symptoms;
mod touched;
mod tracked_state;
mod txn;
pub(crate) mod users;
mod voters;
mod wait;

use std::cell::RefCell;
use std::sync::Arc;
use std::time::Duration;

use klamm_common::{EventId, Rng, Timestamp, TraceEvent};
use klamm_diagnosis::explain::ChangeReader;
use klamm_sorted::SortedMap;
use klamm_wire::ErrorCode;
use klamm_world::{Fault, LinkSettings};

use self::acknowledged::AcknowledgedRecords;
use self::blocked::BlockedPartitions;
use self::clients::Clients;
use self::consumer::Consumer;
use self::faults::InjectedFault;
use self::line_index::LineIndex;
use self::member::Members;
use self::producer::Producer;
use self::rejections::FinalErrors;
use self::rewrites::Rewrites;
use self::sasl::SaslBackend;
use self::step_error::StepError;
use self::touched::Touched;
use self::tracked_state::TrackedState;
use crate::SuppliedRecords;
use crate::backend::Backend;
use crate::error::{ScenarioError, ScenarioErrors};
use crate::plan::{ClusterSpec, Plan, PlannedStep, Run};
use crate::report::{ClientResult, Failure, Report, RequestResult, Summary, TimelineEntry, json};
use crate::step::{AdminOp, Step, When};

pub use self::current_step::Progress;
pub use self::direct::DirectConnections;
pub use self::incremental::{IncrementalRunner, PartialReports};
pub use self::open::{OpenError, OpenOptions};
pub use self::play::{Ending, Played, ShortLoad};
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
    /// How much of the cluster's state each timeline entry has. [`IncrementalRunner`] ignores it.
    pub states: StateDetail,
    pub experiments: Experiments,
}

/// The explanations to which a run adds an experiment on copies of its cluster. An experiment can
/// take longer than the run, so it is for a report that will be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Experiments {
    Never,
    /// Those of a failed expectation, and of the summary of a failed run.
    #[default]
    OnFailure,
    /// Also those of the summary of a run that passes.
    Always,
}

/// How much of the cluster's state each timeline entry has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum StateDetail {
    /// Every partition and record. The size of a report then grows quadratically with its steps.
    #[default]
    Full,
    /// Like `Full`, but a run ends with an error once its states exceed this many MiB of JSON.
    FullUpTo { mib: usize },
    /// Only what the text report shows: the partitions that have changed, without their records.
    Abbreviated,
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
        Step::Inject(all) => all.iter().map(|inject| Requirement::Fault(&inject.fault)).collect(),
        Step::Link { .. } => vec![Requirement::Link],
        Step::Advance(time)
        | Step::Expect { when: When::Always(time), .. }
        | Step::Expect { when: When::Eventually { not_before: time, .. }, .. } => {
            vec![Requirement::Time(*time)]
        }
        _ => Vec::new(),
    }
}

impl RunSetup<'_> {
    /// Creates the cluster in simulated time.
    pub fn simulate(&self) -> SimulatedBackend {
        SimulatedBackend::new(self.cluster, self.seed, self.link_delay)
    }
}

/// Runs every Kafka version and variant of a plan, each on a backend created by `open`.
pub(crate) fn run_in<T: Backend>(
    file: &str,
    text: &str,
    plan: &Plan,
    options: Options,
    progress: &Arc<Progress>,
    mut open: impl FnMut(&RunSetup<'_>) -> Result<T, String>,
) -> Result<Vec<Report>, ScenarioErrors> {
    let mut reports = Vec::new();
    let lines = LineIndex::new(text);
    for run in &plan.runs {
        let (seed, link_delay) = options.seed_and_link_delay(run);
        let mut report = Report::new(file, plan, run, seed);
        let requirements = run.steps.iter().flat_map(|planned| {
            let line = lines.line_of(planned);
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
            Ok(backend) => {
                let runner = Runner {
                    states: options.states,
                    experiments: options.experiments,
                    progress: Arc::clone(progress),
                    ..Runner::new(backend)
                };
                execute_run(&lines, run, runner, &mut report)
                    .map_err(|error| ScenarioErrors::new(file, text, vec![error]))?;
            }
            Err(message) => report
                .entries
                .push(TimelineEntry { failures: vec![setup_failure(message)], ..TimelineEntry::default() }),
        }
        reports.push(report);
    }
    Ok(reports)
}

fn setup_failure(message: String) -> Failure {
    Failure::new("cluster setup", "the cluster starts and its topics are created", message)
}

/// Executes one run. Returns an error if its report becomes too large.
fn execute_run<T: Backend>(
    lines: &LineIndex,
    run: &Run,
    mut runner: Runner<T>,
    report: &mut Report,
) -> Result<(), ScenarioError> {
    if let Err(message) = runner.set_up(run) {
        report.entries.push(runner.create_entry(None, vec![setup_failure(message)]));
        return Ok(());
    }
    let mut json_size: usize = 0;
    for planned in &run.steps {
        let entry: TimelineEntry = runner.run_planned(lines, planned);
        if let StateDetail::FullUpTo { mib } = runner.states {
            json_size += json::estimate_size(&entry.state);
            if json_size >> 20 >= mib {
                return Err(report_too_large(mib, report.entries.len(), planned));
            }
        }
        let has_failed: bool = !entry.failures.is_empty();
        report.entries.push(entry);
        if has_failed {
            break;
        }
    }
    runner.finish_run(report);
    Ok(())
}

fn report_too_large(mib: usize, earlier_steps: usize, planned: &PlannedStep) -> ScenarioError {
    let message = format!("the report exceeds the limit of {mib} MiB at step {}", earlier_steps + 1);
    ScenarioError::new(message, planned.span, "the run stopped here").help(
        "JSON and HTML reports repeat every partition and record for each step; use the text output, which has no \
         limit, or fewer steps",
    )
}

/// Returns a random link delay of up to a few milliseconds, derived from the seed.
fn random_link_delay(seed: u64) -> LinkSettings {
    let mut rng = Rng::stream(seed, "varied links");
    LinkSettings {
        latency: Duration::from_micros(rng.below(2_000)),
        jitter: Duration::from_micros(rng.below(3_000)),
    }
}

struct Runner<T> {
    backend: SaslBackend<T>,
    started_at: Timestamp,
    /// The number of trace events before the first step.
    trace_before: u64,
    /// The number of trace events covered by the timeline entries so far.
    traced: u64,
    producers: Clients<Producer>,
    consumers: Clients<Consumer>,
    next_client: u32,
    client_results: Vec<ClientResult>,
    acknowledged: AcknowledgedRecords,
    blocked: BlockedPartitions,
    faults: Vec<InjectedFault>,
    /// The number of coordinator lookups that a broker has rejected. The next one starts elsewhere.
    failed_lookups: usize,
    /// The number of coordinator lookups in the current step.
    lookups_in_step: usize,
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
    states: StateDetail,
    experiments: Experiments,
    final_errors: FinalErrors,
    tracked: TrackedState,
    progress: Arc<Progress>,
    changes: ChangeReader,
    /// The contents of the records that are sent to an application.
    supplied: Arc<SuppliedRecords>,
    /// The topics that an application must fetch, if it catches up without commits.
    fetched_topics: Option<Vec<String>>,
    /// The records that were acknowledged before the current expectation.
    earlier_records: RefCell<klamm_history::wait::AcknowledgedRecords>,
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
            unexplained_errors: Vec::new(),
            skipped: 0,
            entries: Vec::new(),
            summary: Summary::default(),
        }
    }
}

impl Failure {
    fn new(spec: impl Into<String>, expected: impl Into<String>, actual: impl Into<String>) -> Self {
        Self {
            subject: spec.into(),
            expected: expected.into(),
            actual: actual.into(),
            explanation: None,
            unfired: None,
            result: None,
            is_inapplicable: false,
        }
    }

    /// Creates the failure of a step that cannot apply.
    fn inapplicable(subject: impl Into<String>, expected: &str, reason: impl Into<String>) -> Self {
        Self { is_inapplicable: true, ..Self::new(subject, expected, reason) }
    }

    /// Creates a failure for a request whose result is not the expected one.
    fn of_result(subject: impl Into<String>, expected: &str, actual: &StepError) -> Self {
        let actual = actual.to_string();
        let describe = |error| if error == ErrorCode::None.name() { "success" } else { error };
        let result = RequestResult { error: actual.clone(), message: None };
        Self { result: Some(Box::new(result)), ..Self::new(subject, describe(expected), describe(&actual)) }
    }
}

impl<T: Backend> Runner<T> {
    fn new(backend: T) -> Self {
        Self {
            backend: SaslBackend::new(backend),
            started_at: Timestamp::ZERO,
            trace_before: 0,
            traced: 0,
            producers: Clients::new(),
            consumers: Clients::new(),
            next_client: ADMIN_CLIENT + 1,
            client_results: Vec::new(),
            acknowledged: AcknowledgedRecords::default(),
            blocked: BlockedPartitions::default(),
            faults: Vec::new(),
            failed_lookups: 0,
            lookups_in_step: 0,
            line: 0,
            skipped: 0,
            members: Members::default(),
            share: SortedMap::new(),
            is_live: false,
            max_records: usize::MAX,
            states: StateDetail::Full,
            experiments: Experiments::default(),
            final_errors: FinalErrors::default(),
            tracked: TrackedState::default(),
            progress: Arc::default(),
            changes: ChangeReader::default(),
            supplied: Arc::default(),
            fetched_topics: None,
            earlier_records: RefCell::default(),
        }
    }

    /// Starts the cluster and creates the users, ACLs and topics declared before the first step.
    fn set_up(&mut self, run: &Run) -> Result<(), String> {
        self.backend.boot()?;
        self.warn_of_unused_keys(run.cluster.configs.keys());
        for (op, spec) in &run.users {
            if let Some(failure) = self.admin(op).failure() {
                return Err(format!("{spec}: {failure}"));
            }
        }
        for topic in &run.topics {
            if let Some(failure) = self.admin(&AdminOp::CreateTopic(topic.clone())).failure() {
                return Err(format!("topic `{}`: {failure}", topic.name));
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

    /// Runs a step and returns its timeline entry.
    fn run_planned(&mut self, lines: &LineIndex, planned: &PlannedStep) -> TimelineEntry {
        self.line = lines.line_of(planned);
        self.progress.start_step(self.line);
        let failures: Vec<Failure> = self.run_step(&planned.step);
        self.create_entry(Some(planned), failures)
    }

    /// Runs a step, and explains its failures and the partitions that are blocked after it.
    fn run_step(&mut self, step: &Step) -> Vec<Failure> {
        let started_at = self.backend.now();
        self.lookups_in_step = 0;
        let mut failures = self.step(step);
        self.explain_step(step, &mut failures);
        failures.extend(self.producers.active_mut().filter_map(Producer::take_load_failure));
        self.find_blocked(step, self.backend.now().since(started_at), &failures);
        failures
    }

    /// Adds the results that are known only after the last step.
    fn finish_run(&mut self, report: &mut Report) {
        self.backend
            .with_world(|world| report.unexplained_errors = world.history().unexplained_errors().to_vec());
        report.skipped = self.skipped;
        report.summary = self.summary(report.passed());
        if !report.passed() {
            return;
        }
        let unfired = self.unfired();
        // In real time, whether a fault fires before the next step is a race.
        if !unfired.is_empty() && self.backend.tolerance().is_zero() {
            report.entries.push(self.create_entry(None, unfired));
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
        let clients = self.producers.active().values().filter_map(Producer::next_deadline);
        let clients = clients.chain(self.consumers.active().values().filter_map(Consumer::next_deadline));
        // Work that was due by `now` has been done, or is waiting for something other than a timer.
        clients.filter(|at| *at > now && *at < until).min()
    }

    /// Returns the retained trace events from index `from` on.
    fn trace_from(&self, from: u64) -> Vec<TraceEvent> {
        let events = self.backend.with_world(|world| {
            let trace = world.trace();
            let new: usize = usize::try_from(trace.recorded().saturating_sub(from)).unwrap_or(usize::MAX);
            let mut events: Vec<TraceEvent> = trace.events().rev().take(new).cloned().collect();
            events.reverse();
            events
        });
        events.unwrap_or_default()
    }

    /// Returns the number of trace events so far.
    fn recorded(&self) -> u64 {
        self.backend.with_world(|world| world.trace().recorded()).unwrap_or(0)
    }

    /// Takes the client results since the last timeline entry.
    fn take_client_results(&mut self) -> Vec<ClientResult> {
        self.report_idle_closes();
        let now: Timestamp = self.backend.now();
        let mut client_results: Vec<_> =
            self.producers.active_mut().flat_map(|producer| producer.take_results(now)).collect();
        client_results.append(&mut self.client_results);
        client_results.extend(self.consumers.active_mut().filter_map(Consumer::take_background_result));
        self.final_errors.add_results(&client_results);
        client_results
    }

    fn create_entry(&mut self, planned: Option<&PlannedStep>, failures: Vec<Failure>) -> TimelineEntry {
        let trace = self.trace_from(self.traced);
        if self.is_live {
            // A live cluster can be restored to an earlier state between two steps.
            self.changes = ChangeReader::default();
        }
        let explained = self.backend.with_world(|world| self.changes.read(world, EventId(self.traced)));
        let has_all_events: bool = self.traced + trace.len() as u64 == self.recorded();
        let events: Option<&[TraceEvent]> = has_all_events.then_some(&trace[..]);
        let mut touched = Touched::by(planned.map(|planned| &planned.step), events);
        self.backend.with_world(|world| {
            let rewrites = Rewrites::of(world, events);
            if !rewrites.is_empty() {
                self.tracked.forget(&rewrites, &touched);
                self.acknowledged.forget(&rewrites, &touched);
            }
        });
        for producer in self.producers.active_mut() {
            self.acknowledged.on_events(&*self.backend, producer.take_record_events());
        }
        let state = self.state_after_step(!failures.is_empty(), &mut touched);
        self.acknowledged.compare_again(touched);
        self.traced = self.recorded();
        let is_note = planned.is_some_and(|planned| matches!(planned.step, Step::Note(_)));
        // Reports show only the text of a note, so the next step gets the changes.
        let changes = (!is_note)
            .then(|| self.backend.with_world(|world| self.acknowledged.take_changes(world)))
            .flatten();
        let mut record_results = Vec::new();
        for producer in self.producers.active_mut() {
            record_results.extend(producer.take_record_results(&*self.backend));
        }
        let client_results = self.take_client_results();
        self.producers.set_idle_aside();
        self.consumers.set_idle_aside();
        TimelineEntry {
            at: self.backend.now().since(self.started_at),
            started_at: self.started_at,
            line: planned.map_or(0, |_| self.line),
            text: match planned.map(|planned| (&planned.step, &planned.text)) {
                Some((Step::Note(prose), _)) => prose.clone(),
                Some((_, text)) => text.clone(),
                None => String::new(),
            },
            block: planned.map(|planned| planned.block.clone()).unwrap_or_default(),
            is_event: false,
            is_note,
            is_expectation: planned.is_some_and(|planned| matches!(planned.step, Step::Expect { .. })),
            client_results,
            record_changes: changes.unwrap_or_default(),
            record_results,
            changes: explained.unwrap_or_default(),
            blocked: self.blocked.take(),
            failures,
            trace,
            state,
        }
    }
}
