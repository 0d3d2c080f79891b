//! SyncGroup (key 14), versions 0–5. Corresponds to `KafkaApis.handleSyncGroupRequest`.
//!
//! * v1 throttle time · v3 group instance ID (KIP-345) · v4 flexible · v5 protocol type and name
//!   (KIP-559)
//!
//! Differences from Kafka: when a member sends a second SyncGroup, its pending first one completes
//! with `REBALANCE_IN_PROGRESS`. Kafka drops the first one.

use klamm_common::{Ctx, RequestContext};
use klamm_wire::messages::SyncGroupRequest;

use crate::components::BrokerComponents;

/// Responds once the leader's assignment is committed.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: SyncGroupRequest,
) {
    let (groups, host) = &mut broker.groups();
    groups.sync(host, ctx, rc, request);
}
