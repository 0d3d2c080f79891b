//! AlterPartitionReassignments (key 45): starts or cancels reassignments (KIP-455, KIP-860).

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, Incoming, Rejection};
use klamm_wire::messages::alter_partition_reassignments_request::ReassignableTopic;
use klamm_wire::messages::alter_partition_reassignments_response::{
    ReassignablePartitionResponse, ReassignableTopicResponse,
};
use klamm_wire::messages::{
    AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse, ResponseKind,
};

use super::state_reasons;
use crate::controller::{Controller, check_size};
use crate::replication_control;

pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    incoming: &Incoming,
    request: &AlterPartitionReassignmentsRequest,
) {
    let (mut records, mut rejections) = (Vec::new(), Vec::new());
    let mut response = if request.topics.is_empty() {
        AlterPartitionReassignmentsResponse::default()
    } else {
        replication_control::alter_reassignments(&controller.state, request, &mut records, &mut rejections)
    };
    if let Err(error) = check_size(&records) {
        records.clear();
        response = error_response(request, &error);
        rejections = vec![error];
    }
    state_reasons(ctx, incoming, &rejections);
    let response = ResponseKind::AlterPartitionReassignments(response);
    controller.commit(ctx, incoming.reply_to, &records, MetadataCause::Reassignment, response);
}

/// Builds a response with the same error for every requested partition.
fn error_response(
    request: &AlterPartitionReassignmentsRequest,
    error: &Rejection,
) -> AlterPartitionReassignmentsResponse {
    let topic = |topic: &ReassignableTopic| {
        let partitions = topic.partitions.iter().map(|partition| {
            ReassignablePartitionResponse::default()
                .with_partition_index(partition.partition_index)
                .with_error_code(error.code.code())
                .with_error_message(error.message())
        });
        ReassignableTopicResponse::default()
            .with_name(topic.name.clone())
            .with_partitions(partitions.collect())
    };
    AlterPartitionReassignmentsResponse::default()
        .with_error_code(error.code.code())
        .with_error_message(error.message())
        .with_responses(request.topics.iter().map(topic).collect())
}
