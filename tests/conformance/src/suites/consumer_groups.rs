//! Consumer groups (KIP-848): invalid requests are rejected and leave no state behind.

use klamm_wire::Uuid;
use klamm_wire::messages::consumer_group_heartbeat_request::TopicPartitions;
use klamm_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use klamm_wire::messages::offset_fetch_request::{OffsetFetchRequestGroup, OffsetFetchRequestTopics};
use klamm_wire::messages::{
    ConsumerGroupDescribeRequest, ConsumerGroupHeartbeatRequest, OffsetCommitRequest, OffsetFetchRequest,
};

use super::groups::join;
use crate::Session;
use crate::session::{group, text, topic};

const NAME: &str = "modern";
const TOPIC: &str = "modern-topic";

pub(crate) fn heartbeat_request(name: &str, member: &str, epoch: i32) -> ConsumerGroupHeartbeatRequest {
    ConsumerGroupHeartbeatRequest::default()
        .with_group_id(group(name))
        .with_member_id(text(member))
        .with_member_epoch(epoch)
        .with_rebalance_timeout_ms(-1)
        .with_subscribed_topic_names(None)
        .with_topic_partitions(None)
}

/// Builds a member's first heartbeat. The subscription is empty, so assignment timing has no
/// effect.
fn join_request(name: &str, member: &str) -> ConsumerGroupHeartbeatRequest {
    heartbeat_request(name, member, 0)
        .with_rebalance_timeout_ms(30_000)
        .with_subscribed_topic_names(Some(vec![]))
        .with_topic_partitions(Some(vec![]))
}

fn owning(id: Uuid, partitions: &[i32]) -> Option<Vec<TopicPartitions>> {
    Some(vec![TopicPartitions::default().with_topic_id(id).with_partitions(partitions.to_vec())])
}

fn described(s: &mut Session, label: &str) -> anyhow::Result<()> {
    s.all(label, |_| ConsumerGroupDescribeRequest::default().with_group_ids(vec![group(NAME)])).map(drop)
}

fn commit(member: &str, epoch: i32) -> OffsetCommitRequest {
    let partition = OffsetCommitRequestPartition::default().with_committed_offset(3);
    let requested =
        OffsetCommitRequestTopic::default().with_name(topic(TOPIC)).with_partitions(vec![partition]);
    OffsetCommitRequest::default()
        .with_group_id(group(NAME))
        .with_generation_id_or_member_epoch(epoch)
        .with_member_id(text(member))
        .with_topics(vec![requested])
}

fn fetch(member: &str, epoch: i32) -> OffsetFetchRequest {
    let requested =
        OffsetFetchRequestTopics::default().with_name(topic(TOPIC)).with_partition_indexes(vec![0]);
    let requested = OffsetFetchRequestGroup::default()
        .with_group_id(group(NAME))
        .with_member_id(Some(text(member)))
        .with_member_epoch(epoch)
        .with_topics(Some(vec![requested]));
    OffsetFetchRequest::default().with_groups(vec![requested])
}

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    let id = s.create(TOPIC, &[&[1], &[2]], &[])?;
    s.use_coordinator(NAME)?;
    described(s, "described before")?;
    invalid_joins(s, id)?;
    described(s, "described after errors")?;
    unusual_joins(s)?;
    s.at("join", 1, join_request(NAME, "m-1"))?;
    described(s, "described with a member")?;
    s.all("described with authorized operations", |_| {
        ConsumerGroupDescribeRequest::default()
            .with_group_ids(vec![group(NAME), group("modern-none")])
            .with_include_authorized_operations(true)
    })?;
    s.all("described twice", |_| {
        ConsumerGroupDescribeRequest::default().with_group_ids(vec![group(NAME), group(NAME)])
    })?;
    members(s, id)?;
    described(s, "described after more errors")?;
    offsets(s)?;
    s.all("a classic member joins", |v| join(v, NAME, ""))?;
    s.use_coordinator(NAME)?.use_other_broker();
    s.all("not the coordinator: join", |_| join_request(NAME, "m-2"))?;
    s.use_coordinator(NAME)?;
    s.at("leave", 1, heartbeat_request(NAME, "m-1", -1))?;
    s.at("leave again", 1, heartbeat_request(NAME, "m-1", -1))?;
    described(s, "described when empty")
}

/// Tests invalid joins.
fn invalid_joins(s: &mut Session, id: Uuid) -> anyhow::Result<()> {
    let join_request = || join_request(NAME, "m-1");
    s.use_coordinator("")?;
    s.all("join: an empty group id", |_| self::join_request("", "m-1"))?;
    s.use_coordinator(NAME)?;
    s.each("join: an empty member id", [1], |_| self::join_request(NAME, ""))?;
    s.all("join: no rebalance timeout", |_| join_request().with_rebalance_timeout_ms(-1))?;
    s.all("join: no subscription", |_| join_request().with_subscribed_topic_names(None))?;
    s.all("join: no partitions", |_| join_request().with_topic_partitions(None))?;
    s.all("join: with owned partitions", |_| join_request().with_topic_partitions(owning(id, &[0])))?;
    s.all("join: an empty instance id", |_| join_request().with_instance_id(Some(text(""))))?;
    s.all("join: an empty rack", |_| join_request().with_rack_id(Some(text(""))))?;
    s.all("join: an empty assignor", |_| join_request().with_server_assignor(Some(text(""))))?;
    s.all("join: an unknown assignor", |_| join_request().with_server_assignor(Some(text("nobody"))))?;
    s.each("join: an invalid regular expression", [1], |_| {
        join_request().with_subscribed_topic_regex(Some(text("(")))
    })?;
    for epoch in [1, i32::MAX, -1, -2, -3, i32::MIN] {
        s.all(&format!("epoch {epoch} of a group that does not exist"), |_| {
            heartbeat_request(NAME, "m-1", epoch)
        })?;
    }
    Ok(())
}

/// Tests unusual joins that are accepted.
fn unusual_joins(s: &mut Session) -> anyhow::Result<()> {
    for timeout in [0, -5, i32::MIN] {
        let name = format!("modern{timeout}");
        s.use_coordinator(&name)?;
        s.at(&format!("join: a rebalance timeout of {timeout}"), 1, {
            join_request(&name, "m-1").with_rebalance_timeout_ms(timeout)
        })?;
    }
    s.use_coordinator(NAME).map(drop)
}

/// Tests the requests that a group with one member rejects.
fn members(s: &mut Session, id: Uuid) -> anyhow::Result<()> {
    let epoch = s.call_unrecorded(1, &join_request(NAME, "m-1"))?.member_epoch;
    for by in [1, 100, -1] {
        s.all(&format!("heartbeat: an epoch {by} ahead"), |_| heartbeat_request(NAME, "m-1", epoch + by))?;
    }
    for invalid in [-2, -3] {
        s.all(&format!("heartbeat: epoch {invalid}"), |_| heartbeat_request(NAME, "m-1", invalid))?;
    }
    s.all("heartbeat: an unknown member", |_| heartbeat_request(NAME, "m-9", epoch))?;
    s.all("heartbeat: an unknown member leaves", |_| heartbeat_request(NAME, "m-9", -1))?;
    s.all("heartbeat: an unknown instance", |_| {
        heartbeat_request(NAME, "m-1", epoch).with_instance_id(Some(text("instance")))
    })?;
    s.all("heartbeat: an unknown assignor", |_| {
        heartbeat_request(NAME, "m-1", epoch).with_server_assignor(Some(text("nobody")))
    })?;
    s.each("heartbeat: an invalid regular expression", [1], |_| {
        heartbeat_request(NAME, "m-1", epoch).with_subscribed_topic_regex(Some(text("(")))
    })?;
    s.all("heartbeat: an empty assignor", |_| {
        heartbeat_request(NAME, "m-1", epoch).with_server_assignor(Some(text("")))
    })?;
    s.all("heartbeat: owning unassigned partitions", |_| {
        heartbeat_request(NAME, "m-1", epoch).with_topic_partitions(owning(Uuid::from_u128(77), &[0]))
    })?;
    s.all("heartbeat: owning a partition that does not exist", |_| {
        heartbeat_request(NAME, "m-1", epoch).with_topic_partitions(owning(id, &[9]))
    })?;
    s.all("heartbeat", |_| heartbeat_request(NAME, "m-1", epoch))?;
    Ok(())
}

fn offsets(s: &mut Session) -> anyhow::Result<()> {
    let epoch = s.call_unrecorded(1, &join_request(NAME, "m-1"))?.member_epoch;
    for (label, member, epoch) in [
        ("by the member", "m-1", epoch),
        ("with a future epoch", "m-1", epoch + 1),
        ("with a stale epoch", "m-1", epoch - 1),
        ("without an epoch", "m-1", -1),
        ("by an unknown member", "m-9", epoch),
        ("without a member id", "", -1),
        ("with an epoch but no member id", "", epoch),
    ] {
        s.each(&format!("commit: {label}"), 2..=9, |_| commit(member, epoch))?;
        s.each(&format!("fetch: {label}"), [9], |_| fetch(member, epoch))?;
    }
    Ok(())
}
