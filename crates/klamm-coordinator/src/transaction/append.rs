//! Appends state transitions to `__transaction_state`, and completes them once they are committed
//! (`appendTransactionToLog`).

use std::time::Duration;

use klamm_node::{Ctx, TransactionEvent};
use klamm_wire::{ErrorCode, RecordBatch, StrBytes};

use super::change::{After, Change};
use super::init_producer_id;
use super::metadata::Transit;
use super::{TOPIC, TransactionCoordinator, records, server_version, state::TransactionState};
use crate::host::Host;
use crate::runtime::StateLog;

/// Maps an error from the log to the error that a client receives. As in Kafka,
/// `appendTransactionToLog` has its own mapping.
const fn coordinator_error(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::UnknownTopicOrPartition
        | ErrorCode::NotEnoughReplicas
        | ErrorCode::NotEnoughReplicasAfterAppend
        | ErrorCode::RequestTimedOut => ErrorCode::CoordinatorNotAvailable,
        ErrorCode::NotLeaderOrFollower | ErrorCode::KafkaStorageError => ErrorCode::NotCoordinator,
        ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge => ErrorCode::UnknownServerError,
        other => other,
    }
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
        transit: Transit,
        after: After,
    ) {
        let partition = self.partition_for(transactional_id);
        let refused = match self.shards.serving(partition) {
            Ok(led) if led.log.epoch() == epoch && led.state.contains_key(transactional_id) => None,
            Ok(_) => Some(ErrorCode::NotCoordinator),
            Err(error) => Some(error),
        };
        if let Some(error) = refused {
            return self.finish(host, ctx, after, Err(error));
        }
        let batch = records::encode(transactional_id, &transit, server_version(host), ctx.wall.millis());
        let timeout = Duration::from_millis(u64::try_from(transit.timeout_ms).unwrap_or(0));
        let change = Change { transits: vec![(transactional_id.clone(), transit)], after };
        self.write(host, ctx, partition, batch, timeout, change);
    }

    /// Appends the records of a change and defers it until they are committed, which is immediate
    /// if there are no other replicas. Returns `false` if the append fails.
    pub(super) fn write(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        partition: i32,
        batch: Result<RecordBatch, ErrorCode>,
        timeout: Duration,
        change: Change,
    ) -> bool {
        let written = self.shards.serving_mut(partition).and_then(|led| {
            led.log.append(host, ctx, batch?)?;
            Ok(&mut led.log)
        });
        match written {
            Ok(log) => {
                log.wait(ctx.now + timeout, change);
                log.watch(host);
                if let Some(high_watermark) = host.high_watermark(&TOPIC.partition(partition)) {
                    self.on_high_watermark(host, ctx, partition, high_watermark);
                }
                true
            }
            Err(error) => {
                self.failed(host, ctx, partition, change, coordinator_error(error));
                false
            }
        }
    }

    fn log(&mut self, partition: i32) -> Option<&mut StateLog<Change>> {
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
        let enough = host.has_enough_replicas(&TOPIC.partition(partition));
        let mut any = false;
        while let Some(change) = self.log(partition).and_then(StateLog::next_committed) {
            any = true;
            if enough {
                self.committed(host, ctx, partition, change);
            } else {
                let error = coordinator_error(ErrorCode::NotEnoughReplicasAfterAppend);
                self.failed(host, ctx, partition, change, error);
            }
        }
        if any && let Some(log) = self.log(partition) {
            log.watch(host);
        }
    }

    /// Fails the changes whose write timeout has expired. They may still be committed later, but
    /// only the next coordinator will see them.
    pub(super) fn on_write_timeout(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32) {
        while let Some(change) = self.log(partition).and_then(|log| log.next_late(ctx.now)) {
            let error = coordinator_error(ErrorCode::RequestTimedOut);
            self.failed(host, ctx, partition, change, error);
        }
        if let Some(log) = self.log(partition) {
            log.watch(host);
        }
    }

    fn committed(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32, change: Change) {
        let Change { transits, after } = change;
        let mut result = Ok(());
        for (id, transit) in transits {
            let Ok(led) = self.shards.serving_mut(partition) else { return };
            let Some(metadata) = led.state.get_mut(&id) else {
                result = Err(ErrorCode::NotCoordinator);
                continue;
            };
            let (from, to) = (metadata.current.state, transit.state);
            let (producer_id, producer_epoch) = (transit.producer_id, transit.producer_epoch);
            if to == TransactionState::Dead {
                led.state.remove(&id);
            } else if let Err(error) = metadata.complete(transit) {
                result = Err(error);
                continue;
            }
            if ctx.tracing() {
                ctx.trace(TransactionEvent::TransactionState {
                    transactional_id: id,
                    from: from.name(),
                    to: to.name(),
                    producer_id,
                    producer_epoch,
                    cause: after.cause(),
                });
            }
        }
        self.finish(host, ctx, after, result);
    }

    /// Handles a change that was not appended or is not known to be committed. Clears the pending
    /// state, unless the write will be retried.
    fn failed(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        partition: i32,
        change: Change,
        error: ErrorCode,
    ) {
        let Change { transits, after } = change;
        let tried_again = matches!(after, After::Complete(_)) && error == ErrorCode::CoordinatorNotAvailable;
        if let Ok(led) = self.shards.serving_mut(partition)
            && !tried_again
        {
            for (id, _) in &transits {
                if let Some(metadata) = led.state.get_mut(id) {
                    metadata.pending = None;
                }
            }
        }
        self.finish(host, ctx, after, Err(error));
    }

    /// Runs the completion action of a change.
    pub(super) fn finish(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        after: After,
        result: Result<(), ErrorCode>,
    ) {
        match after {
            After::Init { to, version, producer } => {
                init_producer_id::answer(ctx, to, version, result.map(|()| producer));
            }
            After::Add(add) => self.answer_add(ctx, add, result),
            After::End { end, bumps_epoch, is_epoch_fence } => {
                self.ended(host, ctx, &end, bumps_epoch, is_epoch_fence, result);
            }
            After::Complete(completion) => self.completed(host, ctx, completion, result),
            After::Expire => {}
        }
    }
}
