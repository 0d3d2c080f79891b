//! A batch that is queued or in flight (`ProducerBatch`).

use std::sync::Arc;

use klamm_common::{NodeId, Timestamp, TopicPartition};
use klamm_wire::{Request, Uuid};

use crate::rules::ProducerIdAndEpoch;
use crate::rules::produce::Produce;
use crate::scripted::op::{NewRecord, OpId};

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
        let produce = Produce {
            topic_id: (version >= 13).then_some(topic_id),
            timeout_ms,
            sequence: self.sequence,
            ..Produce::new(partition.clone(), acks)
        };
        produce.request(|builder| {
            for record in &*self.records {
                let timestamp = record.timestamp.unwrap_or(self.wall);
                builder.push(timestamp, record.key.as_deref(), record.value.as_deref(), &[]);
            }
        })
    }
}
