//! ShareGroupHeartbeat (key 76), version 1. Corresponds to `KafkaApis.handleShareGroupHeartbeat`
//! (KIP-932).
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, RequestContext};
use klamm_wire::ErrorCode;
use klamm_wire::messages::{ResponseKind, ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse};

use crate::components::BrokerComponents;
use crate::handlers::share::{enabled, is_member_id_valid};

/// Responds once the heartbeat's changes are committed.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: ShareGroupHeartbeatRequest,
) {
    let error = if !enabled(&broker.services) {
        ErrorCode::UnsupportedVersion
    } else if !is_member_id_valid(&request.member_id) {
        ErrorCode::InvalidRequest
    } else {
        let (groups, host) = &mut broker.groups();
        return groups.share_heartbeat(host, ctx, rc, request);
    };
    let response = ShareGroupHeartbeatResponse::default().with_error_code(error.code());
    ctx.reply(rc.reply_to, ResponseKind::ShareGroupHeartbeat(response));
}
