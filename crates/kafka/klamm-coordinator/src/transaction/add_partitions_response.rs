//! Aggregates AddPartitionsToTxn responses. Since version 4 a request can name several
//! transactions.

use klamm_common::{Ctx, Rejection, ReplyTo};
use klamm_sorted::SortedMap;
use klamm_wire::messages::add_partitions_to_txn_response::AddPartitionsToTxnResult;
use klamm_wire::messages::{AddPartitionsToTxnResponse, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode};

use super::rejections::reject_for_version;

/// The id of a partial AddPartitionsToTxn response.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct AddPartitionsResponseId(u64);

/// The responses that are still waiting for some of their results.
#[derive(Debug, Clone, Default)]
pub(crate) struct AddPartitionsResponses {
    next: u64,
    open: SortedMap<AddPartitionsResponseId, PartialResponse>,
}

#[derive(Debug, Clone)]
struct PartialResponse {
    to: ReplyTo,
    version: i16,
    remaining: usize,
    results: Vec<AddPartitionsToTxnResult>,
}

impl AddPartitionsResponses {
    /// Starts a response for the given number of transactions. If there are none, it is sent
    /// immediately.
    pub(super) fn start(
        &mut self,
        ctx: &mut Ctx<'_>,
        to: ReplyTo,
        version: i16,
        transactions: usize,
    ) -> AddPartitionsResponseId {
        let id = AddPartitionsResponseId(self.next);
        self.next += 1;
        let partial = PartialResponse { to, version, remaining: transactions, results: Vec::new() };
        self.open.insert(id, partial);
        self.respond_if_complete(ctx, id);
        id
    }

    /// Adds one result, and sends the response if it was the last.
    pub(super) fn add(
        &mut self,
        ctx: &mut Ctx<'_>,
        id: AddPartitionsResponseId,
        result: AddPartitionsToTxnResult,
    ) {
        if let Some(partial) = self.open.get_mut(&id) {
            partial.remaining = partial.remaining.saturating_sub(1);
            partial.results.push(result);
        }
        self.respond_if_complete(ctx, id);
    }

    /// States why an entry of a response has an error, and returns the code for its API version.
    pub(super) fn reject(
        &self,
        ctx: &mut Ctx<'_>,
        id: AddPartitionsResponseId,
        rejection: Rejection,
    ) -> ErrorCode {
        let Some(partial) = self.open.get(&id) else { return rejection.code };
        reject_for_version(ctx, partial.to, (ApiKey::AddPartitionsToTxn, partial.version), rejection)
    }

    fn respond_if_complete(&mut self, ctx: &mut Ctx<'_>, id: AddPartitionsResponseId) {
        if self.open.get(&id).is_none_or(|partial| partial.remaining > 0) {
            return;
        }
        let Some(partial) = self.open.remove(&id) else { return };
        let response = AddPartitionsToTxnResponse::default();
        let response = if partial.version < 4 {
            let only = partial.results.into_iter().next().unwrap_or_default();
            response.with_results_by_topic_v3_and_below(only.topic_results)
        } else {
            response.with_results_by_transaction(partial.results)
        };
        ctx.reply(partial.to, ResponseKind::AddPartitionsToTxn(response));
    }
}
