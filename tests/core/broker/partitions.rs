//! Network partitions: their effect on leadership and the ISR, and recovery after they heal.

use std::time::Duration;

use klamm_common::{NodeId, TraceKind};
use klamm_wire::ErrorCode;
use klamm_world::{Command, LinkSettings, WorldSettings};

use crate::cluster::{Cluster, Sent};

const SECOND: Duration = Duration::from_secs(1);
const CONTROLLER: i32 = WorldSettings::FIRST_CONTROLLER;

/// Starts three brokers with ten committed records in `t`. Also returns the leader and the
/// followers.
fn ten_records() -> (Cluster, i32, Vec<i32>) {
    let mut c = Cluster::start(3, &[("min.insync.replicas", "2")]);
    c.create_topic("t", 1, 3, &[]);
    for at in 0..10 {
        assert_eq!(c.produce("t", 0, "committed"), at);
    }
    c.run(SECOND);
    let leader = c.leader("t", 0);
    (c, leader, (1..=3).filter(|id| *id != leader).collect())
}

fn link(c: &mut Cluster, from: i32, to: i32, cut: bool) {
    // A link delivers in order, so messages sent after a heal wait for those sent before it.
    let latency = if cut { 150 * SECOND } else { Duration::ZERO };
    let link = LinkSettings { latency, ..LinkSettings::default() };
    c.command(Command::SetLink { from: NodeId(from), to: NodeId(to), link });
}

fn both_ways(c: &mut Cluster, a: i32, b: i32, cut: bool) {
    link(c, a, b, cut);
    link(c, b, a, cut);
}

fn isr(c: &Cluster) -> Vec<i32> {
    let mut isr: Vec<i32> = c.status("t", 0).isr.iter().map(|id| id.0).collect();
    isr.sort_unstable();
    isr
}

/// Returns the log end offset and high watermark of a broker's replica.
fn offsets(c: &Cluster, broker: i32) -> (i64, i64) {
    let log = c.status("t", 0).logs[&NodeId(broker)];
    (log.log_end, log.high_watermark)
}

fn result(c: &mut Cluster, sent: Sent) -> (ErrorCode, i64) {
    c.wait_for("a response", 40 * SECOND, |c| c.outcome(sent).is_some());
    let response = c.produced(sent);
    (ErrorCode::from_code(response.error_code).expect("a known error"), response.base_offset)
}

#[test]
fn leader_partitioned_from_the_controller_loses_its_uncommitted_writes() {
    // NET-01
    let (mut c, zombie, followers) = ten_records();
    let epoch = |c: &Cluster| c.world.metadata().and_then(|m| m.cluster.epoch(NodeId(zombie)));
    let (registered, before) = (epoch(&c), c.status("t", 0));
    both_ways(&mut c, zombie, CONTROLLER, true);
    // Its 9 s session started with its last heartbeat, at most 2 s ago, and the controller checks
    // every 1,125 ms.
    c.run(6 * SECOND);
    assert_eq!(c.leader("t", 0), zombie);
    c.wait_for("another leader", 5 * SECOND, |c| c.leader("t", 0) != zombie);
    let after = c.status("t", 0);
    assert_eq!(
        (after.leader_epoch, after.partition_epoch),
        (before.leader_epoch + 1, before.partition_epoch + 1)
    );
    assert_eq!(isr(&c), followers);
    // The old leader is unaware of the election.
    for at in 10..13 {
        let sent = c.send_produce(zombie, "t", 0, 1, "lost");
        assert_eq!(result(&mut c, sent), (ErrorCode::None, at));
    }
    let sent = c.send_produce(zombie, "t", 0, -1, "lost");
    assert_eq!(result(&mut c, sent).0, ErrorCode::RequestTimedOut);
    assert_eq!(offsets(&c, zombie), (14, 10));
    for at in 10..12 {
        assert_eq!(c.produce("t", 0, "new"), at);
    }
    // It tries to shrink the ISR after 30 to 45 s, but cannot reach the controller.
    c.run(50 * SECOND);
    assert_eq!(offsets(&c, zombie), (14, 10));
    both_ways(&mut c, zombie, CONTROLLER, false);
    c.wait_for("the full ISR", 300 * SECOND, |c| isr(c) == [1, 2, 3]);
    c.run(SECOND);
    assert_eq!(epoch(&c), registered, "the same incarnation keeps its broker epoch");
    for id in 1..=3 {
        assert_eq!(offsets(&c, id), (12, 12), "broker {id}");
    }
    let truncated = c.world.trace().events().any(|event| {
        event.node == Some(NodeId(zombie))
            && matches!(event.kind, TraceKind::LogTruncated { from: 14, to: 10, .. })
    });
    assert!(truncated);
}

#[test]
fn leader_partitioned_from_its_followers_shrinks_the_isr_to_itself() {
    // NET-02
    let (mut c, leader, followers) = ten_records();
    let before = c.status("t", 0);
    for follower in &followers {
        both_ways(&mut c, leader, *follower, true);
    }
    let cut_at = c.now;
    let sent = c.send_produce(leader, "t", 0, -1, "waits");
    assert_eq!(result(&mut c, sent).0, ErrorCode::RequestTimedOut);
    c.wait_for("the ISR to shrink to the leader", 45 * SECOND, |c| isr(c) == [leader]);
    let waited = c.now.as_millis() - cut_at.as_millis();
    assert!((29_000..=45_000).contains(&waited), "{waited} ms");
    let after = c.status("t", 0);
    assert_eq!((after.leader, after.leader_epoch), (Some(NodeId(leader)), before.leader_epoch));
    assert_eq!(after.partition_epoch, before.partition_epoch + 1);
    let mut elr: Vec<i32> = after.elr.iter().map(|id| id.0).collect();
    elr.sort_unstable();
    assert_eq!(elr, followers);
    let sent = c.send_produce(leader, "t", 0, -1, "refused");
    assert_eq!(result(&mut c, sent).0, ErrorCode::NotEnoughReplicas);
    // Below min ISR the high watermark does not advance, even though records are appended.
    let sent = c.send_produce(leader, "t", 0, 1, "unseen");
    assert_eq!(result(&mut c, sent), (ErrorCode::None, 11));
    assert_eq!(offsets(&c, leader), (12, 10));
    for follower in &followers {
        both_ways(&mut c, leader, *follower, false);
    }
    c.wait_for("the full ISR", 300 * SECOND, |c| isr(c) == [1, 2, 3]);
    c.run(SECOND);
    for id in 1..=3 {
        assert_eq!(offsets(&c, id), (12, 12), "broker {id}");
    }
    assert!(c.status("t", 0).elr.is_empty());
    assert_eq!(c.status("t", 0).leader_epoch, before.leader_epoch);
}

#[test]
fn unreachable_follower_leaves_the_isr_only_after_a_write() {
    // NET-03, ISR-01: with the link cut in either direction, and never while nothing is written.
    for cut_responses in [true, false] {
        let (mut c, leader, followers) = ten_records();
        let (isolated, other) = (followers[0], followers[1]);
        let (from, to) = if cut_responses { (leader, isolated) } else { (isolated, leader) };
        let before = c.status("t", 0);
        link(&mut c, from, to, true);
        c.run(100 * SECOND);
        assert_eq!(isr(&c), [1, 2, 3], "idle");
        let sent = c.send_produce(leader, "t", 0, 1, "one");
        assert_eq!(result(&mut c, sent), (ErrorCode::None, 10));
        let written_at = c.now;
        c.wait_for("the follower to leave", 45 * SECOND, |c| isr(c).len() == 2);
        // Over a minute without a fetch exceeds the 30 s lag limit, so the next check (every 15 s)
        // removes the follower.
        assert!(c.now.as_millis() - written_at.as_millis() <= 45_000);
        assert!(!isr(&c).contains(&isolated));
        c.run(SECOND);
        assert_eq!((offsets(&c, leader), offsets(&c, other)), ((11, 11), (11, 11)));
        assert_eq!(offsets(&c, isolated).0, 10);
        // The follower was never fenced, because its heartbeats still arrive.
        assert!(c.world.metadata().is_some_and(|m| m.cluster.is_unfenced(NodeId(isolated))));
        assert_eq!(c.status("t", 0).leader_epoch, before.leader_epoch);
        link(&mut c, from, to, false);
        c.wait_for("the full ISR", 300 * SECOND, |c| isr(c) == [1, 2, 3]);
        assert_eq!(offsets(&c, isolated).0, 11);
    }
}
