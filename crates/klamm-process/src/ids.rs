//! Identifiers of nodes, partitions and network peers.

use std::fmt;

/// A broker's or controller's `node.id`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeId(pub i32);

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// A broker or controller id. It converts from `i32` and `NodeId`.
#[derive(Debug, Clone, Copy)]
pub struct BrokerId(pub(crate) i32);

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

/// A topic name and partition index.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TopicPartition {
    /// The topic name.
    pub topic: String,
    /// The partition index.
    pub partition: i32,
}

impl TopicPartition {
    /// Creates a `TopicPartition` from a topic name and a partition index.
    pub fn new(topic: impl Into<String>, partition: i32) -> Self {
        Self { topic: topic.into(), partition }
    }
}

impl fmt::Display for TopicPartition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.topic, self.partition)
    }
}

/// One end of a network link.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Peer {
    /// A broker or controller.
    Node(NodeId),
    /// All clients.
    Clients,
    /// All nodes and clients.
    Anyone,
}

impl From<NodeId> for Peer {
    fn from(node: NodeId) -> Self {
        Self::Node(node)
    }
}

impl From<i32> for Peer {
    fn from(node: i32) -> Self {
        Self::Node(NodeId(node))
    }
}
