//! Tests the most common uses of the API.

use klamm_process::ErrorKind;
use std::time::Duration;

use klamm_process::{Error, NodeId};

use crate::local_binary;

#[test]
fn fail_over_returns_the_new_leader() -> Result<(), Error> {
    let cluster = local_binary::cluster().topic("orders", 1, 2).start_blocking()?;
    let replicas = cluster.partition("orders", 0)?.replicas;
    assert_eq!(cluster.fail_over("orders", 0)?, replicas[1]);
    assert!(!cluster.broker(replicas[0])?.is_up());
    assert_eq!(cluster.fail_over("orders", 0).unwrap_err().kind(), ErrorKind::Rejected);
    assert_eq!(cluster.fail_over("orders", 1).unwrap_err().kind(), ErrorKind::NotFound);
    Ok(())
}

#[test]
fn scenario_steps_and_expectations_run() -> Result<(), Error> {
    let cluster =
        local_binary::cluster().topic("t", 1, 3).config("min.insync.replicas", "2").start_blocking()?;
    cluster.run("producer p acks=all\nproduce p a b\nsettle")?;
    cluster.expect("log 1 \"a@0\" \"b@0\"\npartition t-0 isr=\"1,2,3\"")?;
    cluster.run("crash 3\nadvance 10s")?;
    cluster.expect_within(Duration::from_secs(30), "partition t-0 isr=\"1,2\"")?;
    assert!(!cluster.inspect(|world| world.is_up(NodeId(3))));
    Ok(())
}

#[test]
fn fast_mode_allows_short_heartbeat_intervals() -> Result<(), Error> {
    let step = "alter-config group=g consumer.heartbeat.interval.ms=200";
    assert!(local_binary::cluster().start_blocking()?.run(step).is_err());
    local_binary::cluster().fast().start_blocking()?.run(step).map(drop)
}
