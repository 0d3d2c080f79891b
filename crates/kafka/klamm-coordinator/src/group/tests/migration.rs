//! Online and offline migration between the classic and consumer protocols.

use bytes::{BufMut, Bytes, BytesMut};
use klamm_wire::messages::sync_group_request::SyncGroupRequestAssignment;
use klamm_wire::{ErrorCode, StrBytes};

use super::consumer::Consumer;
use super::harness::{Harness, SYNC, error, join_request, sync_request};

/// Serializes an assignment of `orders` partitions, as a classic group leader does.
fn assignment(partitions: &[i32]) -> Bytes {
    let mut bytes = BytesMut::new();
    bytes.put_i16(1);
    bytes.put_i32(1);
    bytes.put_i16(6);
    bytes.put_slice(b"orders");
    bytes.put_i32(partitions.len() as i32);
    for partition in partitions {
        bytes.put_i32(*partition);
    }
    bytes.put_i32(-1);
    bytes.freeze()
}

/// Parses the partitions from a single-topic assignment.
fn partitions(assignment: &Bytes) -> Vec<i32> {
    if assignment.len() < 12 {
        return Vec::new();
    }
    let count = i32::from_be_bytes(assignment[14..18].try_into().unwrap());
    let at = |i: usize| i32::from_be_bytes(assignment[18 + 4 * i..22 + 4 * i].try_into().unwrap());
    (0..count as usize).map(at).collect()
}

/// Creates a stable classic group whose only member owns all partitions of `orders`.
fn classic(h: &mut Harness, partitions: i32) -> StrBytes {
    h.broker.set_topic("orders", partitions);
    let (id, join) = h.join_new("g");
    let generation = h.join_response(join).generation_id;
    let own = SyncGroupRequestAssignment::default()
        .with_member_id(id.clone())
        .with_assignment(assignment(&(0..partitions).collect::<Vec<_>>()));
    h.send_sync(SYNC, sync_request("g", generation, &id).with_assignments(vec![own]));
    id
}

#[test]
fn classic_group_upgrades_on_consumer_join_and_downgrades_on_leave() {
    let mut h = Harness::with(&[("group.consumer.assignment.interval.ms", "0")]);
    let old = classic(&mut h, 4);
    let generation = h.generation("g");
    let mut new = Consumer::new("g", "new", "orders");
    assert_eq!(new.heartbeat(&mut h), ErrorCode::None);
    assert_eq!((new.epoch, new.owned.len()), (generation + 1, 0), "the old member owns all partitions");
    assert_eq!(h.consumer_group("g").classic_members(), 1);
    // The old member's heartbeat signals the rebalance. It revokes two partitions by rejoining
    // without them.
    assert_eq!(h.heartbeat("g", generation, &old), ErrorCode::RebalanceInProgress);
    let join = h.rejoin("g", &old);
    assert_eq!(h.join_response(join).error_code, 0);
    assert_eq!(h.join_response(join).generation_id, generation + 1);
    let sync = h.send_sync(SYNC, sync_request("g", generation + 1, &old));
    let kept = partitions(&h.sync_response(sync).assignment);
    assert_eq!(kept.len(), 2);
    new.heartbeat(&mut h);
    assert_eq!(new.owned.len(), 2);
    assert!(new.owned.iter().all(|p| !kept.contains(p)));
    assert_eq!(h.heartbeat("g", generation + 1, &old), ErrorCode::None);
    assert_eq!(h.commit("g", generation + 1, &old, "orders", 7), ErrorCode::None);

    let epoch = new.epoch;
    new.epoch = -1;
    h.consumer_heartbeat(new.minimal_request());
    // Only a classic member is left, so the group is downgraded and rebalances.
    assert_eq!(h.state("g").name(), "PreparingRebalance");
    assert_eq!(h.heartbeat("g", epoch, &old), ErrorCode::RebalanceInProgress);
    let join = h.rejoin("g", &old);
    assert_eq!(h.join_response(join).error_code, 0);
    assert_eq!(h.fetch("g", "orders"), 7);
    let trace = h.trace_lines().join("\n");
    assert!(trace.contains("is a consumer group, no longer a classic one"), "{trace}");
    assert!(trace.contains("is a classic group, no longer a consumer one"), "{trace}");
}

#[test]
fn disabled_migration_policy_rejects_other_protocol() {
    let mut h = Harness::with(&[("group.consumer.migration.policy", "Disabled")]);
    classic(&mut h, 1);
    assert_eq!(Consumer::new("g", "new", "orders").heartbeat(&mut h), ErrorCode::GroupIdNotFound);
    Consumer::new("h", "new", "orders").heartbeat(&mut h);
    let join = h.send_join(9, join_request("h", ""));
    assert_eq!(error(h.join_response(join).error_code), ErrorCode::InconsistentGroupProtocol);
}

#[test]
fn upgrade_fails_on_malformed_assignment() {
    let mut h = Harness::new();
    h.broker.set_topic("orders", 1);
    // The members' assignments are their ids, which is not the consumer protocol format.
    h.stable_group("g", 1);
    let response = h.consumer_heartbeat(Consumer::new("g", "new", "orders").full_request());
    assert_eq!(error(response.error_code), ErrorCode::GroupIdNotFound);
    assert!(response.error_message.unwrap().contains("malformed"));
    assert_eq!(h.state("g").name(), "Stable");
}

#[test]
fn failed_upgrade_still_fails_pending_joins() {
    let mut h = Harness::new();
    h.broker.set_topic("orders", 1);
    let members = h.stable_group("g", 2);
    let join = h.rejoin("g", &members[0]);
    assert!(!h.has_response(join), "the join waits for the other member");
    let response = h.consumer_heartbeat(Consumer::new("g", "new", "orders").full_request());
    assert_eq!(error(response.error_code), ErrorCode::GroupIdNotFound);
    assert_eq!(error(h.join_response(join).error_code), ErrorCode::RebalanceInProgress);
    let other = h.rejoin("g", &members[1]);
    assert!(!h.has_response(other), "the first member has to rejoin");
}

#[test]
fn empty_group_switches_protocol_and_keeps_offsets() {
    let mut h = Harness::new();
    h.broker.set_topic("orders", 1);
    assert_eq!(h.commit("g", -1, "", "orders", 5), ErrorCode::None);
    let mut new = Consumer::new("g", "new", "orders");
    assert_eq!(new.heartbeat(&mut h), ErrorCode::None);
    assert_eq!(h.consumer_group("g").members().len(), 1);
    assert_eq!(h.fetch("g", "orders"), 5);
    let epoch = new.epoch;
    new.epoch = -1;
    h.consumer_heartbeat(new.minimal_request());
    let (id, join) = h.join_new("g");
    assert_eq!(h.join_response(join).error_code, 0, "{id} after epoch {epoch}");
    assert_eq!(h.state("g").name(), "CompletingRebalance");
    assert_eq!(h.fetch("g", "orders"), 5);
    // A new coordinator also loads it as a classic group.
    h.resign();
    h.elect();
    assert_eq!(h.state("g").name(), "Empty");
    assert_eq!(h.fetch("g", "orders"), 5);
}

#[test]
fn classic_join_whose_write_times_out_returns_no_member_id() {
    let mut h = Harness::new();
    h.broker.set_topic("orders", 1);
    Consumer::new("g", "new", "orders").heartbeat(&mut h);
    h.broker.auto_commit = false;
    let (_, join) = h.join_new("g");
    h.advance(5_000);
    let response = h.join_response(join);
    assert_eq!(error(response.error_code), ErrorCode::CoordinatorNotAvailable);
    assert_eq!(response.member_id, StrBytes::default());
}
