//! Decides which records of a batch to retain (`Cleaner.cleanInto`, `MemoryRecords.filterTo`).

use bytes::Bytes;
use klamm_sorted::SortedMap;
use klamm_wire::BatchHeader;
use klamm_wire::record::batch::RecordBatch;
use klamm_wire::record::builder::BatchBuilder;
use klamm_wire::record::inspect::DECOMPRESSED_LIMIT;
use klamm_wire::record::record::Record;
use smallvec::SmallVec;

use super::offset_map::{Key, LOOKUP_BATCH_SIZE, OffsetMap};
use crate::config::LogConfig;
use crate::producer_state::ProducerEntry;
use crate::read::check_size;

/// The record filter of one compaction.
pub(super) struct RecordFilter<'a> {
    pub(super) config: &'a LogConfig,
    pub(super) map: &'a OffsetMap,
    pub(super) epoch_starts: &'a [i64],
    pub(super) now_ms: i64,
    pub(super) high_watermark: i64,
    pub(super) producers: &'a SortedMap<i64, ProducerEntry>,
    /// Scratch buffer, reused for each batch, that marks the records to retain.
    pub(super) kept: &'a mut Vec<bool>,
}

/// The record fields that determine whether a record is retained.
struct RecordInfo {
    offset: i64,
    key: Option<Key>,
    is_tombstone: bool,
}

impl RecordInfo {
    fn of(header: &BatchHeader, record: &Record<'_>) -> Self {
        let offset = header.base_offset.saturating_add(record.offset_delta.into());
        Self { offset, key: record.key.map(Key::of), is_tombstone: record.value.is_none() }
    }
}

impl RecordFilter<'_> {
    /// Returns the retained part of a batch, or `None` if nothing is retained. `discard` is set if
    /// the batch's transaction was aborted, or if the batch is a marker whose transaction has no
    /// batches left.
    ///
    /// # Errors
    ///
    /// Returns a description of the problem if the batch cannot be decoded or rebuilt.
    pub(super) fn filter(
        &mut self,
        batch: RecordBatch,
        discard: bool,
    ) -> Result<Option<RecordBatch>, String> {
        let header = batch.header;
        // Retain an obsolete marker for another `delete.retention.ms`, because a consumer may have
        // read the transaction's records but not yet the marker.
        let horizon_passed = self.has_horizon_passed(&header);
        let discard_records = discard && (!header.is_control() || horizon_passed);
        // Kafka retains an empty batch in two cases: a producer's last batch preserves its sequence
        // and epoch, and the last batch below the high watermark preserves the end offset.
        let keep_empty = self.is_last_of_producer(&header)
            || header.next_offset() == self.high_watermark
            || self.epoch_starts.contains(&header.base_offset);
        if discard_records {
            return Ok(keep_empty.then(|| empty(&header)));
        }
        let records = batch.records(DECOMPRESSED_LIMIT).map_err(|error| error.to_string())?;
        self.kept.clear();
        let (mut count, mut tombstones) = (0, false);
        let mut unread = records.iter().peekable();
        while unread.peek().is_some() {
            let mut read = SmallVec::<_, LOOKUP_BATCH_SIZE>::new();
            for record in unread.by_ref().take(LOOKUP_BATCH_SIZE) {
                let record = record.map_err(|error| error.to_string())?;
                check_size(self.config, &header, record.size).map_err(|error| error.to_string())?;
                read.push(RecordInfo::of(&header, &record));
            }
            for record in &read {
                let keeps = header.is_control() || self.should_retain_record(&header, record);
                count += usize::from(keeps);
                tombstones |= keeps && record.is_tombstone;
                self.kept.push(keeps);
            }
        }
        if count == 0 {
            return Ok(keep_empty.then(|| empty(&header)));
        }
        let needs_horizon =
            header.delete_horizon_ms().is_none() && if header.is_control() { discard } else { tombstones };
        if count == self.kept.len() && !needs_horizon {
            return Ok(Some(batch));
        }
        let mut builder = BatchBuilder::from_header(&header);
        if needs_horizon {
            builder = builder.delete_horizon(self.now_ms.saturating_add(self.config.delete_retention_ms));
        }
        for (record, _) in records.iter().zip(&*self.kept).filter(|(_, kept)| **kept) {
            let record = record.map_err(|error| error.to_string())?;
            builder.push_record(record.offset_delta, header.base_timestamp, &record);
        }
        builder.extend_to(header.last_offset_delta);
        builder.build().map(Some).map_err(|error| error.to_string())
    }

    fn should_retain_record(&self, header: &BatchHeader, record: &RecordInfo) -> bool {
        if record.offset > self.map.latest_offset() {
            return true;
        }
        let Some(key) = record.key else { return false };
        let is_last = record.offset >= self.map.get(key);
        is_last && !(record.is_tombstone && self.has_horizon_passed(header))
    }

    fn has_horizon_passed(&self, header: &BatchHeader) -> bool {
        header.delete_horizon_ms().is_some_and(|at| self.config.effective_delete_horizon(at) <= self.now_ms)
    }

    fn is_last_of_producer(&self, header: &BatchHeader) -> bool {
        let Some(entry) = self.producers.get(&header.producer_id) else { return false };
        match entry.last_batch() {
            Some(last) => header.last_offset() == last.last_offset,
            None => header.is_control() && header.producer_epoch == entry.producer_epoch,
        }
    }
}

/// Returns the batch without its records (`DefaultRecordBatch.writeEmptyHeader`).
fn empty(header: &BatchHeader) -> RecordBatch {
    let kept = BatchHeader::LOG_APPEND_TIME | BatchHeader::TRANSACTIONAL | BatchHeader::CONTROL;
    let attributes = header.attributes & kept;
    let header = BatchHeader { attributes, base_timestamp: -1, records_count: 0, ..*header };
    RecordBatch::seal(header, Bytes::new())
}
