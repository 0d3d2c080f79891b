//! The reasons for error codes, and for the removal of members and offsets.

use klamm_common::{Blocker, Removed};
use klamm_wire::messages::leave_group_request::MemberIdentity;
use klamm_wire::messages::{GroupId, LeaveGroupRequest};
use klamm_wire::{ErrorCode, StrBytes};

use super::consumer::Consumer;
use super::harness::{Harness, JOIN, join_request, protocols, s};
use crate::group::offsets_partition;

fn member(id: &StrBytes) -> Removed {
    Removed::Member { group: s("g"), member: id.clone() }
}

#[test]
fn inconsistent_protocol_names_the_assignors_of_both_sides() {
    let mut h = Harness::new();
    h.stable_group("g", 1);
    h.send_join(JOIN, join_request("g", "").with_protocols(protocols(&[("cooperative-sticky", "orders")])));
    assert_eq!(
        h.rejection(h.last(), ErrorCode::InconsistentGroupProtocol).reason(),
        "the member and group g have no assignor in common: the member supports cooperative-sticky, and the \
         group supports range (partition.assignment.strategy)"
    );
}

#[test]
fn failed_write_keeps_the_reason_of_the_log() {
    let mut h = Harness::new();
    let (id, _) = h.join_new("g");
    h.broker.append_error = Some(ErrorCode::MessageTooLarge);
    let sync = h.sync_leader("g", 1, &id, &[&id]);
    assert_eq!(
        h.rejection(sync, ErrorCode::UnknownServerError).reason(),
        "the record of group g could not be stored: the test fails every append"
    );
}

#[test]
fn write_timeout_is_blocked_by_the_internal_partition() {
    let mut h = Harness::new();
    let (id, _) = h.join_new("g");
    h.broker.auto_commit = false;
    let sync = h.sync_leader("g", 1, &id, &[&id]);
    h.advance(5_000);
    let rejection = h.rejection(sync, ErrorCode::CoordinatorNotAvailable);
    assert_eq!(
        rejection.reason(),
        "a write to __consumer_offsets-0 was not replicated within 5 s (offsets.commit.timeout.ms): the high \
         watermark is 1, and the log end offset is 2"
    );
    assert_eq!(rejection.blocker(), Some(&Blocker::Partition(offsets_partition(0))));
}

#[test]
fn unknown_member_points_at_its_expired_session() {
    let mut h = Harness::new();
    let id = h.stable_group("g", 1).remove(0);
    h.advance(10_000);
    assert_eq!(h.removal(&member(&id)), Some("it sent no heartbeat for 10 s (session.timeout.ms)"));
    assert_eq!(h.heartbeat("g", 1, &id), ErrorCode::UnknownMemberId);
    let rejection = h.rejection(h.last(), ErrorCode::UnknownMemberId);
    assert_eq!(rejection.blocker(), Some(&Blocker::Removal(member(&id))));
}

#[test]
fn new_member_is_removed_by_the_limit_for_joining() {
    let mut h = Harness::new();
    let busy = join_request("g", "").with_session_timeout_ms(600_000).with_rebalance_timeout_ms(3_600_000);
    let join = h.send_join(3, busy);
    let busy = h.join_response(join).member_id;
    h.sync_leader("g", 1, &busy, &[&busy]);
    let (fresh, _) = h.join_new("g");
    h.advance(300_000);
    assert_eq!(
        h.removal(&member(&fresh)),
        Some(
            "it waited 300 s for its first JoinGroup response, which is Kafka's fixed limit for a new member"
        )
    );
}

#[test]
fn fenced_instance_names_the_member_that_has_the_id() {
    let mut h = Harness::new();
    let request = join_request("g", "").with_group_instance_id(Some(s("pod-0")));
    let join = h.send_join(JOIN, request.clone());
    let old = h.join_response(join).member_id;
    let join = h.send_join(JOIN, request);
    let new = h.join_response(join).member_id;
    assert_eq!(h.heartbeat_as("g", 1, &old, Some("pod-0")), ErrorCode::FencedInstanceId);
    assert_eq!(
        h.rejection(h.last(), ErrorCode::FencedInstanceId).reason(),
        format!("member {new} of group g has the group.instance.id pod-0 now")
    );
    let replaced = format!("member {new} joined with the same group.instance.id");
    assert_eq!(h.removal(&member(&old)), Some(replaced.as_str()));
}

#[test]
fn removal_has_the_reason_of_leave_group() {
    let mut h = Harness::new();
    let id = h.stable_group("g", 1).remove(0);
    let identity = MemberIdentity::default().with_member_id(id.clone()).with_reason(Some(s("poll timeout")));
    let request = LeaveGroupRequest::default().with_group_id(GroupId(s("g"))).with_members(vec![identity]);
    let rc = h.rc(5);
    h.step(|coordinator, broker, ctx| coordinator.leave(broker, ctx, &rc, request));
    assert_eq!(h.removal(&member(&id)), Some("it left the group, with the reason \"poll timeout\""));
}

#[test]
fn expiry_in_a_consumer_group_names_the_setting_that_applied() {
    let mut h = Harness::new();
    h.broker.set_topic("orders", 1);
    h.broker.group_configs.insert(("g".to_owned(), "consumer.session.timeout.ms".to_owned()), s("50000"));
    Consumer::new("g", "a", "orders").heartbeat(&mut h);
    Consumer::new("other", "b", "orders").heartbeat(&mut h);
    h.advance(50_000);
    assert_eq!(
        h.removal(&member(&s("a"))),
        Some("it sent no heartbeat for 50 s (consumer.session.timeout.ms)")
    );
    assert_eq!(
        h.removal(&Removed::Member { group: s("other"), member: s("b") }),
        Some("it sent no heartbeat for 45 s (group.consumer.session.timeout.ms)")
    );
}

#[test]
fn expired_offsets_name_the_retention() {
    let mut h = Harness::with(&[("offsets.retention.minutes", "1")]);
    assert_eq!(h.commit("g", -1, "", "orders", 5), ErrorCode::None);
    h.advance(600_000);
    assert_eq!(
        h.removal(&Removed::Offsets { group: s("g") }),
        Some(
            "no member subscribed to orders, and the offset of orders-0 was older than 60 s \
             (offsets.retention.minutes)"
        )
    );
}
