//! Admin changes to share group offsets: AlterShareGroupOffsets and DeleteShareGroupOffsets.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_wire::messages::alter_share_group_offsets_request::{
    AlterShareGroupOffsetsRequestPartition, AlterShareGroupOffsetsRequestTopic,
};
use klamm_wire::messages::delete_share_group_offsets_request::DeleteShareGroupOffsetsRequestTopic;
use klamm_wire::messages::{
    AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse, DeleteShareGroupOffsetsRequest,
    DeleteShareGroupOffsetsResponse, GroupId, ResponseKind, TopicName,
};
use klamm_wire::{ApiKey, ErrorCode};
use klamm_world::fault::{RequestAction, RequestMatch};
use klamm_world::{Command, FaultId, Input};

use crate::cluster::Cluster;
use crate::share::{Member, error};
use crate::share_coordinator::s;
use crate::share_groups::{assigned, group_coordinator, heartbeat, offsets};

/// Topics with partitions and start offsets.
type Starts<'a> = &'a [(&'a str, &'a [(i32, i64)])];
/// Topics with partitions and their error codes.
type Altered = Vec<(String, Vec<(i32, ErrorCode)>)>;

fn alteration(group: &str, topics: Starts<'_>) -> AlterShareGroupOffsetsRequest {
    let topics = topics.iter().map(|(name, partitions)| {
        let partitions = partitions.iter().map(|(partition, start)| {
            AlterShareGroupOffsetsRequestPartition::default()
                .with_partition_index(*partition)
                .with_start_offset(*start)
        });
        AlterShareGroupOffsetsRequestTopic::default()
            .with_topic_name(TopicName(s(name)))
            .with_partitions(partitions.collect())
    });
    AlterShareGroupOffsetsRequest::default().with_group_id(GroupId(s(group))).with_topics(topics.collect())
}

fn send_alteration(
    c: &mut Cluster,
    at: i32,
    group: &str,
    topics: Starts<'_>,
) -> AlterShareGroupOffsetsResponse {
    let ResponseKind::AlterShareGroupOffsets(response) = c.call(at, 0, alteration(group, topics)) else {
        panic!("unexpected response type")
    };
    response
}

/// Alters offsets, and returns the error code of each partition.
pub(crate) fn alter(c: &mut Cluster, at: i32, topics: Starts<'_>) -> Result<Altered, ErrorCode> {
    let response = send_alteration(c, at, "g", topics);
    if response.error_code != 0 {
        assert_eq!(response.responses, []);
        return Err(error(response.error_code));
    }
    let topics = response.responses.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|p| (p.partition_index, error(p.error_code)));
        (topic.topic_name.to_string(), partitions.collect())
    });
    Ok(topics.collect())
}

pub(crate) fn altered(topic: &str, partition: i32) -> Result<Altered, ErrorCode> {
    Ok(vec![(topic.to_owned(), vec![(partition, ErrorCode::None)])])
}

fn send_deletion(c: &mut Cluster, at: i32, group: &str, topics: &[&str]) -> DeleteShareGroupOffsetsResponse {
    let topic =
        |name: &&str| DeleteShareGroupOffsetsRequestTopic::default().with_topic_name(TopicName(s(name)));
    let request = DeleteShareGroupOffsetsRequest::default()
        .with_group_id(GroupId(s(group)))
        .with_topics(topics.iter().map(topic).collect());
    let ResponseKind::DeleteShareGroupOffsets(response) = c.call(at, 0, request) else {
        panic!("unexpected response type")
    };
    response
}

/// Deletes offsets, and returns the error code of each topic.
fn delete(c: &mut Cluster, at: i32, topics: &[&str]) -> Result<Vec<(String, ErrorCode)>, ErrorCode> {
    let response = send_deletion(c, at, "g", topics);
    if response.error_code != 0 {
        assert_eq!(response.responses, []);
        return Err(error(response.error_code));
    }
    Ok(response.responses.iter().map(|t| (t.topic_name.to_string(), error(t.error_code))).collect())
}

fn starts(topic: &str, partitions: &[(i32, i64)]) -> Vec<(String, Vec<(i32, i64)>)> {
    vec![(topic.to_owned(), partitions.to_vec())]
}

/// Joins the group and waits until `partitions` are assigned.
pub(crate) fn join(c: &mut Cluster, at: i32, member: &str, partitions: &[i32]) {
    let joined = heartbeat(c, at, member, 0, Some(&["t"]));
    let mut now = assigned(&joined);
    for _ in 0..10 {
        if now.as_deref() == Some(partitions) {
            return;
        }
        c.run(Duration::from_secs(1));
        now = assigned(&heartbeat(c, at, member, joined.member_epoch, None)).or(now);
    }
    panic!("unexpected assignment: {now:?}");
}

#[test]
fn group_starts_at_the_altered_offset() {
    let mut c = Cluster::start(3, &[]);
    c.create_topic("t", 1, 3, &[]);
    for value in ["a", "b", "c", "d"] {
        c.produce("t", 0, value);
    }
    let at = group_coordinator(&mut c);
    // The group does not exist yet.
    assert_eq!(alter(&mut c, at, &[("t", &[(0, 2)])]), altered("t", 0));
    assert_eq!(offsets(&mut c, at, None), starts("t", &[(0, 2)]));
    join(&mut c, at, "one", &[0]);
    let leader = c.leader("t", 0);
    let mut one = Member::new(&mut c, "one", leader);
    assert_eq!(one.fetch(&mut c), [(2, 3, 1)]);
    assert_eq!(one.acknowledge(&mut c, &[(2, 2, &[1])]), ErrorCode::None);

    assert_eq!(alter(&mut c, at, &[("t", &[(0, 1)])]), Err(ErrorCode::NonEmptyGroup));
    assert_eq!(delete(&mut c, at, &["t"]), Err(ErrorCode::NonEmptyGroup));
    assert_eq!(
        error(heartbeat(&mut c, at, "one", -1, None).error_code),
        ErrorCode::None,
        "the member leaves"
    );
    assert_eq!(alter(&mut c, at, &[("t", &[(0, 1)])]), altered("t", 0));
    // The leader's cached state is fenced by the new state epoch.
    assert_eq!(one.acknowledge(&mut c, &[(3, 3, &[1])]), ErrorCode::NotLeaderOrFollower);
    c.input(Input::Disconnect { connection: one.connection });
    c.connect(leader);
    assert_eq!(offsets(&mut c, at, None), starts("t", &[(0, 1)]));

    // The change survives a coordinator failover.
    c.command(Command::Crash(NodeId(at)));
    c.wait_for("another coordinator", Duration::from_secs(30), |c| {
        c.world.groups().get("g".as_bytes()).is_some_and(|group| group.coordinator != NodeId(at))
    });
    let at = c.world.groups()["g".as_bytes()].coordinator.0;
    c.wait_for("a leader", Duration::from_secs(30), |c| c.status("t", 0).leader.is_some());
    join(&mut c, at, "two", &[0]);
    let leader = c.leader("t", 0);
    let mut two = Member::new(&mut c, "two", leader);
    let mut got = Vec::new();
    for _ in 0..60 {
        got = two.fetch(&mut c);
        if !got.is_empty() {
            break;
        }
    }
    assert_eq!(got, [(1, 3, 1)]);
}

#[test]
fn unknown_topics_and_partitions_are_not_altered() {
    let mut c = Cluster::start(1, &[]);
    c.create_topic("t", 2, 1, &[]);
    let at = group_coordinator(&mut c);
    let unknown = ErrorCode::UnknownTopicOrPartition;
    let requested: Starts<'_> = &[("t", &[(1, 5), (2, 5), (-1, 5)]), ("no-topic", &[(0, 5)])];
    let response = alter(&mut c, at, requested).unwrap();
    assert_eq!(
        response,
        [
            ("no-topic".to_owned(), vec![(0, unknown)]),
            ("t".to_owned(), vec![(1, ErrorCode::None), (2, unknown), (-1, unknown)]),
        ]
    );
    assert_eq!(offsets(&mut c, at, None), starts("t", &[(1, 5)]));
    assert_eq!(error(send_alteration(&mut c, at, "", requested).error_code), ErrorCode::InvalidGroupId);
    assert_eq!(error(send_deletion(&mut c, at, "", &["t"]).error_code), ErrorCode::InvalidGroupId);
    // Out-of-range offsets are accepted, and the group then starts where there are records.
    for (nonsense, partition) in [(i64::MAX, 0), (i64::MIN, 1)] {
        assert_eq!(alter(&mut c, at, &[("t", &[(partition, nonsense)])]), altered("t", partition));
    }
    assert_eq!(
        alter(&mut c, at, &[("t", &[(0, 3), (0, 4)])]).map(|topics| topics.len()),
        Ok(1),
        "the last entry wins"
    );
    assert_eq!(offsets(&mut c, at, None), starts("t", &[(0, 4), (1, i64::MIN)]));
}

#[test]
fn deleted_offsets_reset_the_topic() {
    let mut c = Cluster::start(3, &[]);
    c.create_topic("t", 2, 3, &[]);
    c.create_topic("u", 1, 3, &[]);
    let at = group_coordinator(&mut c);
    assert_eq!(delete(&mut c, at, &["t"]), Err(ErrorCode::GroupIdNotFound));
    assert_eq!(
        alter(&mut c, at, &[("t", &[(0, 7), (1, 8)]), ("u", &[(0, 9)])]).map(|topics| topics.len()),
        Ok(2)
    );

    let unknown = ErrorCode::UnknownTopicOrPartition;
    assert_eq!(
        delete(&mut c, at, &["no-topic", "t", "t"]),
        Ok(vec![("t".to_owned(), ErrorCode::None), ("no-topic".to_owned(), unknown)])
    );
    assert_eq!(offsets(&mut c, at, None), starts("u", &[(0, 9)]));
    assert_eq!(offsets(&mut c, at, Some(&[("t", 0)])), starts("t", &[(0, -1)]));
    assert_eq!(
        delete(&mut c, at, &["t"]),
        Ok(vec![("t".to_owned(), unknown)]),
        "there is nothing left to delete"
    );

    c.produce("t", 0, "a");
    join(&mut c, at, "one", &[0, 1]);
    let leader = c.leader("t", 0);
    let mut one = Member::new(&mut c, "one", leader);
    assert_eq!(one.fetch(&mut c), [], "the group starts at the end of the log");
    c.produce("t", 0, "b");
    assert_eq!(one.fetch(&mut c), [(1, 1, 1)]);
}

/// Fails the next request of this API to a share coordinator.
fn fail_next(c: &mut Cluster, id: u32, api: ApiKey) {
    let fault = RequestMatch { count: Some(1), ..RequestMatch::api(api) }
        .then(RequestAction::Error(ErrorCode::KafkaStorageError));
    c.command(Command::Inject { id: FaultId(id), fault: Box::new(fault.into()) });
}

#[test]
fn share_coordinator_errors_can_be_retried() {
    let mut c = Cluster::start(3, &[]);
    c.create_topic("t", 1, 3, &[]);
    let at = group_coordinator(&mut c);
    let storage_error = ErrorCode::KafkaStorageError;
    fail_next(&mut c, 1, ApiKey::InitializeShareGroupState);
    let requested: Starts<'_> = &[("t", &[(0, 7)])];
    assert_eq!(alter(&mut c, at, requested), Ok(vec![("t".to_owned(), vec![(0, storage_error)])]));
    assert_eq!(offsets(&mut c, at, None), [], "nothing was initialized");
    assert_eq!(alter(&mut c, at, requested), altered("t", 0));

    fail_next(&mut c, 2, ApiKey::DeleteShareGroupState);
    assert_eq!(delete(&mut c, at, &["t"]), Ok(vec![("t".to_owned(), storage_error)]));
    assert_eq!(offsets(&mut c, at, None), [], "the topic is being deleted");
    assert_eq!(offsets(&mut c, at, Some(&[("t", 0)])), starts("t", &[(0, 7)]), "its state is still stored");
    assert_eq!(delete(&mut c, at, &["t"]), Ok(vec![("t".to_owned(), ErrorCode::None)]));
    assert_eq!(offsets(&mut c, at, Some(&[("t", 0)])), starts("t", &[(0, -1)]));
}
