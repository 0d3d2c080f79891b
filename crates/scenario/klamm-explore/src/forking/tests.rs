//! Tests with a model suite that behaves differently in a fork.

use crate::Options;
use crate::tests::{Context, assert_result, only_a, run_with_forks, writes};

const STOPPED: &str = "klamm stopped forking pytest";

fn explore(fails: impl Fn(&Context<'_>) -> bool + Sync) -> (u8, String) {
    run_with_forks(Options::default(), true, |run| only_a(run, fails(run)))
}

#[test]
fn failure_that_occurs_only_in_a_fork_does_not_count() {
    let result = explore(|run| run.is_forked && !run.token.is_empty());
    assert_result(result, 0, &["PASSED under 2 faults", STOPPED, "SendError"]);
}

#[test]
fn test_that_fails_or_skips_in_a_fork_without_faults_still_runs_alone() {
    for failure in ["FileNotFoundError", "skip"] {
        let result = run_with_forks(Options::default(), true, |run| {
            assert!(run.token.is_empty() || run.scope == run.test);
            (writes(run.test), (run.is_forked && run.test == "b").then_some(failure))
        });
        assert_result(result, 0, &["PASSED under 6 faults", "b failed without faults only in a fork"]);
    }
}

#[test]
fn fault_that_passed_in_a_fork_is_tried_again_after_a_disagreement() {
    for hidden in ["lose-response", "retriable-error"] {
        let result = explore(|run| !run.token.is_empty() && run.token.starts_with(hidden) != run.is_forked);
        assert_result(result, 1, &["FAILED under 1 of 2 faults", &format!("error {hidden}@"), STOPPED]);
    }
}

#[test]
fn confirmed_failure_survives_a_disagreement() {
    for real in ["lose-response", "retriable-error"] {
        let result = explore(|run| run.token.starts_with(real) || (run.is_forked && !run.token.is_empty()));
        assert_result(result, 1, &["FAILED under 1 of 2 faults", &format!("error {real}@"), STOPPED]);
    }
}

#[test]
fn intermittent_failure_is_not_blamed_on_the_fork() {
    let (code, text) = explore(|run| run.token.starts_with("lose") && run.repetition % 3 == 0);
    assert!(code == 1 && !text.contains(STOPPED), "{text}");
}
