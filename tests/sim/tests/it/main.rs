//! Simulator tests: runs are deterministic, and violations are detected.

#[expect(clippy::disallowed_methods, reason = "the command reads and writes files")]
mod command;
mod property;

use std::time::Duration;

use klamm_common::{NodeId, Timestamp};
use klamm_sim::{
    Action, FaultKind, Outcome, Plan, PlanParams, PlannedFault, Profile, run, run_until_recovered,
};

/// Runs a seed of the default profile, and checks that it commits records and violates nothing.
fn run_without_violations(seed: u64) -> Outcome {
    let outcome = run(&Plan::from_seed(seed, &PlanParams { minutes: 1, ..PlanParams::default() }));
    assert!(outcome.violations.is_empty(), "seed {seed}: {}", outcome.violations[0]);
    assert!(
        outcome.committed > 100 && !outcome.is_vacuous() && !outcome.truncated,
        "seed {seed}: {} events",
        outcome.events
    );
    outcome
}

#[test]
fn same_seed_gives_identical_runs() {
    for seed in [1, 2] {
        let (first, second) = (run_without_violations(seed), run_without_violations(seed));
        assert_eq!((first.hash, first.events), (second.hash, second.events), "seed {seed}");
        assert_eq!(first, second, "seed {seed}");
    }
}

/// `same_seed_gives_identical_runs` checks the first two seeds.
#[test]
#[ignore = "slow: simulates minutes of faults"]
fn default_profile_has_no_violations() {
    for seed in [3, 4] {
        run_without_violations(seed);
    }
}

#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn voters_profile_has_no_violations() {
    let mut changes = 0;
    // With the first seed, a voter change times out before it commits, in the second minute.
    for (seed, minutes) in [(1, 2), (2, 1), (3, 1), (4, 1)] {
        let plan =
            Plan::from_seed(seed, &PlanParams { profile: Profile::Voters, minutes, ..PlanParams::default() });
        changes += plan.faults.iter().filter(|planned| matches!(planned.action, Action::Voter(_))).count();
        let outcome = run(&plan);
        assert!(outcome.violations.is_empty(), "seed {seed}: {}", outcome.violations[0]);
    }
    assert!(changes > 8, "{changes}");
}

#[test]
fn run_without_committed_records_is_vacuous() {
    let mut plan =
        Plan::from_seed(1, &PlanParams { profile: Profile::Calm, minutes: 1, ..PlanParams::default() });
    plan.options.producers.clear();
    let outcome = run(&plan);
    assert!(outcome.is_vacuous(), "{} committed, {:?}", outcome.committed, outcome.violations);
}

#[test]
fn removing_a_fault_leaves_the_others_unchanged() {
    let params =
        PlanParams { faults: Some(vec![FaultKind::Crash]), profile: Profile::Small, ..PlanParams::default() };
    let plan = Plan::from_seed(5, &params);
    let mut less = plan.clone();
    less.faults.remove(0);
    assert!(less.faults.len() > 2 && plan.faults[1..] == less.faults);
    assert!(run(&less).violations.is_empty());
}

/// A leader loses power and its unflushed data, and restarts before its session expires. Until it
/// has registered again, its metadata still shows it as the leader. If it served fetches then, its
/// follower would truncate committed records.
#[test]
fn leader_restarting_with_lost_data_does_not_truncate_followers() {
    let params = PlanParams { profile: Profile::Replication, minutes: 1, ..PlanParams::default() };
    let mut plan = Plan::from_seed(21, &params);
    plan.faults.retain(|planned| matches!(planned.action, Action::PowerLoss(_)));
    plan.faults.truncate(1);
    let outcome = run(&plan);
    assert!(outcome.violations.is_empty(), "{}", outcome.violations[0]);
    assert!(outcome.trace.len() > 100);
}

#[test]
fn brief_run_ends_once_cluster_has_recovered() {
    let plan =
        Plan::from_seed(1, &PlanParams { profile: Profile::Small, minutes: 1, ..PlanParams::default() });
    let (brief, full) = (run_until_recovered(&plan), run(&plan));
    assert!(brief.violations.is_empty(), "{}", brief.violations[0]);
    assert!((plan.options.duration..full.simulated / 3).contains(&brief.simulated), "{:?}", brief.simulated);
    assert!(brief.committed > 100 && brief.events < full.events, "{} events", brief.events);
}

#[test]
fn brief_run_waits_for_broker_that_is_still_down() {
    let params =
        PlanParams { profile: Profile::Small, faults: Some(Vec::new()), minutes: 1, ..PlanParams::default() };
    let mut plan = Plan::from_seed(1, &params);
    let calm = run_until_recovered(&plan);
    // The broker's registration is rejected until the session of its previous incarnation expires.
    plan.options.config.insert("broker.session.timeout.ms".to_owned(), "9000".to_owned());
    let at = Timestamp::ZERO + calm.simulated.saturating_sub(Duration::from_secs(2));
    plan.faults.push(PlannedFault {
        id: 0,
        at,
        action: Action::Crash(NodeId(2)),
        duration: Duration::from_secs(600),
    });
    let crashed = run_until_recovered(&plan);
    assert!(crashed.simulated > calm.simulated + Duration::from_secs(5), "{:?}", crashed.simulated);
}

#[test]
fn brief_run_reports_same_violation_as_full_run() {
    let mut params = PlanParams { profile: Profile::Small, minutes: 1, ..PlanParams::default() };
    params.legacy.set("no_maximal_isr").unwrap();
    let plan = Plan::from_seed(2, &params);
    let brief = run_until_recovered(&plan);
    assert!(brief.violated_invariant().is_some());
    assert_eq!(brief, run(&plan));
}
