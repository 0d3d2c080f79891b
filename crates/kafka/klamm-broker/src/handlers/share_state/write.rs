//! WriteShareGroupState (key 85), versions 0 to 1. Corresponds to `ShareCoordinatorShard`
//! (KIP-932). Sent by a partition leader to persist changes to a share-partition.
//!
//! * v1 delivery complete count (KIP-1226)
//!
//! Differences from Kafka: none known.

use klamm_wire::messages::write_share_group_state_request::StateBatch;
use klamm_wire::messages::write_share_group_state_response::{PartitionResult, WriteStateResult};
use klamm_wire::messages::{WriteShareGroupStateRequest, WriteShareGroupStateResponse};

use klamm_coordinator::share_coordinator::request::ShareStateRequest;
use klamm_coordinator::share_coordinator::state;

state_handler!(
    WriteShareGroupStateRequest,
    WriteShareGroupState(WriteShareGroupStateResponse),
    WriteStateResult,
    PartitionResult,
    p => ShareStateRequest::Write {
        state_epoch: p.state_epoch,
        leader_epoch: p.leader_epoch,
        start_offset: p.start_offset,
        delivery_complete_count: p.delivery_complete_count,
        batches: p.state_batches.iter().map(batch).collect(),
    },
    (result, response) => result,
);

const fn batch(batch: &StateBatch) -> state::StateBatch {
    state::StateBatch {
        first: batch.first_offset,
        last: batch.last_offset,
        state: batch.delivery_state,
        count: batch.delivery_count,
    }
}
