//! ConsumerGroupHeartbeat (key 68), versions 0–1. Corresponds to
//! `KafkaApis.handleConsumerGroupHeartbeat`.
//!
//! * v1 regular expressions, and client-generated member IDs (KIP-848, KIP-1082)
//!
//! Differences from Kafka: regular expressions use the `regex` crate, which differs from RE2J in
//! rare syntax.

use klamm_metadata::GROUP_VERSION;
use klamm_node::config::group::GROUP_COORDINATOR_REBALANCE_PROTOCOLS;
use klamm_node::{Ctx, RequestContext};
use klamm_wire::ErrorCode;
use klamm_wire::messages::{ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, ResponseKind};

use crate::base::Base;
use crate::parts::Parts;

/// Responds once the heartbeat's changes are committed.
pub(crate) fn handle(
    broker: &mut Parts,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: ConsumerGroupHeartbeatRequest,
) {
    if !is_enabled(&broker.base) {
        let response =
            ConsumerGroupHeartbeatResponse::default().with_error_code(ErrorCode::UnsupportedVersion.code());
        return ctx.reply(rc.reply_to, ResponseKind::ConsumerGroupHeartbeat(response));
    }
    let rights = broker.base.authorizer(rc);
    let (groups, host) = &mut broker.groups();
    host.rights = rights;
    groups.consumer_heartbeat(host, ctx, rc, request);
}

/// Whether the consumer protocol is enabled both in the broker configuration and by the cluster's
/// `group.version`.
pub(crate) fn is_enabled(base: &Base) -> bool {
    base.config.get(GROUP_COORDINATOR_REBALANCE_PROTOCOLS).iter().any(|name| name == "consumer")
        && base.image().features.level(GROUP_VERSION) >= 1
}
