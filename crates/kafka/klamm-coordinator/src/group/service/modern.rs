//! Heartbeat requests of consumer groups (KIP-848), share groups (KIP-932) and streams groups
//! (KIP-1071).

use klamm_common::{Ctx, RequestContext};
use klamm_wire::messages::{
    ConsumerGroupHeartbeatRequest, ShareGroupHeartbeatRequest, StreamsGroupHeartbeatRequest,
};

use crate::group::GroupCoordinator;
use crate::group::modern::consumer::heartbeat;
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
            Ok(()) => self.shard_of(host, ctx, &request.group_id),
            Err(rejection) => Err(rejection),
        };
        match shard {
            Ok((shard, mut env)) => shard.consumer_heartbeat(&mut env, rc, request),
            Err(rejection) => heartbeat::reply_error(ctx, rc.reply_to, &rejection),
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
            Ok(()) => self.shard_of(host, ctx, &request.group_id),
            Err(rejection) => Err(rejection),
        };
        match shard {
            Ok((shard, mut env)) => shard.share_heartbeat(&mut env, rc, request),
            Err(rejection) => share_heartbeat::reply_error(ctx, rc.reply_to, &rejection),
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
            Ok(()) => self.shard_of(host, ctx, &request.group_id),
            Err(rejection) => Err(rejection),
        };
        match shard {
            Ok((shard, mut env)) => shard.streams_heartbeat(&mut env, rc, request),
            Err(rejection) => streams_heartbeat::reply_error(ctx, rc.reply_to, &rejection),
        }
    }
}
