//! Shrinks a failing plan: delta debugging over its faults, then its workload, then its partitions
//! and brokers.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_common::shrink::remove_chunks;

use crate::plan::{Action, Plan};
use crate::run::{Outcome, run_with_invariants};

/// The smallest plan found within the run limit that fails like the original.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShrinkResult {
    pub plan: Plan,
    /// The outcome of the shrunk plan.
    pub outcome: Outcome,
    /// The number of runs that shrinking took.
    pub runs: u32,
}

/// Shrinks a failing plan in at most `runs` runs. A smaller plan is kept if the same invariant is
/// the first to be violated.
pub fn shrink(plan: &Plan, outcome: Outcome, runs: u32) -> ShrinkResult {
    shrink_with_invariants(plan, outcome, runs, &[])
}

/// Like [`shrink`], but only a violation of one of `invariants` ends a run.
pub(crate) fn shrink_with_invariants(
    plan: &Plan,
    outcome: Outcome,
    runs: u32,
    invariants: &'static [&'static str],
) -> ShrinkResult {
    let best = ShrinkResult { plan: plan.clone(), outcome, runs: 0 };
    let mut shrinker = Shrinker { best, limit: runs, invariants };
    // Faults that start after the violation cannot matter.
    shrinker.drop_faults_after_violation();
    loop {
        let before = shrinker.best.plan.clone();
        shrinker.shrink_faults();
        shrinker.shrink_workload();
        shrinker.shrink_topology();
        shrinker.round_durations();
        if shrinker.best.plan == before || shrinker.best.runs >= shrinker.limit {
            return shrinker.best;
        }
    }
}

struct Shrinker {
    best: ShrinkResult,
    limit: u32,
    invariants: &'static [&'static str],
}

impl Shrinker {
    /// Runs a smaller plan, and keeps it if it violates the same invariant.
    fn try_plan(&mut self, plan: Plan) -> bool {
        if self.best.runs >= self.limit || plan == self.best.plan {
            return false;
        }
        self.best.runs += 1;
        let outcome = run_with_invariants(&plan, self.invariants);
        let same = outcome.violated_invariant().is_some()
            && outcome.violated_invariant() == self.best.outcome.violated_invariant();
        if same {
            (self.best.plan, self.best.outcome) = (plan, outcome);
        }
        same
    }

    fn with(&self, change: impl FnOnce(&mut Plan)) -> Plan {
        let mut plan = self.best.plan.clone();
        change(&mut plan);
        plan
    }

    fn drop_faults_after_violation(&mut self) {
        let Some(violation) = self.best.outcome.violations.first() else { return };
        let at = violation.at;
        let plan = self.with(|plan| plan.faults.retain(|planned| planned.at <= at));
        self.try_plan(plan);
    }

    fn shrink_faults(&mut self) {
        remove_chunks(self.best.plan.faults.len(), &mut |chunk| {
            let plan = self.with(|plan| drop(plan.faults.drain(chunk)));
            self.try_plan(plan).then_some(self.best.plan.faults.len())
        });
    }

    fn shrink_workload(&mut self) {
        for i in (0..self.best.plan.options.producers.len()).rev() {
            let plan = self.with(|plan| drop(plan.options.producers.remove(i)));
            self.try_plan(plan);
        }
        for i in (0..self.best.plan.options.transactional.len()).rev() {
            let plan = self.with(|plan| drop(plan.options.transactional.remove(i)));
            self.try_plan(plan);
        }
        for i in (0..self.best.plan.options.readers.len()).rev() {
            let plan = self.with(|plan| drop(plan.options.readers.remove(i)));
            self.try_plan(plan);
        }
        for i in (0..self.best.plan.options.consumers.len()).rev() {
            let plan = self.with(|plan| drop(plan.options.consumers.remove(i)));
            self.try_plan(plan);
        }
        for i in (0..self.best.plan.options.watchers.len()).rev() {
            let plan = self.with(|plan| drop(plan.options.watchers.remove(i)));
            self.try_plan(plan);
        }
        for i in (0..self.best.plan.options.members.len()).rev() {
            let plan = self.with(|plan| drop(plan.options.members.remove(i)));
            self.try_plan(plan);
        }
        for i in 0..self.best.plan.options.producers.len() {
            loop {
                let plan = self.with(|plan| {
                    let producer = &mut plan.options.producers[i];
                    producer.records = producer.records.div_ceil(4).max(1);
                });
                if !self.try_plan(plan) {
                    break;
                }
            }
            let plan = self.with(|plan| plan.options.producers[i].batch = 1);
            self.try_plan(plan);
        }
        for i in 0..self.best.plan.options.transactional.len() {
            self.shrink_transactions(i);
        }
    }

    /// Reduces the number and size of a producer's transactions.
    fn shrink_transactions(&mut self, i: usize) {
        loop {
            let plan = self.with(|plan| {
                let spec = &mut plan.options.transactional[i];
                spec.transactions = spec.transactions.div_ceil(4).max(1);
            });
            if !self.try_plan(plan) {
                break;
            }
        }
        let plan = self.with(|plan| plan.options.transactional[i].reads = None);
        self.try_plan(plan);
        let plan = self.with(|plan| {
            let spec = &mut plan.options.transactional[i];
            (spec.batches, spec.batch) = (1, 1);
        });
        self.try_plan(plan);
    }

    fn shrink_topology(&mut self) {
        for i in 0..self.best.plan.options.topics.len() {
            let plan = self.with(|plan| plan.options.topics[i].partitions = 1);
            self.try_plan(plan);
        }
        for i in (1..self.best.plan.options.topics.len()).rev() {
            let name = self.best.plan.options.topics[i].name.clone();
            let plan = self.with(|plan| {
                plan.options.topics.remove(i);
                plan.options.producers.retain(|producer| *producer.topic != *name);
                plan.options.transactional.retain(|spec| *spec.topic != *name);
                for spec in &mut plan.options.transactional {
                    spec.reads.take_if(|topic| **topic == *name);
                }
                plan.options.consumers.retain(|topic| *topic != name);
                plan.options.readers.retain(|topic| *topic != name);
                plan.options.watchers.retain(|watcher| *watcher.topic != *name);
                plan.options.members.retain(|member| member.topic != name);
            });
            self.try_plan(plan);
        }
        let limit =
            self.best.plan.options.topics.iter().map(|topic| i32::from(topic.replicas)).max().unwrap_or(1);
        while self.best.plan.options.brokers > limit.max(1) {
            let removed_broker = self.best.plan.options.brokers;
            let plan = self.with(|plan| {
                plan.options.brokers -= 1;
                plan.faults.retain(|planned| !involves_broker(&planned.action, removed_broker));
            });
            if !self.try_plan(plan) {
                break;
            }
        }
        let plan = self.with(|plan| {
            plan.options.link.latency = Duration::from_millis(1);
            plan.options.link.jitter = Duration::ZERO;
        });
        self.try_plan(plan);
    }

    /// Rounds fault durations to whole seconds, for readability.
    fn round_durations(&mut self) {
        for i in 0..self.best.plan.faults.len() {
            let plan = self.with(|plan| {
                let duration = &mut plan.faults[i].duration;
                *duration = Duration::from_secs(duration.as_secs().max(1));
            });
            self.try_plan(plan);
        }
    }
}

/// Whether an action involves the given broker.
fn involves_broker(action: &Action, broker: i32) -> bool {
    match action {
        Action::Crash(node) | Action::PowerLoss(node) | Action::Stop(node) | Action::Pause(node) => {
            node.0 == broker
        }
        Action::Skew(node, _)
        | Action::Disk(node, _)
        | Action::Isolate(node)
        | Action::Breakpoint(node, _) => node.0 == broker,
        Action::Request(request_fault) => request_fault.to == Some(NodeId(broker)),
        Action::Cut { from, to, .. } | Action::Slow { from, to, .. } => from.0 == broker || to.0 == broker,
        Action::Reassign { replicas, .. } => replicas.contains(&broker),
        _ => false,
    }
}
