//! GetTelemetrySubscriptions (key 71), version 0. Corresponds to
//! `ClientMetricsManager.processGetTelemetrySubscriptionRequest`.
//!
//! Differences from Kafka: the API is always enabled. Kafka advertises it only if a plugin receives
//! the metrics.

use klamm_common::config::broker::TELEMETRY_MAX_BYTES;
use klamm_common::{Ctx, RequestContext};
use klamm_wire::messages::{GetTelemetrySubscriptionsRequest, ResponseKind};

use crate::components::BrokerComponents;

/// Responds with the metrics that the client should push, and the push interval.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: &GetTelemetrySubscriptionsRequest,
) {
    let max_bytes = broker.services.config.get(TELEMETRY_MAX_BYTES);
    let response = broker.telemetry.subscriptions(ctx, rc, request, max_bytes);
    ctx.reply(rc.reply_to, ResponseKind::GetTelemetrySubscriptions(response));
}
