//! Tests what one test on a shared cluster sees of the others.

use std::time::Duration;

use super::api::blocking::Cluster;
use super::api::{ErrorCode, TestResult, TopicSpec};
use super::builder;

fn values(cluster: &Cluster) -> Vec<String> {
    let records = cluster.wait_for_records("t", 0).unwrap();
    records.iter().map(|record| record.value_str().unwrap().to_owned()).collect()
}

#[test]
fn wait_omits_the_records_of_earlier_tests_but_not_those_of_a_fixture() -> TestResult {
    let shared = builder().topic("t", 1, 3).start_blocking()?;
    shared.produce("t", "fixture")?;
    shared.for_test().produce("t", "first")?;
    shared.produce("t", "between")?;

    let cluster = shared.for_test();
    let error = cluster.wait_for_records_for(Duration::ZERO, "t", 3).unwrap_err().to_string();
    assert!(error.contains("earlier tests") && !error.contains("first"), "{error}");
    cluster.produce("t", "second")?;
    assert_eq!(values(&cluster), ["fixture", "between", "second"]);
    cluster.include_earlier_tests();
    assert_eq!(values(&cluster), ["fixture", "first", "between", "second"]);
    drop(cluster);
    assert_eq!(values(&shared.for_test()), ["fixture", "between"]);
    Ok(())
}

#[test]
fn record_at_the_offset_of_an_earlier_tests_lost_record_is_visible() -> TestResult {
    let topic = TopicSpec::new("t", 1, 1).config("unclean.leader.election.enable", "true");
    let shared = builder().brokers(1).start_blocking()?;
    shared.create_topic_spec(topic)?;
    shared.for_test().produce_all("t", ["a", "b"])?;

    let cluster = shared.for_test();
    cluster.run("power-loss 1 survives=nothing")?;
    cluster.restore()?;
    assert_eq!(cluster.produce("t", "c")?.offset, 0);
    assert_eq!(values(&cluster), ["c"]);
    Ok(())
}

#[test]
fn end_of_a_test_heals_only_its_own_faults() -> TestResult {
    let shared = builder().topic("t", 1, 3).topic("u", 1, 3).start_blocking()?;
    let of_fixture = shared.reject_produce("u", ErrorCode::InvalidRecord)?;

    let cluster = shared.for_test();
    let own = shared.brokers_down()?;
    drop(cluster);
    assert!(of_fixture.is_armed() && !own.is_armed());
    assert_eq!(shared.partition("t", 0)?.isr.len(), 3);
    assert!(shared.produce("u", "a").is_err());
    Ok(())
}
