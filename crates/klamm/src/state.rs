//! The state of a cluster: its nodes, partitions, records and groups.

use std::collections::BTreeMap;
use std::sync::Arc;

use klamm_common::Timestamp;
use klamm_server::Server;
pub use klamm_types::StrBytes;
pub use klamm_types::state::{
    DecodedRecord, GroupStatus, GroupView, LeaderRecoveryState, LogRecord, NodeRole, NodeState, NodeStatus,
    PartitionStatus, RecordHeader, ReplicaStatus,
};
use klamm_world::World as Engine;
pub use klamm_world::{
    BrokerSnapshot, ClusterStatus, FollowerView, LeaderView, PartitionSnapshot, QuorumView, ReplicaView,
    Snapshot, SnapshotChange, SnapshotDiff,
};

use crate::NodeId;

/// A read-only view of a cluster, for [`Cluster::inspect`](crate::Cluster::inspect) and
/// [`Cluster::wait_until`](crate::Cluster::wait_until).
#[derive(Debug)]
pub struct World {
    pub(crate) source: Source,
}

#[derive(Debug)]
pub(crate) enum Source {
    Live(Arc<Server>),
    #[cfg(feature = "scenarios")]
    Fork(Box<Engine>),
}

impl World {
    pub(crate) fn live(server: &Arc<Server>) -> Self {
        Self { source: Source::Live(Arc::clone(server)) }
    }

    pub(crate) fn read<T>(&self, query: impl FnOnce(&Engine) -> T) -> T {
        match &self.source {
            Source::Live(server) => server.inspect(query),
            #[cfg(feature = "scenarios")]
            Source::Fork(world) => query(world),
        }
    }

    /// Returns a partition's status, or `None` if it does not exist or no controller is running.
    pub fn partition(&self, topic: &str, partition: i32) -> Option<PartitionStatus> {
        self.read(|world| world.partition(topic, partition))
    }

    /// Returns the partition count of every topic, including Kafka's internal topics.
    pub fn topics(&self) -> BTreeMap<StrBytes, i32> {
        self.read(Engine::topics)
    }

    /// Returns `true` if each partition of a topic has a leader that its in-sync replicas know.
    pub fn is_topic_ready(&self, topic: &str) -> bool {
        self.read(|world| world.is_topic_ready(topic))
    }

    /// Returns the status of all nodes, ordered by node id.
    pub fn nodes(&self) -> Vec<NodeStatus> {
        self.read(Engine::nodes)
    }

    /// Returns `true` if every node is running and ready.
    pub fn is_ready(&self) -> bool {
        self.read(Engine::is_ready)
    }

    /// Returns `true` if a node's process is running.
    pub fn is_up(&self, node: impl Into<NodeId>) -> bool {
        self.read(|world| world.is_up(node))
    }

    /// Returns the id of the active controller, or `None` if there is none.
    pub fn active_controller(&self) -> Option<NodeId> {
        self.read(Engine::active_controller)
    }

    /// Returns the state of each running controller in the metadata quorum.
    pub fn quorum(&self) -> BTreeMap<NodeId, QuorumView> {
        self.read(Engine::quorum)
    }

    /// Returns the status of all groups, by group id.
    pub fn groups(&self) -> BTreeMap<StrBytes, GroupStatus> {
        self.read(Engine::groups)
    }

    /// Returns a group's status, or `None` if no running broker has loaded it.
    pub fn group(&self, group: &str) -> Option<GroupStatus> {
        self.read(|world| world.group(group))
    }

    /// Returns at most `limit` records of a broker's replica from offset `first` on, or `None` if
    /// the broker is down or has no such replica.
    pub fn records(
        &self,
        broker: NodeId,
        topic: &str,
        partition: i32,
        first: i64,
        limit: usize,
    ) -> Option<Vec<LogRecord>> {
        self.read(|world| world.records(broker, topic, partition, first, limit))
    }

    /// Returns the number of bytes on a node's disk, or `None` if the node does not exist.
    pub fn disk_used_bytes(&self, node: NodeId) -> Option<u64> {
        self.read(|world| world.disk_used_bytes(node))
    }

    /// Returns the number of open client connections.
    pub fn connections(&self) -> usize {
        self.read(Engine::connections)
    }

    /// Returns the cluster's time.
    pub fn now(&self) -> Timestamp {
        self.read(Engine::now)
    }

    /// Returns the status of all nodes, partitions and groups.
    pub fn status(&self) -> ClusterStatus {
        self.read(Engine::status)
    }

    /// Returns a snapshot of all replicas, nodes and groups, and of the quorum.
    pub fn snapshot(&self) -> Snapshot {
        self.read(Engine::snapshot)
    }
}
