//! A broker states why it delays a request, and an explanation follows that to the blocker.

use std::time::Duration;

use klamm_common::{ConnectionId, NodeId};
use klamm_diagnosis::explain::{Explain as _, Explanation, Fact, Question, Reason};
use klamm_wire::messages::fetch_request::{FetchPartition, FetchTopic};
use klamm_wire::messages::{DeleteTopicsRequest, FetchRequest, TopicName};
use klamm_wire::{ApiKey, BatchBuilder, Request};
use klamm_world::fault::{NodeFault, RequestAction, RequestMatch};
use klamm_world::{ClientRequest, Command, Fault, FaultId, Input};

use crate::idle::{Cluster, WALL, produce_request, settings};

fn start() -> Cluster {
    let mut cluster = Cluster::start(settings(2, 1, &[]));
    cluster.create("t", 1, 2, &[]);
    cluster.run(Duration::from_secs(1));
    cluster
}

fn leader(cluster: &Cluster) -> NodeId {
    cluster.world.partition("t", 0).unwrap().leader.unwrap()
}

fn pause(cluster: &mut Cluster, node: NodeId) {
    cluster.input(Input::Command(Command::Inject {
        id: FaultId(0),
        fault: Box::new(Fault::Node { node, fault: NodeFault::Pause }),
    }));
}

/// Sends a request to the leader, and returns the explanation of its client three seconds later.
fn explain_after(cluster: &mut Cluster, api_key: ApiKey, api_version: i16, request: Request) -> Explanation {
    let (connection, broker) =
        (ConnectionId(1000 + cluster.world.history().connections().count() as u64), leader(cluster));
    cluster.input(Input::Connect { connection, broker, host: "127.0.0.1".into(), login: None });
    let client_id = Some("c".into());
    let request = ClientRequest {
        connection,
        correlation_id: 1,
        api_key,
        api_version,
        client_id,
        request,
        inspected: None,
    };
    cluster.input(Input::Request(request));
    cluster.run(Duration::from_secs(3));
    cluster.world.why(&Question::Client("c".into())).unwrap()
}

#[track_caller]
fn assert_waits_for_fault(explanation: &Explanation, expected: &str, condition: &str) {
    let is_wait =
        |reason: &&Reason| matches!(reason.fact, Some(Fact::Waits { reason, .. }) if reason == expected);
    let wait = explanation.reasons.iter().find(is_wait);
    assert!(wait.is_some_and(|wait| wait.sentence.contains(condition)), "{explanation}");
    assert!(explanation.facts().any(|fact| matches!(fact, Fact::Fault { .. })), "{explanation}");
}

#[test]
fn write_waits_for_a_paused_follower() {
    let mut cluster = start();
    let follower = NodeId(3 - leader(&cluster).0);
    pause(&mut cluster, follower);
    let mut batch = BatchBuilder::new();
    batch.push(WALL, None, Some(b"a"), &[]);
    let request = produce_request("t", 0, batch.build().unwrap().to_bytes()).with_timeout_ms(30_000);
    let explanation = explain_after(&mut cluster, ApiKey::Produce, 9, request.into());
    assert_waits_for_fault(&explanation, "replication", "t-0 to reach 1");
}

#[test]
fn dropped_request_is_no_reason_once_its_client_has_succeeded_on_a_new_connection() {
    let mut cluster = start();
    let fault = Box::new(RequestMatch::api(ApiKey::Produce).nth(1).then(RequestAction::Drop).into());
    cluster.input(Input::Command(Command::Inject { id: FaultId(0), fault }));
    let mut batch = BatchBuilder::new();
    batch.push(WALL, None, Some(b"a"), &[]);
    let request = produce_request("t", 0, batch.build().unwrap().to_bytes());
    let explanation = explain_after(&mut cluster, ApiKey::Produce, 9, request.clone().into());
    assert!(explanation.facts().any(|fact| *fact == Fact::Fault { fault: 0 }), "{explanation}");
    assert_eq!(explain_after(&mut cluster, ApiKey::Produce, 9, request.into()).facts().next(), None);
}

#[test]
fn forwarded_request_waits_for_a_paused_controller_until_it_times_out() {
    for timeout_ms in [30_000, 1000] {
        let mut cluster = start();
        let controller = cluster.world.active_controller().unwrap();
        pause(&mut cluster, controller);
        let request = DeleteTopicsRequest::default().with_topic_names(vec![TopicName("u".into())]);
        let explanation =
            explain_after(&mut cluster, ApiKey::DeleteTopics, 5, request.with_timeout_ms(timeout_ms).into());
        assert_waits_for_fault(&explanation, "controller", "its DeleteTopics request");
    }
}

#[test]
fn fetch_min_bytes_is_named_only_if_it_holds_back_a_record() {
    for (offset, is_named) in [(0, true), (1, false)] {
        let mut cluster = start();
        cluster.produce("t", 0, "a", None);
        let partition = FetchPartition::default().with_fetch_offset(offset).with_partition_max_bytes(1 << 20);
        let topic = FetchTopic::default().with_topic(TopicName("t".into())).with_partitions(vec![partition]);
        let request = FetchRequest::default()
            .with_replica_id((-1).into())
            .with_max_wait_ms(20_000)
            .with_min_bytes(10_000)
            .with_max_bytes(1 << 20)
            .with_session_epoch(-1)
            .with_topics(vec![topic]);
        let explanation = explain_after(&mut cluster, ApiKey::Fetch, 11, request.into());
        let expected = Fact::BelowMinBytes { client_id: "c".into(), min_bytes: 10_000 };
        assert_eq!(explanation.facts().any(|fact| *fact == expected), is_named, "{explanation}");
    }
}
