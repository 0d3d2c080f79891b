//! Explains what keeps a partition from serving clients, replicating or completing a reassignment.

use klamm_broker::FollowerReasons;
use klamm_common::trace::phrases::{offsets, replicas};
use klamm_common::{EventKind, LegacyBehavior, NodeId, TopicPartition};
use klamm_controller::required_in_sync;
use klamm_wire::ApiKey;

use super::clients::ClientRequests;
use super::high_watermark::MIN_BLOCKING_LAG;
use super::{Explainer, Explanation, Fact, Scope, without};
use klamm_world::PartitionStatus;
use klamm_world::World;

/// What clients cannot do in a partition, from the most to the least severe.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Outage {
    /// The controller's leader does not serve it, or there is none.
    NoLeader,
    /// Its leader rejects writes with `acks=all`.
    RejectsWrites,
}

/// Returns what a partition's leader does not let clients do.
pub fn outage(world: &World, at: &TopicPartition) -> Option<Outage> {
    let explainer = Explainer::new(world, Scope::default());
    let Some(leader) = explainer.serving_leader(at) else { return Some(Outage::NoLeader) };
    explainer.leader_reasons(at, leader)?.produce_error.map(|_| Outage::RejectsWrites)
}

/// Explains what blocks a partition now, or returns `None` if nothing does. A replica that is
/// down counts only if a write or a reassignment needs it.
pub fn blockers(world: &World, at: &TopicPartition) -> Option<Explanation> {
    blockers_within(world, at, Scope::default())
}

/// Like [`blockers`], with the limits of a scope.
pub fn blockers_within(world: &World, at: &TopicPartition, scope: Scope<'_>) -> Option<Explanation> {
    let mut explainer = Explainer::new(world, scope);
    explainer.progress(at)?;
    (!explainer.reasons.is_empty()).then(|| explainer.finish())
}

impl Explainer<'_> {
    fn progress(&mut self, at: &TopicPartition) -> Option<()> {
        let status = self.world.last_known_partition(at)?;
        for id in &status.replicas {
            self.explain_corruption(at, *id, 0);
        }
        let awaited = self.explain_reassignment(at, &status);
        if let Some((leader, facts)) = self.leader_state(at, &format!("{at} is unavailable"))? {
            let link = ClientRequests { discovery: &[], ..ClientRequests::for_partition(&[], at) };
            self.explain_client_route(leader, "its leader", link, &format!("{at} is unavailable"));
            if facts.produce_error.is_some() {
                self.explain_write(at, leader, &facts)?;
            }
            let is_blocking = |follower: &FollowerReasons| {
                follower.limits_high_watermark && follower.behind_for >= Some(MIN_BLOCKING_LAG)
            };
            let is_held_back = facts.is_high_watermark_stalled || facts.followers.iter().any(is_blocking);
            if facts.high_watermark < facts.log_end && is_held_back {
                self.high_watermark(at)?;
            }
            for id in without(&status.replicas, &status.isr) {
                if self.world.is_up(id) || awaited.contains(&id) {
                    self.isr(at, Some(id))?;
                }
            }
        }
        self.explain_stale_leaders(at, &status);
        Some(())
    }

    /// Explains a reassignment in progress, and returns the replicas that it waits for.
    pub(super) fn explain_reassignment(
        &mut self,
        at: &TopicPartition,
        status: &PartitionStatus,
    ) -> Vec<NodeId> {
        let (adding, removing) = (&status.adding_replicas, &status.removing_replicas);
        if adding.is_empty() && removing.is_empty() {
            return Vec::new();
        }
        let legacy = self.world.settings().legacy_behaviors;
        let target = without(&status.replicas, removing);
        let required = required_in_sync(&target, adding, removing, legacy);
        let subject = format!("The reassignment of {at} to {}", replicas(&target));
        let started = self.last_of(EventKind::ReplicasChanged, at);
        let contradictory = without(&required, &target);
        if !contradictory.is_empty() {
            self.add_fact(Fact::Permanent, format!(
                "{subject} cannot complete, because it removes {}, which the reassignment that it replaced \
                 still adds.",
                replicas(&contradictory)
            ));
            return Vec::new();
        }
        let awaited = without(&required, &status.isr);
        if awaited.is_empty() {
            if target.iter().any(|id| status.isr.contains(id)) {
                self.add_with_event(
                    format!("{subject} completes with the partition's next change."),
                    started,
                );
                return Vec::new();
            }
            self.add_with_event(format!("{subject} waits for a target replica to join the ISR."), started);
            return target;
        }
        self.add_with_event(format!("{subject} waits for {} to join the ISR.", replicas(&awaited)), started);
        if !without(&awaited, adding).is_empty() {
            self.add(match legacy.on(LegacyBehavior::ReassignFullIsr) {
                true => "In Kafka 3.8 to 4.2, a reassignment needs every target replica in the ISR (reassign_full_isr).",
                false => "A reassignment that lowers the replication factor needs every target replica in the ISR.",
            });
        }
        awaited
    }

    /// Names the brokers that have missed the end of their leadership.
    pub(super) fn explain_stale_leaders(&mut self, at: &TopicPartition, status: &PartitionStatus) {
        for (id, log) in &status.logs {
            let is_deposed = status.leader != Some(*id) && log.leader_epoch < status.leader_epoch;
            if is_deposed && self.leader_reasons(at, *id).is_some() {
                self.add_fact(Fact::StaleLeader { broker: id.0, partition: at.to_string() }, format!(
                    "Broker {id} still considers itself the leader of {at} in leader epoch {}, because it has not \
                     applied the metadata of epoch {}.",
                    log.leader_epoch, status.leader_epoch
                ));
                if self.leader_reasons(at, *id).is_some_and(|facts| facts.produce_error.is_none()) {
                    self.add("Unless a fault stops them, it accepts writes, and acknowledges them once its own ISR has them.");
                }
                self.explain_controller_route(*id, ApiKey::Fetch, None);
            }
        }
    }

    /// Names a replica's first corrupt batch that ends after offset `from`.
    pub(super) fn explain_corruption(&mut self, at: &TopicPartition, broker: NodeId, from: i64) {
        if let Some(batch) = self.world.corrupt_batches(broker, at).into_iter().find(|batch| batch.end > from)
        {
            self.add_fact(Fact::Permanent, format!(
                "The batch with {} of {at} is corrupt on the disk of broker {broker}. A consumer or follower that \
                 fetches it from there rejects it.",
                offsets(batch.start, batch.end)
            ));
        }
    }
}
