//! Trace events of share groups.

use std::fmt;

use klamm_wire::StrBytes;

use super::TraceKind;
use super::cause::ShareRecordCause;
use crate::ids::TopicPartition;

/// An event of the share coordinator, or of a partition leader that serves a share group.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ShareEvent {
    /// A partition leader loaded a share group's state for the partition.
    SharePartitionLoaded {
        /// The group.
        group: StrBytes,
        /// The partition.
        partition: TopicPartition,
        /// The share-partition start offset: the first record that the group has not finished
        /// processing.
        start_offset: i64,
    },
    /// A partition leader discarded its in-memory state of a share group for the partition.
    SharePartitionDropped {
        /// The group.
        group: StrBytes,
        /// The partition.
        partition: TopicPartition,
        /// The reason.
        cause: &'static str,
    },
    /// A member of a share group acquired records.
    ShareRecordsAcquired {
        /// The group.
        group: StrBytes,
        /// The member.
        member: StrBytes,
        /// The partition.
        partition: TopicPartition,
        /// The offset of the first record.
        first: i64,
        /// The offset of the last record, inclusive.
        last: i64,
        /// The delivery count, including this delivery.
        deliveries: i16,
    },
    /// A member of a share group renewed its acquisition lock on records.
    ShareRecordsRenewed {
        /// The group.
        group: StrBytes,
        /// The member.
        member: StrBytes,
        /// The partition.
        partition: TopicPartition,
        /// The offset of the first record.
        first: i64,
        /// The offset of the last record, inclusive.
        last: i64,
    },
    /// Records of a share group changed state because they were acknowledged or released, or their
    /// member lost them.
    ShareRecordsChanged {
        /// The group.
        group: StrBytes,
        /// The partition.
        partition: TopicPartition,
        /// The offset of the first record.
        first: i64,
        /// The offset of the last record, inclusive.
        last: i64,
        /// The new state: `AVAILABLE`, `ACKNOWLEDGED`, `ARCHIVING` or `ARCHIVED`.
        state: &'static str,
        /// The delivery count.
        deliveries: i16,
        /// The reason.
        cause: ShareRecordCause,
    },
    /// A coordinator loaded its partition of `__share_group_state`.
    ShareStateLoaded {
        /// The partition.
        partition: TopicPartition,
        /// The leader epoch of the partition.
        epoch: i32,
        /// The number of share-partitions loaded.
        share_partitions: usize,
    },
}

impl ShareEvent {
    /// Returns the partition that the event refers to, if any.
    pub const fn partition(&self) -> Option<&TopicPartition> {
        match self {
            Self::SharePartitionLoaded { partition, .. }
            | Self::SharePartitionDropped { partition, .. }
            | Self::ShareRecordsAcquired { partition, .. }
            | Self::ShareRecordsRenewed { partition, .. }
            | Self::ShareRecordsChanged { partition, .. }
            | Self::ShareStateLoaded { partition, .. } => Some(partition),
        }
    }
}

impl From<ShareEvent> for TraceKind {
    fn from(event: ShareEvent) -> Self {
        Self::Share(event)
    }
}

impl fmt::Display for ShareEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::SharePartitionLoaded { group, partition, start_offset } => {
                write!(f, "share group {group} {partition} loaded, starts at {start_offset}")
            }
            Self::SharePartitionDropped { group, partition, cause } => {
                write!(f, "share group {group} {partition} dropped: {cause}")
            }
            Self::ShareRecordsAcquired { group, member, partition, first, last, deliveries } => {
                write!(
                    f,
                    "share group {group} {partition} {first}-{last} acquired by {member}, delivery {deliveries}"
                )
            }
            Self::ShareRecordsRenewed { group, member, partition, first, last } => {
                write!(f, "share group {group} {partition} {first}-{last} renewed by {member}")
            }
            Self::ShareRecordsChanged { group, partition, first, last, state, deliveries, cause } => {
                write!(
                    f,
                    "share group {group} {partition} {first}-{last} {state} after {deliveries} deliveries: {cause}"
                )
            }
            Self::ShareStateLoaded { partition, epoch, share_partitions } => {
                write!(f, "{partition} loaded in epoch {epoch}: {share_partitions} share-partitions")
            }
        }
    }
}
