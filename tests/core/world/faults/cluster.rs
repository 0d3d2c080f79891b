//! Cluster fault tests.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_world::fault::{ClusterFault, Link, NetworkFault};

use super::{partition, without_retries};
use crate::scripted::{Harness, TOPIC};

const SECOND: Duration = Duration::from_secs(1);

#[test]
fn move_leader_takes_effect_immediately() {
    let mut harness = Harness::with_topic(1, &[]);
    let producer = harness.warm_producer(without_retries());
    let id = harness.inject(ClusterFault::MoveLeader { partition: partition(), to: NodeId(3) });
    harness.run(SECOND);
    let status = harness.partition();
    assert_eq!((status.leader, status.leader_epoch, status.isr.len()), (Some(NodeId(3)), 1, 3));
    assert_eq!(harness.fired(id), 1);
    assert_eq!(harness.send_error(producer, "a"), "NOT_LEADER_OR_FOLLOWER");
}

#[test]
fn hold_isr_and_set_isr_control_the_isr() {
    let mut harness = Harness::with_topic(2, &[("replica.lag.time.max.ms", "2000")]);
    let producer = harness.warm_producer(without_retries());
    let hold = harness.inject(ClusterFault::HoldIsr { partition: partition() });
    let cut = harness.inject(NetworkFault::cut(Link::between(3, 1)));
    let op = harness.send(producer, "a");
    harness.run(5 * SECOND);
    let _ = op;
    assert_eq!(harness.partition().isr.len(), 3, "the controller has not received the proposal");
    assert!(harness.fired(hold) > 0);
    harness.heal(hold);
    harness.run_until("a smaller ISR", |world| world.partition(TOPIC, 0).unwrap().isr.len() == 2);
    harness.heal(cut);
    harness.run_until("the full ISR", |world| world.partition(TOPIC, 0).unwrap().isr.len() == 3);

    let set = harness.inject(ClusterFault::SetIsr { partition: partition(), isr: vec![NodeId(1)] });
    assert_eq!((harness.partition().isr, harness.fired(set)), (vec![NodeId(1)], 1));
    harness.run_until("the full ISR", |world| world.partition(TOPIC, 0).unwrap().isr.len() == 3);
}
