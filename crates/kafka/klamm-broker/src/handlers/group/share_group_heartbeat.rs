//! ShareGroupHeartbeat (key 76), version 1. Corresponds to `KafkaApis.handleShareGroupHeartbeat`
//! (KIP-932).
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, RequestContext};
use klamm_wire::messages::{ResponseKind, ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse};

use crate::components::BrokerComponents;
use crate::handlers::share::{check_enabled, check_member_id};

/// Responds once the heartbeat's changes are committed.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: ShareGroupHeartbeatRequest,
) {
    if let Err(rejection) = check_enabled(&broker.services).and_then(|()| check_member_id(&request.member_id))
    {
        let error = ctx.reject(rc.reply_to, &rejection);
        let response = ShareGroupHeartbeatResponse::default().with_error_code(error.code());
        return ctx.reply(rc.reply_to, ResponseKind::ShareGroupHeartbeat(response));
    }
    let (groups, host) = &mut broker.groups();
    groups.share_heartbeat(host, ctx, rc, request);
}
