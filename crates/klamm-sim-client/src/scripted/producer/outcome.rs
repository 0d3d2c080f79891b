//! Handles Produce responses (`Sender.completeBatch`, `TransactionManager.canRetry`).

use klamm_common::NodeId;
use klamm_wire::messages::ResponseKind;
use klamm_wire::messages::produce_response::PartitionProduceResponse;
use klamm_wire::{ErrorCode, Response};

use super::sequences::Sequences;
use super::{InFlight, Producer, fail, succeed};
use crate::ctx::{ClientCtx, ClientResponse};
use crate::scripted::base::ClientBase;
use crate::scripted::error::ClientError;

/// The result of one send attempt, from a response, a disconnect or a timeout.
#[derive(Debug, Clone)]
struct Outcome {
    error: ErrorCode,
    /// The error to fail the operation with if the batch is not retried.
    client_error: ClientError,
    base_offset: i64,
    log_append_time: i64,
    log_start_offset: i64,
    /// The current leader and its epoch, if the broker returned a hint (KIP-951).
    leader: Option<(NodeId, i32)>,
}

impl Outcome {
    fn from_response(response: &ClientResponse) -> Self {
        let none = |error, client_error| Self {
            error,
            client_error,
            base_offset: -1,
            log_append_time: -1,
            log_start_offset: -1,
            leader: None,
        };
        match response {
            ClientResponse::Disconnected => none(ErrorCode::NetworkException, ClientError::Disconnected),
            ClientResponse::TimedOut => none(ErrorCode::RequestTimedOut, ClientError::RequestTimedOut),
            ClientResponse::Response(response) => match partition(response) {
                Some(partition) => {
                    let error =
                        ErrorCode::from_code(partition.error_code).unwrap_or(ErrorCode::UnknownServerError);
                    let leader = &partition.current_leader;
                    Self {
                        error,
                        client_error: ClientError::Broker(error),
                        base_offset: partition.base_offset,
                        log_append_time: partition.log_append_time_ms,
                        log_start_offset: partition.log_start_offset,
                        leader: (leader.leader_id.0 >= 0)
                            .then_some((NodeId(leader.leader_id.0), leader.leader_epoch)),
                    }
                }
                None => {
                    none(ErrorCode::UnknownServerError, ClientError::Broker(ErrorCode::UnknownServerError))
                }
            },
        }
    }

    /// Returns `true` if the batch may be in the log despite the error. This includes the errors of
    /// a leader that loses leadership while it waits for its followers: it has appended the batch,
    /// and they may have it too.
    const fn may_be_appended(&self) -> bool {
        matches!(
            self.error,
            ErrorCode::NetworkException
                | ErrorCode::RequestTimedOut
                | ErrorCode::NotEnoughReplicasAfterAppend
                | ErrorCode::UnknownServerError
                | ErrorCode::KafkaStorageError
                | ErrorCode::NotLeaderOrFollower
                | ErrorCode::FencedLeaderEpoch
                | ErrorCode::UnknownTopicOrPartition
        )
    }
}

fn partition(response: &Response) -> Option<&PartitionProduceResponse> {
    let Response::Other(response) = response else { return None };
    let ResponseKind::Produce(response) = &**response else { return None };
    response.responses.first()?.partition_responses.first()
}

impl Producer {
    /// Completes a batch, or re-enqueues it for a retry.
    pub(super) fn complete(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &mut ClientBase,
        in_flight: InFlight,
        response: &ClientResponse,
    ) {
        let InFlight { partition, mut batch, .. } = in_flight;
        let outcome = Outcome::from_response(response);
        let error = outcome.error;
        if matches!(error, ErrorCode::None | ErrorCode::DuplicateSequenceNumber) {
            self.acked(&partition, &batch, outcome.base_offset);
            if !batch.done {
                let base_offset = (outcome.base_offset >= 0).then_some(outcome.base_offset);
                succeed(ctx, &partition, &batch, self.spec.acks, base_offset, outcome.log_append_time);
            }
            return;
        }
        batch.maybe_appended |= outcome.may_be_appended();
        if is_invalid_metadata(error) {
            if let Some((leader, epoch)) = outcome.leader
                && matches!(error, ErrorCode::NotLeaderOrFollower | ErrorCode::FencedLeaderEpoch)
            {
                base.metadata.apply_leader_hint(&partition, leader, epoch);
            }
            base.metadata.request_update();
        }
        let expired = self.deadline(&batch) <= ctx.now;
        if batch.done {
            return;
        }
        if !expired && batch.attempts <= self.spec.retries && self.can_retry(&partition, &batch, &outcome) {
            batch.in_retry = true;
            batch.not_before = ctx.now + base.backoff.delay(ctx.rng, batch.attempts - 1);
            // Batches with a sequence are re-enqueued in sequence order, others at the front
            // (`RecordAccumulator.reenqueue`).
            if let Some(queue) = self.queues.get_mut(&partition) {
                let at = match batch.sequence {
                    Some((_, sequence)) => {
                        let before = |other: &super::Batch| other.sequence.is_some_and(|(_, s)| s < sequence);
                        queue.waiting.iter().take_while(|other| before(other)).count()
                    }
                    None => 0,
                };
                queue.waiting.insert(at, batch);
            }
            return;
        }
        fail(ctx, &partition, &batch, outcome.client_error.clone());
        if is_fatal(error) {
            self.transition_to_fatal_error(ctx, &outcome.client_error);
        } else if self.spec.idempotent {
            // After the last attempt it is unknown whether the sequence was accepted, so it must
            // not be reused.
            let exhausted = batch.attempts > self.spec.retries;
            if error == ErrorCode::UnknownProducerId {
                // The leader has no state for this producer and accepts a batch with sequence 0.
                if let Some(queue) = self.queues.get_mut(&partition) {
                    queue.sequences = Sequences::default();
                }
            } else if error == ErrorCode::OutOfOrderSequenceNumber || !exhausted {
                self.producer_id.request_bump(&partition);
            }
        }
    }

    fn acked(&mut self, partition: &klamm_common::TopicPartition, batch: &super::Batch, base_offset: i64) {
        if let Some(last_sequence) = batch.last_sequence()
            && let Some(queue) = self.queues.get_mut(partition)
        {
            let last_offset = if base_offset < 0 { -1 } else { base_offset + i64::from(batch.len()) - 1 };
            queue.sequences.acked(last_sequence, last_offset);
        }
    }

    /// Returns `true` if the error allows a retry.
    fn can_retry(
        &mut self,
        partition: &klamm_common::TopicPartition,
        batch: &super::Batch,
        outcome: &Outcome,
    ) -> bool {
        let Some((_, sequence)) = batch.sequence else { return outcome.error.is_retriable() };
        let Some(sequences) = self.queues.get(partition).map(|queue| queue.sequences) else { return false };
        match outcome.error {
            ErrorCode::UnknownProducerId => {
                // The broker lost the producer's state. Bump the epoch, unless this batch's
                // sequence was already reset.
                if outcome.log_start_offset != -1 && !batch.sequence_was_reset {
                    self.producer_id.request_bump(partition);
                }
                true
            }
            ErrorCode::OutOfOrderSequenceNumber => {
                let resolved = sequences.unresolved.is_none();
                let earlier_failed = batch.sequence_was_reset || !sequences.is_next(sequence);
                // If the next expected batch is out of order, there is a gap. Only an epoch bump
                // recovers from it.
                if (resolved && !earlier_failed) || sequences.is_next_after_unresolved(sequence) {
                    self.producer_id.request_bump(partition);
                }
                true
            }
            error => error.is_retriable(),
        }
    }
}

/// Returns `true` for errors that indicate stale metadata (`InvalidMetadataException`).
const fn is_invalid_metadata(error: ErrorCode) -> bool {
    matches!(
        error,
        ErrorCode::NetworkException
            | ErrorCode::NotLeaderOrFollower
            | ErrorCode::LeaderNotAvailable
            | ErrorCode::UnknownTopicOrPartition
            | ErrorCode::KafkaStorageError
            | ErrorCode::ReplicaNotAvailable
            | ErrorCode::FencedLeaderEpoch
            | ErrorCode::UnknownTopicId
            | ErrorCode::InconsistentTopicId
            | ErrorCode::ListenerNotFound
    )
}

/// Returns `true` for errors that are fatal to an idempotent producer
/// (`TransactionManager.maybeTransitionToErrorState`).
const fn is_fatal(error: ErrorCode) -> bool {
    matches!(
        error,
        ErrorCode::ClusterAuthorizationFailed
            | ErrorCode::ProducerFenced
            | ErrorCode::UnsupportedVersion
            | ErrorCode::InvalidProducerIdMapping
    )
}
