//! The producer id and epoch of an idempotent producer. It requests them once and bumps the epoch
//! locally (`TransactionManager.bumpIdempotentEpochAndResetIdIfNeeded`).

use klamm_common::{Timestamp, TopicPartition};
use klamm_sorted::SortedSet;
use klamm_wire::messages::{InitProducerIdRequest, ProducerId, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode, Request, Response};

use super::batch::ProducerIdAndEpoch;
use crate::ctx::{ClientCtx, ClientResponse};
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
        self.current = match self.current {
            Some(ProducerIdAndEpoch { id, epoch }) if epoch < i16::MAX => {
                Some(ProducerIdAndEpoch { id, epoch: epoch + 1 })
            }
            // The epoch is exhausted: request a new producer id.
            _ => None,
        };
        std::mem::take(&mut self.rewrite)
    }

    /// Sends InitProducerId if there is no producer id.
    pub(super) fn poll(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        if self.current.is_some() || self.in_flight.is_some() || self.retry_at > ctx.now {
            return;
        }
        let Some(broker) = base.network.least_loaded(ctx) else { return };
        let request = |_| {
            let request = InitProducerIdRequest::default()
                .with_transactional_id(None)
                .with_transaction_timeout_ms(i32::MAX)
                .with_producer_id(ProducerId(-1))
                .with_producer_epoch(-1);
            Request::InitProducerId(request)
        };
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
            ClientResponse::Response(Response::Other(response)) => match &**response {
                ResponseKind::InitProducerId(response) if response.error_code == 0 => {
                    let (id, epoch) = (response.producer_id.0, response.producer_epoch);
                    self.current = Some(ProducerIdAndEpoch { id, epoch });
                    self.failures = 0;
                    return Some(Ok(()));
                }
                ResponseKind::InitProducerId(response) => ErrorCode::from_code(response.error_code),
                _ => None,
            },
            _ => Some(ErrorCode::NetworkException),
        };
        let error = error.unwrap_or(ErrorCode::UnknownServerError);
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
