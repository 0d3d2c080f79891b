//! Sessions: steps that are submitted one script at a time to a long-lived cluster, which other
//! clients may use too.

use std::time::Duration;

use klamm_node::Timestamp;
use klamm_wire::KafkaVersion;
use klamm_world::{FaultId, NodeRole, NodeState, World};

use super::{Runner, line_of};
use crate::error::{Mistake, Mistakes};
use crate::plan::Names;
use crate::plan::fragment::{self, Part, Present};
use crate::report::{Failure, Row, State};
use crate::step::Step;
use crate::theatre::Theatre;

/// Maximum number of trace events per timeline entry. The latest are kept. A live cluster can
/// produce many between two steps.
const EVENTS: usize = 200;

/// A cluster, with the clients and faults that steps have declared in it.
pub struct Session<T> {
    pub(super) runner: Runner<T>,
    pub(super) names: Names,
}

impl<T: Theatre> Session<T> {
    /// Starts a session on a running cluster. Times are relative to this moment.
    pub fn begin(stage: T) -> Self {
        let mut session = Self { runner: Runner::new(stage), names: Names::default() };
        session.runner.brief = true;
        session.runner.newest = 0;
        session.restart();
        session
    }

    /// Starts a session on a cluster that has a history. Times are relative to `started_at`, and
    /// timeline entries show the last `max_records` records of each log.
    pub fn take_over(stage: T, began: Timestamp, newest: usize) -> Self {
        let mut session = Self::begin(stage);
        session.runner.began = began;
        session.runner.newest = newest;
        session
    }

    fn restart(&mut self) {
        self.runner.began = self.runner.stage.now();
        self.runner.trace_before = self.runner.recorded();
        self.runner.traced = self.runner.trace_before;
    }

    /// Runs steps and returns a timeline entry for each, ending with the failed one if any fails.
    /// `name` identifies the script in error messages.
    ///
    /// # Errors
    ///
    /// Returns all errors in the script. In that case nothing was run.
    pub fn play(&mut self, name: &str, text: &str) -> Result<Vec<Row>, Mistakes> {
        let parts = fragment::plan(name, text, &self.names, &self.present())?;
        Ok(self.carry_out(text, parts))
    }

    fn carry_out(&mut self, text: &str, parts: Vec<Part>) -> Vec<Row> {
        let mut rows = Vec::new();
        for part in parts {
            self.names = part.names;
            for planned in &part.steps {
                let now = self.runner.stage.now();
                if self.runner.stage.is_over(now) {
                    return rows;
                }
                self.runner.line = line_of(text, planned);
                let failures = self.runner.step(&planned.step);
                let failed = !failures.is_empty();
                let mut row = self.runner.row(text, Some(planned), failures);
                let older = row.trace.len().saturating_sub(EVENTS);
                if older > 0 && self.runner.brief {
                    row.trace.drain(..older);
                    row.told.push(format!("{older} earlier events omitted"));
                }
                rows.push(row);
                if failed {
                    return rows;
                }
            }
        }
        rows
    }

    /// Like [`Session::play`], but for fault steps only. Also returns the ids of the injected
    /// faults.
    ///
    /// # Errors
    ///
    /// Same as [`Session::play`]. Also returns an error for a step that is not a fault.
    pub fn inject(&mut self, name: &str, text: &str) -> Result<(Vec<Row>, Vec<FaultId>), Mistakes> {
        let parts = fragment::plan(name, text, &self.names, &self.present())?;
        let harmless = parts.iter().flat_map(|part| &part.steps).filter(|planned| {
            !matches!(planned.step, Step::Inject(_) | Step::Link { .. } | Step::Stop(_) | Step::Note(_))
        });
        let mistake = |planned: &crate::plan::Planned| {
            Mistake::new("this step does not inject a fault", planned.span, "not a fault").help(
                "use a fault step such as `fault`, `cut` or `disk`, or submit this line as an \
                     ordinary step",
            )
        };
        let mistakes: Vec<_> = harmless.map(mistake).collect();
        if !mistakes.is_empty() {
            return Err(Mistakes::new(name, text, mistakes));
        }
        let before = self.runner.faults.len();
        let rows = self.carry_out(text, parts);
        Ok((rows, self.runner.faults_from(before)))
    }

    /// Polls the clients between two scripts. Returns `false` if they have nothing pending.
    pub fn go_on(&mut self) -> bool {
        let now = self.runner.stage.now();
        self.runner.tick(now);
        let producers = self.runner.producers.values().any(|producer| producer.next_deadline().is_some());
        producers || self.runner.consumers.values().any(|consumer| consumer.next_deadline().is_some())
    }

    /// Returns the cluster snapshot that the next timeline entry would show.
    pub fn state(&self) -> State {
        self.runner.look()
    }

    /// Returns the time elapsed since the first step.
    pub fn passed(&self) -> Duration {
        self.runner.stage.now().since(self.runner.began)
    }

    /// Returns the backend.
    pub fn stage(&mut self) -> &mut T {
        &mut self.runner.stage
    }

    /// Ends the session: heals its faults, closes its clients and releases their names. Returns a
    /// failure for each fault that had to fire but did not.
    pub fn end(&mut self) -> Vec<Failure> {
        let inert = self.runner.inert();
        self.runner.end_faults();
        self.runner.end_shares();
        self.runner.end_members();
        self.runner.producers.clear();
        self.runner.consumers.clear();
        self.runner.stage.hang_up();
        self.names = Names::default();
        self.restart();
        inert
    }

    /// Returns the current state of the cluster, for planning.
    fn present(&self) -> Present {
        let stage = &self.runner.stage;
        let nodes = stage.look(World::nodes).unwrap_or_default();
        let of = |role| nodes.iter().filter(move |node| node.role == role).map(|node| node.node).collect();
        let is_proxied = stage.is_proxied();
        let groups = stage.groups().into_iter();
        let faults = self.runner.named_faults();
        Present {
            release: stage.look(|world| world.settings().kafka_version).unwrap_or(KafkaVersion::NEWEST),
            is_proxied,
            brokers: if is_proxied { stage.brokers().into_iter().collect() } else { of(NodeRole::Broker) },
            controllers: of(NodeRole::Controller),
            down: nodes.iter().filter(|node| !node.up).map(|node| node.node).collect(),
            paused: nodes
                .iter()
                .filter(|node| node.state == NodeState::Paused)
                .map(|node| node.node)
                .collect(),
            topics: stage.topics().into_iter().map(|(name, count)| (name.to_string(), count)).collect(),
            groups: groups
                .map(|(name, status)| (name.to_string(), !status.group.members.is_empty()))
                .collect(),
            broken: match stage.look(|world| world.faults().iter().any(|fault| fault.armed)) {
                Some(broken) => broken,
                None => self.runner.has_armed(),
            },
            faults,
            passed: self.passed(),
        }
    }
}
