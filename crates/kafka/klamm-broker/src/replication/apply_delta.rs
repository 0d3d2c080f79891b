//! Applies a metadata delta to this broker's replicas, making them leaders or followers or stopping
//! them (`ReplicaManager.applyDelta`).

use std::sync::Arc;

use klamm_common::trace::EventDetail;
use klamm_common::{Ctx, LegacyBehavior, NodeId, TopicIdPartition, TraceKind};
use klamm_coordinator::host::CoordinatorEvent;
use klamm_metadata::{MetadataDelta, PartitionRegistration};
use klamm_sorted::SortedSet;
use klamm_wire::StrBytes;

use super::ReplicaManager;
use super::partition::{LeaderEnv, Slot};
use crate::services::BrokerServices;

impl ReplicaManager {
    /// Applies topic and partition changes in Kafka's order: deletions, then leaders, then
    /// followers.
    pub(crate) fn apply_delta(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        delta: &MetadataDelta,
    ) {
        let me = services.config.settings.node;
        // The controller moves the previous incarnation's leadership before it registers this one,
        // so a partition that is skipped here changes again.
        let may_lead =
            !services.config.hot.repairs_unregistered_leader || services.controller_link.is_in_metadata(me);
        let mut deleted = Vec::new();
        let changed = delta.topics.values().map(|topic| topic.partitions.len()).sum();
        let mut leads: Vec<(TopicIdPartition, &StrBytes, Arc<PartitionRegistration>)> = Vec::new();
        let mut follows = Vec::with_capacity(changed);
        for (id, topic) in &delta.topics {
            if let Some(removed) = &topic.removed {
                for (index, _) in removed.iter() {
                    self.stop_replica(services, ctx, *id, index, &topic.name);
                }
                deleted.push((topic.name.clone(), *id));
            }
            let Some(image) = services.image().topics.by_id(*id).cloned() else { continue };
            if topic.created {
                self.replicas.reserve(topic.partitions.len());
            }
            for (index, before) in &topic.partitions {
                let key = TopicIdPartition { topic_id: *id, partition: *index };
                let Some(now) = image.partition(*index).cloned() else { continue };
                if !now.has_replica(me) {
                    if before.as_ref().is_some_and(|before| before.has_replica(me)) {
                        self.stop_replica(services, ctx, *id, *index, &topic.name);
                    }
                } else if now.leader != me {
                    follows.push((key, &topic.name, now));
                } else if may_lead {
                    leads.push((key, &topic.name, now));
                }
            }
        }
        if !deleted.is_empty() {
            self.coordinator_events.push_back(CoordinatorEvent::TopicsDeleted { topics: deleted });
        }
        let mut followers = SortedSet::new();
        for (key, name, registration) in leads {
            if self.become_leader(services, ctx, key, name, &registration) {
                followers.extend(registration.replicas.iter().copied().filter(|id| *id != me));
            }
        }
        self.complete_follower_fetches(services, ctx, &followers.into_iter().collect::<Vec<_>>());
        for (key, name, registration) in follows {
            self.become_follower(services, ctx, key, name, &registration);
        }
        // Broker registrations determine which leaders a follower can fetch from.
        if delta.brokers.keys().any(|id| *id != me) {
            self.resume_fetchers(services, &delta.brokers.keys().copied().collect::<Vec<_>>());
        }
    }

    /// Makes this broker the partition's leader. Returns `true` if it was not the leader before.
    fn become_leader(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        key: TopicIdPartition,
        topic: &StrBytes,
        registration: &PartitionRegistration,
    ) -> bool {
        let Some(slot) = self.get_or_create_partition(services, ctx, key, topic, registration) else {
            return false;
        };
        if services.config.hot.repairs_isr_proposal
            && self.replicas.get(slot).is_some_and(|partition| partition.already_leads_with(registration))
        {
            return false;
        }
        self.fetchers.remove(slot);
        self.alter_partition.cancel(&key);
        let env = LeaderEnv::new(&services.config, &services.controller_link, ctx);
        let Some(partition) = self.replicas.get_mut(slot) else { return false };
        let dir = partition.dir;
        let change = match partition.make_leader(registration, &mut *services.storage.disk, env) {
            Ok(Some(change)) => change,
            Ok(None) => return false,
            Err(error) => {
                self.on_log_failure(services, ctx, dir, &error);
                return false;
            }
        };
        if change.new_epoch {
            let (epoch, start_offset) = (partition.leader_epoch, partition.log.log_end_offset());
            let (name, internal) = (partition.name.clone(), partition.is_internal);
            ctx.trace(TraceKind::BecameLeader { partition: name.clone(), epoch, start_offset });
            ctx.trace.add_detail(EventDetail::LogEnd(start_offset));
            if internal {
                self.coordinator_events.push_back(CoordinatorEvent::Elected {
                    topic: name.topic,
                    partition: name.partition,
                    leader_epoch: epoch,
                });
            }
        }
        self.replicas.enqueue_if_changed(slot);
        change.new_role
    }

    fn become_follower(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        key: TopicIdPartition,
        topic: &StrBytes,
        registration: &PartitionRegistration,
    ) {
        let Some(slot) = self.get_or_create_partition(services, ctx, key, topic, registration) else {
            return;
        };
        self.alter_partition.cancel(&key);
        let Some(partition) = self.replicas.get_mut(slot) else { return };
        let Some(change) = partition.make_follower(registration) else { return };
        let (epoch, leader) = (partition.leader_epoch, partition.leader);
        if change.new_role && partition.is_internal {
            self.coordinator_events.push_back(CoordinatorEvent::Resigned {
                topic: partition.name.topic.clone(),
                partition: partition.name.partition,
            });
        }
        if change.new_epoch && ctx.tracing() {
            ctx.trace(TraceKind::BecameFollower { partition: partition.name.clone(), epoch, leader });
            ctx.trace.add_detail(EventDetail::LogEnd(partition.log.log_end_offset()));
        }
        self.replicas.enqueue_if_changed(slot);
        if (change.new_role || change.new_epoch)
            && services.config.settings.legacy.on(LegacyBehavior::TruncateToHw)
        {
            self.truncate_to_high_watermark(services, ctx, slot);
        }
        if change.new_role || change.new_epoch {
            self.follow_leader(services, slot, key, leader, epoch);
        }
    }

    /// Starts fetching from the leader if it is registered. Otherwise waits for further metadata.
    fn follow_leader(
        &mut self,
        services: &mut BrokerServices,
        slot: Slot,
        key: TopicIdPartition,
        leader: NodeId,
        epoch: i32,
    ) {
        if services.image().cluster.broker(leader).is_some()
            && !services.controller_link.lifecycle.is_stopping()
        {
            self.fetchers.add_partition(slot, key, leader, epoch);
        } else {
            self.fetchers.remove(slot);
        }
    }

    /// Starts fetching the partitions that were waiting for one of `brokers` to register.
    fn resume_fetchers(&mut self, services: &mut BrokerServices, brokers: &[NodeId]) {
        let waiting: Vec<_> = self
            .replicas
            .iter()
            .filter(|(slot, partition)| {
                !partition.is_leader()
                    && brokers.contains(&partition.leader)
                    && !self.fetchers.is_following(*slot)
            })
            .map(|(slot, partition)| {
                let key =
                    TopicIdPartition { topic_id: partition.topic_id, partition: partition.name.partition };
                (slot, key, partition.leader, partition.leader_epoch)
            })
            .collect();
        for (slot, key, leader, epoch) in waiting {
            self.follow_leader(services, slot, key, leader, epoch);
        }
    }

    /// Returns the slot of a partition's replica, creating the replica or claiming its log from the
    /// disk if needed. Returns `None` if the replica is in a failed directory
    /// (`getOrCreatePartition`, `createLogInAssignedDirectoryId`).
    fn get_or_create_partition(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        key: TopicIdPartition,
        topic: &StrBytes,
        registration: &PartitionRegistration,
    ) -> Option<Slot> {
        let slot = match self.replicas.slot_by_id(key.topic_id, key.partition) {
            Some(slot) => slot,
            None => self.create_replica(services, ctx, key, topic, registration)?,
        };
        self.check_assignment(services, slot, registration);
        if std::mem::take(&mut self.moves_due) {
            self.schedule_moves(ctx);
        }
        Some(slot)
    }

    /// Compares a replica's actual log directory with the one in the metadata.
    fn check_assignment(
        &mut self,
        services: &mut BrokerServices,
        slot: Slot,
        registration: &PartitionRegistration,
    ) {
        let Some(partition) = self.replicas.get(slot) else { return };
        if let Some(future) = &partition.future
            && registration.directory(services.config.settings.node) == services.storage.dirs.id(future.dir)
        {
            // The controller has recorded the target directory, so the move can complete.
            self.moves_due = true;
            return;
        }
        let actual = services.storage.dirs.id(partition.dir);
        if let Some(actual) = actual
            && registration.directory(services.config.settings.node) != Some(actual)
        {
            let key = TopicIdPartition { topic_id: partition.topic_id, partition: partition.name.partition };
            services.controller_link.assignments.enqueue(key, actual);
        }
    }
}
