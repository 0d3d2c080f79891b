//! Follower appends (`UnifiedLog.appendAsFollower`): the leader's batches are stored unchanged.

use bytes::{Bytes, BytesMut};
use klamm_wire::record::batch::{HEADER_LEN, RecordBatch};
use klamm_wire::{BatchHeader, ErrorCode};

use crate::append::{appended_batch, producer_batch, read_marker};
use crate::disk::Disk;
use crate::error::{AppendError, LogError};
use crate::log::{Log, LogAppendInfo};
use crate::origin::AppendOrigin;

/// A batch received from the leader.
#[derive(Debug, Clone, Copy)]
struct ReceivedBatch {
    header: BatchHeader,
    /// The batch's byte position across all slices.
    start: usize,
}

impl Log {
    /// Appends the leader's batches unchanged. A batch can span slices. An incomplete last batch is
    /// ignored.
    ///
    /// The append stops before a batch whose leader epoch is above `leader_epoch`, because the
    /// fetch was then sent before the sender lost leadership (KAFKA-18723). An empty log accepts a
    /// batch that starts before its log end offset, because the leader's log start offset can be
    /// inside a batch. The log then starts at that batch's base offset.
    pub fn append_as_follower(
        &mut self,
        disk: &mut dyn Disk,
        records: &[Bytes],
        leader_epoch: i32,
        now_ms: i64,
    ) -> Result<LogAppendInfo, AppendError> {
        let batches = self.analyze_and_validate_records(records, leader_epoch)?;
        let mut info = LogAppendInfo {
            first_offset: -1,
            last_offset: -1,
            log_append_time: -1,
            log_start_offset: self.log_start_offset,
            max_timestamp: -1,
            bytes: 0,
            records: 0,
            duplicate: false,
        };
        let (Some(first), Some(last)) = (batches.first(), batches.last()) else { return Ok(info) };
        info.first_offset = first.header.base_offset;
        info.last_offset = last.header.last_offset();
        info.bytes = last.start + last.header.size();
        info.max_timestamp = batches.iter().map(|b| b.header.max_timestamp).max().unwrap_or(-1);
        if info.first_offset < self.log_end_offset {
            let within = self.is_empty() && info.last_offset >= self.log_end_offset;
            if !within {
                return Err(unexpected_offset(&info, self.log_end_offset));
            }
            self.truncate_fully_and_start_at(disk, info.first_offset, None, now_ms)?;
            info.log_start_offset = self.log_start_offset;
        }
        info.records = info.last_offset + 1 - info.first_offset;
        debug_assert!(
            info.first_offset >= self.log_end_offset,
            "{}: follower appends at offset {}, below its log end offset {}",
            self.dir,
            info.first_offset,
            self.log_end_offset
        );
        self.assign_epochs(disk, &batches)?;
        if info.bytes <= self.config.segment_bytes as usize {
            self.write_received(disk, records, &batches, now_ms)?;
        } else {
            // The leader's segments may be larger than ours.
            for batch in &batches {
                self.write_received(disk, records, std::slice::from_ref(batch), now_ms)?;
            }
        }
        self.after_append(disk, now_ms)?;
        Ok(info)
    }

    /// Finds the complete batches in `records` and checks that their offsets increase.
    fn analyze_and_validate_records(
        &self,
        records: &[Bytes],
        leader_epoch: i32,
    ) -> Result<Vec<ReceivedBatch>, AppendError> {
        let total: usize = records.iter().map(Bytes::len).sum();
        let mut slices = SliceCursor::new(records);
        let mut batches = Vec::new();
        let mut start = 0;
        let mut last_offset = -1;
        while let Some(header) = slices.header() {
            if header.magic != 2 {
                let message = format!("Record batch has magic {}, only 2 is stored", header.magic);
                return Err(AppendError::new(ErrorCode::CorruptMessage, message));
            }
            let size = header.size();
            let offsets_valid = header.base_offset >= 0 && header.last_offset_delta >= 0;
            if size < HEADER_LEN || !offsets_valid || header.last_offset() == i64::MAX {
                let message = format!("Record batch at offset {} has a corrupt header", header.base_offset);
                return Err(AppendError::new(ErrorCode::CorruptMessage, message));
            }
            if total - start < size || header.partition_leader_epoch > leader_epoch {
                break;
            }
            if header.base_offset <= last_offset {
                let message = format!(
                    "Out of order offsets found in append: {} after {last_offset}",
                    header.base_offset
                );
                return Err(AppendError::new(ErrorCode::UnknownServerError, message));
            }
            if self.verify_crcs && !gather(records, start, size, header).crc_holds() {
                let message = format!("Record is corrupt (stored crc = {})", header.crc);
                return Err(AppendError::new(ErrorCode::CorruptMessage, message));
            }
            last_offset = header.last_offset();
            batches.push(ReceivedBatch { header, start });
            start += size;
            slices.skip(size);
        }
        Ok(batches)
    }

    fn assign_epochs(&mut self, disk: &mut dyn Disk, batches: &[ReceivedBatch]) -> Result<(), LogError> {
        let mut changed = false;
        for ReceivedBatch { header, .. } in batches {
            changed |= self.leader_epochs.assign(header.partition_leader_epoch, header.base_offset);
        }
        if changed {
            self.write_epochs(disk)?;
        }
        Ok(())
    }

    /// Appends consecutive batches from `records` to one segment.
    fn write_received(
        &mut self,
        disk: &mut dyn Disk,
        records: &[Bytes],
        batches: &[ReceivedBatch],
        now_ms: i64,
    ) -> Result<(), LogError> {
        let (Some(first), Some(last)) = (batches.first(), batches.last()) else { return Ok(()) };
        let end = last.start + last.header.size();
        let bytes = end - first.start;
        let max_timestamp = batches.iter().map(|b| b.header.max_timestamp).max().unwrap_or(-1);
        let (first_offset, last_offset) = (first.header.base_offset, last.header.last_offset());
        self.maybe_roll(disk, bytes, first_offset, last_offset, max_timestamp, now_ms)?;
        let interval = self.config.index_interval_bytes;
        let appended = batches.iter().map(|b| appended_batch(&b.header));
        if first.start == 0 && bytes == records.iter().map(Bytes::len).sum::<usize>() {
            self.active_mut().append(disk, records, appended, interval, now_ms)?;
        } else {
            let subslices = subslices(records, first.start, bytes);
            self.active_mut().append(disk, &subslices, appended, interval, now_ms)?;
        }
        self.log_end_offset = last_offset + 1;
        for ReceivedBatch { header, start } in batches.iter().filter(|b| b.header.has_producer_id()) {
            let batch =
                producer_batch(header, || read_marker(&gather(records, *start, header.size(), *header)));
            self.update_producer_state(disk, &batch)?;
        }
        Ok(())
    }

    /// Updates the producer state with a batch that is already in the log.
    pub(crate) fn update_producer_state(
        &mut self,
        disk: &mut dyn Disk,
        batch: &crate::producer_state::ProducerBatch,
    ) -> Result<(), LogError> {
        // The leader has validated these batches, so a follower never rejects one.
        if let Ok(prepared) = self.producers.prepare(batch, AppendOrigin::Replication.into(), &[])
            && let Some(txn) = self.producers.commit(prepared)
        {
            self.complete_txn(disk, &txn)?;
        }
        Ok(())
    }
}

fn unexpected_offset(info: &LogAppendInfo, log_end_offset: i64) -> AppendError {
    AppendError::new(
        ErrorCode::UnknownServerError,
        format!(
            "Unexpected offset in append. First offset {} is less than the next offset {log_end_offset}. Last offset in append: \
             {}. Log start offset = {}",
            info.first_offset, info.last_offset, info.log_start_offset
        ),
    )
}

/// A cursor over several slices that treats them as one buffer.
struct SliceCursor<'a> {
    parts: &'a [Bytes],
    /// The position in the first slice.
    position: usize,
}

impl<'a> SliceCursor<'a> {
    const fn new(parts: &'a [Bytes]) -> Self {
        Self { parts, position: 0 }
    }

    /// Returns the batch header at the cursor, or `None` if too few bytes remain.
    fn header(&self) -> Option<BatchHeader> {
        let first = self.parts.first()?;
        if let Some(header) = BatchHeader::read(&first[self.position..]) {
            return Some(header);
        }
        let mut buffer = [0; HEADER_LEN];
        let mut filled = 0;
        let mut at = self.position;
        for part in self.parts {
            let take = (part.len() - at).min(HEADER_LEN - filled);
            buffer[filled..filled + take].copy_from_slice(&part[at..at + take]);
            filled += take;
            at = 0;
            if filled == HEADER_LEN {
                return BatchHeader::read(&buffer);
            }
        }
        None
    }

    fn skip(&mut self, mut len: usize) {
        while let Some(part) = self.parts.first() {
            let left = part.len() - self.position;
            if len < left {
                self.position += len;
                return;
            }
            len -= left;
            self.position = 0;
            self.parts = &self.parts[1..];
        }
    }
}

/// Returns the `len` bytes at `start` as subslices, without copying.
fn subslices(records: &[Bytes], start: usize, len: usize) -> Vec<Bytes> {
    let mut out = Vec::with_capacity(records.len());
    let (mut skip, mut left) = (start, len);
    for part in records {
        if left == 0 {
            break;
        }
        if skip >= part.len() {
            skip -= part.len();
            continue;
        }
        let take = (part.len() - skip).min(left);
        out.push(if take == part.len() { part.clone() } else { part.slice(skip..skip + take) });
        left -= take;
        skip = 0;
    }
    out
}

/// Copies one batch into a contiguous buffer. Because of the copy, this is used only for control
/// batches and CRC verification.
fn gather(records: &[Bytes], start: usize, size: usize, header: BatchHeader) -> RecordBatch {
    let mut bytes = BytesMut::with_capacity(size);
    for part in subslices(records, start, size) {
        bytes.extend_from_slice(&part);
    }
    let mut head = bytes.freeze();
    let body = head.split_off(HEADER_LEN);
    RecordBatch { header, head, body }
}
