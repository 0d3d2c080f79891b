//! The checker's model of a log: the header of each batch. The CRC covers all fields that the
//! leader does not assign, so two batches with equal headers contain equal records.

use klamm_wire::record::batch::BatchHeader;

/// The size of the base offset and length fields, which a batch's length excludes
/// (`Records.LOG_OVERHEAD`).
const LOG_OVERHEAD: i32 = 12;

/// The header fields of one batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Entry {
    /// Offset of the first record.
    pub(crate) base: i64,
    /// Offset of the last record.
    pub(crate) last: i64,
    /// Epoch of the leader that appended it.
    pub(crate) epoch: i32,
    /// CRC of all fields except those that the leader assigns.
    pub(crate) crc: u32,
    /// Producer id, -1 for none.
    pub(crate) producer_id: i64,
    /// Producer epoch.
    pub(crate) producer_epoch: i16,
    /// Sequence of the first record, -1 for none.
    pub(crate) sequence: i32,
    /// Whether this is a control batch.
    pub(crate) control: bool,
    /// The largest timestamp of its records, in milliseconds.
    pub(crate) time: i64,
    /// The batch's size in bytes.
    pub(crate) size: i32,
    /// Whether the batch is transactional data or a transaction marker.
    pub(crate) transactional: bool,
}

impl From<&BatchHeader> for Entry {
    fn from(header: &BatchHeader) -> Self {
        Self {
            base: header.base_offset,
            last: header.last_offset(),
            epoch: header.partition_leader_epoch,
            crc: header.crc,
            producer_id: header.producer_id,
            producer_epoch: header.producer_epoch,
            sequence: header.base_sequence,
            control: header.is_control(),
            time: header.max_timestamp,
            size: header.batch_length + LOG_OVERHEAD,
            transactional: header.is_transactional(),
        }
    }
}

impl Entry {
    /// Returns `true` if one batch may be the compacted form of the other. Compaction preserves a
    /// batch's offsets and epoch, and the timestamp of a batch with a single record.
    pub(crate) const fn may_be_compacted_form_of(&self, other: &Self) -> bool {
        self.base == other.base
            && self.last == other.last
            && self.epoch == other.epoch
            && (self.base < self.last || self.time == other.time)
    }

    /// Returns `true` if two batches contain the same records from the same producer. A retried
    /// batch may have new timestamps and therefore a different CRC, but it keeps its sequence
    /// number.
    pub(crate) const fn is_same_send(&self, other: &Self) -> bool {
        if self.producer_id >= 0 {
            self.producer_id == other.producer_id
                && self.producer_epoch == other.producer_epoch
                && self.sequence == other.sequence
                && self.last - self.base == other.last - other.base
        } else {
            self.crc == other.crc
        }
    }
}

/// Batch headers in offset order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct LogModel {
    entries: Vec<Entry>,
}

impl LogModel {
    pub(crate) const EMPTY: Self = Self { entries: Vec::new() };

    pub(crate) fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// Returns the offset after the last batch.
    pub(crate) fn end(&self) -> i64 {
        self.entries.last().map_or(0, |entry| entry.last + 1)
    }

    /// Appends a batch.
    pub(crate) fn push(&mut self, entry: Entry) {
        self.entries.push(entry);
    }

    /// Removes every batch whose last offset is `>= offset`.
    pub(crate) fn truncate(&mut self, offset: i64) {
        let keep = self.entries.partition_point(|entry| entry.last < offset);
        self.entries.truncate(keep);
    }

    /// Returns the batches that overlap `from..to`.
    pub(crate) fn range(&self, from: i64, to: i64) -> &[Entry] {
        let start = self.count_while(|entry| entry.last < from);
        let end = self.count_while(|entry| entry.base < to);
        &self.entries[start.min(end)..end]
    }

    /// Returns the number of leading batches that satisfy `before`. Searches from the end, because
    /// most lookups are for recent offsets.
    fn count_while(&self, before: impl Fn(&Entry) -> bool) -> usize {
        let (mut to, mut step) = (self.entries.len(), 1);
        while step <= to && !before(&self.entries[to - step]) {
            to -= step;
            step *= 2;
        }
        let from = to.saturating_sub(step);
        from + self.entries[from..to].partition_point(before)
    }

    /// Returns the batch that contains `offset`.
    pub(crate) fn at(&self, offset: i64) -> Option<&Entry> {
        self.range(offset, offset + 1).first()
    }

    /// Returns the first offset in `from..to` at which two logs differ. With `sparse` (compacted
    /// logs), batches that are missing from one log or have lost records do not count as
    /// differences.
    pub(crate) fn first_difference(&self, other: &Self, from: i64, to: i64, sparse: bool) -> Option<i64> {
        let (mut ours, mut theirs) =
            (self.range(from, to).iter().peekable(), other.range(from, to).iter().peekable());
        loop {
            match (ours.peek(), theirs.peek()) {
                (Some(a), Some(b)) if a == b || sparse && a.may_be_compacted_form_of(b) => {
                    ours.next();
                    theirs.next();
                }
                (Some(a), Some(b)) if sparse && a.last < b.base => {
                    ours.next();
                }
                (Some(a), Some(b)) if sparse && b.last < a.base => {
                    theirs.next();
                }
                (Some(a), Some(b)) => return Some(a.base.min(b.base).max(from)),
                (Some(one), None) | (None, Some(one)) if !sparse => return Some(one.base.max(from)),
                _ => return None,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{entry, log};

    #[test]
    fn range_returns_overlapping_batches() {
        for count in 0..20 {
            let batches: Vec<_> = (0..count).map(|batch| (batch * 4, batch * 4 + 2, 0)).collect();
            let log = log(&batches);
            for from in -1..count * 4 + 2 {
                for to in from..count * 4 + 2 {
                    let overlaps = |entry: &&Entry| entry.last >= from && entry.base < to;
                    let expected: Vec<_> = log.entries().iter().filter(overlaps).copied().collect();
                    assert_eq!(log.range(from, to), expected, "{from}..{to} of {count} batches");
                }
            }
        }
    }

    #[test]
    fn compaction_does_not_explain_another_timestamp_of_a_single_record() {
        let mut other = LogModel::default();
        other.push(Entry { crc: 1, time: 5, ..entry(0, 0, 0) });
        assert_eq!(log(&[(0, 0, 0)]).first_difference(&other, 0, 1, true), Some(0));
    }

    #[test]
    fn first_difference_finds_differing_or_missing_batch() {
        let (a, mut b) = (log(&[(0, 2, 0), (3, 4, 1)]), log(&[(0, 2, 0), (3, 4, 2)]));
        assert_eq!(a.first_difference(&b, 0, 3, false), None);
        assert_eq!(a.first_difference(&b, 0, 5, false), Some(3));
        b.truncate(4);
        assert_eq!(b.end(), 3);
        assert_eq!(a.first_difference(&b, 0, 5, false), Some(3));
        assert_eq!(a.first_difference(&b, 0, 5, true), None);
        b.push(Entry { crc: 1, size: 61, ..entry(3, 4, 1) });
        assert_eq!(
            (a.first_difference(&b, 0, 5, false), a.first_difference(&b, 0, 5, true)),
            (Some(3), None)
        );
        b.truncate(4);
        b.push(entry(3, 4, 1));
        assert_eq!((a.first_difference(&b, 0, 5, false), a.at(4)), (None, Some(&entry(3, 4, 1))));
    }
}
