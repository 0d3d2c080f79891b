//! DeleteRecords requests that wait until every live replica has advanced its log start offset
//! (`DelayedDeleteRecords`).

use klamm_common::{Ctx, ReplyTo};
use klamm_wire::ErrorCode;
use klamm_wire::messages::ResponseKind;
use klamm_wire::messages::delete_records_response::DeleteRecordsResponse;

use crate::replication::partition::Slot;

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
    /// The response, complete except for the pending partitions.
    pub(crate) response: DeleteRecordsResponse,
    pub(crate) pending: Vec<PendingPartition>,
}

impl DelayedDeleteRecords {
    /// Completes one partition if its low watermark has reached the required offset, or on error.
    /// Returns `true` if no partitions remain.
    pub(crate) fn complete_partition(&mut self, slot: Slot, low_watermark: Result<i64, ErrorCode>) -> bool {
        let response = &mut self.response;
        self.pending.retain(|pending| {
            if pending.slot != slot {
                return true;
            }
            let partition = &mut response.topics[pending.topic].partitions[pending.partition];
            match low_watermark {
                Ok(low) if low < pending.required_offset => return true,
                Ok(low) => partition.low_watermark = low,
                Err(error) => {
                    partition.low_watermark = -1;
                    partition.error_code = error.code();
                }
            }
            false
        });
        self.pending.is_empty()
    }

    /// Fails the pending partitions with a timeout.
    pub(crate) fn expire(&mut self) {
        for pending in std::mem::take(&mut self.pending) {
            let partition = &mut self.response.topics[pending.topic].partitions[pending.partition];
            partition.error_code = ErrorCode::RequestTimedOut.code();
        }
    }

    /// Sends the response.
    pub(crate) fn complete(self, ctx: &mut Ctx<'_>) {
        ctx.reply(self.reply_to, ResponseKind::DeleteRecords(self.response));
    }
}
