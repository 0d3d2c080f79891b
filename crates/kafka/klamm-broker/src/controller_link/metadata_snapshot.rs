//! Metadata snapshots on a broker. A broker whose fetch offset is no longer in the controller's log
//! downloads the latest snapshot (FetchSnapshot), and loads it again after a restart.

use bytes::{Bytes, BytesMut};
use klamm_log::{Disk, Log, LogError};
use klamm_metadata::{METADATA_TOPIC, MetadataPublisher, SnapshotId};
use klamm_wire::Uuid;
use klamm_wire::messages::fetch_snapshot_request::{
    PartitionSnapshot, SnapshotId as RequestedId, TopicSnapshot,
};
use klamm_wire::messages::fetch_snapshot_response::PartitionSnapshot as Piece;
use klamm_wire::messages::{BrokerId, FetchSnapshotRequest, TopicName};

use crate::config::BrokerConfig;

/// The maximum number of bytes per FetchSnapshot request
/// (`controller.quorum.fetch.snapshot.max.bytes`).
const MAX_BYTES: i32 = 1 << 20;

/// A snapshot that is being fetched.
#[derive(Debug, Clone)]
pub(super) struct SnapshotDownload {
    id: SnapshotId,
    bytes: BytesMut,
}

impl SnapshotDownload {
    pub(super) fn new(end_offset: i64, epoch: i32) -> Self {
        Self { id: SnapshotId { end_offset, epoch }, bytes: BytesMut::new() }
    }

    /// Builds the request for the next chunk.
    pub(super) fn request(
        &self,
        config: &BrokerConfig,
        leader_epoch: i32,
        directory: Uuid,
    ) -> FetchSnapshotRequest {
        let id = RequestedId::default().with_end_offset(self.id.end_offset).with_epoch(self.id.epoch);
        let partition = PartitionSnapshot::default()
            .with_current_leader_epoch(leader_epoch)
            .with_snapshot_id(id)
            .with_position(self.bytes.len() as i64)
            .with_replica_directory_id(directory);
        let topic = TopicSnapshot::default()
            .with_name(TopicName(METADATA_TOPIC.into()))
            .with_partitions(vec![partition]);
        FetchSnapshotRequest::default()
            .with_cluster_id(Some(config.settings.cluster_id.clone()))
            .with_replica_id(BrokerId(config.settings.node.0))
            .with_max_bytes(MAX_BYTES)
            .with_topics(vec![topic])
    }

    /// Appends a chunk. Returns `false` if it has an error or is not the requested one.
    pub(super) fn append_chunk(&mut self, chunk: &Piece) -> bool {
        let expected = (self.id.end_offset, self.id.epoch, self.bytes.len() as i64);
        let received = (chunk.snapshot_id.end_offset, chunk.snapshot_id.epoch, chunk.position);
        if chunk.error_code != 0 || received != expected {
            return false;
        }
        self.bytes.extend_from_slice(&chunk.unaligned_records);
        true
    }

    /// Whether at least `size` bytes have been downloaded.
    pub(super) fn is_complete(&self, size: i64) -> bool {
        self.bytes.len() as i64 >= size
    }

    /// Returns the complete snapshot.
    pub(super) fn finish(self) -> (SnapshotId, Bytes) {
        (self.id, self.bytes.freeze())
    }
}

/// Loads the latest snapshot in the local log's directory, or returns an empty publisher if there
/// is none. If the snapshot's end offset is outside the log, the log is truncated to start there.
pub(super) fn open(
    log: &mut Log,
    disk: &mut dyn Disk,
    now_ms: i64,
) -> Result<(MetadataPublisher, Option<SnapshotId>), LogError> {
    let mut publisher = MetadataPublisher::new();
    let names = disk.list(log.dir())?.into_iter().map(|entry| entry.name);
    let Some(id) = names.filter_map(|name| SnapshotId::from_file_name(&name)).max() else {
        return Ok((publisher, None));
    };
    let path = format!("{}/{}", log.dir(), id.file_name());
    let contents = disk.read_file(&path)?.map(Bytes::from).unwrap_or_default();
    publisher
        .load_snapshot(&contents, id)
        .map_err(|error| LogError::Corrupt { path, message: error.to_string() })?;
    if id.end_offset > log.log_end_offset() || id.end_offset < log.log_start_offset() {
        log.truncate_fully_and_start_at(disk, id.end_offset, None, now_ms)?;
    }
    Ok((publisher, Some(id)))
}
