//! Coordinator responses when the ISR shrinks below `min.insync.replicas` after an append.
//!
//! Up to Kafka 3.6 the high watermark still advances in that case (KAFKA-15583), and a Produce with
//! `acks=all` fails with `NOT_ENOUGH_REPLICAS_AFTER_APPEND`. The transaction coordinator appends
//! like such a Produce (`ReplicaManager.appendRecords`) and returns `COORDINATOR_NOT_AVAILABLE` to
//! its clients. The group coordinator only waits for the high watermark (`CoordinatorRuntime`).

use std::time::Duration;

use klamm_common::{LegacyBehavior, NodeId};
use klamm_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use klamm_wire::messages::{
    FindCoordinatorRequest, GroupId, InitProducerIdRequest, OffsetCommitRequest, ResponseKind, TopicName,
    TransactionalId,
};
use klamm_wire::{ApiKey, BatchBuilder, ErrorCode, Request, Response};
use klamm_world::fault::{CutMode, Link, MessageFilter, NetworkFault};
use klamm_world::{Command, Input};

use crate::idle::{Cluster, WALL, produce_request, settings};

const SECOND: Duration = Duration::from_secs(1);
const NAME: &str = "t";

fn start(strict: bool) -> Cluster {
    let config = [
        ("offsets.topic.num.partitions", "1"),
        ("offsets.topic.replication.factor", "2"),
        ("transaction.state.log.num.partitions", "1"),
        ("transaction.state.log.replication.factor", "2"),
        ("transaction.state.log.min.isr", "2"),
        ("min.insync.replicas", "2"),
        ("replica.lag.time.max.ms", "1000"),
    ];
    let mut settings = settings(2, 1, &config.map(|(key, value)| (key, value.to_owned())));
    settings.legacy_behaviors = settings.legacy_behaviors.with(LegacyBehavior::StrictMinIsr, strict);
    let mut cluster = Cluster::start(settings);
    cluster.create(NAME, 1, 2, &[]);
    cluster
}

fn code(response: Option<Response>) -> ErrorCode {
    let Some(Response::Other(response)) = response else { panic!("{response:?}") };
    let code = match *response {
        ResponseKind::InitProducerId(reply) => reply.error_code,
        ResponseKind::OffsetCommit(reply) => reply.topics[0].partitions[0].error_code,
        ResponseKind::Produce(reply) => reply.responses[0].partition_responses[0].error_code,
        other => panic!("{other:?}"),
    };
    ErrorCode::from_code(code).unwrap()
}

/// Waits for the coordinator of [`NAME`], as a group id or transactional id, and returns it.
fn coordinator(cluster: &mut Cluster, key_type: i8) -> NodeId {
    for _ in 0..20 {
        let request = FindCoordinatorRequest::default()
            .with_key_type(key_type)
            .with_coordinator_keys(vec![NAME.into()]);
        let reply = cluster.send(NodeId(1), ApiKey::FindCoordinator, 4, request.into());
        let Some(Response::Other(reply)) = reply else { panic!("{reply:?}") };
        let ResponseKind::FindCoordinator(reply) = *reply else { panic!("{reply:?}") };
        if reply.coordinators[0].error_code == 0 {
            return NodeId(reply.coordinators[0].node_id.0);
        }
        cluster.run(SECOND);
    }
    panic!("no coordinator was found");
}

fn commit() -> Request {
    let partition = OffsetCommitRequestPartition::default().with_committed_offset(1);
    let topic = OffsetCommitRequestTopic::default()
        .with_name(TopicName(NAME.into()))
        .with_partitions(vec![partition]);
    let request = OffsetCommitRequest::default()
        .with_group_id(GroupId(NAME.into()))
        .with_generation_id_or_member_epoch(-1)
        .with_topics(vec![topic]);
    request.into()
}

fn init() -> Request {
    let request = InitProducerIdRequest::default()
        .with_transactional_id(Some(TransactionalId(NAME.into())))
        .with_transaction_timeout_ms(20_000);
    request.into()
}

fn produce() -> Request {
    let mut batch = BatchBuilder::new();
    batch.push(WALL, Some(b"key"), Some(b"value"), &[]);
    produce_request(NAME, 0, batch.build().unwrap().to_bytes()).into()
}

/// Sends a request to a leader that loses its only follower at that moment, and returns the error
/// code.
fn send_without_follower(
    strict: bool,
    leader: impl FnOnce(&mut Cluster) -> NodeId,
    (key, version): (ApiKey, i16),
    request: fn() -> Request,
) -> (Cluster, NodeId, ErrorCode) {
    let mut cluster = start(strict);
    let leader = leader(&mut cluster);
    cluster.run(3 * SECOND);
    assert_eq!(code(cluster.send(leader, key, version, request())), ErrorCode::None);
    let link = Link::between(NodeId(1), NodeId(2));
    let cut = NetworkFault::Cut { link, messages: MessageFilter::All, fate: CutMode::Lost };
    let cut = cluster.world.inject(cluster.world.now(), cut, &mut Vec::new()).unwrap();
    let reply = code(cluster.send(leader, key, version, request()));
    cluster.input(Input::Command(Command::Heal(cut)));
    cluster.run(60 * SECOND);
    (cluster, leader, reply)
}

#[test]
fn produce_fails_when_isr_shrinks_after_append() {
    let leader = |cluster: &mut Cluster| cluster.world.partition(NAME, 0).unwrap().leader.unwrap();
    let api = (ApiKey::Produce, 9);
    assert_eq!(send_without_follower(false, leader, api, produce).2, ErrorCode::NotEnoughReplicasAfterAppend);
    assert_eq!(send_without_follower(true, leader, api, produce).2, ErrorCode::RequestTimedOut);
}

#[test]
fn group_coordinator_waits_only_for_high_watermark() {
    let api = (ApiKey::OffsetCommit, 8);
    assert_eq!(
        send_without_follower(false, |cluster| coordinator(cluster, 0), api, commit).2,
        ErrorCode::None
    );
    let timed_out = send_without_follower(true, |cluster| coordinator(cluster, 0), api, commit).2;
    assert_eq!(timed_out, ErrorCode::CoordinatorNotAvailable);
}

#[test]
fn transaction_coordinator_fails_append_when_isr_shrinks() {
    for strict in [false, true] {
        let api = (ApiKey::InitProducerId, 4);
        let (mut cluster, leader, reply) =
            send_without_follower(strict, |cluster| coordinator(cluster, 1), api, init);
        assert_eq!(reply, ErrorCode::CoordinatorNotAvailable, "strict: {strict}");
        // The failed transition was not applied, so it does not block the next one.
        assert_eq!(code(cluster.send(leader, ApiKey::InitProducerId, 4, init())), ErrorCode::None);
    }
}
