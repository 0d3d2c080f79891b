//! An idempotent producer's id, epoch and sequence numbers (KIP-360).

/// A producer id and its epoch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ProducerIdAndEpoch {
    pub id: i64,
    pub epoch: i16,
}

impl ProducerIdAndEpoch {
    /// The value that stands for no producer id in the protocol.
    pub const NONE: Self = Self { id: -1, epoch: -1 };

    /// Returns the next epoch, or `None` if the epochs are exhausted and the producer needs a new
    /// id (`TransactionManager.bumpIdempotentProducerEpoch`).
    pub fn bumped(self) -> Option<Self> {
        Some(Self { epoch: self.epoch.checked_add(1)?, ..self })
    }
}

/// A producer's sequence numbers in one partition (`TxnPartitionEntry`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sequences {
    /// The producer id and epoch that the sequences belong to.
    producer: Option<ProducerIdAndEpoch>,
    next: i32,
    /// The last acknowledged sequence number, or -1.
    last_acked: i32,
    /// The sequence after the last batch that expired with an unknown outcome.
    unresolved: Option<i32>,
}

impl Default for Sequences {
    fn default() -> Self {
        Self::new(None)
    }
}

impl Sequences {
    /// Creates sequences that start at 0.
    pub const fn new(producer: Option<ProducerIdAndEpoch>) -> Self {
        Self { producer, next: 0, last_acked: -1, unresolved: None }
    }

    /// Returns the producer id and epoch that the sequences belong to.
    pub const fn producer(&self) -> Option<ProducerIdAndEpoch> {
        self.producer
    }

    /// Allocates the base sequence for a batch of `count` records.
    pub const fn take(&mut self, count: i32) -> i32 {
        let sequence = self.next;
        self.next = increment_sequence(sequence, count);
        sequence
    }

    /// Records that the batch with this base sequence and record count was acknowledged.
    pub fn on_acknowledged(&mut self, sequence: i32, count: i32) {
        self.last_acked = self.last_acked.max(increment_sequence(sequence, count - 1));
    }

    /// Records that a batch expired with an unknown outcome (`markSequenceUnresolved`).
    pub fn mark_unresolved(&mut self, sequence: i32, count: i32) {
        self.unresolved = self.unresolved.max(Some(increment_sequence(sequence, count)));
    }

    /// Returns `true` while an expired batch may have left a gap.
    pub const fn is_unresolved(&self) -> bool {
        self.unresolved.is_some()
    }

    /// Resolves the expired batches, once no batch with a sequence is pending. Returns `true` if
    /// they left a gap, which requires an epoch bump (`maybeResolveSequences`).
    pub const fn resolve(&mut self) -> bool {
        self.unresolved.take().is_some() && !self.is_next(self.next)
    }

    /// Returns `true` if `OUT_OF_ORDER_SEQUENCE_NUMBER` for a batch reveals a gap, which requires
    /// an epoch bump. It does not if an earlier batch is still to be retried, or if the batch was
    /// renumbered after it was sent (`TransactionManager.canRetry`).
    pub const fn is_gap(&self, sequence: i32, was_renumbered: bool) -> bool {
        match self.unresolved {
            None => self.is_next(sequence) && !was_renumbered,
            Some(unresolved) => sequence == unresolved,
        }
    }

    /// Returns `true` if a batch without a sequence must wait. It must not follow a possible gap,
    /// or overtake the pending batches of an older epoch
    /// (`RecordAccumulator.shouldStopDrainBatchesForPartition`).
    pub fn blocks_new_batch(&self, current: ProducerIdAndEpoch, has_pending_batches: bool) -> bool {
        self.is_unresolved() || (has_pending_batches && self.producer.is_some_and(|known| known != current))
    }

    const fn is_next(&self, sequence: i32) -> bool {
        sequence == increment_sequence(self.last_acked, 1)
    }
}

/// Adds `count` to `sequence`, wrapping from `i32::MAX` to 0
/// (`DefaultRecordBatch.incrementSequence`).
const fn increment_sequence(sequence: i32, count: i32) -> i32 {
    ((sequence as i64 + count as i64) % (i32::MAX as i64 + 1)) as i32
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sequences_wrap_within_a_batch() {
        let mut sequences = Sequences::default();
        assert_eq!(sequences.take(i32::MAX - 1), 0);
        assert_eq!(sequences.take(5), i32::MAX - 1);
        assert_eq!(sequences.take(1), 3);
    }

    #[test]
    fn exhausted_epoch_requires_new_producer_id() {
        let producer = |epoch| ProducerIdAndEpoch { id: 7, epoch };
        assert_eq!(producer(0).bumped(), Some(producer(1)));
        assert_eq!(producer(i16::MAX).bumped(), None);
    }
}
