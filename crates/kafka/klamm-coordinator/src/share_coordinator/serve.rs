//! The request handling and periodic tasks of a shard. A result is sent once the writes that it
//! depends on are committed.

use std::time::Duration;

use klamm_common::config::share::SHARE_COORDINATOR_WRITE_TIMEOUT_MS;
use klamm_common::{Ctx, Rejection};
use klamm_wire::Uuid;

use super::config::ShareCoordinatorConfig;
use super::key::SharePartitionKey;
use super::records::{Change, Record, encode};
use super::request::{ResponseAggregator, ResponseId, ShareStateRequest, ShareStateResult};
use super::shard::{Entry, Shard};
use super::state::ShareState;
use crate::host::Host;
use crate::runtime::{StateLog, coordinator_error};

/// The resources that a shard operation can use.
pub(crate) struct Env<'e, 'c> {
    pub(crate) host: &'e mut dyn Host,
    /// The context of the current step.
    pub(crate) ctx: &'e mut Ctx<'c>,
    pub(crate) config: &'e ShareCoordinatorConfig,
    /// Responses that span several share-partitions.
    pub(crate) aggregator: &'e mut ResponseAggregator,
    /// The shard's log.
    pub(crate) log: &'e mut StateLog<PendingResult>,
}

/// A result that is waiting for the high watermark.
#[derive(Debug, Clone)]
pub(crate) struct PendingResult {
    slot: Slot,
    result: ShareStateResult,
}

/// The destination of a result: a response and an index in it.
pub(crate) type Slot = (ResponseId, usize);

impl PendingResult {
    /// Adds the result to its response.
    fn result(self, ctx: &mut Ctx<'_>, aggregator: &mut ResponseAggregator) {
        aggregator.set_result(ctx, self.slot.0, self.slot.1, self.result);
    }

    /// Replaces the result with an error, because the writes that it depends on were not committed.
    pub(super) fn fail(self, ctx: &mut Ctx<'_>, aggregator: &mut ResponseAggregator, rejection: Rejection) {
        let rejection = rejection.with_message("The share-group state was not committed.");
        let result = aggregator.reject(ctx, self.slot.0, self.result.partition, &rejection);
        Self { result, ..self }.result(ctx, aggregator);
    }
}

impl Shard {
    /// Handles a request for one share-partition. The result is sent once its writes are committed.
    pub(crate) fn handle(
        &mut self,
        env: &mut Env<'_, '_>,
        key: SharePartitionKey,
        request: ShareStateRequest,
        slot: Slot,
    ) {
        let partition = key.partition;
        let outcome =
            self.validate(env.host, &key, &request).map(|()| self.plan(env.ctx, env.config, &key, request));
        match outcome {
            Err(rejection) => {
                let result = env.aggregator.reject(env.ctx, slot.0, partition, &rejection);
                after_writes(env, slot, result);
            }
            Ok((None, result)) => after_writes(env, slot, result),
            Ok((Some(change), result)) => match self.append(env, vec![Record { key, change }]) {
                Ok(()) => defer(env, PendingResult { slot, result }),
                Err(rejection) => {
                    let rejection = rejection.with_message("The share-group state could not be written.");
                    let result = env.aggregator.reject(env.ctx, slot.0, partition, &rejection);
                    PendingResult { slot, result }.result(env.ctx, env.aggregator);
                }
            },
        }
    }

    /// Appends records as one batch and replays them.
    fn append(&mut self, env: &mut Env<'_, '_>, records: Vec<Record>) -> Result<(), Rejection> {
        let appended = encode(&records, env.ctx.wall.millis(), env.config.compression)
            .and_then(|batch| env.log.append(env.host, env.ctx, batch))
            .map_err(coordinator_error)?;
        for (offset, record) in (appended.base_offset..).zip(records) {
            self.replay(env.config, offset, record);
        }
        Ok(())
    }

    /// Deletes the state of deleted topics (`maybeCleanupShareState`).
    pub(crate) fn on_topics_deleted(&mut self, env: &mut Env<'_, '_>, deleted: &[Uuid]) {
        let deleted_keys = self.entries.keys().filter(|key| deleted.contains(&key.topic_id));
        let records: Vec<_> =
            deleted_keys.map(|key| Record { key: key.clone(), change: Change::Tombstone }).collect();
        self.append_all(env, records);
    }

    /// Writes new snapshots of share-partitions that have not changed recently, so that older
    /// records can be pruned (`snapshotColdPartitions`).
    pub(crate) fn snapshot_cold(&mut self, env: &mut Env<'_, '_>) {
        let now = env.ctx.wall.millis();
        let is_hot = |entry: &Entry| entry.state.create_timestamp == entry.state.write_timestamp;
        if !self.entries.values().any(is_hot) {
            return;
        }
        let old = |entry: &Entry| now - entry.state.write_timestamp >= env.config.cold_snapshot_interval_ms;
        let cold = self.entries.iter().filter(|(_, entry)| old(entry));
        let records: Vec<_> = cold
            .map(|(key, entry)| {
                let snapshot_epoch = entry.state.snapshot_epoch.wrapping_add(1);
                let state = ShareState { snapshot_epoch, write_timestamp: now, ..entry.state.clone() };
                Record { key: key.clone(), change: Change::Snapshot(state) }
            })
            .collect();
        self.append_all(env, records);
    }

    /// Appends records without waiting for their commit. After a failure, the rest are left for the
    /// next run.
    fn append_all(&mut self, env: &mut Env<'_, '_>, records: Vec<Record>) {
        for chunk in records.chunks(1000) {
            if self.append(env, chunk.to_vec()).is_err() {
                return;
            }
        }
    }
}

/// Sends a result once all previous writes are committed.
fn after_writes(env: &mut Env<'_, '_>, slot: Slot, result: ShareStateResult) {
    let pending = PendingResult { slot, result };
    if env.log.is_committed() {
        pending.result(env.ctx, env.aggregator);
    } else {
        defer(env, pending);
    }
}

fn defer(env: &mut Env<'_, '_>, pending: PendingResult) {
    env.log.defer(env.ctx.now + Duration::from_millis(env.config.write_timeout_ms), pending);
    env.log.update_write_timer(env.host);
    if let Some(high_watermark) = env.host.high_watermark(&env.log.name()) {
        on_high_watermark(env, high_watermark);
    }
    env.log.state_wait(env.ctx);
}

/// Sends the results that were waiting for the high watermark to reach `offset`.
pub(super) fn on_high_watermark(env: &mut Env<'_, '_>, offset: i64) {
    env.log.commit(offset);
    if env.log.pending_events() == 0 {
        return;
    }
    while let Some(pending) = env.log.pop_committed() {
        pending.result(env.ctx, env.aggregator);
    }
    env.log.update_write_timer(env.host);
}

/// Fails the results whose write timeout has expired. The state is not reverted, because their
/// records may still be committed.
pub(super) fn on_write_timeout(env: &mut Env<'_, '_>) {
    while let Some(pending) = env.log.pop_expired(env.ctx.now) {
        let timed_out =
            env.log.timed_out(env.config.write_timeout_ms, SHARE_COORDINATOR_WRITE_TIMEOUT_MS.name());
        pending.fail(env.ctx, env.aggregator, coordinator_error(timed_out));
    }
    env.log.update_write_timer(env.host);
}
