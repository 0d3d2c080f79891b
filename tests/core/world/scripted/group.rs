//! Tests of classic group members: assignments, rebalances and commits.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_wire::messages::create_partitions_request::CreatePartitionsTopic;
use klamm_wire::messages::{CreatePartitionsRequest, TopicName};
use klamm_wire::{ApiKey, ErrorCode, Request};
use klamm_world::scripted::{
    Assignor, ClientError, ConsumerOp, GroupSettings, HistoryEvent, MemberState, OffsetReset, OpId, OpValue,
    ScriptedConsumerSpec, ScriptedProducerSpec,
};
use klamm_world::{ClientId, Command};

use super::{Harness, TOPIC};

pub(super) const HOUR: Duration = Duration::from_secs(3600);
pub(super) const SECOND: Duration = Duration::from_secs(1);
pub(super) const CONFIG: &[(&str, &str)] = &[
    ("group.initial.rebalance.delay.ms", "0"),
    ("min.insync.replicas", "2"),
    ("offsets.topic.replication.factor", "3"),
    ("offsets.topic.num.partitions", "1"),
];

pub(super) fn harness(seed: u64) -> Harness {
    let mut harness = Harness::new(seed, CONFIG);
    harness.create_topic(TOPIC, &[&[1, 2, 3], &[2, 3, 1], &[3, 1, 2]]);
    harness
}

pub(super) fn settings() -> GroupSettings {
    GroupSettings {
        session_timeout: Duration::from_secs(6),
        heartbeat_interval: SECOND,
        ..GroupSettings::new("g")
    }
}

pub(super) fn member(harness: &mut Harness, group: GroupSettings) -> ClientId {
    let spec = ScriptedConsumerSpec {
        auto_offset_reset: OffsetReset::Earliest,
        group: Some(Box::new(group)),
        ..ScriptedConsumerSpec::default()
    };
    let member = harness.consumer(spec);
    harness.start_op(member, ConsumerOp::Subscribe(vec![TOPIC.into()]).into());
    member
}

/// Adds a member that polls for an hour.
pub(super) fn polling(harness: &mut Harness, group: GroupSettings) -> ClientId {
    let member = member(harness, group);
    harness.start_op(member, ConsumerOp::Consume { within: HOUR }.into());
    member
}

pub(super) fn assignment(harness: &Harness, member: ClientId) -> Vec<i32> {
    harness.world.client_positions(member).keys().map(|name| name.partition).collect()
}

/// Waits until the members own all partitions between them, and each owns at least one.
pub(super) fn settle(harness: &mut Harness, members: &[ClientId], total: usize) {
    harness.run_until("a stable assignment", |world| {
        let assignments: Vec<_> = members.iter().map(|member| world.client_positions(*member)).collect();
        let all: BTreeSet<_> = assignments.iter().flat_map(BTreeMap::keys).collect();
        let stable = |member: &ClientId| world.client_member(*member).unwrap().state == MemberState::Stable;
        all.len() == total
            && assignments.iter().map(BTreeMap::len).sum::<usize>() == total
            && assignments.iter().all(|assignment| !assignment.is_empty())
            && members.iter().all(stable)
    });
}

pub(super) fn generation(harness: &Harness, member: ClientId) -> i32 {
    harness.world.client_member(member).unwrap().generation
}

pub(super) fn run_for(harness: &mut Harness, member: ClientId, within: Duration) -> OpId {
    let op = harness.start_op(member, ConsumerOp::Consume { within }.into());
    harness.result(member, op).unwrap();
    op
}

pub(super) fn commit(harness: &mut Harness, member: ClientId) -> Result<OpValue, ClientError> {
    let op = harness.start_op(member, ConsumerOp::Commit(None).into());
    harness.result(member, op)
}

pub(super) fn committed(harness: &mut Harness, member: ClientId) -> Option<i64> {
    let name = TopicPartition::new(TOPIC, 0);
    let op = harness.start_op(member, ConsumerOp::Committed(vec![name.clone()]).into());
    match harness.result(member, op).unwrap() {
        OpValue::Committed(offsets) => offsets[&name].map(|committed| committed.offset),
        other => panic!("{other:?}"),
    }
}

/// Returns a member's history of assignments and revocations, as strings.
pub(super) fn assignment_history(harness: &Harness, client: ClientId) -> Vec<String> {
    let numbers = |partitions: &[TopicPartition]| {
        let numbers: Vec<_> = partitions.iter().map(|name| name.partition.to_string()).collect();
        numbers.join(" ")
    };
    let events = harness.world.client_history().entries().filter(|entry| entry.client == client);
    events
        .filter_map(|entry| match &entry.event {
            HistoryEvent::Assigned { partitions, .. } => Some(format!("has {}", numbers(partitions))),
            HistoryEvent::Revoked { partitions, lost } => {
                Some(format!("{} {}", if *lost { "lost" } else { "revoked" }, numbers(partitions)))
            }
            _ => None,
        })
        .collect()
}

#[test]
fn members_share_partitions_and_elect_one_leader() {
    let mut harness = harness(1);
    let first = polling(&mut harness, settings());
    settle(&mut harness, &[first], 3);
    let second = polling(&mut harness, settings());
    settle(&mut harness, &[first, second], 3);
    let statuses = [first, second].map(|member| harness.world.client_member(member).unwrap());
    assert_eq!(statuses.iter().filter(|status| status.leads).count(), 1);
    assert_eq!(statuses[0].generation, statuses[1].generation);
    let mut assignments = [assignment(&harness, first), assignment(&harness, second)];
    let has: Vec<_> = assignments[0].iter().map(ToString::to_string).collect();
    assert_eq!(
        assignment_history(&harness, first),
        ["has 0 1 2", "revoked 0 1 2", &format!("has {}", has.join(" "))]
    );
    assignments.sort();
    assert_eq!(assignments, [vec![0, 1], vec![2]]);
}

#[test]
fn stopped_member_is_removed_after_session_timeout() {
    let mut harness = harness(2);
    let members = [polling(&mut harness, settings()), polling(&mut harness, settings())];
    settle(&mut harness, &members, 3);
    harness.command(Command::StopClient(members[1]));
    let before = harness.world.now();
    settle(&mut harness, &members[..1], 3);
    let took = harness.world.now().since(before);
    assert!(took > Duration::from_secs(4) && took < Duration::from_secs(9), "{took:?}");
}

#[test]
fn unsubscribing_member_is_removed_immediately() {
    let mut harness = harness(3);
    let (first, second) = (polling(&mut harness, settings()), member(&mut harness, settings()));
    harness.start_op(second, ConsumerOp::Consume { within: Duration::from_secs(20) }.into());
    settle(&mut harness, &[first, second], 3);
    let leave = harness.start_op(second, ConsumerOp::Unsubscribe.into());
    harness.result(second, leave).unwrap();
    let before = harness.world.now();
    settle(&mut harness, &[first], 3);
    assert!(harness.world.now().since(before) < Duration::from_secs(2));
    assert!(harness.world.client_member(second).unwrap().member_id.is_empty());
}

#[test]
fn new_member_resumes_from_committed_offset() {
    let mut harness = harness(4);
    let producer = harness.producer(ScriptedProducerSpec::default());
    for value in ["a", "b", "c"] {
        harness.sent(producer, value);
    }
    let first = member(&mut harness, settings());
    assert_eq!(committed(&mut harness, first), None);
    run_for(&mut harness, first, Duration::from_secs(5));
    commit(&mut harness, first).unwrap();
    assert_eq!(committed(&mut harness, first), Some(3));
    harness.command(Command::StopClient(first));
    harness.sent(producer, "d");
    let second = member(&mut harness, settings());
    let op = harness.start_op(second, ConsumerOp::Poll { at_least: 1, within: HOUR }.into());
    let records = harness.result(second, op).unwrap().records().unwrap().to_vec();
    assert_eq!(records.iter().map(|record| record.offset).collect::<Vec<_>>(), [3]);
    let resumed = harness
        .world
        .client_history()
        .entries()
        .any(|entry| matches!(entry.event, HistoryEvent::Positioned { to: 3, cause: "committed", .. }));
    assert!(resumed);
}

#[test]
fn member_exceeding_max_poll_interval_leaves_and_cannot_commit() {
    let mut harness = harness(5);
    let slow = GroupSettings { max_poll_interval: Duration::from_secs(10), ..settings() };
    let (first, second) = (member(&mut harness, slow), polling(&mut harness, settings()));
    run_for(&mut harness, first, Duration::from_secs(5));
    settle(&mut harness, &[first, second], 3);
    // The member keeps sending heartbeats, but does not poll.
    settle(&mut harness, &[second], 3);
    assert_eq!(harness.world.client_member(first).unwrap().state, MemberState::Unjoined);
    assert_eq!(commit(&mut harness, first).unwrap_err(), ClientError::CommitFailed { error: None });
    run_for(&mut harness, first, Duration::from_secs(5));
    settle(&mut harness, &[first, second], 3);
    assert!(
        assignment_history(&harness, first)[1].starts_with("lost"),
        "{:?}",
        assignment_history(&harness, first)
    );
}

#[test]
fn old_generation_can_commit_while_rebalance_is_preparing() {
    let mut harness = harness(6);
    let first = member(&mut harness, settings());
    run_for(&mut harness, first, Duration::from_secs(5));
    assert_eq!(generation(&harness, first), 1);
    // A new member waits for the first, which does not poll and therefore does not rejoin.
    let _second = polling(&mut harness, settings());
    harness.run(Duration::from_secs(3));
    let error = commit(&mut harness, first);
    assert_eq!(error, Ok(OpValue::Done), "until all have joined, the old generation may commit");
    run_for(&mut harness, first, Duration::from_secs(5));
    assert_eq!(generation(&harness, first), 2);
}

#[test]
fn expired_member_fails_to_commit_and_rejoins() {
    let mut harness = harness(7);
    // The member's heartbeats are so rare that the coordinator expires it without it noticing.
    let quiet = GroupSettings { heartbeat_interval: Duration::from_secs(30), ..settings() };
    let (first, second) = (member(&mut harness, quiet), polling(&mut harness, settings()));
    harness.run(SECOND);
    run_for(&mut harness, first, Duration::from_secs(1));
    settle(&mut harness, &[first, second], 3);
    settle(&mut harness, &[second], 3);
    let op = harness.start_op(first, ConsumerOp::Commit(None).into());
    let error = harness.result(first, op).unwrap_err();
    assert_eq!(error, ClientError::CommitFailed { error: Some(ErrorCode::UnknownMemberId) });
    run_for(&mut harness, first, Duration::from_secs(3));
    settle(&mut harness, &[first, second], 3);
    assert!(
        assignment_history(&harness, first).iter().any(|detail| detail.starts_with("lost")),
        "{:?}",
        assignment_history(&harness, first)
    );
}

#[test]
fn static_member_rejoins_without_rebalance() {
    let mut harness = harness(8);
    let named = |name: &'static str| GroupSettings { instance_id: Some(name.into()), ..settings() };
    let members = [polling(&mut harness, named("a")), polling(&mut harness, named("b"))];
    settle(&mut harness, &members, 3);
    let before = generation(&harness, members[0]);
    harness.command(Command::StopClient(members[1]));
    harness.run(Duration::from_secs(2));
    let again = polling(&mut harness, named("b"));
    settle(&mut harness, &[members[0], again], 3);
    assert_eq!((generation(&harness, members[0]), generation(&harness, again)), (before, before));
    assert_eq!(assignment_history(&harness, again), ["has 2"]);
}

#[test]
fn duplicate_instance_id_fences_first_member() {
    let mut harness = harness(9);
    let named = || GroupSettings { instance_id: Some("a".into()), ..settings() };
    let first = member(&mut harness, named());
    let op = harness.start_op(first, ConsumerOp::Consume { within: HOUR }.into());
    settle(&mut harness, &[first], 3);
    let second = polling(&mut harness, named());
    let error = harness.result(first, op).unwrap_err();
    assert_eq!(error, ClientError::Broker(ErrorCode::FencedInstanceId));
    settle(&mut harness, &[second], 3);
}

#[test]
fn group_survives_coordinator_crash() {
    let mut harness = harness(10);
    let producer = harness.producer(ScriptedProducerSpec::default());
    harness.sent(producer, "a");
    let first = member(&mut harness, settings());
    run_for(&mut harness, first, Duration::from_secs(5));
    commit(&mut harness, first).unwrap();
    let coordinator = harness.world.client_member(first).unwrap().coordinator.unwrap();
    harness.command(Command::Crash(coordinator));
    assert_eq!(committed(&mut harness, first), Some(1));
    assert_ne!(harness.world.client_member(first).unwrap().coordinator, Some(coordinator));
    harness.sent(producer, "b");
    run_for(&mut harness, first, Duration::from_secs(20));
    commit(&mut harness, first).unwrap();
    assert_eq!(committed(&mut harness, first), Some(2));
}

#[test]
fn cooperative_rebalance_revokes_only_moved_partitions() {
    let mut harness = harness(11);
    let cooperative = || GroupSettings { assignors: vec![Assignor::CooperativeSticky], ..settings() };
    let first = polling(&mut harness, cooperative());
    settle(&mut harness, &[first], 3);
    let second = polling(&mut harness, cooperative());
    settle(&mut harness, &[first, second], 3);
    assert_eq!(assignment_history(&harness, first), ["has 0 1 2", "revoked 2", "has 0 1", "has 0 1"]);
    assert_eq!(assignment_history(&harness, second), ["has ", "has 2"]);
}

#[test]
fn group_leader_detects_new_partitions() {
    let mut harness = harness(12);
    let mut spec =
        ScriptedConsumerSpec { group: Some(Box::new(settings())), ..ScriptedConsumerSpec::default() };
    spec.client.metadata_max_age = Duration::from_secs(5);
    let first = harness.consumer(spec);
    harness.start_op(first, ConsumerOp::Subscribe(vec![TOPIC.into()]).into());
    harness.start_op(first, ConsumerOp::Consume { within: HOUR }.into());
    settle(&mut harness, &[first], 3);
    let topic = CreatePartitionsTopic::default()
        .with_name(TopicName(TOPIC.into()))
        .with_count(5)
        .with_assignments(None);
    let request = CreatePartitionsRequest::default().with_topics(vec![topic]).with_timeout_ms(5_000);
    harness.request(ApiKey::CreatePartitions, Request::CreatePartitions(request));
    settle(&mut harness, &[first], 5);
}

#[test]
fn group_operations_fail_without_group_id() {
    let mut harness = harness(13);
    let consumer = harness.consumer(ScriptedConsumerSpec::default());
    for op in [ConsumerOp::Subscribe(vec![TOPIC.into()]), ConsumerOp::Commit(None)] {
        let op = harness.start_op(consumer, op.into());
        assert_eq!(harness.result(consumer, op).unwrap_err().name(), "UNSUPPORTED");
    }
}
