//! Consumers whose explanations show that they are neither paused nor stopped.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_diagnosis::FindingKind::{
    ConsumerStopped, ConsumerStuck, PartitionNotFetched, PollIntervalExceeded,
};
use klamm_diagnosis::{Cause, FindingKind};
use klamm_wire::messages::leave_group_request::MemberIdentity;
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::*;
use klamm_wire::{ApiKey, ErrorCode, Request};
use klamm_world::Command;
use klamm_world::fault::RequestAction;

use crate::diagnoses::{assigned, consumed, join_request};
use crate::harness::{Client, Harness, Member, TOPIC, fetch_request, topic};

/// Asserts the cause of a diagnosis, and that the account explains it without a guess.
#[track_caller]
fn assert_observed(cluster: &mut Harness, kind: FindingKind, cause: Option<Cause>) {
    let analysis = cluster.analyze();
    let diagnosis = analysis.diagnoses.iter().find(|diagnosis| diagnosis.kind == kind);
    let explanation = analysis.explanation();
    assert_eq!(diagnosis.map(|diagnosis| diagnosis.cause_detail.clone()), Some(cause), "{explanation}");
    assert!(explanation.contains("why: ") && !explanation.contains("guess["), "{explanation}");
}

fn failed(api: &str, error: Option<ErrorCode>) -> Option<Cause> {
    Some(Cause::RequestFailed { api: api.to_owned(), error: error.map(|error| error.name().to_owned()) })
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
    for (action, wait_ms, cause) in [
        (RequestAction::Error(error), 0, failed("Fetch", Some(error))),
        (RequestAction::Hold, 2_500, failed("Fetch", None)),
    ] {
        let (mut cluster, _, reader) = behind();
        cluster.on_next(ApiKey::Fetch, action);
        cluster.call(reader, 11, Request::Fetch(fetch_request(TOPIC, 1)));
        cluster.advance(wait_ms);
        assert_observed(&mut cluster, PartitionNotFetched, cause);
    }
}

#[test]
fn error_that_was_not_retried_or_that_healthy_clients_get_does_not_replace_the_guess() {
    for (error, wait_ms) in
        [(ErrorCode::NotLeaderOrFollower, 2_500), (ErrorCode::InvalidFetchSessionEpoch, 0)]
    {
        let (mut cluster, _, reader) = behind();
        cluster.on_next(ApiKey::Fetch, RequestAction::Error(error));
        cluster.call(reader, 11, Request::Fetch(fetch_request(TOPIC, 1)));
        cluster.advance(wait_ms);
        let explanation = cluster.analyze().explanation();
        assert!(explanation.contains("guess["), "{explanation}");
        assert_eq!(explanation.contains("why: "), wait_ms > 0, "{explanation}");
    }
}

#[test]
fn injected_throttle_is_named_without_a_fix() {
    let (mut cluster, member) = assigned();
    cluster.on_next(ApiKey::Fetch, RequestAction::Throttle(Duration::from_secs(10)));
    cluster.resume(&member, 0);
    cluster.advance(5_000);
    let explanation = cluster.analyze().explanation();
    assert!(explanation.contains("throttle the 1st Fetch") && !explanation.contains("fix:"), "{explanation}");
}

#[test]
fn consumer_whose_join_is_rejected_is_not_stuck_at_a_record() {
    let (mut cluster, member) = assigned();
    cluster.resume(&member, 0);
    cluster.advance(5_000);
    let Request::JoinGroup(join) = join_request("billing", TOPIC) else { unreachable!() };
    cluster.on_next(ApiKey::JoinGroup, RequestAction::Error(ErrorCode::NotCoordinator));
    cluster.call(member.client, 3, Request::JoinGroup(join.with_member_id(member.id)));
    assert_observed(&mut cluster, ConsumerStuck, failed("JoinGroup", Some(ErrorCode::NotCoordinator)));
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
    cluster.advance(2_500);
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
        assert_observed(&mut cluster, ConsumerStopped, None);
    }
}

#[test]
fn consumer_that_nothing_holds_up_gets_a_guess_without_a_fix() {
    let (mut cluster, _) = after_outage();
    cluster.advance(3_000);
    let explanation = cluster.analyze().explanation();
    assert!(
        explanation.contains("guess[consumer-stopped]") && !explanation.contains("fix:"),
        "{explanation}"
    );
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
