//! Commits or aborts a transaction (`endTransaction`): at its producer's request, when a new
//! producer fences the old one, or on timeout.

use klamm_node::{Ctx, TransactionEvent};
use klamm_wire::messages::{EndTxnResponse, ProducerId, ResponseKind};
use klamm_wire::{ErrorCode, StrBytes};

use super::change::After;
use super::metadata::{NO_PRODUCER_EPOCH, NO_PRODUCER_ID, TransactionMetadata, Transit};
use super::requests::{EndReply, EndTransaction};
use super::state::{TransactionState, TransactionVersion};
use super::{TransactionCoordinator, init_producer_id};
use crate::host::Host;

/// The result of validating a request to end a transaction.
enum Verdict {
    /// Reject the request.
    Refuse(ErrorCode),
    /// The request is a retry of one that succeeded: repeat the response.
    Again,
    /// Transition to this state. The flag is `true` if the transaction may have had no partitions
    /// added.
    Decide(TransactionState, bool),
}

impl EndTransaction {
    const fn is_from_client(&self) -> bool {
        matches!(self.reply, EndReply::Client { .. })
    }

    const fn prepared(&self) -> TransactionState {
        if self.commit { TransactionState::PrepareCommit } else { TransactionState::PrepareAbort }
    }

    const fn completed(&self) -> TransactionState {
        if self.commit { TransactionState::CompleteCommit } else { TransactionState::CompleteAbort }
    }

    /// Validates the request under `transaction.version` 0 and 1.
    fn judge(&self, metadata: &TransactionMetadata) -> Verdict {
        let now = &metadata.current;
        let other_epoch = self.is_from_client() && self.producer_epoch != now.producer_epoch;
        if now.producer_id != self.producer_id {
            return Verdict::Refuse(ErrorCode::InvalidProducerIdMapping);
        }
        if other_epoch || self.producer_epoch < now.producer_epoch {
            return Verdict::Refuse(ErrorCode::ProducerFenced);
        }
        if is_pending(metadata) {
            return Verdict::Refuse(ErrorCode::ConcurrentTransactions);
        }
        match now.state {
            TransactionState::Ongoing => Verdict::Decide(self.prepared(), false),
            state if state == self.completed() => Verdict::Again,
            state if state == self.prepared() => Verdict::Refuse(ErrorCode::ConcurrentTransactions),
            TransactionState::Dead | TransactionState::PrepareEpochFence => {
                Verdict::Refuse(ErrorCode::UnknownServerError)
            }
            _ => Verdict::Refuse(ErrorCode::InvalidTxnState),
        }
    }

    /// Validates the request under `transaction.version` 2. Each transaction has its own epoch, so
    /// a retry for the previous transaction can be recognized.
    fn judge_v2(&self, metadata: &TransactionMetadata) -> Verdict {
        use TransactionState as S;
        let now = &metadata.current;
        let is_fence = is_epoch_fence(metadata);
        let is_current = self.producer_epoch == now.producer_epoch;
        // A client with the previous epoch is retrying, because the response with the new epoch was
        // lost.
        let retries_overflow = !is_fence
            && now.prev_producer_id == self.producer_id
            && self.producer_epoch == i16::MAX - 1
            && now.producer_epoch == 0;
        let retries_bump = !is_fence && self.producer_epoch.checked_add(1) == Some(now.producer_epoch);
        let is_retry = retries_bump || retries_overflow;
        let is_valid_epoch = if is_fence {
            (!self.is_from_client() || is_current) && self.producer_epoch >= now.producer_epoch
        } else {
            match now.state {
                S::Ongoing | S::Empty | S::Dead | S::PrepareEpochFence => is_current,
                S::PrepareCommit | S::PrepareAbort => retries_bump,
                S::CompleteCommit | S::CompleteAbort => is_retry || is_current,
            }
        };
        if is_pending(metadata) {
            return Verdict::Refuse(ErrorCode::ConcurrentTransactions);
        }
        if now.producer_id != self.producer_id && !retries_overflow {
            return Verdict::Refuse(ErrorCode::InvalidProducerIdMapping);
        }
        if !is_valid_epoch {
            return Verdict::Refuse(ErrorCode::ProducerFenced);
        }
        match now.state {
            S::Ongoing => Verdict::Decide(self.prepared(), false),
            S::CompleteCommit | S::CompleteAbort if is_retry => {
                if now.state == self.completed() {
                    Verdict::Again
                } else {
                    Verdict::Refuse(ErrorCode::InvalidTxnState)
                }
            }
            // The client cannot know whether a transaction has started, so it may abort when there
            // is none.
            S::CompleteCommit | S::CompleteAbort | S::Empty if !self.commit => {
                Verdict::Decide(S::PrepareAbort, true)
            }
            S::PrepareCommit | S::PrepareAbort if now.state == self.prepared() => {
                Verdict::Refuse(ErrorCode::ConcurrentTransactions)
            }
            S::Dead | S::PrepareEpochFence => Verdict::Refuse(ErrorCode::UnknownServerError),
            _ => Verdict::Refuse(ErrorCode::InvalidTxnState),
        }
    }
}

/// Whether another transition is pending and must complete first. A pending epoch fence does not
/// block its own abort.
fn is_pending(metadata: &TransactionMetadata) -> bool {
    metadata.pending.is_some() && !is_epoch_fence(metadata)
}

fn is_epoch_fence(metadata: &TransactionMetadata) -> bool {
    metadata.pending == Some(TransactionState::PrepareEpochFence)
}

impl TransactionCoordinator {
    /// Commits or aborts a transaction under the given transaction version. Once the decision is
    /// committed, the response is sent, followed by the markers.
    pub fn end_transaction(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        end: EndTransaction,
        version: TransactionVersion,
    ) {
        match self.prepare_end(host, ctx, &end, version) {
            Err(error) => {
                self.trace_refused(ctx, &end.transactional_id, "EndTxn", error);
                answer(ctx, &end.reply, Err(error));
            }
            Ok(Prepared::Again(producer)) => answer(ctx, &end.reply, Ok(producer)),
            Ok(Prepared::Decided { epoch, transit, is_epoch_fence }) => {
                let bumps_epoch = version.bumps_epoch();
                let id = end.transactional_id.clone();
                let after = After::End { end, bumps_epoch, is_epoch_fence };
                self.append(host, ctx, &id, epoch, transit, after);
            }
        }
    }

    fn prepare_end(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        end: &EndTransaction,
        version: TransactionVersion,
    ) -> Result<Prepared, ErrorCode> {
        if end.transactional_id.is_empty() {
            return Err(ErrorCode::InvalidRequest);
        }
        let now_ms = ctx.wall.millis();
        let (epoch, metadata) = self.transaction(&end.transactional_id)?;
        let metadata = metadata.ok_or(ErrorCode::InvalidProducerIdMapping)?;
        let is_fence = is_epoch_fence(metadata);
        let verdict = if version.bumps_epoch() { end.judge_v2(metadata) } else { end.judge(metadata) };
        let (state, no_partition_added) = match verdict {
            Verdict::Refuse(error) => return Err(error),
            Verdict::Again if version.bumps_epoch() => {
                return Ok(Prepared::Again((metadata.current.producer_id, metadata.current.producer_epoch)));
            }
            Verdict::Again => return Ok(Prepared::Again((NO_PRODUCER_ID, NO_PRODUCER_EPOCH))),
            Verdict::Decide(state, no_partition_added) => (state, no_partition_added),
        };
        let aborts_for_fence = is_fence && state == TransactionState::PrepareAbort;
        let mut next_producer_id = NO_PRODUCER_ID;
        if version.bumps_epoch() {
            if metadata.is_epoch_exhausted() {
                let Some(producer_id) = host.take_producer_id() else {
                    // Request a block of ids now, so that it is available when the client retries.
                    host.request_producer_ids(ctx);
                    if is_fence {
                        metadata.pending = None;
                    }
                    return Err(ErrorCode::CoordinatorLoadInProgress);
                };
                next_producer_id = producer_id;
            }
        } else if aborts_for_fence {
            metadata.current.producer_epoch = end.producer_epoch;
            metadata.current.last_producer_epoch = NO_PRODUCER_EPOCH;
        }
        if aborts_for_fence {
            metadata.pending = None;
        }
        let transit = metadata.prepare_abort_or_commit(
            state,
            if version.bumps_epoch() { version } else { TransactionVersion::V0 },
            next_producer_id,
            now_ms,
            no_partition_added,
        )?;
        Ok(Prepared::Decided { epoch, transit, is_epoch_fence: is_fence })
    }

    /// Sends the response and, if the decision was committed, the markers.
    pub(super) fn ended(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        end: &EndTransaction,
        bumps_epoch: bool,
        is_epoch_fence: bool,
        result: Result<(), ErrorCode>,
    ) {
        if let Err(error) = result {
            // With transaction.version 2 the epoch is not bumped before the decision is committed.
            if is_epoch_fence
                && !bumps_epoch
                && let Ok((_, Some(metadata))) = self.transaction(&end.transactional_id)
            {
                metadata.has_failed_epoch_fence = true;
            }
            return answer(ctx, &end.reply, Err(error));
        }
        match self.prepare_completion(ctx, &end.transactional_id) {
            Err(error) => answer(ctx, &end.reply, Err(error)),
            Ok(completion) => {
                let producer = if bumps_epoch {
                    (completion.transit.producer_id, completion.transit.producer_epoch)
                } else {
                    (NO_PRODUCER_ID, NO_PRODUCER_EPOCH)
                };
                answer(ctx, &end.reply, Ok(producer));
                self.send_markers(host, ctx, completion);
            }
        }
    }

    /// Traces a rejected request.
    pub(super) fn trace_refused(
        &mut self,
        ctx: &mut Ctx<'_>,
        transactional_id: &StrBytes,
        request: &'static str,
        error: ErrorCode,
    ) {
        if !ctx.tracing() {
            return;
        }
        let state = match self.transaction(transactional_id) {
            Ok((_, Some(metadata))) => {
                let current = &metadata.current;
                format!("{} of {}:{}", current.state.name(), current.producer_id, current.producer_epoch)
            }
            Ok((_, None)) => "not known".to_owned(),
            Err(_) => "not coordinated here".to_owned(),
        };
        ctx.trace(TransactionEvent::TransactionRefused {
            transactional_id: transactional_id.clone(),
            request,
            error: error.name(),
            state,
        });
    }
}

/// The prepared outcome of a request to end a transaction.
enum Prepared {
    /// A retry: respond again with this producer id and epoch.
    Again((i64, i16)),
    /// A transition to append.
    Decided {
        /// The coordinator epoch.
        epoch: i32,
        transit: Transit,
        /// Whether the producer is being fenced.
        is_epoch_fence: bool,
    },
}

/// Responds to the request that ended a transaction. EndTxn clients before version 2 do not support
/// `PRODUCER_FENCED`. A new producer that caused an abort gets `CONCURRENT_TRANSACTIONS` and
/// retries.
fn answer(ctx: &mut Ctx<'_>, reply: &EndReply, result: Result<(i64, i16), ErrorCode>) {
    match *reply {
        EndReply::TimedOut => {}
        EndReply::Init { to, version } => {
            let error = result.err().unwrap_or(ErrorCode::ConcurrentTransactions);
            init_producer_id::answer(ctx, to, version, Err(error));
        }
        EndReply::Client { to, version } => {
            let (error, (producer_id, epoch)) = match result {
                Ok(producer) => (ErrorCode::None, producer),
                Err(ErrorCode::ProducerFenced) if version < 2 => {
                    (ErrorCode::InvalidProducerEpoch, (NO_PRODUCER_ID, NO_PRODUCER_EPOCH))
                }
                Err(error) => (error, (NO_PRODUCER_ID, NO_PRODUCER_EPOCH)),
            };
            let response = EndTxnResponse::default()
                .with_error_code(error.code())
                .with_producer_id(ProducerId(producer_id))
                .with_producer_epoch(epoch);
            ctx.reply(to, ResponseKind::EndTxn(response));
        }
    }
}
