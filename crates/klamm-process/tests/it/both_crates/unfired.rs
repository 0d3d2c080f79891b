//! Tests which faults count as fired, and how the others fail their test.
#![expect(unnameable_test_items, reason = "the outer test calls the inner one")]

use std::error::Error;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;
use std::time::Duration;

use super::api::{ApiKey, ErrorCode, TestResult, blocking};
use super::builder;
use super::subprocess::{is_subprocess, run_again};

/// The variable with which Cargo lets a test find its source code.
const PACKAGE_DIR: (&str, &str) = ("CARGO_MANIFEST_DIR", env!("CARGO_MANIFEST_DIR"));

fn cluster() -> blocking::Cluster {
    builder().topic("t", 1, 3).config("log.cleanup.policy", "compact").start_blocking().unwrap()
}

/// Drops the cluster, and returns the failure that this causes.
fn failure(cluster: blocking::Cluster) -> String {
    *catch_unwind(AssertUnwindSafe(|| drop(cluster))).unwrap_err().downcast::<String>().unwrap()
}

#[test]
fn unfired_fault_fails_and_names_the_lenient_options() -> Result<(), Box<dyn Error>> {
    let cluster = cluster();
    let _optional = cluster.reject_produce("t", ErrorCode::InvalidRecord)?.may_not_fire();
    let _required = cluster.lose_ack("t")?;
    let failure = failure(cluster);
    for expected in ["1 fault never fired", "may_not_fire()", "faults_may_not_fire"] {
        assert!(failure.contains(expected), "{failure}");
    }
    Ok(())
}

#[test]
fn faults_must_fire_overrides_the_lenient_option() -> TestResult {
    let cluster = builder().topic("t", 1, 3).faults_may_not_fire().faults_must_fire().start_blocking()?;
    let _fault = cluster.lose_ack("t")?;
    assert!(failure(cluster).contains("1 fault never fired"));
    Ok(())
}

#[test]
fn lenient_option_accepts_an_unfired_fault() -> ExitCode {
    #[klamm_macros::test(builder = builder(), topic("t", 1, 3), faults_may_not_fire)]
    fn test(cluster: &blocking::Cluster) {
        assert_eq!(cluster.lose_ack("t").unwrap().fired(), 0);
    }
    test()
}

#[test]
fn error_of_another_type_is_not_hidden() -> Result<(), Box<dyn Error>> {
    if is_subprocess() {
        let cluster = cluster();
        let _fault = cluster.lose_ack("t")?;
        Err("no order arrived")?;
    }
    let run = run_again(&[PACKAGE_DIR], &[]);
    assert!(!run.passed);
    for expected in ["Error: \"no order arrived\"", "1 fault never fired"] {
        assert!(run.printed.contains(expected), "{}", run.printed);
    }
    Ok(())
}

#[test]
fn unfired_fault_fails_a_test_that_can_return_another_error() -> Result<(), Box<dyn Error>> {
    if is_subprocess() {
        let cluster = cluster();
        let _fault = cluster.lose_ack("t")?;
        return Ok(());
    }
    let run = run_again(&[PACKAGE_DIR], &[]);
    assert!(
        !run.passed && run.printed.contains("another_error FAILED: 1 fault never fired"),
        "{}",
        run.printed
    );
    Ok(())
}

#[test]
fn fetch_fault_matches_followers_only_if_it_names_them() -> TestResult {
    let cluster = cluster();
    let fetch = || cluster.faults().on(ApiKey::Fetch).topic("t").first(1);
    let consumers = fetch().error(ErrorCode::NotLeaderOrFollower)?;
    let any = fetch().from_any().error(ErrorCode::NotLeaderOrFollower)?;
    any.wait_until_fired_blocking(1, Duration::from_secs(30))?;
    assert_eq!(consumers.fired(), 0);
    cluster.run("producer p\nproduce p a key=k\nconsumer c\nassign c t-0\npoll c")?;
    assert_eq!(consumers.fired(), 1);
    Ok(())
}

#[test]
fn compaction_fires_only_if_there_is_something_to_compact() -> TestResult {
    let cluster = cluster();
    cluster.run("producer p\nproduce p a b key=k\ncompact t-0\ncompact t-0 may-not-fire=#true")?;
    cluster.faults().compact_now("t", 0)?;
    cluster.run("roll t-0\ncompact t-0")?;
    cluster.faults().compact_now("t", 0)?;
    let failure = failure(cluster);
    assert!(failure.starts_with("2 faults never fired"), "{failure}");
    assert_eq!(failure.matches("the log has only its active segment").count(), 2, "{failure}");
    Ok(())
}
