//! Committing, fetching, deleting and expiring offsets; describing, listing and deleting groups.

use klamm_wire::messages::offset_commit_response::{
    OffsetCommitResponsePartition, OffsetCommitResponseTopic,
};
use klamm_wire::messages::offset_delete_request::{OffsetDeleteRequestPartition, OffsetDeleteRequestTopic};
use klamm_wire::messages::{
    DeleteGroupsResponse, GroupId, OffsetDeleteRequest, OffsetDeleteResponse, ResponseKind, TopicName,
};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use super::harness::{COMMIT, FETCH, Harness, LEAVE, commit_request, error, join_request, s};
use crate::group::classic::state::ClassicState;
use crate::host::CoordinatorEvent;

/// One day, in milliseconds.
const DAY: u64 = 24 * 60 * 60 * 1000;

fn delete_offset(h: &mut Harness, group: &str, topic: &str) -> OffsetDeleteResponse {
    let topic = OffsetDeleteRequestTopic::default()
        .with_name(TopicName(s(topic)))
        .with_partitions(vec![OffsetDeleteRequestPartition::default().with_partition_index(0)]);
    let request = OffsetDeleteRequest::default().with_group_id(GroupId(s(group))).with_topics(vec![topic]);
    let rc = h.rc(0);
    h.step(|coordinator, broker, ctx| {
        coordinator.delete_offsets(broker, ctx, &rc, request, OffsetDeleteResponse::default());
    });
    match h.response(h.requests_sent()) {
        Some(ResponseKind::OffsetDelete(response)) => response.clone(),
        other => panic!("OffsetDelete: {other:?}"),
    }
}

fn delete_groups(h: &mut Harness, groups: &[&str]) -> Vec<(String, ErrorCode)> {
    let rc = h.rc(2);
    let groups = groups.iter().map(|group| GroupId(s(group))).collect();
    h.step(|coordinator, broker, ctx| coordinator.delete_groups(broker, ctx, &rc, groups));
    match h.response(h.requests_sent()) {
        Some(ResponseKind::DeleteGroups(DeleteGroupsResponse { results, .. })) => {
            results.iter().map(|r| (r.group_id.to_string(), error(r.error_code))).collect()
        }
        other => panic!("DeleteGroups: {other:?}"),
    }
}

#[test]
fn committed_offset_can_be_fetched() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 1);
    let generation = h.generation("g");
    assert_eq!(h.fetch("g", "orders"), -1);
    assert_eq!(h.commit("g", generation, &ids[0], "orders", 42), ErrorCode::None);
    assert_eq!(h.fetch("g", "orders"), 42);
}

#[test]
fn commit_request_is_written_as_one_batch() {
    let mut h = Harness::new();
    let before = h.broker.log.len();
    let mut request = commit_request("g", -1, "", "a", 1, "");
    for topic in ["b", "c"] {
        request.topics.extend(commit_request("g", -1, "", topic, 2, "").topics);
    }
    h.send_commit_request(COMMIT, request);
    assert_eq!(h.broker.log.len(), before + 1);
    assert_eq!(h.broker.log[before].header.records_count, 3);
}

#[test]
fn commit_without_generation_creates_simple_group() {
    let mut h = Harness::new();
    assert_eq!(h.commit("simple", -1, "", "t", 7), ErrorCode::None);
    assert_eq!(h.state("simple"), ClassicState::Empty);
    assert_eq!(h.fetch("simple", "t"), 7);
    // A commit with a generation requires an existing group.
    assert_eq!(h.commit("nope", 3, "m", "t", 7), ErrorCode::GroupIdNotFound);
    let old = h.send_commit_request(8, commit_request("nope", 3, "m", "t", 7, ""));
    assert_eq!(h.commit_error(old), ErrorCode::IllegalGeneration);
    assert!(!h.has_group("nope"));
}

#[test]
fn commit_validates_member_and_generation() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 1);
    let generation = h.generation("g");
    let id = ids[0].as_str();
    assert_eq!(h.commit("g", generation + 1, id, "t", 1), ErrorCode::IllegalGeneration);
    assert_eq!(h.commit("g", generation, "stranger", "t", 1), ErrorCode::UnknownMemberId);
    // An admin client cannot commit while the group has members.
    assert_eq!(h.commit("g", -1, "", "t", 1), ErrorCode::UnknownMemberId);
    assert_eq!(h.fetch("g", "t"), -1);
    // During the join phase the old generation can still commit.
    let (new_member, _) = h.join_new("g");
    assert_eq!(h.commit("g", generation, id, "t", 2), ErrorCode::None);
    h.rejoin("g", id);
    assert_eq!(h.commit("g", generation, id, "t", 3), ErrorCode::IllegalGeneration);
    assert_eq!(h.commit("g", generation + 1, id, "t", 3), ErrorCode::RebalanceInProgress);
    assert_eq!(h.commit("g", generation + 1, &new_member, "t", 3), ErrorCode::RebalanceInProgress);
    assert_eq!(h.fetch("g", "t"), 2);
}

#[test]
fn commit_restarts_session_timer() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 1);
    let generation = h.generation("g");
    for offset in 0..5 {
        h.advance(9_000);
        assert_eq!(h.commit("g", generation, &ids[0], "t", offset), ErrorCode::None);
    }
}

#[test]
fn metadata_size_limit_counts_utf16_units() {
    let mut h = Harness::with(&[("offset.metadata.max.bytes", "4")]);
    for (metadata, expected) in [
        ("1234", ErrorCode::None),
        ("12345", ErrorCode::OffsetMetadataTooLarge),
        ("ääää", ErrorCode::None),
        ("\u{1f600}\u{1f600}", ErrorCode::None),
        ("\u{1f600}\u{1f600}x", ErrorCode::OffsetMetadataTooLarge),
    ] {
        let token = h.send_commit_request(COMMIT, commit_request("g", -1, "", "t", 1, metadata));
        assert_eq!(h.commit_error(token), expected, "{metadata}");
    }
}

#[test]
fn offset_is_hidden_until_record_is_committed() {
    let mut h = Harness::new();
    h.commit("g", -1, "", "t", 1);
    h.broker.auto_commit = false;
    let commit = h.send_commit("g", -1, "", "t", 2);
    assert!(!h.has_response(commit));
    assert_eq!(h.fetch("g", "t"), 1);
    // A fetch with `require_stable` waits for the commit.
    let stable = h.send_fetch(FETCH, true, &[("g", Some("t")), ("other", Some("t"))]);
    assert!(!h.has_response(stable));
    h.commit_log();
    assert_eq!(h.commit_error(commit), ErrorCode::None);
    let groups = h.fetch_response(stable).groups;
    assert_eq!(groups[0].topics[0].partitions[0].committed_offset, 2);
    assert_eq!(groups[1].topics[0].partitions[0].committed_offset, -1);
    assert_eq!(h.fetch("g", "t"), 2);
}

#[test]
fn response_waits_only_for_earlier_writes() {
    let mut h = Harness::new();
    h.broker.auto_commit = false;
    let first = h.send_commit("g", -1, "", "t", 1);
    let middle = h.broker.log_end;
    let second = h.send_commit("g", -1, "", "t", 2);
    h.commit_log_to(middle);
    assert!(h.has_response(first) && !h.has_response(second));
    assert_eq!(h.fetch("g", "t"), 1);
}

#[test]
fn failed_commit_maps_error_and_keeps_old_offset() {
    let mut h = Harness::new();
    h.commit("g", -1, "", "t", 1);
    for (cause, expected) in [
        (ErrorCode::NotEnoughReplicas, ErrorCode::CoordinatorNotAvailable),
        (ErrorCode::NotLeaderOrFollower, ErrorCode::NotCoordinator),
        (ErrorCode::KafkaStorageError, ErrorCode::NotCoordinator),
        (ErrorCode::MessageTooLarge, ErrorCode::UnknownServerError),
    ] {
        h.broker.append_error = Some(cause);
        assert_eq!(h.commit("g", -1, "", "t", 2), expected);
        assert_eq!(h.fetch("g", "t"), 1);
    }
}

#[test]
fn commit_write_timeout_returns_coordinator_not_available() {
    let mut h = Harness::new();
    h.broker.auto_commit = false;
    let commit = h.send_commit("g", -1, "", "t", 1);
    h.advance(5_000);
    assert_eq!(h.commit_error(commit), ErrorCode::CoordinatorNotAvailable);
    // The record can still be committed later.
    h.commit_log();
    assert_eq!(h.fetch("g", "t"), 1);
    assert_eq!(h.pending_events(), 0);
}

#[test]
fn fetch_of_all_topics_is_sorted() {
    let mut h = Harness::new();
    for topic in ["b", "a", "c"] {
        h.commit("g", -1, "", topic, 5);
    }
    let token = h.send_fetch(FETCH, false, &[("g", None), ("nobody", None)]);
    let groups = h.fetch_response(token).groups;
    let topics: Vec<_> = groups[0].topics.iter().map(|t| t.name.to_string()).collect();
    assert_eq!(topics, ["a", "b", "c"]);
    assert!(groups[1].topics.is_empty());
}

#[test]
fn fetch_before_version_8_uses_single_group_format() {
    let mut h = Harness::new();
    h.commit("g", -1, "", "t", 5);
    let token = h.send_fetch(7, false, &[("g", Some("t"))]);
    let response = h.fetch_response(token);
    assert!(response.groups.is_empty());
    assert_eq!(response.topics[0].partitions[0].committed_offset, 5);
}

#[test]
fn fetch_before_version_2_reports_errors_per_partition() {
    let mut h = Harness::new();
    h.resign();
    let old = h.send_fetch(1, false, &[("g", Some("t"))]);
    let response = h.fetch_response(old);
    assert_eq!(response.error_code, 0);
    assert_eq!(error(response.topics[0].partitions[0].error_code), ErrorCode::NotCoordinator);
    let newer = h.send_fetch(2, false, &[("g", Some("t"))]);
    assert_eq!(error(h.fetch_response(newer).error_code), ErrorCode::NotCoordinator);
}

#[test]
fn rejected_partitions_merge_into_one_topic_entry() {
    let mut h = Harness::new();
    let rejected = OffsetCommitResponseTopic::default().with_name(TopicName(s("t"))).with_partitions(vec![
        OffsetCommitResponsePartition::default()
            .with_partition_index(9)
            .with_error_code(ErrorCode::UnknownTopicOrPartition.code()),
    ]);
    let rc = h.rc(COMMIT);
    let request = commit_request("g", -1, "", "t", 1, "");
    h.step(|coordinator, broker, ctx| {
        // The broker's handler states the reason for the partitions that it rejects.
        ctx.reject(rc.reply_to, &crate::unknown_partition("t", 9, None));
        coordinator.commit(broker, ctx, &rc, request, vec![rejected]);
    });
    let Some(ResponseKind::OffsetCommit(response)) = h.response(h.requests_sent()) else {
        panic!("no OffsetCommit response");
    };
    assert_eq!(response.topics.len(), 1);
    let partitions: Vec<_> =
        response.topics[0].partitions.iter().map(|p| (p.partition_index, error(p.error_code))).collect();
    assert_eq!(partitions, [(9, ErrorCode::UnknownTopicOrPartition), (0, ErrorCode::None)]);
}

#[test]
fn only_offsets_of_unsubscribed_topics_can_be_deleted() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 1);
    let generation = h.generation("g");
    h.commit("g", generation, &ids[0], "orders", 1);
    h.commit("g", generation, &ids[0], "old", 1);
    let response = delete_offset(&mut h, "g", "orders");
    assert_eq!(error(response.topics[0].partitions[0].error_code), ErrorCode::GroupSubscribedToTopic);
    let response = delete_offset(&mut h, "g", "old");
    assert_eq!((response.error_code, response.topics[0].partitions[0].error_code), (0, 0));
    assert_eq!((h.fetch("g", "orders"), h.fetch("g", "old")), (1, -1));
    let response = delete_offset(&mut h, "nope", "old");
    assert_eq!(error(response.error_code), ErrorCode::GroupIdNotFound);
}

#[test]
fn offset_delete_is_rejected_for_active_non_consumer_group() {
    let mut h = Harness::new();
    let connect = join_request("g", "").with_protocol_type(s("connect"));
    h.send_join(3, connect);
    let response = delete_offset(&mut h, "g", "t");
    assert_eq!(error(response.error_code), ErrorCode::NonEmptyGroup);
}

#[test]
fn only_empty_groups_are_deleted_with_their_offsets() {
    let mut h = Harness::new();
    h.stable_group("busy", 1);
    h.commit("idle", -1, "", "t", 1);
    h.commit("idle", -1, "", "u", 1);
    let mut results = delete_groups(&mut h, &["busy", "idle", "nope", "idle"]);
    results.sort();
    assert_eq!(
        results,
        [
            ("busy".to_owned(), ErrorCode::NonEmptyGroup),
            ("idle".to_owned(), ErrorCode::None),
            ("nope".to_owned(), ErrorCode::GroupIdNotFound),
        ]
    );
    assert!(!h.has_group("idle"));
    assert_eq!((h.fetch("idle", "t"), h.fetch("idle", "u")), (-1, -1));
}

#[test]
fn offsets_expire_after_group_is_empty_for_retention_time() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 1);
    h.commit("g", h.generation("g"), &ids[0], "orders", 1);
    let left = h.send_leave(LEAVE, "g", &[(&ids[0], None)]);
    assert_eq!(h.leave_response(left).error_code, 0);
    h.advance(7 * DAY - 600_000);
    assert_eq!(h.fetch("g", "orders"), 1);
    h.advance(2 * 600_000);
    assert_eq!(h.fetch("g", "orders"), -1);
    assert!(!h.has_group("g"));
}

#[test]
fn offsets_of_subscribed_topics_do_not_expire() {
    let mut h =
        Harness::with(&[("offsets.retention.minutes", "1"), ("group.max.session.timeout.ms", "86400000")]);
    let token = h.send_join(3, join_request("g", "").with_session_timeout_ms(86_400_000));
    let id = h.join_response(token).member_id;
    h.sync_leader("g", 1, &id, &[&id]);
    h.commit("g", 1, &id, "orders", 1);
    h.commit("g", 1, &id, "no longer read", 1);
    h.advance(20 * 60_000);
    assert_eq!((h.fetch("g", "orders"), h.fetch("g", "no longer read")), (1, -1));
}

#[test]
fn simple_group_offsets_expire_by_commit_time() {
    let mut h = Harness::with(&[("offsets.retention.minutes", "15")]);
    h.commit("g", -1, "", "old", 1);
    h.advance(10 * 60_000);
    h.commit("g", -1, "", "young", 1);
    h.advance(10 * 60_000);
    assert_eq!((h.fetch("g", "old"), h.fetch("g", "young")), (-1, 1));
    // In versions 2 to 4 the client can set the retention time.
    let request = commit_request("g", -1, "", "brief", 1, "").with_retention_time_ms(60_000);
    h.send_commit_request(4, request);
    assert_eq!((h.fetch("g", "brief"), h.has_group("g")), (1, true));
    h.advance(10 * 60_000);
    assert_eq!((h.fetch("g", "brief"), h.fetch("g", "young")), (-1, -1));
    assert!(!h.has_group("g"));
}

#[test]
fn topic_deletion_removes_its_offsets() {
    let mut h = Harness::new();
    let (old, new) = (Uuid::from_u128(1), Uuid::from_u128(2));
    for (group, id) in [("a", old), ("b", new)] {
        let mut request = commit_request(group, -1, "", "t", 1, "");
        request.topics[0].topic_id = id;
        h.send_commit_request(COMMIT, request);
    }
    h.event(CoordinatorEvent::TopicsDeleted { topics: vec![(s("t"), old)] });
    assert_eq!((h.fetch("a", "t"), h.fetch("b", "t")), (-1, 1));
}

#[test]
fn describe_reflects_group_state() {
    let mut h = Harness::new();
    let ids = h.stable_group("g", 1);
    let described = h.describe("g", 6);
    assert_eq!((described.group_state.as_str(), described.protocol_data.as_str()), ("Stable", "range"));
    let member = &described.members[0];
    assert_eq!((member.client_id.as_str(), member.client_host.as_str()), ("client", "/10.0.0.1"));
    assert_eq!(member.member_assignment, ids[0].clone().into_bytes());
    assert!(!member.member_metadata.is_empty());

    h.join_new("g");
    let described = h.describe("g", 6);
    assert_eq!(
        (described.group_state.as_str(), described.protocol_data.as_str()),
        ("PreparingRebalance", "")
    );
    assert!(described.members[0].member_metadata.is_empty());

    let missing = h.describe("nope", 5);
    assert_eq!((missing.group_state.as_str(), missing.error_code), ("Dead", 0));
    let missing = h.describe("nope", 6);
    assert_eq!(error(missing.error_code), ErrorCode::GroupIdNotFound);
    assert_eq!(missing.error_message, Some(s("Group nope not found.")));
}

#[test]
fn list_filters_by_state_and_type() {
    let mut h = Harness::new();
    h.stable_group("busy", 1);
    h.commit("idle", -1, "", "t", 1);
    let list = |states: &[&str], types: &[&str]| -> Vec<String> {
        let texts = |values: &[&str]| -> Vec<StrBytes> { values.iter().map(|v| s(v)).collect() };
        let groups = h.coordinator.list(&texts(states), &texts(types)).unwrap_or_default();
        groups.iter().map(|g| format!("{} {} {}", *g.group_id, g.protocol_type, g.group_state)).collect()
    };
    assert_eq!(list(&[], &[]), ["busy consumer Stable", "idle  Empty"]);
    assert_eq!(list(&["stable", "DEAD"], &[]), ["busy consumer Stable"]);
    assert_eq!(list(&[], &["Classic"]).len(), 2);
    assert!(list(&[], &["share", "nonsense"]).is_empty());
    assert_eq!(list(&["empty"], &["classic"]), ["idle  Empty"]);
}
