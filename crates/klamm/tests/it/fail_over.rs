//! Tests `fail_over`.

use klamm::ErrorKind;
use std::time::Duration;

use klamm::blocking::Cluster;
use klamm::{Builder, NodeId, TopicSpec};
use klamm_server::replay_world;

use crate::client::Client;
use crate::cluster::leader;

fn builder() -> Builder {
    Cluster::builder().topic("t", 1, 3)
}

/// Returns the replicas of `t-0`. The first is the leader, and the second is elected next.
fn replicas(cluster: &Cluster) -> [NodeId; 3] {
    cluster.partition("t", 0).unwrap().replicas.try_into().unwrap()
}

/// Asserts that a failover of `t-0` is rejected, and that it has no effect on any node.
#[track_caller]
fn assert_rejected(cluster: &Cluster, message: &str) {
    let before = cluster.inspect(|world| world.nodes());
    let error = cluster.fail_over("t", 0).unwrap_err();
    assert!(matches!(error.kind(), ErrorKind::Rejected | ErrorKind::Unavailable), "{error}");
    assert_eq!(error.to_string(), message);
    assert_eq!(cluster.inspect(|world| world.nodes()), before);
}

#[test]
fn new_leader_serves_clients_while_the_clock_stands_still() {
    let dir = tempfile::tempdir().unwrap();
    for builder in [builder(), builder().controllers(3), builder().data_dir(dir.path())] {
        let cluster = builder.start_blocking().unwrap();
        let [first, second, third] = replicas(&cluster);
        Client::connect(&leader(&cluster, "t", 0)).produce("t", 0, &["a"], -1).unwrap();
        cluster.clock().pause();
        let paused_at = cluster.clock().elapsed();

        assert_eq!(cluster.fail_over("t", 0).unwrap(), second);
        assert!(!cluster.broker(first).unwrap().is_up());
        assert_eq!(Client::connect(&leader(&cluster, "t", 0)).produce("t", 0, &["b"], -1), Ok(1));
        assert_eq!(cluster.fail_over("t", 0).unwrap(), third);
        assert_eq!(cluster.partition("t", 0).unwrap().log_end(), Some(2));
        assert_eq!(cluster.clock().elapsed(), paused_at);
    }
}

#[test]
fn old_leader_can_rejoin_before_its_session_would_have_expired() {
    let cluster = builder().config("broker.session.timeout.ms", "3600000").start_blocking().unwrap();
    let [first, ..] = replicas(&cluster);
    cluster.fail_over("t", 0).unwrap();
    cluster.broker(first).unwrap().restart().unwrap();
    cluster.wait_until(|world| world.partition("t", 0).is_some_and(|it| it.is_settled())).unwrap();
}

#[test]
fn failover_waits_for_delayed_messages() {
    let cluster = builder().latency(Duration::from_millis(5)).start_blocking().unwrap();
    let new = cluster.fail_over("t", 0).unwrap();
    assert_eq!(cluster.partition("t", 0).unwrap().logs[&new].leader_epoch, 1);
}

#[test]
fn failover_is_rejected_if_no_replica_can_take_over() {
    let cluster = Cluster::builder().brokers(1).topic("t", 1, 1).start_blocking().unwrap();
    assert_rejected(
        &cluster,
        "cannot fail over t-0: no replica can take over from broker 1; create the topic with a replication \
         factor of at least 2",
    );
    cluster.broker(1).unwrap().crash().unwrap();
    cluster.broker(1).unwrap().expire_session().unwrap();
    assert_rejected(
        &cluster,
        "cannot fail over t-0: it has no leader; start a broker that has a replica of it",
    );

    let cluster = builder().start_blocking().unwrap();
    cluster.fail_over("t", 0).unwrap();
    let last = cluster.fail_over("t", 0).unwrap();
    assert_rejected(
        &cluster,
        &format!(
            "cannot fail over t-0: no replica can take over from broker {last}; wait until another replica \
             is running and in the ISR"
        ),
    );
}

#[test]
fn failover_is_rejected_if_the_successor_is_not_running() {
    let cluster = builder().start_blocking().unwrap();
    cluster.clock().pause();
    let [_, second, third] = replicas(&cluster);
    let message = |state, remedy| {
        format!(
            "cannot fail over t-0: the controller would elect broker {second}, which is {state} but not \
             fenced yet; {remedy} that broker or expire its session first"
        )
    };
    let successor = cluster.broker(second).unwrap();
    let _paused = successor.pause().unwrap();
    assert_rejected(&cluster, &message("paused", "resume"));
    successor.crash().unwrap();
    assert_rejected(&cluster, &message("down", "start"));
    successor.expire_session().unwrap();
    assert_eq!(cluster.fail_over("t", 0).unwrap(), third);
}

#[test]
fn failover_is_rejected_until_a_new_controller_is_active() {
    let cluster = builder().controllers(3).start_blocking().unwrap();
    cluster.clock().pause();
    let [_, second, _] = replicas(&cluster);
    cluster.controller(cluster.active_controller().unwrap()).unwrap().crash().unwrap();
    assert_rejected(&cluster, "there is no active controller, so nothing can be failed over");
    cluster.clock().scale(10.0);
    cluster.clock().resume();
    cluster.wait_until(|world| world.active_controller().is_some()).unwrap();
    assert_eq!(cluster.fail_over("t", 0).unwrap(), second);
}

#[test]
fn unknown_partition_is_an_error() {
    let cluster = builder().start_blocking().unwrap();
    for (topic, partition) in [("t", 1), ("t", -1), ("u", 0)] {
        assert_eq!(cluster.fail_over(topic, partition).unwrap_err().kind(), ErrorKind::NotFound);
    }
}

#[test]
fn replica_outside_the_isr_takes_over_if_unclean_elections_are_enabled() {
    let topic = TopicSpec::new("t", 1, 3).config("unclean.leader.election.enable", "true");
    let cluster = Cluster::builder().topic_spec(topic).start_blocking().unwrap();
    cluster.clock().pause();
    let [first, second, _] = replicas(&cluster);
    let _held = cluster.faults().hold_isr("t", 0).unwrap();
    cluster.faults().set_isr("t", 0, &[first.0]).unwrap();
    assert_eq!(cluster.fail_over("t", 0).unwrap(), second);
}

#[test]
fn timeout_reports_a_paused_clock() {
    let topics = vec![TopicSpec::new("t", 1, 3)];
    let settings = klamm_server::ServerSettings { topics, port: 0, paused: true, ..Default::default() };
    let server = klamm_server::Server::start(settings).unwrap();
    let to = server.partition("t", 0).unwrap().replicas[1];
    let link = klamm_world::LinkSettings { latency: Duration::from_millis(1), jitter: Duration::ZERO };
    server.command(klamm_world::Command::SetLink { from: NodeId(100), to, link });
    let error = klamm_server::block_on(server.fail_over("t", 0, Duration::ZERO)).unwrap_err().to_string();
    assert!(
        error.contains("no replica has taken over t-0") && error.contains("the clock is paused"),
        "{error}"
    );
}

#[test]
fn failover_is_traced_and_replays_exactly() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("run");
    let cluster = builder().record(&file).trace(10_000).start_blocking().unwrap();
    let [first, second, _] = replicas(&cluster);
    cluster.fail_over("t", 0).unwrap();
    cluster.clock().pause();
    cluster.end_recording();
    let live = cluster.engine().inspect(|world| (world.status(), world.trace().hash()));

    let replayed = replay_world(&file).unwrap();
    assert_eq!((replayed.status(), replayed.trace().hash()), live);
    assert_eq!(replayed.partition("t", 0).unwrap().leader, Some(second));
    let events: Vec<_> = replayed.trace().events().map(|event| event.kind.to_string()).collect();
    assert!(events.contains(&format!("broker {first} fenced: session expired by a fault")), "{events:#?}");
}
