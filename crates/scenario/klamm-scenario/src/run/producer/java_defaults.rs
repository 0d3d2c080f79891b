//! The backoff, metadata cache and limit of in-flight requests of a producer with `java-defaults`.

use std::time::Duration;

use klamm_common::{NodeId, Timestamp, TopicPartition};
use klamm_sorted::SortedMap;
use klamm_wire::{ErrorCode, Response, Uuid};

use super::{Producer, State};
use crate::run::requests;
use crate::run::step_error::StepError;

/// `retry.backoff.max.ms`
const MAX_BACKOFF: Duration = Duration::from_secs(1);
/// `metadata.max.age.ms`
const METADATA_MAX_AGE: Duration = Duration::from_secs(300);
/// `max.in.flight.requests.per.connection`. A broker detects duplicates of only this many batches.
const MAX_IN_FLIGHT: usize = 5;

/// The leaders that a producer knows. It stays empty without `java-defaults`.
#[derive(Debug, Clone, Default)]
pub(super) struct LeaderCache {
    partitions: SortedMap<TopicPartition, CachedLeader>,
    /// The number of Metadata responses so far.
    updates: usize,
}

#[derive(Debug, Clone)]
struct CachedLeader {
    /// The leader, or the error that the metadata has instead.
    leader: Result<NodeId, StepError>,
    topic_id: Uuid,
    epoch: i32,
    expires_at: Timestamp,
}

impl LeaderCache {
    /// Returns a partition's leader, or `None` if the metadata must be refreshed.
    pub(super) fn get(&self, partition: &TopicPartition, now: Timestamp) -> Option<NodeId> {
        let cached = self.partitions.get(partition).filter(|cached| now < cached.expires_at)?;
        cached.leader.as_ref().ok().copied()
    }

    /// Applies a Metadata response and returns the leader. Ignores a leader epoch that is older
    /// than the known one (`Metadata.updateLatestMetadata`).
    pub(super) fn update(
        &mut self,
        to: &TopicPartition,
        response: &Response,
        now: Timestamp,
    ) -> Result<NodeId, StepError> {
        self.updates += 1;
        let leader = requests::leader(response, to.partition);
        let Some((topic_id, epoch)) = requests::topic_id_and_leader_epoch(response, to.partition) else {
            return leader;
        };
        if let Some(cached) = self.partitions.get(to)
            && cached.topic_id == topic_id
            && epoch < cached.epoch
        {
            return cached.leader.clone();
        }
        let expires_at = now + METADATA_MAX_AGE;
        self.partitions
            .insert(to.clone(), CachedLeader { leader: leader.clone(), topic_id, epoch, expires_at });
        leader
    }

    /// Requests a refresh, unless the error shows that the request has reached a leader.
    pub(super) fn on_error(&mut self, error: &StepError) {
        let of_leader = [
            ErrorCode::NotEnoughReplicas,
            ErrorCode::NotEnoughReplicasAfterAppend,
            ErrorCode::OutOfOrderSequenceNumber,
        ];
        if !error.is_one_of(&of_leader) {
            self.expire();
        }
    }

    /// Requests a refresh before the next Produce request.
    pub(super) fn expire(&mut self) {
        for cached in self.partitions.values_mut() {
            cached.expires_at = Timestamp::ZERO;
        }
    }

    /// Moves another broker to the front for each refresh, because one may have stale metadata.
    pub(super) fn rotate(&self, brokers: &mut [NodeId]) {
        brokers.rotate_left(self.updates.checked_rem(brokers.len()).unwrap_or(0));
    }
}

impl Producer {
    /// Returns the delay before a batch's next retry (KIP-580, without jitter).
    pub(super) fn backoff(&self, at: usize) -> Duration {
        if !self.spec.java_defaults {
            return self.spec.retry_backoff;
        }
        let factor = 2_u32.saturating_pow(self.batches[at].retries);
        self.spec.retry_backoff.saturating_mul(factor).min(MAX_BACKOFF)
    }

    /// Returns `true` if too many earlier batches are in flight. Batches that already have a
    /// sequence are retried one at a time (`RecordAccumulator.shouldStopDrainBatchesForPartition`).
    pub(super) fn exceeds_in_flight_limit(&self, at: usize) -> bool {
        let limit = if self.batches[at].sequence.is_some() { 1 } else { MAX_IN_FLIGHT };
        self.spec.java_defaults && self.pending_before(at) >= limit
    }

    /// Returns `true` if the retry of an earlier batch can fill the gap before a batch's sequence,
    /// so that the epoch must stay (`TransactionManager.canRetry`).
    pub(super) fn may_fill_gap(&self, at: usize) -> bool {
        self.spec.java_defaults && self.pending_before(at) > 0
    }

    /// Counts the earlier batches of a batch's partition that have no result yet.
    fn pending_before(&self, at: usize) -> usize {
        let of_partition = self.batches.range(..at).filter(|earlier| earlier.to == self.batches[at].to);
        of_partition.filter(|earlier| !matches!(earlier.state, State::Done(_))).count()
    }
}
