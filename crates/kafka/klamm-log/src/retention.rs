//! Retention: deletes old segments, and their files after a delay.

use crate::config::LogConfig;
use crate::disk::{Disk, DiskError};
use crate::error::LogError;
use crate::log::Log;
use crate::names;
use crate::producer_state::ExpiredProducer;
use crate::segment::Segment;

/// The number of segments deleted by retention, by reason.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct DeletedSegments {
    /// Segments below the log start offset.
    pub by_log_start: usize,
    /// Segments deleted because of `retention.bytes`.
    pub by_size: usize,
    /// Segments deleted because of `retention.ms`.
    pub by_time: usize,
}

impl DeletedSegments {
    pub const fn total(self) -> usize {
        self.by_log_start + self.by_size + self.by_time
    }
}

impl Log {
    /// Deletes segments that exceed the retention time or size, or are below the log start offset.
    /// Returns how many were deleted.
    ///
    /// Only segments below the high watermark are deleted. If all segments are deleted, a new empty
    /// one is rolled. Nothing is deleted while the log is being compacted.
    pub fn delete_old_segments(
        &mut self,
        disk: &mut dyn Disk,
        now_ms: i64,
    ) -> Result<DeletedSegments, LogError> {
        let mut deleted = DeletedSegments::default();
        if self.is_cleaning() {
            return Ok(deleted);
        }
        let start = self.log_start_offset;
        deleted.by_log_start =
            self.delete_while(disk, now_ms, |_, _, next| next.is_some_and(|n| n <= start))?;
        if !self.config.delete {
            return Ok(deleted);
        }
        let mut later_size = self.size();
        deleted.by_size = self.delete_while(disk, now_ms, |config, segment, _| {
            later_size -= segment.size();
            config.exceeds_retention_size(later_size)
        })?;
        deleted.by_time = self.delete_while(disk, now_ms, |config, segment, _| {
            config.expires_at(segment.largest_timestamp()).is_some_and(|expiry| now_ms >= expiry)
        })?;
        Ok(deleted)
    }

    /// Deletes segments, oldest first, while `should_delete` returns `true`. It receives the
    /// config, a segment and the next segment's base offset.
    fn delete_while(
        &mut self,
        disk: &mut dyn Disk,
        now_ms: i64,
        mut should_delete: impl FnMut(&LogConfig, &Segment, Option<i64>) -> bool,
    ) -> Result<usize, LogError> {
        let mut count = 0;
        for (at, segment) in self.segments.iter().enumerate() {
            let next = self.segments.get(at + 1).map(|s| s.base_offset);
            let committed = self.high_watermark >= next.unwrap_or(self.log_end_offset);
            let last_and_empty = next.is_none() && segment.size() == 0;
            if !committed || last_and_empty || !should_delete(&self.config, segment, next) {
                break;
            }
            count += 1;
        }
        if count == 0 {
            return Ok(0);
        }
        if count == self.segments.len() {
            self.roll(disk, now_ms)?;
        }
        let rest = self.segments.split_off(count);
        let old = std::mem::replace(&mut self.segments, rest);
        let first = self.segments[0].base_offset;
        // This cannot fail the high watermark check, because every deleted segment is below the
        // high watermark.
        let _ = self.maybe_increment_log_start_offset(disk, first);
        self.delete_segments_later(disk, &old, now_ms)?;
        Ok(count)
    }

    /// Renames the files of segments that were removed from the log, and schedules their deletion
    /// after `file.delete.delay.ms`.
    pub(crate) fn delete_segments_later(
        &mut self,
        disk: &mut dyn Disk,
        segments: &[Segment],
        now_ms: i64,
    ) -> Result<(), DiskError> {
        let mut files = Vec::new();
        for segment in segments {
            segment.close(disk);
            files.extend(segment.rename(disk, &self.dir, "", names::DELETED)?);
            let base = segment.base_offset;
            // A compacted segment has the same base offset as the first segment that it replaces,
            // and still needs that segment's snapshot.
            if self.segments.iter().all(|kept| kept.base_offset != base) {
                self.remove_snapshots(disk, |offset| offset == base)?;
            }
        }
        if !files.is_empty() {
            let due = now_ms.saturating_add(self.config.file_delete_delay_ms);
            // Keep the queue sorted: earlier deletions may have been scheduled with a longer delay.
            let at = self.deletions.partition_point(|(other, _)| *other <= due);
            self.deletions.insert(at, (due, files));
        }
        Ok(())
    }

    /// Removes the files of segments that were deleted at least `file.delete.delay.ms` ago.
    ///
    /// # Errors
    ///
    /// Returns an error if the disk fails.
    pub fn remove_deleted_segments(&mut self, disk: &mut dyn Disk, now_ms: i64) -> Result<(), LogError> {
        while let Some((due, _)) = self.deletions.front()
            && *due <= now_ms
        {
            for path in self.deletions.pop_front().map(|(_, files)| files).unwrap_or_default() {
                disk.delete(&path)?;
            }
        }
        Ok(())
    }

    /// Removes the state of the producers that were inactive for `producer.id.expiration.ms`.
    pub fn expire_producers(&mut self, now_ms: i64) -> Vec<ExpiredProducer> {
        self.producers.expire(now_ms, self.limits.producer_id_expiration_ms)
    }

    /// Runs periodic maintenance: [removes the files](Self::remove_deleted_segments) of deleted
    /// segments, expires producers inactive for `producer.id.expiration.ms` (Kafka checks every ten
    /// minutes), and flushes if `flush.ms` has elapsed. Returns the expired producers.
    pub fn on_time(&mut self, disk: &mut dyn Disk, now_ms: i64) -> Result<Vec<ExpiredProducer>, LogError> {
        self.remove_deleted_segments(disk, now_ms)?;
        let expired = self.expire_producers(now_ms);
        if now_ms.saturating_sub(self.last_flush_ms) >= self.config.flush_ms {
            self.flush(disk, now_ms)?;
        }
        Ok(expired)
    }

    /// Returns the next time at which files of deleted segments are due for removal, in
    /// milliseconds.
    pub fn next_deletion_ms(&self) -> Option<i64> {
        self.deletions.front().map(|(due, _)| *due)
    }
}
