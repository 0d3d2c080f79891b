//! Network fault tests.

use std::time::Duration;

use klamm_common::{ConnectionId, NodeId};
use klamm_world::fault::{CutMode, Link, MessageFilter, NetworkFault, Peer};
use klamm_world::{Command, Input, Output};

use super::{with_retries, without_retries};
use crate::scripted::{CONTROLLER, Harness, TOPIC};

const SECOND: Duration = Duration::from_secs(1);
const LAG: &[(&str, &str)] = &[("replica.lag.time.max.ms", "5000"), ("min.insync.replicas", "2")];

#[test]
fn disconnected_follower_leaves_and_rejoins_isr() {
    for fate in [CutMode::Held, CutMode::Lost] {
        let mut harness = Harness::with_topic(1, LAG);
        let producer = harness.warm_producer(without_retries());
        let link = Link::between(3, 1);
        let cut = harness.inject(NetworkFault::Cut { link, messages: MessageFilter::All, fate });
        let op = harness.send(producer, "a");
        harness.run_until("a smaller ISR", |world| world.partition(TOPIC, 0).unwrap().isr.len() == 2);
        let _ = harness.result(producer, op);
        assert!(harness.fired(cut) > 0);
        assert_eq!(harness.held(cut) > 0, fate == CutMode::Held);
        harness.heal(cut);
        harness.run_until("the follower to rejoin", |world| world.partition(TOPIC, 0).unwrap().is_settled());
    }
}

#[test]
fn one_way_cut_drops_requests_or_responses() {
    // The leader cannot reach the controller, but the controller can reach it. It is fenced while
    // it still acts as leader.
    let mut harness = Harness::with_topic(2, LAG);
    let link = Link::one_way(1, CONTROLLER);
    let cut = harness.inject(NetworkFault::cut(link));
    harness.run_until("another leader", |world| world.partition(TOPIC, 0).unwrap().leader == Some(NodeId(2)));
    harness.heal(cut);
    harness.run_until("the broker to rejoin", |world| world.partition(TOPIC, 0).unwrap().is_settled());

    // Responses to clients are dropped, so the acknowledgement is lost.
    let producer = harness.producer(with_retries(true));
    harness.sent(producer, "b");
    let leader = harness.partition().leader.unwrap();
    let end = harness.partition().log_end().unwrap();
    let link = Link::between(leader, Peer::Clients);
    let lost =
        harness.inject(NetworkFault::Cut { link, messages: MessageFilter::Responses, fate: CutMode::Lost });
    let op = harness.send(producer, "c");
    harness.run(SECOND);
    assert_eq!(harness.partition().log_end(), Some(end + 1), "the request was delivered");
    assert!(harness.world.client_op(producer, op).unwrap().ended.is_none());
    harness.heal(lost);
    harness.result(producer, op).unwrap();
    assert_eq!(harness.partition().log_end(), Some(end + 1), "the retry wrote no duplicate");
    assert!(harness.fired(lost) > 0);
}

#[test]
fn partitioned_minority_loses_leadership() {
    let mut harness = Harness::with_topic(3, LAG);
    let majority = vec![NodeId(2).into(), NodeId(3).into(), CONTROLLER.into(), Peer::Clients];
    let groups = vec![vec![NodeId(1).into()], majority];
    let partition = harness.inject(NetworkFault::Partition { groups, fate: CutMode::Held });
    harness.run_until("another leader", |world| world.partition(TOPIC, 0).unwrap().leader == Some(NodeId(2)));
    assert!(harness.fired(partition) > 0);
    harness.heal(partition);
    harness.run_until("the cluster to recover", |world| {
        world.is_ready() && world.partition(TOPIC, 0).unwrap().is_settled()
    });
}

#[test]
fn latency_jitter_and_bandwidth_delay_messages() {
    let took = |fault: Option<NetworkFault>| {
        let mut harness = Harness::with_topic(4, &[]);
        let producer = harness.warm_producer(without_retries());
        let fault = fault.map(|fault| harness.inject(fault));
        let sent_at = harness.world.now();
        let op = harness.send(producer, "a");
        harness.result(producer, op).unwrap();
        if let Some(fault) = fault {
            assert!(harness.fired(fault) > 0);
            harness.heal(fault);
            harness.run(5 * SECOND);
            assert!(harness.partition().is_settled());
        }
        harness.ended_at(producer, op).since(sent_at).as_millis()
    };
    let link = Link::between(1, Peer::Clients);
    let plain = took(None);
    let latency = took(Some(NetworkFault::Latency { link, by: Duration::from_millis(100) }));
    assert_eq!(latency, plain + 200);
    let jitter = took(Some(NetworkFault::Jitter { link, up_to: Duration::from_millis(100) }));
    assert!(jitter > plain && jitter < plain + 200, "{plain} {jitter}");
    // A batch with one record has about 70 bytes, plus 128 bytes of assumed message overhead.
    let narrow = took(Some(NetworkFault::Bandwidth {
        link: Link::one_way(Peer::Clients, 1),
        bytes_per_second: 1_000,
    }));
    assert!((150..300).contains(&(narrow - plain)), "{plain} {narrow}");
}

#[test]
fn delayed_message_is_not_overtaken() {
    let mut harness = Harness::with_topic(5, &[]);
    let producer = harness.warm_producer(with_retries(true));
    let link = Link::one_way(Peer::Clients, 1);
    let slow = harness.inject(NetworkFault::Latency { link, by: SECOND });
    let first = harness.send(producer, "a");
    harness.heal(slow);
    let second = harness.send(producer, "b");
    let offsets =
        [first, second].map(|op| harness.result(producer, op).unwrap().produced().unwrap().base_offset);
    assert_eq!(offsets, [Some(1), Some(2)]);
}

#[test]
fn reset_notifies_both_ends_immediately() {
    let mut harness = Harness::with_topic(6, &[]);
    let producer = harness.warm_producer(with_retries(true));
    let link = Link::between(1, Peer::Clients);
    let slow = harness.inject(NetworkFault::Latency { link, by: SECOND });
    let op = harness.send(producer, "a");
    let before = harness.world.connections();
    let reset = harness.inject(NetworkFault::Reset { link });
    assert!(harness.world.connections() < before);
    harness.heal(slow);
    let produced = harness.result(producer, op).unwrap().produced().unwrap().clone();
    assert_eq!((produced.base_offset, produced.attempts, harness.fired(reset)), (Some(1), 2, 1));
    let nodes = harness.inject(NetworkFault::Reset { link: Link::between(1, 2) });
    harness.sent(producer, "b");
    harness.run(2 * SECOND);
    assert_eq!(harness.fired(nodes), 1);
    assert!(harness.partition().is_settled());
}

/// Otherwise the client would wait forever on a socket that is no longer served.
#[test]
fn connection_close_reaches_client_despite_network_faults() {
    let link = Link::between(1, Peer::Clients);
    let lost = NetworkFault::Cut { link, messages: MessageFilter::All, fate: CutMode::Lost };
    let slow = NetworkFault::Latency { link, by: SECOND };
    for (fault, is_reset) in [(lost, false), (NetworkFault::cut(link), true), (slow, true)] {
        let mut harness = Harness::with_topic(7, &[]);
        let (now, mut out) = (harness.world.now(), Vec::new());
        let connection = ConnectionId(1);
        let connect = Input::Connect { connection, broker: NodeId(1), host: "test".into(), login: None };
        harness.world.handle(now, connect, &mut out);
        let fault = harness.inject(fault);
        harness.world.handle(now, Input::Command(Command::Crash(NodeId(1))), &mut out);
        let closed = Output::Close { connection };
        assert!(!out.contains(&closed), "{out:?}");
        if is_reset {
            harness.world.inject(now, NetworkFault::Reset { link }, &mut out).unwrap();
        } else {
            harness.world.handle(now, Input::Command(Command::Heal(fault)), &mut out);
        }
        while let Some(at) = harness.world.next_deadline().filter(|at| *at <= now + SECOND / 2) {
            harness.world.handle(at, Input::Tick, &mut out);
        }
        assert_eq!(out.iter().filter(|output| **output == closed).count(), 1, "{out:?}");
    }
}
