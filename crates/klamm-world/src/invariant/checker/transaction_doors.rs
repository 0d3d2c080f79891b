//! Checks the transactional results that clients receive: `read_committed` fetches and transaction
//! outcomes.

use klamm_node::NodeId;
use klamm_wire::FetchResponse;

use super::Checker;
use crate::invariant::rules::t01_read_committed;
use crate::world::World;

impl Checker {
    /// Checks a response to a `read_committed` fetch.
    pub(super) fn shown_committed(&mut self, node: NodeId, response: &FetchResponse) {
        if self.transactions.is_off() {
            return;
        }
        for topic in &response.topics {
            for shown in topic.partitions.iter().filter(|partition| !partition.records.is_empty()) {
                if let Some(index) = self.locate(&topic.topic, topic.topic_id, shown.partition) {
                    t01_read_committed::shown(&self.partitions[index], node, shown, &mut self.report);
                }
            }
        }
    }

    /// Compares the outcomes reported to transactional producers with the logs, once all
    /// transactions are complete.
    pub(super) fn transactions_told(&mut self, world: &World) {
        if self.transactions.is_off() {
            return;
        }
        self.transactions.leave_open(&self.partitions);
        for client in world.clients() {
            if let Some(told) = client.transactional() {
                self.transactions.tags.told(client.id().0, told, &mut self.report);
            }
        }
    }
}
