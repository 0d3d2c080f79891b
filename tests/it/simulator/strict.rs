//! The `strict` profile and its repairs.

use klamm_common::config::repair;
use klamm_sim::{Plan, PlanParams, Profile, run_until_recovered};

fn plan(seed: u64, disabled_repairs: Vec<&'static str>) -> Plan {
    let params =
        PlanParams { profile: Profile::Strict, minutes: 1, disabled_repairs, ..PlanParams::default() };
    Plan::from_seed(seed, &params)
}

fn assert_fails_only_without(repair: &'static str, seed: u64, exemption: &str) {
    let repaired = run_until_recovered(&plan(seed, Vec::new()));
    assert!(repaired.violations.is_empty(), "{}", repaired.violations[0]);
    assert!(repaired.committed > 0 && repaired.losses.is_empty());
    let violations = run_until_recovered(&plan(seed, vec![repair])).violations;
    assert!(violations.iter().any(|violation| violation.to_string().contains(exemption)), "{violations:?}");
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn strict_plans_have_production_settings() {
    for seed in 1..=100 {
        let options = plan(seed, Vec::new()).options;
        assert!(
            options
                .topics
                .iter()
                .all(|topic| (topic.replicas, topic.min_isr, topic.unclean) == (3, 2, false))
        );
        assert!(options.producers.iter().all(|producer| producer.acks == -1));
        assert!(options.transactional.iter().all(|producer| producer.v2));
        assert!(!options.transactional.is_empty() && !options.members.is_empty(), "seed {seed}");
    }
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn discarded_isr_proposal_is_a_violation_without_its_repair() {
    assert_fails_only_without(repair::ISR_PROPOSAL.name(), 31, "DiscardedIsrProposal");
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn leading_before_registration_is_a_violation_without_its_repair() {
    assert_fails_only_without(repair::UNREGISTERED_LEADER.name(), 28, "UnregisteredLeaderEpoch");
}

/// Checks a seed that needs the timing of a cluster without three of the repairs.
fn assert_passes(seed: u64) {
    let mut plan = plan(
        seed,
        vec![repair::TRANSACTION_WRITE.name(), repair::OFFSET_FETCH.name(), repair::COMPACTED_EPOCH.name()],
    );
    plan.options.profile = Profile::Transactions;
    let outcome = run_until_recovered(&plan);
    assert!(outcome.violations.is_empty(), "{}", outcome.violations[0]);
    assert!(outcome.committed > 0 && !outcome.truncated);
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn member_may_commit_in_an_old_generation_that_a_new_coordinator_restored() {
    assert_passes(163);
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn member_of_a_group_that_cannot_be_written_does_not_stop_time() {
    assert_passes(1363);
}
