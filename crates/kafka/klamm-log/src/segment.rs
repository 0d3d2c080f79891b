//! A log segment (`LogSegment`): a file of record batches and its indexes.
//!
//! A segment manages only its own files. The log decides which segments exist and when to roll.

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::{Buf, Bytes};
use klamm_wire::BatchHeader;
use klamm_wire::record::batch::HEADER_LEN;

use crate::config::LogConfig;
use crate::disk::{Disk, DiskError, FileId, FileKind};
use crate::index::{AbortedTxn, OffsetIndex, TimeIndex, TransactionIndex, fits_relative_offset};
use crate::names;

/// The number of recent batches whose positions are cached, so that reads near the end of the log
/// need no index lookup.
const RECENT_BATCHES: usize = 32;
/// The header prefix needed to find where a batch ends: base offset, length, leader epoch, magic,
/// CRC, attributes and last offset delta.
const SPAN_LEN: usize = 27;

/// A summary of a segment, for tools.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SegmentInfo {
    /// The lowest offset that the segment can contain. Its files are named after it.
    pub base_offset: i64,
    /// The size of the log file's contents in bytes.
    pub size: u64,
    /// The largest timestamp in milliseconds, or -1 if there is none.
    pub largest_timestamp: i64,
    /// The wall-clock time of the last append in milliseconds.
    pub modified_ms: i64,
}

impl SegmentInfo {
    /// Returns the name of the segment's log file.
    pub fn log_file(&self) -> String {
        format!("{:020}{}", self.base_offset, crate::names::LOG)
    }

    /// Returns the name of the segment's offset index.
    pub fn index_file(&self) -> String {
        format!("{:020}{}", self.base_offset, crate::names::INDEX)
    }
}

/// The offsets and file range of a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct BatchSpan {
    pub(crate) base_offset: i64,
    pub(crate) last_offset: i64,
    pub(crate) position: u64,
    pub(crate) size: u64,
}

impl BatchSpan {
    const fn end(&self) -> u64 {
        self.position + self.size
    }
}

/// The batch metadata that a segment needs to update its indexes.
#[derive(Debug, Clone, Copy)]
pub(crate) struct AppendedBatch {
    pub(crate) last_offset: i64,
    pub(crate) max_timestamp: i64,
    pub(crate) size: u32,
}

#[derive(Debug, Clone)]
pub(crate) struct Segment {
    pub(crate) base_offset: i64,
    pub(crate) log: FileId,
    pub(crate) offset_index: OffsetIndex,
    pub(crate) time_index: TimeIndex,
    pub(crate) txn_index: TransactionIndex,
    size: u64,
    bytes_since_index_entry: u64,
    /// The largest timestamp of the first batch. Time-based rolling is measured from it.
    first_batch_timestamp: Option<i64>,
    /// The largest timestamp and the last offset of the batch that contains it, or (-1, base
    /// offset) if there is none.
    max_timestamp: (i64, i64),
    created_ms: i64,
    modified_ms: i64,
    roll_jitter_ms: i64,
    /// Whether the log file is preallocated and has not been trimmed yet.
    preallocated: bool,
    /// The (last offset, position) of the most recently appended batches.
    recent: VecDeque<(i64, u64)>,
}

impl Segment {
    /// Opens a segment's files, creating any that are missing.
    pub(crate) fn open(
        disk: &mut dyn Disk,
        dir: &str,
        base_offset: i64,
        suffix: &str,
        config: &LogConfig,
        roll_jitter_ms: i64,
        now_ms: i64,
    ) -> Result<Self, DiskError> {
        let path = |kind: &str| {
            let mut path = names::file(dir, base_offset, kind);
            path.push_str(suffix);
            path
        };
        let preallocated = config.preallocate && !disk.exists(&path(names::LOG));
        let log = disk.open(&path(names::LOG), FileKind::Log)?;
        if preallocated {
            disk.preallocate(log, config.segment_bytes.into())?;
        }
        let max_bytes = config.segment_index_bytes;
        let indexes = (
            OffsetIndex::open(disk, &path(names::INDEX), base_offset, max_bytes)?,
            TimeIndex::open(disk, &path(names::TIME_INDEX), base_offset, max_bytes)?,
            TransactionIndex::open(disk, &path(names::TXN_INDEX))?,
        );
        let mut segment = Self::empty(base_offset, log, indexes, roll_jitter_ms, now_ms);
        segment.preallocated = preallocated;
        segment.size = disk.len(log);
        segment.load_timestamps(disk)?;
        Ok(segment)
    }

    /// Creates the first segment of a log in a new directory. The index files are created lazily,
    /// because many partitions have few records or none.
    pub(crate) fn create(
        disk: &mut dyn Disk,
        dir: &Arc<str>,
        base_offset: i64,
        config: &LogConfig,
        roll_jitter_ms: i64,
        now_ms: i64,
    ) -> Result<Self, DiskError> {
        let log = disk.open(&names::file(dir, base_offset, names::LOG), FileKind::Log)?;
        if config.preallocate {
            disk.preallocate(log, config.segment_bytes.into())?;
        }
        let max_bytes = config.segment_index_bytes;
        let indexes = (
            OffsetIndex::new_lazy(dir.clone(), base_offset, max_bytes),
            TimeIndex::new_lazy(dir.clone(), base_offset, max_bytes),
            TransactionIndex::default(),
        );
        let mut segment = Self::empty(base_offset, log, indexes, roll_jitter_ms, now_ms);
        segment.preallocated = config.preallocate;
        Ok(segment)
    }

    fn empty(
        base_offset: i64,
        log: FileId,
        (offset_index, time_index, txn_index): (OffsetIndex, TimeIndex, TransactionIndex),
        roll_jitter_ms: i64,
        now_ms: i64,
    ) -> Self {
        Self {
            base_offset,
            log,
            offset_index,
            time_index,
            txn_index,
            size: 0,
            bytes_since_index_entry: 0,
            first_batch_timestamp: None,
            max_timestamp: (-1, base_offset),
            created_ms: now_ms,
            modified_ms: now_ms,
            roll_jitter_ms,
            preallocated: false,
            recent: VecDeque::new(),
        }
    }

    pub(crate) const fn size(&self) -> u64 {
        self.size
    }

    /// Returns the largest record timestamp, or the modification time if there is none.
    pub(crate) const fn largest_timestamp(&self) -> i64 {
        if self.max_timestamp.0 >= 0 { self.max_timestamp.0 } else { self.modified_ms }
    }

    pub(crate) const fn max_timestamp(&self) -> i64 {
        self.max_timestamp.0
    }

    /// Returns the last offset of the batch with the largest timestamp.
    pub(crate) const fn max_timestamp_offset(&self) -> i64 {
        self.max_timestamp.1
    }

    pub(crate) const fn first_batch_timestamp(&self) -> Option<i64> {
        self.first_batch_timestamp
    }

    pub(crate) const fn modified_ms(&self) -> i64 {
        self.modified_ms
    }

    pub(crate) const fn set_modified_ms(&mut self, modified_ms: i64) {
        self.modified_ms = modified_ms;
    }

    pub(crate) const fn info(&self) -> SegmentInfo {
        SegmentInfo {
            base_offset: self.base_offset,
            size: self.size,
            largest_timestamp: self.max_timestamp.0,
            modified_ms: self.modified_ms,
        }
    }

    pub(crate) const fn can_hold(&self, offset: i64) -> bool {
        fits_relative_offset(offset, self.base_offset)
    }

    /// Returns whether a new segment must be rolled before appending `size` bytes with the given
    /// last offset and largest timestamp.
    pub(crate) fn should_roll(
        &self,
        config: &LogConfig,
        size: u64,
        last_offset: i64,
        max_timestamp: i64,
        now_ms: i64,
    ) -> bool {
        let age = match self.first_batch_timestamp {
            Some(first) if first >= 0 => max_timestamp.saturating_sub(first),
            _ => now_ms.saturating_sub(self.created_ms),
        };
        self.size + size > u64::from(config.segment_bytes)
            || (self.size > 0 && age > config.max_segment_ms() - self.roll_jitter_ms)
            || self.offset_index.is_full()
            || self.time_index.is_full()
            || !self.can_hold(last_offset)
    }

    /// Returns the time after which [`Segment::should_roll`] finds this segment too old.
    pub(crate) fn rolls_at(&self, config: &LogConfig) -> i64 {
        let start = self.first_batch_timestamp.filter(|first| *first >= 0).unwrap_or(self.created_ms);
        start.saturating_add(config.max_segment_ms() - self.roll_jitter_ms)
    }

    /// Appends batches. `chunks` are their bytes, and `batches` their metadata.
    pub(crate) fn append(
        &mut self,
        disk: &mut dyn Disk,
        chunks: &[Bytes],
        batches: impl Iterator<Item = AppendedBatch>,
        index_interval_bytes: u32,
        now_ms: i64,
    ) -> Result<(), DiskError> {
        disk.append(self.log, chunks)?;
        self.modified_ms = now_ms;
        for batch in batches {
            self.index_batch(disk, batch, index_interval_bytes)?;
        }
        Ok(())
    }

    /// Adds the next batch to the indexes.
    fn index_batch(
        &mut self,
        disk: &mut dyn Disk,
        batch: AppendedBatch,
        interval: u32,
    ) -> Result<(), DiskError> {
        debug_assert!(
            self.can_hold(batch.last_offset),
            "segment {}: offset {} cannot be stored relative to the base offset",
            self.base_offset,
            batch.last_offset
        );
        debug_assert!(
            self.recent.back().is_none_or(|(last, _)| *last < batch.last_offset),
            "segment {}: offset {} is not above the previous batch {:?}",
            self.base_offset,
            batch.last_offset,
            self.recent.back()
        );
        if batch.max_timestamp > self.max_timestamp.0 {
            self.max_timestamp = (batch.max_timestamp, batch.last_offset);
        }
        if self.first_batch_timestamp.is_none() {
            self.first_batch_timestamp = Some(batch.max_timestamp);
        }
        if self.bytes_since_index_entry > u64::from(interval) {
            self.offset_index.append(disk, batch.last_offset, self.size as u32)?;
            self.time_index.maybe_append(disk, self.max_timestamp.0, self.max_timestamp.1, false)?;
            self.bytes_since_index_entry = 0;
        }
        if self.recent.len() == RECENT_BATCHES {
            self.recent.pop_front();
        }
        self.recent.push_back((batch.last_offset, self.size));
        self.size += u64::from(batch.size);
        self.bytes_since_index_entry += u64::from(batch.size);
        Ok(())
    }

    /// Adds an aborted transaction whose marker is in this segment to the transaction index.
    pub(crate) fn append_aborted(
        &mut self,
        disk: &mut dyn Disk,
        dir: &str,
        txn: &AbortedTxn,
    ) -> Result<(), DiskError> {
        self.txn_index.append(disk, &names::file(dir, self.base_offset, names::TXN_INDEX), txn)
    }

    /// Returns the span of the batch at `position`, or `None` at the end of the segment or if the
    /// data is not a valid batch.
    pub(crate) fn span_at(&self, disk: &dyn Disk, position: u64) -> Result<Option<BatchSpan>, DiskError> {
        let mut buffer = [0; SPAN_LEN];
        if position >= self.size || disk.read_into(self.log, position, &mut buffer)? < SPAN_LEN {
            return Ok(None);
        }
        let mut b = &buffer[..];
        let base_offset = b.get_i64();
        let length = b.get_i32();
        b.advance(SPAN_LEN - 16);
        let size = 12 + i64::from(length);
        if size < HEADER_LEN as i64 || position + size as u64 > self.size {
            return Ok(None);
        }
        let last_offset = base_offset.saturating_add(i64::from(b.get_i32()));
        Ok(Some(BatchSpan { base_offset, last_offset, position, size: size as u64 }))
    }

    /// Reads the header of the batch at `position`.
    pub(crate) fn header_at(&self, disk: &dyn Disk, position: u64) -> Result<Option<BatchHeader>, DiskError> {
        let mut buffer = [0; HEADER_LEN];
        if position >= self.size || disk.read_into(self.log, position, &mut buffer)? < HEADER_LEN {
            return Ok(None);
        }
        let header = BatchHeader::read(&buffer);
        Ok(header.filter(|h| h.size() >= HEADER_LEN && position + h.size() as u64 <= self.size))
    }

    /// Returns the first batch whose last offset is `>= offset`.
    pub(crate) fn find(&self, disk: &dyn Disk, offset: i64) -> Result<Option<BatchSpan>, DiskError> {
        if let Some(at) = self.find_in_recent(offset) {
            return match self.recent.get(at) {
                Some((_, position)) => self.span_at(disk, *position),
                None => Ok(None),
            };
        }
        let start = self.offset_index.lookup(disk, offset)?;
        let mut position = u64::from(start);
        while let Some(span) = self.span_at(disk, position)? {
            if span.last_offset >= offset {
                return Ok(Some(span));
            }
            position = span.end();
        }
        Ok(None)
    }

    /// Returns the index in `recent` of the first batch whose last offset is `>= offset`, or `None`
    /// if that may be an older batch. Most reads are near the end of the log.
    fn find_in_recent(&self, offset: i64) -> Option<usize> {
        self.recent.iter().rposition(|(last, _)| *last < offset).map(|before| before + 1)
    }

    /// Returns the start and end position of the first batch whose last offset is `>= offset`.
    /// Recent batches need no disk read.
    fn extent(&self, disk: &dyn Disk, offset: i64) -> Result<Option<(u64, u64)>, DiskError> {
        let Some(at) = self.find_in_recent(offset) else {
            return Ok(self.find(disk, offset)?.map(|span| (span.position, span.end())));
        };
        let end = self.recent.get(at + 1).map_or(self.size, |(_, next)| *next);
        Ok(self.recent.get(at).map(|(_, position)| (*position, end)))
    }

    /// Returns the position of the first batch whose last offset is `>= offset`, or the segment
    /// size if there is none.
    pub(crate) fn position_of(&self, disk: &dyn Disk, offset: i64) -> Result<u64, DiskError> {
        Ok(self.find(disk, offset)?.map_or(self.size, |span| span.position))
    }

    /// Returns the largest batch boundary in `start..=limit`. `start` must be a batch boundary.
    fn boundary(&self, disk: &dyn Disk, start: u64, limit: u64) -> Result<u64, DiskError> {
        if limit >= self.size {
            return Ok(self.size);
        }
        if self.recent.front().is_some_and(|(_, position)| *position <= limit) {
            let at = self.recent.partition_point(|(_, position)| *position <= limit);
            return Ok(self.recent[at - 1].1.max(start));
        }
        let mut position = start.max(u64::from(self.offset_index.lookup_position(disk, limit)?));
        while let Some(span) = self.span_at(disk, position)? {
            if span.end() > limit {
                break;
            }
            position = span.end();
        }
        Ok(position)
    }

    /// Reads from the batch that contains `offset` up to `upper_position`, which must be a batch
    /// boundary. Returns `None` if the segment has no batch at or after `offset`.
    pub(crate) fn read(
        &self,
        disk: &dyn Disk,
        offset: i64,
        max_bytes: usize,
        upper_position: u64,
        min_one_batch: bool,
        last: LastBatch,
    ) -> Result<Option<SegmentRead>, DiskError> {
        let Some((position, first_end)) = self.extent(disk, offset)? else { return Ok(None) };
        let mut limit = upper_position.min(position.saturating_add(max_bytes as u64));
        if min_one_batch && first_end <= upper_position {
            limit = limit.max(first_end);
        }
        let mut read = SegmentRead { records: Vec::new(), position, size: 0 };
        if first_end <= limit {
            let end = match last {
                LastBatch::Whole => self.boundary(disk, first_end, limit)?,
                LastBatch::Partial => limit,
            };
            read.size = (end - position) as usize;
            disk.read(self.log, position, read.size, &mut read.records)?;
        }
        Ok(Some(read))
    }

    /// Calls `each` with the position and header of every batch from `position` on, until it
    /// returns `false`.
    pub(crate) fn scan(
        &self,
        disk: &dyn Disk,
        mut position: u64,
        mut each: impl FnMut(u64, &BatchHeader) -> bool,
    ) -> Result<(), DiskError> {
        while let Some(header) = self.header_at(disk, position)? {
            if !each(position, &header) {
                break;
            }
            position += header.size() as u64;
        }
        Ok(())
    }

    /// Returns the offset after the last record, or the base offset if the segment is empty.
    pub(crate) fn next_offset(&self, disk: &dyn Disk) -> Result<i64, DiskError> {
        let mut next = self.base_offset;
        let start = self.offset_index.lookup(disk, self.offset_index.last_offset())?;
        self.scan(disk, u64::from(start), |_, header| {
            next = header.next_offset();
            true
        })?;
        Ok(next)
    }

    /// Removes every batch whose last offset is `>= offset`.
    pub(crate) fn truncate_to(
        &mut self,
        disk: &mut dyn Disk,
        offset: i64,
        now_ms: i64,
    ) -> Result<(), DiskError> {
        let position = self.position_of(disk, offset)?;
        self.offset_index.truncate_to(disk, offset)?;
        self.time_index.truncate_to(disk, offset)?;
        self.txn_index.truncate_to(disk, offset)?;
        disk.truncate(self.log, position)?;
        self.size = position;
        self.bytes_since_index_entry = 0;
        while self.recent.back().is_some_and(|(_, p)| *p >= position) {
            self.recent.pop_back();
        }
        if self.size == 0 {
            self.created_ms = now_ms;
        }
        self.modified_ms = now_ms;
        self.load_timestamps(disk)
    }

    /// Reads the largest timestamp from the time index and the batches after its last entry.
    fn load_timestamps(&mut self, disk: &dyn Disk) -> Result<(), DiskError> {
        self.first_batch_timestamp = self.header_at(disk, 0)?.map(|h| h.max_timestamp);
        let mut max = self.time_index.last();
        let start = self.offset_index.lookup(disk, max.1)?;
        self.scan(disk, u64::from(start), |_, header| {
            if header.max_timestamp > max.0 {
                max = (header.max_timestamp, header.last_offset());
            }
            true
        })?;
        self.max_timestamp = max;
        Ok(())
    }

    /// Finalizes the segment when it stops being the active one: adds the last time index entry and
    /// trims a preallocated file (`onBecomeInactiveSegment`).
    pub(crate) fn seal(&mut self, disk: &mut dyn Disk) -> Result<(), DiskError> {
        self.time_index.maybe_append(disk, self.max_timestamp.0, self.max_timestamp.1, true)?;
        // Create the index files even if empty, or the segment would look corrupt when it is
        // loaded.
        for index in [self.offset_index.ensure_file(disk)?, self.time_index.ensure_file(disk)?] {
            disk.seal(index)?;
        }
        if std::mem::take(&mut self.preallocated) {
            disk.seal(self.log)?;
        }
        self.recent = VecDeque::new();
        Ok(())
    }

    /// Returns whether all indexes pass their sanity checks.
    pub(crate) fn indexes_are_sane(&self, disk: &dyn Disk) -> Result<bool, DiskError> {
        Ok(self.offset_index.is_sane(disk, self.size.max(1))?
            && self.time_index.is_sane(disk)?
            && self.txn_index.is_sane(disk, self.base_offset)?)
    }

    /// Clears the indexes, so that [`on_batch_recovered`](Self::on_batch_recovered) can rebuild
    /// them.
    pub(crate) fn start_recovery(&mut self, disk: &mut dyn Disk) -> Result<(), DiskError> {
        self.offset_index.reset(disk)?;
        self.time_index.reset(disk)?;
        self.txn_index.reset(disk)?;
        self.size = 0;
        self.bytes_since_index_entry = 0;
        self.first_batch_timestamp = None;
        self.max_timestamp = (-1, self.base_offset);
        self.recent = VecDeque::new();
        Ok(())
    }

    /// Indexes a batch that recovery has validated.
    pub(crate) fn on_batch_recovered(
        &mut self,
        disk: &mut dyn Disk,
        header: &BatchHeader,
        interval: u32,
    ) -> Result<(), DiskError> {
        let batch = AppendedBatch {
            last_offset: header.last_offset(),
            max_timestamp: header.max_timestamp,
            size: header.size() as u32,
        };
        self.index_batch(disk, batch, interval)
    }

    /// Finishes recovery by truncating the file after the last valid batch. Returns the number of
    /// bytes removed.
    pub(crate) fn finish_recovery(&mut self, disk: &mut dyn Disk) -> Result<u64, DiskError> {
        let truncated_bytes = disk.len(self.log) - self.size;
        disk.truncate(self.log, self.size)?;
        self.time_index.maybe_append(disk, self.max_timestamp.0, self.max_timestamp.1, true)?;
        Ok(truncated_bytes)
    }

    /// Returns the segment's existing files.
    pub(crate) fn files(&self) -> impl Iterator<Item = FileId> + use<> {
        [Some(self.log), self.offset_index.file(), self.time_index.file(), self.txn_index.file()]
            .into_iter()
            .flatten()
    }

    /// Closes the segment's files.
    pub(crate) fn close(&self, disk: &mut dyn Disk) {
        for file in self.files() {
            disk.close(file);
        }
    }

    /// Changes the suffix of the segment's existing files from `from` to `to`, and returns the new
    /// paths. The suffix follows the usual file name.
    pub(crate) fn rename(
        &self,
        disk: &mut dyn Disk,
        dir: &str,
        from: &str,
        to: &str,
    ) -> Result<Vec<String>, DiskError> {
        let mut renamed = Vec::new();
        for kind in names::SEGMENT_FILES {
            let name = names::file(dir, self.base_offset, kind);
            let old = format!("{name}{from}");
            if disk.exists(&old) {
                let new = format!("{name}{to}");
                disk.rename(&old, &new)?;
                renamed.push(new);
            }
        }
        Ok(renamed)
    }
}

/// The handling of a last batch that does not fit in a read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LastBatch {
    /// Return only whole batches, so omit it.
    Whole,
    /// Return the part that fits (`LogSegment.read`).
    Partial,
}

/// The result of reading from a segment.
#[derive(Debug, Clone)]
pub(crate) struct SegmentRead {
    pub(crate) records: Vec<Bytes>,
    pub(crate) position: u64,
    pub(crate) size: usize,
}
