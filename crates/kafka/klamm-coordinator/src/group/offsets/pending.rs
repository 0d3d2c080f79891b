//! Offsets committed in open transactions (the pending transactional offsets of Kafka's
//! `OffsetMetadataManager`). They take effect when the commit marker is written.

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;

use super::store::OffsetAndMetadata;

/// A group id, topic and partition.
type OffsetKey = (StrBytes, StrBytes, i32);

/// An offset committed in an open transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PendingOffset {
    /// The log offset of the record.
    pub(crate) record_offset: i64,
    pub(crate) value: OffsetAndMetadata,
}

/// The offsets of all open transactions.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct PendingOffsets {
    by_producer: SortedMap<i64, SortedMap<OffsetKey, PendingOffset>>,
    /// The ids of the producers that have a pending offset for each key.
    producers_by_key: SortedMap<OffsetKey, SortedSet<i64>>,
}

impl PendingOffsets {
    /// Adds a pending offset, replacing the producer's previous one for the key.
    pub(crate) fn add(
        &mut self,
        producer_id: i64,
        key: OffsetKey,
        record_offset: i64,
        value: OffsetAndMetadata,
    ) {
        self.producers_by_key.entry(key.clone()).or_default().insert(producer_id);
        let producer_offsets = self.by_producer.entry(producer_id).or_default();
        producer_offsets.insert(key, PendingOffset { record_offset, value });
    }

    /// Removes and returns a producer's pending offsets when its transaction commits or aborts.
    pub(crate) fn take_transaction(&mut self, producer_id: i64) -> SortedMap<OffsetKey, PendingOffset> {
        let ended = self.by_producer.remove(&producer_id).unwrap_or_default();
        for key in ended.keys() {
            if let Some(producers) = self.producers_by_key.get_mut(key) {
                producers.remove(&producer_id);
                if producers.is_empty() {
                    self.producers_by_key.remove(key);
                }
            }
        }
        ended
    }

    /// Removes all pending offsets for a key, when its tombstone is replayed.
    pub(crate) fn remove(&mut self, group: &StrBytes, topic: &StrBytes, partition: i32) {
        if self.producers_by_key.is_empty() {
            return;
        }
        let key = (group.clone(), topic.clone(), partition);
        for producer_id in self.producers_by_key.remove(&key).into_iter().flatten() {
            if let Some(producer_offsets) = self.by_producer.get_mut(&producer_id) {
                producer_offsets.remove(&key);
                if producer_offsets.is_empty() {
                    self.by_producer.remove(&producer_id);
                }
            }
        }
    }

    /// Whether an open transaction has a pending offset for the key.
    pub(crate) fn contains(&self, group: &StrBytes, topic: &StrBytes, partition: i32) -> bool {
        !self.producers_by_key.is_empty()
            && self.producers_by_key.contains_key(&(group.clone(), topic.clone(), partition))
    }

    /// Returns the topics and partitions for which a group has pending offsets.
    pub(crate) fn of_group<'a>(
        &'a self,
        group: &'a StrBytes,
    ) -> impl Iterator<Item = (&'a StrBytes, i32)> + use<'a> {
        let from = (group.clone(), StrBytes::default(), i32::MIN);
        let keys = self.producers_by_key.range(from..).map(|(key, _)| key);
        keys.take_while(move |(g, ..)| g == group).map(|(_, topic, partition)| (topic, *partition))
    }

    /// Returns the producers that have a pending offset for the key.
    pub(crate) fn producers(&self, group: &StrBytes, topic: &StrBytes, partition: i32) -> SortedSet<i64> {
        self.producers_by_key.get(&(group.clone(), topic.clone(), partition)).cloned().unwrap_or_default()
    }

    /// Whether a group has pending offsets.
    pub(crate) fn has_group(&self, group: &StrBytes) -> bool {
        self.of_group(group).next().is_some()
    }

    /// Returns all pending offsets with their keys.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&OffsetKey, &PendingOffset)> {
        self.by_producer.values().flatten()
    }
}
