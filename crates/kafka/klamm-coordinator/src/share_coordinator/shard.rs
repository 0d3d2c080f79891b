//! The share-partition state of one partition of `__share_group_state`, built from its records
//! (`ShareCoordinatorShard`).
//!
//! The state changes only by replaying records, both while loading and after an append. This module
//! has no access to the log or to pending requests.

use klamm_sorted::SortedMap;

use super::config::ShareCoordinatorConfig;
use super::key::SharePartitionKey;
use super::records::{Change, Record};
use super::state::{ShareState, UNINITIALIZED_START_OFFSET, combine};

/// The share-partitions of one partition of `__share_group_state`.
#[derive(Debug, Clone, Default)]
pub(crate) struct Shard {
    pub(super) entries: SortedMap<SharePartitionKey, Entry>,
    /// The offset of the last tombstone. If there are no entries, all earlier records are
    /// redundant.
    tombstone_at: Option<i64>,
}

/// The state of one share-partition, and the epochs that fence changes to it.
#[derive(Debug, Clone, Default)]
pub(super) struct Entry {
    pub(super) state: ShareState,
    /// The highest leader epoch seen.
    pub(super) leader_epoch: i32,
    /// The highest state epoch seen in a snapshot.
    pub(super) state_epoch: Option<i32>,
    /// The number of updates since the counter was last reset by a snapshot.
    pub(super) updates: i32,
    /// The offset of the last snapshot.
    snapshot_at: i64,
}

impl Shard {
    /// Whether the shard has no state, so that periodic tasks have no work.
    pub(super) fn is_empty(&self) -> bool {
        self.entries.is_empty() && self.tombstone_at.is_none()
    }

    /// Applies a record to the shard's state.
    pub(super) fn replay(
        &mut self,
        config: &ShareCoordinatorConfig,
        offset: i64,
        Record { key, change }: Record,
    ) {
        match change {
            Change::Snapshot(state) => {
                let entry = self.entries.entry(key).or_default();
                entry.leader_epoch = entry.leader_epoch.max(state.leader_epoch);
                entry.state_epoch = entry.state_epoch.max(Some(state.state_epoch));
                entry.state = state;
                entry.snapshot_at = offset;
                if entry.updates >= config.updates_per_snapshot {
                    entry.updates = 0;
                }
            }
            Change::Update(update) => {
                let entry = self.entries.entry(key).or_insert_with(|| Entry {
                    state: ShareState { batches: Vec::new(), ..update.clone() },
                    snapshot_at: offset,
                    ..Entry::default()
                });
                entry.leader_epoch = entry.leader_epoch.max(update.leader_epoch);
                entry.updates = entry.updates.saturating_add(1);
                let state = &mut entry.state;
                if update.start_offset != UNINITIALIZED_START_OFFSET {
                    state.start_offset = update.start_offset;
                }
                if update.leader_epoch != -1 {
                    state.leader_epoch = update.leader_epoch;
                }
                state.delivery_complete_count = update.delivery_complete_count;
                state.batches = combine(&state.batches, &update.batches, state.start_offset);
            }
            Change::Tombstone => {
                self.entries.remove(&key);
                self.tombstone_at = Some(offset);
            }
        }
    }

    /// Returns the offset below which all records are redundant (`ShareCoordinatorOffsetsManager`).
    pub(crate) fn redundant_below(&self) -> Option<i64> {
        let oldest = self.entries.values().map(|entry| entry.snapshot_at).min();
        oldest.or(self.tombstone_at).filter(|offset| *offset > 0)
    }
}
