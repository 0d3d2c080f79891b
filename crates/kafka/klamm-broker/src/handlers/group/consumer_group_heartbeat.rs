//! ConsumerGroupHeartbeat (key 68), versions 0–1. Corresponds to
//! `KafkaApis.handleConsumerGroupHeartbeat`.
//!
//! * v1 regular expressions, and client-generated member IDs (KIP-848, KIP-1082)
//!
//! Differences from Kafka: regular expressions use the `regex` crate, which differs from RE2J in
//! rare syntax.

use klamm_common::config::group::GROUP_COORDINATOR_REBALANCE_PROTOCOLS;
use klamm_common::state::GroupType;
use klamm_common::{Ctx, Rejection, RequestContext};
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
    if let Err(rejection) = check_enabled(&broker.services) {
        let error = ctx.reject(rc.reply_to, &rejection);
        let response = ConsumerGroupHeartbeatResponse::default().with_error_code(error.code());
        return ctx.reply(rc.reply_to, ResponseKind::ConsumerGroupHeartbeat(response));
    }
    let authorizer = broker.services.authorizer(rc);
    let (groups, host) = &mut broker.groups();
    host.authorizer = authorizer;
    groups.consumer_heartbeat(host, ctx, rc, request);
}

/// Checks that the consumer protocol is enabled.
pub(super) fn check_enabled(services: &BrokerServices) -> Result<(), Rejection> {
    check_protocol(services, GroupType::Consumer, GROUP_VERSION)
}

pub(crate) fn is_enabled(services: &BrokerServices) -> bool {
    check_enabled(services).is_ok()
}

/// Checks that a rebalance protocol is enabled both in the broker configuration and by the
/// cluster's `feature`.
pub(super) fn check_protocol(
    services: &BrokerServices,
    protocol: GroupType,
    feature: &str,
) -> Result<(), Rejection> {
    let protocols = services.config.get(GROUP_COORDINATOR_REBALANCE_PROTOCOLS);
    let cause = if !protocols.iter().any(|name| GroupType::from_name(name) == Some(protocol)) {
        format!("{} is {}", GROUP_COORDINATOR_REBALANCE_PROTOCOLS.name(), protocols.join(","))
    } else if services.image().features.level(feature) < 1 {
        format!("the feature {feature} is 0")
    } else {
        return Ok(());
    };
    let reason = format!("the {} rebalance protocol is disabled, because {cause}", protocol.name());
    Err(Rejection::new(ErrorCode::UnsupportedVersion, reason))
}
