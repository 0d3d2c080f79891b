//! The producer id and epoch of an idempotent producer. It requests them once and bumps the epoch
//! locally (`TransactionManager.bumpIdempotentEpochAndResetIdIfNeeded`).

use klamm_node::{Timestamp, TopicPartition};
use klamm_sorted::SortedSet;
use klamm_wire::messages::{InitProducerIdRequest, ProducerId, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode, Request, Response};

use super::batch::Identity;
use crate::ctx::{Answer, ClientCtx};
use crate::scripted::base::Base;
use crate::scripted::error::ClientError;

const VERSION: i16 = 5;

#[derive(Debug, Clone, Default)]
pub(super) struct Identities {
    pub(super) current: Option<Identity>,
    asked: Option<i32>,
    ask_at: Timestamp,
    failures: u32,
    /// Whether the epoch must be bumped before the next send. The unacknowledged batches of the
    /// partitions in `rewrite` are then renumbered from 0.
    bump: bool,
    rewrite: SortedSet<TopicPartition>,
}

impl Identities {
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
            Some(Identity { id, epoch }) if epoch < i16::MAX => Some(Identity { id, epoch: epoch + 1 }),
            // The epoch is exhausted: request a new producer id.
            _ => None,
        };
        std::mem::take(&mut self.rewrite)
    }

    /// Sends InitProducerId if there is no producer id.
    pub(super) fn go_on(&mut self, ctx: &mut ClientCtx<'_>, base: &mut Base) {
        if self.current.is_some() || self.asked.is_some() || self.ask_at > ctx.now {
            return;
        }
        let Some(broker) = base.channels.least_loaded(ctx) else { return };
        let request = |_| {
            let request = InitProducerIdRequest::default()
                .with_transactional_id(None)
                .with_transaction_timeout_ms(i32::MAX)
                .with_producer_id(ProducerId(-1))
                .with_producer_epoch(-1);
            Request::InitProducerId(request)
        };
        self.asked = Some(base.ask(ctx, broker, ApiKey::InitProducerId, VERSION, request));
    }

    /// Handles the InitProducerId response. Returns `None` for any other response, and
    /// `Some(Err(_))` for a fatal error.
    pub(super) fn on_answer(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &Base,
        correlation_id: i32,
        answer: &Answer,
    ) -> Option<Result<(), ClientError>> {
        if self.asked != Some(correlation_id) {
            return None;
        }
        self.asked = None;
        let error = match answer {
            Answer::Response(Response::Other(response)) => match &**response {
                ResponseKind::InitProducerId(response) if response.error_code == 0 => {
                    let (id, epoch) = (response.producer_id.0, response.producer_epoch);
                    self.current = Some(Identity { id, epoch });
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
        self.ask_at = ctx.now + base.backoff.wait(ctx.rng, self.failures);
        self.failures += 1;
        Some(Ok(()))
    }

    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        (self.current.is_none() && self.asked.is_none()).then_some(self.ask_at)
    }
}
