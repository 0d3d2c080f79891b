//! The state of one producer (`ProducerStateEntry`).

use klamm_wire::record::control::EndTxnMarker;

/// The number of batches retained per producer. A client has at most this many requests in flight.
const NUM_BATCHES_TO_RETAIN: usize = 5;

/// The fields of a batch that the producer state needs.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ProducerBatch {
    pub(crate) producer_id: i64,
    pub(crate) producer_epoch: i16,
    pub(crate) first_sequence: i32,
    pub(crate) last_sequence: i32,
    pub(crate) first_offset: i64,
    pub(crate) last_offset: i64,
    pub(crate) max_timestamp: i64,
    pub(crate) is_transactional: bool,
    /// The marker, if this is a control batch. `Some(None)` means that compaction removed the
    /// marker.
    pub(crate) marker: Option<Option<EndTxnMarker>>,
}

/// The metadata of an appended batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct BatchMetadata {
    pub(crate) last_sequence: i32,
    pub(crate) last_offset: i64,
    pub(crate) offset_delta: i32,
    pub(crate) timestamp: i64,
}

impl BatchMetadata {
    /// Sequences wrap from `i32::MAX` to 0.
    const fn first_sequence(&self) -> i32 {
        let first = self.last_sequence as i64 - self.offset_delta as i64;
        if first >= 0 { first as i32 } else { (first + i32::MAX as i64 + 1) as i32 }
    }

    pub(crate) const fn first_offset(&self) -> i64 {
        self.last_offset - self.offset_delta as i64
    }
}

/// The state of one producer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ProducerEntry {
    /// -1 for an unknown producer.
    pub(crate) producer_epoch: i16,
    pub(crate) coordinator_epoch: i32,
    pub(crate) last_timestamp: i64,
    pub(crate) current_txn_first_offset: Option<i64>,
    batches: [BatchMetadata; NUM_BATCHES_TO_RETAIN],
    count: u8,
}

impl Default for ProducerEntry {
    fn default() -> Self {
        Self {
            producer_epoch: -1,
            coordinator_epoch: -1,
            last_timestamp: -1,
            current_txn_first_offset: None,
            batches: [BatchMetadata::default(); NUM_BATCHES_TO_RETAIN],
            count: 0,
        }
    }
}

impl ProducerEntry {
    /// Returns the retained batches, oldest first.
    pub(crate) fn batches(&self) -> &[BatchMetadata] {
        &self.batches[..usize::from(self.count)]
    }

    pub(crate) fn last_batch(&self) -> Option<&BatchMetadata> {
        self.batches().last()
    }

    /// Returns the last sequence number, or -1 if no batch is retained.
    pub(crate) fn last_sequence(&self) -> i32 {
        self.last_batch().map_or(-1, |b| b.last_sequence)
    }

    pub(crate) fn find(&self, first_sequence: i32, last_sequence: i32) -> Option<BatchMetadata> {
        let same =
            |b: &&BatchMetadata| b.last_sequence == last_sequence && b.first_sequence() == first_sequence;
        self.batches().iter().find(same).copied()
    }

    pub(crate) fn add(&mut self, batch: &ProducerBatch) {
        self.add_metadata(
            batch.producer_epoch,
            BatchMetadata {
                last_sequence: batch.last_sequence,
                last_offset: batch.last_offset,
                offset_delta: (batch.last_offset - batch.first_offset) as i32,
                timestamp: batch.max_timestamp,
            },
        );
        self.last_timestamp = batch.max_timestamp;
    }

    pub(crate) fn add_metadata(&mut self, producer_epoch: i16, batch: BatchMetadata) {
        self.set_epoch(producer_epoch);
        if usize::from(self.count) == NUM_BATCHES_TO_RETAIN {
            self.batches.copy_within(1.., 0);
            self.count -= 1;
        }
        self.batches[usize::from(self.count)] = batch;
        self.count += 1;
    }

    pub(crate) const fn end_txn(&mut self, producer_epoch: i16, coordinator_epoch: i32, timestamp: i64) {
        self.set_epoch(producer_epoch);
        self.coordinator_epoch = coordinator_epoch;
        self.current_txn_first_offset = None;
        self.last_timestamp = timestamp;
    }

    /// Sets the epoch. A new epoch resets the sequence numbers.
    const fn set_epoch(&mut self, producer_epoch: i16) {
        if self.producer_epoch != producer_epoch {
            self.count = 0;
            self.producer_epoch = producer_epoch;
        }
    }

    pub(crate) const fn is_expired(&self, now_ms: i64, expiration_ms: i64) -> bool {
        self.current_txn_first_offset.is_none() && now_ms.saturating_sub(self.last_timestamp) >= expiration_ms
    }
}
