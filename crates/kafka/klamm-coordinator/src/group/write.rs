//! Appends records and defers work until they are committed.
//!
//! A write is applied to the in-memory state once it is in the local log. Anything that depends on
//! the commit is queued as a [`DeferredEvent`]. So is the response of an operation that writes
//! nothing but reads uncommitted state.

use std::time::Duration;

use klamm_common::Rejection;
use klamm_common::config::group::OFFSETS_COMMIT_TIMEOUT_MS;

use super::deferred::DeferredEvent;
use super::env::Env;
use super::records::{Record, encode};
use super::shard::Shard;
use crate::runtime::coordinator_error;

/// The outcome of appending an operation's records.
#[derive(Debug, Clone, PartialEq, Eq)]
#[must_use]
pub(crate) enum WriteOutcome {
    /// There was nothing to write.
    Nothing,
    /// The records are in the log.
    Appended,
    /// The append failed, and the deferred event has been completed with the error.
    Failed(Rejection),
}

/// The reason that a write failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct WriteFailure {
    /// The error to return to clients.
    pub(crate) rejection: Rejection,
    /// Whether the records are in the log despite the failure. If so they may still be committed,
    /// so the state must keep reflecting them.
    pub(crate) in_log: bool,
}

impl Shard {
    /// Appends records as one batch and replays them. Runs `deferred` once they are committed, or
    /// immediately if the append fails. Pass `replay = false` if the caller updates the state
    /// itself.
    pub(crate) fn write(
        &mut self,
        env: &mut Env<'_, '_>,
        records: Vec<Record>,
        replay: bool,
        deferred: DeferredEvent,
    ) -> WriteOutcome {
        let appended = encode(&records, env.wall_ms(), env.config)
            .and_then(|batch| env.log.append(env.host, env.ctx, batch));
        match appended {
            Ok(append) => {
                if replay {
                    for (offset, record) in (append.base_offset..).zip(records) {
                        self.replay(offset, record);
                    }
                }
                self.defer(env, deferred);
                WriteOutcome::Appended
            }
            Err(rejection) => self.fail_write(env, deferred, append_failed(&records, rejection)),
        }
    }

    /// Completes the deferred event of an operation whose records are not in the log.
    #[cold]
    pub(crate) fn fail_write(
        &mut self,
        env: &mut Env<'_, '_>,
        deferred: DeferredEvent,
        rejection: Rejection,
    ) -> WriteOutcome {
        let failure = WriteFailure { rejection, in_log: false };
        self.complete_deferred(env, deferred, Err(&failure));
        WriteOutcome::Failed(failure.rejection)
    }

    /// Runs `deferred` once all previous writes are committed.
    pub(crate) fn after_writes(&mut self, env: &mut Env<'_, '_>, deferred: DeferredEvent) {
        if env.log.is_committed() {
            self.complete_deferred(env, deferred, Ok(()));
        } else {
            self.defer(env, deferred);
        }
    }

    /// Like [`Self::after_writes`], for use right after an append.
    pub(crate) fn defer(&mut self, env: &mut Env<'_, '_>, deferred: DeferredEvent) {
        let is_first = env.log.pending_events() == 0;
        let has_request = !matches!(deferred, DeferredEvent::Noop | DeferredEvent::NewGroup { .. });
        env.log.defer(env.ctx.now + Duration::from_millis(env.config.commit_timeout_ms), deferred);
        if is_first {
            env.log.update_write_timer(env.host);
        }
        if let Some(high_watermark) = env.host.high_watermark(&env.log.name()) {
            self.on_high_watermark(env, high_watermark);
        }
        if has_request {
            env.log.state_wait(env.ctx);
        }
    }

    /// Completes the deferred events that were waiting for the high watermark to reach `offset`.
    pub(crate) fn on_high_watermark(&mut self, env: &mut Env<'_, '_>, offset: i64) {
        if !env.log.commit(offset) {
            return;
        }
        self.offsets.commit(offset);
        if env.log.pending_events() == 0 {
            return;
        }
        while let Some(deferred) = env.log.pop_committed() {
            self.complete_deferred(env, deferred, Ok(()));
        }
        env.log.update_write_timer(env.host);
    }

    /// Fails the deferred events whose write timeout has expired. The state is not reverted,
    /// because their records may still be committed.
    pub(crate) fn on_write_timeout(&mut self, env: &mut Env<'_, '_>) {
        while let Some(deferred) = env.log.pop_expired(env.ctx.now) {
            let timed_out = env.log.timed_out(env.config.commit_timeout_ms, OFFSETS_COMMIT_TIMEOUT_MS.name());
            let failure = WriteFailure { rejection: coordinator_error(timed_out), in_log: true };
            self.complete_deferred(env, deferred, Err(&failure));
        }
        env.log.update_write_timer(env.host);
    }
}

/// Returns the client's rejection for records that the log has rejected.
#[cold]
pub(crate) fn append_failed(records: &[Record], rejection: Rejection) -> Rejection {
    let rejection = coordinator_error(rejection);
    match records.first() {
        Some(record) => rejection.in_context(format_args!("{} could not be stored", record.describe())),
        None => rejection,
    }
}
