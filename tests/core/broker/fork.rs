//! Forking a world, and comparing snapshots of the two copies.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_world::{Command, Input, World};

use crate::cluster::Cluster;

fn three_records() -> Cluster {
    let mut c = Cluster::start(3, &[]);
    c.create_topic("t", 1, 3, &[]);
    for value in ["a", "b", "c"] {
        c.produce("t", 0, value);
    }
    c
}

fn crash(world: &mut World, node: NodeId) {
    let now = world.now();
    world.handle(now, Input::Command(Command::Crash(node)), &mut Vec::new());
}

/// Advances twenty seconds, after which any crashed broker is fenced.
fn wait(world: &mut World) {
    let end = world.now() + Duration::from_secs(20);
    world.run_until(end, |_, _| {});
}

#[test]
fn fork_and_original_stay_identical_under_the_same_inputs() {
    let mut c = three_records();
    let leader = c.status("t", 0).leader.unwrap();
    let mut fork = c.world.fork().unwrap();
    assert_eq!(fork.snapshot(), c.world.snapshot());
    for world in [&mut fork, &mut c.world] {
        crash(world, leader);
        wait(world);
        let now = world.now();
        world.handle(now, Input::Command(Command::Start(leader)), &mut Vec::new());
        wait(world);
    }
    assert_eq!(fork.trace().hash(), c.world.trace().hash());
    assert_eq!(fork.snapshot(), c.world.snapshot());
    assert_eq!(fork.partition("t", 0).unwrap().leader_epoch, 1);
}

#[test]
fn changes_to_a_fork_do_not_affect_the_original() {
    let mut c = three_records();
    let leader = c.status("t", 0).leader.unwrap();
    let (before, hash) = (c.world.snapshot(), c.world.trace().hash());
    let mut fork = c.world.fork().unwrap();
    for node in 1..=3 {
        let now = fork.now();
        fork.handle(now, Input::Command(Command::PowerLoss(NodeId(node))), &mut Vec::new());
    }
    crash(&mut fork, NodeId(100));
    wait(&mut fork);
    assert!(c.world.snapshot().diff(&before).is_empty());
    assert_eq!(c.world.trace().hash(), hash);
    // The original continues with all of its records.
    assert_eq!(c.produce("t", 0, "d"), 3);
    assert_eq!(c.status("t", 0).leader, Some(leader));
    assert!(fork.partition("t", 0).is_none(), "the fork has no running controller");
}

#[test]
fn snapshot_diff_shows_the_effects_of_a_crash() {
    let mut c = three_records();
    let leader = c.status("t", 0).leader.unwrap();
    c.run(Duration::from_secs(1));
    let before = c.world.snapshot();
    let mut fork = c.world.fork().unwrap();
    crash(&mut fork, leader);
    wait(&mut fork);
    let diff = before.diff(&fork.snapshot()).to_string();
    for line in [
        format!("broker {leader}: state up -> down"),
        format!("t-0: leader {leader} -> {}", fork.partition("t", 0).unwrap().leader.unwrap()),
        "t-0: leader epoch 0 -> 1".to_owned(),
        format!("t-0 on {leader}: log end 3 -> none"),
    ] {
        assert!(diff.contains(&line), "{line}\n{diff}");
    }
    assert!(!diff.contains("t-0: replicas"), "{diff}");
    let text = before.to_string();
    assert!(
        text.contains("t-0 on 1: leader epoch 0, log start 0, high watermark 3, log end 3, epochs 0@0"),
        "{text}"
    );
}
