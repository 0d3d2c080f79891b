//! AlterPartitionReassignments (key 45): starts or cancels reassignments (KIP-455, KIP-860).

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, Incoming};
use klamm_wire::messages::{AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse};

use super::planned_response;
use crate::controller::Controller;
use crate::replication_control;

pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    incoming: &Incoming,
    request: &AlterPartitionReassignmentsRequest,
) {
    let (mut records, mut rejections) = (Vec::new(), Vec::new());
    let response = if request.topics.is_empty() {
        AlterPartitionReassignmentsResponse::default()
    } else {
        replication_control::alter_reassignments(&controller.state, request, &mut records, &mut rejections)
    };
    let response = planned_response(ctx, incoming, Ok(response), &mut records, &rejections);
    controller.commit(ctx, incoming.reply_to, &records, MetadataCause::Reassignment, response);
}
