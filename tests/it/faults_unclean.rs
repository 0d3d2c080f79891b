//! Tests an unclean election of a leader that lacks acknowledged records. Exactly those records are
//! lost, and the consumer detects where the logs diverge (KIP-320).

use klamm_common::NodeId;
use klamm_tests::{TIMEOUT, wait_until};
use klamm_world::fault::{Fault, Link, NetworkFault, NodeFault, Peer};

use crate::faults_harness::{Consumer, Harness, TOPIC, last_reported};

const UNCLEAN: &[(&str, &str)] = &[
    ("min.insync.replicas", "1"),
    ("unclean.leader.election.enable", "true"),
    ("replica.lag.time.max.ms", "1000"),
];

#[test]
fn consumer_detects_truncation_and_only_divergent_records_are_lost() {
    let Some(mut harness) = Harness::start(1, UNCLEAN, "1", Consumer::Assigned) else { return };
    let leader = harness.leader(0);
    let others = [leader.0 % 3 + 1, (leader.0 + 1) % 3 + 1].map(NodeId);
    for other in others {
        harness.inject_node_fault(other, NodeFault::Crash);
    }
    let alone = |world: &klamm::state::World| world.partition(TOPIC, 0).is_some_and(|it| it.isr == [leader]);
    harness.cluster.wait_until_for(TIMEOUT, alone).unwrap();
    harness.wait_for_progress("with a lone leader");
    // Wait until the consumer has read records that the other replicas never had.
    let theirs = harness.cluster.partition(TOPIC, 0).unwrap().logs[&leader].log_end as u64;
    let read = wait_until(TIMEOUT, || (harness.counted("READ ") > theirs).then_some(()));
    assert!(read.is_some(), "the consumer did not reach offset {theirs}");
    harness.inject_node_fault(leader, NodeFault::Crash);
    // Keep clients away from the new leader until its log end offset has been read.
    let new_leader = others[0];
    let link = Link::between(Peer::Clients, Peer::Node(new_leader));
    let cut = harness.inject(Fault::Network(NetworkFault::cut(link)));
    harness.inject_node_fault(new_leader, NodeFault::Start);
    harness
        .cluster
        .wait_until_for(TIMEOUT, |world| {
            world
                .partition(TOPIC, 0)
                .is_some_and(|it| it.leader == Some(new_leader) && it.logs.contains_key(&new_leader))
        })
        .unwrap();
    let diverging_offset = harness.cluster.partition(TOPIC, 0).unwrap().logs[&new_leader].log_end;
    harness.heal(cut);
    let truncated = wait_until(TIMEOUT, || last_reported(&mut harness.consumer, "TRUNCATED "));
    let words: Vec<i64> =
        truncated.expect("the consumer noticed").split(' ').map(|word| word.parse().unwrap()).collect();
    let (position, divergent) = (words[1], words[2]);
    assert_eq!(divergent, diverging_offset, "the consumer received the diverging offset");
    assert!(position > divergent, "the consumer had read lost records");
    for broker in [leader, others[1]] {
        harness.inject_node_fault(broker, NodeFault::Start);
    }
    harness.wait_for_full_isr();
    harness.wait_for_progress("under the new leader");

    let logs = harness.end();
    // Split the consumed records at the truncation.
    let back =
        logs.read.windows(2).position(|pair| pair[1].1 <= pair[0].1).expect("the consumer went back") + 1;
    let (before, after) = logs.read.split_at(back);
    assert_eq!((before.len() as i64, after[0].1), (position, divergent));
    let offsets = after.iter().map(|(_, offset, _)| *offset);
    assert!(offsets.eq(divergent..divergent + after.len() as i64), "missing or duplicate offsets");
    let kept: std::collections::BTreeSet<_> = before[..divergent as usize].iter().chain(after).collect();
    let (kept, lost): (Vec<_>, Vec<_>) = logs.acked.iter().partition(|entry| kept.contains(entry));
    assert!(!lost.is_empty(), "nothing was lost: the election was clean");
    // Exactly the old leader's records from the diverging offset onward are lost.
    let first_kept_after =
        kept.iter().filter(|(_, offset, _)| *offset >= divergent).map(|(_, _, n)| *n).min().unwrap();
    for (_, offset, number) in &lost {
        assert!(*offset >= divergent && *number < first_kept_after, "{number} at {offset} was lost");
    }
    // Each lost record that was read was either acknowledged by the old leader, or retried on the
    // new leader after its response was lost.
    let acked: std::collections::BTreeSet<u64> = logs.acked.iter().map(|(_, _, number)| *number).collect();
    let unacknowledged = before[divergent as usize..].iter().find(|(_, _, number)| !acked.contains(number));
    assert_eq!(unacknowledged, None, "a record was read but never acknowledged");
}
