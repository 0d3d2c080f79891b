//! A share group's progress in its partitions, for inspecting a cluster.

use klamm_common::TopicPartition;
use klamm_wire::{StrBytes, Uuid};

use super::ShareCoordinator;
use super::state::UNINITIALIZED_START_OFFSET;

/// The persisted progress of a share group in one partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ShareProgress {
    /// The leader epoch of the partition of `__share_group_state` that stores it.
    pub coordinator_epoch: i32,
    /// The share-partition start offset.
    pub start_offset: i64,
    delivery_complete_count: i32,
}

impl ShareProgress {
    /// Returns the lag as `DescribeShareGroupOffsets` reports it, if it can be computed.
    pub fn lag(&self, end_offset: i64) -> Option<i64> {
        let is_known = has_computable_lag(self.start_offset, self.delivery_complete_count);
        is_known.then(|| lag(self.start_offset, self.delivery_complete_count, end_offset))
    }
}

/// Returns `true` if both inputs of the lag are known (`shouldComputeSharePartitionLag`).
pub(crate) const fn has_computable_lag(start_offset: i64, delivery_complete_count: i32) -> bool {
    start_offset != UNINITIALIZED_START_OFFSET && delivery_complete_count != -1
}

/// Returns the number of offsets whose delivery is not complete (KIP-1226).
pub(crate) fn lag(start_offset: i64, delivery_complete_count: i32, end_offset: i64) -> i64 {
    end_offset.wrapping_sub(start_offset).wrapping_sub(delivery_complete_count.into())
}

impl ShareCoordinator {
    /// Returns a group's progress in the partitions that this broker coordinates and that have a
    /// start offset. `name` resolves topic ids to names.
    pub fn progress(
        &self,
        group: &StrBytes,
        name: impl Fn(Uuid) -> Option<StrBytes>,
    ) -> Vec<(TopicPartition, ShareProgress)> {
        let mut partitions = Vec::new();
        for owned in self.shards.iter().filter(|owned| owned.log.is_serving()) {
            for (key, entry) in &owned.state.entries {
                if key.group == *group
                    && entry.state.start_offset != UNINITIALIZED_START_OFFSET
                    && let Some(topic) = name(key.topic_id)
                {
                    let progress = ShareProgress {
                        coordinator_epoch: owned.log.epoch(),
                        start_offset: entry.state.start_offset,
                        delivery_complete_count: entry.state.delivery_complete_count,
                    };
                    partitions.push((TopicPartition::new(topic, key.partition), progress));
                }
            }
        }
        partitions
    }
}
