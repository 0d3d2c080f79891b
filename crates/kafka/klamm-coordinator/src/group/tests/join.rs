//! JoinGroup, SyncGroup and the state transitions between them.

use klamm_wire::ErrorCode;

use super::harness::{Harness, JOIN, SYNC, error, join_request, protocols, s, sync_request};
use crate::group::classic::state::ClassicState;

#[test]
fn first_member_becomes_leader_of_generation_1() {
    let mut h = Harness::new();
    let (id, join) = h.join_new("g");
    let joined = h.join_response(join);
    assert!(id.starts_with("client-"), "{id}");
    assert_eq!((joined.error_code, joined.generation_id), (0, 1));
    assert_eq!(joined.leader, id);
    assert_eq!(joined.protocol_name, Some(s("range")));
    assert_eq!(joined.protocol_type, Some(s("consumer")));
    assert_eq!(joined.members.len(), 1);
    assert_eq!(h.state("g"), ClassicState::CompletingRebalance);

    let sync = h.sync_leader("g", 1, &id, &[&id]);
    assert_eq!(h.sync_response(sync).assignment, id.clone().into_bytes());
    assert_eq!(h.state("g"), ClassicState::Stable);
    assert_eq!(h.heartbeat("g", 1, &id), ErrorCode::None);
    let trace = h.trace_lines();
    assert_eq!(trace[0], format!("group g member {id} joined"));
    assert!(trace[1].contains("Empty -> PreparingRebalance"), "{trace:?}");
    assert!(trace[2].contains("PreparingRebalance -> CompletingRebalance generation 1"), "{trace:?}");
    assert!(trace[3].contains("CompletingRebalance -> Stable"), "{trace:?}");
}

#[test]
fn member_id_is_not_required_before_version_4() {
    let mut h = Harness::new();
    let token = h.send_join(3, join_request("g", ""));
    let joined = h.join_response(token);
    assert_eq!(joined.error_code, 0);
    assert_eq!(joined.member_id, joined.leader);
}

#[test]
fn version_0_uses_session_timeout_as_rebalance_timeout() {
    let mut h = Harness::new();
    h.send_join(0, join_request("g", "").with_rebalance_timeout_ms(-1));
    assert_eq!(h.shard_group("g").rebalance_timeout_ms(), 10_000);
}

#[test]
fn error_response_protocol_name_is_null_since_version_7() {
    let mut h = Harness::new();
    for (version, name) in [(6, Some(s(""))), (7, None)] {
        let token = h.send_join(version, join_request("g", "nobody"));
        assert_eq!(error(h.join_response(token).error_code), ErrorCode::UnknownMemberId);
        assert_eq!(h.join_response(token).protocol_name, name);
    }
}

#[test]
fn only_leader_receives_member_list() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 3);
    let leader = h.leader("g");
    let leader_join = h.rejoin("g", &leader);
    let followers: Vec<_> = ids.iter().filter(|id| **id != leader).map(|id| h.rejoin("g", id)).collect();
    let listed: Vec<_> = h.join_response(leader_join).members.iter().map(|m| m.member_id.clone()).collect();
    assert_eq!(listed, h.member_ids("g"));
    for follower in followers {
        assert!(h.join_response(follower).members.is_empty());
    }
}

#[test]
fn new_member_triggers_rebalance() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 2);
    let generation = h.generation("g");
    let (_, new_member) = h.join_new("g");
    assert_eq!(h.state("g"), ClassicState::PreparingRebalance);
    assert!(!h.has_response(new_member));
    assert_eq!(h.heartbeat("g", generation, &ids[0]), ErrorCode::RebalanceInProgress);
    h.rejoin("g", &ids[0]);
    assert!(!h.has_response(new_member));
    h.rejoin("g", &ids[1]);
    assert_eq!(h.join_response(new_member).generation_id, generation + 1);
    assert_eq!(h.state("g"), ClassicState::CompletingRebalance);
}

#[test]
fn members_that_miss_rebalance_timeout_are_removed() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 2);
    let (new_member, join) = h.join_new("g");
    for _ in 0..12 {
        // The members keep sending heartbeats, but do not rejoin.
        h.advance(5_000 - 1);
        h.heartbeat("g", h.generation("g"), &ids[0]);
        h.heartbeat("g", h.generation("g"), &ids[1]);
    }
    assert!(!h.has_response(join));
    h.advance(60_000 - 12 * 4_999);
    assert_eq!(h.join_response(join).error_code, 0);
    assert_eq!(h.member_ids("g"), [new_member]);
    assert_eq!(h.heartbeat("g", 99, &ids[0]), ErrorCode::UnknownMemberId);
}

#[test]
fn unused_pending_member_id_expires_after_session_timeout() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 1);
    let first = h.send_join(JOIN, join_request("g", ""));
    let pending = h.join_response(first).member_id;
    // A rebalance waits for the pending member.
    let join = h.rejoin("g", &ids[0]);
    assert!(!h.has_response(join));
    h.advance(9_999);
    assert!(!h.has_response(join));
    h.advance(1);
    assert_eq!(h.join_response(join).error_code, 0);
    let late = h.rejoin("g", &pending);
    assert_eq!(error(h.join_response(late).error_code), ErrorCode::UnknownMemberId);
}

#[test]
fn initial_rebalance_delay_is_extended_by_new_members() {
    let mut h = Harness::with(&[("group.initial.rebalance.delay.ms", "3000")]);
    let (_, a) = h.join_new("g");
    h.advance(2_999);
    let (_, b) = h.join_new("g");
    h.advance(1);
    // Another member joined during the delay, so it is extended.
    assert!(!h.has_response(a) && !h.has_response(b));
    h.advance(3_000);
    assert_eq!((h.join_response(a).generation_id, h.join_response(b).generation_id), (1, 1));
}

#[test]
fn initial_rebalance_delay_is_capped_by_rebalance_timeout() {
    let mut h = Harness::with(&[("group.initial.rebalance.delay.ms", "3000")]);
    let short = |member: &str| join_request("g", member).with_rebalance_timeout_ms(7_000);
    let first = h.send_join(3, short(""));
    for _ in 0..3 {
        h.advance(2_000);
        h.send_join(3, short(""));
        assert!(!h.has_response(first));
    }
    h.advance(1_000);
    assert_eq!(h.join_response(first).generation_id, 1);
    assert_eq!(h.member_ids("g").len(), 4);
}

#[test]
fn selects_most_preferred_protocol_supported_by_all() {
    let mut h = Harness::with(&[("group.initial.rebalance.delay.ms", "10")]);
    let offers: [&[(&str, &str)]; 3] = [
        &[("sticky", "t"), ("range", "t"), ("solo", "t")],
        &[("range", "t"), ("sticky", "t")],
        &[("sticky", "t"), ("range", "t")],
    ];
    let tokens = offers.map(|offer| h.send_join(3, join_request("g", "").with_protocols(protocols(offer))));
    h.advance(20);
    for token in tokens {
        assert_eq!(h.join_response(token).protocol_name, Some(s("sticky")));
    }
}

#[test]
fn member_without_common_protocol_is_rejected() {
    let mut h = Harness::new();
    h.stable_group("g", 1);
    let incompatible = join_request("g", "").with_protocols(protocols(&[("other", "t")]));
    let token = h.send_join(JOIN, incompatible);
    assert_eq!(error(h.join_response(token).error_code), ErrorCode::InconsistentGroupProtocol);
    let connect = join_request("g", "").with_protocol_type(s("connect"));
    let token = h.send_join(JOIN, connect);
    assert_eq!(error(h.join_response(token).error_code), ErrorCode::InconsistentGroupProtocol);
    let no_protocols = join_request("new", "").with_protocols(Vec::new());
    let token = h.send_join(JOIN, no_protocols);
    assert_eq!(error(h.join_response(token).error_code), ErrorCode::InconsistentGroupProtocol);
}

#[test]
fn duplicate_protocol_counts_once() {
    let mut h = Harness::new();
    let twice = join_request("g", "").with_protocols(protocols(&[("range", "t"), ("range", "u")]));
    let token = h.send_join(3, twice);
    assert_eq!(h.join_response(token).protocol_name, Some(s("range")));
}

#[test]
fn out_of_range_session_timeout_is_rejected() {
    let mut h = Harness::new();
    for timeout in [5_999, 1_800_001, -1] {
        let token = h.send_join(JOIN, join_request("g", "").with_session_timeout_ms(timeout));
        assert_eq!(error(h.join_response(token).error_code), ErrorCode::InvalidSessionTimeout);
    }
    assert!(!h.has_group("g"));
}

#[test]
fn empty_group_id_is_rejected() {
    let mut h = Harness::new();
    let join = h.send_join(JOIN, join_request("", ""));
    assert_eq!(error(h.join_response(join).error_code), ErrorCode::InvalidGroupId);
    let sync = h.send_sync(SYNC, sync_request("", 1, "m"));
    assert_eq!(error(h.sync_response(sync).error_code), ErrorCode::InvalidGroupId);
    assert_eq!(h.heartbeat("", 1, "m"), ErrorCode::InvalidGroupId);
}

#[test]
fn full_group_rejects_new_members() {
    let mut h = Harness::with(&[("group.max.size", "2")]);
    h.stable_group("g", 2);
    let first = h.send_join(3, join_request("g", ""));
    assert_eq!(error(h.join_response(first).error_code), ErrorCode::GroupMaxSizeReached);
    assert_eq!(h.state("g"), ClassicState::Stable);
}

#[test]
fn retried_join_gets_same_response() {
    let mut h = Harness::new();
    let (id, join) = h.join_new("g");
    let again = h.rejoin("g", &id);
    assert_eq!(h.join_response(again), h.join_response(join));
    assert_eq!(h.generation("g"), 1);
}

#[test]
fn unchanged_follower_rejoin_does_not_rebalance() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 2);
    let leader = h.leader("g");
    let follower = ids.iter().find(|id| **id != leader).cloned().unwrap_or_default();
    let generation = h.generation("g");
    let token = h.rejoin("g", &follower);
    assert_eq!(h.join_response(token).generation_id, generation);
    assert_eq!(h.state("g"), ClassicState::Stable);
    // A changed subscription triggers a rebalance.
    let changed = join_request("g", &follower).with_protocols(protocols(&[("range", "other")]));
    h.send_join(JOIN, changed);
    assert_eq!(h.state("g"), ClassicState::PreparingRebalance);
}

/// Matches Kafka 4.4.0. A client only sends a second request after it has abandoned the first.
#[test]
fn second_join_drops_pending_join_without_response() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 1);
    let (id, first) = h.join_new("g");
    let second = h.rejoin("g", &id);
    h.rejoin("g", &ids[0]);
    assert_eq!(h.join_response(second).error_code, 0);
    assert!(!h.has_response(first));
    assert_eq!(h.requests_dropped(), 1);
}

#[test]
fn followers_wait_for_leader_assignment() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 2);
    let leader = h.leader("g");
    let follower = ids.iter().find(|id| **id != leader).cloned().unwrap_or_default();
    h.rejoin("g", &leader);
    h.rejoin("g", &follower);
    let generation = h.generation("g");
    let early = h.sync_follower("g", generation, &follower);
    assert!(!h.has_response(early));
    h.sync_leader("g", generation, &leader, &[&follower]);
    assert_eq!(h.sync_response(early).assignment, follower.clone().into_bytes());
    // The leader omitted itself, so its assignment is empty.
    let leaders = h.sync_follower("g", generation, &leader);
    assert!(h.sync_response(leaders).assignment.is_empty());
}

#[test]
fn sync_response_waits_until_assignment_is_committed() {
    let mut h = Harness::new();
    let (id, _) = h.join_new("g");
    h.broker.auto_commit = false;
    let sync = h.sync_leader("g", 1, &id, &[&id]);
    assert!(!h.has_response(sync));
    assert_eq!(h.state("g"), ClassicState::CompletingRebalance);
    h.commit_log();
    assert_eq!(h.sync_response(sync).error_code, 0);
    assert_eq!(h.state("g"), ClassicState::Stable);
}

#[test]
fn failed_assignment_append_restarts_rebalance() {
    let mut h = Harness::new();
    let (id, _) = h.join_new("g");
    h.broker.append_error = Some(ErrorCode::NotEnoughReplicas);
    let sync = h.sync_leader("g", 1, &id, &[&id]);
    assert_eq!(error(h.sync_response(sync).error_code), ErrorCode::CoordinatorNotAvailable);
    assert_eq!(h.state("g"), ClassicState::PreparingRebalance);
    h.broker.append_error = None;
    let join = h.rejoin("g", &id);
    assert_eq!(h.join_response(join).generation_id, 2);
}

#[test]
fn assignment_write_timeout_restarts_rebalance() {
    let mut h = Harness::new();
    let (id, _) = h.join_new("g");
    h.broker.auto_commit = false;
    let sync = h.sync_leader("g", 1, &id, &[&id]);
    h.advance(4_999);
    assert!(!h.has_response(sync));
    h.advance(1);
    assert_eq!(error(h.sync_response(sync).error_code), ErrorCode::CoordinatorNotAvailable);
    assert_eq!(h.state("g"), ClassicState::PreparingRebalance);
}

#[test]
fn assignment_superseded_by_rebalance_is_discarded() {
    let mut h = Harness::new();
    let (id, _) = h.join_new("g");
    h.broker.auto_commit = false;
    let sync = h.sync_leader("g", 1, &id, &[&id]);
    let (_, new_member) = h.join_new("g");
    assert_eq!(error(h.sync_response(sync).error_code), ErrorCode::RebalanceInProgress);
    h.commit_log();
    assert_eq!(h.state("g"), ClassicState::PreparingRebalance);
    h.rejoin("g", &id);
    assert_eq!(h.join_response(new_member).generation_id, 2);
}

#[test]
fn invalid_sync_requests_are_rejected() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 1);
    let generation = h.generation("g");
    let id = ids[0].as_str();
    let mut sync_error = |version, request| {
        let token = h.send_sync(version, request);
        error(h.sync_response(token).error_code)
    };
    assert_eq!(sync_error(SYNC, sync_request("nope", 1, "m")), ErrorCode::UnknownMemberId);
    assert_eq!(sync_error(SYNC, sync_request("g", generation, "m")), ErrorCode::UnknownMemberId);
    assert_eq!(sync_error(SYNC, sync_request("g", generation + 1, id)), ErrorCode::IllegalGeneration);
    let other = sync_request("g", generation, id).with_protocol_name(Some(s("sticky")));
    assert_eq!(sync_error(SYNC, other), ErrorCode::InconsistentGroupProtocol);
    let without_protocol = sync_request("g", generation, id).with_protocol_name(None);
    assert_eq!(sync_error(SYNC, without_protocol.clone()), ErrorCode::InconsistentGroupProtocol);
    assert_eq!(sync_error(4, without_protocol), ErrorCode::None);
    h.join_new("g");
    let token = h.sync_follower("g", generation, id);
    assert_eq!(error(h.sync_response(token).error_code), ErrorCode::RebalanceInProgress);
}

#[test]
fn member_that_misses_sync_timeout_is_removed() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 2);
    let leader = h.leader("g");
    let follower = ids.iter().find(|id| **id != leader).cloned().unwrap_or_default();
    h.rejoin("g", &leader);
    h.rejoin("g", &follower);
    let generation = h.generation("g");
    h.sync_leader("g", generation, &leader, &[&leader]);
    for _ in 0..12 {
        h.advance(4_999);
        assert_eq!(h.heartbeat("g", generation, &leader), ErrorCode::None);
        assert_eq!(h.heartbeat("g", generation, &follower), ErrorCode::None);
    }
    h.advance(60_000 - 12 * 4_999);
    assert_eq!(h.member_ids("g"), [leader]);
    assert_eq!(h.state("g"), ClassicState::PreparingRebalance);
}

#[test]
fn group_with_500_members_rebalances() {
    let mut h = Harness::with(&[("group.initial.rebalance.delay.ms", "100")]);
    let tokens: Vec<_> = (0..500).map(|_| h.send_join(3, join_request("g", ""))).collect();
    h.advance(200);
    let ids: Vec<_> = tokens.iter().map(|token| h.join_response(*token).member_id).collect();
    let listed: usize = tokens.iter().map(|token| h.join_response(*token).members.len()).sum();
    assert_eq!(listed, 500);
    assert_eq!(h.rebalance("g", &ids), 1);
    assert_eq!(h.rebalance("g", &ids), 2);
    assert_eq!(h.member_ids("g"), ids);
}

#[test]
fn group_selects_the_only_common_protocol_among_100_000() {
    let mut h = Harness::with(&[("group.initial.rebalance.delay.ms", "100")]);
    let mut joins = Vec::new();
    for member in 0..3 {
        let mut names: Vec<String> = (1..100_000).map(|n| format!("p{member}-{n}")).collect();
        names.push("common".to_owned());
        let offers: Vec<(&str, &str)> = names.iter().map(|name| (name.as_str(), "t")).collect();
        joins.push(h.send_join(3, join_request("g", "").with_protocols(protocols(&offers))));
    }
    h.advance(200);
    for join in joins {
        let joined = h.join_response(join);
        assert_eq!((joined.error_code, joined.protocol_name), (0, Some(s("common"))));
    }
}
