//! The top-level broker: the entry points that the world calls, and the routing of events between
//! the broker's components.

mod at_once;

use std::sync::Arc;
use std::time::Duration;

use klamm_coordinator::group::GroupCoordinator;
use klamm_coordinator::share_coordinator::ShareCoordinator;
use klamm_coordinator::transaction::TransactionCoordinator;
use klamm_coordinator::{CoordinatorEvent, CoordinatorTimer};
use klamm_log::disk::FlushOutcome;
use klamm_log::{Disk, LogConfig, LogError};
use klamm_metadata::{Admission, METADATA_TOPIC, METADATA_TOPIC_ID};
use klamm_node::config::{broker, log_dir_paths};
use klamm_node::{
    CallId, ConnectionId, Ctx, Effect, EventId, Incoming, Principal, ReplyTo, SendError, Timestamp,
    TopicPartition, WallTime,
};
use klamm_wire::{Response, StrBytes};

use crate::base::Base;
use crate::config::{BrokerConfig, BrokerSettings};
use crate::control::Control;
use crate::control::lifecycle::LifecycleState;
use crate::control::metadata::Metadata;
use crate::control::news::News;
use crate::coordinators::{Coordinators, Errands};
use crate::deadlines::{DEAD_LETTERS, PARTITION_ENDS, SHARE_STATE, first_due};
use crate::handlers;
use crate::handlers::verification::Waiter;
use crate::handlers::waiting::{self, WaitingRequests};
use crate::login::{LoginStage, Logins};
use crate::parts::Parts;
use crate::quota::Quotas;
use crate::replication::Replication;
use crate::share::manager::SharePartitionManager;
use crate::storage::Storage;
use crate::storage::log_dirs::{Dir, Found, LogDirs};
use crate::telemetry::Telemetry;
use crate::upkeep::Upkeep;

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
    pub(crate) parts: Parts,
    /// Periodic log tasks.
    pub(crate) upkeep: Upkeep,
    /// Requests that are waiting for a response from another node.
    pub(crate) requests: WaitingRequests,
    /// The authentication state of client connections.
    logins: Logins,
}

/// The components that have a timer table.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Owner {
    Control,
    Replication,
    Upkeep,
    Requests,
    PartitionEnds,
    Coordinators,
    ShareLocks,
    ShareState,
    DeadLetters,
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
        let logins = Logins::of(std::mem::take(&mut settings.keys));
        let opened = BrokerConfig::new(settings)
            .map_err(|error| LogError::Invalid(error.to_string()))
            .and_then(|config| Ok((open_logs(&config, &mut *disk, ctx)?, config)));
        let ((dirs, found, futures, metadata), config) = match opened {
            Ok(opened) => opened,
            Err(error) => return Err(BootFailure { error, disk }),
        };
        let control = Control::new(&config, metadata, ctx.rng.uuid(), dirs.previous_broker_epoch());
        let mut replication = Replication::new(&config);
        replication.replicas.set_verify_crcs(disk.is_real());
        let coordinators = Coordinators {
            groups: GroupCoordinator::new(config.layers()),
            share_coordinator: ShareCoordinator::new(config.layers()),
            transactions: TransactionCoordinator::new(config.layers(), ctx.now),
        };
        let share = SharePartitionManager::new(&config);
        let quotas = Quotas::new(&config);
        let base = Base { config, storage: Storage::new(disk, dirs, found, futures), control, quotas };
        let (telemetry, errands) = (Telemetry::default(), Errands::default());
        let parts = Parts { base, replication, share, telemetry, coordinators, errands };
        let mut broker =
            Self { parts, upkeep: Upkeep::default(), requests: WaitingRequests::default(), logins };
        broker.begin(ctx);
        broker.settle(ctx);
        Ok(broker)
    }

    /// Schedules the initial timers and contacts the controller.
    fn begin(&mut self, ctx: &mut Ctx<'_>) {
        let Parts { base, replication, .. } = &mut self.parts;
        self.upkeep.begin(&base.config, ctx);
        replication.schedule_isr_check(&base.config, ctx);
        base.control.begin(&base.config, &base.storage.dirs, ctx);
    }

    /// Handles an incoming request.
    pub fn on_request(&mut self, ctx: &mut Ctx<'_>, incoming: Incoming) {
        if self.is_waiting() {
            // Kafka starts its acceptors only once the broker is unfenced (`BrokerServer.startup`).
            // Until then its replicas may be older than other nodes assume: a leader that lost its
            // log in a power failure would make its followers truncate.
            ctx.close(incoming.reply_to);
            return;
        }
        let Some(incoming) = self.logins.pass(&self.parts.base, ctx, incoming) else { return };
        handlers::dispatch(&mut self.parts, &mut self.requests, ctx, incoming);
        self.settle(ctx);
    }

    /// Routes the response (or failure) of an outgoing request to the component that sent it.
    pub fn on_response(&mut self, ctx: &mut Ctx<'_>, call: CallId, result: Result<Response, SendError>) {
        let Self { parts, requests, .. } = self;
        let Parts { base, replication, share, errands, .. } = parts;
        if let Some(call) = replication.calls.remove(&call) {
            replication.on_answer(base, ctx, call, result);
        } else if let Some(call) = base.control.channel.calls.remove(&call) {
            let news = base.control.on_answer(&base.config, &mut base.storage, ctx, call, result);
            self.heed(ctx, news);
        } else if let Some(id) = requests.forward_calls.remove(&call) {
            requests.on_forwarded(&base.control.channel, ctx, id, result);
        } else if let Some(coordinator) = requests.verification.calls.remove(&call) {
            requests.verification.on_answer(ctx, coordinator, &result);
        } else if let Some(id) = share.persister.calls.remove(&call) {
            share.persister.on_answer(base, ctx, id, result);
        } else if let Some(id) = share.ends.calls.remove(&call) {
            share.ends.on_answer(ctx, id, result);
        } else if let Some(id) = share.dead_letters.calls.remove(&call) {
            share.dead_letters.on_answer(replication, base, ctx, id, result);
        } else if let Some(to) = errands.markers.remove(&call) {
            let (transactions, host) = &mut parts.transactions();
            transactions.on_markers_answered(host, ctx, to, &result);
        }
        self.settle(ctx);
    }

    /// Fires all timers that are due at `ctx.now`.
    pub fn on_timer(&mut self, ctx: &mut Ctx<'_>) {
        while let Some(owner) = self.next_due(ctx.now) {
            self.go_off(ctx, owner);
            self.stamp_timers(ctx.trace.effect());
        }
        let Parts { base, replication, share, .. } = &mut self.parts;
        replication.expire_operations(base, ctx);
        share.expire(replication, base, ctx);
        self.settle(ctx);
    }

    /// Returns the owner of the next timer that is due, if any.
    fn next_due(&self, now: Timestamp) -> Option<Owner> {
        let Parts { base, replication, share, errands, .. } = &self.parts;
        let numbered = |next: Option<Timestamp>, turn| next.filter(|at| *at <= now).map(|at| (at, turn));
        let due = [
            (first_due(&base.control.channel.timers, now), Owner::Control),
            (first_due(&replication.timers, now), Owner::Replication),
            (first_due(&self.upkeep.timers, now), Owner::Upkeep),
            (first_due(&self.requests.timers, now), Owner::Requests),
            (numbered(share.ends.timers.next(), PARTITION_ENDS), Owner::PartitionEnds),
            (first_due(&errands.timers, now), Owner::Coordinators),
            (first_due(&share.locks, now), Owner::ShareLocks),
            (numbered(share.persister.timers.next(), SHARE_STATE), Owner::ShareState),
            (numbered(share.dead_letters.timers.next(), DEAD_LETTERS), Owner::DeadLetters),
        ];
        due.into_iter().filter_map(|(due, owner)| Some((due?, owner))).min().map(|(_, owner)| owner)
    }

    /// Fires the earliest due timer of `owner`.
    fn go_off(&mut self, ctx: &mut Ctx<'_>, owner: Owner) {
        let now = ctx.now;
        let Parts { base, replication, share, errands, .. } = &mut self.parts;
        match owner {
            Owner::Control => {
                let Some((timer, cause)) = base.control.channel.timers.pop_due(now) else { return };
                ctx.follow(cause);
                let news = base.control.on_timer(&base.config, &base.storage.dirs, ctx, timer);
                self.heed(ctx, news);
            }
            Owner::Replication => {
                let Some((timer, cause)) = replication.timers.pop_due(now) else { return };
                ctx.follow(cause);
                replication.on_timer(base, ctx, timer);
            }
            Owner::Upkeep => {
                let Some((timer, cause)) = self.upkeep.timers.pop_due(now) else { return };
                ctx.follow(cause);
                self.upkeep.on_timer(replication, base, ctx, &timer);
            }
            Owner::Requests => {
                let Some((timer, cause)) = self.requests.timers.pop_due(now) else { return };
                ctx.follow(cause);
                self.on_request_timer(ctx, timer);
            }
            Owner::PartitionEnds => {
                let Some((id, cause)) = share.ends.timers.pop_due(now) else { return };
                ctx.follow(cause);
                share.ends.send(base, ctx, id);
            }
            Owner::Coordinators => {
                let Some((timer, cause)) = errands.timers.pop_due(now) else { return };
                ctx.follow(cause);
                self.on_coordinator_timer(ctx, timer);
            }
            Owner::ShareLocks => {
                let Some((key, cause)) = share.locks.pop_due(now) else { return };
                ctx.follow(cause);
                share.expire_locks(base, ctx, &key);
            }
            Owner::ShareState => {
                let Some((id, cause)) = share.persister.timers.pop_due(now) else { return };
                ctx.follow(cause);
                share.persister.retry(base, ctx, id);
            }
            Owner::DeadLetters => {
                let Some((id, cause)) = share.dead_letters.timers.pop_due(now) else { return };
                ctx.follow(cause);
                share.dead_letters.go_on(replication, base, ctx, id);
            }
        }
    }

    fn on_request_timer(&mut self, ctx: &mut Ctx<'_>, timer: waiting::Timer) {
        let Self { parts, requests, .. } = self;
        match timer {
            waiting::Timer::Forward(id) => requests.forward_again(&parts.base.control.channel, ctx, id),
            waiting::Timer::AddPartitionsAgain(id) => {
                handlers::produce::verify::ask_again(parts, requests, ctx, id);
            }
            waiting::Timer::FindCoordinator => requests.expire_finds(&parts.base, ctx),
        }
    }

    fn on_coordinator_timer(&mut self, ctx: &mut Ctx<'_>, timer: CoordinatorTimer) {
        let (coordinators, host) = &mut self.parts.with_host();
        match timer {
            CoordinatorTimer::Group(timer) => coordinators.groups.on_timer(host, ctx, timer),
            CoordinatorTimer::Share(timer) => coordinators.share_coordinator.on_timer(host, ctx, timer),
            CoordinatorTimer::Transaction(timer) => coordinators.transactions.on_timer(host, ctx, timer),
        }
    }

    /// Records `cause` as the trace cause of all timers set during the current step.
    pub fn stamp_timers(&mut self, cause: Option<EventId>) {
        let Parts { base, replication, share, errands, .. } = &mut self.parts;
        base.control.channel.timers.stamp(cause);
        replication.timers.stamp(cause);
        self.upkeep.timers.stamp(cause);
        self.requests.timers.stamp(cause);
        share.ends.timers.stamp(cause);
        errands.timers.stamp(cause);
        share.locks.stamp(cause);
        share.persister.timers.stamp(cause);
        share.dead_letters.timers.stamp(cause);
    }

    /// Returns the time at which [`Broker::on_timer`] must next be called.
    pub fn next_deadline(&self) -> Option<Timestamp> {
        let Parts { base, replication, share, errands, .. } = &self.parts;
        let next = [
            base.control.channel.timers.next(),
            replication.timers.next(),
            self.upkeep.timers.next(),
            self.requests.timers.next(),
            share.ends.timers.next(),
            errands.timers.next(),
            share.locks.next(),
            share.persister.timers.next(),
            share.dead_letters.timers.next(),
            replication.next_deadline(),
            share.next_deadline(),
        ];
        // Hot path: this is called after every step.
        let first = next.iter().fold(Timestamp::MAX, |first, at| first.min(at.unwrap_or(Timestamp::MAX)));
        (first != Timestamp::MAX).then_some(first)
    }

    /// Registers a new client connection on a listener that requires SASL authentication.
    pub fn expect_login(&mut self, connection: ConnectionId, listener: StrBytes) {
        self.logins.expect(connection, listener);
    }

    /// Sets the JSON Web Key Set (JWKS) for `url`, which is used to verify OAuth tokens.
    pub fn set_keys(&mut self, url: StrBytes, keys: StrBytes) {
        self.logins.set_keys(url, keys);
    }

    /// Authenticates a client by the distinguished name of its TLS certificate and returns its
    /// principal.
    ///
    /// # Errors
    ///
    /// Returns an error if no rule in `ssl.principal.mapping.rules` matches the name.
    pub fn take_certificate(
        &mut self,
        connection: ConnectionId,
        listener: &str,
        name: &str,
    ) -> Result<Principal, String> {
        self.logins.take_certificate(&self.parts.base, connection, listener, name)
    }

    /// Returns whether the broker's metadata has a SCRAM credential for `user`.
    pub fn knows_user(&self, user: &str) -> bool {
        self.parts.base.image().scram.of(user).next().is_some()
    }

    /// Returns the connection's SASL state, which determines what the client sends next.
    pub fn login_stage(&self, connection: ConnectionId) -> LoginStage {
        self.logins.stage(connection)
    }

    /// Applies the connection quotas to a new connection from `address`, and returns whether and
    /// when it is accepted.
    pub fn admit(&mut self, now: Timestamp, address: &StrBytes) -> Admission {
        let Base { config, control, quotas, .. } = &mut self.parts.base;
        quotas.connections.admit(&control.metadata.image().client_quotas, config.layers(), address, now)
    }

    /// Records the time spent on a client's request against its quota, and returns the throttle
    /// time.
    pub fn charge_time(
        &mut self,
        wall: WallTime,
        to: ReplyTo,
        client_id: &StrBytes,
        took: Duration,
    ) -> Duration {
        let user = self.logins.principal(to).name;
        let Base { control, quotas, .. } = &mut self.parts.base;
        let image = &control.metadata.image().client_quotas;
        quotas.clients.charge_time(image, &user, client_id, took, wall.millis())
    }

    /// Releases the state of a client connection that has closed.
    pub fn on_disconnect(&mut self, ctx: &mut Ctx<'_>, connection: ConnectionId) {
        self.logins.drop_connection(connection);
        let Parts { base, replication, share, telemetry, coordinators, .. } = &mut self.parts;
        replication.drop_connection(connection);
        telemetry.drop_connection(connection);
        self.requests.drop_connection(connection);
        base.control.drop_connection(connection);
        coordinators.transactions.drop_connection(connection);
        share.on_disconnect(replication, base, ctx, connection);
        self.settle(ctx);
    }

    /// Starts a controlled shutdown: requests that the controller move leadership away, then stops
    /// with [`klamm_node::Effect::Halt`].
    pub fn begin_controlled_shutdown(&mut self, ctx: &mut Ctx<'_>) {
        let Base { config, storage, control, .. } = &mut self.parts.base;
        let news = control.begin_shutdown(config, &storage.dirs, ctx);
        self.heed(ctx, news);
        self.settle(ctx);
    }

    /// Records the outcome of an fsync job obtained from [`Disk::take_flush_jobs`].
    pub fn on_flushed(&mut self, ctx: &mut Ctx<'_>, outcome: &FlushOutcome) {
        let Parts { base, replication, .. } = &mut self.parts;
        self.upkeep.note_flush(replication, base, ctx, outcome);
        self.settle(ctx);
    }

    /// Ends this incarnation and returns its disk.
    pub fn into_disk(self) -> Box<dyn Disk> {
        self.parts.base.storage.disk
    }

    /// Whether the broker is registered, unfenced and caught up with the metadata log.
    pub const fn is_ready(&self) -> bool {
        matches!(self.parts.base.control.lifecycle.state, LifecycleState::Running)
    }

    /// Whether the broker has not been unfenced since it started.
    pub const fn is_waiting(&self) -> bool {
        self.parts.base.control.lifecycle.was_never_unfenced()
    }

    /// Handles an event from the controller link.
    fn heed(&mut self, ctx: &mut Ctx<'_>, news: News) {
        let Parts { base, replication, .. } = &mut self.parts;
        match news {
            News::None => {}
            News::Metadata => self.parts.publish_metadata(ctx),
            News::MetadataNotTaken(from, refusal) => {
                if let Some(error) = &refusal.failure {
                    replication.on_log_failure(base, ctx, Dir::METADATA, error);
                }
                base.control.metadata_not_taken(ctx, from, "log", refusal);
                base.control.fetch_metadata(&base.config, &base.storage.dirs, ctx);
            }
            News::Snapshot(from, id, contents) => {
                self.parts.publish_metadata(ctx);
                let Parts { base, replication, .. } = &mut self.parts;
                if let Err(refusal) = base.control.install_snapshot(&mut base.storage, ctx, id, &contents) {
                    if let Some(error) = &refusal.failure {
                        replication.on_log_failure(base, ctx, Dir::METADATA, error);
                    }
                    base.control.metadata_not_taken(ctx, from, "snapshot", refusal);
                }
                base.control.fetch_metadata(&base.config, &base.storage.dirs, ctx);
                self.parts.publish_metadata(ctx);
            }
            News::CaughtUp { is_fenced } => {
                replication.set_strays_aside(base, ctx);
                base.control.recovered(&base.config, &base.storage.dirs, ctx, is_fenced);
            }
            News::ProducerIds { arrived } => {
                replication.coordinator_events.push_back(CoordinatorEvent::ProducerIds { arrived });
            }
            News::MayStop => {
                if base.control.lifecycle.shut_down() {
                    self.upkeep.close_logs(replication, base, ctx);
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
    pub(crate) fn settle(&mut self, ctx: &mut Ctx<'_>) {
        while self.tell_coordinators(ctx) || self.settle_one(ctx) {}
        let (transactions, host) = &mut self.parts.transactions();
        transactions.flush_markers(host, ctx);
        self.requests.answer_finds(&self.parts.base, ctx);
        self.requests.rests.join(ctx.effects);
    }

    /// Delivers one pending event to the coordinators, or to a request that is waiting for one.
    /// Returns `false` if there is none.
    fn tell_coordinators(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let Self { parts, requests, .. } = self;
        if let Some(event) = parts.replication.coordinator_events.pop_front() {
            parts.replication.give_up_loading(&event);
            let (coordinators, host) = &mut parts.with_host();
            coordinators.share_coordinator.on_event(host, ctx, &event);
            coordinators.transactions.on_event(host, ctx, &event);
            coordinators.groups.on_event(host, ctx, event);
        } else if let Some((waiter, errors)) = requests.verification.answered.pop_front() {
            match waiter {
                Waiter::Produce(waiter) => {
                    handlers::produce::verify::verified(parts, requests, ctx, waiter, errors);
                }
                Waiter::TxnOffsetCommit(waiter) => {
                    handlers::txn_offset_commit::verified(parts, ctx, *waiter, &errors);
                }
            }
        } else if let Some((asked, answers)) = parts.share.persister.group_answered.pop_front() {
            let (groups, host) = &mut parts.groups();
            groups.on_share_answers(host, ctx, asked, answers);
        } else if let Some((asked, answers, ends)) = parts.share.ends.answered.pop_front() {
            let (groups, host) = &mut parts.groups();
            groups.share_offsets_known(host, ctx, asked, &answers, &ends);
        } else {
            return false;
        }
        true
    }

    /// Runs one pending action of the current step. Returns `false` if there is none.
    fn settle_one(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let Parts { base, replication, share, .. } = &mut self.parts;
        replication.settle_one(base, ctx)
            || base.control.send_assignments(&base.config, ctx)
            || self.requests.verification.send(&base.config, ctx)
            || share.settle_one(replication, base, ctx)
    }
}

/// Opens the log directories, the replica logs and future logs in them, and the local copy of the
/// metadata log.
fn open_logs(
    config: &BrokerConfig,
    disk: &mut dyn Disk,
    ctx: &mut Ctx<'_>,
) -> Result<(LogDirs, Found, Found, Metadata), LogError> {
    let paths = log_dir_paths(&config.get(broker::LOG_DIRS).unwrap_or_default())
        .map_err(|error| LogError::Invalid(error.to_string()))?;
    let defaults = config.log_config(&klamm_metadata::ConfigsImage::default(), "");
    let (mut dirs, mut found, futures) =
        LogDirs::open(paths, config.log_limits(), &config.settings, &defaults, disk, ctx)?;
    let name = TopicPartition::new(METADATA_TOPIC, 0);
    let metadata = match (found.remove(&name), dirs.manager_mut(Dir::METADATA)) {
        (Some((_, loaded)), _) => loaded.log,
        (None, Some(manager)) => {
            let (id, now) = (Some(METADATA_TOPIC_ID), ctx.wall.millis());
            manager.create_log(disk, METADATA_TOPIC, 0, id, metadata_config(), now)?
        }
        (None, None) => return Err(LogError::Invalid("the metadata log has no directory".to_owned())),
    };
    dirs.cordon(&config.cordoned_log_dirs());
    let metadata = Metadata::open(metadata, disk, ctx.wall.millis())?;
    Ok((dirs, found, futures, metadata))
}

/// Returns the configuration of the metadata log, which has unlimited retention.
fn metadata_config() -> Arc<LogConfig> {
    Arc::new(LogConfig {
        retention_ms: -1,
        retention_bytes: -1,
        max_message_bytes: i32::MAX as u32,
        ..LogConfig::default()
    })
}
