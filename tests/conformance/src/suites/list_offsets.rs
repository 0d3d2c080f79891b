//! ListOffsets and OffsetForLeaderEpoch.

use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use klamm_wire::messages::{BrokerId, ListOffsetsRequest, OffsetForLeaderEpochRequest};

use super::records::{BASE_TIMESTAMP, TopicRef, batch};
use crate::Session;
use crate::session::topic;

fn list_request(name: &str, partition: i32, timestamp: i64) -> ListOffsetsRequest {
    with_epoch(name, partition, timestamp, -1)
}

pub(crate) fn with_epoch(name: &str, partition: i32, timestamp: i64, epoch: i32) -> ListOffsetsRequest {
    let partition = ListOffsetsPartition::default()
        .with_partition_index(partition)
        .with_timestamp(timestamp)
        .with_current_leader_epoch(epoch);
    ListOffsetsRequest::default().with_replica_id(BrokerId(-1)).with_topics(vec![
        ListOffsetsTopic::default().with_name(topic(name)).with_partitions(vec![partition]),
    ])
}

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    let a = TopicRef("offsets-a", s.create("offsets-a", &[&[1, 2], &[1, 2], &[2, 1]], &[])?);
    s.on(1);
    a.fill(s, 0, batch(3).to_bytes())?;
    a.fill(s, 0, batch(2).to_bytes())?;
    for timestamp in [-1, -2, -3, -4, -5, -6, -7, i64::MIN] {
        s.all(&format!("timestamp {timestamp}"), |_| list_request("offsets-a", 0, timestamp))?;
        s.all(&format!("timestamp {timestamp} of an empty partition"), |_| {
            list_request("offsets-a", 1, timestamp)
        })?;
    }
    for (label, timestamp) in [
        ("0", 0),
        ("the first", BASE_TIMESTAMP),
        ("after the first", BASE_TIMESTAMP + 1),
        ("the last", BASE_TIMESTAMP + 2000),
        ("after the last", BASE_TIMESTAMP + 2001),
    ] {
        s.all(&format!("time: {label}"), |_| list_request("offsets-a", 0, timestamp))?;
    }
    s.all("an unknown partition", |_| list_request("offsets-a", 9, -1))?;
    s.all("another broker's partition", |_| list_request("offsets-a", 2, -1))?;
    s.all("an unknown topic", |_| list_request("offsets-none", 0, -1))?;
    s.all("an invalid topic", |_| list_request("a b", 0, -1))?;
    for epoch in [0, 7, -2] {
        s.each(&format!("a leader epoch of {epoch}"), 4..=11, |_| with_epoch("offsets-a", 0, -1, epoch))?;
    }
    s.each("read committed", 2..=11, |_| list_request("offsets-a", 0, -1).with_isolation_level(1))?;
    s.each("read committed, the first", 2..=11, |_| {
        list_request("offsets-a", 0, BASE_TIMESTAMP).with_isolation_level(1)
    })?;
    s.all("a partition twice", |_| {
        let mut request = list_request("offsets-a", 0, -1);
        if let Some(requested) = request.topics.first_mut() {
            requested.partitions.extend_from_within(..);
        }
        request
    })?;
    s.all("as the debugging replica", |_| list_request("offsets-a", 0, -1).with_replica_id(BrokerId(-2)))?;
    s.all("as a follower", |_| list_request("offsets-a", 0, -1).with_replica_id(BrokerId(2)))?;
    s.all("no topics", |_| ListOffsetsRequest::default().with_replica_id(BrokerId(-1)))?;
    epochs(s)
}

fn epochs(s: &mut Session) -> anyhow::Result<()> {
    let list_request = |version: i16, name: &str, partition: i32, current: i32, epoch: i32| {
        let requested = OffsetForLeaderPartition::default()
            .with_partition(partition)
            .with_current_leader_epoch(current)
            .with_leader_epoch(epoch);
        let requested =
            OffsetForLeaderTopic::default().with_topic(topic(name)).with_partitions(vec![requested]);
        let request = OffsetForLeaderEpochRequest::default().with_topics(vec![requested]);
        if version < 3 { request } else { request.with_replica_id(BrokerId(-1)) }
    };
    for (current, epoch) in [(-1, 0), (0, 0), (-1, 1), (-1, -1), (-1, 99), (5, 0), (-2, 0)] {
        s.all(&format!("end of epoch {epoch}, current {current}"), |v| {
            list_request(v, "offsets-a", 0, current, epoch)
        })?;
        s.all(&format!("end of epoch {epoch} of an empty partition, current {current}"), |v| {
            list_request(v, "offsets-a", 1, current, epoch)
        })?;
    }
    s.all("end of an epoch of an unknown partition", |v| list_request(v, "offsets-a", 9, -1, 0))?;
    s.all("end of an epoch of another broker's partition", |v| list_request(v, "offsets-a", 2, -1, 0))?;
    s.all("end of an epoch of an unknown topic", |v| list_request(v, "offsets-none", 0, -1, 0))?;
    Ok(())
}
