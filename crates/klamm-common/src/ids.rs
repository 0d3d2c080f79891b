//! Identifiers of nodes, connections and partitions.

use std::fmt;

use klamm_wire::{StrBytes, Uuid};

/// A broker's or controller's `node.id`. It converts to and from `i32`, and can be compared with
/// it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeId(pub i32);

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl From<i32> for NodeId {
    fn from(id: i32) -> Self {
        Self(id)
    }
}

impl From<NodeId> for i32 {
    fn from(id: NodeId) -> Self {
        id.0
    }
}

impl PartialEq<i32> for NodeId {
    fn eq(&self, id: &i32) -> bool {
        self.0 == *id
    }
}

/// Identifies a client's connection to a broker. Unique within a world and never reused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ConnectionId(pub u64);

/// A partition, identified by topic name and index.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TopicPartition {
    /// The topic name.
    pub topic: StrBytes,
    /// The partition index.
    pub partition: i32,
}

impl TopicPartition {
    /// Creates an identifier for partition `partition` of `topic`.
    pub fn new(topic: impl Into<StrBytes>, partition: i32) -> Self {
        Self { topic: topic.into(), partition }
    }
}

impl fmt::Display for TopicPartition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.topic, self.partition)
    }
}

/// A partition, identified by topic id and index. Unlike a name, the id changes when a topic is
/// deleted and recreated.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TopicIdPartition {
    pub topic_id: Uuid,
    pub partition: i32,
}

/// Formats a UUID as Kafka does: URL-safe base64 without padding (`Uuid.toString`).
pub fn uuid_text(id: Uuid) -> StrBytes {
    StrBytes::from(klamm_wire::encode_uuid(id))
}

/// Returns `true` if Kafka itself writes a topic. A user's topic can start with `__` too.
pub fn is_internal_topic(topic: &str) -> bool {
    matches!(
        topic,
        "__consumer_offsets" | "__transaction_state" | "__share_group_state" | "__cluster_metadata"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uuid_is_formatted_like_kafka() {
        let id = Uuid::from_u128(0x0123_4567_89ab_cdef_fedc_ba98_7654_3210);
        assert_eq!(&*uuid_text(id), "ASNFZ4mrze_-3LqYdlQyEA");
    }
}
