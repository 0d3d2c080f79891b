//! Incremental compaction of a log: first builds the offset map from the dirty range, then rewrites
//! each group of segments.
//!
//! The log stays in use between increments. Appends and new segments are above the range being
//! compacted. A truncation aborts the compaction, and retention waits for it to finish.

use klamm_wire::record::batch::RecordBatch;
use klamm_wire::record::inspect::DECOMPRESSED_LIMIT;
use smallvec::SmallVec;

use super::filter::RecordFilter;
use super::job::{Budget, CleaningJob, CleaningPhase};
use super::offset_map::{Key, LOOKUP_BATCH_SIZE, OffsetMap};
use super::transactions::CleanedTransactions;
use super::{CleanReport, Cleanable, CleanerSettings};
use crate::append::appended_batch;
use crate::disk::{Disk, FlushOutcome, FlushState};
use crate::error::LogError;
use crate::log::Log;
use crate::names;
use crate::read::{check_size, read_batch};
use crate::segment::Segment;

fn unreadable_batch_error(log: &Log, offset: i64, reason: &str) -> LogError {
    LogError::Corrupt {
        path: log.dir.to_string(),
        message: format!("cannot compact the batch at {offset}: {reason}"),
    }
}

impl Log {
    /// Returns whether the compaction can continue. It cannot while it waits for fsyncs, which are
    /// reported through [`Log::on_flushed`].
    pub fn is_cleaning_flushed(&self) -> bool {
        self.cleaning.as_ref().is_none_or(|job| !job.is_flushing())
    }

    /// Handles the outcome of an fsync. Returns `false` if no compaction requested it. After a
    /// failed fsync it is unknown what is durable, so the compaction never completes; its log
    /// directory goes offline.
    pub(crate) fn on_cleaning_flushed(&mut self, outcome: &FlushOutcome) -> bool {
        match &mut self.cleaning {
            Some(job) if outcome.result.is_ok() => job.on_flushed(outcome.id),
            Some(job) => {
                matches!(&job.phase, CleaningPhase::Flush { waiting, .. } if waiting.contains(&outcome.id))
            }
            None => false,
        }
    }

    /// Returns whether a compaction is in progress.
    pub const fn is_cleaning(&self) -> bool {
        self.cleaning.is_some()
    }

    /// Starts a compaction, even if none is due. Returns `false` if there is nothing to compact or
    /// a compaction is already in progress.
    pub fn start_cleaning(&mut self, settings: &CleanerSettings, now_ms: i64) -> bool {
        let Some(cleanable) = self.cleanable(now_ms) else { return false };
        let is_dirty = cleanable.first_uncleanable_offset > cleanable.first_dirty_offset;
        if is_dirty {
            self.create_cleaning_job(cleanable, settings, now_ms);
        }
        is_dirty
    }

    /// Like [`Log::start_cleaning`], also if no segment is dirty. Such a compaction removes the
    /// tombstones and transaction markers that have expired.
    pub fn start_full_cleaning(&mut self, settings: &CleanerSettings, now_ms: i64) -> bool {
        let Some(cleanable) = self.cleanable(now_ms) else { return false };
        let has_segment = cleanable.first_uncleanable_offset > self.segments[0].base_offset;
        if has_segment {
            self.create_cleaning_job(cleanable, settings, now_ms);
        }
        has_segment
    }

    fn create_cleaning_job(&mut self, cleanable: Cleanable, settings: &CleanerSettings, now_ms: i64) {
        let (start, limit) = (cleanable.first_dirty_offset, cleanable.first_uncleanable_offset);
        self.cleaning = Some(Box::new(CleaningJob {
            epoch_starts: match settings.retains_epoch_starts {
                true => self.leader_epochs.entries().iter().map(|entry| entry.start_offset).collect(),
                false => Vec::new(),
            },
            start,
            limit,
            now_ms,
            map: OffsetMap::new(settings.dedupe_buffer_bytes, settings.load_factor, start - 1),
            transactions: CleanedTransactions::default(),
            phase: CleaningPhase::BuildOffsetMap {
                segment_index: self.floor_segment(start).unwrap_or(0),
                position: u64::MAX,
            },
            report: CleanReport { start_offset: start, ..CleanReport::default() },
            kept: Vec::new(),
        }));
    }

    /// Aborts the compaction. Segments that were already replaced are kept; the segment being
    /// written is deleted.
    pub fn abort_cleaning(&mut self, disk: &mut dyn Disk) -> Result<(), LogError> {
        let Some(job) = self.cleaning.take() else { return Ok(()) };
        if let CleaningPhase::CleanGroup { cleaned, .. } | CleaningPhase::Flush { cleaned, .. } = job.phase {
            cleaned.close(disk);
            for kind in names::SEGMENT_FILES {
                let path = format!("{}{}", names::file(&self.dir, cleaned.base_offset, kind), names::CLEANED);
                disk.delete(&path)?;
            }
        }
        Ok(())
    }

    /// Continues the compaction until it has read about `max_bytes`. Returns the report when it
    /// completes, or `None` if it is unfinished or none is in progress.
    ///
    /// # Errors
    ///
    /// Returns an error and aborts the compaction if the disk fails or a batch cannot be read.
    pub fn continue_cleaning(
        &mut self,
        disk: &mut dyn Disk,
        max_bytes: u64,
        now_ms: i64,
    ) -> Result<Option<CleanReport>, LogError> {
        if !self.config.compact {
            self.abort_cleaning(disk)?;
        }
        let Some(mut job) = self.cleaning.take() else { return Ok(None) };
        let mut budget = Budget(max_bytes.max(1));
        let mut outcome = Ok(());
        while outcome.is_ok()
            && !budget.is_spent()
            && !job.is_flushing()
            && !matches!(job.phase, CleaningPhase::Done)
        {
            outcome = match job.phase {
                CleaningPhase::BuildOffsetMap { .. } => self.build_offset_map(disk, &mut job, &mut budget),
                CleaningPhase::NextGroup { .. } => self.start_group(disk, &mut job),
                CleaningPhase::CleanGroup { .. } => self.write_group(disk, &mut job, &mut budget),
                CleaningPhase::Flush { .. } => self.replace_group(disk, &mut job, now_ms),
                CleaningPhase::Done => Ok(()),
            };
        }
        if let Err(error) = outcome {
            self.cleaning = Some(job);
            let _ = self.abort_cleaning(disk);
            return Err(error);
        }
        if !matches!(job.phase, CleaningPhase::Done) {
            self.cleaning = Some(job);
            return Ok(None);
        }
        self.cleaner_checkpoint = Some(job.report.end_offset);
        Ok(Some(job.report))
    }

    /// Compacts the whole log synchronously, even if compaction is not due. This runs all pending
    /// fsyncs of the disk, including those of other logs, so use it only for a log that has a disk
    /// to itself.
    ///
    /// # Errors
    ///
    /// Returns an error if the disk fails or a batch cannot be read.
    pub fn clean(
        &mut self,
        disk: &mut dyn Disk,
        settings: &CleanerSettings,
        now_ms: i64,
    ) -> Result<CleanReport, LogError> {
        self.start_cleaning(settings, now_ms);
        while self.is_cleaning() {
            if let Some(report) = self.continue_cleaning(disk, u64::MAX, now_ms)? {
                return Ok(report);
            }
            for job in disk.take_flush_jobs() {
                let outcome = job.run();
                disk.complete_flush(&outcome);
                self.on_flushed(&outcome, now_ms);
                outcome.result?;
            }
        }
        Ok(CleanReport::default())
    }

    /// Adds the keys of the dirty range to the offset map, until the map is full or the budget is
    /// spent.
    fn build_offset_map(
        &self,
        disk: &dyn Disk,
        job: &mut CleaningJob,
        budget: &mut Budget,
    ) -> Result<(), LogError> {
        let CleaningPhase::BuildOffsetMap { segment_index, position } = &mut job.phase else { return Ok(()) };
        let segment = &self.segments[*segment_index];
        let next =
            self.segments.get(*segment_index + 1).map_or(job.limit, |next| next.base_offset.min(job.limit));
        if *position == u64::MAX {
            if segment.base_offset >= job.limit {
                job.report.end_offset = job.map.latest_offset() + 1;
                job.transactions = CleanedTransactions::default();
                job.phase = CleaningPhase::NextGroup { first: 0 };
                return Ok(());
            }
            *position = u64::from(segment.offset_index.lookup(disk, job.start)?);
            job.transactions.add(self.aborted_transactions(
                disk,
                segment.base_offset.max(job.start),
                next,
            )?);
        }
        while let Some(batch) = read_batch(disk, segment, *position)? {
            *position += batch.size() as u64;
            budget.spend(batch.size());
            let header = &batch.header;
            let should_map = if header.is_control() {
                job.transactions.on_marker(&batch);
                false
            } else {
                !job.transactions.on_batch(header)
            };
            if should_map && !self.add_keys(&mut job.map, &batch, job.start)? {
                job.report.end_offset = job.map.latest_offset() + 1;
                job.transactions = CleanedTransactions::default();
                job.phase = CleaningPhase::NextGroup { first: 0 };
                return Ok(());
            }
            job.map.set_latest_offset(header.last_offset());
            if budget.is_spent() {
                return Ok(());
            }
        }
        job.map.set_latest_offset(next - 1);
        job.phase = CleaningPhase::BuildOffsetMap { segment_index: *segment_index + 1, position: u64::MAX };
        Ok(())
    }

    /// Adds the batch's keys at offsets `>= start`. Returns `false` if the map is full.
    fn add_keys(&self, map: &mut OffsetMap, batch: &RecordBatch, start: i64) -> Result<bool, LogError> {
        let base = batch.header.base_offset;
        let records = batch
            .records(DECOMPRESSED_LIMIT)
            .map_err(|e| unreadable_batch_error(self, base, &e.to_string()))?;
        let mut keys = SmallVec::<_, LOOKUP_BATCH_SIZE>::new();
        for record in records.iter() {
            let record = record.map_err(|e| unreadable_batch_error(self, base, &e.to_string()))?;
            check_size(&self.config, &batch.header, record.size)
                .map_err(|e| unreadable_batch_error(self, base, &e.to_string()))?;
            let offset = base.saturating_add(record.offset_delta.into());
            keys.extend(record.key.filter(|_| offset >= start).map(|key| (Key::of(key), offset)));
            if keys.len() == LOOKUP_BATCH_SIZE && !keys.drain(..).all(|(key, offset)| map.put(key, offset)) {
                return Ok(false);
            }
        }
        Ok(keys.into_iter().all(|(key, offset)| map.put(key, offset)))
    }

    fn start_group(&self, disk: &mut dyn Disk, job: &mut CleaningJob) -> Result<(), LogError> {
        let CleaningPhase::NextGroup { first } = job.phase else { return Ok(()) };
        let end = job.report.end_offset.min(job.limit);
        if self.segments.get(first).is_none_or(|s| s.base_offset >= end) {
            job.phase = CleaningPhase::Done;
            return Ok(());
        }
        let base = self.segments[first].base_offset;
        // Delete files left over from an earlier attempt.
        for kind in names::SEGMENT_FILES {
            disk.delete(&format!("{}{}", names::file(&self.dir, base, kind), names::CLEANED))?;
        }
        let jitter = self.roll_jitter_ms(base);
        let cleaned = Segment::open(disk, &self.dir, base, names::CLEANED, &self.config, jitter, job.now_ms)?;
        let count = self.group_size(first, end, job.limit);
        job.phase = CleaningPhase::CleanGroup {
            first,
            count,
            segment_index: first,
            position: 0,
            cleaned: Box::new(cleaned),
        };
        Ok(())
    }

    /// Returns the number of segments, starting at `first`, that fit in one segment
    /// (`Cleaner.groupSegmentsBySize`).
    fn group_size(&self, first: usize, end: i64, limit: i64) -> usize {
        let base = self.segments[first].base_offset;
        let max_index_bytes = u64::from(self.config.segment_index_bytes);
        let (mut size, mut offsets, mut times, mut count) = (0, 0, 0, 0);
        for (at, segment) in
            self.segments.iter().enumerate().skip(first).take_while(|(_, s)| s.base_offset < end)
        {
            size += segment.size();
            offsets += segment.offset_index.size_bytes();
            times += segment.time_index.size_bytes();
            let last = self.segments.get(at + 1).map_or(limit, |next| next.base_offset.min(limit)) - 1;
            let fits = size <= u64::from(self.config.segment_bytes)
                && offsets <= max_index_bytes
                && times <= max_index_bytes
                && (segment.size() == 0 || last - base <= i64::from(i32::MAX));
            if count > 0 && !fits {
                break;
            }
            count += 1;
        }
        count
    }

    /// Writes the retained batches of a group to a new segment, then requests an fsync of that
    /// segment.
    fn write_group(
        &mut self,
        disk: &mut dyn Disk,
        job: &mut CleaningJob,
        budget: &mut Budget,
    ) -> Result<(), LogError> {
        let CleaningPhase::CleanGroup { first, count, segment_index, position, cleaned } = &mut job.phase
        else {
            return Ok(());
        };
        let (first, count) = (*first, *count);
        let mut filter = RecordFilter {
            config: &self.config,
            map: &job.map,
            epoch_starts: &job.epoch_starts,
            now_ms: job.now_ms,
            high_watermark: self.high_watermark,
            producers: self.producers.producers(),
            kept: &mut job.kept,
        };
        while *segment_index < first + count {
            let source = &self.segments[*segment_index];
            if *position == 0 {
                let next = self
                    .segments
                    .get(*segment_index + 1)
                    .map_or(self.log_end_offset, |next| next.base_offset);
                job.transactions.add(self.aborted_transactions(disk, source.base_offset, next)?);
            }
            while let Some(batch) = read_batch(disk, source, *position)? {
                if budget.is_spent() {
                    return Ok(());
                }
                *position += batch.size() as u64;
                budget.spend(batch.size());
                job.report.bytes_before += batch.size() as u64;
                let (discard, ended) = if batch.header.is_control() {
                    job.transactions.on_marker(&batch)
                } else {
                    (job.transactions.on_batch(&batch.header), None)
                };
                if let Some(aborted) = ended {
                    let file = names::file(&self.dir, cleaned.base_offset, names::TXN_INDEX);
                    cleaned.txn_index.append(disk, &format!("{file}{}", names::CLEANED), &aborted)?;
                }
                let base = batch.header.base_offset;
                let kept =
                    filter.filter(batch, discard).map_err(|e| unreadable_batch_error(self, base, &e))?;
                let Some(kept) = kept else { continue };
                let appended = appended_batch(&kept.header);
                job.report.bytes_after += kept.size() as u64;
                let interval = self.config.index_interval_bytes;
                cleaned.append(
                    disk,
                    &[kept.head, kept.body],
                    std::iter::once(appended),
                    interval,
                    job.now_ms,
                )?;
            }
            *segment_index += 1;
            *position = 0;
        }
        cleaned.seal(disk)?;
        let mut waiting = Vec::new();
        for file in cleaned.files() {
            if let FlushState::Pending(id) = disk.request_flush(file)? {
                waiting.push(id);
            }
        }
        if let CleaningPhase::CleanGroup { cleaned, .. } =
            std::mem::replace(&mut job.phase, CleaningPhase::Done)
        {
            job.phase = CleaningPhase::Flush { first, count, cleaned, waiting };
        }
        Ok(())
    }

    /// Replaces a group of segments with the cleaned segment, which is now durable.
    fn replace_group(
        &mut self,
        disk: &mut dyn Disk,
        job: &mut CleaningJob,
        now_ms: i64,
    ) -> Result<(), LogError> {
        let CleaningPhase::Flush { first, count, cleaned, .. } = &mut job.phase else { return Ok(()) };
        let (first, count) = (*first, *count);
        // Keep the original modification time, so that compaction does not extend retention.
        cleaned.set_modified_ms(self.segments[first + count - 1].modified_ms());
        cleaned.rename(disk, &self.dir, names::CLEANED, names::SWAP)?;
        let CleaningPhase::Flush { cleaned, .. } =
            std::mem::replace(&mut job.phase, CleaningPhase::NextGroup { first: first + 1 })
        else {
            return Ok(());
        };
        let replaced: Vec<Segment> = self.segments.splice(first..first + count, [*cleaned]).collect();
        self.delete_segments_later(disk, &replaced, now_ms)?;
        self.segments[first].rename(disk, &self.dir, names::SWAP, "")?;
        Ok(())
    }
}
