//! The partitions that have a replica on this broker, indexed by name and by ID
//! (`ReplicaManager.allPartitions`).

use std::collections::VecDeque;
use std::sync::Arc;

use klamm_common::{TopicIdPartition, TopicPartition};
use klamm_log::{LogConfig, LogError, LogLimits};
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::{StrBytes, Uuid};
use rustc_hash::FxHashMap;

use super::dirty_partitions::DirtyPartitions;
use super::metrics::{RemovedReplicaMetrics, TopicMetrics};
use super::partition::{Changes, Partition, Slot};
use crate::storage::log_dirs::Dir;
use crate::storage::{Storage, logs_in};

/// A broker's local replicas.
#[derive(Debug, Clone, Default)]
pub(crate) struct Replicas {
    /// Replicas in failed directories, with their topic IDs if known (`HostedPartition.Offline`).
    pub(crate) offline: SortedMap<TopicPartition, Option<Uuid>>,
    /// Whether any high watermark has changed since the last checkpoint.
    pub(crate) checkpoint_due: bool,
    /// Whether followers verify the CRC of fetched batches.
    verify_crcs: bool,
    /// The settings shared by all logs, if they have changed since the logs were opened.
    log_limits: Option<LogLimits>,
    /// Boxed, so that adding thousands of partitions does not move the existing ones.
    slots: Vec<Option<Box<Partition>>>,
    modification_count: DirtyPartitions,
    free: Vec<Slot>,
    by_id: FxHashMap<TopicIdPartition, Slot>,
    by_name: FxHashMap<TopicPartition, Slot>,
    configs: SortedMap<StrBytes, Arc<LogConfig>>,
    /// The counters of removed replicas.
    pub(crate) removed_metrics: RemovedReplicaMetrics,
    changed: VecDeque<Slot>,
}

impl Replicas {
    pub(crate) fn slot_by_id(&self, topic_id: Uuid, partition: i32) -> Option<Slot> {
        self.by_id.get(&TopicIdPartition { topic_id, partition }).copied()
    }

    pub(crate) fn slot_by_name(&self, name: &TopicPartition) -> Option<Slot> {
        self.by_name.get(name).copied()
    }

    pub(crate) fn get(&self, slot: Slot) -> Option<&Partition> {
        self.slots.get(slot.0 as usize)?.as_deref()
    }

    /// Returns a partition for modification. Call [`Replicas::enqueue_if_changed`] after changing
    /// it.
    pub(crate) fn get_mut(&mut self, slot: Slot) -> Option<&mut Partition> {
        self.modification_count.mark(slot);
        self.slots.get_mut(slot.0 as usize)?.as_deref_mut()
    }

    /// Returns a partition's counters, or the catch-all counters if there is no such replica.
    pub(crate) fn metrics_mut(&mut self, slot: Option<Slot>) -> &mut TopicMetrics {
        let partition = slot.and_then(|slot| self.slots.get_mut(slot.0 as usize)?.as_deref_mut());
        partition.map_or(&mut self.removed_metrics.other, |partition| &mut partition.metrics)
    }

    pub(crate) fn by_name(&self, name: &TopicPartition) -> Option<&Partition> {
        self.get(self.slot_by_name(name)?)
    }

    /// Returns all partitions with their slots.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Slot, &Partition)> {
        self.slots.iter().enumerate().filter_map(|(i, p)| p.as_deref().map(|p| (Slot(i as u32), p)))
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = &mut Partition> {
        self.modification_count.mark_all();
        self.slots.iter_mut().filter_map(Option::as_deref_mut)
    }

    /// Writes a directory's `cleaner-offset-checkpoint` if it has changed.
    pub(crate) fn checkpoint_cleaner(&self, storage: &mut Storage, dir: Dir) -> Result<(), LogError> {
        let logs = self.iter().filter(|(_, p)| p.dir == dir).map(|(_, partition)| &partition.log);
        let mut logs = logs.chain(logs_in(&storage.unclaimed, dir));
        match storage.dirs.manager_mut(dir) {
            Some(manager) => manager.checkpoint_cleaner(&mut *storage.disk, &mut logs),
            None => Ok(()),
        }
    }

    /// Returns the slots of the replicas that are moving to another directory.
    pub(crate) fn moving(&self) -> impl Iterator<Item = Slot> {
        self.iter().filter(|(_, partition)| partition.future.is_some()).map(|(slot, _)| slot)
    }

    /// Returns a counter that changes whenever a replica does, apart from its metrics. It may also
    /// change when nothing else did.
    pub(crate) const fn modification_count(&self) -> u64 {
        self.modification_count.count()
    }

    /// Returns the partitions that changed since [`Replicas::modification_count`] was `since`, and
    /// possibly others, each with its index in [`Replicas::iter`]. Returns `None` if a replica was
    /// added or removed, since indexes may have shifted.
    pub(crate) fn modified_since(&self, since: u64) -> Option<impl Iterator<Item = (usize, &Partition)>> {
        let present = self.slots.iter().zip(self.modification_count.since(since)?);
        let present = present.filter_map(|(partition, modified)| Some((partition.as_deref()?, *modified)));
        let modified = present.enumerate().filter(move |(_, (_, modified))| *modified > since);
        Some(modified.map(|(index, (partition, _))| (index, partition)))
    }

    /// Returns all occupied slots.
    pub(crate) fn slots(&self) -> Vec<Slot> {
        self.iter().map(|(slot, _)| slot).collect()
    }

    /// Sets whether followers verify the CRC of fetched batches.
    pub(crate) fn set_verify_crcs(&mut self, verify: bool) {
        self.modification_count.mark_all();
        self.verify_crcs = verify;
        for partition in self.slots.iter_mut().flatten() {
            partition.log.set_verify_crcs(verify);
        }
    }

    /// Applies the shared log settings to all current and future logs.
    pub(crate) fn set_log_limits(&mut self, limits: LogLimits) {
        self.modification_count.mark_all();
        self.log_limits = Some(limits);
        for partition in self.slots.iter_mut().flatten() {
            partition.log.set_limits(limits);
        }
    }

    /// Reserves capacity for this many additional partitions.
    pub(crate) fn reserve(&mut self, partitions: usize) {
        self.slots.reserve(partitions.saturating_sub(self.free.len()));
        self.by_id.reserve(partitions);
        self.by_name.reserve(partitions);
    }

    /// Adds a partition and returns its slot.
    pub(crate) fn insert(&mut self, mut partition: Partition) -> Slot {
        partition.log.set_verify_crcs(self.verify_crcs);
        if let Some(limits) = self.log_limits {
            partition.log.set_limits(limits);
        }
        let slot = self.free.pop().unwrap_or_else(|| {
            self.slots.push(None);
            Slot((self.slots.len() - 1) as u32)
        });
        self.modification_count.on_layout_change(self.slots.len());
        let id = TopicIdPartition { topic_id: partition.topic_id, partition: partition.name.partition };
        self.by_id.insert(id, slot);
        self.by_name.insert(partition.name.clone(), slot);
        self.slots[slot.0 as usize] = Some(Box::new(partition));
        slot
    }

    /// Removes a partition. Its slot can be reused immediately, so all references to it must be
    /// cleared first.
    pub(crate) fn remove(&mut self, slot: Slot) -> Option<Partition> {
        self.modification_count.on_layout_change(self.slots.len());
        let partition = *self.slots.get_mut(slot.0 as usize)?.take()?;
        debug_assert!(
            partition.subscribers.is_empty(),
            "removing {} while a fetch session is still subscribed to it",
            partition.name
        );
        let id = TopicIdPartition { topic_id: partition.topic_id, partition: partition.name.partition };
        self.by_id.remove(&id);
        self.by_name.remove(&partition.name);
        self.free.push(slot);
        let by_id = &self.by_id;
        self.removed_metrics.add_replica(&partition, || {
            let mut topics: Vec<_> = by_id.keys().map(|id| id.topic_id).collect();
            topics.dyn_sort();
            topics
        });
        Some(partition)
    }

    /// Returns a topic's log configuration, which is cached and shared by its partitions.
    pub(crate) fn log_config(
        &mut self,
        topic: &StrBytes,
        read: impl FnOnce() -> Arc<LogConfig>,
    ) -> Arc<LogConfig> {
        if let Some(config) = self.configs.get(topic) {
            return config.clone();
        }
        self.configs.entry(topic.clone()).or_insert_with(read).clone()
    }

    /// Invalidates the cached log configuration of one topic, or of all topics.
    pub(crate) fn invalidate_config(&mut self, topic: Option<&StrBytes>) {
        match topic {
            Some(topic) => {
                self.configs.remove(topic);
            }
            None => self.configs.clear(),
        }
    }

    /// Queues a partition for change processing if it has unprocessed changes.
    pub(crate) fn enqueue_if_changed(&mut self, slot: Slot) {
        if let Some(Some(partition)) = self.slots.get_mut(slot.0 as usize)
            && !partition.changes.is_empty()
            && !partition.queued
        {
            partition.queued = true;
            self.changed.push_back(slot);
        }
    }

    /// Whether any partition is queued for change processing.
    pub(crate) fn has_changed(&self) -> bool {
        !self.changed.is_empty()
    }

    /// Takes the next changed partition and its changes.
    pub(crate) fn next_changed(&mut self) -> Option<(Slot, Changes)> {
        while let Some(slot) = self.changed.pop_front() {
            if let Some(Some(partition)) = self.slots.get_mut(slot.0 as usize) {
                partition.queued = false;
                let changes = std::mem::take(&mut partition.changes);
                if !changes.is_empty() {
                    return Some((slot, changes));
                }
            }
        }
        None
    }
}
