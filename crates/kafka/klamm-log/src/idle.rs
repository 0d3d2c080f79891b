//! Computes when an idle log next has scheduled work. Times are wall-clock milliseconds. A returned
//! time can be too early, but never too late.

use crate::log::Log;
use crate::segment::Segment;

impl Log {
    /// Returns the earliest time at which [`Log::on_time`] may have work, or `None` for never.
    pub fn next_on_time_ms(&self) -> Option<i64> {
        let flush = self.config.flush_ms;
        let flush = (flush < i64::MAX).then(|| self.last_flush_ms.saturating_add(flush));
        let producers = self.producers.next_expiry_ms(self.limits.producer_id_expiration_ms);
        [flush, producers, self.next_deletion_ms()].into_iter().flatten().min()
    }

    /// Returns the earliest time at which [`Log::delete_old_segments`] may have work, or `None` for
    /// never.
    pub fn next_retention_ms(&self) -> Option<i64> {
        // Retention deletes from the oldest segment, so only that one matters.
        let segment = self.segments.first()?;
        let next = self.segments.get(1).map(|segment| segment.base_offset);
        if self.high_watermark < next.unwrap_or(self.log_end_offset) {
            return None;
        }
        if next.is_some_and(|next| next <= self.log_start_offset) {
            return Some(i64::MIN);
        }
        if !self.config.delete || (next.is_none() && segment.size() == 0) {
            return None;
        }
        if self.config.exceeds_retention_size(self.size() - segment.size()) {
            return Some(i64::MIN);
        }
        self.config.expires_at(segment.largest_timestamp())
    }

    /// Returns the next time after `now_ms` at which compaction may become due, or `None` for
    /// never. Use [`Log::cleanable`] to check whether it is due now.
    pub fn next_cleaning_ms(&self, now_ms: i64) -> Option<i64> {
        if !self.config.compact {
            return None;
        }
        let closed = &self.segments[..self.segments.len() - 1];
        let lag = self.config.min_compaction_lag_ms.max(0);
        let old_enough = closed
            .iter()
            .map(|segment| self.config.age_origin(segment.largest_timestamp()).saturating_add(lag));
        let limit = self.config.max_compaction_lag_ms.max(0);
        let overdue = closed.iter().filter_map(Segment::first_batch_timestamp);
        let overdue =
            overdue.map(|first| self.config.age_origin(first).saturating_add(limit).saturating_add(1));
        old_enough.chain(overdue).filter(|at| *at > now_ms).min()
    }
}
