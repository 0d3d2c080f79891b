//! LeaveGroup (key 13), versions 0–5. Corresponds to `KafkaApis.handleLeaveGroupRequest`.
//!
//! * v1 throttle time · v3 several members, by group instance id too (KIP-345) · v4 flexible · v5
//!   reasons (KIP-800)
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, RequestContext};
use klamm_wire::messages::LeaveGroupRequest;

use crate::components::BrokerComponents;

/// Responds once the changes are committed.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: LeaveGroupRequest,
) {
    let (groups, host) = &mut broker.groups();
    groups.leave(host, ctx, rc, request);
}
