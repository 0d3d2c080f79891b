//! Produce requests with acks=all (`DelayedProduce`) and transaction markers that wait for
//! replication. An operation completes when the high watermark of every partition has passed its
//! records.

use klamm_coordinator::marker::{MarkerOutcome, MarkersId};
use klamm_node::ReplyTo;
use klamm_wire::ErrorCode;
use klamm_wire::messages::produce_response::ProduceResponse;

use crate::quota::Charge;
use crate::replication::partition::Slot;

/// A partition that a produce is waiting for.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Awaited {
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
pub(crate) enum Appended {
    /// A Produce response, complete except for the pending partitions.
    Produce {
        reply_to: ReplyTo,
        response: ProduceResponse,
        /// The quota usage to record, if a quota applies.
        charge: Option<Charge>,
    },
    /// The outcomes of a request's markers. A pending marker's `partition` is its index in
    /// `outcomes`.
    Markers { id: MarkersId, outcomes: Vec<MarkerOutcome> },
}

/// A delayed produce.
#[derive(Debug, Clone)]
pub(crate) struct ProduceOp {
    pub(crate) then: Appended,
    pub(crate) awaited: Vec<Awaited>,
}

impl ProduceOp {
    /// Completes one partition if `reached` is at least its required offset. Returns `true` if no
    /// partitions remain.
    pub(crate) fn settle(&mut self, slot: Slot, reached: i64, error: ErrorCode) -> bool {
        let then = &mut self.then;
        self.awaited.retain(|awaited| {
            let done = awaited.slot == slot && awaited.required_offset <= reached;
            if done && error != ErrorCode::None {
                then.fail(awaited, error);
            }
            !done
        });
        self.awaited.is_empty()
    }

    /// Fails the pending partitions with a timeout.
    pub(crate) fn expire(&mut self) {
        for awaited in std::mem::take(&mut self.awaited) {
            self.then.fail(&awaited, ErrorCode::RequestTimedOut);
        }
    }
}

impl Appended {
    fn fail(&mut self, awaited: &Awaited, error: ErrorCode) {
        match self {
            Self::Produce { response, .. } => {
                let partitions = &mut response.responses[awaited.topic].partition_responses;
                partitions[awaited.partition].error_code = error.code();
            }
            Self::Markers { outcomes, .. } => outcomes[awaited.partition].error = error,
        }
    }
}
