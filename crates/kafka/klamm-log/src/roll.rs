//! Segment rolling, and the producer snapshot and flush that accompany it.

use crate::disk::{Disk, DiskError, FlushOutcome, FlushState};
use crate::error::LogError;
use crate::log::{Log, PendingFlush};
use crate::names;
use crate::producer_state::write_snapshot;
use crate::segment::Segment;

impl Log {
    /// Rolls a new active segment if these batches cannot or should not be appended to the current
    /// one.
    pub(crate) fn maybe_roll(
        &mut self,
        disk: &mut dyn Disk,
        bytes: usize,
        first_offset: i64,
        last_offset: i64,
        max_timestamp: i64,
        now_ms: i64,
    ) -> Result<(), LogError> {
        let active = self.active();
        if active.should_roll(&self.config, bytes as u64, last_offset, max_timestamp, now_ms) {
            self.roll_at(disk, first_offset, now_ms)?;
        }
        Ok(())
    }

    /// Rolls a new active segment at the log end offset, unless the active segment is empty.
    pub fn roll(&mut self, disk: &mut dyn Disk, now_ms: i64) -> Result<(), LogError> {
        self.roll_at(disk, self.log_end_offset, now_ms)
    }

    pub(crate) fn roll_at(&mut self, disk: &mut dyn Disk, offset: i64, now_ms: i64) -> Result<(), LogError> {
        let offset = offset.max(self.log_end_offset);
        if self.active().base_offset == offset && self.active().size() == 0 {
            return Ok(());
        }
        self.active_mut().seal(disk)?;
        for kind in names::SEGMENT_FILES {
            disk.delete(&names::file(&self.dir, offset, kind))?;
        }
        let jitter = self.roll_jitter_ms(offset);
        self.segments.push(Segment::open(disk, &self.dir, offset, "", &self.config, jitter, now_ms)?);
        // With a snapshot at each base offset, a segment can be recovered without reading earlier
        // segments.
        self.producers.set_map_end_offset(offset);
        self.take_snapshot(disk)?;
        self.flush_up_to(disk, offset, now_ms)
    }

    /// Writes a producer state snapshot, unless one already exists at or above the current offset.
    pub(crate) fn take_snapshot(&mut self, disk: &mut dyn Disk) -> Result<(), DiskError> {
        let offset = self.producers.map_end_offset();
        if self.snapshots.last().is_some_and(|last| *last >= offset) {
            return Ok(());
        }
        disk.write_file(&names::file(&self.dir, offset, names::SNAPSHOT), &write_snapshot(&self.producers))?;
        self.snapshots.push(offset);
        Ok(())
    }

    /// Removes the producer snapshots whose offset satisfies `should_remove`.
    pub(crate) fn remove_snapshots(
        &mut self,
        disk: &mut dyn Disk,
        should_remove: impl Fn(i64) -> bool,
    ) -> Result<(), DiskError> {
        for offset in self.snapshots.iter().copied().filter(|o| should_remove(*o)) {
            disk.delete(&names::file(&self.dir, offset, names::SNAPSHOT))?;
        }
        self.snapshots.retain(|offset| !should_remove(*offset));
        Ok(())
    }

    /// Requests a flush of everything below the log end offset. The recovery point advances when it
    /// completes.
    pub fn flush(&mut self, disk: &mut dyn Disk, now_ms: i64) -> Result<(), LogError> {
        self.flush_up_to(disk, self.log_end_offset, now_ms)
    }

    fn flush_up_to(&mut self, disk: &mut dyn Disk, offset: i64, now_ms: i64) -> Result<(), LogError> {
        if offset <= self.recovery_point {
            return Ok(());
        }
        let from = self.floor_segment(self.recovery_point).unwrap_or(0);
        let mut waiting = Vec::new();
        for segment in self.segments[from..].iter().take_while(|s| s.base_offset < offset) {
            for file in segment.files() {
                if let FlushState::Pending(id) = disk.request_flush(file)? {
                    waiting.push(id);
                }
            }
        }
        if waiting.is_empty() {
            self.mark_flushed(offset, now_ms);
        } else {
            self.flushes.push(PendingFlush { waiting, offset });
        }
        Ok(())
    }

    /// Returns whether this log has fsyncs in progress.
    pub const fn is_flushing(&self) -> bool {
        !self.flushes.is_empty()
    }

    /// Handles the outcome of an fsync. Returns `false` if this log did not request it.
    pub fn on_flushed(&mut self, outcome: &FlushOutcome, now_ms: i64) -> bool {
        let requested = self.flushes.iter_mut().find(|flush| flush.waiting.contains(&outcome.id));
        let Some(flush) = requested else { return self.on_cleaning_flushed(outcome) };
        if outcome.result.is_err() {
            // The recovery point does not advance until the flush is requested again.
            self.flushes.retain(|flush| !flush.waiting.contains(&outcome.id));
            return true;
        }
        flush.waiting.retain(|id| *id != outcome.id);
        while self.flushes.first().is_some_and(|flush| flush.waiting.is_empty()) {
            let offset = self.flushes.remove(0).offset;
            self.mark_flushed(offset.min(self.log_end_offset), now_ms);
        }
        true
    }

    fn mark_flushed(&mut self, offset: i64, now_ms: i64) {
        if offset > self.recovery_point {
            self.recovery_point = offset;
            self.last_flush_ms = now_ms;
        }
    }

    /// Returns the offset below which everything is durable.
    pub const fn recovery_point(&self) -> i64 {
        self.recovery_point
    }

    /// Returns the time of the last flush in milliseconds.
    pub const fn last_flush_ms(&self) -> i64 {
        self.last_flush_ms
    }

    /// Closes the log cleanly: finalizes its indexes, writes a producer snapshot, flushes and
    /// closes the files.
    pub fn close(&mut self, disk: &mut dyn Disk, now_ms: i64) -> Result<(), LogError> {
        self.abort_cleaning(disk)?;
        self.producers.set_map_end_offset(self.log_end_offset);
        self.take_snapshot(disk)?;
        self.active_mut().seal(disk)?;
        let unflushed = self.floor_segment(self.recovery_point).unwrap_or(0);
        for segment in &self.segments[unflushed..] {
            for file in segment.files() {
                disk.flush(file)?;
            }
        }
        self.flushes.clear();
        self.mark_flushed(self.log_end_offset, now_ms);
        for segment in &self.segments {
            segment.close(disk);
        }
        Ok(())
    }
}
