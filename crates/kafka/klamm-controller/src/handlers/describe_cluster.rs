//! DescribeCluster (key 60): the controllers' endpoints and the active controller (KIP-919).
//! Corresponds to `ControllerApis.handleDescribeCluster`.

use klamm_common::{Ctx, Rejection, ReplyTo};
use klamm_metadata::acl::CLUSTER_NAME;
use klamm_metadata::handlers::describe_cluster::{EndpointType, base_response, rejected_response};
use klamm_metadata::{Authorizer, ResourceType};
use klamm_wire::ErrorCode;
use klamm_wire::messages::describe_cluster_response::DescribeClusterBroker;
use klamm_wire::messages::{BrokerId, DescribeClusterRequest, DescribeClusterResponse, ResponseKind};

use crate::controller::Controller;

pub(super) fn handle(
    controller: &Controller,
    ctx: &mut Ctx<'_>,
    to: ReplyTo,
    version: i16,
    authorizer: &Authorizer,
    request: &DescribeClusterRequest,
) {
    let mut response = describe(controller, version, request)
        .unwrap_or_else(|rejection| rejected_response(ctx, to, &rejection));
    if authorizer.is_enforced() && response.error_code == 0 && request.include_cluster_authorized_operations {
        response.cluster_authorized_operations =
            authorizer.authorized_operations(ResourceType::Cluster, CLUSTER_NAME);
    }
    ctx.reply(to, ResponseKind::DescribeCluster(response));
}

fn describe(
    controller: &Controller,
    version: i16,
    request: &DescribeClusterRequest,
) -> Result<DescribeClusterResponse, Rejection> {
    if !controller.state.image.features.supports_controller_registration() {
        let message = "Direct-to-controller communication is not supported with the current MetadataVersion.";
        return Err(Rejection::from_message(ErrorCode::UnsupportedVersion, message));
    }
    let response = base_response(EndpointType::Controller, version, request)?;
    let (addresses, registered) = (&controller.settings.addresses, &controller.state.image.controllers);
    let nodes = addresses.iter().filter(|(id, _)| registered.is_registered(**id)).map(|(id, address)| {
        DescribeClusterBroker::default()
            .with_broker_id(BrokerId(id.0))
            .with_host(address.host.clone())
            .with_port(address.port.into())
    });
    // Omit a leader that has no endpoint, because clients could not reach it.
    let leader = controller.raft.leader().filter(|leader| addresses.contains_key(leader));
    Ok(response
        .with_cluster_id(controller.state.cluster_id.clone())
        .with_controller_id(BrokerId(leader.map_or(-1, |leader| leader.0)))
        .with_brokers(nodes.collect()))
}
