//! Sessions: steps that are submitted one script at a time to a long-lived cluster, which other
//! clients may use too.

use std::time::Duration;

use klamm_common::Timestamp;
use klamm_wire::KafkaVersion;
use klamm_world::{FaultId, NodeRole, NodeState, World};

use super::acknowledged::AcknowledgedRecords;
use super::consumer::Consumer;
use super::producer::Producer;
use super::{LineIndex, Runner};
use crate::backend::Backend;
use crate::error::{ScenarioError, ScenarioErrors};
use crate::plan::Symbols;
use crate::plan::fragment::{self, Fragment, LiveState};
use crate::report::{Failure, State, TimelineEntry};
use crate::step::Step;

/// Maximum number of trace events per timeline entry. The latest are kept. A live cluster can
/// produce many between two steps.
const MAX_EVENTS: usize = 200;

/// A cluster, with the clients and faults that steps have declared in it.
pub struct Session<T> {
    pub(super) runner: Runner<T>,
    pub(super) names: Symbols,
}

impl<T: Backend> Session<T> {
    /// Starts a session on a running cluster. Times are relative to this moment.
    pub fn start(backend: T) -> Self {
        let mut session = Self { runner: Runner::new(backend), names: Symbols::default() };
        session.runner.is_live = true;
        session.runner.max_records = 0;
        session.restart();
        session
    }

    /// Starts a session on a cluster that has a history. Times are relative to `started_at`, and
    /// timeline entries show the last `max_records` records of each log.
    pub fn attach(backend: T, started_at: Timestamp, max_records: usize) -> Self {
        let mut session = Self::start(backend);
        session.runner.started_at = started_at;
        session.runner.max_records = max_records;
        session
    }

    pub(super) fn is_cancelled(&mut self) -> bool {
        let now = self.runner.backend.now();
        self.runner.backend.is_cancelled(now)
    }

    pub(super) fn restart(&mut self) {
        self.runner.started_at = self.runner.backend.now();
        self.runner.trace_before = self.runner.recorded();
        self.runner.traced = self.runner.trace_before;
    }

    /// Runs steps and returns a timeline entry for each, ending with the failed one if any fails.
    /// `name` identifies the script in error messages.
    ///
    /// # Errors
    ///
    /// Returns all errors in the script. In that case nothing was run.
    pub fn run_steps(&mut self, name: &str, text: &str) -> Result<Vec<TimelineEntry>, ScenarioErrors> {
        let fragment = fragment::plan(name, text, &self.names, self.live_state())?;
        Ok(self.execute(text, fragment))
    }

    fn execute(&mut self, text: &str, fragment: Fragment) -> Vec<TimelineEntry> {
        let mut entries = Vec::new();
        let lines = LineIndex::new(text);
        let mut lines_started = 0;
        'lines: for steps in &fragment.steps {
            lines_started += 1;
            for planned in steps {
                if self.is_cancelled() {
                    break 'lines;
                }
                let mut entry = self.runner.run_planned(&lines, planned);
                let failed = !entry.failures.is_empty();
                let dropped = entry.trace.len().saturating_sub(MAX_EVENTS);
                if dropped > 0 && self.runner.is_live {
                    entry.trace.drain(..dropped);
                    entry.client_results.push(format!("{dropped} earlier events omitted").into());
                }
                entries.push(entry);
                if failed {
                    break 'lines;
                }
            }
        }
        self.names = fragment.names_after(lines_started);
        entries
    }

    /// Like [`Session::run_steps`], but for fault steps only. Also returns the ids of the injected
    /// faults.
    ///
    /// # Errors
    ///
    /// Same as [`Session::run_steps`]. Also returns an error for a step that is not a fault.
    pub fn inject(
        &mut self,
        name: &str,
        text: &str,
    ) -> Result<(Vec<TimelineEntry>, Vec<FaultId>), ScenarioErrors> {
        let fragment = fragment::plan(name, text, &self.names, self.live_state())?;
        let non_faults = fragment.steps.iter().flatten().filter(|planned| {
            !matches!(
                planned.step,
                Step::Inject(_)
                    | Step::Link { .. }
                    | Step::Stop(_)
                    | Step::FailOver(_)
                    | Step::RollingRestart
                    | Step::RecreateTopic(_)
                    | Step::MoveGroupCoordinator(_)
                    | Step::MoveTransactionCoordinator(_)
                    | Step::Note(_)
            )
        });
        let diagnostic = |planned: &crate::plan::PlannedStep| {
            ScenarioError::new("this step does not inject a fault", planned.span, "not a fault").help(
                "use a fault step such as `fault`, `cut` or `disk`, or submit this line as an \
                     ordinary step",
            )
        };
        let diagnostics: Vec<_> = non_faults.map(diagnostic).collect();
        if !diagnostics.is_empty() {
            return Err(ScenarioErrors::new(name, text, diagnostics));
        }
        let before = self.runner.faults.len();
        let entries = self.execute(text, fragment);
        Ok((entries, self.runner.faults_from(before)))
    }

    /// Polls the clients between two scripts. Returns `false` if they have nothing pending.
    pub fn poll(&mut self) -> bool {
        let now = self.runner.backend.now();
        self.runner.tick(now);
        let producers =
            self.runner.producers.active().values().any(|producer| producer.next_deadline().is_some());
        producers
            || self.runner.consumers.active().values().any(|consumer| consumer.next_deadline().is_some())
    }

    /// Returns the time until the clients' next timer, but at most `limit`.
    pub fn time_to_next_timer(&self, limit: Duration) -> Duration {
        let now = self.runner.backend.now();
        let producers = self.runner.producers.active().values().filter_map(Producer::next_deadline);
        let deadlines =
            producers.chain(self.runner.consumers.active().values().filter_map(Consumer::next_deadline));
        deadlines.map(|at| at.since(now)).fold(limit, Duration::min)
    }

    /// Lets time pass without a timeline entry. The clients keep running.
    pub fn advance(&mut self, time: Duration) {
        self.runner.run_for(time);
    }

    /// Returns the cluster snapshot that the next timeline entry would show.
    pub fn state(&self) -> State {
        self.runner.snapshot()
    }

    /// Returns the time elapsed since the first step.
    pub fn elapsed(&self) -> Duration {
        self.runner.backend.now().since(self.runner.started_at)
    }

    /// Returns the backend.
    pub fn backend(&mut self) -> &mut T {
        &mut self.runner.backend
    }

    /// Returns a failure for each fault that has to fire and has not.
    pub fn unfired(&self) -> Vec<Failure> {
        self.runner.unfired()
    }

    /// Ends the session: heals its faults, closes its clients and releases their names. Returns a
    /// failure for each fault that had to fire but did not.
    pub fn end(&mut self) -> Vec<Failure> {
        let unfired = self.runner.unfired();
        self.runner.clear_faults();
        self.runner.end_shares();
        self.runner.end_members();
        self.runner.producers = super::Clients::new();
        self.runner.consumers = super::Clients::new();
        self.runner.acknowledged = AcknowledgedRecords::default();
        self.runner.backend.disconnect_all();
        self.names = Symbols::default();
        self.restart();
        unfired
    }

    /// Returns the current state of the cluster, for planning.
    fn live_state(&self) -> LiveState {
        let backend = &self.runner.backend;
        let nodes = backend.with_world(World::nodes).unwrap_or_default();
        let of = |role| nodes.iter().filter(move |node| node.role == role).map(|node| node.node).collect();
        let is_proxied = backend.is_proxied();
        let groups = backend.groups().into_iter();
        let faults = self.runner.named_faults();
        LiveState {
            release: backend
                .with_world(|world| world.settings().kafka_version)
                .unwrap_or(KafkaVersion::NEWEST),
            is_proxied,
            brokers: if is_proxied { backend.brokers().into_iter().collect() } else { of(NodeRole::Broker) },
            controllers: of(NodeRole::Controller),
            combined: backend.with_world(|world| world.settings().combined.clone()).unwrap_or_default(),
            down: nodes.iter().filter(|node| !node.up).map(|node| node.node).collect(),
            paused: nodes
                .iter()
                .filter(|node| node.state == NodeState::Paused)
                .map(|node| node.node)
                .collect(),
            topics: backend.topics().into_iter().map(|(name, count)| (name.to_string(), count)).collect(),
            groups: groups
                .map(|(name, status)| (name.to_string(), !status.group.members.is_empty()))
                .collect(),
            has_active_faults: backend
                .with_world(|world| world.armed_faults().next().is_some())
                .unwrap_or_else(|| self.runner.has_armed()),
            faults,
            elapsed: self.elapsed(),
        }
    }
}
