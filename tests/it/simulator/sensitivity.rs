//! Sensitivity tests of the checker: legacy behaviors must violate their invariants. The seeds here
//! were found by `cargo xtask sim --sensitivity`, which prints them as a table.

use klamm_common::legacy_behavior::LegacyBehavior;
use klamm_sim::{
    PlanFile, SeedRange, first_violation, first_violation_at_version, first_violation_without,
    run_with_invariants, sensitivity, sensitivity_in,
};

fn assert_detected(behavior: LegacyBehavior, seed: u64, invariant: &str) {
    assert_eq!(first_violation(behavior, seed), Some(invariant), "{behavior} with seed {seed}");
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn violation_is_shrunk_and_reproduced_from_its_file() {
    let behavior = LegacyBehavior::CheckQuorum;
    let shrunk = sensitivity(behavior, 5, 10).shrunk.unwrap();
    let violated = shrunk.outcome.violated_invariant();
    assert_eq!(violated, Some("K11"));
    let file = PlanFile { plan: shrunk.plan, breaks: violated.map(str::to_owned) };
    let again = PlanFile::parse(&file.render()).unwrap();
    assert_eq!(run_with_invariants(&again.plan, behavior.info().breaks).violated_invariant(), violated);
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn search_starts_at_first_seed_of_range() {
    let behavior = LegacyBehavior::CheckQuorum;
    let first = sensitivity(behavior, 20, 0).failing_seed.unwrap();
    let others = SeedRange { first: first + 1, last: first + 20 };
    let next = sensitivity_in(behavior, others, 0).failing_seed.unwrap();
    assert!(next > first, "seed {next} must be greater than {first}");
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn detects_truncation_to_high_watermark() {
    assert_detected(LegacyBehavior::TruncateToHw, 2, "S16");
    // This loss follows the election of a last known leader, which is exempt only if it lost power.
    assert_detected(LegacyBehavior::TruncateToHw, 1, "S2");
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn detects_log_divergence_after_consecutive_elections() {
    assert_detected(LegacyBehavior::Kip101Only, 3, "S1");
    assert_eq!(
        first_violation_without(LegacyBehavior::Kip101Only, 3),
        None,
        "the current behavior passes under the same faults"
    );
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn detects_end_offset_going_backwards() {
    assert_detected(LegacyBehavior::NoOffsetGuard, 39, "S9");
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn detects_follower_that_missed_an_election() {
    assert_detected(LegacyBehavior::NoFetchFencing, 11, "S19");
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn detects_commit_without_maximal_isr() {
    assert_detected(LegacyBehavior::NoMaximalIsr, 2, "S4");
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn detects_fenced_isr_members() {
    assert_detected(LegacyBehavior::NoIsrFencing, 3, "S15");
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn detects_isr_member_missing_committed_records() {
    assert_detected(LegacyBehavior::IsrExpandHwOnly, 35, "S3");
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn detects_isr_expansion_based_on_stale_broker_epoch() {
    assert_detected(LegacyBehavior::NoBrokerEpoch, 9, "S17");
    assert_eq!(
        first_violation_without(LegacyBehavior::NoBrokerEpoch, 9),
        None,
        "the current behavior passes under the same faults"
    );
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn detects_high_watermark_advancing_below_min_isr() {
    assert_detected(LegacyBehavior::StrictMinIsr, 1, "S10");
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn detects_last_isr_member_returning_without_its_records() {
    assert_detected(LegacyBehavior::Elr, 5, "S5");
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn detects_disruption_of_healthy_quorum_leader() {
    assert_detected(LegacyBehavior::Prevote, 3, "K11");
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn detects_records_outside_any_known_transaction() {
    assert_eq!(first_violation_at_version(0, 19), Some("T5"), "transaction.version 0");
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn detects_late_records_from_previous_transaction() {
    assert_eq!(first_violation_at_version(1, 30), Some("T10"), "transaction.version 1");
}
