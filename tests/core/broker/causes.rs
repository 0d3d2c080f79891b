//! The trace links events to their causes, across nodes.

use std::time::Duration;

use klamm_common::{NodeId, TraceEvent, TraceKind};
use klamm_world::Command;

use crate::cluster::Cluster;

/// Returns the causal chain of the latest matching event, as node and description without
/// timestamps.
fn cause_chain(c: &Cluster, matches_event: impl Fn(&TraceEvent) -> bool) -> Vec<String> {
    let trace = c.world.trace();
    let event = trace.events().rev().find(|event| matches_event(event)).expect("a matching event");
    let describe = |event: &&TraceEvent| {
        let text = event.to_string();
        text.split_once(' ').map(|(_, rest)| rest.to_owned()).unwrap_or(text)
    };
    trace.why(event.id).iter().map(describe).collect()
}

#[test]
fn high_watermark_advance_is_caused_by_the_last_followers_append() {
    let mut c = Cluster::start(3, &[]);
    c.create_topic("t", 1, 3, &[]);
    c.produce("t", 0, "a");
    let leader = c.leader("t", 0);
    let chain = cause_chain(&c, |event| matches!(event.kind, TraceKind::HighWatermarkMoved { .. }));
    assert_eq!(chain.len(), 3, "{chain:?}");
    assert_eq!(chain[0], format!("[{leader}] t-0 high watermark 0 -> 1"));
    assert!(chain[1].ends_with("] t-0 log end 0 -> 1") && !chain[1].starts_with(&format!("[{leader}]")));
    assert_eq!(chain[2], format!("[{leader}] t-0 log end 0 -> 1"));
}

#[test]
fn leader_election_is_caused_by_fencing_the_previous_leader() {
    let mut c = Cluster::start(3, &[]);
    c.create_topic("t", 1, 3, &[]);
    let leader = c.leader("t", 0);
    c.command(Command::Crash(NodeId(leader)));
    c.wait_for("another leader", Duration::from_secs(20), |c| c.status("t", 0).leader_epoch == 1);
    c.run(Duration::from_secs(1));
    let chain = cause_chain(&c, |event| matches!(event.kind, TraceKind::BecameLeader { epoch: 1, .. }));
    assert!(chain.len() > 2 && chain[0].ends_with("t-0 leads epoch 1 from offset 0"), "{chain:?}");
    assert_eq!(chain[1], format!("[100] broker {leader} fenced: session timed out"));
    assert_eq!(
        chain.last().unwrap(),
        &format!("[{leader}] stopped: crash"),
        "the chain starts at the crash: {chain:?}"
    );
}

#[test]
fn timer_events_are_caused_by_the_step_that_set_the_timer() {
    let mut c = Cluster::start(3, &[]);
    c.create_topic("t", 1, 3, &[]);
    let leader = c.leader("t", 0);
    let follower = (1..=3).find(|node| *node != leader).unwrap();
    c.run(Duration::from_secs(5));
    c.produce("t", 0, "a");
    let before = c.world.trace().recorded();
    // The follower leaves the ISR, is fenced, restarts and rejoins, all driven by timers and
    // messages.
    c.command(Command::Crash(NodeId(follower)));
    c.run(Duration::from_secs(60));
    c.command(Command::Start(NodeId(follower)));
    c.run(Duration::from_secs(400));
    let trace = c.world.trace();
    let is_uncaused = |event: &&TraceEvent| {
        event.cause.is_none()
            && event.id.0 > before
            && !matches!(event.kind, TraceKind::NodeStarted | TraceKind::NodeStopped { .. })
    };
    let found: Vec<_> = trace.events().filter(is_uncaused).map(ToString::to_string).collect();
    assert!(found.is_empty(), "events without a cause: {found:#?}");
    assert!(trace.recorded() > before + 10, "too few events were recorded");
    assert!(
        trace.events().all(|event| event.cause.is_none_or(|cause| cause < event.id)),
        "a cause must precede its effect"
    );
}
