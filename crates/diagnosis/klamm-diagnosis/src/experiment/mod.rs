//! Experiments on copies of a cluster: what happens if nothing changes, and which repairs end a
//! block.
//!
//! An explanation states only what was observed. An experiment forks the world, and tries what the
//! question is about (`probe.rs`) in one fork after another (`trial.rs`). Its sentences report
//! those trials and name no cause, so they are also true where a race decides.

mod attempt;
mod probe;
mod sentences;
mod trial;

use std::time::Duration;

use klamm_common::NodeId;
use klamm_wire::StrBytes;
use klamm_world::{FaultId, NodeRole, NodeState, World};

use self::probe::Probe;
pub use self::trial::Trial;
use crate::explain::{Explain as _, Fact, Question, Reason, Scope};

/// The number of events after which an experiment stops dropping repairs.
const MAX_EVENTS: u64 = 120_000;
/// The time within which a success is not worth reporting, unless the explanation states a block.
const PROMPT: Duration = Duration::from_secs(1);
/// The `client.id` of a probe, unless the question is about a particular one.
const PROBE_CLIENT_ID: &str = "klamm-probe";

/// A change that a user can make to a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Repair {
    Heal(FaultId),
    /// A node that is shutting down is started once it has stopped.
    Start(NodeId),
}

/// An experiment that has its own copy of a world, so it can run outside a live cluster's lock.
#[derive(Debug)]
pub struct Experiment {
    world: World,
    probe: Probe,
    client_id: StrBytes,
    /// Whether the explanation states a block.
    is_blocked: bool,
}

/// The result of an [`Experiment`].
#[derive(Debug)]
pub struct Outcome {
    /// The trial without a repair.
    pub unchanged: Trial,
    /// If that has failed, the successful trial with the fewest repairs, or else the failed one
    /// with all of them. It is `None` if there is nothing to repair.
    pub repaired: Option<Trial>,
    /// The report of both trials.
    pub sentences: Vec<String>,
}

impl Experiment {
    /// Copies a world for an experiment on a question. A probe uses `client_id`, if it is given.
    ///
    /// Returns `None` if there is neither a block nor anything to repair, if the question has no
    /// probe, or if the world's disks are files.
    pub fn prepare(world: &World, question: &Question, client_id: Option<&str>) -> Option<Self> {
        let probe = Probe::of(world, question)?;
        let explanation = world.why_for(question, Scope { client_id, omits_history: true })?;
        let is_blocked = explanation.facts().any(|fact| *fact == Fact::Blocked);
        // A fault that has not fired yet is in no explanation, but can block the next request.
        let may_be_blocked = probe.is_prompt_when_healthy() && !possible_repairs(world).is_empty();
        if !is_blocked && !may_be_blocked {
            return None;
        }
        let client_id = StrBytes::from(client_id.unwrap_or(PROBE_CLIENT_ID).to_owned());
        Some(Self { world: world.fork().ok()?, probe, client_id, is_blocked })
    }

    /// Runs the trials. Returns `None` if the probe shows that there is nothing to report.
    pub fn run(self) -> Option<Outcome> {
        let unchanged = self.trial(Vec::new())?;
        let is_prompt = unchanged.duration.is_zero() || (!self.is_blocked && unchanged.duration < PROMPT);
        if unchanged.has_succeeded && is_prompt {
            return None;
        }
        let repaired = if unchanged.has_succeeded { None } else { self.find_repairs() };
        let sentences = sentences::report(&self.world, &self.probe, &unchanged, repaired.as_ref());
        Some(Outcome { unchanged, repaired, sentences })
    }

    /// Repairs everything, and then drops each repair without which the probe still succeeds.
    fn find_repairs(&self) -> Option<Trial> {
        let all = possible_repairs(&self.world);
        if all.is_empty() {
            return None;
        }
        let mut best = self.trial(all.clone())?;
        let mut events = best.events;
        // The starts are dropped first, because healing a fault can also start nodes.
        for dropped in all.iter().rev() {
            if !best.has_succeeded || best.repairs.len() == 1 || events >= MAX_EVENTS {
                break;
            }
            let others = best.repairs.iter().copied().filter(|repair| repair != dropped);
            let trial = self.trial(others.collect())?;
            events += trial.events;
            if trial.has_succeeded {
                best = trial;
            }
        }
        Some(best)
    }

    fn trial(&self, repairs: Vec<Repair>) -> Option<Trial> {
        Some(trial::run(self.world.fork().ok()?, &self.probe, &self.client_id, repairs))
    }
}

/// Runs an experiment, if there is one, and returns the sentences to add to its explanation.
pub fn reasons(experiment: Option<Experiment>) -> Vec<Reason> {
    let sentences = experiment.and_then(Experiment::run).into_iter().flat_map(|outcome| outcome.sentences);
    // The events of a copy are not in the cluster's trace.
    sentences.map(|sentence| Reason { sentence, events: Vec::new(), fact: None }).collect()
}

/// Returns a repair for each armed fault, and then for each node that is down or shutting down.
fn possible_repairs(world: &World) -> Vec<Repair> {
    let mut repairs = Vec::from_iter(world.armed_faults().map(|(id, _)| Repair::Heal(id)));
    for status in world.nodes() {
        let is_stopping = world.has_queued_stop(status.node)
            || (status.role == NodeRole::Broker && status.state == NodeState::NotReady);
        let has_own_process = world.settings().combined.broker_of(status.node).is_none();
        if (!status.up || is_stopping) && has_own_process {
            repairs.push(Repair::Start(status.node));
        }
    }
    repairs
}
