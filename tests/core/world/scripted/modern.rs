//! Tests of members that use the consumer protocol (KIP-848), alone and alongside classic members.

use std::time::Duration;

use klamm_wire::{ErrorCode, KafkaVersion};
use klamm_world::scripted::{
    ClientError, ConsumerOp, GroupProtocol, GroupSettings, HistoryEvent, MemberState, OpValue,
    ScriptedProducerSpec,
};
use klamm_world::{ClientId, Command};

use super::Harness;
use super::group::{
    HOUR, SECOND, assignment, assignment_history, commit, committed, generation, harness, member, polling,
    run_for, settings as classic, settle,
};

fn modern() -> GroupSettings {
    GroupSettings { protocol: GroupProtocol::Consumer, ..classic() }
}

fn named(name: &'static str) -> GroupSettings {
    GroupSettings { instance_id: Some(name.into()), ..modern() }
}

fn kind(harness: &Harness) -> &'static str {
    harness.world.groups()[b"g".as_slice()].group.kind
}

fn state(harness: &Harness, member: ClientId) -> MemberState {
    harness.world.client_member(member).unwrap().state
}

#[test]
fn coordinator_assigns_partitions_incrementally() {
    let mut harness = harness(1);
    let first = polling(&mut harness, modern());
    settle(&mut harness, &[first], 3);
    let alone = generation(&harness, first);
    let second = polling(&mut harness, modern());
    settle(&mut harness, &[first, second], 3);
    assert_eq!(kind(&harness), "consumer");
    assert!(generation(&harness, first) > alone && generation(&harness, second) > alone);
    let kept = assignment(&harness, first);
    assert_eq!((kept.len(), assignment(&harness, second).len()), (2, 1));
    // The first member revokes one partition and keeps consuming the others.
    let text = |partitions: &[i32]| {
        let numbers: Vec<_> = partitions.iter().map(ToString::to_string).collect();
        numbers.join(" ")
    };
    let (kept, revoked) = (text(&kept), text(&assignment(&harness, second)));
    assert_eq!(
        assignment_history(&harness, first),
        ["has 0 1 2".to_owned(), format!("revoked {revoked}"), format!("has {kept}")]
    );
}

#[test]
fn member_selects_server_side_assignor() {
    let mut harness = harness(2);
    let ranged = GroupSettings { remote_assignor: Some("range".into()), ..modern() };
    let members = [polling(&mut harness, ranged.clone()), polling(&mut harness, ranged)];
    settle(&mut harness, &members, 3);
    assert_eq!(harness.world.groups()[b"g".as_slice()].group.protocol.as_deref(), Some("range"));
    let unknown = GroupSettings { remote_assignor: Some("magic".into()), ..modern() };
    let third = member(&mut harness, unknown);
    let op = harness.start_op(third, ConsumerOp::Poll { at_least: 1, within: HOUR }.into());
    assert_eq!(harness.result(third, op).unwrap_err(), ClientError::Broker(ErrorCode::UnsupportedAssignor));
}

#[test]
fn stopped_member_is_removed_after_server_session_timeout() {
    let mut harness = harness(3);
    let members = [polling(&mut harness, modern()), polling(&mut harness, modern())];
    settle(&mut harness, &members, 3);
    harness.command(Command::StopClient(members[1]));
    let before = harness.world.now();
    settle(&mut harness, &members[..1], 3);
    let took = harness.world.now().since(before);
    assert!(took > Duration::from_secs(38) && took < Duration::from_secs(55), "{took:?}");
}

#[test]
fn unsubscribing_member_is_removed_immediately() {
    let mut harness = harness(4);
    let (first, second) = (polling(&mut harness, modern()), member(&mut harness, modern()));
    harness.start_op(second, ConsumerOp::Consume { within: Duration::from_secs(20) }.into());
    settle(&mut harness, &[first, second], 3);
    let leave = harness.start_op(second, ConsumerOp::Unsubscribe.into());
    harness.result(second, leave).unwrap();
    let before = harness.world.now();
    settle(&mut harness, &[first], 3);
    assert!(harness.world.now().since(before) < Duration::from_secs(6));
    assert_eq!((state(&harness, second), generation(&harness, second)), (MemberState::Unjoined, -1));
    // The same member can rejoin.
    let again = harness.start_op(second, ConsumerOp::Subscribe(vec![super::TOPIC.into()]).into());
    harness.result(second, again).unwrap();
    harness.start_op(second, ConsumerOp::Consume { within: HOUR }.into());
    settle(&mut harness, &[first, second], 3);
}

#[test]
fn offsets_are_committed_with_member_epoch() {
    let mut harness = harness(5);
    let producer = harness.producer(ScriptedProducerSpec::default());
    for value in ["a", "b", "c"] {
        harness.sent(producer, value);
    }
    let first = member(&mut harness, modern());
    run_for(&mut harness, first, Duration::from_secs(5));
    let epoch = generation(&harness, first);
    commit(&mut harness, first).unwrap();
    assert_eq!(committed(&mut harness, first), Some(3));
    let commit_epoch = harness.world.client_history().entries().find_map(|entry| match entry.event {
        HistoryEvent::Committed { generation, .. } => Some(generation),
        _ => None,
    });
    assert_eq!(commit_epoch, Some(epoch));
    harness.command(Command::StopClient(first));
    harness.sent(producer, "d");
    let second = member(&mut harness, modern());
    let op = harness.start_op(second, ConsumerOp::Poll { at_least: 1, within: HOUR }.into());
    let records = harness.result(second, op).unwrap().records().unwrap().to_vec();
    assert_eq!(records.iter().map(|record| record.offset).collect::<Vec<_>>(), [3]);
}

#[test]
fn member_exceeding_max_poll_interval_leaves_and_rejoins() {
    let mut harness = harness(6);
    let slow = GroupSettings { max_poll_interval: Duration::from_secs(10), ..modern() };
    let (first, second) = (member(&mut harness, slow), polling(&mut harness, modern()));
    run_for(&mut harness, first, Duration::from_secs(12));
    settle(&mut harness, &[first, second], 3);
    // The member keeps sending heartbeats, but does not poll.
    settle(&mut harness, &[second], 3);
    assert_eq!(state(&harness, first), MemberState::Stale);
    assert!(
        assignment_history(&harness, first).last().unwrap().starts_with("lost"),
        "{:?}",
        assignment_history(&harness, first)
    );
    run_for(&mut harness, first, Duration::from_secs(12));
    settle(&mut harness, &[first, second], 3);
}

#[test]
fn expired_member_fails_to_commit_and_rejoins() {
    let mut harness = harness(7);
    let (first, second) = (member(&mut harness, modern()), polling(&mut harness, modern()));
    run_for(&mut harness, first, Duration::from_secs(12));
    settle(&mut harness, &[first, second], 3);
    // Delay the member's requests for longer than its session timeout.
    let coordinator = harness.world.client_member(first).unwrap().coordinator.unwrap();
    let node = harness.world.client_node(first).unwrap();
    let late = klamm_world::LinkSettings { latency: Duration::from_secs(60), jitter: Duration::ZERO };
    harness.command(Command::SetLink { from: node, to: coordinator, link: late });
    settle(&mut harness, &[second], 3);
    let op = harness.start_op(first, ConsumerOp::Commit(None).into());
    let quick = klamm_world::LinkSettings { latency: Duration::from_millis(1), jitter: Duration::ZERO };
    harness.command(Command::SetLink { from: node, to: coordinator, link: quick });
    let error = harness.result(first, op).unwrap_err();
    assert_eq!(error, ClientError::CommitFailed { error: Some(ErrorCode::UnknownMemberId) });
    run_for(&mut harness, first, Duration::from_secs(30));
    settle(&mut harness, &[first, second], 3);
    assert!(
        assignment_history(&harness, first).iter().any(|detail| detail.starts_with("lost")),
        "{:?}",
        assignment_history(&harness, first)
    );
}

#[test]
fn static_member_keeps_assignment_after_temporary_leave() {
    let mut harness = harness(8);
    let first = polling(&mut harness, named("a"));
    let second = member(&mut harness, named("b"));
    harness.start_op(second, ConsumerOp::Consume { within: Duration::from_secs(20) }.into());
    settle(&mut harness, &[first, second], 3);
    let (before, had) = (assignment_history(&harness, first).len(), assignment(&harness, second));
    let leave = harness.start_op(second, ConsumerOp::Unsubscribe.into());
    harness.result(second, leave).unwrap();
    harness.command(Command::StopClient(second));
    harness.run(Duration::from_secs(10));
    let again = polling(&mut harness, named("b"));
    settle(&mut harness, &[first, again], 3);
    assert_eq!(
        (assignment_history(&harness, first).len(), assignment(&harness, again)),
        (before, had),
        "no other member's assignment changed"
    );
}

#[test]
fn duplicate_instance_id_rejects_second_member() {
    let mut harness = harness(9);
    let first = polling(&mut harness, named("a"));
    settle(&mut harness, &[first], 3);
    let second = member(&mut harness, named("a"));
    let op = harness.start_op(second, ConsumerOp::Consume { within: HOUR }.into());
    let error = harness.result(second, op).unwrap_err();
    assert_eq!(error, ClientError::Broker(ErrorCode::UnreleasedInstanceId));
    settle(&mut harness, &[first], 3);
}

#[test]
fn group_survives_coordinator_crash() {
    let mut harness = harness(10);
    let producer = harness.producer(ScriptedProducerSpec::default());
    harness.sent(producer, "a");
    let first = member(&mut harness, modern());
    run_for(&mut harness, first, Duration::from_secs(5));
    commit(&mut harness, first).unwrap();
    let (epoch, had) = (generation(&harness, first), assignment_history(&harness, first));
    let coordinator = harness.world.client_member(first).unwrap().coordinator.unwrap();
    harness.command(Command::Crash(coordinator));
    assert_eq!(committed(&mut harness, first), Some(1));
    assert_ne!(harness.world.client_member(first).unwrap().coordinator, Some(coordinator));
    run_for(&mut harness, first, Duration::from_secs(20));
    assert_eq!(
        (generation(&harness, first), assignment_history(&harness, first)),
        (epoch, had),
        "the member's epoch and assignment are unchanged"
    );
    harness.sent(producer, "b");
    run_for(&mut harness, first, Duration::from_secs(20));
    commit(&mut harness, first).unwrap();
    assert_eq!(committed(&mut harness, first), Some(2));
}

#[test]
fn classic_group_is_upgraded_and_downgraded_online() {
    let mut harness = harness(11);
    let first = polling(&mut harness, classic());
    let second = member(&mut harness, classic());
    harness.start_op(second, ConsumerOp::Consume { within: Duration::from_secs(10) }.into());
    settle(&mut harness, &[first, second], 3);
    assert_eq!(kind(&harness), "classic");
    let new_member = member(&mut harness, modern());
    harness.start_op(new_member, ConsumerOp::Consume { within: Duration::from_secs(30) }.into());
    let leave = harness.start_op(second, ConsumerOp::Unsubscribe.into());
    harness.result(second, leave).unwrap();
    settle(&mut harness, &[first, new_member], 3);
    assert_eq!(kind(&harness), "consumer");
    // When the last consumer-protocol member leaves, the group is downgraded to a classic one.
    let leave = harness.start_op(new_member, ConsumerOp::Unsubscribe.into());
    harness.result(new_member, leave).unwrap();
    harness.run_until("the downgrade", |world| world.groups()[b"g".as_slice()].group.kind == "classic");
    settle(&mut harness, &[first], 3);
}

#[test]
fn consumer_protocol_is_unsupported_on_older_release() {
    let mut harness = Harness::of_release(KafkaVersion::V3_6, 12, &[]);
    harness.create_topic(super::TOPIC, &[&[1, 2, 3]]);
    let first = member(&mut harness, modern());
    let op = harness.start_op(first, ConsumerOp::Poll { at_least: 1, within: HOUR }.into());
    let error = harness.result(first, op).unwrap_err();
    assert_eq!(error, ClientError::Broker(ErrorCode::UnsupportedVersion));
    let op = harness.start_op(first, ConsumerOp::Poll { at_least: 1, within: SECOND }.into());
    assert!(!matches!(harness.result(first, op), Ok(OpValue::Records(_))), "the error is returned again");
}
