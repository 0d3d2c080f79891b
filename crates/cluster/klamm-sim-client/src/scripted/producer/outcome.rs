//! Handles Produce responses (`Sender.completeBatch`, `TransactionManager.canRetry`).

use klamm_common::NodeId;
use klamm_wire::ErrorCode;

use super::{InFlight, Producer, fail, succeed};
use crate::ctx::{ClientCtx, ClientResponse};
use crate::rules::{Sequences, errors, metadata, produce};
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
            ClientResponse::Response(response) => match produce::partition_response(response) {
                Some(partition) => {
                    let error = errors::for_code(partition.error_code);
                    let leader = &partition.current_leader;
                    Self {
                        error,
                        client_error: ClientError::Broker(error),
                        base_offset: partition.base_offset,
                        log_append_time: partition.log_append_time_ms,
                        log_start_offset: partition.log_start_offset,
                        leader: metadata::leader(leader.leader_id).map(|id| (id, leader.leader_epoch)),
                    }
                }
                None => {
                    none(ErrorCode::UnknownServerError, ClientError::Broker(ErrorCode::UnknownServerError))
                }
            },
        }
    }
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
        if errors::is_acknowledgement(error) {
            if let (Some((_, sequence)), Some(queue)) = (batch.sequence, self.queues.get_mut(&partition)) {
                queue.sequences.on_acknowledged(sequence, batch.len());
            }
            if !batch.done {
                let base_offset = (outcome.base_offset >= 0).then_some(outcome.base_offset);
                succeed(ctx, &partition, &batch, self.spec.acks, base_offset, outcome.log_append_time);
            }
            return;
        }
        batch.maybe_appended |= errors::may_be_appended(error);
        if errors::is_invalid_metadata(error) {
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
        if errors::is_fatal_to_producer(error) {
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
                if sequences.is_gap(sequence, batch.sequence_was_reset) {
                    self.producer_id.request_bump(partition);
                }
                true
            }
            error => error.is_retriable(),
        }
    }
}
