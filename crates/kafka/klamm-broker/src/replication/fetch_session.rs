//! Incremental fetch sessions (KIP-227): the partitions that a fetcher requested, and which of them
//! may have changed.
//!
//! Kafka iterates over every partition of a session on each fetch. Here a session keeps a queue of
//! dirty partitions (new data, a changed high watermark, an error, a changed request) and reads
//! only those, so a fetch over thousands of idle partitions is cheap. The response has the same
//! contents and order.

mod cache;

use klamm_log::FetchIsolation;
use klamm_wire::{ErrorCode, FetchPartition, StrBytes};
use rustc_hash::FxHashMap;
use smallvec::SmallVec;

pub(crate) use self::cache::FetchSessionCache;
use crate::replication::partition::Slot;
use crate::replication::partition::fetch::{PartitionFetch, PartitionRef};
use crate::replication::purgatory::OpId;
use crate::replication::purgatory::fetch::FetchItem;

/// No session (`FetchMetadata.INVALID_SESSION_ID`).
pub(crate) const INVALID_SESSION_ID: i32 = 0;
/// The epoch of the initial full fetch.
pub(crate) const INITIAL_EPOCH: i32 = 0;
/// The epoch of a sessionless fetch, or of one that closes the session.
pub(crate) const FINAL_EPOCH: i32 = -1;

/// Returns the epoch that follows `epoch`, in a fetch session or a share session
/// (`FetchMetadata.nextEpoch`, `ShareRequestMetadata.nextEpoch`).
pub(crate) const fn next_epoch(epoch: i32) -> i32 {
    if epoch < 0 {
        FINAL_EPOCH
    } else if epoch == i32::MAX {
        1
    } else {
        epoch + 1
    }
}

/// One partition of a session (`CachedPartition`).
#[derive(Debug, Clone)]
pub(crate) struct CachedPartition {
    pub(crate) target: PartitionRef,
    /// The fetcher's most recent request for this partition.
    pub(crate) fetch: PartitionFetch,
    /// The high watermark last sent to the fetcher.
    pub(crate) high_watermark: i64,
    /// The log start offset last sent to the fetcher.
    pub(crate) log_start_offset: i64,
    /// The slot of the local replica, if there is one.
    pub(crate) slot: Option<Slot>,
    /// Whether the replica will notify the session of its next change.
    pub(crate) subscribed: bool,
    /// See [`FetchItem::topic_name`].
    topic_name: Option<StrBytes>,
    /// See [`FetchItem::unknown`].
    unknown: bool,
    /// The partition's position in the session's read order, lowest first.
    order: u64,
    queued: bool,
    /// The session's fetch count when the partition's metrics were last updated.
    counted: u64,
}

impl CachedPartition {
    /// Returns the fetch item for this partition.
    pub(crate) fn item(&self) -> FetchItem {
        FetchItem {
            target: self.target.clone(),
            fetch: self.fetch,
            slot: self.slot,
            topic_name: self.topic_name.clone(),
            unknown: self.unknown,
        }
    }

    /// Caches how a fetch resolved the partition. Returns `true` if the replica's slot changed.
    pub(crate) fn update_resolved(&mut self, item: &FetchItem) -> bool {
        self.unknown = item.unknown;
        if self.topic_name.is_none() {
            self.topic_name.clone_from(&item.topic_name);
        }
        std::mem::replace(&mut self.slot, item.slot) != item.slot
    }

    /// Whether the result contains anything that the fetcher has not received yet
    /// (`CachedPartition.maybeUpdateResponseData`).
    pub(crate) fn must_respond(&self, data: &FetchPartition) -> bool {
        !data.records.is_empty()
            || self.high_watermark != data.high_watermark
            || self.log_start_offset != data.log_start_offset
            || data.preferred_read_replica.0 >= 0
            || data.error_code != ErrorCode::None
            || data.diverging_epoch.is_some()
    }

    /// Returns whether the result must be included in the response, and if so records it as sent.
    pub(crate) fn maybe_update_response_data(&mut self, data: &FetchPartition) -> bool {
        let is_new = self.must_respond(data);
        if is_new {
            self.record_sent(data);
        }
        is_new
    }

    /// Records the offsets sent in a result. After an error or a diverging epoch they are sent
    /// again, because the fetcher ignores the rest of such a result.
    pub(crate) const fn record_sent(&mut self, data: &FetchPartition) {
        self.log_start_offset = data.log_start_offset;
        let is_usable = matches!(data.error_code, ErrorCode::None) && data.diverging_epoch.is_none();
        self.high_watermark = if is_usable { data.high_watermark } else { -1 };
    }
}

/// A fetcher's session (`FetchSession`).
#[derive(Debug, Clone)]
pub(crate) struct FetchSession {
    pub(crate) id: i32,
    /// The cache shard that the session belongs to.
    shard: usize,
    /// Whether the session belongs to a follower.
    pub(crate) privileged: bool,
    /// Whether the session identifies topics by ID.
    pub(crate) uses_topic_ids: bool,
    /// The epoch that the next fetch must have.
    pub(crate) epoch: i32,
    /// The session's delayed fetch, if any.
    pub(crate) parked: Option<OpId>,
    /// The isolation level of the most recent fetch.
    isolation: Option<FetchIsolation>,
    /// The wall-clock time of the most recent fetch, in milliseconds.
    pub(crate) last_fetch_ms: i64,
    /// The number of fetches in this session. Each counts as a fetch of every partition, but is
    /// added to a partition's metrics only when the partition leaves the session; see
    /// [`FetchSession::uncounted`].
    pub(crate) fetches: u64,
    partitions: Vec<Option<CachedPartition>>,
    free: Vec<u32>,
    index: FxHashMap<PartitionRef, u32>,
    /// The indexes of the dirty partitions, in no particular order.
    queue: Vec<u32>,
    next_order: u64,
    created_ms: i64,
    last_used_ms: i64,
    cached_size: usize,
    /// The session's last entry in the eviction sets: its size, and whether it was old enough to be
    /// evicted by any session.
    eviction_entry: Option<(usize, bool)>,
}

impl FetchSession {
    /// Returns the number of partitions.
    pub(crate) fn len(&self) -> usize {
        self.index.len()
    }

    pub(crate) fn get(&self, index: u32) -> Option<&CachedPartition> {
        self.partitions.get(index as usize)?.as_ref()
    }

    pub(crate) fn get_mut(&mut self, index: u32) -> Option<&mut CachedPartition> {
        self.partitions.get_mut(index as usize)?.as_mut()
    }

    /// Returns the index of a partition in the session.
    pub(crate) fn index_of(&self, target: &PartitionRef) -> Option<u32> {
        self.index.get(target).copied()
    }

    /// Marks a partition as dirty.
    pub(crate) fn mark_dirty(&mut self, index: u32) {
        if let Some(Some(partition)) = self.partitions.get_mut(index as usize)
            && !partition.queued
        {
            partition.queued = true;
            self.queue.push(index);
        }
    }

    /// Marks all partitions as dirty.
    pub(crate) fn mark_all_dirty(&mut self) {
        for index in 0..self.partitions.len() as u32 {
            self.mark_dirty(index);
        }
    }

    /// Sets the fetcher's isolation level. A change marks all partitions as dirty.
    pub(crate) fn set_isolation(&mut self, isolation: FetchIsolation) {
        if self.isolation.replace(isolation).is_some_and(|before| before != isolation) {
            self.mark_all_dirty();
        }
    }

    /// Returns the dirty partitions with their indexes, in no particular order.
    pub(crate) fn dirty(&self) -> impl Iterator<Item = (u32, &CachedPartition)> {
        let partitions = self.queue.iter().filter_map(|index| Some((*index, self.get(*index)?)));
        partitions.filter(|(_, partition)| partition.queued)
    }

    /// Takes the dirty partitions, in the session's read order. The caller must mark those that
    /// remain dirty again.
    pub(crate) fn take_dirty(&mut self) -> Vec<(u32, FetchItem)> {
        let indexes = self.take_dirty_indexes().into_iter();
        indexes.filter_map(|index| Some((index, self.get(index)?.item()))).collect()
    }

    /// Like [`FetchSession::take_dirty`], but returns only the indexes.
    pub(crate) fn take_dirty_indexes(&mut self) -> SmallVec<u32, 4> {
        let mut taken = std::mem::take(&mut self.queue);
        taken.sort_unstable_by_key(|index| self.get(*index).map(|partition| partition.order));
        taken.retain(|index| {
            self.get_mut(*index).is_some_and(|partition| std::mem::take(&mut partition.queued))
        });
        let indexes = taken.drain(..).collect();
        // Reuse the allocation.
        self.queue = taken;
        indexes
    }

    /// Moves a partition that returned records to the end of the read order.
    pub(crate) fn move_to_end(&mut self, index: u32) {
        let order = self.next_order;
        if let Some(partition) = self.get_mut(index) {
            partition.order = order;
            self.next_order += 1;
        }
    }

    /// Adds a partition at the end or updates its request in place, and marks it as dirty. Returns
    /// its index.
    pub(crate) fn upsert(&mut self, target: PartitionRef, fetch: PartitionFetch) -> u32 {
        if let Some(index) = self.index.get(&target).copied() {
            if let Some(partition) = self.get_mut(index) {
                partition.fetch = fetch;
            }
            self.mark_dirty(index);
            return index;
        }
        let partition = CachedPartition {
            target: target.clone(),
            fetch,
            high_watermark: -1,
            log_start_offset: -1,
            slot: None,
            subscribed: false,
            topic_name: None,
            unknown: false,
            order: self.next_order,
            queued: false,
            counted: self.fetches,
        };
        self.next_order += 1;
        let index = match self.free.pop() {
            Some(index) => {
                self.partitions[index as usize] = Some(partition);
                index
            }
            None => {
                self.partitions.push(Some(partition));
                (self.partitions.len() - 1) as u32
            }
        };
        self.index.insert(target, index);
        self.mark_dirty(index);
        index
    }

    /// Returns the number of fetches not yet added to a partition's metrics.
    pub(crate) const fn uncounted(&self, partition: &CachedPartition) -> u64 {
        self.fetches - partition.counted
    }

    /// Returns the number of fetches not yet added to a partition's metrics, and marks them as
    /// counted.
    pub(crate) fn take_uncounted(&mut self, index: u32) -> u64 {
        let fetches = self.fetches;
        self.get_mut(index).map_or(0, |cached| fetches - std::mem::replace(&mut cached.counted, fetches))
    }

    /// Removes a partition. Returns its index and its replica's slot.
    pub(crate) fn forget(&mut self, target: &PartitionRef) -> Option<(u32, Option<Slot>)> {
        let index = self.index.remove(target)?;
        let partition = self.partitions.get_mut(index as usize)?.take()?;
        if partition.queued {
            self.queue.retain(|i| *i != index);
        }
        self.free.push(index);
        Some((index, partition.slot))
    }

    /// Returns all partitions with their indexes.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (u32, &CachedPartition)> {
        self.partitions.iter().enumerate().filter_map(|(i, p)| p.as_ref().map(|p| (i as u32, p)))
    }
}
