//! The partitions that a connection fetches, including those of its fetch session (KIP-227).

use klamm_common::TopicPartition;
use klamm_wire::Uuid;
use klamm_wire::messages::FetchRequest;
use klamm_world::World;
use rustc_hash::FxHashMap;

use super::{Sequence, Topic};

/// A connection's fetches of one partition.
#[derive(Debug, Clone, Copy)]
pub(super) struct PartitionFetches {
    pub(super) first: Sequence,
    pub(super) last: Sequence,
    /// The offset of the last fetch.
    pub(super) offset: i64,
    /// Whether an incremental fetch has removed the partition from the session.
    is_forgotten: bool,
}

/// The fetches of one connection.
#[derive(Debug, Default)]
pub(super) struct Fetches {
    /// By topic id and partition index.
    partitions: FxHashMap<(Uuid, i32), PartitionFetches>,
    last_full_fetch: Sequence,
    last_fetch: Sequence,
}

impl Fetches {
    pub(super) fn on_request(&mut self, world: &World, request: &FetchRequest, now: Sequence) {
        let is_from_replica = request.replica_id.0 >= 0 || request.replica_state.replica_id.0 >= 0;
        if is_from_replica {
            return;
        }
        let is_incremental = request.session_id != 0 && request.session_epoch > 0;
        if !is_incremental {
            self.last_full_fetch = now;
        }
        for forgotten in &request.forgotten_topics_data {
            let Some(topic) = Topic::find(world, &forgotten.topic, forgotten.topic_id) else { continue };
            for &index in &forgotten.partitions {
                if let Some(fetches) = self.get(topic.id, index) {
                    self.partitions
                        .insert((topic.id, index), PartitionFetches { is_forgotten: true, ..fetches });
                }
            }
        }
        for requested in &request.topics {
            let Some(topic) = Topic::find(world, &requested.topic, requested.topic_id) else { continue };
            for partition in requested.partitions.iter().filter(|partition| topic.has(partition.partition)) {
                let new = PartitionFetches {
                    first: now,
                    last: now,
                    offset: partition.fetch_offset,
                    is_forgotten: false,
                };
                let fetches = self.partitions.entry((topic.id, partition.partition)).or_insert(new);
                *fetches = PartitionFetches { first: fetches.first, ..new };
            }
        }
        self.last_fetch = now;
    }

    /// Returns the fetches of a partition, if there were any.
    pub(super) fn get(&self, topic_id: Uuid, partition: i32) -> Option<PartitionFetches> {
        let mut fetches = *self.partitions.get(&(topic_id, partition))?;
        // An incremental fetch omits the partitions whose offsets have not changed.
        let is_in_session = !fetches.is_forgotten && fetches.last >= self.last_full_fetch;
        if is_in_session {
            fetches.last = self.last_fetch;
        }
        Some(fetches)
    }

    /// Returns the first fetch of a partition of the topic that now has this name.
    pub(super) fn first(&self, world: &World, partition: &TopicPartition) -> Option<Sequence> {
        let topic = Topic::find(world, &partition.topic, Uuid::nil())?;
        Some(self.get(topic.id, partition.partition)?.first)
    }
}
