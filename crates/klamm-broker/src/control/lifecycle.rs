//! The broker lifecycle: registration, heartbeats and controlled shutdown
//! (`BrokerLifecycleManager`).

use std::time::Duration;

use klamm_metadata::supported_features;
use klamm_node::config::broker;
use klamm_node::{Ctx, Effect, SendError, TraceKind};
use klamm_sorted::SortedMap;
use klamm_wire::messages::broker_registration_request::{Feature, Listener};
use klamm_wire::messages::{BrokerHeartbeatRequest, BrokerId, BrokerRegistrationRequest, ResponseKind};
use klamm_wire::{ErrorCode, Response, StrBytes, Uuid};

use super::controller_channel::{Call, ControllerChannel, Timer};
use super::metadata::Metadata;
use super::news::News;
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
pub(super) struct Link<'a> {
    pub(super) config: &'a BrokerConfig,
    pub(super) dirs: &'a LogDirs,
    pub(super) metadata: &'a Metadata,
    pub(super) channel: &'a mut ControllerChannel,
}

/// The broker's registration and heartbeat state.
#[derive(Debug, Clone)]
pub(crate) struct Lifecycle {
    pub(crate) state: LifecycleState,
    /// The broker epoch, or -1 before registration.
    pub(crate) epoch: i64,
    incarnation_id: Uuid,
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
    again: bool,
    /// The metadata offset sent in the last heartbeat.
    pub(crate) told_offset: i64,
    shutdown_answered: bool,
}

impl Lifecycle {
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
            again: false,
            told_offset: -1,
            shutdown_answered: false,
        }
    }

    /// Whether this incarnation has never been unfenced, and so does not accept connections yet.
    pub(crate) const fn was_never_unfenced(&self) -> bool {
        matches!(self.state, LifecycleState::Starting | LifecycleState::Recovery)
    }

    /// Whether the broker is running and its heartbeats carry no changes, so they only renew the
    /// session.
    pub(crate) fn only_keeps_its_session(&self) -> bool {
        self.state == LifecycleState::Running
            && !self.in_flight
            && !self.again
            && self.offline_dirs.is_empty()
            && !self.cordons_changed
    }

    /// Whether the broker is shutting down.
    pub(crate) const fn is_stopping(&self) -> bool {
        matches!(self.state, LifecycleState::PendingControlledShutdown | LifecycleState::ShuttingDown)
    }

    /// Registers or sends a heartbeat now, or as soon as the in-flight request completes.
    pub(super) fn heartbeat_now(&mut self, link: &mut Link<'_>, ctx: &mut Ctx<'_>) {
        if self.in_flight {
            self.again = true;
        } else {
            self.communicate(link, ctx);
        }
    }

    /// Sends a registration or a heartbeat, unless one is in flight or the broker is shutting down.
    pub(super) fn communicate(&mut self, link: &mut Link<'_>, ctx: &mut Ctx<'_>) {
        if self.in_flight || self.state == LifecycleState::ShuttingDown {
            return;
        }
        self.in_flight = true;
        self.again = false;
        if self.epoch < 0 {
            self.register(link, ctx);
        } else {
            self.heartbeat(link, ctx);
        }
    }

    fn register(&self, link: &mut Link<'_>, ctx: &mut Ctx<'_>) {
        let settings = &link.config.settings;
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
            .with_log_dirs(link.dirs.online_ids())
            .with_previous_broker_epoch(self.previous_epoch);
        link.channel.ask(ctx, 4, request.into(), link.config.hot.session_timeout_ms, Call::Registration);
    }

    /// Reports a change in the set of cordoned log directories with an immediate heartbeat.
    pub(super) fn tell_of_cordons(&mut self, link: &mut Link<'_>, ctx: &mut Ctx<'_>) {
        self.cordons_changed = true;
        self.cordons_sent = false;
        if self.epoch >= 0 {
            self.heartbeat_now(link, ctx);
        }
    }

    /// Reports a failed log directory. The controller must acknowledge it within
    /// `log.dir.failure.timeout.ms`.
    pub(super) fn tell_of_failure(&mut self, link: &mut Link<'_>, ctx: &mut Ctx<'_>, dir: Dir) {
        let Some(id) = link.dirs.id(dir) else { return };
        self.offline_dirs.insert(id, false);
        let limit = u64::try_from(link.config.get(broker::LOG_DIR_FAILURE_TIMEOUT_MS)).unwrap_or(0);
        link.channel.timers.set(Timer::DirectoryFailure(dir), ctx.now + Duration::from_millis(limit));
        self.heartbeat_now(link, ctx);
    }

    /// Called when `log.dir.failure.timeout.ms` expires. If the controller has not acknowledged the
    /// failed directory, it cannot move the leaderships, so the broker shuts down.
    pub(super) fn check_told_of_failure(&self, dirs: &LogDirs, dir: Dir, ctx: &mut Ctx<'_>) -> News {
        let told = dirs.id(dir).and_then(|id| self.offline_dirs.get(&id));
        if told != Some(&false) {
            return News::None;
        }
        let cause = "no controller could be told of the failed log directory".to_owned();
        ctx.trace(TraceKind::NodeHalted { cause });
        News::MayStop
    }

    /// Returns the IDs of the cordoned log directories, once this broker knows its configuration,
    /// that is, once its metadata contains its own registration (`BrokerState.RECOVERY`).
    fn cordons_to_tell(&self, link: &Link<'_>) -> Option<Vec<Uuid>> {
        let image = link.metadata.image();
        let caught_up = image.cluster.epoch(link.config.settings.node) == Some(self.epoch);
        (caught_up && image.features.knows_cordoned_log_dirs()).then(|| link.dirs.cordoned_ids())
    }

    fn heartbeat(&mut self, link: &mut Link<'_>, ctx: &mut Ctx<'_>) {
        let offset = link.metadata.image().provenance.last_contained_offset;
        let cordoned = self.cordons_to_tell(link);
        self.cordons_sent = cordoned.is_some();
        let version = if cordoned.is_some() { 2 } else { 1 };
        self.told_offset = offset;
        let offline: Vec<Uuid> = self.offline_dirs.keys().copied().collect();
        self.offline_sent.clone_from(&offline);
        let request = BrokerHeartbeatRequest::default()
            .with_broker_id(BrokerId(link.config.settings.node.0))
            .with_broker_epoch(self.epoch)
            .with_current_metadata_offset(offset)
            // There is no recovery work between catching up and serving, so the broker requests
            // unfencing from the start.
            .with_want_fence(false)
            .with_want_shut_down(self.state == LifecycleState::PendingControlledShutdown)
            .with_offline_log_dirs(offline)
            .with_cordoned_log_dirs(cordoned);
        link.channel.ask(ctx, version, request.into(), link.config.hot.session_timeout_ms, Call::Heartbeat);
    }

    /// Handles the BrokerRegistration response.
    pub(super) fn on_registration(
        &mut self,
        link: &mut Link<'_>,
        ctx: &mut Ctx<'_>,
        result: &Result<Response, SendError>,
    ) {
        self.in_flight = false;
        let answer = match result {
            Ok(Response::Other(kind)) => match &**kind {
                ResponseKind::BrokerRegistration(answer) => Some(answer),
                _ => None,
            },
            _ => None,
        };
        match answer {
            Some(answer) if answer.error_code == 0 => {
                self.epoch = answer.broker_epoch;
                self.communicate(link, ctx);
            }
            answer => {
                let refused = answer.filter(|answer| answer.error_code != ErrorCode::NotController.code());
                if let Some(answer) = refused {
                    let error =
                        ErrorCode::from_code(answer.error_code).map_or("an unknown error", ErrorCode::name);
                    ctx.trace(TraceKind::RegistrationRefused { error });
                }
                heartbeat_failed(link, ctx, refused.is_some());
            }
        }
    }

    /// Handles the BrokerHeartbeat response.
    pub(super) fn on_heartbeat(
        &mut self,
        link: &mut Link<'_>,
        ctx: &mut Ctx<'_>,
        result: &Result<Response, SendError>,
    ) -> News {
        self.in_flight = false;
        let interval = link.config.hot.heartbeat_interval;
        let answer = match result {
            Ok(Response::Other(kind)) => match &**kind {
                ResponseKind::BrokerHeartbeat(answer) => Ok(answer),
                _ => Err(true),
            },
            Err(_) | Ok(Response::Fetch(_)) => Err(false),
        };
        let answer = match answer {
            Ok(answer) => answer,
            Err(reached) => {
                heartbeat_failed(link, ctx, reached);
                return News::None;
            }
        };
        match ErrorCode::from_code(answer.error_code) {
            Some(ErrorCode::None) => {
                for dir in std::mem::take(&mut self.offline_sent) {
                    self.offline_dirs.insert(dir, true);
                }
                self.cordons_changed &= !self.cordons_sent;
            }
            error => {
                let is_active = error != Some(ErrorCode::NotController);
                heartbeat_failed(link, ctx, is_active);
                return News::None;
            }
        }
        match self.state {
            LifecycleState::Starting if answer.is_caught_up => {
                self.state = LifecycleState::Recovery;
                return News::CaughtUp { is_fenced: answer.is_fenced };
            }
            // More metadata has been read since this heartbeat was sent, so send another one now.
            LifecycleState::Starting
                if link.metadata.image().provenance.last_contained_offset > self.told_offset =>
            {
                self.again = true;
            }
            LifecycleState::Recovery if !answer.is_fenced => self.on_unfenced(ctx),
            LifecycleState::PendingControlledShutdown => {
                if answer.should_shut_down {
                    return News::MayStop;
                }
                let first = !std::mem::replace(&mut self.shutdown_answered, true);
                let delay = if first { Duration::from_millis(50) } else { interval };
                link.channel.timers.set(Timer::Heartbeat, ctx.now + delay);
                return News::None;
            }
            LifecycleState::ShuttingDown => return News::None,
            _ => {}
        }
        self.go_on(link, ctx);
        News::None
    }

    /// Called when the broker has caught up with the metadata log and reconciled the logs on its
    /// disk.
    pub(super) fn recovered(&mut self, link: &mut Link<'_>, ctx: &mut Ctx<'_>, is_fenced: bool) {
        if is_fenced {
            // Kafka sends the next heartbeat after 10 ms, but there is nothing to wait for here.
            self.again = true;
        } else {
            self.on_unfenced(ctx);
        }
        self.go_on(link, ctx);
    }

    /// Sends the next heartbeat immediately if there is something to report, otherwise schedules
    /// it.
    fn go_on(&mut self, link: &mut Link<'_>, ctx: &mut Ctx<'_>) {
        if std::mem::take(&mut self.again) {
            self.communicate(link, ctx);
        } else {
            link.channel.timers.set(Timer::Heartbeat, ctx.now + link.config.hot.heartbeat_interval);
        }
    }

    fn on_unfenced(&mut self, ctx: &mut Ctx<'_>) {
        self.state = LifecycleState::Running;
        ctx.trace(TraceKind::BrokerRunning);
    }

    /// Called after more metadata was read. A broker that is starting or in controlled shutdown
    /// reports its progress immediately.
    pub(super) fn on_metadata_progress(&mut self, link: &mut Link<'_>, ctx: &mut Ctx<'_>) {
        let waiting = match self.state {
            LifecycleState::Starting => self.epoch >= 0,
            LifecycleState::PendingControlledShutdown => self.shutdown_answered,
            _ => false,
        };
        if waiting && !self.in_flight {
            self.communicate(link, ctx);
        }
    }

    /// Requests that the controller move leadership away. A broker that was never unfenced may stop
    /// immediately.
    pub(super) fn begin_shutdown(&mut self, link: &mut Link<'_>, ctx: &mut Ctx<'_>) -> News {
        match self.state {
            LifecycleState::Running => {
                self.state = LifecycleState::PendingControlledShutdown;
                link.channel
                    .timers
                    .set(Timer::ControlledShutdownLimit, ctx.now + CONTROLLED_SHUTDOWN_TIMEOUT);
                self.heartbeat_now(link, ctx);
                News::None
            }
            LifecycleState::PendingControlledShutdown | LifecycleState::ShuttingDown => News::None,
            LifecycleState::Starting | LifecycleState::Recovery => News::MayStop,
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
                cause: "the log directory of the metadata log, or the last one, has failed".to_owned(),
            });
            ctx.effects.push(Effect::Halt);
        }
    }
}

/// Schedules a retry: after a short delay if no active controller was reached (in Kafka the
/// controller channel does this), otherwise after the heartbeat interval.
fn heartbeat_failed(link: &mut Link<'_>, ctx: &Ctx<'_>, reached: bool) {
    let delay = if reached { link.config.hot.heartbeat_interval } else { link.channel.retry_delay() };
    link.channel.timers.set(Timer::Heartbeat, ctx.now + delay);
}
