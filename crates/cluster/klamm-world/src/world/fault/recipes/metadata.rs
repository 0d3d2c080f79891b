//! Faults in the metadata that clients get: a partition without a leader, and a stale broker.

use klamm_common::{NodeId, TopicIdPartition, TopicPartition};

use super::cannot;
use crate::event::Event;
use crate::fault::armed::ExtraFilter;
use crate::fault::{Fault, FaultError, FaultId, RequestAction, RequestMatch};
use crate::input::Output;
use crate::node::Node;
use crate::world::World;

impl World {
    /// Returns the id of a partition whose leader can be removed.
    pub(super) fn check_leader_removal(
        &self,
        fault: &Fault,
        partition: &TopicPartition,
    ) -> Result<TopicIdPartition, FaultError> {
        let controller = self.check_controller("removed")?;
        self.check_partition(partition)?;
        let topic_id = controller.image().topics.id(&partition.topic);
        let topic_id = topic_id.ok_or_else(|| cannot(fault, "its topic does not exist"))?;
        Ok(TopicIdPartition { topic_id, partition: partition.partition })
    }

    pub(super) fn remove_leader(
        &mut self,
        id: FaultId,
        fault: &Fault,
        partition: &TopicPartition,
        out: &mut Vec<Output>,
    ) -> Result<(), FaultError> {
        let key = self.check_leader_removal(fault, partition)?;
        self.faults.leader_removals.insert(id, key);
        self.fired(id, None, || format!("no replica of {partition} can be elected"));
        self.update_leader_removals(out);
        Ok(())
    }

    /// Returns the partitions whose leader a fault has ever removed, each with `true` while one of
    /// these faults is armed.
    pub(crate) fn leader_removals(&self) -> klamm_controller::LeaderRemovals {
        let mut removals = klamm_controller::LeaderRemovals::new();
        for (id, partition) in &self.faults.leader_removals {
            *removals.entry(*partition).or_default() |= self.faults.registry.is_armed(*id);
        }
        removals
    }

    /// Passes the removals to every running controller, so that they survive a failover.
    pub(in crate::world::fault) fn update_leader_removals(&mut self, out: &mut Vec<Output>) {
        for controller in self.settings.controllers.clone() {
            self.pass_leader_removals(controller, out);
        }
    }

    /// Passes the removals to a running controller, now or as soon as it can step.
    pub(crate) fn pass_leader_removals(&mut self, controller: NodeId, out: &mut Vec<Output>) {
        let Some(slot) = self.slot(controller).filter(|_| self.is_up(controller)) else { return };
        if self.slots[slot].inbox.is_blocked(self.now()) {
            self.slots[slot].inbox.enqueue(Event::LeaderRemovalsChanged(controller), self.trace.effect());
            return;
        }
        let removals = self.leader_removals();
        self.run_step(slot, out, |node, ctx| {
            if let Node::Controller(controller) = node {
                controller.set_leader_removals(ctx, removals);
            }
        });
    }

    /// Holds the controllers' responses that have new metadata for a broker. Holding its requests
    /// would let the one that is already waiting deliver the next change.
    pub(super) fn withhold_metadata(&mut self, id: FaultId, broker: NodeId) {
        let fetches = RequestMatch::any().from_node(broker);
        self.arm_request(id, fetches, ExtraFilter::MetadataFetchResponses, RequestAction::HoldResponse);
    }
}
