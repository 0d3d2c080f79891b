//! Counts the partitions that each broker leads.

use klamm_common::{TraceEvent, TraceKind, is_internal_topic};
use klamm_diagnosis::explain::Explain as _;
use klamm_diagnosis::explain::Question;
use klamm_sorted::SortedMap;

use super::Runner;
use crate::backend::Backend;
use crate::report::{BrokerLeaders, LeaderBalance};

impl<T: Backend> Runner<T> {
    /// Returns the leaders of the non-internal partitions, without an explanation. Returns `None`
    /// if no controller is running.
    pub(super) fn leader_balance(&self) -> Option<LeaderBalance> {
        if self.backend.with_world(|world| world.metadata().is_none()) == Some(true) {
            return None;
        }
        let mut balance =
            LeaderBalance { partitions: 0, brokers: SortedMap::new(), has_changed: false, explanation: None };
        for broker in self.backend.brokers() {
            balance
                .brokers
                .insert(broker, BrokerLeaders { up: self.backend.is_up(broker), leads: 0, preferred: 0 });
        }
        for partition in self.partitions() {
            let status = self.backend.partition(&partition.topic, partition.partition)?;
            balance.partitions += 1;
            if let Some(broker) = status.leader.and_then(|leader| balance.brokers.get_mut(&leader)) {
                broker.leads += 1;
            }
            if let Some(broker) = status.replicas.first().and_then(|first| balance.brokers.get_mut(first)) {
                broker.preferred += 1;
            }
        }
        balance.has_changed = !balance.is_as_assigned() || (balance.is_unbalanced() && self.has_reassigned());
        Some(balance)
    }

    fn has_reassigned(&self) -> bool {
        let is_reassignment = |event: &TraceEvent| match &event.kind {
            TraceKind::ReplicasChanged { partition, .. } => !is_internal_topic(&partition.topic),
            _ => false,
        };
        self.backend.with_world(|world| world.trace().events().any(is_reassignment)) == Some(true)
    }

    /// Explains the distribution of the leaders, for the summary and for a failed `leads`.
    pub(super) fn explain_balance(&self) -> Option<String> {
        let mut explanation = self.backend.with_world(|world| world.why(&Question::Balance))??;
        // The first sentence has the counts, which the report shows by itself.
        explanation.reasons.drain(..1);
        Some(explanation.to_string())
    }
}
