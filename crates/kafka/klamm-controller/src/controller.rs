//! The controller's state and event loop, from writing records to responding once they are
//! committed.
//!
//! Requests enter through `handlers`, which depends on this module; this module depends on no
//! handler. `activation` handles becoming the active controller and losing that role.

use std::sync::Arc;
use std::time::Duration;

use klamm_common::config::{BrokerConfig, broker};
use klamm_common::trace::cause::MetadataCause;
use klamm_common::{
    Address, CallId, Ctx, Effect, EventId, LegacyBehavior, NodeId, Origin, Rejection, ReplyTo,
    RequestContext, SendError, TimerTable, Timestamp, TraceKind,
};
use klamm_log::disk::FlushOutcome;
use klamm_log::{AppendError, Disk, LogError};
use klamm_metadata::tokens::TokenKey;
use klamm_metadata::{
    Admission, Authorizer, AuthorizerSettings, ConnectionQuotas, ListenerLimits, MetadataImage,
    MetadataRecord,
};
use klamm_sorted::SortedMap;
use klamm_wire::throttle::{set_throttle_time, throttle_time};
use klamm_wire::{ErrorCode, Request, Response, StrBytes};

use crate::metrics::ElectionMetrics;
use crate::mutation_quota::MutationQuotas;
use crate::raft::{MAX_RECORDS_PER_BATCH, Raft};
use crate::registration::RegistrationManager;
use crate::settings::ControllerSettings;
use crate::snapshot_generator::SnapshotGenerator;
use crate::state::ClusterState;
use crate::{replication_control, token_control, trace};

/// The delay before a periodic task runs again if it has more work
/// (`PeriodicTask.DEFAULT_IMMEDIATE_PERIOD_NS`).
const IMMEDIATE_PERIOD: Duration = Duration::from_millis(10);

/// A periodic task of the active controller.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timer {
    /// Fences a broker whose session has expired (`maybeFenceStaleBroker`).
    FenceStaleBroker,
    /// Moves leadership back to preferred replicas (`electPreferred`).
    BalanceLeaders,
    /// Runs unclean leader elections where they are enabled (`electUnclean`).
    ElectUncleanLeaders,
    /// Removes expired delegation tokens (`expireDelegationTokens`).
    ExpireDelegationTokens,
}

/// A response that is deferred until its records are committed.
#[derive(Debug, Clone)]
pub(crate) struct DeferredResponse {
    pub(crate) to: ReplyTo,
    response: Response,
    since: Timestamp,
    /// The request, to build an error response if this controller loses leadership first.
    pub(crate) request: Option<(RequestContext, Request)>,
}

/// A KRaft controller (`QuorumController`): a state machine driven by requests, responses and
/// timers.
///
/// The quorum leader is the active controller. It works on a state that may include uncommitted
/// records. Standby controllers apply only committed records, so any of them can take over.
#[derive(Debug, Clone)]
pub struct Controller {
    pub(crate) settings: ControllerSettings,
    pub(crate) raft: Raft,
    pub(crate) state: ClusterState,
    pub(crate) timers: TimerTable<Timer>,
    /// The epoch in which this controller is active.
    pub(crate) active_epoch: Option<i32>,
    /// The offset of the next record to apply to the state.
    pub(crate) applied: i64,
    pub(crate) snapshots: SnapshotGenerator,
    pub(crate) registration: RegistrationManager,
    /// Rate limits on creating and deleting partitions.
    pub(crate) mutation_quotas: MutationQuotas,
    /// Rate limits on new connections.
    connection_quotas: ConnectionQuotas,
    /// The authorizer's settings, or `None` if no authorizer is configured.
    pub(crate) authorizer: Option<Arc<AuthorizerSettings>>,
    /// Deferred responses, keyed by the offset that the high watermark must reach.
    pub(crate) deferred: SortedMap<i64, Vec<DeferredResponse>>,
    /// Effects that are deferred until this controller's vote or epoch is durable.
    deferred_effects: Vec<Effect>,
    /// Whether the metadata log has failed or is closed. If so, no requests are handled.
    pub(crate) failed: bool,
}

impl Controller {
    /// Starts a controller on its disk: opens the metadata log and joins the quorum. A sole voter
    /// becomes the leader immediately, and writes the bootstrap records if the log is empty.
    ///
    /// # Errors
    ///
    /// Returns an error if the disk fails, the log belongs to another cluster, or a server property
    /// has an invalid value.
    pub fn boot(
        settings: ControllerSettings,
        disk: Box<dyn Disk>,
        ctx: &mut Ctx<'_>,
    ) -> Result<Self, LogError> {
        let config = BrokerConfig::for_release(settings.kafka_version, settings.config.clone())
            .map_err(|error| LogError::Invalid(error.to_string()))?;
        let authorizer = AuthorizerSettings::read(&config);
        let raft = Raft::open(&settings, &config, disk, ctx)?;
        let snapshots = SnapshotGenerator::new(&config, ctx.now);
        let mutation_quotas = MutationQuotas::new(&config);
        let connection_quotas = ConnectionQuotas::new(&config);
        let mut state =
            ClusterState::new(settings.node, settings.cluster_id.clone(), config, settings.legacy);
        state.elections = ElectionMetrics::since(raft.next_offset());
        let registration = RegistrationManager::new(settings.node, raft.directory_id(), ctx.now);
        let mut controller = Self {
            settings,
            raft,
            state,
            timers: TimerTable::default(),
            active_epoch: None,
            applied: 0,
            snapshots,
            registration,
            mutation_quotas,
            connection_quotas,
            authorizer,
            deferred: SortedMap::new(),
            deferred_effects: Vec::new(),
            failed: false,
        };
        let first_effect = ctx.effects.len();
        controller.raft.start(ctx)?;
        controller.sync_with_quorum(ctx)?;
        controller.defer_effects_until_durable(ctx, first_effect);
        Ok(controller)
    }

    /// Returns the authorizer for the sender of a request.
    pub(crate) fn authorizer(&self, origin: &Origin) -> Authorizer {
        Authorizer::new(self.authorizer.as_ref(), &self.state.image.acls, origin)
    }

    /// Applies the connection quotas to a new connection from `address`.
    pub fn admit(
        &mut self,
        now: Timestamp,
        address: &StrBytes,
        listener: Option<&ListenerLimits>,
    ) -> Admission {
        let ClusterState { image, config, .. } = &self.state;
        self.connection_quotas.admit(&image.client_quotas, config, address, listener, now)
    }

    /// Returns the controller's static and dynamic configuration.
    pub const fn layered_config(&self) -> &klamm_common::config::BrokerConfig {
        &self.state.config
    }

    /// Sets the advertised address of a controller.
    pub fn set_address(&mut self, node: NodeId, address: Address) {
        self.settings.addresses.insert(node, address);
    }

    /// Adds a controller that joined after this one started to the bootstrap controllers.
    pub fn add_bootstrap_controller(&mut self, node: NodeId) {
        self.settings.bootstrap_controllers.push(node);
    }

    /// Whether this is the active controller.
    pub const fn is_active(&self) -> bool {
        self.active_epoch.is_some()
    }

    /// Whether this controller is active, or follows the active controller.
    pub fn is_ready(&self) -> bool {
        self.is_active() || self.raft.is_following()
    }

    /// Runs `step`, then processes any resulting changes in the quorum.
    pub(crate) fn step(
        &mut self,
        ctx: &mut Ctx<'_>,
        step: impl FnOnce(&mut Self, &mut Ctx<'_>) -> Result<(), LogError>,
    ) {
        let first_effect = ctx.effects.len();
        if let Err(error) = step(self, ctx).and_then(|()| self.sync_with_quorum(ctx)) {
            self.halt(ctx, &error.to_string());
        }
        self.defer_effects_until_durable(ctx, first_effect);
    }

    /// Synchronizes the controller with the quorum's leader and high watermark. The order matters:
    /// a controller that has lost leadership fails its deferred requests before it sends any other
    /// response.
    fn sync_with_quorum(&mut self, ctx: &mut Ctx<'_>) -> Result<(), LogError> {
        if self.failed {
            return Ok(());
        }
        self.raft.poll(ctx)?;
        self.raft.metrics.record_commit(ctx.wall.millis(), self.raft.high_watermark());
        if let Some(epoch) = self.active_epoch
            && !(self.raft.is_leader() && self.raft.epoch() == epoch)
        {
            self.renounce(ctx)?;
        }
        self.apply_committed(ctx)?;
        // A new leader becomes active only after a record of its own epoch is committed.
        if self.active_epoch.is_none() && self.raft.epoch_start().is_some_and(|start| self.applied > start) {
            self.claim(ctx)?;
        }
        self.maybe_register(ctx)?;
        self.complete_deferred_responses(ctx);
        self.maybe_take_snapshot(ctx)?;
        if self.raft.can_complete_shutdown(ctx.now) {
            self.close(ctx);
        }
        Ok(())
    }

    /// Defers the effects from index `first_effect` on while this controller's vote or epoch is not
    /// durable. Once it is, releases the deferred effects ahead of the new ones.
    fn defer_effects_until_durable(&mut self, ctx: &mut Ctx<'_>, first_effect: usize) {
        if self.raft.is_persisting() && !self.failed {
            self.deferred_effects.extend(ctx.effects.drain(first_effect..));
        } else if !self.deferred_effects.is_empty() {
            let later = ctx.effects.split_off(first_effect);
            ctx.effects.append(&mut self.deferred_effects);
            ctx.effects.extend(later);
        }
    }

    pub(crate) fn start_timers(&mut self, now: Timestamp) {
        self.timers.set(Timer::FenceStaleBroker, now + self.fence_interval());
        if self.state.legacy.on(LegacyBehavior::UncleanSweep) {
            self.timers.set(Timer::ElectUncleanLeaders, now + self.unclean_interval());
        }
        if self.state.config.get(broker::AUTO_LEADER_REBALANCE_ENABLE) {
            self.timers.set(Timer::BalanceLeaders, now + self.balance_interval());
        }
        if TokenKey::read(&self.state.config).is_some() {
            self.timers.set(Timer::ExpireDelegationTokens, now + self.tokens_interval());
        }
    }

    /// Holds the periodic elections and the expiry of delegation tokens.
    pub fn hold_periodic_changes(&mut self) {
        self.timers.start_holding(|timer| *timer != Timer::FenceStaleBroker);
    }

    /// Ends [`Controller::hold_periodic_changes`].
    pub fn release_periodic_changes(&mut self, ctx: &Ctx<'_>) {
        self.timers.release(ctx.now);
    }

    /// Returns the period of a task that has no work left.
    pub(crate) fn interval(&self, timer: Timer) -> Duration {
        match timer {
            Timer::FenceStaleBroker => self.fence_interval(),
            Timer::BalanceLeaders => self.balance_interval(),
            Timer::ElectUncleanLeaders => self.unclean_interval(),
            Timer::ExpireDelegationTokens => self.tokens_interval(),
        }
    }

    /// Returns the interval between checks for expired broker sessions.
    pub(crate) fn fence_interval(&self) -> Duration {
        millis(i64::from(self.state.config.get(broker::BROKER_SESSION_TIMEOUT_MS))) / 8
    }

    fn balance_interval(&self) -> Duration {
        millis(self.state.config.get(broker::LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS).saturating_mul(1000))
    }

    fn unclean_interval(&self) -> Duration {
        millis(self.state.config.get(broker::UNCLEAN_LEADER_ELECTION_INTERVAL_MS))
    }

    fn tokens_interval(&self) -> Duration {
        millis(self.state.config.get(broker::DELEGATION_TOKEN_EXPIRY_CHECK_INTERVAL_MS))
    }

    /// Handles the response to a request that this controller sent.
    pub fn on_response(&mut self, ctx: &mut Ctx<'_>, call: CallId, result: Result<Response, SendError>) {
        if !self.failed {
            self.step(ctx, |controller, ctx| {
                if controller.handle_registration_response(ctx.now, call, &result) {
                    return Ok(());
                }
                controller.raft.on_response(ctx, call, result)
            });
        }
    }

    /// Handles every timer that is due.
    pub fn on_timer(&mut self, ctx: &mut Ctx<'_>) {
        if self.failed {
            return;
        }
        self.step(ctx, |controller, ctx| {
            while let Some((timer, cause)) = controller.timers.pop_due(ctx.now) {
                ctx.set_cause(cause);
                controller.run_task(ctx, timer)?;
                controller.stamp_timers(ctx.trace.effect());
            }
            Ok(())
        });
    }

    /// Runs a periodic task of the active controller.
    fn run_task(&mut self, ctx: &mut Ctx<'_>, timer: Timer) -> Result<(), LogError> {
        let mut records = Vec::new();
        match timer {
            Timer::FenceStaleBroker => self.fence_stale_broker(ctx),
            Timer::BalanceLeaders => {
                let more = replication_control::balance_leaders(&self.state, &mut records);
                let interval = if more { IMMEDIATE_PERIOD } else { self.balance_interval() };
                self.timers.set(timer, ctx.now + interval);
                self.write(ctx, &records, MetadataCause::PreferredElection)
                    .map_err(crate::raft::storage_error)
            }
            Timer::ElectUncleanLeaders => {
                let more = replication_control::elect_unclean_leaders(&self.state, &mut records);
                let interval = if more { IMMEDIATE_PERIOD } else { self.unclean_interval() };
                self.timers.set(timer, ctx.now + interval);
                self.write(ctx, &records, MetadataCause::UncleanElection).map_err(crate::raft::storage_error)
            }
            Timer::ExpireDelegationTokens => {
                let now_ms = ctx.wall.millis();
                let more = token_control::sweep_expired(&self.state.image.tokens, now_ms, &mut records);
                let interval = if more { IMMEDIATE_PERIOD } else { self.tokens_interval() };
                self.timers.set(timer, ctx.now + interval);
                self.write(ctx, &records, MetadataCause::Other).map_err(crate::raft::storage_error)
            }
        }
    }

    /// Fences at most one broker per run, so that the next run sees the effect of this one
    /// (`maybeFenceOneStaleBroker`).
    fn fence_stale_broker(&mut self, ctx: &mut Ctx<'_>) -> Result<(), LogError> {
        let expired = self.state.heartbeats.remove_expired(ctx.now);
        let interval = if expired.is_some() { IMMEDIATE_PERIOD } else { self.fence_interval() };
        self.timers.set(Timer::FenceStaleBroker, ctx.now + interval);
        let Some(((id, epoch), cause)) = expired else { return Ok(()) };
        ctx.set_cause(ctx.trace.outage(id).or(cause));
        match self.state.image.cluster.broker(id) {
            None => self.state.heartbeats.remove(id),
            Some(broker) if broker.epoch == epoch => {
                let mut records = Vec::new();
                replication_control::broker_fenced(&self.state, id, &mut records);
                self.state.heartbeats.fence(id);
                self.write(ctx, &records, MetadataCause::SessionTimedOut)
                    .map_err(crate::raft::storage_error)?;
            }
            Some(_) => {}
        }
        Ok(())
    }

    /// Records `cause` as the trace cause of the timers that the current step set.
    pub fn stamp_timers(&mut self, cause: Option<EventId>) {
        self.timers.assign_cause(cause);
        self.raft.stamp_timers(cause);
    }

    /// Returns when `on_timer` must be called next.
    pub fn next_deadline(&self) -> Option<Timestamp> {
        if self.failed {
            return None;
        }
        let registration = self.registration.next_deadline();
        [self.timers.next(), self.raft.next_deadline(), registration].into_iter().flatten().min()
    }

    /// Starts a graceful shutdown: a leader resigns and waits for a successor. Emits
    /// [`Effect::Halt`] when the process has exited.
    pub fn shut_down(&mut self, ctx: &mut Ctx<'_>) {
        if !self.failed {
            self.step(ctx, |controller, ctx| controller.raft.start_shutdown(ctx));
        }
    }

    /// Closes the log, so that the next start can skip recovery, and halts. If the disk fails, the
    /// next start recovers as after a crash.
    fn close(&mut self, ctx: &mut Ctx<'_>) {
        self.failed = true;
        if let Err(error) = self.raft.close(ctx.wall.millis()) {
            ctx.trace(TraceKind::MetadataLogNotClosed { cause: error.to_string() });
        }
        ctx.effects.push(Effect::Halt);
    }

    /// Consumes the controller and returns its disk, for the next incarnation.
    pub fn into_disk(self) -> Box<dyn Disk> {
        self.raft.into_disk()
    }

    pub fn disk(&self) -> &dyn Disk {
        self.raft.disk()
    }

    /// Returns the disk, for fault injection and flushes.
    pub fn disk_mut(&mut self) -> &mut dyn Disk {
        self.raft.disk_mut()
    }

    /// Handles the completion of an fsync from [`Disk::take_flush_jobs`].
    pub fn on_flushed(&mut self, ctx: &mut Ctx<'_>, outcome: &FlushOutcome) {
        if self.failed {
            self.raft.disk_mut().complete_flush(outcome);
        } else {
            self.step(ctx, |controller, ctx| controller.raft.on_flushed(ctx, outcome));
        }
    }

    /// Returns this controller's metadata image.
    pub const fn image(&self) -> &MetadataImage {
        &self.state.image
    }

    /// Returns the offset after the last committed record of the metadata log.
    pub fn high_watermark(&self) -> i64 {
        self.raft.high_watermark()
    }

    /// Returns the epoch of the metadata quorum.
    pub const fn epoch(&self) -> i32 {
        self.raft.epoch()
    }

    /// Appends records to the metadata log, applies them to the state, and completes delayed
    /// fetches.
    pub(crate) fn write(
        &mut self,
        ctx: &mut Ctx<'_>,
        records: &[MetadataRecord],
        cause: MetadataCause,
    ) -> Result<(), AppendError> {
        if records.is_empty() {
            return Ok(());
        }
        self.apply_raft_batches().map_err(AppendError::from)?;
        for chunk in records.chunks(MAX_RECORDS_PER_BATCH) {
            let (size, now_ms) = (self.raft.log().size(), ctx.wall.millis());
            let first = self.raft.append(chunk, now_ms)?;
            self.snapshots.count_records(self.raft.log().size().saturating_sub(size), now_ms);
            let delta = self
                .state
                .replay(first, self.raft.epoch(), chunk)
                .map_err(|error| AppendError::new(ErrorCode::UnknownServerError, error.to_string()))?;
            trace::trace_delta(ctx, &self.state, &delta, cause);
        }
        self.applied = self.raft.next_offset();
        self.raft.advance(ctx)?;
        Ok(())
    }

    /// Writes records that do not come from a request, in a separate step.
    pub(crate) fn write_in_step(
        &mut self,
        ctx: &mut Ctx<'_>,
        records: &[MetadataRecord],
        cause: MetadataCause,
    ) {
        if self.is_active() && !self.failed {
            self.step(ctx, |controller, ctx| {
                controller.write(ctx, records, cause).map_err(crate::raft::storage_error)
            });
        }
    }

    /// Upgrades `kraft.version` after `check_kraft_version` has passed. The records of the
    /// UpdateFeatures request are written afterwards.
    pub(crate) fn upgrade_kraft_version(&mut self, ctx: &mut Ctx<'_>, level: i16) {
        if let Err(error) = self.raft.upgrade_kraft_version(ctx, level) {
            self.halt(ctx, &error.to_string());
        }
    }

    fn halt(&mut self, ctx: &mut Ctx<'_>, error: &str) {
        self.failed = true;
        ctx.trace(TraceKind::NodeHalted { cause: format!("failed to write the metadata log: {error}") });
        ctx.effects.push(Effect::Halt);
    }

    /// Writes records, and sends the response once they are committed. If the log cannot be
    /// written, the controller halts, as Kafka's does.
    pub(crate) fn commit(
        &mut self,
        ctx: &mut Ctx<'_>,
        to: ReplyTo,
        records: &[MetadataRecord],
        cause: MetadataCause,
        response: impl Into<Response>,
    ) {
        if let Err(error) = self.write(ctx, records, cause) {
            self.halt(ctx, &error.to_string());
            ctx.close(to);
            return;
        }
        let offset = self.raft.next_offset();
        let response = response.into();
        self.deferred.entry(offset).or_default().push(DeferredResponse {
            to,
            response,
            since: ctx.now,
            request: None,
        });
        self.complete_deferred_responses(ctx);
    }

    /// Stores the request that was just handled alongside its response, if that was deferred.
    pub(crate) fn attach_request(&mut self, rc: RequestContext, request: Request) {
        let last = self.deferred.last_entry();
        if let Some(mut responses) = last
            && let Some(deferred) = responses.get_mut().last_mut()
            && deferred.to == rc.reply_to
        {
            deferred.request = Some((rc, request));
        }
    }

    fn complete_deferred_responses(&mut self, ctx: &mut Ctx<'_>) {
        let high_watermark = self.raft.high_watermark();
        while let Some(entry) = self.deferred.first_entry() {
            if *entry.key() > high_watermark {
                return;
            }
            for DeferredResponse { to, mut response, since, .. } in entry.remove() {
                // Subtract the time that the client has already waited for this response
                // (`AbstractControllerMutationQuota`).
                let throttle_ms = throttle_time(&response);
                if throttle_ms > 0 {
                    let waited = i32::try_from(ctx.now.since(since).as_millis()).unwrap_or(i32::MAX);
                    let remaining_ms = throttle_ms.saturating_sub(waited).max(0);
                    set_throttle_time(&mut response, remaining_ms);
                    // Forwarded requests are throttled by the forwarding broker.
                    if matches!(to, ReplyTo::Client { .. }) {
                        let by = Duration::from_millis(remaining_ms.unsigned_abs().into());
                        ctx.throttle(to, by, klamm_metadata::quotas::CONTROLLER_MUTATION_RATE);
                    }
                }
                ctx.reply(to, response);
            }
        }
    }
}

/// Rejects an operation whose records do not fit in one batch (`MAX_RECORDS_PER_USER_OP`).
pub(crate) fn check_size(records: &[MetadataRecord]) -> Result<(), Rejection> {
    if records.len() > MAX_RECORDS_PER_BATCH {
        let reason = format!(
            "the request needs {} metadata records, and the limit is {MAX_RECORDS_PER_BATCH}",
            records.len()
        );
        let message = "Unable to perform excessively large batch operation.";
        return Err(Rejection::new(ErrorCode::PolicyViolation, reason).with_message(message));
    }
    Ok(())
}

/// Converts a config value in milliseconds to a duration of at least 1 ms.
pub(crate) fn millis(millis: i64) -> Duration {
    Duration::from_millis(u64::try_from(millis).unwrap_or(0).max(1))
}
