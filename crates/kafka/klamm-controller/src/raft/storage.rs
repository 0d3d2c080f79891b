//! Storage of the metadata log: appending, flushing, reading, and checking the log directory's
//! identity.

use bytes::Bytes;
use klamm_common::config::{BrokerConfig, broker};
use klamm_common::{Ctx, NodeId};
use klamm_log::disk::FlushOutcome;
use klamm_log::{
    AppendError, AppendOrigin, Disk, FetchIsolation, LogConfig, LogError, LogManager, MetaProperties,
    ReadError,
};
use klamm_metadata::MetadataRecord;
use klamm_wire::Uuid;
use klamm_wire::record::inspect::inspect_batches;

use super::{Raft, batch};
use crate::settings::ControllerSettings;

/// The read size when loading the log, in bytes.
pub(super) const LOAD_BYTES: usize = 1 << 20;

impl Raft {
    /// Appends records atomically as one batch, and returns the first offset. Call
    /// [`advance`](Self::advance) afterwards to replicate them.
    pub(crate) fn append(&mut self, records: &[MetadataRecord], now_ms: i64) -> Result<i64, AppendError> {
        let batch = batch::encode(records, now_ms)?;
        self.append_batch(&batch.to_bytes(), now_ms)
    }

    pub(super) fn append_leader_change(
        &mut self,
        ctx: &mut Ctx<'_>,
        granting: &[NodeId],
    ) -> Result<(), LogError> {
        let now_ms = ctx.wall.millis();
        let batch = batch::leader_change(self.me, &self.voters, granting, now_ms);
        self.append_batch(&batch.to_bytes(), now_ms).map_err(storage_error)?;
        self.advance(ctx)
    }

    pub(super) fn append_batch(&mut self, batch: &Bytes, now_ms: i64) -> Result<i64, AppendError> {
        let inspected =
            inspect_batches(batch).map_err(|error| AppendError::new(error.code, error.message))?;
        let origin = AppendOrigin::Raft;
        let info = self.log.append_as_leader(self.disk.as_mut(), &inspected, self.epoch, now_ms, origin)?;
        self.metrics.record_append(now_ms, info.last_offset + 1, info.records);
        Ok(info.first_offset)
    }

    /// Flushes the log, advances the high watermark, and completes the delayed fetches that waited
    /// for either.
    pub(crate) fn advance(&mut self, ctx: &mut Ctx<'_>) -> Result<(), LogError> {
        self.flush(ctx.wall.millis())?;
        self.update_leader_high_watermark();
        self.complete_fetches(ctx);
        Ok(())
    }

    /// Starts a flush unless one is in progress. Records appended in the meantime are covered by
    /// the next flush.
    pub(super) fn flush(&mut self, now_ms: i64) -> Result<(), LogError> {
        if self.log.is_flushing() { Ok(()) } else { self.log.flush(self.disk.as_mut(), now_ms) }
    }

    /// Handles a completed fsync, and starts the next one if more records were appended.
    pub(crate) fn on_flushed(&mut self, ctx: &mut Ctx<'_>, outcome: &FlushOutcome) -> Result<(), LogError> {
        let now_ms = ctx.wall.millis();
        self.disk.complete_flush(outcome);
        if self.persisting == Some(outcome.id) {
            self.persisting = None;
            if let Err(error) = &outcome.result {
                return Err(error.clone().into());
            }
            return self.persist();
        }
        if self.on_snapshot_written(ctx, outcome.id, outcome.result.is_ok())? {
            return Ok(());
        }
        if !self.log.on_flushed(outcome, now_ms) {
            return Ok(());
        }
        if let Err(error) = &outcome.result {
            return Err(error.clone().into());
        }
        self.flush(now_ms)?;
        if self.update_leader_high_watermark() {
            self.complete_fetches(ctx);
        }
        Ok(())
    }

    /// Reads up to `LOAD_BYTES` of committed batches, starting at `offset`.
    pub(crate) fn read_committed(&self, offset: i64) -> Result<Vec<Bytes>, LogError> {
        self.log
            .read(self.disk.as_ref(), offset, LOAD_BYTES, FetchIsolation::HighWatermark, true)
            .map(|data| data.records)
            .map_err(|error| self.corrupt(&error))
    }

    /// Like [`read_committed`](Self::read_committed), but includes uncommitted batches.
    pub(crate) fn read_all(&self, offset: i64) -> Result<Vec<Bytes>, LogError> {
        self.read_log(offset, LOAD_BYTES).map_err(|error| self.corrupt(&error))
    }

    /// Wraps an error as corruption of the metadata log.
    pub(crate) fn corrupt(&self, error: &dyn std::fmt::Display) -> LogError {
        LogError::Corrupt { path: self.log.dir().to_owned(), message: error.to_string() }
    }

    pub(super) fn read_log(&self, offset: i64, max_bytes: usize) -> Result<Vec<Bytes>, ReadError> {
        if offset == self.log.log_end_offset() {
            return Ok(Vec::new());
        }
        let data = self.log.read(self.disk.as_ref(), offset, max_bytes, FetchIsolation::LogEnd, true)?;
        Ok(data.records)
    }
}

/// Returns the log directory's id, writing `meta.properties` if the directory is new. Rejects a
/// directory that belongs to another node or cluster.
pub(super) fn check_or_write_meta(
    manager: &LogManager,
    settings: &ControllerSettings,
    disk: &mut dyn Disk,
    ctx: &mut Ctx<'_>,
) -> Result<Uuid, LogError> {
    let Some(meta) = manager.meta_properties(disk)? else {
        let meta = MetaProperties {
            cluster_id: settings.cluster_id.to_string(),
            node_id: settings.node.0,
            directory_id: ctx.rng.uuid(),
        };
        manager.write_meta_properties(disk, &meta)?;
        return Ok(meta.directory_id);
    };
    if meta.cluster_id == *settings.cluster_id && meta.node_id == settings.node.0 {
        return Ok(meta.directory_id);
    }
    Err(LogError::Invalid(format!(
        "the log directory belongs to node {} of cluster {}, not to node {} of cluster {}",
        meta.node_id, meta.cluster_id, settings.node, settings.cluster_id
    )))
}

/// Returns the metadata log's config. Time and size retention are disabled, because snapshots
/// determine what is deleted.
pub(super) fn log_config(config: &BrokerConfig) -> LogConfig {
    LogConfig {
        retention_ms: -1,
        retention_bytes: -1,
        delete: true,
        segment_bytes: config.get(broker::METADATA_LOG_SEGMENT_BYTES).unsigned_abs(),
        segment_ms: config.get(broker::METADATA_LOG_SEGMENT_MS),
        ..LogConfig::default()
    }
}

pub(crate) fn storage_error(error: AppendError) -> LogError {
    match error.storage {
        Some(storage) => *storage,
        None => LogError::Invalid(error.message),
    }
}
