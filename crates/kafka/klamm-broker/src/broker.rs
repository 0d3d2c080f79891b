//! The top-level broker: the entry points that the world calls, and the routing of events between
//! the broker's components.

mod fast_path;

use std::sync::Arc;
use std::time::Duration;

use klamm_common::config::{broker, log_dir_paths};
use klamm_common::{
    CallId, ConnectionId, Ctx, Effect, EventId, Incoming, Principal, ReplyTo, SendError, Timestamp,
    TopicPartition, WaitReason, WallTime,
};
use klamm_coordinator::group::{GroupCoordinator, GroupTimer};
use klamm_coordinator::host::GROUP_METADATA_TOPIC;
use klamm_coordinator::share_coordinator::{ShareCoordinator, ShareCoordinatorTimer};
use klamm_coordinator::transaction::{TransactionCoordinator, TransactionTimer};
use klamm_coordinator::{CoordinatorEvent, CoordinatorTimer};
use klamm_log::disk::FlushOutcome;
use klamm_log::{Disk, LogConfig, LogError};
use klamm_metadata::{Admission, ListenerLimits, METADATA_TOPIC, METADATA_TOPIC_ID};
use klamm_wire::{Response, StrBytes};

use crate::components::BrokerComponents;
use crate::config::{BrokerConfig, BrokerSettings};
use crate::controller_link::ControllerLink;
use crate::controller_link::event::ControllerEvent;
use crate::controller_link::lifecycle::LifecycleState;
use crate::controller_link::metadata::Metadata;
use crate::coordinators::{Coordinators, PendingCoordinatorWork};
use crate::handlers;
use crate::handlers::add_partitions_to_txn_manager::Waiter;
use crate::handlers::pending_requests::{self, PendingRequests};
use crate::log_maintenance::{LogMaintenance, Timer as LogTimer};
use crate::quota::Quotas;
use crate::replication::ReplicaManager;
use crate::sasl::{Authentication, SaslState};
use crate::services::BrokerServices;
use crate::share::manager::SharePartitionManager;
use crate::storage::Storage;
use crate::storage::log_dirs::{Dir, LoadedLogs, LogDirs};
use crate::telemetry::ClientMetricsManager;
use crate::timer_priority::{DLQ, PARTITION_METADATA, SHARE_STATE, first_due};

/// The error of a broker that failed to start.
#[derive(Debug, Clone)]
pub struct BootFailure {
    /// The cause of the failure.
    pub error: LogError,
    /// The broker's disk, returned so that the caller can retry. It may still have open files.
    pub disk: Box<dyn Disk>,
}

/// A broker. Each method call is one step: it never blocks, and it records its side effects in
/// `ctx`.
///
/// The caller delivers requests, responses and timers in any order. [`Broker::next_deadline`] may
/// change after each call.
#[derive(Debug, Clone)]
pub struct Broker {
    /// The state that request handlers use.
    pub(crate) components: BrokerComponents,
    /// Periodic log tasks.
    pub(crate) log_maintenance: LogMaintenance,
    /// Requests that are waiting for a response from another node.
    pub(crate) requests: PendingRequests,
    /// The authentication state of client connections.
    authentication: Authentication,
}

/// The components that have a timer table.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum TimerOwner {
    ControllerLink,
    Replication,
    LogMaintenance,
    Requests,
    PartitionMetadata,
    Coordinators,
    ShareLocks,
    ShareState,
    Dlq,
}

impl Broker {
    /// Starts a broker on a disk that is either empty or was used by a previous incarnation.
    ///
    /// # Errors
    ///
    /// Returns an error if the disk cannot be read or written.
    pub fn boot(
        mut settings: BrokerSettings,
        mut disk: Box<dyn Disk>,
        ctx: &mut Ctx<'_>,
    ) -> Result<Self, BootFailure> {
        let authentication = Authentication::new(std::mem::take(&mut settings.keys));
        let opened = BrokerConfig::new(settings)
            .map_err(|error| LogError::Invalid(error.to_string()))
            .and_then(|config| Ok((open_logs(&config, &mut *disk, ctx)?, config)));
        let ((dirs, found, futures, metadata), config) = match opened {
            Ok(opened) => opened,
            Err(error) => return Err(BootFailure { error, disk }),
        };
        let controller_link =
            ControllerLink::new(&config, metadata, ctx.rng.uuid(), dirs.previous_broker_epoch());
        let mut replica_manager = ReplicaManager::new(&config);
        replica_manager.replicas.set_verify_crcs(disk.is_real());
        let coordinators = Coordinators {
            groups: GroupCoordinator::new(
                config.layers(),
                config.settings.load_times.get(GROUP_METADATA_TOPIC).copied(),
            ),
            share_coordinator: ShareCoordinator::new(config.layers()),
            transactions: TransactionCoordinator::new(config.layers(), ctx.now),
        };
        let share = SharePartitionManager::new(&config);
        let quotas = Quotas::new(&config);
        let services = BrokerServices {
            config,
            storage: Storage::new(disk, dirs, found, futures),
            controller_link,
            quotas,
            denied_reads: Vec::new(),
        };
        let (telemetry, coordinator_work) =
            (ClientMetricsManager::default(), PendingCoordinatorWork::default());
        let components =
            BrokerComponents { services, replica_manager, share, telemetry, coordinators, coordinator_work };
        let mut broker = Self {
            components,
            log_maintenance: LogMaintenance::default(),
            requests: PendingRequests::default(),
            authentication,
        };
        if broker.components.services.config.settings.holds_expiry {
            broker.hold_expiry();
        }
        broker.start(ctx);
        broker.drain_actions(ctx);
        Ok(broker)
    }

    /// Schedules the initial timers and contacts the controller.
    fn start(&mut self, ctx: &mut Ctx<'_>) {
        let BrokerComponents { services, replica_manager, .. } = &mut self.components;
        self.log_maintenance.start(&services.config, ctx);
        replica_manager.schedule_isr_check(&services.config, ctx);
        services.controller_link.start(&services.config, &services.storage.dirs, ctx);
    }

    /// Handles an incoming request.
    pub fn on_request(&mut self, ctx: &mut Ctx<'_>, incoming: Incoming) {
        self.handle_request(ctx, incoming);
        self.components.services.denied_reads.clear();
    }

    fn handle_request(&mut self, ctx: &mut Ctx<'_>, incoming: Incoming) {
        if self.is_starting() {
            // Kafka starts its acceptors only once the broker is unfenced (`BrokerServer.startup`).
            // Until then its replicas may be older than other nodes assume: a leader that lost its
            // log in a power failure would make its followers truncate.
            ctx.close(incoming.reply_to);
            return;
        }
        let Some(incoming) = self.authentication.intercept(&self.components.services, ctx, incoming) else {
            return;
        };
        let to = incoming.reply_to;
        handlers::dispatch(&mut self.components, &mut self.requests, ctx, incoming);
        let has_reason = ctx.end_handling(to);
        self.drain_actions(ctx);
        if let ReplyTo::Client { connection, .. } = to
            && !has_reason
            && !ctx.has_completed(to)
        {
            ctx.report(connection, WaitReason::Unknown);
        }
    }

    /// Routes the response (or failure) of an outgoing request to the component that sent it.
    pub fn on_response(&mut self, ctx: &mut Ctx<'_>, call: CallId, result: Result<Response, SendError>) {
        let Self { components, requests, .. } = self;
        let BrokerComponents { services, replica_manager, share, coordinator_work, .. } = components;
        if let Some(call) = replica_manager.calls.remove(&call) {
            replica_manager.on_response(services, ctx, call, result);
        } else if let Some(call) = services.controller_link.channel.calls.remove(&call) {
            let event = services.controller_link.on_response(
                &services.config,
                &mut services.storage,
                ctx,
                call,
                result,
            );
            self.on_controller_event(ctx, event);
        } else if let Some(id) = requests.forward_calls.remove(&call) {
            requests.on_forwarded(&services.controller_link.channel, ctx, id, result);
        } else if let Some(coordinator) = requests.verification.calls.remove(&call) {
            requests.verification.on_response(ctx, coordinator, &result);
        } else if let Some(id) = share.persister.calls.remove(&call) {
            share.persister.on_response(services, ctx, id, result);
        } else if let Some(id) = share.end_offsets.calls.remove(&call) {
            share.end_offsets.on_response(ctx, id, result);
        } else if let Some(id) = share.dlq.calls.remove(&call) {
            share.dlq.on_response(replica_manager, services, ctx, id, result);
        } else if let Some(to) = coordinator_work.markers.remove(&call) {
            let (transactions, host) = &mut components.transactions();
            transactions.on_markers_response(host, ctx, to, &result);
        }
        self.drain_actions(ctx);
    }

    /// Fires all timers that are due at `ctx.now`.
    pub fn on_timer(&mut self, ctx: &mut Ctx<'_>) {
        while let Some(owner) = self.next_due(ctx.now) {
            self.fire_timer(ctx, owner);
            self.stamp_timers(ctx.trace.effect());
        }
        let BrokerComponents { services, replica_manager, share, .. } = &mut self.components;
        replica_manager.expire_operations(services, ctx);
        share.expire(replica_manager, services, ctx);
        self.drain_actions(ctx);
    }

    /// Returns the owner of the next timer that is due, if any.
    fn next_due(&self, now: Timestamp) -> Option<TimerOwner> {
        let BrokerComponents { services, replica_manager, share, coordinator_work, .. } = &self.components;
        let with_priority =
            |next: Option<Timestamp>, priority| next.filter(|at| *at <= now).map(|at| (at, priority));
        let due = [
            (first_due(&services.controller_link.channel.timers, now), TimerOwner::ControllerLink),
            (first_due(&replica_manager.timers, now), TimerOwner::Replication),
            (first_due(&self.log_maintenance.timers, now), TimerOwner::LogMaintenance),
            (first_due(&self.requests.timers, now), TimerOwner::Requests),
            (
                with_priority(share.end_offsets.timers.next(), PARTITION_METADATA),
                TimerOwner::PartitionMetadata,
            ),
            (first_due(&coordinator_work.timers, now), TimerOwner::Coordinators),
            (first_due(&share.locks, now), TimerOwner::ShareLocks),
            (with_priority(share.persister.timers.next(), SHARE_STATE), TimerOwner::ShareState),
            (with_priority(share.dlq.timers.next(), DLQ), TimerOwner::Dlq),
        ];
        due.into_iter().filter_map(|(due, owner)| Some((due?, owner))).min().map(|(_, owner)| owner)
    }

    /// Fires the earliest due timer of `owner`.
    fn fire_timer(&mut self, ctx: &mut Ctx<'_>, owner: TimerOwner) {
        let now = ctx.now;
        let BrokerComponents { services, replica_manager, share, coordinator_work, .. } =
            &mut self.components;
        match owner {
            TimerOwner::ControllerLink => {
                let Some((timer, cause)) = services.controller_link.channel.timers.pop_due(now) else {
                    return;
                };
                ctx.set_cause(cause);
                let event =
                    services.controller_link.on_timer(&services.config, &services.storage.dirs, ctx, timer);
                self.on_controller_event(ctx, event);
            }
            TimerOwner::Replication => {
                let Some((timer, cause)) = replica_manager.timers.pop_due(now) else { return };
                ctx.set_cause(cause);
                replica_manager.on_timer(services, ctx, timer);
            }
            TimerOwner::LogMaintenance => {
                let Some((timer, cause)) = self.log_maintenance.timers.pop_due(now) else { return };
                ctx.set_cause(cause);
                self.log_maintenance.on_timer(replica_manager, services, ctx, &timer);
            }
            TimerOwner::Requests => {
                let Some((timer, cause)) = self.requests.timers.pop_due(now) else { return };
                ctx.set_cause(cause);
                self.on_request_timer(ctx, timer);
            }
            TimerOwner::PartitionMetadata => {
                let Some((id, cause)) = share.end_offsets.timers.pop_due(now) else { return };
                ctx.set_cause(cause);
                share.end_offsets.send(services, ctx, id);
            }
            TimerOwner::Coordinators => {
                let Some((timer, cause)) = coordinator_work.timers.pop_due(now) else { return };
                ctx.set_cause(cause);
                self.on_coordinator_timer(ctx, timer);
            }
            TimerOwner::ShareLocks => {
                let Some((key, cause)) = share.locks.pop_due(now) else { return };
                ctx.set_cause(cause);
                share.expire_locks(services, ctx, &key);
            }
            TimerOwner::ShareState => {
                let Some((id, cause)) = share.persister.timers.pop_due(now) else { return };
                ctx.set_cause(cause);
                share.persister.retry(services, ctx, id);
            }
            TimerOwner::Dlq => {
                let Some((id, cause)) = share.dlq.timers.pop_due(now) else { return };
                ctx.set_cause(cause);
                share.dlq.advance(replica_manager, services, ctx, id);
            }
        }
    }

    fn on_request_timer(&mut self, ctx: &mut Ctx<'_>, timer: pending_requests::Timer) {
        let Self { components, requests, .. } = self;
        match timer {
            pending_requests::Timer::Forward(id) => {
                requests.send_forwarded(&components.services.controller_link.channel, ctx, id)
            }
            pending_requests::Timer::AddPartitionsRetry(id) => {
                handlers::produce::verify::retry_verification(components, requests, ctx, id);
            }
            pending_requests::Timer::FindCoordinator => {
                requests.expire_find_coordinators(&components.services, ctx)
            }
        }
    }

    fn on_coordinator_timer(&mut self, ctx: &mut Ctx<'_>, timer: CoordinatorTimer) {
        let (coordinators, host) = &mut self.components.with_host();
        match timer {
            CoordinatorTimer::Group(timer) => coordinators.groups.on_timer(host, ctx, timer),
            CoordinatorTimer::Share(timer) => coordinators.share_coordinator.on_timer(host, ctx, timer),
            CoordinatorTimer::Transaction(timer) => coordinators.transactions.on_timer(host, ctx, timer),
        }
    }

    /// Holds the tasks that remove old records, commits, producers and transactions. A member that
    /// a coordinator loads does not expire until it has sent a heartbeat.
    pub fn hold_expiry(&mut self) {
        self.log_maintenance.timers.start_holding(|timer| {
            matches!(timer, LogTimer::Retention | LogTimer::InitialRetention | LogTimer::Clean)
        });
        self.components.coordinator_work.timers.start_holding(|timer| {
            matches!(
                timer,
                CoordinatorTimer::Group(GroupTimer::ExpireOffsets { .. })
                    | CoordinatorTimer::Share(
                        ShareCoordinatorTimer::Prune | ShareCoordinatorTimer::ColdSnapshots
                    )
                    | CoordinatorTimer::Transaction(
                        TransactionTimer::AbortTimedOut | TransactionTimer::RemoveExpired
                    )
            )
        });
    }

    /// Ends [`Broker::hold_expiry`].
    pub fn release_expiry(&mut self, ctx: &Ctx<'_>) {
        self.log_maintenance.timers.release(ctx.now);
        self.components.coordinator_work.timers.release(ctx.now);
    }

    /// Records `cause` as the trace cause of all timers set during the current step.
    pub fn stamp_timers(&mut self, cause: Option<EventId>) {
        let BrokerComponents { services, replica_manager, share, coordinator_work, .. } =
            &mut self.components;
        services.controller_link.channel.timers.assign_cause(cause);
        replica_manager.timers.assign_cause(cause);
        self.log_maintenance.timers.assign_cause(cause);
        self.requests.timers.assign_cause(cause);
        share.end_offsets.timers.assign_cause(cause);
        coordinator_work.timers.assign_cause(cause);
        share.locks.assign_cause(cause);
        share.persister.timers.assign_cause(cause);
        share.dlq.timers.assign_cause(cause);
    }

    /// Returns the time at which [`Broker::on_timer`] must next be called.
    pub fn next_deadline(&self) -> Option<Timestamp> {
        let BrokerComponents { services, replica_manager, share, coordinator_work, .. } = &self.components;
        let next = [
            services.controller_link.channel.timers.next(),
            replica_manager.timers.next(),
            self.log_maintenance.timers.next(),
            self.requests.timers.next(),
            share.end_offsets.timers.next(),
            coordinator_work.timers.next(),
            share.locks.next(),
            share.persister.timers.next(),
            share.dlq.timers.next(),
            replica_manager.next_deadline(),
            share.next_deadline(),
        ];
        // Hot path: this is called after every step.
        let first = next.iter().fold(Timestamp::MAX, |first, at| first.min(at.unwrap_or(Timestamp::MAX)));
        (first != Timestamp::MAX).then_some(first)
    }

    /// Registers a new client connection on a listener that requires SASL authentication.
    pub fn require_sasl(&mut self, connection: ConnectionId, listener: StrBytes) {
        self.authentication.require_sasl(connection, listener);
    }

    /// Sets the JSON Web Key Set (JWKS) for `url`, which is used to verify OAuth tokens.
    pub fn set_jwks(&mut self, url: StrBytes, keys: StrBytes) {
        self.authentication.set_jwks(url, keys);
    }

    /// Authenticates a client by the distinguished name of its TLS certificate and returns its
    /// principal.
    ///
    /// # Errors
    ///
    /// Returns an error if no rule in `ssl.principal.mapping.rules` matches the name.
    pub fn authenticate_certificate(
        &mut self,
        connection: ConnectionId,
        listener: &str,
        name: &str,
    ) -> Result<Principal, String> {
        self.authentication.authenticate_certificate(&self.components.services, connection, listener, name)
    }

    /// Returns whether the broker's metadata has a SCRAM credential for `user`.
    pub fn has_scram_credential(&self, user: &str) -> bool {
        self.components.services.image().scram.of(user).next().is_some()
    }

    /// Returns the connection's SASL state, which determines what the client sends next.
    pub fn sasl_state(&self, connection: ConnectionId) -> SaslState {
        self.authentication.sasl_state(connection)
    }

    /// Applies the connection quotas to a new connection from `address`, and returns whether and
    /// when it is accepted.
    pub fn admit(
        &mut self,
        now: Timestamp,
        address: &StrBytes,
        listener: Option<&ListenerLimits>,
    ) -> Admission {
        let BrokerServices { config, controller_link, quotas, .. } = &mut self.components.services;
        quotas.connections.admit(
            &controller_link.metadata.image().client_quotas,
            config.layers(),
            address,
            listener,
            now,
        )
    }

    /// Returns the broker's static and dynamic configuration.
    pub const fn layered_config(&self) -> &klamm_common::config::BrokerConfig {
        self.components.services.config.layers()
    }

    /// Returns `max.connections`, without parsing it.
    pub const fn max_connections(&self) -> usize {
        self.components.services.config.hot.max_connections
    }

    /// Records the time spent on a client's request against its quota, and returns the throttle
    /// time.
    pub fn record_request_time(
        &mut self,
        wall: WallTime,
        to: ReplyTo,
        client_id: &StrBytes,
        elapsed: Duration,
    ) -> Duration {
        let user = self.authentication.principal(to).name;
        let BrokerServices { controller_link, quotas, .. } = &mut self.components.services;
        let image = &controller_link.metadata.image().client_quotas;
        quotas.clients.record_request_time(image, &user, client_id, elapsed, wall.millis())
    }

    /// Releases the state of a client connection that has closed.
    pub fn on_disconnect(&mut self, ctx: &mut Ctx<'_>, connection: ConnectionId) {
        self.authentication.drop_connection(connection);
        let BrokerComponents { services, replica_manager, share, telemetry, coordinators, .. } =
            &mut self.components;
        replica_manager.drop_connection(connection);
        telemetry.drop_connection(connection);
        self.requests.drop_connection(connection);
        services.controller_link.drop_connection(connection);
        coordinators.transactions.drop_connection(connection);
        share.on_disconnect(replica_manager, services, ctx, connection);
        self.drain_actions(ctx);
    }

    /// Starts a controlled shutdown: requests that the controller move leadership away, then stops
    /// with [`klamm_common::Effect::Halt`].
    pub fn start_controlled_shutdown(&mut self, ctx: &mut Ctx<'_>) {
        let BrokerServices { config, storage, controller_link, .. } = &mut self.components.services;
        let event = controller_link.start_controlled_shutdown(config, &storage.dirs, ctx);
        self.on_controller_event(ctx, event);
        self.drain_actions(ctx);
    }

    /// Records the outcome of an fsync job obtained from [`Disk::take_flush_jobs`].
    pub fn on_flushed(&mut self, ctx: &mut Ctx<'_>, outcome: &FlushOutcome) {
        let BrokerComponents { services, replica_manager, .. } = &mut self.components;
        self.log_maintenance.on_flush_complete(replica_manager, services, ctx, outcome);
        self.drain_actions(ctx);
    }

    /// Ends this incarnation and returns its disk.
    pub fn into_disk(self) -> Box<dyn Disk> {
        self.components.services.storage.disk
    }

    /// Whether the broker is registered, unfenced and caught up with the metadata log.
    pub const fn is_ready(&self) -> bool {
        matches!(self.components.services.controller_link.lifecycle.state, LifecycleState::Running)
    }

    /// Whether the broker has not been unfenced since it started.
    pub const fn is_starting(&self) -> bool {
        self.components.services.controller_link.lifecycle.was_never_unfenced()
    }

    /// Handles an event from the controller link.
    fn on_controller_event(&mut self, ctx: &mut Ctx<'_>, event: ControllerEvent) {
        let BrokerComponents { services, replica_manager, .. } = &mut self.components;
        match event {
            ControllerEvent::None => {}
            ControllerEvent::Metadata => self.components.publish_metadata(ctx),
            ControllerEvent::MetadataApplyFailed(from, apply_error) => {
                if let Some(error) = &apply_error.failure {
                    replica_manager.on_log_failure(services, ctx, Dir::METADATA, error);
                }
                services.controller_link.on_metadata_apply_error(ctx, from, "log", apply_error);
                services.controller_link.fetch_metadata(&services.config, &services.storage.dirs, ctx);
            }
            ControllerEvent::Snapshot(from, id, contents) => {
                self.components.publish_metadata(ctx);
                let BrokerComponents { services, replica_manager, .. } = &mut self.components;
                if let Err(apply_error) =
                    services.controller_link.install_snapshot(&mut services.storage, ctx, id, &contents)
                {
                    if let Some(error) = &apply_error.failure {
                        replica_manager.on_log_failure(services, ctx, Dir::METADATA, error);
                    }
                    services.controller_link.on_metadata_apply_error(ctx, from, "snapshot", apply_error);
                }
                services.controller_link.fetch_metadata(&services.config, &services.storage.dirs, ctx);
                self.components.publish_metadata(ctx);
            }
            ControllerEvent::CaughtUp { is_fenced } => {
                replica_manager.rename_stray_logs(services, ctx);
                services.controller_link.on_recovery_complete(
                    &services.config,
                    &services.storage.dirs,
                    ctx,
                    is_fenced,
                );
            }
            ControllerEvent::ProducerIds { arrived } => {
                replica_manager.coordinator_events.push_back(CoordinatorEvent::ProducerIds { arrived });
            }
            ControllerEvent::MayStop => {
                if services.controller_link.lifecycle.shut_down() {
                    self.log_maintenance.close_logs(replica_manager, services, ctx);
                    ctx.effects.push(Effect::Halt);
                }
            }
        }
    }

    /// Finishes a step by running its follow-up actions one at a time until none remain. An action
    /// can queue further actions. The priority order is fixed, to keep runs deterministic:
    ///
    /// 1. Deliver partition events and responses from other nodes to the coordinators.
    /// 2. Check the delayed operations, including fetches, of partitions that changed.
    /// 3. Send pending requests to other nodes: ISR changes, fetches, directory assignments and
    ///    transaction verification.
    /// 4. Deliver log changes and share coordinator responses to the share partitions.
    ///
    /// An action runs only when no higher-priority one is pending. Transaction markers and
    /// FindCoordinator responses are sent last, because they batch the results of the whole step.
    pub(crate) fn drain_actions(&mut self, ctx: &mut Ctx<'_>) {
        while self.deliver_coordinator_event(ctx) || self.run_next_action(ctx) {}
        let (transactions, host) = &mut self.components.transactions();
        transactions.flush_markers(host, ctx);
        self.requests.complete_find_coordinators(&self.components.services, ctx);
        self.requests.authorization_filter.apply(ctx.effects);
    }

    /// Delivers one pending event to the coordinators, or to a request that is waiting for one.
    /// Returns `false` if there is none.
    fn deliver_coordinator_event(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let Self { components, requests, .. } = self;
        if let Some(event) = components.replica_manager.coordinator_events.pop_front() {
            components.replica_manager.cancel_paused_load(&event);
            let (coordinators, host) = &mut components.with_host();
            coordinators.share_coordinator.on_event(host, ctx, &event);
            coordinators.transactions.on_event(host, ctx, &event);
            coordinators.groups.on_event(host, ctx, event);
        } else if let Some((waiter, errors)) = requests.verification.completed.pop_front() {
            let to = waiter.reply_to();
            // The request may have to wait again, for another reason than an earlier action.
            ctx.wait_reason = None;
            match waiter {
                Waiter::Produce(waiter) => {
                    handlers::produce::verify::on_verified(components, requests, ctx, waiter, errors);
                }
                Waiter::TxnOffsetCommit(waiter) => {
                    handlers::txn_offset_commit::on_verified(components, ctx, *waiter, &errors);
                }
            }
            ctx.end_handling(to);
        } else if let Some((pending, responses)) = components.share.persister.completed_batches.pop_front() {
            let (groups, host) = &mut components.groups();
            groups.on_persister_results(host, ctx, pending, responses);
        } else if let Some((pending, responses, end_offsets)) =
            components.share.end_offsets.completed.pop_front()
        {
            let (groups, host) = &mut components.groups();
            groups.on_share_end_offsets(host, ctx, pending, &responses, &end_offsets);
        } else {
            return false;
        }
        true
    }

    /// Runs one pending action of the current step. Returns `false` if there is none.
    fn run_next_action(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let BrokerComponents { services, replica_manager, share, .. } = &mut self.components;
        replica_manager.run_next_action(services, ctx)
            || services.controller_link.send_assignments(&services.config, ctx)
            || self.requests.verification.send(&services.config, ctx)
            || share.run_next_action(replica_manager, services, ctx)
    }
}

/// Opens the log directories, the replica logs and future logs in them, and the local copy of the
/// metadata log.
fn open_logs(
    config: &BrokerConfig,
    disk: &mut dyn Disk,
    ctx: &mut Ctx<'_>,
) -> Result<(LogDirs, LoadedLogs, LoadedLogs, Metadata), LogError> {
    let paths = log_dir_paths(&config.get(broker::LOG_DIRS).unwrap_or_default())
        .map_err(|error| LogError::Invalid(error.to_string()))?;
    let defaults = config.log_config(&klamm_metadata::ConfigsImage::default(), "");
    let mut limits = config.log_limits();
    if config.settings.holds_expiry {
        // Loading a log also removes its expired producers.
        limits.producer_id_expiration_ms = i64::MAX;
    }
    let (mut dirs, mut found, futures) =
        LogDirs::open(paths, limits, &config.settings, &defaults, disk, ctx)?;
    let name = TopicPartition::new(METADATA_TOPIC, 0);
    let metadata = match (found.remove(&name), dirs.manager_mut(Dir::METADATA)) {
        (Some((_, loaded)), _) => loaded.log,
        (None, Some(manager)) => {
            let (id, now) = (Some(METADATA_TOPIC_ID), ctx.wall.millis());
            manager.create_log(disk, METADATA_TOPIC, 0, id, metadata_config(), now)?
        }
        (None, None) => {
            return Err(LogError::Invalid("the metadata log directory is not available".to_owned()));
        }
    };
    dirs.cordon(&config.cordoned_log_dirs());
    let metadata = Metadata::open(metadata, disk, ctx.wall.millis())?;
    Ok((dirs, found, futures, metadata))
}

/// Returns the configuration of the metadata log. Only a snapshot can replace its records.
fn metadata_config() -> Arc<LogConfig> {
    Arc::new(LogConfig {
        retention_ms: -1,
        retention_bytes: -1,
        max_message_bytes: i32::MAX as u32,
        ..LogConfig::default()
    })
}
