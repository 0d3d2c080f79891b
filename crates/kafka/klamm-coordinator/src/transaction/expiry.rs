//! Periodic tasks that abort timed-out transactions and remove expired transactional ids.

use std::time::Duration;

use klamm_common::state::TransactionState;
use klamm_common::{Ctx, Timestamp};
use klamm_wire::StrBytes;

use super::change::{CompletionAction, PendingChange};
use super::metadata::{TransactionMetadata, TxnTransitMetadata};
use super::requests::{EndReply, EndTransaction};
use super::{TransactionCoordinator, TransactionTimer, records, server_version};
use crate::host::{CoordinatorTimer, Host};

/// The maximum total size of the ids in one batch of tombstones, in bytes.
const MAX_TOMBSTONE_BYTES: usize = 512 * 1024;

impl TransactionCoordinator {
    /// Returns the time between two checks for transactions that have timed out.
    pub const fn check_interval(&self) -> std::time::Duration {
        self.config.abort_timed_out_interval
    }

    /// Schedules both periodic tasks, as long as this broker leads a partition.
    pub(super) fn schedule_periodic_tasks(&self, host: &mut dyn Host, ctx: &Ctx<'_>) {
        let tasks = [
            (TransactionTimer::AbortTimedOut, self.config.abort_timed_out_interval),
            (TransactionTimer::RemoveExpired, self.config.remove_expired_interval),
        ];
        for (timer, interval) in tasks {
            let timer = CoordinatorTimer::from(timer);
            if !host.has_timer(&timer) && !self.shards.is_empty() {
                host.set_timer(timer, next_after(self.started_at, interval, ctx.now));
            }
        }
    }

    /// Returns a periodic task's interval, and the earliest wall-clock time in milliseconds at
    /// which it could have work if no transaction starts or ends (`None` for never). Returns `None`
    /// for any other timer.
    pub fn periodic_task_schedule(&self, timer: &TransactionTimer) -> Option<(Duration, Option<i64>)> {
        let ids = || self.shards.iter().flat_map(|owned| owned.state.values());
        let id_expiration_ms = self.config.id_expiration_ms;
        match timer {
            TransactionTimer::AbortTimedOut => {
                let ongoing = ids().filter(|metadata| metadata.current.state == TransactionState::Ongoing);
                let next = ongoing.map(|metadata| {
                    metadata.current.start_ms.saturating_add(metadata.current.timeout_ms.into())
                });
                Some((self.config.abort_timed_out_interval, next.min()))
            }
            TransactionTimer::RemoveExpired => {
                let idle = ids().filter(|metadata| metadata.current.state.is_expiration_allowed());
                let next =
                    idle.map(|metadata| metadata.current.last_update_ms.saturating_add(id_expiration_ms));
                Some((self.config.remove_expired_interval, next.min()))
            }
            _ => None,
        }
    }

    /// Aborts every transaction that has exceeded its transaction timeout.
    pub(super) fn abort_timed_out(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>) {
        let now_ms = ctx.wall.millis();
        let mut timed_out: Vec<(StrBytes, TxnTransitMetadata)> = Vec::new();
        for owned in self.shards.all_serving_mut() {
            for (id, metadata) in &mut owned.state {
                if has_timed_out(metadata, now_ms)
                    && let Ok(transit) = metadata.prepare_fence()
                {
                    timed_out.push((id.clone(), transit));
                }
            }
        }
        for (transactional_id, transit) in timed_out {
            self.abort_fenced(host, ctx, transactional_id, &transit, EndReply::TimedOut { by_fault: false });
        }
        self.schedule_periodic_tasks(host, ctx);
    }

    /// Aborts an open transaction as if it had exceeded its timeout. Only faults use this.
    pub fn time_out(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, transactional_id: &StrBytes) {
        if let Ok((_, Some(metadata))) = self.transaction(transactional_id)
            && has_timed_out(metadata, i64::MAX)
            && let Ok(transit) = metadata.prepare_fence()
        {
            self.abort_fenced(
                host,
                ctx,
                transactional_id.clone(),
                &transit,
                EndReply::TimedOut { by_fault: true },
            );
        }
    }

    /// Aborts a timed-out transaction, given the transition that fences its producer.
    fn abort_fenced(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        transactional_id: StrBytes,
        fence: &TxnTransitMetadata,
        reply: EndReply,
    ) {
        let end = EndTransaction {
            transactional_id,
            producer_id: fence.producer_id,
            producer_epoch: fence.producer_epoch,
            commit: false,
            reply,
        };
        let version = server_version(host);
        self.end_transaction(host, ctx, end, version);
    }

    /// Removes every id that has no open transaction and has not changed for
    /// `transactional.id.expiration.ms`.
    pub(super) fn remove_expired(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>) {
        let cutoff_ms = ctx.wall.millis().saturating_sub(self.config.id_expiration_ms);
        let partitions: Vec<i32> = self.shards.indexes().collect();
        for partition in partitions {
            while let Some(expired) = self.next_expired(partition, cutoff_ms)
                && self.write_tombstones(host, ctx, partition, expired)
            {}
        }
        self.schedule_periodic_tasks(host, ctx);
    }

    /// Prepares the removal of as many of a partition's expired ids as fit in a batch. Returns
    /// `None` if there are none left.
    fn next_expired(
        &mut self,
        partition: i32,
        cutoff_ms: i64,
    ) -> Option<Vec<(StrBytes, TxnTransitMetadata)>> {
        let owned = self.shards.serving_mut(partition).ok()?;
        let mut expired = Vec::new();
        let mut bytes = 0;
        for (id, metadata) in &mut owned.state {
            let is_expired = metadata.current.state.is_expiration_allowed()
                && metadata.current.last_update_ms <= cutoff_ms;
            if is_expired
                && metadata.pending.is_none()
                && let Ok(transit) = metadata.prepare_dead()
            {
                bytes += id.len();
                expired.push((id.clone(), transit));
                if bytes >= MAX_TOMBSTONE_BYTES {
                    break;
                }
            }
        }
        (!expired.is_empty()).then_some(expired)
    }

    /// Returns `false` if the append fails, in which case the next run retries.
    fn write_tombstones(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        partition: i32,
        transits: Vec<(StrBytes, TxnTransitMetadata)>,
    ) -> bool {
        let ids: Vec<StrBytes> = transits.iter().map(|(id, _)| id.clone()).collect();
        let batch = records::encode_tombstones(&ids, ctx.wall.millis());
        let change = PendingChange { transits, action: CompletionAction::Expire };
        self.write(host, ctx, partition, batch, self.config.request_timeout, change)
    }
}

/// Whether a transaction has timed out. A timeout of `i32::MAX` marks an externally coordinated
/// two-phase commit, which never times out.
fn has_timed_out(metadata: &TransactionMetadata, now_ms: i64) -> bool {
    let current = &metadata.current;
    metadata.pending.is_none()
        && current.state == TransactionState::Ongoing
        && current.timeout_ms != i32::MAX
        && current.start_ms.saturating_add(current.timeout_ms.into()) < now_ms
}

/// Returns the first time after `now` that is a whole number of intervals after `start`.
fn next_after(start: Timestamp, interval: Duration, now: Timestamp) -> Timestamp {
    let interval_ns = interval.as_nanos().max(1);
    let intervals = now.since(start).as_nanos() / interval_ns + 1;
    start + Duration::from_nanos(u64::try_from(intervals.saturating_mul(interval_ns)).unwrap_or(u64::MAX))
}
