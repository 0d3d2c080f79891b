//! Runs a scenario step by step on a backend.

mod check;
mod consumer;
mod coordinators;
mod epochs;
mod fail_over;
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
mod txn;
mod users;
mod voters;
mod wait;

use std::time::Duration;

use klamm_common::{NodeId, Rng, Timestamp, TraceEvent};
use klamm_sorted::SortedMap;
use klamm_wire::{ApiKey, ErrorCode, Request};
use klamm_world::{Command, Fault, LinkSettings};

use self::consumer::Consumer;
use self::faults::InjectedFault;
use self::member::Members;
use self::producer::Producer;
use self::sasl::SaslBackend;
use crate::backend::{Backend, RequestOutcome};

use crate::plan::{ClusterSpec, Plan, PlannedStep, Run};
use crate::report::{ClientResult, Failure, Report, TimelineEntry};
use crate::step::{AdminOp, Resource, Step, Wait, When};

pub use self::incremental::IncrementalRunner;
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

/// Runs every Kafka version and variant of a plan in virtual time.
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
            let failures = self.step(&planned.step);
            let failed = !failures.is_empty();
            entries.push(self.create_entry(text, Some(planned), failures));
            if failed {
                return false;
            }
        }
        true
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

    fn step(&mut self, step: &Step) -> Vec<Failure> {
        let now = self.backend.now();
        match step {
            Step::Note(_) => {}
            Step::Producer(spec) => {
                if let Some(failure) = self.register_client(&spec.name, spec.credentials.as_ref()) {
                    return vec![failure];
                }
                self.producers.insert(spec.name.clone(), Producer::new(self.next_client, spec.clone()));
                self.next_client += 1;
            }
            Step::Consumer(spec) => {
                self.declare_member(spec);
                if let Some(failure) = self.register_client(&spec.name, spec.credentials.as_ref()) {
                    return vec![failure];
                }
                self.consumers.insert(spec.name.clone(), Consumer::new(self.next_client, spec.clone()));
                self.next_client += 1;
            }
            Step::Send { send, wait } => {
                if let Some(producer) = self.producers.get_mut(&send.client) {
                    producer.send(send, now);
                }
                self.poll_clients();
                if let Some(wait) = wait {
                    return self.await_results(&send.client, &send.records, wait);
                }
            }
            Step::Await { client, records, wait } => {
                let pending = || self.producers.get(client).map(Producer::pending).unwrap_or_default();
                let records = if records.is_empty() { pending() } else { records.clone() };
                return self.await_results(client, &records, wait);
            }
            Step::Transaction(transaction) => {
                let failures = self.transaction(transaction);
                if !failures.is_empty() {
                    return failures;
                }
            }
            Step::Consume(spec) => {
                if let Some(consumer) = self.consumers.get_mut(&spec.client) {
                    consumer.consume(spec, now);
                }
                self.poll_clients();
                if !spec.wait {
                    return Vec::new();
                }
                let is_done = |runner: &Self| {
                    runner.consumers.get(&spec.client).is_none_or(|consumer| !consumer.is_reading())
                };
                let brokers = self.backend.brokers().len();
                let timeout = self.consumers.get(&spec.client).map(|consumer| consumer.read_timeout(brokers));
                self.wait(timeout.unwrap_or_default().max(Duration::from_secs(120)), is_done);
                let position =
                    self.consumers.get(&spec.client).and_then(|consumer| consumer.position(&spec.partition));
                let error = position
                    .and_then(|position| position.error.clone())
                    .unwrap_or_else(|| "PENDING".to_owned());
                if error != spec.error {
                    let subject = format!("{} reads {}", spec.client, spec.partition);
                    return vec![Failure::of_result(subject, &spec.error, &error)];
                }
            }
            Step::ListOffsets(spec) => {
                let failures = self.list_offsets(spec);
                if !failures.is_empty() {
                    return failures;
                }
            }
            Step::Load { client, load } => {
                if let Some(producer) = self.producers.get_mut(client) {
                    producer.start_load(load, now);
                }
            }
            Step::EndLoad { client, within } => {
                let failures = self.end_load(client, *within);
                if !failures.is_empty() {
                    return failures;
                }
            }
            Step::Member { client, op, error, wait, timeout } => {
                return self.run_member_op(client, op, error, *wait, *timeout);
            }
            Step::ShareConsumer { name, group, credentials } => {
                if let Some(failure) = self.register_client(name, credentials.as_ref()) {
                    return vec![failure];
                }
                self.declare_share(name, group);
            }
            Step::Share(step) => {
                let failures = self.share(step);
                if !failures.is_empty() {
                    return failures;
                }
            }
            Step::MemberRequest(claim) => {
                let failures = self.member_request(claim);
                if !failures.is_empty() {
                    return failures;
                }
            }
            Step::KillMember(client) => self.end_member(client),
            Step::Advance(time) if self.jump_clock(*time) => {}
            Step::Advance(time) if *time >= SKIP_IDLE_THRESHOLD => self.skip_time(*time),
            Step::Advance(time) => self.run_for(*time),
            Step::AdvanceTo(time) => {
                let at = self.started_at + *time;
                if at < now {
                    return vec![Failure::new(
                        "time",
                        format!("at most {}", observe::time(*time)),
                        format!("already {}", observe::time(now.since(self.started_at))),
                    )];
                }
                if !self.jump_clock(at.since(now)) {
                    self.run_for(at.since(now));
                }
            }
            Step::Settle(within) => {
                if !self.wait(*within + self.backend.tolerance(), Self::is_settled) {
                    let unsettled = self.describe_unsettled();
                    return vec![Failure::new("all replicas", "in sync, with identical logs", unsettled)];
                }
            }
            Step::Inject(all) => {
                let failures = self.inject(all);
                if !failures.is_empty() {
                    return failures;
                }
            }
            Step::FailOver(partition) => {
                let failures = self.fail_over(partition);
                if !failures.is_empty() {
                    return failures;
                }
            }
            Step::RollingRestart => {
                let failures = self.rolling_restart();
                if !failures.is_empty() {
                    return failures;
                }
            }
            Step::RecreateTopic(topic) => {
                let failures = self.recreate_topic(topic);
                if !failures.is_empty() {
                    return failures;
                }
            }
            Step::MoveGroupCoordinator(group) => {
                let failures = self
                    .move_coordinator(&format!("group {group}"), |world| world.group_coordinator_move(group));
                if !failures.is_empty() {
                    return failures;
                }
            }
            Step::MoveTransactionCoordinator(id) => {
                let subject = format!("transactional id {id}");
                let failures =
                    self.move_coordinator(&subject, |world| world.transaction_coordinator_move(id));
                if !failures.is_empty() {
                    return failures;
                }
            }
            Step::Heal(names) => self.heal(names),
            Step::AwaitFired { name, times, within } => {
                if !self.wait(*within + self.backend.tolerance(), |runner| runner.fired(name) >= *times) {
                    let actual = format!("fired {} times", self.fired(name));
                    return vec![Failure::new(
                        format!("fault `{name}`"),
                        format!("fired {times} times"),
                        actual,
                    )];
                }
            }
            Step::Stop(nodes) => {
                nodes.iter().for_each(|node| self.backend.command(Command::Stop(*node)));
                let stopped = |runner: &Self| nodes.iter().all(|node| !runner.backend.is_up(*node));
                if !self.wait(Duration::from_secs(300), stopped) {
                    return vec![Failure::new(
                        "stop",
                        "graceful shutdown within 5 minutes",
                        "a node is still running",
                    )];
                }
            }
            Step::Link { from, to, latency, jitter, one_way } => {
                let link = LinkSettings { latency: *latency, jitter: *jitter };
                self.backend.command(Command::SetLink { from: *from, to: *to, link });
                if !one_way {
                    self.backend.command(Command::SetLink { from: *to, to: *from, link });
                }
            }
            Step::Admin { op, wait: false, .. } => {
                if !self.send_admin_without_waiting(op) {
                    return vec![Failure::new(
                        "the admin request",
                        "sent to a broker",
                        "no broker is reachable",
                    )];
                }
            }
            Step::Admin { op, error, wait: true } => {
                let outcome = self.admin(op);
                if let Some(failure) = self.complete_admin_step(outcome, error) {
                    return vec![failure];
                }
            }
            Step::RemoveVoter { controller, error } => {
                let outcome = self.remove_voter(*controller);
                if let Some(failure) = self.complete_admin_step(outcome, error) {
                    return vec![failure];
                }
            }
            Step::AbortTransaction { partition, start, error } => {
                let actual = self.abort_hanging_transaction(partition, *start);
                self.client_results.push(result_lines::admin_result(&actual, None));
                if actual != *error {
                    return vec![Failure::of_result("the result", error, &actual)];
                }
            }
            Step::Expect { when, all } => return self.expect(*when, all),
        }
        self.poll_clients();
        self.backend
            .take_problems()
            .into_iter()
            .map(|problem| Failure::new("the cluster", "still running", problem))
            .collect()
    }

    /// Records the outcome of an admin request. Returns a failure if its error is not the expected
    /// one.
    fn complete_admin_step(
        &mut self,
        (actual, message): (String, Option<String>),
        expected: &str,
    ) -> Option<Failure> {
        let result = result_lines::admin_result(&actual, message.as_deref());
        let detailed = if actual == ErrorCode::None.name() { &actual } else { &result.legacy_text };
        let failure = Failure::of_result("the result", expected, detailed);
        self.client_results.push(result);
        if actual != expected {
            return Some(failure);
        }
        // Let the change propagate to all reachable nodes before the next step.
        self.run_for(self.backend.propagation_delay());
        None
    }

    /// Waits for the results of records and checks them.
    fn await_results(&mut self, client: &str, records: &[String], wait: &Wait) -> Vec<Failure> {
        let timeout = self
            .producers
            .get(client)
            .map_or(Duration::from_secs(120), |producer| producer.spec().delivery_timeout);
        let done = |runner: &Self| {
            runner
                .producers
                .get(client)
                .is_none_or(|producer| records.iter().all(|record| producer.outcome(record).is_some()))
        };
        // Wait slightly longer, so that the client's own timeout expires first.
        let within = wait.within.map(|within| within + self.backend.tolerance());
        self.wait(within.unwrap_or(timeout + Duration::from_secs(1)), done);
        self.check_results(client, records, Some(&wait.error), wait.offset)
    }

    /// Sends an admin request to the first available broker, and returns the error name and
    /// message.
    fn admin(&mut self, op: &AdminOp) -> (String, Option<String>) {
        if let AdminOp::AlterUser { user, password } = op {
            return self.alter_user(user, password.as_deref());
        }
        let (key, version, request) = requests::admin(op);
        let mut brokers = self.backend.brokers();
        if let AdminOp::DeleteRecords { partition, .. } = op {
            // DeleteRecords must go to the leader.
            let status = self.backend.partition(&partition.topic, partition.partition);
            let leader = status.and_then(|status| status.leader);
            brokers.sort_by_key(|broker| Some(*broker) != leader);
        }
        if let AdminOp::Metadata { broker: Some(requested), .. } = op {
            brokers.retain(|broker| broker == requested);
        }
        if let AdminOp::AlterConfig { resource: Resource::Broker(Some(broker)), .. } = op {
            // A broker validates its own configuration, and rejects a request for another broker's.
            let (error, message) = self.send_admin_to(vec![*broker], (key, version, request));
            let unreachable = (error == "DISCONNECTED").then(|| format!("broker {broker} did not respond"));
            return (error, unreachable.or(message));
        }
        self.send_admin_to(brokers, (key, version, request))
    }

    /// Like [`Runner::admin`], but uses the first of these brokers that responds.
    fn send_admin_to(
        &mut self,
        brokers: Vec<NodeId>,
        (key, version, request): (ApiKey, i16, Request),
    ) -> (String, Option<String>) {
        for broker in brokers {
            let ticket = self.backend.send(ADMIN_CLIENT, broker, key, version, request.clone());
            if let Some(response) = self.await_response(ticket)
                && !matches!(response, RequestOutcome::Disconnected)
            {
                return requests::admin_result(&response);
            }
        }
        ("DISCONNECTED".to_owned(), Some("no broker responded".to_owned()))
    }

    /// Sends an admin request to the first reachable broker without waiting for the response.
    /// Returns `false` if none is reachable.
    fn send_admin_without_waiting(&mut self, op: &AdminOp) -> bool {
        let (key, version, request) = requests::admin(op);
        let client = self.temporary_client();
        self.backend.brokers().into_iter().any(|broker| {
            let ticket = self.backend.send(client, broker, key, version, request.clone());
            !matches!(self.backend.poll_response(ticket), Some(RequestOutcome::Disconnected))
        })
    }

    /// Allocates an admin client with its own connections, for a request that must not block
    /// others.
    fn temporary_client(&mut self) -> u32 {
        self.backend.add_admin_client(self.next_client);
        self.next_client += 1;
        self.next_client - 1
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
        self.traced = self.recorded();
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
            is_note: planned.is_some_and(|planned| matches!(planned.step, Step::Note(_))),
            is_expectation: planned.is_some_and(|planned| matches!(planned.step, Step::Expect { .. })),
            client_results: self.take_client_results(),
            failures,
            trace,
            state: self.snapshot(),
        }
    }
}
