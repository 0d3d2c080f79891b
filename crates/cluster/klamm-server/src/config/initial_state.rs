//! The state in which a cluster with existing data starts.

use klamm_common::{NodeId, TopicPartition};
use klamm_world::{Fault, World};

/// What a start does and waits for, in addition to starting the nodes.
#[derive(Debug, Clone, Default)]
pub struct InitialState {
    /// The brokers and controllers that are not started.
    pub down: Vec<NodeId>,
    /// The faults that are injected before any node starts.
    pub faults: Vec<Fault>,
    /// The replicas that are expected to join their ISRs.
    pub in_sync: Vec<(TopicPartition, NodeId)>,
}

impl InitialState {
    /// Returns `true` if all nodes that were started are ready.
    pub(crate) fn is_ready(&self, world: &World) -> bool {
        world.nodes().iter().all(|node| node.ready || self.down.contains(&node.node))
    }

    /// Returns the expected replicas that are not in their ISRs.
    pub(crate) fn out_of_sync(&self, world: &World) -> impl Iterator<Item = &(TopicPartition, NodeId)> {
        let image = world.metadata();
        self.in_sync.iter().filter(move |(at, replica)| {
            let partition = image.and_then(|image| image.topics.partition_by_name(&at.topic, at.partition));
            partition.is_none_or(|partition| {
                // A reassignment can complete during the start.
                let is_removed = !partition.has_replica(*replica);
                !(partition.has_leader() && (partition.isr.contains(replica) || is_removed))
            })
        })
    }
}
