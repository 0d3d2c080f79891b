//! Simulator tests: runs are deterministic, and violations are detected.

mod property;
mod sensitivity;

use std::time::Duration;

use klamm_node::{NodeId, Timestamp};
use klamm_sim::{Decision, FaultKind, Plan, Profile, Wanted, What, run, run_briefly};

#[test]
fn the_same_seed_gives_the_same_run() {
    for seed in [1, 2] {
        let plan = Plan::draw(seed, &Wanted { minutes: 1, ..Wanted::default() });
        let (first, second) = (run(&plan), run(&plan));
        assert_eq!((first.hash, first.events), (second.hash, second.events), "seed {seed}");
        assert_eq!(first, second, "seed {seed}");
    }
}

#[test]
fn nothing_is_wrong_with_the_default_profile() {
    for seed in 1..=4 {
        let outcome = run(&Plan::draw(seed, &Wanted { minutes: 1, ..Wanted::default() }));
        assert!(outcome.violations.is_empty(), "seed {seed}: {}", outcome.violations[0]);
        assert!(
            outcome.committed > 100 && !outcome.is_inert() && !outcome.cut_short,
            "seed {seed}: {} events",
            outcome.events
        );
    }
}

#[test]
fn nothing_is_wrong_with_changing_voters() {
    let mut changes = 0;
    // With the first seed, a voter change times out before it commits, in the second minute.
    for (seed, minutes) in [(1, 2), (2, 1), (3, 1), (4, 1)] {
        let plan = Plan::draw(seed, &Wanted { profile: Profile::Voters, minutes, ..Wanted::default() });
        changes += plan.decisions.iter().filter(|decision| matches!(decision.what, What::Voter(_))).count();
        let outcome = run(&plan);
        assert!(outcome.violations.is_empty(), "seed {seed}: {}", outcome.violations[0]);
    }
    assert!(changes > 8, "{changes}");
}

#[test]
fn a_run_that_commits_nothing_says_so() {
    let mut plan = Plan::draw(1, &Wanted { profile: Profile::Calm, minutes: 1, ..Wanted::default() });
    plan.options.producers.clear();
    let outcome = run(&plan);
    assert!(outcome.is_inert(), "{} committed, {:?}", outcome.committed, outcome.violations);
}

#[test]
fn leaving_a_decision_out_leaves_the_others_as_they_are() {
    let wanted =
        Wanted { faults: Some(vec![FaultKind::Crash]), profile: Profile::Small, ..Wanted::default() };
    let plan = Plan::draw(5, &wanted);
    let mut less = plan.clone();
    less.decisions.remove(0);
    assert!(less.decisions.len() > 2 && plan.decisions[1..] == less.decisions);
    assert!(run(&less).violations.is_empty());
}

/// A leader loses power and its unflushed data, and restarts before its session expires. Until it
/// has registered again, its metadata still shows it as the leader. If it served fetches then, its
/// follower would truncate committed records.
#[test]
fn a_leader_that_is_back_at_once_without_its_log_truncates_nobody() {
    let wanted = Wanted { profile: Profile::Replication, minutes: 1, ..Wanted::default() };
    let mut plan = Plan::draw(21, &wanted);
    plan.decisions.retain(|decision| matches!(decision.what, What::Power(_)));
    plan.decisions.truncate(1);
    let outcome = run(&plan);
    assert!(outcome.violations.is_empty(), "{}", outcome.violations[0]);
    assert!(outcome.trace.len() > 100);
}

#[test]
fn a_brief_run_ends_once_the_cluster_has_recovered() {
    let plan = Plan::draw(1, &Wanted { profile: Profile::Small, minutes: 1, ..Wanted::default() });
    let (brief, whole) = (run_briefly(&plan), run(&plan));
    assert!(brief.violations.is_empty(), "{}", brief.violations[0]);
    assert!((plan.options.duration..whole.simulated / 3).contains(&brief.simulated), "{:?}", brief.simulated);
    assert!(brief.committed > 100 && brief.events < whole.events, "{} events", brief.events);
}

#[test]
fn a_brief_run_waits_for_a_broker_that_was_down_until_the_end() {
    let wanted =
        Wanted { profile: Profile::Small, faults: Some(Vec::new()), minutes: 1, ..Wanted::default() };
    let mut plan = Plan::draw(1, &wanted);
    let calm = run_briefly(&plan);
    // The broker's registration is rejected until the session of its previous incarnation expires.
    plan.options.config.insert("broker.session.timeout.ms".to_owned(), "9000".to_owned());
    let at = Timestamp::ZERO + calm.simulated.saturating_sub(Duration::from_secs(2));
    plan.decisions.push(Decision {
        id: 0,
        at,
        what: What::Crash(NodeId(2)),
        lasts: Duration::from_secs(600),
    });
    let crashed = run_briefly(&plan);
    assert!(crashed.simulated > calm.simulated + Duration::from_secs(5), "{:?}", crashed.simulated);
}

#[test]
fn what_a_brief_run_finds_is_what_the_whole_run_finds() {
    let mut wanted = Wanted { profile: Profile::Small, minutes: 1, ..Wanted::default() };
    wanted.eras.set("no_maximal_isr").unwrap();
    let plan = Plan::draw(2, &wanted);
    let brief = run_briefly(&plan);
    assert!(brief.broken().is_some());
    assert_eq!(brief, run(&plan));
}
