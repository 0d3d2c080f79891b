//! The `#[klamm::test]` attribute, with each of its options and parameter types.
//!
//! The workspace does not enable the `macros` feature, so these tests import the attribute from
//! the crate that `klamm` and `klamm-process` re-export it from.

use std::process::Command;
use std::sync::Arc;

use klamm::{Cluster, TestResult, blocking};
use serde_json::Value;

use crate::support::{repository, succeed};

#[test]
fn both_crates_keep_the_features_of_the_attribute() {
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.args(["metadata", "--no-deps", "--format-version=1"]).current_dir(repository(""));
    let metadata: Value = serde_json::from_str(&succeed(&mut cargo)).unwrap();
    let packages = metadata["packages"].as_array().unwrap();
    for name in ["klamm", "klamm-process"] {
        let package = packages.iter().find(|package| package["name"] == name).unwrap();
        for feature in ["macros", "virtual-time"] {
            assert!(package["features"][feature].is_array(), "{name} lacks the feature {feature}");
        }
    }
}

#[klamm_macros::test(
    brokers = 2,
    controllers = 1,
    kafka_version = "3.9",
    seed = 7,
    topic("orders", 2, 2),
    topic("payments", 1, 1),
    config("auto.create.topics.enable", "false"),
    fast,
    timeout = "2m"
)]
async fn options_are_applied_to_the_builder(cluster: &Cluster) -> TestResult {
    assert_eq!(cluster.brokers().len(), 2);
    assert_eq!(cluster.seed(), 7);
    assert_eq!(cluster.topics()?, ["orders", "payments"]);
    cluster.delete_topic("payments").await?;
    assert_eq!(cluster.topics()?, ["orders"]);
    Ok(())
}

#[klamm_macros::test(builder = Cluster::builder().broker_ids([11, 25, 27]), combined)]
fn synchronous_test_gets_a_blocking_cluster(cluster: &blocking::Cluster) {
    cluster.expect("broker 11 25 27 up=#true; controller 102 up=#true").unwrap();
}

#[klamm_macros::test(brokers = 1, topic("orders", 1, 1), flavor = "multi_thread", worker_threads = 2)]
async fn cluster_moves_into_a_task(cluster: Arc<Cluster>) -> Result<(), Box<dyn std::error::Error>> {
    let produced = tokio::spawn(async move { cluster.produce("orders", "book").await }).await??;
    assert_eq!(produced.offset, 0);
    Ok(())
}

#[klamm_macros::test(brokers = 1, topic("orders", 1, 1), virtual_time)]
async fn test_runs_in_virtual_time(cluster: &Cluster) -> TestResult {
    assert_eq!(cluster.produce("orders", "book").await?.offset, 0);
    Ok(())
}

#[klamm_macros::test(builder = Cluster::builder().report(false), brokers = 1, faults_must_fire)]
#[should_panic(expected = "no order arrived")]
fn should_panic_accepts_the_expected_panic(_: &blocking::Cluster) {
    panic!("no order arrived");
}

/// Compiles tests of `klamm-process`. They cannot run, because `KLAMM` is not set in this process.
#[expect(dead_code, unnameable_test_items, reason = "these tests are compiled but never run")]
fn pin_process_cluster() {
    #[klamm_macros::test(
        brokers = 3,
        controllers = 3,
        kafka_version = "3.9",
        seed = 7,
        topic("orders", 2, 2),
        config("auto.create.topics.enable", "false"),
        combined,
        fast,
        faults_must_fire,
        schema_registry,
        virtual_time,
        flavor = "current_thread"
    )]
    async fn asynchronous(_: &klamm_process::Cluster) {}

    #[klamm_macros::test(builder = klamm_process::Cluster::builder(), timeout = "500ms")]
    fn synchronous(_: Arc<klamm_process::blocking::Cluster>) {}
}
