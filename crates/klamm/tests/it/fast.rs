//! Tests of fast mode.

use std::time::Duration;

use klamm::blocking::Cluster;
use klamm::{Builder, ErrorCode};
use klamm_server::replay_world;
use klamm_wire::messages::{
    ConsumerGroupHeartbeatRequest, FindCoordinatorRequest, GroupId, ResponseKind, TopicName,
};
use klamm_wire::{ApiKey, Request};

use crate::client::{Client, fetch, fetched};

fn builder() -> Builder {
    klamm::Cluster::builder().fast().brokers(1).topic("t", 1, 1)
}

fn heartbeat(member: &'static str, instance: Option<&'static str>) -> Request {
    let request = ConsumerGroupHeartbeatRequest::default()
        .with_group_id(GroupId("g".into()))
        .with_member_id(member.into())
        .with_instance_id(instance.map(Into::into))
        .with_rebalance_timeout_ms(60_000)
        .with_subscribed_topic_names(Some(vec![TopicName("t".into())]))
        .with_topic_partitions(Some(Vec::new()));
    request.into()
}

/// Joins group `g` on a new connection. Returns that, and the heartbeat interval.
fn join(bootstrap: &str, member: &'static str, instance: Option<&'static str>) -> (Client, i32) {
    let mut client = Client::connect(bootstrap);
    client.call(ApiKey::FindCoordinator, 3, &FindCoordinatorRequest::default().with_key("g".into()).into());
    let ResponseKind::ConsumerGroupHeartbeat(response) =
        client.call(ApiKey::ConsumerGroupHeartbeat, 1, &heartbeat(member, instance))
    else {
        panic!("the response is of another API")
    };
    assert_eq!(response.error_code, 0);
    (client, response.heartbeat_interval_ms)
}

fn members(world: &klamm_world::World) -> Vec<String> {
    world.groups().values().flat_map(|status| status.group.members.keys().map(ToString::to_string)).collect()
}

fn close(cluster: &Cluster, client: Client) {
    let open = cluster.inspect(klamm::state::World::connections);
    drop(client);
    cluster.wait_until(|world| world.connections() < open).unwrap();
}

fn receive_records(client: &mut Client) -> Vec<String> {
    let ResponseKind::Fetch(response) = client.receive() else { panic!("the response is of another API") };
    fetched(&response)
}

#[test]
fn empty_fetch_returns_early_unless_it_waits_for_a_minimum() {
    let cluster = builder().start_blocking().unwrap();
    let [mut batching, mut client] = [(); 2].map(|()| Client::connect(&cluster.bootstrap_servers()));
    let Request::Fetch(request) = fetch("t", 0, 0, i32::MAX) else { unreachable!() };
    batching.send(ApiKey::Fetch, 12, &request.clone().with_min_bytes(2).into());
    for _ in 0..5 {
        client.send(ApiKey::Fetch, 12, &request.clone().with_min_bytes(1).into());
        assert!(receive_records(&mut client).is_empty());
    }
    client.produce("t", 0, &["a"], -1).unwrap();
    assert_eq!(receive_records(&mut batching), ["a"]);
}

#[test]
fn only_a_dynamic_member_that_closed_its_last_connection_expires_early() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("run");
    let cluster = builder().record(&file).start_blocking().unwrap();
    let join = |member, instance| join(&cluster.bootstrap_servers(), member, instance).0;
    let mut reset = join("reset", None);
    cluster.clock().pause();
    let _fault = cluster.faults().on(ApiKey::Fetch).nth(1).close_before().unwrap();
    reset.send(ApiKey::Fetch, 12, &fetch("t", 0, 0, 0));
    assert!(reset.is_closed());
    close(&cluster, join("static", Some("instance")));
    close(&cluster, join("reconnected", None));
    let _open = [join("reconnected", None), join("two-connections", None)];
    close(&cluster, join("two-connections", None));
    close(&cluster, join("gone", None));
    assert_eq!(cluster.engine().inspect(members).len(), 5);

    cluster.clock().advance(Duration::from_millis(600));
    cluster.wait_until(|_| cluster.engine().inspect(members).len() < 5).unwrap();
    let remaining = ["reconnected", "reset", "static", "two-connections"];
    assert_eq!(cluster.engine().inspect(members), remaining);
    cluster.end_recording();
    assert_eq!(members(&replay_world(&file).unwrap()), remaining);
}

#[test]
fn member_that_closes_a_failed_connection_keeps_its_session() {
    let cluster = builder().start_blocking().unwrap();
    let [mut rejected, mut timed_out, mut gone] =
        ["rejected", "timed-out", "gone"].map(|member| join(&cluster.bootstrap_servers(), member, None).0);
    cluster.clock().pause();
    let api = ApiKey::ConsumerGroupHeartbeat;
    let _error = cluster.faults().on(api).first(2).error(ErrorCode::NotCoordinator).unwrap();
    rejected.call(api, 1, &heartbeat("rejected", None));
    gone.call(api, 1, &heartbeat("gone", None));
    // A client may have sent this request before it read the error.
    rejected.call(api, 1, &heartbeat("rejected", None));
    let hold = cluster.faults().on(api).nth(1).hold().unwrap();
    timed_out.send(api, 1, &heartbeat("timed-out", None));
    hold.wait_until_fired_blocking(1, Duration::from_secs(30)).unwrap();
    cluster.clock().advance(Duration::from_millis(100));
    gone.call(api, 1, &heartbeat("gone", None));

    close(&cluster, rejected);
    // The broker closes its side once it has sent the late response.
    drop(timed_out);
    hold.heal();
    cluster.wait_until(|world| world.connections() == 1).unwrap();
    close(&cluster, gone);
    // A member has longer to reconnect after a failure.
    cluster.clock().advance(Duration::from_secs(6));
    cluster.wait_until(|_| cluster.engine().inspect(members).len() < 3).unwrap();
    assert_eq!(cluster.engine().inspect(members), ["rejected", "timed-out"]);
}

#[test]
fn member_that_leaves_its_former_coordinator_expires_only_if_it_cannot_know_the_new_one() {
    let cluster = builder().brokers(2).config("offsets.topic.num.partitions", "1").start_blocking().unwrap();
    let lookup: Request = FindCoordinatorRequest::default().with_key("g".into()).into();
    let mut other = Client::connect(cluster.broker(1).unwrap().address());
    other.call(ApiKey::FindCoordinator, 3, &lookup);
    let former = cluster.engine().inspect(|world| world.group_coordinator("g")).unwrap();
    let address = cluster.broker(former).unwrap().address().to_owned();
    let [informed, gone] = ["informed", "gone"].map(|member| join(&address, member, None).0);
    cluster.move_group_coordinator("g").unwrap();
    cluster.wait_until(|world| world.groups().values().any(|group| group.coordinator != former)).unwrap();
    cluster.clock().pause();

    close(&cluster, gone);
    other.call(ApiKey::FindCoordinator, 3, &lookup);
    close(&cluster, informed);
    close(&cluster, other);
    cluster.clock().advance(Duration::from_millis(600));
    cluster.wait_until(|_| cluster.engine().inspect(members).len() < 2).unwrap();
    assert_eq!(cluster.engine().inspect(members), ["informed"]);
}

#[test]
fn member_expires_only_if_its_client_also_closes_another_connection() {
    let cluster = builder().start_blocking().unwrap();
    let [running, gone] =
        ["running", "gone"].map(|member| join(&cluster.bootstrap_servers(), member, None).0);
    let [_open, closed] = [(); 2].map(|()| {
        let mut client = Client::connect(&cluster.bootstrap_servers());
        client.call(ApiKey::Fetch, 12, &fetch("t", 0, 0, 0));
        client
    });
    cluster.clock().pause();
    close(&cluster, running);
    cluster.clock().advance(Duration::from_millis(600));
    close(&cluster, gone);
    close(&cluster, closed);
    cluster.clock().advance(Duration::from_millis(600));
    cluster.wait_until(|_| cluster.engine().inspect(members).len() < 2).unwrap();
    assert_eq!(cluster.engine().inspect(members), ["running"]);
}

#[test]
fn member_whose_idle_connection_was_closed_keeps_its_session() {
    let cluster = builder().config("connections.max.idle.ms", "1000").start_blocking().unwrap();
    let join = |member| join(&cluster.bootstrap_servers(), member, None).0;
    let mut idle = join("idle");
    cluster.clock().pause();
    let open = cluster.inspect(klamm::state::World::connections);
    assert!(idle.is_closed());
    cluster.wait_until(|world| world.connections() < open.max(1)).unwrap();
    drop(join("gone"));
    cluster.clock().resume();
    cluster.wait_until(|_| !cluster.engine().inspect(members).contains(&"gone".to_owned())).unwrap();
    assert_eq!(cluster.engine().inspect(members), ["idle"]);
}

#[test]
fn heartbeat_interval_is_short_unless_it_or_a_bound_is_configured() {
    let interval =
        |builder: Builder| join(&builder.start_blocking().unwrap().bootstrap_servers(), "a", None).1;
    assert_eq!(interval(builder()), 100);
    assert_eq!(interval(builder().kafka_version("4.0")), 100);
    assert_eq!(interval(builder().config("group.consumer.heartbeat.interval.ms", "6000")), 6000);
    assert_eq!(interval(builder().config("group.consumer.min.heartbeat.interval.ms", "1000")), 5000);
}

#[test]
fn exploration_keeps_the_timing_of_kafka() {
    let test = |cluster: &klamm::Cluster| {
        let (mut client, interval) = join(&cluster.bootstrap_servers(), "a", None);
        assert_eq!(interval, 5000);
        assert!((0..2).any(|_| client.produce("t", 0, &["a"], -1).is_ok()));
    };
    builder().report(false).explore().faults("retriable-error").run(|cluster| test(cluster)).unwrap();
}
