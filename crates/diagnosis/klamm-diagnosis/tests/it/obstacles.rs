//! Consumers whose own requests show that they are neither paused nor stopped.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_diagnosis::FindingKind::{
    ConsumerStopped, ConsumerStuck, PartitionNotFetched, PollIntervalExceeded,
};
use klamm_diagnosis::{Cause, FindingKind};
use klamm_wire::messages::leave_group_request::MemberIdentity;
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::*;
use klamm_wire::{ApiKey, ErrorCode, Request, Response};
use klamm_world::Command;
use klamm_world::fault::RequestAction;

use crate::diagnoses::{assigned, consumed, join_request};
use crate::harness::{Client, Harness, Member, TOPIC, fetch_request, topic};

/// Asserts the cause of a diagnosis, and that no diagnosis guesses or has a fix.
#[track_caller]
fn assert_observed(cluster: &mut Harness, kind: FindingKind, cause: Cause) {
    let analysis = cluster.analyze();
    let diagnosis = analysis.diagnoses.iter().find(|diagnosis| diagnosis.kind == kind);
    let explanation = analysis.explanation();
    assert_eq!(diagnosis.and_then(|diagnosis| diagnosis.cause_detail.clone()), Some(cause), "{explanation}");
    assert!(!explanation.contains("possibly") && !explanation.contains("fix:"), "{explanation}");
}

fn failed(api: &str, error: Option<ErrorCode>) -> Cause {
    Cause::RequestFailed { api: api.to_owned(), error: error.map(|error| error.name().to_owned()) }
}

/// Returns a cluster with a member that has not fetched a record for three seconds.
fn behind() -> (Harness, Member, Client) {
    let (mut cluster, member, reader) = consumed();
    cluster.fill(&["cake"]);
    cluster.advance(3_000);
    (cluster, member, reader)
}

/// Returns a cluster with a member whose last fetch was before an outage, and a new record.
fn after_outage() -> (Harness, Member) {
    let (mut cluster, member, _) = consumed();
    cluster.command(Command::Crash(NodeId(3)));
    cluster.advance(11_000);
    cluster.command(Command::Start(NodeId(3)));
    cluster.advance(3_000);
    cluster.fill(&["cake"]);
    (cluster, member)
}

#[test]
fn consumer_that_still_fetches_is_not_paused() {
    let error = ErrorCode::NotLeaderOrFollower;
    for (action, cause) in [
        (RequestAction::Error(error), failed("Fetch", Some(error))),
        (RequestAction::Hold, failed("Fetch", None)),
        (RequestAction::CloseBefore, failed("Fetch", None)),
    ] {
        let (mut cluster, _, reader) = behind();
        cluster.on_next(ApiKey::Fetch, action);
        cluster.call(reader, 11, Request::Fetch(fetch_request(TOPIC, 1)));
        assert_observed(&mut cluster, PartitionNotFetched, cause);
    }
}

#[test]
fn incremental_fetch_counts_until_the_session_forgets_the_partition() {
    for is_forgotten in [false, true] {
        let (mut cluster, _, reader) = consumed();
        let full = Request::Fetch(fetch_request(TOPIC, 1).with_session_epoch(0));
        let Some(Response::Fetch(response)) = cluster.call(reader, 11, full) else { panic!() };
        cluster.fill(&["cake"]);
        cluster.advance(3_000);
        let mut incremental =
            FetchRequest::default().with_session_id(response.session_id).with_session_epoch(1);
        if is_forgotten {
            let forgotten =
                fetch_request::ForgottenTopic::default().with_topic(topic()).with_partitions(vec![0]);
            incremental.forgotten_topics_data.push(forgotten);
        }
        cluster.on_next(ApiKey::Fetch, RequestAction::Hold);
        cluster.call(reader, 11, Request::Fetch(incremental));
        let findings = cluster.analyze().findings;
        let finding = findings.into_iter().find(|finding| finding.kind == PartitionNotFetched).unwrap();
        let cause =
            if is_forgotten { Cause::NotFetched { may_be_unreachable: true } } else { failed("Fetch", None) };
        assert_eq!(finding.cause_detail, Some(cause));
    }
}

#[test]
fn throttled_consumer_has_not_stopped_polling() {
    let (mut cluster, member) = assigned();
    cluster.on_next(ApiKey::Fetch, RequestAction::Throttle(Duration::from_secs(10)));
    cluster.resume(&member, 0);
    cluster.advance(5_000);
    assert_observed(&mut cluster, ConsumerStopped, Cause::FetchThrottled);
}

#[test]
fn consumer_whose_join_is_rejected_is_not_stuck_at_a_record() {
    let (mut cluster, member) = assigned();
    cluster.resume(&member, 0);
    cluster.advance(5_000);
    let Request::JoinGroup(join) = join_request("billing", TOPIC) else { unreachable!() };
    cluster.on_next(ApiKey::JoinGroup, RequestAction::Error(ErrorCode::NotCoordinator));
    cluster.call(member.client, 3, Request::JoinGroup(join.with_member_id(member.id)));
    let cause = Cause::Rejoining { error: Some("NOT_COORDINATOR".to_owned()), awaits_previous_member: false };
    assert_observed(&mut cluster, ConsumerStuck, cause);
}

#[test]
fn consumer_that_resolves_its_position_is_not_paused() {
    let (mut cluster, member, _) = behind();
    let error = ErrorCode::UnstableOffsetCommit;
    cluster.on_next(ApiKey::OffsetFetch, RequestAction::Error(error));
    cluster.look_up(&member);
    assert_observed(&mut cluster, PartitionNotFetched, failed("OffsetFetch", Some(error)));

    let (mut cluster, _, reader) = behind();
    let topics = vec![
        ListOffsetsTopic::default().with_name(topic()).with_partitions(vec![ListOffsetsPartition::default()]),
    ];
    let request = ListOffsetsRequest::default().with_replica_id(BrokerId(-1)).with_topics(topics);
    cluster.on_next(ApiKey::ListOffsets, RequestAction::Hold);
    cluster.call(reader, 4, Request::ListOffsets(request));
    assert_observed(&mut cluster, PartitionNotFetched, failed("ListOffsets", None));
}

#[test]
fn consumer_that_rejoins_after_an_outage_has_not_stopped_polling() {
    for is_closed_by_teardown in [false, true] {
        let (mut cluster, _) = after_outage();
        let client = cluster.connect("checker", 3);
        assert!(cluster.call(client, 3, join_request("billing", TOPIC)).is_none());
        cluster.advance(3_000);
        if is_closed_by_teardown {
            cluster.disconnect(client);
            cluster.advance(2_500);
        }
        assert_observed(
            &mut cluster,
            ConsumerStopped,
            Cause::Rejoining { error: None, awaits_previous_member: true },
        );
    }
}

#[test]
fn consumer_that_looks_for_its_coordinator_has_not_stopped_polling() {
    let (mut cluster, _) = after_outage();
    let client = cluster.connect("checker", 1);
    for _ in 0..3 {
        cluster.advance(1_000);
        let request = FindCoordinatorRequest::default().with_key("billing".into());
        cluster.call(client, 2, Request::FindCoordinator(request));
    }
    assert_observed(&mut cluster, ConsumerStopped, Cause::CoordinatorNotReached);

    cluster.advance(3_000);
    let explanation = cluster.analyze().explanation();
    assert!(explanation.contains("possibly it stopped polling"), "{explanation}");
}

#[test]
fn member_that_leaves_for_another_reason_has_not_exceeded_its_poll_interval() {
    let (mut cluster, member, _) = consumed();
    cluster.advance(11_000);
    let leaving =
        MemberIdentity::default().with_member_id(member.id).with_reason(Some("unsubscribed".into()));
    let leave =
        LeaveGroupRequest::default().with_group_id(GroupId("billing".into())).with_members(vec![leaving]);
    cluster.call(member.client, 5, Request::LeaveGroup(leave));
    cluster.advance(2_000);
    assert!(cluster.analyze().diagnoses.iter().all(|diagnosis| diagnosis.kind != PollIntervalExceeded));
}
