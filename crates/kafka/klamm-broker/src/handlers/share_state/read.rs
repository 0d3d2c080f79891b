//! ReadShareGroupState (key 84), version 0. Corresponds to `ShareCoordinatorShard` (KIP-932). A new
//! leader of a partition reads the state of a share-partition, which fences earlier leaders.
//!
//! Differences from Kafka: none known.

use klamm_wire::messages::read_share_group_state_response::{PartitionResult, ReadStateResult, StateBatch};
use klamm_wire::messages::{ReadShareGroupStateRequest, ReadShareGroupStateResponse};

use klamm_coordinator::share_coordinator::request::ShareStateRequest;
use klamm_coordinator::share_coordinator::state;

state_handler!(
    ReadShareGroupStateRequest,
    ReadShareGroupState(ReadShareGroupStateResponse),
    ReadStateResult,
    PartitionResult,
    p => ShareStateRequest::Read { leader_epoch: p.leader_epoch },
    (result, response) => result
        .with_state_epoch(response.state_epoch)
        .with_start_offset(response.start_offset)
        .with_state_batches(response.batches.iter().map(batch).collect()),
);

fn batch(batch: &state::StateBatch) -> StateBatch {
    StateBatch::default()
        .with_first_offset(batch.first)
        .with_last_offset(batch.last)
        .with_delivery_state(batch.state)
        .with_delivery_count(batch.count)
}
