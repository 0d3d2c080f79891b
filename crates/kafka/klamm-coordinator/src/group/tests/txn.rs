//! Transactional offset commits: pending until the marker, then applied or discarded.

use klamm_wire::ErrorCode;
use klamm_wire::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use klamm_wire::messages::{
    GroupId, ProducerId, ResponseKind, TopicName, TransactionalId, TxnOffsetCommitRequest,
    TxnOffsetCommitResponse,
};
use klamm_wire::record::control::EndTxnMarker;

use super::harness::{FETCH, Harness, error, s};
use crate::group::offsets::txn::TxnCommit;
use crate::marker::{MarkersId, TxnEnd};

/// One day, in milliseconds.
const DAY: u64 = 24 * 60 * 60 * 1000;

fn request(group: &str, generation: i32, member: &str, offset: i64) -> TxnOffsetCommitRequest {
    let partition = TxnOffsetCommitRequestPartition::default()
        .with_partition_index(0)
        .with_committed_offset(offset)
        .with_committed_leader_epoch(-1);
    let topic = TxnOffsetCommitRequestTopic::default()
        .with_name(TopicName(s("orders")))
        .with_partitions(vec![partition]);
    TxnOffsetCommitRequest::default()
        .with_transactional_id(TransactionalId(s("T")))
        .with_group_id(GroupId(s(group)))
        .with_producer_id(ProducerId(7))
        .with_generation_id_or_member_epoch(generation)
        .with_member_id(s(member))
        .with_topics(vec![topic])
}

fn commit_in_txn(h: &mut Harness, request: TxnOffsetCommitRequest) -> ErrorCode {
    let rc = h.rc(5);
    let response = TxnOffsetCommitResponse::default();
    let commit = TxnCommit { request, response, guard: None };
    h.step(|coordinator, broker, ctx| coordinator.commit_transactional(broker, ctx, &rc, commit));
    match h.response(h.requests_sent()) {
        Some(ResponseKind::TxnOffsetCommit(response)) => error(response.topics[0].partitions[0].error_code),
        other => panic!("TxnOffsetCommit: {other:?}"),
    }
}

fn end_txn(h: &mut Harness, producer_id: i64, committed: bool) {
    let marker = EndTxnMarker { committed, coordinator_epoch: 0 };
    let end_txn = TxnEnd { producer_id, producer_epoch: 1, marker, version: 2 };
    let to = h.rc(2).reply_to;
    h.step(|coordinator, broker, ctx| {
        coordinator.complete_transaction(broker, ctx, 0, end_txn, MarkersId::default(), to);
    });
    let outcome = h.broker.markers.pop().expect("the marker is committed");
    assert_eq!((outcome.producer_id, outcome.error), (producer_id, ErrorCode::None));
}

/// Fetches the offset with `require_stable`.
fn fetch_stable(h: &mut Harness, group: &str) -> Result<i64, ErrorCode> {
    let token = h.send_fetch(FETCH, true, &[(group, Some("orders"))]);
    let partition = h.fetch_response(token).groups[0].topics[0].partitions[0].clone();
    match error(partition.error_code) {
        ErrorCode::None => Ok(partition.committed_offset),
        error => Err(error),
    }
}

#[test]
fn offset_is_pending_until_transaction_ends() {
    for committed in [true, false] {
        let mut h = Harness::new();
        assert_eq!(h.commit("g", -1, "", "orders", 5), ErrorCode::None);
        assert_eq!(commit_in_txn(&mut h, request("g", -1, "", 10)), ErrorCode::None);
        assert_eq!(h.fetch("g", "orders"), 5);
        assert_eq!(fetch_stable(&mut h, "g"), Err(ErrorCode::UnstableOffsetCommit));
        end_txn(&mut h, 8, true);
        assert_eq!(
            fetch_stable(&mut h, "g"),
            Err(ErrorCode::UnstableOffsetCommit),
            "the marker belongs to another producer"
        );
        end_txn(&mut h, 7, committed);
        let expected = if committed { 10 } else { 5 };
        assert_eq!((fetch_stable(&mut h, "g"), h.fetch("g", "orders")), (Ok(expected), expected));
    }
}

#[test]
fn pending_and_completed_offsets_survive_failover() {
    let mut h = Harness::new();
    assert_eq!(commit_in_txn(&mut h, request("g", -1, "", 10)), ErrorCode::None);
    let mut next = Harness::on_log(&[], h.broker.log.clone());
    assert_eq!(fetch_stable(&mut next, "g"), Err(ErrorCode::UnstableOffsetCommit));
    assert_eq!(next.fetch("g", "orders"), -1);
    end_txn(&mut next, 7, true);
    assert_eq!(fetch_stable(&mut next, "g"), Ok(10));
    let mut last = Harness::on_log(&[], next.broker.log.clone());
    assert_eq!((fetch_stable(&mut last, "g"), last.fetch("g", "orders")), (Ok(10), 10));
}

#[test]
fn later_non_transactional_commit_takes_precedence() {
    let mut h = Harness::new();
    assert_eq!(commit_in_txn(&mut h, request("g", -1, "", 10)), ErrorCode::None);
    assert_eq!(h.commit("g", -1, "", "orders", 20), ErrorCode::None);
    end_txn(&mut h, 7, true);
    assert_eq!(fetch_stable(&mut h, "g"), Ok(20));
}

#[test]
fn marker_is_invisible_until_committed() {
    let mut h = Harness::new();
    assert_eq!(h.commit("g", -1, "", "orders", 5), ErrorCode::None);
    assert_eq!(commit_in_txn(&mut h, request("g", -1, "", 10)), ErrorCode::None);
    h.broker.auto_commit = false;
    let marker = EndTxnMarker { committed: true, coordinator_epoch: 0 };
    let end_txn = TxnEnd { producer_id: 7, producer_epoch: 1, marker, version: 2 };
    let to = h.rc(2).reply_to;
    h.step(|coordinator, broker, ctx| {
        coordinator.complete_transaction(broker, ctx, 0, end_txn, MarkersId::default(), to);
    });
    assert_eq!(h.fetch("g", "orders"), 5);
    assert!(h.broker.markers.is_empty());
    h.commit_log();
    assert_eq!(h.fetch("g", "orders"), 10);
    assert_eq!(h.broker.markers.len(), 1);
}

#[test]
fn group_deletion_discards_pending_offsets() {
    let mut h = Harness::new();
    assert_eq!(commit_in_txn(&mut h, request("g", -1, "", 10)), ErrorCode::None);
    assert_eq!(h.delete_group("g"), ErrorCode::None);
    end_txn(&mut h, 7, true);
    assert_eq!(fetch_stable(&mut h, "g"), Ok(-1));
    let mut next = Harness::on_log(&[], h.broker.log.clone());
    assert_eq!(fetch_stable(&mut next, "g"), Ok(-1), "replaying the log does not restore the offset");
}

#[test]
fn pending_offset_prevents_expiration() {
    let mut h = Harness::new();
    assert_eq!(h.commit("g", -1, "", "orders", 5), ErrorCode::None);
    assert_eq!(commit_in_txn(&mut h, request("g", -1, "", 10)), ErrorCode::None);
    h.advance(8 * DAY);
    assert_eq!(h.fetch("g", "orders"), 5);
    assert!(h.has_group("g"));
    end_txn(&mut h, 7, false);
    h.advance(DAY);
    assert!(!h.has_group("g"));
    assert_eq!(h.fetch("g", "orders"), -1);
}

#[test]
fn transactional_commit_validates_member_and_generation() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 1);
    let generation = h.generation("g");
    let mut code = |generation, member: &str| commit_in_txn(&mut h, request("g", generation, member, 10));
    assert_eq!(code(generation - 1, &ids[0]), ErrorCode::IllegalGeneration);
    assert_eq!(code(generation, "stranger"), ErrorCode::UnknownMemberId);
    assert_eq!(code(generation, &ids[0]), ErrorCode::None);
    // Versions before KIP-447 have no member id.
    assert_eq!(code(-1, ""), ErrorCode::None);
    assert_eq!(commit_in_txn(&mut h, request("other", 3, "", 1)), ErrorCode::IllegalGeneration);
    let mut static_request = request("g", generation, &ids[0], 10);
    static_request.group_instance_id = Some(s("instance"));
    assert_eq!(commit_in_txn(&mut h, static_request), ErrorCode::UnknownMemberId);
}
