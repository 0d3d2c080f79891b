//! Explains which broker leads a partition, and whether it can serve it.

use klamm_broker::LeaderReasons;
use klamm_common::trace::EventDetail;
use klamm_common::{EventKind, NodeId, TopicPartition, TraceEvent, TraceKind, is_internal_topic};
use klamm_wire::ApiKey;

use super::partition_change::describe_basis;
use super::{Explainer, capitalize};

impl Explainer<'_> {
    pub(super) fn leader(&mut self, at: &TopicPartition) -> Option<()> {
        let status = self.world.last_known_partition(at)?;
        let elected = self.last_of(EventKind::LeaderElected, at);
        match status.leader {
            Some(leader) => {
                self.add(format!(
                    "Broker {leader} is the leader of {at} in leader epoch {}.",
                    status.leader_epoch
                ));
                self.explain_election(at, leader);
                self.explain_replica(at, leader);
                self.explain_session(leader);
            }
            None => {
                self.add_block(format!("{at} has no leader."), elected);
                self.explain_no_leader(at);
            }
        }
        self.explain_stale_leaders(at, &status);
        self.explain_reassignment(at, &status);
        Some(())
    }

    /// Describes the election of the current leader, skipping later bumps of its leader epoch.
    fn explain_election(&mut self, at: &TopicPartition, leader: NodeId) {
        let trace = self.world.trace();
        let is_bump = |event: &TraceEvent| matches!(trace.detail(event.id), Some(EventDetail::Election { former, .. }) if former == leader);
        let elected = self
            .last(EventKind::LeaderElected, |event| event.kind.partition() == Some(at) && !is_bump(event));
        self.add_event(elected);
        if let Some(TraceEvent { id, kind: TraceKind::LeaderElected { cause, .. }, .. }) = elected
            && let Some(EventDetail::Election { basis, .. }) = trace.detail(*id)
            && let Some(basis) = describe_basis(leader, basis, *cause)
        {
            self.add(format!("{}.", capitalize(&basis)));
        }
    }

    /// Returns a broker's state as a partition's leader, if it considers itself the leader.
    pub(super) fn leader_reasons(&self, at: &TopicPartition, broker: NodeId) -> Option<LeaderReasons> {
        self.world.broker(broker)?.leader_reasons(at, self.world.idle_clock(broker)?)
    }

    /// Returns a partition's leader if it is running and knows its role.
    pub(super) fn serving_leader(&self, at: &TopicPartition) -> Option<NodeId> {
        let leader = self.world.last_known_partition(at)?.leader?;
        (self.is_serving(leader) && self.leader_reasons(at, leader).is_some()).then_some(leader)
    }

    /// Returns a partition's leader and the state that its decisions are based on.
    ///
    /// The inner `None` means that no leader is available. In that case, adds a sentence that
    /// starts with `prefix` and gives the reason.
    pub(super) fn leader_state(
        &mut self,
        at: &TopicPartition,
        prefix: &str,
    ) -> Option<Option<(NodeId, LeaderReasons)>> {
        // The prefix of an internal partition names its group or transactional id instead.
        let is_internal = is_internal_topic(&at.topic);
        let Some(leader) = self.world.last_known_partition(at)?.leader else {
            let partition = if is_internal { at.to_string() } else { "the partition".to_owned() };
            let sentence = format!("{prefix}, because {partition} has no leader.");
            self.add_block(sentence, self.last_of(EventKind::LeaderElected, at));
            self.explain_no_leader(at);
            return Some(None);
        };
        let role =
            if is_internal { format!("the leader of {at}") } else { "the partition's leader".to_owned() };
        if !self.is_alive(leader) {
            self.add_block(format!("{prefix}, because {role} (broker {leader}) is not responding."), None);
            self.explain_broker(leader);
            self.explain_session(leader);
            return Some(None);
        }
        if !self.is_serving(leader) || self.world.is_replica_offline(leader, at) {
            self.add_block(format!("{prefix}, because {role} (broker {leader}) cannot serve it."), None);
            self.explain_replica(at, leader);
            self.explain_session(leader);
            return Some(None);
        }
        let facts = self.leader_reasons(at, leader);
        if facts.is_none() {
            self.add_block(
                format!("{prefix}, because broker {leader} does not know yet that it is {role}."),
                None,
            );
            self.explain_broker(leader);
            self.explain_controller_route(leader, ApiKey::Fetch, None);
        }
        Some(facts.map(|facts| (leader, facts)))
    }
}
