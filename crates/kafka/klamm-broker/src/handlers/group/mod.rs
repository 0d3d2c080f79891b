//! Handlers for the group coordinator's APIs, one file each. A handler resolves names and validates
//! the request, then passes it to the coordinator.

mod alter_share_group_offsets;
mod consumer_group_describe;
pub(super) mod consumer_group_heartbeat;
mod delete_groups;
mod delete_share_group_offsets;
mod describe;
mod describe_groups;
mod describe_share_group_offsets;
pub(crate) mod find_coordinator;
mod heartbeat;
mod join_group;
mod leave_group;
mod list_groups;
mod offset_commit;
mod offset_delete;
mod offset_fetch;
pub(super) mod offset_topics;
mod share_group_describe;
mod share_group_heartbeat;
mod streams_group_describe;
pub(super) mod streams_group_heartbeat;
mod streams_group_topology_description_update;
mod sync_group;

use klamm_common::{Ctx, RequestContext};
use klamm_wire::Request;

use super::pending_requests::PendingRequests;
use crate::components::BrokerComponents;

/// Dispatches a group coordinator request to its handler.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    pending_requests: &mut PendingRequests,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: Request,
) {
    match request {
        Request::FindCoordinator(request) => {
            find_coordinator::handle(broker, pending_requests, ctx, rc, request)
        }
        Request::JoinGroup(request) => join_group::handle(broker, ctx, &rc, request),
        Request::SyncGroup(request) => sync_group::handle(broker, ctx, &rc, request),
        Request::Heartbeat(request) => heartbeat::handle(broker, ctx, &rc, &request),
        Request::LeaveGroup(request) => leave_group::handle(broker, ctx, &rc, request),
        Request::DescribeGroups(request) => describe_groups::handle(broker, ctx, &rc, &request),
        Request::ListGroups(request) => list_groups::handle(broker, ctx, &rc, &request),
        Request::DeleteGroups(request) => delete_groups::handle(broker, pending_requests, ctx, &rc, request),
        Request::ShareGroupHeartbeat(request) => share_group_heartbeat::handle(broker, ctx, &rc, request),
        Request::ShareGroupDescribe(request) => share_group_describe::handle(broker, ctx, &rc, &request),
        Request::DescribeShareGroupOffsets(request) => {
            describe_share_group_offsets::handle(broker, pending_requests, ctx, &rc, request);
        }
        Request::AlterShareGroupOffsets(request) => {
            alter_share_group_offsets::handle(broker, pending_requests, ctx, &rc, request);
        }
        Request::DeleteShareGroupOffsets(request) => {
            delete_share_group_offsets::handle(broker, pending_requests, ctx, &rc, request);
        }
        Request::OffsetCommit(request) => offset_commit::handle(broker, ctx, &rc, request),
        Request::OffsetFetch(request) => offset_fetch::handle(broker, pending_requests, ctx, &rc, request),
        Request::OffsetDelete(request) => offset_delete::handle(broker, ctx, &rc, request),
        Request::ConsumerGroupHeartbeat(request) => {
            consumer_group_heartbeat::handle(broker, ctx, &rc, request);
        }
        Request::ConsumerGroupDescribe(request) => {
            consumer_group_describe::handle(broker, ctx, &rc, &request);
        }
        Request::StreamsGroupHeartbeat(request) => {
            streams_group_heartbeat::handle(broker, ctx, &rc, request);
        }
        Request::StreamsGroupDescribe(request) => streams_group_describe::handle(broker, ctx, &rc, &request),
        Request::StreamsGroupTopologyDescriptionUpdate(_) => {
            streams_group_topology_description_update::handle(broker, ctx, &rc);
        }
        _ => ctx.close(rc.reply_to),
    }
}
