//! The broker's copy of the metadata log and the image built from it (`KafkaRaftClient` as an
//! observer, `MetadataLoader`, `KRaftMetadataCache`).
//!
//! The broker fetches `__cluster_metadata` from the active controller into a local log, like a
//! follower, and applies the committed records asynchronously. At least one message therefore
//! separates a controller's decision from the broker acting on it.

use std::sync::Arc;

use bytes::Bytes;
use klamm_common::config::broker;
use klamm_common::{Ctx, NodeId, SendError, Sensor, TopicPartition, TraceKind};
use klamm_log::{Disk, FetchIsolation, Log, LogError, ReadError};
use klamm_metadata::{
    METADATA_TOPIC, METADATA_TOPIC_ID, MetadataDelta, MetadataImage, MetadataPublisher,
    PartitionRegistration, SnapshotId, snapshot,
};
use klamm_wire::messages::fetch_request::{FetchPartition as Requested, FetchTopic, ReplicaState};
use klamm_wire::messages::{BrokerId, FetchRequest, ResponseKind, TopicName};
use klamm_wire::{ErrorCode, FetchPartition, Response, StrBytes, Uuid};

use super::controller_channel::{Call, ControllerChannel, Timer};
use super::event::{ControllerEvent, MetadataApplyError};
use super::metadata_snapshot::{self, SnapshotDownload};
use crate::config::BrokerConfig;
use crate::storage::log_dirs::{Dir, LogDirs};

/// The listener that brokers and clients use.
pub(crate) const LISTENER: &str = "PLAINTEXT";

/// The Fetch version for the metadata log. From version 18 the controller completes a delayed fetch
/// when its high watermark advances (KIP-1166), so the broker learns of commits without delay.
const FETCH_VERSION: i16 = 18;
/// The maximum time that the controller may delay a fetch (`KafkaRaftClient.MAX_FETCH_WAIT_MS`).
pub(crate) const MAX_WAIT_MS: i32 = 500;
/// `controller.quorum.fetch.timeout.ms`. After this timeout the broker tries another controller.
const TIMEOUT_MS: u32 = 2000;
/// The maximum size of a fetch response (`KafkaRaftClient.MAX_FETCH_SIZE_BYTES`).
const MAX_BYTES: i32 = 8 * 1024 * 1024;

/// The broker's local metadata log and image.
#[derive(Debug, Clone)]
pub(crate) struct Metadata {
    publisher: MetadataPublisher,
    log: Log,
    /// The metadata offset at which a topic creation was last published.
    pub(crate) topics_created_at: i64,
    /// The epoch of the presumed active controller.
    leader_epoch: i32,
    high_watermark: i64,
    in_flight: bool,
    backing_off: bool,
    /// The snapshot that precedes the local log.
    snapshot: Option<SnapshotId>,
    /// The snapshot that is being fetched.
    download: Option<SnapshotDownload>,
    /// The number of records fetched.
    pub(crate) fetched: Sensor,
}

/// The address and rack of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct NodeAddress {
    pub(crate) host: StrBytes,
    pub(crate) port: i32,
    pub(crate) rack: Option<StrBytes>,
}

/// The current leader of a partition, returned to a client that sent its request to another broker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct LeaderHint {
    /// The leader's ID, or -1 if unknown.
    pub(crate) leader: i32,
    /// The leader epoch, or -1 if unknown.
    pub(crate) epoch: i32,
    pub(crate) endpoint: Option<NodeAddress>,
}

impl Metadata {
    /// Opens the metadata from the local copy of the log. Only the snapshot in its directory is
    /// known to be committed.
    pub(crate) fn open(mut log: Log, disk: &mut dyn Disk, now_ms: i64) -> Result<Self, LogError> {
        let (publisher, snapshot) = metadata_snapshot::open(&mut log, disk, now_ms)?;
        Ok(Self {
            topics_created_at: publisher.next_offset(),
            publisher,
            leader_epoch: log.latest_epoch().or_else(|| snapshot.map(|id| id.epoch)).unwrap_or(0),
            high_watermark: -1,
            log,
            in_flight: false,
            backing_off: false,
            snapshot,
            download: None,
            fetched: Sensor::default(),
        })
    }

    /// Returns the epoch of the last local record.
    fn last_epoch(&self) -> i32 {
        self.log.latest_epoch().or_else(|| self.snapshot.map(|id| id.epoch)).unwrap_or(0)
    }

    /// Whether all records known to be committed have been read and the next fetch is in flight.
    pub(crate) fn is_idle(&self) -> bool {
        self.in_flight
            && !self.backing_off
            && self.download.is_none()
            && self.high_watermark == self.log.high_watermark()
            && self.publisher.next_offset() == self.high_watermark
    }

    /// Returns the epoch of the presumed active controller.
    pub(crate) const fn epoch(&self) -> i32 {
        self.leader_epoch
    }

    /// Returns the highest known high watermark of the metadata log, or -1 if none is known yet.
    pub(crate) const fn high_watermark(&self) -> i64 {
        self.high_watermark
    }

    pub(crate) const fn image(&self) -> &MetadataImage {
        self.publisher.image()
    }

    /// Returns the end offset (exclusive) of the committed records that have been loaded.
    pub(crate) fn offset(&self) -> i64 {
        self.publisher.next_offset()
    }

    pub(crate) const fn log_mut(&mut self) -> &mut Log {
        &mut self.log
    }

    pub(crate) const fn log(&self) -> &Log {
        &self.log
    }

    /// Whether the partition exists in the metadata.
    pub(crate) fn has_partition(&self, name: &TopicPartition) -> bool {
        self.image().topics.partition_by_name(&name.topic, name.partition).is_some()
    }

    /// Returns the address of a broker, unless it is fenced.
    pub(crate) fn address(&self, broker: NodeId) -> Option<NodeAddress> {
        let registration = self.image().cluster.broker(broker).filter(|b| !b.fenced)?;
        let endpoint = registration.endpoint(LISTENER)?;
        Some(NodeAddress {
            host: endpoint.host.clone(),
            port: endpoint.port.into(),
            rack: registration.rack.clone(),
        })
    }

    /// Returns a partition's leader and its address (KIP-951).
    pub(crate) fn current_leader(&self, registration: Option<&Arc<PartitionRegistration>>) -> LeaderHint {
        match registration {
            Some(registration) => LeaderHint {
                leader: registration.leader.0,
                epoch: registration.leader_epoch,
                endpoint: self.address(registration.leader),
            },
            None => LeaderHint { leader: -1, epoch: -1, endpoint: None },
        }
    }

    /// Returns a topic's partition count, or `None` if the topic does not exist (yet).
    pub(crate) fn partition_count(&self, topic: &str) -> Option<i32> {
        self.image().topics.by_name(topic).map(|topic| topic.partitions.len() as i32)
    }

    pub(crate) fn topic_id(&self, topic: &str) -> Option<Uuid> {
        self.image().topics.id(topic)
    }

    pub(crate) fn topic_name(&self, id: Uuid) -> Option<StrBytes> {
        self.image().topics.by_id(id).map(|topic| topic.name.clone())
    }

    /// Returns a partition's leader and its client endpoint, or `None` if there is no live leader.
    pub(crate) fn leader_endpoint(&self, topic: &str, partition: i32) -> Option<(NodeId, StrBytes, i32)> {
        let leader = self.image().topics.partition_by_name(topic, partition)?.leader;
        let address = self.address(leader)?;
        Some((leader, address.host, address.port))
    }

    /// Returns the changes loaded since the last call. The caller must apply them.
    pub(crate) fn publish(&mut self) -> Option<MetadataDelta> {
        let delta = self.publisher.publish()?;
        if delta.topics.values().any(|topic| topic.created) {
            self.topics_created_at = self.offset();
        }
        Some(delta)
    }

    /// Fetches the next part of the metadata log or snapshot, unless a fetch is in flight or
    /// backing off.
    pub(super) fn fetch(
        &mut self,
        config: &BrokerConfig,
        dirs: &LogDirs,
        channel: &mut ControllerChannel,
        ctx: &mut Ctx<'_>,
    ) {
        if self.in_flight || self.backing_off {
            return;
        }
        let directory = dirs.id(Dir::METADATA).unwrap_or_default();
        let sent = match &self.download {
            Some(download) => {
                let request = download.request(config, self.leader_epoch, directory).into();
                channel.fetch(ctx, 1, request, TIMEOUT_MS, Call::MetadataSnapshot)
            }
            None => {
                let request = self.fetch_request(config, directory).into();
                channel.fetch(ctx, FETCH_VERSION, request, TIMEOUT_MS, Call::MetadataFetch)
            }
        };
        if sent {
            self.in_flight = true;
        } else if let Some(at) = channel.next_backoff_end() {
            self.backing_off = true;
            channel.timers.set(Timer::MetadataRetry, at);
        }
    }

    fn fetch_request(&self, config: &BrokerConfig, directory: Uuid) -> FetchRequest {
        let partition = Requested::default()
            .with_partition(0)
            .with_current_leader_epoch(self.leader_epoch)
            .with_fetch_offset(self.log.log_end_offset())
            .with_last_fetched_epoch(self.last_epoch())
            .with_log_start_offset(self.log.log_start_offset())
            .with_partition_max_bytes(MAX_BYTES)
            .with_replica_directory_id(directory)
            .with_high_watermark(self.high_watermark);
        let topic = FetchTopic::default()
            .with_topic(TopicName(StrBytes::from_static_str(METADATA_TOPIC)))
            .with_topic_id(METADATA_TOPIC_ID)
            .with_partitions(vec![partition]);
        FetchRequest::default()
            .with_cluster_id(Some(config.settings.cluster_id.clone()))
            .with_replica_state(ReplicaState::default().with_replica_id(BrokerId(config.settings.node.0)))
            .with_max_wait_ms(MAX_WAIT_MS)
            .with_min_bytes(0)
            .with_max_bytes(MAX_BYTES)
            .with_session_epoch(0)
            .with_topics(vec![topic])
    }

    /// Ends the backoff between fetches.
    pub(super) const fn end_backoff(&mut self) {
        self.backing_off = false;
    }

    /// Completes the in-flight fetch. Returns the controller that responded, or `None` if there was
    /// no response.
    fn complete_fetch(
        &mut self,
        channel: &mut ControllerChannel,
        ctx: &mut Ctx<'_>,
        responded: bool,
    ) -> Option<NodeId> {
        self.in_flight = false;
        let from = channel.fetching_from.take().unwrap_or_else(|| channel.active());
        if responded {
            channel.on_reachable(from);
            return Some(from);
        }
        channel.on_unreachable(from, ctx.now, ctx.rng);
        None
    }

    /// Handles a fetch response. The caller must then call [`Metadata::fetch`], after handling any
    /// error in applying the metadata.
    pub(super) fn on_fetch_response(
        &mut self,
        config: &BrokerConfig,
        disk: &mut dyn Disk,
        channel: &mut ControllerChannel,
        ctx: &mut Ctx<'_>,
        result: Result<Response, SendError>,
    ) -> ControllerEvent {
        let Some(from) = self.complete_fetch(channel, ctx, result.is_ok()) else {
            return ControllerEvent::None;
        };
        let partition_response = match result {
            Ok(Response::Fetch(mut response)) if response.error_code == ErrorCode::None => {
                response.topics.pop().and_then(|mut topic| topic.partitions.pop())
            }
            _ => None,
        };
        let Some(partition_response) = partition_response else {
            channel.backoff(from, ctx.now);
            return ControllerEvent::None;
        };
        let leader = partition_response.current_leader.as_ref();
        let leader_changed =
            leader.is_some_and(|leader| self.update_leader(channel, leader.leader_id.0, leader.leader_epoch));
        if partition_response.error_code != ErrorCode::None {
            if !leader_changed {
                channel.backoff(from, ctx.now);
            }
            return ControllerEvent::None;
        }
        let (now_ms, loaded) = (ctx.wall.millis(), self.offset());
        let mut result = self.apply_fetched(disk, now_ms, &partition_response);
        if result.is_ok() && self.offset() > loaded {
            result = self.apply_retention(config, disk, now_ms);
        }
        match result {
            Ok(()) => ControllerEvent::Metadata,
            Err(error) => ControllerEvent::MetadataApplyFailed(from, error),
        }
    }

    /// Updates the active controller from a response. Returns `true` if the controller or its epoch
    /// changed.
    fn update_leader(&mut self, channel: &mut ControllerChannel, leader: i32, epoch: i32) -> bool {
        let before = (channel.active(), self.leader_epoch);
        if epoch >= self.leader_epoch {
            self.leader_epoch = epoch;
            if leader >= 0 {
                channel.set_active(NodeId(leader));
            }
        }
        before != (channel.active(), self.leader_epoch)
    }

    /// Appends the fetched records to the local log and loads the committed ones.
    fn apply_fetched(
        &mut self,
        disk: &mut dyn Disk,
        now_ms: i64,
        partition_response: &FetchPartition,
    ) -> Result<(), MetadataApplyError> {
        // A new leader does not know the high watermark yet.
        self.high_watermark = self.high_watermark.max(partition_response.high_watermark);
        if let Some(id) = &partition_response.snapshot_id {
            self.download = Some(SnapshotDownload::new(id.end_offset, id.epoch));
            return Ok(());
        }
        if let Some(end) = &partition_response.diverging_epoch {
            let log_end = self.log.log_end_offset();
            let target = match self.log.end_offset_for_epoch(end.epoch) {
                Some(own) => own.end_offset.min(end.end_offset).min(log_end),
                None => end.end_offset.min(log_end),
            };
            self.log.truncate_to(disk, target.max(self.publisher.next_offset()), now_ms)?;
            return Ok(());
        }
        if !partition_response.records.is_empty() {
            let info =
                self.log.append_as_follower(disk, &partition_response.records, self.leader_epoch, now_ms)?;
            self.fetched.record(now_ms, info.records as f64);
        }
        // Use the controller's high watermark, capped at the local log end offset.
        self.log.update_high_watermark(self.high_watermark);
        let committed = self.log.high_watermark();
        while self.publisher.next_offset() < committed {
            let from = self.publisher.next_offset();
            let chunk = self.log.read(disk, from, MAX_BYTES as usize, FetchIsolation::HighWatermark, true);
            let chunk = match chunk {
                Ok(chunk) => chunk,
                Err(ReadError::Log(error)) => return Err(error.into()),
                Err(error) => return Err(MetadataApplyError::other(error)),
            };
            self.publisher.load_records(&chunk.records, committed).map_err(MetadataApplyError::other)?;
            if self.publisher.next_offset() == from {
                break;
            }
        }
        Ok(())
    }

    /// Replaces the local log with a snapshot of the image, if its first segment is older than
    /// `metadata.max.retention.ms` and all of it is loaded.
    fn apply_retention(
        &mut self,
        config: &BrokerConfig,
        disk: &mut dyn Disk,
        now_ms: i64,
    ) -> Result<(), MetadataApplyError> {
        self.log.remove_deleted_segments(disk, now_ms)?;
        let segments = self.log.segments();
        let [oldest, .., newest] = &segments[..] else { return Ok(()) };
        let retention_ms = config.get(broker::METADATA_MAX_RETENTION_MS);
        let has_expired = retention_ms >= 0 && now_ms - oldest.largest_timestamp > retention_ms;
        let is_loaded = self.offset() == self.log.log_end_offset() && !self.publisher.has_open_transaction();
        if !has_expired || !is_loaded {
            return Ok(());
        }
        let id = SnapshotId { end_offset: self.offset(), epoch: self.last_epoch() };
        let contents =
            snapshot::write(self.image(), newest.largest_timestamp).map_err(MetadataApplyError::other)?;
        Ok(self.replace_log(disk, id, &contents, now_ms)?)
    }

    /// Stores a snapshot, and empties the local log at its end offset.
    fn replace_log(
        &mut self,
        disk: &mut dyn Disk,
        id: SnapshotId,
        contents: &Bytes,
        now_ms: i64,
    ) -> Result<(), LogError> {
        let dir = self.log.dir().to_owned();
        disk.write_file(&format!("{dir}/{}", id.file_name()), contents)?;
        self.log.truncate_fully_and_start_at(disk, id.end_offset, None, now_ms)?;
        if let Some(old) = self.snapshot.replace(id).filter(|old| *old != id) {
            // A leftover snapshot is harmless, since only the newest one is used.
            let _ = disk.delete(&format!("{dir}/{}", old.file_name()));
        }
        Ok(())
    }

    /// Handles a FetchSnapshot response or failure. The caller must then call [`Metadata::fetch`],
    /// after installing the snapshot if it is complete.
    pub(super) fn on_snapshot_response(
        &mut self,
        channel: &mut ControllerChannel,
        ctx: &mut Ctx<'_>,
        result: Result<Response, SendError>,
    ) -> ControllerEvent {
        let Some(from) = self.complete_fetch(channel, ctx, result.is_ok()) else {
            return ControllerEvent::None;
        };
        let partition_response = match result {
            Ok(Response::Other(kind)) => match *kind {
                ResponseKind::FetchSnapshot(mut partition_response) if partition_response.error_code == 0 => {
                    partition_response.topics.pop().and_then(|mut topic| topic.partitions.pop())
                }
                _ => None,
            },
            _ => None,
        };
        let Some(partition_response) = partition_response else {
            channel.backoff(from, ctx.now);
            return ControllerEvent::None;
        };
        let leader = &partition_response.current_leader;
        let leader_changed = self.update_leader(channel, leader.leader_id.0, leader.leader_epoch);
        let Some(download) = &mut self.download else { return ControllerEvent::None };
        if !download.append_chunk(&partition_response) {
            // The snapshot was deleted, or the controller is not the leader. The next fetch
            // determines how to proceed.
            self.download = None;
            if !leader_changed && partition_response.error_code != ErrorCode::SnapshotNotFound.code() {
                channel.backoff(from, ctx.now);
            }
            return ControllerEvent::None;
        }
        match self.download.take_if(|download| download.is_complete(partition_response.size)) {
            Some(download) => {
                let (id, contents) = download.finish();
                ControllerEvent::Snapshot(from, id, contents)
            }
            None => ControllerEvent::Metadata,
        }
    }

    /// Replaces the local log and the metadata with a snapshot. All previously loaded records must
    /// already have been published, because the snapshot's delta is computed against them.
    pub(super) fn install_snapshot(
        &mut self,
        disk: &mut dyn Disk,
        ctx: &mut Ctx<'_>,
        id: SnapshotId,
        contents: &Bytes,
    ) -> Result<(), MetadataApplyError> {
        self.replace_log(disk, id, contents, ctx.wall.millis())?;
        self.high_watermark = self.high_watermark.max(id.end_offset);
        self.publisher.load_snapshot(contents, id).map_err(MetadataApplyError::other)?;
        ctx.trace(TraceKind::SnapshotLoaded { end_offset: id.end_offset, epoch: id.epoch });
        Ok(())
    }
}
