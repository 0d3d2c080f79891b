//! AlterConfigs (key 33): replaces the entire configuration of a resource. Superseded by
//! IncrementalAlterConfigs.

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, Incoming, Rejection};
use klamm_metadata::Authorizer;
use klamm_wire::messages::alter_configs_response::AlterConfigsResourceResponse;
use klamm_wire::messages::{AlterConfigsRequest, AlterConfigsResponse, ResponseKind};

use super::configs::{RequestedResource, ResourceResult, alter_resources};
use super::state_reasons;
use crate::config_control;
use crate::controller::Controller;

pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    authorizer: &Authorizer,
    incoming: &Incoming,
    request: &AlterConfigsRequest,
) {
    let (mut records, results) = alter_resources(
        controller.settings.kafka_version,
        authorizer,
        &incoming.origin,
        &request.resources,
        |resource| RequestedResource {
            kind: resource.resource_type,
            name: resource.resource_name.clone(),
            keys: resource.configs.iter().map(|c| (c.name.clone(), c.value.is_some())).collect(),
        },
        |resource, target| {
            let configs = resource.configs.iter().map(|c| (c.name.clone(), c.value.clone())).collect();
            config_control::legacy_alter(&controller.state, &target, &configs)
        },
    );
    state_reasons(ctx, incoming, results.iter().filter_map(|result| result.error.as_ref()));
    if request.validate_only {
        records.clear();
    }
    let response =
        AlterConfigsResponse::default().with_responses(results.into_iter().map(response).collect());
    controller.commit(
        ctx,
        incoming.reply_to,
        &records,
        MetadataCause::Other,
        ResponseKind::AlterConfigs(response),
    );
}

fn response(result: ResourceResult) -> AlterConfigsResourceResponse {
    AlterConfigsResourceResponse::default()
        .with_error_code(result.error.as_ref().map_or(0, |error| error.code.code()))
        .with_error_message(result.error.as_ref().and_then(Rejection::message))
        .with_resource_type(result.kind)
        .with_resource_name(result.name)
}
