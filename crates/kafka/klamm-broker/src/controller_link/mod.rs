//! The broker's link to the controller: registration, heartbeats, metadata fetching, and requests
//! for decisions that only the controller can make.
//!
//! [`ControllerLink`] owns the broker's lifecycle state, its copy of the metadata, and all of the
//! broker's own in-flight requests to a controller. It has access to the configuration and the log
//! directories, but not to replicas or delayed operations. When a response affects those, it
//! returns a [`ControllerEvent`] for the broker to handle.

pub(crate) mod assignments;
pub(crate) mod auto_topic_creation;
pub(crate) mod controller_channel;
pub(crate) mod event;
pub(crate) mod lifecycle;
pub(crate) mod metadata;
mod metadata_snapshot;
mod producer_ids;

use std::time::Duration;

use bytes::Bytes;
use klamm_common::config::broker;
use klamm_common::{ClientIdentity, ConnectionId, Ctx, NodeId, ReplyTo, SendError, TraceKind};
use klamm_metadata::{MetadataDelta, SnapshotId};
use klamm_sorted::SortedMap;
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::{Response, StrBytes, Uuid};

use self::assignments::AssignmentsManager;
use self::auto_topic_creation::AutoTopicCreationManager;
use self::controller_channel::{Call, ControllerChannel, Timer};
use self::event::{ControllerEvent, MetadataApplyError};
use self::lifecycle::{BrokerLifecycleManager, LifecycleDeps};
use self::metadata::Metadata;
use self::producer_ids::ProducerIdManager;
use crate::config::BrokerConfig;
use crate::storage::Storage;
use crate::storage::log_dirs::{Dir, LogDirs};

/// The broker's state related to the controller.
#[derive(Debug, Clone)]
pub(crate) struct ControllerLink {
    /// The broker's copy of the cluster metadata.
    pub(crate) metadata: Metadata,
    pub(crate) lifecycle: BrokerLifecycleManager,
    pub(crate) channel: ControllerChannel,
    /// Replica-to-directory assignments that must be reported to the controller.
    pub(crate) assignments: AssignmentsManager,
    /// Topics being auto-created for clients and coordinators.
    pub(crate) auto_topics: AutoTopicCreationManager,
    pub(crate) producer_ids: ProducerIdManager,
}

impl ControllerLink {
    /// Creates the link of a broker that has not registered yet.
    pub(crate) fn new(
        config: &BrokerConfig,
        metadata: Metadata,
        incarnation: Uuid,
        previous_epoch: i64,
    ) -> Self {
        Self {
            metadata,
            lifecycle: BrokerLifecycleManager::new(incarnation, previous_epoch),
            channel: ControllerChannel::new(config.settings.controllers.clone()),
            assignments: AssignmentsManager::default(),
            auto_topics: AutoTopicCreationManager::default(),
            producer_ids: ProducerIdManager::default(),
        }
    }

    /// Returns the broker epoch, or -1 before registration.
    pub(crate) const fn epoch(&self) -> i64 {
        self.lifecycle.epoch
    }

    /// Whether this broker's metadata has the registration of its current incarnation.
    pub(crate) fn is_in_metadata(&self, me: NodeId) -> bool {
        let registration = self.metadata.image().cluster.broker(me);
        registration.is_some_and(|registration| registration.incarnation_id == self.lifecycle.incarnation_id)
    }

    /// Starts fetching metadata and registers the broker.
    pub(crate) fn start(&mut self, config: &BrokerConfig, dirs: &LogDirs, ctx: &mut Ctx<'_>) {
        if let Some(timeout) = config.time_if_set(broker::INITIAL_BROKER_REGISTRATION_TIMEOUT_MS) {
            self.channel.timers.set(Timer::RegistrationTimeout, ctx.now + timeout);
        }
        if let Some(timeout) = config.time_if_set(broker::SERVER_MAX_STARTUP_TIME_MS) {
            self.channel.timers.set(Timer::StartupTimeout, ctx.now + timeout);
        }
        self.fetch_metadata(config, dirs, ctx);
        self.with_lifecycle(config, dirs, |lifecycle, deps| lifecycle.send_request(deps, ctx));
    }

    /// Handles the response to a controller request, or its failure.
    pub(crate) fn on_response(
        &mut self,
        config: &BrokerConfig,
        storage: &mut Storage,
        ctx: &mut Ctx<'_>,
        call: Call,
        result: Result<Response, SendError>,
    ) -> ControllerEvent {
        let dirs = &storage.dirs;
        match call {
            Call::Registration => {
                self.with_lifecycle(config, dirs, |lifecycle, deps| {
                    lifecycle.on_registration(deps, ctx, &result)
                });
            }
            Call::Heartbeat => {
                return self.with_lifecycle(config, dirs, |lifecycle, deps| {
                    lifecycle.on_heartbeat(deps, ctx, &result)
                });
            }
            Call::MetadataFetch => {
                let event = self.metadata.on_fetch_response(
                    config,
                    &mut *storage.disk,
                    &mut self.channel,
                    ctx,
                    result,
                );
                if !matches!(event, ControllerEvent::MetadataApplyFailed(..)) {
                    self.fetch_metadata(config, &storage.dirs, ctx);
                }
                return event;
            }
            Call::MetadataSnapshot => {
                let event = self.metadata.on_snapshot_response(&mut self.channel, ctx, result);
                if !matches!(event, ControllerEvent::Snapshot(..)) {
                    self.fetch_metadata(config, dirs, ctx);
                }
                return event;
            }
            Call::CreateTopics(topics) => self.auto_topics.on_response(ctx, &topics, &result),
            Call::ProducerIds => {
                let (epoch, channel) = (self.lifecycle.epoch, &mut self.channel);
                if let Some(arrived) = self.producer_ids.on_response(config, epoch, channel, ctx, &result) {
                    return ControllerEvent::ProducerIds { arrived };
                }
            }
            Call::AssignReplicasToDirs => self.assignments.on_response(&mut self.channel, ctx, result),
        }
        ControllerEvent::None
    }

    /// Handles an expired timer of the controller link.
    pub(crate) fn on_timer(
        &mut self,
        config: &BrokerConfig,
        dirs: &LogDirs,
        ctx: &mut Ctx<'_>,
        timer: Timer,
    ) -> ControllerEvent {
        match timer {
            Timer::Heartbeat => {
                self.with_lifecycle(config, dirs, |lifecycle, deps| lifecycle.send_request(deps, ctx))
            }
            Timer::ControlledShutdownTimeout => return ControllerEvent::MayStop,
            Timer::RegistrationTimeout => return self.lifecycle.on_registration_timeout(ctx),
            Timer::StartupTimeout => return self.lifecycle.on_startup_timeout(ctx),
            Timer::MetadataRetry => {
                self.metadata.end_backoff();
                self.fetch_metadata(config, dirs, ctx);
            }
            Timer::Assignments => self.assignments.retry(),
            Timer::DirectoryFailure(dir) => {
                return self.lifecycle.on_directory_failure_timeout(dirs, dir, ctx);
            }
        }
        ControllerEvent::None
    }

    /// Calls `f` with the lifecycle manager and its dependencies.
    fn with_lifecycle<T>(
        &mut self,
        config: &BrokerConfig,
        dirs: &LogDirs,
        f: impl FnOnce(&mut BrokerLifecycleManager, &mut LifecycleDeps<'_>) -> T,
    ) -> T {
        let mut deps = LifecycleDeps { config, dirs, metadata: &self.metadata, channel: &mut self.channel };
        f(&mut self.lifecycle, &mut deps)
    }

    /// Fetches the next part of the metadata log, unless a fetch is already in flight.
    pub(crate) fn fetch_metadata(&mut self, config: &BrokerConfig, dirs: &LogDirs, ctx: &mut Ctx<'_>) {
        self.metadata.fetch(config, dirs, &mut self.channel, ctx);
    }

    /// Handles metadata that could not be applied. Backs off from the controller that sent it,
    /// since another one may have a valid copy.
    pub(crate) fn on_metadata_apply_error(
        &mut self,
        ctx: &mut Ctx<'_>,
        from: NodeId,
        what: &'static str,
        error: MetadataApplyError,
    ) {
        ctx.trace(TraceKind::MetadataNotTaken { what, cause: error.cause });
        self.channel.backoff(from, ctx.now);
    }

    /// Replaces the metadata with a snapshot. All previously read metadata must already have been
    /// published.
    pub(crate) fn install_snapshot(
        &mut self,
        storage: &mut Storage,
        ctx: &mut Ctx<'_>,
        id: SnapshotId,
        contents: &Bytes,
    ) -> Result<(), MetadataApplyError> {
        self.metadata.install_snapshot(&mut *storage.disk, ctx, id, contents)
    }

    /// Called after metadata has been published. A broker that is still starting reports its
    /// progress immediately.
    pub(crate) fn on_metadata_progress(&mut self, config: &BrokerConfig, dirs: &LogDirs, ctx: &mut Ctx<'_>) {
        self.with_lifecycle(config, dirs, |lifecycle, deps| lifecycle.on_metadata_progress(deps, ctx));
    }

    /// Called when the broker has caught up with the metadata and reconciled the logs on its disk.
    pub(crate) fn on_recovery_complete(
        &mut self,
        config: &BrokerConfig,
        dirs: &LogDirs,
        ctx: &mut Ctx<'_>,
        is_fenced: bool,
    ) {
        self.with_lifecycle(config, dirs, |lifecycle, deps| {
            lifecycle.on_recovery_complete(deps, ctx, is_fenced)
        });
    }

    /// Reports a change in the set of cordoned log directories to the controller.
    pub(crate) fn propagate_cordoned_dirs(
        &mut self,
        config: &BrokerConfig,
        dirs: &LogDirs,
        ctx: &mut Ctx<'_>,
    ) {
        self.with_lifecycle(config, dirs, |lifecycle, deps| lifecycle.propagate_cordoned_dirs(deps, ctx));
    }

    /// Reports a failed log directory to the controller.
    pub(crate) fn propagate_directory_failure(
        &mut self,
        config: &BrokerConfig,
        dirs: &LogDirs,
        ctx: &mut Ctx<'_>,
        dir: Dir,
    ) {
        self.with_lifecycle(config, dirs, |lifecycle, deps| {
            lifecycle.propagate_directory_failure(deps, ctx, dir)
        });
    }

    /// Requests that the controller move leadership away from this broker.
    pub(crate) fn start_controlled_shutdown(
        &mut self,
        config: &BrokerConfig,
        dirs: &LogDirs,
        ctx: &mut Ctx<'_>,
    ) -> ControllerEvent {
        self.with_lifecycle(config, dirs, |lifecycle, deps| lifecycle.start_controlled_shutdown(deps, ctx))
    }

    /// Sends pending directory assignments to the controller. Returns `true` if a request was sent.
    pub(crate) fn send_assignments(&mut self, config: &BrokerConfig, ctx: &mut Ctx<'_>) -> bool {
        let (epoch, image) = (self.lifecycle.epoch, self.metadata.image());
        self.assignments.send(config, epoch, image, &mut self.channel, ctx)
    }

    /// Sends a CreateTopics request for the topics that are not already being created, on behalf of
    /// `requester` if given.
    pub(crate) fn create_topics(
        &mut self,
        config: &BrokerConfig,
        ctx: &mut Ctx<'_>,
        requester: Option<Box<ClientIdentity>>,
        topics: &[StrBytes],
    ) {
        let image = self.metadata.image();
        self.auto_topics.create(config, image, &mut self.channel, ctx, requester, topics);
    }

    /// Like [`Self::create_topics`], for the internal topics of a Kafka Streams application.
    /// Returns the topics whose creation failed, with the error messages.
    pub(crate) fn create_streams_topics(
        &mut self,
        config: &BrokerConfig,
        ctx: &mut Ctx<'_>,
        topics: Vec<CreatableTopic>,
        error_ttl: Duration,
    ) -> SortedMap<StrBytes, String> {
        self.auto_topics.create_for_streams(config, &mut self.channel, ctx, topics, error_ttl)
    }

    /// Creates an internal topic unless it exists or is already being created. In the meantime the
    /// caller should respond with `COORDINATOR_NOT_AVAILABLE`, as Kafka does.
    pub(crate) fn ensure_internal_topic(
        &mut self,
        config: &BrokerConfig,
        ctx: &mut Ctx<'_>,
        topic: &'static str,
    ) {
        if self.metadata.topic_id(topic).is_none() {
            self.create_topics(config, ctx, None, &[StrBytes::from_static_str(topic)]);
        }
    }

    /// Stops tracking the auto-creation of topics that `delta` creates.
    pub(crate) fn forget_created_topics(&mut self, delta: &MetadataDelta) {
        self.auto_topics.forget_created(delta);
    }

    /// Responds with a new producer ID as soon as one is available.
    pub(crate) fn respond_with_producer_id(&mut self, config: &BrokerConfig, ctx: &mut Ctx<'_>, to: ReplyTo) {
        self.producer_ids.respond_with_id(config, self.lifecycle.epoch, &mut self.channel, ctx, to);
    }

    /// Takes a new producer ID from the current block, if it has any left.
    pub(crate) const fn take_producer_id(&mut self) -> Option<i64> {
        self.producer_ids.take()
    }

    /// Requests a block of producer IDs; [`ControllerEvent::ProducerIds`] reports the outcome.
    /// Returns `false` if the broker is not registered yet.
    pub(crate) fn request_producer_ids(&mut self, config: &BrokerConfig, ctx: &mut Ctx<'_>) -> bool {
        self.producer_ids.request(config, self.lifecycle.epoch, &mut self.channel, ctx)
    }

    /// Discards the pending requests of a closed connection.
    pub(crate) fn drop_connection(&mut self, connection: ConnectionId) {
        self.producer_ids.drop_connection(connection);
    }
}
