//! Membership requests of the classic protocol.

use klamm_common::{Ctx, Rejection, RequestContext};
use klamm_wire::messages::{HeartbeatRequest, JoinGroupRequest, LeaveGroupRequest, SyncGroupRequest};
use klamm_wire::{ErrorCode, StrBytes};

use crate::group::classic::join::JoinParams;
use crate::group::{GroupCoordinator, empty_group_id, parked, reply};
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
        if let Err(rejection) = self.validate_join(&request) {
            return reply::join_error(ctx, parked(rc), request.member_id, &rejection);
        }
        match self.shard_of(host, ctx, &request.group_id) {
            Ok((shard, mut env)) => shard.join(&mut env, JoinParams::new(rc, request)),
            Err(rejection) => reply::join_error(ctx, parked(rc), StrBytes::default(), &rejection),
        }
    }

    fn validate_join(&self, request: &JoinGroupRequest) -> Result<(), Rejection> {
        if request.group_id.is_empty() {
            return Err(empty_group_id());
        }
        let timeout_ms = request.session_timeout_ms;
        let (min_ms, max_ms) = (self.config.min_session_timeout_ms, self.config.max_session_timeout_ms);
        let limit = if timeout_ms < min_ms {
            format!("group.min.session.timeout.ms is {min_ms}")
        } else if timeout_ms > max_ms {
            format!("group.max.session.timeout.ms is {max_ms}")
        } else {
            return Ok(());
        };
        let group = &request.group_id.0;
        let reason = format!("the session.timeout.ms for group {group} is {timeout_ms}, and {limit}");
        Err(Rejection::new(ErrorCode::InvalidSessionTimeout, reason))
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
            let reason = "the request lacks the protocol type or name, which version 5 requires";
            let rejection = Rejection::new(ErrorCode::InconsistentGroupProtocol, reason);
            return reply::sync_error(ctx, parked(rc), &rejection);
        }
        match self.shard_of_valid_group(host, ctx, &request.group_id) {
            Ok((shard, mut env)) => shard.sync(&mut env, rc, request),
            Err(rejection) => reply::sync_error(ctx, parked(rc), &rejection),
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
        match self.shard_of_valid_group(host, ctx, &request.group_id) {
            Ok((shard, mut env)) => shard.heartbeat(&mut env, rc, request),
            // Sessions start only after loading, so the member cannot expire yet.
            Err(rejection) if rejection.code == ErrorCode::CoordinatorLoadInProgress => {
                reply::heartbeat(ctx, rc.reply_to, None);
            }
            Err(rejection) => reply::heartbeat(ctx, rc.reply_to, Some(&rejection)),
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
            Err(rejection) => reply::leave_error(ctx, parked(rc), &rejection),
        }
    }
}
