//! An idempotent producer's sequence numbers in one partition (`TxnPartitionEntry`, KIP-360).

use super::batch::{ProducerIdAndEpoch, increment};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Sequences {
    /// The producer id and epoch that the sequences belong to.
    pub(super) identity: Option<ProducerIdAndEpoch>,
    pub(super) next: i32,
    pub(super) last_acked: i32,
    /// The highest acknowledged offset, or -1.
    pub(super) last_acked_offset: i64,
    /// The sequence after the last batch that expired with an unknown outcome.
    pub(super) unresolved: Option<i32>,
}

impl Default for Sequences {
    fn default() -> Self {
        Self { identity: None, next: 0, last_acked: -1, last_acked_offset: -1, unresolved: None }
    }
}

impl Sequences {
    /// Returns `true` if this sequence directly follows the last acknowledged one.
    pub(super) const fn is_next(&self, sequence: i32) -> bool {
        sequence.wrapping_sub(self.last_acked) == 1
    }

    pub(super) const fn is_next_after_unresolved(&self, sequence: i32) -> bool {
        matches!(self.unresolved, Some(next) if next == sequence)
    }

    /// Allocates the base sequence for a batch of `count` records.
    pub(super) const fn take(&mut self, count: i32) -> i32 {
        let sequence = self.next;
        self.next = increment(sequence, count);
        sequence
    }

    pub(super) fn acked(&mut self, last_sequence: i32, last_offset: i64) {
        self.last_acked = self.last_acked.max(last_sequence);
        self.last_acked_offset = self.last_acked_offset.max(last_offset);
    }

    pub(super) fn mark_unresolved(&mut self, last_sequence: i32) {
        let next = last_sequence.wrapping_add(1);
        self.unresolved = Some(self.unresolved.map_or(next, |before| before.max(next)));
    }
}
