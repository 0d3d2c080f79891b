//! ConsumerGroupHeartbeat (key 68), versions 0–1. Corresponds to
//! `KafkaApis.handleConsumerGroupHeartbeat`.
//!
//! * v1 regular expressions, and client-generated member IDs (KIP-848, KIP-1082)
//!
//! Differences from Kafka: regular expressions use the `regex` crate, which differs from RE2J in
//! rare syntax.

use klamm_common::config::group::GROUP_COORDINATOR_REBALANCE_PROTOCOLS;
use klamm_common::state::GroupType;
use klamm_common::{Ctx, RequestContext};
use klamm_metadata::GROUP_VERSION;
use klamm_wire::ErrorCode;
use klamm_wire::messages::{ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, ResponseKind};

use crate::components::BrokerComponents;
use crate::services::BrokerServices;

/// Responds once the heartbeat's changes are committed.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: ConsumerGroupHeartbeatRequest,
) {
    if !is_enabled(&broker.services) {
        let response =
            ConsumerGroupHeartbeatResponse::default().with_error_code(ErrorCode::UnsupportedVersion.code());
        return ctx.reply(rc.reply_to, ResponseKind::ConsumerGroupHeartbeat(response));
    }
    let authorizer = broker.services.authorizer(rc);
    let (groups, host) = &mut broker.groups();
    host.authorizer = authorizer;
    groups.consumer_heartbeat(host, ctx, rc, request);
}

/// Whether the consumer protocol is enabled both in the broker configuration and by the cluster's
/// `group.version`.
pub(crate) fn is_enabled(services: &BrokerServices) -> bool {
    let protocols = services.config.get(GROUP_COORDINATOR_REBALANCE_PROTOCOLS);
    protocols.iter().any(|name| GroupType::from_name(name) == Some(GroupType::Consumer))
        && services.image().features.level(GROUP_VERSION) >= 1
}
