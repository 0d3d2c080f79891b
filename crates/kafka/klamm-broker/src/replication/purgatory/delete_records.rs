//! DeleteRecords requests that wait until every live replica has advanced its log start offset
//! (`DelayedDeleteRecords`).

use klamm_common::{Ctx, Rejection, ReplyTo};
use klamm_wire::ErrorCode;
use klamm_wire::messages::ResponseKind;
use klamm_wire::messages::delete_records_response::DeleteRecordsResponse;

use crate::replication::partition::Slot;
use crate::replication::replicas::Replicas;

/// A partition that the request is waiting for.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PendingPartition {
    pub(crate) slot: Slot,
    /// The low watermark to wait for.
    pub(crate) required_offset: i64,
    /// The topic's index in the response.
    pub(crate) topic: usize,
    /// The partition's index in the topic's results.
    pub(crate) partition: usize,
}

/// A delayed DeleteRecords request.
#[derive(Debug, Clone)]
pub(crate) struct DelayedDeleteRecords {
    pub(crate) reply_to: ReplyTo,
    pub(crate) timeout_ms: u32,
    /// The response, complete except for the pending partitions.
    pub(crate) response: DeleteRecordsResponse,
    pub(crate) pending: Vec<PendingPartition>,
}

impl DelayedDeleteRecords {
    /// Completes one partition if its low watermark has reached the required offset, or on error.
    /// Returns `true` if no partitions remain.
    pub(crate) fn complete_partition(
        &mut self,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        low_watermark: Result<i64, &Rejection>,
    ) -> bool {
        let (reply_to, response) = (self.reply_to, &mut self.response);
        self.pending.retain(|pending| {
            if pending.slot != slot {
                return true;
            }
            let partition = &mut response.topics[pending.topic].partitions[pending.partition];
            match low_watermark {
                Ok(low) if low < pending.required_offset => return true,
                Ok(low) => partition.low_watermark = low,
                Err(rejection) => {
                    partition.low_watermark = -1;
                    partition.error_code = ctx.reject(reply_to, rejection).code();
                }
            }
            false
        });
        self.pending.is_empty()
    }

    /// Fails the pending partitions with a timeout.
    pub(crate) fn expire(&mut self, ctx: &mut Ctx<'_>, replicas: &Replicas) {
        for pending in std::mem::take(&mut self.pending) {
            if let Some(replica) = replicas.get(pending.slot) {
                let reason = format!(
                    "not every live replica of {} advanced its log start offset to {} within the timeout of {} ms",
                    replica.name, pending.required_offset, self.timeout_ms
                );
                ctx.reject(self.reply_to, &replica.rejection(ErrorCode::RequestTimedOut, reason));
            }
            let partition = &mut self.response.topics[pending.topic].partitions[pending.partition];
            partition.error_code = ErrorCode::RequestTimedOut.code();
        }
    }

    /// Sends the response.
    pub(crate) fn complete(self, ctx: &mut Ctx<'_>) {
        ctx.reply(self.reply_to, ResponseKind::DeleteRecords(self.response));
    }
}
