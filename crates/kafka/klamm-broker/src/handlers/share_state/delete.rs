//! DeleteShareGroupState (key 86), version 0. Corresponds to `ShareCoordinatorShard` (KIP-932).
//! Sent by a group coordinator to delete a share-partition's state.
//!
//! Differences from Kafka: none known.

use klamm_wire::messages::delete_share_group_state_response::{DeleteStateResult, PartitionResult};
use klamm_wire::messages::{DeleteShareGroupStateRequest, DeleteShareGroupStateResponse};

use klamm_coordinator::share_coordinator::request::ShareStateRequest;

state_handler!(
    DeleteShareGroupStateRequest,
    DeleteShareGroupState(DeleteShareGroupStateResponse),
    DeleteStateResult,
    PartitionResult,
    p => ShareStateRequest::Delete,
    (result, response) => result,
);
