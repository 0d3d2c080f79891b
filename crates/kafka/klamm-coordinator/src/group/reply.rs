//! Builds and sends group coordinator responses, adapted to each API version.

use klamm_common::{Ctx, GroupEvent, Rejection, ReplyTo};
use klamm_sorted::SortedMap;
use klamm_wire::messages::join_group_response::JoinGroupResponseMember;
use klamm_wire::messages::offset_commit_response::OffsetCommitResponseTopic;
use klamm_wire::messages::offset_fetch_response::OffsetFetchResponseGroup;
use klamm_wire::messages::{
    HeartbeatResponse, JoinGroupResponse, LeaveGroupResponse, OffsetCommitResponse, OffsetDeleteResponse,
    ResponseKind, SyncGroupResponse,
};
use klamm_wire::{ErrorCode, StrBytes};

use super::classic::group::ClassicGroup;
use super::classic::member::ParkedRequest;

/// Sends a JoinGroup response.
pub(crate) fn join(ctx: &mut Ctx<'_>, parked: ParkedRequest, mut response: JoinGroupResponse) {
    // The protocol name became nullable in version 7.
    response.protocol_name = match response.protocol_name {
        None if parked.version < 7 => Some(StrBytes::default()),
        Some(name) if parked.version >= 7 && name.is_empty() => None,
        name => name,
    };
    ctx.reply(parked.to, ResponseKind::JoinGroup(response));
}

/// Sends a JoinGroup error response.
pub(crate) fn join_error(ctx: &mut Ctx<'_>, parked: ParkedRequest, member: StrBytes, rejection: &Rejection) {
    let error = ctx.reject(parked.to, rejection);
    let response = JoinGroupResponse::default().with_member_id(member).with_error_code(error.code());
    join(ctx, parked, response);
}

/// Sends a SyncGroup response.
pub(crate) fn sync(ctx: &mut Ctx<'_>, parked: ParkedRequest, response: SyncGroupResponse) {
    ctx.reply(parked.to, ResponseKind::SyncGroup(response));
}

/// Sends a SyncGroup error response.
pub(crate) fn sync_error(ctx: &mut Ctx<'_>, parked: ParkedRequest, rejection: &Rejection) {
    let error = ctx.reject(parked.to, rejection);
    sync(ctx, parked, SyncGroupResponse::default().with_error_code(error.code()));
}

/// Sends a Heartbeat response.
pub(crate) fn heartbeat(ctx: &mut Ctx<'_>, to: ReplyTo, rejection: Option<&Rejection>) {
    let error = rejection.map_or(ErrorCode::None, |rejection| ctx.reject(to, rejection));
    ctx.reply(to, ResponseKind::Heartbeat(HeartbeatResponse::default().with_error_code(error.code())));
}

/// Sends a LeaveGroup response. Before version 3 it covers a single member, whose error is at the
/// top level.
pub(crate) fn leave(ctx: &mut Ctx<'_>, parked: ParkedRequest, mut response: LeaveGroupResponse) {
    if parked.version < 3 {
        if response.error_code == 0 {
            response.error_code = response.members.first().map_or(0, |m| m.error_code);
        }
        response.members.clear();
    }
    ctx.reply(parked.to, ResponseKind::LeaveGroup(response));
}

/// Sends a LeaveGroup response with a top-level error.
pub(crate) fn leave_error(ctx: &mut Ctx<'_>, parked: ParkedRequest, rejection: &Rejection) {
    let error = ctx.reject(parked.to, rejection);
    leave(ctx, parked, LeaveGroupResponse::default().with_error_code(error.code()));
}

/// Sends an OffsetDelete response with a top-level error.
pub(crate) fn offset_delete_error(ctx: &mut Ctx<'_>, to: ReplyTo, rejection: &Rejection) {
    let response = OffsetDeleteResponse::default().with_error_code(ctx.reject(to, rejection).code());
    ctx.reply(to, ResponseKind::OffsetDelete(response));
}

/// Drops a parked request without a response, as Kafka does. The client waits until its request
/// timeout.
pub(crate) fn drop_request(
    ctx: &mut Ctx<'_>,
    _: ParkedRequest,
    api: &'static str,
    group: &StrBytes,
    member: &StrBytes,
    cause: &'static str,
) {
    if ctx.tracing() {
        ctx.trace(GroupEvent::RequestForgotten { group: group.clone(), member: member.clone(), api, cause });
    }
}

/// Builds a member's JoinGroup response for the current generation.
pub(crate) fn join_response(
    group: &ClassicGroup,
    member: &StrBytes,
    with_members: bool,
) -> JoinGroupResponse {
    let members = if with_members { members(group) } else { Vec::new() };
    JoinGroupResponse::default()
        .with_members(members)
        .with_member_id(member.clone())
        .with_generation_id(group.generation())
        .with_protocol_name(group.protocol_name().cloned())
        .with_protocol_type(group.protocol_type().cloned())
        .with_leader(group.leader().cloned().unwrap_or_default())
}

/// Builds the member list for the leader's JoinGroup response.
pub(crate) fn members(group: &ClassicGroup) -> Vec<JoinGroupResponseMember> {
    group
        .members()
        .map(|member| {
            JoinGroupResponseMember::default()
                .with_member_id(member.id.clone())
                .with_group_instance_id(member.instance_id.clone())
                .with_metadata(member.metadata(group.protocol_name()))
        })
        .collect()
}

/// Sets `error` on a group's entry in an OffsetFetch response. Version 1 has only partition-level
/// errors.
pub(crate) fn fail_fetch(group: &mut OffsetFetchResponseGroup, version: i16, error: ErrorCode) {
    if version >= 2 {
        group.error_code = error.code();
        group.topics.clear();
        return;
    }
    for partition in group.topics.iter_mut().flat_map(|t| &mut t.partitions) {
        partition.error_code = error.code();
        partition.committed_offset = -1;
        partition.committed_leader_epoch = -1;
        partition.metadata = Some(StrBytes::default());
    }
}

/// Merges the coordinator's results with the rejected topics. A topic that is in both gets one
/// entry.
pub(crate) fn commit(
    mut rejected: Vec<OffsetCommitResponseTopic>,
    topics: Vec<OffsetCommitResponseTopic>,
) -> OffsetCommitResponse {
    if rejected.is_empty() {
        return OffsetCommitResponse::default().with_topics(topics);
    }
    let known: SortedMap<StrBytes, usize> =
        rejected.iter().enumerate().map(|(i, topic)| (topic.name.0.clone(), i)).collect();
    for topic in topics {
        match known.get(&topic.name.0) {
            Some(i) => rejected[*i].partitions.extend(topic.partitions),
            None => rejected.push(topic),
        }
    }
    OffsetCommitResponse::default().with_topics(rejected)
}
