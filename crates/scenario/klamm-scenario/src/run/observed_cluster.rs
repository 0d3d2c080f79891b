//! Lets the conditions of recipes read any backend, including Apache Kafka, which has no world.

use klamm_common::{NodeId, TopicPartition};
use klamm_metadata::MetadataImage;
use klamm_world::recipe::ObservedCluster;

use super::Runner;
use crate::backend::{Backend, Capability};

/// A cluster as a backend reports it.
pub(super) struct BackendView<'a, T>(&'a T);

impl<T: Backend> Runner<T> {
    pub(super) fn observed(&self) -> BackendView<'_, T> {
        BackendView(&self.backend)
    }
}

impl<T: Backend> ObservedCluster for BackendView<'_, T> {
    fn brokers(&self) -> Vec<NodeId> {
        self.0.brokers()
    }

    fn is_running(&self, broker: NodeId) -> bool {
        self.0.is_up(broker)
    }

    fn is_serving(&self, broker: NodeId) -> bool {
        self.0.with_world(|world| world.is_serving(broker)).unwrap_or_else(|| !self.0.is_waiting(broker))
    }

    fn with_metadata<R>(&self, f: impl FnOnce(&MetadataImage) -> R) -> Option<R> {
        self.0.metadata(f)
    }

    fn new_leader(&self, partition: &TopicPartition, old: NodeId) -> Option<NodeId> {
        let status = self.0.partition(&partition.topic, partition.partition)?;
        if self.0.can_observe(Capability::ReplicaLeaderEpoch) {
            status.new_leader(old)
        } else {
            status.leader.filter(|leader| *leader != old)
        }
    }
}
