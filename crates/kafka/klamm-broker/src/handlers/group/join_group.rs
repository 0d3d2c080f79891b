//! JoinGroup (key 11), versions 0–9. Corresponds to `KafkaApis.handleJoinGroupRequest`.
//!
//! * v1 rebalance timeout · v2 throttle time · v4 member ID required (KIP-394) · v5 group instance
//!   ID (KIP-345) · v6 flexible
//! * v7 protocol type in the response, nullable protocol name (KIP-559) · v8 reason (KIP-800) · v9
//!   skip assignment (KIP-814)
//!
//! Differences from Kafka: when a member sends a second JoinGroup, its pending first one completes
//! with `REBALANCE_IN_PROGRESS`. Kafka drops the first one.

use klamm_common::{Ctx, RequestContext};
use klamm_wire::messages::JoinGroupRequest;

use crate::components::BrokerComponents;

/// Responds once the group's next generation starts.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: JoinGroupRequest,
) {
    let (groups, host) = &mut broker.groups();
    groups.join(host, ctx, rc, request);
}
