//! PushTelemetry (key 72), version 0. Corresponds to
//! `ClientMetricsManager.processPushTelemetryRequest`.
//!
//! Differences from Kafka: the API is always enabled. Kafka advertises it only if a plugin receives
//! the metrics.

use klamm_common::config::broker::TELEMETRY_MAX_BYTES;
use klamm_common::{Ctx, RequestContext};
use klamm_wire::ErrorCode;
use klamm_wire::messages::{PushTelemetryRequest, PushTelemetryResponse, ResponseKind};

use crate::components::BrokerComponents;

/// Accepts the metrics that a client pushes.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: &PushTelemetryRequest,
) {
    let max_bytes = broker.services.config.get(TELEMETRY_MAX_BYTES);
    let error = match broker.telemetry.push(ctx, rc, request, max_bytes) {
        Ok(()) => ErrorCode::None,
        Err(rejection) => ctx.reject(rc.reply_to, &rejection),
    };
    let response = PushTelemetryResponse::default().with_error_code(error.code());
    ctx.reply(rc.reply_to, ResponseKind::PushTelemetry(response));
}
