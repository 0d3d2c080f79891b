//! Faults that a librdkafka producer and a Java consumer must survive without losing, duplicating
//! or reordering records.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_tests::{TIMEOUT, wait_until};
use klamm_wire::{ApiKey, StrBytes};
use klamm_world::fault::{
    ClusterFault, DiskFault, DiskScope, Fault, Link, NetworkFault, NodeFault, Peer, RequestAction,
    RequestMatch,
};

use crate::faults_harness::{CONTROLLER, Consumer, Harness, TOPIC, last_reported};

const MIN_ISR_2: &[(&str, &str)] = &[("min.insync.replicas", "2")];

/// The consumer's group.
fn group() -> StrBytes {
    StrBytes::from_static_str("watchers")
}

fn start(consumer: Consumer) -> Option<Harness> {
    Harness::start(2, MIN_ISR_2, "all", consumer)
}

#[test]
fn clients_survive_lost_acknowledgements() {
    let Some(mut harness) = start(Consumer::Assigned) else { return };
    let produce = || RequestMatch::api(ApiKey::Produce).client_id("producer");
    // First close the connection instead of responding. Then drop a response, and later reset the
    // connection. The broker handles the request in both cases.
    let closed = harness.inject(Fault::Request(produce().first(3).then(RequestAction::CloseAfter)));
    let fired = |harness: &Harness, fault, times| {
        harness
            .cluster
            .wait_until_for(TIMEOUT, |_| {
                harness
                    .cluster
                    .engine()
                    .inspect(|world| world.fault(fault).is_some_and(|it| it.fired >= times))
            })
            .unwrap();
    };
    fired(&harness, closed, 3);
    harness.wait_for_progress("after lost acknowledgements");
    let silent = harness.inject(Fault::Request(produce().nth(1).then(RequestAction::DropResponse)));
    fired(&harness, silent, 1);
    for broker in 1..=3 {
        let link = Link::between(Peer::Clients, Peer::Node(NodeId(broker)));
        harness.inject(Fault::Network(NetworkFault::Reset { link }));
    }
    harness.wait_for_progress("after a silent connection was reset");
    harness.end().assert_complete_and_in_order();
}

#[test]
fn clients_survive_leader_crash() {
    let Some(mut harness) = start(Consumer::Assigned) else { return };
    for partition in 0..2 {
        let leader = harness.leader(partition);
        let epoch = harness.cluster.partition(TOPIC, partition).unwrap().leader_epoch;
        harness.inject_node_fault(leader, NodeFault::Crash);
        harness.wait_for_new_leader(partition, leader);
        harness.wait_for_progress("under a new leader");
        assert!(harness.cluster.partition(TOPIC, partition).unwrap().leader_epoch > epoch);
        harness.inject_node_fault(leader, NodeFault::Start);
        harness.wait_for_full_isr();
    }
    harness.end().assert_complete_and_in_order();
}

#[test]
fn clients_survive_controller_failover() {
    let started = Harness::start_with(3, 2, MIN_ISR_2, "all", Consumer::Assigned);
    let Some(mut harness) = started else { return };
    let active = |harness: &Harness| harness.cluster.inspect(klamm::state::World::active_controller);
    let old = active(&harness).expect("the cluster has an active controller");
    harness.inject_node_fault(old, NodeFault::Crash);
    harness
        .cluster
        .wait_until_for(TIMEOUT, |world| {
            world.active_controller().is_some_and(|controller| controller != old)
        })
        .unwrap();
    harness.wait_for_progress("under another controller");
    // The new controller detects the leader's crash and elects another leader.
    let leader = harness.leader(0);
    harness.inject_node_fault(leader, NodeFault::Crash);
    harness.wait_for_new_leader(0, leader);
    harness.wait_for_progress("under another controller and another leader");
    harness.inject_node_fault(leader, NodeFault::Start);
    harness.inject_node_fault(old, NodeFault::Start);
    harness.wait_for_full_isr();
    harness.end().assert_complete_and_in_order();
}

#[test]
fn clients_survive_controller_outage() {
    let Some(mut harness) = start(Consumer::Assigned) else { return };
    let leader = harness.leader(0);
    harness.inject_node_fault(CONTROLLER, NodeFault::Crash);
    harness.wait_for_progress("without a controller");
    // No leader can be elected until the controller is back.
    harness.inject_node_fault(leader, NodeFault::Crash);
    assert_eq!(harness.cluster.inspect(klamm::state::World::active_controller), None);
    harness.inject_node_fault(CONTROLLER, NodeFault::Start);
    harness.wait_for_new_leader(0, leader);
    harness.wait_for_progress("with the controller back and a leader gone");
    harness.inject_node_fault(leader, NodeFault::Start);
    harness.wait_for_full_isr();
    harness.end().assert_complete_and_in_order();
}

#[test]
fn clients_survive_one_way_partition() {
    let Some(mut harness) = start(Consumer::Assigned) else { return };
    let leader = harness.leader(0);
    // The leader still receives messages, but its heartbeats are lost. It loses leadership without
    // noticing for a while.
    let cut = harness.inject(Fault::Network(NetworkFault::cut(Link::one_way(leader, CONTROLLER))));
    harness.wait_for_new_leader(0, leader);
    harness.wait_for_progress("with the leader cut off from the controller");
    assert!(harness.fired(cut) > 0);
    assert!(harness.cluster.broker(leader).unwrap().is_up(), "the broker is still running");
    harness.heal(cut);
    harness.wait_for_full_isr();
    harness.wait_for_progress("after the partition");
    harness.end().assert_complete_and_in_order();
}

#[test]
fn clients_survive_slow_follower() {
    let Some(mut harness) = start(Consumer::Assigned) else { return };
    let leader = harness.leader(0);
    let follower = NodeId(leader.0 % 3 + 1);
    let by = Duration::from_millis(300);
    let slow =
        harness.inject(Fault::Network(NetworkFault::Latency { link: Link::one_way(follower, leader), by }));
    harness.wait_for_progress("with a slow follower");
    // `acks=all` waits for the slowest in-sync replica.
    let waited = wait_until(TIMEOUT, || {
        let waited: f64 = last_reported(&mut harness.producer, "WAITED ")?.parse().unwrap();
        (waited >= 0.25).then_some(waited)
    });
    assert!(waited.is_some(), "no acknowledgement waited for the slow follower");
    assert_eq!(
        harness.cluster.partition(TOPIC, 0).unwrap().isr.len(),
        3,
        "the slow follower stays in the ISR"
    );
    assert!(harness.fired(slow) > 0);
    harness.heal(slow);
    harness.wait_for_progress("after the follower recovered");
    harness.end().assert_complete_and_in_order();
}

#[test]
fn clients_survive_full_disk() {
    // The leader waits this long for a replica that left the ISR and may come back, which is how a
    // replica in a failed directory appears.
    let lag = ("replica.lag.time.max.ms", "1000");
    let config = [("min.insync.replicas", "2"), ("log.dirs", "one,two"), lag];
    // Enough partitions for each broker to lead one in each directory.
    let Some(mut harness) = Harness::start(6, &config, "all", Consumer::Assigned) else { return };
    let leader = harness.leader(0);
    let led: Vec<_> = (0..6).filter(|partition| harness.leader(*partition) == leader).collect();
    let scope = DiskScope::Path("two".to_owned());
    let full = harness.inject(Fault::Disk { node: leader, fault: DiskFault::Full { scope, after_bytes: 0 } });
    // The first failed append takes the directory offline, and the broker loses leadership of its
    // partitions.
    let elsewhere = |world: &klamm::state::World, partition| {
        world
            .partition(TOPIC, partition)
            .is_some_and(|status| status.leader.is_some_and(|current| current != leader))
    };
    harness
        .cluster
        .wait_until_for(TIMEOUT, |world| led.iter().any(|partition| elsewhere(world, *partition)))
        .unwrap();
    harness.wait_for_progress("with a full disk");
    assert!(harness.fired(full) > 0);
    assert!(harness.cluster.broker(leader).unwrap().is_up(), "its other log directory is healthy");
    harness.heal(full);
    harness.inject_node_fault(leader, NodeFault::Restart);
    harness.wait_for_full_isr();
    harness.wait_for_progress("with free disk space again");
    harness.end().assert_complete_and_in_order();
}

#[test]
fn clients_survive_coordinator_move() {
    let Some(mut harness) = start(Consumer::Group) else { return };
    let coordinator = |harness: &Harness| {
        harness.cluster.inspect(|world| world.groups().get(&group()).map(|group| group.coordinator)).unwrap()
    };
    let commits = |harness: &mut Harness, when: &str| {
        let before = harness.counted("COMMITTED ");
        let more = wait_until(TIMEOUT, || (harness.counted("COMMITTED ") > before).then_some(()));
        assert!(more.is_some(), "{when}, nothing is committed");
    };
    commits(&mut harness, "at the beginning");
    // Move the coordinator through the controller first, and then by crashing it.
    let old = coordinator(&harness);
    let to = NodeId(old.0 % 3 + 1);
    harness.inject(Fault::Cluster(ClusterFault::MoveCoordinator { group: group(), to }));
    harness
        .cluster
        .wait_until_for(TIMEOUT, |world| world.groups().get(&group()).is_some_and(|it| it.coordinator == to))
        .unwrap();
    commits(&mut harness, "with another coordinator");
    harness.inject_node_fault(to, NodeFault::Crash);
    harness
        .cluster
        .wait_until_for(TIMEOUT, |world| world.groups().get(&group()).is_some_and(|it| it.coordinator != to))
        .unwrap();
    commits(&mut harness, "after the coordinator crashed");
    harness.wait_for_progress("after the coordinator crashed");
    harness.inject_node_fault(to, NodeFault::Start);
    harness.wait_for_full_isr();
    harness.end().assert_complete_and_in_order();
}
