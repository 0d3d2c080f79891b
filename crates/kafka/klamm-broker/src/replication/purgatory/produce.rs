//! Produce requests with acks=all (`DelayedProduce`) and transaction markers that wait for
//! replication. An operation completes when the high watermark of every partition has passed its
//! records.

use klamm_common::ReplyTo;
use klamm_coordinator::marker::{MarkerOutcome, MarkersId};
use klamm_wire::ErrorCode;
use klamm_wire::messages::produce_response::ProduceResponse;

use crate::quota::QuotaCharge;
use crate::replication::partition::Slot;

/// A partition that a produce is waiting for.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PendingPartition {
    pub(crate) slot: Slot,
    /// The high watermark to wait for.
    pub(crate) required_offset: i64,
    /// The topic's index in the response.
    pub(crate) topic: usize,
    /// The partition's index in the topic's results.
    pub(crate) partition: usize,
}

/// The result to deliver once no partitions are pending.
#[derive(Debug, Clone)]
pub(crate) enum ProduceCompletion {
    /// A Produce response, complete except for the pending partitions.
    Produce {
        reply_to: ReplyTo,
        response: ProduceResponse,
        /// The quota usage to record, if a quota applies.
        charge: Option<QuotaCharge>,
    },
    /// The outcomes of a request's markers. A pending marker's `partition` is its index in
    /// `outcomes`.
    Markers { id: MarkersId, outcomes: Vec<MarkerOutcome> },
}

/// A delayed produce.
#[derive(Debug, Clone)]
pub(crate) struct DelayedProduce {
    pub(crate) completion: ProduceCompletion,
    pub(crate) pending: Vec<PendingPartition>,
}

impl DelayedProduce {
    /// Completes one partition if `reached` is at least its required offset. Returns `true` if no
    /// partitions remain.
    pub(crate) fn complete_partition(&mut self, slot: Slot, reached: i64, error: ErrorCode) -> bool {
        let completion = &mut self.completion;
        self.pending.retain(|pending| {
            let done = pending.slot == slot && pending.required_offset <= reached;
            if done && error != ErrorCode::None {
                completion.fail(pending, error);
            }
            !done
        });
        self.pending.is_empty()
    }

    /// Fails the pending partitions with a timeout.
    pub(crate) fn expire(&mut self) {
        for pending in std::mem::take(&mut self.pending) {
            self.completion.fail(&pending, ErrorCode::RequestTimedOut);
        }
    }
}

impl ProduceCompletion {
    fn fail(&mut self, pending: &PendingPartition, error: ErrorCode) {
        match self {
            Self::Produce { response, .. } => {
                let partitions = &mut response.responses[pending.topic].partition_responses;
                partitions[pending.partition].error_code = error.code();
            }
            Self::Markers { outcomes, .. } => outcomes[pending.partition].error = error,
        }
    }
}
