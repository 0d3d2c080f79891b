//! Transaction markers, which end a producer's transaction in one partition.

use klamm_common::{Ctx, TopicPartition, TransactionEvent};
use klamm_log::{AppendOptions, AppendOrigin};
use klamm_wire::record::control::EndTxnMarker;
use klamm_wire::{ErrorCode, RecordBatch};

use crate::transaction::metadata::{NO_PRODUCER_EPOCH, NO_PRODUCER_ID};

/// The outcome of a producer's transaction, as decided by its coordinator.
#[derive(Debug, Clone, Copy)]
pub struct TxnEnd {
    pub producer_id: i64,
    /// The producer epoch. Since `transaction.version` 2 it is higher than that of the
    /// transaction's records.
    pub producer_epoch: i16,
    /// The commit or abort decision, and the coordinator epoch.
    pub marker: EndTxnMarker,
    /// The `transaction.version` level.
    pub version: i16,
}

impl TxnEnd {
    /// Whether the producer id and epoch are both set, as a control batch requires
    /// (`MemoryRecordsBuilder.validateProducerState`).
    pub const fn has_valid_producer(&self) -> bool {
        self.producer_id != NO_PRODUCER_ID && self.producer_epoch != NO_PRODUCER_EPOCH
    }

    /// Returns the control batch and the options for appending it.
    pub fn batch(&self, wall_ms: i64) -> (RecordBatch, AppendOptions) {
        let append_as =
            AppendOptions { transaction_version: self.version, ..AppendOrigin::Coordinator.into() };
        (self.marker.batch(self.producer_id, self.producer_epoch, wall_ms), append_as)
    }

    /// Traces that the marker was appended to a partition.
    pub fn trace(&self, ctx: &mut Ctx<'_>, partition: &TopicPartition, offset: i64) {
        if ctx.tracing() {
            ctx.trace(TransactionEvent::MarkerAppended {
                partition: partition.clone(),
                offset,
                producer_id: self.producer_id,
                producer_epoch: self.producer_epoch,
                committed: self.marker.committed,
                coordinator_epoch: self.marker.coordinator_epoch,
            });
        }
    }
}

/// The id of a WriteTxnMarkers request in progress.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct MarkersId(pub u64);

/// The result of writing one marker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MarkerOutcome {
    pub producer_id: i64,
    pub partition: TopicPartition,
    pub error: ErrorCode,
}
