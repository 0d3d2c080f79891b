//! Tests of fault exploration inside a test.

use std::time::{Duration, Instant};

use klamm::{Builder, Cluster};
use klamm_wire::messages::join_group_request::JoinGroupRequestProtocol;
use klamm_wire::messages::{FindCoordinatorRequest, GroupId, JoinGroupRequest, ResponseKind};
use klamm_wire::{ApiKey, Request};

use crate::client::Client;

fn builder() -> Builder {
    Cluster::builder().brokers(1).topic("t", 1, 1).report(false)
}

/// Writes one record with up to this many attempts, and asserts that it is stored.
fn store(cluster: &Cluster, attempts: usize) {
    let mut client = Client::connect(&cluster.bootstrap_servers());
    assert!((0..attempts).any(|_| client.produce("t", 0, &["a"], -1).is_ok()), "the record is lost");
}

#[test]
fn exploration_passes_a_producer_that_retries() {
    builder().explore().faults("retriable-error").run(|cluster| store(cluster, 2)).unwrap();
}

#[test]
#[should_panic = "In a test: cluster.replay_fault(\"retriable-error@Produce:test:t:0:0\")?;"]
fn exploration_fails_a_producer_that_does_not_retry() {
    builder().explore().faults("retriable-error").run(|cluster| store(cluster, 1)).unwrap();
}

#[test]
#[should_panic = "the broker returned error 19"]
fn returned_error_fails_a_run() {
    let exploration = builder().explore().faults("retriable-error");
    let store = |cluster: &klamm::blocking::Cluster| {
        let offset = Client::connect(&cluster.bootstrap_servers()).produce("t", 0, &["a"], -1);
        offset.map_err(|code| format!("the broker returned error {code}"))?;
        Ok(())
    };
    exploration.try_run(store).unwrap();
}

#[tokio::test]
#[should_panic = "FAILED"]
async fn async_test_can_spawn_tasks_and_fails_under_a_fault() {
    let exploration = builder().explore().faults("retriable-error");
    let result = exploration.run_async(async |cluster| {
        let servers = cluster.bootstrap_servers();
        let offset =
            tokio::spawn(async move { Client::connect(&servers).produce("t", 0, &["a"], -1) }).await?;
        offset.map_err(|code| format!("the broker returned error {code}"))?;
        cluster.wait_until(|world| world.partition("t", 0).unwrap().log_end() == Some(1)).await?;
        Ok(())
    });
    result.unwrap();
}

#[test]
#[should_panic = "the record is lost"]
fn replayed_fault_fires() {
    let cluster = builder().start_blocking().unwrap();
    cluster.replay_fault("retriable-error@Produce:test:t:0:0").unwrap();
    store(&cluster, 1);
}

#[test]
#[should_panic = "never fired"]
fn replayed_fault_must_fire() {
    let cluster = builder().start_blocking().unwrap();
    cluster.replay_fault("retriable-error@Produce:test:other:0:0").unwrap();
    store(&cluster, 1);
}

#[test]
fn failed_over_broker_restarts_without_a_further_request() {
    let cluster = Cluster::builder().topic("t", 1, 3).report(false).start_blocking().unwrap();
    cluster.replay_fault("failover@Produce:test:t:0:0").unwrap();
    let first = cluster.partition("t", 0).unwrap().leader.unwrap();
    let broker = cluster.broker(first).unwrap();
    // A client that knows only this broker cannot send anything else until it is back.
    Client::connect(broker.address()).produce("t", 0, &["a"], 1).unwrap();
    cluster.wait_until(|world| world.partition("t", 0).unwrap().leader != Some(first)).unwrap();
    cluster.wait_until(|world| world.partition("t", 0).unwrap().isr.contains(&first)).unwrap();
    Client::connect(broker.address()).api_versions();
}

#[test]
fn allowed_class_does_not_fail_the_exploration() {
    let exploration = builder().explore().as_configured().faults("retriable-error");
    exploration.allow("lost").allow("error").run(|cluster| store(cluster, 1)).unwrap();
}

/// Writes one record, and ignores the result.
fn send_unchecked(cluster: &klamm::blocking::Cluster) {
    let _ = Client::connect(&cluster.bootstrap_servers()).produce("t", 0, &["a"], -1);
}

#[test]
#[should_panic = "Call .guarantee(\"none\") if"]
fn dropped_record_fails_although_the_test_passes() {
    builder().explore().faults("non-retriable-error").run(send_unchecked).unwrap();
}

#[test]
fn dropped_record_passes_without_a_guarantee() {
    builder().explore().faults("non-retriable-error").guarantee("none").run(send_unchecked).unwrap();
}

#[test]
fn coordinator_moves_at_the_first_join_of_a_group() {
    let builder = Cluster::builder().config("group.initial.rebalance.delay.ms", "0");
    let cluster = builder.report(false).start_blocking().unwrap();
    cluster.replay_fault("move-coordinator@JoinGroup:test:g:0").unwrap();
    let mut client = Client::connect(cluster.bootstrap_servers().split(',').next().unwrap());
    let (find, started) =
        (Request::FindCoordinator(FindCoordinatorRequest::default().with_key("g".into())), Instant::now());
    let coordinator = loop {
        match client.call(ApiKey::FindCoordinator, 0, &find) {
            ResponseKind::FindCoordinator(found) if found.error_code == 0 => break found,
            _ => assert!(started.elapsed() < Duration::from_secs(60), "the group has no coordinator"),
        }
    };
    // Version 2 creates the group with its first request.
    let join = JoinGroupRequest::default()
        .with_group_id(GroupId("g".into()))
        .with_session_timeout_ms(10_000)
        .with_protocol_type("consumer".into())
        .with_protocols(vec![JoinGroupRequestProtocol::default().with_name("range".into())]);
    let mut member = Client::connect(&format!("{}:{}", coordinator.host, coordinator.port));
    member.call(ApiKey::JoinGroup, 2, &Request::JoinGroup(join));
}
