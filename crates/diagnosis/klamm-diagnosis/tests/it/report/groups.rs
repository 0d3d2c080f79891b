//! Tests the committed offsets in a history, and their cost.

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;
use std::time::Duration;

use klamm_common::NodeId;
use klamm_wire::messages::join_group_request::JoinGroupRequestProtocol;
use klamm_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use klamm_wire::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use klamm_wire::messages::{
    AddOffsetsToTxnRequest, DeleteGroupsRequest, EndTxnRequest, FindCoordinatorRequest, GroupId,
    JoinGroupRequest, OffsetCommitRequest, SyncGroupRequest, TopicName, TransactionalId,
    TxnOffsetCommitRequest,
};
use klamm_wire::{ApiKey, Request};
use klamm_world::Command;
use serde_json::{Value, json};

use crate::report::recorder::{Recorder, TOPIC};
use crate::report::{export, init_transactions};

/// Counts the allocations of each thread, as a measure of work that does not depend on the machine.
struct CountingAllocator;

thread_local! {
    static ALLOCATIONS: Cell<u64> = const { Cell::new(0) };
}

#[global_allocator]
static ALLOCATOR: CountingAllocator = CountingAllocator;

// SAFETY: every call is forwarded unchanged to the system allocator.
unsafe impl GlobalAlloc for CountingAllocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let _ = ALLOCATIONS.try_with(|count| count.set(count.get() + 1));
        // SAFETY: the caller upholds the contract.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        // SAFETY: the caller upholds the contract.
        unsafe { System.dealloc(pointer, layout) }
    }
}

fn group_id(group: &str) -> GroupId {
    GroupId(group.to_owned().into())
}

/// Sends a request to every broker. Only the coordinator accepts it.
fn broadcast(recorder: &mut Recorder, api: ApiKey, version: i16, request: impl Into<Request>) {
    let request = request.into();
    for broker in 1..=3 {
        recorder.send(broker, api, version, request.clone());
    }
    recorder.advance(Duration::from_millis(20));
}

/// Starts a cluster whose group coordinators have loaded their partitions.
fn start() -> Recorder {
    let mut recorder = Recorder::start();
    recorder.send(1, ApiKey::FindCoordinator, 1, FindCoordinatorRequest::default().with_key("g".into()));
    recorder.advance_secs(1);
    recorder
}

fn commit(recorder: &mut Recorder, group: &str, offset: i64) {
    let partition = OffsetCommitRequestPartition::default().with_committed_offset(offset);
    let topic = OffsetCommitRequestTopic::default()
        .with_name(TopicName(TOPIC.into()))
        .with_partitions(vec![partition]);
    let request = OffsetCommitRequest::default().with_group_id(group_id(group)).with_topics(vec![topic]);
    broadcast(recorder, ApiKey::OffsetCommit, 7, request);
}

/// Returns the values that the committed offset of the only group has had.
fn offsets(recorder: &Recorder) -> Value {
    let exported = export(recorder);
    let changes = exported.parts["log-0"]["committed"][0][1].as_array().into_iter().flatten();
    changes.map(|change| change[1].clone()).collect()
}

#[test]
fn committed_offset_is_followed_through_a_failover_and_the_deletion_of_its_group() {
    let mut recorder = start();
    commit(&mut recorder, "g", 1);
    let coordinator: NodeId = recorder.world.group("g").unwrap().coordinator;
    recorder.command(Command::Crash(coordinator));
    recorder.advance_secs(15);
    commit(&mut recorder, "g", 2);
    let delete = DeleteGroupsRequest::default().with_groups_names(vec![group_id("g")]);
    broadcast(&mut recorder, ApiKey::DeleteGroups, 1, delete);
    assert_eq!(offsets(&recorder), json!([1, 2, null]));
}

#[test]
fn transactional_offset_appears_when_its_transaction_commits() {
    let mut recorder = start();
    init_transactions(&mut recorder);
    let id = || TransactionalId("tx".into());
    let add = AddOffsetsToTxnRequest::default().with_transactional_id(id()).with_group_id(group_id("g"));
    broadcast(&mut recorder, ApiKey::AddOffsetsToTxn, 1, add);
    let partition = TxnOffsetCommitRequestPartition::default().with_committed_offset(7);
    let topic = TxnOffsetCommitRequestTopic::default()
        .with_name(TopicName(TOPIC.into()))
        .with_partitions(vec![partition]);
    let request = TxnOffsetCommitRequest::default().with_transactional_id(id()).with_group_id(group_id("g"));
    broadcast(&mut recorder, ApiKey::TxnOffsetCommit, 2, request.with_topics(vec![topic]));
    assert_eq!(offsets(&recorder), json!([]));
    let end = EndTxnRequest::default().with_transactional_id(id()).with_committed(true);
    broadcast(&mut recorder, ApiKey::EndTxn, 1, end);
    assert_eq!(offsets(&recorder), json!([7]));
}

/// Returns the allocations for the report of a run in which each group commits and gets a member.
fn allocations_for(groups: usize) -> u64 {
    let mut recorder = start();
    for number in 0..groups {
        let group = format!("g{number}");
        commit(&mut recorder, &group, 1);
        let join = JoinGroupRequest::default()
            .with_group_id(group_id(&group))
            .with_session_timeout_ms(1_800_000)
            .with_rebalance_timeout_ms(60_000)
            .with_protocol_type("consumer".into())
            .with_protocols(vec![JoinGroupRequestProtocol::default().with_name("range".into())]);
        broadcast(&mut recorder, ApiKey::JoinGroup, 2, join);
        recorder.advance_secs(3);
        let member = recorder.world.group(&group).unwrap().group.members.into_keys().next().unwrap();
        let sync = SyncGroupRequest::default().with_group_id(group_id(&group)).with_generation_id(1);
        broadcast(&mut recorder, ApiKey::SyncGroup, 1, sync.with_member_id(member));
        assert_eq!(recorder.world.group(&group).unwrap().group.state, "Stable");
    }
    let before = ALLOCATIONS.get();
    let exported = export(&recorder);
    assert_eq!(exported.parts["log-0"]["committed"].as_array().unwrap().len(), groups);
    ALLOCATIONS.get() - before
}

#[test]
fn work_is_linear_in_the_number_of_groups() {
    let [few, more, most] = [5, 35, 65].map(allocations_for);
    let (first, second) = (more - few, most - more);
    assert!(
        second < first + first / 20,
        "30 more groups take {first} allocations, and the next 30 take {second}"
    );
}
