//! Commits or aborts a transaction (`endTransaction`): at its producer's request, when a new
//! producer fences the old one, or on timeout.

use klamm_common::state::TransactionState;
use klamm_common::{Ctx, Rejection, TransactionEvent};
use klamm_wire::messages::{EndTxnResponse, ProducerId, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode, StrBytes};

use super::change::CompletionAction;
use super::metadata::{NO_PRODUCER_EPOCH, NO_PRODUCER_ID, TransactionMetadata, TxnTransitMetadata};
use super::requests::{EndReply, EndTransaction};
use super::version::TransactionVersion;
use super::{TransactionCoordinator, init_producer_id, rejections};
use crate::host::Host;

/// The result of validating a request to end a transaction.
enum EndTxnDecision {
    /// Reject the request.
    Reject(Rejection),
    /// The request is a retry of one that succeeded: repeat the response.
    Retry,
    /// Transition to this state. The flag is `true` if the transaction may have had no partitions
    /// added.
    Transition(TransactionState, bool),
}

impl EndTransaction {
    const fn is_from_client(&self) -> bool {
        matches!(self.reply, EndReply::Client { .. })
    }

    const fn prepare_state(&self) -> TransactionState {
        if self.commit { TransactionState::PrepareCommit } else { TransactionState::PrepareAbort }
    }

    const fn complete_state(&self) -> TransactionState {
        if self.commit { TransactionState::CompleteCommit } else { TransactionState::CompleteAbort }
    }

    const fn producer(&self) -> (i64, i16) {
        (self.producer_id, self.producer_epoch)
    }

    fn invalid_state(&self, error: ErrorCode, current: &TxnTransitMetadata) -> EndTxnDecision {
        let action = if self.commit { "committed" } else { "aborted" };
        let id = &self.transactional_id;
        let rejection = rejections::invalid_state(error, id, current, action);
        // With `transaction.version` 2, a fenced epoch looks like a retry of the coordinator's
        // abort.
        EndTxnDecision::Reject(match self.producer_epoch < current.producer_epoch {
            true => {
                rejection.blocked_by(rejections::blocker_for(ErrorCode::ProducerFenced, id, self.producer()))
            }
            false => rejection,
        })
    }

    /// Validates the request under `transaction.version` 0 and 1.
    fn validate(&self, metadata: &TransactionMetadata) -> EndTxnDecision {
        let (id, current) = (&self.transactional_id, &metadata.current);
        let epoch_mismatch = self.is_from_client() && self.producer_epoch != current.producer_epoch;
        if current.producer_id != self.producer_id {
            return EndTxnDecision::Reject(rejections::other_producer_id(id, current, self.producer()));
        }
        if epoch_mismatch || self.producer_epoch < current.producer_epoch {
            return EndTxnDecision::Reject(rejections::fenced(id, current, self.producer()));
        }
        if has_blocking_transition(metadata) {
            return EndTxnDecision::Reject(rejections::concurrent(id, metadata));
        }
        match current.state {
            TransactionState::Ongoing => EndTxnDecision::Transition(self.prepare_state(), false),
            state if state == self.complete_state() => EndTxnDecision::Retry,
            state if state == self.prepare_state() => {
                EndTxnDecision::Reject(rejections::concurrent(id, metadata))
            }
            TransactionState::Dead | TransactionState::PrepareEpochFence => {
                self.invalid_state(ErrorCode::UnknownServerError, current)
            }
            _ => self.invalid_state(ErrorCode::InvalidTxnState, current),
        }
    }

    /// Validates the request under `transaction.version` 2. Each transaction has its own epoch, so
    /// a retry for the previous transaction can be recognized.
    fn validate_v2(&self, metadata: &TransactionMetadata) -> EndTxnDecision {
        use TransactionState as S;
        let (id, current) = (&self.transactional_id, &metadata.current);
        let is_fence = is_epoch_fence(metadata);
        let is_current = self.producer_epoch == current.producer_epoch;
        // A client with the previous epoch is retrying, because the response with the new epoch was
        // lost.
        let retries_overflow = !is_fence
            && current.prev_producer_id == self.producer_id
            && self.producer_epoch == i16::MAX - 1
            && current.producer_epoch == 0;
        let retries_bump = !is_fence && self.producer_epoch.checked_add(1) == Some(current.producer_epoch);
        let is_retry = retries_bump || retries_overflow;
        let is_valid_epoch = if is_fence {
            (!self.is_from_client() || is_current) && self.producer_epoch >= current.producer_epoch
        } else {
            match current.state {
                S::Ongoing | S::Empty | S::Dead | S::PrepareEpochFence => is_current,
                S::PrepareCommit | S::PrepareAbort => retries_bump,
                S::CompleteCommit | S::CompleteAbort => is_retry || is_current,
            }
        };
        if has_blocking_transition(metadata) {
            return EndTxnDecision::Reject(rejections::concurrent(id, metadata));
        }
        if current.producer_id != self.producer_id && !retries_overflow {
            return EndTxnDecision::Reject(rejections::other_producer_id(id, current, self.producer()));
        }
        if !is_valid_epoch {
            return EndTxnDecision::Reject(rejections::fenced(id, current, self.producer()));
        }
        match current.state {
            S::Ongoing => EndTxnDecision::Transition(self.prepare_state(), false),
            S::CompleteCommit | S::CompleteAbort if is_retry => {
                if current.state == self.complete_state() {
                    EndTxnDecision::Retry
                } else {
                    self.invalid_state(ErrorCode::InvalidTxnState, current)
                }
            }
            // The client cannot know whether a transaction has started, so it may abort when there
            // is none.
            S::CompleteCommit | S::CompleteAbort | S::Empty if !self.commit => {
                EndTxnDecision::Transition(S::PrepareAbort, true)
            }
            S::PrepareCommit | S::PrepareAbort if current.state == self.prepare_state() => {
                EndTxnDecision::Reject(rejections::concurrent(id, metadata))
            }
            S::Dead | S::PrepareEpochFence => self.invalid_state(ErrorCode::UnknownServerError, current),
            _ => self.invalid_state(ErrorCode::InvalidTxnState, current),
        }
    }
}

/// Whether another transition is pending and must complete first. A pending epoch fence does not
/// block its own abort.
fn has_blocking_transition(metadata: &TransactionMetadata) -> bool {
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
            Err(rejection) => {
                self.trace_rejected(ctx, &end.transactional_id, "EndTxn", rejection.code);
                respond(ctx, &end, Err(rejection));
            }
            Ok(PreparedEnd::Retry(producer)) => respond(ctx, &end, Ok(producer)),
            Ok(PreparedEnd::Transition { epoch, transit, is_epoch_fence }) => {
                let bumps_epoch = version.bumps_epoch();
                let id = end.transactional_id.clone();
                let action = CompletionAction::End { end, bumps_epoch, is_epoch_fence };
                self.append(host, ctx, &id, epoch, transit, action);
            }
        }
    }

    fn prepare_end(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        end: &EndTransaction,
        version: TransactionVersion,
    ) -> Result<PreparedEnd, Rejection> {
        if end.transactional_id.is_empty() {
            return Err(rejections::empty_transactional_id());
        }
        let now_ms = ctx.wall.millis();
        let (epoch, metadata) = self.transaction(&end.transactional_id)?;
        let metadata = metadata.ok_or_else(|| rejections::unknown_id(&end.transactional_id))?;
        let is_fence = is_epoch_fence(metadata);
        let decision = if version.bumps_epoch() { end.validate_v2(metadata) } else { end.validate(metadata) };
        let (state, no_partition_added) = match decision {
            EndTxnDecision::Reject(rejection) => return Err(rejection),
            EndTxnDecision::Retry if version.bumps_epoch() => {
                return Ok(PreparedEnd::Retry((
                    metadata.current.producer_id,
                    metadata.current.producer_epoch,
                )));
            }
            EndTxnDecision::Retry => return Ok(PreparedEnd::Retry((NO_PRODUCER_ID, NO_PRODUCER_EPOCH))),
            EndTxnDecision::Transition(state, no_partition_added) => (state, no_partition_added),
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
                    return Err(rejections::no_producer_id(
                        &end.transactional_id,
                        "its epochs are exhausted",
                    ));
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
        Ok(PreparedEnd::Transition { epoch, transit, is_epoch_fence: is_fence })
    }

    /// Sends the response and, if the decision was committed, the markers.
    pub(super) fn complete_end_transaction(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        end: &EndTransaction,
        bumps_epoch: bool,
        is_epoch_fence: bool,
        result: Result<(), Rejection>,
    ) {
        if let Err(rejection) = result {
            // With transaction.version 2 the epoch is not bumped before the decision is committed.
            if is_epoch_fence
                && !bumps_epoch
                && let Ok((_, Some(metadata))) = self.transaction(&end.transactional_id)
            {
                metadata.has_failed_epoch_fence = true;
            }
            return respond(ctx, end, Err(rejection));
        }
        match self.prepare_completion(ctx, &end.transactional_id) {
            Err(rejection) => respond(ctx, end, Err(rejection)),
            Ok(completion) => {
                let producer = if bumps_epoch {
                    (completion.transit.producer_id, completion.transit.producer_epoch)
                } else {
                    (NO_PRODUCER_ID, NO_PRODUCER_EPOCH)
                };
                respond(ctx, end, Ok(producer));
                self.send_markers(host, ctx, completion);
            }
        }
    }

    /// Traces a rejected request.
    pub(super) fn trace_rejected(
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
            Ok((_, None)) => "unknown transactional id".to_owned(),
            Err(_) => "not coordinated by this broker".to_owned(),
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
enum PreparedEnd {
    /// A retry: respond again with this producer id and epoch.
    Retry((i64, i16)),
    /// A transition to append.
    Transition {
        /// The coordinator epoch.
        epoch: i32,
        transit: TxnTransitMetadata,
        /// Whether the producer is being fenced.
        is_epoch_fence: bool,
    },
}

/// Responds to the request that ended a transaction. EndTxn clients before version 2 do not support
/// `PRODUCER_FENCED`. A new producer that caused an abort gets `CONCURRENT_TRANSACTIONS` and
/// retries.
fn respond(ctx: &mut Ctx<'_>, end: &EndTransaction, result: Result<(i64, i16), Rejection>) {
    match end.reply {
        EndReply::TimedOut { .. } => {}
        EndReply::Init { to, version } => {
            let rejection = result.err().unwrap_or_else(|| {
                let (id, error) = (&end.transactional_id, ErrorCode::ConcurrentTransactions);
                let reason = format!("the coordinator is aborting the open transaction of {id} first");
                Rejection::new(error, reason).blocked_by(rejections::blocker_for(error, id, end.producer()))
            });
            init_producer_id::respond(ctx, to, version, Err(rejection));
        }
        EndReply::Client { to, version } => {
            let (error, (producer_id, epoch)) = match result {
                Ok(producer) => (ErrorCode::None, producer),
                Err(rejection) => {
                    let error = rejections::reject_for_version(ctx, to, (ApiKey::EndTxn, version), rejection);
                    (error, (NO_PRODUCER_ID, NO_PRODUCER_EPOCH))
                }
            };
            let response = EndTxnResponse::default()
                .with_error_code(error.code())
                .with_producer_id(ProducerId(producer_id))
                .with_producer_epoch(epoch);
            ctx.reply(to, ResponseKind::EndTxn(response));
        }
    }
}
