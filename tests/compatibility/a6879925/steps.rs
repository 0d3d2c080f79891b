//! The feature `scenarios` of the `klamm` crate.

use std::path::Path;
use std::time::Duration;

use klamm::{Cluster, Error, TestResult};

use crate::support::fixture;

/// Returns a future that borrows the cluster, but not the steps.
#[expect(dead_code, reason = "this function is compiled but never called")]
fn pin_async_steps(cluster: &Cluster, steps: String) -> impl Future<Output = [Result<(), Error>; 3]> + Send {
    let run = cluster.run(&steps);
    let expect = cluster.expect(&steps);
    let expect_within = cluster.expect_within(Duration::ZERO, &steps);
    async { [run.await, expect.await, expect_within.await] }
}

fn run_scenario(file: impl AsRef<Path>) -> Result<(), Error> {
    klamm::run_scenario(file)
}

#[test]
fn embedded_cluster_runs_steps() -> TestResult {
    let cluster = Cluster::builder().brokers(1).topic("orders", 1, 1).start_blocking()?;
    cluster.run("producer p")?;
    cluster.run("produce p a to=orders-0")?;
    cluster.expect_within(Duration::from_secs(60), "partition orders-0 high-watermark=1")?;
    cluster.expect("partition orders-0 leader=1")?;
    let _: Error = cluster.expect("partition orders-0 high-watermark=2").unwrap_err();
    Ok(())
}

#[test]
fn embedded_scenario_returns_its_result() {
    run_scenario(fixture("inputs/faults.kdl")).unwrap();
    run_scenario(fixture("inputs/fail.kdl")).unwrap_err();
}
