//! StreamsGroupTopologyDescriptionUpdate (key 93), version 0. Corresponds to
//! `KafkaApis.handleStreamsGroupTopologyDescriptionUpdate` (KIP-1331).
//!
//! Kafka passes topology descriptions to a plugin. klamm has none, so like a Kafka broker without
//! one it rejects descriptions and never requests them.

use klamm_common::{Ctx, Rejection, RequestContext};
use klamm_wire::ErrorCode;
use klamm_wire::messages::{ResponseKind, StreamsGroupTopologyDescriptionUpdateResponse};

use super::streams_group_heartbeat::check_enabled;
use crate::components::BrokerComponents;

/// Rejects the request with `UNSUPPORTED_VERSION`.
pub(crate) fn handle(broker: &BrokerComponents, ctx: &mut Ctx<'_>, rc: &RequestContext) {
    let no_plugin = "The broker has no streams group topology description plugin configured.";
    let rejection = match check_enabled(&broker.services) {
        Ok(()) => Rejection::from_message(ErrorCode::UnsupportedVersion, no_plugin),
        Err(disabled) => disabled.with_default_message(),
    };
    let response = StreamsGroupTopologyDescriptionUpdateResponse::default()
        .with_error_code(ctx.reject(rc.reply_to, &rejection).code())
        .with_error_message(rejection.message());
    ctx.reply(rc.reply_to, ResponseKind::StreamsGroupTopologyDescriptionUpdate(response));
}
