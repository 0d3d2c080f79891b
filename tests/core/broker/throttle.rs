//! Replication throttles (KIP-73): replicas that are catching up are slowed, and in-sync replicas
//! are not.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_wire::ErrorCode;
use klamm_world::Command;

use crate::cluster::Cluster;

const TOPIC: i8 = 2;
const BROKER: i8 = 4;
const LEADER_RATE: &str = "leader.replication.throttled.rate";
const FOLLOWER_RATE: &str = "follower.replication.throttled.rate";
const LEADER_REPLICAS: &str = "leader.replication.throttled.replicas";
const FOLLOWER_REPLICAS: &str = "follower.replication.throttled.replicas";

/// Starts four brokers, with a topic of four million bytes on the first three.
fn cluster() -> Cluster {
    let mut c = Cluster::start(4, &[]);
    c.create_assigned("t", &[1, 2, 3], &[]);
    let value = "v".repeat(100_000);
    for _ in 0..40 {
        c.produce("t", 0, &value);
    }
    c.run(Duration::from_secs(1));
    c
}

/// Moves a replica from broker 3 to 4 and returns the elapsed time.
fn time_reassignment(c: &mut Cluster) -> Duration {
    let from = c.now;
    assert_eq!(c.reassign(2, "t", Some(&[1, 2, 4])), ErrorCode::None);
    c.wait_for_summary("t", 120, "L=1 e=1 pe=2 isr=[1, 2, 4] elr=[] replicas=[1, 2, 4]");
    c.now - from
}

fn assert_about(expected: f64, elapsed: Duration) {
    let elapsed = elapsed.as_secs_f64();
    assert!(
        (expected - 1.0..=expected + 1.0).contains(&elapsed),
        "expected about {expected} s, got {elapsed}"
    );
}

#[test]
fn unthrottled_reassignment_is_not_delayed() {
    assert_eq!(time_reassignment(&mut cluster()), Duration::ZERO);
}

#[test]
fn leader_throttle_slows_a_reassignment() {
    let mut c = cluster();
    c.alter_config(TOPIC, "t", LEADER_REPLICAS, Some("0:1,0:2,0:3"));
    // The replicas are selected, but no rate is set yet.
    c.alter_config(BROKER, "1", LEADER_RATE, Some("1000000"));
    assert_about(4.0, time_reassignment(&mut c));
}

#[test]
fn follower_throttle_slows_a_reassignment() {
    let mut c = cluster();
    c.alter_config(TOPIC, "t", FOLLOWER_REPLICAS, Some("0:4"));
    c.alter_config(BROKER, "4", FOLLOWER_RATE, Some("1000000"));
    assert_about(4.0, time_reassignment(&mut c));
}

#[test]
fn slower_of_the_leader_and_follower_throttles_applies() {
    let mut c = cluster();
    c.alter_config(TOPIC, "t", LEADER_REPLICAS, Some("*"));
    c.alter_config(TOPIC, "t", FOLLOWER_REPLICAS, Some("*"));
    c.alter_config(BROKER, "", LEADER_RATE, Some("2000000"));
    c.alter_config(BROKER, "", FOLLOWER_RATE, Some("500000"));
    assert_about(8.0, time_reassignment(&mut c));
}

#[test]
fn throttles_on_other_replicas_have_no_effect() {
    let mut c = cluster();
    c.alter_config(TOPIC, "t", LEADER_REPLICAS, Some("0:2,1:1"));
    c.alter_config(TOPIC, "t", FOLLOWER_REPLICAS, Some("0:3,1:4"));
    c.alter_config(BROKER, "", LEADER_RATE, Some("1000"));
    c.alter_config(BROKER, "", FOLLOWER_RATE, Some("1000"));
    assert_eq!(time_reassignment(&mut c), Duration::ZERO);
}

#[test]
fn in_sync_replicas_count_against_the_quota_but_are_not_throttled() {
    let mut c = cluster();
    c.alter_config(TOPIC, "t", LEADER_REPLICAS, Some("*"));
    c.alter_config(TOPIC, "t", FOLLOWER_REPLICAS, Some("*"));
    c.alter_config(BROKER, "", LEADER_RATE, Some("1000"));
    c.alter_config(BROKER, "", FOLLOWER_RATE, Some("1000"));
    let value = "w".repeat(100_000);
    let from = c.now;
    for _ in 0..10 {
        c.produce("t", 0, &value);
    }
    assert_eq!(c.now, from, "acks=all is not delayed");
    assert_eq!(c.status("t", 0).isr.len(), 3);
    // The in-sync replicas' traffic uses up the quota for an out-of-sync one: one second per 1,000
    // bytes of the last eleven seconds.
    assert_eq!(c.reassign(2, "t", Some(&[1, 2, 4])), ErrorCode::None);
    c.run(Duration::from_secs(10));
    assert_eq!(c.log("t", 4), Some((0, 0, 0)));
}

#[test]
fn removing_a_throttle_takes_effect_immediately() {
    let mut c = cluster();
    c.alter_config(TOPIC, "t", LEADER_REPLICAS, Some("0:1"));
    c.alter_config(TOPIC, "t", FOLLOWER_REPLICAS, Some("0:4"));
    c.alter_config(BROKER, "1", LEADER_RATE, Some("10000"));
    c.alter_config(BROKER, "4", FOLLOWER_RATE, Some("10000"));
    assert_eq!(c.reassign(2, "t", Some(&[1, 2, 4])), ErrorCode::None);
    c.run(Duration::from_secs(30));
    assert!(c.status("t", 0).isr.len() == 3 && c.status("t", 0).adding_replicas == [NodeId(4)]);
    c.alter_config(BROKER, "1", LEADER_RATE, None);
    c.alter_config(BROKER, "4", FOLLOWER_RATE, None);
    c.wait_for_summary("t", 2, "L=1 e=1 pe=2 isr=[1, 2, 4] elr=[] replicas=[1, 2, 4]");
}

#[test]
fn restarted_follower_catches_up_throttled() {
    let mut c = cluster();
    c.command(Command::Crash(NodeId(3)));
    c.wait_for("the ISR to shrink", Duration::from_secs(20), |c| c.status("t", 0).isr.len() == 2);
    let value = "w".repeat(100_000);
    for _ in 0..40 {
        c.produce("t", 0, &value);
    }
    c.alter_config(TOPIC, "t", LEADER_REPLICAS, Some("0:1"));
    c.alter_config(BROKER, "1", LEADER_RATE, Some("1000000"));
    let from = c.now;
    c.command(Command::Start(NodeId(3)));
    c.wait_for("all to be in sync", Duration::from_secs(30), |c| c.status("t", 0).isr.len() == 3);
    assert_about(4.0, c.now - from);
}
