//! Request builders for the classic protocol and offset commits.

use bytes::{BufMut, Bytes, BytesMut};
use klamm_wire::messages::join_group_request::JoinGroupRequestProtocol;
use klamm_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use klamm_wire::messages::{GroupId, JoinGroupRequest, OffsetCommitRequest, SyncGroupRequest, TopicName};

use crate::testing::s;

/// The latest API versions.
pub(super) const JOIN: i16 = 9;
pub(super) const SYNC: i16 = 5;
pub(super) const HEARTBEAT: i16 = 4;
pub(super) const LEAVE: i16 = 5;
pub(super) const COMMIT: i16 = 9;
pub(super) const FETCH: i16 = 9;

/// Serializes a subscription to a topic in the consumer protocol format.
pub(super) fn subscription(topic: &str) -> Bytes {
    let mut bytes = BytesMut::new();
    bytes.put_i16(1);
    bytes.put_i32(1);
    bytes.put_i16(topic.len() as i16);
    bytes.put_slice(topic.as_bytes());
    bytes.put_i32(-1);
    bytes.put_i32(0);
    bytes.freeze()
}

pub(super) fn protocols(offers: &[(&str, &str)]) -> Vec<JoinGroupRequestProtocol> {
    let protocols = offers.iter().map(|(name, topic)| {
        JoinGroupRequestProtocol::default().with_name(s(name)).with_metadata(subscription(topic))
    });
    protocols.collect()
}

/// Builds a JoinGroup that subscribes to `orders`, with a 10 s session timeout and a 60 s rebalance
/// timeout.
pub(super) fn join_request(group: &str, member: &str) -> JoinGroupRequest {
    JoinGroupRequest::default()
        .with_group_id(GroupId(s(group)))
        .with_member_id(s(member))
        .with_session_timeout_ms(10_000)
        .with_rebalance_timeout_ms(60_000)
        .with_protocol_type(s("consumer"))
        .with_protocols(protocols(&[("range", "orders")]))
}

pub(super) fn sync_request(group: &str, generation: i32, member: &str) -> SyncGroupRequest {
    SyncGroupRequest::default()
        .with_group_id(GroupId(s(group)))
        .with_generation_id(generation)
        .with_member_id(s(member))
        .with_protocol_type(Some(s("consumer")))
        .with_protocol_name(Some(s("range")))
}

pub(super) fn commit_request(
    group: &str,
    generation: i32,
    member: &str,
    topic: &str,
    offset: i64,
    metadata: &str,
) -> OffsetCommitRequest {
    let partition = OffsetCommitRequestPartition::default()
        .with_partition_index(0)
        .with_committed_offset(offset)
        .with_committed_metadata(Some(s(metadata)));
    let topic =
        OffsetCommitRequestTopic::default().with_name(TopicName(s(topic))).with_partitions(vec![partition]);
    OffsetCommitRequest::default()
        .with_group_id(GroupId(s(group)))
        .with_generation_id_or_member_epoch(generation)
        .with_member_id(s(member))
        .with_topics(vec![topic])
}
