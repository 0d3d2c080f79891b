//! A cluster with its clients, and the steps that have run on it.

use std::collections::BTreeSet;
use std::time::Duration;

use klamm_common::{NodeId, Timestamp, TopicPartition};
use klamm_diagnosis::explain::{Explain as _, Explanation, Fact, Question};
use klamm_scenario::backend::Backend as _;
use klamm_scenario::{IncrementalRunner, OpenOptions, ScenarioErrors, Session, SimulatedBackend};
use klamm_wire::StrBytes;
use klamm_world::{Command, Fault, NodeState, PartitionStatus, World};

pub(super) fn t0() -> TopicPartition {
    TopicPartition::new("t", 0)
}

pub(super) struct Play {
    session: Session<SimulatedBackend>,
    pub(super) script: String,
    /// The partition and the group whose predictions are checked.
    pub(super) subject: TopicPartition,
    pub(super) group: StrBytes,
    /// The `blocked` lines so far, and their facts.
    pub(super) blocked: Vec<String>,
    pub(super) blocked_facts: Vec<Fact>,
    /// The brokers that were in the ISR or the ELR of t-0 at a start, and have not recovered since.
    pub(super) started_as_eligible: BTreeSet<NodeId>,
}

impl Play {
    pub(super) fn new(header: &str) -> Self {
        let opened = IncrementalRunner::default().open("play", header, OpenOptions::default());
        let (session, _) = opened.unwrap_or_else(|error| panic!("{error}\n{header}"));
        Self::of(session.world(), header)
    }

    /// Continues with a copy of the world that a script has led to.
    pub(super) fn of(world: &World, script: &str) -> Self {
        // The studio's session captures every message, and copies every log after each step.
        let session = Session::start(SimulatedBackend::from_world(world.fork().unwrap()));
        Self {
            session,
            script: script.to_owned(),
            subject: t0(),
            group: "g".into(),
            blocked: Vec::new(),
            blocked_facts: Vec::new(),
            started_as_eligible: BTreeSet::new(),
        }
    }

    pub(super) fn fork(&self) -> Self {
        Self {
            session: self.session.fork().unwrap(),
            script: self.script.clone(),
            subject: self.subject.clone(),
            group: self.group.clone(),
            blocked: self.blocked.clone(),
            blocked_facts: self.blocked_facts.clone(),
            started_as_eligible: self.started_as_eligible.clone(),
        }
    }

    /// Runs steps, and returns `true` if all of them pass.
    pub(super) fn try_run(&mut self, steps: &str) -> Result<bool, ScenarioErrors> {
        let entries = self.session.run_steps("play", steps)?;
        self.script.extend([steps, "\n"]);
        let has_passed = entries.iter().all(|entry| entry.failures.is_empty());
        for entry in entries {
            for failure in &entry.failures {
                self.script += &format!("// line {} failed: {}\n", entry.line, failure.actual);
            }
            self.blocked.extend(entry.blocked);
            self.blocked_facts.extend(entry.blocked_facts);
        }
        Ok(has_passed)
    }

    /// Like [`Play::try_run`], for steps that are valid in the current state.
    pub(super) fn run(&mut self, steps: &str) -> bool {
        self.try_run(steps).unwrap_or_else(|errors| panic!("{}\n{}", errors.render(false), self.script))
    }

    pub(super) fn advance(&mut self, time: Duration) {
        self.session.advance(time);
    }

    pub(super) fn inspect<T>(&self, read: impl FnOnce(&World) -> T) -> T {
        read(self.session.world())
    }

    pub(super) fn now(&self) -> Timestamp {
        self.inspect(World::now)
    }

    pub(super) fn why(&self, question: &Question) -> Explanation {
        self.inspect(|world| world.why(question)).unwrap_or(Explanation { reasons: Vec::new() })
    }

    pub(super) fn partition(&self, at: &TopicPartition) -> Option<PartitionStatus> {
        self.inspect(|world| world.last_known_partition(at))
    }

    /// Heals the faults and starts the nodes that these facts name.
    pub(super) fn remove(&mut self, causes: &[Fact]) {
        let mut faults = self.inspect(World::faults);
        faults.retain(|fault| fault.armed && causes.contains(&Fact::Fault(fault.id)));
        // Healing another fault releases messages, which a disk that is still full would turn into
        // a halt.
        faults.sort_by_key(|fault| !matches!(fault.fault, Fault::Disk { .. } | Fault::DiskCapacity { .. }));
        for fault in faults {
            if self.inspect(|world| world.fault(fault.id).unwrap().armed) {
                self.session.backend().command(Command::Heal(fault.id));
            }
        }
        self.start(causes);
    }

    /// Starts the nodes that these facts name. One that is shutting down can start only later.
    pub(super) fn start(&mut self, causes: &[Fact]) {
        for cause in causes {
            if let Fact::NodeDown(node) = cause
                && !self.inspect(|world| world.is_up(*node))
            {
                self.session.backend().command(Command::Start(*node));
            }
        }
        // A node that fails to start would fail the next step, whether or not that needs it.
        self.session.backend().take_problems();
    }

    /// Returns the armed faults, and the nodes that are not ready.
    pub(super) fn everything(&self) -> Vec<Fact> {
        let faults = self.inspect(World::faults).into_iter().filter(|fault| fault.armed);
        let nodes = self.inspect(World::nodes).into_iter().filter(|node| node.state != NodeState::Up);
        faults.map(|fault| Fact::Fault(fault.id)).chain(nodes.map(|node| Fact::NodeDown(node.node))).collect()
    }
}
