//! InitializeShareGroupState (key 83), version 0. Corresponds to `ShareCoordinatorShard` (KIP-932).
//! Sent by a group coordinator to set or reset a share-partition's start offset.
//!
//! Differences from Kafka: none known.

use klamm_wire::messages::initialize_share_group_state_response::{InitializeStateResult, PartitionResult};
use klamm_wire::messages::{InitializeShareGroupStateRequest, InitializeShareGroupStateResponse};

use klamm_coordinator::share_coordinator::request::ShareStateRequest;

state_handler!(
    InitializeShareGroupStateRequest,
    InitializeShareGroupState(InitializeShareGroupStateResponse),
    InitializeStateResult,
    PartitionResult,
    p => ShareStateRequest::Initialize { state_epoch: p.state_epoch, start_offset: p.start_offset },
    (result, response) => result,
);
