//! DescribeCluster (key 60), versions 0–2. Corresponds to `KafkaApis.handleDescribeCluster`.
//!
//! * v1 endpoint type (KIP-919) · v2 fenced brokers (KIP-1073)
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, RequestContext};
use klamm_metadata::handlers::describe_cluster::{EndpointType, base_response, rejected_response};
use klamm_wire::messages::describe_cluster_response::DescribeClusterBroker;
use klamm_wire::messages::{BrokerId, DescribeClusterRequest, ResponseKind};

use crate::auth_helper::cluster_operations;
use crate::components::BrokerComponents;
use crate::controller_link::metadata::LISTENER;
use crate::handlers::metadata::random_alive_broker;

/// Responds with the cluster's brokers.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: &DescribeClusterRequest,
) {
    let mut response = match base_response(EndpointType::Broker, rc.api_version, request) {
        Ok(response) => response
            .with_cluster_id(broker.services.config.settings.cluster_id.clone())
            .with_controller_id(random_alive_broker(&broker.services, ctx)),
        Err(rejection) => {
            let response = rejected_response(ctx, rc.reply_to, &rejection);
            return ctx.reply(rc.reply_to, ResponseKind::DescribeCluster(response));
        }
    };
    if request.include_cluster_authorized_operations {
        response.cluster_authorized_operations = cluster_operations(&broker.services.authorizer(&rc));
    }
    for registration in broker.services.image().cluster.brokers() {
        if registration.fenced && !request.include_fenced_brokers {
            continue;
        }
        let Some(endpoint) = registration.endpoint(LISTENER) else { continue };
        response.brokers.push(
            DescribeClusterBroker::default()
                .with_broker_id(BrokerId(registration.id.0))
                .with_host(endpoint.host.clone())
                .with_port(endpoint.port.into())
                .with_rack(registration.rack.clone())
                .with_is_fenced(registration.fenced),
        );
    }
    ctx.reply(rc.reply_to, ResponseKind::DescribeCluster(response));
}
