//! Tracks partition leaders, which may change while the cluster is inspected.

use klamm_wire::messages::MetadataResponse;

use super::{Collector, fetch_metadata};
use crate::doctor::observed::PartitionId;

impl Collector {
    pub(super) fn record_leaders(&mut self, metadata: &MetadataResponse) {
        self.leaders.clear();
        for topic in &metadata.topics {
            let Some(name) = &topic.name else { continue };
            for partition in &topic.partitions {
                let id = PartitionId { topic: name.to_string(), index: partition.partition_index };
                self.leaders.insert(id, Some(partition.leader_id.0).filter(|leader| *leader >= 0));
            }
        }
    }

    pub(super) fn refresh_leaders(&mut self) -> anyhow::Result<()> {
        let metadata = fetch_metadata(&mut self.bootstrap_connection)?;
        self.record_leaders(&metadata);
        Ok(())
    }

    pub(super) fn is_connected(&self, broker: i32) -> bool {
        self.nodes.iter().any(|node| node.id == broker)
    }

    /// Returns the leader of a partition, or the reason why no request can be sent to it.
    pub(super) fn connected_leader(&self, partition: &PartitionId) -> Result<i32, String> {
        match self.leaders.get(partition) {
            None => Err("it does not exist, or this client lacks Describe permission on it".to_owned()),
            Some(None) => Err("it has no leader".to_owned()),
            Some(Some(leader)) if self.is_connected(*leader) => Ok(*leader),
            Some(Some(leader)) => Err(format!("its leader, broker {leader}, is unreachable")),
        }
    }

    /// Checks that every partition of a coordinator's internal topic has a reachable leader. No
    /// other broker reports the groups or transactions in a partition.
    pub(super) fn check_coordinators(&self, topic: &str) -> anyhow::Result<()> {
        for partition in self.leaders.keys().filter(|partition| partition.topic == topic) {
            if let Err(reason) = self.connected_leader(partition) {
                anyhow::bail!("{partition} is unavailable: {reason}");
            }
        }
        Ok(())
    }
}
