//! Explains which broker leads a partition, or why none does.

use klamm_broker::LeaderReasons;
use klamm_common::trace::EventDetail;
use klamm_common::trace::cause::{MetadataCause, StopCause};
use klamm_common::trace::phrases::{List, replicas};
use klamm_common::{EventKind, LegacyBehavior, NodeId, TopicPartition, TraceEvent, TraceKind};
use klamm_wire::ApiKey;

use super::partition_change::describe_basis;
use super::{Explainer, replicas_are};
use crate::fault::FaultSpec;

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
                self.explain_fencing(leader);
            }
            None => {
                self.add_with_event(format!("{at} has no leader."), elected);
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
            && let Some(basis) =
                describe_basis(leader, basis, MetadataCause::from_text(cause).unwrap_or(MetadataCause::Other))
        {
            self.add(format!("{}.", capitalize(&basis)));
        }
    }

    /// Returns a broker's state as a partition's leader, if it considers itself the leader.
    pub(super) fn leader_reasons(&self, at: &TopicPartition, broker: NodeId) -> Option<LeaderReasons> {
        self.world.broker(broker)?.leader_reasons(at, self.clock(broker)?)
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
        let Some(leader) = self.world.last_known_partition(at)?.leader else {
            self.add_with_event(
                format!("{prefix}, because the partition has no leader."),
                self.last_of(EventKind::LeaderElected, at),
            );
            self.explain_no_leader(at);
            return Some(None);
        };
        if !self.is_alive(leader) {
            self.add(format!(
                "{prefix}, because the partition's leader (broker {leader}) is not responding."
            ));
            self.explain_broker(leader);
            self.explain_fencing(leader);
            return Some(None);
        }
        if !self.is_registered(leader) || self.world.is_replica_offline(leader, at) {
            self.add(format!("{prefix}, because the partition's leader (broker {leader}) cannot serve it."));
            self.explain_replica(at, leader);
            self.explain_controller_route(leader, ApiKey::BrokerHeartbeat, None);
            self.explain_fencing(leader);
            return Some(None);
        }
        let facts = self.leader_reasons(at, leader);
        if facts.is_none() {
            self.add(format!(
                "{prefix}, because broker {leader} does not know yet that it is the partition's leader."
            ));
            self.explain_broker(leader);
            self.explain_controller_route(leader, ApiKey::Fetch, None);
        }
        Some(facts.map(|facts| (leader, facts)))
    }

    /// Explains why a partition has no leader although a broker qualifies.
    fn explain_missed_election(&mut self, broker: NodeId) {
        self.add(format!(
            "Broker {broker} qualifies as the leader now, but the controller has not run an election since. It runs \
             one when it unfences a broker or rebalances leaders, and on request."
        ));
        if self.world.faults.registry.infos().any(|fault| fault.spec == FaultSpec::replace_disk(broker)) {
            self.add(format!(
                "Broker {broker} has a new disk. As in Kafka, such a broker misses its election if it is unfenced \
                 before it has reported the replica's new log directory."
            ));
        }
    }

    /// Explains why none of a leaderless partition's replicas can be elected.
    fn explain_no_leader(&mut self, at: &TopicPartition) {
        let Some(active) = self.world.active_controller() else {
            return self.add("There is no active controller to elect a leader.");
        };
        let candidates = self.world.controller(active);
        if candidates.is_some_and(|controller| controller.is_leader_removed(at)) {
            return self.add(
                "A fault has removed its leader. The controller will elect one when that fault is healed.",
            );
        }
        let candidates = candidates.and_then(|controller| controller.candidates(&at.topic, at.partition));
        let Some((candidates, unclean)) = candidates else { return };
        let ids = |matches: &dyn Fn(&klamm_controller::Candidate) -> bool| -> Vec<NodeId> {
            candidates.iter().filter(|one| matches(one)).map(|one| one.id).collect()
        };
        let Some(status) = self.world.last_known_partition(at) else { return };
        let complete = ids(&|one| one.has_all_committed_records);
        let eligible = if complete.is_empty() { &status.last_known_elr } else { &complete };
        if let [electable, ..] = ids(&|one| one.is_acceptable_leader && eligible.contains(&one.id))[..] {
            return self.explain_missed_election(electable);
        }
        if complete.is_empty() {
            self.add("No replica is known to have all committed records.");
            if let [last] = &status.last_known_elr[..]
                && status.replicas.contains(last)
            {
                self.add(format!(
                    "Broker {last} is the last known leader and can be elected as soon as it is \
                     back, even if it lost records."
                ));
                self.explain_replica(at, *last);
            }
        } else {
            self.add(format!(
                "The controller trusts only {} to have all committed records.",
                replicas(&complete)
            ));
            complete.iter().for_each(|id| self.explain_replica(at, *id));
        }
        let others = ids(&|one| one.is_acceptable_leader && !one.has_all_committed_records);
        if !others.is_empty() {
            let unclean_election = if unclean && !self.world.settings().eras.on(LegacyBehavior::UncleanSweep)
            {
                "before Kafka 3.9, enabling unclean.leader.election.enable does not trigger an election"
            } else if unclean {
                "unclean.leader.election.enable is true, so the controller will elect one at its next \
                 periodic check"
            } else {
                "unclean.leader.election.enable is false"
            };
            self.add(format!(
                "{} up but may be missing records, and {unclean_election}.",
                capitalize(&replicas_are(&others))
            ));
        }
        for id in others.iter().filter(|_| !status.elr.is_empty()) {
            let stop = self.last(EventKind::NodeStopped, |event| event.node == Some(*id));
            let is_unclean = stop.is_some_and(|stop| {
                stop.kind != TraceKind::NodeStopped { cause: StopCause::Shutdown.as_str() }
            });
            let start = self.last(EventKind::NodeStarted, |event| event.node == Some(*id));
            let later_membership = self.last(EventKind::IsrChanged, |event| {
                let is_later = start.is_some_and(|start| start.id < event.id);
                is_later && matches!(&event.kind, TraceKind::IsrChanged { partition, to, .. } if partition == at && to.contains(id))
            });
            if is_unclean && later_membership.is_none() {
                let sentence = format!(
                    "Broker {id} restarted after an unclean shutdown, which excludes it from the ELR."
                );
                self.add_with_event(sentence, stop);
            }
        }
        if !complete.is_empty() {
            let needs_clean_shutdown = status.isr.is_empty() && complete != status.last_known_elr && !unclean;
            self.explain_recovery(&complete, &status.elr, needs_clean_shutdown);
        }
    }

    /// Explains which of the replicas that the controller trusts can lead when they are back.
    fn explain_recovery(&mut self, trusted: &[NodeId], elr: &[NodeId], needs_clean_shutdown: bool) {
        let mut electable = Vec::new();
        for id in trusted {
            if self.has_empty_disk(*id) {
                if elr.contains(id) {
                    self.add(format!(
                        "Broker {id} has an empty disk, so it will leave the ELR when it registers."
                    ));
                    continue;
                }
                self.add(format!("Broker {id} has an empty disk, so electing it loses all records."));
            }
            electable.push(*id);
        }
        let back = match &electable[..] {
            [] => {
                return self.add(
                    "The partition needs an unclean election, which can lose committed records. Once the \
                     ELR is empty, the controller can elect the last known leader, even with an empty disk.",
                );
            }
            [id] => format!("broker {id}"),
            ids => format!("one of brokers {}", List(ids)),
        };
        let condition =
            if needs_clean_shutdown { ", unless an unclean shutdown removes it from the ELR" } else { "" };
        self.add(format!("The partition can have a leader again as soon as {back} is back{condition}."));
    }
}

fn capitalize(text: &str) -> String {
    let mut text = text.to_owned();
    if let Some(first) = text.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    text
}
