//! What the history reads from the cluster. The world implements these traits.

use klamm_broker::{Broker, GROUP_METADATA_TOPIC, GroupLookup, partition_for_group};
use klamm_common::{NodeId, Timestamp, TopicPartition};
use klamm_metadata::MetadataImage;
use klamm_types::state::PartitionStatus;
use klamm_wire::StrBytes;

use crate::History;

/// Read-only access to the nodes of a cluster.
pub trait Nodes {
    /// Returns a broker if it is running.
    fn broker(&self, node: NodeId) -> Option<&Broker>;

    /// Returns the active controller's metadata, or else the latest that a running node has.
    fn last_known_metadata(&self) -> Option<&MetadataImage>;

    /// Looks up a group on the leader of its partition of `__consumer_offsets`.
    fn look_up_group(&self, group: &StrBytes) -> GroupLookup {
        let Some(metadata) = self.last_known_metadata() else { return GroupLookup::NoCoordinator };
        let Some(offsets) = metadata.topics.by_name(GROUP_METADATA_TOPIC) else {
            return GroupLookup::NotFound;
        };
        let index = partition_for_group(group, i32::try_from(offsets.iter().len()).unwrap_or(i32::MAX));
        let coordinator = offsets.partition(index).and_then(|partition| self.broker(partition.leader));
        coordinator.map_or(GroupLookup::NoCoordinator, |broker| broker.look_up_group(index, group))
    }
}

/// Read-only access to a whole cluster, between two of its inputs.
pub trait Cluster: Nodes {
    fn now(&self) -> Timestamp;

    /// Returns the cluster's own, bounded history.
    fn history(&self) -> &History;

    fn running_brokers(&self) -> Vec<&Broker>;

    /// Returns a partition's status according to [`Nodes::last_known_metadata`].
    fn last_known_partition(&self, at: &TopicPartition) -> Option<PartitionStatus>;
}
