//! ListConfigResources (key 74), versions 0–1. Corresponds to
//! `KafkaApis.handleListConfigResources`.
//!
//! * v0 client metrics only, as ListClientMetricsResources (KIP-1000) · v1 every kind of resource
//!   (KIP-1142)
//!
//! Differences from Kafka: resources come in a stable order; Kafka's is that of hash tables.

use klamm_common::{Ctx, Rejection, RequestContext};
use klamm_metadata::ConfigResourceKind;
use klamm_wire::messages::list_config_resources_response::ConfigResource;
use klamm_wire::messages::{ListConfigResourcesRequest, ListConfigResourcesResponse, ResponseKind};
use klamm_wire::{ErrorCode, StrBytes};

use crate::components::BrokerComponents;
use crate::services::BrokerServices;

/// The resource types that a version 1 request can specify, and the default if it specifies none,
/// in Kafka's response order.
const KINDS: &[ConfigResourceKind] = &[
    ConfigResourceKind::Group,
    ConfigResourceKind::ClientMetrics,
    ConfigResourceKind::BrokerLogger,
    ConfigResourceKind::Broker,
    ConfigResourceKind::Topic,
];

/// Lists the configurable resources: groups and client metrics subscriptions with at least one key
/// set, and all live brokers and topics.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: &ListConfigResourcesRequest,
) {
    let known = if rc.api_version == 0 { &[ConfigResourceKind::ClientMetrics][..] } else { KINDS };
    let requested = &request.resource_types;
    let unknown = requested.iter().find(|code| known.iter().all(|kind| kind.code() != **code));
    let response = if let Some(code) = unknown {
        let reason = format!("version {} of this API has no resource type {code}", rc.api_version);
        let error = ctx.reject(rc.reply_to, &Rejection::new(ErrorCode::UnsupportedVersion, reason));
        ListConfigResourcesResponse::default().with_error_code(error.code())
    } else {
        let wanted = known.iter().filter(|kind| requested.is_empty() || requested.contains(&kind.code()));
        let resources = wanted.flat_map(|kind| {
            names(&broker.services, *kind).into_iter().map(|name| {
                ConfigResource::default().with_resource_name(name).with_resource_type(kind.code())
            })
        });
        ListConfigResourcesResponse::default().with_config_resources(resources.collect())
    };
    ctx.reply(rc.reply_to, ResponseKind::ListConfigResources(response));
}

fn names(services: &BrokerServices, kind: ConfigResourceKind) -> Vec<StrBytes> {
    let image = services.image();
    match kind {
        ConfigResourceKind::Group | ConfigResourceKind::ClientMetrics => {
            let set = image.configs.iter().map(|(resource, _)| resource);
            set.filter(|resource| resource.kind == kind).map(|resource| resource.name.clone()).collect()
        }
        ConfigResourceKind::Broker | ConfigResourceKind::BrokerLogger => {
            let alive =
                image.cluster.brokers().filter(|broker| services.metadata().address(broker.id).is_some());
            alive.map(|broker| StrBytes::from_string(broker.id.to_string())).collect()
        }
        ConfigResourceKind::Topic => image.topics.iter().map(|topic| topic.name.clone()).collect(),
    }
}
