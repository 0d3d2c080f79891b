//! The replicas hosted on this broker: leader and follower roles, and delayed operations
//! (`ReplicaManager`).
//!
//! [`ReplicaManager`] owns the replicas, the fetches to and from other brokers, the ISR change
//! proposals and the purgatories. It builds on [`BrokerServices`] and depends on neither the
//! handlers nor the coordinators: handlers call into it, and it queues partition events for the
//! coordinators and share groups.

mod alter_log_dirs;
mod alter_partition;
mod append;
mod apply_delta;
mod complete_delayed;
mod dirty_partitions;
pub(crate) mod fast_fetch_response;
pub(crate) mod fast_path;
mod fetch_messages;
mod fetch_response;
pub(crate) mod fetch_session;
mod fetcher_manager;
pub(crate) mod follower_fetch_request;
mod local_logs;
mod log_dir_failure;
pub(crate) mod metrics;
pub(crate) mod partition;
pub(crate) mod purgatory;
pub(crate) mod read_from_log;
pub(crate) mod rejections;
mod replica_fetcher;
pub(crate) mod replicas;
mod subscriptions;
pub(crate) mod timers;

use std::collections::VecDeque;
use std::time::Duration;

use klamm_common::breakpoint::Breakpoints;
use klamm_common::config::broker;
use klamm_common::{CallId, ConnectionId, Ctx, NodeId, SendError, TimerTable, Timestamp};
use klamm_coordinator::CoordinatorEvent;
use klamm_sorted::SortedSet;
use klamm_wire::{Response, Uuid};
use rustc_hash::FxHashMap;

use self::alter_partition::AlterPartitionManager;
use self::fast_path::FastPath;
use self::fetch_session::FetchSessionCache;
use self::fetcher_manager::ReplicaFetcherManager;
use self::partition::Slot;
use self::purgatory::delete_records::DelayedDeleteRecords;
use self::purgatory::fetch::DelayedFetch;
use self::purgatory::markers::MarkerRequests;
use self::purgatory::produce::DelayedProduce;
use self::purgatory::{OpId, Purgatory};
use self::replicas::Replicas;
use self::timers::{Call, Timer};
use crate::config::BrokerConfig;
use crate::services::BrokerServices;

/// The time for which a fetch session is protected from eviction, in milliseconds
/// (`FetchSession.MIN_INCREMENTAL_FETCH_SESSION_EVICTION_MS`).
const FETCH_SESSION_EVICTION_MS: i64 = 120_000;

/// A broker's replicas and the operations waiting on them.
#[derive(Debug, Clone)]
pub(crate) struct ReplicaManager {
    pub(crate) replicas: Replicas,
    /// The breakpoints that are armed on this broker.
    pub(crate) breakpoints: Breakpoints,
    /// One replica fetcher per leader that this broker follows.
    pub(crate) fetchers: ReplicaFetcherManager,
    alter_partition: AlterPartitionManager,
    /// The fetch sessions of consumers and followers.
    pub(crate) sessions: FetchSessionCache,
    /// Delayed produces, keyed by partition and required offset.
    pub(crate) produce_purgatory: Purgatory<(Slot, i64), DelayedProduce>,
    /// Delayed fetches, keyed by partition. Fetches in a session are found through the session
    /// instead.
    pub(crate) fetch_purgatory: Purgatory<Slot, DelayedFetch>,
    /// Delayed DeleteRecords requests, keyed by partition.
    pub(crate) delete_records_purgatory: Purgatory<Slot, DelayedDeleteRecords>,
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
    pub(crate) has_share_listeners: bool,
    /// The changed partitions to report to the share partitions, each with whether this broker has
    /// lost its leadership.
    pub(crate) share_notifications: SortedSet<((Uuid, i32), bool)>,
    pub(crate) timers: TimerTable<Timer>,
    /// In-flight requests to other nodes.
    pub(crate) calls: FxHashMap<CallId, Call>,
    /// Fetch responses that are passed to followers without a message.
    pub(crate) fast_path: FastPath,
}

impl ReplicaManager {
    /// Creates a manager without replicas. They are added as metadata is applied.
    pub(crate) fn new(config: &BrokerConfig) -> Self {
        let slots = config.get(broker::MAX_INCREMENTAL_FETCH_SESSION_CACHE_SLOTS);
        Self {
            replicas: Replicas::default(),
            breakpoints: Breakpoints::default(),
            fetchers: ReplicaFetcherManager::default(),
            alter_partition: AlterPartitionManager::default(),
            sessions: FetchSessionCache::new(usize::try_from(slots).unwrap_or(0), FETCH_SESSION_EVICTION_MS),
            produce_purgatory: Purgatory::default(),
            fetch_purgatory: Purgatory::default(),
            delete_records_purgatory: Purgatory::default(),
            markers: MarkerRequests::default(),
            fetch_checks: SortedSet::new(),
            parked_fetches: FxHashMap::default(),
            parked_followers: FxHashMap::default(),
            moves_due: false,
            coordinator_events: VecDeque::new(),
            has_share_listeners: false,
            share_notifications: SortedSet::new(),
            timers: TimerTable::default(),
            calls: FxHashMap::default(),
            fast_path: FastPath::default(),
        }
    }

    /// Handles the response from another node, or the failure of the request.
    pub(crate) fn on_response(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        call: Call,
        result: Result<Response, SendError>,
    ) {
        match call {
            Call::FollowerFetch { leader } => self.on_follower_fetch(services, ctx, leader, result),
            Call::FollowerOffset { leader, partition, timestamp } => {
                self.on_follower_offset(services, ctx, leader, &partition, timestamp, result);
            }
            Call::AlterPartition => {
                if self.alter_partition.on_response(&mut self.replicas, services, ctx, result) {
                    let retry_at = ctx.now + services.controller_link.channel.retry_delay();
                    self.timers.set(Timer::AlterPartitionRetry, retry_at);
                }
            }
        }
    }

    /// Handles an expired timer.
    pub(crate) fn on_timer(&mut self, services: &mut BrokerServices, ctx: &mut Ctx<'_>, timer: Timer) {
        match timer {
            Timer::AlterPartitionRetry => self.alter_partition.retry(),
            Timer::ShrinkIsrs => {
                self.alter_partition.shrink_isrs(&mut self.replicas, services, ctx);
                self.schedule_isr_check(&services.config, ctx);
            }
            Timer::MoveReplicas => self.move_replicas(services, ctx),
            Timer::RemoveDeletedLogs => self.remove_deleted_logs(services, ctx),
            Timer::FetcherBackoff(leader) => self.end_fetcher_backoff(leader),
            Timer::PartitionDelay(leader) => self.end_partition_delays(ctx, leader),
        }
    }

    /// Schedules the next check for lagging followers, after half of `replica.lag.time.max.ms`.
    pub(crate) fn schedule_isr_check(&mut self, config: &BrokerConfig, ctx: &Ctx<'_>) {
        self.timers.set(Timer::ShrinkIsrs, ctx.now + isr_check_interval(config));
    }

    /// Runs one pending action of the current step. Returns `false` if there is none.
    pub(crate) fn run_next_action(&mut self, services: &mut BrokerServices, ctx: &mut Ctx<'_>) -> bool {
        if let Some((slot, changes)) = self.replicas.next_changed() {
            self.on_partition_changed(services, ctx, slot, changes);
            return true;
        }
        if let Some(id) = self.fetch_checks.pop_first() {
            self.check_fetch(services, ctx, id, false);
            return true;
        }
        if let Some(call) = self.alter_partition.send(services, ctx) {
            self.calls.insert(call, Call::AlterPartition);
            return true;
        }
        self.send_fetches(services, ctx)
    }

    /// Returns the earliest deadline of any delayed operation.
    pub(crate) fn next_deadline(&self) -> Option<Timestamp> {
        let waits = [
            self.produce_purgatory.next_deadline(),
            self.fetch_purgatory.next_deadline(),
            self.delete_records_purgatory.next_deadline(),
        ];
        waits.iter().flatten().min().copied()
    }

    /// Completes all delayed operations that have timed out.
    pub(crate) fn expire_operations(&mut self, services: &mut BrokerServices, ctx: &mut Ctx<'_>) {
        while let Some((id, cause)) = self.produce_purgatory.first_due(ctx.now) {
            ctx.set_cause(cause);
            if let Some(mut op) = self.produce_purgatory.take(id) {
                op.expire(ctx, &self.replicas);
                self.complete_produce(services, ctx, op);
            }
        }
        while let Some((id, cause)) = self.delete_records_purgatory.first_due(ctx.now) {
            ctx.set_cause(cause);
            if let Some(mut op) = self.delete_records_purgatory.take(id) {
                op.expire(ctx, &self.replicas);
                op.complete(ctx);
            }
        }
        while let Some((id, cause)) = self.fetch_purgatory.first_due(ctx.now) {
            ctx.set_cause(cause);
            self.check_fetch(services, ctx, id, true);
        }
    }

    /// Discards the delayed fetch of a closed connection.
    pub(crate) fn drop_connection(&mut self, connection: ConnectionId) {
        if let Some(id) = self.parked_fetches.remove(&connection)
            && let Some(op) = self.fetch_purgatory.check_out(id)
        {
            self.drop_fetch(id, &op);
        }
    }

    /// Returns the number of delayed operations.
    pub(crate) fn delayed_operations(&self) -> usize {
        self.produce_purgatory.len()
            + self.fetch_purgatory.len()
            + self.delete_records_purgatory.len()
            + self.markers.len()
    }
}

/// Returns the interval between checks for lagging followers.
pub(crate) fn isr_check_interval(config: &BrokerConfig) -> Duration {
    let half = u64::try_from(config.hot.replica_lag_time_max_ms / 2).unwrap_or(1).max(1);
    Duration::from_millis(half)
}
