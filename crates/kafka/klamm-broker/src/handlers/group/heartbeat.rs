//! Heartbeat (key 12), versions 0–4. Corresponds to `KafkaApis.handleHeartbeatRequest`.
//!
//! * v1 throttle time · v3 group instance id (KIP-345) · v4 flexible
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, RequestContext};
use klamm_wire::messages::HeartbeatRequest;

use crate::components::BrokerComponents;

/// Responds immediately, or once the writes that the response depends on are committed.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: &HeartbeatRequest,
) {
    let (groups, host) = &mut broker.groups();
    groups.heartbeat(host, ctx, rc, request);
}
