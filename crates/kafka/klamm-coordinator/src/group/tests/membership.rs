//! Heartbeats, LeaveGroup and static members.

use klamm_wire::ErrorCode;
use klamm_wire::StrBytes;

use super::harness::{Harness, JOIN, LEAVE, Token, error, join_request, protocols, s, sync_request};
use crate::group::classic::state::ClassicState;

/// Sends a static member's JoinGroup without a member id.
fn join_static(h: &mut Harness, group: &str, instance: &str) -> Token {
    h.send_join(JOIN, join_request(group, "").with_group_instance_id(Some(s(instance))))
}

/// Creates a stable group of static members `i0`, `i1` and so on, and returns their member ids. The
/// first one is the leader.
fn static_group(h: &mut Harness, count: usize) -> Vec<StrBytes> {
    let mut ids: Vec<StrBytes> = Vec::new();
    for n in 0..count {
        let token = join_static(h, "g", &format!("i{n}"));
        for (m, id) in ids.iter().enumerate() {
            let instance = Some(s(&format!("i{m}")));
            h.send_join(JOIN, join_request("g", id).with_group_instance_id(instance));
        }
        ids.push(h.join_response(token).member_id);
    }
    let generation = h.generation("g");
    let members: Vec<&str> = ids.iter().map(|id| id.as_str()).collect();
    let leader = h.leader("g");
    h.sync_leader("g", generation, &leader, &members);
    for id in &ids {
        h.sync_follower("g", generation, id);
    }
    assert_eq!(h.state("g"), ClassicState::Stable);
    ids
}

#[test]
fn heartbeat_validates_member_and_generation() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 1);
    let generation = h.generation("g");
    assert_eq!(h.heartbeat("nope", 1, "m"), ErrorCode::UnknownMemberId);
    assert_eq!(h.heartbeat("g", generation, "m"), ErrorCode::UnknownMemberId);
    assert_eq!(h.heartbeat("g", generation - 1, &ids[0]), ErrorCode::IllegalGeneration);
    assert_eq!(h.heartbeat("g", generation, &ids[0]), ErrorCode::None);
}

#[test]
fn member_is_removed_after_session_timeout() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 2);
    let generation = h.generation("g");
    h.advance(9_000);
    h.heartbeat("g", generation, &ids[1]);
    h.advance(999);
    assert_eq!(h.state("g"), ClassicState::Stable);
    h.advance(1);
    assert_eq!(h.member_ids("g"), [ids[1].clone()]);
    assert_eq!(h.state("g"), ClassicState::PreparingRebalance);
    assert!(h.trace_lines().iter().any(|c| c.contains("session expired")));
    let join = h.rejoin("g", &ids[1]);
    assert_eq!(h.join_response(join).generation_id, generation + 1);
}

#[test]
fn empty_group_is_persisted_when_last_member_leaves() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 1);
    let generation = h.generation("g");
    let left = h.send_leave(LEAVE, "g", &[(&ids[0], None)]);
    assert_eq!(h.leave_response(left).error_code, 0);
    assert_eq!(h.state("g"), ClassicState::Empty);
    assert_eq!(h.generation("g"), generation + 1);
    let Some(crate::group::records::Record::Group { value: Some(value), .. }) = h.records().pop() else {
        panic!("expected the last record to be the empty group");
    };
    let restored = value.into_group(s("g"));
    assert_eq!(restored.state(), ClassicState::Empty);
    assert_eq!(restored.generation(), generation + 1);
    assert_eq!(restored.protocol_type(), Some(&s("consumer")));
}

#[test]
fn batch_leave_returns_result_per_member() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 3);
    let pending = h.send_join(JOIN, join_request("g", ""));
    let pending = h.join_response(pending).member_id;
    let token = h.send_leave(
        LEAVE,
        "g",
        &[(&ids[0], None), ("stranger", None), (&pending, None), ("", Some("no such instance"))],
    );
    let errors: Vec<_> = h.leave_response(token).members.iter().map(|m| error(m.error_code)).collect();
    assert_eq!(
        errors,
        [ErrorCode::None, ErrorCode::UnknownMemberId, ErrorCode::None, ErrorCode::UnknownMemberId]
    );
    assert_eq!(h.member_ids("g"), [ids[1].clone(), ids[2].clone()]);
    assert_eq!(h.state("g"), ClassicState::PreparingRebalance);
}

#[test]
fn duplicate_member_in_leave_gets_unknown_member_id() {
    let mut h = Harness::new();
    let ids = static_group(&mut h, 2);
    let token = h.send_leave(LEAVE, "g", &[(&ids[0], None), ("", Some("i0")), (&ids[0], Some("i0"))]);
    let errors: Vec<_> = h.leave_response(token).members.iter().map(|m| error(m.error_code)).collect();
    assert_eq!(errors, [ErrorCode::None, ErrorCode::UnknownMemberId, ErrorCode::UnknownMemberId]);
}

#[test]
fn leave_before_version_3_reports_top_level_error() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 1);
    let unknown_member = h.send_leave(2, "g", &[("stranger", None)]);
    assert_eq!(error(h.leave_response(unknown_member).error_code), ErrorCode::UnknownMemberId);
    assert!(h.leave_response(unknown_member).members.is_empty());
    let token = h.send_leave(2, "g", &[(&ids[0], None)]);
    assert_eq!((h.leave_response(token).error_code, h.leave_response(token).members.len()), (0, 0));
}

#[test]
fn leave_of_unknown_group_fails_each_member() {
    let mut h = Harness::new();
    let token = h.send_leave(LEAVE, "nope", &[("a", None)]);
    assert_eq!(h.leave_response(token).error_code, 0);
    assert_eq!(error(h.leave_response(token).members[0].error_code), ErrorCode::UnknownMemberId);
}

/// Matches Kafka 4.4.0, both for a removed member and for one that resends its request on another
/// connection.
#[test]
fn pending_sync_of_removed_member_is_dropped() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 2);
    let leader = h.leader("g");
    let follower = ids.iter().find(|id| **id != leader).cloned().unwrap_or_default();
    h.rejoin("g", &leader);
    h.rejoin("g", &follower);
    let generation = h.generation("g");
    let syncs = [(); 2].map(|()| h.sync_follower("g", generation, &follower));
    assert_eq!(h.requests_dropped(), 1);
    let left = h.send_leave(LEAVE, "g", &[(&follower, None)]);
    assert_eq!(h.leave_response(left).members[0].error_code, 0);
    assert_eq!(h.state("g"), ClassicState::PreparingRebalance);
    h.rejoin("g", &leader);
    assert_eq!(h.generation("g"), generation + 1);
    assert!(!syncs.iter().any(|sync| h.has_response(*sync)));
    assert_eq!(h.requests_dropped(), 2);
}

#[test]
fn leave_fails_pending_join_of_member() {
    let mut h = Harness::new();
    h.stable_group("g", 1);
    let (id, join) = h.join_new("g");
    let left = h.send_leave(LEAVE, "g", &[(&id, None)]);
    assert_eq!(h.leave_response(left).members[0].error_code, 0);
    assert_eq!(error(h.join_response(join).error_code), ErrorCode::UnknownMemberId);
}

#[test]
fn static_member_rejoins_without_rebalance() {
    let mut h = Harness::new();
    let ids = static_group(&mut h, 2);
    let generation = h.generation("g");
    let follower = ids.iter().position(|id| *id != h.leader("g")).unwrap_or_default();
    let instance = format!("i{follower}");
    let token = join_static(&mut h, "g", &instance);
    let joined = h.join_response(token);
    assert_eq!((joined.error_code, joined.generation_id), (0, generation));
    assert!(!joined.skip_assignment && joined.members.is_empty());
    assert!(joined.member_id.starts_with(&instance) && joined.member_id != ids[follower]);
    assert_eq!(h.state("g"), ClassicState::Stable);
    // The member gets the assignment of its old id, which is now fenced.
    let sync = h.sync_follower("g", generation, &joined.member_id);
    assert_eq!(h.sync_response(sync).assignment, ids[follower].clone().into_bytes());
    assert_eq!(h.heartbeat_as("g", generation, &ids[follower], Some(&instance)), ErrorCode::FencedInstanceId);
    assert_eq!(h.heartbeat("g", generation, &ids[follower]), ErrorCode::UnknownMemberId);
    assert_eq!(h.heartbeat_as("g", generation, &joined.member_id, Some(&instance)), ErrorCode::None);
}

#[test]
fn rejoining_static_leader_skips_assignment() {
    let mut h = Harness::new();
    let ids = static_group(&mut h, 2);
    let leader = ids.iter().position(|id| *id == h.leader("g")).unwrap_or_default();
    let instance = format!("i{leader}");
    let token = join_static(&mut h, "g", &instance);
    let joined = h.join_response(token);
    assert_eq!(joined.leader, joined.member_id);
    assert!(joined.skip_assignment);
    assert_eq!(joined.members.len(), 2);
    // Before version 9 the response has the old leader id, so that the client does not act as
    // leader.
    let old = joined.member_id;
    let token = h.send_join(8, join_request("g", "").with_group_instance_id(Some(s(&instance))));
    let joined = h.join_response(token);
    assert_eq!(joined.leader, old);
    assert!(!joined.skip_assignment && joined.members.is_empty());
}

#[test]
fn static_member_rejoin_with_new_protocols_triggers_rebalance() {
    let mut h = Harness::new();
    let offers = protocols(&[("range", "t"), ("sticky", "t")]);
    let both = |member: &str| {
        join_request("g", member).with_group_instance_id(Some(s("i0"))).with_protocols(offers.clone())
    };
    let token = h.send_join(JOIN, both(""));
    let id = h.join_response(token).member_id;
    h.sync_leader("g", 1, &id, &[&id]);
    let other = both("").with_protocols(protocols(&[("sticky", "t")]));
    let token = h.send_join(JOIN, other);
    assert_eq!(h.join_response(token).generation_id, 2);
    assert_eq!(h.join_response(token).protocol_name, Some(s("sticky")));
}

#[test]
fn static_member_rejoin_during_sync_restarts_rebalance() {
    let mut h = Harness::new();
    let ids = static_group(&mut h, 2);
    let leader_position = ids.iter().position(|id| *id == h.leader("g")).unwrap_or_default();
    let follower_position = 1 - leader_position;
    let rejoin = |h: &mut Harness, n: usize| {
        let instance = Some(s(&format!("i{n}")));
        h.send_join(JOIN, join_request("g", &ids[n]).with_group_instance_id(instance))
    };
    rejoin(&mut h, leader_position);
    rejoin(&mut h, follower_position);
    assert_eq!(h.state("g"), ClassicState::CompletingRebalance);
    let waiting = h.send_sync(5, sync_request("g", h.generation("g"), &ids[follower_position]));
    let replacement = join_static(&mut h, "g", &format!("i{follower_position}"));
    assert_eq!(error(h.sync_response(waiting).error_code), ErrorCode::FencedInstanceId);
    assert_eq!(h.state("g"), ClassicState::PreparingRebalance);
    assert!(!h.has_response(replacement));
    rejoin(&mut h, leader_position);
    assert_eq!(h.join_response(replacement).error_code, 0);
}

#[test]
fn pending_static_member_is_fenced_by_replacement() {
    let mut h = Harness::new();
    h.stable_group("g", 1);
    let first = join_static(&mut h, "g", "i");
    let second = join_static(&mut h, "g", "i");
    assert_eq!(error(h.join_response(first).error_code), ErrorCode::FencedInstanceId);
    assert!(!h.has_response(second));
    assert_eq!(h.member_ids("g").len(), 2);
}

#[test]
fn static_member_replacement_is_reverted_if_append_fails() {
    let mut h = Harness::new();
    let ids = static_group(&mut h, 1);
    let generation = h.generation("g");
    h.broker.append_error = Some(ErrorCode::NotLeaderOrFollower);
    let token = join_static(&mut h, "g", "i0");
    assert_eq!(error(h.join_response(token).error_code), ErrorCode::NotCoordinator);
    assert_eq!(h.member_ids("g"), ids);
    assert_eq!(h.heartbeat_as("g", generation, &ids[0], Some("i0")), ErrorCode::None);
}

#[test]
fn static_members_stay_after_missing_rebalance_timeout() {
    let mut h = Harness::new();
    let ids = static_group(&mut h, 2);
    let generation = h.generation("g");
    let (_, join) = h.join_new("g");
    for _ in 0..13 {
        h.advance(4_999);
        h.heartbeat_as("g", generation, &ids[0], Some("i0"));
        h.heartbeat_as("g", generation, &ids[1], Some("i1"));
    }
    assert_eq!(h.join_response(join).error_code, 0);
    assert_eq!(h.member_ids("g").len(), 3);
}

#[test]
fn admin_removes_static_member_by_instance_id() {
    let mut h = Harness::new();
    let ids = static_group(&mut h, 2);
    let fenced = h.send_leave(LEAVE, "g", &[("another member", Some("i0"))]);
    assert_eq!(error(h.leave_response(fenced).members[0].error_code), ErrorCode::FencedInstanceId);
    let token = h.send_leave(LEAVE, "g", &[("", Some("i0"))]);
    let member = &h.leave_response(token).members[0];
    assert_eq!((member.error_code, member.group_instance_id.clone()), (0, Some(s("i0"))));
    assert_eq!(h.member_ids("g"), [ids[1].clone()]);
}

#[test]
fn rolling_restart_of_static_members_keeps_assignment() {
    let mut h = Harness::new();
    let ids = static_group(&mut h, 3);
    let generation = h.generation("g");
    for (n, old_id) in ids.iter().enumerate() {
        // The downtime is shorter than the session timeout.
        h.advance(5_000);
        let current = h.member_ids("g");
        for (m, id) in current.iter().enumerate().filter(|(m, _)| *m != n) {
            h.heartbeat_as("g", generation, id, Some(&format!("i{m}")));
        }
        let token = join_static(&mut h, "g", &format!("i{n}"));
        let sync = h.sync_follower("g", generation, &h.join_response(token).member_id);
        assert_eq!(h.sync_response(sync).assignment, old_id.clone().into_bytes());
    }
    assert_eq!((h.state("g"), h.generation("g")), (ClassicState::Stable, generation));
}

#[test]
fn new_member_expires_after_new_member_join_timeout() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 1);
    let generation = h.generation("g");
    // The rebalance timeout exceeds the new member join timeout.
    let slow = join_request("g", "").with_rebalance_timeout_ms(900_000);
    let first = h.send_join(3, slow);
    for _ in 0..61 {
        h.advance(5_000);
        h.heartbeat("g", generation, &ids[0]);
    }
    assert_eq!(error(h.join_response(first).error_code), ErrorCode::UnknownMemberId);
    assert_eq!(h.member_ids("g"), ids);
}

#[test]
fn zero_rebalance_timeout_does_not_busy_loop() {
    let mut h = Harness::new();
    let zero_timeout_join = |member: &str, instance: &str| {
        join_request("g", member).with_rebalance_timeout_ms(0).with_group_instance_id(Some(s(instance)))
    };
    let token = h.send_join(JOIN, zero_timeout_join("", "i0"));
    let id = h.join_response(token).member_id;
    h.sync_leader("g", 1, &id, &[&id]);
    let pending = h.send_join(JOIN, join_request("g", ""));
    let pending = h.join_response(pending).member_id;
    h.send_join(JOIN, join_request("g", &pending).with_rebalance_timeout_ms(0));
    h.advance(1);
    h.send_leave(LEAVE, "g", &[(&pending, None)]);
    h.advance(10_000);
    assert_eq!(h.state("g"), ClassicState::Empty);
}
