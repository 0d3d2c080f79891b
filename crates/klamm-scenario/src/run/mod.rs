//! Runs a scenario step by step on a backend.

mod ask;
mod claims;
mod consumer;
mod entrance;
mod epochs;
mod faults;
mod groups;
mod hanging;
mod hold;
mod load;
mod look;
mod member;
mod offsets;
mod open;
pub(crate) use self::look::time;
mod pace;
mod producer;
mod quorum;
mod rehearsal;
mod session;
mod share;
mod stage;
mod told;
mod txn;
mod users;
mod why;

use std::time::Duration;

use klamm_node::{NodeId, Rng, Timestamp, TraceEvent};
use klamm_sorted::SortedMap;
use klamm_wire::{ApiKey, Request};
use klamm_world::{Command, Fault, LinkSettings};

use self::consumer::Consumer;
use self::entrance::Entrance;
use self::faults::Injected;
use self::member::Members;
use self::producer::Producer;
use crate::theatre::{Answer, Theatre};

use crate::plan::{ClusterSpec, Plan, Planned, Run};
use crate::report::{Failure, Report, Row};
use crate::step::{Admin, Step, Wait, When};

pub use self::open::{Opening, Unopened};
pub use self::rehearsal::Rehearsal;
pub use self::session::Session;
pub use self::stage::Stage;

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
    fn draw(self, run: &Run) -> (u64, LinkSettings) {
        let seed = self.seed.unwrap_or(run.cluster.seed);
        (seed, if self.vary { varied(seed) } else { LinkSettings::default() })
    }
}

/// The id of the runner's admin client.
const ADMINISTRATOR: u32 = 0;

/// An `advance` of at least this length skips idle time.
const LONG: Duration = Duration::from_secs(600);

/// The description of a run's cluster, passed to the function that creates the backend.
#[derive(Debug)]
pub struct Setting<'a> {
    /// The cluster as defined in the file.
    pub cluster: &'a ClusterSpec,
    /// The seed of this run.
    pub seed: u64,
    /// The delay to add to every link between nodes.
    pub slower: LinkSettings,
    /// The variant that is being run.
    pub variant: Option<&'a str>,
    /// What the steps require beyond client requests, each with its line number.
    pub asks: Vec<(usize, Asked<'a>)>,
}

/// A requirement of a step that not every backend supports.
#[derive(Debug, Clone, Copy)]
pub enum Asked<'a> {
    /// Injecting a fault.
    Fault(&'a Fault),
    /// Changing the latency of a link.
    Link,
    /// Letting this much time pass.
    Time(Duration),
}

/// Returns what a step requires beyond client requests.
fn asked(step: &Step) -> Vec<Asked<'_>> {
    match step {
        Step::Inject(all) => all.iter().map(|inject| Asked::Fault(&inject.fault)).collect(),
        Step::Link { .. } => vec![Asked::Link],
        Step::Advance(time)
        | Step::Expect { when: When::Always(time), .. }
        | Step::Expect { when: When::Eventually { not_before: time, .. }, .. } => vec![Asked::Time(*time)],
        _ => Vec::new(),
    }
}

/// Runs every Kafka version and variant of a plan in virtual time.
pub(crate) fn run(file: &str, text: &str, plan: &Plan, options: Options) -> Vec<Report> {
    run_in(file, text, plan, options, |setting| Ok(Stage::new(setting.cluster, setting.seed, setting.slower)))
}

/// Runs every Kafka version and variant of a plan, each on a backend created by `open`.
pub(crate) fn run_in<T: Theatre>(
    file: &str,
    text: &str,
    plan: &Plan,
    options: Options,
    mut open: impl FnMut(&Setting<'_>) -> Result<T, String>,
) -> Vec<Report> {
    let mut reports = Vec::new();
    for run in &plan.runs {
        let (seed, slower) = options.draw(run);
        let mut report = Report::new(file, plan, run, seed);
        let asks = run.steps.iter().flat_map(|planned| {
            let line = line_of(text, planned);
            asked(&planned.step).into_iter().map(move |asked| (line, asked))
        });
        let variant = run.variant.as_deref();
        match open(&Setting { cluster: &run.cluster, seed, slower, variant, asks: asks.collect() }) {
            Ok(theatre) => play(text, run, Runner::new(theatre), &mut report),
            Err(message) => report.rows.push(Row::failed(not_up(message))),
        }
        reports.push(report);
    }
    reports
}

fn not_up(message: String) -> Failure {
    Failure::new("cluster setup", "the cluster starts and its topics are created", message)
}

/// Executes one run.
fn play<T: Theatre>(text: &str, run: &Run, mut runner: Runner<T>, report: &mut Report) {
    if let Err(message) = runner.set_up(run) {
        report.rows.push(runner.row(text, None, vec![not_up(message)]));
        return;
    }
    let held = runner.steps(text, &run.steps, &mut report.rows);
    runner.conclude(text, held, report);
}

/// Returns a random link delay of up to a few milliseconds, derived from the seed.
fn varied(seed: u64) -> LinkSettings {
    let mut rng = Rng::stream(seed, "varied links");
    LinkSettings {
        latency: Duration::from_micros(rng.below(2_000)),
        jitter: Duration::from_micros(rng.below(3_000)),
    }
}

/// Returns the 1-based line number of a step.
fn line_of(text: &str, planned: &Planned) -> usize {
    let before = &text.as_bytes()[..planned.span.start.min(text.len())];
    1 + before.iter().filter(|byte| **byte == b'\n').count()
}

struct Runner<T> {
    stage: Entrance<T>,
    began: Timestamp,
    /// The number of trace events before the first step.
    trace_before: u64,
    /// The number of trace events covered by the timeline entries so far.
    traced: u64,
    producers: SortedMap<String, Producer>,
    consumers: SortedMap<String, Consumer>,
    next_client: u32,
    told: Vec<String>,
    faults: Vec<Injected>,
    /// The line number of the current step.
    line: usize,
    /// The number of expectations that were skipped because the backend cannot observe them.
    unseen: usize,
    members: Members,
    share: SortedMap<String, share::ShareMember>,
    /// Whether the cluster keeps running independently of the steps.
    brief: bool,
    /// The number of latest records of each log that timeline entries show.
    newest: usize,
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
            unseen: 0,
            rows: Vec::new(),
        }
    }
}

impl Failure {
    fn new(what: impl Into<String>, expected: impl Into<String>, actual: impl Into<String>) -> Self {
        Self { what: what.into(), expected: expected.into(), actual: actual.into(), why: None }
    }
}

impl<T: Theatre> Runner<T> {
    fn new(stage: T) -> Self {
        Self {
            stage: Entrance::new(stage),
            began: Timestamp::ZERO,
            trace_before: 0,
            traced: 0,
            producers: SortedMap::new(),
            consumers: SortedMap::new(),
            next_client: ADMINISTRATOR + 1,
            told: Vec::new(),
            faults: Vec::new(),
            line: 0,
            unseen: 0,
            members: Members::default(),
            share: SortedMap::new(),
            brief: false,
            newest: usize::MAX,
        }
    }

    /// Starts the cluster and creates the users, ACLs and topics declared before the first step.
    fn set_up(&mut self, run: &Run) -> Result<(), String> {
        self.stage.boot()?;
        for (ask, what) in &run.users {
            let (error, message) = self.admin(ask);
            if error != "NONE" {
                return Err(format!("{what}: {error} {}", message.unwrap_or_default()));
            }
        }
        for topic in &run.topics {
            let (error, message) = self.admin(&Admin::CreateTopic(topic.clone()));
            if error != "NONE" {
                return Err(format!("topic `{}`: {error} {}", topic.name, message.unwrap_or_default()));
            }
            let ready = |runner: &Self| runner.stage.is_topic_ready(&topic.name);
            if !self.wait(Duration::from_secs(60), ready) {
                return Err(format!("topic `{}` did not become ready", topic.name));
            }
        }
        // Whole seconds keep the times in the report readable.
        self.pass(10 * self.stage.breath());
        self.began = self.stage.now();
        self.trace_before = self.recorded();
        self.traced = self.trace_before;
        Ok(())
    }

    /// Runs steps until one fails, adding a timeline entry for each. Returns `false` if a step
    /// failed.
    fn steps(&mut self, text: &str, steps: &[Planned], rows: &mut Vec<Row>) -> bool {
        for planned in steps {
            self.line = line_of(text, planned);
            let failures = self.step(&planned.step);
            let failed = !failures.is_empty();
            rows.push(self.row(text, Some(planned), failures));
            if failed {
                return false;
            }
        }
        true
    }

    /// Adds the results that are known only after the last step.
    fn conclude(&mut self, text: &str, held: bool, report: &mut Report) {
        report.unseen = self.unseen;
        if !held {
            return;
        }
        let inert = self.inert();
        // In real time, whether a fault fires before the next step is a race.
        if !inert.is_empty() && self.stage.leeway().is_zero() {
            report.rows.push(self.row(text, None, inert));
        }
    }

    fn step(&mut self, step: &Step) -> Vec<Failure> {
        let now = self.stage.now();
        match step {
            Step::Note(_) => {}
            Step::Producer(spec) => {
                if let Some(failure) = self.introduce(&spec.name, spec.login.as_ref()) {
                    return vec![failure];
                }
                self.producers.insert(spec.name.clone(), Producer::new(self.next_client, spec.clone()));
                self.next_client += 1;
            }
            Step::Consumer(spec) => {
                self.declare_member(spec);
                if let Some(failure) = self.introduce(&spec.name, spec.login.as_ref()) {
                    return vec![failure];
                }
                self.consumers.insert(spec.name.clone(), Consumer::new(self.next_client, spec.clone()));
                self.next_client += 1;
            }
            Step::Send { send, wait } => {
                if let Some(producer) = self.producers.get_mut(&send.client) {
                    producer.send(send, now);
                }
                self.clients();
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
            Step::Consume(what) => {
                if let Some(consumer) = self.consumers.get_mut(&what.client) {
                    consumer.consume(what, now);
                }
                self.clients();
                if !what.wait {
                    return Vec::new();
                }
                let reads = |runner: &Self| {
                    runner.consumers.get(&what.client).is_none_or(|consumer| !consumer.is_reading())
                };
                let brokers = self.stage.brokers().len();
                let patience = self.consumers.get(&what.client).map(|consumer| consumer.patience(brokers));
                self.wait(patience.unwrap_or_default().max(Duration::from_secs(120)), reads);
                let position =
                    self.consumers.get(&what.client).and_then(|consumer| consumer.position(&what.partition));
                let error = position
                    .and_then(|position| position.error.clone())
                    .unwrap_or_else(|| "PENDING".to_owned());
                if error != what.error {
                    return vec![Failure::new(
                        format!("{} reads {}", what.client, what.partition),
                        what.error.clone(),
                        error,
                    )];
                }
            }
            Step::ListOffsets(what) => {
                let failures = self.list_offsets(what);
                if !failures.is_empty() {
                    return failures;
                }
            }
            Step::Load { client, load } => {
                if let Some(producer) = self.producers.get_mut(client) {
                    producer.begin_load(load, now);
                }
            }
            Step::EndLoad { client, within } => {
                let failures = self.end_load(client, *within);
                if !failures.is_empty() {
                    return failures;
                }
            }
            Step::Member { client, op, error, wait, patience } => {
                return self.ask_member(client, op, error, *wait, *patience);
            }
            Step::ShareConsumer { name, group, login } => {
                if let Some(failure) = self.introduce(name, login.as_ref()) {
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
            Step::Claim(claim) => {
                let failures = self.claim(claim);
                if !failures.is_empty() {
                    return failures;
                }
            }
            Step::EndMember(client) => self.end_member(client),
            Step::Advance(time) if self.leap(*time) => {}
            Step::Advance(time) if *time >= LONG => self.pass_over(*time),
            Step::Advance(time) => self.pass(*time),
            Step::AdvanceTo(time) => {
                let at = self.began + *time;
                if at < now {
                    return vec![Failure::new(
                        "time",
                        format!("at most {time:?}"),
                        format!("already {:?}", now.since(self.began)),
                    )];
                }
                if !self.leap(at.since(now)) {
                    self.pass(at.since(now));
                }
            }
            Step::Settle(within) => {
                if !self.wait(*within + self.stage.leeway(), Self::is_settled) {
                    let unsettled = self.unsettled();
                    return vec![Failure::new("all replicas", "in sync, with identical logs", unsettled)];
                }
            }
            Step::Inject(all) => {
                let failures = self.inject(all);
                if !failures.is_empty() {
                    return failures;
                }
            }
            Step::Heal(names) => self.heal(names),
            Step::AwaitFired { name, times, within } => {
                if !self.wait(*within + self.stage.leeway(), |runner| runner.fired(name) >= *times) {
                    let actual = format!("fired {} times", self.fired(name));
                    return vec![Failure::new(
                        format!("fault `{name}`"),
                        format!("fired {times} times"),
                        actual,
                    )];
                }
            }
            Step::Stop(nodes) => {
                nodes.iter().for_each(|node| self.stage.command(Command::Stop(*node)));
                let stopped = |runner: &Self| nodes.iter().all(|node| !runner.stage.is_up(*node));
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
                self.stage.command(Command::SetLink { from: *from, to: *to, link });
                if !one_way {
                    self.stage.command(Command::SetLink { from: *to, to: *from, link });
                }
            }
            Step::Admin { ask, wait: false, .. } => {
                if !self.tell_admin(ask) {
                    return vec![Failure::new(
                        "the admin request",
                        "sent to a broker",
                        "no broker is reachable",
                    )];
                }
            }
            Step::Admin { ask, error, wait: true } => {
                let (actual, message) = self.admin(ask);
                let message = message.map(|message| format!(": {message}")).unwrap_or_default();
                self.told.push(format!("{actual}{message}"));
                if actual != *error {
                    return vec![Failure::new("the result", error.clone(), format!("{actual}{message}"))];
                }
                // Let the change propagate to all reachable nodes before the next step.
                self.pass(self.stage.breath());
            }
            Step::AbortTransaction { partition, start, error } => {
                let actual = self.abort_by_hand(partition, *start);
                self.told.push(actual.clone());
                if actual != *error {
                    return vec![Failure::new("the result", error.clone(), actual)];
                }
            }
            Step::Expect { when, all } => return self.expect(*when, all),
        }
        self.clients();
        self.stage
            .take_trouble()
            .into_iter()
            .map(|trouble| Failure::new("the cluster", "still running", trouble))
            .collect()
    }

    /// Waits for the results of records and checks them.
    fn await_results(&mut self, client: &str, records: &[String], wait: &Wait) -> Vec<Failure> {
        let patience = self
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
        let within = wait.within.map(|within| within + self.stage.leeway());
        self.wait(within.unwrap_or(patience + Duration::from_secs(1)), done);
        self.check_results(client, records, Some(&wait.error), wait.offset)
    }

    /// Sends an admin request to the first available broker, and returns the error name and
    /// message.
    fn admin(&mut self, ask: &Admin) -> (String, Option<String>) {
        if let Admin::AlterUser { user, password } = ask {
            return self.alter_user(user, password.as_deref());
        }
        let (key, version, request) = ask::admin(ask);
        let mut brokers = self.stage.brokers();
        if let Admin::DeleteRecords { partition, .. } = ask {
            // DeleteRecords must go to the leader.
            let status = self.stage.partition(&partition.topic, partition.partition);
            let leader = status.and_then(|status| status.leader);
            brokers.sort_by_key(|broker| Some(*broker) != leader);
        }
        if let Admin::Metadata { broker: Some(asked), .. } = ask {
            brokers.retain(|broker| broker == asked);
        }
        self.ask_admin(brokers, (key, version, request))
    }

    /// Like [`Runner::admin`], but uses the first of these brokers that responds.
    fn ask_admin(
        &mut self,
        brokers: Vec<NodeId>,
        (key, version, request): (ApiKey, i16, Request),
    ) -> (String, Option<String>) {
        for broker in brokers {
            let ticket = self.stage.ask(ADMINISTRATOR, broker, key, version, request.clone());
            if let Some(answer) = self.answer(ticket)
                && !matches!(answer, Answer::Closed)
            {
                return ask::admin_result(&answer);
            }
        }
        ("DISCONNECTED".to_owned(), Some("no broker responded".to_owned()))
    }

    /// Sends an admin request to the first reachable broker without waiting for the response.
    /// Returns `false` if none is reachable.
    fn tell_admin(&mut self, ask: &Admin) -> bool {
        let (key, version, request) = ask::admin(ask);
        let client = self.passer_by();
        self.stage.brokers().into_iter().any(|broker| {
            let ticket = self.stage.ask(client, broker, key, version, request.clone());
            !matches!(self.stage.answer(ticket), Some(Answer::Closed))
        })
    }

    /// Allocates a client with its own connections, for a request that must not block others.
    const fn passer_by(&mut self) -> u32 {
        self.next_client += 1;
        self.next_client - 1
    }

    /// Advances by a long duration, skipping idle time.
    fn pass_over(&mut self, time: Duration) {
        let until = self.stage.now() + time;
        loop {
            let limit = self.next_client(until).unwrap_or(until);
            self.stage.skip(limit);
            if !self.tick(until) {
                return;
            }
        }
    }

    /// Returns the earliest client deadline before `until`.
    fn next_client(&self, until: Timestamp) -> Option<Timestamp> {
        self.next_client_after(self.stage.now(), until)
    }

    /// Like [`Runner::next_client`], for clients that were last polled at `now`.
    fn next_client_after(&self, now: Timestamp, until: Timestamp) -> Option<Timestamp> {
        let clients = self.producers.values().filter_map(Producer::next_deadline);
        let clients = clients.chain(self.consumers.values().filter_map(Consumer::next_deadline));
        // Work that was due by `now` has been done, or is waiting for something other than a timer.
        clients.filter(|at| *at > now && *at < until).min()
    }

    /// Returns the retained trace events from index `from` on.
    fn trace_from(&self, from: u64) -> Vec<TraceEvent> {
        let events = self.stage.look(|world| {
            let trace = world.trace();
            let kept = trace.events().len() as u64;
            let skip = from.saturating_sub(trace.recorded() - kept);
            trace.events().skip(usize::try_from(skip).unwrap_or(usize::MAX)).cloned().collect()
        });
        events.unwrap_or_default()
    }

    /// Returns the number of trace events so far.
    fn recorded(&self) -> u64 {
        self.stage.look(|world| world.trace().recorded()).unwrap_or(0)
    }

    /// Takes the client results since the last timeline entry.
    fn take_told(&mut self) -> Vec<String> {
        let mut told: Vec<_> = self.producers.values_mut().flat_map(Producer::take_told).collect();
        told.append(&mut self.told);
        told
    }

    fn row(&mut self, text: &str, planned: Option<&Planned>, failures: Vec<Failure>) -> Row {
        let trace = self.trace_from(self.traced);
        self.traced = self.recorded();
        Row {
            at: self.stage.now().since(self.began),
            began: self.began,
            line: planned.map_or(0, |planned| line_of(text, planned)),
            text: match planned.map(|planned| (&planned.step, &planned.text)) {
                Some((Step::Note(prose), _)) => prose.clone(),
                Some((_, text)) => text.clone(),
                None => String::new(),
            },
            block: planned.map(|planned| planned.block.clone()).unwrap_or_default(),
            event: false,
            prose: planned.is_some_and(|planned| matches!(planned.step, Step::Note(_))),
            expects: planned.is_some_and(|planned| matches!(planned.step, Step::Expect { .. })),
            told: self.take_told(),
            failures,
            trace,
            state: self.look(),
        }
    }
}
