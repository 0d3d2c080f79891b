//! The lifecycle of replica logs: created in a directory, claimed from the disk, deleted, or
//! renamed as stray (`ReplicaManager.getOrCreatePartition`, `stopPartitions`).

use std::sync::Arc;
use std::time::Duration;

use klamm_common::config::broker;
use klamm_common::{Ctx, TopicIdPartition, TopicPartition, TraceKind};
use klamm_log::{Log, LogConfig};
use klamm_metadata::{DIRECTORY_UNASSIGNED, PartitionRegistration};
use klamm_wire::{StrBytes, Uuid};

use super::ReplicaManager;
use super::partition::{Partition, Slot};
use super::rejections::MissingReplica;
use super::timers::Timer;
use crate::services::BrokerServices;
use crate::storage::log_dirs::Dir;

impl ReplicaManager {
    /// Creates a partition's replica, claiming its log from the disk if one was found. Returns
    /// `None` if its directory is offline.
    pub(super) fn create_replica(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        key: TopicIdPartition,
        topic: &StrBytes,
        registration: &PartitionRegistration,
    ) -> Option<Slot> {
        let legacy = services.config.settings.legacy;
        let name = TopicPartition { topic: topic.clone(), partition: key.partition };
        // Same name but a different ID: the topic was deleted and recreated without this broker
        // seeing the deletion.
        if let Some(old) = self.replicas.slot_by_name(&name) {
            self.drop_replica(services, ctx, old);
        }
        match self.replicas.offline.get(&name) {
            Some(id) if *id == Some(key.topic_id) => return None,
            Some(_) => drop(self.replicas.offline.remove(&name)),
            None => {}
        }
        if let Some((dir, loaded)) = services.storage.unclaimed.remove(&name) {
            if loaded.topic_id == Some(key.topic_id) {
                let mut log = loaded.log;
                log.update_config(self.topic_log_config(services, topic));
                let slot =
                    self.insert_partition(services, Partition::new(name, key.topic_id, dir, log, legacy));
                self.resume_move(services, ctx, slot);
                return Some(slot);
            }
            self.rename_stray_log(services, ctx, &name, dir, loaded.log);
        }
        let assigned = registration.directory(services.config.settings.node).unwrap_or(DIRECTORY_UNASSIGNED);
        let dirs = match services.storage.dirs.by_id(assigned) {
            Some(dir) => vec![dir],
            None if assigned != DIRECTORY_UNASSIGNED && services.storage.dirs.any_offline() => {
                // The log may already exist in the offline directory.
                self.replicas.offline.insert(name, Some(key.topic_id));
                return None;
            }
            None => match services.storage.preferred_dirs.get(&name) {
                Some(dir) if services.storage.dirs.manager_mut(*dir).is_some() => vec![*dir],
                _ => services.storage.next_dirs(self.replicas.iter().map(|(_, partition)| partition.dir)),
            },
        };
        services.storage.preferred_dirs.remove(&name);
        let now = ctx.wall.millis();
        let config = self.topic_log_config(services, topic);
        for dir in dirs {
            let Some(manager) = services.storage.dirs.manager_mut(dir) else { continue };
            let (id, config) = (Some(key.topic_id), config.clone());
            match manager.create_log(&mut *services.storage.disk, topic, name.partition, id, config, now) {
                Ok(log) => {
                    return Some(
                        self.insert_partition(services, Partition::new(name, key.topic_id, dir, log, legacy)),
                    );
                }
                Err(error) => self.on_log_failure(services, ctx, dir, &error),
            }
        }
        self.replicas.offline.insert(name, Some(key.topic_id));
        None
    }

    fn insert_partition(&mut self, services: &mut BrokerServices, mut partition: Partition) -> Slot {
        partition.update_throttles(services.config.settings.node);
        self.replicas.insert(partition)
    }

    fn topic_log_config(&mut self, services: &mut BrokerServices, topic: &StrBytes) -> Arc<LogConfig> {
        let (config, configs) = (&services.config, &services.image().configs);
        self.replicas.log_config(topic, || config.log_config(configs, topic))
    }

    /// Updates a replica's log with its topic's current configuration.
    pub(crate) fn refresh_log_config(&mut self, services: &mut BrokerServices, slot: Slot) {
        let Some(topic) = self.replicas.get(slot).map(|partition| partition.name.topic.clone()) else {
            return;
        };
        let (config, configs) = (&services.config, &services.image().configs);
        let config = self.replicas.log_config(&topic, || config.log_config(configs, &topic));
        if let Some(partition) = self.replicas.get_mut(slot) {
            if let Some(future) = &mut partition.future {
                future.log.update_config(config.clone());
            }
            partition.log.update_config(config);
            partition.update_throttles(services.config.settings.node);
        }
    }

    /// Deletes a log. Its files are removed later.
    pub(crate) fn delete_log(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        dir: Dir,
        log: Log,
    ) {
        let Some(manager) = services.storage.dirs.manager_mut(dir) else { return };
        match manager.delete_log(&mut *services.storage.disk, log, ctx.wall.millis()) {
            Ok(()) => self.remove_deleted_logs(services, ctx),
            Err(error) => self.on_log_failure(services, ctx, dir, &error),
        }
    }

    /// Removes the files of deleted logs whose deletion delay has elapsed.
    pub(super) fn remove_deleted_logs(&mut self, services: &mut BrokerServices, ctx: &mut Ctx<'_>) {
        let now = ctx.wall.millis();
        let delay = services.config.get(broker::LOG_SEGMENT_DELETE_DELAY_MS);
        let mut next: Option<i64> = None;
        for dir in services.storage.dirs.online() {
            match services.storage.remove_deleted(dir, now, delay) {
                Ok(due) => next = next.into_iter().chain(due).min(),
                Err(error) => self.on_log_failure(services, ctx, dir, &error),
            }
        }
        if let Some(next) = next {
            let delay = Duration::from_millis(u64::try_from(next - now).unwrap_or(0).max(1));
            self.timers.set(Timer::RemoveDeletedLogs, ctx.now + delay);
        }
    }

    /// Stops and deletes a replica that is no longer assigned to this broker.
    pub(super) fn stop_replica(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        topic_id: Uuid,
        partition: i32,
        topic: &StrBytes,
    ) {
        if let Some(slot) = self.replicas.slot_by_id(topic_id, partition) {
            return self.drop_replica(services, ctx, slot);
        }
        let name = TopicPartition { topic: topic.clone(), partition };
        if self.replicas.offline.get(&name) == Some(&Some(topic_id)) {
            self.replicas.offline.remove(&name);
        }
    }

    fn drop_replica(&mut self, services: &mut BrokerServices, ctx: &mut Ctx<'_>, slot: Slot) {
        self.drop_future(services, ctx, slot, true);
        let evicted = self.evict_partition(services, ctx, slot, MissingReplica::NotHosted);
        let Some(partition) = evicted else { return };
        self.alter_partition
            .cancel(&TopicIdPartition { topic_id: partition.topic_id, partition: partition.name.partition });
        self.replicas.invalidate_config(Some(&partition.name.topic));
        self.replicas.checkpoint_due = true;
        self.delete_log(services, ctx, partition.dir, partition.log);
    }

    /// Renames the logs that are not in the metadata as strays, once the broker has caught up.
    /// Their partitions may have been deleted while the broker was down, but the metadata may also
    /// be older than the logs, in which case deleting them would lose data.
    pub(crate) fn rename_stray_logs(&mut self, services: &mut BrokerServices, ctx: &mut Ctx<'_>) {
        let strays = std::mem::take(&mut services.storage.unclaimed);
        let futures = std::mem::take(&mut services.storage.unclaimed_futures);
        for (name, (dir, stray)) in strays.into_iter().chain(futures) {
            self.rename_stray_log(services, ctx, &name, dir, stray.log);
        }
    }

    /// Renames the directory of a stray log, leaving it for an operator to handle
    /// (`LogManager.isStrayReplica`).
    fn rename_stray_log(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        name: &TopicPartition,
        dir: Dir,
        log: Log,
    ) {
        let Some(manager) = services.storage.dirs.manager_mut(dir) else { return };
        match manager.mark_stray(&mut *services.storage.disk, log, ctx.wall.millis()) {
            Ok(to) => {
                ctx.trace(TraceKind::LogSetAside { partition: name.clone(), directory: format!("/{to}") })
            }
            Err(error) => self.on_log_failure(services, ctx, dir, &error),
        }
    }

    /// Rolls a new segment in a replica's log, unless the active segment is empty.
    pub(crate) fn roll_log(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        name: &TopicPartition,
    ) {
        let Some(slot) = self.replicas.slot_by_name(name) else { return };
        let Some(partition) = self.replicas.get_mut(slot) else { return };
        let dir = partition.dir;
        if let Err(error) = partition.log.roll(&mut *services.storage.disk, ctx.wall.millis()) {
            self.on_log_failure(services, ctx, dir, &error);
        }
    }
}
