//! A cluster with its clients, and the steps that have run on it.

use std::time::Duration;

use klamm_common::{Timestamp, TopicPartition};
use klamm_diagnosis::explain::{Explain as _, Explanation, Question};
use klamm_scenario::backend::Backend as _;
use klamm_scenario::{IncrementalRunner, OpenOptions, ScenarioErrors, Session, SimulatedBackend};
use klamm_world::{Command, PartitionStatus, World};

pub(super) fn t0() -> TopicPartition {
    TopicPartition::new("t", 0)
}

pub(super) struct Play {
    session: Session<SimulatedBackend>,
    pub(super) script: String,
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
        Self { session, script: script.to_owned() }
    }

    pub(super) fn fork(&self) -> Self {
        Self { session: self.session.fork().unwrap(), script: self.script.clone() }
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

    /// Heals all faults, and starts the nodes that are down.
    pub(super) fn repair(&mut self) {
        for fault in self.inspect(World::faults).into_iter().filter(|fault| fault.armed) {
            self.session.backend().command(Command::Heal(fault.id));
        }
        for node in self.inspect(World::nodes).into_iter().filter(|node| !node.up) {
            self.session.backend().command(Command::Start(node.node));
        }
        self.script += "// repaired\n";
    }
}
