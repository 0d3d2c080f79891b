//! The replicas hosted on this broker: leader and follower roles, and delayed operations
//! (`ReplicaManager`).
//!
//! [`ReplicaManager`] owns the replicas, the fetches to and from other brokers, the ISR change
//! proposals and the purgatories. It builds on [`BrokerServices`] and depends on neither the
//! handlers nor the coordinators: handlers call into it, and it queues partition events for the
//! coordinators and share groups.

mod alter_partition;
mod appending;
mod apply;
pub(crate) mod at_once;
pub(crate) mod calls;
mod changes;
pub(crate) mod counts;
mod directories;
mod fetch_answer;
pub(crate) mod fetch_session;
mod fetchers;
mod fetching;
mod local_logs;
mod moving;
pub(crate) mod news;
pub(crate) mod next_fetch;
pub(crate) mod partition;
pub(crate) mod purgatory;
pub(crate) mod reading;
mod replica_fetcher;
pub(crate) mod replicas;
mod subscriptions;
mod touches;

use std::collections::VecDeque;
use std::time::Duration;

use klamm_coordinator::CoordinatorEvent;
use klamm_node::config::broker;
use klamm_node::pause::Pauses;
use klamm_node::{CallId, ConnectionId, Ctx, NodeId, SendError, TimerTable, Timestamp};
use klamm_sorted::SortedSet;
use klamm_wire::{Response, Uuid};
use rustc_hash::FxHashMap;

use self::alter_partition::AlterPartitionManager;
use self::at_once::AtOnce;
use self::calls::{Call, Timer};
use self::fetch_session::FetchSessionCache;
use self::fetchers::Fetchers;
use self::partition::Slot;
use self::purgatory::delete_records::DeleteRecordsOp;
use self::purgatory::fetch::FetchOp;
use self::purgatory::markers::MarkerRequests;
use self::purgatory::produce::ProduceOp;
use self::purgatory::{OpId, Purgatory};
use self::replicas::Replicas;
use crate::base::Base;
use crate::config::BrokerConfig;

/// The time for which a fetch session is protected from eviction, in milliseconds
/// (`FetchSession.MIN_INCREMENTAL_FETCH_SESSION_EVICTION_MS`).
const FETCH_SESSION_EVICTION_MS: i64 = 120_000;

/// A broker's replicas and the operations waiting on them.
#[derive(Debug, Clone)]
pub(crate) struct Replication {
    pub(crate) replicas: Replicas,
    /// The breakpoints that are armed on this broker.
    pub(crate) pauses: Pauses,
    /// One replica fetcher per leader that this broker follows.
    pub(crate) fetchers: Fetchers,
    alter_partition: AlterPartitionManager,
    /// The fetch sessions of consumers and followers.
    pub(crate) sessions: FetchSessionCache,
    /// Delayed produces, keyed by partition and required offset.
    pub(crate) produce_ops: Purgatory<(Slot, i64), ProduceOp>,
    /// Delayed fetches, keyed by partition. Fetches in a session are found through the session
    /// instead.
    pub(crate) fetch_ops: Purgatory<Slot, FetchOp>,
    /// Delayed DeleteRecords requests, keyed by partition.
    pub(crate) delete_ops: Purgatory<Slot, DeleteRecordsOp>,
    /// WriteTxnMarkers requests that are waiting for their markers to be committed.
    pub(crate) markers: MarkerRequests,
    /// Delayed fetches to recheck before the step ends.
    fetch_checks: SortedSet<OpId>,
    /// The delayed fetch of each client connection.
    parked_fetches: FxHashMap<ConnectionId, OpId>,
    /// The delayed fetch of each follower.
    pub(crate) parked_followers: FxHashMap<NodeId, OpId>,
    /// Whether the metadata has confirmed the target directory of a replica move.
    moves_due: bool,
    /// Events not yet delivered to the coordinators.
    pub(crate) coordinator_events: VecDeque<CoordinatorEvent>,
    /// Whether share partitions read from the logs and need change notifications.
    pub(crate) is_watched: bool,
    /// The changed partitions to report to the share partitions, each with whether this broker has
    /// lost its leadership.
    pub(crate) watched_changes: SortedSet<((Uuid, i32), bool)>,
    pub(crate) timers: TimerTable<Timer>,
    /// In-flight requests to other nodes.
    pub(crate) calls: FxHashMap<CallId, Call>,
    /// Fetch responses that are passed to followers without a message.
    pub(crate) at_once: AtOnce,
}

impl Replication {
    /// Creates a manager without replicas. They are added as metadata is applied.
    pub(crate) fn new(config: &BrokerConfig) -> Self {
        let slots = config.get(broker::MAX_INCREMENTAL_FETCH_SESSION_CACHE_SLOTS);
        Self {
            replicas: Replicas::default(),
            pauses: Pauses::default(),
            fetchers: Fetchers::default(),
            alter_partition: AlterPartitionManager::default(),
            sessions: FetchSessionCache::new(usize::try_from(slots).unwrap_or(0), FETCH_SESSION_EVICTION_MS),
            produce_ops: Purgatory::default(),
            fetch_ops: Purgatory::default(),
            delete_ops: Purgatory::default(),
            markers: MarkerRequests::default(),
            fetch_checks: SortedSet::new(),
            parked_fetches: FxHashMap::default(),
            parked_followers: FxHashMap::default(),
            moves_due: false,
            coordinator_events: VecDeque::new(),
            is_watched: false,
            watched_changes: SortedSet::new(),
            timers: TimerTable::default(),
            calls: FxHashMap::default(),
            at_once: AtOnce::default(),
        }
    }

    /// Handles the response from another node, or the failure of the request.
    pub(crate) fn on_answer(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        call: Call,
        result: Result<Response, SendError>,
    ) {
        match call {
            Call::FollowerFetch { leader } => self.on_follower_fetch(base, ctx, leader, result),
            Call::FollowerOffset { leader, partition, timestamp } => {
                self.on_follower_offset(base, ctx, leader, &partition, timestamp, result);
            }
            Call::AlterPartition => {
                if self.alter_partition.on_answer(&mut self.replicas, base, ctx, result) {
                    let again = ctx.now + base.control.channel.retry_delay();
                    self.timers.set(Timer::AlterPartitionRetry, again);
                }
            }
        }
    }

    /// Handles an expired timer.
    pub(crate) fn on_timer(&mut self, base: &mut Base, ctx: &mut Ctx<'_>, timer: Timer) {
        match timer {
            Timer::AlterPartitionRetry => self.alter_partition.retry(),
            Timer::ShrinkIsrs => {
                self.alter_partition.shrink_isrs(&mut self.replicas, base, ctx);
                self.schedule_isr_check(&base.config, ctx);
            }
            Timer::MoveReplicas => self.move_replicas(base, ctx),
            Timer::RemoveDeletedLogs => self.remove_deleted_logs(base, ctx),
            Timer::FetcherBackoff(leader) => self.end_fetcher_backoff(leader),
            Timer::FollowDelay(leader) => self.end_follow_delays(ctx, leader),
        }
    }

    /// Schedules the next check for lagging followers, after half of `replica.lag.time.max.ms`.
    pub(crate) fn schedule_isr_check(&mut self, config: &BrokerConfig, ctx: &Ctx<'_>) {
        self.timers.set(Timer::ShrinkIsrs, ctx.now + isr_check_interval(config));
    }

    /// Runs one pending action of the current step. Returns `false` if there is none.
    pub(crate) fn settle_one(&mut self, base: &mut Base, ctx: &mut Ctx<'_>) -> bool {
        if let Some((slot, changes)) = self.replicas.next_changed() {
            self.on_partition_changed(base, ctx, slot, changes);
            return true;
        }
        if let Some(id) = self.fetch_checks.pop_first() {
            self.check_fetch(base, ctx, id, false);
            return true;
        }
        if let Some(call) = self.alter_partition.send(base, ctx) {
            self.calls.insert(call, Call::AlterPartition);
            return true;
        }
        self.send_fetches(base, ctx)
    }

    /// Returns the earliest deadline of any delayed operation.
    pub(crate) fn next_deadline(&self) -> Option<Timestamp> {
        let waits = [
            self.produce_ops.next_deadline(),
            self.fetch_ops.next_deadline(),
            self.delete_ops.next_deadline(),
        ];
        waits.iter().flatten().min().copied()
    }

    /// Completes all delayed operations that have timed out.
    pub(crate) fn expire_operations(&mut self, base: &mut Base, ctx: &mut Ctx<'_>) {
        while let Some((id, cause)) = self.produce_ops.first_due(ctx.now) {
            ctx.follow(cause);
            if let Some(mut op) = self.produce_ops.take(id) {
                op.expire();
                self.complete_produce(base, ctx, op);
            }
        }
        while let Some((id, cause)) = self.delete_ops.first_due(ctx.now) {
            ctx.follow(cause);
            if let Some(mut op) = self.delete_ops.take(id) {
                op.expire();
                op.complete(ctx);
            }
        }
        while let Some((id, cause)) = self.fetch_ops.first_due(ctx.now) {
            ctx.follow(cause);
            self.check_fetch(base, ctx, id, true);
        }
    }

    /// Discards the delayed fetch of a closed connection.
    pub(crate) fn drop_connection(&mut self, connection: ConnectionId) {
        if let Some(id) = self.parked_fetches.remove(&connection)
            && let Some(op) = self.fetch_ops.lend(id)
        {
            self.drop_fetch(id, &op);
        }
    }

    /// Returns the number of delayed operations.
    pub(crate) fn waiting(&self) -> usize {
        self.produce_ops.len() + self.fetch_ops.len() + self.delete_ops.len() + self.markers.len()
    }
}

/// Returns the interval between checks for lagging followers.
pub(crate) fn isr_check_interval(config: &BrokerConfig) -> Duration {
    let half = u64::try_from(config.hot.replica_lag_time_max_ms / 2).unwrap_or(1).max(1);
    Duration::from_millis(half)
}
