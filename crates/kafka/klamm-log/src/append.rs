//! Leader appends: validation, offset assignment and the leader epoch.

use bytes::Bytes;
use klamm_wire::record::batch::RecordBatch;
use klamm_wire::record::control::EndTxnMarker;
use klamm_wire::record::inspect::{DECOMPRESSED_LIMIT, InspectedBatch};
use klamm_wire::{BatchHeader, ErrorCode};
use smallvec::SmallVec;

use crate::disk::Disk;
use crate::error::{AppendError, LogError};
use crate::log::{Log, LogAppendInfo};
use crate::origin::{AppendOptions, AppendOrigin};
use crate::producer_state::{CompletedTxn, ProducerBatch, ProducerUpdate, VerificationGuard};
use crate::segment::AppendedBatch;
use crate::validate::validate;

impl Log {
    /// Appends batches as the partition leader: validates them, assigns offsets and sets the leader
    /// epoch. Either all batches are appended or none.
    ///
    /// The records are not parsed. Small batches are copied; a large one only gets a new 61-byte
    /// header.
    pub fn append_as_leader(
        &mut self,
        disk: &mut dyn Disk,
        batches: &[InspectedBatch],
        leader_epoch: i32,
        now_ms: i64,
        options: impl Into<AppendOptions>,
    ) -> Result<LogAppendInfo, AppendError> {
        let options = options.into();
        let origin = options.origin;
        let first_offset = self.log_end_offset.max(self.gap_end);
        let mut info = LogAppendInfo {
            first_offset,
            last_offset: first_offset - 1,
            log_append_time: -1,
            log_start_offset: self.log_start_offset,
            max_timestamp: -1,
            bytes: 0,
            records: 0,
            duplicate: false,
        };
        let mut chunks: SmallVec<Bytes, 2> = SmallVec::new();
        let mut appended: SmallVec<AppendedBatch, 1> = SmallVec::new();
        let mut prepared: SmallVec<ProducerUpdate, 1> = SmallVec::new();
        for inspected in batches {
            let batch = validate(&self.config, &self.dir, inspected, now_ms, origin)?;
            let header = BatchHeader { base_offset: info.last_offset + 1, ..batch.header };
            if header.last_offset_delta < 0 {
                let message =
                    format!("the batch has the negative last offset delta {}", header.last_offset_delta);
                return Err(AppendError::new(ErrorCode::InvalidRecord, message));
            }
            if header.has_producer_id() {
                let batch = producer_batch(&header, || read_marker(&batch));
                if origin == AppendOrigin::Client
                    && let Some(original) = self.producers.duplicate_of(&batch)
                {
                    info.first_offset = original.first_offset();
                    info.last_offset = original.last_offset;
                    info.log_append_time = original.timestamp;
                    return Ok(LogAppendInfo { bytes: 0, records: 0, duplicate: true, ..info });
                }
                if matches!(origin, AppendOrigin::Client | AppendOrigin::Coordinator) {
                    let enabled = self.limits.transaction_verification;
                    self.producers.check_verified(&batch, options.guard, enabled)?;
                }
                prepared.push(self.producers.prepare(&batch, options, &prepared)?);
            }
            info.last_offset = header.last_offset();
            info.max_timestamp = info.max_timestamp.max(header.max_timestamp);
            info.bytes += header.size();
            if header.is_log_append_time() {
                info.log_append_time = header.max_timestamp;
            }
            let stored = self.active().size();
            chunks.extend(self.arena.stamp(&batch, header.base_offset, leader_epoch, stored));
            appended.push(appended_batch(&header));
        }
        if appended.is_empty() {
            return Ok(info);
        }
        debug_assert!(
            info.first_offset == first_offset && info.last_offset >= info.first_offset,
            "{}: leader must assign offsets starting at the log end offset {}, but assigned {} to {}",
            self.dir,
            self.log_end_offset,
            info.first_offset,
            info.last_offset
        );
        info.records = info.last_offset + 1 - info.first_offset;
        self.check_fits_a_segment(info.bytes)?;
        self.assign_epoch_start_offset(disk, leader_epoch, info.first_offset)?;
        self.maybe_roll(disk, info.bytes, info.first_offset, info.last_offset, info.max_timestamp, now_ms)?;
        let interval = self.config.index_interval_bytes;
        self.active_mut().append(disk, &chunks, appended.into_iter(), interval, now_ms)?;
        self.log_end_offset = info.last_offset + 1;
        self.gap_end = 0;
        let completed: SmallVec<CompletedTxn, 1> =
            prepared.into_iter().filter_map(|p| self.producers.commit(p)).collect();
        for txn in &completed {
            self.complete_txn(disk, txn)?;
        }
        self.after_append(disk, now_ms)?;
        Ok(info)
    }

    /// Makes the next append as a leader start at `offset`. That leaves a gap, as compaction does.
    pub const fn skip_to(&mut self, offset: i64) {
        self.gap_end = offset;
    }

    /// Starts verifying that this partition was added to the producer's transaction. The
    /// transaction's first records must then be appended with the returned guard. Returns `None` if
    /// the transaction is already open on this partition and needs no verification
    /// (`UnifiedLog.maybeStartTransactionVerification`).
    ///
    /// # Errors
    ///
    /// Returns `INVALID_PRODUCER_EPOCH` if the epoch is below the producer's latest epoch.
    pub fn start_verification(
        &mut self,
        producer_id: i64,
        sequence: i32,
        producer_epoch: i16,
        bumps_epoch: bool,
        now_ms: i64,
    ) -> Result<Option<VerificationGuard>, AppendError> {
        self.producers.start_verification(producer_id, sequence, producer_epoch, bumps_epoch, now_ms)
    }

    /// Completes a transaction, so that the last stable offset can advance. An aborted transaction
    /// is also added to the transaction index.
    pub(crate) fn complete_txn(&mut self, disk: &mut dyn Disk, txn: &CompletedTxn) -> Result<(), LogError> {
        if let Some(aborted) = self.producers.aborted(txn) {
            let segment = self.segments.last_mut().expect("a log always has at least one segment");
            segment.append_aborted(disk, &self.dir, &aborted)?;
        }
        self.producers.complete(txn);
        Ok(())
    }

    pub(crate) fn after_append(&mut self, disk: &mut dyn Disk, now_ms: i64) -> Result<(), LogError> {
        self.producers.set_map_end_offset(self.log_end_offset);
        self.refresh_first_unstable_offset();
        self.assert_invariants();
        if self.log_end_offset - self.recovery_point >= self.config.flush_messages {
            self.flush(disk, now_ms)?;
        }
        Ok(())
    }

    pub(crate) fn check_fits_a_segment(&self, bytes: usize) -> Result<(), AppendError> {
        if bytes <= self.config.segment_bytes as usize {
            return Ok(());
        }
        let message =
            format!("the append has {bytes} bytes, and segment.bytes is {}", self.config.segment_bytes);
        Err(AppendError::new(ErrorCode::RecordListTooLarge, message))
    }
}

pub(crate) const fn appended_batch(header: &BatchHeader) -> AppendedBatch {
    AppendedBatch {
        last_offset: header.last_offset(),
        max_timestamp: header.max_timestamp,
        size: header.size() as u32,
    }
}

/// Extracts the fields of a batch that the producer state needs. Calls `marker` only for a control
/// batch.
pub(crate) fn producer_batch(
    header: &BatchHeader,
    marker: impl FnOnce() -> Option<EndTxnMarker>,
) -> ProducerBatch {
    ProducerBatch {
        producer_id: header.producer_id,
        producer_epoch: header.producer_epoch,
        first_sequence: header.base_sequence,
        last_sequence: header.last_sequence(),
        first_offset: header.base_offset,
        last_offset: header.last_offset(),
        max_timestamp: header.max_timestamp,
        is_transactional: header.is_transactional(),
        marker: header.is_control().then(marker),
    }
}

/// Returns the transaction marker in a control batch, if any.
pub(crate) fn read_marker(batch: &RecordBatch) -> Option<EndTxnMarker> {
    let records = batch.records(DECOMPRESSED_LIMIT).ok()?;
    let record = records.iter().next()?.ok()?;
    EndTxnMarker::read(record.key?, record.value?)
}
