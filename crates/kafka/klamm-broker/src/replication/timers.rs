//! The replica manager's timers and in-flight requests.

use klamm_common::{NodeId, TopicPartition};

/// The timers of the replica manager.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timer {
    /// Retry ISR change proposals after a failure.
    AlterPartitionRetry,
    /// Check for lagging followers.
    ShrinkIsrs,
    /// Copy the next chunk of the replicas that are moving to another log directory.
    MoveReplicas,
    /// Remove the files of deleted logs.
    RemoveDeletedLogs,
    /// The backoff from an unreachable leader has ended.
    FetcherBackoff(NodeId),
    /// The delay of partitions that got an error from this leader has ended.
    PartitionDelay(NodeId),
}

/// The kind of an in-flight request to another node.
#[derive(Debug, Clone)]
pub(crate) enum Call {
    /// A fetch from a partition leader.
    FollowerFetch { leader: NodeId },
    /// A ListOffsets request to the leader, after `OFFSET_OUT_OF_RANGE`.
    FollowerOffset {
        leader: NodeId,
        partition: TopicPartition,
        /// The requested timestamp: -1 for the latest offset, -2 for the earliest.
        timestamp: i64,
    },
    /// ISR change proposals.
    AlterPartition,
}
