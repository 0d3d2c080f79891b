//! Identifiers of nodes, clients, connections and partitions.

use std::fmt;

use crate::StrBytes;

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

/// The id of a simulated client.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ClientId(pub u32);

/// A broker or controller id. It converts from every form in which a call returns one: `i32`,
/// `NodeId`, and an `Option<NodeId>` such as a partition's leader. `None` is Kafka's id for no
/// leader, -1.
#[derive(Debug, Clone, Copy)]
pub struct BrokerId(i32);

impl BrokerId {
    /// Returns the node id.
    pub const fn node(self) -> NodeId {
        NodeId(self.0)
    }
}

impl From<i32> for BrokerId {
    fn from(id: i32) -> Self {
        Self(id)
    }
}

impl From<NodeId> for BrokerId {
    fn from(id: NodeId) -> Self {
        Self(id.0)
    }
}

impl From<&NodeId> for BrokerId {
    fn from(id: &NodeId) -> Self {
        Self(id.0)
    }
}

impl From<Option<NodeId>> for BrokerId {
    fn from(id: Option<NodeId>) -> Self {
        Self(id.map_or(-1, |id| id.0))
    }
}
