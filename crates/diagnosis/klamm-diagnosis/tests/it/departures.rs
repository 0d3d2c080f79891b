//! The ways in which a consumer loses its partition, as the typed causes of findings.

use klamm_diagnosis::FindingKind::{MemberEvicted, RecordsRedelivered};
use klamm_diagnosis::Severity::{Note, Warning};
use klamm_diagnosis::{Cause, Departure};
use klamm_wire::messages::streams_group_heartbeat_request::{Subtopology, Topology};
use klamm_wire::messages::{
    GroupId, HeartbeatRequest, LeaveGroupRequest, StreamsGroupHeartbeatRequest, TopicName,
};
use klamm_wire::{ApiKey, Request};
use klamm_world::fault::RequestAction;

use crate::harness::{Client, Harness, Member, TOPIC, body};

/// Returns a cluster with a member that has fetched a record. Its timeouts are 60 s.
fn fetched() -> (Harness, Member) {
    let mut cluster = Harness::new();
    cluster.fill(&["a"]);
    let member = cluster.join("billing-1", "billing");
    cluster.resume(&member, 0);
    (cluster, member)
}

fn heartbeat(cluster: &mut Harness, member: &Member) {
    let request = HeartbeatRequest::default()
        .with_group_id(GroupId(member.group.into()))
        .with_member_id(member.id.clone())
        .with_generation_id(member.generation);
    cluster.call(member.client, 2, Request::Heartbeat(request));
}

/// Lets another member fetch the record again, and returns the departure in the finding's cause.
fn departure(cluster: &mut Harness) -> Option<Departure> {
    let next = cluster.join("billing-2", "billing");
    cluster.resume(&next, 0);
    let findings = cluster.analyze().findings;
    findings.into_iter().find(|finding| finding.kind == RecordsRedelivered)?.cause_detail?.departure()
}

#[test]
fn leave_without_a_reason_is_a_poll_timeout_only_if_it_is_on_time_and_the_client_keeps_running() {
    for (seconds, keeps_running, expected) in [
        (60, true, Departure::LeftAtPollInterval),
        (60, false, Departure::LeftWithoutReason),
        (70, true, Departure::LeftWithoutReason),
        (70, false, Departure::Left),
    ] {
        let (mut cluster, member) = fetched();
        cluster.advance(seconds * 500);
        heartbeat(&mut cluster, &member);
        cluster.advance(seconds * 500);
        let request = LeaveGroupRequest::default()
            .with_group_id(GroupId(member.group.into()))
            .with_member_id(member.id.clone());
        cluster.call(member.client, 2, Request::LeaveGroup(request));
        if !keeps_running {
            cluster.disconnect(member.client);
        }
        assert_eq!(departure(&mut cluster), Some(expected), "after {seconds} s");
    }
}

#[test]
fn member_is_frozen_only_if_no_fault_stopped_its_heartbeats() {
    for (has_fault, expected) in [(false, Departure::Frozen), (true, Departure::SessionTimeout)] {
        let (mut cluster, member) = fetched();
        if has_fault {
            cluster.on_next(ApiKey::Heartbeat, RequestAction::Drop);
        }
        heartbeat(&mut cluster, &member);
        cluster.advance(61_000);
        assert_eq!(departure(&mut cluster), Some(expected));
    }
}

#[test]
fn redeliveries_with_the_same_sentence_can_have_different_types() {
    let (mut cluster, first) = fetched();
    cluster.leave(&first);
    assert_eq!(departure(&mut cluster), Some(Departure::Left));
    let [finding] = cluster.expect([(RecordsRedelivered, Note)]);
    let (left, rebalance) =
        (finding.cause_detail.unwrap(), Cause::NotCommitted { departure: Departure::Rebalance });
    assert_eq!(finding.cause, Some(rebalance.to_string()));
    assert!(!left.is_same_type(&rebalance));
}

/// Sends the heartbeat of a Kafka Streams member that never gives up a task. Returns its epoch.
fn streams_heartbeat(cluster: &mut Harness, client: Client, member: &'static str, epoch: i32) -> i32 {
    let mut request = StreamsGroupHeartbeatRequest::default()
        .with_group_id(GroupId("app".into()))
        .with_member_id(member.into())
        .with_member_epoch(epoch);
    if epoch == 0 {
        let subtopologies = ["0", "1"].map(|id| {
            Subtopology::default()
                .with_subtopology_id(id.into())
                .with_source_topics(vec![TopicName(TOPIC.into())])
        });
        request = request
            .with_rebalance_timeout_ms(1_000)
            .with_process_id(Some(member.into()))
            .with_topology(Some(Topology::default().with_subtopologies(subtopologies.to_vec())))
            .with_active_tasks(Some(Vec::new()))
            .with_standby_tasks(Some(Vec::new()))
            .with_warmup_tasks(Some(Vec::new()));
    }
    body!(StreamsGroupHeartbeat, cluster.call(client, 0, Request::StreamsGroupHeartbeat(request)))
        .member_epoch
}

#[test]
fn streams_member_that_does_not_revoke_its_tasks_is_evicted() {
    let mut cluster = Harness::new();
    let (first, second) = (cluster.connect("app-1", 3), cluster.connect("app-2", 3));
    let mut epoch = streams_heartbeat(&mut cluster, first, "one", 0);
    cluster.advance(5_000);
    epoch = streams_heartbeat(&mut cluster, first, "one", epoch);
    cluster.advance(5_000);
    streams_heartbeat(&mut cluster, second, "two", 0);
    streams_heartbeat(&mut cluster, first, "one", epoch);
    cluster.advance(2_000);
    let [finding] = cluster.expect([(MemberEvicted, Warning)]);
    assert_eq!(finding.message, "app-1 was evicted from group app");
    assert_eq!(finding.cause_detail, Some(Cause::Evicted { departure: Departure::RebalanceTimeout }));
}
