//! ApiVersions (key 18), versions 0–5. Corresponds to `KafkaApis.handleApiVersionsRequest`.
//!
//! * v3 client software name, features (KIP-511, KIP-584) · v4 features with minimum level 0
//! * v5 the cluster ID and node ID that the client expects (KIP-1242)
//!
//! A request with an unknown version gets a version 0 response before it reaches this handler.
//!
//! Differences from Kafka: the client telemetry APIs are advertised while a subscription exists.
//! Kafka advertises them if a plugin receives the metrics (`DefaultApiVersionManager`).

use klamm_common::{Ctx, Rejection, RequestContext};
use klamm_metadata::handlers::api_versions::{api_versions_response, validate};
use klamm_wire::messages::{ApiVersionsRequest, ApiVersionsResponse, ResponseKind};
use klamm_wire::{Api, ApiKey, ErrorCode};

use crate::components::BrokerComponents;

/// Responds with the API versions that this broker supports.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: &ApiVersionsRequest,
) {
    let release = broker.services.config.settings.kafka_version;
    let response = match check(broker, rc.api_version, request) {
        Ok(()) => {
            if rc.api_version >= 3 {
                let (name, version) = (&request.client_software_name, &request.client_software_version);
                broker.telemetry.record_client_software(&rc.origin, name, version);
            }
            let is_advertised = |api: &Api| match api.key {
                ApiKey::GetTelemetrySubscriptions | ApiKey::PushTelemetry => {
                    broker.telemetry.has_subscriptions()
                }
                _ => api.is_advertised_by_broker(),
            };
            api_versions_response(broker.services.image(), release, rc.api_version, is_advertised)
        }
        Err(rejection) => {
            ApiVersionsResponse::default().with_error_code(ctx.reject(rc.reply_to, &rejection).code())
        }
    };
    ctx.reply(rc.reply_to, ResponseKind::ApiVersions(response));
}

/// Validates the request, and checks that the client has reached the broker that it expects.
fn check(broker: &BrokerComponents, version: i16, request: &ApiVersionsRequest) -> Result<(), Rejection> {
    validate(version, request)?;
    let settings = &broker.services.config.settings;
    if version >= 5
        && let Some(cluster_id) = &request.cluster_id
        && (*cluster_id != settings.cluster_id || request.node_id != settings.node.0)
    {
        let reason = format!(
            "the client expects node {} of cluster {cluster_id}, and has reached node {} of cluster {}",
            request.node_id, settings.node, settings.cluster_id
        );
        return Err(Rejection::new(ErrorCode::RebootstrapRequired, reason));
    }
    Ok(())
}
