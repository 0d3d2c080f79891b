//! Sensitivity testing of the invariant checker: every legacy behavior must violate its invariant.

use std::time::Duration;

use klamm_node::era::{Era, EraInfo, Eras};
use klamm_node::{NodeId, Rng, Timestamp};

use crate::kind::FaultKind;
use crate::options::{Profile, Range, Wanted};
use crate::plan::{Decision, Plan, What};
use crate::run::{run, run_for};
use crate::shrink::{Shrunk, shrink_for};

/// The result of searching for a seed with which a legacy behavior violates an invariant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sensitivity {
    /// The legacy behavior.
    pub era: &'static EraInfo,
    /// The seed that violated an invariant, which is the last one tried, or `None` if none did.
    pub seeds: Option<u64>,
    /// The shrunk plan, and the invariant that it violates.
    pub shrunk: Option<Shrunk>,
}

/// Returns the plan parameters for exposing a legacy behavior: the faults that it needs, and few
/// others.
pub(crate) fn wanted(era: Era) -> Wanted {
    use FaultKind::{Admin, Controller, Crash, Cut, Pause, Power, Slow, Stop};
    let info = era.info();
    let faults = match era {
        Era::Kip101Only => Some(vec![Admin, Slow, Stop]),
        Era::NoFetchFencing => Some(vec![Crash, Cut, Pause, Stop]),
        Era::NoBrokerEpoch => Some(vec![Power, Slow]),
        Era::Elr => Some(vec![Power, Stop, Crash]),
        Era::CheckQuorum | Era::Prevote => Some(vec![Controller, Cut]),
        _ => None,
    };
    let profile = match era {
        Era::Elr | Era::Kip101Only | Era::NoBrokerEpoch | Era::StrictMinIsr => Profile::Pair,
        _ => Profile::Small,
    };
    Wanted { profile, faults, minutes: 2, eras: Eras::NEWEST.with(era, !info.newest), ..Wanted::default() }
}

/// Returns the plan for testing a legacy behavior with a seed. Two behaviors lose data only when
/// faults occur in quick succession, which is rare in a generated plan, so their plans are
/// adjusted.
fn plan(era: Era, seed: u64) -> Plan {
    let mut plan = Plan::draw(seed, &wanted(era));
    match era {
        Era::Kip101Only => close_elections(&mut plan),
        Era::NoBrokerEpoch => late_fetches(&mut plan),
        _ => {}
    }
    plan
}

/// Adjusts a plan so that a follower lags through two consecutive elections: replication between
/// the brokers is delayed, and the preferred replica is elected and soon stopped.
fn close_elections(plan: &mut Plan) {
    for decision in &mut plan.decisions {
        let mut rng = stream(plan.options.seed, decision);
        match &mut decision.what {
            What::Slow { from, to, by } => {
                (*from, *to) = between_brokers(*from);
                *by = Duration::from_secs(1 + rng.below(4));
            }
            What::Stop(_) => decision.lasts = Duration::from_millis(500 + rng.below(8_000)),
            what => *what = What::Elect,
        }
    }
}

/// Adjusts a plan so that a fetch from a broker's previous incarnation arrives after the broker has
/// registered again. The fetch is delayed beyond the session timeout, while the broker loses power
/// and its unflushed data, and restarts immediately.
fn late_fetches(plan: &mut Plan) {
    let config = &mut plan.options.config;
    config.insert("broker.session.timeout.ms".to_owned(), "3000".to_owned());
    config.insert("log.flush.interval.messages".to_owned(), i64::MAX.to_string());
    let mut slow: Option<(NodeId, Timestamp, u64)> = None;
    for decision in &mut plan.decisions {
        let mut rng = stream(plan.options.seed, decision);
        match &mut decision.what {
            What::Slow { from, to, by } => {
                let seconds = 4 + rng.below(8);
                (*from, *to) = between_brokers(*from);
                *by = Duration::from_secs(seconds);
                decision.lasts = 3 * *by;
                slow = Some((*from, decision.at, seconds));
            }
            What::Power(node) => {
                if let Some((from, at, seconds)) = slow.take() {
                    (*node, decision.at) = (from, at + Duration::from_millis(rng.below(seconds * 1_000)));
                }
                decision.lasts = Duration::from_millis(200 + rng.below(2_000));
            }
            _ => {}
        }
    }
    plan.decisions.sort_by_key(|decision| decision.at);
}

fn stream(seed: u64, decision: &Decision) -> Rng {
    Rng::stream(seed, &format!("sim era decision {}", decision.id))
}

/// Returns the link between brokers 1 and 2 that starts at broker 1 if `from` is 1, and at broker 2
/// otherwise.
fn between_brokers(from: NodeId) -> (NodeId, NodeId) {
    if from == NodeId(1) { (NodeId(1), NodeId(2)) } else { (NodeId(2), NodeId(1)) }
}

/// Like [`sensitivity_in`], for the seeds from 1 to `seeds`.
pub fn sensitivity(era: Era, seeds: u64, tries: u32) -> Sensitivity {
    sensitivity_in(era, Range { first: 1, last: seeds }, tries)
}

/// Runs the seeds in order with one legacy behavior, until a run violates an invariant that the
/// behavior is known to violate. Shrinks that plan in at most `max_runs` runs.
pub fn sensitivity_in(era: Era, seeds: Range, tries: u32) -> Sensitivity {
    let info = era.info();
    for seed in seeds.first..=seeds.last {
        let plan = plan(era, seed);
        let outcome = run_for(&plan, info.breaks);
        if outcome.broken().is_some() {
            let shrunk = shrink_for(&plan, outcome, tries, info.breaks);
            return Sensitivity { era: info, seeds: Some(seed), shrunk: Some(shrunk) };
        }
    }
    Sensitivity { era: info, seeds: None, shrunk: None }
}

/// Runs one seed with a legacy behavior. Returns the id of the first violated invariant among those
/// that the behavior is known to violate.
pub fn breaks(era: Era, seed: u64) -> Option<&'static str> {
    run_for(&plan(era, seed), era.info().breaks).broken()
}

/// Runs the same plan without the legacy behavior, and returns the id of the first violated
/// invariant, if any.
pub fn breaks_without(era: Era, seed: u64) -> Option<&'static str> {
    let mut plan = plan(era, seed);
    plan.options.eras = Eras::NEWEST;
    run(&plan).broken()
}
