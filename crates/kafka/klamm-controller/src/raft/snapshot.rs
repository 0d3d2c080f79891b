//! Metadata snapshots (KIP-630): the snapshot files, deletion of the log prefix that they cover,
//! and FetchSnapshot for followers that are too far behind.

use std::time::Duration;

use bytes::{Bytes, BytesMut};
use klamm_common::{Ctx, NodeId, ReplyTo, Timestamp, TraceKind};
use klamm_log::disk::{FlushId, FlushState};
use klamm_log::{Disk, LogError};
use klamm_metadata::{METADATA_TOPIC, MetadataImage, SnapshotId, snapshot};
use klamm_sorted::DynSort as _;
use klamm_wire::ErrorCode;
use klamm_wire::messages::{BrokerId, FetchSnapshotRequest, FetchSnapshotResponse, ResponseKind, TopicName};
use klamm_wire::messages::{fetch_snapshot_request, fetch_snapshot_response};

use super::Raft;
use super::quorum_state::State;

/// The interval between snapshot cleanups (`RaftMetadataLogCleanerManager`).
pub(super) const CLEAN_INTERVAL: Duration = Duration::from_secs(60);

/// A snapshot that a follower is fetching.
#[derive(Debug, Clone)]
pub(super) struct SnapshotDownload {
    id: SnapshotId,
    bytes: BytesMut,
}

/// A snapshot that is written but not yet durable.
#[derive(Debug, Clone, Copy)]
struct PendingSnapshot {
    flush: FlushId,
    id: SnapshotId,
    installs: bool,
}

/// The snapshots on the disk.
#[derive(Debug, Clone, Default)]
pub(super) struct Snapshots {
    /// Each snapshot's id, size in bytes, and last record timestamp in milliseconds, sorted by id.
    files: Vec<(SnapshotId, u64, i64)>,
    pending: Option<PendingSnapshot>,
    clean_at: Option<Timestamp>,
}

impl Snapshots {
    /// Lists the snapshots in a log directory, and deletes the files left by interrupted
    /// operations.
    pub(super) fn open(disk: &mut dyn Disk, log_dir: &str) -> Result<Self, LogError> {
        let mut files = Vec::new();
        for entry in disk.list(log_dir)? {
            if entry.name.ends_with(snapshot::DELETED_SUFFIX) || entry.name.ends_with(".part") {
                disk.delete(&format!("{log_dir}/{}", entry.name))?;
            } else if let Some(id) = SnapshotId::from_file_name(&entry.name) {
                let bytes = disk.read_file(&format!("{log_dir}/{}", entry.name))?.unwrap_or_default();
                files.push((id, bytes.len() as u64, snapshot::last_timestamp(&bytes).unwrap_or(0)));
            }
        }
        files.dyn_sort();
        Ok(Self { files, pending: None, clean_at: None })
    }

    pub(super) fn latest(&self) -> Option<SnapshotId> {
        self.files.last().map(|(id, ..)| *id)
    }

    pub(super) fn earliest(&self) -> Option<SnapshotId> {
        self.files.first().map(|(id, ..)| *id)
    }

    /// Returns the total size of all snapshots, in bytes.
    pub(super) fn total_size(&self) -> u64 {
        self.files.iter().map(|(_, size, _)| size).sum()
    }

    /// Returns the last record timestamp of the oldest snapshot, in milliseconds, if there are
    /// several snapshots.
    pub(super) fn oldest_of_several_ms(&self) -> Option<i64> {
        match self.files[..] {
            [(_, _, timestamp), _, ..] => Some(timestamp),
            _ => None,
        }
    }

    /// Reschedules the next cleanup.
    pub(super) const fn reschedule_cleanup(&mut self, at: Timestamp) {
        self.clean_at = Some(at);
    }

    /// Returns when the next cleanup is due.
    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        self.clean_at
    }
}

impl Raft {
    fn snapshot_path(&self, id: SnapshotId) -> String {
        format!("{}/{}", self.log.dir(), id.file_name())
    }

    pub(crate) fn latest_snapshot(&self) -> Option<SnapshotId> {
        self.snapshots.latest()
    }

    /// Reads a snapshot from disk.
    pub(crate) fn read_snapshot(&self, id: SnapshotId) -> Result<Option<Bytes>, LogError> {
        if !self.snapshots.files.iter().any(|(known, ..)| *known == id) {
            return Ok(None);
        }
        Ok(self.disk.read_file(&self.snapshot_path(id))?.map(Bytes::from))
    }

    /// Writes a snapshot of a committed image.
    pub(crate) fn take_snapshot(
        &mut self,
        ctx: &mut Ctx<'_>,
        image: &MetadataImage,
        timestamp_ms: i64,
    ) -> Result<(), LogError> {
        let Some(id) = SnapshotId::of(image) else { return Ok(()) };
        if self.snapshots.pending.is_some() || self.snapshots.latest().is_some_and(|latest| latest >= id) {
            return Ok(());
        }
        let bytes = snapshot::write(image, timestamp_ms).map_err(|error| {
            LogError::Invalid(format!("failed to serialize the metadata snapshot: {error}"))
        })?;
        self.write_snapshot(ctx, id, &bytes, false)
    }

    fn write_snapshot(
        &mut self,
        ctx: &mut Ctx<'_>,
        id: SnapshotId,
        bytes: &[u8],
        installs: bool,
    ) -> Result<(), LogError> {
        let path = self.snapshot_path(id);
        match self.disk.replace_file(&path, bytes)? {
            FlushState::Done => self.on_snapshot_durable(ctx, id, installs),
            FlushState::Pending(flush) => {
                self.snapshots.pending = Some(PendingSnapshot { flush, id, installs });
                Ok(())
            }
        }
    }

    /// Registers a snapshot once its file is durable, and installs it if it was fetched.
    fn on_snapshot_durable(
        &mut self,
        ctx: &mut Ctx<'_>,
        id: SnapshotId,
        installs: bool,
    ) -> Result<(), LogError> {
        let bytes = self.disk.read_file(&self.snapshot_path(id))?.unwrap_or_default();
        let timestamp = snapshot::last_timestamp(&bytes).unwrap_or(0);
        self.snapshots.files.retain(|(known, ..)| *known != id);
        self.snapshots.files.push((id, bytes.len() as u64, timestamp));
        self.snapshots.files.dyn_sort();
        if installs {
            self.install_snapshot(ctx, id)?;
        } else {
            ctx.trace(TraceKind::SnapshotTaken { end_offset: id.end_offset, epoch: id.epoch });
        }
        if self.snapshots.files.len() > 1 && self.snapshots.clean_at.is_none() {
            self.snapshots.clean_at = Some(ctx.now + CLEAN_INTERVAL);
        }
        Ok(())
    }

    /// Handles a completed flush. Returns `true` if it was the flush of the pending snapshot.
    pub(super) fn on_snapshot_written(
        &mut self,
        ctx: &mut Ctx<'_>,
        flush: FlushId,
        written: bool,
    ) -> Result<bool, LogError> {
        let Some(pending) = self.snapshots.pending.take_if(|pending| pending.flush == flush) else {
            return Ok(false);
        };
        if written {
            self.on_snapshot_durable(ctx, pending.id, pending.installs)?;
        }
        Ok(true)
    }

    /// Truncates the log fully and restarts it at the snapshot's end offset
    /// (`truncateToLatestSnapshot`).
    fn install_snapshot(&mut self, ctx: &mut Ctx<'_>, id: SnapshotId) -> Result<(), LogError> {
        let now_ms = ctx.wall.millis();
        self.log.truncate_fully_and_start_at(self.disk.as_mut(), id.end_offset, None, now_ms)?;
        // The next fetch waits until the log is flushed, even though it is empty.
        self.flush(now_ms)?;
        self.delete_snapshots_before(id)?;
        self.high_watermark =
            Some(self.high_watermark.map_or(id.end_offset, |known| known.max(id.end_offset)));
        self.log.update_high_watermark(id.end_offset);
        self.load_voters(ctx.now)?;
        if let State::Follower(follower) = &mut self.state {
            follower.download = None;
        }
        ctx.trace(TraceKind::SnapshotLoaded { end_offset: id.end_offset, epoch: id.epoch });
        self.reset_fetch_timeout(ctx);
        Ok(())
    }

    /// Restarts the log at the latest snapshot if that is ahead of the log, which happens after a
    /// crash between writing and installing it.
    pub(super) fn truncate_to_latest_snapshot(&mut self, now_ms: i64) -> Result<(), LogError> {
        let Some(latest) = self.snapshots.latest() else { return Ok(()) };
        let end = (self.log.latest_epoch().unwrap_or(0), self.log.log_end_offset());
        if (latest.epoch, latest.end_offset) > end {
            self.log.truncate_fully_and_start_at(self.disk.as_mut(), latest.end_offset, None, now_ms)?;
            self.delete_snapshots_before(latest)?;
        }
        Ok(())
    }

    fn delete_snapshots_before(&mut self, id: SnapshotId) -> Result<(), LogError> {
        let old: Vec<SnapshotId> =
            self.snapshots.files.iter().map(|(known, ..)| *known).filter(|known| *known < id).collect();
        for old in old {
            self.disk.delete(&self.snapshot_path(old))?;
            self.snapshots.files.retain(|(known, ..)| *known != old);
        }
        Ok(())
    }

    /// Deletes old snapshots by size and age, along with the log before the oldest remaining one
    /// (`KafkaRaftLog.maybeClean`).
    pub(super) fn clean_snapshots(&mut self, ctx: &Ctx<'_>) -> Result<(), LogError> {
        if self.snapshots.clean_at.is_none_or(|at| at > ctx.now) {
            return Ok(());
        }
        let now_ms = ctx.wall.millis();
        while let [(_, _, timestamp), (next, ..), ..] = self.snapshots.files[..] {
            let size: u64 =
                self.snapshots.files.iter().map(|(_, size, _)| size).sum::<u64>() + self.log.size();
            let too_large =
                u64::try_from(self.config.retention_bytes).is_ok_and(|max_bytes| size > max_bytes);
            let too_old =
                self.config.retention_ms >= 0 && now_ms.saturating_sub(timestamp) > self.config.retention_ms;
            if !(too_large || too_old) || next.end_offset > self.log.high_watermark() {
                break;
            }
            // This can fail only for an invalid offset, not because of the disk, and the offset is
            // committed.
            let _ = self.log.maybe_increment_log_start_offset(self.disk.as_mut(), next.end_offset);
            self.log.delete_old_segments(self.disk.as_mut(), now_ms)?;
            self.delete_snapshots_before(next)?;
            self.manager.checkpoint_logs(self.disk.as_mut(), &mut std::iter::once(&self.log))?;
        }
        self.log.on_time(self.disk.as_mut(), now_ms)?;
        self.snapshots.clean_at = (self.snapshots.files.len() > 1 || self.log.next_deletion_ms().is_some())
            .then_some(ctx.now + CLEAN_INTERVAL);
        Ok(())
    }

    /// Starts fetching a snapshot, because the leader no longer has the records that this follower
    /// needs.
    pub(super) fn start_download(&mut self, end_offset: i64, epoch: i32) {
        let id = SnapshotId { end_offset, epoch };
        if let State::Follower(follower) = &mut self.state {
            follower.download =
                (end_offset >= 0 && epoch >= 0).then(|| SnapshotDownload { id, bytes: BytesMut::new() });
        }
    }

    pub(super) fn fetch_snapshot_request(&self, download: &SnapshotDownload) -> FetchSnapshotRequest {
        let id = fetch_snapshot_request::SnapshotId::default()
            .with_end_offset(download.id.end_offset)
            .with_epoch(download.id.epoch);
        let partition = fetch_snapshot_request::PartitionSnapshot::default()
            .with_current_leader_epoch(self.epoch)
            .with_snapshot_id(id)
            .with_position(download.bytes.len() as i64)
            .with_replica_directory_id(self.directory_id);
        let topic = fetch_snapshot_request::TopicSnapshot::default()
            .with_name(TopicName(METADATA_TOPIC.into()))
            .with_partitions(vec![partition]);
        FetchSnapshotRequest::default()
            .with_cluster_id(Some(self.cluster_id.clone()))
            .with_replica_id(BrokerId(self.me.0))
            .with_max_bytes(self.config.fetch_snapshot_max_bytes)
            .with_topics(vec![topic])
    }

    /// Handles a request for a chunk of a snapshot (`handleFetchSnapshotRequest`).
    pub(crate) fn on_fetch_snapshot(
        &mut self,
        ctx: &mut Ctx<'_>,
        to: ReplyTo,
        request: &FetchSnapshotRequest,
    ) -> Result<(), LogError> {
        let requested = request.topics.first().and_then(|topic| topic.partitions.first());
        let requested = match self.validate_request(request.cluster_id.as_ref(), requested) {
            Ok(requested) => requested,
            Err(error) => {
                let response = FetchSnapshotResponse::default().with_error_code(error.code());
                ctx.reply(to, ResponseKind::FetchSnapshot(response));
                return Ok(());
            }
        };
        let leader = fetch_snapshot_response::LeaderIdAndEpoch::default()
            .with_leader_id(BrokerId(self.leader_or_none()))
            .with_leader_epoch(self.epoch);
        let mut partition = fetch_snapshot_response::PartitionSnapshot::default().with_current_leader(leader);
        let id =
            SnapshotId { end_offset: requested.snapshot_id.end_offset, epoch: requested.snapshot_id.epoch };
        let position = usize::try_from(requested.position).unwrap_or(usize::MAX);
        let contents = self.read_snapshot(id)?;
        let error = match (self.leader_only_error(requested.current_leader_epoch), &contents) {
            (Some(error), _) => error.code,
            (None, None) => ErrorCode::SnapshotNotFound,
            (None, Some(bytes)) if position >= bytes.len() => ErrorCode::PositionOutOfRange,
            (None, Some(bytes)) => {
                let max_bytes = usize::try_from(request.max_bytes).unwrap_or(0).max(1);
                partition.unaligned_records = bytes.slice(position..(position + max_bytes).min(bytes.len()));
                partition.size = bytes.len() as i64;
                partition.position = requested.position;
                partition.snapshot_id = fetch_snapshot_response::SnapshotId::default()
                    .with_end_offset(id.end_offset)
                    .with_epoch(id.epoch);
                if let State::Leader(leader) = &mut self.state {
                    leader.update_check_quorum(NodeId(request.replica_id.0), ctx.now);
                }
                ErrorCode::None
            }
        };
        partition.error_code = error.code();
        let topic = fetch_snapshot_response::TopicSnapshot::default()
            .with_name(TopicName(METADATA_TOPIC.into()))
            .with_partitions(vec![partition]);
        let response = FetchSnapshotResponse::default().with_topics(vec![topic]);
        ctx.reply(to, ResponseKind::FetchSnapshot(response));
        Ok(())
    }

    /// Handles a FetchSnapshot response. Returns `false` to back off from the leader.
    pub(super) fn on_fetch_snapshot_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        mut response: FetchSnapshotResponse,
    ) -> Result<bool, LogError> {
        let received = response.topics.pop().and_then(|mut topic| topic.partitions.pop());
        let Some(received) = received.filter(|_| response.error_code == 0) else { return Ok(false) };
        let leader = &received.current_leader;
        let handled =
            self.on_common_response(ctx, received.error_code, leader.leader_id.0, leader.leader_epoch)?;
        if let Some(handled) = handled {
            return Ok(handled);
        }
        let State::Follower(follower) = &mut self.state else { return Ok(true) };
        let Some(download) = &mut follower.download else { return Ok(true) };
        let id = &received.snapshot_id;
        let expected = (download.id.end_offset, download.id.epoch, download.bytes.len() as i64);
        if received.error_code != 0 || (id.end_offset, id.epoch, received.position) != expected {
            // The leader has deleted the snapshot in the meantime. Its next Fetch response names
            // another.
            follower.download = None;
            return Ok(received.error_code == ErrorCode::SnapshotNotFound.code());
        }
        download.bytes.extend_from_slice(&received.unaligned_records);
        if download.bytes.len() as i64 >= received.size {
            let (id, bytes) = (download.id, std::mem::take(&mut download.bytes));
            self.write_snapshot(ctx, id, &bytes, true)?;
        }
        self.reset_fetch_timeout(ctx);
        Ok(true)
    }

    /// Whether a snapshot that replaces the log is being written.
    pub(super) fn is_installing(&self) -> bool {
        self.snapshots.pending.is_some_and(|pending| pending.installs)
    }
}
