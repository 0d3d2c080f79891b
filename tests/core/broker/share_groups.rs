//! Share groups at the group coordinator: assignments and offsets.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_wire::ErrorCode;
use klamm_wire::messages::describe_share_group_offsets_request::{
    DescribeShareGroupOffsetsRequestGroup, DescribeShareGroupOffsetsRequestTopic,
};
use klamm_wire::messages::describe_share_group_offsets_response::DescribeShareGroupOffsetsResponseTopic;
use klamm_wire::messages::{
    DeleteGroupsRequest, DescribeShareGroupOffsetsRequest, FindCoordinatorRequest, GroupId, ResponseKind,
    ShareGroupDescribeRequest, ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse, TopicName,
};
use klamm_world::{Command, Input};

use crate::cluster::Cluster;
use crate::share::{Member, error};
use crate::share_coordinator::{coordinator, read, s};

/// Sends a heartbeat for a member of the group `g`.
pub(crate) fn heartbeat(
    c: &mut Cluster,
    at: i32,
    member: &str,
    epoch: i32,
    topics: Option<&[&str]>,
) -> ShareGroupHeartbeatResponse {
    let topics = topics.map(|topics| topics.iter().map(|topic| TopicName(s(topic))).collect());
    let request = ShareGroupHeartbeatRequest::default()
        .with_group_id(GroupId(s("g")))
        .with_member_id(s(member))
        .with_member_epoch(epoch)
        .with_subscribed_topic_names(topics);
    let ResponseKind::ShareGroupHeartbeat(response) = c.call(at, 1, request) else {
        panic!("unexpected response type")
    };
    response
}

pub(crate) fn group_coordinator(c: &mut Cluster) -> i32 {
    for _ in 0..100 {
        let request = FindCoordinatorRequest::default().with_coordinator_keys(vec![s("g")]);
        let ResponseKind::FindCoordinator(response) = c.call(1, 6, request) else {
            panic!("unexpected response type")
        };
        if response.coordinators[0].error_code == 0 {
            return response.coordinators[0].node_id.0;
        }
        c.run(Duration::from_millis(100));
    }
    panic!("no coordinator")
}

pub(crate) fn assigned(response: &ShareGroupHeartbeatResponse) -> Option<Vec<i32>> {
    let topics = &response.assignment.as_ref()?.topic_partitions;
    Some(topics.iter().flat_map(|topic| topic.partitions.iter().copied()).collect())
}

#[test]
fn only_initialized_partitions_are_assigned() {
    let mut c = Cluster::start(3, &[]);
    c.create_topic("t", 4, 3, &[]);
    let at = group_coordinator(&mut c);
    let first = heartbeat(&mut c, at, "one", 0, Some(&["t"]));
    assert_eq!(
        (error(first.error_code), assigned(&first)),
        (ErrorCode::None, Some(vec![])),
        "nothing is initialised"
    );
    assert_eq!(first.heartbeat_interval_ms, 5_000);
    c.run(Duration::from_secs(5));
    let next = heartbeat(&mut c, at, "one", first.member_epoch, None);
    assert_eq!(assigned(&next), Some(vec![0, 1, 2, 3]));
    let same = heartbeat(&mut c, at, "one", next.member_epoch, None);
    assert_eq!(
        (error(same.error_code), same.member_epoch, assigned(&same)),
        (ErrorCode::None, next.member_epoch, None)
    );
    // The response may have been lost, so the previous epoch is accepted, but no other.
    let again = heartbeat(&mut c, at, "one", first.member_epoch, None);
    assert_eq!(error(again.error_code), ErrorCode::None);
    assert_eq!(error(heartbeat(&mut c, at, "one", 99, None).error_code), ErrorCode::FencedMemberEpoch);
    assert_eq!(error(heartbeat(&mut c, at, "nobody", 3, None).error_code), ErrorCode::UnknownMemberId);
    assert_eq!(error(heartbeat(&mut c, at, "two", 0, Some(&[])).error_code), ErrorCode::InvalidRequest);
    assert_eq!(error(heartbeat(&mut c, at, "one", -2, None).error_code), ErrorCode::InvalidRequest);

    c.run(Duration::from_secs(2));
    let second = heartbeat(&mut c, at, "two", 0, Some(&["t"]));
    let shared = heartbeat(&mut c, at, "one", next.member_epoch, None);
    let (mut all, more) = (
        assigned(&shared).expect("the assignment changed"),
        assigned(&second).expect("the new member has an assignment"),
    );
    assert_eq!((all.len(), more.len()), (2, 2));
    all.extend(more);
    all.sort_unstable();
    assert_eq!(all, [0, 1, 2, 3]);

    let request = ShareGroupDescribeRequest::default().with_group_ids(vec![GroupId(s("g"))]);
    let ResponseKind::ShareGroupDescribe(response) = c.call(at, 1, request) else {
        panic!("unexpected response type")
    };
    let group = &response.groups[0];
    assert_eq!(
        (group.group_state.as_str(), group.assignor_name.as_str(), group.members.len()),
        ("Stable", "simple", 2)
    );

    assert_eq!(
        error(heartbeat(&mut c, at, "two", -1, None).error_code),
        ErrorCode::None,
        "the member leaves"
    );
    c.run(Duration::from_secs(2));
    let alone = heartbeat(&mut c, at, "one", shared.member_epoch, None);
    assert_eq!(assigned(&alone), Some(vec![0, 1, 2, 3]));
    c.run(Duration::from_secs(46));
    assert_eq!(
        error(heartbeat(&mut c, at, "one", alone.member_epoch, None).error_code),
        ErrorCode::UnknownMemberId,
        "the member's session has expired"
    );
}

#[test]
fn share_group_survives_a_coordinator_failure() {
    let mut c = Cluster::start(3, &[]);
    c.create_topic("t", 2, 3, &[]);
    let at = group_coordinator(&mut c);
    let first = heartbeat(&mut c, at, "one", 0, Some(&["t"]));
    c.run(Duration::from_secs(5));
    let next = heartbeat(&mut c, at, "one", first.member_epoch, None);
    assert_eq!(assigned(&next), Some(vec![0, 1]));
    c.command(Command::Crash(NodeId(at)));
    let via = at % 3 + 1;
    c.wait_for("another coordinator", Duration::from_secs(30), |c| {
        c.world.groups().get("g".as_bytes()).is_some_and(|group| group.coordinator != NodeId(at))
    });
    let now = c.world.groups()["g".as_bytes()].coordinator.0;
    let after = heartbeat(&mut c, now, "one", next.member_epoch, None);
    assert_eq!(
        (error(after.error_code), after.member_epoch),
        (ErrorCode::None, next.member_epoch),
        "through {via}"
    );
}

fn delete_group(c: &mut Cluster, at: i32) -> ErrorCode {
    let request = DeleteGroupsRequest::default().with_groups_names(vec![GroupId(s("g"))]);
    let ResponseKind::DeleteGroups(response) = c.call(at, 3, request) else {
        panic!("unexpected response type")
    };
    assert_eq!(response.results[0].error_message, None);
    error(response.results[0].error_code)
}

/// Describes the offsets of the group `g`.
pub(crate) fn described_offsets(
    c: &mut Cluster,
    at: i32,
    version: i16,
    topics: Option<&[(&str, i32)]>,
) -> Vec<DescribeShareGroupOffsetsResponseTopic> {
    let topic = |(name, partition): &(&str, i32)| {
        DescribeShareGroupOffsetsRequestTopic::default()
            .with_topic_name(TopicName(s(name)))
            .with_partitions(vec![*partition])
    };
    let group = DescribeShareGroupOffsetsRequestGroup::default()
        .with_group_id(GroupId(s("g")))
        .with_topics(topics.map(|topics| topics.iter().map(topic).collect()));
    let request = DescribeShareGroupOffsetsRequest::default().with_groups(vec![group]);
    let ResponseKind::DescribeShareGroupOffsets(response) = c.call(at, version, request) else {
        panic!("unexpected response type")
    };
    assert_eq!(error(response.groups[0].error_code), ErrorCode::None);
    response.groups[0].topics.clone()
}

/// Returns the start offsets of the group `g`, by topic and partition.
pub(crate) fn offsets(
    c: &mut Cluster,
    at: i32,
    topics: Option<&[(&str, i32)]>,
) -> Vec<(String, Vec<(i32, i64)>)> {
    let described = described_offsets(c, at, 0, topics);
    let topics = described.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|p| (p.partition_index, p.start_offset));
        (topic.topic_name.to_string(), partitions.collect())
    });
    topics.collect()
}

#[test]
fn recreated_group_inherits_no_state() {
    let mut c = Cluster::start(3, &[]);
    c.create_topic("t", 1, 3, &[]);
    let at = group_coordinator(&mut c);
    let joined = heartbeat(&mut c, at, "one", 0, Some(&["t"]));
    c.run(Duration::from_secs(5));
    assert_eq!(assigned(&heartbeat(&mut c, at, "one", joined.member_epoch, None)), Some(vec![0]));
    let leader = c.leader("t", 0);
    let mut one = Member::new(&mut c, "one", leader);
    assert_eq!(one.fetch(&mut c), [], "the group starts at the end of the log");
    c.produce("t", 0, "a");
    c.produce("t", 0, "b");
    assert_eq!(one.fetch(&mut c), [(0, 1, 1)]);
    assert_eq!(one.acknowledge(&mut c, &[(0, 0, &[1])]), ErrorCode::None);
    let first_completed = ("t".to_owned(), vec![(0, 1)]);
    c.produce("t", 0, "c");
    assert_eq!(one.fetch(&mut c), [(2, 2, 1)]);
    assert_eq!(one.acknowledge(&mut c, &[(2, 2, &[1])]), ErrorCode::None);
    assert_eq!(offsets(&mut c, at, None), std::slice::from_ref(&first_completed));
    let unknown = ("no-topic".to_owned(), vec![(3, -1)]);
    let requested = [("no-topic", 3), ("t", 0)];
    assert_eq!(offsets(&mut c, at, Some(&requested)), [first_completed, unknown]);
    assert_eq!(delete_group(&mut c, at), ErrorCode::NonEmptyGroup);
    assert_eq!(error(heartbeat(&mut c, at, "one", -1, None).error_code), ErrorCode::None);
    // The leader drops the group's state when its last connection closes.
    c.input(Input::Disconnect { connection: one.connection });

    assert_eq!(delete_group(&mut c, at), ErrorCode::None);
    let t = c.topic_id("t");
    let share_coordinator = coordinator(&mut c, 1, "g", t, 0);
    let kept = read(&mut c, share_coordinator, "g", t, 0, 0);
    assert_eq!(error(kept.error_code), ErrorCode::InvalidRequest, "the state was not deleted: {kept:?}");
    assert_eq!(delete_group(&mut c, at), ErrorCode::GroupIdNotFound);
    assert_eq!(offsets(&mut c, at, None), [], "no such group");

    let joined = heartbeat(&mut c, at, "two", 0, Some(&["t"]));
    c.run(Duration::from_secs(5));
    assert_eq!(assigned(&heartbeat(&mut c, at, "two", joined.member_epoch, None)), Some(vec![0]));
    let mut two = Member::new(&mut c, "two", leader);
    assert_eq!(
        two.fetch(&mut c),
        [],
        "the old group had an unread record, but the new one starts at the end"
    );
}
