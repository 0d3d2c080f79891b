//! Explains why none of a partition's replicas can be elected, and what it takes to elect one.

use klamm_common::trace::cause::StopCause;
use klamm_common::trace::phrases::{replicas, seconds};
use klamm_common::{EventKind, LegacyBehavior, NodeId, TopicPartition, TraceEvent, TraceKind};
use klamm_controller::Candidate;

use super::{Explainer, Fact, as_ms, capitalize, replicas_are};
use klamm_world::PartitionStatus;
use klamm_world::fault::Fault;

fn ids(candidates: &[Candidate], matches: impl Fn(&Candidate) -> bool) -> Vec<NodeId> {
    candidates.iter().filter(|candidate| matches(candidate)).map(|candidate| candidate.id).collect()
}

impl<'a> Explainer<'a> {
    pub(super) fn explain_no_leader(&mut self, at: &TopicPartition) {
        let Some(status) = self.world.last_known_partition(at) else { return };
        let is_removed = self.explain_leader_removal(at);
        let active = self.world.active_controller();
        let controller = active.and_then(|active| self.world.controller(active));
        let candidates = controller.and_then(|controller| controller.candidates(&at.topic, at.partition));
        if self.working_controller().is_none() {
            self.add("There is no active controller to elect a leader.");
            self.explain_quorum();
        }
        let Some((candidates, unclean)) = candidates.filter(|_| !is_removed) else {
            let trusted = if status.isr.is_empty() { &status.elr } else { &status.isr };
            return self.explain_returns(at, &status, trusted);
        };
        let trusted = ids(&candidates, |one| one.has_all_committed_records);
        let eligible = if trusted.is_empty() { &status.last_known_elr } else { &trusted };
        if let [electable, ..] =
            ids(&candidates, |one| one.is_acceptable_leader && eligible.contains(&one.id))[..]
        {
            return self.explain_missed_election(electable);
        }
        if trusted.is_empty() {
            self.add("No replica is known to have all committed records.");
        } else {
            self.add(format!(
                "The controller trusts only {} to have all committed records, and a clean election needs such a replica to be back.",
                replicas(&trusted)
            ));
        }
        self.explain_returns(at, &status, &trusted);
        let others = ids(&candidates, |one| one.is_acceptable_leader && !one.has_all_committed_records);
        self.explain_unclean_election(&others, unclean);
        for id in others.iter().filter(|_| !status.elr.is_empty()) {
            self.explain_absence_from_elr(at, &status, *id);
        }
        self.explain_empty_disks(&trusted, &status.elr);
        let has_lost_elr = !trusted.is_empty()
            && trusted.iter().all(|id| status.elr.contains(id) && self.has_empty_disk(*id));
        let has_no_candidate =
            trusted.is_empty() && status.last_known_elr.iter().all(|id| !status.replicas.contains(id));
        if (has_lost_elr || has_no_candidate) && !unclean {
            self.add_fact(
                Fact::Permanent,
                "The partition needs an unclean election, which can lose committed records.",
            );
        }
    }

    /// Names the faults that have removed a partition's leader. Returns `true` if there are any.
    fn explain_leader_removal(&mut self, at: &TopicPartition) -> bool {
        let mut is_removed = false;
        for (id, spec) in self.world.fault_registry().armed() {
            if matches!(spec, Fault::RemoveLeader { partition } if partition == at) {
                self.add(
                    "A fault has removed its leader. The controller can elect one when that fault is healed.",
                );
                self.name_fault(id);
                is_removed = true;
            }
        }
        is_removed
    }

    /// Explains what keeps away the replicas that the controller would elect.
    fn explain_returns(&mut self, at: &TopicPartition, status: &PartitionStatus, trusted: &[NodeId]) {
        for id in trusted {
            self.explain_replica(at, *id);
        }
        let stays_trusted = |id: &NodeId| {
            self.is_registered(*id) || (self.has_stopped_cleanly(*id) && !self.has_empty_disk(*id))
        };
        if let [last] = status.last_known_elr[..]
            && status.replicas.contains(&last)
            && !trusted.contains(&last)
            && !trusted.iter().any(stays_trusted)
        {
            let condition = if trusted.is_empty() { "" } else { " and the ELR is empty" };
            self.add(format!(
                "Broker {last} is the last known leader and can be elected as soon as it is back{condition}, even if it lost records."
            ));
            self.explain_replica(at, last);
        }
    }

    fn last_stop(&self, broker: NodeId) -> Option<&'a TraceEvent> {
        self.last(EventKind::NodeStopped, |event| event.node == Some(broker))
    }

    fn has_new_disk(&self, broker: NodeId) -> bool {
        self.world.fault_registry().infos().any(|fault| fault.fault == Fault::replace_disk(broker))
    }

    fn has_stopped_cleanly(&self, broker: NodeId) -> bool {
        let halt = self.last(EventKind::NodeHalted, |event| event.node == Some(broker));
        let is_graceful =
            |stop: &TraceEvent| stop.kind == TraceKind::NodeStopped { cause: StopCause::Shutdown };
        self.last_stop(broker)
            .is_some_and(|stop| is_graceful(stop) && halt.is_none_or(|halt| halt.at < stop.at))
    }

    /// Explains why a partition has no leader although a broker qualifies.
    fn explain_missed_election(&mut self, broker: NodeId) {
        self.add(format!(
            "Broker {broker} qualifies as the leader now, but the controller has not run an election since. It runs \
             one when it unfences a broker or rebalances leaders, and on request."
        ));
        self.state_fact(Fact::Permanent);
        if self.has_new_disk(broker) {
            self.add(format!(
                "Broker {broker} has a new disk. As in Kafka, such a broker misses its election if it is unfenced \
                 before it has reported the replica's new log directory."
            ));
        }
    }

    /// Explains whether the controller may elect one of the replicas that may lack records.
    fn explain_unclean_election(&mut self, others: &[NodeId], is_enabled: bool) {
        if others.is_empty() {
            return;
        }
        let subject = format!("{} up but may be missing records", capitalize(&replicas_are(others)));
        if !is_enabled {
            return self
                .add(format!("{subject}, and unclean.leader.election.enable is false for this topic."));
        }
        if !self.world.settings().legacy_behaviors.on(LegacyBehavior::UncleanSweep) {
            return self.add(format!("{subject}, and before Kafka 3.9, enabling unclean.leader.election.enable does not trigger an election."));
        }
        let next = self.working_controller().and_then(|active| {
            Some(self.world.time_until(active, self.world.controller(active)?.next_unclean_election()?))
        });
        let enabled = format!("{subject}, and unclean.leader.election.enable is true.");
        match next {
            None => {
                self.add(enabled);
                self.explain_freeze("The controller runs no periodic election");
            }
            Some(after) => self.add_fact(
                Fact::UncleanElection { in_ms: as_ms(after) },
                format!(
                    "{enabled} The controller's next periodic check for unclean elections is in {}.",
                    seconds(after)
                ),
            ),
        }
    }

    /// Explains why a running replica is not in the ELR.
    fn explain_absence_from_elr(&mut self, at: &TopicPartition, status: &PartitionStatus, id: NodeId) {
        let Some(config) = self.world.log_config(at) else { return };
        let min_isr = usize::try_from(config.min_insync_replicas).unwrap_or(0).min(status.replicas.len());
        // The ELR has the replicas that left the ISR since it last had enough members.
        let latest = self.last(EventKind::IsrChanged, |event| {
            matches!(&event.kind, TraceKind::IsrChanged { partition, from, to, .. } if partition == at && (from.contains(&id) || to.len() >= min_isr))
        });
        let Some(change @ TraceEvent { kind: TraceKind::IsrChanged { to, .. }, .. }) = latest else { return };
        if to.len() >= min_isr {
            return self.add_with_event(
                format!("Replica {id} is not in the ELR, because the ISR had min.insync.replicas members without it, and so could commit records that it lacks."),
                Some(change),
            );
        }
        let stop = self.last_stop(id);
        if stop.is_some() && !self.has_stopped_cleanly(id) {
            self.add_with_event(
                format!("Broker {id} restarted after an unclean shutdown, which excludes it from the ELR."),
                stop,
            );
            self.state_fact(Fact::UncleanShutdown { broker: id.0 });
        }
    }

    /// Names the replicas that the controller trusts, although their disks have been replaced.
    fn explain_empty_disks(&mut self, trusted: &[NodeId], elr: &[NodeId]) {
        for id in trusted {
            if self.has_empty_disk(*id) {
                self.add(match elr.contains(id) {
                    true => format!(
                        "Broker {id} has an empty disk, and such a broker leaves the ELR when it registers."
                    ),
                    false => format!("Broker {id} has an empty disk, so electing it loses all records."),
                });
            }
        }
    }
}
