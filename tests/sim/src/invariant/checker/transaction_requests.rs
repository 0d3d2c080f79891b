//! Checks the transactional results that clients receive: `read_committed` fetches and transaction
//! outcomes.

use klamm_common::NodeId;
use klamm_wire::FetchResponse;

use super::Checker;
use crate::invariant::rules::t01_read_committed;
use klamm_world::World;

impl Checker {
    /// Checks a response to a `read_committed` fetch.
    pub(super) fn check_read_committed_fetch(&mut self, node: NodeId, response: &FetchResponse) {
        for topic in &response.topics {
            for fetched in topic.partitions.iter().filter(|partition| !partition.records.is_empty()) {
                if let Some(index) = self.locate(&topic.topic, topic.topic_id, fetched.partition)
                    && !self.partitions[index].txns.is_lost
                {
                    t01_read_committed::check_fetch(&self.partitions[index], node, fetched, &mut self.report);
                }
            }
        }
    }

    /// Compares the outcomes reported to transactional producers with the logs, once all
    /// transactions are complete.
    pub(super) fn check_transaction_outcomes(&mut self, world: &World) {
        self.transactions.exclude_unresolved(&self.partitions, &mut self.report);
        for client in world.clients() {
            if let Some(outcomes) = client.transactional() {
                self.transactions.tags.check_outcomes(client.id().0, outcomes, &mut self.report);
            }
        }
    }
}
