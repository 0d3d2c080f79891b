//! Allocation of producer id blocks (`ProducerIdControlManager`).

use klamm_common::{NodeId, Rejection};
use klamm_metadata::MetadataRecord;
use klamm_metadata::record::ProducerIdsRecord;
use klamm_wire::ErrorCode;

use crate::state::ClusterState;

/// The number of ids in a block (`ProducerIdsBlock.PRODUCER_ID_BLOCK_SIZE`).
pub(crate) const BLOCK_SIZE: i32 = 1000;

/// Returns the first id of a new block for a broker, and the record that allocates the block.
pub(crate) fn allocate(
    state: &ClusterState,
    broker: NodeId,
    broker_epoch: i64,
) -> Result<(i64, MetadataRecord), Rejection> {
    state.check_broker_epoch(broker, broker_epoch)?;
    let first = state.image.producer_ids.next_producer_id;
    let next = first.checked_add(i64::from(BLOCK_SIZE)).ok_or_else(|| {
        Rejection::from_message(
            ErrorCode::UnknownServerError,
            "Exhausted all producerIds as the next block's end producerId has exceeded the int64 type limit",
        )
    })?;
    let record = ProducerIdsRecord { broker_id: broker.0, broker_epoch, next_producer_id: next };
    Ok((first, MetadataRecord::ProducerIds(record)))
}
