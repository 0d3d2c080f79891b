//! Tests the most common uses of the API.

use std::time::Duration;

use klamm_process::{Error, NodeId};

use crate::local_binary;

#[test]
fn leader_crash_fails_over_and_recovers() -> Result<(), Error> {
    let cluster = local_binary::cluster().topic("orders", 6, 3).start_blocking()?;
    assert_eq!(cluster.bootstrap_servers().split(',').count(), 3);
    let leader = cluster.partition("orders", 0)?.leader.expect("a new topic has leaders");
    cluster.broker(leader)?.crash()?;
    assert!(!cluster.broker(leader)?.is_up());
    cluster.clock().advance(Duration::from_secs(10));
    let next = cluster.wait_for_new_leader("orders", 0, leader)?;
    assert_ne!(next, leader);
    cluster.broker(leader)?.restart()?;
    cluster.clock().advance(Duration::from_secs(10));
    cluster.wait_until(|world| world.partition("orders", 0).is_some_and(|it| it.is_settled()))
}

#[test]
fn fail_over_returns_the_new_leader() -> Result<(), Error> {
    let cluster = local_binary::cluster().topic("orders", 1, 2).start_blocking()?;
    let replicas = cluster.partition("orders", 0)?.replicas;
    assert_eq!(cluster.fail_over("orders", 0)?, replicas[1]);
    assert!(!cluster.broker(replicas[0])?.is_up());
    assert_eq!(cluster.fail_over("orders", 0).unwrap_err().name(), "IMPOSSIBLE");
    assert!(matches!(cluster.fail_over("orders", 1), Err(Error::NoPartition { .. })));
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
fn clock_can_be_paused_advanced_and_scaled() -> Result<(), Error> {
    let cluster = local_binary::cluster().brokers(1).start_blocking()?;
    let clock = cluster.clock();
    clock.pause();
    let before = clock.elapsed();
    clock.advance(Duration::from_secs(3_600));
    assert_eq!((clock.elapsed() - before).as_secs_f64().round(), 3_600.0);
    clock.resume();
    clock.scale(1_000.0);
    cluster.wait_until(|_| clock.elapsed() - before > Duration::from_secs(3_610))
}

#[test]
fn scale_of_zero_stops_clock_until_next_scale() -> Result<(), Error> {
    let cluster = local_binary::cluster().brokers(1).start_blocking()?;
    let clock = cluster.clock();
    clock.scale(0.0);
    let before = clock.elapsed();
    clock.resume();
    assert_eq!(clock.elapsed(), before);
    clock.scale(1e9);
    cluster.wait_until(|_| clock.elapsed() > before)
}

#[test]
fn active_controller_crash_fails_over() -> Result<(), Error> {
    let cluster = local_binary::cluster().controllers(3).start_blocking()?;
    let active = cluster.active_controller().expect("a ready cluster has an active controller");
    cluster.controller(active)?.crash()?;
    cluster.clock().advance(Duration::from_secs(10));
    cluster.wait_until(|world| world.active_controller().is_some_and(|now| now != active))?;
    cluster.controller(active)?.restart()?;
    cluster.wait_until(|world| world.is_ready())
}

#[test]
fn fast_mode_allows_short_heartbeat_intervals() -> Result<(), Error> {
    let step = "alter-config group=g consumer.heartbeat.interval.ms=200";
    assert!(local_binary::cluster().start_blocking()?.run(step).is_err());
    local_binary::cluster().fast().start_blocking()?.run(step).map(drop)
}
