//! The controller's in-memory state: the metadata image and the data derived from it.
//!
//! Managers only read this state. It changes when records are replayed into it.

use std::time::Duration;

use bytes::Bytes;
use klamm_common::config::{BrokerConfig, broker, topic};
use klamm_common::{EventId, LegacyBehaviors, NodeId, Rejection, Timestamp, TopicIdPartition};
use klamm_metadata::{
    ConfigResource, MetadataDelta, MetadataError, MetadataImage, MetadataPublisher, MetadataRecord,
    Provenance,
};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::record::batch::RecordBatch;
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use crate::broker_heartbeat::HeartbeatManager;
use crate::forced_changes::LeaderRemovals;
use crate::invariants;
use crate::metrics::ElectionMetrics;
use crate::partition_change::PartitionChangeRules;
use crate::partition_index::PartitionIndex;
use klamm_metadata::topic_name;

/// The maximum decompressed size of a batch. A controller writes batches of at most 8 MiB.
const MAX_BATCH_BYTES: usize = 64 << 20;

/// The state that every manager reads. The parts that derive from the metadata log change only
/// through [`replay`](Self::replay).
#[derive(Debug, Clone)]
pub(crate) struct ClusterState {
    pub(crate) node: NodeId,
    pub(crate) cluster_id: StrBytes,
    pub(crate) image: MetadataImage,
    pub(crate) index: PartitionIndex,
    pub(crate) heartbeats: HeartbeatManager,
    pub(crate) config: BrokerConfig,
    /// The legacy behaviors that are enabled.
    pub(crate) legacy: LegacyBehaviors,
    pub(crate) leader_removals: LeaderRemovals,
    /// The offset of each broker's latest registration.
    register_offsets: SortedMap<NodeId, i64>,
    /// Topics whose names contain `.` or `_`, by collision key.
    collisions: SortedMap<String, SortedSet<StrBytes>>,
    /// The partition leader elections since this controller started.
    pub(crate) elections: ElectionMetrics,
    /// The records of the open metadata transaction, with their offsets.
    transaction: Option<Vec<(i64, MetadataRecord)>>,
}

impl ClusterState {
    pub(crate) fn new(
        node: NodeId,
        cluster_id: StrBytes,
        config: BrokerConfig,
        legacy: LegacyBehaviors,
    ) -> Self {
        let timeout = config.get(broker::BROKER_SESSION_TIMEOUT_MS).max(1);
        Self {
            node,
            cluster_id,
            image: MetadataImage::default(),
            index: PartitionIndex::default(),
            heartbeats: HeartbeatManager::new(Duration::from_millis(u64::from(timeout.unsigned_abs()))),
            config,
            legacy,
            leader_removals: LeaderRemovals::new(),
            register_offsets: SortedMap::new(),
            collisions: SortedMap::new(),
            elections: ElectionMetrics::default(),
            transaction: None,
        }
    }

    /// Returns `true` if a fault prevents the election of a partition's leader.
    pub(crate) fn is_leader_removed(&self, partition: TopicIdPartition) -> bool {
        self.leader_removals.get(&partition) == Some(&true)
    }

    /// Applies consecutive records that start at `base_offset` in the log, and returns the delta.
    pub(crate) fn replay(
        &mut self,
        base_offset: i64,
        epoch: i32,
        records: &[MetadataRecord],
    ) -> Result<MetadataDelta, MetadataError> {
        self.apply_records(epoch, records.iter().zip(base_offset..))
    }

    fn apply_records<'a>(
        &mut self,
        epoch: i32,
        records: impl Iterator<Item = (&'a MetadataRecord, i64)>,
    ) -> Result<MetadataDelta, MetadataError> {
        let mut delta = MetadataDelta::default();
        for (record, offset) in records {
            self.elections.update(&self.image, record, offset);
            self.image.apply(record, &mut delta)?;
            self.image.provenance = Provenance { last_contained_offset: offset, last_contained_epoch: epoch };
            match record {
                MetadataRecord::RegisterBroker(r) => {
                    self.register_offsets.insert(NodeId(r.broker_id), offset);
                }
                MetadataRecord::UnregisterBroker(r) => {
                    self.register_offsets.remove(&NodeId(r.broker_id));
                }
                _ => {}
            }
        }
        self.update_derived_state(&delta);
        Ok(delta)
    }

    /// Applies a batch from the log. The records of a metadata transaction are buffered until it
    /// ends (KIP-868).
    pub(crate) fn replay_batch(&mut self, batch: &RecordBatch) -> Result<(), MetadataError> {
        let header = &batch.header;
        let epoch = header.partition_leader_epoch;
        let mut ready = Vec::new();
        if !header.is_control() {
            for (offset, record) in decode(batch)? {
                match (&mut self.transaction, record) {
                    (None, MetadataRecord::BeginTransaction(_)) => self.transaction = Some(Vec::new()),
                    (Some(_), MetadataRecord::EndTransaction(_)) => {
                        ready.extend(self.transaction.take().unwrap_or_default());
                    }
                    (Some(_), MetadataRecord::AbortTransaction(_)) => self.transaction = None,
                    (Some(buffered), record) => buffered.push((offset, record)),
                    (None, record) => ready.push((offset, record)),
                }
            }
        } else {
            self.image.apply_control(batch)?;
        }
        self.apply_records(epoch, ready.iter().map(|(offset, record)| (record, *offset)))?;
        self.image.provenance =
            Provenance { last_contained_offset: header.last_offset(), last_contained_epoch: epoch };
        Ok(())
    }

    /// Discards the records of the open metadata transaction. Returns `true` if there was one.
    pub(crate) fn abort_open_transaction(&mut self) -> bool {
        self.transaction.take().is_some()
    }

    /// Whether no metadata transaction is open.
    pub(crate) const fn has_no_open_transaction(&self) -> bool {
        self.transaction.is_none()
    }

    /// Adopts the image that `publisher` has loaded.
    pub(crate) fn load(&mut self, mut publisher: MetadataPublisher) {
        let delta = publisher.publish();
        self.register_offsets = publisher.register_offsets().clone();
        self.image = publisher.into_image();
        if let Some(delta) = delta {
            self.update_derived_state(&delta);
        }
    }

    fn update_derived_state(&mut self, delta: &MetadataDelta) {
        invariants::assert_invariants(delta, &self.image);
        self.index.apply_delta(delta, &self.image);
        for topic in delta.topics.values() {
            let Some(key) = topic_name::collision_key(&topic.name) else { continue };
            if topic.removed.is_some() {
                if let Some(names) = self.collisions.get_mut(&key) {
                    names.remove(&topic.name);
                    if names.is_empty() {
                        self.collisions.remove(&key);
                    }
                }
            } else if topic.created {
                self.collisions.entry(key).or_default().insert(topic.name.clone());
            }
        }
        for (id, before) in &delta.brokers {
            match self.image.cluster.broker(*id) {
                Some(now) => {
                    // A new incarnation starts with fresh heartbeat state. The same incarnation
                    // keeps its progress.
                    if before.as_ref().is_some_and(|before| before.epoch != now.epoch) {
                        self.heartbeats.remove(*id);
                    }
                    self.heartbeats.register(*id, now.fenced);
                }
                None => self.heartbeats.remove(*id),
            }
        }
        let own = ConfigResource::broker(self.node);
        let default = ConfigResource::broker_default();
        if delta.configs.contains_key(&default) {
            self.config.set_dynamic_default(self.configs(&default));
        }
        if delta.configs.contains_key(&own) {
            self.config.set_dynamic(self.configs(&own));
        }
    }

    /// Starts a new session for every unfenced broker, because a new active controller does not
    /// know the time of their last heartbeats. `cause` is the trace cause of the sessions.
    pub(crate) fn activate(&mut self, now: Timestamp, cause: Option<EventId>) {
        self.heartbeats.clear();
        for broker in self.image.cluster.brokers() {
            self.heartbeats.register(broker.id, broker.fenced);
            if !broker.fenced {
                self.heartbeats.track_contact(broker.id, broker.epoch, now, cause);
            }
        }
    }

    /// Returns the offset of a broker's latest registration.
    pub(crate) fn register_offset(&self, broker: NodeId) -> Option<i64> {
        self.register_offsets.get(&broker).copied()
    }

    /// Returns a topic whose name collides with `name`, meaning that they differ only in `.` and
    /// `_`.
    pub(crate) fn colliding_topic(&self, name: &str) -> Option<&StrBytes> {
        self.collisions.get(&topic_name::collision_key(name)?)?.first()
    }

    /// Returns a resource's dynamic configs, in the form that the config tables accept.
    pub(crate) fn configs(&self, resource: &ConfigResource) -> SortedMap<String, String> {
        let Some(keys) = self.image.configs.get(resource) else { return SortedMap::new() };
        keys.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect()
    }

    /// Whether `unclean.leader.election.enable` is true for a topic.
    pub(crate) fn unclean_election_enabled(&self, topic: &StrBytes) -> bool {
        let own = self.configs(&ConfigResource::topic(topic.clone()));
        self.config.topic(&own).get(topic::UNCLEAN_LEADER_ELECTION_ENABLE)
    }

    pub(crate) fn partition_rules(&self) -> PartitionChangeRules {
        PartitionChangeRules { elr_enabled: self.image.features.elr_enabled(), legacy: self.legacy }
    }

    /// Returns the smaller of a topic's `min.insync.replicas` and its replica count.
    pub(crate) fn effective_min_isr(&self, topic_id: Uuid) -> usize {
        let Some(topic) = self.image.topics.by_id(topic_id) else { return 1 };
        let own = self.configs(&ConfigResource::topic(topic.name.clone()));
        let configured = self.config.topic(&own).get(topic::MIN_INSYNC_REPLICAS);
        let replicas = topic.partitions.first().map_or(1, |partition| partition.replicas.len());
        usize::try_from(configured).unwrap_or(1).min(replicas)
    }

    /// Rejects a request from an unregistered broker, or with a stale broker epoch.
    pub(crate) fn check_broker_epoch(&self, broker: NodeId, epoch: i64) -> Result<(), Rejection> {
        match self.image.cluster.epoch(broker) {
            None => Err(Rejection::from_message(
                ErrorCode::StaleBrokerEpoch,
                format!("No broker registration found for broker id {broker}"),
            )),
            Some(expected) if expected != epoch => Err(Rejection::from_message(
                ErrorCode::StaleBrokerEpoch,
                format!("Expected broker epoch {expected}, but got broker epoch {epoch}"),
            )),
            Some(_) => Ok(()),
        }
    }
}

/// Decodes the records of a batch, with their offsets.
fn decode(batch: &RecordBatch) -> Result<Vec<(i64, MetadataRecord)>, MetadataError> {
    let malformed = |error: &dyn std::fmt::Display| MetadataError::Malformed(error.to_string());
    let records = batch.records(MAX_BATCH_BYTES).map_err(|error| malformed(&error))?;
    let mut out = Vec::new();
    for record in &records {
        let record = record.map_err(|error| malformed(&error))?;
        let offset = batch.header.base_offset + i64::from(record.offset_delta);
        let value = record.value.ok_or_else(|| malformed(&"a record without a value"))?;
        // The record's strings outlive the batch, and a slice would keep its buffer in memory.
        let value = Bytes::copy_from_slice(value);
        out.push((offset, MetadataRecord::decode(&value).map_err(|error| malformed(&error))?.0));
    }
    Ok(out)
}
