//! The conditions that recipes wait for. Each of them can be met under steady traffic.

use klamm_common::{NodeId, TopicPartition};
use klamm_metadata::{MetadataImage, PartitionRegistration};

use crate::world::World;

/// The state that a [`Condition`] reads. Scenarios also run on Apache Kafka, without a [`World`].
pub trait ObservedCluster {
    /// Returns all brokers, including those that are down.
    fn brokers(&self) -> Vec<NodeId>;
    /// Returns `true` if a broker's process is running.
    fn is_running(&self, broker: NodeId) -> bool;
    /// Returns `true` if the current incarnation of a running broker serves requests.
    fn is_serving(&self, broker: NodeId) -> bool;
    /// Calls `f` with the controller's metadata. Returns `None` if no controller is running.
    fn with_metadata<R>(&self, f: impl FnOnce(&MetadataImage) -> R) -> Option<R>;
    /// Returns a partition's leader if it is not `old` and has taken over.
    fn new_leader(&self, partition: &TopicPartition, old: NodeId) -> Option<NodeId>;
}

impl ObservedCluster for World {
    fn brokers(&self) -> Vec<NodeId> {
        self.settings().brokers.iter().map(|broker| broker.node).collect()
    }

    fn is_running(&self, broker: NodeId) -> bool {
        self.is_up(broker)
    }

    fn is_serving(&self, broker: NodeId) -> bool {
        self.broker(broker).is_some_and(klamm_broker::Broker::is_ready)
    }

    fn with_metadata<R>(&self, f: impl FnOnce(&MetadataImage) -> R) -> Option<R> {
        self.metadata().map(f)
    }

    fn new_leader(&self, partition: &TopicPartition, old: NodeId) -> Option<NodeId> {
        self.partition(&partition.topic, partition.partition)?.new_leader(old)
    }
}

/// A state of the cluster that a recipe waits for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Condition {
    /// The broker's process has exited.
    Down(NodeId),
    /// Every running broker serves requests, and all its replicas are in the ISR.
    InSync,
    /// Another replica has taken over a partition.
    NewLeader {
        /// The partition.
        partition: TopicPartition,
        /// The former leader.
        old: NodeId,
    },
}

impl Condition {
    /// Returns `true` if the cluster is in this state now.
    pub fn is_met(&self, cluster: &impl ObservedCluster) -> bool {
        match self {
            Self::Down(broker) => !cluster.is_running(*broker),
            Self::InSync => {
                unready_brokers(cluster).is_empty()
                    && cluster.with_metadata(|metadata| are_partitions_in_sync(cluster, metadata))
                        == Some(true)
            }
            Self::NewLeader { partition, old } => cluster.new_leader(partition, *old).is_some(),
        }
    }
}

fn are_partitions_in_sync(cluster: &impl ObservedCluster, metadata: &MetadataImage) -> bool {
    for topic in metadata.topics.iter() {
        for (_, partition) in topic.iter() {
            // The broker that can lead the partition may be one that a later stage starts.
            let awaits_stopped_broker = !partition.has_leader()
                && partition.replicas.iter().any(|replica| !cluster.is_running(*replica));
            if !awaits_stopped_broker && !has_full_isr(cluster, partition) {
                return false;
            }
        }
    }
    true
}

/// Returns `true` if a partition has a leader, and its ISR consists of its running replicas.
/// Replicas that a reassignment is adding need not be in it.
pub fn has_full_isr(cluster: &impl ObservedCluster, partition: &PartitionRegistration) -> bool {
    let is_as_expected = |replica: &NodeId| match partition.isr.contains(replica) {
        true => cluster.is_running(*replica),
        false => !cluster.is_running(*replica) || partition.adding_replicas.contains(replica),
    };
    partition.has_leader() && partition.replicas.iter().all(is_as_expected)
}

/// Returns the running brokers that are fenced or do not serve requests yet. An ISR can be full
/// while all its replicas are restarting. Returns none if no controller is running.
pub fn unready_brokers(cluster: &impl ObservedCluster) -> Vec<NodeId> {
    let mut brokers = cluster.brokers();
    brokers.retain(|broker| cluster.is_running(*broker));
    let unready = cluster.with_metadata(|metadata| {
        // After a crash and an immediate restart, the previous incarnation stays unfenced until its
        // session expires.
        brokers.retain(|broker| {
            let is_fenced = metadata.cluster.broker(*broker).is_none_or(|registration| registration.fenced);
            is_fenced || !cluster.is_serving(*broker)
        });
        brokers
    });
    unready.unwrap_or_default()
}
