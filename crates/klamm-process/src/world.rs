//! A snapshot of the cluster.

use std::collections::BTreeMap;
use std::fmt;

use tinyjson::JsonValue;

use crate::json::{Json as _, collect_map};
use crate::state::{GroupStatus, NodeStatus, PartitionStatus};
use crate::status::{node_id, topic_partition};
use crate::{NodeId, TopicPartition};

/// A snapshot of a cluster's nodes, partitions and groups. Its `Display` output is a human-readable
/// summary.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct World {
    active_controller: Option<NodeId>,
    ready: bool,
    nodes: Vec<NodeStatus>,
    /// Sorted by topic and partition index.
    partitions: Vec<(TopicPartition, PartitionStatus)>,
    groups: BTreeMap<String, GroupStatus>,
    connections: usize,
}

impl World {
    pub(crate) fn read(value: &JsonValue) -> Self {
        let cluster = value.at("cluster");
        let partitions =
            value.at("topics").elements().iter().flat_map(|topic| topic.at("partitions").elements().iter());
        let group = |group: &JsonValue| (group.at("id").string_or_empty(), crate::status::group(group));
        Self {
            active_controller: node_id(cluster.at("active_controller")),
            ready: cluster.at("ready").is_true(),
            nodes: cluster.at("nodes").elements().iter().map(crate::status::node).collect(),
            partitions: partitions.map(|at| (topic_partition(at), crate::status::partition(at))).collect(),
            groups: collect_map(value.at("groups").elements().iter().map(group)),
            connections: value
                .at("connections")
                .number()
                .and_then(|it| it.try_into().ok())
                .unwrap_or_default(),
        }
    }

    /// Returns a partition's status, or `None` if it does not exist.
    pub fn partition(&self, topic: &str, partition: i32) -> Option<PartitionStatus> {
        let is_match = |topic_partition: &TopicPartition| {
            *topic_partition.topic == *topic && topic_partition.partition == partition
        };
        self.partitions
            .iter()
            .find(|(topic_partition, _)| is_match(topic_partition))
            .map(|(_, status)| status.clone())
    }

    /// Returns the partition count of every topic, including Kafka's internal topics.
    pub fn topics(&self) -> BTreeMap<String, i32> {
        let mut topics = BTreeMap::new();
        for (topic_partition, _) in &self.partitions {
            *topics.entry(topic_partition.topic.to_string()).or_default() += 1;
        }
        topics
    }

    /// Returns the status of all nodes, sorted by node id.
    pub fn nodes(&self) -> Vec<NodeStatus> {
        self.nodes.clone()
    }

    /// Returns `true` if every node is running and ready.
    pub const fn is_ready(&self) -> bool {
        self.ready
    }

    /// Returns `true` if the node's process is running.
    pub fn is_up(&self, node: impl Into<NodeId>) -> bool {
        let node: NodeId = node.into();
        self.nodes.iter().any(|status| status.node == node && status.up)
    }

    /// Returns the id of the active controller, or `None` if there is none.
    pub const fn active_controller(&self) -> Option<NodeId> {
        self.active_controller
    }

    /// Returns the status of all groups, by group id.
    pub fn groups(&self) -> BTreeMap<String, GroupStatus> {
        self.groups.clone()
    }

    /// Returns a group's status, or `None` if no running broker has loaded it.
    pub fn group(&self, group: &str) -> Option<GroupStatus> {
        self.groups.get(group).cloned()
    }

    /// Returns the number of open client connections.
    pub const fn connections(&self) -> usize {
        self.connections
    }
}

/// Writes one line for each node, partition and group. Kafka's internal topics are omitted.
impl fmt::Display for World {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for node in &self.nodes {
            writeln!(f, "{} {}  {}", node.role, node.node, node.state)?;
        }
        for (topic_partition, partition) in
            self.partitions.iter().filter(|(topic_partition, _)| !topic_partition.topic.starts_with("__"))
        {
            writeln!(f, "{topic_partition}  {partition}")?;
        }
        for (id, GroupStatus { group, .. }) in &self.groups {
            let members = group.members.len();
            write!(f, "group {id}  {}  generation {}  {members} members", group.state, group.generation)?;
            let offsets = Vec::from_iter(
                group.offsets.iter().map(|(partition, offset)| format!("{partition} at {offset}")),
            );
            let offsets = if offsets.is_empty() { "none".to_owned() } else { offsets.join(", ") };
            writeln!(f, "  committed offsets {offsets}")?;
        }
        Ok(())
    }
}
