//! Aggregates AddPartitionsToTxn responses. Since version 4 a request can name several
//! transactions.

use klamm_node::{Ctx, ReplyTo};
use klamm_sorted::SortedMap;
use klamm_wire::messages::add_partitions_to_txn_response::AddPartitionsToTxnResult;
use klamm_wire::messages::{AddPartitionsToTxnResponse, ResponseKind};

/// The id of a partial AddPartitionsToTxn response.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct BatchId(u64);

/// The responses that are still waiting for some of their results.
#[derive(Debug, Clone, Default)]
pub(crate) struct Batches {
    next: u64,
    open: SortedMap<BatchId, Batch>,
}

#[derive(Debug, Clone)]
struct Batch {
    to: ReplyTo,
    version: i16,
    missing: usize,
    results: Vec<AddPartitionsToTxnResult>,
}

impl Batches {
    /// Starts a response for the given number of transactions. If there are none, it is sent
    /// immediately.
    pub(super) fn begin(
        &mut self,
        ctx: &mut Ctx<'_>,
        to: ReplyTo,
        version: i16,
        transactions: usize,
    ) -> BatchId {
        let id = BatchId(self.next);
        self.next += 1;
        let batch = Batch { to, version, missing: transactions, results: Vec::new() };
        self.open.insert(id, batch);
        self.finish(ctx, id);
        id
    }

    /// Adds one result, and sends the response if it was the last.
    pub(super) fn add(&mut self, ctx: &mut Ctx<'_>, id: BatchId, result: AddPartitionsToTxnResult) {
        if let Some(batch) = self.open.get_mut(&id) {
            batch.missing = batch.missing.saturating_sub(1);
            batch.results.push(result);
        }
        self.finish(ctx, id);
    }

    /// Returns the API version of a response.
    pub(super) fn version(&self, id: BatchId) -> i16 {
        self.open.get(&id).map_or(0, |batch| batch.version)
    }

    fn finish(&mut self, ctx: &mut Ctx<'_>, id: BatchId) {
        if self.open.get(&id).is_none_or(|batch| batch.missing > 0) {
            return;
        }
        let Some(batch) = self.open.remove(&id) else { return };
        let response = AddPartitionsToTxnResponse::default();
        let response = if batch.version < 4 {
            let only = batch.results.into_iter().next().unwrap_or_default();
            response.with_results_by_topic_v3_and_below(only.topic_results)
        } else {
            response.with_results_by_transaction(batch.results)
        };
        ctx.reply(batch.to, ResponseKind::AddPartitionsToTxn(response));
    }
}
