//! Filters out aborted transactions for a `read_committed` consumer (`CompletedFetch`).

use std::collections::VecDeque;

use klamm_sorted::SortedSet;
use klamm_wire::RecordBatch;
use klamm_wire::messages::fetch_response::AbortedTransaction;
use klamm_wire::record::control::ControlType;
use klamm_wire::record::inspect::DECOMPRESSED_LIMIT;

/// A filter for the batches of the aborted transactions listed in one fetch response.
#[derive(Debug, Clone)]
pub struct AbortedTxnFilter {
    upcoming: VecDeque<AbortedTransaction>,
    open: SortedSet<i64>,
}

impl AbortedTxnFilter {
    /// Creates a filter from the aborted transactions of a fetch response.
    pub fn new(mut transactions: Vec<AbortedTransaction>) -> Self {
        transactions.sort_by_key(|transaction| transaction.first_offset);
        Self { upcoming: transactions.into(), open: SortedSet::new() }
    }

    /// Returns `true` if the batch must be skipped: it belongs to an aborted transaction or is a
    /// control batch. Batches must be passed in offset order.
    pub fn should_skip(&mut self, batch: &RecordBatch) -> Result<bool, String> {
        let header = &batch.header;
        while let Some(next) = self.upcoming.pop_front_if(|next| next.first_offset <= header.last_offset()) {
            self.open.insert(next.producer_id.0);
        }
        if header.is_control() {
            let records = batch.records(DECOMPRESSED_LIMIT).map_err(|error| error.to_string())?;
            let first = records.iter().next().transpose().map_err(|error| error.to_string())?;
            let kind = first.and_then(|record| ControlType::from_key(record.key?));
            if kind == Some(ControlType::Abort) {
                self.open.remove(&header.producer_id);
            }
            return Ok(true);
        }
        Ok(header.is_transactional() && self.open.contains(&header.producer_id))
    }
}
