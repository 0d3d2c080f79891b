//! DeleteRecords requests that wait until every live replica has advanced its log start offset
//! (`DelayedDeleteRecords`).

use klamm_node::{Ctx, ReplyTo};
use klamm_wire::ErrorCode;
use klamm_wire::messages::ResponseKind;
use klamm_wire::messages::delete_records_response::DeleteRecordsResponse;

use crate::replication::partition::Slot;

/// A partition that the request is waiting for.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Awaited {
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
pub(crate) struct DeleteRecordsOp {
    pub(crate) reply_to: ReplyTo,
    /// The response, complete except for the pending partitions.
    pub(crate) response: DeleteRecordsResponse,
    pub(crate) awaited: Vec<Awaited>,
}

impl DeleteRecordsOp {
    /// Completes one partition if its low watermark has reached the required offset, or on error.
    /// Returns `true` if no partitions remain.
    pub(crate) fn settle(&mut self, slot: Slot, low_watermark: Result<i64, ErrorCode>) -> bool {
        let response = &mut self.response;
        self.awaited.retain(|awaited| {
            if awaited.slot != slot {
                return true;
            }
            let partition = &mut response.topics[awaited.topic].partitions[awaited.partition];
            match low_watermark {
                Ok(low) if low < awaited.required_offset => return true,
                Ok(low) => partition.low_watermark = low,
                Err(error) => {
                    partition.low_watermark = -1;
                    partition.error_code = error.code();
                }
            }
            false
        });
        self.awaited.is_empty()
    }

    /// Fails the pending partitions with a timeout.
    pub(crate) fn expire(&mut self) {
        for awaited in std::mem::take(&mut self.awaited) {
            let partition = &mut self.response.topics[awaited.topic].partitions[awaited.partition];
            partition.error_code = ErrorCode::RequestTimedOut.code();
        }
    }

    /// Sends the response.
    pub(crate) fn complete(self, ctx: &mut Ctx<'_>) {
        ctx.reply(self.reply_to, ResponseKind::DeleteRecords(self.response));
    }
}
