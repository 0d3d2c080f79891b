//! Metadata changes forced by an injected fault rather than a request, such as moving a leader or
//! expiring a session. They are written as records, so brokers see them like any other change.

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, NodeId, TopicIdPartition, TopicPartition};
use klamm_metadata::MetadataRecord;
use klamm_metadata::record::PartitionChangeRecord;
use klamm_sorted::SortedMap;

use crate::controller::Controller;
use crate::replication_control;

/// The partitions whose leader a fault has removed, each with `true` until that fault is healed.
pub type LeaderRemovals = SortedMap<TopicIdPartition, bool>;

/// The error for a forced leader or ISR change that is invalid for one of its brokers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ForcedChangeError {
    pub broker: NodeId,
    /// The reason, phrased to be followed by `of PARTITION`.
    pub reason: &'static str,
}

impl Controller {
    /// Whether this is the active controller and its log is writable.
    pub const fn is_active_and_writable(&self) -> bool {
        !self.failed && self.is_active()
    }

    /// Checks the preconditions of [`Controller::move_leader`].
    ///
    /// # Errors
    ///
    /// Returns an error if the broker is already the leader, is not in the ISR, or is not active.
    pub fn can_move_leader(&self, partition: &TopicPartition, to: NodeId) -> Result<(), ForcedChangeError> {
        let reject = |reason| Err(ForcedChangeError { broker: to, reason });
        let registration = self.state.image.topics.partition_by_name(&partition.topic, partition.partition);
        match registration {
            Some(_) if self.is_leader_removed(partition) => {
                reject("is prevented by a fault from being the leader")
            }
            Some(registration) if registration.leader == to => reject("is already the leader"),
            Some(registration) if !registration.isr.contains(&to) => reject("is not in the ISR"),
            Some(_) if !self.state.image.cluster.is_active(to) => {
                reject("is fenced or shutting down, so it cannot be the leader")
            }
            Some(_) => Ok(()),
            None => reject("is not a replica"),
        }
    }

    /// Moves a partition's leadership to another in-sync replica.
    pub fn move_leader(&mut self, ctx: &mut Ctx<'_>, partition: &TopicPartition, to: NodeId) {
        if self.can_move_leader(partition, to).is_ok() {
            self.change(ctx, partition, |record| record.leader = to.0, MetadataCause::LeaderMovedByFault);
        }
    }

    /// Sets the partitions that must have no leader. The active controller removes their leaders,
    /// and elects one for each partition whose fault is healed.
    pub fn set_leader_removals(&mut self, ctx: &mut Ctx<'_>, removals: LeaderRemovals) {
        self.state.leader_removals = removals;
        let records = replication_control::apply_leader_removals(&self.state);
        self.write_in_step(ctx, &records, MetadataCause::LeaderRemoval);
    }

    /// Returns `true` if a fault prevents the election of a partition's leader.
    pub fn is_leader_removed(&self, partition: &TopicPartition) -> bool {
        let Some(topic_id) = self.state.image.topics.id(&partition.topic) else { return false };
        self.state.is_leader_removed(TopicIdPartition { topic_id, partition: partition.partition })
    }

    /// Checks the preconditions of [`Controller::set_isr`].
    ///
    /// # Errors
    ///
    /// Returns an error if a broker is not a replica, or the ISR omits the leader.
    pub fn can_set_isr(&self, partition: &TopicPartition, isr: &[NodeId]) -> Result<(), ForcedChangeError> {
        let registration = self.state.image.topics.partition_by_name(&partition.topic, partition.partition);
        let Some(registration) = registration else { return Ok(()) };
        if let Some(non_replica) = isr.iter().find(|id| !registration.replicas.contains(id)) {
            return Err(ForcedChangeError { broker: *non_replica, reason: "is not a replica" });
        }
        if registration.has_leader() && !isr.contains(&registration.leader) {
            let reason = "must be in the ISR because it is the leader";
            return Err(ForcedChangeError { broker: registration.leader, reason });
        }
        Ok(())
    }

    /// Sets a partition's ISR, regardless of what the replicas' logs contain.
    pub fn set_isr(&mut self, ctx: &mut Ctx<'_>, partition: &TopicPartition, isr: &[NodeId]) {
        if self.can_set_isr(partition, isr).is_ok() {
            let isr = isr.iter().map(|id| id.0).collect();
            self.change(ctx, partition, |record| record.isr = Some(isr), MetadataCause::IsrSetByFault);
        }
    }

    /// Expires a broker's session. The broker stays fenced until one of its heartbeats unfences it.
    pub fn expire_session(&mut self, ctx: &mut Ctx<'_>, broker: NodeId) {
        let Some(registration) = self.state.image.cluster.broker(broker) else { return };
        let (epoch, fenced) = (registration.epoch, registration.fenced);
        self.state.heartbeats.end_session(broker, epoch);
        if !fenced {
            if let Some(outage) = ctx.trace.outage(broker) {
                ctx.set_cause(Some(outage));
            }
            let mut records = Vec::new();
            replication_control::broker_fenced(&self.state, broker, &mut records);
            self.state.heartbeats.fence(broker);
            self.write_in_step(ctx, &records, MetadataCause::SessionExpiredByFault);
        }
    }

    /// Returns the replica that would be elected if `leader`, the partition's leader, were fenced
    /// now.
    pub fn leader_after_fencing(&self, partition: &TopicPartition, leader: NodeId) -> Option<NodeId> {
        let key = (self.state.image.topics.id(&partition.topic)?, partition.partition);
        let mut records = Vec::new();
        replication_control::broker_fenced(&self.state, leader, &mut records);
        records.iter().find_map(|record| match record {
            MetadataRecord::PartitionChange(change) if (change.topic_id, change.partition_id) == key => {
                (change.leader >= 0).then_some(NodeId(change.leader))
            }
            _ => None,
        })
    }

    fn change(
        &mut self,
        ctx: &mut Ctx<'_>,
        partition: &TopicPartition,
        with: impl FnOnce(&mut PartitionChangeRecord),
        cause: MetadataCause,
    ) {
        let Some(topic_id) = self.state.image.topics.id(&partition.topic) else { return };
        let partition_id = partition.partition;
        let mut record = PartitionChangeRecord { topic_id, partition_id, ..PartitionChangeRecord::default() };
        with(&mut record);
        self.write_in_step(ctx, &[MetadataRecord::PartitionChange(record)], cause);
    }
}
