//! Tracks which batches belong to aborted transactions and which markers can be discarded
//! (`CleanedTransactionMetadata`).

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::BatchHeader;
use klamm_wire::record::batch::RecordBatch;
use klamm_wire::record::control::ControlType;
use klamm_wire::record::inspect::DECOMPRESSED_LIMIT;

use crate::index::AbortedTxn;

/// The transaction state accumulated during one pass over a log.
#[derive(Debug, Clone, Default)]
pub(super) struct CleanedTransactions {
    /// Aborted transactions that the pass has not reached yet, keyed by first offset and producer
    /// id.
    upcoming_aborted: SortedMap<(i64, i64), AbortedTxn>,
    /// Ongoing aborted transactions by producer id, each with whether one of its batches has been
    /// seen.
    aborted: SortedMap<i64, (AbortedTxn, bool)>,
    /// Producers with a batch of a transaction that was, or will be, committed.
    committed: SortedSet<i64>,
}

impl CleanedTransactions {
    pub(super) fn add(&mut self, aborted: Vec<AbortedTxn>) {
        self.upcoming_aborted
            .extend(aborted.into_iter().map(|txn| ((txn.first_offset, txn.producer_id), txn)));
    }

    fn consume_aborted_up_to(&mut self, offset: i64) {
        while let Some(entry) = self.upcoming_aborted.first_entry()
            && entry.key().0 <= offset
        {
            let txn = entry.remove();
            self.aborted.entry(txn.producer_id).or_insert((txn, false));
        }
    }

    /// Processes a data batch. Returns `true` if its transaction was aborted.
    pub(super) fn on_batch(&mut self, header: &BatchHeader) -> bool {
        self.consume_aborted_up_to(header.last_offset());
        if !header.is_transactional() {
            return false;
        }
        if let Some((_, seen)) = self.aborted.get_mut(&header.producer_id) {
            *seen = true;
            return true;
        }
        self.committed.insert(header.producer_id);
        false
    }

    /// Processes a control batch. Returns whether the marker can be discarded, and the aborted
    /// transaction that it ends if the log still has a batch of that transaction.
    pub(super) fn on_marker(&mut self, batch: &RecordBatch) -> (bool, Option<AbortedTxn>) {
        self.consume_aborted_up_to(batch.header.last_offset());
        let producer = batch.header.producer_id;
        let Ok(records) = batch.records(DECOMPRESSED_LIMIT) else { return (false, None) };
        let Some(record) = records.iter().next() else { return (true, None) };
        match record.ok().and_then(|r| r.key).and_then(ControlType::from_key) {
            Some(ControlType::Abort) => match self.aborted.remove(&producer) {
                Some((txn, true)) => (false, Some(txn)),
                _ => (true, None),
            },
            Some(ControlType::Commit) => (!self.committed.remove(&producer), None),
            _ => (false, None),
        }
    }
}
