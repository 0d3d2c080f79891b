//! Heartbeat requests of consumer groups (KIP-848), share groups (KIP-932) and streams groups
//! (KIP-1071).

use klamm_common::{Ctx, RequestContext};
use klamm_wire::messages::{
    ConsumerGroupHeartbeatRequest, ResponseKind, ShareGroupHeartbeatRequest, StreamsGroupHeartbeatRequest,
};

use crate::group::GroupCoordinator;
use crate::group::modern::consumer::heartbeat;
use crate::group::modern::error::ApiError;
use crate::group::modern::share::heartbeat as share_heartbeat;
use crate::group::modern::streams::{heartbeat as streams_heartbeat, validate as streams_validate};
use crate::host::Host;

impl GroupCoordinator {
    /// Handles ConsumerGroupHeartbeat.
    pub fn consumer_heartbeat(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        request: ConsumerGroupHeartbeatRequest,
    ) {
        let shard = match heartbeat::validate(&self.config, &request, rc.api_version) {
            Ok(()) => self.shard_of(host, ctx, &request.group_id).map_err(ApiError::from),
            Err(api_error) => Err(api_error),
        };
        match shard {
            Ok((shard, mut env)) => shard.consumer_heartbeat(&mut env, rc, request),
            Err(api_error) => {
                let response = heartbeat::error_response(api_error);
                ctx.reply(rc.reply_to, ResponseKind::ConsumerGroupHeartbeat(response));
            }
        }
    }

    /// Handles ShareGroupHeartbeat.
    pub fn share_heartbeat(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        request: ShareGroupHeartbeatRequest,
    ) {
        let shard = match share_heartbeat::validate(&request) {
            Ok(()) => self.shard_of(host, ctx, &request.group_id).map_err(ApiError::from),
            Err(api_error) => Err(api_error),
        };
        match shard {
            Ok((shard, mut env)) => shard.share_heartbeat(&mut env, rc, request),
            Err(api_error) => {
                let response = share_heartbeat::error_response(api_error);
                ctx.reply(rc.reply_to, ResponseKind::ShareGroupHeartbeat(response));
            }
        }
    }

    /// Handles StreamsGroupHeartbeat.
    pub fn streams_heartbeat(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        request: StreamsGroupHeartbeatRequest,
    ) {
        let shard = match streams_validate::validate(&request) {
            Ok(()) => self.shard_of(host, ctx, &request.group_id).map_err(ApiError::from),
            Err(api_error) => Err(api_error),
        };
        match shard {
            Ok((shard, mut env)) => shard.streams_heartbeat(&mut env, rc, request),
            Err(api_error) => {
                let response = streams_heartbeat::error_response(api_error);
                ctx.reply(rc.reply_to, ResponseKind::StreamsGroupHeartbeat(response));
            }
        }
    }
}
