//! The facts that keep a wait from succeeding.

use std::ops::Range;

use klamm_common::TopicPartition;
use klamm_sorted::SortedSet;
use klamm_wire::StrBytes;

use crate::Attribution;

/// A fact that keeps a wait from succeeding.
pub enum Blocker {
    NoTopic(String),
    NoLeader(TopicPartition),
    StaleHighWatermark(TopicPartition),
    Unreadable(TopicPartition),
    /// The number of committed records. It is partial if some partitions cannot be read.
    RecordCount {
        total: usize,
        is_partial: bool,
    },
    Uncommitted {
        partition: TopicPartition,
        offsets: Range<i64>,
    },
    NoGroup(StrBytes),
    NoCoordinator(StrBytes),
    NoMembers(StrBytes),
    Rebalancing(StrBytes),
    NotSubscribed {
        subscribed: SortedSet<StrBytes>,
    },
    Unassigned(TopicPartition),
    NotConsuming {
        partition: TopicPartition,
        member: StrBytes,
        client_id: StrBytes,
        attribution: Attribution,
    },
    /// None of the group's topics exists.
    NoPartitions {
        subscribed: SortedSet<StrBytes>,
    },
    Lag {
        partition: TopicPartition,
        committed: Option<i64>,
        records: usize,
    },
    CommittedPastEnd {
        partition: TopicPartition,
        committed: i64,
        log_end: i64,
    },
    /// Records above the high watermark, the last of which is acknowledged.
    Unreplicated {
        partition: TopicPartition,
        records: usize,
    },
    Committing {
        partition: TopicPartition,
        transactional_id: StrBytes,
    },
}
