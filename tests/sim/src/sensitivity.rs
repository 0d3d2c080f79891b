//! Sensitivity testing of the invariant checker: every legacy behavior must violate its invariant.

use std::time::Duration;

use klamm_common::legacy_behavior::{LegacyBehavior, LegacyBehaviorInfo, LegacyBehaviors};
use klamm_common::{NodeId, Rng, Timestamp};
use klamm_sorted::DynSort as _;

use crate::fault_kind::FaultKind;
use crate::options::{PlanParams, Profile, SeedRange};
use crate::plan::{Action, Plan, PlannedFault};
use crate::run::{run, run_with_invariants};
use crate::shrink::{ShrinkResult, shrink_with_invariants};

/// The result of searching for a seed with which a legacy behavior violates an invariant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sensitivity {
    /// The legacy behavior.
    pub behavior: &'static LegacyBehaviorInfo,
    /// The seed that violated an invariant, which is the last one tried, or `None` if none did.
    pub failing_seed: Option<u64>,
    /// The shrunk plan, and the invariant that it violates.
    pub shrunk: Option<ShrinkResult>,
}

/// Returns the plan parameters for exposing a legacy behavior: the faults that it needs, and few
/// others.
pub(crate) fn plan_params(behavior: LegacyBehavior) -> PlanParams {
    use FaultKind::{Admin, Controller, Crash, Cut, Pause, Power, Slow, Stop};
    let info = behavior.info();
    let faults = match behavior {
        LegacyBehavior::Kip101Only => Some(vec![Admin, Slow, Stop]),
        LegacyBehavior::NoFetchFencing => Some(vec![Crash, Cut, Pause, Stop]),
        LegacyBehavior::NoBrokerEpoch => Some(vec![Power, Slow]),
        LegacyBehavior::Elr => Some(vec![Power, Stop, Crash]),
        LegacyBehavior::CheckQuorum | LegacyBehavior::Prevote => Some(vec![Controller, Cut]),
        _ => None,
    };
    let profile = match behavior {
        LegacyBehavior::Elr
        | LegacyBehavior::Kip101Only
        | LegacyBehavior::NoBrokerEpoch
        | LegacyBehavior::StrictMinIsr => Profile::Pair,
        _ => Profile::Small,
    };
    PlanParams {
        profile,
        faults,
        minutes: 2,
        legacy: LegacyBehaviors::NEWEST.with(behavior, !info.newest),
        ..PlanParams::default()
    }
}

/// Returns the plan for testing a legacy behavior with a seed. Two behaviors lose data only when
/// faults occur in quick succession, which is rare in a generated plan, so their plans are
/// adjusted.
fn plan(behavior: LegacyBehavior, seed: u64) -> Plan {
    let mut plan = Plan::from_seed(seed, &plan_params(behavior));
    match behavior {
        LegacyBehavior::Kip101Only => force_consecutive_elections(&mut plan),
        LegacyBehavior::NoBrokerEpoch => force_stale_fetches(&mut plan),
        _ => {}
    }
    plan
}

/// Adjusts a plan so that a follower lags through two consecutive elections: replication between
/// the brokers is delayed, and the preferred replica is elected and soon stopped.
fn force_consecutive_elections(plan: &mut Plan) {
    for planned in &mut plan.faults {
        let mut rng = stream(plan.options.seed, planned);
        match &mut planned.action {
            Action::Slow { from, to, by } => {
                (*from, *to) = between_brokers(*from);
                *by = Duration::from_secs(1 + rng.below(4));
            }
            Action::Stop(_) => planned.duration = Duration::from_millis(500 + rng.below(8_000)),
            action => *action = Action::Elect,
        }
    }
}

/// Adjusts a plan so that a fetch from a broker's previous incarnation arrives after the broker has
/// registered again. The fetch is delayed beyond the session timeout, while the broker loses power
/// and its unflushed data, and restarts immediately.
fn force_stale_fetches(plan: &mut Plan) {
    let config = &mut plan.options.config;
    config.insert("broker.session.timeout.ms".to_owned(), "3000".to_owned());
    config.insert("log.flush.interval.messages".to_owned(), i64::MAX.to_string());
    let mut slow: Option<(NodeId, Timestamp, u64)> = None;
    for planned in &mut plan.faults {
        let mut rng = stream(plan.options.seed, planned);
        match &mut planned.action {
            Action::Slow { from, to, by } => {
                let seconds = 4 + rng.below(8);
                (*from, *to) = between_brokers(*from);
                *by = Duration::from_secs(seconds);
                planned.duration = 3 * *by;
                slow = Some((*from, planned.at, seconds));
            }
            Action::PowerLoss(node) => {
                if let Some((from, at, seconds)) = slow.take() {
                    (*node, planned.at) = (from, at + Duration::from_millis(rng.below(seconds * 1_000)));
                }
                planned.duration = Duration::from_millis(200 + rng.below(2_000));
            }
            _ => {}
        }
    }
    plan.faults.dyn_sort_by_key(|planned| planned.at);
}

fn stream(seed: u64, planned: &PlannedFault) -> Rng {
    Rng::stream(seed, &format!("sim era decision {}", planned.id))
}

/// Returns the link between brokers 1 and 2 that starts at broker 1 if `from` is 1, and at broker 2
/// otherwise.
fn between_brokers(from: NodeId) -> (NodeId, NodeId) {
    if from == NodeId(1) { (NodeId(1), NodeId(2)) } else { (NodeId(2), NodeId(1)) }
}

/// Like [`sensitivity_in`], for the seeds from 1 to `seeds`.
pub fn sensitivity(behavior: LegacyBehavior, seeds: u64, max_runs: u32) -> Sensitivity {
    sensitivity_in(behavior, SeedRange { first: 1, last: seeds }, max_runs)
}

/// Runs the seeds in order with one legacy behavior, until a run violates an invariant that the
/// behavior is known to violate. Shrinks that plan in at most `max_runs` runs.
pub fn sensitivity_in(behavior: LegacyBehavior, seeds: SeedRange, max_runs: u32) -> Sensitivity {
    let info = behavior.info();
    for seed in seeds.first..=seeds.last {
        let plan = plan(behavior, seed);
        let outcome = run_with_invariants(&plan, info.breaks);
        if outcome.violated_invariant().is_some() {
            let shrunk = shrink_with_invariants(&plan, outcome, max_runs, info.breaks);
            return Sensitivity { behavior: info, failing_seed: Some(seed), shrunk: Some(shrunk) };
        }
    }
    Sensitivity { behavior: info, failing_seed: None, shrunk: None }
}

/// Runs one seed with a legacy behavior. Returns the id of the first violated invariant among those
/// that the behavior is known to violate.
pub fn first_violation(behavior: LegacyBehavior, seed: u64) -> Option<&'static str> {
    run_with_invariants(&plan(behavior, seed), behavior.info().breaks).violated_invariant()
}

/// Runs the same plan without the legacy behavior, and returns the id of the first violated
/// invariant, if any.
pub fn first_violation_without(behavior: LegacyBehavior, seed: u64) -> Option<&'static str> {
    let mut plan = plan(behavior, seed);
    plan.options.legacy = LegacyBehaviors::NEWEST;
    run(&plan).violated_invariant()
}
