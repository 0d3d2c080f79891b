//! Appends state transitions to `__transaction_state`, and completes them once they are committed
//! (`appendTransactionToLog`).

use std::time::Duration;

use klamm_common::state::TransactionState;
use klamm_common::{Blocker, Ctx, Rejection, Removed, TransactionEvent};
use klamm_wire::{ErrorCode, RecordBatch, StrBytes};

use super::change::{CompletionAction, PendingChange};
use super::metadata::TxnTransitMetadata;
use super::{TOPIC, TransactionCoordinator, records, server_version};
use super::{init_producer_id, rejections};
use crate::host::Host;
use crate::reason::duration;
use crate::runtime::StateLog;

/// Maps an error from the log to the error that a client receives. As in Kafka,
/// `appendTransactionToLog` has its own mapping.
fn coordinator_error(rejection: Rejection) -> Rejection {
    let code = match rejection.code {
        ErrorCode::UnknownTopicOrPartition
        | ErrorCode::NotEnoughReplicas
        | ErrorCode::NotEnoughReplicasAfterAppend
        | ErrorCode::RequestTimedOut => ErrorCode::CoordinatorNotAvailable,
        ErrorCode::NotLeaderOrFollower | ErrorCode::KafkaStorageError => ErrorCode::NotCoordinator,
        ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge => ErrorCode::UnknownServerError,
        other => other,
    };
    rejection.with_code(code)
}

impl TransactionCoordinator {
    /// Appends a prepared transition. Once it is committed, it takes effect and `action` runs.
    /// Fails with `NOT_COORDINATOR` if the coordinator epoch is no longer `epoch`.
    pub(super) fn append(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        transactional_id: &StrBytes,
        epoch: i32,
        transit: TxnTransitMetadata,
        action: CompletionAction,
    ) {
        let partition = self.partition_for(transactional_id);
        let rejection = match self.shards.serving(partition) {
            Ok(owned) if owned.log.epoch() == epoch && owned.state.contains_key(transactional_id) => None,
            Ok(_) => Some(rejections::reloaded(transactional_id)),
            Err(shard) => Some(shard.rejection("transactional id", transactional_id)),
        };
        if let Some(rejection) = rejection {
            return self.run_completion_action(host, ctx, action, Err(rejection));
        }
        let batch = records::encode(transactional_id, &transit, server_version(host), ctx.wall.millis());
        let timeout = Duration::from_millis(u64::try_from(transit.timeout_ms).unwrap_or(0));
        let change = PendingChange { transits: vec![(transactional_id.clone(), transit)], action };
        self.write(host, ctx, partition, batch, timeout, change);
    }

    /// Appends the records of a change and defers it until they are committed, which is immediate
    /// if there are no other replicas. Returns `false` if the append fails.
    pub(super) fn write(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        partition: i32,
        batch: Result<RecordBatch, Rejection>,
        timeout: Duration,
        change: PendingChange,
    ) -> bool {
        let owned = self.shards.serving_mut(partition);
        let written =
            owned.map_err(|shard| shard.rejection("transactional id", change.first_id())).and_then(|owned| {
                owned.log.append(host, ctx, batch?)?;
                Ok(&mut owned.log)
            });
        match written {
            Ok(log) => {
                log.defer(ctx.now + timeout, change);
                log.update_write_timer(host);
                if let Some(high_watermark) = host.high_watermark(&TOPIC.partition(partition)) {
                    self.on_high_watermark(host, ctx, partition, high_watermark);
                }
                if let Some(log) = self.log(partition) {
                    log.state_wait(ctx);
                }
                true
            }
            Err(rejection) => {
                self.on_write_failed(host, ctx, partition, change, rejection);
                false
            }
        }
    }

    fn log(&mut self, partition: i32) -> Option<&mut StateLog<PendingChange>> {
        Some(&mut self.shards.serving_mut(partition).ok()?.log)
    }

    /// Completes the changes below the high watermark `offset`. They fail instead if the ISR is too
    /// small (`Partition.checkEnoughReplicasReachOffset`).
    pub(super) fn on_high_watermark(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        partition: i32,
        offset: i64,
    ) {
        let Some(log) = self.log(partition) else { return };
        log.commit(offset);
        let has_enough_replicas = host.has_enough_replicas(&TOPIC.partition(partition));
        let mut completed_any = false;
        while let Some(change) = self.log(partition).and_then(StateLog::pop_committed) {
            completed_any = true;
            if has_enough_replicas {
                self.on_committed(host, ctx, partition, change);
            } else {
                let name = TOPIC.partition(partition);
                let reason = format!("the ISR of {name} shrank below min.insync.replicas after the append");
                let rejection = Rejection::new(ErrorCode::NotEnoughReplicasAfterAppend, reason)
                    .blocked_by(Blocker::Partition(name));
                self.on_failed_after_append(host, ctx, partition, change, rejection);
            }
        }
        if completed_any && let Some(log) = self.log(partition) {
            log.update_write_timer(host);
        }
    }

    /// Fails the changes whose write timeout has expired. They may still be committed later, but
    /// only the next coordinator will see them.
    pub(super) fn on_write_timeout(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32) {
        while let Some(log) = self.log(partition)
            && let Some(change) = log.pop_expired(ctx.now)
        {
            // Only a removal of expired ids has another timeout, and no client waits for that.
            let timeout_ms = change.transits.first().map_or(0, |(_, transit)| transit.timeout_ms);
            let rejection = log.timed_out(timeout_ms, "transaction.timeout.ms");
            self.on_failed_after_append(host, ctx, partition, change, rejection);
        }
        if let Some(log) = self.log(partition) {
            log.update_write_timer(host);
        }
    }

    /// Fails a change whose records stay in the log. With the repair, the partition is then loaded
    /// again, unless the change is a completion, which is retried.
    fn on_failed_after_append(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        partition: i32,
        change: PendingChange,
        rejection: Rejection,
    ) {
        let reloads = self.config.repairs_write && !matches!(change.action, CompletionAction::Complete(_));
        self.on_write_failed(host, ctx, partition, change, rejection);
        if reloads && let Some(epoch) = self.log(partition).map(|log| log.epoch()) {
            self.on_election(host, ctx, partition, epoch);
        }
    }

    fn on_committed(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        partition: i32,
        change: PendingChange,
    ) {
        let PendingChange { transits, action } = change;
        let mut result = Ok(());
        for (id, transit) in transits {
            let Ok(owned) = self.shards.serving_mut(partition) else { return };
            let Some(metadata) = owned.state.get_mut(&id) else {
                result = Err(rejections::reloaded(&id));
                continue;
            };
            let (from, to) = (metadata.current.state, transit.state);
            let (producer_id, producer_epoch) = (transit.producer_id, transit.producer_epoch);
            let before = (metadata.current.producer_id, metadata.current.producer_epoch);
            if to == TransactionState::Dead {
                owned.state.remove(&id);
                let idle = duration(self.config.id_expiration_ms);
                let reason = format!("it had no transaction for {idle} (transactional.id.expiration.ms)");
                ctx.report_removal(Removed::TransactionalId(id.clone()), reason);
            } else if let Err(rejection) = metadata.complete_transition(transit) {
                result = Err(rejection);
                continue;
            } else {
                action.report_fencing(ctx, &id, before, &metadata.current);
            }
            if ctx.tracing() {
                ctx.trace(TransactionEvent::TransactionState {
                    transactional_id: id,
                    from: from.name(),
                    to: to.name(),
                    producer_id,
                    producer_epoch,
                    cause: action.cause(),
                });
            }
        }
        self.run_completion_action(host, ctx, action, result);
    }

    /// Handles a change that was not appended or is not known to be committed. Clears the pending
    /// state, unless the write will be retried.
    fn on_write_failed(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        partition: i32,
        change: PendingChange,
        rejection: Rejection,
    ) {
        let id = change.first_id();
        let rejection =
            coordinator_error(rejection).in_context(format_args!("the state of {id} could not be stored"));
        let PendingChange { transits, action } = change;
        let will_retry = matches!(action, CompletionAction::Complete(_))
            && rejection.code == ErrorCode::CoordinatorNotAvailable;
        if let Ok(owned) = self.shards.serving_mut(partition)
            && !will_retry
        {
            for (id, _) in &transits {
                if let Some(metadata) = owned.state.get_mut(id) {
                    metadata.pending = None;
                }
            }
        }
        self.run_completion_action(host, ctx, action, Err(rejection));
    }

    /// Runs the completion action of a change.
    pub(super) fn run_completion_action(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        action: CompletionAction,
        result: Result<(), Rejection>,
    ) {
        match action {
            CompletionAction::Init { to, version, producer } => {
                init_producer_id::respond(ctx, to, version, result.map(|()| producer));
            }
            CompletionAction::Add(add) => self.respond_add_partitions(ctx, add, result),
            CompletionAction::End { end, bumps_epoch, is_epoch_fence } => {
                self.complete_end_transaction(host, ctx, &end, bumps_epoch, is_epoch_fence, result);
            }
            CompletionAction::Complete(completion) => {
                self.on_completion_written(host, ctx, completion, &result)
            }
            CompletionAction::Expire => {}
        }
    }
}
