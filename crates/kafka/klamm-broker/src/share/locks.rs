//! Lists the holders of a share partition's acquisition locks, for explanations.

use klamm_common::state::RecordState;
use klamm_common::{Timestamp, TopicPartition};
use klamm_coordinator::share_coordinator::key::SharePartitionKey;
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use super::manager::SharePartitionManager;
use crate::services::BrokerServices;

/// The in-flight records of a share partition that has reached its limit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShareLocks {
    /// `group.share.partition.max.record.locks`, or the group's own limit.
    pub limit: i32,
    /// The oldest record that is not complete. The limit counts from it.
    pub start_offset: i64,
    /// The first record that cannot be acquired.
    pub next_offset: i64,
    /// The number of records that each member has acquired.
    pub holders: SortedMap<StrBytes, i64>,
    /// The time at which the first acquisition lock expires.
    pub first_expiry: Option<Timestamp>,
}

impl SharePartitionManager {
    /// Returns the in-flight records of a share partition, if no member can acquire more.
    pub(crate) fn exhausted_locks(
        &self,
        services: &BrokerServices,
        group: &StrBytes,
        name: &TopicPartition,
    ) -> Option<ShareLocks> {
        let topic_id = services.image().topics.by_name(&name.topic)?.id;
        let key = SharePartitionKey { group: group.clone(), topic_id, partition: name.partition };
        // The check updates a cache.
        let mut partition = self.partitions.get(&key)?.partition.clone();
        let limits = self.config.limits(services.image(), group);
        if !partition.is_active() || partition.can_acquire(limits) {
            return None;
        }
        let mut holders: SortedMap<StrBytes, i64> = SortedMap::new();
        for (first, last, state) in partition.batches.values().flat_map(|batch| batch.runs()) {
            if state.state == RecordState::Acquired {
                *holders.entry(state.member.clone()).or_default() += last - first + 1;
            }
        }
        Some(ShareLocks {
            limit: limits.max_in_flight,
            start_offset: partition.start_offset,
            next_offset: partition.end_offset + 1,
            holders,
            first_expiry: partition.batches.values().filter_map(|batch| batch.first_lock_expiry()).min(),
        })
    }
}
