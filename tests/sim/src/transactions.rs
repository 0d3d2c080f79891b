//! Generation and formatting of transactional producers, and sensitivity tests for
//! `transaction.version`.

use std::fmt::Write as _;
use std::time::Duration;

use klamm_common::{NodeId, Rng};
use klamm_sorted::SortedMap;
use klamm_wire::ApiKey;
use klamm_world::TransactionalSpec;

use crate::options::{PlanParams, SeedRange, Topic};
use crate::plan::{Action, Plan};
use crate::request::{RequestEffect, RequestFaultSpec};
use crate::run::run_with_invariants;
use crate::shrink::{ShrinkResult, shrink_with_invariants};
use crate::{FaultKind, Profile};

/// The Produce delay that exposes the weaknesses of an older `transaction.version`. The records
/// arrive after the next transaction has started.
const PRODUCE_DELAY: Duration = Duration::from_millis(300);

/// Generates the transactional producers of a run, with one or two transactional ids. An id often
/// has two producers that fence each other, and the second id often consumes what the first
/// produces.
pub(crate) fn random_producers(
    rng: &mut Rng,
    params: &PlanParams,
    topics: &[Topic],
) -> Vec<TransactionalSpec> {
    let ids = 1 + rng.below(2);
    let mut producers = Vec::new();
    for i in 0..ids {
        let topic = &topics[(i as usize) % topics.len()];
        let other = topics.iter().find(|other| other.name != topic.name);
        let reads = other.filter(|_| rng.chance(0.7)).map(|other| other.name.clone().into());
        let instances = if rng.chance(0.4) { 2 } else { 1 };
        let interval = Duration::from_millis([10, 50, 200, 1_000][rng.below(4) as usize]);
        let span = Duration::from_secs(params.minutes * 60).as_millis() / interval.as_millis().max(1);
        let spec = TransactionalSpec {
            id: format!("id-{i}").into(),
            topic: topic.name.clone().into(),
            reads,
            timeout: Duration::from_secs([3, 8, 15][rng.below(3) as usize]),
            transactions: u64::try_from(span).unwrap_or(u64::MAX).min(1_500),
            batches: 1 + rng.below(4) as u32,
            batch: 1 + rng.below(4) as u32,
            interval,
            aborts: [0, 20, 50][rng.below(3) as usize],
            rest: Duration::from_millis([500, 4_000, 12_000][rng.below(3) as usize]),
            v2: rng.chance(0.6) && params.transaction_version >= 2,
            hasty: false,
        };
        for _ in 0..instances {
            // Continuing while batches are in flight is safe only if each transaction has its own
            // epoch.
            let hasty = rng.chance(0.3) && spec.v2 || params.transaction_version < 2;
            producers.push(TransactionalSpec { hasty, ..spec.clone() });
        }
    }
    producers
}

/// Sets the broker configs for a run with transactions.
pub(crate) fn configure(
    rng: &mut Rng,
    params: &PlanParams,
    brokers: i32,
    config: &mut SortedMap<String, String>,
) {
    let replicas = brokers.min(3);
    let mut set = |key: &str, value: i32| config.insert(key.to_owned(), value.to_string());
    set("transaction.state.log.num.partitions", 2);
    set("transaction.state.log.replication.factor", replicas);
    set("transaction.state.log.min.isr", (1 + rng.below(2) as i32).min(replicas));
    let sweep = [1_000, 10_000][rng.below(2) as usize];
    set("transaction.abort.timed.out.transaction.cleanup.interval.ms", sweep);
    if params.transaction_version == 0 {
        config.insert("transaction.partition.verification.enable".to_owned(), false.to_string());
    }
}

/// Formats a producer as a line of a plan file.
pub(crate) fn render(spec: &TransactionalSpec) -> String {
    let mut line = format!("transactional {:?} {:?}", spec.id.to_string(), spec.topic.to_string());
    if let Some(reads) = &spec.reads {
        let _ = write!(line, " reads={:?}", reads.to_string());
    }
    let _ = write!(
        line,
        " timeout-ms={} transactions={} batches={} batch={} interval-us={} aborts={} rest-ms={} v2=#{} hasty=#{}",
        spec.timeout.as_millis(),
        spec.transactions,
        spec.batches,
        spec.batch,
        spec.interval.as_micros(),
        spec.aborts,
        spec.rest.as_millis(),
        spec.v2,
        spec.hasty
    );
    line
}

/// Formats a producer for display.
pub(crate) fn describe(spec: &TransactionalSpec) -> String {
    let reads = spec.reads.as_ref().map(|topic| format!(", consuming {topic}")).unwrap_or_default();
    format!(
        "transactional producer {} to {}{reads}: {} transactions of {}×{}, one every {:?}, {}% \
         aborted, timeout {:?}, backoff after fencing {:?}{}{}",
        spec.id,
        spec.topic,
        spec.transactions,
        spec.batches,
        spec.batch,
        spec.interval,
        spec.aborts,
        spec.timeout,
        spec.rest,
        if spec.v2 { "" } else { ", transaction.version 1" },
        if spec.hasty { ", aborts without flushing" } else { "" }
    )
}

/// Returns the invariants that an older `transaction.version` is known to violate.
pub const fn invariants_violated_by_version(version: u8) -> &'static [&'static str] {
    match version {
        0 => &["T5"],
        1 => &["T10"],
        _ => &[],
    }
}

/// Returns a plan that exposes the weaknesses of a `transaction.version`: delayed Produce requests,
/// and few other faults.
fn plan_for_version(version: u8, seed: u64) -> Plan {
    let faults = Some(vec![FaultKind::Request, FaultKind::Slow, FaultKind::Pause]);
    let params = PlanParams {
        profile: Profile::Transactions,
        faults,
        minutes: 1,
        transaction_version: version,
        ..PlanParams::default()
    };
    let mut plan = Plan::from_seed(seed, &params);
    for planned in &mut plan.faults {
        if let Action::Request(request_fault) = &mut planned.action {
            let to = request_fault.to.unwrap_or(NodeId(1));
            *request_fault = RequestFaultSpec {
                api: ApiKey::Produce,
                to: Some(to),
                action: RequestEffect::Delay(PRODUCE_DELAY),
                ..*request_fault
            };
        }
    }
    plan
}

/// Runs one seed at a `transaction.version`. Returns the id of the first violated invariant among
/// those that the version is known to violate.
pub fn first_violation_at_version(version: u8, seed: u64) -> Option<&'static str> {
    run_with_invariants(&plan_for_version(version, seed), invariants_violated_by_version(version))
        .violated_invariant()
}

/// Runs the seeds in order at a `transaction.version`, until a run violates an invariant that the
/// version is known to violate. Returns that seed and its plan, shrunk in at most `max_runs` runs.
pub fn version_sensitivity_in(version: u8, seeds: SeedRange, max_runs: u32) -> Option<(u64, ShrinkResult)> {
    let invariants = invariants_violated_by_version(version);
    (seeds.first..=seeds.last).find_map(|seed| {
        let plan = plan_for_version(version, seed);
        let outcome = run_with_invariants(&plan, invariants);
        outcome.violated_invariant()?;
        Some((seed, shrink_with_invariants(&plan, outcome, max_runs, invariants)))
    })
}
