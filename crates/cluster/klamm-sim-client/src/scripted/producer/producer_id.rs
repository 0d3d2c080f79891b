//! The producer id and epoch of an idempotent producer. It requests them once and bumps the epoch
//! locally (`TransactionManager.bumpIdempotentEpochAndResetIdIfNeeded`).

use klamm_common::{Timestamp, TopicPartition};
use klamm_sorted::SortedSet;
use klamm_wire::{ApiKey, ErrorCode};

use crate::ctx::{ClientCtx, ClientResponse};
use crate::rules::{ProducerIdAndEpoch, errors, transaction};
use crate::scripted::base::ClientBase;
use crate::scripted::error::ClientError;

const VERSION: i16 = 5;

#[derive(Debug, Clone, Default)]
pub(super) struct ProducerIdState {
    pub(super) current: Option<ProducerIdAndEpoch>,
    in_flight: Option<i32>,
    retry_at: Timestamp,
    failures: u32,
    /// Whether the epoch must be bumped before the next send. The unacknowledged batches of the
    /// partitions in `rewrite` are then renumbered from 0.
    bump: bool,
    rewrite: SortedSet<TopicPartition>,
}

impl ProducerIdState {
    /// Requests an epoch bump because of a sequence gap in a partition
    /// (`requestIdempotentEpochBumpForPartition`).
    pub(super) fn request_bump(&mut self, partition: &TopicPartition) {
        self.bump = true;
        self.rewrite.insert(partition.clone());
    }

    /// Bumps the epoch if requested. Returns the partitions whose sequences restart.
    pub(super) fn bump_if_requested(&mut self) -> SortedSet<TopicPartition> {
        if !std::mem::take(&mut self.bump) {
            return SortedSet::new();
        }
        self.current = self.current.and_then(ProducerIdAndEpoch::bumped);
        std::mem::take(&mut self.rewrite)
    }

    /// Sends InitProducerId if there is no producer id.
    pub(super) fn poll(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        if self.current.is_some() || self.in_flight.is_some() || self.retry_at > ctx.now {
            return;
        }
        let Some(broker) = base.network.least_loaded(ctx) else { return };
        let request = |_| transaction::init_idempotent_producer();
        self.in_flight = Some(base.send_request(ctx, broker, ApiKey::InitProducerId, VERSION, request));
    }

    /// Handles the InitProducerId response. Returns `None` for any other response, and
    /// `Some(Err(_))` for a fatal error.
    pub(super) fn on_response(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &ClientBase,
        correlation_id: i32,
        response: &ClientResponse,
    ) -> Option<Result<(), ClientError>> {
        if self.in_flight != Some(correlation_id) {
            return None;
        }
        self.in_flight = None;
        let error = match response {
            ClientResponse::Response(response) => {
                if let Some(assigned) = transaction::assigned_producer(response) {
                    (self.current, self.failures) = (Some(assigned), 0);
                    return Some(Ok(()));
                }
                errors::first_error(response)
            }
            ClientResponse::Disconnected | ClientResponse::TimedOut => ErrorCode::NetworkException,
        };
        if !error.is_retriable() {
            return Some(Err(ClientError::Broker(error)));
        }
        self.retry_at = ctx.now + base.backoff.delay(ctx.rng, self.failures);
        self.failures += 1;
        Some(Ok(()))
    }

    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        (self.current.is_none() && self.in_flight.is_none()).then_some(self.retry_at)
    }
}
