//! Elections, loading and resignations.

use klamm_wire::ErrorCode;

use super::harness::{Harness, JOIN, error, join_request, s, sync_request};
use crate::group::GroupTimer;
use crate::group::classic::state::ClassicState;

/// Elects another coordinator on a copy of the log.
fn fail_over(h: &Harness) -> Harness {
    Harness::on_log(&[], h.broker.log.clone())
}

#[test]
fn stable_group_survives_failover() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 2);
    let generation = h.generation("g");
    h.commit("g", generation, &ids[1], "orders", 9);
    let mut other = fail_over(&h);
    assert_eq!(other.group_value(&s("g")), h.group_value(&s("g")));
    assert_eq!(other.state("g"), ClassicState::Stable);
    assert_eq!(other.heartbeat("g", generation, &ids[0]), ErrorCode::None);
    assert_eq!(other.fetch("g", "orders"), 9);
    let sync = other.sync_follower("g", generation, &ids[1]);
    assert_eq!(other.sync_response(sync).assignment, ids[1].clone().into_bytes());
    // A member that does not reach the new coordinator within its session timeout is removed.
    other.advance(9_999);
    assert_eq!(other.heartbeat("g", generation, &ids[0]), ErrorCode::None);
    other.advance(1);
    assert_eq!(other.member_ids("g"), [ids[0].clone()]);
}

#[test]
fn resignation_fails_pending_requests_with_not_coordinator() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 2);
    let (_, join) = h.join_new("g");
    let (solo, _) = h.join_new("other");
    h.broker.auto_commit = false;
    let sync = h.sync_leader("other", 1, &solo, &[&solo]);
    let commit = h.send_commit("third", -1, "", "t", 1);
    let heartbeat = h.send_heartbeat("g", h.generation("g"), &ids[0], None);
    let fetch = h.send_fetch(9, true, &[("third", Some("t"))]);
    assert_eq!(h.requests_sent() - h.responses_received(), 5);
    h.resign();
    assert_eq!(h.requests_sent(), h.responses_received());
    assert_eq!(error(h.join_response(join).error_code), ErrorCode::NotCoordinator);
    assert_eq!(error(h.sync_response(sync).error_code), ErrorCode::NotCoordinator);
    assert_eq!(h.commit_error(commit), ErrorCode::NotCoordinator);
    assert!(h.has_response(heartbeat));
    assert_eq!(error(h.fetch_response(fetch).groups[0].error_code), ErrorCode::NotCoordinator);
    assert!(h.broker.timers.is_empty(), "{:?}", h.broker.timers);
}

#[test]
fn non_coordinator_returns_not_coordinator() {
    let mut h = Harness::new();
    h.resign();
    let join = h.send_join(JOIN, join_request("g", ""));
    assert_eq!(error(h.join_response(join).error_code), ErrorCode::NotCoordinator);
    let sync = h.send_sync(5, sync_request("g", 1, "m"));
    assert_eq!(error(h.sync_response(sync).error_code), ErrorCode::NotCoordinator);
    assert_eq!(h.heartbeat("g", 1, "m"), ErrorCode::NotCoordinator);
    assert_eq!(h.commit("g", -1, "", "t", 1), ErrorCode::NotCoordinator);
    let left = h.send_leave(5, "g", &[("m", None)]);
    assert_eq!(error(h.leave_response(left).error_code), ErrorCode::NotCoordinator);
    let described = h.describe("g", 6);
    assert_eq!(error(described.error_code), ErrorCode::NotCoordinator);
    assert_eq!(h.coordinator.list(&[], &[]), Ok(Vec::new()));
}

#[test]
fn requests_get_load_in_progress_while_log_loads() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 1);
    let generation = h.generation("g");
    for offset in 0..10 {
        h.commit("g", generation, &ids[0], "orders", offset);
    }
    let mut other = Harness::on_log(&[], Vec::new());
    other.resign();
    other.broker.log.clone_from(&h.broker.log);
    other.broker.log_end = h.broker.log_end;
    other.broker.high_watermark = h.broker.log_end;
    other.broker.batches_per_read = 1;
    other.elect();
    assert_eq!(other.commit("g", generation, &ids[0], "orders", 1), ErrorCode::CoordinatorLoadInProgress);
    let join = other.send_join(JOIN, join_request("g", ""));
    assert_eq!(error(other.join_response(join).error_code), ErrorCode::CoordinatorLoadInProgress);
    // Sessions have not started yet, so heartbeats succeed.
    assert_eq!(other.heartbeat("g", generation, &ids[0]), ErrorCode::None);
    assert_eq!(other.coordinator.list(&[], &[]).unwrap_err().code, ErrorCode::CoordinatorLoadInProgress);
    let fetch = other.send_fetch(9, false, &[("g", None)]);
    assert_eq!(error(other.fetch_response(fetch).groups[0].error_code), ErrorCode::CoordinatorLoadInProgress);
    other.advance(0);
    assert_eq!(other.fetch("g", "orders"), 9);
    assert_eq!(other.heartbeat("g", generation, &ids[0]), ErrorCode::None);
}

#[test]
fn offsets_above_high_watermark_are_hidden_after_load() {
    let mut h = Harness::new();
    h.commit("g", -1, "", "t", 1);
    let committed = h.broker.log_end;
    h.broker.auto_commit = false;
    h.send_commit("g", -1, "", "t", 2);
    h.resign();
    h.broker.high_watermark = committed;
    h.elect();
    assert_eq!(h.fetch("g", "t"), 1);
    h.commit_log();
    assert_eq!(h.fetch("g", "t"), 2);
}

#[test]
fn reelected_leader_keeps_state() {
    let mut h = Harness::new();
    h.stable_group("g", 1);
    let (_, join) = h.join_new("g");
    h.elect();
    assert!(!h.has_response(join));
    assert_eq!(h.state("g"), ClassicState::PreparingRebalance);
}

#[test]
fn oversized_group_rebalances_after_load() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 3);
    let mut other = Harness::on_log(&[("group.max.size", "2")], h.broker.log.clone());
    assert_eq!(other.state("g"), ClassicState::PreparingRebalance);
    let tokens: Vec<_> = ids.iter().map(|id| other.rejoin("g", id)).collect();
    assert_eq!(error(other.join_response(tokens[2]).error_code), ErrorCode::GroupMaxSizeReached);
    other.advance(60_000);
    assert_eq!(other.join_response(tokens[0]).error_code, 0);
}

#[test]
fn group_is_removed_if_first_append_fails() {
    let mut h = Harness::new();
    h.broker.append_error = Some(ErrorCode::NotEnoughReplicas);
    let join = h.send_join(3, join_request("g", ""));
    assert_eq!(error(h.join_response(join).error_code), ErrorCode::CoordinatorNotAvailable);
    assert!(!h.has_group("g"));
    assert!(h.broker.timers.deadline(&GroupTimer::Join { partition: 0, group: s("g") }.into()).is_none());
    h.broker.append_error = None;
    h.stable_group("g", 1);
}

#[test]
fn malformed_records_are_skipped_on_load() {
    let mut h = Harness::new();
    h.commit("g", -1, "", "t", 1);
    let mut batch = klamm_wire::record::builder::BatchBuilder::new();
    batch.push(0, None, Some(b"no key"), &[]);
    batch.push(0, Some(b""), None, &[]);
    batch.push(0, Some(&[0, 99, 1, 2, 3]), Some(b"unknown type"), &[]);
    batch.push(0, Some(&[0, 2, 0, 1, b'g']), Some(&[0x7f, 0xff]), &[]);
    batch.push(0, Some(&[0, 1, 0x7f]), Some(b"short"), &[]);
    let mut log = h.broker.log.clone();
    log.push(batch.build().expect("the batch is valid").stamped(h.broker.log_end, 0));
    let mut other = Harness::on_log(&[], log);
    assert_eq!(other.fetch("g", "t"), 1);
}

#[test]
fn heartbeat_response_waits_for_uncommitted_writes() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 1);
    h.broker.auto_commit = false;
    h.send_commit("g", h.generation("g"), &ids[0], "orders", 1);
    let token = h.send_heartbeat("g", h.generation("g"), &ids[0], None);
    assert!(!h.has_response(token));
    h.commit_log();
    assert!(h.has_response(token));
}
