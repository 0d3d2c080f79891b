//! Produce requests with acks=all (`DelayedProduce`) and transaction markers that wait for
//! replication. An operation completes when the high watermark of every partition has passed its
//! records.

use klamm_common::{Ctx, Rejection, ReplyTo};
use klamm_coordinator::marker::{MarkerOutcome, MarkersId};
use klamm_wire::ErrorCode;
use klamm_wire::messages::produce_response::ProduceResponse;

use crate::quota::QuotaCharge;
use crate::replication::partition::Slot;
use crate::replication::replicas::Replicas;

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
    pub(crate) reply_to: ReplyTo,
    pub(crate) timeout_ms: u32,
    pub(crate) completion: ProduceCompletion,
    pub(crate) pending: Vec<PendingPartition>,
}

impl DelayedProduce {
    /// Completes one partition if `reached` is at least its required offset. Returns `true` if no
    /// partitions remain.
    pub(crate) fn complete_partition(
        &mut self,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        reached: i64,
        outcome: &Result<(), Rejection>,
    ) -> bool {
        let (reply_to, completion) = (self.reply_to, &mut self.completion);
        self.pending.retain(|pending| {
            let done = pending.slot == slot && pending.required_offset <= reached;
            if done && let Err(rejection) = outcome {
                completion.fail(pending, ctx.reject(reply_to, rejection));
            }
            !done
        });
        self.pending.is_empty()
    }

    /// Fails the pending partitions with a timeout.
    pub(crate) fn expire(&mut self, ctx: &mut Ctx<'_>, replicas: &Replicas) {
        for pending in std::mem::take(&mut self.pending) {
            if let Some(partition) = replicas.get(pending.slot) {
                let reason = format!(
                    "after its timeout of {} ms, the write was still waiting for the high watermark of {} to reach {}; \
                     it is {}, and the ISR is {}",
                    self.timeout_ms,
                    partition.name,
                    pending.required_offset,
                    partition.log.high_watermark(),
                    partition.isr_text()
                );
                ctx.reject(self.reply_to, &partition.rejection(ErrorCode::RequestTimedOut, reason));
            }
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
