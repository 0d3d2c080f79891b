//! Explains why a replica is still in the ISR, or why it is not and what it needs to rejoin.

use klamm_broker::LeaderReasons;
use klamm_common::trace::cause::MetadataCause;
use klamm_common::trace::phrases::{count, replicas, seconds};
use klamm_common::{EventKind, NodeId, TopicPartition, TraceEvent, TraceKind};
use klamm_wire::ApiKey;

use super::Explainer;
use super::Fact;

impl<'a> Explainer<'a> {
    pub(super) fn isr(&mut self, at: &TopicPartition, replica: Option<NodeId>) -> Option<()> {
        let status = self.world.last_known_partition(at)?;
        if let Some(id) = replica.filter(|id| !status.replicas.contains(id)) {
            self.add(format!(
                "Broker {id} has no replica of {at}. The partition has {}.",
                replicas(&status.replicas)
            ));
            self.state_fact(Fact::Permanent);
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
            self.explain_unhealthy_members(at, replica);
            return Some(());
        }
        for id in &missing {
            self.add(format!("Replica {id} is not in the ISR of {at}."));
            self.state_fact(Fact::Blocked);
            self.add_event(self.removal_event(at, *id));
        }
        if let Some((leader, facts)) = self.leader_state(at, "No replica can join the ISR")? {
            missing.into_iter().for_each(|id| self.explain_rejoin(at, leader, &facts, id));
        }
        if replica.is_none() {
            self.explain_unhealthy_members(at, None);
        }
        self.explain_reassignment(at, &status);
        Some(())
    }

    /// Explains why replicas that cannot replicate are still in the ISR.
    fn explain_unhealthy_members(&mut self, at: &TopicPartition, replica: Option<NodeId>) {
        let Some(status) = self.world.last_known_partition(at) else { return };
        let Some(leader) = status.leader else { return };
        let is_requested =
            |id: NodeId| status.isr.contains(&id) && replica.is_none_or(|replica| replica == id);
        let Some(facts) = self.leader_reasons(at, leader).filter(|_| self.is_serving(leader)) else {
            let prefix = "No follower can be removed from the ISR for lagging";
            if status.isr.len() > 1 {
                // This is no block of the replicas that the question is about.
                let mut reasons = self.draft(|draft| drop(draft.leader_state(at, prefix)));
                for reason in &mut reasons {
                    reason.fact.take_if(|fact| *fact == Fact::Blocked);
                }
                self.reasons.extend(reasons);
            }
            for id in status.isr.iter().filter(|id| **id == leader || is_requested(**id)) {
                self.explain_replica(at, *id);
                self.explain_session(*id);
            }
            return;
        };
        for follower in facts.followers.iter().filter(|follower| is_requested(follower.id)) {
            let id = follower.id;
            let is_leaving = facts.proposed.as_ref().is_some_and(|proposed| !proposed.contains(&id));
            if follower.log_end != facts.log_end || is_leaving {
                self.explain_lagging_follower(at, leader, &facts, follower);
                continue;
            }
            let before = self.reasons.len();
            self.explain_fetch_failure(at, id, leader);
            if self.reasons.len() > before {
                self.add(format!(
                    "Replica {id} is still in the ISR, because it has fetched every record of the leader. The \
                     leader removes a follower only if it lacks a record and has not been caught up for \
                     replica.lag.time.max.ms ({}).",
                    seconds(facts.max_lag)
                ));
            }
            self.explain_session(id);
        }
        if is_requested(leader) {
            self.explain_session(leader);
        }
    }

    /// Explains why the ISR that a leader has proposed is not in effect.
    pub(super) fn explain_proposal(&mut self, at: &TopicPartition, leader: NodeId, isr: &[NodeId]) {
        let proposal = self.last_of(EventKind::IsrProposed, at);
        let sentence = format!(
            "The leader (broker {leader}) has proposed an ISR of {} and is waiting for the controller to \
             confirm it.",
            replicas(isr)
        );
        self.add_with_event(sentence, proposal);
        let rejection = self.last_of(EventKind::IsrRefused, at);
        self.add_event(
            rejection.filter(|rejection| proposal.is_some_and(|proposal| proposal.id < rejection.id)),
        );
        self.explain_controller_route(leader, ApiKey::AlterPartition, Some(at));
    }

    pub(super) fn explain_too_few_replicas(&mut self, at: &TopicPartition, replicas: usize) {
        self.add_fact(Fact::Permanent, format!(
            "{at} has only {}, so its ISR can never be large enough. Lower min.insync.replicas, or add replicas.",
            count(replicas, "replica")
        ));
    }

    /// Explains each replica that is missing from the leader's ISR.
    pub(super) fn explain_missing_replicas(
        &mut self,
        at: &TopicPartition,
        leader: NodeId,
        facts: &LeaderReasons,
    ) {
        if facts.min_isr > facts.followers.len() + 1 {
            return self.explain_too_few_replicas(at, facts.followers.len() + 1);
        }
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
        let by_leader = matches!(changed.kind, TraceKind::IsrChanged { cause, .. } if cause == MetadataCause::ProposedByLeader);
        proposed.filter(|_| by_leader).or(Some(changed))
    }

    /// Explains what a replica needs to join the ISR.
    fn explain_rejoin(&mut self, at: &TopicPartition, leader: NodeId, facts: &LeaderReasons, id: NodeId) {
        let Some(follower) =
            facts.followers.iter().find(|follower| follower.id == id && !facts.isr.contains(&id))
        else {
            self.explain_replica(at, id);
            self.add(format!("Broker {leader} has not applied the latest metadata of {at}."));
            return self.explain_controller_route(leader, ApiKey::Fetch, None);
        };
        let before = self.reasons.len();
        // A leader has only one proposal in flight, so any proposal delays this replica.
        if let Some(proposed) = &facts.proposed {
            self.explain_proposal(at, leader, proposed);
            if proposed.contains(&id) {
                return;
            }
        }
        self.explain_fetch_failure(at, id, leader);
        let is_explained = self.reasons.len() > before;
        let needed = facts.needed_to_join;
        if follower.log_end < 0 {
            self.add(format!(
                "The leader (broker {leader}) has not received a valid fetch from replica {id} since it \
                 was elected."
            ));
        } else if follower.log_end < needed {
            self.add(format!(
                "Replica {id} can join the ISR once it has replicated up to offset {needed}. Its last \
                 fetch offset was {}.",
                follower.log_end
            ));
        } else if !follower.is_eligible && !is_explained {
            self.add(format!(
                "Replica {id} has caught up, but the leader (broker {leader}) does not know yet that \
                 broker {id} is back."
            ));
            self.explain_controller_route(leader, ApiKey::Fetch, None);
        } else if !is_explained {
            self.add(format!("Replica {id} has caught up. The leader proposes to add such a follower to the ISR when it fetches."));
        }
    }
}
