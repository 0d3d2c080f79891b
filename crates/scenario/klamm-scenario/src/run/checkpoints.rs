//! Copies of runs in progress, from which any script with the same first steps can resume.

use std::rc::Rc;

use klamm_world::World;

use super::{LineIndex, Options, Runner, Session, SimulatedBackend};
use crate::backend::Backend as _;
use crate::plan::Run;

/// The maximum number of checkpoints.
const MAX_CHECKPOINTS: usize = 64;
/// The maximum number of trace events and records in all checkpoints, which bounds their memory.
const MAX_SIZE: u64 = 400_000;
/// The number of checkpoints that are kept whatever their size: before and after the latest step.
const MIN_CHECKPOINTS: usize = 2;

/// One run of a script, with everything that determines its timeline entries.
pub(super) struct ScriptRun {
    pub(super) run: Run,
    pub(super) options: Options,
    /// The line number of each step.
    lines: Vec<usize>,
}

impl ScriptRun {
    pub(super) fn new(text: &str, run: Run, options: Options) -> Self {
        let index = LineIndex::new(text);
        let lines = run.steps.iter().map(|step| index.line_of(step)).collect();
        Self { run, options, lines }
    }

    /// Returns the number of steps with which both runs start, or `None` if their clusters differ.
    pub(super) fn common_steps(&self, other: &Self) -> Option<usize> {
        // The application is simulated by one of the steps.
        let Run { version, variant, cluster, topics, users, steps, application: _ } = &self.run;
        let is_same_cluster = self.options == other.options
            && *version == other.run.version
            && *variant == other.run.variant
            && *cluster == other.run.cluster
            && *topics == other.run.topics
            && *users == other.run.users;
        let is_same_step =
            |at: &usize| other.run.steps.get(*at) == steps.get(*at) && other.lines[*at] == self.lines[*at];
        is_same_cluster.then(|| (0..steps.len()).take_while(is_same_step).count())
    }
}

/// A run whose first steps have passed.
pub(super) struct PausedRun {
    pub(super) runner: Runner<SimulatedBackend>,
    /// The number of steps that have run.
    pub(super) steps: usize,
}

struct Checkpoint {
    script: Rc<ScriptRun>,
    paused: PausedRun,
    /// The number of trace events and records.
    size: u64,
}

/// The checkpoints of recent runs, with the least recently used first.
#[derive(Default)]
pub(super) struct Checkpoints(Vec<Checkpoint>);

impl Checkpoints {
    /// Returns a copy of the script's latest checkpoint that has run at most `max_steps` steps. All
    /// checkpoints of the script count as used, because the user can return to any of its steps.
    pub(super) fn restore(&mut self, script: &Rc<ScriptRun>, max_steps: usize) -> Option<PausedRun> {
        for checkpoint in &mut self.0 {
            if checkpoint.script.common_steps(script) >= Some(checkpoint.paused.steps) {
                checkpoint.script = Rc::clone(script);
            }
        }
        self.0.sort_by_key(|checkpoint| checkpoint.steps_of(script));
        let is_usable =
            |checkpoint: &&Checkpoint| checkpoint.steps_of(script).is_some_and(|steps| steps <= max_steps);
        self.0.iter().rfind(is_usable)?.paused.fork()
    }

    /// Saves a copy of a run that started with [`Checkpoints::restore`].
    pub(super) fn save(&mut self, script: &Rc<ScriptRun>, paused: &PausedRun) {
        if self.0.iter().any(|checkpoint| checkpoint.steps_of(script) == Some(paused.steps)) {
            return;
        }
        let Some(paused) = paused.fork() else { return };
        self.0.push(Checkpoint { script: Rc::clone(script), size: paused.size(), paused });
        while self.is_full() {
            self.0.remove(0);
        }
    }

    fn is_full(&self) -> bool {
        let size: u64 = self.0.iter().map(|checkpoint| checkpoint.size).sum();
        self.0.len() > MAX_CHECKPOINTS || (self.0.len() > MIN_CHECKPOINTS && size > MAX_SIZE)
    }
}

impl Checkpoint {
    /// Returns the number of steps that have run, if this checkpoint belongs to the script.
    fn steps_of(&self, script: &Rc<ScriptRun>) -> Option<usize> {
        Rc::ptr_eq(&self.script, script).then_some(self.paused.steps)
    }
}

impl Runner<SimulatedBackend> {
    /// Returns an independent copy, or `None` if the world's disks are files.
    fn fork(&self) -> Option<Self> {
        Some(Self {
            supplied: std::sync::Arc::clone(&self.supplied),
            fetched_topics: self.fetched_topics.clone(),
            earlier_records: self.earlier_records.clone(),
            backend: self.backend.clone_onto(self.backend.fork()?),
            started_at: self.started_at,
            trace_before: self.trace_before,
            traced: self.traced,
            producers: self.producers.clone(),
            consumers: self.consumers.clone(),
            next_client: self.next_client,
            client_results: self.client_results.clone(),
            acknowledged: self.acknowledged.clone(),
            blocked: self.blocked.clone(),
            faults: self.faults.clone(),
            failed_lookups: self.failed_lookups,
            lookups_in_step: self.lookups_in_step,
            line: self.line,
            skipped: self.skipped,
            members: self.members.clone(),
            share: self.share.clone(),
            is_live: self.is_live,
            max_records: self.max_records,
            states: self.states,
            experiments: self.experiments,
            final_errors: self.final_errors.clone(),
            tracked: self.tracked.clone(),
            progress: std::sync::Arc::default(),
            changes: self.changes.clone(),
        })
    }
}

impl Session<SimulatedBackend> {
    /// Returns an independent copy with the same clients, or `None` if the world's disks are files.
    pub fn fork(&self) -> Option<Self> {
        Some(Self { runner: self.runner.fork()?, names: self.names.clone() })
    }

    /// Returns the session's world.
    pub fn world(&self) -> &World {
        self.runner.backend.world()
    }
}

impl PausedRun {
    fn fork(&self) -> Option<Self> {
        Some(Self { runner: self.runner.fork()?, steps: self.steps })
    }

    fn size(&self) -> u64 {
        let mut size = self.runner.recorded();
        for at in self.runner.partitions() {
            let Some(status) = self.runner.backend.partition(&at.topic, at.partition) else { continue };
            size += status.logs.values().map(|log| log.log_end.unsigned_abs()).sum::<u64>();
        }
        size
    }
}
