//! InitProducerId for transactional producers (`handleInitProducerId`).

use klamm_common::state::TransactionState;
use klamm_common::{Ctx, Rejection, ReplyTo};
use klamm_wire::messages::{InitProducerIdResponse, ProducerId, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode};

use super::change::CompletionAction;
use super::metadata::{
    NO_PRODUCER_EPOCH, NO_PRODUCER_ID, TransactionMetadata, TxnTransitMetadata, is_epoch_exhausted,
};
use super::requests::{EndReply, EndTransaction, InitProducerId};
use super::{TransactionCoordinator, rejections, server_version};
use crate::host::{CoordinatorEvent, Host};
use crate::owned::to_owned_str;
use crate::runtime::OwnedPartition;

/// The maximum number of requests that wait for producer ids. Further ones get a retriable error.
const MAX_WAITING: usize = 1000;

/// The reason that no transition was prepared.
enum PrepareError {
    /// The request is rejected.
    Rejected(Rejection),
    /// A new producer id is needed, but none is available.
    NoProducerId,
}

impl From<Rejection> for PrepareError {
    fn from(rejection: Rejection) -> Self {
        Self::Rejected(rejection)
    }
}

impl TransactionCoordinator {
    /// Bumps the producer epoch of a transactional id. If the previous producer has an open
    /// transaction, it is aborted first, and the client gets `CONCURRENT_TRANSACTIONS` and retries.
    pub fn init_producer_id(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, init: InitProducerId) {
        if init.timeout_ms <= 0 || init.timeout_ms > self.config.max_timeout_ms {
            let reason = format!(
                "the transaction.timeout.ms of {} is {}, and must be from 1 to {} \
                 (transaction.max.timeout.ms)",
                init.transactional_id, init.timeout_ms, self.config.max_timeout_ms
            );
            let rejection = Rejection::new(ErrorCode::InvalidTransactionTimeout, reason);
            return respond(ctx, init.to, init.version, Err(rejection));
        }
        match self.prepare_init(host, ctx, &init) {
            Err(PrepareError::Rejected(rejection)) => {
                self.trace_rejected(ctx, &init.transactional_id, "InitProducerId", rejection.code);
                respond(ctx, init.to, init.version, Err(rejection));
            }
            Err(PrepareError::NoProducerId) => self.wait_for_producer_id(host, ctx, init),
            Ok((_, transit)) if transit.state == TransactionState::PrepareEpochFence => {
                let end = EndTransaction {
                    transactional_id: init.transactional_id,
                    producer_id: transit.producer_id,
                    producer_epoch: transit.producer_epoch,
                    commit: false,
                    reply: EndReply::Init { to: init.to, version: init.version },
                };
                let version = server_version(host);
                self.end_transaction(host, ctx, end, version);
            }
            Ok((epoch, transit)) => {
                let producer = (transit.producer_id, transit.producer_epoch);
                let action = CompletionAction::Init { to: init.to, version: init.version, producer };
                self.append(host, ctx, &init.transactional_id, epoch, transit, action);
            }
        }
    }

    fn prepare_init(
        &mut self,
        host: &mut dyn Host,
        ctx: &Ctx<'_>,
        init: &InitProducerId,
    ) -> Result<(i32, TxnTransitMetadata), PrepareError> {
        let now_ms = ctx.wall.millis();
        let OwnedPartition { log, state } = self.serving(&init.transactional_id)?;
        if !state.contains_key(&init.transactional_id) {
            let producer_id = host.take_producer_id().ok_or(PrepareError::NoProducerId)?;
            let created = TransactionMetadata::new(producer_id, init.timeout_ms, now_ms);
            state.insert(to_owned_str(&init.transactional_id), created);
        }
        let epoch = log.epoch();
        let id = &init.transactional_id;
        let Some(metadata) = state.get_mut(id) else {
            return Err(rejections::reloaded(id).into());
        };
        if metadata.pending.is_some() {
            return Err(rejections::concurrent(id, metadata).into());
        }
        if let Some(expected) = init.expected.filter(|expected| !is_valid_producer_id(metadata, *expected)) {
            let rejection = rejections::other_producer_id(id, &metadata.current, expected);
            return Err(rejection.with_code(ErrorCode::ProducerFenced).into());
        }
        let expected_epoch = init.expected.map(|(_, epoch)| epoch);
        let transit = match metadata.current.state {
            TransactionState::PrepareAbort | TransactionState::PrepareCommit => {
                return Err(rejections::concurrent(id, metadata).into());
            }
            TransactionState::CompleteAbort | TransactionState::CompleteCommit | TransactionState::Empty => {
                let is_current = |epoch: i16| epoch == metadata.current.producer_epoch;
                if metadata.is_epoch_exhausted() && expected_epoch.is_none_or(is_current) {
                    let producer_id = host.take_producer_id().ok_or(PrepareError::NoProducerId)?;
                    let record_last_epoch = init.expected.is_some();
                    metadata.prepare_producer_id_rotation(
                        producer_id,
                        init.timeout_ms,
                        now_ms,
                        record_last_epoch,
                    )?
                } else {
                    metadata.prepare_increment_epoch(id, init.timeout_ms, expected_epoch, now_ms)?
                }
            }
            TransactionState::Ongoing => metadata.prepare_fence()?,
            TransactionState::Dead | TransactionState::PrepareEpochFence => {
                let error = ErrorCode::UnknownServerError;
                return Err(rejections::invalid_state(error, id, &metadata.current, "initialized").into());
            }
        };
        Ok((epoch, transit))
    }

    /// Requests a block of producer ids, and queues the request until the block arrives.
    fn wait_for_producer_id(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, init: InitProducerId) {
        if self.waiting_for_ids.len() >= MAX_WAITING {
            let detail = format!("{MAX_WAITING} requests are already waiting for one");
            let rejection = rejections::no_producer_id(&init.transactional_id, &detail);
            return respond(ctx, init.to, init.version, Err(rejection));
        }
        self.waiting_for_ids.push_back(init);
        if !host.request_producer_ids(ctx) {
            host.enqueue_event(CoordinatorEvent::ProducerIds { arrived: false });
        }
    }

    /// Retries the queued requests if producer ids arrived, and fails them otherwise.
    pub(super) fn on_producer_ids(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, arrived: bool) {
        for init in std::mem::take(&mut self.waiting_for_ids) {
            if arrived {
                self.init_producer_id(host, ctx, init);
            } else {
                let detail = "could not get more from the controller";
                let rejection = rejections::no_producer_id(&init.transactional_id, detail);
                respond(ctx, init.to, init.version, Err(rejection));
            }
        }
    }
}

/// Whether a recovering producer is the current one. It is if it has the current producer id, or if
/// no epoch has been assigned yet. It also is if it has the previous producer id with an exhausted
/// epoch, which means that the response with the new id was lost.
fn is_valid_producer_id(metadata: &TransactionMetadata, (producer_id, epoch): (i64, i16)) -> bool {
    let current = &metadata.current;
    current.producer_epoch == NO_PRODUCER_EPOCH
        || producer_id == current.producer_id
        || (producer_id == current.prev_producer_id && is_epoch_exhausted(epoch))
}

/// Sends an InitProducerId response. Clients before version 4 do not support `PRODUCER_FENCED`.
pub(super) fn respond(ctx: &mut Ctx<'_>, to: ReplyTo, version: i16, result: Result<(i64, i16), Rejection>) {
    let (error, (producer_id, epoch)) = match result {
        Ok(producer) => (ErrorCode::None, producer),
        Err(rejection) => {
            let error = rejections::reject_for_version(ctx, to, (ApiKey::InitProducerId, version), rejection);
            (error, (NO_PRODUCER_ID, NO_PRODUCER_EPOCH))
        }
    };
    let response = InitProducerIdResponse::default()
        .with_error_code(error.code())
        .with_producer_id(ProducerId(producer_id))
        .with_producer_epoch(epoch);
    ctx.reply(to, ResponseKind::InitProducerId(response));
}
