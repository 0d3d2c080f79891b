//! Explains why a replica is not in the ISR, and what it needs to rejoin.

use klamm_broker::LeaderReasons;
use klamm_common::trace::phrases::replicas;
use klamm_common::{EventKind, NodeId, TopicPartition, TraceEvent, TraceKind};

use super::Explainer;

impl<'a> Explainer<'a> {
    pub(super) fn isr(&mut self, at: &TopicPartition, replica: Option<NodeId>) -> Option<()> {
        let status = self.world.partition(&at.topic, at.partition)?;
        if let Some(id) = replica.filter(|id| !status.replicas.contains(id)) {
            self.add(format!(
                "Broker {id} has no replica of {at}. The partition has {}.",
                replicas(&status.replicas)
            ));
            return Some(());
        }
        let is_requested =
            |id: &&NodeId| !status.isr.contains(id) && replica.is_none_or(|replica| replica == **id);
        let missing: Vec<_> = status.replicas.iter().filter(is_requested).copied().collect();
        if missing.is_empty() {
            let changed = self.last_of(EventKind::IsrChanged, at);
            match replica {
                Some(id) => self.add_with_event(format!("Replica {id} is in the ISR of {at}."), changed),
                None => self.add_with_event(format!("All replicas of {at} are in the ISR."), changed),
            }
            return Some(());
        }
        for id in &missing {
            self.add(format!("Replica {id} is not in the ISR of {at}."));
            self.add_event(self.removal_event(at, *id));
        }
        if let Some((leader, facts)) = self.leader_state(at, "No replica can join the ISR")? {
            missing.into_iter().for_each(|id| self.explain_rejoin(at, leader, &facts, id));
        }
        Some(())
    }

    /// Explains each replica that is missing from the leader's ISR.
    pub(super) fn explain_missing_replicas(
        &mut self,
        at: &TopicPartition,
        leader: NodeId,
        facts: &LeaderReasons,
    ) {
        let missing = facts.followers.iter().filter(|follower| !facts.isr.contains(&follower.id));
        for follower in missing {
            self.add_event(self.removal_event(at, follower.id));
            self.explain_rejoin(at, leader, facts, follower.id);
        }
    }

    /// Returns the event in which a replica left the ISR. If the leader proposed the change,
    /// returns the proposal, which has the leader's reason.
    fn removal_event(&self, at: &TopicPartition, id: NodeId) -> Option<&'a TraceEvent> {
        let changed = self.last(EventKind::IsrChanged, |event| match &event.kind {
            TraceKind::IsrChanged { partition, from, to, .. } => {
                partition == at && from.contains(&id) && !to.contains(&id)
            }
            _ => false,
        })?;
        let proposed = self.last(EventKind::IsrProposed, |event| match &event.kind {
            TraceKind::IsrProposed { partition, isr, .. } => {
                partition == at && !isr.contains(&id) && event.id < changed.id
            }
            _ => false,
        });
        let by_leader = matches!(changed.kind, TraceKind::IsrChanged { cause: "proposed by the leader", .. });
        proposed.filter(|_| by_leader).or(Some(changed))
    }

    /// Explains what a replica needs to join the ISR.
    fn explain_rejoin(&mut self, at: &TopicPartition, leader: NodeId, facts: &LeaderReasons, id: NodeId) {
        let Some(follower) = facts.followers.iter().find(|follower| follower.id == id) else { return };
        if facts.proposed.as_ref().is_some_and(|proposed| proposed.contains(&id)) {
            return self.add_with_event(
                format!(
                    "The leader (broker {leader}) has proposed adding replica {id} to the ISR and is \
                     waiting for the controller's response."
                ),
                self.last_of(EventKind::IsrProposed, at),
            );
        }
        let before = self.reasons.len();
        self.explain_fetch_failure(at, id, leader);
        let is_explained = self.reasons.len() > before;
        let needed = facts.needed_to_join;
        if follower.log_end < 0 {
            self.add(format!(
                "The leader (broker {leader}) has not received a fetch from replica {id} since it was \
                 elected."
            ));
        } else if follower.log_end < needed {
            self.add(format!(
                "Replica {id} can rejoin once it has replicated up to offset {needed}. Its last fetch \
                 offset was {}.",
                follower.log_end
            ));
        } else if !follower.is_eligible && !is_explained {
            self.add(format!(
                "Replica {id} has caught up, but the leader (broker {leader}) does not know yet that \
                 broker {id} is back."
            ));
        } else if !is_explained {
            self.add(format!("Replica {id} has caught up and will rejoin with its next fetch."));
        }
    }
}
