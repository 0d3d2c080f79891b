//! Appends records and defers work until they are committed.
//!
//! A write is applied to the in-memory state once it is in the local log. Anything that depends on
//! the commit is queued as a [`DeferredEvent`]. So is the response of an operation that writes
//! nothing but reads uncommitted state.

use std::time::Duration;

use klamm_wire::ErrorCode;

use super::done::Done;
use super::env::Env;
use super::records::{Record, encode};
use super::shard::Shard;
use crate::runtime::coordinator_error;

/// The outcome of appending an operation's records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[must_use]
pub(crate) enum Wrote {
    /// There was nothing to write.
    Nothing,
    /// The records are in the log.
    Appended,
    /// The append failed, and the deferred event has been completed with the error.
    Failed(ErrorCode),
}

/// The reason that a write failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Failure {
    /// The error to return to clients.
    pub(crate) error: ErrorCode,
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
        done: Done,
    ) -> Wrote {
        let appended = encode(&records, env.wall_ms(), env.config)
            .and_then(|batch| env.log.append(env.host, env.ctx, batch));
        match appended {
            Ok(append) => {
                if replay {
                    for (offset, record) in (append.base_offset..).zip(records) {
                        self.replay(offset, record);
                    }
                }
                self.wait(env, done);
                Wrote::Appended
            }
            Err(error) => {
                let error = coordinator_error(error);
                self.finish(env, done, Err(Failure { error, in_log: false }));
                Wrote::Failed(error)
            }
        }
    }

    /// Runs `deferred` once all previous writes are committed.
    pub(crate) fn after_writes(&mut self, env: &mut Env<'_, '_>, done: Done) {
        if env.log.is_committed() {
            self.finish(env, done, Ok(()));
        } else {
            self.wait(env, done);
        }
    }

    /// Like [`Self::after_writes`], for use right after an append.
    pub(crate) fn wait(&mut self, env: &mut Env<'_, '_>, done: Done) {
        let is_first = env.log.waiting() == 0;
        env.log.wait(env.ctx.now + Duration::from_millis(env.config.commit_timeout_ms), done);
        if is_first {
            env.log.watch(env.host);
        }
        if let Some(high_watermark) = env.host.high_watermark(&env.log.name()) {
            self.on_high_watermark(env, high_watermark);
        }
    }

    /// Completes the deferred events that were waiting for the high watermark to reach `offset`.
    pub(crate) fn on_high_watermark(&mut self, env: &mut Env<'_, '_>, offset: i64) {
        if !env.log.commit(offset) {
            return;
        }
        self.offsets.commit(offset);
        if env.log.waiting() == 0 {
            return;
        }
        while let Some(done) = env.log.next_committed() {
            self.finish(env, done, Ok(()));
        }
        env.log.watch(env.host);
    }

    /// Fails the deferred events whose write timeout has expired. The state is not reverted,
    /// because their records may still be committed.
    pub(crate) fn on_write_timeout(&mut self, env: &mut Env<'_, '_>) {
        while let Some(done) = env.log.next_late(env.ctx.now) {
            let error = coordinator_error(ErrorCode::RequestTimedOut);
            self.finish(env, done, Err(Failure { error, in_log: true }));
        }
        env.log.watch(env.host);
    }
}
