//! Membership requests of the classic protocol.

use klamm_common::{Ctx, RequestContext};
use klamm_wire::messages::{
    HeartbeatRequest, JoinGroupRequest, LeaveGroupRequest, LeaveGroupResponse, SyncGroupRequest,
};
use klamm_wire::{ErrorCode, StrBytes};

use crate::group::classic::join::JoinParams;
use crate::group::{GroupCoordinator, parked, reply};
use crate::host::Host;

impl GroupCoordinator {
    /// Handles JoinGroup.
    pub fn join(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        request: JoinGroupRequest,
    ) {
        let timeouts = self.config.min_session_timeout_ms..=self.config.max_session_timeout_ms;
        let valid = if request.group_id.is_empty() {
            Err(ErrorCode::InvalidGroupId)
        } else if !timeouts.contains(&request.session_timeout_ms) {
            Err(ErrorCode::InvalidSessionTimeout)
        } else {
            Ok(())
        };
        if let Err(error) = valid {
            return reply::join_error(ctx, parked(rc), request.member_id, error);
        }
        match self.shard_of(host, ctx, &request.group_id) {
            Ok((shard, mut env)) => shard.join(&mut env, JoinParams::new(rc, request)),
            Err(error) => reply::join_error(ctx, parked(rc), StrBytes::default(), error),
        }
    }

    /// Handles SyncGroup. Since version 5 the protocol type and name are required.
    pub fn sync(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        request: SyncGroupRequest,
    ) {
        if rc.api_version >= 5 && (request.protocol_type.is_none() || request.protocol_name.is_none()) {
            return reply::sync_error(ctx, parked(rc), ErrorCode::InconsistentGroupProtocol);
        }
        if request.group_id.is_empty() {
            return reply::sync_error(ctx, parked(rc), ErrorCode::InvalidGroupId);
        }
        match self.shard_of(host, ctx, &request.group_id) {
            Ok((shard, mut env)) => shard.sync(&mut env, rc, request),
            Err(error) => reply::sync_error(ctx, parked(rc), error),
        }
    }

    /// Handles Heartbeat.
    pub fn heartbeat(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        request: &HeartbeatRequest,
    ) {
        if request.group_id.is_empty() {
            return reply::heartbeat(ctx, rc.reply_to, ErrorCode::InvalidGroupId);
        }
        match self.shard_of(host, ctx, &request.group_id) {
            Ok((shard, mut env)) => shard.heartbeat(&mut env, rc, request),
            // Sessions start only after loading, so the member cannot expire yet.
            Err(ErrorCode::CoordinatorLoadInProgress) => {
                reply::heartbeat(ctx, rc.reply_to, ErrorCode::None);
            }
            Err(error) => reply::heartbeat(ctx, rc.reply_to, error),
        }
    }

    /// Handles LeaveGroup.
    pub fn leave(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        request: LeaveGroupRequest,
    ) {
        match self.shard_of_valid_group(host, ctx, &request.group_id) {
            Ok((shard, mut env)) => shard.leave(&mut env, rc, request),
            Err(error) => {
                let response = LeaveGroupResponse::default().with_error_code(error.code());
                reply::leave(ctx, parked(rc), response);
            }
        }
    }
}
