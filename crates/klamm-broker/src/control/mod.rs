//! The broker's link to the controller: registration, heartbeats, metadata fetching, and requests
//! for decisions that only the controller can make.
//!
//! [`ControllerLink`] owns the broker's lifecycle state, its copy of the metadata, and all of the
//! broker's own in-flight requests to a controller. It has access to the configuration and the log
//! directories, but not to replicas or delayed operations. When a response affects those, it
//! returns a [`ControllerEvent`] for the broker to handle.

pub(crate) mod assignments;
mod auto_topic_creation;
pub(crate) mod controller_channel;
pub(crate) mod lifecycle;
pub(crate) mod metadata;
mod metadata_snapshot;
pub(crate) mod news;
mod producer_ids;

use std::time::Duration;

use bytes::Bytes;
use klamm_metadata::{MetadataDelta, SnapshotId};
use klamm_node::{Asker, ConnectionId, Ctx, NodeId, ReplyTo, SendError, TraceKind};
use klamm_sorted::SortedMap;
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::{Response, StrBytes, Uuid};

use self::assignments::Assignments;
use self::auto_topic_creation::AutoTopicCreation;
use self::controller_channel::{Call, ControllerChannel, Timer};
use self::lifecycle::{Lifecycle, Link};
use self::metadata::Metadata;
use self::news::{News, NotTaken};
use self::producer_ids::ProducerIdManager;
use crate::config::BrokerConfig;
use crate::storage::Storage;
use crate::storage::log_dirs::{Dir, LogDirs};

/// The broker's state related to the controller.
#[derive(Debug, Clone)]
pub(crate) struct Control {
    /// The broker's copy of the cluster metadata.
    pub(crate) metadata: Metadata,
    pub(crate) lifecycle: Lifecycle,
    pub(crate) channel: ControllerChannel,
    /// Replica-to-directory assignments that must be reported to the controller.
    pub(crate) assignments: Assignments,
    /// Topics being auto-created for clients and coordinators.
    auto_topics: AutoTopicCreation,
    producer_ids: ProducerIdManager,
}

impl Control {
    /// Creates the link of a broker that has not registered yet.
    pub(crate) fn new(
        config: &BrokerConfig,
        metadata: Metadata,
        incarnation: Uuid,
        previous_epoch: i64,
    ) -> Self {
        Self {
            metadata,
            lifecycle: Lifecycle::new(incarnation, previous_epoch),
            channel: ControllerChannel::new(config.settings.controllers.clone()),
            assignments: Assignments::default(),
            auto_topics: AutoTopicCreation::default(),
            producer_ids: ProducerIdManager::default(),
        }
    }

    /// Returns the broker epoch, or -1 before registration.
    pub(crate) const fn epoch(&self) -> i64 {
        self.lifecycle.epoch
    }

    /// Starts fetching metadata and registers the broker.
    pub(crate) fn begin(&mut self, config: &BrokerConfig, dirs: &LogDirs, ctx: &mut Ctx<'_>) {
        self.fetch_metadata(config, dirs, ctx);
        self.in_touch(config, dirs, |lifecycle, link| lifecycle.communicate(link, ctx));
    }

    /// Handles the response to a controller request, or its failure.
    pub(crate) fn on_answer(
        &mut self,
        config: &BrokerConfig,
        storage: &mut Storage,
        ctx: &mut Ctx<'_>,
        call: Call,
        result: Result<Response, SendError>,
    ) -> News {
        let dirs = &storage.dirs;
        match call {
            Call::Registration => {
                self.in_touch(config, dirs, |lifecycle, link| lifecycle.on_registration(link, ctx, &result));
            }
            Call::Heartbeat => {
                return self
                    .in_touch(config, dirs, |lifecycle, link| lifecycle.on_heartbeat(link, ctx, &result));
            }
            Call::MetadataFetch => {
                let news = self.metadata.on_fetched(&mut *storage.disk, &mut self.channel, ctx, result);
                if !matches!(news, News::MetadataNotTaken(..)) {
                    self.fetch_metadata(config, &storage.dirs, ctx);
                }
                return news;
            }
            Call::MetadataSnapshot => {
                let news = self.metadata.on_snapshot_piece(&mut self.channel, ctx, result);
                if !matches!(news, News::Snapshot(..)) {
                    self.fetch_metadata(config, dirs, ctx);
                }
                return news;
            }
            Call::CreateTopics(topics) => self.auto_topics.on_answer(ctx, &topics, &result),
            Call::ProducerIds => {
                let (epoch, channel) = (self.lifecycle.epoch, &mut self.channel);
                if let Some(arrived) = self.producer_ids.on_answer(config, epoch, channel, ctx, &result) {
                    return News::ProducerIds { arrived };
                }
            }
            Call::AssignReplicasToDirs => self.assignments.on_answer(&mut self.channel, ctx, result),
        }
        News::None
    }

    /// Handles an expired timer of the controller link.
    pub(crate) fn on_timer(
        &mut self,
        config: &BrokerConfig,
        dirs: &LogDirs,
        ctx: &mut Ctx<'_>,
        timer: Timer,
    ) -> News {
        match timer {
            Timer::Heartbeat => {
                self.in_touch(config, dirs, |lifecycle, link| lifecycle.communicate(link, ctx))
            }
            Timer::ControlledShutdownLimit => return News::MayStop,
            Timer::MetadataRetry => {
                self.metadata.end_wait();
                self.fetch_metadata(config, dirs, ctx);
            }
            Timer::Assignments => self.assignments.retry(),
            Timer::DirectoryFailure(dir) => return self.lifecycle.check_told_of_failure(dirs, dir, ctx),
        }
        News::None
    }

    /// Calls `f` with the lifecycle manager and its dependencies.
    fn in_touch<T>(
        &mut self,
        config: &BrokerConfig,
        dirs: &LogDirs,
        deal: impl FnOnce(&mut Lifecycle, &mut Link<'_>) -> T,
    ) -> T {
        let mut link = Link { config, dirs, metadata: &self.metadata, channel: &mut self.channel };
        deal(&mut self.lifecycle, &mut link)
    }

    /// Fetches the next part of the metadata log, unless a fetch is already in flight.
    pub(crate) fn fetch_metadata(&mut self, config: &BrokerConfig, dirs: &LogDirs, ctx: &mut Ctx<'_>) {
        self.metadata.fetch(config, dirs, &mut self.channel, ctx);
    }

    /// Handles metadata that could not be applied. Backs off from the controller that sent it,
    /// since another one may have a valid copy.
    pub(crate) fn metadata_not_taken(
        &mut self,
        ctx: &mut Ctx<'_>,
        from: NodeId,
        what: &'static str,
        refusal: NotTaken,
    ) {
        ctx.trace(TraceKind::MetadataNotTaken { what, cause: refusal.cause });
        self.channel.pause(from, ctx.now);
    }

    /// Replaces the metadata with a snapshot. All previously read metadata must already have been
    /// published.
    pub(crate) fn install_snapshot(
        &mut self,
        storage: &mut Storage,
        ctx: &mut Ctx<'_>,
        id: SnapshotId,
        contents: &Bytes,
    ) -> Result<(), NotTaken> {
        self.metadata.install_snapshot(&mut *storage.disk, ctx, id, contents)
    }

    /// Called after metadata has been published. A broker that is still starting reports its
    /// progress immediately.
    pub(crate) fn on_metadata_progress(&mut self, config: &BrokerConfig, dirs: &LogDirs, ctx: &mut Ctx<'_>) {
        self.in_touch(config, dirs, |lifecycle, link| lifecycle.on_metadata_progress(link, ctx));
    }

    /// Called when the broker has caught up with the metadata and reconciled the logs on its disk.
    pub(crate) fn recovered(
        &mut self,
        config: &BrokerConfig,
        dirs: &LogDirs,
        ctx: &mut Ctx<'_>,
        is_fenced: bool,
    ) {
        self.in_touch(config, dirs, |lifecycle, link| lifecycle.recovered(link, ctx, is_fenced));
    }

    /// Reports a change in the set of cordoned log directories to the controller.
    pub(crate) fn tell_of_cordons(&mut self, config: &BrokerConfig, dirs: &LogDirs, ctx: &mut Ctx<'_>) {
        self.in_touch(config, dirs, |lifecycle, link| lifecycle.tell_of_cordons(link, ctx));
    }

    /// Reports a failed log directory to the controller.
    pub(crate) fn tell_of_failure(
        &mut self,
        config: &BrokerConfig,
        dirs: &LogDirs,
        ctx: &mut Ctx<'_>,
        dir: Dir,
    ) {
        self.in_touch(config, dirs, |lifecycle, link| lifecycle.tell_of_failure(link, ctx, dir));
    }

    /// Requests that the controller move leadership away from this broker.
    pub(crate) fn begin_shutdown(
        &mut self,
        config: &BrokerConfig,
        dirs: &LogDirs,
        ctx: &mut Ctx<'_>,
    ) -> News {
        self.in_touch(config, dirs, |lifecycle, link| lifecycle.begin_shutdown(link, ctx))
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
        asker: Option<Box<Asker>>,
        topics: &[StrBytes],
    ) {
        let image = self.metadata.image();
        self.auto_topics.create(config, image, &mut self.channel, ctx, asker, topics);
    }

    /// Like [`Self::create_topics`], for the internal topics of a Kafka Streams application.
    /// Returns the topics whose creation failed, with the error messages.
    pub(crate) fn create_streams_topics(
        &mut self,
        config: &BrokerConfig,
        ctx: &mut Ctx<'_>,
        topics: Vec<CreatableTopic>,
        errors_last: Duration,
    ) -> SortedMap<StrBytes, String> {
        self.auto_topics.create_for_streams(config, &mut self.channel, ctx, topics, errors_last)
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
    pub(crate) fn give_producer_id(&mut self, config: &BrokerConfig, ctx: &mut Ctx<'_>, to: ReplyTo) {
        self.producer_ids.give(config, self.lifecycle.epoch, &mut self.channel, ctx, to);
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
