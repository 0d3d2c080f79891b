//! A batch that is queued or in flight (`ProducerBatch`).

use std::sync::Arc;

use klamm_common::{NodeId, Timestamp, TopicPartition};
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::{ProduceRequest, TopicName};
use klamm_wire::record::builder::BatchBuilder;
use klamm_wire::{Request, Uuid};

use crate::scripted::op::{NewRecord, OpId};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct ProducerIdAndEpoch {
    pub(super) id: i64,
    pub(super) epoch: i16,
}

#[derive(Debug, Clone)]
pub(super) struct Batch {
    pub(super) op: OpId,
    pub(super) records: Arc<[NewRecord]>,
    /// The wall-clock time at submission, used for records without a timestamp.
    pub(super) wall: i64,
    /// The broker that the batch is explicitly addressed to.
    pub(super) to: Option<NodeId>,
    /// The time of submission, and the time at which the partition was found in the metadata.
    /// `delivery.timeout.ms` counts from the latter.
    pub(super) submitted_at: Timestamp,
    pub(super) created_at: Option<Timestamp>,
    pub(super) attempts: u32,
    pub(super) last_attempt_at: Timestamp,
    /// The end of the randomized backoff after the last failed attempt.
    pub(super) not_before: Timestamp,
    /// Whether the batch was sent and then re-enqueued.
    pub(super) in_retry: bool,
    /// The producer id, epoch and base sequence, once an idempotent producer has sent the batch.
    pub(super) sequence: Option<(ProducerIdAndEpoch, i32)>,
    /// Whether the sequence was reassigned after the batch was sent (`sequenceHasBeenReset`).
    pub(super) sequence_was_reset: bool,
    /// The latest leader epoch seen, and the attempt count at that time. Used to skip the backoff
    /// (KIP-951).
    pub(super) leader_epoch: i32,
    pub(super) attempts_at_leader_change: u32,
    /// Whether an unacknowledged attempt may have appended the batch.
    pub(super) maybe_appended: bool,
    /// Whether the operation has completed while the request is still in flight.
    pub(super) done: bool,
}

impl Batch {
    pub(super) fn len(&self) -> i32 {
        i32::try_from(self.records.len()).unwrap_or(i32::MAX)
    }

    pub(super) fn last_sequence(&self) -> Option<i32> {
        let (_, base) = self.sequence?;
        Some(increment(base, self.len() - 1))
    }

    /// Records the leader epoch from the metadata (`maybeUpdateLeaderEpoch`).
    pub(super) const fn maybe_update_leader_epoch(&mut self, epoch: i32) {
        if epoch > self.leader_epoch {
            self.leader_epoch = epoch;
            self.attempts_at_leader_change = self.attempts;
        }
    }

    /// Returns `true` if the leader changed since the last attempt, so the backoff can be skipped.
    pub(super) const fn has_new_leader(&self) -> bool {
        self.attempts > 0 && self.attempts == self.attempts_at_leader_change
    }

    /// Returns the first record's timestamp, in milliseconds.
    pub(super) fn timestamp(&self) -> i64 {
        self.records.first().and_then(|record| record.timestamp).unwrap_or(self.wall)
    }

    /// Builds the Produce request for the batch.
    pub(super) fn request(
        &self,
        partition: &TopicPartition,
        topic_id: Uuid,
        version: i16,
        acks: i16,
        timeout_ms: i32,
    ) -> Request {
        let mut builder = BatchBuilder::new();
        if let Some((ProducerIdAndEpoch { id, epoch }, sequence)) = self.sequence {
            builder = builder.producer(id, epoch, sequence);
        }
        for record in &*self.records {
            let timestamp = record.timestamp.unwrap_or(self.wall);
            builder.push(timestamp, record.key.as_deref(), record.value.as_deref(), &[]);
        }
        let records = builder.build().expect("uncompressed batches always build").to_bytes();
        let data =
            PartitionProduceData::default().with_index(partition.partition).with_records(Some(records));
        let topic = TopicProduceData::default().with_partition_data(vec![data]);
        let topic = if version >= 13 {
            topic.with_topic_id(topic_id)
        } else {
            topic.with_name(TopicName(partition.topic.clone()))
        };
        let request = ProduceRequest::default()
            .with_transactional_id(None)
            .with_acks(acks)
            .with_timeout_ms(timeout_ms)
            .with_topic_data(vec![topic]);
        Request::Produce(request)
    }
}

/// Adds `count` to `sequence`, wrapping from `i32::MAX` to 0
/// (`DefaultRecordBatch.incrementSequence`).
pub(super) const fn increment(sequence: i32, count: i32) -> i32 {
    ((sequence as i64 + count as i64) % (i32::MAX as i64 + 1)) as i32
}
