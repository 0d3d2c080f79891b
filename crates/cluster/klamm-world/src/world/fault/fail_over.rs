//! The preconditions of a failover, which is a crash of a partition's leader followed by the expiry
//! of its session.

use klamm_common::{NodeId, TopicPartition};

use crate::fault::FaultError;
use crate::world::World;

impl World {
    /// Checks that a running replica would take over a partition if its leader crashed and was
    /// fenced now. Returns that leader.
    ///
    /// # Errors
    ///
    /// Returns an error if there is no active controller, the partition does not exist or has no
    /// leader, or no running replica would be elected.
    pub fn check_fail_over(&self, partition: &TopicPartition) -> Result<NodeId, FaultError> {
        let controller = self.check_controller("failed over")?;
        self.check_partition(partition)?;
        let reject = |reason: &str| FaultError::CannotFailOver(partition.clone(), reason.to_owned());
        let status = self.partition(&partition.topic, partition.partition);
        let Some((leader, status)) = status.and_then(|status| Some((status.leader?, status))) else {
            return Err(reject("it has no leader; start a broker that has a replica of it"));
        };
        let Some(successor) = controller.leader_after_fencing(partition, leader) else {
            let remedy = if status.replicas.len() == 1 {
                "create the topic with a replication factor of at least 2"
            } else {
                "wait until another replica is running and in the ISR"
            };
            return Err(reject(&format!("no replica can take over from broker {leader}; {remedy}")));
        };
        let is_paused = self.slot(successor).is_some_and(|slot| self.slots[slot].inbox.paused.is_some());
        if is_paused || !self.is_up(successor) {
            let (state, remedy) = if is_paused { ("paused", "resume") } else { ("down", "start") };
            return Err(reject(&format!(
                "the controller would elect broker {successor}, which is {state} but not fenced yet; \
                 {remedy} that broker or expire its session first"
            )));
        }
        Ok(leader)
    }
}
