//! The broker lifecycle: registration, heartbeats and controlled shutdown
//! (`BrokerLifecycleManager`).

use std::time::Duration;

use klamm_common::config::broker;
use klamm_common::{Ctx, Effect, SendError, TraceKind};
use klamm_metadata::supported_features;
use klamm_sorted::SortedMap;
use klamm_wire::messages::broker_registration_request::{Feature, Listener};
use klamm_wire::messages::{BrokerHeartbeatRequest, BrokerId, BrokerRegistrationRequest, ResponseKind};
use klamm_wire::{ErrorCode, Response, StrBytes, Uuid};

use super::controller_channel::{Call, ControllerChannel, Timer};
use super::event::ControllerEvent;
use super::metadata::Metadata;
use crate::config::BrokerConfig;
use crate::storage::log_dirs::{Dir, LogDirs};

/// How long a controlled shutdown waits for the controller before the broker stops anyway.
const CONTROLLED_SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(300);

/// The states of `BrokerState`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LifecycleState {
    /// Registering, and catching up with the metadata log.
    Starting,
    /// Caught up, and waiting to be unfenced.
    Recovery,
    /// Unfenced.
    Running,
    /// Waiting for the controller to allow the shutdown.
    PendingControlledShutdown,
    /// Shutting down; no more heartbeats are sent.
    ShuttingDown,
}

/// The state that the lifecycle manager borrows to build and send its requests.
#[derive(Debug)]
pub(super) struct LifecycleDeps<'a> {
    pub(super) config: &'a BrokerConfig,
    pub(super) dirs: &'a LogDirs,
    pub(super) metadata: &'a Metadata,
    pub(super) channel: &'a mut ControllerChannel,
}

/// The broker's registration and heartbeat state.
#[derive(Debug, Clone)]
pub(crate) struct BrokerLifecycleManager {
    pub(crate) state: LifecycleState,
    /// The broker epoch, or -1 before registration.
    pub(crate) epoch: i64,
    pub(super) incarnation_id: Uuid,
    /// The IDs of the failed log directories, and whether the controller has acknowledged each.
    pub(crate) offline_dirs: SortedMap<Uuid, bool>,
    /// The failed directories included in the in-flight heartbeat.
    offline_sent: Vec<Uuid>,
    /// Whether the cordoned log directories changed since the controller last acknowledged them.
    cordons_changed: bool,
    /// Whether the in-flight heartbeat includes the cordoned log directories.
    cordons_sent: bool,
    /// The broker epoch of the previous incarnation if it shut down cleanly (KIP-966), otherwise
    /// -1.
    previous_epoch: i64,
    in_flight: bool,
    /// Whether to send another request as soon as the response arrives.
    resend_immediately: bool,
    /// The metadata offset sent in the last heartbeat.
    pub(crate) reported_offset: i64,
    got_shutdown_response: bool,
}

impl BrokerLifecycleManager {
    /// Creates the state of a broker that has not registered yet.
    pub(crate) const fn new(incarnation_id: Uuid, previous_epoch: i64) -> Self {
        Self {
            state: LifecycleState::Starting,
            epoch: -1,
            incarnation_id,
            offline_dirs: SortedMap::new(),
            offline_sent: Vec::new(),
            cordons_changed: false,
            cordons_sent: false,
            previous_epoch,
            in_flight: false,
            resend_immediately: false,
            reported_offset: -1,
            got_shutdown_response: false,
        }
    }

    /// Whether this incarnation has never been unfenced, and so does not accept connections yet.
    pub(crate) const fn was_never_unfenced(&self) -> bool {
        matches!(self.state, LifecycleState::Starting | LifecycleState::Recovery)
    }

    /// Whether the broker is running and its heartbeats carry no changes, so they only renew the
    /// session.
    pub(crate) fn is_idle(&self) -> bool {
        self.state == LifecycleState::Running
            && !self.in_flight
            && !self.resend_immediately
            && self.offline_dirs.is_empty()
            && !self.cordons_changed
    }

    /// Whether the broker is shutting down.
    pub(crate) const fn is_stopping(&self) -> bool {
        matches!(self.state, LifecycleState::PendingControlledShutdown | LifecycleState::ShuttingDown)
    }

    /// Registers or sends a heartbeat now, or as soon as the in-flight request completes.
    pub(super) fn heartbeat_now(&mut self, deps: &mut LifecycleDeps<'_>, ctx: &mut Ctx<'_>) {
        if self.in_flight {
            self.resend_immediately = true;
        } else {
            self.send_request(deps, ctx);
        }
    }

    /// Sends a registration or a heartbeat, unless one is in flight or the broker is shutting down.
    pub(super) fn send_request(&mut self, deps: &mut LifecycleDeps<'_>, ctx: &mut Ctx<'_>) {
        if self.in_flight || self.state == LifecycleState::ShuttingDown {
            return;
        }
        self.in_flight = true;
        self.resend_immediately = false;
        if self.epoch < 0 {
            self.register(deps, ctx);
        } else {
            self.heartbeat(deps, ctx);
        }
    }

    fn register(&self, deps: &mut LifecycleDeps<'_>, ctx: &mut Ctx<'_>) {
        let settings = &deps.config.settings;
        let features = supported_features(settings.kafka_version).into_iter().map(|feature| {
            Feature::default()
                .with_name(StrBytes::from_static_str(feature.name))
                .with_min_supported_version(feature.min)
                .with_max_supported_version(feature.max)
        });
        let listener = Listener::default()
            .with_name(StrBytes::from_static_str(super::metadata::LISTENER))
            .with_host(settings.host.clone())
            .with_port(settings.port);
        let request = BrokerRegistrationRequest::default()
            .with_broker_id(BrokerId(settings.node.0))
            .with_cluster_id(settings.cluster_id.clone())
            .with_incarnation_id(self.incarnation_id)
            .with_listeners(vec![listener])
            .with_features(features.collect())
            .with_rack(settings.rack.clone())
            .with_log_dirs(deps.dirs.online_ids())
            .with_previous_broker_epoch(self.previous_epoch);
        deps.channel.send_tracked(
            ctx,
            4,
            request.into(),
            deps.config.hot.session_timeout_ms,
            Call::Registration,
        );
    }

    /// Reports a change in the set of cordoned log directories with an immediate heartbeat.
    pub(super) fn propagate_cordoned_dirs(&mut self, deps: &mut LifecycleDeps<'_>, ctx: &mut Ctx<'_>) {
        self.cordons_changed = true;
        self.cordons_sent = false;
        if self.epoch >= 0 {
            self.heartbeat_now(deps, ctx);
        }
    }

    /// Reports a failed log directory. The controller must acknowledge it within
    /// `log.dir.failure.timeout.ms`.
    pub(super) fn propagate_directory_failure(
        &mut self,
        deps: &mut LifecycleDeps<'_>,
        ctx: &mut Ctx<'_>,
        dir: Dir,
    ) {
        let Some(id) = deps.dirs.id(dir) else { return };
        self.offline_dirs.insert(id, false);
        let limit = u64::try_from(deps.config.get(broker::LOG_DIR_FAILURE_TIMEOUT_MS)).unwrap_or(0);
        deps.channel.timers.set(Timer::DirectoryFailure(dir), ctx.now + Duration::from_millis(limit));
        self.heartbeat_now(deps, ctx);
    }

    /// Called when `log.dir.failure.timeout.ms` expires. If the controller has not acknowledged the
    /// failed directory, it cannot move the leaderships, so the broker shuts down.
    pub(super) fn on_directory_failure_timeout(
        &self,
        dirs: &LogDirs,
        dir: Dir,
        ctx: &mut Ctx<'_>,
    ) -> ControllerEvent {
        let acknowledged = dirs.id(dir).and_then(|id| self.offline_dirs.get(&id));
        if acknowledged != Some(&false) {
            return ControllerEvent::None;
        }
        let cause = "the failed log directory could not be reported to a controller".to_owned();
        ctx.trace(TraceKind::NodeHalted { cause });
        ControllerEvent::MayStop
    }

    /// Called when `initial.broker.registration.timeout.ms` expires.
    pub(super) fn on_registration_timeout(&self, ctx: &mut Ctx<'_>) -> ControllerEvent {
        if self.epoch >= 0 {
            return ControllerEvent::None;
        }
        let cause = "it has not registered within initial.broker.registration.timeout.ms".to_owned();
        ctx.trace(TraceKind::NodeHalted { cause });
        ControllerEvent::MayStop
    }

    /// Called when `server.max.startup.time.ms` expires.
    pub(super) fn on_startup_timeout(&self, ctx: &mut Ctx<'_>) -> ControllerEvent {
        if !self.was_never_unfenced() {
            return ControllerEvent::None;
        }
        let cause = "it was not unfenced within server.max.startup.time.ms".to_owned();
        ctx.trace(TraceKind::NodeHalted { cause });
        ControllerEvent::MayStop
    }

    /// Returns the IDs of the cordoned log directories, once this broker knows its configuration,
    /// that is, once its metadata contains its own registration (`BrokerState.RECOVERY`).
    fn cordoned_dirs_to_report(&self, deps: &LifecycleDeps<'_>) -> Option<Vec<Uuid>> {
        let image = deps.metadata.image();
        let caught_up = image.cluster.epoch(deps.config.settings.node) == Some(self.epoch);
        (caught_up && image.features.supports_cordoned_log_dirs()).then(|| deps.dirs.cordoned_ids())
    }

    fn heartbeat(&mut self, deps: &mut LifecycleDeps<'_>, ctx: &mut Ctx<'_>) {
        let offset = deps.metadata.image().provenance.last_contained_offset;
        let cordoned = self.cordoned_dirs_to_report(deps);
        self.cordons_sent = cordoned.is_some();
        let version = if cordoned.is_some() { 2 } else { 1 };
        self.reported_offset = offset;
        let offline: Vec<Uuid> = self.offline_dirs.keys().copied().collect();
        self.offline_sent.clone_from(&offline);
        let request = BrokerHeartbeatRequest::default()
            .with_broker_id(BrokerId(deps.config.settings.node.0))
            .with_broker_epoch(self.epoch)
            .with_current_metadata_offset(offset)
            // There is no recovery work between catching up and serving, so the broker requests
            // unfencing from the start.
            .with_want_fence(false)
            .with_want_shut_down(self.state == LifecycleState::PendingControlledShutdown)
            .with_offline_log_dirs(offline)
            .with_cordoned_log_dirs(cordoned);
        deps.channel.send_tracked(
            ctx,
            version,
            request.into(),
            deps.config.hot.session_timeout_ms,
            Call::Heartbeat,
        );
    }

    /// Handles the BrokerRegistration response.
    pub(super) fn on_registration(
        &mut self,
        deps: &mut LifecycleDeps<'_>,
        ctx: &mut Ctx<'_>,
        result: &Result<Response, SendError>,
    ) {
        self.in_flight = false;
        let response = match result {
            Ok(Response::Other(kind)) => match &**kind {
                ResponseKind::BrokerRegistration(response) => Some(response),
                _ => None,
            },
            _ => None,
        };
        match response {
            Some(response) if response.error_code == 0 => {
                self.epoch = response.broker_epoch;
                self.send_request(deps, ctx);
            }
            response => {
                let rejected =
                    response.filter(|response| response.error_code != ErrorCode::NotController.code());
                if let Some(response) = rejected {
                    let error =
                        ErrorCode::from_code(response.error_code).map_or("an unknown error", ErrorCode::name);
                    ctx.trace(TraceKind::RegistrationRefused { error });
                }
                heartbeat_failed(deps, ctx, rejected.is_some());
            }
        }
    }

    /// Handles the BrokerHeartbeat response.
    pub(super) fn on_heartbeat(
        &mut self,
        deps: &mut LifecycleDeps<'_>,
        ctx: &mut Ctx<'_>,
        result: &Result<Response, SendError>,
    ) -> ControllerEvent {
        self.in_flight = false;
        let interval = deps.config.hot.heartbeat_interval;
        let response = match result {
            Ok(Response::Other(kind)) => match &**kind {
                ResponseKind::BrokerHeartbeat(response) => Ok(response),
                _ => Err(true),
            },
            Err(_) | Ok(Response::Fetch(_)) => Err(false),
        };
        let response = match response {
            Ok(response) => response,
            Err(reached) => {
                heartbeat_failed(deps, ctx, reached);
                return ControllerEvent::None;
            }
        };
        match ErrorCode::from_code(response.error_code) {
            Some(ErrorCode::None) => {
                for dir in std::mem::take(&mut self.offline_sent) {
                    self.offline_dirs.insert(dir, true);
                }
                self.cordons_changed &= !self.cordons_sent;
            }
            error => {
                let is_active = error != Some(ErrorCode::NotController);
                heartbeat_failed(deps, ctx, is_active);
                return ControllerEvent::None;
            }
        }
        match self.state {
            LifecycleState::Starting if response.is_caught_up => {
                self.state = LifecycleState::Recovery;
                return ControllerEvent::CaughtUp { is_fenced: response.is_fenced };
            }
            // More metadata has been read since this heartbeat was sent, so send another one now.
            LifecycleState::Starting
                if deps.metadata.image().provenance.last_contained_offset > self.reported_offset =>
            {
                self.resend_immediately = true;
            }
            LifecycleState::Recovery if !response.is_fenced => self.on_unfenced(ctx),
            LifecycleState::PendingControlledShutdown => {
                if response.should_shut_down {
                    return ControllerEvent::MayStop;
                }
                let first = !std::mem::replace(&mut self.got_shutdown_response, true);
                let delay = if first { Duration::from_millis(50) } else { interval };
                deps.channel.timers.set(Timer::Heartbeat, ctx.now + delay);
                return ControllerEvent::None;
            }
            LifecycleState::ShuttingDown => return ControllerEvent::None,
            _ => {}
        }
        self.schedule_next_heartbeat(deps, ctx);
        ControllerEvent::None
    }

    /// Called when the broker has caught up with the metadata log and reconciled the logs on its
    /// disk.
    pub(super) fn on_recovery_complete(
        &mut self,
        deps: &mut LifecycleDeps<'_>,
        ctx: &mut Ctx<'_>,
        is_fenced: bool,
    ) {
        if is_fenced {
            // Kafka sends the next heartbeat after 10 ms, but there is nothing to wait for here.
            self.resend_immediately = true;
        } else {
            self.on_unfenced(ctx);
        }
        self.schedule_next_heartbeat(deps, ctx);
    }

    /// Sends the next heartbeat immediately if there is something to report, otherwise schedules
    /// it.
    fn schedule_next_heartbeat(&mut self, deps: &mut LifecycleDeps<'_>, ctx: &mut Ctx<'_>) {
        if std::mem::take(&mut self.resend_immediately) {
            self.send_request(deps, ctx);
        } else {
            deps.channel.timers.set(Timer::Heartbeat, ctx.now + deps.config.hot.heartbeat_interval);
        }
    }

    fn on_unfenced(&mut self, ctx: &mut Ctx<'_>) {
        self.state = LifecycleState::Running;
        ctx.trace(TraceKind::BrokerRunning);
    }

    /// Called after more metadata was read. A broker that is starting or in controlled shutdown
    /// reports its progress immediately.
    pub(super) fn on_metadata_progress(&mut self, deps: &mut LifecycleDeps<'_>, ctx: &mut Ctx<'_>) {
        let waiting = match self.state {
            LifecycleState::Starting => self.epoch >= 0,
            LifecycleState::PendingControlledShutdown => self.got_shutdown_response,
            _ => false,
        };
        if waiting && !self.in_flight {
            self.send_request(deps, ctx);
        }
    }

    /// Requests that the controller move leadership away. A broker that was never unfenced may stop
    /// immediately, and so may one with `controlled.shutdown.enable=false`.
    pub(super) fn start_controlled_shutdown(
        &mut self,
        deps: &mut LifecycleDeps<'_>,
        ctx: &mut Ctx<'_>,
    ) -> ControllerEvent {
        let is_enabled = deps.config.get_if_set(broker::CONTROLLED_SHUTDOWN_ENABLE).unwrap_or(true);
        match self.state {
            LifecycleState::Running if !is_enabled => ControllerEvent::MayStop,
            LifecycleState::Running => {
                self.state = LifecycleState::PendingControlledShutdown;
                deps.channel
                    .timers
                    .set(Timer::ControlledShutdownTimeout, ctx.now + CONTROLLED_SHUTDOWN_TIMEOUT);
                self.heartbeat_now(deps, ctx);
                ControllerEvent::None
            }
            LifecycleState::PendingControlledShutdown | LifecycleState::ShuttingDown => ControllerEvent::None,
            LifecycleState::Starting | LifecycleState::Recovery => ControllerEvent::MayStop,
        }
    }

    /// Moves to the `ShuttingDown` state. Returns `false` if the broker was already in it.
    pub(crate) fn shut_down(&mut self) -> bool {
        std::mem::replace(&mut self.state, LifecycleState::ShuttingDown) != LifecycleState::ShuttingDown
    }

    /// Halts the broker immediately, without closing the logs (`Exit.halt`).
    pub(crate) fn halt(&mut self, ctx: &mut Ctx<'_>) {
        if self.shut_down() {
            ctx.trace(TraceKind::NodeHalted {
                cause: "the metadata log directory or the last online log directory has failed".to_owned(),
            });
            ctx.effects.push(Effect::Halt);
        }
    }
}

/// Schedules a retry: after a short delay if no active controller was reached (in Kafka the
/// controller channel does this), otherwise after the heartbeat interval.
fn heartbeat_failed(deps: &mut LifecycleDeps<'_>, ctx: &Ctx<'_>, reached: bool) {
    let delay = if reached { deps.config.hot.heartbeat_interval } else { deps.channel.retry_delay() };
    deps.channel.timers.set(Timer::Heartbeat, ctx.now + delay);
}
