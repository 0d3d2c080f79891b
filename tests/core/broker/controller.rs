//! The controller stops and restarts while the cluster is running.

use std::time::Duration;

use klamm_common::{NodeId, TraceKind};
use klamm_wire::ErrorCode;
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::messages::{CreateTopicsRequest, ResponseKind};
use klamm_world::{Command, WorldSettings};

use crate::cluster::{Cluster, topic_name};

const CONTROLLER: NodeId = NodeId(WorldSettings::FIRST_CONTROLLER);

fn epochs(c: &Cluster) -> Vec<i64> {
    let image = c.world.metadata().expect("a controller runs");
    image.cluster.brokers().map(|broker| broker.epoch).collect()
}

#[test]
fn the_data_path_does_not_need_the_controller() {
    let mut c = Cluster::start(3, &[]);
    c.create_topic("t", 1, 3, &[("min.insync.replicas", "2")]);
    c.produce("t", 0, "before");
    let (leader, before) = (c.leader("t", 0), epochs(&c));
    for command in [Command::Crash, Command::PowerLoss, Command::Stop] {
        c.command(command(CONTROLLER));
        assert!(!c.world.is_up(CONTROLLER));
        let sent = c.send_produce(leader, "t", 0, -1, "meanwhile");
        c.wait_for("an ack", Duration::from_secs(1), |c| c.outcome(sent).is_some());
        assert_eq!(c.produced(sent).error_code, 0);

        // Wait longer than a broker session. A new controller gives every broker a fresh one.
        c.run(Duration::from_secs(15));
        c.command(Command::Start(CONTROLLER));
        c.run(Duration::from_secs(15));
        assert_eq!(epochs(&c), before, "no broker had to register again");
        assert_eq!(c.leader("t", 0), leader);
        assert_eq!(c.status("t", 0).isr.len(), 3);
    }
    let fenced =
        c.world.trace().events().filter(|event| matches!(event.kind, TraceKind::BrokerFenced { .. }));
    assert_eq!(fenced.count(), 0);
    assert_eq!(c.produce("t", 0, "after"), 4);
    c.create_topic("u", 3, 3, &[]);
}

#[test]
fn broker_that_crashes_without_a_controller_is_fenced_by_the_next_one() {
    let mut c = Cluster::start(3, &[]);
    c.create_topic("t", 1, 3, &[]);
    c.produce("t", 0, "a");
    let leader = c.leader("t", 0);
    c.command(Command::Crash(CONTROLLER));
    c.command(Command::Crash(NodeId(leader)));
    c.run(Duration::from_secs(60));
    c.command(Command::Start(CONTROLLER));
    let activated = c.now;
    c.wait_for("another leader", Duration::from_secs(20), |c| {
        c.world.partition("t", 0).is_some_and(|p| p.leader.is_some_and(|now| now != NodeId(leader)))
    });
    let elapsed = c.now.since(activated);
    assert!(elapsed > Duration::from_secs(9) && elapsed < Duration::from_secs(12), "{elapsed:?}");
    assert_eq!(c.produce("t", 0, "b"), 1);
}

#[test]
fn create_topic_without_a_controller_fails_or_completes_later() {
    let mut c = Cluster::start(3, &[]);
    c.command(Command::Crash(CONTROLLER));
    let topic = CreatableTopic::default()
        .with_name(topic_name("t"))
        .with_num_partitions(1)
        .with_replication_factor(3);
    let request = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(3_000);
    let sent = c.send(1, 7, request);
    c.run(Duration::from_secs(1));
    c.command(Command::Start(CONTROLLER));
    c.wait_for("a response", Duration::from_secs(60), |c| c.outcome(sent).is_some());
    let ResponseKind::CreateTopics(response) = c.response(sent) else { panic!("unexpected response type") };
    let code = ErrorCode::from_code(response.topics[0].error_code).expect("a known error code");
    let exists = c.world.metadata().is_some_and(|image| image.topics.id("t").is_some());
    assert_eq!(code == ErrorCode::None, exists, "{code}");
}

#[test]
fn all_brokers_shut_down_promptly_together() {
    let mut c = Cluster::start(3, &[]);
    c.create_topic("t", 6, 3, &[]);
    c.produce("t", 0, "a");
    c.run(Duration::from_millis(1_300));
    let requested_at = c.now;
    for broker in 1..=3 {
        c.command(Command::Stop(NodeId(broker)));
    }
    c.wait_for("every broker to stop", Duration::from_secs(10), |c| {
        (1..=3).all(|id| !c.world.is_up(NodeId(id)))
    });
    // No broker waits for another broker that is shutting down to learn the new leaders.
    let elapsed = c.now.since(requested_at);
    assert!(elapsed < Duration::from_millis(100), "{elapsed:?}");
}
