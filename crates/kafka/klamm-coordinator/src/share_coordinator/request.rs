//! The share coordinator's per-partition requests and results. All five APIs have the same
//! structure: topics, partitions, and one operation per partition.

use klamm_common::{Ctx, Rejection, ReplyTo};
use klamm_sorted::SortedMap;
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use super::key::SharePartitionKey;
use super::state::StateBatch;

/// A request for one share-partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ShareStateRequest {
    /// InitializeShareGroupState.
    Initialize {
        /// The new state epoch.
        state_epoch: i32,
        /// The start offset, or -1.
        start_offset: i64,
    },
    /// ReadShareGroupState.
    Read {
        /// The epoch of the requesting leader.
        leader_epoch: i32,
    },
    /// WriteShareGroupState.
    Write {
        /// The state epoch known to the leader.
        state_epoch: i32,
        /// The epoch of the requesting leader.
        leader_epoch: i32,
        /// The new start offset.
        start_offset: i64,
        /// The number of records at or after the start offset whose delivery is complete; -1 if the
        /// leader does not report it (KIP-1226).
        delivery_complete_count: i32,
        /// The new record states.
        batches: Vec<StateBatch>,
    },
    /// DeleteShareGroupState.
    Delete,
    /// ReadShareGroupStateSummary.
    Summary,
}

/// The result for one share-partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShareStateResult {
    pub partition: i32,
    pub error: ErrorCode,
    pub message: Option<StrBytes>,
    pub state_epoch: i32,
    pub leader_epoch: i32,
    pub start_offset: i64,
    /// The number of records at or after the start offset whose delivery is complete; -1 if
    /// unknown.
    pub delivery_complete_count: i32,
    pub batches: Vec<StateBatch>,
}

impl ShareStateResult {
    pub const fn ok(partition: i32) -> Self {
        Self {
            partition,
            error: ErrorCode::None,
            message: None,
            state_epoch: 0,
            leader_epoch: 0,
            start_offset: 0,
            delivery_complete_count: -1,
            batches: Vec::new(),
        }
    }

    pub fn error(partition: i32, error: ErrorCode, message: &'static str) -> Self {
        let message = Some(StrBytes::from_static_str(message));
        Self { error, message, ..Self::ok(partition) }
    }

    /// Returns the rejection for a client whose request depends on this failed result.
    #[cold]
    pub fn rejection(&self, key: &SharePartitionKey) -> Rejection {
        let detail = self.message.as_deref().unwrap_or_else(|| self.error.name());
        let reason = format!("the request for the state of {} failed: {detail}", key.coordinator_key());
        Rejection::new(self.error, reason)
    }
}

/// The results for one topic.
pub type TopicResults = (Uuid, Vec<ShareStateResult>);
/// A function that builds the response from the results for all share-partitions.
pub type ResponseBuilder = fn(Vec<TopicResults>) -> ResponseKind;

/// A response that is still waiting for some of its results.
#[derive(Debug, Clone)]
struct PartialResponse {
    to: ReplyTo,
    build_response: ResponseBuilder,
    topics: Vec<(Uuid, usize)>,
    results: Vec<Option<ShareStateResult>>,
    remaining: usize,
}

/// The id of a [`PartialResponse`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ResponseId(u64);

/// The responses that are still waiting for some of their results.
#[derive(Debug, Clone, Default)]
pub(crate) struct ResponseAggregator {
    next: u64,
    open: SortedMap<ResponseId, PartialResponse>,
}

impl ResponseAggregator {
    /// Starts a response, given the number of partitions for each topic.
    pub(crate) fn start(
        &mut self,
        to: ReplyTo,
        build_response: ResponseBuilder,
        topics: Vec<(Uuid, usize)>,
    ) -> ResponseId {
        let id = ResponseId(self.next);
        self.next += 1;
        let remaining = topics.iter().map(|(_, partitions)| partitions).sum();
        self.open.insert(
            id,
            PartialResponse { to, build_response, topics, results: vec![None; remaining], remaining },
        );
        id
    }

    /// States why the result for a partition is an error, and returns that result.
    #[cold]
    pub(crate) fn reject(
        &self,
        ctx: &mut Ctx<'_>,
        id: ResponseId,
        partition: i32,
        rejection: &Rejection,
    ) -> ShareStateResult {
        if let Some(partial) = self.open.get(&id) {
            ctx.reject(partial.to, rejection);
        }
        ShareStateResult {
            error: rejection.code,
            message: rejection.message(),
            ..ShareStateResult::ok(partition)
        }
    }

    /// Sets one result, and sends the response if it was the last.
    pub(crate) fn set_result(
        &mut self,
        ctx: &mut Ctx<'_>,
        id: ResponseId,
        slot: usize,
        result: ShareStateResult,
    ) {
        let Some(partial) = self.open.get_mut(&id) else { return };
        let Some(entry) = partial.results.get_mut(slot) else { return };
        if entry.replace(result).is_none() {
            partial.remaining -= 1;
        }
        if partial.remaining > 0 {
            return;
        }
        let Some(PartialResponse { to, build_response, topics, results, .. }) = self.open.remove(&id) else {
            return;
        };
        let mut results = results.into_iter().flatten();
        let topics =
            topics.into_iter().map(|(id, partitions)| (id, results.by_ref().take(partitions).collect()));
        ctx.reply(to, build_response(topics.collect()));
    }
}
