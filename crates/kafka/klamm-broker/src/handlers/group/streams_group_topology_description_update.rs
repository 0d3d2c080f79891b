//! StreamsGroupTopologyDescriptionUpdate (key 93), version 0. Corresponds to
//! `KafkaApis.handleStreamsGroupTopologyDescriptionUpdate` (KIP-1331).
//!
//! Kafka passes topology descriptions to a plugin. klamm has none, so like a Kafka broker without
//! one it rejects descriptions and never requests them.

use klamm_common::{Ctx, RequestContext};
use klamm_wire::messages::{ResponseKind, StreamsGroupTopologyDescriptionUpdateResponse};
use klamm_wire::{ErrorCode, StrBytes};

use super::streams_group_heartbeat::is_enabled;
use crate::components::BrokerComponents;

/// Rejects the request with `UNSUPPORTED_VERSION`.
pub(crate) fn handle(broker: &BrokerComponents, ctx: &mut Ctx<'_>, rc: &RequestContext) {
    let error = ErrorCode::UnsupportedVersion;
    let text = match is_enabled(&broker.services) {
        true => Some("The broker has no streams group topology description plugin configured."),
        false => error.message(),
    };
    let response = StreamsGroupTopologyDescriptionUpdateResponse::default()
        .with_error_code(error.code())
        .with_error_message(text.map(StrBytes::from_static_str));
    ctx.reply(rc.reply_to, ResponseKind::StreamsGroupTopologyDescriptionUpdate(response));
}
