//! ReadShareGroupStateSummary (key 87), versions 0 to 1. Corresponds to `ShareCoordinatorShard`
//! (KIP-932). Sent by a group coordinator to read a share-partition's progress.
//!
//! * v1 delivery complete count (KIP-1226)
//!
//! Differences from Kafka: none known.

use klamm_wire::messages::read_share_group_state_summary_response::{
    PartitionResult, ReadStateSummaryResult,
};
use klamm_wire::messages::{ReadShareGroupStateSummaryRequest, ReadShareGroupStateSummaryResponse};

use klamm_coordinator::share_coordinator::request::ShareStateRequest;

state_handler!(
    ReadShareGroupStateSummaryRequest,
    ReadShareGroupStateSummary(ReadShareGroupStateSummaryResponse),
    ReadStateSummaryResult,
    PartitionResult,
    p => ShareStateRequest::Summary,
    (result, response) => result
        .with_state_epoch(response.state_epoch)
        .with_leader_epoch(response.leader_epoch)
        .with_start_offset(response.start_offset)
        .with_delivery_complete_count(response.delivery_complete_count),
);
