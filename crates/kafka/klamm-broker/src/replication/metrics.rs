//! Per-replica counters (`BrokerTopicMetrics`, and the meters of `ReplicaManager`).
//!
//! The counters are stored in each replica, so updating them needs no lookup. A topic's counters
//! are the sum of its replicas'.

use std::ops::AddAssign;

use klamm_common::NodeId;
use klamm_sorted::SortedMap;
use klamm_wire::{ErrorCode, Uuid};

use super::partition::Partition;
use super::partition::proposal::{IsrProposal, IsrState};

/// The number of topics with removed replicas to track before those with no remaining replica are
/// pruned.
const MAX_RETAINED_TOPICS: usize = 64;

/// The counters of a replica, a topic or a whole broker, since the broker started.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct TopicMetrics {
    /// Records appended as leader.
    pub messages_in: u64,
    /// Bytes appended as leader, as received.
    pub bytes_in: u64,
    /// Record bytes sent to consumers.
    pub bytes_out: u64,
    /// Bytes of batches rejected as too large.
    pub bytes_rejected: u64,
    /// Append attempts by clients and coordinators.
    pub produce_requests: u64,
    /// Appends that failed with an error that Kafka treats as unexpected.
    pub failed_produce_requests: u64,
    /// Fetches by consumers and followers.
    pub fetch_requests: u64,
    /// Fetches that failed with an error that Kafka treats as unexpected.
    pub failed_fetch_requests: u64,
    /// Bytes appended as follower.
    pub replication_bytes_in: u64,
    /// Bytes sent to followers.
    pub replication_bytes_out: u64,
    /// ISR expansions.
    pub isr_expands: u64,
    /// ISR shrinks.
    pub isr_shrinks: u64,
    /// ISR change proposals that the controller rejected.
    pub failed_isr_updates: u64,
}

impl AddAssign for TopicMetrics {
    fn add_assign(&mut self, other: Self) {
        self.messages_in += other.messages_in;
        self.bytes_in += other.bytes_in;
        self.bytes_out += other.bytes_out;
        self.bytes_rejected += other.bytes_rejected;
        self.produce_requests += other.produce_requests;
        self.failed_produce_requests += other.failed_produce_requests;
        self.fetch_requests += other.fetch_requests;
        self.failed_fetch_requests += other.failed_fetch_requests;
        self.replication_bytes_in += other.replication_bytes_in;
        self.replication_bytes_out += other.replication_bytes_out;
        self.isr_expands += other.isr_expands;
        self.isr_shrinks += other.isr_shrinks;
        self.failed_isr_updates += other.failed_isr_updates;
    }
}

impl TopicMetrics {
    /// Records an append attempt of `bytes` bytes. `outcome` is the number of records or the error.
    pub(crate) fn record_append(&mut self, bytes: usize, outcome: Result<i64, ErrorCode>) {
        let bytes = bytes as u64;
        self.produce_requests += 1;
        match outcome {
            Ok(records) => {
                self.bytes_in += bytes;
                self.messages_in += records.unsigned_abs();
            }
            Err(error) => {
                self.failed_produce_requests += u64::from(is_unexpected_append_error(error));
                if error == ErrorCode::MessageTooLarge {
                    self.bytes_rejected += bytes;
                }
            }
        }
    }

    /// Records an ISR expansion or shrink if the committed ISR matches the pending proposal.
    pub(crate) fn record_isr_change(&mut self, proposed: &IsrState, isr: &[NodeId]) {
        let is_same = |sent: &IsrProposal| sent.isr.iter().map(|(id, _)| id).eq(isr);
        match proposed {
            IsrState::PendingExpand { sent, .. } if is_same(sent) => self.isr_expands += 1,
            IsrState::PendingShrink { sent } if is_same(sent) => self.isr_shrinks += 1,
            _ => {}
        }
    }

    /// Records a failed read.
    pub(crate) fn record_failed_fetch(&mut self, error: ErrorCode) {
        let expected = matches!(
            error,
            ErrorCode::UnknownTopicOrPartition
                | ErrorCode::NotLeaderOrFollower
                | ErrorCode::UnknownLeaderEpoch
                | ErrorCode::FencedLeaderEpoch
                | ErrorCode::ReplicaNotAvailable
                | ErrorCode::KafkaStorageError
                | ErrorCode::InconsistentTopicId
                | ErrorCode::OffsetOutOfRange
        );
        self.failed_fetch_requests += u64::from(!expected);
    }

    /// Records the bytes sent in a fetch response.
    pub(crate) const fn record_bytes_out(&mut self, bytes: usize, to_follower: bool) {
        let count = if to_follower { &mut self.replication_bytes_out } else { &mut self.bytes_out };
        *count += bytes as u64;
    }
}

/// Whether Kafka's `ReplicaManager.appendToLocalLog` treats this error as unexpected.
pub(crate) const fn is_unexpected_append_error(code: ErrorCode) -> bool {
    !matches!(
        code,
        ErrorCode::UnknownTopicOrPartition
            | ErrorCode::NotLeaderOrFollower
            | ErrorCode::MessageTooLarge
            | ErrorCode::RecordListTooLarge
            | ErrorCode::CorruptMessage
            | ErrorCode::KafkaStorageError
            | ErrorCode::UnknownTopicId
    )
}

/// Counters that belong to no current replica.
#[derive(Debug, Clone, Default)]
pub(crate) struct RemovedReplicaMetrics {
    /// The counters of removed replicas, by topic.
    by_topic: SortedMap<Uuid, TopicMetrics>,
    /// The counters of topics with no remaining replica, and of requests for partitions that were
    /// never hosted.
    pub(crate) other: TopicMetrics,
}

impl RemovedReplicaMetrics {
    /// Retains the counters of a removed replica. `hosted_topics` returns the sorted IDs of the
    /// topics that still have a replica here.
    pub(crate) fn add_replica(&mut self, partition: &Partition, hosted_topics: impl FnOnce() -> Vec<Uuid>) {
        *self.by_topic.entry(partition.topic_id).or_default() += partition.metrics;
        if self.by_topic.len() > MAX_RETAINED_TOPICS {
            let hosted = hosted_topics();
            let other = &mut self.other;
            self.by_topic.retain(|id, counts| {
                let stays = hosted.binary_search(id).is_ok();
                if !stays {
                    *other += *counts;
                }
                stays
            });
        }
    }

    /// Returns the counters of a topic's removed replicas.
    pub(crate) fn for_topic(&self, topic: Uuid) -> TopicMetrics {
        self.by_topic.get(&topic).copied().unwrap_or_default()
    }

    /// Returns the sum of all counters.
    pub(crate) fn sum(&self) -> TopicMetrics {
        let mut sum = self.other;
        self.by_topic.values().for_each(|counts| sum += *counts);
        sum
    }
}
